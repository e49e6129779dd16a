/*
 * Merging sorted runs of rows, a batch at a time.
 */
#ifndef LAKE_RUN_MERGE_H
#define LAKE_RUN_MERGE_H

#include "kernel/block_store.h"
#include "kernel/sort/column_buffer.h"
#include "pg/vector/sort/order_key.h"

typedef struct RunMerge RunMerge;

/*
 * Returns a palloc'd merge of up to max_runs runs of a store, at a time.  The arguments
 * are borrowed.
 */
extern RunMerge *run_merge_create(OrderKey *keys, int key_count, BlockStore *store, int max_runs);

/* Begins to merge count runs.  Run i has the rows from bounds[i] up to bounds[i + 1]. */
extern void run_merge_start(RunMerge *merge, const int64 *bounds, int count);

/*
 * Replaces the rows of a buffer with the next ones of the result, in no particular order.
 * It is empty at the end.  Their values need no copies, and are valid until the next call.
 */
extern void run_merge_next(RunMerge *merge, ColumnBuffer *buffer);

#endif							/* LAKE_RUN_MERGE_H */
