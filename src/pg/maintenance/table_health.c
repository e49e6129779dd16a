/*
 * lake.table_health(), which shows what lake.maintain() would do, and why.
 *
 * Monitors call it often, so the columns whose cost grows with the table's history are computed
 * only if the query uses them.
 */
#include "postgres.h"

#include "access/xlog.h"
#include "catalog/pg_class.h"
#include "catalog/pg_type.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/timestamp.h"

#include "io/location.h"
#include "pg/catalog/catalog_identity.h"
#include "pg/catalog/restored_table.h"
#include "pg/cleanup/deletion_queue.h"
#include "pg/cleanup/holds.h"
#include "pg/cleanup/needed_files.h"
#include "pg/config/guc.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/maintenance/launcher.h"
#include "pg/maintenance/maintenance_actions.h"
#include "pg/maintenance/maintenance_records.h"
#include "pg/maintenance/retainers.h"
#include "pg/relation/managed_record.h"
#include "pg/relation/replica.h"
#include "pg/transaction/rewrite_files.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"
#include "table/cleanup.h"
#include "table/history.h"

PG_FUNCTION_INFO_V1(lakefdw_table_health);

/* From this rate on, commits write far more metadata than the refreshes of a mirror would. */
#define BUSY_COMMITS_PER_HOUR 500

/* result columns; those before HEALTH_ENABLED are counts */
enum
{
	HEALTH_DATA_FILES,
	HEALTH_SMALL_FILES,
	HEALTH_DATA_BYTES,
	HEALTH_TOTAL_ROWS,
	HEALTH_DELETE_FILES,
	HEALTH_DELETED_ROWS,
	HEALTH_EQUALITY_DELETES,
	HEALTH_MANIFESTS,
	HEALTH_SNAPSHOTS,
	HEALTH_METADATA_BYTES,
	HEALTH_HISTORY_BYTES,
	HEALTH_ENABLED,
	HEALTH_ACTIONS,
	HEALTH_QUEUED_FILES,
	HEALTH_QUEUED_BYTES,
	HEALTH_OLDEST_QUEUED,
	HEALTH_DELETION_BLOCKED_BY,
	HEALTH_MAINTENANCE_BLOCKED_BY,
	HEALTH_HISTORY_SINCE,
	HEALTH_RETAINED_BY,
	HEALTH_COLUMNS
};

typedef struct SmallFiles
{
	TaskFilter	filter;
	int64		limit;			/* bytes */
	int64		count;
} SmallFiles;

/* Might the query use a column?  lakefdw_files_support() tells us in an extra argument. */
static bool
is_used(FunctionCallInfo fcinfo, int column)
{
	return PG_NARGS() == 1 || (PG_GETARG_INT32(1) & (1 << column)) != 0;
}

static bool
count_if_small(TaskFilter *filter, const ScanTask *task)
{
	SmallFiles *small = (SmallFiles *) filter;

	small->count += task->size < small->limit;
	return false;
}

/* Sets the counts that describe the current snapshot; -1 means unknown. */
static void
count_files(const LakeRelation *relation, int64 *counts)
{
	LakeArena  *arena = lake_current_arena();
	const LakeTable *table = relation->table;
	SmallFiles	small = {
		{count_if_small}, rewrite_files_defaults(relation, REWRITE_DATA).min_bytes
	};
	const ScanPlan *plan = table_plan_filtered(arena, table, relation->store, relation->snapshot,
											   &small.filter);

	counts[HEALTH_DATA_FILES] = plan->files_total;
	counts[HEALTH_SMALL_FILES] = small.count;
	counts[HEALTH_DATA_BYTES] = plan->bytes_planned;
	counts[HEALTH_TOTAL_ROWS] = plan->rows_planned;
	counts[HEALTH_DELETE_FILES] = plan->delete_files;
	counts[HEALTH_DELETED_ROWS] = plan->rows_deleted;
	if (plan->has_equality_deletes)
		counts[HEALTH_EQUALITY_DELETES] = relation->snapshot->total_equality_deletes;
}

/* Would a heap table with a mirror serve this table's writers better? */
static bool
needs_mirror(const LakeRelation *relation, const SnapshotLogEntry *timeline, size_t length)
{
	return maintenance_is_possible(relation->options) && length >= BUSY_COMMITS_PER_HOUR &&
		timeline[length - BUSY_COMMITS_PER_HOUR].timestamp_ms >
		change_now() - SECS_PER_HOUR * 1000 &&
		(managed_is_recorded(relation->options) || maintenance_is_enabled(relation->table)) &&
		!replica_table.is_replica(relation->relid);
}

