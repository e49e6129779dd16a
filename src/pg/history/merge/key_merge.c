/*
 * The three-way merge of rows that have a key, for reverts, cherry-picks and merges.
 *
 * A merge applies a list of steps to the current version.  Each step replaces "old" rows, which its
 * base has, by "new" ones, which its incoming version has.
 *
 * Each column takes the side that has changed it.  A row conflicts if both sides have changed a
 * column differently, if one has changed the row and the other has deleted it, or if both have
 * inserted it with different values.  Only versions are compared, so neither the number of the
 * commits between them nor their engines matter.
 *
 * What others have changed stays disputed in all further steps, even if one step agrees with it.
 *
 * The cost follows the changes, not the table:
 *
 * 1. A current row with a changed key is either an old row at its old position, or a row that the
 * base lacks.  So only the rows that the current version has gained are searched.
 *
 * 2. All steps are applied to one key before the next, so those rows are read only once.
 */
#include "postgres.h"

#include "base/hash.h"
#include "pg/history/merge/key_merge.h"
#include "pg/history/merge/row_groups.h"
#include "pg/history/merge/row_versions.h"
#include "pg/relation/constraint_digest.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

/*
 * The sets of rows that are read for each step.  A RowVersion's set is the step's index times
 * SETS_PER_STEP, plus one of these.  The current rows follow the sets of all steps.
 */
enum
{
	SET_OLD,
	SET_NEW,
	SET_TOUCHED,
	SET_UNCHANGED,				/* other rows of the base */
	SETS_PER_STEP
};

/* The result of add_unseen() for the latest file */
typedef struct LackedColumns
{
	const Bitmapset *missing;
	const Bitmapset *with_unseen;
} LackedColumns;

/* The row of one key, as the steps so far have left it */
typedef struct MergedRow
{
	KeyMerge   *merge;
	RowVersions *versions;
	LakeBytes  *cells;			/* its values, and any row id */
	LackedColumns *lacked;
	const RowVersion *current;	/* NULL if the table lacks the key */
	const RowVersion *origin;	/* the version that the cells began as; NULL
								 * if the row does not exist */
	bool		is_touched;		/* have others written it after the commits
								 * that are being undone? */
	Bitmapset  *disputed;		/* columns that earlier steps found changed */
	bool		is_combined;	/* has it changes of both sides? */
	RowConflicts *conflicts;	/* where its last conflict is recorded, or
								 * NULL */
} MergedRow;

/* ---- steps ---- */

bool
merge_plan_has_ids(const RowChange *change, const ChangePlan *plan)
{
	bool		has_ids = change->columns.has_lineage;

	for (int i = 0; i < plan->file_count; i++)
		has_ids &= plan->files[i].task->first_row_id >= 0;
	return has_ids;
}

/*
 * Removes the pairs of a new and a rewritten row that are equal in the first count fields, since
 * such a row was only copied to another file.  The fields in change->unseen are not compared.
 */
static void
cancel_copies(const RowChange *change, RowSet *new, RowSet *rewritten, int count)
{
	const LakeField **fields = palloc_array(const LakeField *, count);
	int			seen = 0;

	for (int i = 0; i < count; i++)
	{
		if (!bms_is_member(i, change->unseen))
			fields[seen++] = change->columns.fields[i];
	}
	if (seen > 0)
		row_set_cancel(new, rewritten, fields, seen, NULL);
}

MergeStep *
merge_step_create(const RowChange *change, const LakeSnapshot *base, const ChangePlan *plan,
				  int compared)
{
	MergeStep  *step = palloc(sizeof *step);
	RowSet	   *rewritten = row_set_create(change->source);

	Assert(0 <= compared && compared <= change->columns.count + change->columns.has_lineage);
	step->base = base;
	step->old = row_set_create(change->source);
	step->new = row_set_create(change->incoming);
	step->touched = row_set_create(change->source);
	row_set_declare_changes(change->incoming, plan);
	for (int i = 0; i < plan->file_count; i++)
	{
		const ChangedFile *file = &plan->files[i];

		if (file->is_added)
			row_set_add_changed(step->new, file);
		else
			row_set_add_changed_in(file->other == NULL ? rewritten : step->old, file,
								   change->incoming);
	}
	cancel_copies(change, step->new, rewritten, compared);
	row_set_add(step->old, rewritten);
	return step;
}

