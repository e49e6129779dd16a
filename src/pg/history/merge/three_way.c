/*
 * A three-way merge of rows, for cherry-picks and merges.
 *
 * key_merge.c handles the rows that a key identifies.  This file merges the others as a whole.
 *
 * The source has removed some rows of the base, the old rows, and added new ones.  A change
 * applies if the current row equals the base row, is skipped if it equals the incoming row, and
 * is a conflict otherwise.  Only the three snapshots are compared, so it does not matter which
 * engines or compactions have led to them.
 *
 * The cost follows the changes, not the table:
 *
 * 1. An old row that is still at its position is unchanged, and is not read.  We call the others
 * lost, although a compaction may only have moved them.
 *
 * 2. Any other current row with the key of a changed row is one that the base lacks.  So only
 * the rows that the current version has gained are searched.
 */
#include "postgres.h"

#include "data/conflict/recorded_reads.h"
#include "pg/history/merge/key_merge.h"
#include "pg/history/merge/row_groups.h"
#include "pg/history/merge/three_way.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

/* One attempt at a merge */
typedef struct Merger
{
	ThreeWayMerge result;
	RowChange  *change;
	int			value_count;	/* fields to compare; may include _row_id */
	RowSet	   *old;
	RowSet	   *lost;			/* old rows that have not been found yet */
} Merger;

/* Removes pairs of equal rows from two sets.  target, unless NULL, gets those of "other". */
static void
cancel_equal(const Merger *merger, RowSet *set, RowSet *other, RowSet *target)
{
	row_set_cancel(set, other, merger->change->columns.fields, merger->value_count, target);
}

/* Returns the rows of "set" that have the key of a row of "other". */
static RowSet *
with_keys_of(const Merger *merger, RowSet *set, RowSet *other)
{
	return row_set_semijoin(merger->result.conflicts.key, set, other);
}

/* ---- the source's changes ---- */

/*
 * Starts a merge of a list of MergeSteps.  Their new rows become the additions, and their old rows
 * become removals if they are still in place, and are lost otherwise.  A row that one step adds and
 * a later one removes is neither.  uses_ids says whether equal rows must have the same row id.
 */
static Merger
begin_merge(RowChange *change, List *steps, bool uses_ids)
{
	const LakeSnapshot *base = ((const MergeStep *) llast(steps))->base;
	Merger		merger = {
		.result = {
			.change = change,
			.base = base,
			.conflicts = row_change_no_conflicts(change),
			.settled = row_set_create(change->source)
		},
		.change = change,
		.value_count = change->columns.count + uses_ids,
		.old = row_set_create(change->source)
	};

	change->additions = row_set_create(change->incoming);
	foreach_ptr(const MergeStep, step, steps)
	{
		RowSet	   *transient = row_set_create(change->source);

		row_set_move(change->additions, step->old, transient);
		row_set_add(change->additions, step->new);
		row_set_add(merger.old, step->old);
		row_set_move(merger.old, transient, NULL);
	}
	change->removals = row_set_live(merger.old, &change->current);
	merger.lost = row_set_copy(merger.old);
	row_set_move(merger.lost, change->removals, NULL);
	return merger;
}

/*
 * Drops the pairs of a lost row and an equal new row, since an update that changed no value must
 * not conflict.  Rows that have been found can simply be replaced, which saves reading them
 * again.  Returns true if there was such a pair.
 */
static bool
ignore_idle_updates(Merger *merger)
{
	RowSet	   *unchanged = row_set_create(merger->change->source);

	cancel_equal(merger, merger->change->additions, merger->lost, unchanged);
	row_set_move(merger->old, unchanged, NULL);
	return unchanged->count > 0;
}

/* ---- rows with an id, or with a key that is not unique ---- */

/*
 * Finds the lost rows that have only moved.  Returns the other current rows that have the key of
 * a changed row, or NULL if the key is the row id and some file lacks it.
 */
