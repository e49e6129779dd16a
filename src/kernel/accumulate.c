/*
 * Kernels for count, sum, min, max, variance and regression.
 *
 * Each has a step function, which adds one row to a state apart from counting it, or
 * returns false.  A state that would overflow is left as it is, unless that is an error.
 */
#include <math.h>
#include <stdckdint.h>

#include "kernel/accumulate.h"
#include "kernel/packed_decimal.h"

#define STEP static inline __attribute__((always_inline)) bool

/* The first two members of AggregateState */
typedef struct ShortState
{
	int64_t		count;
	Word		value;
} ShortState;

/* Defines an Accumulate function.  The state of a single group stays in registers. */
#define DEFINE_ACCUMULATE(name, State, size, step) \
uint32_t \
name(const AccumulateRows *arguments, uint32_t first) \
{ \
	const AccumulateRows rows = *arguments; \
	uint32_t	i = first; \
\
	if (rows.is_one_group) \
	{ \
		State		copy = {0}; \
\
		memcpy(&copy, rows.groups[0] + rows.offset, size); \
		for (; i < rows.count && step(&copy, rows.values[i], rows.others[i]); i++) \
			copy.count++; \
		memcpy(rows.groups[0] + rows.offset, &copy, size); \
		return i; \
	} \
	for (; i < rows.count; i++) \
	{ \
		State	   *state = (State *) (rows.groups[i] + rows.offset); \
\
		if (__builtin_expect(!step(state, rows.values[i], rows.others[i]), 0)) \
			break; \
		state->count++; \
	} \
	return i; \
}

/*
 * Defines a kernel for a ShortState.  "combine" sets r from the old value and the
 * row's, and is false if it cannot.  is_first is true for the first row.
 */
