/*
 * The join of lake.changes as one scan.
 */
#ifndef LAKE_CHANGELOG_JOIN_H
#define LAKE_CHANGELOG_JOIN_H

#include "nodes/pathnodes.h"
#include "nodes/plannodes.h"

extern void changelog_join_init(void);

/* the plan of such a path; parts: that of the list */
extern ForeignScan *changelog_join_plan(PlannerInfo *root,
										const ForeignPath *path, List *tlist,
										Plan *parts);

#endif							/* LAKE_CHANGELOG_JOIN_H */