/* ---- one key ---- */

/*
 * Do two rows differ in a column that can conflict?  A generated column cannot, since it is
 * computed from the others.  Nor can one in change->unseen, since it keeps its current value.
 */
static inline bool
differs(const MergedRow *row, int column, const LakeBytes *a, const LakeBytes *b)
{
	return !row_versions_equal(row->versions, column, a[column], b[column]) &&
		!bms_is_member(column, row->merge->change->computed->generated) &&
		!bms_is_member(column, row->merge->change->unseen);
}

/*
 * Are two rows equal in all columns that can conflict, except for the ignored ones?  Callers ignore
 * the columns that an older version lacks, because filling a new column is no change.
 */
static bool
is_equal(const MergedRow *row, const LakeBytes *a, const LakeBytes *b, const Bitmapset *ignored)
{
	for (int i = 0; i < row->merge->change->columns.count; i++)
	{
		if (differs(row, i, a, b) && !bms_is_member(i, ignored))
			return false;
	}
	return true;
}

/* Adds a version's row to a set, unless the version is NULL. */
static void
add_version(RowSet *set, const RowVersion *version)
{
	if (version != NULL)
		row_set_add_row(set, version->rows, version->position);
}

/* Replaces the whole row by a version, or deletes it if that is NULL. */
static void
take_version(MergedRow *row, const RowVersion *version)
{
	row->origin = version;
	row->is_combined = false;
	if (version != NULL)
		memcpy(row->cells, version->cells, row->merge->change->merged.width * sizeof(LakeBytes));
}

/*
 * Records the three versions of a conflicting row, and returns true if the incoming side wins.
 *
 * A key can conflict in several steps.  Each further conflict goes to the next RowConflicts of the
 * list, so that lake.conflicts() can show them as separate rows.
 */
static bool
resolve_conflict(MergedRow *row, const RowVersion *old, const RowVersion *new)
{
	KeyMerge   *merge = row->merge;

	if (row->conflicts != NULL && row->conflicts->next == NULL)
	{
		row->conflicts->next = palloc(sizeof(RowConflicts));
		*row->conflicts->next = row_change_no_conflicts(merge->change);
	}
	row->conflicts = row->conflicts == NULL ? &merge->conflicts : row->conflicts->next;
	add_version(row->conflicts->base, old);
	add_version(row->conflicts->current, row->current);
	add_version(row->conflicts->incoming, new);
	merge->conflicts.count++;
	return merge->action == RESOLVE_OVERWRITE;
}

/*
 * Stops keeping row ids unless "other", the cells of a row or NULL, has the same id as an old row.
 * If that id neither stays with its key nor goes away, a new row could bring it back a second time.
 */
static void
require_same_id(const MergedRow *row, const RowVersion *old, const LakeBytes *other)
{
	RowChange  *change = row->merge->change;

	if (change->keeps_ids &&
		(other == NULL || differs(row, change->columns.count, old->cells, other)))
		change->keeps_ids = false;
}

/*
 * Merges the insertion of a row.  If the key is taken, an equal row counts as present, and any
 * other one conflicts.  A free key conflicts only if an earlier step has found it changed by
 * others.
 */
static void
merge_insert(MergedRow *row, const RowVersion *new)
{
	bool		is_taken = row->origin != NULL;
	bool		is_uncontested = !is_taken && row->disputed == NULL;

	row->is_touched = is_taken;
	if (is_taken)
		row->merge->occupied += hash_xxh64(new->rows->key.data, new->rows->key.len, new->position);
	if (is_taken && is_equal(row, row->cells, new->cells, new->missing))
		row->merge->present++;
	else if (is_uncontested || resolve_conflict(row, NULL, new))
		take_version(row, new);
}

