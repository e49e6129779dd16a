/*
 * Paths that insert into a lake table in batches or in parallel.
 */
#ifndef LAKE_WRITE_PATH_H
#define LAKE_WRITE_PATH_H

#include "optimizer/planner.h"

#include "pg/util/compat.h"

/* Calls planner, for which an INSERT into a lake table may then use parallel mode. */
extern PlannedStmt *write_path_plan(planner_hook_type planner, COMPAT_PLANNER_PARAMETERS);

/* Call this from build_simple_rel_hook.  Permits parallel paths if the statement can use them. */
extern void write_path_note_relation(PlannerInfo *root);

/*
 * Call this first from set_rel_pathlist_hook.  Adds the partial paths of a
 * subquery that the planner has ruled out for workers only because it had not
 * yet come across a table.
 */
extern void write_path_reconsider_subquery(PlannerInfo *root, RelOptInfo *rel);

/* Replaces the final paths of an INSERT if a LakeWrite node is cheaper.  input has its rows. */
extern void write_path_add(PlannerInfo *root, RelOptInfo *input, RelOptInfo *output);

/* Returns the cost of encoding and compressing rows of this total size. */
extern Cost write_path_cost(double bytes);

#endif							/* LAKE_WRITE_PATH_H */
