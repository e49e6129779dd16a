/*
 * Processing of the deletion queue.
 *
 * A row is due when lakefdw.deletion_delay has passed and no snapshot can
 * predate it, according to the horizon that VACUUM uses.  Much may have
 * changed by then, so we repeat the ownership check for each table and search
 * every known table for references to the files.  After a failure, only the
 * affected rows remain in the queue.
 *
 * A row is deleted after its file.  A crash in between leaves a row without a
 * file, which the next run deletes.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "access/xloginsert.h"
#include "catalog/indexing.h"
#include "catalog/pg_control.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "storage/procarray.h"
#include "utils/builtins.h"
#include "utils/hsearch.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/hash.h"
#include "io/location.h"
#include "io/store.h"
#include "pg/catalog/catalog_identity.h"
#include "pg/catalog/commit_intent.h"
#include "pg/catalog/registry.h"
#include "pg/cleanup/deletion_queue.h"
#include "pg/cleanup/deletion_run.h"
#include "pg/cleanup/known_tables.h"
#include "pg/cleanup/ownership.h"
#include "pg/config/guc.h"
#include "pg/config/option.h"
#include "pg/datum/value_from_datum.h"
#include "pg/relation/relation.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"
#include "table/catalog.h"
#include "table/cleanup.h"
#include "table/format.h"
#include "table/handle.h"
#include "table/metadata_name.h"
#include "table/table_root.h"

/* Failures beyond this number are reported only as a total. */
#define MAX_WARNINGS	10

/* The number of remote files that are deleted at once. */
#define BATCH_SIZE		1000

/* The number of checked directories that a group remembers. */
#define MAX_CHECKED		16

/* State shared by the due rows of one table. */
typedef struct QueueGroup
{
	const char *server;
	const char *uuid;			/* these three are "" if unknown */
	const char *location;
	const char *metadata_directory;
	const char *first_path;
	SearchScope scope;			/* where its files are */
	ObjectStore *store;
	KnownTable *table;
	List	   *strays;			/* readers that ownership_check returned */
	const char *problem;		/* why no file may be deleted, or NULL */
	List	   *checked;		/* latest directories that passed the check */
} QueueGroup;

typedef struct QueueRow
{
	ItemPointerData tid;
	QueueGroup *group;			/* NULL if the row is not due */
	const char *path;
	bool		is_metadata;
	int64		written_until;	/* Unix ms; a newer file is not the queued one */
	const KnownTable *needed_by;	/* table that uses the file, or NULL */
	struct QueueRow *same_name;
} QueueRow;

/* Files are looked up by name first, since resolving a path is expensive. */
typedef struct NameEntry
{
	uint64		hash;
	QueueRow   *rows;
} NameEntry;

typedef struct QueueRun
{
	Relation	rel;
	MemoryContext context;		/* lives as long as the run */
	MemoryContext scratch;		/* reset after each row or reference */
	List	   *groups;
	List	   *rows;			/* QueueRows that are due */
	HTAB	   *names;			/* NameEntries for all rows, due or not */
	bool		has_contents;	/* is anything but metadata files due? */
	List	   *batch;			/* checked rows of one group, to be deleted */
	List	   *known;			/* KnownTables */
	List	   *strays;			/* stray metadata files of all groups */
	int64		failed;
	DeletionCounts counts;

	/* arguments of the functions that lake_try calls */
	QueueGroup *group;
	QueueRow   *row;
	const KnownTable *table;
} QueueRun;

static const char *
error_text(const ErrorData *error)
{
	return error->detail == NULL ? error->message :
		psprintf("%s: %s", error->message, error->detail);
}

/* Calls function and returns its error as text, or NULL. */
static const char *
try_step(void (*function) (void *arg), QueueRun *run)
{
	const ErrorData *error = lake_try(function, run);

	if (error == NULL)
		return NULL;

	/* Do not wait for an unreachable store again for each of its files. */
	if (run->row != NULL && error->sqlerrcode == ERRCODE_CONNECTION_FAILURE)
		run->row->group->problem = MemoryContextStrdup(run->context, error->message);
	return error_text(error);
}