/* In a revert, are the reverted commits known to have written the row as it is now? */
static bool
is_written(const MergedRow *row)
{
	const RowVersion *current = row->current;

	/*
	 * Any origin other than the current row was restored by an earlier step,
	 * because a later one of the reverted commits had deleted it.
	 */
	return !row->is_touched && (row->origin != current ||
								row->merge->is_written(row->merge, current->rows,
													   current->position));
}

/*
 * Decides whether a step deletes an existing row, and records a conflict if others have changed it.
 *
 * A cherry-pick deletes a row that equals the old one.  That does not suffice for a revert, because
 * a later load may have written the row again, unless the user has asked for RESOLVE_MATCH.
 */
static bool
may_delete(MergedRow *row, const RowVersion *old)
{
	KeyMerge   *merge = row->merge;
	bool		is_same = is_equal(row, row->cells, old->cells, old->missing);
	bool		is_intact = merge->is_written != NULL ? is_written(row) : is_same;

	if ((is_intact && row->disputed == NULL) || resolve_conflict(row, old, NULL))
		return true;
	if (merge->action != RESOLVE_MATCH || !is_same)
		return false;
	merge->matched++;
	return true;
}

/* Merges the deletion of a row.  If it is gone already, that is no conflict. */
static void
merge_delete(MergedRow *row, const RowVersion *old)
{
	bool		deletes = row->origin != NULL && may_delete(row, old);

	row->merge->anticipated += row->origin == NULL;
	require_same_id(row, old, deletes ? row->cells : NULL);
	if (deletes)
		take_version(row, NULL);
}

/*
 * Merges an update from "old" to "new", column by column.  A column takes the new value if others
 * have left it alone.  If both sides have changed it differently, the row conflicts.  So does an
 * effective update of a row that others have deleted.
 */
static void
merge_update(MergedRow *row, const RowVersion *old, const RowVersion *new)
{
	const RowChange *change = row->merge->change;
	bool		takes_any = false;
	bool		keeps_any = false;
	bool		disputes_any = false;

	require_same_id(row, old, new->cells);
	if (row->origin == NULL)
	{
		if (is_equal(row, old->cells, new->cells, NULL) || !resolve_conflict(row, old, new))
			return;
		take_version(row, new);

		/* Clear the row id, which may live on under another key. */
		row->cells[change->columns.count].len = 0;
		return;
	}
	for (int i = 0; i < change->columns.count; i++)
	{
		bool		is_changed;
		bool		is_disputed;

		if (bms_is_member(i, new->missing))
			continue;
		if (!differs(row, i, row->cells, new->cells))
		{
			row->merge->anticipated += differs(row, i, old->cells, new->cells);
			continue;
		}
		is_changed = differs(row, i, row->cells, old->cells) || bms_is_member(i, row->disputed);
		is_disputed = is_changed && differs(row, i, old->cells, new->cells);
		disputes_any |= is_disputed;
		if (!is_changed || (is_disputed && row->merge->action == RESOLVE_OVERWRITE))
		{
			row->cells[i] = new->cells[i];
			takes_any = true;
		}
		else
			keeps_any = true;
	}
	if (disputes_any)
		(void) resolve_conflict(row, old, new);

	/*
	 * If no compared column differs, take all new values, because another
	 * engine can change a generated column alone.
	 */
	if (!takes_any && !keeps_any && bms_is_empty(new->missing))
		memcpy(row->cells, new->cells, change->columns.count * sizeof(LakeBytes));
	row->is_combined |= takes_any && keeps_any;
}

/* Merges an update, deletion or insertion.  A version is NULL if it lacks the key. */
static void
merge_change(MergedRow *row, const RowVersion *old, const RowVersion *new)
{
	if (old != NULL && new != NULL)
		merge_update(row, old, new);
	else if (old != NULL)
		merge_delete(row, old);
	else if (new != NULL)
		merge_insert(row, new);
}

/*
 * Returns the columns in which others have changed the row since the version "old".  If they have
 * inserted or deleted it, those are all columns.
 */
