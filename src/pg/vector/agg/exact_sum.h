/*
 * Sums, averages and variances of integers and numerics, beyond what the kernels do.
 *
 * The functions that take a context keep the state's values there.  Their results are
 * palloc'd, and require a state with rows.
 */
#ifndef LAKE_EXACT_SUM_H
#define LAKE_EXACT_SUM_H

#include "kernel/accumulate.h"
#include "kernel/wide_decimal.h"

/* Returns a word of type numeric for an integer. */
extern Word exact_from_integer(LakeInt128 value);

/* Returns the word for the quotient of a numeric word and a positive count. */
extern Word exact_average(Word sum, int64 count);

/* Adds a numeric word to a state of accumulate_decimal_sum(), without counting it. */
extern void exact_sum_add(AggregateState *state, Word value, MemoryContext context);

/* Likewise, but returns false instead if the subtotal would get too long. */
extern bool exact_sum_add_wide(AggregateState *state, const WideDecimal *value,
							   MemoryContext context);

/* Returns the sum in such a state, as a numeric word. */
extern Word exact_sum_total(AggregateState *state, MemoryContext context);

/* Adds a result of exact_moments_serialize() to a state, without counting its rows. */
extern void exact_moments_add(ExactMoments *state, Datum serialized, MemoryContext context);

/* Likewise adds another state, of which the host has no part. */
extern void exact_moments_add_subtotals(ExactMoments *state, const ExactMoments *other,
										MemoryContext context);

/* Likewise adds one numeric word, at which a kernel has stopped. */
extern void exact_moments_add_value(ExactMoments *state, Word value, MemoryContext context);

/* Returns a state as a bytea, in the format of numeric_serialize(). */
extern Datum exact_moments_serialize(const ExactMoments *state);

/* Returns the variance or its root as a numeric word.  A sample needs two rows. */
extern Word exact_variance(const ExactMoments *state, bool is_sample, bool is_deviation);

#endif							/* LAKE_EXACT_SUM_H */
