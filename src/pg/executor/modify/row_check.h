/*
 * Checks of a row before it is written.  Private to this folder.
 */
#ifndef LAKE_ROW_CHECK_H
#define LAKE_ROW_CHECK_H

#include "nodes/execnodes.h"

/*
 * These raise the same error as a heap table if the new row in slot violates a
 * row-level security policy or a NOT NULL, CHECK or partition constraint.
 */
extern void row_check_insert(const ModifyTableState *state,
							 ResultRelInfo *result, TupleTableSlot *slot);
extern void row_check_update(EState *estate, ResultRelInfo *result,
							 TupleTableSlot *slot);

#endif							/* LAKE_ROW_CHECK_H */