static const char *
canonical_path(ObjectStore *store, const char *path)
{
	return lake_store_real_path(store, lake_arena_of(CurrentMemoryContext), path);
}

/* Finds or creates the hash entry for the last component of path. */
static NameEntry *
find_name(const QueueRun *run, const char *path, HASHACTION action)
{
	const char *name = location_name(path);
	uint64		hash = hash_xxh64(name, strlen(name), 0);
	bool		found;
	NameEntry  *entry = hash_search(run->names, &hash, action, &found);

	if (entry != NULL && !found)
		entry->rows = NULL;
	return entry;
}

/* ---- reading the queue ---- */

/* Returns a text column in UTF-8, or "" if it is NULL. */
static const char *
get_text(const Datum *values, const bool *nulls, int column)
{
	return nulls[column] ? "" : name_to_lake(TextDatumGetCString(values[column]));
}

/* Infers a table's location for rows of version 0.4.0, which lack it. */
static const char *
guess_location(const char *path)
{
	while (path[0] != '\0')
	{
		const char *name = location_name(path);

		path = location_parent(lake_arena_of(CurrentMemoryContext), path);
		if (strcmp(name, "data") == 0 || strcmp(name, "metadata") == 0)
			break;
	}
	return path;
}

/* Finds or creates the group for a row's server and table. */
static QueueGroup *
find_group(QueueRun *run, const Datum *values, const bool *nulls,
		   const char *path)
{
	const char *server = NameStr(*DatumGetName(values[QUEUE_SERVER]));
	const char *uuid = get_text(values, nulls, QUEUE_TABLE_UUID);
	const char *location = nulls[QUEUE_TABLE_LOCATION] ? guess_location(path) :
		get_text(values, nulls, QUEUE_TABLE_LOCATION);
	MemoryContext caller;
	QueueGroup *group;
	ListCell   *cell;

	foreach(cell, run->groups)
	{
		group = lfirst(cell);
		if (strcmp(group->uuid, uuid) == 0 &&
			strcmp(group->location, location) == 0 &&
			strcmp(group->server, server) == 0)
			return group;
	}
	caller = MemoryContextSwitchTo(run->context);
	group = palloc0(sizeof *group);
	group->server = pstrdup(server);
	group->uuid = pstrdup(uuid);
	group->location = pstrdup(location);
	group->metadata_directory = get_text(values, nulls, QUEUE_METADATA_DIRECTORY);
	group->first_path = path;
	run->groups = lcons(group, run->groups);
	MemoryContextSwitchTo(caller);
	return group;
}

/* Can all text columns of the row be converted to UTF-8? */
static bool
is_convertible(TupleDesc desc, const Datum *values, const bool *nulls)
{
	for (int i = 0; i < QUEUE_COLUMNS; i++)
	{
		if (!nulls[i] && TupleDescAttr(desc, i)->atttypid == TEXTOID &&
			!deletion_queue_is_convertible(values[i]))
			return false;
	}
	return true;
}

/*
 * Warns about a row without showing its path, which could not be sent to a
 * UTF-8 client.
 */
static void
keep_unconvertible(QueueRun *run, ItemPointer tid)
{
	run->counts.kept++;
	if (run->failed++ < MAX_WARNINGS)
		ereport(WARNING,
				(errmsg("row with ctid (%u,%u) remains in lake.deletion_queue",
						ItemPointerGetBlockNumber(tid),
						ItemPointerGetOffsetNumber(tid)),
				 errdetail("Its text cannot be converted to UTF-8.")));
}

/*
 * Indexes a row by file name, and adds it to run->rows if it is due.
 *
 * We compare the horizon with xmin rather than queued_by, which after a
 * restore from a dump is a transaction ID of another cluster.
 */
