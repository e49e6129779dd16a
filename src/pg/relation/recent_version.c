/*
 * Planning a repeated query from the version that its last execution has found in a remote log.
 *
 * On a busy server, some transaction ends while the planner waits for the network, and the
 * executor must repeat the lookup; see planned_version.c.  The planner's lookup is then wasted.
 * Like a cached plan, a plan that is based on an earlier version returns the current rows.
 *
 * Invariants:
 *
 * 1. A version is used only for the foreign table and the credentials that it was looked up with,
 * and only until that table is altered.  It could otherwise lack a column.
 *
 * 2. A version serves one statement.  If planning fails because of it, the next attempt asks
 * the catalog.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "tcop/pquery.h"
#include "utils/inval.h"
#include "utils/memutils.h"
#include "utils/timestamp.h"

#include "base/text.h"
#include "io/object_version.h"
#include "pg/relation/recent_version.h"
#include "pg/util/compat.h"
#include "pg/util/relcache_listener.h"
#include "pg/util/runtime_pg.h"

/* Limits how long estimates can ignore the rows that another session has added. */
#define MAX_AGE_MS 60000

#define MAX_VERSIONS 32

typedef struct RecentVersion
{
	MemoryContext context;		/* contains this struct */
	Oid			relid;
	const char *key;			/* see LakeRelation */
	const char *access;
	TableHandle handle;
	ObjectVersion file;			/* the commit's cache key; has no ETag if the
								 * log was not listed */
	TimestampTz found_at;
	TimestampTz used_at;		/* start of the statement that used it, or 0 */
} RecentVersion;

/* The oldest comes first. */
static List *versions = NIL;

/* A relcache callback.  InvalidOid stands for all tables. */
static void
forget_table(Datum arg, Oid relid)
{
	ListCell   *cell;

	foreach(cell, versions)
	{
		RecentVersion *version = lfirst(cell);

		if (OidIsValid(relid) && version->relid != relid)
			continue;
		versions = foreach_delete_current(versions, cell);
		MemoryContextDelete(version->context);
	}
}

void
recent_version_forget_all(void)
{
	forget_table(0, InvalidOid);
}

void
recent_version_keep(const LakeRelation *relation, const TableHandle *handle)
{
	static bool is_registered = false;
	MemoryContext caller = CurrentMemoryContext;
	MemoryContext context;
	RecentVersion *version;
	const ObjectVersion *file = object_version_find(relation->store, handle->location);

	if (!catalog_uses_log(relation->catalog, handle->format) || relation->access[0] == '\0' ||
		!OidIsValid(relation->relid))
		return;
	if (!is_registered)
		relcache_listen(forget_table);
	is_registered = true;
	forget_table(0, relation->relid);
	if (list_length(versions) == MAX_VERSIONS)
		forget_table(0, ((RecentVersion *) linitial(versions))->relid);

	context = AllocSetContextCreate(caller, "lake recent version", ALLOCSET_SMALL_SIZES);
	MemoryContextSwitchTo(context);
	version = palloc0(sizeof *version);
	version->context = context;
	version->relid = relation->relid;
	version->key = pstrdup(relation->key);
	version->access = pstrdup(relation->access);
	version->handle = handle_copy(lake_current_arena(), handle);
	version->found_at = GetCurrentTimestamp();
	if (file != NULL)
	{
		version->file.location = version->handle.location;
		version->file.size = file->size;
		version->file.etag = text_copy_or_null(lake_current_arena(), file->etag);
	}
	MemoryContextSwitchTo(TopMemoryContext);
	versions = lappend(versions, version);
	MemoryContextSetParent(context, TopMemoryContext);
	MemoryContextSwitchTo(caller);
}

bool
recent_version_find(const LakeRelation *relation, TableHandle *handle)
{
	TimestampTz now = GetCurrentStatementStartTimestamp();

	/*
	 * Within a portal, the caller may be rehearsing the executor's lookup.  A
	 * selector may name a later version.
	 */
	if (MyBackendType != B_BACKEND || ActivePortal != NULL ||
		relation->selector.kind != LAKE_SELECT_CURRENT)
		return false;
	foreach_ptr(RecentVersion, version, versions)
	{
		if (version->relid != relation->relid || strcmp(version->key, relation->key) != 0 ||
			strcmp(version->access, relation->access) != 0 ||
			(version->used_at != 0 && version->used_at != now) ||
			TimestampDifferenceExceeds(version->found_at, now, MAX_AGE_MS))
			continue;
		version->used_at = now;
		*handle = handle_copy(lake_current_arena(), &version->handle);
		if (version->file.etag != NULL)
			object_versions_declare(relation->store, &version->file, 1);
		return true;
	}
	return false;
}