#define DEFINE_SHORT(name, combine) \
STEP \
name##_step(ShortState *state, Word value, Word other) \
{ \
	bool		is_first = state->count == 0; \
	Word		old = state->value; \
	Word		r; \
\
	(void) is_first; \
	(void) other; \
	return (combine) && keep(&state->value, r); \
} \
DEFINE_ACCUMULATE(name, ShortState, sizeof(ShortState), name##_step)

static inline bool
keep(Word *result, Word value)
{
	*result = value;
	return true;
}

static inline bool
add_doubles(Word left, Word right, bool is_single, Word *result)
{
	double		a = word_to_double(left);
	double		b = word_to_double(right);
	double		sum = is_single ? (double) ((float) a + (float) b) : a + b;

	*result = word_from_double(sum);
	return !isinf(sum) || isinf(a) || isinf(b);
}

/* The sum is packed or empty, so one comparison finds a packed value of the same scale. */
STEP
add_decimals(Word sum, Word value, Word *result)
{
	if (__builtin_expect((uint8_t) (sum | 1) == (uint8_t) value, 1))
		return !ckd_add(result, sum & ~PACKED_TAG_MASK, value);
	return packed_add(sum, value, result) ||
		(sum == 0 && packed_is_valid(value) && keep(result, value));
}

static inline bool
choose_decimal(Word old, Word value, bool wants_max, Word *result)
{
	Word		a = old;
	Word		b = value;

	return packed_align(&a, &b) && keep(result, (wants_max ? a > b : a < b) ? old : value);
}

static inline bool
is_less(Word left, Word right)
{
	double		a = word_to_double(left);
	double		b = word_to_double(right);

	return a < b || (isnan(b) && !isnan(a));
}

uint32_t
accumulate_count(const AccumulateRows *arguments, uint32_t first)
{
	const AccumulateRows rows = *arguments;

	if (rows.is_one_group)
		*(int64_t *) (rows.groups[0] + rows.offset) += rows.count - first;
	for (uint32_t i = first; i < rows.count && !rows.is_one_group; i++)
		++* (int64_t *) (rows.groups[i] + rows.offset);
	return rows.count;
}

DEFINE_SHORT(accumulate_integer_sum, keep(&r, (Word) ((uint64_t) old + (uint64_t) value)))

DEFINE_SHORT(accumulate_decimal_sum, add_decimals(old, value, &r))

/* Starting from the first value instead of zero preserves a sum of -0. */
DEFINE_SHORT(accumulate_double_sum, is_first ? keep(&r, value) : add_doubles(old, value, false, &r))

static uint32_t add_floats(const AccumulateRows *arguments, uint32_t first);

DEFINE_SHORT(add_floats, is_first ? keep(&r, value) : add_doubles(old, value, true, &r))

/* Converting the sum of one group to a double and back would take longer than each addition. */
uint32_t
accumulate_float_sum(const AccumulateRows *rows, uint32_t first)
{
	ShortState *state;
	float		sum;

	if (!rows->is_one_group || first == rows->count)
		return add_floats(rows, first);
	state = (ShortState *) (rows->groups[0] + rows->offset);
	sum = state->count == 0 ? -0.0f : (float) word_to_double(state->value);
	for (uint32_t i = first; i < rows->count; i++)
		sum += (float) word_to_double(rows->values[i]);

	/* An overflow leaves the sum infinite or NaN. */
	if (!isfinite(sum))
		return add_floats(rows, first);
	state->value = word_from_double((double) sum);
	state->count += rows->count - first;
	return rows->count;
}

DEFINE_SHORT(accumulate_integer_min, keep(&r, (is_first | (value < old)) ? value : old))

DEFINE_SHORT(accumulate_integer_max, keep(&r, (is_first | (value > old)) ? value : old))

DEFINE_SHORT(accumulate_decimal_min, choose_decimal(is_first ? value : old, value, false, &r))

DEFINE_SHORT(accumulate_decimal_max, choose_decimal(is_first ? value : old, value, true, &r))

DEFINE_SHORT(accumulate_double_min, keep(&r, !is_first && is_less(old, value) ? old : value))

DEFINE_SHORT(accumulate_double_max, keep(&r, !is_first && is_less(value, old) ? old : value))

STEP
add_wide(WideSum *state, Word value, Word other)
{
	(void) other;
	state->sum += value;
	return true;
}

DEFINE_ACCUMULATE(accumulate_wide_sum, WideSum, sizeof(WideSum), add_wide)

/* ---- moments ---- */

STEP
add_integer_moments(ExactMoments *state, Word value, Word other)
{
	LakeInt128	squares = state->squares + (LakeInt128) value * value;

	(void) other;
	/* This leaves room for another square, and is within 38 digits. */
	if (squares >> 126 != 0)
		return false;
	state->sum += value;
	state->squares = squares;
	return true;
}

STEP
add_decimal_moments(ExactMoments *state, Word value, Word other)
{
	if (!packed_is_valid(value))
		return false;
	if (state->count == 0)
		state->scale = packed_scale(value);
	return state->scale == packed_scale(value) &&
		add_integer_moments(state, packed_value(value), other);
}

DEFINE_ACCUMULATE(accumulate_integer_moments, ExactMoments, sizeof(ExactMoments),
				  add_integer_moments)

DEFINE_ACCUMULATE(accumulate_decimal_moments, ExactMoments, sizeof(ExactMoments),
				  add_decimal_moments)

/* Results must not differ from float8_accum(), so the operations have the same order. */
STEP
add_double_moments(DoubleMoments *state, Word value, Word other)
{
	double		x = word_to_double(value);
	double		n = (double) (state->count + 1);
	bool		was_infinite = isinf(state->sum_x);
	double		deviation;

	(void) other;
	state->sum_x += x;
	if (state->count == 0)
	{
		state->squares_x = isfinite(x) ? 0 : NAN;
		return true;
	}
	deviation = x * n - state->sum_x;
	state->squares_x += deviation * deviation / (n * (double) state->count);
	if (!isinf(state->sum_x) && !isinf(state->squares_x))
		return true;
	state->squares_x = NAN;
	return was_infinite || isinf(x);
}

/* Likewise for float8_regr_accum().  An argument that does not vary has no deviation. */
STEP
add_pair(DoubleMoments *state, double x, double y, bool x_varies, bool y_varies)
{
	double		n = (double) (state->count + 1);
	bool		has_finite_x = !isinf(state->sum_x) && !isinf(x);
	bool		has_finite_y = !isinf(state->sum_y) && !isinf(y);
	double		scale;

	state->sum_x += x;
	state->sum_y += y;
	if (state->count == 0)
	{
		state->squares_x = isfinite(x) ? 0 : NAN;
		state->squares_y = isfinite(y) ? 0 : NAN;
		state->products = isfinite(x) && isfinite(y) ? 0 : NAN;
		return true;
	}
	x = x_varies ? x * n - state->sum_x : 0;
	y = y_varies ? y * n - state->sum_y : 0;
	scale = 1.0 / (n * (double) state->count);
	state->squares_x += x * x * scale;
	state->squares_y += y * y * scale;
	state->products += x * y * scale;
	if (((isinf(state->sum_x) || isinf(state->squares_x)) && has_finite_x) ||
		((isinf(state->sum_y) || isinf(state->squares_y)) && has_finite_y) ||
		(isinf(state->products) && has_finite_x && has_finite_y))
		return false;
	state->squares_x = isinf(state->squares_x) ? NAN : state->squares_x;
	state->squares_y = isinf(state->squares_y) ? NAN : state->squares_y;
	state->products = isinf(state->products) ? NAN : state->products;
	return true;
}

STEP
add_regression(DoubleMoments *state, Word value, Word other)
{
	return add_pair(state, word_to_double(other), word_to_double(value), true, true);
}

STEP
add_tracked_regression(DoubleMoments *state, Word value, Word other)
{
	double		y = word_to_double(value);
	double		x = word_to_double(other);

	if (state->count == 0)
	{
		state->constant_x = x;
		state->constant_y = y;
	}
	if (x != state->constant_x)
		state->constant_x = NAN;
	if (y != state->constant_y)
		state->constant_y = NAN;
	return add_pair(state, x, y, isnan(state->constant_x), isnan(state->constant_y));
}

DEFINE_ACCUMULATE(accumulate_double_moments, DoubleMoments, offsetof(DoubleMoments, sum_y),
				  add_double_moments)

DEFINE_ACCUMULATE(accumulate_regression, DoubleMoments, offsetof(DoubleMoments, constant_x),
				  add_regression)

DEFINE_ACCUMULATE(accumulate_tracked_regression, DoubleMoments, sizeof(DoubleMoments),
				  add_tracked_regression)
