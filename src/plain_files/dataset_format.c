/*
 * The read-only TableFormat for plain files.
 *
 * A dataset has one snapshot, no history and no properties, and owns no
 * directory.  Planning prunes by partition only; the reader uses the footers.
 */
#include <math.h>

#include "base/bytes.h"
#include "compute/hive_partition.h"
#include "plain_files/dataset.h"
#include "plain_files/dataset_format.h"

/* ---- scans ---- */

typedef struct TaskBounds
{
	LakeArena  *scratch;
	const Dataset *dataset;
	const ScanTask *task;
} TaskBounds;

/*
 * BoundsLookup for partition columns.  If the files store the column too, their
 * values count, and the directory name proves nothing.  Nor is anything known about
 * a file without such a directory, which may store the column instead.
 */
static bool
partition_bounds(void *arg, int32_t field_id, const LakeType *type, LakeBounds *bounds)
{
	const TaskBounds *lookup = arg;
	const LakePartitionSpec *spec = &lookup->dataset->spec;
	const NameMapping *stored = lookup->dataset->table.name_mapping;
	LakeValue	value;

	for (int i = 0; i < spec->field_count; i++)
	{
		if (spec->fields[i].source_id != field_id ||
			lookup->task->partition[i].bytes.data == NULL ||
			name_mapping_match(stored, spec->fields[i].name, -1) != NULL ||
			!hive_parse_value(lookup->scratch, type, &lookup->task->partition[i], &value))
			continue;
		bounds->value_count = 1;
		bounds->null_count = value.is_null;
		bounds->nan_count = !value.is_null && value_form(type) == VALUE_FLOAT && isnan(value.d);
		bounds->has_lower = bounds->has_upper = !value.is_null && bounds->nan_count == 0;
		bounds->lower = bounds->upper = value;
		return true;
	}
	return false;
}

const ScanPlan *
dataset_plan(LakeArena *arena, const LakeTable *table, ObjectStore *store,
			 const LakeSnapshot *snapshot, PlanRequest *request)
{
	const Predicate *predicate = request->predicate;
	const Dataset *dataset = (const Dataset *) table;
	TaskBounds	lookup = {lake_arena_create(arena, "partition values"), dataset, NULL};
	ScanPlan   *plan = lake_alloc(arena, sizeof *plan);
	LakeBuffer	tasks;

	(void) store;
	buffer_init(&tasks, arena);
	plan->files_total = snapshot == NULL ? 0 : dataset->task_count;
	for (int i = 0; i < plan->files_total; i++)
	{
		lake_check_interrupts();
		lake_arena_reset(lookup.scratch);
		lookup.task = &dataset->tasks[i];
		if (predicate != NULL && !predicate_may_match(predicate, partition_bounds, &lookup))
			continue;
		buffer_append(&tasks, lookup.task, sizeof *lookup.task);
		plan->task_count++;
		plan->bytes_planned += lookup.task->size;
	}
	lake_arena_destroy(lookup.scratch);
	plan->tasks = (const ScanTask *) (void *) tasks.data;
	plan->files_skipped_by_partition = plan->files_total - plan->task_count;
	plan->rows_planned = plan->task_count == 0 ? 0 : -1;
	return plan;
}

void
dataset_totals(LakeArena *arena, const LakeTable *table, ObjectStore *store,
			   const LakeSnapshot *snapshot, LakeSnapshot *totals)
{
	(void) arena, (void) store, (void) snapshot;
	totals->total_records = ((const Dataset *) table)->estimated_rows;
}

/* ---- history ---- */

static const LakeSnapshot *
find_snapshot(LakeArena *arena, const LakeTable *table, ObjectStore *store, int64_t id)
{
	(void) arena, (void) store;
	format_require(table->format, id == table->current_snapshot->id, "time travel");
	return table->current_snapshot;
}

LakeVersion
dataset_resolve(LakeArena *arena, const LakeTable *table, ObjectStore *store,
				const LakeSelector *selector)
{
	if (selector->kind == LAKE_SELECT_SNAPSHOT)
		return (LakeVersion) {find_snapshot(arena, table, store, selector->snapshot_id),
							  table->schema, false};
	format_require(table->format, selector->kind == LAKE_SELECT_CURRENT, "time travel");
	return (LakeVersion) {table->current_snapshot, table->schema, true};
}

static SnapshotIterator *
list_snapshots(LakeArena *arena, const LakeTable *table, ObjectStore *store, bool with_summaries)
{
	(void) arena, (void) store, (void) with_summaries;
	format_require(table->format, false, "snapshots");
	return NULL;
}

static const SnapshotLogEntry *
snapshot_log(LakeArena *arena, const LakeTable *table, ObjectStore *store, size_t *count)
{
	(void) arena, (void) store, (void) count;
	format_require(table->format, false, "snapshots");
	return NULL;
}

static const SnapshotRef *
list_refs(LakeArena *arena, const LakeTable *table, size_t *count)
{
	(void) arena, (void) count;
	format_require(table->format, false, "branches and tags");
	return NULL;
}

const HistoryOps dataset_history = {
	.find_snapshot = find_snapshot,
	.snapshots = list_snapshots,
	.snapshot_log = snapshot_log,
	.refs = list_refs
};

/* ---- properties ---- */

static const KeyValue *
list_properties(LakeArena *arena, const LakeTable *table, int *count)
{
	(void) table;
	*count = 0;
	return lake_alloc(arena, sizeof(char *));
}

const PropertyOps dataset_properties = {.list = list_properties};

const TableFormat parquet_format = DATASET_FORMAT("parquet", dataset_open);
