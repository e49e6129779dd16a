/*
 * Choosing the rows that undo some commits.
 *
 * With a key, a revert is a three-way merge (key_merge.c), whose base is the version after the
 * commits, and whose incoming side is the one before.  Rows are followed through later commits
 * (row_origin.c) only to prove that they may be deleted, or if no key identifies them.
 *
 * The commits to undo are the "selected" ones, or "the range".  Other commits can lie between them,
 * so they form one or more "runs" of consecutive commits.  Rows have these names:
 *
 * - A "written" row was added by the range, and not removed by it again.  It is either surviving or
 * lost.
 *
 * - A "surviving" row is a written row that the head still has, perhaps in another file.  The
 * revert deletes it.
 *
 * - A "lost" row is a written row that another commit has updated or deleted, or may have.  It is a
 * conflict, and that commit is a "blocker".
 *
 * - A "skipped" row is a lost row whose conflict is resolved by leaving the table as it is.
 *
 * - A "removed" row is older than the range, which has deleted it or replaced it by a written row.
 * The revert restores it, so it is among the change's additions, and not its removals.
 *
 * - A "returned" row is a removed row that is back already.  It is a conflict too.
 */
#include "postgres.h"

#include "utils/memutils.h"

#include "pg/history/merge/erased_rows.h"
#include "pg/history/merge/fill_values.h"
#include "pg/history/merge/key_merge.h"
#include "pg/history/merge/revert_rows.h"
#include "pg/history/merge/row_groups.h"
#include "pg/history/merge/row_origin.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "table/lineage/commit_bounds.h"
#include "table/lineage/copied_rows.h"
#include "table/lineage/lineage.h"

/* The arguments and the result of revert_rows() */
typedef struct Reverter
{
	const RevertPath *path;
	const ChangePlan *first;	/* the files of the first selected commit */
	ConflictAction action;
	RowChange  *change;
	RowKey		key;			/* see find_key() */
	RevertedRows result;
} Reverter;

/* Returns a snapshot, or NULL if it has expired or the id is -1. */
static const LakeSnapshot *
find_snapshot(const LakeRelation *relation, int64 id)
{
	return id == -1 ? NULL :
		table_find_snapshot(lake_current_arena(), relation->table, relation->store, id);
}

/* Returns the version that the oldest run of selected commits has left. */
static const LakeSnapshot *
after_oldest_run(const Reverter *reverter)
{
	const RevertPath *path = reverter->path;
	int			last = path->range.first;

	while (last < path->range.last && path->commits[last + 1].is_selected)
		last++;
	return find_snapshot(reverter->change->relation, path->commits[last].info.id);
}

/* Has the commit at this index of the path updated or deleted any written rows? */
static bool
has_lost_rows(const RowOrigins *origins, int commit)
{
	return origins->lost[commit] != NULL && origins->lost[commit]->count > 0;
}

/*
 * Follows the rows of the selected commits to the head, and adds the commits that have changed some
 * of them to the blockers.  Unless "wanted" is NULL, only the rows with its keys are followed.
 */
static RowOrigins
trace_rows(Reverter *reverter, RowSet *wanted)
{
	RowChange  *change = reverter->change;
	RowOrigins	origins = row_origins_trace(change->source, &change->columns, reverter->path,
											reverter->first, &change->current, reverter->key,
											wanted);

	/*
	 * Raise an error if the range's result lists a file of the written rows
	 * twice.  The loaded files themselves are not needed.
	 */
	snapshot_files_load(&(SnapshotFiles) {change->relation, after_oldest_run(reverter)},
						origins.written);
	for (int i = 0; i < reverter->path->count; i++)
	{
		if (has_lost_rows(&origins, i))
			reverter->result.blockers = list_append_unique_int(reverter->result.blockers, i);
	}
	return origins;
}

/* ---- rows that no key identifies ---- */

/* Do the table and all files of a set have row ids? */
static bool
has_row_ids(const RowChange *change, const RowSet *set)
{
	return change->columns.has_lineage && row_set_has_ids(set);
}

/*
 * Do the row ids tell which of the old rows the range has updated?  They do not if an earlier
 * commit has left two of the rows with the same id.
 */
