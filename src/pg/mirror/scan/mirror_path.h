/*
 * Paths that read a mirror: its lake table, followed by the source's queued rows.
 */
#ifndef LAKE_MIRROR_PATH_H
#define LAKE_MIRROR_PATH_H

#include "pg/planner/rel_info.h"

/*
 * Sets plan->replica if the relation is a mirror whose current rows are read.  Call this after
 * lake_relation_create().  Raises the errors of mirror_of_target().
 */
extern void mirror_path_prepare(PlannerInfo *root, RelOptInfo *rel, LakePlan *plan);

/* Returns the path that completes a ForeignPath.  That is the path itself, except for a mirror. */
extern Path *mirror_path_complete(PlannerInfo *root, Path *lake);

#endif							/* LAKE_MIRROR_PATH_H */