static void
read_row(QueueRun *run, HeapTuple tuple, const char *server,
		 TransactionId horizon, TimestampTz cutoff)
{
	QueueRow   *row = MemoryContextAllocZero(run->context, sizeof *row);
	Datum		values[QUEUE_COLUMNS];
	bool		nulls[QUEUE_COLUMNS];
	TimestampTz queued_at;
	NameEntry  *entry;

	memset(nulls, true, sizeof nulls);
	heap_deform_tuple(tuple, RelationGetDescr(run->rel), values, nulls);
	if (!is_convertible(RelationGetDescr(run->rel), values, nulls))
	{
		if (server_is_selected(server, NameStr(*DatumGetName(values[QUEUE_SERVER]))))
			keep_unconvertible(run, &tuple->t_self);
		return;
	}
	queued_at = DatumGetTimestampTz(values[QUEUE_QUEUED_AT]);
	row->tid = tuple->t_self;
	row->path = MemoryContextStrdup(run->context,
									get_text(values, nulls, QUEUE_PATH));
	entry = find_name(run, row->path, HASH_ENTER);
	row->same_name = entry->rows;
	entry->rows = row;
	if (!server_is_selected(server, NameStr(*DatumGetName(values[QUEUE_SERVER]))))
		return;
	if (queued_at > cutoff ||
		!TransactionIdPrecedes(HeapTupleHeaderGetXmin(tuple->t_data), horizon))
	{
		run->counts.kept++;
		return;
	}

	/* Only a file catalog reuses file names, when a table is recreated. */
	row->written_until = PG_INT64_MAX;
	row->is_metadata = has_metadata_name(location_name(row->path));
	if (!row->is_metadata)
		run->has_contents = true;
	else if (location_name(row->path)[0] == 'v')
		row->written_until = timestamp_to_unix_ms(queued_at);
	row->group = find_group(run, values, nulls, row->path);
	MemoryContextSwitchTo(run->context);
	run->rows = lappend(run->rows, row);
}

/* Loads the queue into memory and determines which rows are due. */
static void
read_queue(QueueRun *run, const char *server)
{
	TransactionId horizon = GetOldestNonRemovableTransactionId(run->rel);
	TimestampTz cutoff = GetCurrentTimestamp() -
		lake_deletion_delay_s * USECS_PER_SEC;
	SysScanDesc scan = systable_beginscan(run->rel, InvalidOid, false, NULL, 0,
										  NULL);
	HeapTuple	tuple;

	while ((tuple = systable_getnext(scan)) != NULL)
	{
		CHECK_FOR_INTERRUPTS();
		MemoryContextSwitchTo(run->scratch);
		read_row(run, tuple, server, horizon, cutoff);
		MemoryContextSwitchTo(run->context);
		MemoryContextReset(run->scratch);
	}
	systable_endscan(scan);
}

/* ---- the ownership check ---- */

/*
 * Finds the group's table among the known tables, or returns NULL.  Matches by
 * UUID and location, since it may have been renamed or registered again.
 */
static KnownTable *
find_live_table(const QueueRun *run, const QueueGroup *group)
{
	const char *root = canonical_path(group->store, group->location);
	const char *path = canonical_path(group->store, group->first_path);
	ListCell   *cell;

	foreach(cell, run->known)
	{
		KnownTable *known = lfirst(cell);

		if (known->kind != KNOWN_READER && known->root != NULL &&
			(group->uuid[0] == '\0' || known->uuid == NULL ||
			 pg_strcasecmp(known->uuid, group->uuid) == 0) &&
			(strcmp(known->root, root) == 0 || known_table_contains(known, path)))
			return known;
	}
	return NULL;
}