static bool
can_pair_by_id(const RowChange *change, const RevertPath *path, RowSet *old)
{
	const LakeField **row_id = &change->columns.fields[change->columns.count];
	RowGroups  *groups;
	int64		count;
	bool		is_unique = true;

	for (int i = path->range.first; i <= path->range.last; i++)
	{
		if (path->commits[i].is_selected && !snapshot_keeps_row_ids(&path->commits[i].info))
			return false;
	}

	/* Group the old rows by their ids. */
	groups = row_groups_begin(&old, 1, 1, row_id, 1);
	while (row_groups_next(groups, &count))
		is_unique &= count <= 1;
	return is_unique;
}

/*
 * Might the selected commits have updated rows?  They might if a run of them has added rows, while
 * it or an earlier run has removed some.  Only the operations in their summaries are examined.
 */
static bool
may_update_rows(const RevertPath *path)
{
	bool		run_adds = false;
	bool		any_removes = false;

	for (int i = path->range.first; i <= path->range.last; i++)
	{
		const PathCommit *commit = &path->commits[i];

		/* A compaction changes no rows, and does not end a run here. */
		if (snapshot_has_operation(&commit->info, "replace"))
			continue;
		if (!commit->is_selected)
		{
			run_adds = false;
			continue;
		}
		run_adds |= !snapshot_has_operation(&commit->info, "delete");
		any_removes |= !snapshot_has_operation(&commit->info, "append");
		if (run_adds && any_removes)
			return true;
	}
	return false;
}

/*
 * Takes the old versions of the skipped rows out of the rows to restore.  Returns false if such a
 * version may remain among them.  "key" relates the versions of a row.  It is the table's key, the
 * row id, or empty.
 *
 * Restoring the old version of a skipped row would duplicate it, or bring back a row that has been
 * erased since.
 */
static bool
withhold_old_versions(const Reverter *reverter, RowSet *skipped, RowKey key)
{
	RowChange  *change = reverter->change;
	RowSet	   *withheld;
	RowSet	   *paired;
	RowSet	   *replacing;

	if (key.count == 0)
		return !may_update_rows(reverter->path);
	withheld = row_set_semijoin(key, change->additions, skipped);
	row_set_move(change->additions, withheld, NULL);

	/*
	 * A key that several rows share does not tell which is which, so all of
	 * them stay.
	 */
	row_set_move(change->removals, row_set_semijoin(key, change->removals, withheld), NULL);

	/*
	 * The table's key finds all old versions, and without updates there are
	 * none to find.
	 */
	if (reverter->key.count > 0 || !may_update_rows(reverter->path))
		return true;

	/*
	 * A row id can miss some, since a row that was deleted and inserted again
	 * has another one.  It is enough that each skipped row has an old
	 * version, or that each remaining old version replaces a row.
	 */
	paired = row_set_semijoin(key, skipped, withheld);
	if (paired->count == skipped->count)
		return true;
	replacing = row_set_semijoin(key, change->additions, change->removals);
	return replacing->count == change->additions->count;
}

/* Might the commit of the snapshot at an index add rows in its other snapshots, like a reload? */
static bool
may_add_rows_nearby(CommitFinder *finder, const RevertPath *path, int index)
{
	const PathCommit *commits = path->commits;

	for (int step = -1; step <= 1 && !snapshot_is_own(&commits[index].info); step += 2)
	{
		for (int i = index + step; i >= 0 && i < path->count; i += step)
		{
			int			child = Max(i, i - step);

			if (commit_bond(finder, commits[child - 1].info.id,
							commits[child].info.id) == BOND_NONE)
				break;
			if (!snapshot_has_operation(&commits[i].info, "delete"))
				return true;
		}
	}
	return false;
}

/*
 * Can RESOLVE_OVERWRITE restore the old rows without a key?  The versions that later commits have
 * written cannot be found and removed, so those commits must only have deleted rows.
 */
static bool
may_overwrite(const Reverter *reverter, const RowOrigins *origins)
{
	const LakeRelation *relation = reverter->change->relation;
	CommitFinder finder = commit_finder(lake_current_arena(), relation->table, relation->store);

	/* There can be many blockers. */
	finder.is_quick = true;
	foreach_int(i, reverter->result.blockers)
	{
		if (has_lost_rows(origins, i) &&
			(origins->may_have_updated[i] || may_add_rows_nearby(&finder, reverter->path, i)))
			return false;
	}
	return true;
}

/*
 * Completes the conflicts, for lake.conflicts(), with two more versions of each lost row: the
 * current one, which a later commit has written, and the incoming one, which is a removed row.
 */
