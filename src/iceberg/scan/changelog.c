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
#include "base/text.h"
#include "iceberg/manifest/manifest_list.h"
#include "iceberg/scan/changelog.h"
#include "iceberg/scan/scan_plan.h"
#include "table/change_plan.h"
#include "table/task.h"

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
 * Fills side->selected.  Returns true if all manifests must be compared: the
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
		LakeBytes	key = text_as_bytes(other->manifests[i].path);

		if (bytes_map_find(&known, key) == NULL)
			bytes_map_add(&known, key, (void *) &other->manifests[i]);
		else
			needs_all = true;
	}
	for (size_t i = 0; i < side->count; i++)
	{
		const ManifestFile *manifest = &side->manifests[i];
		const ManifestFile *same = bytes_map_find(&known,
												  text_as_bytes(manifest->path));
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

const ChangePlan *
iceberg_plan_changes(LakeArena *arena, const LakeTable *table,
					 ObjectStore *store, const LakeSnapshot *before,
					 const LakeSnapshot *after, const Predicate *predicate)
{
	LakeArena  *scratch = lake_arena_create(arena, "comparison of snapshots");
	Side		old;
	Side		new;
	bool		all;

	read_side(&old, scratch, store, before);
	read_side(&new, scratch, store, after);
	all = select_manifests(&old, &new, scratch);
	all = select_manifests(&new, &old, scratch) || all ||
		has_mislabeled_deletes(&old) || has_mislabeled_deletes(&new);
	plan_side(&old, arena, table, store, predicate, all);
	plan_side(&new, arena, table, store, predicate, all);
	lake_arena_destroy(scratch);
	return change_plan_compare(arena, old.plan, new.plan);
}
