/*
 * Constraint and row-level security checks for new rows.
 */
#ifndef LAKE_ROW_CHECK_H
#define LAKE_ROW_CHECK_H

#include "nodes/execnodes.h"

#include "pg/relation/relation.h"

/*
 * Returns what to pass as "result" to the checks below: result itself, or a copy in the query's
 * memory without the NOT NULL constraints of the relation's missing columns.
 */
extern ResultRelInfo *row_check_target(EState *estate, ResultRelInfo *result,
									   const LakeRelation *relation);

/*
 * Does the row to be inserted come from another partition?  Before PostgreSQL 17, this is also
 * true if a concurrent change has turned a match of MERGE into an INSERT.
 */
extern bool row_may_have_moved(ModifyTableState *state, TupleTableSlot *plan_slot);

/*
 * Raises the error that a heap table would if the row to be inserted violates
 * a row-level security policy or a NOT NULL, CHECK or partition constraint.
 */
extern void row_check_insert(ModifyTableState *state,
							 ResultRelInfo *result, TupleTableSlot *slot,
							 TupleTableSlot *plan_slot);

/*
 * Raises an error if the new version of an updated row violates a policy or a
 * constraint.  The row cannot move to another partition.
 */
extern void row_check_update(EState *estate, ResultRelInfo *result,
							 TupleTableSlot *slot);

/* Discards a new row's defaults for the columns that another engine has dropped. */
extern void row_discard_lost_defaults(ModifyTableState *state, ResultRelInfo *result,
									  const LakeRelation *relation, TupleTableSlot *slot);

#endif							/* LAKE_ROW_CHECK_H */