/* Describes a dropped table, or an unmapped table of a file catalog. */
static KnownTable *
make_unlisted_table(QueueRun *run, const QueueGroup *group,
					const LakeServerOptions *server)
{
	KnownTable *table = known_table_make(group->store, server, NULL, NULL);
	Catalog    *catalog = registry_catalog(server, NULL, group->store);
	TableHandle handle;

	table->uuid = group->uuid[0] == '\0' ? NULL : group->uuid;
	if (group->location[0] == '\0')
		return table;
	known_table_locate(table, group->location);
	if (group->metadata_directory[0] != '\0')
		table->metadata_directory = group->metadata_directory;
	if (catalog_is_path_based(catalog) &&
		catalog->ops->load_directory(catalog, lake_arena_of(run->context),
									 group->location, &handle))
	{
		table->metadata_location = handle.location;
		run->known = lappend(run->known, table);
	}
	return table;
}

/* Sets the scope of each group, and lists the tables that can reach any. */
static void
find_known_tables(QueueRun *run, const LakeServerOptions *server, ObjectStore *store)
{
	SearchScope all = {0};
	ListCell   *cell;

	foreach(cell, run->groups)
	{
		QueueGroup *group = lfirst(cell);
		SearchScope *scope = &group->scope;
		const char *paths[] = {group->location, group->metadata_directory, group->first_path};
		Oid			server_oid = get_foreign_server_oid(group->server, true);

		scope->directories = NIL;
		for (int i = 0; i < lengthof(paths); i++)
		{
			if (paths[i][0] != '\0')
				scope->directories = lappend(scope->directories,
											 (void *) canonical_path(store, paths[i]));
		}
		scope->uuids = list_make1((void *) group->uuid);
		scope->server_oids = OidIsValid(server_oid) ? list_make1_oid(server_oid) : NIL;
		all.directories = list_concat(all.directories, scope->directories);
		all.uuids = list_concat(all.uuids, scope->uuids);
		all.server_oids = list_concat_unique_oid(all.server_oids, scope->server_oids);
	}
	run->known = known_tables_list(server, &all);
}

/* lake_try callback: checks privileges and ownership for run->group. */
static void
check_group(void *arg)
{
	QueueRun   *run = arg;
	QueueGroup *group = run->group;
	Oid			server_oid = get_foreign_server_oid(group->server, false);
	LakeServerOptions *server = palloc(sizeof *server);

	options_get_server(server_oid, server);
	group->store = lake_writing_store(server_oid, GetUserId());
	if (run->known == NIL)
		find_known_tables(run, server, group->store);
	ownership_check_availability(run->known, &group->scope);
	group->table = find_live_table(run, group);
	if (group->table == NULL)
		group->table = make_unlisted_table(run, group, server);
	else if (group->table->has_remote_catalog && group->table->server->oid == server_oid)
		group->store = group->table->store; /* it has any vended credentials */
	if (commit_intent_is_pending(group->table->uuid))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_IN_USE),
				 errmsg("%s has an unresolved commit", group->table->description),
				 errdetail("Call lake.resolve_commits().")));
	group->strays = ownership_check(group->table, run->known);
	run->strays = list_concat(run->strays, group->strays);
}

/* ---- references ---- */

/* FileVisitor: marks the due rows for a file as needed by run->table. */
static void
note_reference(void *arg, TableFileKind kind, const char *location)
{
	QueueRun   *run = arg;
	const KnownTable *table = run->table;
	MemoryContext caller;
	const NameEntry *entry;
	const char *path;

	/* A reader does not need the files in its metadata log. */
	if (kind == TABLE_FILE_METADATA && table->kind == KNOWN_READER &&
		strcmp(location, table->metadata_location) != 0)
		return;
	entry = find_name(run, location, HASH_FIND);
	if (entry == NULL && strchr(location_name(location), '%') == NULL)
		return;
	caller = MemoryContextSwitchTo(run->scratch);
	path = lake_store_canonical(table->store, lake_arena_of(run->scratch),
								location);
	if (entry == NULL)
		entry = find_name(run, path, HASH_FIND);
	for (QueueRow *row = entry ? entry->rows : NULL; row; row = row->same_name)
	{
		if (row->group != NULL &&
			(row->needed_by == NULL || row->group->table == table) &&
			strcmp(canonical_path(table->store, row->path), path) == 0)
			row->needed_by = table;
	}
	MemoryContextSwitchTo(caller);
	MemoryContextReset(run->scratch);
}

