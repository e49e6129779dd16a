/*
 * Extending a snapshot to its commit.
 */
#include <stdckdint.h>

#include "table/lineage/commit_bounds.h"
#include "types/type.h"
#include "types/value.h"

/* Bounds a walk through metadata whose parents form a cycle. */
#define MAX_COMMIT_SNAPSHOTS 100000

static SnapshotBond
find_bond(CommitFinder *finder, int64_t id, int64_t *child_id)
{
	const HistoryOps *history = finder->table->format->history;

	lake_check_interrupts();
	*child_id = -1;
	return id == -1 || history->find_bond == NULL ? BOND_NONE :
		history->find_bond(finder, id, child_id);
}

SnapshotBond
commit_bond(CommitFinder *finder, int64_t parent_id, int64_t child_id)
{
	int64_t		next_id;
	SnapshotBond bond = find_bond(finder, parent_id, &next_id);

	return next_id == child_id ? bond : BOND_NONE;
}

SnapshotBond
commit_bond_after(CommitFinder *finder, int64_t id)
{
	int64_t		next_id;

	return find_bond(finder, id, &next_id);
}

static const LakeSnapshot *
find_snapshot(const CommitFinder *finder, int64_t id)
{
	const LakeSnapshot *snapshot = table_find_snapshot(finder->arena, finder->table, finder->store,
													   id);

	if (snapshot == NULL)
		lake_throw(LAKE_ERROR_UNDEFINED, "snapshot %lld has expired", (long long) id);
	return snapshot;
}

CommitBounds
commit_bounds(CommitFinder *finder, int64_t id, SnapshotBond weakest)
{
	const LakeSnapshot *snapshot = find_snapshot(finder, id);
	CommitBounds bounds = {snapshot, snapshot};
	int64_t		next_id;

	for (int count = 0; count < MAX_COMMIT_SNAPSHOTS; count++)
	{
		if (commit_bond(finder, bounds.first->parent_id, bounds.first->id) >= weakest)
			bounds.first = find_snapshot(finder, bounds.first->parent_id);
		else if (find_bond(finder, bounds.last->id, &next_id) >= weakest)
			bounds.last = find_snapshot(finder, next_id);
		else
			return bounds;
	}
	lake_throw(LAKE_ERROR_LIMIT, "the commit of snapshot %lld has more than %d snapshots",
			   (long long) id, MAX_COMMIT_SNAPSHOTS);
}

static const char *
time_text(LakeArena *arena, int64_t time_ms)
{
	static const LakeType type = {.kind = LAKE_TIMESTAMPTZ};
	LakeValue	value = {.is_null = false};

	if (ckd_mul(&value.i, time_ms, 1000))
		return lake_printf(arena, "%lld ms", (long long) time_ms);
	return lake_value_text(arena, &type, &value);
}

bool
commit_spans_time(CommitFinder *finder, int64_t id, int64_t time_ms, CommitBounds *bounds)
{
	LakeArena  *arena = finder->arena;
	SnapshotBond bond = commit_bond_after(finder, id);
	const char *hint;

	if (bond == BOND_NONE)
		return false;
	*bounds = commit_bounds(finder, id, BOND_POSSIBLE);
	if (bond == BOND_PROVEN &&
		commit_bounds(finder, id, BOND_PROVEN).first->id == bounds->first->id)
	{
		*bounds = commit_bounds(finder, id, BOND_PROVEN);
		return time_ms < bounds->last->timestamp_ms;
	}
	if (time_ms >= bounds->last->timestamp_ms)
		return false;
	hint = lake_printf(arena,
					   "If they are one commit, use a time before %s to exclude it, or %s to "
					   "include it. If they are separate, select snapshots by id; %lld was the "
					   "newest at that time.", time_text(arena, bounds->first->timestamp_ms),
					   time_text(arena, bounds->last->timestamp_ms), (long long) id);
	lake_throw_hint(LAKE_ERROR_INVALID, hint,
					"time %s lies between snapshots %lld and %lld, which may be one commit",
					time_text(arena, time_ms), (long long) bounds->first->id,
					(long long) bounds->last->id);
}
