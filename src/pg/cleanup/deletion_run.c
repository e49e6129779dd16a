/*
 * Processing of the deletion queue.
 *
 * Days pass between queuing a file and deleting it.  Meanwhile its table can go back
 * to an earlier version, or gain a second owner.  So everything is checked again.
 *
 * 1. The rows are grouped by table, and each group is checked and deleted by itself.
 *    After a failure, only the affected rows remain in the queue.
 * 2. A file is deleted only if it is due (deletion_horizon.c), its table has no other
 *    owner (ownership.c) and does not refer to it, and it is really inside the
 *    recorded directory that its row names.
 * 3. A row is deleted after its file.  A crash in between leaves a row without a
 *    file, which the next run deletes.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "access/xloginsert.h"
#include "catalog/pg_control.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "base/bytes_map.h"
#include "base/text.h"
#include "io/location.h"
#include "pg/catalog/catalog_identity.h"
#include "pg/catalog/metadata_cache.h"
#include "pg/catalog/registry.h"
#include "pg/cleanup/deletion_horizon.h"
#include "pg/cleanup/deletion_queue.h"
#include "pg/cleanup/deletion_run.h"
#include "pg/cleanup/forks.h"
#include "pg/cleanup/ownership.h"
#include "pg/config/guc.h"
#include "pg/config/option.h"
#include "pg/datum/value_from_datum.h"
#include "pg/relation/access.h"
#include "pg/relation/relation.h"
#include "pg/util/extension_objects.h"
#include "pg/util/lake_objects.h"
#include "pg/util/progress.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"
#include "table/metadata_name.h"
#include "table/table_root.h"

/* Failures beyond this number are reported only as a total. */
#define MAX_WARNINGS	10

/* The number of remote files that are deleted at once. */
#define BATCH_SIZE		1000

/* The due rows of one recorded directory of one table */
typedef struct QueueGroup
{
	const char *server;
	const char *uuid;			/* these three are "" if unknown */
	const char *location;
	const char *metadata_directory;
	List	   *rows;
	bool		has_contents;	/* is anything but metadata files due? */

	/* set while the group is being processed */
	CleanupTable *table;
	ObjectStore *store;			/* for deleting */
	const char *directory;		/* location, with links resolved */
	const char *last_version;	/* of a dropped table, if it keeps its files */
	bool		is_gc_disabled;
	const char *problem;		/* why no file may be deleted, or NULL */
	BytesMap	checked;		/* subdirectories that hold no other table */
} QueueGroup;

typedef struct QueueRow
{
	ItemPointerData tid;
	QueueGroup *group;			/* NULL if the row is not due */
	const char *path;
	bool		is_metadata;
	bool		is_referenced;	/* by its table? */
	int64		written_until;	/* Unix ms; a newer file is not the queued one */
	struct QueueRow *same_name;
} QueueRow;

typedef struct QueueRun
{
	Relation	rel;
	MemoryContext context;		/* lives as long as the run */
	MemoryContext scratch;		/* reset after each row or reference */
	List	   *groups;
	BytesMap	names;			/* file name to QueueRow; resolving is slow */
	List	   *batch;			/* checked rows of the group, to be deleted */
	int64		due;
	int64		failed;
	DeletionCounts counts;

	/* arguments of the functions that lake_try calls */
	QueueGroup *group;
	QueueRow   *row;
} QueueRun;

/* ---- reading the queue ---- */

/* Returns a text column in UTF-8, or "" if it is NULL. */
static const char *
get_text(const Datum *values, const bool *nulls, int column)
{
	return nulls[column] ? "" : name_to_lake(TextDatumGetCString(values[column]));
}

