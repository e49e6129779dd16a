/*
 * The decisions of a three-way merge for one key, in lake tables and in ordinary ones.
 *
 * Each column takes the side that has changed it.  A row conflicts if both sides have changed a
 * column differently, if one has changed the row and the other has deleted it, or if both have
 * inserted it with different values.  Only versions are compared, so neither the number of the
 * commits between them nor their engines matter.
 *
 * The history of an ordinary table also tells which columns others have changed.  Those conflict
 * even if they have arrived at one of the step's values, as a counter easily does.
 *
 * What others have changed stays disputed in all further steps, even if one step agrees with it.
 */
#include "postgres.h"

#include "pg/history/merge/row_merge.h"

/* Do two rows differ in a column that can conflict? */
static inline bool
differs(const RowMerge *row, int column, const LakeBytes *a, const LakeBytes *b)
{
	return !row->ops->equal(row, column, a[column], b[column]) &&
		!bms_is_member(column, row->ignored);
}

/*
 * Are two rows equal in all columns that can conflict, except for the ignored ones?  Callers ignore
 * the columns that an older version lacks, because filling a new column is no change.
 */
static bool
is_equal(const RowMerge *row, const LakeBytes *a, const LakeBytes *b, const Bitmapset *ignored)
{
	for (int i = 0; i < row->column_count; i++)
	{
		if (differs(row, i, a, b) && !bms_is_member(i, ignored))
			return false;
	}
	return true;
}

/* Replaces the whole row by a version, or deletes it if that is NULL. */
static void
take_version(RowMerge *row, const RowVersion *version)
{
	row->origin = version;
	row->is_combined = false;
	if (version != NULL)
		memcpy(row->cells, version->cells, row->width * sizeof(LakeBytes));
}

/* Records a conflict, and returns true if the incoming side wins. */
static bool
resolve_conflict(RowMerge *row, const RowVersion *old, const RowVersion *new)
{
	row->ops->note_conflict(row, old, new);
	return row->action == RESOLVE_OVERWRITE;
}

static void
note_successor(const RowMerge *row, const RowVersion *old, const LakeBytes *other)
{
	if (row->ops->note_successor != NULL)
		row->ops->note_successor(row, old, other);
}

/*
 * Merges the insertion of a row.  If the key is taken, an equal row counts as present, and any
 * other one conflicts.  A free key conflicts only if an earlier step has found it changed by
 * others.
 */
static void
merge_insert(RowMerge *row, const RowVersion *new)
{
	bool		is_taken = row->origin != NULL;
	bool		is_uncontested = !is_taken && row->disputed == NULL;

	row->is_touched = is_taken;
	if (is_taken && row->ops->note_occupied != NULL)
		row->ops->note_occupied(row, new);
	if (is_taken && is_equal(row, row->cells, new->cells, new->missing))
		row->present++;
	else if (is_uncontested || resolve_conflict(row, NULL, new))
		take_version(row, new);
}

/* In a revert, are the reverted commits known to have written the row as it is now? */
static bool
is_written(const RowMerge *row, bool is_same)
{
	/*
	 * Any origin other than the current row was restored by an earlier step,
	 * because a later one of the reverted commits had deleted it.
	 */
	return !row->is_touched && (row->origin != row->current || row->ops->is_written(row, is_same));
}

/*
 * Decides whether a step deletes an existing row, and records a conflict if others have changed it.
 *
 * A cherry-pick deletes a row that equals the old one.  That does not suffice for a revert, because
 * a later load may have written the row again, unless the user has asked for RESOLVE_MATCH.
 */
static bool
may_delete(RowMerge *row, const RowVersion *old)
{
	bool		is_same = is_equal(row, row->cells, old->cells, old->missing);
	bool		is_intact = row->is_revert ? is_written(row, is_same) : is_same;

	if ((is_intact && row->disputed == NULL) || resolve_conflict(row, old, NULL))
		return true;
	if (row->action != RESOLVE_MATCH || !is_same)
		return false;
	row->matched++;
	return true;
}

/* Merges the deletion of a row.  If it is gone already, that is no conflict. */
static void
merge_delete(RowMerge *row, const RowVersion *old)
{
	bool		deletes = row->origin != NULL && may_delete(row, old);

	row->anticipated += row->origin == NULL;
	note_successor(row, old, deletes ? row->cells : NULL);
	if (deletes)
		take_version(row, NULL);
}

/*
 * Merges an update from "old" to "new", column by column.  A column takes the new value if others
 * have left it alone.  If both sides have changed it differently, the row conflicts.  So does an
 * effective update of a row that others have deleted.
 */
