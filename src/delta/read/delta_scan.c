/*
 * Planning scans of Delta tables, and describing their files.
 *
 * All of this works on a version's list of files in memory; see delta_with_files().
 */
#include <math.h>
#include <stdckdint.h>

#include "base/sort.h"
#include "delta/log/file_stats.h"
#include "delta/read/delta_scan.h"
#include "io/file.h"
#include "table/lineage/change_plan.h"

/* The planner's statistics come from at most this many files. */
#define ESTIMATE_FILES 10000

/* ---- bounds ---- */

typedef struct FileBounds
{
	const DeltaDefinition *definition;
	const DeltaFile *file;
	bool		uses_stats;		/* or only the partition values? */
	int			column;			/* the one found last */
} FileBounds;

static void
set_constant(const LakeType *type, const LakeValue *value, int64_t rows, LakeBounds *bounds)
{
	bool		is_nan = !value->is_null && value_form(type) == VALUE_FLOAT && isnan(value->d);

	bounds->value_count = rows > 0 ? rows : 1;
	bounds->null_count = value->is_null ? bounds->value_count : 0;
	bounds->nan_count = is_nan ? bounds->value_count : 0;
	bounds->has_lower = bounds->has_upper = !value->is_null && !is_nan;
	bounds->lower = bounds->upper = *value;
}

static const LakeField *
find_column(FileBounds *lookup, int32_t field_id)
{
	const LakeSchema *schema = &lookup->definition->schema->logical;

	for (int i = 0; i < schema->field_count; i++)
	{
		if (schema->fields[lookup->column].id == field_id)
			return &schema->fields[lookup->column];
		lookup->column = (lookup->column + 1) % schema->field_count;
	}
	return NULL;
}

/* A BoundsLookup.  The type is that of another version if the column was altered since. */
static bool
find_bounds(void *arg, int32_t field_id, const LakeType *type, LakeBounds *bounds)
{
	FileBounds *lookup = arg;
	const DeltaFile *file = lookup->file;
	const LakePartitionSpec *spec = &lookup->definition->spec;
	const LakeField *field = find_column(lookup, field_id);
	PackedColumn stats;

	if (field == NULL || value_form(type) == VALUE_NONE || !lake_primitive_equal(field->type, type))
		return false;
	for (int i = 0; i < spec->field_count; i++)
	{
		if (spec->fields[i].source_id != field_id)
			continue;
		set_constant(type, &file->partition->values[i], file->record_count, bounds);
		return true;
	}
	if (!lookup->uses_stats)
		return false;
	stats_unpack(file->stats, lookup->column, 1, &stats);
	bounds->value_count = file->record_count;
	bounds->null_count = stats.null_count;
	bounds->nan_count = value_form(type) == VALUE_FLOAT ? -1 : 0;
	bounds->has_lower = stats.lower.data != NULL &&
		lake_value_from_bound(type, stats.lower, &bounds->lower);
	bounds->has_upper = stats.upper.data != NULL &&
		lake_value_from_bound(type, stats.upper, &bounds->upper);

	/*
	 * A row count that is too low must not make the column seem to be all
	 * NULL.
	 */
	if (bounds->value_count <= bounds->null_count &&
		(bounds->value_count == 0 || bounds->has_lower))
		bounds->value_count = -1;
	return true;
}

static bool
may_match(FileBounds *lookup, bool uses_stats, const Predicate *predicate)
{
	lookup->uses_stats = uses_stats;
	return predicate == NULL || predicate_may_match(predicate, find_bounds, lookup);
}

bool
delta_file_may_match(const DeltaDefinition *definition, const DeltaFile *file,
					 const Predicate *predicate)
{
	FileBounds	lookup = {.definition = definition, .file = file};

	return may_match(&lookup, true, predicate);
}

/* ---- plans ---- */

static const DeltaTable *
version_of(LakeArena *arena, const LakeTable *table, ObjectStore *store,
		   const LakeSnapshot *snapshot)
{
	return delta_with_files(arena,
							delta_get_version(arena, delta_table(table), store, snapshot->id),
							store);
}

static ScanTask
make_task(const DeltaTable *table, const DeltaFile *file)
{
	return (ScanTask)
	{
		.path = file->location, .record_count = file->record_count, .size = file->size,
			.spec = &table->definition->spec, .partition = file->partition->values,
			.first_row_id = -1, .name_mapping = table->base.name_mapping,
			.delete_count = file->vector != NULL,
			.deletes = file->vector == NULL ? NULL : &file->vector->file
	};
}

