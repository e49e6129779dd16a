/*
 * Join pushdown for lake.changes.
 */
#ifndef LAKE_CHANGELOG_JOIN_H
#define LAKE_CHANGELOG_JOIN_H

#include "nodes/pathnodes.h"
#include "nodes/plannodes.h"

/* Installs the hook that adds the join paths. */
extern void changelog_join_init(void);

/*
 * Creates the ForeignScan for a join path that the hook has added. parts is
 * the outer plan, which lists the parts of the changelog.
 */
extern ForeignScan *changelog_join_plan(PlannerInfo *root,
										const ForeignPath *path, List *tlist,
										Plan *parts);

#endif							/* LAKE_CHANGELOG_JOIN_H */
