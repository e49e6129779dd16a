/*
 * lake.drop_table(), which removes a table from its catalog.
 *
 * With purge, the table's files are added to the deletion queue.  They cannot
 * be deleted immediately, because other sessions might still be reading them.
 */
#include "postgres.h"

#include "access/table.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/snapmgr.h"

#include "base/text.h"
#include "io/store.h"
#include "pg/catalog/catalog_error.h"
#include "pg/catalog/catalog_identity.h"
#include "pg/catalog/metadata_cache.h"
#include "pg/catalog/registry.h"
#include "pg/catalog/restored_place.h"
#include "pg/cleanup/deletion_queue.h"
#include "pg/cleanup/holds.h"
#include "pg/cleanup/needed_files.h"
#include "pg/cleanup/ownership.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/functions/cleanup/drop_table.h"
#include "pg/functions/manage/catalog_functions.h"
#include "pg/pending/pending_table.h"
#include "pg/relation/relation.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/runtime_pg.h"
#include "table/cleanup.h"
#include "table/format.h"
#include "table/handle.h"

PG_FUNCTION_INFO_V1(lakefdw_drop_table);

typedef struct Purge
{
	DeletionQueue *queue;
	const char *last_version;	/* its location, if it can have tags */
	int64		foreign_files;	/* files outside the table's directories */
} Purge;

/* Callback that queues a file, or counts it if it has to be kept. */
static void
queue_file(void *arg, TableFileKind kind, const char *location, int64 size)
{
	Purge	   *purge = arg;
	bool		is_queued;

	if (kind == TABLE_FILE_METADATA && purge->last_version != NULL)
		is_queued = deletion_queue_add_purged(purge->queue, location, size,
											  strcmp(location, purge->last_version) == 0);
	else
		is_queued = deletion_queue_add(purge->queue, kind, location, size);
	if (!is_queued)
		purge->foreign_files++;
}

/* Tells the user about files that will not be deleted. */
static void
report_purge(const Purge *purge, bool with_contents, size_t missing)
{
	if (!with_contents)
		ereport(NOTICE,
				errmsg("data files will not be deleted because table property gc.enabled is false"),
				errdetail("The files might belong to other tables."));
	if (purge->foreign_files > 0)
		ereport(NOTICE,
				errmsg_plural("%lld file will not be deleted because it is outside the table's directories",
							  "%lld files will not be deleted because they are outside the table's directories",
							  purge->foreign_files,
							  (long long) purge->foreign_files),
				errdetail("The files might belong to other tables."));
	if (missing > 0)
		ereport(WARNING,
				errmsg_plural("%lld manifest or manifest list of the table is missing",
							  "%lld manifests or manifest lists of the table are missing",
							  missing, (long long) missing),
				errdetail("Files that were referenced only by missing files will not be deleted."));
}

/*
 * Queues metadata files that are not in the metadata log.  They would make the
 * directory appear to be still in use.
 */
static void
queue_old_versions(Purge *purge, MetadataListing listing)
{
	for (const MetadataFile *file = listing.files; file < listing.files + listing.count; file++)
	{
		if (file->table_uuid != NULL && !file->is_logged)
			queue_file(purge, TABLE_FILE_METADATA, file->location, (int64) file->size);
	}
}

/*
 * Does a row with a table's UUID belong to that table?  Its server can be another one of the same
 * catalog or directory, but not that of a role which the table could merely be imitating.
 */
static bool
is_queued_for(const CleanupTable *table, const QueuedFile *file)
{
	const LakeServerOptions *server = table->server;
	Oid			oid = get_foreign_server_oid(file->server, true);
	LakeServerOptions other;

	if (!OidIsValid(oid) || oid == server->oid)
		return OidIsValid(oid);
	options_get_server(oid, &other);
	return has_privs_of_role(server->owner, other.owner) &&
		(cleanup_table_find(table, file->directory) != NULL ||
		 strcmp(registry_catalog_key(&other), registry_catalog_key(server)) == 0);
}

/*
 * QueueVisitor: takes a file of a CleanupTable out of the queue if it may hold data.  gc.enabled
 * protects those that were queued before it was set too, and nothing checks it once the table is
 * gone.  This includes other directories, since the table may have moved.
 */
static void
keep_contents(void *table, const QueuedFile *file)
{
	if (!file->is_in_log &&
		file_class(file->kind, location_name(file->path)) == FILE_CLASS_CONTENTS &&
		is_queued_for(table, file))
		deletion_queue_remove(file);
}