static void
merge_update(RowMerge *row, const RowVersion *old, const RowVersion *new)
{
	bool		takes_any = false;
	bool		keeps_any = false;
	bool		disputes_any = false;

	note_successor(row, old, new->cells);
	if (row->origin == NULL)
	{
		if (is_equal(row, old->cells, new->cells, NULL) || !resolve_conflict(row, old, new))
			return;
		take_version(row, new);

		/* Clear the row id, which may live on under another key. */
		row->cells[row->column_count].len = 0;
		return;
	}
	for (int i = 0; i < row->column_count; i++)
	{
		bool		is_changed;
		bool		is_disputed;

		if (bms_is_member(i, new->missing))
			continue;
		if (!differs(row, i, row->cells, new->cells))
		{
			is_changed = differs(row, i, old->cells, new->cells);
			row->anticipated += is_changed;
			disputes_any |= is_changed && bms_is_member(i, row->rewritten);
			continue;
		}
		is_changed = differs(row, i, row->cells, old->cells) || bms_is_member(i, row->disputed) ||
			bms_is_member(i, row->rewritten);
		is_disputed = is_changed && differs(row, i, old->cells, new->cells);
		disputes_any |= is_disputed;
		if (!is_changed || (is_disputed && row->action == RESOLVE_OVERWRITE))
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
		memcpy(row->cells, new->cells, row->column_count * sizeof(LakeBytes));
	row->is_combined |= takes_any && keeps_any;
}

/* Merges an update, deletion or insertion.  A version is NULL if it lacks the key. */
static void
merge_change(RowMerge *row, const RowVersion *old, const RowVersion *new)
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
find_disputed(const RowMerge *row, const RowVersion *old)
{
	bool		is_inserted_or_deleted = (old == NULL) != (row->origin == NULL);
	Bitmapset  *columns = NULL;

	if (old == NULL && row->origin == NULL)
		return NULL;
	for (int i = 0; i < row->column_count; i++)
	{
		if (is_inserted_or_deleted ||
			(differs(row, i, row->cells, old->cells) && !bms_is_member(i, old->missing)))
			columns = bms_add_member(columns, i);
	}
	return columns;
}

/*
 * Does a step start from the version that the previous one has arrived at?  Either is NULL if it
 * lacks the key.
 */
static bool
continues(const RowMerge *row, const RowVersion *previous, const RowVersion *old)
{
	if (previous == NULL || old == NULL)
		return previous == old;
	note_successor(row, old, previous->cells);
	return is_equal(row, previous->cells, old->cells, NULL);
}

void
row_merge_begin(RowMerge *row, const RowVersion *current)
{
	row->current = current;
	row->is_touched = row->has_change = row->touches_next_change = false;
	row->disputed = row->rewritten = row->rewritten_next = NULL;
	take_version(row, current);
}

/* This concerns only the steps that follow, so is_touched waits until the next change begins. */
void
row_merge_touch(RowMerge *row)
{
	row->touches_next_change = true;
}

void
row_merge_rewrite(RowMerge *row, const LakeBytes *before, const LakeBytes *after)
{
	row_merge_touch(row);
	for (int i = 0; i < row->column_count && before != NULL && after != NULL; i++)
	{
		if (differs(row, i, before, after))
			row->rewritten_next = bms_add_member(row->rewritten_next, i);
	}
}

/*
 * Steps that continue each other are merged as one change.  Otherwise the result would depend on
 * whether a commit of other rows happened to lie between them.
 */
void
row_merge_step(RowMerge *row, const RowVersion *old, const RowVersion *new)
{
	bool		deletes_touched_row = row->touches_next_change && new == NULL;

	if (old == NULL && new == NULL)
		return;

	/*
	 * Merge the change so far, unless this step extends it.  Deleting a row
	 * that others have written must be a change of its own, even if the
	 * values are equal, so that may_delete() sees the conflict.
	 */
	if (row->has_change &&
		(!continues(row, row->new, old) || deletes_touched_row || row->rewritten_next != NULL))
	{
		Bitmapset  *disputed = find_disputed(row, row->old);

		merge_change(row, row->old, row->new);
		row->disputed = bms_join(row->disputed, disputed);
		row->has_change = false;
	}

	/* Begin a change with this step, or extend the current one. */
	if (!row->has_change)
	{
		row->old = old;
		row->is_touched |= row->touches_next_change;
		row->touches_next_change = false;
		row->rewritten = bms_join(row->rewritten, row->rewritten_next);
		row->rewritten_next = NULL;
	}
	row->new = new;
	row->has_change = true;
}

void
row_merge_end(RowMerge *row)
{
	if (row->has_change)
		merge_change(row, row->old, row->new);
	bms_free(row->disputed);
}