/* Returns the names of the actions that are due, as text[]. */
static Datum
recommend(const LakeRelation *relation, bool with_mirror)
{
	ArrayBuildState *names = initArrayResult(TEXTOID, CurrentMemoryContext, false);

	for (const MaintenanceAction *action = maintenance_actions; action->name != NULL; action++)
	{
		if (maintenance_is_possible(relation->options) && maintenance_is_due(action, relation))
			accumArrayResult(names, CStringGetTextDatum(action->name), false, TEXTOID,
							 CurrentMemoryContext);
	}
	if (with_mirror)
		accumArrayResult(names, CStringGetTextDatum("use_mirror"), false, TEXTOID,
						 CurrentMemoryContext);
	return makeArrayResult(names, CurrentMemoryContext);
}

/* ---- deletion ---- */

typedef struct DeletionStatus
{
	const LakeRelation *relation;
	int64		files;
	int64		bytes;			/* of the files whose size is known */
	TimestampTz oldest;
	DeletionHorizon horizon;	/* set with the first row */
	bool		is_held;		/* has a file waited for longer than the
								 * delay? */
	FileClass	overdue;		/* widest class that the worker should have
								 * deleted by now */
	const char *blocked_by;
} DeletionStatus;

/* QueueVisitor */
static void
count_row(void *arg, const QueuedFile *file)
{
	DeletionStatus *status = arg;

	status->oldest = Min(status->oldest, file->queued_at);
	status->bytes += Min(file->size, PG_INT64_MAX - status->bytes);
	if (status->files++ == 0)
		status->horizon = deletion_horizon();
	if (!status->is_held && !RecoveryInProgress() && file->queued_at <= status->horizon.cutoff)
		status->is_held = !deletion_is_due(&status->horizon, file);
	if (TimestampTzPlusMilliseconds(file->queued_at, deletion_slack_ms()) <= status->horizon.cutoff)
		status->overdue = Max(status->overdue, file_class(file->kind, location_name(file->path)));
}

/* FileVisitor */
static void
ignore_file(void *arg, TableFileKind kind, const char *location, int64 size)
{
}

/*
 * lake_try callback: raises the error that would stop the deletion, or sets blocked_by.  Manifests
 * are read only if a file is overdue, since a monitor would otherwise read them in each call.
 */
static void
check_deletion(void *arg)
{
	DeletionStatus *status = arg;
	const CleanupTable *table = cleanup_table_of(status->relation);
	const TableDirectories *named = table_directories(lake_current_arena(), table->version);
	const FileCandidates candidates = {
		.table = table,
		.widest = status->overdue == FILE_CLASS_CONTENTS ? FILE_CLASS_CONTENTS : FILE_CLASS_NONE,
		.scope = OVERLAP_READERS,
		.keep = ignore_file
	};
	FileDecision decision;

	if (!RecoveryInProgress())
		catalog_identity_check();
	decision = needed_files_decide(&candidates);
	for (int i = 0; i < named->count; i++)
	{
		if (cleanup_table_find(table, cleanup_table_path(table, named->locations[i])) == NULL)
			status->blocked_by = psprintf("directory \"%s\" is not recorded for the table",
										  name_from_lake(named->locations[i]));
	}
	if (status->is_held)
		status->blocked_by = "an open transaction or a standby may still read the files";
	if (decision.obstacle != NULL)
		status->blocked_by = decision.obstacle;
	if (status->relation->store->is_managed)
		status->blocked_by = "the catalog manages the storage, and deletes files itself";
}

static void
describe_deletions(FunctionCallInfo fcinfo, const LakeRelation *relation, Datum *values,
				   bool *nulls)
{
	DeletionStatus status = {relation, .oldest = DT_NOEND};
	bool		is_in_catalog = maintenance_can_commit(relation->options);
	bool		checks = is_used(fcinfo, HEALTH_DELETION_BLOCKED_BY);
	bool		counts = checks || is_used(fcinfo, HEALTH_QUEUED_FILES) ||
		is_used(fcinfo, HEALTH_QUEUED_BYTES) || is_used(fcinfo, HEALTH_OLDEST_QUEUED);
	const ErrorData *error;

	if (counts && is_in_catalog && relation->table->uuid != NULL)
		deletion_queue_visit(relation->table->uuid, count_row, &status);
	if (checks && is_in_catalog && (error = lake_try(check_deletion, &status)) != NULL)
		status.blocked_by = error_text(error);
	values[HEALTH_QUEUED_FILES] = Int64GetDatum(status.files);
	values[HEALTH_QUEUED_BYTES] = Int64GetDatum(status.bytes);
	values[HEALTH_OLDEST_QUEUED] = TimestampTzGetDatum(status.oldest);
	nulls[HEALTH_OLDEST_QUEUED] = status.files == 0;
	nulls[HEALTH_DELETION_BLOCKED_BY] = status.blocked_by == NULL;
	if (status.blocked_by != NULL)
		values[HEALTH_DELETION_BLOCKED_BY] = CStringGetTextDatum(status.blocked_by);
}