/* QueueVisitor: adds the name of a history file to a BytesMap. */
static void
note_history_file(void *names, const QueuedFile *file)
{
	const char *name = location_name(file->path);

	if (strncmp(name, HISTORY_FILE_PREFIX, strlen(HISTORY_FILE_PREFIX)) == 0 &&
		bytes_map_find(names, text_as_bytes(name)) == NULL)
		bytes_map_add(names, text_as_bytes(pstrdup(name)), names);
}

void
visit_lost_segments(ObjectStore *store, const LakeTable *table, FileVisitor visitor, void *arg)
{
	LakeArena  *arena = lake_current_arena();
	const CleanupOps *cleanup = table->format->cleanup;
	BytesMap	queued;

	if (cleanup->visit_lost_segments == NULL ||
		table_property(arena, table, PROPERTY_HISTORY_INDEX) == NULL)
		return;
	bytes_map_init(&queued, arena);
	deletion_queue_visit(table->uuid, note_history_file, &queued);
	cleanup->visit_lost_segments(arena, store, table, &queued, visitor, arg);
}

TimestampTz
purge_files(const ForeignServer *server, const LakeServerOptions *catalog,
			const LakeTableOptions *options, const TableHandle *last)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	ObjectStore *store = lake_writing_store(server->serverid, server->owner);
	const LakeTable *table = format_open_complete(arena, store,
												  metadata_cache_open(store, last,
																	  CurrentMemoryContext));
	bool		with_contents = table->format->cleanup->allows_deletion(table);
	CleanupTable *dropped = cleanup_table_make(catalog, options,
											   registry_catalog(catalog, options, store), table);
	MetadataListing listing = ownership_check_dropped(dropped, OVERLAP_OWNERS);
	Purge		purge = {deletion_queue_begin(dropped)};
	TimestampTz queued_at = deletion_queue_time(purge.queue);
	bool		is_clone = table_property(arena, table, PROPERTY_CLONE_OF) != NULL;
	VisitScope	scope = VISIT_METADATA;
	size_t		missing;

	if (table->format->cleanup->list_metadata != NULL)
		purge.last_version = table->metadata_location;
	if (with_contents)
	{
		scope = is_clone ? VISIT_UNSHARED : VISIT_ALL;
		visit_lost_segments(store, table, queue_file, &purge);
	}
	else if (table->uuid != NULL)
	{
		ownership_lock_adoption(table->uuid);
		deletion_queue_visit(table->uuid, keep_contents, dropped);
	}
	queue_old_versions(&purge, listing);
	missing = table_visit_files(arena, store, table, scope, queue_file, &purge);
	deletion_queue_end(purge.queue);

	/* Nobody expects the files of a clone's source to be deleted. */
	if (is_clone)
		purge.foreign_files = 0;
	report_purge(&purge, with_contents, missing);
	return queued_at;
}

static void
ignore_file(void *arg, TableFileKind kind, const char *location, int64 size)
{
}

void
purge_rehearse(const LakeRelation *clone)
{
	LakeArena  *arena = lake_current_arena();
	ObjectStore *store = lake_writing_store(clone->server_oid, clone->server->owner);
	TableHandle handle = lake_relation_handle(clone);
	const LakeTable *table;

	/* Its version may be private, and absent from the store until later. */
	if (pin_is_kept(clone->key))
		return;
	table = metadata_cache_open(store, &handle, CurrentMemoryContext);
	(void) format_list_metadata(table->format, arena, store,
								location_parent(arena, handle.location));
	(void) table_visit_files(arena, store, table, VISIT_UNSHARED, ignore_file, NULL);
}

static void
purge_reject(const CleanupTable *table, const char *obstacle, const char *hint)
{
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot purge %s", table->description),
			errdetail_internal("%s", obstacle),
			errhint("%s", hint != NULL ? hint : "Drop the table without purge."));
}

typedef struct PurgeCheck
{
	const CleanupTable *table;
	LakeArena  *scratch;
} PurgeCheck;

/* FileVisitor: a catalog would also delete the files that lake.add_files has borrowed. */
static void
check_file(void *arg, TableFileKind kind, const char *location, int64 size)
{
	const PurgeCheck *check = arg;
	const CleanupTable *table = check->table;

	lake_arena_reset(check->scratch);
	if (cleanup_table_find(table, lake_store_canonical(table->catalog->store, check->scratch,
													   location)) == NULL)
		purge_reject(table, "The catalog would delete files outside the table's directories.",
					 NULL);
}

