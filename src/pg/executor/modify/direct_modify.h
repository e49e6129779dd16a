/*
 * DELETE without the executor: where nothing but pushed quals decides on rows.
 */
#ifndef LAKE_DIRECT_MODIFY_H
#define LAKE_DIRECT_MODIFY_H

#include "nodes/execnodes.h"
#include "nodes/pathnodes.h"

extern bool lakePlanDirectModify(PlannerInfo *root, ModifyTable *plan,
								 Index result_relation, int subplan_index);
extern void lakeBeginDirectModify(ForeignScanState *node, int eflags);
extern TupleTableSlot *lakeIterateDirectModify(ForeignScanState *node);
extern void lakeEndDirectModify(ForeignScanState *node);

#endif							/* LAKE_DIRECT_MODIFY_H */
