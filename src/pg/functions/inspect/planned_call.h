/*
 * Executes a call of lake.at or lake.changes in a target list, by running a
 * query that has the same call in FROM, where the planner turns it into a scan.
 */
#ifndef LAKE_PLANNED_CALL_H
#define LAKE_PLANNED_CALL_H

#include "nodes/execnodes.h"

#include "pg/util/internal_query.h"

/* Makes a function argument the next of the placeholders $1, $2 and so on. */
extern void planned_call_add(QueryScope *scope, FunctionCallInfo fcinfo, int argument, Oid type);

/*
 * Runs the query under the active snapshot and stores its rows in result, which
 * must have been set up by InitMaterializedSRF().  Not reentrant.
 */
extern void planned_call_run(QueryScope *scope, const char *sql, ReturnSetInfo *result);

#endif							/* LAKE_PLANNED_CALL_H */
