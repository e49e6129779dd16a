/*
 * Choosing the rows that undo some commits.
 *
 * With a key, a revert is a three-way merge (key_merge.c), whose base is the version after the
 * commits, and whose incoming side is the one before.  Rows are followed through later commits
 * (row_origin.c) only to prove that they may be deleted, or if no key identifies them.
 */
#include "postgres.h"

#include "utils/memutils.h"

#include "pg/history/merge/fill_values.h"
#include "pg/history/merge/key_merge.h"
#include "pg/history/merge/revert_rows.h"
#include "pg/history/merge/row_groups.h"
#include "pg/history/merge/row_origin.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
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

/* Returns the version after the oldest run of selected commits. */
static const LakeSnapshot *
oldest_base(const Reverter *reverter)
{
	const RevertPath *path = reverter->path;
	int			last = path->range.first;

	while (last < path->range.last && path->commits[last + 1].is_selected)
		last++;
	return find_snapshot(reverter->change->relation, path->commits[last].info.id);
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

	/* This only checks that the range's result lists none of its files twice. */
	snapshot_files_load(&(SnapshotFiles) {change->relation, oldest_base(reverter)},
						origins.written);
	for (int i = 0; i < reverter->path->count; i++)
	{
		if (origins.lost[i] != NULL && origins.lost[i]->count > 0)
			reverter->result.blockers = list_append_unique_int(reverter->result.blockers, i);
	}
	return origins;
}

/* ---- rows that no key identifies ---- */

/* Do the table and all files of a set have row ids? */
static bool
has_row_ids(const RowChange *revert, const RowSet *set)
{
	return revert->columns.has_lineage && row_set_has_ids(set);
}

/*
 * Do the row ids tell which of the old rows the range has updated?  They do not if an earlier
 * commit has left two of the rows with the same id.
 */
static bool
can_pair_by_id(const RowChange *revert, const RevertPath *path, RowSet *old)
{
	const RowColumns *columns = &revert->columns;
	RowGroups  *groups;
	int64		count;
	bool		is_unique = true;

	for (int i = path->range.first; i <= path->range.last; i++)
	{
		if (path->commits[i].is_selected && !snapshot_keeps_row_ids(&path->commits[i].info))
			return false;
	}
	groups = row_groups_begin(&old, 1, 1, &columns->fields[columns->count], 1);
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
	bool		adds = false;
	bool		removes = false;

	for (int i = path->range.first; i <= path->range.last && !(adds && removes); i++)
	{
		const PathCommit *commit = &path->commits[i];

		if (snapshot_has_operation(&commit->info, "replace"))
			continue;
		adds = commit->is_selected && (adds || !snapshot_has_operation(&commit->info, "delete"));
		removes |= commit->is_selected && !snapshot_has_operation(&commit->info, "append");
	}
	return adds && removes;
}

/*
 * Takes the old versions of the skipped rows out of the rows to restore.  Returns false if such a
 * version may remain among them, as it can without a key.
 *
 * Restoring the old version of a skipped row would duplicate it, or bring back a row that has been
 * erased since.
 */
static bool
withhold_old_versions(const Reverter *reverter, RowSet *skipped, RowKey key)
{
	RowChange  *change = reverter->change;
	RowSet	   *withheld;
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
	 * A real key finds all old versions.  A row id does not, since a row that
	 * was deleted and inserted again has another one.  It is enough that each
	 * skipped row has an old version, or that each remaining old version
	 * replaces a row.
	 */
	if (reverter->key.count > 0 || !may_update_rows(reverter->path))
		return true;
	if (row_set_semijoin(key, skipped, withheld)->count == skipped->count)
		return true;
	replacing = row_set_semijoin(key, change->additions, change->removals);
	return replacing->count == change->additions->count;
}

/*
 * Can RESOLVE_OVERWRITE restore the old rows without a key?  The versions that later commits have
 * written cannot be found and removed, so those commits must only have deleted rows.
 */
static bool
may_overwrite(const Reverter *reverter, const RowOrigins *origins)
{
	foreach_int(i, reverter->result.blockers)
	{
		if (origins->lost[i] != NULL && origins->lost[i]->count > 0 && origins->may_have_updated[i])
			return false;
	}
	return true;
}