/* lake_try callback: visits the files that run->table refers to. */
static void
visit_table(void *arg)
{
	QueueRun   *run = arg;
	ObjectStore *store = run->table->store;
	const LakeTable *table = known_table_open(run->table,
											  CurrentMemoryContext);

	(void) table_visit_files(lake_arena_of(CurrentMemoryContext), store, table,
							 run->has_contents ? VISIT_LIVE : VISIT_METADATA,
							 note_reference, run);
}

/*
 * Must a group's files be kept because reading a table has failed?  A damaged
 * table is assumed to need only its own directories, or it would block deletions
 * forever.  One that is in doubt may need any file that it can reach.
 */
static bool
is_blocked_by(const QueueGroup *group, const KnownTable *table, const ErrorData *error)
{
	const char *path;

	if (group->table == table)
		return true;
	if (table->error != NULL)
		return false;			/* see ownership_check_availability() */
	path = canonical_path(group->store, group->first_path);
	return known_table_contains(table, path) ||
		(known_table_is_in_doubt(table, error) && known_table_reaches(table, &group->scope));
}

/* Marks the rows whose files the table refers to. */
static void
find_references(QueueRun *run, const KnownTable *table)
{
	MemoryContext context = AllocSetContextCreate(run->context, "lake references",
												  ALLOCSET_DEFAULT_SIZES);
	const ErrorData *error;
	ListCell   *cell;

	MemoryContextSwitchTo(context);
	run->table = table;
	error = table->is_remote && table->error != NULL ? table->error :
		lake_try(visit_table, run);
	MemoryContextSwitchTo(run->context);
	foreach(cell, run->groups)
	{
		QueueGroup *group = lfirst(cell);

		if (error != NULL && group->problem == NULL && is_blocked_by(group, table, error))
			group->problem = psprintf("Could not read %s: %s.",
									  table->description, error_text(error));
	}
	MemoryContextDelete(context);
}

/* Is there a row for path whose due status equals is_due? */
static bool
is_queued(const QueueRun *run, const char *path, bool is_due)
{
	const NameEntry *entry = find_name(run, path, HASH_FIND);

	for (QueueRow *row = entry ? entry->rows : NULL; row; row = row->same_name)
	{
		if ((row->group != NULL) == is_due && strcmp(row->path, path) == 0)
			return true;
	}
	return false;
}

/* Checks ownership for each group, and marks the files still in use. */
static void
check_rows(QueueRun *run)
{
	ListCell   *cell;

	ownership_lock(OWNERSHIP_DELETE);
	foreach(cell, run->groups)
	{
		run->group = lfirst(cell);
		run->group->problem = try_step(check_group, run);
	}
	foreach(cell, run->known)
		find_references(run, lfirst(cell));
	foreach(cell, run->strays)
	{
		const KnownTable *stray = lfirst(cell);
		const char *path = lake_store_path(stray->store,
										   lake_arena_of(run->context),
										   stray->metadata_location);

		if (!is_queued(run, path, true))
			find_references(run, stray);
	}
}

/* ---- deleting ---- */

/*
 * An asynchronous commit is visible before it is durable.  Flush a new WAL
 * record, which follows the commit record of everything that we have seen.
 */
static void
flush_visible_commits(void)
{
	char		nothing = 0;

	XLogBeginInsert();
	XLogRegisterData(&nothing, sizeof nothing);
	XLogFlush(XLogInsert(RM_XLOG_ID, XLOG_NOOP));
}

/*
 * Raises an error if the directory belongs to another table, or resolves to a
 * path outside this one.  Remembers the last directories that passed.
 */