static Bitmapset *
find_disputed(const MergedRow *row, const RowVersion *old)
{
	bool		is_inserted_or_deleted = (old == NULL) != (row->origin == NULL);
	Bitmapset  *columns = NULL;

	if (old == NULL && row->origin == NULL)
		return NULL;
	for (int i = 0; i < row->merge->change->columns.count; i++)
	{
		if (is_inserted_or_deleted ||
			(differs(row, i, row->cells, old->cells) && !bms_is_member(i, old->missing)))
			columns = bms_add_member(columns, i);
	}
	return columns;
}

/*
 * Does a step start from the version that the previous one has arrived at?  Either is NULL if it
 * lacks the key.  Stops keeping row ids if their ids differ.
 */
static bool
continues(const MergedRow *row, const RowVersion *previous, const RowVersion *old)
{
	if (previous == NULL || old == NULL)
		return previous == old;
	require_same_id(row, old, previous->cells);
	return is_equal(row, previous->cells, old->cells, NULL);
}

/*
 * Applies all steps to one key, whose versions lie from "next" to before "end".
 *
 * Steps that continue each other are merged as one change, from "old" to "new".  Otherwise the
 * result would depend on whether a commit of other rows happened to lie between them.
 *
 * In a revert, other commits can have written the key between two steps.  That concerns only the
 * steps that follow in the list, so row->is_touched is not set until the next change begins.
 */
static void
apply_steps(MergedRow *row, const RowVersion *next, const RowVersion *end)
{
	const RowVersion *old = NULL;
	const RowVersion *new = NULL;
	bool		has_change = false;
	bool		touches_next_change = false;

	while (next < end)
	{
		const RowVersion *sets[SETS_PER_STEP] = {0};
		int			step = next->set / SETS_PER_STEP;
		bool		deletes_touched_row;

		/* Collect this step's versions of the key. */
		for (; next < end && next->set / SETS_PER_STEP == step; next++)
			sets[next->set % SETS_PER_STEP] = next;
		touches_next_change |= sets[SET_TOUCHED] != NULL;
		if (sets[SET_OLD] == NULL && sets[SET_NEW] == NULL)
			continue;

		/*
		 * Merge the change so far, unless this step extends it.  Deleting a
		 * row that others have written must be a change of its own, even if
		 * the values are equal, so that may_delete() sees the conflict.
		 */
		deletes_touched_row = touches_next_change && sets[SET_NEW] == NULL;
		if (has_change && (!continues(row, new, sets[SET_OLD]) || deletes_touched_row))
		{
			Bitmapset  *disputed = find_disputed(row, old);

			merge_change(row, old, new);
			row->disputed = bms_join(row->disputed, disputed);
			has_change = false;
		}

		/* Begin a change with this step, or extend the current one. */
		if (!has_change)
		{
			old = sets[SET_OLD];
			row->is_touched |= touches_next_change;
			touches_next_change = false;
		}
		new = sets[SET_NEW];
		has_change = true;
	}

	/* is_mergeable() has found a step that changes the key. */
	Assert(has_change);
	merge_change(row, old, new);
	bms_free(row->disputed);
}

/*
 * Can a key's group of versions be merged?  A step must change the key, and the key must identify
 * one row in each version.  A changed key that does not is added to merge->ambiguous.
 */
static bool
is_mergeable(KeyMerge *merge, const RowVersion *group, int count)
{
	int			changing_step = -1;
	bool		is_ambiguous = false;

	for (int i = 0; i < count; i++)
	{
		int			step = group[i].set / SETS_PER_STEP;
		int			kind = group[i].set % SETS_PER_STEP;

		if (step < list_length(merge->steps) && (kind == SET_OLD || kind == SET_NEW))
			changing_step = step;
		is_ambiguous |= group[i].is_ambiguous || (kind == SET_UNCHANGED && step == changing_step);
	}
	if (changing_step >= 0 && is_ambiguous)
	{
		add_version(merge->ambiguous, group);
		merge->change->keeps_ids = false;
	}
	return changing_step >= 0 && !is_ambiguous;
}