static void
find_versions(const Reverter *reverter, RowConflicts *conflicts)
{
	const RowChange *change = reverter->change;
	RowSet	   *gained = row_set_create(change->source);

	row_set_add_difference(NULL, gained, after_oldest_run(reverter), change->relation->snapshot,
						   NULL);
	row_set_move(gained, change->removals, NULL);
	row_set_add(conflicts->current, row_set_semijoin(conflicts->key, gained, conflicts->base));
	conflicts->incoming = row_set_semijoin(conflicts->key, change->additions, conflicts->base);
}

/*
 * Returns a field whose values the revert would lose, or NULL.  That is a field which ADD COLUMN
 * has filled with a value for each row, such as an id.  An old version that lacks it would get
 * another value than the row that it replaces.
 */
static const LakeField *
find_lost_field(const Reverter *reverter)
{
	const RowChange *change = reverter->change;

	if (change->removals->count == 0 || change->additions->count == 0 ||
		!may_update_rows(reverter->path))
		return NULL;
	return computed_columns_find_newer(change->computed, change->computed->filled,
									   reverter->result.oldest_id);
}

/*
 * Records the returned rows as conflicts, and takes them out of the rows to restore.  Another
 * engine may have brought their file back, or undeleted them.
 */
static void
record_returned_rows(Reverter *reverter)
{
	RowChange  *change = reverter->change;
	RevertedRows *result = &reverter->result;
	RowSet	   *returned = row_set_live(change->additions, &change->current);

	row_set_move(change->additions, returned, NULL);
	result->conflicts.current = returned;
	result->returned = returned->count;
}

/* Records the lost rows in conflicts.base, as the versions that the revert expected to find. */
static void
record_lost_rows(Reverter *reverter, const RowOrigins *origins)
{
	RevertedRows *result = &reverter->result;

	for (int i = 0; i < reverter->path->count; i++)
	{
		if (!has_lost_rows(origins, i))
			continue;
		row_set_add(result->conflicts.base, origins->lost[i]);
		if ((reverter->action == RESOLVE_SKIP || reverter->action == RESOLVE_ERROR) &&
			origins->may_have_copied[i])
			result->may_skip_copies = true;
	}
}

/*
 * Applies the action to the lost rows in conflicts.base.  RESOLVE_OVERWRITE restores their old
 * versions, and every other action skips them.  Sets may_duplicate if the table could then have two
 * versions of a row.
 */
static void
resolve_lost_rows(Reverter *reverter, const RowOrigins *origins)
{
	RowChange  *change = reverter->change;
	RevertedRows *result = &reverter->result;
	RowConflicts *conflicts = &result->conflicts;
	bool		all_have_ids = has_row_ids(change, conflicts->base) &&
		has_row_ids(change, change->additions);

	/* Without a key, row ids may relate the versions of a row. */
	if (conflicts->key.count == 0 && all_have_ids &&
		can_pair_by_id(change, reverter->path, change->additions))
		conflicts->key = row_change_id_key(change);

	if (reverter->action == RESOLVE_OVERWRITE)
	{
		result->may_duplicate = !may_overwrite(reverter, origins);

		/* Reverting the later DELETE would bring these ids back again. */
		change->keeps_ids = false;
		return;
	}

	if (reverter->action == RESOLVE_ERROR && conflicts->key.count > 0)
		find_versions(reverter, conflicts);
	if (change->additions->count > 0)
		result->may_duplicate = !withhold_old_versions(reverter, conflicts->base, conflicts->key);
}

/*
 * Builds the change from traced rows: it deletes the surviving rows, and restores the removed ones.
 * The change takes over those two sets of "origins".
 *
 * Records the lost and the returned rows as conflicts, and applies the action to them.  If that is
 * not safe, sets a reason for refusal in the result, which the caller must check.
 */
