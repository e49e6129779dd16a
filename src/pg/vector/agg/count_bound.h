/*
 * Skipping the rows of groups that are too small for ORDER BY count DESC with a LIMIT.
 */
#ifndef LAKE_COUNT_BOUND_H
#define LAKE_COUNT_BOUND_H

#include "pg/vector/agg/agg_state.h"

/*
 * Returns a palloc'd bound for a node whose groups are wanted in descending order of an output.
 * Returns NULL if that is not a count, or if skipping a row could hide an error.
 */
extern CountBound *count_bound_create(VectorAgg *agg, const AggOutput *key);

/*
 * Prepares to count a partition of so many rows, of which only the groups with a count of at least
 * min_count are wanted.  Returns false if that would not pay.
 */
extern bool count_bound_begin(CountBound *bound, uint64 rows, int64 min_count);

/* Counts all rows of a source, which belong to the node's current stage. */
extern void count_bound_add(CountBound *bound, BatchSource *source);

/*
 * Returns a flag for each row that was counted, in the same order, that is 1 if its group may be
 * wanted.  Sets *needed to the number of those.  The flags last until the next partition begins.
 */
extern const uint8 *count_bound_finish(CountBound *bound, uint32 *needed);

#endif							/* LAKE_COUNT_BOUND_H */