/* QueueVisitor: without credentials, the file would stay in the queue forever. */
static void
forget_file(void *arg, const QueuedFile *file)
{
	const CleanupTable *table = arg;
	Relation	queue = private_table_open("queued_deletions", RowExclusiveLock);

	if (cleanup_table_find(table, file->path) != NULL &&
		strcmp(file->server, GetForeignServer(table->server->oid)->servername) == 0)
		(void) extension_table_try_delete(queue, &file->tuple->t_self);
	table_close(queue, NoLock);
}

/* Has the catalog drop the table, and leaves the deletion of its files to the catalog. */
static void
catalog_purge(CleanupTable *table)
{
	LakeArena  *arena = lake_current_arena();
	Catalog    *catalog = table->catalog;
	TableIdent	ident = options_ident(table->options);
	PurgeCheck	check = {table, lake_arena_create(arena, "lake file path")};
	TableHandle last;
	CommitResult result;

	ownership_lock_purge(table->uuid);
	(void) ownership_check(table, OVERLAP_ANY_SNAPSHOT);
	if (!catalog->store->is_managed)
		(void) table_visit_files(arena, catalog->store, table->version, VISIT_ALL, check_file,
								 &check);
	deletion_queue_visit(table->uuid, forget_file, table);
	result = catalog->ops->drop_table(catalog, arena, ident, table->version, true, &last);
	if (result == CATALOG_STALE)
		purge_reject(table, "It was changed or replaced concurrently.", "Stop its writers first.");
	if (result == CATALOG_GONE)
		catalog_throw_missing(catalog, ident);
	ereport(NOTICE,
			errmsg("the catalog deletes the files of %s", table->description),
			errdetail("It does not observe lakefdw.deletion_delay."));
}

/*
 * Queues the files of a table whose drop cannot be rolled back, so that an error
 * leaves it in the catalog.  Returns the version whose files were queued.
 *
 * A catalog vends no credentials for a dropped table.  If the server has no
 * access of its own, or if the catalog manages the storage, the catalog drops and
 * purges the table here, and the result is NULL.
 *
 * A catalog that sets gc.enabled to false, as Nessie does, may need
 * even the metadata files for its other branches.
 */
static const LakeTable *
purge_before_drop(const ForeignServer *server, const LakeServerOptions *options,
				  Catalog *catalog, TableIdent ident)
{
	LakeArena  *arena = lake_current_arena();
	ObjectStore *store = lake_writing_store(server->serverid, server->owner);
	const LakeTableOptions entry = {.name_space = ident.name_space, .table = ident.name};
	CleanupTable *known;
	const char *root;
	const LakeTable *table;
	TableHandle handle;
	bool		is_managed;

	if (!catalog->ops->load_table(catalog, arena, ident, NULL, &handle))
		catalog_throw_missing(catalog, ident);
	table = metadata_cache_open(catalog->store, &handle, CurrentMemoryContext);
	known = cleanup_table_make(options, &entry, catalog, table);
	root = cleanup_table_path(known, table->location);
	is_managed = catalog->store->is_managed;
	if (!is_managed && !table->format->cleanup->allows_deletion(table))
		purge_reject(known, "Table property gc.enabled is false.",
					 "Use lake.drop_table() without purge, which keeps the files.");
	if (is_managed || !lake_store_allows(store, arena, root))
	{
		if (!is_managed && (!catalog_has(catalog, CATALOG_CAN_PURGE) ||
							!lake_store_allows(catalog->store, arena, root)))
			purge_reject(known, "The server's allowed_locations do not include it.",
						 "Add the table's directory to the server's option allowed_locations, or drop the table without purge.");
		catalog_purge(known);
		directories_rename(options, ident, NULL);
		return NULL;
	}
	if (catalog->ops->check_purge != NULL)
		catalog->ops->check_purge(catalog, arena, ident);
	if (catalog->ops->check_location != NULL)
		catalog->ops->check_location(catalog, arena, root);
	handle.storage_config = NULL;
	(void) purge_files(server, options, &entry, &handle);
	return table;
}

/* Removes the catalog entry, and returns its final version.  expected can be NULL. */
static TableHandle
drop_entry(Catalog *catalog, TableIdent ident, const LakeTable *expected)
{
	TableHandle last;
	CommitResult result = catalog->ops->drop_table(catalog, lake_current_arena(), ident,
												   expected, false, &last);

	if (result == CATALOG_STALE)
		ereport(ERROR,
				errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				errmsg("could not drop lake table \"%s.%s\" because it was replaced concurrently",
					   name_from_lake(ident.name_space), name_from_lake(ident.name)));
	if (result == CATALOG_GONE)
	{
		/* The hint must not suggest a table that was dropped concurrently. */
		PushActiveSnapshot(GetLatestSnapshot());
		catalog_throw_missing(catalog, ident);
	}
	return last;
}

