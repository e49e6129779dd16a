/*
 * Join pushdown for lake.changes.
 */
#ifndef LAKE_CHANGELOG_JOIN_H
#define LAKE_CHANGELOG_JOIN_H

#include "nodes/pathnodes.h"
#include "nodes/plannodes.h"

/*
 * Adds the single-scan path to joinrel where possible.  The arguments are those
 * of set_join_pathlist_hook.
 */
extern void changelog_join_add_path(PlannerInfo *root, RelOptInfo *joinrel, RelOptInfo *outer,
									RelOptInfo *inner, JoinType jointype, JoinPathExtraData *extra);

/*
 * Creates the ForeignScan for a join path that the hook has added. parts is
 * the outer plan, which lists the parts of the changelog.
 */
extern ForeignScan *changelog_join_plan(PlannerInfo *root,
										const ForeignPath *path, List *tlist,
										Plan *parts);

#endif							/* LAKE_CHANGELOG_JOIN_H */