/* Finds or creates the group for a row's server and table. */
static QueueGroup *
find_group(QueueRun *run, const Datum *values, const bool *nulls)
{
	const char *server = NameStr(*DatumGetName(values[QUEUE_SERVER]));
	const char *uuid = get_text(values, nulls, QUEUE_TABLE_UUID);
	const char *metadata = get_text(values, nulls, QUEUE_METADATA_DIRECTORY);
	const char *location = get_text(values, nulls, QUEUE_TABLE_LOCATION);
	MemoryContext caller;
	QueueGroup *group;
	ListCell   *cell;

	foreach(cell, run->groups)
	{
		group = lfirst(cell);
		if (strcmp(group->uuid, uuid) == 0 &&
			strcmp(group->location, location) == 0 &&
			strcmp(group->metadata_directory, metadata) == 0 &&
			strcmp(group->server, server) == 0)
			return group;
	}
	caller = MemoryContextSwitchTo(run->context);
	group = palloc0(sizeof *group);
	group->server = pstrdup(server);
	group->uuid = pstrdup(uuid);
	group->location = pstrdup(location);
	group->metadata_directory = pstrdup(metadata);
	run->groups = lcons(group, run->groups);
	MemoryContextSwitchTo(caller);
	return group;
}

/* Returns the first of the rows with the same file name as path, or NULL. */
static QueueRow *
find_name(const QueueRun *run, const char *path)
{
	return bytes_map_find(&run->names, text_as_bytes(location_name(path)));
}

/* Adds a row to the rows with its file name. */
static QueueRow *
index_row(QueueRun *run, HeapTuple tuple, const char *path)
{
	QueueRow   *row = MemoryContextAllocZero(run->context, sizeof *row);
	QueueRow   *first = find_name(run, path);

	row->tid = tuple->t_self;
	row->path = MemoryContextStrdup(run->context, path);
	if (first == NULL)
		bytes_map_add(&run->names, text_as_bytes(location_name(row->path)), row);
	else
	{
		row->same_name = first->same_name;
		first->same_name = row;
	}
	return row;
}

/* Adds a row to its group if it is due. */
static void
read_row(QueueRun *run, HeapTuple tuple, const char *server,
		 DeletionHorizon *horizon)
{
	QueueRow   *row;
	Datum		values[QUEUE_COLUMNS];
	bool		nulls[QUEUE_COLUMNS];
	TimestampTz queued_at;

	heap_deform_tuple(tuple, RelationGetDescr(run->rel), values, nulls);
	if (!server_is_selected(server, NameStr(*DatumGetName(values[QUEUE_SERVER]))))
		return;
	if (!deletion_is_due(horizon, run->rel, tuple))
	{
		run->counts.kept++;
		return;
	}
	queued_at = DatumGetTimestampTz(values[QUEUE_QUEUED_AT]);
	row = index_row(run, tuple, get_text(values, nulls, QUEUE_PATH));

	/* Only a file catalog reuses file names, when a table is recreated. */
	row->written_until = PG_INT64_MAX;
	row->is_metadata = has_metadata_name(location_name(row->path));
	if (row->is_metadata && location_name(row->path)[0] == 'v')
		row->written_until = timestamp_to_unix_ms(queued_at);
	row->group = find_group(run, values, nulls);
	row->group->has_contents |= !row->is_metadata;
	MemoryContextSwitchTo(run->context);
	row->group->rows = lappend(row->group->rows, row);
	run->due++;
}

/* Indexes a row that is not due, if a due row has the same file name. */
static void
read_waiting_row(QueueRun *run, HeapTuple tuple)
{
	const char *path = deletion_queue_path(run->rel, tuple);

	if (find_name(run, path) == NULL)
		return;
	for (QueueRow *row = find_name(run, path); row != NULL; row = row->same_name)
	{
		if (ItemPointerEquals(&row->tid, &tuple->t_self))
			return;
	}
	(void) index_row(run, tuple, path);
}

/*
 * Loads the due rows, and in a second pass the others that may concern the same
 * files.  The many rows that are just waiting for the delay take no memory.
 */
static void
read_queue(QueueRun *run, const char *server)
{
	DeletionHorizon horizon = deletion_horizon(run->rel);
	Snapshot	snapshot = RegisterSnapshot(GetCatalogSnapshot(RelationGetRelid(run->rel)));

	for (int pass = 1; pass <= (run->due == 0 ? 1 : 2); pass++)
	{
		SysScanDesc scan = systable_beginscan(run->rel, InvalidOid, false, snapshot, 0, NULL);
		HeapTuple	tuple;

		while ((tuple = systable_getnext(scan)) != NULL)
		{
			CHECK_FOR_INTERRUPTS();
			MemoryContextSwitchTo(run->scratch);
			if (pass == 1)
				read_row(run, tuple, server, &horizon);
			else
				read_waiting_row(run, tuple);
			MemoryContextSwitchTo(run->context);
			MemoryContextReset(run->scratch);
		}
		systable_endscan(scan);
	}
	UnregisterSnapshot(snapshot);
}

