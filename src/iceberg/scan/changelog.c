/*
 * Finding the files in which two snapshots differ.
 *
 * Manifests are immutable, so data manifests that both snapshots list can
 * usually be skipped.  We plan a scan of the remaining ones on each side and
 * compare the files by path.  We do not rely on entry statuses, which
 * describe only one commit and are lost when manifests are merged.
 *
 * If the delete manifests differ, rows may have changed in data files that
 * both snapshots share.  In that case we must plan all manifests.
 */
#include <string.h>

#include "base/bytes.h"
#include "base/bytes_map.h"
#include "compute/predicate.h"
#include "iceberg/manifest/manifest_list.h"
#include "iceberg/scan/changelog.h"
#include "iceberg/scan/scan_plan.h"
#include "io/location.h"
#include "io/store.h"
#include "table/format.h"
#include "table/history.h"
#include "table/task.h"

#include <stdlib.h>

/* ---- manifests ---- */

/* One of the two snapshots being compared. */
typedef struct Side
{
	const LakeSnapshot *snapshot;	/* NULL for an empty table */
	size_t		count;
	const ManifestFile *manifests;
	/* The manifests, excluding data manifests shared with the other side. */
	size_t		selected_count;
	ManifestFile *selected;
	const ScanPlan *plan;
} Side;

static LakeBytes
text_key(const char *text)
{
	return (LakeBytes)
	{
		(const uint8_t *) text, strlen(text)
	};
}

