/*
 * Executor callbacks that change rows: slots to what the transaction has staged.
 */
#ifndef LAKE_MODIFY_H
#define LAKE_MODIFY_H

#include "nodes/execnodes.h"
#include "nodes/pathnodes.h"

/* begins to change a table by a DELETE that no ModifyTable node drives */
extern void modify_begin_direct_delete(Relation rel, EState *estate);

extern void modify_init(void);

extern void lakeAddForeignUpdateTargets(PlannerInfo *root, Index rtindex,
										RangeTblEntry *target_rte,
										Relation target_relation);
extern List *lakePlanForeignModify(PlannerInfo *root, ModifyTable *plan,
								   Index result_relation, int subplan_index);
extern void lakeBeginForeignModify(ModifyTableState *state,
								   ResultRelInfo *result, List *fdw_private,
								   int subplan_index, int eflags);
extern TupleTableSlot *lakeExecForeignInsert(EState *estate,
											 ResultRelInfo *result,
											 TupleTableSlot *slot,
											 TupleTableSlot *plan_slot);
extern TupleTableSlot *lakeExecForeignUpdate(EState *estate,
											 ResultRelInfo *result,
											 TupleTableSlot *slot,
											 TupleTableSlot *plan_slot);
extern TupleTableSlot *lakeExecForeignDelete(EState *estate,
											 ResultRelInfo *result,
											 TupleTableSlot *slot,
											 TupleTableSlot *plan_slot);
extern void lakeEndForeignModify(EState *estate, ResultRelInfo *result);
extern void lakeBeginForeignInsert(ModifyTableState *state,
								   ResultRelInfo *result);
extern void lakeEndForeignInsert(EState *estate, ResultRelInfo *result);
extern void lakeExecForeignTruncate(List *relations, DropBehavior behavior,
									bool restart_sequences);

#endif							/* LAKE_MODIFY_H */
