/*
 * Processing of the deletion queue.
 *
 * Days pass between queuing a file and deleting it.  Meanwhile its table can go back
 * to an earlier version, or gain a second owner.  So everything is checked again.
 *
 * 1. The rows are grouped by table, and each group is checked and deleted by itself.
 *    After a failure, only the affected rows remain in the queue.
 * 2. A file is deleted only if it is due (deletion_queue.c), nothing needs it (needed_files.c),
 *    and it is really inside the recorded directory that its row names.
 * 3. A row is deleted after its file.  A crash in between leaves a row without a
 *    file, which the next run deletes.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "access/xloginsert.h"
#include "catalog/pg_control.h"
#include "common/pg_prng.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "base/bytes_map.h"
#include "base/text.h"
#include "io/file.h"
#include "io/location.h"
#include "pg/catalog/catalog_identity.h"
#include "pg/catalog/confinement.h"
#include "pg/catalog/metadata_cache.h"
#include "pg/catalog/registry.h"
#include "pg/cleanup/confine_table.h"
#include "pg/cleanup/deletion_guard.h"
#include "pg/cleanup/deletion_queue.h"
#include "pg/cleanup/deletion_run.h"
#include "pg/cleanup/dropped_tables.h"
#include "pg/cleanup/holds.h"
#include "pg/cleanup/leftover_files.h"
#include "pg/cleanup/needed_files.h"
#include "pg/cleanup/ownership.h"
#include "pg/cleanup/past_places.h"
#include "pg/cleanup/queued_table.h"
#include "pg/datum/value_from_datum.h"
#include "pg/relation/access.h"
#include "pg/relation/history_events.h"
#include "pg/stats/progress.h"
#include "pg/testing/injection_point.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"
#include "table/metadata_name.h"
#include "table/table_root.h"

/* Failures beyond this number are reported only as a total. */
#define MAX_WARNINGS	10

/* The number of remote files that are deleted at once. */
#define BATCH_SIZE		1000

/* The due rows of one recorded directory of one table. */
typedef struct QueueGroup
{
	const QueuedFile *first;	/* has the names that all rows share */
	List	   *rows;
	FileClass	widest;			/* the highest class among the rows */
	const QueuedFile *last_version; /* of a purged table, or NULL */
	int64		versions;		/* the number of due metadata files */
	bool		is_urgent;		/* has a file used up the run's slack? */

	/* set while the group is being processed */
	CleanupTable *table;
	ObjectStore *store;			/* for deleting */
	const char *directory;		/* the recorded one, with links resolved */
	FileDecision decision;
	bool		keeps_last_version; /* see release_last_version() */
	bool		is_gone;		/* has its last version been deleted? */
	int64		references;		/* files that the table refers to */
	bool		keeps_log;		/* see note_skipped() */
	const char *problem;		/* why no file may be deleted, or NULL */
	bool		is_reported;	/* has a warning shown that problem? */
	BytesMap	checked;		/* subdirectories that hold no other table */
} QueueGroup;

/* A due row of the queue */
typedef struct QueueRow
{
	ItemPointerData tid;
	QueueGroup *group;
	const char *path;
	FileClass	class;
	bool		is_in_log;
	bool		is_last_version;
	bool		is_obsolete;	/* must the file stay, but not the row? */
	int64		written_until;	/* Unix ms; a newer file is not the queued one */
	struct QueueRow *same_name; /* next row with this file name, or NULL */
} QueueRow;

/* The state of one call of deletion_queue_process() */
typedef struct QueueRun
{
	const char *server;			/* see server_is_selected() */
	Relation	rel;
	MemoryContext context;		/* lives as long as the run */
	MemoryContext scratch;		/* reset after each row or reference */
	DeletionHorizon horizon;
	int64		slack_ms;
	List	   *groups;
	BytesMap	group_keys;
	BytesMap	names;			/* file name to QueueRow; resolving is slow */
	HostedEntries entries;
	QueueRow   *batch[BATCH_SIZE];	/* checked rows of the group */
	int			batch_count;
	int64		due;			/* rows in all groups */
	int64		failed;			/* rows kept because of a problem */
	int			warnings;
	DeletionCounts counts;

	/* arguments of the functions that lake_try calls */
	QueueGroup *group;
	QueueRow   *row;
} QueueRun;

