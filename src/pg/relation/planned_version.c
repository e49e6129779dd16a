/*
 * Passing the version that the planner has found in a remote log on to the executor.
 *
 * Invariants:
 *
 * 1. The version was looked up after the client sent the statement, with the same credentials.
 * Statements of functions are excluded, since they must see what happened before each of them.
 *
 * 2. No transaction has ended between the planner's snapshot and the executor's.  A statement
 * could otherwise see a transaction's heap rows without its lake rows, or miss the commit of
 * one that it has waited for.
 *
 * 3. Versions are forgotten once the executor has started.  That of a table which was planned
 * but not scanned would otherwise hide other engines' commits from a later statement.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "tcop/pquery.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#include "pg/relation/planned_version.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

typedef struct PlannedVersion
{
	const char *key;			/* see LakeRelation */
	const char *circumstances;
	TableHandle handle;
} PlannedVersion;

/* In MessageContext, so that none outlasts an error */
static List *versions = NIL;

static void
forget_versions(void *arg)
{
	versions = NIL;
}

void
planned_version_forget_all(void)
{
	versions = NIL;
}

/* On a standby, all running transactions count as subtransactions. */
static char *
describe(const LakeRelation *relation, Snapshot snapshot)
{
	return psprintf("%u %u %u %d %u %s", relation->relid, snapshot->xmax, snapshot->xcnt,
					snapshot->subxcnt, snapshot->curcid, relation->access);
}

static PlannedVersion *
find_version(const LakeRelation *relation)
{
	foreach_ptr(PlannedVersion, version, versions)
	{
		if (strcmp(version->key, relation->key) == 0)
			return version;
	}
	return NULL;
}

void
planned_version_keep(const LakeRelation *relation, const TableHandle *handle)
{
	MemoryContext caller;
	MemoryContextCallback *callback;
	PlannedVersion *version;

	if (!catalog_uses_log(relation->catalog, handle->format) || relation->access[0] == '\0' ||
		MyBackendType != B_BACKEND || ActivePortal != NULL || !ActiveSnapshotSet())
		return;
	versions = list_delete_ptr(versions, find_version(relation));
	caller = MemoryContextSwitchTo(MessageContext);
	callback = palloc0(sizeof *callback);
	callback->func = forget_versions;
	MemoryContextRegisterResetCallback(MessageContext, callback);
	version = palloc(sizeof *version);
	version->key = pstrdup(relation->key);
	version->circumstances = describe(relation, GetActiveSnapshot());
	version->handle = handle_copy(lake_current_arena(), handle);
	versions = lappend(versions, version);
	MemoryContextSwitchTo(caller);
}

bool
planned_version_peek(const LakeRelation *relation, Snapshot snapshot, TableHandle *handle)
{
	const PlannedVersion *version = find_version(relation);

	if (version == NULL || strcmp(version->circumstances, describe(relation, snapshot)) != 0)
		return false;
	*handle = handle_copy(lake_current_arena(), &version->handle);
	return true;
}

bool
planned_version_take(const LakeRelation *relation, Snapshot snapshot, TableHandle *handle)
{
	bool		found = planned_version_peek(relation, snapshot, handle);

	versions = list_delete_ptr(versions, find_version(relation));
	return found;
}
