/*
 * The commits of lake tables, as transactions.
 *
 * All results are in the current memory context.
 */
#ifndef LAKE_LAKE_COMMITS_H
#define LAKE_LAKE_COMMITS_H

#include "pg/relation/relation.h"
#include "table/lineage/revert_path.h"

/* The snapshots that one transaction has added to the branch "main" of a table */
typedef struct LakeCommit
{
	int64		id;				/* as in lake.transactions() */
	int64		xid;			/* 0 if another engine has made it */
	int64		time_ms;
	const PathCommit *first;
	const PathCommit *last;
} LakeCommit;

/*
 * Locks and opens a foreign table.  Returns NULL unless it shows the branch "main" of a lake table
 * with a history, is not a mirror, and the current user may read it.
 */
extern const LakeRelation *lake_commits_open(Oid relid);

/* Returns the LakeCommits in a period, oldest first, apart from maintenance and refreshes. */
extern List *lake_commits_list(const LakeRelation *relation, HistoryPeriod period);

#endif							/* LAKE_LAKE_COMMITS_H */
