/*
 * FDW callbacks that modify a table.  See "FDW Routines for Updating Foreign
 * Tables" in the PostgreSQL documentation for their arguments.
 */
#ifndef LAKE_MODIFY_H
#define LAKE_MODIFY_H

#include "nodes/execnodes.h"
#include "nodes/pathnodes.h"

/*
 * Registers rel as the target of a direct DELETE.  Raises an error if rows
 * cannot be deleted from it.  Must be called in the query's memory context.
 */
extern void modify_begin_direct_delete(Relation rel, Oid user, EState *estate);

/*
 * Prepares result for the per-row callback of an UPDATE or DELETE action of
 * MERGE on the open result relation target.  Must be called in the query's memory
 * context, and be followed by lakeEndForeignModify().
 */
extern void modify_begin_merge_action(const ResultRelInfo *target, ResultRelInfo *result,
									  const MergeAction *action);

/* Has the statement already updated or deleted the subplan row's target row? */
extern bool modify_has_changed_row(const ResultRelInfo *result, TupleTableSlot *plan_slot);

/* Returns the commands that the table's options allow.  Does no I/O. */
extern int	lakeIsForeignRelUpdatable(Relation rel);

/* Adds the junk columns: ctid, and the whole row for DELETE ... RETURNING. */
extern void lakeAddForeignUpdateTargets(PlannerInfo *root, Index rtindex,
										RangeTblEntry *target_rte,
										Relation target_relation);

/* Returns the attribute numbers that an UPDATE assigns, or NIL otherwise. */
extern List *lakePlanForeignModify(PlannerInfo *root, ModifyTable *plan,
								   Index result_relation, int subplan_index);

/* Opens the table for writing, raising an error if that is not possible. */
extern void lakeBeginForeignModify(ModifyTableState *state,
								   ResultRelInfo *result, List *fdw_private,
								   int subplan_index, int eflags);

/* Checks the row's constraints and buffers it. Returns slot. */
extern TupleTableSlot *lakeExecForeignInsert(EState *estate,
											 ResultRelInfo *result,
											 TupleTableSlot *slot,
											 TupleTableSlot *plan_slot);

/*
 * Deletes the old row and queues its replacement.  Returns slot, or NULL if
 * the statement has already modified the row.
 */
extern TupleTableSlot *lakeExecForeignUpdate(EState *estate,
											 ResultRelInfo *result,
											 TupleTableSlot *slot,
											 TupleTableSlot *plan_slot);

/*
 * Records the deletion of a row.  Returns slot, or NULL if the statement has
 * already modified the row.
 */
extern TupleTableSlot *lakeExecForeignDelete(EState *estate,
											 ResultRelInfo *result,
											 TupleTableSlot *slot,
											 TupleTableSlot *plan_slot);

/* Completes the updated rows. May raise a conflict or I/O error. */
extern void lakeEndForeignModify(EState *estate, ResultRelInfo *result);

/* Opens the table for INSERT, COPY or tuple routing. */
extern void lakeBeginForeignInsert(ModifyTableState *state,
								   ResultRelInfo *result);

/* Returns the inserter of a result relation that is open for INSERT. */
extern struct Inserter *modify_inserter(const ResultRelInfo *result);

/* Releases the insert state, which remains cached for later statements. */
extern void lakeEndForeignInsert(EState *estate, ResultRelInfo *result);

/* Records a pending truncation of each table. */
extern void lakeExecForeignTruncate(List *relations, DropBehavior behavior,
									bool restart_sequences);

#endif							/* LAKE_MODIFY_H */