/* ---- reading the queue ---- */

/* Finds or creates the group of a file. */
static QueueGroup *
find_group(QueueRun *run, const QueuedFile *file)
{
	MemoryContext caller = MemoryContextSwitchTo(run->scratch);
	const char *key = psprintf("%s %s %s", quote_qualified_identifier(file->server, file->uuid),
							   quote_qualified_identifier(file->ident.name_space, file->ident.name),
							   quote_qualified_identifier(file->directory,
														  file->metadata_directory));
	QueueGroup *group = bytes_map_find(&run->group_keys, text_as_bytes(key));

	MemoryContextSwitchTo(caller);
	if (group != NULL)
		return group;
	group = palloc0(sizeof *group);
	group->first = deletion_queue_decode(run->rel, heap_copytuple(file->tuple));
	bytes_map_add(&run->group_keys, text_as_bytes(pstrdup(key)), group);
	run->groups = lappend(run->groups, group);
	return group;
}

/* Returns the first of the rows with the same file name as path, or NULL. */
static QueueRow *
find_name(const QueueRun *run, const char *path)
{
	return bytes_map_find(&run->names, text_as_bytes(location_name(path)));
}

/*
 * Has the file waited so long that its table must be checked now?  A check lists the table's
 * metadata directory, so it is put off: the next commit may delete a redundant metadata file
 * without a listing.
 */
static bool
is_urgent(const QueueRun *run, const QueuedFile *file)
{
	int64		slack_ms = location_has_scheme(file->path, "file") ? 0 : run->slack_ms;

	return run->slack_ms == DELETE_ALL_DUE ||
		file->queued_at <= TimestampTzPlusMilliseconds(run->horizon.cutoff, -slack_ms);
}

/* Adds a row to its group, and to the rows with its file name. */
static void
add_row(QueueRun *run, const QueuedFile *file)
{
	QueueGroup *group = find_group(run, file);
	QueueRow   *row = palloc0(sizeof *row);
	const char *path = pstrdup(file->path);
	const char *name = location_name(path);
	QueueRow   *first = find_name(run, path);
	bool		is_of_file_catalog = has_metadata_name(name) && name[0] == 'v';

	row->tid = file->tuple->t_self;
	row->group = group;
	row->path = path;
	row->class = file->is_in_log ? FILE_CLASS_VERSION : file_class(file->kind, name);
	row->is_in_log = file->is_in_log;
	row->is_last_version = file->is_last_version;
	if (file->is_last_version)
		group->last_version = deletion_queue_decode(run->rel, heap_copytuple(file->tuple));

	/*
	 * A file catalog or a log reuses file names when a table is recreated, so
	 * a file that was written after the row was queued must stay.
	 */
	if (row->is_in_log || is_of_file_catalog)
		row->written_until = timestamp_to_unix_ms(file->queued_at);
	else
		row->written_until = PG_INT64_MAX;
	if (first == NULL)
		bytes_map_add(&run->names, text_as_bytes(name), row);
	else
	{
		row->same_name = first->same_name;
		first->same_name = row;
	}
	group->widest = Max(group->widest, row->class);
	group->versions += row->class == FILE_CLASS_VERSION;
	group->is_urgent |= is_urgent(run, file);
	group->rows = lappend(group->rows, row);
	run->due++;
}

/* QueueVisitor: adds a file to the run if it is due and its server is selected. */
static void
read_row(void *arg, const QueuedFile *file)
{
	QueueRun   *run = arg;
	MemoryContext caller = MemoryContextSwitchTo(run->scratch);
	bool		is_selected = server_is_selected(run->server, file->server);

	MemoryContextSwitchTo(caller);
	MemoryContextReset(run->scratch);
	if (is_selected && deletion_is_due(&run->horizon, file))
		add_row(run, file);
}

/* ---- checking a table ---- */

/* Calls function(run) in a subtransaction, and returns its error as text, or NULL. */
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

/*
 * Implements FileCandidates.contains: is the file at this location due, for the current group's
 * table?  The table's other groups count too, since its metadata can be in another directory.
 */