/* ---- the worker ---- */

/* lake_try callback: raises an error if the catalog accepts no commits to the table. */
static void
check_commits(void *arg)
{
	const LakeRelation *relation = arg;

	catalog_check_writable(relation->catalog, lake_current_arena(), relation->table);
}

/* Returns why the worker is not keeping the table in shape, or NULL. */
static const char *
find_obstacle(const LakeRelation *relation)
{
	const ErrorData *error;

	if (get_rel_persistence(relation->relid) == RELPERSISTENCE_TEMP)
		return "the foreign table is temporary";
	if (!maintenance_can_commit(relation->options))
		return "the foreign table refers to a location instead of a table in a catalog";
	if (!maintenance_is_possible(relation->options))
		return "the foreign table selects a version other than the head of branch \"main\"";
	if ((error = lake_try(check_commits, unconstify(LakeRelation *, relation))) != NULL)
		return error_text(error);
	if (launcher_find_obstacle() != NULL)
		return launcher_find_obstacle();
	if (!lake_auto_maintenance)
		return "no worker runs, because lakefdw.auto_maintenance is off";
	if (!maintenance_is_enabled(relation->table))
		return "table property lakefdw.maintenance.enabled is not true";
	if (!catalog_identity_allows_deletion())
		return "the database might be a copy; see deletion_blocked_by";
	if (restored_table_is_marked(relation->relid))
		return "the foreign table was restored from a dump; see lake.claim_catalog()";
	if (maintenance_has_failed(relation->relid))
		return "the last run is incomplete; see lake.maintenance_log";
	return NULL;
}

Datum
lakefdw_table_health(PG_FUNCTION_ARGS)
{
	const LakeRelation *relation = inspect_open(fcinfo, INSPECT_EVERY_COLUMN);
	const LakeTable *table = relation->table;
	LakeArena  *arena = lake_current_arena();
	int64		counts[HEALTH_ENABLED] = {0};
	Datum		values[HEALTH_COLUMNS];
	bool		nulls[HEALTH_COLUMNS] = {false};
	StorageUsage usage;
	const char *obstacle;
	const HistorySegment *oldest;
	const SnapshotLogEntry *timeline;
	size_t		length;

	require_cleanup(fcinfo, table->format);
	if (relation->snapshot != NULL)
		count_files(relation, counts);
	usage = table->format->cleanup->storage_usage(arena, relation->store, table,
												  relation->snapshot,
												  is_used(fcinfo, HEALTH_HISTORY_BYTES));
	counts[HEALTH_MANIFESTS] = (int64) usage.manifests;
	counts[HEALTH_SNAPSHOTS] = (int64) table_snapshot_index(arena, table, relation->store)->count;
	counts[HEALTH_METADATA_BYTES] = (int64) usage.metadata_bytes;
	counts[HEALTH_HISTORY_BYTES] = (int64) usage.history_bytes;
	for (int i = 0; i < lengthof(counts); i++)
	{
		values[i] = Int64GetDatum(counts[i]);
		nulls[i] = counts[i] < 0;
	}
	values[HEALTH_ENABLED] = BoolGetDatum(maintenance_is_possible(relation->options) &&
										  maintenance_is_enabled(table));
	timeline = table_timeline(arena, table, relation->store, &length);
	values[HEALTH_ACTIONS] = recommend(relation, needs_mirror(relation, timeline, length));
	for (; length > 0 && usage.first_kept > 0 && timeline->snapshot_id < usage.first_kept; length--)
		timeline++;
	for (; length > 1 && table_log_has_gap(arena, table, relation->store, timeline, timeline + 1);
		 length--)
		timeline++;
	oldest = segments_find_time(table_segments(arena, table, relation->store, PG_INT64_MIN),
								PG_INT64_MIN);
	nulls[HEALTH_HISTORY_SINCE] = length == 0 && oldest == NULL;
	if (oldest != NULL)
		values[HEALTH_HISTORY_SINCE] = inspect_file_time(oldest->log_from_ms, oldest->location);
	else if (length > 0)
		values[HEALTH_HISTORY_SINCE] = inspect_snapshot_time(timeline->timestamp_ms,
															 timeline->snapshot_id);
	nulls[HEALTH_RETAINED_BY] = !is_used(fcinfo, HEALTH_RETAINED_BY);
	if (!nulls[HEALTH_RETAINED_BY])
		values[HEALTH_RETAINED_BY] = retainers_list(relation);
	describe_deletions(fcinfo, relation, values, nulls);
	obstacle = find_obstacle(relation);
	nulls[HEALTH_MAINTENANCE_BLOCKED_BY] = obstacle == NULL;
	if (obstacle != NULL)
		values[HEALTH_MAINTENANCE_BLOCKED_BY] = CStringGetTextDatum(obstacle);
	return inspect_row(fcinfo, values, nulls);
}
