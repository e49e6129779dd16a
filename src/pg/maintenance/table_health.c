/*
 * lake.table_health(), which shows what lake.maintain() would do, and why.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/timestamp.h"

#include "pg/cleanup/deletion_run.h"
#include "pg/functions/arguments.h"
#include "pg/maintenance/maintenance_actions.h"
#include "pg/transaction/rewrite_files.h"
#include "pg/util/runtime_pg.h"
#include "table/cleanup.h"
#include "table/history.h"

PG_FUNCTION_INFO_V1(lakefdw_table_health);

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
	HEALTH_BLOCKED_BY,
	HEALTH_COLUMNS
};

/* Sets the counts that describe the current snapshot; -1 means unknown. */
static void
count_files(const LakeRelation *relation, int64 *counts)
{
	LakeArena  *arena = lake_current_arena();
	const LakeTable *table = relation->table;
	const ScanPlan *plan = table->format->plan(arena, table, relation->store,
											   relation->snapshot, NULL);
	int64		small_size = rewrite_files_defaults(relation, REWRITE_DATA).min_bytes;

	counts[HEALTH_DATA_FILES] = plan->task_count;
	for (int i = 0; i < plan->task_count; i++)
		counts[HEALTH_SMALL_FILES] += plan->tasks[i].size < small_size;
	counts[HEALTH_DATA_BYTES] = plan->bytes_planned;
	counts[HEALTH_TOTAL_ROWS] = plan->rows_planned;
	counts[HEALTH_DELETE_FILES] = plan->delete_files;
	counts[HEALTH_DELETED_ROWS] = plan->rows_deleted;
	if (plan->has_equality_deletes)
		counts[HEALTH_EQUALITY_DELETES] = relation->snapshot->total_equality_deletes;
}

/* Returns the names of the actions that are due, as text[]. */
static Datum
recommend(const LakeRelation *relation)
{
	ArrayBuildState *names = initArrayResult(TEXTOID, CurrentMemoryContext, false);

	for (const MaintenanceAction *action = maintenance_actions; action->name != NULL; action++)
	{
		if (maintenance_is_possible(relation->options) && action->plan(relation, false) != NIL)
			accumArrayResult(names, CStringGetTextDatum(action->name), false, TEXTOID,
							 CurrentMemoryContext);
	}
	return makeArrayResult(names, CurrentMemoryContext);
}

static void
describe_deletions(const LakeRelation *relation, Datum *values, bool *nulls)
{
	DeletionStatus status = deletion_status(relation);

	values[HEALTH_QUEUED_FILES] = Int64GetDatum(status.files);
	values[HEALTH_QUEUED_BYTES] = Int64GetDatum(status.bytes);
	values[HEALTH_OLDEST_QUEUED] = TimestampTzGetDatum(status.oldest);
	nulls[HEALTH_OLDEST_QUEUED] = status.files == 0;
	nulls[HEALTH_BLOCKED_BY] = status.blocked_by == NULL;
	if (status.blocked_by != NULL)
		values[HEALTH_BLOCKED_BY] = CStringGetTextDatum(status.blocked_by);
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

	require_cleanup(fcinfo, table->format);
	if (relation->snapshot != NULL)
		count_files(relation, counts);
	usage = table->format->cleanup->storage_usage(arena, relation->store, table, relation->snapshot);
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
	values[HEALTH_ACTIONS] = recommend(relation);
	describe_deletions(relation, values, nulls);
	return inspect_row(fcinfo, values, nulls);
}