static RowSet *
find_current_rows(Merger *merger)
{
	RowChange  *change = merger->change;
	RowKey		key = merger->result.conflicts.key;
	const LakeSnapshot *head = change->relation->snapshot;
	RowSet	   *changed = row_set_union(merger->lost, change->additions);
	RowSet	   *gained = row_set_create(change->source);
	RowSet	   *others = row_set_create(change->source);
	const Predicate *filter;
	RowSet	   *current;

	if (changed->count == 0)
		return gained;
	filter = row_key_filter(key, changed);
	row_set_add_difference(NULL, gained, merger->result.base, head, filter);
	if (key.fields[0]->id == LAKE_FIELD_ROW_ID && !row_set_has_ids(gained))
		return NULL;
	current = with_keys_of(merger, gained, changed);
	cancel_equal(merger, merger->lost, current, change->removals);
	if (ignore_idle_updates(merger))
		current = with_keys_of(merger, current, row_set_union(merger->lost, change->additions));
	if (current->count == 0)
		return current;

	/*
	 * Leave out the copies of base rows that the source has not changed.  If
	 * another engine has repeated a key, "overwrite" must spare those.
	 */
	row_set_add_difference(others, NULL, merger->result.base, head, filter);
	row_set_move(others, merger->old, NULL);
	cancel_equal(merger, current, with_keys_of(merger, others, current), NULL);
	return current;
}

/*
 * Compares the rows that both sides have changed.  An incoming row that equals a current one is
 * present already, and leaves the additions.  Each key that still has a current or an incoming row
 * is a conflict.
 */
static void
find_conflicts(Merger *merger, RowSet *current)
{
	RowConflicts *conflicts = &merger->result.conflicts;
	RowSet	   *additions = merger->change->additions;
	RowSet	   *incoming = with_keys_of(merger, additions, row_set_union(merger->lost, current));
	RowSet	   *present = row_set_create(additions->source);
	RowSet	   *sets[] = {current, incoming, merger->lost};
	RowGroups  *groups;
	int64		counts[lengthof(sets)];

	cancel_equal(merger, current, incoming, present);
	row_set_move(additions, present, NULL);
	merger->result.present = present->count;
	if (current->count + incoming->count == 0)
		return;
	groups = row_groups_begin(sets, lengthof(sets), 2, conflicts->key.fields, conflicts->key.count);
	while (row_groups_next(groups, counts))
	{
		/* Both sides have deleted the row, or changed it in the same way. */
		if (counts[0] + counts[1] == 0)
			continue;
		row_groups_take(groups, 0, counts[0], conflicts->current, NULL);
		row_groups_take(groups, 1, counts[1], conflicts->incoming, NULL);
		row_groups_take(groups, 2, counts[2], conflicts->base, NULL);
		merger->result.conflicts.count++;
	}
}

/* Does the current version have row ids that the base lacks? */
static bool
has_inserted_rows(const ThreeWayMerge *merge)
{
	const RowChange *change = merge->change;
	RowKey		id = row_change_id_key(change);
	RowSet	   *removed = row_set_create(change->source);
	RowSet	   *gained = row_set_create(change->source);

	row_set_add_difference(removed, gained, merge->base, change->relation->snapshot, NULL);
	row_set_cancel(gained, removed, id.fields, id.count, NULL);
	return gained->count > 0;
}

/*
 * Merges with the row id as the key, and finds the conflicts.  Returns false if the ids turn out
 * not to identify the rows.
 */
static bool
merge_by_id(Merger *merger, RowIdTrust trust)
{
	RowSet	   *current;
	RowSet	   *absent;
	RowSet	   *additions = merger->change->additions;

	merger->result.conflicts.key = row_change_id_key(merger->change);
	current = find_current_rows(merger);
	if (current == NULL)
		return false;

	/*
	 * Give up if a lost row that seems deleted may only have got a new id,
	 * since the source's DELETE would miss it.  Branches that are older than
	 * an upgrade to format version 3 number their rows independently, which
	 * only the values can show.
	 */
	absent = row_set_copy(merger->lost);
	row_set_move(absent, with_keys_of(merger, merger->lost, current), NULL);
	if (absent->count > 0 &&
		(trust == ROW_IDS_REASSIGNED ||
		 row_change_match(merger->change, merger->result.base, merger->old, absent) > 0))
		return false;
	row_set_add(merger->result.settled, current);
	merger->result.current_reloads = absent->count > 0 && has_inserted_rows(&merger->result);
	merger->result.both_delete = with_keys_of(merger, absent, additions)->count < absent->count;
	find_conflicts(merger, current);
	merger->result.source_inserts =
		with_keys_of(merger, additions, merger->old)->count < additions->count;
	merger->change->keeps_ids = true;
	return true;
}

