/*
 * Undoing the row changes of one commit.
 */
#ifndef LAKE_REVERT_ROWS_H
#define LAKE_REVERT_ROWS_H

#include "pg/pending/pending_table.h"
#include "table/format.h"

typedef struct RevertCounts
{
	int64		removed;
	int64		restored;
	int64		conflicts;		/* rows that later commits have changed */
} RevertCounts;

/*
 * Adds the inverse of the changes from parent (NULL for the empty table) to
 * snapshot to a log that holds no rows.  snapshot must be the log's snapshot or
 * one of its ancestors.  If there are conflicts, the log is left unchanged.
 * Otherwise, unless all counts are zero, the caller must end the log at once.
 */
extern RevertCounts revert_rows(PendingTable *table, const LakeSnapshot *parent,
								const LakeSnapshot *snapshot);

#endif							/* LAKE_REVERT_ROWS_H */