/* ---- checking a table ---- */

/* Calls function and returns its error as text, or NULL. */
static const char *
try_step(void (*function) (void *arg), QueueRun *run)
{
	const ErrorData *error = lake_try(function, run);

	if (error == NULL)
		return NULL;

	/* Do not wait for an unreachable store again for each of its files. */
	if (error->sqlerrcode == ERRCODE_CONNECTION_FAILURE)
		run->group->problem = MemoryContextStrdup(run->context, error->message);
	return error_text(error);
}

static char *
real_path(const QueueGroup *group, const char *path)
{
	return lake_store_real_path(group->store, lake_current_arena(), path);
}

/* Is there a row for path that is not due? */
static bool
is_waiting(const QueueRun *run, const char *path)
{
	for (QueueRow *row = find_name(run, path); row != NULL; row = row->same_name)
	{
		if (row->group == NULL && strcmp(row->path, path) == 0)
			return true;
	}
	return false;
}

/*
 * Looks in a hosted catalog for an entry that another engine has renamed, or has
 * registered again after a purge.  Returns NULL if there is none.
 */
static const LakeTableOptions *
find_unrecorded_entry(const CleanupTable *dropped, const char *directory)
{
	LakeArena  *arena = lake_current_arena();
	const char *name = psprintf("/%s/", location_name(directory));
	LakeTableOptions *options = NULL;
	CatalogEntry *entries;
	size_t		count = 0;

	PushActiveSnapshot(GetLatestSnapshot());
	if (dropped->catalog->ops->transactional)
		(void) dropped->catalog->ops->list_tables(dropped->catalog, arena, NULL, true, &entries, &count);
	PopActiveSnapshot();
	for (size_t i = 0; i < count && options == NULL; i++)
	{
		if (entries[i].location == NULL || strstr(entries[i].location, name) == NULL ||
			!path_is_below(cleanup_table_path(dropped, entries[i].location), directory))
			continue;
		options = palloc0(sizeof *options);
		options->name_space = entries[i].ident.name_space;
		options->table = entries[i].ident.name;
	}
	return options;
}

/* Loads an entry, and returns NULL if it is gone or is not the group's table. */
static CleanupTable *
load_entry(const QueueGroup *group, CleanupTable *dropped, const LakeTableOptions *options)
{
	const LakeServerOptions *server = dropped->server;
	Catalog    *catalog = dropped->catalog;
	const LakeTable *version;
	TableHandle handle;

	if (options == NULL)
		return NULL;

	/* Another role's path_map must not divert the caller's own credentials. */
	if (options->path_map != NULL && access_diverting_option(server, options, server->owner) == NULL)
		catalog = registry_catalog(server, NULL, lake_store_create(server, options));
	if (!catalog->ops->load_table(catalog, lake_current_arena(), options_ident(options), NULL, &handle))
		return NULL;
	version = metadata_cache_open(catalog->store, &handle, CurrentMemoryContext);
	if (pg_strcasecmp(version->uuid == NULL ? "" : version->uuid, group->uuid) == 0)
		return cleanup_table_make(server, options, catalog, version);

	/* The name, and what is recorded under it, now belong to another table. */
	dropped->options = NULL;
	return NULL;
}

/*
 * Loads the group's table by the name under which its directory is recorded, which
 * also gives group->store any vended credentials.  If it cannot be found, the result
 * has no version.
 */
