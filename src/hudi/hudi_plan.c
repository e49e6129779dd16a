/*
 * Planning scans of Hudi tables, and listing their files.
 *
 * Tasks have no row count.  The counts in commits are a writer's statistics, which
 * readers of Hudi do not rely on, so they serve only for estimates.
 */
#include <stdckdint.h>
#include <string.h>

#include "base/bytes.h"
#include "base/sort.h"
#include "base/text.h"
#include "data/read/reader_column.h"
#include "hudi/hudi_merge.h"
#include "hudi/hudi_partition.h"
#include "hudi/hudi_plan.h"
#include "parquet/read/footer.h"
#include "runtime/array.h"
#include "table/column_summary.h"

/* for estimates, if no base file has a known row count */
#define BYTES_PER_ROW 100

/* the number of base files from which column statistics are estimated */
#define SAMPLE_FILES 8

/* An iterator over the slices of a snapshot. */
typedef struct SliceScan
{
	LakeArena  *arena;
	const HudiTable *table;
	const HudiSnapshot *snapshot;	/* NULL for an empty table */
	const size_t *positions;	/* of the groups to visit, or NULL for all */
	size_t		group_count;
	size_t		next_group;
	HudiSlice	slice;
	HudiPartition partition;	/* of the slice */
} SliceScan;

static SliceScan
begin_slices(LakeArena *arena, const LakeTable *table, const LakeSnapshot *snapshot)
{
	SliceScan	scan = {.arena = arena, .table = (const HudiTable *) table,
	.snapshot = (const HudiSnapshot *) snapshot};

	scan.group_count = scan.table->files.count;
	if (snapshot != NULL)
		scan.partition = (HudiPartition) {.arena = arena, .table = scan.table,
										  .schema = scan.snapshot->schema};
	return scan;
}

static int
compare_positions(const void *left, const void *right)
{
	size_t		a = *(const size_t *) left;
	size_t		b = *(const size_t *) right;

	return (a > b) - (a < b);
}

/*
 * Restricts a scan to the groups that the commits between its snapshot and another one have
 * changed, if they all tell.  Commits can be missing after one that a savepoint has kept.
 */
static void
restrict_to_changes(SliceScan *scan, const HudiSnapshot *other)
{
	const HudiSnapshot *snapshots = scan->table->snapshots;
	int			order = scan->snapshot->commit->order;
	int			first = order < other->commit->order ? order : other->commit->order;
	int			last = order < other->commit->order ? other->commit->order : order;
	LAKE_ARRAY(size_t) positions = {.arena = scan->arena};

	for (int i = first; i <= last; i++)
	{
		if (snapshots[i].commit->instant < scan->table->timeline->first_active ||
			(i > first && !snapshots[i].has_metadata))
			return;
	}
	for (int i = first + 1; i <= last; i++)
	{
		for (const HudiChangedGroup *group = snapshots[i].changed_groups; group != NULL;
			 group = group->next)
			lake_array_append(&positions, group->position);
	}
	lake_sort(positions.items, positions.count, sizeof(size_t), compare_positions);
	scan->positions = positions.items;
	scan->group_count = 0;
	for (size_t i = 0; i < positions.count; i++)
	{
		if (i == 0 || positions.items[i] != positions.items[i - 1])
			positions.items[scan->group_count++] = positions.items[i];
	}
}

static bool
next_slice(SliceScan *scan)
{
	while (scan->snapshot != NULL && scan->next_group < scan->group_count)
	{
		size_t		next = scan->next_group++;
		size_t		position = scan->positions == NULL ? next : scan->positions[next];
		const HudiGroup *group = scan->table->files.groups[position];

		lake_check_interrupts();
		if (!hudi_slice_find(scan->arena, scan->table, scan->snapshot, group, &scan->slice))
			continue;
		if (scan->partition.path == NULL || strcmp(scan->partition.path, group->partition) != 0)
			hudi_partition_enter(&scan->partition, group->partition);
		return true;
	}
	return false;
}

