/*
 * Listing the commits in runs of a table's history.
 */
#ifndef LAKE_RUN_COMMITS_H
#define LAKE_RUN_COMMITS_H

#include "pg/relation/relation.h"
#include "table/history.h"

/*
 * Returns the SnapshotInfos of count runs, oldest first, in the current memory context.  A
 * before_id of -1 is the empty table.
 */
extern List *run_commits_list(const LakeRelation *relation, const LineageStep *runs, size_t count);

#endif							/* LAKE_RUN_COMMITS_H */
