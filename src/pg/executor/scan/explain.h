/*
 * EXPLAIN output for lake scans.
 */
#ifndef LAKE_EXPLAIN_H
#define LAKE_EXPLAIN_H

#include "commands/explain.h"
#include "nodes/execnodes.h"

#include "pg/util/compat.h"

/*
 * FDW callback for both scans and direct modifications.  Counts are omitted
 * if they could reveal data that the user has no privilege to read.
 */
extern void lakeExplainForeignScan(ForeignScanState *node,
								   ExplainState *es);

/* Implements FdwRoutine.ExplainForeignModify. */
extern void lakeExplainForeignModify(ModifyTableState *node, ResultRelInfo *target,
									 List *fdw_private, int subplan_index, struct ExplainState *es);

#endif							/* LAKE_EXPLAIN_H */
