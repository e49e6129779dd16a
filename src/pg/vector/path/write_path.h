/*
 * Paths that insert into a lake table in batches or in parallel.
 */
#ifndef LAKE_WRITE_PATH_H
#define LAKE_WRITE_PATH_H

#include "optimizer/planner.h"

/* Calls planner, for which an INSERT into a lake table may then use parallel mode. */
extern PlannedStmt *write_path_plan(planner_hook_type planner, Query *query, const char *text, int options,
									ParamListInfo params);

/* Call this from get_relation_info_hook.  Permits parallel paths if the statement can use them. */
extern void write_path_note_relation(PlannerInfo *root);

/* Replaces the final paths of an INSERT if a LakeWrite node is cheaper.  input has its rows. */
extern void write_path_add(PlannerInfo *root, RelOptInfo *input, RelOptInfo *output);

#endif							/* LAKE_WRITE_PATH_H */
