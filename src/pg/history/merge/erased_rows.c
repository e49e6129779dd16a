/*
 * Rows that an earlier revert of the same commits has restored, and that were then deleted.
 *
 * Suppose that a DELETE is reverted, one of its rows is deleted on purpose, and the revert is
 * undone.  The table then looks as it did after the first DELETE, so a second revert would restore
 * that row too.  Only the versions during which the first revert was in effect show the conflict.
 */
#include "postgres.h"

#include "pg/history/merge/erased_rows.h"
#include "pg/history/merge/row_groups.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

/* Has a commit reverted the one at an index of the path? */
static bool
has_reverted(const PathCommit *commit, int index)
{
	for (int i = 0; i < commit->reverted_count; i++)
	{
		if (commit->reverted[i].first <= index && index <= commit->reverted[i].last)
			return true;
	}
	return false;
}

/* Is a commit that is not selected a revert of one that is? */
static bool
is_earlier_revert(const RevertPath *path, const PathCommit *commit)
{
	if (commit->is_selected || commit->reverted_count == 0)
		return false;
	for (int i = path->range.first; i <= path->range.last; i++)
	{
		if (path->commits[i].is_selected && has_reverted(commit, i))
			return true;
	}
	return false;
}

/* Returns the rows of the version at one index of the path whose keys that at another lacks. */
static RowSet *
find_vanished(const KeyMerge *merge, const RevertPath *path, int from, int to)
{
	const LakeRelation *relation = merge->change->relation;
	LakeArena  *arena = lake_current_arena();
	RowSet	   *removed = row_set_create(merge->change->source);
	RowSet	   *gained = row_set_create(merge->change->source);
	const LakeSnapshot *before = table_find_snapshot(arena, relation->table, relation->store,
													 path->commits[from].info.id);
	const LakeSnapshot *after = table_find_snapshot(arena, relation->table, relation->store,
													path->commits[to].info.id);

	row_set_add_difference(removed, gained, before, after, NULL);
	row_set_cancel(removed, gained, merge->key.fields, merge->key.count, NULL);
	return removed;
}

/* Returns the absent rows that were deleted while an earlier revert was in effect. */
static RowSet *
find_erased(const KeyMerge *merge, const RevertPath *path)
{
	RowSet	   *erased = row_set_create(merge->change->source);

	for (int i = path->range.first + 1; i < path->count; i++)
	{
		int			last = i;

		if (!is_earlier_revert(path, &path->commits[i]))
			continue;
		while (last + 1 < path->count && !has_reverted(&path->commits[last + 1], i))
			last++;
		if (last > i)
			row_set_add(erased, row_set_semijoin(merge->key, find_vanished(merge, path, i, last),
												 find_vanished(merge, path, i, path->count - 1)));
	}
	return erased;
}

void
erased_rows_resolve(const KeyMerge *merge, const RevertPath *path, RowConflicts *conflicts)
{
	RowSet	   *erased = path->was_reverted ? find_erased(merge, path) : NULL;

	if (erased == NULL || erased->count == 0)
		return;
	foreach_ptr(const MergeStep, step, merge->steps)
	{
		RowSet	   *rows = row_set_semijoin(merge->key, step->new, erased);

		/* key_merge() finds the conflict if the step only updates the row. */
		row_set_move(rows, row_set_semijoin(merge->key, rows, step->old), NULL);
		row_set_add(conflicts->incoming, rows);
		conflicts->count += rows->count;
		if (merge->action != RESOLVE_OVERWRITE)
			row_set_move(step->new, rows, NULL);
	}
}
