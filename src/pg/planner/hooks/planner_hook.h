/*
 * Finds the calls of lake.at and lake.changes in FROM and has them converted.
 */
#ifndef LAKE_PLANNER_HOOK_H
#define LAKE_PLANNER_HOOK_H

#include "optimizer/planner.h"

#include "pg/util/compat.h"

/* Converts the calls in a query, and then passes the other arguments to planner. */
extern PlannedStmt *plan_query(planner_hook_type planner, COMPAT_PLANNER_PARAMETERS);

/* Is the caller part of a planner run that plan_query() has started? */
extern bool plan_query_is_running(void);

/*
 * Turns off constraint exclusion if rel is read in another version than the current one, or if
 * other engines could violate its CHECK constraints.  If it is a lake table, also sets
 * plan_reads_lake.  Called from build_simple_rel_hook, before any relation of the query level is
 * excluded.
 */
extern void plan_note_relation(const PlannerInfo *root, RelOptInfo *rel);

#endif							/* LAKE_PLANNER_HOOK_H */
