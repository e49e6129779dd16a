/*
 * Finding items that both sides of a merge have added to a table without a key.
 *
 * An overwrite or upsert replaces the rows that its condition finds.  If the current side has
 * gained such a row, applying only the statement's changes leaves two versions of it.  Recorded
 * conditions show that, but other engines record none, and ours expire with their commits.
 * Assuming that they match every row would refuse every merge into a table that is in use.
 *
 * So we look for columns that act as a key: they are unique on both sides, but would not be after
 * the merge.  There are too many sets of columns to try all.  We try the leading columns.  If the
 * statements have removed rows, we also try each other column, and all those together in which the
 * two sides have a value in common.
 */
#include "postgres.h"

#include "pg/history/merge/repeated_items.h"
#include "pg/history/merge/row_groups.h"
#include "table/lineage/lineage.h"

typedef struct ItemSearch
{
	const ThreeWayMerge *merge;
	RowSet	   *added;			/* by the merge */
	RowSet	   *gained;			/* by the current side, and kept by the merge */
} ItemSearch;

/* Do all rows of a set differ in these columns? */
static bool
is_unique(RowKey key, RowSet *rows)
{
	RowGroups  *groups = row_groups_begin(&rows, 1, 1, key.fields, key.count);
	bool		result = true;
	int64		count;

	while (row_groups_next(groups, &count))
		result &= count <= 1;
	return result;
}

/* Like is_unique(), for all rows of a snapshot, which may be NULL. */
static bool
is_unique_in(RowKey key, const RowChange *change, const LakeSnapshot *snapshot)
{
	RowSet	   *rows = row_set_create(change->source);

	row_set_add_difference(NULL, rows, NULL, snapshot, NULL);
	return is_unique(key, rows);
}

/* Could these columns be the key?  The changed rows rule out most, without a scan of the table. */
static bool
acts_as_key(const ItemSearch *search, RowKey key)
{
	const RowChange *change = search->merge->change;

	return is_unique(key, search->added) && is_unique(key, search->gained) &&
		is_unique_in(key, change, change->relation->snapshot) &&
		is_unique_in(key, change, search->merge->base);
}

/* Does an added row equal a gained one in these columns? */
static bool
is_shared(const ItemSearch *search, RowKey key)
{
	return row_set_semijoin(key, search->gained, search->added)->count > 0;
}

/* Tries the first column as the key, then the first two, and so on. */
static bool
repeats_leading_columns(const ItemSearch *search, RowKey all)
{
	for (RowKey key = {1, all.fields}; key.count <= all.count; key.count++)
	{
		if (!is_shared(search, key))
			break;
		if (acts_as_key(search, key))
			return true;
	}
	return false;
}

/* Tries each column in which the sides have a value in common, and then all of those together. */
static bool
repeats_other_columns(const ItemSearch *search, RowKey all)
{
	RowKey		shared = {0, palloc_array(const LakeField *, all.count)};

	for (int i = 0; i < all.count; i++)
	{
		RowKey		single = {1, &all.fields[i]};

		if (!is_shared(search, single))
			continue;
		if (acts_as_key(search, single))
			return true;
		shared.fields[shared.count++] = all.fields[i];
	}
	return shared.count > 1 && is_shared(search, shared) && acts_as_key(search, shared);
}

/* Returns the rows that the current side has added since the base, and that the merge keeps. */
static RowSet *
find_gained(const ThreeWayMerge *merge)
{
	const RowChange *change = merge->change;
	RowSet	   *removed = row_set_create(change->source);
	RowSet	   *gained = row_set_create(change->source);

	row_set_add_difference(removed, gained, merge->base, change->relation->snapshot, NULL);
	row_set_cancel(gained, removed, change->columns.fields, change->columns.count, NULL);
	row_set_move(gained, merge->settled, NULL);
	row_set_move(gained, change->removals, NULL);
	return gained;
}

UnknownReads
repeated_items_classify(const SnapshotInfo *info)
{
	/* In every format, our commits have a transaction id. */
	if (snapshot_is_own(info) || snapshot_summary_value(info, SUMMARY_XID) != NULL ||
		snapshot_has_operation(info, "replace"))
		return UNKNOWN_READS_NONE;
	return snapshot_has_operation(info, "append") ? UNKNOWN_READS_INSERT : UNKNOWN_READS_REPLACE;
}

bool
repeated_items_exist(const ThreeWayMerge *merge, UnknownReads reads)
{
	const RowChange *change = merge->change;
	RowKey		all = {change->columns.count, change->columns.fields};
	ItemSearch	search = {.merge = merge, .added = change->additions};

	if (reads == UNKNOWN_READS_NONE || search.added->count == 0 ||
		(merge->conflicts.key.count > 0 && !merge->source_inserts))
		return false;
	search.gained = find_gained(merge);
	if (search.gained->count == 0)
		return false;
	return repeats_leading_columns(&search, all) ||
		(reads == UNKNOWN_READS_REPLACE && repeats_other_columns(&search, all));
}
