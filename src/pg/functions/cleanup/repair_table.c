/*
 * lake.repair_table(): points a catalog entry whose files are gone at a version
 * of the table that still exists.
 *
 * After a restore or a failover, the catalog can be older than the files.  Later
 * metadata files still describe earlier snapshots until those expire, so the
 * state of a given time can often be recovered from one of them.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/timestamp.h"

#include "catalogs/metadata_file.h"
#include "iceberg/maintenance/metadata_listing.h"
#include "iceberg/metadata/table_history.h"
#include "io/location.h"
#include "io/store.h"
#include "io/uncommitted_files.h"
#include "pg/catalog/catalog_error.h"
#include "pg/catalog/registry.h"
#include "pg/cleanup/ownership.h"
#include "pg/cleanup/placement.h"
#include "pg/config/option.h"
#include "pg/config/selector.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/functions/manage/catalog_functions.h"
#include "pg/relation/access.h"
#include "pg/relation/relation.h"
#include "pg/relation/replica.h"
#include "pg/transaction/lock_wait.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"
#include "table/catalog.h"
#include "table/changes.h"
#include "table/cleanup.h"
#include "table/format.h"
#include "table/handle.h"
#include "table/history.h"

PG_FUNCTION_INFO_V1(lakefdw_repair_table);

typedef struct Repair
{
	LakeArena  *arena;
	LakeRelation relation;		/* has no table, snapshot or columns */
	TableHandle broken;			/* where the entry points */
} Repair;

static pg_noinline void
throw_unrepairable(const Repair *repair, const char *detail)
{
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot repair lake table \"%s\"",
				   change_table_name(&repair->relation)),
			errdetail_internal("%s", detail),
			errhint("Specify another as_of, or choose a metadata file with lake.drop_table and lake.register_table."));
}

/* Throws 58P01 if a file of the entry's current version is gone. */
static void
check_entry(void *arg)
{
	const Repair *repair = arg;
	const LakeTable *table = lake_table_at(&repair->relation, repair->broken.location);

	if (table->current_snapshot != NULL)
		table_check_snapshot(repair->arena, repair->relation.store, table,
							 table->current_snapshot, NULL);
}

/* Lists the surviving versions, which must all belong to one table. */
static MetadataFile *
list_versions(const Repair *repair, size_t *count)
{
	const char *directory = location_parent(repair->arena, repair->broken.location);
	MetadataFile *files =
		iceberg_list_metadata_files(repair->arena, repair->relation.store,
								directory, count);
	const char *uuid = NULL;

	/* A crash can leave the newest file incomplete. */
	while (*count > 0 &&
		   metadata_open_if_valid(repair->relation.store,
								  files[*count - 1].location) == NULL)
		(*count)--;
	if (*count == 0)
		throw_unrepairable(repair,
						   psprintf("Directory \"%s\" contains no metadata files.",
									name_from_lake(directory)));
	for (size_t i = 0; i < *count; i++)
	{
		if (files[i].table_uuid == NULL)
			continue;
		if (uuid != NULL && pg_strcasecmp(uuid, files[i].table_uuid) != 0)
			throw_unrepairable(repair,
							   psprintf("Its directory contains tables with UUIDs %s and %s.",
										name_from_lake(uuid),
										name_from_lake(files[i].table_uuid)));
		uuid = files[i].table_uuid;
	}
	return files;
}

/* Is file the last entry in the table's metadata log? */
static bool
is_predecessor(const Repair *repair, const MetadataFile *file,
			   const LakeTable *table)
{
	size_t		count;
	const MetadataLogEntry *log = iceberg_metadata_log(repair->arena,
													   table, &count);

	return count > 0 &&
		strcmp(location_name(log[count - 1].file), file->name) == 0;
}

