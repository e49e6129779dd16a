/*
 * Kernels that add a column of values to the aggregate states of their groups.
 *
 * Like the kernels in arithmetic.h, they stop at a row that only the host can
 * handle.  The caller removes NULLs beforehand.  Every state is initially all zeros,
 * and starts with the number of rows added.
 */
#ifndef LAKE_ACCUMULATE_H
#define LAKE_ACCUMULATE_H

#include "kernel/word.h"

/* The state of the simple aggregates, which store only the members that they use */
typedef struct AggregateState
{
	int64_t		count;
	Word		value;			/* the sum or extreme; undefined if no rows */
	Word		host;			/* for the rows that the host has handled */
} AggregateState;

typedef struct WideSum
{
	int64_t		count;
	LakeInt128	sum;
} WideSum;

/* For the variance of integers or decimals */
typedef struct ExactMoments
{
	int64_t		count;
	int64_t		scale;			/* of sum; that of squares is twice as large */
	LakeInt128	sum;
	LakeInt128	squares;
	Word		host;			/* what the host has moved out of those two */
} ExactMoments;

/*
 * For the Youngs-Cramer algorithm, in the order of PostgreSQL's transition arrays.
 * One argument needs only the members before sum_y.
 */
typedef struct DoubleMoments
{
	int64_t		count;
	double		sum_x;
	double		squares_x;		/* of the deviations from the mean */
	double		sum_y;
	double		squares_y;
	double		products;
	double		constant_x;		/* the value of all rows so far, or NaN */
	double		constant_y;
} DoubleMoments;

typedef struct AccumulateRows
{
	uint8_t    *const *groups;	/* row i has its state at groups[i] + offset */
	size_t		offset;
	bool		is_one_group;	/* if so, groups has a single element */
	const Word *values;
	const Word *others;			/* the second argument, or the same as values */
	uint32_t	count;
} AccumulateRows;

/* Adds the rows from number "first" on, and returns the first one not done. */
typedef uint32_t (*Accumulate) (const AccumulateRows *rows, uint32_t first);

/* These use AggregateState, and accumulate_count() only its first member. */
extern uint32_t accumulate_count(const AccumulateRows *rows, uint32_t first);

/* Wraps around, as PostgreSQL's sum of smallints and integers does. */
extern uint32_t accumulate_integer_sum(const AccumulateRows *rows, uint32_t first);

/* A sum of zero bits is empty. */
extern uint32_t accumulate_decimal_sum(const AccumulateRows *rows, uint32_t first);

/*
 * Both take and keep doubles, which the second rounds to single precision.  They stop
 * where finite values would add up to infinity.
 */
extern uint32_t accumulate_double_sum(const AccumulateRows *rows, uint32_t first);
extern uint32_t accumulate_float_sum(const AccumulateRows *rows, uint32_t first);

/* Of equal values, the last one is kept.  NaN is larger than any other double. */
extern uint32_t accumulate_integer_min(const AccumulateRows *rows, uint32_t first);
extern uint32_t accumulate_integer_max(const AccumulateRows *rows, uint32_t first);
extern uint32_t accumulate_decimal_min(const AccumulateRows *rows, uint32_t first);
extern uint32_t accumulate_decimal_max(const AccumulateRows *rows, uint32_t first);
extern uint32_t accumulate_double_min(const AccumulateRows *rows, uint32_t first);
extern uint32_t accumulate_double_max(const AccumulateRows *rows, uint32_t first);

/* Uses WideSum. */
extern uint32_t accumulate_wide_sum(const AccumulateRows *rows, uint32_t first);

/* These use ExactMoments, and stop before an overflow or a change of scale. */
extern uint32_t accumulate_integer_moments(const AccumulateRows *rows, uint32_t first);
extern uint32_t accumulate_decimal_moments(const AccumulateRows *rows, uint32_t first);

/*
 * These use DoubleMoments, and stop where finite values would lead to infinity.  As in
 * SQL, the first argument of a regression is Y.
 */
extern uint32_t accumulate_double_moments(const AccumulateRows *rows, uint32_t first);
extern uint32_t accumulate_regression(const AccumulateRows *rows, uint32_t first);

/*
 * Like PostgreSQL 19, adds no rounding errors for an argument while it is constant.  Only this
 * function needs constant_x and constant_y.
 */
extern uint32_t accumulate_tracked_regression(const AccumulateRows *rows, uint32_t first);

#endif							/* LAKE_ACCUMULATE_H */