static void
revert_traced(Reverter *reverter, const RowOrigins *origins)
{
	RowChange  *change = reverter->change;
	RevertedRows *result = &reverter->result;
	int64		lost_count = origins->written->count - origins->surviving->count;

	change->removals = origins->surviving;
	change->additions = origins->removed;
	record_returned_rows(reverter);
	record_lost_rows(reverter, origins);
	result->conflicts.count = lost_count + result->returned;

	/*
	 * Delete rows that equal lost ones, which then leave conflicts.base.  Do
	 * not after a rollback past the range, because the equal rows that it has
	 * brought back are older than the range.
	 */
	if (reverter->action == RESOLVE_MATCH && !reverter->path->is_undone)
		result->matched = row_change_match(change, after_oldest_run(reverter), origins->written,
										   result->conflicts.base);

	/*
	 * Keep row ids only if no row was chosen by value, which may leave
	 * another one with a restored row's id.
	 */
	change->keeps_ids &= has_row_ids(change, change->additions) && !origins->is_ambiguous &&
		result->matched == 0;

	result->may_restore_twice = reverter->path->was_reverted && change->additions->count > 0;
	result->lost_field = find_lost_field(reverter);
	if (result->conflicts.base->count > 0)
		resolve_lost_rows(reverter, origins);
}

/* ---- rows with a key ---- */

/* A KeyMerge, with the state of its callback is_written() */
typedef struct KeyedRevert
{
	KeyMerge	merge;			/* must be first */
	Reverter   *reverter;
	const RowSet *surviving;	/* the rows that is_written() accepts */
	bool		is_traced;		/* if not, that set may be incomplete */
} KeyedRevert;

/*
 * Is a commit selected, and not the one in which ADD COLUMN has filled a column?  That one copies
 * all rows without being a compaction.  A step must not span it, or it would take the new values
 * for changes to undo.  The same goes for the commit that fills the column again after a rollback,
 * unless that is the rollback itself, as in a linear history.
 */
static bool
is_in_step(const PathCommit *commit)
{
	const SnapshotInfo *info = &commit->info;

	if (!commit->is_selected ||
		(snapshot_summary_value(info, SUMMARY_REFILLED) != NULL && !commit->may_readd))
		return false;
	return snapshot_has_operation(info, "replace") ||
		!strings_equal(snapshot_summary_value(info, SUMMARY_COPIED_RECORDS), "all");
}

/*
 * Returns how many fields merge_step_create() must compare to find the rows that the commits from
 * "first" to "last" have only copied.  That is 0 for a single commit that is known to copy none.
 */
static int
count_compared_fields(const Reverter *reverter, int first, int last)
{
	const RowChange *change = reverter->change;
	const SnapshotInfo *info = &reverter->path->commits[first].info;

	if (first == last && strings_equal(snapshot_summary_value(info, SUMMARY_COPIED_RECORDS), "0"))
		return 0;

	/* The row id follows the columns. */
	return change->columns.count + (change->keeps_ids ? 1 : 0);
}

/*
 * Returns the step that undoes the consecutive commits from the index "first" on, and sets *last to
 * the index of the last one.  If the version before the first has expired, the step has only that
 * commit.
 */
static MergeStep *
make_step(const Reverter *reverter, int first, int *last)
{
	const RevertPath *path = reverter->path;
	RowChange  *change = reverter->change;
	const LakeRelation *relation = change->relation;
	const LakeSnapshot *before = find_snapshot(relation, path->commits[first].base_id);
	bool		knows_before = before != NULL || path->starts_empty;
	const LakeSnapshot *after;
	const ChangePlan *plan;
	MergeStep	forward;
	MergeStep  *step;

	Assert(path->range.first <= first && first <= path->range.last);
	*last = first;
	while (knows_before && *last < path->range.last && is_in_step(&path->commits[*last + 1]))
		*last += 1;
	after = find_snapshot(relation, path->commits[*last].info.id);

	/* The caller has already planned the first selected commit. */
	if (*last == path->range.first)
		plan = reverter->first;
	else
		plan = table_plan_changes(lake_current_arena(), relation->table, relation->store, before,
								  after, NULL);
	change->keeps_ids &= merge_plan_has_ids(change, plan);
	step = merge_step_create(change, before, plan, count_compared_fields(reverter, first, *last));

	/* A revert leads from the later version to the earlier one. */
	forward = *step;
	step->base = after;
	step->old = forward.new;
	step->new = forward.old;
	return step;
}

/* Returns the MergeSteps that undo the selected commits, newest first. */
static List *
make_steps(const Reverter *reverter)
{
	const RevertPath *path = reverter->path;
	List	   *steps = NIL;
	int			first = path->range.first;

	while (first <= path->range.last)
	{
		int			last = first;

		if (is_in_step(&path->commits[first]))
			steps = lcons(make_step(reverter, first, &last), steps);
		first = last + 1;
	}
	return steps;
}

