/*
 * Undoing the row changes of a range of commits.
 */
#ifndef LAKE_REVERT_ROWS_H
#define LAKE_REVERT_ROWS_H

#include "pg/history/row_change.h"
#include "table/revert_path.h"

/* What to do about rows of the range that later commits have changed */
typedef enum RevertConflictAction
{
	REVERT_ERROR,
	REVERT_SKIP,
	REVERT_MATCH				/* remove equal rows, and skip the rest */
} RevertConflictAction;

typedef struct RevertResult
{
	int64		removed;
	int64		restored;
	int64		skipped;		/* rows that later commits have changed */
	int64		matched;		/* rows removed only because they are equal */
	int64		returned;		/* removed rows that are back already */

	/* Skipped rows whose old versions, if they have any, were not found */
	int64		unpaired;
	bool		may_skip_copies;	/* some may merely have been copied */
	List	   *blockers;		/* indexes of the commits that changed rows */
	bool		is_refused;		/* for conflicts, or rows that cannot be
								 * skipped */
} RevertResult;

/*
 * Adds the inverse of path->range to a log that holds no rows, and whose version is
 * the head of the path.  first lists the files that the range's first commit changed.
 * If the revert is refused or changes no rows, the log is left unchanged.  Otherwise
 * the caller must end the log at once.
 */
extern RevertResult revert_rows(PendingTable *table, const RevertPath *path,
								const ChangePlan *first,
								RevertConflictAction action);

/*
 * Returns the rows for which that revert would be refused, in the current memory context.  The
 * relation is the head of the path, and must have columns.
 */
extern RowConflicts revert_rows_find_conflicts(const LakeRelation *relation,
											   const RevertPath *path, const ChangePlan *first);

/*
 * Adds the deletes and inserts that restore the rows of target to a log that holds no rows.
 * Reads only the files in which the two snapshots differ.
 */
extern void revert_to_snapshot(PendingTable *table, const LakeSnapshot *target);

#endif							/* LAKE_REVERT_ROWS_H */