static bool
is_candidate(void *arg, const char *location)
{
	const QueueRun *run = arg;
	const QueuedFile *own = run->group->first;
	const char *path = real_path(run->group, location);

	for (QueueRow *row = find_name(run, path); row != NULL; row = row->same_name)
	{
		const QueuedFile *other = row->group->first;

		if (strcmp(other->uuid, own->uuid) == 0 && strcmp(other->server, own->server) == 0 &&
			strcmp(real_path(run->group, row->path), path) == 0)
			return true;
	}
	return false;
}

/*
 * Describes a group's table like queued_table_find(), if the table is its own catalog.  Returns
 * NULL if it is gone or has been replaced.  If its last commit is due and nothing maps it, it
 * counts as dropped, and the result has no version.
 */
static CleanupTable *
find_table_by_path(QueueRun *run, const QueueGroup *group, const LakeServerOptions *server)
{
	const LakeTableOptions *options = registry_entry_options(group->first->ident, true);
	Catalog    *catalog = registry_catalog(server, options, group->store);
	CleanupTable *table = cleanup_table_make(server, options, catalog, NULL);
	const LakeTable *version;
	TableHandle handle;

	if (!catalog->ops->load_table(catalog, lake_current_arena(), group->first->ident,
								  NULL, &handle))
		return NULL;
	table->uuid = group->first->uuid;
	table->metadata_directory = cleanup_table_location(table, group->first->metadata_directory);
	table->directories = list_make1((void *) group->directory);
	if (is_candidate(run, handle.location) && other_tables_find(table, OVERLAP_READERS) == NULL)
		return table;
	version = metadata_cache_open(catalog->store, &handle, CurrentMemoryContext);
	table = cleanup_table_make(server, options, catalog, version);
	if (strcmp(version->uuid, group->first->uuid) != 0 ||
		cleanup_table_find(table, group->directory) == NULL)
		return NULL;
	return table;
}

/* FileVisitor: marks the group's rows for a needed file as obsolete, so that the file stays. */
static void
note_reference(void *arg, TableFileKind kind, const char *location, int64 size)
{
	QueueRun   *run = arg;
	QueueGroup *group = run->group;
	QueueRow   *row = find_name(run, location);
	MemoryContext caller;
	const char *path;

	group->references++;

	/*
	 * Resolve the location only if its name matches a row, or might after
	 * percent-decoding.
	 */
	if (row == NULL && strchr(location_name(location), '%') == NULL)
		return;

	/* A dropped table does not need the files in its metadata log. */
	if (kind == TABLE_FILE_METADATA && group->table->version == NULL)
		return;
	caller = MemoryContextSwitchTo(run->scratch);
	path = cleanup_table_path(group->table, location);
	if (row == NULL)
		row = find_name(run, path);
	for (; row != NULL; row = row->same_name)
	{
		if (row->group == group && strcmp(real_path(group, row->path), path) == 0)
			row->is_obsolete = true;
	}
	MemoryContextSwitchTo(caller);
	MemoryContextReset(run->scratch);
}

/* QueueVisitor: marks as obsolete the rows of a file that was queued again and is not yet due. */
static void
note_waiting(void *arg, const QueuedFile *file)
{
	QueueRun   *run = arg;

	for (QueueRow *row = find_name(run, file->path); row != NULL; row = row->same_name)
	{
		bool		is_same_file = strcmp(row->path, file->path) == 0 &&
			strcmp(row->group->first->uuid, file->uuid) == 0 &&
			strcmp(row->group->first->server, file->server) == 0;

		if (is_same_file && !deletion_is_due(&run->horizon, file))
			row->is_obsolete = true;
	}
}

/*
 * lake_try callback: finds the table of run->group, checks privileges and ownership, and decides
 * which files are still needed.  Their rows become obsolete, as do all rows if the table is gone or
 * a service manages its storage.
 */
