/*
 * lake.recover_table(), which moves a restored table whose version is gone to the oldest later one.
 *
 * The original database has gone on committing after the backup, and has deleted the files that it
 * no longer needed.  Its later metadata files are still in the table's directory.  We take the
 * first of them whose rows can all be read.  An earlier snapshot of that file can be intact too,
 * but nothing tells whether it precedes the backup, and so lacks rows that were committed by then.
 */
#include "postgres.h"

#include "access/xact.h"
#include "foreign/fdwapi.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"

#include "base/text.h"
#include "io/location.h"
#include "pg/catalog/catalog_error.h"
#include "pg/catalog/catalog_identity.h"
#include "pg/catalog/hosted_commit.h"
#include "pg/catalog/placeholder.h"
#include "pg/catalog/registry.h"
#include "pg/cleanup/ownership.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/functions/manage/catalog_functions.h"
#include "pg/mirror/tiering/recovered_mirror.h"
#include "pg/pending/open_relation.h"
#include "pg/transaction/recorded_settings.h"
#include "pg/util/audit.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"
#include "table/cleanup.h"
#include "table/history.h"

PG_FUNCTION_INFO_V1(lakefdw_recover_table);

typedef struct VersionCheck
{
	const LakeRelation *relation;
	const LakeTable *version;
} VersionCheck;

/* lake_try callback: raises 58P01 if the current snapshot of a VersionCheck lacks a file. */
static void
check_files(void *arg)
{
	const VersionCheck *check = arg;
	const LakeTable *version = check->version;

	if (version->current_snapshot != NULL)
		table_check_snapshot(lake_current_arena(), check->relation->store, version,
							 version->current_snapshot, NULL);
}

/* Is a metadata file a version of the relation's table, all of whose rows can be read? */
static bool
is_intact(const LakeRelation *relation, const char *location)
{
	MemoryContext work = AllocSetContextCreate(CurrentMemoryContext, "lake later version",
											   ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(work);
	const char *uuid = relation->options->table_uuid;
	VersionCheck check = {relation, metadata_open_if_valid(relation->store, location)};
	bool		is_own = check.version != NULL &&
		(uuid == NULL || strings_equal(uuid, check.version->uuid) ||
	 strings_equal(placeholder_uuid(uuid), check.version->uuid));
	ErrorData  *error = is_own ? lake_try(check_files, &check) : NULL;

	if (error != NULL && error->sqlerrcode != ERRCODE_UNDEFINED_FILE)
		ReThrowError(error);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(work);
	return is_own && error == NULL;
}

/*
 * Marks the files in the history of the newest one.  The others are those of failed commits, or of
 * a history that an earlier restore has abandoned.
 */
static void
mark_committed(ObjectStore *store, MetadataListing listing)
{
	for (size_t i = listing.count; i-- > 0;)
	{
		const LakeTable *newest = metadata_open_if_valid(store, listing.files[i].location);

		if (newest == NULL)
			continue;
		newest->format->cleanup->mark_history(lake_current_arena(), store, newest, listing.files,
											  listing.count);
		return;
	}
}

/* Returns the oldest intact version after the one at location, or raises 58P01. */
static const char *
find_survivor(const LakeRelation *relation, const char *location)
{
	LakeArena  *arena = lake_current_arena();
	MetadataListing listing = format_list_metadata(lake_format(), arena, relation->store,
												   location_parent(arena, location));
	int64		number = strtoi64(location_name(location), NULL, 10);

	mark_committed(relation->store, listing);
	for (size_t i = 0; i < listing.count; i++)
	{
		const MetadataFile *file = &listing.files[i];

		if (file->is_ancestor && file->version > number && is_intact(relation, file->location))
			return file->location;
	}
	ereport(ERROR,
			errcode(ERRCODE_UNDEFINED_FILE),
			errmsg("no later version of the lake table of \"%s\" has all of its files",
				   relation->name),
			errhint("Restore the table's files from a copy of the warehouse, and call lake.claim_catalog() again."));
	pg_unreachable();
}

/* Locks the foreign table and its catalog entry, and returns it without any version. */
static LakeRelation *
lock_table(Oid relid, CatalogEntry *entry)
{
	static const LakeOpen how = {.without_columns = true};
	LakeRelation *relation;
	TableIdent	ident;

	LockRelationOid(relid, AccessExclusiveLock);
	inspect_check_lake_table(relid);
	relation = lake_relation_create(relid, &how);
	ident = options_ident(relation->options);
	if (!catalog_has(relation->catalog, CATALOG_JOINS_TRANSACTION))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot recover foreign table \"%s\" because it is not in the hosted catalog",
					   relation->name),
				errdetail("A backup of the database does not determine its version."));
	catalog_identity_check_claimed("recover a lake table");
	check_entry_removable(relation->catalog, relation->server, ident, "recover");
	(void) hosted_catalog_lock(relation->server, ident, false);
	if (!hosted_catalog_latest(relation->server, ident, entry) || entry->location == NULL)
		catalog_throw_missing(relation->catalog, ident);

	/* A cache must not stand in for a file that is gone. */
	relation->store->cache = NULL;
	relation->store->disk_cache = NULL;
	return relation;
}

/* Points the locked entry at a metadata file, whose files then cannot be deleted before COMMIT. */
static void
move_entry(const LakeRelation *relation, const CatalogEntry *entry, const char *location)
{
	const TableCommit commit = {
		.ident = entry->ident, .base = {.location = entry->location}, .metadata_file = location
	};
	const LakeTable *version = format_open_file(lake_format(), lake_current_arena(),
												relation->store, location);
	const char *current;

	ownership_lock_reuse(version->uuid);
	check_files(&(VersionCheck) {relation, version});
	if (hosted_catalog_commit(relation->server, &commit, &current) != CATALOG_OK)
		elog(ERROR, "locked catalog entry of \"%s\" has changed", relation->name);
	CacheInvalidateRelcacheByRelid(relation->relid);
	CommandCounterIncrement();
}

/* Implements lake.recover_table().  Leaves an intact table as it is. */
Datum
lakefdw_recover_table(PG_FUNCTION_ARGS)
{
	Oid			relid = change_check(fcinfo, "lake.recover_table()", CHANGE_AS_OWNER);
	const LakeRelation *relation;
	const LakeSnapshot *snapshot;
	CatalogEntry entry;
	Datum		values[2] = {0};
	bool		nulls[2] = {true, true};

	if (IsolationUsesXactSnapshot())
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("a lake table can be recovered only in READ COMMITTED"),
				errhint("Call the function after BEGIN ISOLATION LEVEL READ COMMITTED."));
	relation = lock_table(relid, &entry);
	audit_access(relid, ACL_CHANGE_ROWS);
	if (!is_intact(relation, entry.location))
	{
		move_entry(relation, &entry, find_survivor(relation, entry.location));
		recovered_mirror_resume(relid);
		recorded_settings_update(lake_relation_open_latest(relid));
	}
	snapshot = lake_relation_open_latest(relid)->table->current_snapshot;
	if (snapshot != NULL)
	{
		values[0] = Int64GetDatum(snapshot->id);
		values[1] = inspect_snapshot_time(snapshot->timestamp_ms, snapshot->id);
		nulls[0] = nulls[1] = false;
	}
	return inspect_row(fcinfo, values, nulls);
}
