/*
 * The UPDATE and DELETE actions of a MERGE on the rows of a lake table.
 */
#ifndef LAKE_MERGE_ROWS_H
#define LAKE_MERGE_ROWS_H

#include "nodes/execnodes.h"
#include "utils/tuplestore.h"

typedef struct MergeRows MergeRows;

/*
 * Takes over the matched rows of a result relation that is a lake table.  The rows of
 * RETURNING are appended to returned.  Allocates in the current memory context, which
 * must be the query's.
 */
extern MergeRows *merge_rows_begin(ModifyTableState *node, ResultRelInfo *result,
								   Tuplestorestate *returned);

/*
 * Performs the first action that applies to a row of the join, and counts it in the
 * node.  Returns false, doing nothing, if the row has no target row.  Raises 21000
 * if the target row would be changed twice.
 */
extern bool merge_rows_apply(MergeRows *rows, TupleTableSlot *join_slot);

/* Completes the updated rows, after the last row of the join. */
extern void merge_rows_end(MergeRows *rows);

#endif							/* LAKE_MERGE_ROWS_H */