/* Completes the conflicts with the current and the incoming versions of the changed rows. */
static void
find_versions(const Reverter *reverter, RowConflicts *conflicts)
{
	const RowChange *change = reverter->change;
	RowSet	   *gained = row_set_create(change->source);

	row_set_add_difference(NULL, gained, oldest_base(reverter), change->relation->snapshot, NULL);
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
 * Builds the change from traced rows: it removes the written rows that survive, and restores the
 * removed ones.  A written row that later commits have changed is a conflict, and so is a removed
 * row that is back already.
 *
 * Applies the action to those conflicts.  If that is not safe, sets a reason for refusal in the
 * result, which the caller must check.
 */
static void
revert_traced(Reverter *reverter, const RowOrigins *origins)
{
	RowChange  *change = reverter->change;
	RevertedRows *result = &reverter->result;
	RowConflicts *conflicts = &result->conflicts;
	RowSet	   *lost = conflicts->base;
	bool		all_have_ids;

	change->removals = origins->surviving;
	change->additions = origins->removed;

	/*
	 * Do not restore rows that are there already.  Another engine may have
	 * brought their file back, or undeleted them.
	 */
	conflicts->current = row_set_live(change->additions, &change->current);
	row_set_move(change->additions, conflicts->current, NULL);
	result->returned = conflicts->current->count;
	conflicts->count = origins->written->count - origins->surviving->count + result->returned;
	for (int i = 0; i < reverter->path->count; i++)
	{
		if (origins->lost[i] == NULL || origins->lost[i]->count == 0)
			continue;
		row_set_add(lost, origins->lost[i]);
		result->may_skip_copies |= reverter->action == RESOLVE_SKIP && origins->may_have_copied[i];
	}

	/*
	 * Look for rows that equal the lost ones, but not after a rollback past
	 * the range.  The equal rows that it has brought back are older than the
	 * range.
	 */
	if (reverter->action == RESOLVE_MATCH && !reverter->path->is_undone)
		result->matched = row_change_match(change, oldest_base(reverter), origins->written, lost);

	/*
	 * Keep row ids only if no row was chosen by value, which may leave
	 * another one with a restored row's id.
	 */
	change->keeps_ids &= has_row_ids(change, change->additions) && !origins->is_ambiguous &&
		result->matched == 0;
	result->may_restore_twice = reverter->path->was_reverted && change->additions->count > 0;
	result->lost_field = find_lost_field(reverter);
	if (lost->count == 0)
		return;

	/* Without a key, row ids may relate the versions of a row. */
	all_have_ids = has_row_ids(change, lost) && has_row_ids(change, change->additions);
	if (conflicts->key.count == 0 && all_have_ids &&
		can_pair_by_id(change, reverter->path, change->additions))
		conflicts->key = row_change_id_key(change);
	if (reverter->action == RESOLVE_ERROR && conflicts->key.count > 0)
		find_versions(reverter, conflicts);
	if (reverter->action == RESOLVE_OVERWRITE)
	{
		result->may_duplicate = !may_overwrite(reverter, origins);

		/* Reverting the later DELETE would bring these ids back again. */
		change->keeps_ids = false;
	}
	else if (change->additions->count > 0)
		result->may_duplicate = !withhold_old_versions(reverter, lost, conflicts->key);
}

/* ---- rows with a key ---- */

/* A KeyMerge, with the state of its callback is_written() */
typedef struct KeyedRevert
{
	KeyMerge	merge;
	Reverter   *reverter;
	const RowSet *written;		/* see KeyMerge.is_written */
	bool		is_traced;		/* if not, that set may be incomplete */
} KeyedRevert;

/*
 * Is a commit selected, and not the one in which ADD COLUMN has filled a column?  That one copies
 * all rows without being a compaction.  A step must not span it, or it would take the new values
 * for changes to undo.
 */
static bool
is_in_step(const PathCommit *commit)
{
	return commit->is_selected &&
		(snapshot_has_operation(&commit->info, "replace") ||
		 !strings_equal(snapshot_summary_value(&commit->info, SUMMARY_COPIED_RECORDS), "all"));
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
	bool		is_known = before != NULL || path->starts_empty;
	const LakeSnapshot *after;
	const ChangePlan *plan;
	bool		may_copy;
	MergeStep	forward;
	MergeStep  *step;

	Assert(path->range.first <= first && first <= path->range.last);
	*last = first;
	while (is_known && *last < path->range.last && is_in_step(&path->commits[*last + 1]))
		*last += 1;
	after = find_snapshot(relation, path->commits[*last].info.id);
	plan = *last == path->range.first ? reverter->first :
		table_plan_changes(lake_current_arena(), relation->table, relation->store, before, after,
						   NULL);
	change->keeps_ids &= merge_plan_has_ids(change, plan);
	may_copy = first < *last ||
		!strings_equal(snapshot_summary_value(&path->commits[first].info, SUMMARY_COPIED_RECORDS),
					   "0");
	step = merge_step_create(change, before, plan,
							 may_copy ? change->columns.count + change->keeps_ids : 0);

	/* A revert leads from the later version to the earlier one. */
	forward = *step;
	step->base = after;
	step->old = forward.new;
	step->new = forward.old;
	return step;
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
 * Follows the written rows that have the keys of "deleted", or all of them for NULL.  Stores the
 * survivors for is_written(), and adds the others to MergeStep.touched.  Returns the older rows
 * that the selected commits have removed.
 */
static const RowSet *
trace_deleted(KeyedRevert *revert, RowSet *deleted)
{
	const RevertPath *path = revert->reverter->path;
	RowOrigins	origins = trace_rows(revert->reverter, deleted);
	int			later = path->count - 1;

	revert->written = origins.surviving;
	revert->is_traced = true;
	foreach_ptr(const MergeStep, step, revert->merge.steps)
	{
		for (; path->commits[later].info.id != step->base->id; later--)
		{
			Assert(later > 0);
			if (origins.lost[later] != NULL)
				row_set_add(step->touched, origins.lost[later]);
		}
	}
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

	if (!revert->is_traced && !row_set_has_row(revert->written, rows, position))
		(void) trace_deleted(revert, find_deleted(merge));
	return row_set_has_row(revert->written, rows, position);
}

/*
 * Finds the written rows that is_written() starts from.  Returns true if removing them is the whole
 * revert, because there is nothing to restore and no later commit has changed one.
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
		return trace_deleted(revert, NULL)->count == 0 && revert->reverter->result.blockers == NIL;
	revert->written = row_set_live(newest->old, &change->current);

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
	const RowSet *removals = change->removals;
	const RowSet *additions = change->additions;
	RowOrigins	origins = trace_rows(reverter, keys);

	origins.written = row_set_semijoin(reverter->key, origins.written, keys);
	origins.removed = row_set_semijoin(reverter->key, origins.removed, keys);
	for (int i = 0; i < reverter->path->count; i++)
	{
		if (origins.lost[i] != NULL)
			origins.lost[i] = row_set_semijoin(reverter->key, origins.lost[i], keys);
	}
	revert_traced(reverter, &origins);
	row_set_add(change->removals, removals);
	row_set_add(change->additions, additions);
}

/* Builds the change for a table with a key, by merging the inverse steps, newest first. */
static void
revert_by_key(Reverter *reverter)
{
	const RevertPath *path = reverter->path;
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

	for (int i = path->range.first; i <= path->range.last; i++)
	{
		if (is_in_step(&path->commits[i]))
			merge->steps = lcons(make_step(reverter, i, &i), merge->steps);
	}
	if (merge->steps == NIL)
		return;
	if (prepare_deletions(&revert))
	{
		row_set_add(reverter->change->removals, revert.written);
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

/* ---- interface ---- */

RevertedRows
revert_rows(const LakeRelation *relation, const RevertPath *path, const ChangePlan *first,
			ConflictAction action)
{
	const PathCommit *oldest = &path->commits[path->range.first];
	int64		oldest_id = find_snapshot(relation, oldest->base_id) != NULL ? oldest->base_id :
		oldest->info.id;
	const LakeTable *table = relation->table;
	WriteOptions write = *table->format->write_options(lake_current_arena(), table);
	LakeRelation *filled = palloc(sizeof *filled);
	Reverter	reverter = {path, first, action};

	Assert(0 <= path->range.first && path->range.first <= path->range.last &&
		   path->range.last < path->count);
	*filled = *relation;
	filled->schema = write.schema = fill_values_apply(relation, write.schema, oldest_id, oldest_id);
	reverter.change = row_change_create(filled, &write);
	reverter.change->keeps_ids = write.row_lineage;
	reverter.result = (RevertedRows) {reverter.change, row_change_no_conflicts(reverter.change)};
	reverter.result.oldest_id = oldest_id;
	reverter.key = reverter.result.conflicts.key = find_key(reverter.change, oldest_id);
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