/* Returns the exact time of a version that the listing has only estimated. */
static int64
read_updated_ms(const Repair *repair, const MetadataFile *file)
{
	const LakeRelation *relation = &repair->relation;
	LakeArena  *scratch = lake_arena_create(repair->arena, "lake metadata file");
	int64		updated_ms =
		iceberg_last_updated_ms(format_open_file(relation->catalog->format, scratch,
											 relation->store, file->location));

	lake_arena_destroy(scratch);
	return updated_ms;
}

/*
 * Returns the version that was current at as_of_ms if it has survived, otherwise
 * the next one that has.  Files that are not ancestors of the newest one are left
 * over from failed commits.
 */
static const LakeTable *
choose_version(const Repair *repair, int64 as_of_ms)
{
	const LakeRelation *relation = &repair->relation;
	size_t		count;
	MetadataFile *files = list_versions(repair, &count);
	const MetadataFile *later = &files[count - 1];
	const LakeTable *newest = lake_table_at(relation, later->location);

	if (later->updated_ms <= as_of_ms)
		return newest;
	iceberg_mark_history(repair->arena, relation->store, newest, files, count);
	for (size_t i = count - 1; i-- > 0;)
	{
		if (!files[i].is_ancestor)
			continue;
		if (files[i].is_inferred)
			files[i].updated_ms = read_updated_ms(repair, &files[i]);
		if (files[i].updated_ms > as_of_ms)
			later = &files[i];
		else if (is_predecessor(repair, &files[i],
								lake_table_at(relation, later->location)))
			return lake_table_at(relation, files[i].location);
	}
	return lake_table_at(relation, later->location);
}

/*
 * Writes a new version in which snapshot is current.  If the transaction rolls
 * back, the file remains as an orphan.
 */
static const LakeTable *
write_version(const Repair *repair, const LakeTable *base,
			  const LakeSnapshot *snapshot)
{
	ObjectStore *store = repair->relation.store;
	const HistoryChange change = {
		.kind = HISTORY_MOVE_BRANCH,
		.ref = "main",
		.snapshot_id = snapshot == NULL ? -1 : snapshot->id,
		.seen_id = inspect_current_id(base)
	};
	const CommitOptions options = {
		.store = store,
		.history = &change,
		.file_prefix = "repair"
	};
	LakeCommit *commit;
	CommitAttempt attempt;
	const char *location;

	store->uncommitted = uncommitted_create(repair->arena);
	commit = base->format->commit_create(repair->arena, &options);
	attempt = base->format->commit_build(commit, base);
	if (attempt.conflict != NULL)
		throw_unrepairable(repair, name_from_lake(attempt.conflict));
	location = metadata_file_write(repair->arena, store, base->format, base,
								   attempt.updates);
	uncommitted_sync(store, store->uncommitted);
	return lake_table_at(&repair->relation, location);
}

/* Returns the version that the entry should point at. */
static const LakeTable *
find_replacement(Repair *repair, const LakeSelector *as_of)
{
	const LakeRelation *relation = &repair->relation;
	int64		as_of_ms = as_of->kind == LAKE_SELECT_TIME ?
		as_of->time_us / 1000 : PG_INT64_MAX;
	const LakeTable *table = choose_version(repair, as_of_ms);
	const LakeSnapshot *snapshot = table->current_snapshot;
	bool		is_earlier = strtoll(location_name(table->metadata_location), NULL, 10) <
		strtoll(location_name(repair->broken.location), NULL, 10);

	if (iceberg_last_updated_ms(table) > as_of_ms)
		snapshot = table->format->resolve(repair->arena, table, relation->store,
										  as_of).snapshot;
	if (snapshot != NULL)
		table_check_snapshot(repair->arena, relation->store, table, snapshot,
							 NULL);
	placement_check_existing(cleanup_table_make(relation->server, relation->options,
												relation->catalog, table));
	replica_write.check_repair((LakeRelation) {
		.server_oid = relation->server_oid, .catalog = relation->catalog, .store = relation->store,
		.table = table, .snapshot = snapshot
	}, repair->broken.location, is_earlier ? choose_version(repair, PG_INT64_MAX) : table);
	if (is_earlier)
		ereport(WARNING,
				errmsg("lake table \"%s\" is restored to an earlier version than the catalog had",
					   change_table_name(relation)));
	if ((snapshot == NULL ? -1 : snapshot->id) != inspect_current_id(table))
		table = write_version(repair, table, snapshot);
	return table;
}