/* Gives each task a copy of its deletion vector, which is numbered within the plan. */
static void
list_vectors(LakeArena *arena, ScanPlan *plan, ScanTask *tasks)
{
	size_t		count = (size_t) plan->delete_files;
	DeleteFile *copies = lake_alloc_array(arena, count, sizeof *copies);
	const DeleteFile **live = lake_alloc_array(arena, count, sizeof *live);

	plan->live_deletes = live;
	for (int i = 0; count > 0 && i < plan->task_count; i++)
	{
		int			index = plan->live_delete_count;

		if (tasks[i].delete_count == 0)
			continue;
		copies[index] = *tasks[i].deletes[0];
		copies[index].index = index;
		live[index] = &copies[index];
		tasks[i].deletes = &live[index];
		plan->rows_deleted += copies[index].record_count;
		plan->live_delete_count++;
	}
}

static void
append_bounds(LakeBuffer *out, FileBounds *lookup, const LakeField *field)
{
	LakeBounds	bounds = {.value_count = -1, .null_count = -1, .nan_count = -1};

	(void) find_bounds(lookup, field->id, field->type, &bounds);
	buffer_append(out, &bounds, sizeof bounds);
}

/* Unless field is NULL, also appends its LakeBounds for each task to "bounds". */
static const ScanPlan *
plan_version(LakeArena *arena, const DeltaTable *table, const Predicate *predicate,
			 const LakeField *field, LakeBuffer *bounds)
{
	ScanPlan   *plan = lake_alloc(arena, sizeof *plan);
	FileBounds	lookup = {.definition = table->definition};
	bool		is_partitioned = table->definition->spec.field_count > 0;
	LakeBuffer	tasks;

	buffer_init(&tasks, arena);
	if (predicate == NULL)
		buffer_reserve(&tasks, (size_t) table->file_count * sizeof(ScanTask));
	plan->files_total = table->file_count;
	for (int i = 0; i < table->file_count; i++)
	{
		const DeltaFile *file = lookup.file = &table->files[i];

		lake_check_interrupts();
		if (is_partitioned && !may_match(&lookup, false, predicate))
			plan->files_skipped_by_partition++;
		else if (!may_match(&lookup, true, predicate))
			plan->files_skipped_by_bounds++;
		else
		{
			ScanTask	task = make_task(table, file);

			buffer_append(&tasks, &task, sizeof task);
			if (field != NULL)
				append_bounds(bounds, &lookup, field);
			plan->task_count++;
			plan->delete_files += task.delete_count;
			plan->bytes_planned += file->size;
			if (plan->rows_planned < 0 || file->record_count < 0 ||
				ckd_add(&plan->rows_planned, plan->rows_planned, file->record_count))
				plan->rows_planned = -1;
		}
	}
	plan->tasks = (const ScanTask *) (void *) tasks.data;
	list_vectors(arena, plan, (ScanTask *) (void *) tasks.data);
	return plan;
}

const ScanPlan *
delta_plan_files(LakeArena *arena, const DeltaTable *table, const Predicate *predicate)
{
	return plan_version(arena, table, predicate, NULL, NULL);
}

const ScanPlan *
delta_plan(LakeArena *arena, const LakeTable *table, ObjectStore *store,
		   const LakeSnapshot *snapshot, PlanRequest *request)
{
	const ScanPlan *plan;
	LakeBuffer	bounds;

	if (snapshot == NULL)
		return lake_alloc(arena, sizeof *plan);
	buffer_init(&bounds, arena);
	plan = plan_version(arena, version_of(arena, table, store, snapshot), request->predicate,
						request->bounds_field, &bounds);
	if (request->bounds_field != NULL)
		request->bounds = (const LakeBounds *) (void *) bounds.data;
	return plan;
}

const ChangePlan *
delta_plan_changes(LakeArena *arena, const LakeTable *table, ObjectStore *store,
				   const LakeSnapshot *before, const LakeSnapshot *after,
				   const Predicate *predicate)
{
	const ScanPlan *old = table_plan(arena, table, store, before, predicate);

	return change_plan_compare(arena, old, table_plan(arena, table, store, after, predicate));
}