static ScanTask
file_task(const SliceScan *scan, const HudiFile *file)
{
	return (ScanTask)
	{
		.path = hudi_slice_location(scan->arena, &scan->slice, file),
			.record_count = -1, .size = file->size, .first_row_id = -1,
			.spec = &scan->table->spec, .partition = scan->partition.values,
			.name_mapping = scan->partition.mapping
	};
}

/*
 * Returns a number that changes with each commit to the slice's logs.  Before table version
 * 8, a slice also lists logs that are not committed, and a commit can append to a log.
 */
static uint64_t
log_version(const HudiSlice *slice)
{
	int			order = slice->snapshot->commit->order;
	uint64_t	version = 0;

	for (int i = 0; i < slice->log_count; i++)
	{
		uint64_t	end = 0;

		for (const HudiAppend *append = slice->logs[i]->appends; append != NULL;
			 append = append->next)
			end = append->order <= order && append->end > end ? append->end : end;
		version += end + (slice->logs[i]->recorded_at <= order);
	}
	return version;
}

/* The slice must have a file. */
static ScanTask
slice_task(const SliceScan *scan)
{
	const HudiSlice *slice = &scan->slice;
	ScanTask	task = file_task(scan, slice->base != NULL ? slice->base : slice->logs[0]);
	uint64_t	version = log_version(slice);

	if (slice->log_count > 0)
		task.merger = hudi_merger_create(scan->arena, slice, task.path, task.name_mapping);
	if (version > 0)
		task.path = lake_printf(scan->arena, "%s#%llu", task.path, (unsigned long long) version);
	return task;
}

const HudiSliceTask *
hudi_plan_slices(LakeArena *arena, const HudiTable *table, size_t *count)
{
	SliceScan	scan = begin_slices(arena, &table->base, table->base.current_snapshot);
	LAKE_ARRAY(HudiSliceTask) slices = {.arena = arena};

	while (next_slice(&scan))
	{
		if (scan.slice.base != NULL || scan.slice.log_count > 0)
			lake_array_append(&slices, (HudiSliceTask) {scan.slice, slice_task(&scan)});
	}
	*count = slices.count;
	return slices.items;
}

static void
add_bytes(int64_t *sum, int64_t bytes)
{
	if (ckd_add(sum, *sum, bytes))
		lake_throw(LAKE_ERROR_LIMIT, "files of the Hudi table are too large");
}

/* The BoundsLookup of a scan's slice.  An older snapshot can have another type for a key. */
static bool
find_key_bounds(void *arg, int32_t field_id, const LakeType *type, LakeBounds *bounds)
{
	SliceScan  *scan = arg;
	const HudiBoundedKeys *keys = &scan->table->bounded_keys;

	for (int i = 0; i < keys->count; i++)
	{
		if (keys->fields[i]->id == field_id && lake_primitive_equal(keys->fields[i]->type, type))
		{
			*bounds = scan->slice.base->key_bounds[i];
			return true;
		}
	}
	return hudi_partition_bounds(&scan->partition, field_id, type, bounds);
}

/* Do the digest's bounds show that the scan's slice has no matching row?  Logs can add keys. */
static bool
is_out_of_bounds(SliceScan *scan, const Predicate *predicate)
{
	const HudiSlice *slice = &scan->slice;

	return predicate != NULL && slice->log_count == 0 && slice->base != NULL &&
		slice->base->key_bounds != NULL && !predicate_may_match(predicate, find_key_bounds, scan);
}