/* Does the merged row equal the current one in all columns, including generated ones? */
static bool
is_unchanged(const MergedRow *row)
{
	for (int i = 0; i < row->merge->change->columns.count; i++)
	{
		if (!row_versions_equal(row->versions, i, row->cells[i], row->current->cells[i]))
			return false;
	}
	return true;
}

/*
 * Returns the origin of a new row, changed so that the columns in change->unseen get their
 * defaults.  Rows share the set, since only those with the same pointer are written as one batch.
 */
static RowVersion
add_unseen(const MergedRow *row)
{
	const Bitmapset *unseen = row->merge->change->unseen;
	RowVersion	origin = *row->origin;

	if (row->current != NULL || unseen == NULL)
		return origin;
	if (row->lacked->with_unseen == NULL || row->lacked->missing != origin.missing)
		*row->lacked = (LackedColumns) {origin.missing, bms_union(origin.missing, unseen)};
	origin.missing = row->lacked->with_unseen;
	return origin;
}

/*
 * Merges one key, starting from its current row.  If the result differs from that, adds the removal
 * of the current row and the merged row to the change, as far as they exist.
 */
static void
merge_key(MergedRow *row, const RowVersion *group, int count)
{
	const KeyMerge *merge = row->merge;
	int			current_set = list_length(merge->steps) * SETS_PER_STEP;

	if (group[count - 1].set == current_set)
	{
		row->current = &group[--count];
		take_version(row, row->current);
	}
	apply_steps(row, group, group + count);

	/*
	 * Keep the current values of the columns that the steps' commits lacked.
	 */
	if (row->current != NULL)
	{
		for (int i = -1; (i = bms_next_member(merge->change->unseen, i)) >= 0;)
			row->cells[i] = row->current->cells[i];
	}
	if (row->current != NULL && row->origin != NULL && is_unchanged(row))
	{
		require_same_id(row, row->current, row->cells);
		return;
	}
	add_version(merge->change->removals, row->current);
	if (row->origin != NULL)
	{
		RowVersion	origin = add_unseen(row);

		row_versions_emit(row->versions, row->cells, &origin);
	}
	merge->change->merged.deletes |= row->origin == NULL && row->current != NULL;
	merge->change->merged.inserts |= row->origin != NULL && row->current == NULL;
	merge->change->merged.combined += row->is_combined;
}

/* ---- all keys ---- */

/*
 * Returns rows that the current version has gained since the base of the last step.  They include
 * all such rows that have a key of the set, and may include others.
 */
static RowSet *
find_gained(const KeyMerge *merge, const RowSet *keys)
{
	const MergeStep *last = llast(merge->steps);
	RowSet	   *gained = row_set_create(merge->change->source);

	if (keys->count > 0)
		row_set_add_difference(NULL, gained, last->base, merge->change->relation->snapshot,
							   row_key_filter(merge->key, keys));
	return gained;
}

/*
 * Applies a single step to the keys that the current version has left alone, without reading their
 * other columns.  "live" has the old rows that are still at their positions.  Reduces the step to
 * the remaining keys, which are contested, and returns their current rows.
 *
 * The change takes over "live" and the step's former set of new rows, without copying them.
 */
static RowSet *
apply_uncontested(const KeyMerge *merge, MergeStep *step, RowSet *live)
{
	RowSet	   *contested = row_set_copy(step->old);
	RowSet	   *changed;
	RowSet	   *current;
	RowSet	   *contested_old;
	RowSet	   *contested_new;

	/* A key is contested if its old row has moved, or others have written it. */
	row_set_move(contested, live, NULL);
	row_set_add(contested, step->touched);

	/* So is the key of a new row, if the table has gained a row with it. */
	changed = row_set_union(contested, step->new);
	current = row_set_semijoin(merge->key, find_gained(merge, changed), changed);
	row_set_add(contested, current);

	/* Separate the contested rows.  An old one that is live is also current. */
	contested_old = row_set_semijoin(merge->key, step->old, contested);
	contested_new = row_set_semijoin(merge->key, step->new, contested);
	row_set_move(live, contested_old, current);
	row_set_move(step->new, contested_new, NULL);

	/* The rest goes straight to the change. */
	merge->change->removals = live;
	merge->change->additions = step->new;
	step->old = contested_old;
	step->new = contested_new;
	return current;
}

