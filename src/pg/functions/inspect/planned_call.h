/*
 * Executes a call of lake.at or lake.changes in a target list, by running a
 * query that has the same call in FROM, where the planner turns it into a scan.
 */
#ifndef LAKE_PLANNED_CALL_H
#define LAKE_PLANNED_CALL_H

#include "nodes/execnodes.h"

/* Sets parameter $(index + 1) to a function argument, without copying it. */
extern void planned_call_set(ParamListInfo params, FunctionCallInfo fcinfo,
							 int argument, Oid type, int index);

/*
 * Runs the query under the active snapshot and stores its rows in result, which
 * must have been set up by InitMaterializedSRF().  Not reentrant.
 */
extern void planned_call_run(const char *sql, ParamListInfo params,
							 ReturnSetInfo *result);

#endif							/* LAKE_PLANNED_CALL_H */