/* Omits the slices that the snapshot "except", which may be NULL, has too. */
static const ScanPlan *
plan_slices(LakeArena *arena, const LakeTable *table, const LakeSnapshot *snapshot,
			const Predicate *predicate, const LakeSnapshot *except)
{
	SliceScan	scan = begin_slices(arena, table, snapshot);
	const HudiSlice *slice = &scan.slice;
	ScanPlan   *plan = lake_alloc(arena, sizeof *plan);
	LAKE_ARRAY(ScanTask) tasks;

	if (snapshot != NULL && scan.snapshot->has_schema_on_read)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "Hudi tables with hoodie.schema.on.read.enable are not supported");
	if (snapshot != NULL && except != NULL)
		restrict_to_changes(&scan, (const HudiSnapshot *) except);
	lake_array_init(&tasks, arena);
	for (; next_slice(&scan); plan->files_total++)
	{
		if (predicate != NULL &&
			!predicate_may_match(predicate, hudi_partition_bounds, &scan.partition))
			continue;
		if (except != NULL && hudi_slice_is_shared(arena, slice, (const HudiSnapshot *) except))
			continue;
		hudi_slice_check(arena, slice);
		if (is_out_of_bounds(&scan, predicate))
		{
			plan->files_skipped_by_bounds++;
			continue;
		}
		lake_array_append(&tasks, slice_task(&scan));
		plan->task_count++;
		plan->delete_files += slice->log_count;
		add_bytes(&plan->bytes_planned, slice->base == NULL ? 0 : slice->base->size);
		for (int i = 0; i < slice->log_count; i++)
			add_bytes(&plan->bytes_planned, slice->logs[i]->size);
	}
	plan->tasks = tasks.items;
	plan->files_skipped_by_partition = plan->files_total - plan->task_count -
		plan->files_skipped_by_bounds;
	plan->rows_planned = plan->task_count == 0 ? 0 : -1;
	plan->has_equality_deletes = plan->delete_files > 0;
	return plan;
}

const ScanPlan *
hudi_plan(LakeArena *arena, const LakeTable *table, ObjectStore *store,
		  const LakeSnapshot *snapshot, PlanRequest *request)
{
	(void) store;
	return plan_slices(arena, table, snapshot, request->predicate, NULL);
}

const ChangePlan *
hudi_plan_changes(LakeArena *arena, const LakeTable *table, ObjectStore *store,
				  const LakeSnapshot *before, const LakeSnapshot *after,
				  const Predicate *predicate)
{
	const ScanPlan *old = plan_slices(arena, table, before, predicate, after);
	const ScanPlan *new = plan_slices(arena, table, after, predicate, before);
	ChangePlan *plan = lake_alloc(arena, sizeof *plan);
	ChangedFile *files = lake_alloc_array(arena, (size_t) (old->task_count + new->task_count),
										  sizeof *files);

	(void) store;
	for (int i = 0; i < old->task_count; i++)
		files[plan->file_count++] = (ChangedFile) {false, &old->tasks[i], NULL};
	for (int i = 0; i < new->task_count; i++)
		files[plan->file_count++] = (ChangedFile) {true, &new->tasks[i], NULL};
	plan->files = files;
	plan->added_count = new->task_count;
	plan->bytes = (double) old->bytes_planned + (double) new->bytes_planned;
	plan->rows = plan->bytes / BYTES_PER_ROW;
	return plan;
}

static void
summarize_file(LakeArena *arena, const FileSchema *file, const ScanTask *task,
			   const LakeField *field,
			   ColumnSummary *summary)
{
	ReaderColumn column = {.field = field};

	reader_column_begin(&column, arena, file, task, true);
	for (int i = 0; i < parquet_file_row_groups(file->parquet); i++)
	{
		int64_t		rows = parquet_row_group_rows(file->parquet, i);
		LakeBounds	bounds;

		reader_bounds_unknown(field->type, rows, &bounds);
		column_summary_add(summary, rows,
						   reader_column_bounds(&column, arena, file, i, 0, &bounds) ?
						   &bounds : NULL);
	}
}

/*
 * Commits have no column statistics, so these come from evenly spaced base files.
 * A sample does not show how many distinct values there are, or that there is only one.
 */