/* Returns the rows that the steps delete, and do not merely update. */
static RowSet *
find_deleted(const KeyMerge *merge)
{
	RowSet	   *all = row_set_create(merge->change->source);

	foreach_ptr(const MergeStep, step, merge->steps)
	{
		RowSet	   *deleted = row_set_copy(step->old);

		row_set_cancel(deleted, row_set_copy(step->new), merge->key.fields, merge->key.count, NULL);
		row_set_add(all, deleted);
	}
	return all;
}

/*
 * Adds each lost row to MergeStep.touched of the newest step that is older than the row's blocker.
 *
 * The steps are ordered newest first, and the base of each is the last of its commits.  So one walk
 * from the head backward meets the bases in order, and each step gets the rows of the commits that
 * the walk passes on the way to its base.
 */
static void
assign_lost_rows(const RevertPath *path, const RowOrigins *origins, List *steps)
{
	int			commit = path->count - 1;

	foreach_ptr(const MergeStep, step, steps)
	{
		while (path->commits[commit].info.id != step->base->id)
		{
			Assert(commit > 0);
			if (origins->lost[commit] != NULL)
				row_set_add(step->touched, origins->lost[commit]);
			commit--;
		}
	}
}

/*
 * Follows the written rows that have the keys of "deleted", or all of them for NULL.  Stores the
 * surviving rows for is_written(), gives the lost ones to the steps, and returns the removed ones.
 */
static const RowSet *
trace_deleted(KeyedRevert *revert, RowSet *deleted)
{
	RowOrigins	origins = trace_rows(revert->reverter, deleted);

	revert->surviving = origins.surviving;
	revert->is_traced = true;
	assign_lost_rows(revert->reverter->path, &origins, revert->merge.steps);
	return origins.removed;
}

/*
 * Implements KeyMerge.is_written.  Traces the rows only when it first meets one that is not at its
 * original position.  The revert of an UPDATE never calls it, and so reads no later commit.
 */
static bool
is_written(KeyMerge *merge, const FileRows *rows, uint64 position)
{
	KeyedRevert *revert = (KeyedRevert *) merge;

	if (!revert->is_traced && !row_set_has_row(revert->surviving, rows, position))
		(void) trace_deleted(revert, find_deleted(merge));
	return row_set_has_row(revert->surviving, rows, position);
}

/*
 * Finds the surviving rows that is_written() starts from.  Returns true if deleting them is the
 * whole revert, because there is nothing to restore and no later commit has changed one.
 */
static bool
prepare_deletions(KeyedRevert *revert)
{
	RowChange  *change = revert->merge.change;
	const MergeStep *newest = linitial(revert->merge.steps);
	bool		restores = false;

	foreach_ptr(const MergeStep, step, revert->merge.steps)
		restores |= step->new->count > 0;
	if (!restores)
	{
		const RowSet *removed = trace_deleted(revert, NULL);

		return removed->count == 0 && revert->reverter->result.blockers == NIL;
	}

	/* Start from the newest step's rows that are still at their positions. */
	revert->surviving = row_set_live(newest->old, &change->current);

	/* In these cases, the merge needs MergeStep.touched from the start. */
	if (list_length(revert->merge.steps) > 1 ||
		row_origins_may_be_readded(revert->reverter->path, newest->old, &change->current))
	{
		RowSet	   *deleted = find_deleted(&revert->merge);

		if (deleted->count > 0)
			(void) trace_deleted(revert, deleted);
	}
	return false;
}

/*
 * Reverts the rows whose keys key_merge() has left out, because they are null or repeated.  They
 * are traced like rows without a key, and the result is added to the change.
 */
static void
revert_ambiguous(Reverter *reverter, RowSet *keys)
{
	RowChange  *change = reverter->change;
	const RowSet *keyed_removals = change->removals;
	const RowSet *keyed_additions = change->additions;
	RowOrigins	origins = trace_rows(reverter, keys);

	/* These sets can also have rows with other keys, which have been merged. */
	origins.written = row_set_semijoin(reverter->key, origins.written, keys);
	origins.removed = row_set_semijoin(reverter->key, origins.removed, keys);
	for (int i = 0; i < reverter->path->count; i++)
	{
		if (origins.lost[i] != NULL)
			origins.lost[i] = row_set_semijoin(reverter->key, origins.lost[i], keys);
	}

	/* This replaces both sets of the change, so add the earlier ones again. */
	revert_traced(reverter, &origins);
	row_set_add(change->removals, keyed_removals);
	row_set_add(change->additions, keyed_additions);
}