/* ---- the current version's changes ---- */

/*
 * Has the current version gained rows that match a filter (NULL for any), or with counts_removed,
 * lost some?  Rows that were only copied, or that have been related to an incoming change, do not
 * count.
 */
static bool
has_changed_rows(const ThreeWayMerge *merge, const Predicate *filter, bool counts_removed)
{
	const RowChange *change = merge->change;
	RowSet	   *removed = row_set_create(change->source);
	RowSet	   *gained = row_set_create(change->source);

	row_set_add_difference(removed, gained, merge->base, change->relation->snapshot, filter);
	row_set_move(gained, merge->settled, NULL);
	if (gained->count <= removed->count)
		row_set_cancel(gained, removed, change->columns.fields, change->columns.count, NULL);
	return gained->count > 0 || (counts_removed && removed->count > 0);
}

bool
three_way_hides_conflict(const ThreeWayMerge *merge)
{
	return merge->both_delete && (merge->source_inserts || merge->current_reloads);
}

bool
three_way_violates_reads(const ThreeWayMerge *merge, const char *const *reads, size_t count,
						 const Predicate **filter)
{
	LakeArena  *arena = lake_current_arena();
	LAKE_ARRAY(Predicate *) terms = {.arena = arena};
	const Predicate *any;

	*filter = predicate_constant(arena, false);
	if (merge->conflicts.key.count > 0 && !merge->source_inserts)
		return false;
	lake_array_append(&terms, predicate_constant(arena, false));
	*filter = NULL;
	for (size_t i = 0; i < count; i++)
	{
		ChangeSet	changes = {0};

		if (strcmp(reads[i], RECORDED_ALL_ROWS) == 0)
			return has_changed_rows(merge, NULL, true);
		recorded_reads_decode(arena, merge->change->relation->schema, reads[i], &changes);
		for (int j = 0; j < changes.read_count; j++)
		{
			const ChangeRead *read = &changes.reads[j];

			if (read->isolation == CHANGE_SERIALIZABLE)
				lake_array_append(&terms, read->filter == NULL ? predicate_constant(arena, true) :
								  predicate_copy(arena, read->filter));
		}
	}
	any = predicate_normalize(arena,
							  predicate_combine(arena, PREDICATE_OR, terms.items, terms.count));
	*filter = any->op == PREDICATE_TRUE ? NULL : any;
	return any->op != PREDICATE_FALSE && has_changed_rows(merge, *filter, false);
}

/* ---- the merge ---- */

/*
 * Resolves the conflicts for the current side, by leaving out their incoming rows.  Returns false
 * if two versions of a row might remain, which only a key rules out.
 */
static bool
skip_conflicts(ThreeWayMerge *merge)
{
	const RowConflicts *conflicts = &merge->conflicts;
	RowSet	   *removals = merge->change->removals;

	row_set_move(merge->change->additions, conflicts->incoming, NULL);
	if (conflicts->key.count == 0)
		return merge->change->additions->count == 0;

	/* With a repeated key, a skipped row's old version may still be there. */
	row_set_move(removals, row_set_semijoin(conflicts->key, removals, conflicts->incoming), NULL);

	/*
	 * The source may have deleted a row and inserted it again, under a new
	 * id.
	 */
	return !merge->source_inserts || conflicts->incoming->count >= merge->conflicts.count;
}

/*
 * Resolves the conflicts for the incoming side, by also removing their current rows.  Returns false
 * if two versions of a row might remain.
 */
static bool
overwrite_conflicts(ThreeWayMerge *merge)
{
	const RowConflicts *conflicts = &merge->conflicts;

	row_set_add(merge->change->removals, conflicts->current);
	if (conflicts->key.count == 0)
		return !has_changed_rows(merge, NULL, false);

	/*
	 * The current version may have deleted a row and inserted it again, under
	 * a new id.
	 */
	return !merge->current_reloads || conflicts->current->count >= merge->conflicts.count;
}

/* Applies the action to a merge's conflicts, and sets may_duplicate and lost_field. */
static ThreeWayMerge
resolve_conflicts(ThreeWayMerge merge, ConflictAction action)
{
	if (merge.conflicts.count > 0 && action != RESOLVE_ERROR)
	{
		if (action == RESOLVE_SKIP)
			merge.may_duplicate = !skip_conflicts(&merge);
		else
			merge.may_duplicate = !overwrite_conflicts(&merge);
	}

	/*
	 * Rows are replaced as a whole here, so an update would lose the values
	 * of a column that the incoming commits lacked.
	 */
	if (merge.change->removals->count > 0 && merge.change->additions->count > 0)
		merge.lost_field = row_change_unseen_field(merge.change);
	return merge;
}