/*
 * Returns current rows, including all that have a key which is left to merge.  If there is a single
 * step, and at least half of its old rows are still in place, it first takes the shortcut of
 * apply_uncontested().
 */
static RowSet *
find_current(const KeyMerge *merge)
{
	MergeStep  *first = linitial(merge->steps);
	bool		is_single = list_length(merge->steps) == 1;
	RowSet	   *changed = row_set_create(merge->change->source);
	RowSet	   *live;

	foreach_ptr(const MergeStep, step, merge->steps)
	{
		row_set_add(changed, step->old);
		row_set_add(changed, step->new);
	}
	live = row_set_live(is_single ? first->old : changed, &merge->change->current);
	if (is_single && live->count * 2 >= first->old->count && bms_is_empty(merge->change->unseen))
		return apply_uncontested(merge, first, live);
	return row_set_union(live, find_gained(merge, changed));
}

/*
 * Reads the keys of base rows that a step has not changed, but that might share a key with one that
 * it has.  is_mergeable() then finds such a key ambiguous.
 *
 * Other engines do not enforce keys.  If the base has a second row with a changed key, neither that
 * row nor a copy of it must be taken for the current version of the first.
 */
static void
add_unchanged(const KeyMerge *merge, RowVersions *versions, const MergeStep *step, int set,
			  const RowSet *current)
{
	const LakeRelation *relation = merge->change->relation;
	bool		is_single = list_length(merge->steps) == 1;
	RowSet	   *moved = row_set_create(merge->change->source);

	if (step->base == NULL || (is_single && current->count == 0) ||
		(primary_key_is_enforced(relation) &&
		 constraint_digest_matches(relation, "main", step->base->id)))
		return;
	row_set_add_difference(moved, NULL, step->base, relation->snapshot,
						   row_key_filter(merge->key, row_set_union(step->old, step->new)));

	/* The rows that were found for other steps may be in this base too. */
	if (!is_single)
		row_set_add(moved, row_set_live(current, &(SnapshotFiles) {relation, step->base}));
	row_set_move(moved, step->old, NULL);
	row_versions_add(versions, set, moved, VERSIONS_KNOWN_KEYS | VERSIONS_NO_VALUES);
}

/* Reads the sets of all steps, and then the current rows, into a collection sorted by key. */
static RowVersions *
read_versions(const KeyMerge *merge, const RowSet *current)
{
	RowVersions *versions;
	int64		key_count = 0;
	int			set = 0;

	foreach_ptr(const MergeStep, step, merge->steps)
		key_count += Max(step->old->count, step->new->count);
	versions = row_versions_create(merge->change, merge->key, key_count);
	foreach_ptr(const MergeStep, step, merge->steps)
	{
		row_versions_add(versions, set + SET_OLD, step->old, 0);
		row_versions_add(versions, set + SET_NEW, step->new, 0);
		row_versions_add(versions, set + SET_TOUCHED, step->touched, VERSIONS_NO_VALUES);
		add_unchanged(merge, versions, step, set + SET_UNCHANGED, current);
		set += SETS_PER_STEP;
	}
	row_versions_add(versions, set, current, VERSIONS_KNOWN_KEYS);
	return versions;
}

void
key_merge(KeyMerge *merge)
{
	LakeBytes  *cells = palloc0_array(LakeBytes, merge->change->columns.count + 1);
	LackedColumns lacked = {0};
	RowVersions *versions;
	const RowVersion *group;
	int			count;

	Assert(merge->key.count > 0 && merge->steps != NIL && row_change_is_empty(merge->change));
	merge->conflicts = row_change_no_conflicts(merge->change);
	merge->conflicts.key = merge->key;
	merge->ambiguous = row_set_create(merge->change->source);
	versions = read_versions(merge, find_current(merge));
	while ((count = row_versions_next(versions, &group)) > 0)
	{
		if (is_mergeable(merge, group, count))
			merge_key(&(MergedRow) {merge, versions, cells, &lacked}, group, count);
	}
}