static void
check_group(void *arg)
{
	QueueRun   *run = arg;
	QueueGroup *group = run->group;
	LakeServerOptions *server = palloc(sizeof *server);
	FileCandidates candidates = {
		.widest = group->widest,
		.scope = OVERLAP_ANY_SNAPSHOT,
		.keep = note_reference,
		.contains = is_candidate,
		.arg = run
	};
	ListCell   *cell;

	options_get_server(get_foreign_server_oid(group->first->server, false), server);
	group->store = lake_writing_store(server->oid, GetUserId());
	if (group->first->directory[0] == '\0' || group->first->metadata_directory[0] == '\0')
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("its directory is not recorded for the table"));
	group->directory = real_path(group, group->first->directory);
	if (group->first->is_by_path)
		group->table = find_table_by_path(run, group, server);
	else
		group->table = queued_table_find(group->first, server, group->store, &run->entries);
	if (group->table == NULL || group->table->catalog->store->is_managed)
	{
		foreach(cell, group->rows)
			((QueueRow *) lfirst(cell))->is_obsolete = true;
		return;
	}
	confinement_apply(group->store,
					  cleanup_table_location(group->table, group->first->metadata_directory));
	candidates.table = group->table;
	group->decision = needed_files_decide(&candidates);
	if (group->decision.last_version != NULL)
		group->keeps_last_version = hold_release_unrecorded(group->table,
															group->decision.last_version);
	foreach(cell, group->decision.awaits_clone ? NIL : group->rows)
		deletion_queue_visit_path(((QueueRow *) lfirst(cell))->path, note_waiting, run);
}

/* ---- deleting ---- */

/* Raises an error unless the file is in the group's directory, and in no table inside that. */
static void
check_directory(const QueueRun *run, QueueGroup *group, const char *path)
{
	LakeArena  *arena = lake_current_arena();
	const char *directory = real_path(group, location_parent(arena, path));

	if (!path_is_below(directory, group->directory))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("it is outside the table's directory \"%s\"",
					   name_from_lake(group->directory)));
	for (directory = table_root_candidate(arena, directory);
		 strlen(directory) > strlen(group->directory);
		 directory = table_root_candidate(arena, location_parent(arena, directory)))
	{
		if (bytes_map_find(&group->checked, text_as_bytes(directory)) != NULL)
			continue;
		ownership_check_subdirectory(group->table, directory);
		bytes_map_add(&group->checked, text_as_bytes(MemoryContextStrdup(run->context, directory)),
					  group);
	}
}

/*
 * Raises an internal error unless a row's file has passed the earlier checks.  Every version refers
 * to its own metadata file, so a search that has found no reference at all has not worked.
 */
static void
guard_row(const QueueRun *run, const QueueRow *row)
{
	const QueueGroup *group = run->group;

	if (row->group != group || row->is_obsolete)
		deletion_guard_refuse("it has not been found to be unused");
	deletion_guard_check(group->store, group->table->version, row->path);
	if (!group->decision.is_purged && group->references == 0)
		deletion_guard_refuse("the files of its table have not been listed");
}

/* Is the row's file deleted in a batch, to save requests? */
static bool
is_batched(const QueueRow *row)
{
	return row->written_until == PG_INT64_MAX && !location_has_scheme(row->path, "file");
}

/*
 * Removes the partition directories above a deleted local file, if they are now empty.  Their
 * names, of the form field=value, would otherwise outlast an erasure.
 */
static void
remove_partition_directories(const QueueGroup *group, const char *path)
{
	LakeArena  *arena = lake_current_arena();

	for (const char *directory = location_parent(arena, path);
		 strchr(location_name(directory), '=') != NULL &&
		 strlen(real_path(group, directory)) > strlen(group->directory);
		 directory = location_parent(arena, directory))
		lake_store_remove_directory(group->store, arena, directory);
}

/* Must a row stay because of an obstacle that needed_files_decide() has found? */
static bool
is_blocked(const QueueRow *row)
{
	const FileDecision *decision = &row->group->decision;

	if (decision->obstacle == NULL)
		return false;
	if (decision->awaits_clone)
		return true;
	if (row->is_obsolete)
		return false;

	/*
	 * An obstacle does not keep superseded metadata files.  But a last
	 * version is not superseded, and can have the only tag of a clone.
	 */
	return row->class != FILE_CLASS_VERSION || row->is_last_version;
}

/* Returns the obstacle of a group's decision as a sentence. */
static const char *
describe_obstacle(const QueueGroup *group)
{
	const char *obstacle = group->decision.obstacle;

	return psprintf("%c%s.", pg_ascii_toupper(obstacle[0]), obstacle + 1);
}