/* Updates the entry if files are missing; returns the resulting version. */
static const LakeTable *
repair_entry(Repair *repair, const LakeSelector *as_of)
{
	const LakeRelation *relation = &repair->relation;
	const LakeTable *table;
	TableCommit commit = {
		.ident = options_ident(relation->options),
		.base = repair->broken
	};
	ErrorData  *error = lake_try(check_entry, repair);

	if (error == NULL)
		return lake_table_at(relation, repair->broken.location);
	if (error->sqlerrcode != ERRCODE_UNDEFINED_FILE)
		ReThrowError(error);
	table = find_replacement(repair, as_of);
	commit.metadata_file = table->metadata_location;
	if (lock_wait_commit(relation->catalog, &commit,
						 relation_commit_stats(relation)) != CATALOG_OK)
		ereport(ERROR,
				errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				errmsg("lake table \"%s\" was changed concurrently",
					   change_table_name(relation)));
	return table;
}

/* Looks up the catalog entry without reading its metadata file. */
static void
open_entry(Repair *repair, const ForeignServer *server, const char *ident)
{
	LakeServerOptions *catalog = palloc(sizeof *catalog);
	LakeTableOptions *options = palloc0(sizeof *options);
	TableIdent	entry;

	options_get_server(server->serverid, catalog);
	server_check_catalog(server, catalog);

	/* Only a catalog that is restored with the database can fall behind. */
	catalog_require(registry_catalog(catalog, NULL, NULL), CATALOG_JOINS_TRANSACTION,
					"repair tables in", server->servername, NULL);
	split_lake_ident(ident, &entry);
	options->name_space = entry.name_space;
	options->table = entry.name;
	repair->relation.server_oid = server->serverid;
	repair->relation.server = catalog;
	repair->relation.options = options;
	repair->relation.key = lake_table_key(catalog, options);
	repair->relation.store = lake_writing_store(server->serverid, GetUserId());
	repair->relation.catalog = registry_catalog(catalog, NULL, repair->relation.store);
	repair->relation.access = access_register(repair->relation.key, repair->relation.catalog,
											  catalog, options);
	ownership_lock(OWNERSHIP_ADOPT);
	if (!repair->relation.catalog->ops->load_table(repair->relation.catalog, repair->arena, entry,
												   NULL, &repair->broken))
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_TABLE),
				errmsg("lake table \"%s\" does not exist", name_from_lake(ident)));
}

Datum
lakefdw_repair_table(PG_FUNCTION_ARGS)
{
	Repair		repair = {.arena = lake_arena_of(CurrentMemoryContext)};
	LakeSelector as_of = {.kind = LAKE_SELECT_CURRENT};
	const LakeTable *table;
	Datum		values[3];
	bool		nulls[3] = {false};

	change_check_command("lake.repair_table()");
	arguments_require(fcinfo, 2);
	if (!PG_ARGISNULL(2))
		selector_set_time(&as_of, PG_GETARG_TIMESTAMPTZ(2));
	open_entry(&repair, get_own_server(NameStr(*PG_GETARG_NAME(0))),
			   name_to_lake(text_to_cstring(PG_GETARG_TEXT_PP(1))));
	require_iceberg(fcinfo, repair.relation.catalog->format);
	table = repair_entry(&repair, &as_of);
	values[0] = BoolGetDatum(strcmp(table->metadata_location, repair.broken.location) != 0);
	values[1] = inspect_text(table->metadata_location);
	values[2] = Int64GetDatum(inspect_current_id(table));
	nulls[2] = table->current_snapshot == NULL;
	return inspect_row(fcinfo, values, nulls);
}