void
delta_prefetch_commits(LakeArena *arena, const DeltaTable *table, ObjectStore *store,
					   int64_t first, int count)
{
	int64_t		last = delta_committed_version(table);

	if (first <= last)
		(void) log_prefetch_commits(arena, store, &table->log, first,
									last - first < count ? last : first + count - 1);
}

/* Each version that is planned ahead keeps its own list of files.  This limits their total. */
#define MAX_FILES_AHEAD 50000

size_t
delta_prefetch_changes(LakeArena *arena, const LakeTable *table, ObjectStore *store,
					   const LineageStep *steps, size_t count)
{
	size_t		done = 0;

	/*
	 * Without a recent listing, each lookup of a version would cost a
	 * request.
	 */
	(void) log_list_for(arena, store, &delta_table(table)->log, steps->after_id);
	for (int64_t files = 0; done < count && files < MAX_FILES_AHEAD; done++)
	{
		const DeltaTable *version = delta_get_version(arena, delta_table(table), store,
													  steps[done].after_id);

		files += delta_with_files(arena, version, store)->file_count;

		/* The first version shows how many more are likely to fit. */
		if (done == 0)
		{
			size_t		room = (size_t) (MAX_FILES_AHEAD / (files + 1));

			count = count <= room ? count : room + 1;
			if (count > 1)
				delta_prefetch_commits(arena, delta_table(table), store, steps[1].after_id,
									   (int) count - 1);
		}
	}
	return done;
}

/* ---- estimates ---- */

void
delta_estimate(LakeArena *arena, const LakeTable *table, ObjectStore *store,
			   const LakeSnapshot *snapshot, const LakeField *const *fields, int count,
			   ColumnEstimate *estimates)
{
	LakeArena  *scratch = lake_arena_create(arena, "Delta column estimates");
	const DeltaTable *version = snapshot == NULL ? NULL : version_of(arena, table, store, snapshot);
	int			files = version == NULL ? 0 : version->file_count;
	FileBounds	lookup = {.definition = version == NULL ? NULL : version->definition,
	.uses_stats = true};

	for (int i = 0; i < count; i++)
	{
		ColumnSummary *summary = column_summary_create(scratch, fields[i]->type);

		for (int j = 0; j < files; j += 1 + files / ESTIMATE_FILES)
		{
			LakeBounds	bounds = {0};

			lake_check_interrupts();
			lookup.file = &version->files[j];
			column_summary_add(summary, lookup.file->record_count,
							   find_bounds(&lookup, fields[i]->id, fields[i]->type, &bounds) ?
							   &bounds : NULL);
		}
		column_summary_finish(summary, arena, &estimates[i]);
		lake_arena_reset(scratch);
	}
	lake_arena_destroy(scratch);
}

/* Files without statistics are assumed to have rows of the same size as the others. */
void
delta_totals(LakeArena *arena, const LakeTable *table, ObjectStore *store,
			 const LakeSnapshot *snapshot, LakeSnapshot *totals)
{
	const DeltaTable *version = version_of(arena, table, store, snapshot);
	double		known_rows = 0;
	double		known_bytes = 0;
	double		estimate;

	for (int i = 0; i < version->file_count; i++)
	{
		if (version->files[i].record_count < 0)
			continue;
		known_rows += (double) version->files[i].record_count;
		known_bytes += (double) version->files[i].size;
	}
	estimate = known_bytes > 0 ?
		known_rows * ((double) version->snapshot.total_size / known_bytes) : -1;
	*totals = version->snapshot;
	if (totals->total_records < 0 && estimate < (double) INT64_MAX)
		totals->total_records = (int64_t) estimate;
}

/* ---- listing and checking files ---- */

/* A top-level column */
typedef struct ListedColumn
{
	int32_t		field_id;
	int			position;
} ListedColumn;

COMPARE_BY_NUMBER(compare_columns, ListedColumn, field_id);

/* FileListing.position */
typedef struct FilePosition
{
	const DeltaTable *version;
	int			next;
	LakeArena  *scratch;
	ListedColumn *columns;		/* sorted by field id, as metrics must be */
	PackedColumn *stats;		/* of the current file, by position */
} FilePosition;

