/*
 * Sums, averages and variances of integers and numerics, beyond what the kernels do.
 *
 * The kernels keep subtotals in integers.  When one would overflow, or a value is too
 * long or not finite, both are added to numerics, which most groups never need.
 */
#include "postgres.h"

#include <math.h>

#include "utils/datum.h"
#include "utils/fmgrprotos.h"
#include "utils/numeric.h"

#include "pg/datum/numeric_build.h"
#include "pg/executor/agg/exact_sum.h"
#include "pg/executor/agg/transition.h"
#include "pg/executor/expr/expr_kernel.h"
#include "pg/executor/expr/vector_type.h"

static Datum
make_numeric(LakeInt128 value, int scale)
{
	void	   *numeric = palloc(NUMERIC_BUILD128_SIZE);

	numeric_build128(numeric, value, scale);
	return PointerGetDatum(numeric);
}

Word
exact_from_integer(LakeInt128 value)
{
	return value >= PACKED_MIN_VALUE && value <= PACKED_MAX_VALUE ? packed_make(value, 0) :
		(Word) make_numeric(value, 0);
}

Word
exact_average(Word sum, int64 count)
{
	Word		average;

	if (kernel_divide_decimals(sum, exact_from_integer(count), &average))
		return average;
	return packed_from_datum(DirectFunctionCall2(numeric_div, numeric_word_to_datum(sum),
												 make_numeric(count, 0)));
}

/* ---- sums ---- */

/* The host's part of the state is that of PostgreSQL's own sum(numeric). */
static void
add_to_host(AggregateState *state, Word value, MemoryContext context)
{
	if (value != 0)
		state->host = (Word) transition_call(numeric_avg_accum, (Datum) state->host,
											 numeric_word_to_datum(value), context);
}

void
exact_sum_add(AggregateState *state, Word value, MemoryContext context)
{
	add_to_host(state, state->value, context);
	add_to_host(state, value, context);
	state->value = 0;
}

Word
exact_sum_total(AggregateState *state, MemoryContext context)
{
	if (state->host == 0)
		return state->value;
	exact_sum_add(state, 0, context);
	return packed_from_datum(transition_call(numeric_sum, (Datum) state->host, 0, context));
}

/* ---- variances ---- */

static Datum
multiply(Datum a, Datum b)
{
	return DirectFunctionCall2(numeric_mul, a, b);
}

void
exact_moments_add(ExactMoments *state, const Datum sums[2], MemoryContext context)
{
	for (int i = 0; i < 2; i++)
	{
		Datum		old = (Datum) state->host[i];
		Datum		sum = old == 0 ? sums[i] : DirectFunctionCall2(numeric_add, old, sums[i]);
		MemoryContext caller = MemoryContextSwitchTo(context);

		state->host[i] = (Word) datumCopy(sum, false, -1);
		MemoryContextSwitchTo(caller);
		if (old != 0)
			pfree(DatumGetPointer(old));
	}
}

static void
get_subtotals(const ExactMoments *state, Datum sums[2])
{
	sums[0] = make_numeric(state->sum, state->scale);
	sums[1] = make_numeric(state->squares, state->scale);
	if (state->scale > 0)
		sums[1] = multiply(sums[1], make_numeric(1, state->scale));
}

void
exact_moments_add_value(ExactMoments *state, Word value, MemoryContext context)
{
	Datum		sums[2] = {numeric_word_to_datum(value)};

	sums[1] = multiply(sums[0], sums[0]);
	exact_moments_add(state, sums, context);
	/* The kernel can continue with empty subtotals, in the latest scale. */
	if (packed_is_valid(value) || state->squares >> 120 != 0)
	{
		get_subtotals(state, sums);
		exact_moments_add(state, sums, context);
		state->sum = state->squares = 0;
		state->scale = packed_is_valid(value) ? packed_scale(value) : state->scale;
	}
}

void
exact_moments_total(const ExactMoments *state, Datum sums[2])
{
	get_subtotals(state, sums);
	for (int i = 0; i < 2 && state->host[0] != 0; i++)
		sums[i] = DirectFunctionCall2(numeric_add, sums[i], (Datum) state->host[i]);
}

/* Returns the integer nearest to the square root of a value between 1 and 2 ^ 126. */
static LakeInt128
rounded_root(LakeInt128 value)
{
	LakeInt128	root = (LakeInt128) sqrt((double) value);

	/*
	 * One step of Newton's method leaves the root's integer part, or one
	 * more.
	 */
	root = (root + value / root) / 2;
	while (root * root > value)
		root--;
	return root + (value - root * root > root);
}

/* Does the work of exact_variance() in integers, unless they are too short for it. */
static bool
integer_variance(const ExactMoments *state, bool is_sample, bool is_deviation, Word *result)
{
	LakeInt128	value;
	int			scale;

	if (state->host[0] != 0 || state->squares >> 94 != 0 || state->count >> 27 != 0 ||
		state->scale * 2 > PACKED_MAX_DIGITS)
		return false;
	value = state->count * state->squares - state->sum * state->sum;
	if (value <= 0 || value > PACKED_MAX_VALUE ||
		!kernel_decimal_quotient(packed_make(value, state->scale * 2),
								 packed_make(state->count * (state->count - is_sample), 0),
								 &value, &scale))
		return false;
	for (int zeros = is_deviation ? scale : 0; zeros > 0; zeros -= PACKED_MAX_DIGITS)
	{
		if (__builtin_mul_overflow(value, packed_power(Min(zeros, PACKED_MAX_DIGITS)), &value) ||
			value >> 126 != 0)
			return false;
	}
	*result = kernel_make_decimal(is_deviation ? rounded_root(value) : value, scale);
	return true;
}

/* This follows numeric_stddev_internal().  Infinite values lead to NaN by themselves. */
Word
exact_variance(const ExactMoments *state, bool is_sample, bool is_deviation)
{
	Datum		sums[2];
	Datum		result;
	Word		word;
	int			scale;

	if (integer_variance(state, is_sample, is_deviation, &word))
		return word;
	exact_moments_total(state, sums);
	result = DirectFunctionCall2(numeric_sub, multiply(make_numeric(state->count, 0), sums[1]),
								 multiply(sums[0], sums[0]));
	if (DatumGetBool(DirectFunctionCall2(numeric_le, result, make_numeric(0, 0))))
		return packed_make(0, 0);
	result = DirectFunctionCall2(numeric_div, result,
								 make_numeric((LakeInt128) state->count *
											  (state->count - is_sample), 0));
	scale = numeric_display_scale((struct varlena *) DatumGetPointer(result));
	if (!is_deviation || scale < 0)
		return packed_from_datum(result);

	/*
	 * The root has the scale of the variance, but numeric_sqrt() may choose a
	 * larger one.  With this many digits, rounding twice does no harm.
	 */
	result = DirectFunctionCall2(numeric_round, result, Int32GetDatum(2 * scale + 24));
	return packed_from_datum(DirectFunctionCall2(numeric_round,
												 DirectFunctionCall1(numeric_sqrt, result),
												 Int32GetDatum(scale)));
}
