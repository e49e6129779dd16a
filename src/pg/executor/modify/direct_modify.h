/*
 * FDW callbacks for a DELETE whose quals are all pushed down.
 */
#ifndef LAKE_DIRECT_MODIFY_H
#define LAKE_DIRECT_MODIFY_H

#include "nodes/execnodes.h"
#include "nodes/pathnodes.h"

/* Converts the scan into a direct DELETE, or returns false if it cannot. */
extern bool lakePlanDirectModify(PlannerInfo *root, ModifyTable *plan,
								 Index result_relation, int subplan_index);

/* Prepares the table for deletion and begins the scan. */
extern void lakeBeginDirectModify(ForeignScanState *node, int eflags);

/* Records all deletions as pending changes, and returns an empty slot. */
extern TupleTableSlot *lakeIterateDirectModify(ForeignScanState *node);

/* Ends the underlying scan. */
extern void lakeEndDirectModify(ForeignScanState *node);

#endif							/* LAKE_DIRECT_MODIFY_H */
