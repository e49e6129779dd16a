/*
 * The three-way merge of rows that have a key, for reverts, cherry-picks and merges.
 *
 * A merge applies a list of steps to the current version.  Each step replaces "old" rows, which its
 * base has, by "new" ones, which its incoming version has.
 * row_merge.c decides what becomes of each key.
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
#include "pg/history/merge/row_merge.h"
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

/* The merge of one key after another */
typedef struct MergedRow
{
	RowMerge	decision;
	KeyMerge   *merge;
	RowVersions *versions;
	LackedColumns *lacked;
	RowConflicts *conflicts;	/* where the key's last conflict is recorded,
								 * or NULL */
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

/* Adds a version's row to a set, unless the version is NULL. */
static void
add_version(RowSet *set, const RowVersion *version)
{
	if (version != NULL)
		row_set_add_row(set, version->rows, version->position);
}

static bool
cells_equal(const RowMerge *row, int column, LakeBytes a, LakeBytes b)
{
	return row_versions_equal(((const MergedRow *) row)->versions, column, a, b);
}

/*
 * Records the three versions of a conflicting row.
 *
 * A key can conflict in several steps.  Each further conflict goes to the next RowConflicts of the
 * list, so that lake.conflicts() can show them as separate rows.
 */
static void
note_conflict(RowMerge *decision, const RowVersion *old, const RowVersion *new)
{
	MergedRow  *row = (MergedRow *) decision;
	KeyMerge   *merge = row->merge;

	if (row->conflicts != NULL && row->conflicts->next == NULL)
	{
		row->conflicts->next = palloc(sizeof(RowConflicts));
		*row->conflicts->next = row_change_no_conflicts(merge->change);
	}
	row->conflicts = row->conflicts == NULL ? &merge->conflicts : row->conflicts->next;
	add_version(row->conflicts->base, old);
	add_version(row->conflicts->current, decision->current);
	add_version(row->conflicts->incoming, new);
	merge->conflicts.count++;
}

static bool
is_written(const RowMerge *row, bool is_same)
{
	KeyMerge   *merge = ((const MergedRow *) row)->merge;

	return merge->is_written(merge, row->current->rows, row->current->position);
}

static void
note_occupied(RowMerge *row, const RowVersion *new)
{
	((MergedRow *) row)->merge->occupied += hash_xxh64(new->rows->key.data, new->rows->key.len,
													   new->position);
}

/*
 * Stops keeping row ids unless "other", the cells of a row or NULL, has the same id as an old row.
 * If that id neither stays with its key nor goes away, a new row could bring it back a second time.
 */
static void
require_same_id(const RowMerge *row, const RowVersion *old, const LakeBytes *other)
{
	RowChange  *change = ((const MergedRow *) row)->merge->change;
	int			id = change->columns.count;

	if (change->keeps_ids && (other == NULL || !cells_equal(row, id, old->cells[id], other[id])))
		change->keeps_ids = false;
}

/* Applies all steps to one key, whose versions lie from "next" to before "end". */
static void
apply_steps(RowMerge *row, const RowVersion *next, const RowVersion *end)
{
	while (next < end)
	{
		const RowVersion *sets[SETS_PER_STEP] = {0};
		int			step = next->set / SETS_PER_STEP;

		/* Collect this step's versions of the key. */
		for (; next < end && next->set / SETS_PER_STEP == step; next++)
			sets[next->set % SETS_PER_STEP] = next;
		if (sets[SET_TOUCHED] != NULL)
			row_merge_touch(row);
		row_merge_step(row, sets[SET_OLD], sets[SET_NEW]);
	}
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
		if (!row_versions_equal(row->versions, i, row->decision.cells[i],
								row->decision.current->cells[i]))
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
	RowVersion	origin = *row->decision.origin;

	if (row->decision.current != NULL || unseen == NULL)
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

	row->conflicts = NULL;
	row_merge_begin(&row->decision, group[count - 1].set == current_set ? &group[--count] : NULL);
	apply_steps(&row->decision, group, group + count);
	row_merge_end(&row->decision);

	/*
	 * Keep the current values of the columns that the steps' commits lacked.
	 */
	if (row->decision.current != NULL)
	{
		for (int i = -1; (i = bms_next_member(merge->change->unseen, i)) >= 0;)
			row->decision.cells[i] = row->decision.current->cells[i];
	}
	if (row->decision.current != NULL && row->decision.origin != NULL && is_unchanged(row))
	{
		require_same_id(&row->decision, row->decision.current, row->decision.cells);
		return;
	}
	add_version(merge->change->removals, row->decision.current);
	if (row->decision.origin != NULL)
	{
		RowVersion	origin = add_unseen(row);

		row_versions_emit(row->versions, row->decision.cells, &origin);
	}
	merge->change->merged.deletes |= row->decision.origin == NULL && row->decision.current != NULL;
	merge->change->merged.inserts |= row->decision.origin != NULL && row->decision.current == NULL;
	merge->change->merged.combined += row->decision.is_combined;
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
	static const RowMergeOps ops = {
		cells_equal, note_conflict, is_written, require_same_id, note_occupied
	};
	const RowChange *change = merge->change;
	MergedRow	row = {{&ops, merge->action}, merge, .lacked = &(LackedColumns) {0}};
	const RowVersion *group;
	int			count;

	Assert(merge->key.count > 0 && merge->steps != NIL && row_change_is_empty(merge->change));
	merge->conflicts = row_change_no_conflicts(merge->change);
	merge->conflicts.key = merge->key;
	merge->ambiguous = row_set_create(merge->change->source);
	row.versions = read_versions(merge, find_current(merge));
	row.decision.is_revert = merge->is_written != NULL;
	row.decision.column_count = change->columns.count;
	row.decision.width = change->merged.width;
	row.decision.cells = palloc0_array(LakeBytes, change->columns.count + 1);

	/*
	 * A generated column is computed from the others, and an unseen one keeps
	 * its current value.
	 */
	row.decision.ignored = bms_union(change->computed->generated, change->unseen);
	while ((count = row_versions_next(row.versions, &group)) > 0)
	{
		if (is_mergeable(merge, group, count))
			merge_key(&row, group, count);
	}
	merge->matched += row.decision.matched;
	merge->present += row.decision.present;
	merge->anticipated += row.decision.anticipated;
}
