/*
 * Processing of the deletion queue.
 *
 * deletion_horizon.c decides which rows are due, and deletion_check.c decides
 * which of those files must be kept.  After a failure, only the affected rows
 * remain in the queue.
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
#include "catalog/pg_control.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/hsearch.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "io/location.h"
#include "io/store.h"
#include "pg/catalog/catalog_identity.h"
#include "pg/catalog/registry.h"
#include "pg/cleanup/deletion_check.h"
#include "pg/cleanup/deletion_horizon.h"
#include "pg/cleanup/deletion_queue.h"
#include "pg/cleanup/deletion_run.h"
#include "pg/cleanup/known_tables.h"
#include "pg/cleanup/ownership.h"
#include "pg/config/guc.h"
#include "pg/config/option.h"
#include "pg/datum/value_from_datum.h"
#include "pg/relation/relation.h"
#include "pg/util/extension_objects.h"
#include "pg/util/lake_objects.h"
#include "pg/util/progress.h"
#include "pg/util/runtime_pg.h"
#include "table/metadata_name.h"
#include "table/table_root.h"

/* Failures beyond this number are reported only as a total. */
#define MAX_WARNINGS	10

/* The number of remote files that are deleted at once. */
#define BATCH_SIZE		1000

/* The number of checked directories that a group remembers. */
#define MAX_CHECKED		16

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

/* Adds a row to the rows with its file name. */
static QueueRow *
index_row(QueueRun *run, HeapTuple tuple, const char *path)
{
	QueueRow   *row = MemoryContextAllocZero(run->context, sizeof *row);
	NameEntry  *entry = queue_find_name(run, path, HASH_ENTER);

	row->tid = tuple->t_self;
	row->path = MemoryContextStrdup(run->context, path);
	row->same_name = entry->rows;
	entry->rows = row;
	return row;
}

/* Adds a row to run->rows if it is due. */
static void
read_row(QueueRun *run, HeapTuple tuple, const char *server,
		 const DeletionHorizon *horizon)
{
	QueueRow   *row;
	Datum		values[QUEUE_COLUMNS];
	bool		nulls[QUEUE_COLUMNS];
	TimestampTz queued_at;

	memset(nulls, true, sizeof nulls);
	heap_deform_tuple(tuple, RelationGetDescr(run->rel), values, nulls);
	if (!server_is_selected(server, NameStr(*DatumGetName(values[QUEUE_SERVER]))))
		return;
	if (!deletion_is_due(horizon, run->rel, tuple))
	{
		run->counts.kept++;
		return;
	}
	if (!is_convertible(RelationGetDescr(run->rel), values, nulls))
	{
		keep_unconvertible(run, &tuple->t_self);
		return;
	}
	queued_at = DatumGetTimestampTz(values[QUEUE_QUEUED_AT]);
	row = index_row(run, tuple, get_text(values, nulls, QUEUE_PATH));

	/* Only a file catalog reuses file names, when a table is recreated. */
	row->written_until = PG_INT64_MAX;
	row->is_metadata = has_metadata_name(location_name(row->path));
	if (!row->is_metadata)
		run->has_contents = true;
	else if (location_name(row->path)[0] == 'v')
		row->written_until = timestamp_to_unix_ms(queued_at);
	row->group = find_group(run, values, nulls, row->path);
	row->group->has_contents |= !row->is_metadata;
	MemoryContextSwitchTo(run->context);
	run->rows = lappend(run->rows, row);
}

/* Indexes a row that is not due, if a due row has the same file name. */
static void
read_waiting_row(QueueRun *run, HeapTuple tuple)
{
	bool		is_null;
	Datum		value = heap_getattr(tuple, QUEUE_PATH + 1, RelationGetDescr(run->rel), &is_null);
	const char *path;
	const NameEntry *entry;

	if (!deletion_queue_is_convertible(value))
		return;
	path = name_to_lake(TextDatumGetCString(value));
	entry = queue_find_name(run, path, HASH_FIND);
	if (entry == NULL)
		return;
	for (QueueRow *row = entry->rows; row != NULL; row = row->same_name)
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

	for (int pass = 1; pass <= (run->rows == NIL ? 1 : 2); pass++)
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

/* ---- deleting ---- */

void
flush_new_wal_record(void)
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
	real = queue_canonical_path(group->store, directory);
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

/* Raises an error if the file is inside a table that check_directory() skips. */
static void
check_nested_tables(const QueueGroup *group, const char *path)
{
	ListCell   *cell;

	foreach(cell, group->nested)
	{
		const KnownTable *nested = lfirst(cell);

		if (nested->uses_whole_root &&
			path_is_below(queue_canonical_path(group->store, path), nested->root))
			ereport(ERROR,
					(errcode(ERRCODE_OBJECT_IN_USE),
					 errmsg("the file is in the directory of %s", nested->description)));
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
	if (problem == NULL && row->needed_by != NULL)
		problem = psprintf("It is still used by %s.", row->needed_by->description);
	if (problem == NULL && !row->is_metadata && group->table->is_gc_disabled)
		problem = "Table property gc.enabled is false.";
	if (problem == NULL)
	{
		/* A fork shares our earlier versions. */
		for (int i = 0; row->is_metadata && i < list_length(group->strays); i++)
			ownership_check_stray(group->table, list_nth(group->strays, i));
		check_directory(run, group,
						table_root_candidate(arena, location_parent(arena, row->path)));
		check_nested_tables(group, row->path);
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
	const char *problem = run->batch == NIL ? NULL : queue_try_step(delete_batch, run);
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
		queue_contains(run, row->path, false))
	{
		extension_table_delete(run->rel, &row->tid);
		return;
	}
	run->row = row;
	problem = queue_try_step(delete_file, run);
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
	TimestampTz start = GetCurrentTimestamp();
	ListCell   *cell;

	progress_phase("checking references");
	progress_total(PROGRESS_FILES, list_length(run->rows));
	queue_check_rows(run);
	run->counts.check_ms = TimestampDifferenceMilliseconds(start, GetCurrentTimestamp());
	progress_phase("deleting files");
	/* An asynchronous commit is visible before it is durable. */
	flush_new_wal_record();
	MemoryContextSwitchTo(run->scratch);
	foreach(cell, run->rows)
	{
		progress_advance(PROGRESS_FILES, 1);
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
	progress_begin("process_deletions", InvalidOid);
	read_queue(&run, server);
	if (run.rows != NIL)
		process_rows(&run, max_files);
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
