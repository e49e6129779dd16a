/*
 * Finding the files in which two snapshots differ.
 *
 * Manifests are immutable, so data manifests that both snapshots list can
 * usually be skipped.  We plan a scan of the remaining ones on each side and
 * compare the files by path.  We do not rely on entry statuses, which
 * describe only one commit and are lost when manifests are merged.
 *
 * If the delete manifests differ, rows may have changed in data files that
 * both snapshots share.  In that case we must also plan the shared manifests,
 * but only for the data files that those delete files name.  If one of them
 * names none, as with equality deletes, we plan their partitions.
 */
#include <stdckdint.h>
#include <string.h>

#include "base/bytes.h"
#include "base/bytes_map.h"
#include "base/text.h"
#include "iceberg/manifest/manifest_list.h"
#include "iceberg/scan/changelog.h"
#include "iceberg/scan/manifest_cache.h"
#include "iceberg/scan/scan_plan.h"
#include "runtime/array.h"
#include "table/lineage/change_plan.h"
#include "table/task.h"

/* No more steps are prefetched once they have this many manifests. */
#define MANIFESTS_AHEAD 120

/* ---- manifests ---- */

/* One of the two snapshots being compared. */
typedef struct Side
{
	const LakeSnapshot *snapshot;	/* NULL for an empty table */
	size_t		count;
	const ManifestFile *manifests;
	bool	   *is_shared;		/* for each, does the other side list it? */
} Side;

typedef struct Comparison
{
	LakeArena  *arena;			/* owns the plans */
	LakeArena  *scratch;
	const LakeTable *table;
	ObjectStore *store;
	const Predicate *predicate;
	ManifestMemo *memo;
	bool		needs_all;		/* must all manifests be planned in full? */

	/* Where the deletes may differ */
	LAKE_ARRAY(FilePartition) partitions;
	PathSet		paths;
	bool		has_broad_deletes;	/* also in files that are not in paths? */
} Comparison;

static void
read_side(Side *side, LakeArena *arena, ObjectStore *store,
		  const LakeSnapshot *snapshot)
{
	memset(side, 0, sizeof *side);
	side->snapshot = snapshot;
	if (snapshot != NULL)
		side->manifests = manifest_list_read(arena, store, snapshot,
											 &side->count);
	side->is_shared = lake_alloc_array(arena, side->count, sizeof *side->is_shared);
}

/*
 * Some writers list delete manifests as data manifests.  Detect that from a
 * snapshot summary that counts deletes when no live delete manifest is
 * listed.
 */
static bool
has_mislabeled_deletes(const Side *side)
{
	const LakeSnapshot *snapshot = side->snapshot;

	if (snapshot == NULL || (snapshot->total_position_deletes <= 0 &&
							 snapshot->total_equality_deletes <= 0))
		return false;
	for (size_t i = 0; i < side->count; i++)
	{
		if (side->manifests[i].has_deletes &&
			side->manifests[i].live_files != 0)
			return false;
	}
	return true;
}

/* Deletes can apply to the files of another spec, so there must be only one. */
static bool
narrows_by_partition(const LakeTable *table)
{
	return table->spec_count == 1 && table->specs[0].field_count > 0;
}

/* Notes the partitions and data files of a delete manifest that only one side lists. */
static void
add_deletes(Comparison *comparison, const ManifestFile *manifest)
{
	const LakePartitionSpec *spec;
	const ManifestContents *contents;
	LakeErrorContext context;

	if (comparison->needs_all)
		return;
	lake_context_push(&context, "reading manifest", manifest->path);
	contents = manifest_contents_get(comparison->scratch, comparison->scratch, comparison->table,
									 comparison->store, manifest, NULL, 0, &spec);
	lake_context_pop(&context);
	for (size_t i = 0; i < contents->delete_count; i++)
	{
		const ManifestDeleteFile *file = &contents->deletes[i];

		lake_check_interrupts();
		lake_array_append(&comparison->partitions, (FilePartition) {spec, file->tuple->values});
		if (!path_set_add_target(&comparison->paths, &file->entry))
			comparison->has_broad_deletes = true;
	}
	if (comparison->has_broad_deletes && !narrows_by_partition(comparison->table))
		comparison->needs_all = true;
}

/* Fills side->is_shared.  A manifest that is listed twice requires a full comparison. */
static void
find_shared(Comparison *comparison, Side *side, const Side *other)
{
	BytesMap	known;

	bytes_map_init(&known, comparison->scratch);
	for (size_t i = 0; i < other->count; i++)
	{
		LakeBytes	key = text_as_bytes(other->manifests[i].path);

		if (bytes_map_find(&known, key) == NULL)
			bytes_map_add(&known, key, (void *) &other->manifests[i]);
		else
			comparison->needs_all = true;
	}
	for (size_t i = 0; i < side->count; i++)
	{
		const ManifestFile *manifest = &side->manifests[i];
		const ManifestFile *same = bytes_map_find(&known, text_as_bytes(manifest->path));

		lake_check_interrupts();
		side->is_shared[i] = same != NULL && same->sequence_number == manifest->sequence_number;
		if (manifest->has_deletes && !side->is_shared[i] && manifest->live_files != 0)
			add_deletes(comparison, manifest);
	}
}