void
hudi_estimate(LakeArena *arena, const LakeTable *table, ObjectStore *store,
			  const LakeSnapshot *snapshot,
			  const LakeField *const *fields, int count, ColumnEstimate *estimates)
{
	SliceScan	scan = begin_slices(lake_arena_create(arena, "Hudi column estimates"), table,
									snapshot);
	ColumnSummary **summaries = lake_alloc_array(scan.arena, (size_t) count, sizeof *summaries);
	bool		is_complete = true;
	const ScanTask *tasks;
	size_t		total;
	LakeBuffer	bases;

	buffer_init(&bases, scan.arena);
	while (next_slice(&scan))
	{
		is_complete &= scan.slice.log_count == 0;
		if (scan.slice.base != NULL && scan.slice.base->size >= 0)
			buffer_append(&bases, (ScanTask[]) {file_task(&scan, scan.slice.base)},
						  sizeof(ScanTask));
	}
	tasks = (const ScanTask *) (void *) bases.data;
	total = bases.len / sizeof *tasks;
	for (int i = 0; i < count; i++)
		summaries[i] = column_summary_create(scan.arena, fields[i]->type);
	for (size_t i = 0; i < total && i < SAMPLE_FILES; i++)
	{
		const ScanTask *task = &tasks[total <= SAMPLE_FILES ? i :
									  i * (total - 1) / (SAMPLE_FILES - 1)];
		const FileSchema *file = file_schema_open(scan.arena, store, task->path, task->size,
												  "data file",
												  task->name_mapping, true);

		for (int j = 0; file->parquet != NULL && j < count; j++)
			summarize_file(scan.arena, file, task, fields[j], summaries[j]);
	}
	for (int i = 0; i < count; i++)
	{
		column_summary_finish(summaries[i], arena, &estimates[i]);
		if (is_complete && total <= SAMPLE_FILES)
			continue;
		estimates[i].distinct = 0;
		if (estimates[i].quantiles.count == 1)
			estimates[i] = (ColumnEstimate) {.null_fraction = -1};
	}
	lake_arena_destroy(scan.arena);
}

/* Base files that no commit records are assumed to have rows of the same size as others. */
void
hudi_totals(LakeArena *arena, const LakeTable *table, ObjectStore *store,
			const LakeSnapshot *snapshot, LakeSnapshot *totals)
{
	SliceScan	scan = begin_slices(lake_arena_create(arena, "Hudi totals"), table, snapshot);
	double		total = 0;
	double		bytes = 0;
	double		known_bytes = 0;
	double		log_rows = 0;

	(void) store;
	for (totals->total_data_files = 0; next_slice(&scan); totals->total_data_files++)
	{
		const HudiFile *base = scan.slice.base;

		for (int i = 0; i < scan.slice.log_count; i++)
			log_rows += (double) scan.slice.logs[i]->rows;
		if (base == NULL || base->size < 0)
			continue;
		total += (double) base->rows;
		bytes += (double) base->size;
		known_bytes += base->recorded_at == HUDI_NEVER ? 0 : (double) base->size;
	}
	if (known_bytes == 0)
	{
		total = bytes / BYTES_PER_ROW;
		known_bytes = bytes = 1;
	}
	total = total * (bytes / known_bytes) + log_rows;
	totals->total_records = total < (double) INT64_MAX ? (int64_t) total : -1;
	lake_arena_destroy(scan.arena);
}

static void
list_file(const SliceScan *scan, const HudiFile *file, FileListing *listing)
{
	bool		has_rows = !file->is_log && file->recorded_at != HUDI_NEVER;
	FileEntry	entry = file_entry_create(CONTENT_DATA,
										  hudi_slice_location(scan->arena, &scan->slice, file),
										  has_rows ? file->rows : -1, file->size);

	if (file->is_log)
		entry.format = text_as_bytes("log");
	listing->visit(listing, &entry, 0, &scan->table->spec, scan->partition.values);
}

void
hudi_list_files(LakeArena *arena, const LakeTable *table, ObjectStore *store,
				const LakeSnapshot *snapshot,
				FileListing *listing)
{
	SliceScan	scan = begin_slices(arena, table, snapshot);

	(void) store;
	while (listing->wants_data && next_slice(&scan))
	{
		hudi_slice_check(arena, &scan.slice);
		if (scan.slice.base != NULL)
			list_file(&scan, scan.slice.base, listing);
		for (int i = 0; i < scan.slice.log_count; i++)
			list_file(&scan, scan.slice.logs[i], listing);
	}
}