static CleanupTable *
find_table(const QueueGroup *group, const LakeServerOptions *server)
{
	CleanupTable *dropped = cleanup_table_make(server, NULL, registry_open_server(server->oid, group->store), NULL);
	char	   *metadata = real_path(group, group->metadata_directory);
	CleanupTable *table;

	dropped->uuid = group->uuid[0] == '\0' ? NULL : group->uuid;
	dropped->metadata_directory = group->metadata_directory;
	dropped->directories = list_make2((void *) group->directory, metadata);
	dropped->options = other_tables_identify(dropped);
	table = load_entry(group, dropped, dropped->options);
	if (table == NULL)
		table = load_entry(group, dropped, find_unrecorded_entry(dropped, group->directory));
	if (path_is_below(metadata, group->directory))
		dropped->directories = list_truncate(dropped->directories, 1);
	return table != NULL ? table : dropped;
}

/* FileVisitor: marks the group's rows for a file as referenced. */
static void
note_reference(void *arg, TableFileKind kind, const char *location, int64 size)
{
	QueueRun   *run = arg;
	const QueueGroup *group = run->group;
	MemoryContext caller;
	const char *path;

	if (find_name(run, location) == NULL && strchr(location_name(location), '%') == NULL)
		return;
	/* A dropped table does not need the files in its metadata log. */
	if (kind == TABLE_FILE_METADATA && group->last_version != NULL)
		return;
	caller = MemoryContextSwitchTo(run->scratch);
	path = cleanup_table_path(group->table, location);
	for (QueueRow *row = find_name(run, find_name(run, location) != NULL ? location : path);
		 row != NULL; row = row->same_name)
		row->is_referenced |= row->group == group && strcmp(real_path(group, row->path), path) == 0;
	MemoryContextSwitchTo(caller);
	MemoryContextReset(run->scratch);
}

/*
 * A table that we cannot find may have been renamed by another engine, or dropped in
 * order to register it elsewhere.  Unless it was purged, its last version keeps its files.
 */
static const LakeTable *
open_last_version(const QueueRun *run, QueueGroup *group, MetadataListing listing)
{
	for (size_t i = listing.count; i-- > 0;)
	{
		const char *location = listing.files[i].location;
		const char *path = real_path(group, location);
		const LakeTable *version;

		for (QueueRow *row = find_name(run, path); row != NULL; row = row->same_name)
		{
			if (row->group != NULL && strcmp(real_path(group, row->path), path) == 0)
				return NULL;
		}
		if ((version = metadata_open_if_valid(group->store, location)) != NULL)
		{
			group->last_version = location;
			return version;
		}
	}
	return NULL;
}

/* lake_try callback: checks privileges and ownership, and finds the references. */
static void
check_group(void *arg)
{
	QueueRun   *run = arg;
	QueueGroup *group = run->group;
	LakeServerOptions *server = palloc(sizeof *server);
	const LakeTable *version;
	MetadataListing listing;

	options_get_server(get_foreign_server_oid(group->server, false), server);
	group->store = lake_writing_store(server->oid, GetUserId());
	group->directory = real_path(group, group->location);
	if (group->location[0] != '\0' && group->metadata_directory[0] != '\0')
		group->table = find_table(group, server);
	if (group->table == NULL || cleanup_table_find(group->table, group->directory) == NULL)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("its directory is not recorded for the table"));
	ownership_check_commits(group->table);
	listing = ownership_check(group->table, OVERLAP_ANY_SNAPSHOT);
	version = group->table->version != NULL ? group->table->version :
		open_last_version(run, group, listing);
	if (version == NULL)
		return;
	group->is_gc_disabled = !version->format->cleanup->allows_deletion(version);
	if (table_visit_files(lake_current_arena(), group->table->catalog->store, version,
						  group->has_contents ? VISIT_LIVE : VISIT_METADATA, note_reference, run) > 0)
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_FILE),
				errmsg("a manifest or manifest list of %s is missing", group->table->description));
}

/* ---- deleting ---- */

void
flush_new_wal_record(void)
{
	char		nothing = 0;

	XLogBeginInsert();
	XLogRegisterData(&nothing, sizeof nothing);
	XLogFlush(XLogInsert(RM_XLOG_ID, XLOG_NOOP));
}