/*
 * Merges the steps by key.  key_merge() handles the keys that identify one row.  The rows with null
 * or repeated keys are then merged as a whole, and the two results are combined.
 */
static ThreeWayMerge
merge_by_key(RowChange *change, List *steps, RowKey key, ConflictAction action)
{
	KeyMerge	unique = {change, key, action, steps};
	RowSet	   *removals;
	RowSet	   *additions;
	Merger		others;
	ThreeWayMerge result;

	key_merge(&unique);
	removals = change->removals;
	additions = change->additions;
	foreach_ptr(MergeStep, step, steps)
	{
		step->old = row_set_semijoin(key, step->old, unique.ambiguous);
		step->new = row_set_semijoin(key, step->new, unique.ambiguous);
	}
	others = begin_merge(change, steps, false);
	others.result.conflicts.key = key;
	find_conflicts(&others, find_current_rows(&others));
	result = resolve_conflicts(others.result, action);
	row_set_add(change->removals, removals);
	row_set_add(change->additions, additions);
	row_conflicts_add(&result.conflicts, &unique.conflicts);
	result.present += unique.present;
	return result;
}

/*
 * Merges rows that nothing identifies.  An equal current row stands in for a lost one, and is
 * removed instead.  Each row that remains lost is a conflict.
 */
static ThreeWayMerge
merge_by_value(RowChange *change, List *steps)
{
	Merger		merger = begin_merge(change, steps, false);

	/*
	 * No single base has the old rows of several steps, so any equal row
	 * stands for one.
	 */
	if (list_length(steps) > 1)
	{
		(void) row_change_match(change, NULL, merger.old, merger.lost);
		merger.result.settled = row_set_copy(change->removals);
	}
	else
		(void) row_change_match(change, merger.result.base, merger.old, merger.lost);
	(void) ignore_idle_updates(&merger);
	merger.result.conflicts.base = merger.lost;
	merger.result.conflicts.count = merger.lost->count;
	return merger.result;
}

/* Returns a MergeStep for each pair.  Clears *uses_ids unless all files have row ids. */
static List *
make_steps(const RowChange *change, const VersionPair *pairs, int count, bool *uses_ids)
{
	const LakeRelation *incoming = change->incoming->relation;
	List	   *steps = NIL;

	for (const VersionPair *pair = pairs; pair < pairs + count; pair++)
	{
		const ChangePlan *plan = table_plan_changes(lake_current_arena(), incoming->table,
													incoming->store, pair->base, pair->source,
													NULL);

		*uses_ids &= merge_plan_has_ids(change, plan);
		steps = lappend(steps, merge_step_create(change, pair->base, plan,
												 change->columns.count + *uses_ids));
	}
	return steps;
}

ThreeWayMerge
three_way_merge(RowChange *change, const VersionPair *pairs, int count, RowIdTrust row_ids,
				ConflictAction action)
{
	RowKey		key = row_change_key(change);
	bool		uses_ids = row_ids != ROW_IDS_UNRELIABLE && (count == 1 || key.count > 0);
	List	   *steps = make_steps(change, pairs, count, &uses_ids);
	ThreeWayMerge merge;

	Assert(count > 0 && row_change_is_empty(change));
	Assert(action != RESOLVE_MATCH);
	if (key.count > 0)
	{
		change->keeps_ids = uses_ids;
		return merge_by_key(change, steps, key, action);
	}
	if (uses_ids)
	{
		Merger		merger = begin_merge(change, steps, true);

		if (merge_by_id(&merger, row_ids))
			return resolve_conflicts(merger.result, action);
		uses_ids = false;
		steps = make_steps(change, pairs, count, &uses_ids);
	}
	merge = resolve_conflicts(merge_by_value(change, steps), action);

	/*
	 * One step may have added another version of a row that a later one could
	 * not find.
	 */
	merge.may_duplicate |= count > 1 && action == RESOLVE_OVERWRITE && merge.conflicts.count > 0 &&
		change->additions->count > 0;
	return merge;
}