/*
 * Raises an error if a clone has a snapshot that this transaction has added to the table.  A drop
 * discards that snapshot, and its uncommitted files never reach the deletion queue.
 */
static void
check_shared_changes(const LakeServerOptions *server, const LakeTableOptions *entry)
{
	LakeArena  *arena = lake_current_arena();
	const PendingTable *log = pending_find_key(lake_table_key(server, entry));
	const LakeRelation *base = log == NULL ? NULL : pending_base(log);

	if (log == NULL)
		return;
	foreach_ptr(const Hold, hold, holds_on(log->relation->table->uuid))
	{
		int64		id = hold->snapshot_id;

		if (table_find_snapshot(arena, base->table, base->store, id) == NULL &&
			table_find_snapshot(arena, log->relation->table, base->store, id) != NULL)
			ereport(ERROR,
					errcode(ERRCODE_OBJECT_IN_USE),
					errmsg("cannot drop or merge lake table \"%s\" because a clone shares its uncommitted changes",
						   base->name),
					errhint("Commit the transaction first."));
	}
}

/*
 * Raises an error if a concurrent commit has expired a snapshot that this transaction has cloned.
 * The commit of the clone's tag would notice that, but a drop discards it.
 */
static void
check_shared_snapshots(const LakeServerOptions *server, const LakeTableOptions *entry,
					   const TableHandle *last)
{
	LakeArena  *arena = lake_current_arena();
	const PendingTable *log = pending_find_key(lake_table_key(server, entry));
	const LakeRelation *base = log == NULL ? NULL : pending_base(log);

	if (log == NULL || last->location == NULL)
		return;
	foreach_ptr(const Hold, hold, holds_on(base->table->uuid))
	{
		const LakeTable *dropped = metadata_cache_open(base->store, last, CurrentMemoryContext);
		int64		id = hold->snapshot_id;

		if (table_find_snapshot(arena, dropped, base->store, id) == NULL &&
			table_find_snapshot(arena, base->table, base->store, id) != NULL)
			ereport(ERROR,
					errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
					errmsg("could not serialize access to lake table \"%s\" due to a concurrent commit",
						   base->name),
					errdetail("That commit has removed snapshot %lld, which a clone needs.",
							  (long long) id));
	}
}

bool
drop_lake_table(const ForeignServer *server, TableIdent table, bool purge)
{
	Catalog    *catalog = registry_open_server(server->serverid, NULL);
	const LakeTableOptions entry = {.name_space = table.name_space, .table = table.name};
	LakeServerOptions options;
	const LakeTable *purged = NULL;
	TableHandle last;

	options_get_server(server->serverid, &options);
	check_shared_changes(&options, &entry);
	restored_place_check_entry(&options, catalog, table);
	if (purge)
		catalog_identity_check();
	if (purge && !catalog_has(catalog, CATALOG_JOINS_TRANSACTION))
	{
		purged = purge_before_drop(server, &options, catalog, table);
		if (purged == NULL)
			return true;
	}
	last = drop_entry(catalog, table, purged);
	if (catalog_has(catalog, CATALOG_JOINS_TRANSACTION))
		check_shared_snapshots(&options, &entry, &last);
	if (purge && last.location != NULL &&
		(purged == NULL || strcmp(purged->metadata_location, last.location) != 0))
		(void) purge_files(server, &options, &entry, &last);
	directories_rename(&options, table, NULL);
	return false;
}

Datum
lakefdw_drop_table(PG_FUNCTION_ARGS)
{
	LakeServerOptions options;
	ForeignServer *server;
	TableIdent	table;
	Catalog    *catalog;

	change_check_command("lake.drop_table()");
	arguments_require(fcinfo, PG_NARGS());
	server = get_own_server(NameStr(*PG_GETARG_NAME(0)));
	options_get_server(server->serverid, &options);
	catalog = registry_open_server(server->serverid, NULL);
	catalog_require(catalog, CATALOG_CAN_MANAGE, "drop tables from", server->servername,
					"To drop a table from a file catalog, remove its directory.");
	split_lake_ident(name_to_lake(text_to_cstring(PG_GETARG_TEXT_PP(1))),
					 &table);
	check_entry_removable(catalog, &options, table, "drop");
	(void) drop_lake_table(server, table, PG_GETARG_BOOL(2));
	PG_RETURN_VOID();
}