/* Returns a sentence that says why a row's file must stay, or NULL. */
static const char *
find_problem(const QueueRow *row)
{
	const char *name = location_name(row->path);

	if (row->group->problem != NULL)
		return row->group->problem;

	/* References are found by name, which "file/" or "file/." would evade. */
	if (name[strspn(name, ".")] == '\0')
		return "The path does not end in a file name.";
	if (row->is_in_log && row->group->keeps_log)
		return "An earlier file of the table has not been deleted.";
	return NULL;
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
	const char *problem = find_problem(row);
	bool		is_local = location_has_scheme(row->path, "file");

	/* Conditions 4 and 5 of README.md */
	Assert(ownership_is_deleting(group->first->uuid));
	Assert(!is_blocked(row) && !group->decision.awaits_clone);
	if (problem != NULL)
	{
		bool		is_missing = is_local && group->store != NULL &&
			!lake_store_has_old(group->store, arena, row->path, row->written_until);

		if (is_missing)
			return;
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_IN_USE), errmsg_internal("%s", problem));
	}
	check_directory(run, group, row->path);
	guard_row(run, row);
	if (!is_batched(row))
		lake_store_remove_old(group->store, arena, row->path, row->written_until);
	if (is_local)
		remove_partition_directories(group, row->path);
}

/*
 * Notes that a row's file stays, and keeps the rest of the table's log if necessary.  A log must
 * have no gap, and that of a dropped table must outlast the table's other files.
 */
static void
note_skipped(const QueueRow *row)
{
	QueueGroup *group = row->group;
	bool		is_dropped = group->table != NULL && group->table->version == NULL;

	if (row->is_in_log || is_dropped)
		group->keeps_log = true;
}

/*
 * Deletes the row of a deleted file if problem is NULL.  Otherwise keeps the row, and warns, but
 * only once for a problem that affects the whole group.
 */
static void
finish_row(QueueRun *run, QueueRow *row, const char *problem)
{
	if (problem == NULL)
	{
		extension_table_delete(run->rel, &row->tid);
		row->group->is_gone |= row->is_last_version;
		run->counts.deleted++;
		run->counts.deleted_versions += row->class == FILE_CLASS_VERSION;
		injection_point(row->is_in_log ? "deleted-log-file" : "deleted-file");
		return;
	}
	if (run->counts.problem == NULL)
		run->counts.problem = MemoryContextStrdup(MemoryContextGetParent(run->context), problem);
	note_skipped(row);
	run->counts.kept++;
	run->failed++;
	if (run->warnings == MAX_WARNINGS || row->group->is_reported)
		return;
	run->warnings++;
	row->group->is_reported = row->group->problem != NULL || row->group->decision.obstacle != NULL;
	ereport(WARNING,
			errmsg("file \"%s\" remains in lake.deletion_queue", name_from_lake(row->path)),
			errdetail_internal("%s", problem));
}

/* lake_try callback: deletes the files of run->batch. */
static void
delete_batch(void *arg)
{
	const QueueRun *run = arg;
	const char *paths[BATCH_SIZE];

	/* Condition 4 of README.md */
	Assert(ownership_is_deleting(run->group->first->uuid));

	for (int i = 0; i < run->batch_count; i++)
	{
		Assert(run->batch[i]->group == run->group && !run->batch[i]->is_in_log);
		paths[i] = run->batch[i]->path;
	}
	lake_store_remove_all(run->group->store, lake_current_arena(), paths, run->batch_count);
}

/* Deletes the batch's files and rows.  If any file fails, all rows remain for the next run. */
static void
flush_batch(QueueRun *run)
{
	const char *problem = run->batch_count == 0 ? NULL : try_step(delete_batch, run);

	for (int i = 0; i < run->batch_count; i++)
		finish_row(run, run->batch[i], problem);
	run->batch_count = 0;
}

/* lake_try callback: queues the orphans of a purged table. */
static void
queue_leftovers(void *arg)
{
	QueueGroup *group = ((const QueueRun *) arg)->group;
	LakeFileStatus status;

	/*
	 * An aborted run may have deleted the last version already, and on an
	 * object store its directory too.
	 */
	if (!lake_file_find_status(group->store, lake_current_arena(), group->last_version->path,
							   &status))
		return;
	if (leftover_files_queue(group->table, group->decision.last_version, group->last_version) > 0)
		group->keeps_last_version = true;
}

/*
 * Queues the orphans of a purged table, which is the last use of its last version.  Returns whether
 * the file of that version may be deleted now.
 *
 * If this run has queued orphans or recorded the end of a hold, the file waits for the next run: an
 * abort would lose those rows, and only the file could produce them again.  It does not wait if it
 * is the group's only file, because callers repeat a run only while it deletes something.
 */