static FilePosition *
begin_listing(LakeArena *arena, const DeltaTable *version)
{
	const LakeSchema *schema = version->base.schema;
	size_t		count = (size_t) schema->field_count;
	FilePosition *at = lake_alloc(arena, sizeof *at);

	at->version = version;
	at->scratch = lake_arena_create(arena, "Delta file");
	at->columns = lake_alloc_array(arena, count, sizeof *at->columns);
	at->stats = lake_alloc_array(arena, count, sizeof *at->stats);
	for (int i = 0; i < schema->field_count; i++)
	{
		at->columns[i].field_id = schema->fields[i].id;
		at->columns[i].position = i;
	}
	lake_sort(at->columns, count, sizeof *at->columns, compare_columns);
	return at;
}

static void
fill_metric(const FilePosition *at, MetricKind kind, FieldMetrics *metrics)
{
	int			field_count = at->version->base.schema->field_count;
	FieldMetric *fields = lake_alloc_array(at->scratch, (size_t) field_count, sizeof *fields);
	size_t		count = 0;

	for (int i = 0; i < field_count; i++)
	{
		const PackedColumn *stats = &at->stats[at->columns[i].position];
		FieldMetric metric = {.field_id = at->columns[i].field_id, .count = stats->null_count};

		metric.bound = kind == METRIC_LOWER_BOUND ? stats->lower : stats->upper;
		if (kind == METRIC_NULL_COUNT ? metric.count >= 0 : metric.bound.data != NULL)
			fields[count++] = metric;
	}
	*metrics = (FieldMetrics) {count, count == 0 ? NULL : fields};
}

void
delta_list_files(LakeArena *arena, const LakeTable *table, ObjectStore *store,
				 const LakeSnapshot *snapshot, FileListing *listing)
{
	static const MetricKind kinds[] = {METRIC_NULL_COUNT, METRIC_LOWER_BOUND, METRIC_UPPER_BOUND};
	FilePosition *at = listing->position;
	FieldMetrics metrics[METRIC_COUNT] = {0};
	const DeltaFile *file;
	ScanTask	task;

	if (at == NULL)
		at = begin_listing(arena, version_of(arena, table, store, snapshot));
	listing->position = at->next < at->version->file_count ? at : NULL;
	if (listing->position == NULL)
		return;
	lake_check_interrupts();
	file = &at->version->files[at->next++];
	task = make_task(at->version, file);
	if (listing->wants_data)
		stats_unpack(file->stats, 0, at->version->base.schema->field_count, at->stats);
	for (size_t i = 0; listing->wants_data && i < sizeof kinds / sizeof *kinds; i++)
		fill_metric(at, kinds[i], &metrics[kinds[i]]);
	file_listing_add_task(listing, &task, metrics);
	lake_arena_reset(at->scratch);
}

static void
check_files_exist(LakeArena *arena, ObjectStore *store, const LakeBuffer *locations,
				  const char *what)
{
	const char *missing = lake_files_find_missing(store, arena, (const void *) locations->data,
												  locations->len / sizeof(char *));

	if (missing != NULL)
		lake_throw_hint(LAKE_ERROR_MISSING,
						"Another engine's VACUUM may have deleted the files of that version. Choose a more recent one.",
						"%s \"%s\" does not exist", what, missing);
}

void
delta_check_snapshot(LakeArena *arena, ObjectStore *store, const LakeTable *table,
					 const LakeSnapshot *target, const LakeSnapshot *trusted)
{
	LakeArena  *scratch = lake_arena_create(arena, "Delta snapshot check");
	const ChangePlan *plan = delta_plan_changes(scratch, table, store, trusted, target, NULL);
	LakeBuffer	files;
	LakeBuffer	vectors;

	buffer_init(&files, scratch);
	buffer_init(&vectors, scratch);
	for (int i = 0; i < plan->file_count; i++)
	{
		const ChangedFile *file = &plan->files[i];
		const ScanTask *task = file->is_added ? file->task : file->other;

		if (task == NULL)
			continue;
		buffer_append(&files, &task->path, sizeof task->path);
		if (task->delete_count > 0 && task->deletes[0]->inline_blob == NULL)
			buffer_append(&vectors, &task->deletes[0]->path, sizeof task->path);
	}
	check_files_exist(scratch, store, &files, "data file");
	check_files_exist(scratch, store, &vectors, "deletion vector file");
	lake_arena_destroy(scratch);
}