/* Raises an error unless the file is in the group's directory, and in no table inside that. */
static void
check_directory(const QueueRun *run, QueueGroup *group, const char *path)
{
	LakeArena  *arena = lake_current_arena();
	const char *directory = real_path(group, location_parent(arena, path));

	if (!path_is_below(directory, group->directory))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("it is outside the table's directory \"%s\"", name_from_lake(group->directory)));
	for (directory = table_root_candidate(arena, directory); strlen(directory) > strlen(group->directory);
		 directory = table_root_candidate(arena, location_parent(arena, directory)))
	{
		if (bytes_map_find(&group->checked, text_as_bytes(directory)) != NULL)
			continue;
		ownership_check_subdirectory(group->table, directory);
		bytes_map_add(&group->checked, text_as_bytes(MemoryContextStrdup(run->context, directory)), group);
	}
}

/* Is the row's file deleted in a batch, to save requests? */
static bool
is_batched(const QueueRow *row)
{
	return row->written_until == PG_INT64_MAX && !location_has_scheme(row->path, "file");
}

/*
 * lake_try callback: deletes the file of run->row, or raises an error that
 * explains why it must be kept.  A missing local file is not an error.  A
 * batched file is only checked.
 */
static void
delete_file(void *arg)
{
	const QueueRun *run = arg;
	const QueueRow *row = run->row;
	QueueGroup *group = row->group;
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	const char *problem = group->problem;
	const char *name = location_name(row->path);

	/* References are found by name, which "file/" or "file/." would evade. */
	if (problem == NULL && name[strspn(name, ".")] == '\0')
		problem = "The path does not end in a file name.";
	if (problem == NULL && row->is_referenced)
		problem = psprintf("It is still used by metadata file \"%s\".", name_from_lake(group->last_version));
	if (problem == NULL && !row->is_metadata && group->is_gc_disabled)
		problem = "Table property gc.enabled is false.";
	if (problem == NULL)
	{
		check_directory(run, group, row->path);
		if (!is_batched(row))
			lake_store_remove_old(group->store, arena, row->path, row->written_until);
	}
	else if (group->store == NULL || !location_has_scheme(row->path, "file") ||
			 lake_store_has_old(group->store, arena, row->path,
								row->written_until))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_IN_USE), errmsg_internal("%s", problem)));
}

/* Deletes the row of a deleted file, or warns of the problem if there is one. */
static void
finish_row(QueueRun *run, QueueRow *row, const char *problem)
{
	if (problem == NULL)
	{
		extension_table_delete(run->rel, &row->tid);
		run->counts.deleted++;
		run->counts.deleted_versions += row->is_metadata;
		return;
	}
	if (run->counts.problem == NULL)
		run->counts.problem = MemoryContextStrdup(MemoryContextGetParent(run->context), problem);
	run->counts.kept++;
	if (run->failed++ < MAX_WARNINGS)
		ereport(WARNING,
				(errmsg("file \"%s\" remains in lake.deletion_queue",
						name_from_lake(row->path)),
				 errdetail_internal("%s", problem)));
}

/* lake_try callback: deletes the files of run->batch. */
static void
delete_batch(void *arg)
{
	const QueueRun *run = arg;
	const char **paths = palloc(list_length(run->batch) * sizeof *paths);

	for (int i = 0; i < list_length(run->batch); i++)
		paths[i] = ((const QueueRow *) list_nth(run->batch, i))->path;
	lake_store_remove_all(run->group->store, lake_current_arena(), paths,
						  list_length(run->batch));
}

/* Deletes the batch.  If any file fails, all rows remain for the next run. */
static void
flush_batch(QueueRun *run)
{
	const char *problem = run->batch == NIL ? NULL : try_step(delete_batch, run);
	ListCell   *cell;

	foreach(cell, run->batch)
		finish_row(run, lfirst(cell), problem);
	run->batch = NIL;
}

/* Adds a checked row to the batch, after making room for it. */
static void
add_to_batch(QueueRun *run, QueueRow *row)
{
	MemoryContext caller;

	if (list_length(run->batch) == BATCH_SIZE)
		flush_batch(run);
	caller = MemoryContextSwitchTo(run->context);
	run->batch = lappend(run->batch, row);
	MemoryContextSwitchTo(caller);
}