static bool
release_last_version(QueueRun *run)
{
	const QueueGroup *group = run->group;
	const char *problem;

	if (group->decision.last_version == NULL || group->problem != NULL)
		return true;
	if ((problem = try_step(queue_leftovers, run)) != NULL)
		ereport(WARNING,
				errmsg("orphan files might remain in \"%s\"", name_from_lake(group->directory)),
				errdetail_internal("%s", problem));
	return !group->keeps_last_version || list_length(group->rows) == 1;
}

/*
 * Locks a row, and deletes its file or adds it to the batch.  An obsolete row is deleted without
 * its file.  After a problem, both stay.
 */
static void
process_row(QueueRun *run, QueueRow *row, TupleTableSlot *slot)
{
	TM_FailureData failure;
	const char *problem;

	/* Skip rows that another session is processing. */
	if (table_tuple_lock(run->rel, &row->tid, GetActiveSnapshot(), slot,
						 GetCurrentCommandId(true), LockTupleExclusive,
						 LockWaitSkip, 0, &failure) != TM_Ok)
	{
		note_skipped(row);
		run->counts.kept++;
		return;
	}
	ExecClearTuple(slot);
	if (row->is_in_log || row->is_last_version)
		flush_batch(run);
	run->row = row;
	if (row->is_last_version && !release_last_version(run))
	{
		run->counts.kept++;
		return;
	}
	if (row->is_obsolete && row->group->problem == NULL)
	{
		extension_table_delete(run->rel, &row->tid);
		return;
	}
	problem = try_step(delete_file, run);
	if (problem != NULL || !is_batched(row))
	{
		finish_row(run, row, problem);
		return;
	}
	run->batch[run->batch_count++] = row;
	if (run->batch_count == BATCH_SIZE)
		flush_batch(run);
}

/*
 * list_sort comparator: orders ordinary files first, then those of a log by name, and then the last
 * version.
 *
 * A stale writer notices that its commit has taken a freed name only if all earlier files of the
 * log are gone, so those are deleted in order.  They come late, because the run after an
 * interrupted one recognizes a dropped table by its last commit or version.
 */
static int
compare_rows(const ListCell *a, const ListCell *b)
{
	const QueueRow *left = lfirst(a);
	const QueueRow *right = lfirst(b);

	if (left->is_last_version != right->is_last_version)
		return left->is_last_version - right->is_last_version;
	if (left->is_in_log != right->is_in_log)
		return left->is_in_log - right->is_in_log;
	return strcmp(left->path, right->path);
}

/*
 * Ends a purged table's hold on its source, and deletes the records about the table.  This happens
 * even if some file could not be deleted.
 */
static void
finish_purge(const QueueGroup *group)
{
	const CleanupTable *table = group->table;

	hold_release(table);
	holds_forget_purged(table);
	confine_forget_origin(table);
	history_events_expire(table->server, table->uuid, table->metadata_directory, PG_INT64_MAX);
}

/* Checks a group, then deletes its files until the run has deleted max_files. */
static void
process_group(QueueRun *run, QueueGroup *group, int64 max_files, TupleTableSlot *slot)
{
	MemoryContext context = AllocSetContextCreate(run->context, "lake table deletions",
												  ALLOCSET_DEFAULT_SIZES);
	TimestampTz start = GetCurrentTimestamp();
	DeletionCounts before = run->counts;
	bool		has_deleted_all;

	MemoryContextSwitchTo(context);
	Assert(run->batch_count == 0);
	run->group = group;
	bytes_map_init(&group->checked, lake_current_arena());
	progress_phase("checking references");
	if (run->counts.deleted < max_files)
		group->problem = try_step(check_group, run);
	run->counts.check_ms += TimestampDifferenceMilliseconds(start, GetCurrentTimestamp());
	progress_phase("deleting files");
	if (group->first->is_by_path || group->last_version != NULL)
		list_sort(group->rows, compare_rows);
	MemoryContextSwitchTo(run->scratch);
	foreach_ptr(QueueRow, row, group->rows)
	{
		progress_advance(PROGRESS_FILES, 1);
		run->counts.has_more = run->counts.deleted + run->batch_count >= max_files;
		if (is_blocked(row))
			finish_row(run, row, describe_obstacle(group));
		else if (group->decision.awaits_clone || run->counts.has_more)
			run->counts.kept++;
		else
			process_row(run, row, slot);
		MemoryContextReset(run->scratch);
	}
	flush_batch(run);

	/*
	 * Without a last version, as in Delta Lake, a purge ends with the last of
	 * its files.  That does not suffice for a hosted table, which can be a
	 * clone whose metadata another engine has merely moved.
	 */
	has_deleted_all = run->counts.deleted > before.deleted && run->counts.kept == before.kept;
	if (group->decision.is_purged && group->decision.last_version == NULL && has_deleted_all &&
		!catalog_has(group->table->catalog, CATALOG_JOINS_TRANSACTION))
		group->is_gone = true;
	if (group->decision.is_purged && group->is_gone)
		finish_purge(group);
	MemoryContextSwitchTo(run->context);
	MemoryContextDelete(context);
}

