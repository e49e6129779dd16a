/*
 * Planning a MERGE whose target is or contains a lake table.
 */
#ifndef LAKE_MERGE_PLAN_H
#define LAKE_MERGE_PLAN_H

#include "nodes/pathnodes.h"
#include "nodes/plannodes.h"

/*
 * Prepares the MERGE statements of a query for skipping data, before the query is
 * planned.  Those without a lake table in their target are left alone.
 */
extern void merge_plan_prepare(Query *query);

/*
 * Makes the final paths of a MERGE acceptable to the planner, if their result relations
 * include lake tables.  Raises 0A000 if they also include other foreign tables.
 */
extern void merge_plan_convert_paths(PlannerInfo *root, RelOptInfo *final_rel);

/* Is this a ModifyTable node that merge_plan_convert_paths() has converted? */
extern bool merge_plan_is_converted(const Plan *plan);

#endif							/* LAKE_MERGE_PLAN_H */
