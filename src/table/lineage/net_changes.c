/*
 * Net changes across compactions.
 *
 * The snapshots before and after a compaction share few files, so comparing them means reading
 * the table twice.  But a compaction changes no row.  The net change is therefore the sum of the
 * changes in the stretches between compactions, in which equal added and removed rows cancel out.
 */
#include "io/file.h"
#include "runtime/array.h"
#include "table/lineage/lineage.h"
#include "table/lineage/net_changes.h"

/* Opening a file, or planning a stretch, costs about as much as comparing this many rows. */
#define ROWS_PER_FILE 500

/* The plans of the stretches so far */
typedef struct PlanSum
{
	LakeArena  *arena;
	ChangeSeries *series;
	LAKE_ARRAY(ChangedFile) removed;
	LAKE_ARRAY(ChangedFile) added;
	ChangePlan	totals;			/* only rows and bytes */
	double		cost;
} PlanSum;

static bool
has_equality_deletes(const ScanTask *task)
{
	/* They follow the other kinds. */
	return task->delete_count > 0 && task->deletes[task->delete_count - 1]->kind == DELETE_EQUALITY;
}

/* Estimates the work of reading a plan's rows, as a number of rows. */
static double
plan_cost(const ChangePlan *plan)
{
	double		cost = plan->rows + (double) plan->file_count * ROWS_PER_FILE;

	for (int i = 0; i < plan->file_count; i++)
	{
		const ChangedFile *file = &plan->files[i];

		/* Only a scan shows which rows these remove. */
		if (file->other != NULL && has_equality_deletes(file->other))
			cost += (double) file->task->record_count;
	}
	return cost;
}

bool
net_plan_may_shrink(const ChangePlan *plan, const LakeSnapshot *before, const LakeSnapshot *after)
{
	return before != NULL && after != NULL && after->parent_id != before->id &&
		plan->added_count > 0 && plan->added_count < plan->file_count &&
		plan->rows > 4 * ROWS_PER_FILE;
}

static const LakeSnapshot *
get_snapshot(LakeArena *arena, const ChangeSeries *series, int64_t id)
{
	const LakeSnapshot *snapshot = table_find_snapshot(arena, series->table, series->store, id);

	if (snapshot == NULL)
		lake_throw(LAKE_ERROR_MISSING, "snapshot %lld has expired", (long long) id);
	return snapshot;
}

static bool
has_same_schema(const LakeSnapshot *a, const LakeSnapshot *b)
{
	if (a->schema != NULL && b->schema != NULL)
		return lake_schema_equal(a->schema, b->schema);
	return a->schema_id != -1 && a->schema_id == b->schema_id;
}

static void
add_stretch(PlanSum *sum, const LakeSnapshot *first, const LakeSnapshot *last)
{
	const ChangePlan *plan;

	if (first->id == last->id)
		return;
	plan = table_plan_step(sum->arena, sum->series, first, last);
	for (int i = 0; i < plan->file_count; i++)
	{
		if (plan->files[i].is_added)
			lake_array_append(&sum->added, plan->files[i]);
		else
			lake_array_append(&sum->removed, plan->files[i]);
	}
	sum->totals.rows += plan->rows;
	sum->totals.bytes += plan->bytes;
	sum->cost += plan_cost(plan);
}

/*
 * Adds the stretches from before to after.  Returns false as soon as their cost reaches the limit,
 * or if the sum would not be the net change.
 */
static bool
add_stretches(PlanSum *sum, const LakeSnapshot *before, const LakeSnapshot *after, double limit)
{
	const ChangeSeries *series = sum->series;
	SnapshotLineage lineage = table_lineage(sum->arena, series->table, series->store, before->id,
											after->id);
	const LakeSnapshot *first = before;

	if (!lineage.is_complete || lineage.rewrite_count == 0)
		return false;
	sum->cost = (double) lineage.rewrite_count * ROWS_PER_FILE;
	for (size_t i = 0; i < lineage.rewrite_count && sum->cost < limit; i++)
	{
		const LakeSnapshot *old = get_snapshot(sum->arena, series, lineage.rewrites[i].before_id);
		const LakeSnapshot *new = get_snapshot(sum->arena, series, lineage.rewrites[i].after_id);

		/* A compaction keeps only the columns of its time, in their types. */
		if (!has_same_schema(new, after))
			continue;
		add_stretch(sum, first, old);
		first = new;
	}
	if (first == before || sum->cost >= limit)
		return false;
	add_stretch(sum, first, after);
	return sum->cost < limit;
}

/* Delta's VACUUM deletes the files of versions that are still in the log. */
static void
check_files_exist(LakeArena *arena, ObjectStore *store, const ChangePlan *plan)
{
	LAKE_ARRAY(const char *) paths = {.arena = arena};
	const char *missing;

	for (int i = 0; i < plan->file_count; i++)
	{
		const ScanTask *tasks[] = {plan->files[i].task, plan->files[i].other};

		lake_array_append(&paths, tasks[0]->path);
		for (int j = 0; j < 2 && tasks[j] != NULL; j++)
		{
			const DeleteFile *deletes = tasks[j]->delete_count == 1 ? tasks[j]->deletes[0] : NULL;

			if (deletes != NULL && deletes->inline_blob == NULL)
				lake_array_append(&paths, deletes->path);
		}
	}
	missing = lake_files_find_missing(store, arena, paths.items, paths.count);
	if (missing != NULL)
		lake_throw(LAKE_ERROR_MISSING, "file \"%s\" does not exist", missing);
}

const ChangePlan *
net_plan_around_rewrites(LakeArena *arena, ChangeSeries *series, const LakeSnapshot *before,
						 const LakeSnapshot *after, const ChangePlan *direct)
{
	LakeArena  *own = lake_arena_create(arena, "net changes");
	PlanSum		sum = {own, series, .removed = {.arena = own}, .added = {.arena = own}};
	ChangePlan *plan;

	if (!add_stretches(&sum, before, after, plan_cost(direct) / 2))
	{
		lake_arena_destroy(own);
		return direct;
	}
	for (size_t i = 0; i < sum.added.count; i++)
		lake_array_append(&sum.removed, sum.added.items[i]);
	plan = lake_alloc(own, sizeof *plan);
	*plan = sum.totals;
	plan->files = sum.removed.items;
	plan->file_count = (int) sum.removed.count;
	plan->added_count = (int) sum.added.count;
	if (series->table->format->history->refs == history_linear_refs)
		check_files_exist(own, series->store, plan);
	return plan;
}