/*
 * Processes each group that is worth a check, unless a transaction is making old files of its table
 * current again.  See deletion_queue_process() for the limits.
 */
static void
process_groups(QueueRun *run, int64 max_files, int max_ms)
{
	TupleTableSlot *slot = table_slot_create(run->rel, NULL);
	TimestampTz start = GetCurrentTimestamp();
	int			count = list_length(run->groups);
	int			first = max_ms > 0 ? pg_prng_uint32(&pg_global_prng_state) % count : 0;
	char		nothing = 0;

	progress_total(PROGRESS_FILES, run->due);

	/*
	 * Flush all WAL.  An asynchronous commit is visible before it is durable,
	 * and if a crash undid it, the files that it has queued would be in use
	 * again.
	 */
	XLogBeginInsert();
	XLogRegisterData(&nothing, sizeof nothing);
	XLogFlush(XLogInsert(RM_XLOG_ID, XLOG_NOOP));
	for (int i = 0; i < count; i++)
	{
		QueueGroup *group = list_nth(run->groups, (first + i) % count);
		bool		is_worth_check = group->is_urgent || group->versions > MANY_VERSIONS;

		if (is_worth_check && ownership_begin_deletion(group->first->server, group->first->uuid))
		{
			process_group(run, group, max_files, slot);
			ownership_end_deletion(group->first->uuid);
		}
		else
			run->counts.kept += list_length(group->rows);
		if (max_ms > 0 && TimestampDifferenceExceeds(start, GetCurrentTimestamp(), max_ms))
			max_files = 0;
	}
	ExecDropSingleTupleTableSlot(slot);
	CommandCounterIncrement();
	dropped_tables_prune();
}

DeletionCounts
deletion_queue_process(const char *server, int64 max_files, int max_ms, int64 slack_ms)
{
	MemoryContext caller = CurrentMemoryContext;
	QueueRun	run = {
		.server = server,
		.rel = private_table_open("queued_deletions", RowExclusiveLock)
	};

	catalog_identity_check();
	run.context = AllocSetContextCreate(caller, "lake deletions", ALLOCSET_DEFAULT_SIZES);
	run.entries.context = run.context;
	run.scratch = AllocSetContextCreate(run.context, "lake deletion", ALLOCSET_DEFAULT_SIZES);
	bytes_map_init(&run.group_keys, lake_arena_of(run.context));
	bytes_map_init(&run.names, lake_arena_of(run.context));
	MemoryContextSwitchTo(run.context);
	progress_begin("process_deletions", InvalidOid);
	run.horizon = deletion_horizon();
	run.slack_ms = slack_ms;
	deletion_queue_visit_ripe(&run.horizon, read_row, &run);
	if (slack_ms == DELETE_ALL_DUE)
		run.counts.kept = Max(deletion_queue_count(server) - run.due, 0);
	if (run.due > 0)
		process_groups(&run, max_files, max_ms);
	past_places_prune();
	progress_end();
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(run.context);
	table_close(run.rel, NoLock);
	if (run.failed > run.warnings)
		ereport(WARNING,
				errmsg_plural("%lld more file remains in lake.deletion_queue",
							  "%lld more files remain in lake.deletion_queue",
							  run.failed - run.warnings,
							  (long long) (run.failed - run.warnings)));
	return run.counts;
}