static void
read_side(Side *side, LakeArena *arena, ObjectStore *store,
		  const LakeSnapshot *snapshot)
{
	memset(side, 0, sizeof *side);
	side->snapshot = snapshot;
	if (snapshot != NULL)
		side->manifests = manifest_list_read(arena, store, snapshot,
											 &side->count);
	side->selected = lake_alloc_array(arena, side->count, sizeof *side->selected);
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

/*
 * Fill side->selected.  Returns true if all manifests must be compared: the
 * side has live delete files that the other may not have, or the other lists
 * a manifest twice.
 */
static bool
select_manifests(Side *side, const Side *other, LakeArena *arena)
{
	BytesMap	known;
	bool		needs_all = false;

	bytes_map_init(&known, arena);
	for (size_t i = 0; i < other->count; i++)
	{
		LakeBytes	key = text_key(other->manifests[i].path);

		if (bytes_map_find(&known, key) == NULL)
			bytes_map_add(&known, key, (void *) &other->manifests[i]);
		else
			needs_all = true;
	}
	for (size_t i = 0; i < side->count; i++)
	{
		const ManifestFile *manifest = &side->manifests[i];
		const ManifestFile *same = bytes_map_find(&known,
												  text_key(manifest->path));
		bool		is_common = same != NULL &&
			same->sequence_number == manifest->sequence_number;

		lake_check_interrupts();
		if (manifest->has_deletes)
			needs_all = needs_all ||
				(!is_common && manifest->live_files != 0);
		if (manifest->has_deletes || !is_common)
			side->selected[side->selected_count++] = *manifest;
	}
	return needs_all;
}

static void
plan_side(Side *side, LakeArena *arena, const LakeTable *table,
		  ObjectStore *store, const Predicate *predicate, bool all)
{
	if (all)
		side->plan = plan_manifest_files(arena, table, store, side->manifests,
										 side->count, predicate);
	else
		side->plan = plan_manifest_files(arena, table, store, side->selected,
										 side->selected_count, predicate);
}

/* ---- files ---- */

/* A data file of the older snapshot.  A path can occur more than once. */
typedef struct OldFile
{
	const ScanTask *task;		/* NULL once matched in the newer snapshot */
	struct OldFile *next;		/* next file with the same path */
} OldFile;

typedef struct Comparison
{
	LakeArena  *arena;
	LakeArena  *scratch;
	BytesMap	by_path;		/* comparable path -> OldFile */
	LakeBuffer	removed;		/* of ChangedFile */
	LakeBuffer	added;
	double		rows;
	double		bytes;
} Comparison;

static LakeBytes
path_key(const Comparison *comparison, const ScanTask *task)
{
	return text_key(location_comparable(comparison->scratch, task->path));
}

/*
 * Index the older snapshot's files by path, chaining duplicates in any order.
 */
static OldFile *
index_old_files(Comparison *comparison, const ScanPlan *plan)
{
	OldFile    *files = lake_alloc_array(comparison->scratch,
										 (size_t) plan->task_count,
										 sizeof *files);

	for (int i = 0; i < plan->task_count; i++)
	{
		LakeBytes	key = path_key(comparison, &plan->tasks[i]);
		OldFile    *first = bytes_map_find(&comparison->by_path, key);

		lake_check_interrupts();
		files[i].task = &plan->tasks[i];
		if (first == NULL)
		{
			bytes_map_add(&comparison->by_path, key, &files[i]);
			continue;
		}
		files[i].next = first->next;
		first->next = &files[i];
	}
	return files;
}

/*
 * Find an unmatched old file with the task's path, mark it as matched and
 * return its task, or NULL.  Matched files are unlinked from their chain,
 * except for the head, which the hash table points to.
 */
static const ScanTask *
match_old_file(Comparison *comparison, const ScanTask *task)
{
	OldFile    *first = bytes_map_find(&comparison->by_path,
									   path_key(comparison, task));
	OldFile    *known = first == NULL || first->task != NULL ? first :
		first->next;
	const ScanTask *found;

	if (known == NULL)
		return NULL;
	found = known->task;
	known->task = NULL;
	if (known != first)
		first->next = known->next;
	return found;
}

static bool
is_same_delete(const DeleteFile *a, const DeleteFile *b)
{
	return a->kind == b->kind && a->content_offset == b->content_offset &&
		strcmp(a->path, b->path) == 0;
}

/*
 * Does task have every delete file that other has?  Both arrays are ordered
 * by kind and sequence number.  Ties in a different order can cause a false
 * negative, which only costs an unnecessary read of the data file.
 */
static bool
has_deletes_of(const ScanTask *task, const ScanTask *other)
{
	int			found = 0;

	for (int i = 0; i < task->delete_count && found < other->delete_count; i++)
		found += is_same_delete(task->deletes[i], other->deletes[found]);
	return found == other->delete_count;
}

static void
add_file(Comparison *comparison, bool is_added, const ScanTask *task,
		 const ScanTask *other)
{
	ChangedFile file = {is_added, task, other};

	buffer_append(is_added ? &comparison->added : &comparison->removed, &file,
				  sizeof file);
	comparison->bytes += (double) task->size;
	if (other == NULL && task->record_count > 0)
		comparison->rows += (double) task->record_count;
}

/* Collect the files that were added or removed, or whose deletes changed. */
static void
compare_files(Comparison *comparison, const ScanPlan *before,
			  const ScanPlan *after)
{
	const OldFile *known = index_old_files(comparison, before);

	for (int i = 0; i < after->task_count; i++)
	{
		const ScanTask *task = &after->tasks[i];
		const ScanTask *old = match_old_file(comparison, task);

		lake_check_interrupts();
		if (old == NULL || !has_deletes_of(old, task))
		{
			if (old != NULL)
				add_file(comparison, false, old, task);
			else
				add_file(comparison, true, task, NULL);
		}
		if (old != NULL && !has_deletes_of(task, old))
			add_file(comparison, true, task, old);
	}
	for (int i = 0; i < before->task_count; i++)
	{
		if (known[i].task != NULL)
			add_file(comparison, false, known[i].task, NULL);
	}
	/* Add an estimate of the rows removed by new delete files. */
	if (after->rows_deleted > before->rows_deleted)
		comparison->rows += (double) (after->rows_deleted -
									  before->rows_deleted);
}

/* Build the result, listing removals before additions. */
static const ChangePlan *
make_plan(Comparison *comparison)
{
	ChangePlan *plan = lake_alloc(comparison->arena, sizeof *plan);

	plan->added_count = (int) (comparison->added.len / sizeof(ChangedFile));
	buffer_append(&comparison->removed, comparison->added.data,
				  comparison->added.len);
	plan->files = (const ChangedFile *) (const void *) comparison->removed.data;
	plan->file_count = (int) (comparison->removed.len / sizeof(ChangedFile));
	plan->rows = comparison->rows;
	plan->bytes = comparison->bytes;
	return plan;
}

const ChangePlan *
iceberg_plan_changes(LakeArena *arena, const LakeTable *table,
					 ObjectStore *store, const LakeSnapshot *before,
					 const LakeSnapshot *after, const Predicate *predicate)
{
	Comparison	comparison = {.arena = arena};
	const ChangePlan *plan;
	Side		old;
	Side		new;
	bool		all;

	comparison.scratch = lake_arena_create(arena, "comparison of snapshots");
	bytes_map_init(&comparison.by_path, comparison.scratch);
	buffer_init(&comparison.removed, arena);
	buffer_init(&comparison.added, comparison.scratch);
	read_side(&old, comparison.scratch, store, before);
	read_side(&new, comparison.scratch, store, after);
	all = select_manifests(&old, &new, comparison.scratch);
	all = select_manifests(&new, &old, comparison.scratch) || all ||
		has_mislabeled_deletes(&old) || has_mislabeled_deletes(&new);
	plan_side(&old, arena, table, store, predicate, all);
	plan_side(&new, arena, table, store, predicate, all);
	compare_files(&comparison, old.plan, new.plan);
	plan = make_plan(&comparison);
	lake_arena_destroy(comparison.scratch);
	return plan;
}