/* Deletes one file and its row, or keeps both and warns. */
static void
process_row(QueueRun *run, QueueRow *row, TupleTableSlot *slot)
{
	TM_FailureData failure;
	const char *problem;

	/* Skip rows that another session is processing. */
	if (table_tuple_lock(run->rel, &row->tid, GetActiveSnapshot(), slot,
						 GetCurrentCommandId(true), LockTupleExclusive,
						 LockWaitSkip, 0, &failure) != TM_Ok)
		return;
	ExecClearTuple(slot);

	/*
	 * The row is obsolete if its table uses the file again, or if the file
	 * has another row that is not due.
	 */
	if ((row->group->problem == NULL && row->is_referenced && row->group->last_version == NULL) ||
		is_waiting(run, row->path))
	{
		extension_table_delete(run->rel, &row->tid);
		return;
	}
	run->row = row;
	problem = try_step(delete_file, run);
	if (problem == NULL && is_batched(row))
		add_to_batch(run, row);
	else
		finish_row(run, row, problem);
}

/* Checks a group, then deletes its files until the run has deleted max_files. */
static void
process_group(QueueRun *run, QueueGroup *group, int64 max_files, TupleTableSlot *slot)
{
	MemoryContext context = AllocSetContextCreate(run->context, "lake table deletions",
												  ALLOCSET_DEFAULT_SIZES);
	TimestampTz start = GetCurrentTimestamp();
	ListCell   *cell;

	MemoryContextSwitchTo(context);
	run->group = group;
	bytes_map_init(&group->checked, lake_current_arena());
	progress_phase("checking references");
	if (run->counts.deleted < max_files)
		group->problem = try_step(check_group, run);
	run->counts.check_ms += TimestampDifferenceMilliseconds(start, GetCurrentTimestamp());
	progress_phase("deleting files");
	MemoryContextSwitchTo(run->scratch);
	foreach(cell, group->rows)
	{
		progress_advance(PROGRESS_FILES, 1);
		if (run->counts.deleted + list_length(run->batch) < max_files)
			process_row(run, lfirst(cell), slot);
		else
			run->counts.kept++;
		MemoryContextReset(run->scratch);
	}
	flush_batch(run);
	MemoryContextSwitchTo(run->context);
	MemoryContextDelete(context);
}

static void
process_groups(QueueRun *run, int64 max_files)
{
	TupleTableSlot *slot = table_slot_create(run->rel, NULL);
	TimestampTz start = GetCurrentTimestamp();

	progress_total(PROGRESS_FILES, run->due);
	ownership_lock(OWNERSHIP_DELETE);
	run->counts.check_ms = TimestampDifferenceMilliseconds(start, GetCurrentTimestamp());
	/* An asynchronous commit is visible before it is durable. */
	flush_new_wal_record();
	for (int i = list_length(run->groups); i-- > 0;)
		process_group(run, list_nth(run->groups, i), max_files, slot);
	ExecDropSingleTupleTableSlot(slot);
	CommandCounterIncrement();
}

DeletionCounts
deletion_queue_process(const char *server, int64 max_files)
{
	MemoryContext caller = CurrentMemoryContext;
	QueueRun	run = {.rel = extension_table_open("deletion_queue", RowExclusiveLock)};

	catalog_identity_check();
	run.context = AllocSetContextCreate(caller, "lake deletions",
										ALLOCSET_DEFAULT_SIZES);
	run.scratch = AllocSetContextCreate(run.context, "lake deletion",
										ALLOCSET_DEFAULT_SIZES);
	bytes_map_init(&run.names, lake_arena_of(run.context));
	MemoryContextSwitchTo(run.context);
	progress_begin("process_deletions", InvalidOid);
	read_queue(&run, server);
	if (run.due > 0)
		process_groups(&run, max_files);
	progress_end();
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(run.context);
	table_close(run.rel, NoLock);
	if (run.failed > MAX_WARNINGS)
		ereport(WARNING,
				(errmsg_plural("%lld more file remains in lake.deletion_queue",
							   "%lld more files remain in lake.deletion_queue",
							   run.failed - MAX_WARNINGS,
							   (long long) (run.failed - MAX_WARNINGS))));
	return run.counts;
}