/* Builds the change for a table with a key, by merging the inverse steps, newest first. */
static void
revert_by_key(Reverter *reverter)
{
	KeyedRevert revert = {
		.merge = {
			.change = reverter->change,
			.key = reverter->key,
			.action = reverter->action,
			.is_written = is_written
		},
		.reverter = reverter
	};
	KeyMerge   *merge = &revert.merge;

	merge->steps = make_steps(reverter);
	if (merge->steps == NIL)
		return;
	erased_rows_resolve(merge, reverter->path, &reverter->result.conflicts);
	if (prepare_deletions(&revert))
	{
		row_set_add(reverter->change->removals, revert.surviving);
		return;
	}
	key_merge(merge);
	if (merge->ambiguous->count > 0)
		revert_ambiguous(reverter, merge->ambiguous);
	row_conflicts_add(&reverter->result.conflicts, &merge->conflicts);
	reverter->result.matched += merge->matched;
	reverter->result.occupied = merge->occupied;
	reverter->result.anticipated = merge->anticipated;
}

/*
 * Returns the table's key, or no key if one of its fields is newer than the snapshot oldest_id and
 * has no initial default.  The older rows would all be null in that field.
 */
static RowKey
find_key(const RowChange *change, int64 oldest_id)
{
	const LakeSchema *oldest = relation_snapshot_schema(change->relation, oldest_id);
	RowKey		key = row_change_key(change);

	for (int i = 0; i < key.count; i++)
	{
		if (key.fields[i]->initial_default == NULL &&
			lake_schema_find_id(oldest, key.fields[i]->id) == NULL)
			return (RowKey) {0};
	}
	return key;
}

/*
 * Returns the id of the oldest version that rows can come from.  That is the one before the range
 * or, if there is none any more, the result of its first commit.
 */
static int64
find_oldest_id(const LakeRelation *relation, const RevertPath *path)
{
	const PathCommit *first = &path->commits[path->range.first];

	return find_snapshot(relation, first->base_id) != NULL ? first->base_id : first->info.id;
}

/* ---- interface ---- */

RevertedRows
revert_rows(const LakeRelation *relation, const RevertPath *path, const ChangePlan *first,
			ConflictAction action)
{
	int64		oldest_id = find_oldest_id(relation, path);
	const LakeTable *table = relation->table;
	WriteOptions write = *table->format->write_options(lake_current_arena(), table);
	LakeRelation *filled = palloc(sizeof *filled);
	Reverter	reverter = {.path = path, .first = first, .action = action};

	Assert(0 <= path->range.first && path->range.first <= path->range.last &&
		   path->range.last < path->count);

	/* Read old rows with values for the columns that have been added since. */
	write.schema = fill_values_apply(relation, write.schema, oldest_id, oldest_id);
	*filled = *relation;
	filled->schema = write.schema;

	reverter.change = row_change_create(filled, &write);
	reverter.change->keeps_ids = write.row_lineage;
	reverter.result.change = reverter.change;
	reverter.result.conflicts = row_change_no_conflicts(reverter.change);
	reverter.result.oldest_id = oldest_id;
	reverter.key = find_key(reverter.change, oldest_id);
	reverter.result.conflicts.key = reverter.key;

	if (reverter.key.count > 0)
		revert_by_key(&reverter);
	else
	{
		RowOrigins	origins = trace_rows(&reverter, NULL);

		revert_traced(&reverter, &origins);
	}
	return reverter.result;
}

void
revert_to_snapshot(PendingTable *table, const LakeSnapshot *target)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "lake rollback",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	RowChange  *revert = row_change_create(table->relation, table->write);
	const LakeField **compared;
	int			count = 0;

	row_set_add_difference(revert->additions, revert->removals, target,
						   table->relation->snapshot, NULL);

	/*
	 * Leave the rows that were only copied in place, or incremental readers
	 * would see them again.
	 */
	compared = palloc(revert->columns.count * sizeof *compared);
	for (int i = 0; i < revert->columns.count; i++)
	{
		if (!revert->columns.fields[i]->is_generated)
			compared[count++] = revert->columns.fields[i];
	}
	row_set_cancel(revert->additions, revert->removals, compared, count, NULL);
	if (revert->removals->count + revert->additions->count > 0)
		row_change_apply(revert, table, PENDING_DELETE, false);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
}
