/*
 * Choosing the rows that undo some commits.
 */
#ifndef LAKE_REVERT_ROWS_H
#define LAKE_REVERT_ROWS_H

#include "pg/history/merge/row_change.h"
#include "table/lineage/revert_path.h"

/* The change that undoes some commits, and what stands in its way */
typedef struct RevertedRows
{
	RowChange  *change;
	RowConflicts conflicts;
	int64		oldest_id;		/* the oldest version that rows come from */
	int64		matched;		/* rows removed only because they are equal */
	int64		returned;		/* removed rows that are back already */
	uint64		occupied;		/* see KeyMerge */
	int64		anticipated;	/* see KeyMerge */
	List	   *blockers;		/* indexes of commits known to have changed
								 * rows */

	/* Without a key, the reasons for a refusal */
	bool		may_duplicate;	/* the versions of a row cannot be paired */
	bool		may_skip_copies;	/* a changed row may only have been copied */
	bool		may_restore_twice;	/* see RevertPath.was_reverted */
	const LakeField *lost_field;	/* newer, with a value for each row */
} RevertedRows;

/*
 * Returns the inverse of the path's selected commits, in the current memory context.  The relation
 * is the head of the path, and has columns.  first lists the files that the first commit changed.
 * Writes nothing.  With RESOLVE_ERROR, the conflicts can be listed.
 */
extern RevertedRows revert_rows(const LakeRelation *relation, const RevertPath *path,
								const ChangePlan *first, ConflictAction action);

/*
 * Adds the deletes and inserts that restore the rows of target to a log that holds no rows.
 * Reads only the files in which the two snapshots differ.
 */
extern void revert_to_snapshot(PendingTable *table, const LakeSnapshot *target);

#endif							/* LAKE_REVERT_ROWS_H */
