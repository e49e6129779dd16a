/*
 * Undoing the row changes of one commit.
 */
#ifndef LAKE_REVERT_ROWS_H
#define LAKE_REVERT_ROWS_H

#include "pg/pending/pending_table.h"
#include "table/history.h"

typedef struct RevertCounts
{
	int64		removed;
	int64		restored;
	int64		conflicts;		/* rows that later commits have changed */
} RevertCounts;

/*
 * Adds the inverse of a commit to a log that holds no rows.  changes lists the
 * files that the commit changed.  snapshot, its result, must be the log's or
 * one of its ancestors.  If there are conflicts, the log is left unchanged.
 * Otherwise, unless all counts are zero, the caller must end the log at once.
 */
extern RevertCounts revert_rows(PendingTable *table, const LakeSnapshot *snapshot,
								const ChangePlan *changes);

#endif							/* LAKE_REVERT_ROWS_H */
