/*
 * Sums, averages and variances of integers and numerics, beyond what the kernels do.
 *
 * The kernels keep subtotals in integers.  When one would overflow, or a value is too
 * long or not finite, both are added to PostgreSQL's own state, which most groups never need.
 */
#include "postgres.h"

#include <math.h>
#include <stdckdint.h>

#include "libpq/pqformat.h"
#include "utils/fmgrprotos.h"

#include "pg/datum/numeric_build.h"
#include "pg/util/compat.h"
#include "pg/vector/agg/exact_sum.h"
#include "pg/vector/agg/transition.h"
#include "pg/vector/expr/decimal_rows.h"
#include "pg/vector/expr/vector_type.h"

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
	WideDecimal value;
	WideDecimal divisor = {count, 0};

	if (decimal_from_word(sum, &value) && wide_divide(&value, &divisor, &value))
		return decimal_to_word(&value);
	return packed_from_datum(DirectFunctionCall2(numeric_div, numeric_word_to_datum(sum),
												 make_numeric(count, 0)));
}

/* ---- sums ---- */

/* The host's part of the state */
typedef struct LongSum
{
	WideDecimal subtotal;
	Datum		rest;			/* the state of PostgreSQL's sum(), or 0 */
} LongSum;

static void
add_to_rest(LongSum *sum, Word value, MemoryContext context)
{
	sum->rest = transition_call(numeric_avg_accum, sum->rest, numeric_word_to_datum(value),
								context);
}

static inline LongSum *
long_sum(AggregateState *state, MemoryContext context)
{
	if (state->host == 0)
		state->host = word_from_pointer(MemoryContextAllocZero(context, sizeof(LongSum)));
	return word_to_pointer(state->host);
}

bool
exact_sum_add_wide(AggregateState *state, const WideDecimal *value, MemoryContext context)
{
	LongSum    *sum = long_sum(state, context);

	return wide_add(&sum->subtotal, value, &sum->subtotal);
}

static inline void
add_to_host(AggregateState *state, Word value, MemoryContext context)
{
	WideDecimal addend;

	if (value == 0)
		return;
	if (!decimal_from_word(value, &addend) || !exact_sum_add_wide(state, &addend, context))
		add_to_rest(long_sum(state, context), value, context);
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
	LongSum    *sum = word_to_pointer(state->host);

	if (sum == NULL)
		return state->value;
	exact_sum_add(state, 0, context);
	if (sum->rest == 0)
		return decimal_to_word(&sum->subtotal);
	add_to_rest(sum, decimal_to_word(&sum->subtotal), context);
	sum->subtotal.value = 0;
	return packed_from_datum(transition_call(numeric_sum, sum->rest, 0, context));
}

/* ---- variances ---- */

/*
 * The host's part of the state is that of PostgreSQL's own variance(numeric), whose sum of
 * squares can exceed the limits of a numeric.  Its count of rows is not maintained.
 */
void
exact_moments_add(ExactMoments *state, Datum serialized, MemoryContext context)
{
	Datum		other = transition_call(numeric_deserialize, serialized, 0, CurrentMemoryContext);

	state->host = (Word) transition_call(numeric_combine, (Datum) state->host, other, context);
}

/* Appends a numeric as numeric_serialize() does: like numeric_send(), with a wider header. */
static void
send_sum(StringInfo out, Datum sum)
{
	bytea	   *sent = DatumGetByteaP(DirectFunctionCall1(numeric_send, sum));
	StringInfoData in = {VARDATA(sent), VARSIZE(sent) - VARHDRSZ};

	pq_sendint32(out, pq_getmsgint(&in, 2));	/* digits */
	pq_sendint32(out, (int16) pq_getmsgint(&in, 2));	/* weight */
	pq_sendint32(out, pq_getmsgint(&in, 2));	/* sign */
	pq_sendint32(out, pq_getmsgint(&in, 2));	/* scale */
	pq_sendbytes(out, in.data + in.cursor, in.len - in.cursor);
}