/* Plans either the shared data manifests or the others, with all delete manifests. */
static const ScanPlan *
plan_part(Comparison *comparison, const Side *side, bool is_shared)
{
	LAKE_ARRAY(ManifestFile) selected = {.arena = comparison->scratch};
	PlanRequest request = {.predicate = comparison->predicate};
	PathSet    *paths = is_shared && !comparison->has_broad_deletes ? &comparison->paths : NULL;

	for (size_t i = 0; i < side->count; i++)
	{
		if (comparison->needs_all || side->manifests[i].has_deletes ||
			side->is_shared[i] == is_shared)
			lake_array_append(&selected, side->manifests[i]);
	}
	if (is_shared && narrows_by_partition(comparison->table))
	{
		request.partitions = comparison->partitions.items;
		request.partition_count = comparison->partitions.count;
	}
	return plan_manifest_files(comparison->arena, comparison->table, comparison->store,
							   selected.items, selected.count, &request, paths,
							   comparison->memo);
}

/* The result has only the members that change_plan_compare() uses. */
static ScanPlan
plan_side(Comparison *comparison, const Side *side)
{
	ScanPlan	plan = *plan_part(comparison, side, false);
	const ScanPlan *shared;
	ScanTask   *tasks;

	if (comparison->needs_all || comparison->partitions.count == 0)
		return plan;
	shared = plan_part(comparison, side, true);
	tasks = lake_alloc_array(comparison->arena, (size_t) (plan.task_count + shared->task_count),
							 sizeof *tasks);
	for (int i = 0; i < plan.task_count + shared->task_count; i++)
		tasks[i] = i < plan.task_count ? plan.tasks[i] : shared->tasks[i - plan.task_count];
	plan.tasks = tasks;
	plan.task_count += shared->task_count;
	if (ckd_add(&plan.rows_deleted, plan.rows_deleted, shared->rows_deleted))
		plan.rows_deleted = INT64_MAX;
	return plan;
}

/* series->state is a ManifestMemo, or NULL to use a temporary one. */
static const ChangePlan *
compare_snapshots(LakeArena *arena, const ChangeSeries *series, const LakeSnapshot *before,
				  const LakeSnapshot *after)
{
	const LakeTable *table = series->table;
	ObjectStore *store = series->store;
	LakeArena  *scratch = lake_arena_create(arena, "comparison of snapshots");
	Comparison	comparison = {
		arena, scratch, table, store, series->predicate, series->state,
		.partitions = {.arena = scratch}
	};
	Side		old;
	Side		new;
	ScanPlan	plans[2];
	FileWindow *lists = before == NULL || after == NULL || before->id == after->id ? NULL :
		file_window_create(scratch, store, table->location);

	if (comparison.memo == NULL)
		comparison.memo = manifest_memo_create(scratch);
	path_set_init(&comparison.paths, scratch);
	manifest_list_prefetch(lists, store, before);
	manifest_list_prefetch(lists, store, after);
	file_window_start(lists);
	read_side(&old, scratch, store, before);
	read_side(&new, scratch, store, after);
	manifest_memo_trim(comparison.memo, old.manifests, old.count);
	comparison.needs_all = before == NULL || after == NULL ||
		has_mislabeled_deletes(&old) || has_mislabeled_deletes(&new);
	find_shared(&comparison, &old, &new);
	find_shared(&comparison, &new, &old);
	plans[0] = plan_side(&comparison, &old);
	plans[1] = plan_side(&comparison, &new);
	lake_arena_destroy(scratch);
	return change_plan_compare(arena, &plans[0], &plans[1]);
}

const ChangePlan *
iceberg_plan_changes(LakeArena *arena, const LakeTable *table,
					 ObjectStore *store, const LakeSnapshot *before,
					 const LakeSnapshot *after, const Predicate *predicate)
{
	const ChangeSeries series = {arena, table, store, predicate, NULL};

	return compare_snapshots(arena, &series, before, after);
}

const ChangePlan *
iceberg_plan_step(LakeArena *arena, ChangeSeries *series, const LakeSnapshot *before,
				  const LakeSnapshot *after)
{
	if (series->state == NULL)
		series->state = manifest_memo_create(series->arena);
	return compare_snapshots(arena, series, before, after);
}

/* ---- prefetching ---- */

/* Adds the manifests that a snapshot wrote to a window in arena, and returns their number. */
static size_t
add_new_manifests(FileWindow *window, LakeArena *arena, ObjectStore *store,
				  const LakeSnapshot *snapshot)
{
	LakeArena  *scratch = lake_arena_create(arena, "manifest list");
	size_t		added = 0;
	Side		side;

	read_side(&side, scratch, store, snapshot);
	for (size_t i = 0; i < side.count && added < MANIFESTS_AHEAD; i++)
	{
		ManifestFile manifest = side.manifests[i];

		if (manifest.snapshot_id != snapshot->id || manifest.live_files == 0)
			continue;
		manifest.path = lake_strdup(arena, manifest.path);
		manifest_contents_prefetch(window, store, &manifest, NULL, 0);
		added++;
	}
	lake_arena_destroy(scratch);
	return added;
}

size_t
iceberg_prefetch_changes(LakeArena *arena, const LakeTable *table, ObjectStore *store,
						 const LineageStep *steps, size_t count)
{
	FileWindow *lists = file_window_create(arena, store, table->location);
	FileWindow *manifests = file_window_create(arena, store, table->location);
	size_t		done = 0;

	for (size_t i = 0; i < count; i++)
	{
		if (i == 0 || steps[i].before_id != steps[i - 1].after_id)
			manifest_list_prefetch(lists, store,
								   table_find_snapshot(arena, table, store, steps[i].before_id));
		manifest_list_prefetch(lists, store,
							   table_find_snapshot(arena, table, store, steps[i].after_id));
	}
	file_window_start(lists);
	for (size_t added = 0; done < count && added < MANIFESTS_AHEAD; done++)
		added += add_new_manifests(manifests, arena, store,
								   table_find_snapshot(arena, table, store, steps[done].after_id));
	file_window_start(manifests);
	return done;
}
