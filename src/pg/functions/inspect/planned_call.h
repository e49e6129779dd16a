/*
 * Executes a call of lake.at or lake.changes in a target list, by running a
 * query that has the same call in FROM, where the planner turns it into a scan.
 */
#ifndef LAKE_PLANNED_CALL_H
#define LAKE_PLANNED_CALL_H

#include "nodes/execnodes.h"

/*
 * ---- planned_call.c: functions that the planner turns into scans, called
 * where it did not see them ----
 */

/* parameter number index + 1 from an argument */
extern void planned_call_set(ParamListInfo params, FunctionCallInfo fcinfo,
							 int argument, Oid type, int index);

/*
 * The same call in a query of its own, under the caller's snapshot; its rows are
 * the function's result.
 */
extern void planned_call_run(const char *sql, ParamListInfo params,
							 ReturnSetInfo *result);

#endif							/* LAKE_PLANNED_CALL_H */