static void
check_directory(const QueueRun *run, QueueGroup *group, const char *directory)
{
	const char *real;
	MemoryContext caller;
	ListCell   *cell;

	foreach(cell, group->checked)
	{
		if (strcmp(lfirst(cell), directory) == 0)
			return;
	}
	real = canonical_path(group->store, directory);
	ownership_check_directory(group->table, run->known, real);
	if (group->location[0] != '\0' && path_is_below(directory, group->location) &&
		!known_table_contains(group->table, real))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("directory \"%s\" resolves to a path outside the table's location",
						name_from_lake(directory))));
	caller = MemoryContextSwitchTo(run->context);
	group->checked = lcons(pstrdup(directory), list_truncate(group->checked, MAX_CHECKED - 1));
	MemoryContextSwitchTo(caller);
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
	if (problem == NULL && row->needed_by != NULL)
		problem = psprintf("It is still used by %s.", row->needed_by->description);
	if (problem == NULL && !row->is_metadata && group->table->is_gc_disabled)
		problem = "Table property gc.enabled is false.";
	if (problem == NULL)
	{
		/* A fork can be recognized only while our own versions exist. */
		for (int i = 0; row->is_metadata && i < list_length(group->strays); i++)
			ownership_check_stray(group->table, list_nth(group->strays, i));
		check_directory(run, group,
						table_root_candidate(arena, location_parent(arena, row->path)));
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
		CatalogTupleDelete(run->rel, &row->tid);
		run->counts.deleted++;
		return;
	}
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
	const QueueRow *first = linitial(run->batch);
	const char **paths = palloc(list_length(run->batch) * sizeof *paths);

	for (int i = 0; i < list_length(run->batch); i++)
		paths[i] = ((const QueueRow *) list_nth(run->batch, i))->path;
	lake_store_remove_all(first->group->store, lake_current_arena(), paths,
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

	if (list_length(run->batch) == BATCH_SIZE ||
		(run->batch != NIL && ((QueueRow *) linitial(run->batch))->group != row->group))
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
	if ((row->group->problem == NULL && row->needed_by == row->group->table) ||
		is_queued(run, row->path, false))
	{
		CatalogTupleDelete(run->rel, &row->tid);
		return;
	}
	run->row = row;
	problem = try_step(delete_file, run);
	if (problem == NULL && is_batched(row))
		add_to_batch(run, row);
	else
		finish_row(run, row, problem);
}

/* Checks the due rows, then deletes up to max_files files. */
static void
process_rows(QueueRun *run, int64 max_files)
{
	TupleTableSlot *slot = table_slot_create(run->rel, NULL);
	ListCell   *cell;

	check_rows(run);
	flush_visible_commits();
	MemoryContextSwitchTo(run->scratch);
	foreach(cell, run->rows)
	{
		CHECK_FOR_INTERRUPTS();
		if (run->counts.deleted + list_length(run->batch) < max_files)
			process_row(run, lfirst(cell), slot);
		else
			run->counts.kept++;
		MemoryContextReset(run->scratch);
	}
	flush_batch(run);
	ExecDropSingleTupleTableSlot(slot);
	CommandCounterIncrement();
}

DeletionCounts
deletion_queue_process(const char *server, int64 max_files)
{
	MemoryContext caller = CurrentMemoryContext;
	HASHCTL		names = {.keysize = sizeof(uint64), .entrysize = sizeof(NameEntry)};
	QueueRun	run = {.rel = extension_table_open("deletion_queue", RowExclusiveLock)};

	catalog_identity_check();
	run.context = names.hcxt = AllocSetContextCreate(caller, "lake deletions",
													 ALLOCSET_DEFAULT_SIZES);
	run.scratch = AllocSetContextCreate(run.context, "lake deletion",
										ALLOCSET_DEFAULT_SIZES);
	run.names = hash_create("lake queued files", 1024, &names,
							HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
	MemoryContextSwitchTo(run.context);
	read_queue(&run, server);
	if (run.rows != NIL)
		process_rows(&run, max_files);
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
