/*
 * Aggregating the input of a vector aggregation node.
 */
#ifndef LAKE_AGG_PASS_H
#define LAKE_AGG_PASS_H

#include "pg/vector/agg/agg_state.h"

/*
 * Replaces agg->groups with the next set of complete groups, which may be empty.
 * Returns false if all groups have been produced.
 */
extern bool agg_next_pass(VectorAgg *agg);

#endif							/* LAKE_AGG_PASS_H */