/* Returns the kernel's subtotals in the format of numeric_serialize(). */
static Datum
serialize_subtotals(const ExactMoments *state)
{
	Datum		squares = make_numeric(state->squares, state->scale);
	StringInfoData out;

	if (state->scale > 0)
		squares = DirectFunctionCall2(numeric_mul, squares, make_numeric(1, state->scale));
	pq_begintypsend(&out);
	pq_sendint64(&out, Max(state->count, 1));
	send_sum(&out, make_numeric(state->sum, state->scale));
	send_sum(&out, squares);

	/* The largest scale and its count, and the counts of NaN and infinities */
	pq_sendint32(&out, 0);
	for (int i = 0; i < 4; i++)
		pq_sendint64(&out, 0);
	return PointerGetDatum(pq_endtypsend(&out));
}

void
exact_moments_add_subtotals(ExactMoments *state, const ExactMoments *other, MemoryContext context)
{
	LakeInt128	squares = state->squares + other->squares;

	Assert(other->host == 0);
	if (state->count == 0)
		state->scale = other->scale;

	/* The limit is the kernel's, which leaves room for another addition. */
	if (state->scale == other->scale && squares >> 126 == 0)
	{
		state->sum += other->sum;
		state->squares = squares;
	}
	else
		exact_moments_add(state, serialize_subtotals(other), context);
}

void
exact_moments_add_value(ExactMoments *state, Word value, MemoryContext context)
{
	state->host = (Word) transition_call(numeric_accum, (Datum) state->host,
										 numeric_word_to_datum(value), context);
	/* The kernel can continue with empty subtotals, in the latest scale. */
	if (packed_is_valid(value) || state->squares >> 120 != 0)
	{
		exact_moments_add(state, serialize_subtotals(state), context);
		state->sum = state->squares = 0;
		state->scale = packed_is_valid(value) ? packed_scale(value) : state->scale;
	}
}

Datum
exact_moments_serialize(const ExactMoments *state)
{
	Datum		result = serialize_subtotals(state);
	uint64		count = pg_hton64(state->count);

	if (state->host == 0)
		return result;
	result = transition_call(numeric_deserialize, result, 0, CurrentMemoryContext);
	result = transition_call(numeric_combine, result, (Datum) state->host, CurrentMemoryContext);
	result = transition_call(numeric_serialize, result, 0, CurrentMemoryContext);
	memcpy(VARDATA(DatumGetPointer(result)), &count, sizeof count);
	return result;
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
	WideDecimal variance;
	WideDecimal divisor;

	if (state->host != 0 || state->squares >> 94 != 0 || state->count >> 27 != 0 ||
		state->scale * 2 > PACKED_MAX_DIGITS)
		return false;
	value = state->count * state->squares - state->sum * state->sum;
	*result = packed_make(0, 0);
	if (value == 0)
		return true;
	variance = (WideDecimal) {value, state->scale * 2};
	divisor = (WideDecimal) {state->count * (state->count - is_sample), 0};
	if (!wide_divide(&variance, &divisor, &variance))
		return false;
	if (is_deviation)
	{
		value = variance.value;
		for (int zeros = variance.scale; zeros > 0; zeros -= PACKED_MAX_DIGITS)
		{
			if (ckd_mul(&value, value, packed_power(Min(zeros, PACKED_MAX_DIGITS))) ||
				value >> 126 != 0)
				return false;
		}
		variance.value = rounded_root(value);
	}
	*result = decimal_to_word(&variance);
	return true;
}

Word
exact_variance(const ExactMoments *state, bool is_sample, bool is_deviation)
{
	Datum		total;
	Word		word;
	PGFunction	finalize;

	if (integer_variance(state, is_sample, is_deviation, &word))
		return word;
	total = transition_call(numeric_deserialize, exact_moments_serialize(state), 0,
							CurrentMemoryContext);
	if (is_deviation)
		finalize = is_sample ? numeric_stddev_samp : numeric_stddev_pop;
	else
		finalize = is_sample ? numeric_var_samp : numeric_var_pop;
	return packed_from_datum(DirectFunctionCall1(finalize, total));
}
