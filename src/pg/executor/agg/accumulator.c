/*
 * The states of aggregate functions, and their results.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "nodes/primnodes.h"
#include "port/pg_bswap.h"
#include "utils/array.h"
#include "utils/datum.h"
#include "utils/fmgroids.h"
#include "utils/fmgrprotos.h"
#include "utils/numeric.h"

#include "kernel/accumulate.h"
#include "pg/executor/agg/accumulator.h"
#include "pg/executor/agg/transition.h"
#include "pg/executor/expr/vector_type.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

/* Adds a value that the kernel has left undone. */
typedef void (*AddValue) (AggregateKind kind, AggregateState *state, Word value,
						  MemoryContext context);

/* ---- sum and avg of integers and numerics ---- */

/*
 * The kernels keep a subtotal in one word.  When it would overflow, or a value
 * is too long or not finite, both go to the transition state of PostgreSQL's own
 * sum(bigint) or sum(numeric), which most groups never need.
 */

/* Adds a value to PostgreSQL's state, or to a new one, and returns the state. */
static Word
accumulate(Word host, bool is_decimal, Word value, MemoryContext context)
{
	Datum		datum = is_decimal && packed_is_valid(value) ? packed_to_datum(value) :
		(Datum) value;

	return (Word) transition_call(is_decimal ? numeric_avg_accum : int8_avg_accum, (Datum) host,
								  datum, context);
}

static void
flush_subtotal(AggregateState *state, bool is_decimal, MemoryContext context)
{
	if (state->value != 0)
		state->host = accumulate(state->host, is_decimal, state->value, context);
	state->value = 0;
}

/*
 * Adds a value that the kernel has left undone.  context holds the group's
 * states.
 */
static void
aggregate_sum_add(AggregateState *state, bool is_decimal, Word value, MemoryContext context)
{
	flush_subtotal(state, is_decimal, context);
	state->host = accumulate(state->host, is_decimal, value, context);
	state->count++;
}

/* Returns the total of a state with rows, as a numeric. */
static Datum
total_as_numeric(AggregateState *state, bool is_decimal, MemoryContext context)
{
	if (state->host == 0)
		return is_decimal ? packed_to_datum(state->value) :
			NumericGetDatum(int64_to_numeric(state->value));
	flush_subtotal(state, is_decimal, context);
	return transition_call(is_decimal ? numeric_sum : numeric_poly_sum, (Datum) state->host, 0,
						   context);
}

static int64
total_as_bigint(AggregateState *state, MemoryContext context)
{
	if (state->host == 0)
		return state->value;
	return DatumGetInt64(DirectFunctionCall1(numeric_int8,
											 total_as_numeric(state, false, context)));
}

/*
 * Returns the serialized state that a Finalize Aggregate node expects.
 *
 * PostgreSQL's state has the right sum, but has counted each subtotal as one row.
 * Both serialization functions write the count first, so we replace it there.
 */
static Datum
serialize_state(AggregateState *state, bool is_decimal, MemoryContext context)
{
	uint64		count = pg_hton64(state->count);
	Word		host = state->host;
	Datum		result;

	if (host == 0)
		host = accumulate(0, is_decimal, state->value, CurrentMemoryContext);
	else
		flush_subtotal(state, is_decimal, context);
	result = transition_call(is_decimal ? numeric_avg_serialize : int8_avg_serialize, (Datum) host,
							 0, context);
	memcpy(VARDATA(DatumGetPointer(result)), &count, sizeof count);
	return result;
}

/* Returns the transition state of avg(smallint) and avg(integer). */
static Datum
count_and_sum(AggregateState *state, MemoryContext context)
{
	Datum		elements[] = {Int64GetDatum(state->count),
	Int64GetDatum(total_as_bigint(state, context))};

	return PointerGetDatum(construct_array(elements, 2, INT8OID, sizeof(int64), true,
										   TYPALIGN_DOUBLE));
}

/*
 * Returns the result of aggref as a word of its result type, which may be
 * palloc'd.  The result is a partial state if the Aggref asks for that.
 */
static Word
aggregate_sum_finish(const Aggref *aggref, AggregateState *state, bool is_decimal,
					 MemoryContext context, bool *is_null)
{
	bool		is_sum = aggref->aggfnoid == F_SUM_NUMERIC || aggref->aggfnoid == F_SUM_INT8;
	Datum		total;

	*is_null = state->count == 0 && aggref->aggtype != INT8ARRAYOID;
	if (*is_null)
		return 0;
	if (aggref->aggtype == INT8OID)
		return total_as_bigint(state, context);
	if (aggref->aggtype == INT8ARRAYOID)
		return (Word) count_and_sum(state, context);
	if (aggref->aggtype == BYTEAOID)
		return (Word) serialize_state(state, is_decimal, context);
	if (is_sum && is_decimal && state->host == 0)
		return state->value;
	total = total_as_numeric(state, is_decimal, context);
	if (!is_sum)
		total = DirectFunctionCall2(numeric_div, total,
									NumericGetDatum(int64_to_numeric(state->count)));
	return packed_from_datum(total);
}

/* ---- accumulators ---- */

static void
add_to_sum(AggregateKind kind, AggregateState *state, Word value, MemoryContext context)
{
	aggregate_sum_add(state, kind == AGGREGATE_DECIMAL_SUM, value, context);
}

/* This raises PostgreSQL's overflow error. */
static void
add_to_double_sum(AggregateKind kind, AggregateState *state, Word value, MemoryContext context)
{
	state->value = (Word) DirectFunctionCall2(float8pl, (Datum) state->value, (Datum) value);
	state->count++;
}

static Datum
numeric_datum(Word word)
{
	return packed_is_valid(word) ? packed_to_datum(word) : (Datum) word;
}

static void
add_to_extreme(AggregateKind kind, AggregateState *state, Word value, MemoryContext context)
{
	if (state->count++ > 0)
	{
		int			order = DatumGetInt32(DirectFunctionCall2(numeric_cmp,
															  numeric_datum(state->value),
															  numeric_datum(value)));

		if (kind == AGGREGATE_DECIMAL_MAX ? order > 0 : order < 0)
			return;
		if (!packed_is_valid(state->value))
			pfree(word_to_pointer(state->value));
	}
	if (!packed_is_valid(value))
	{
		MemoryContext caller = MemoryContextSwitchTo(context);

		value = (Word) datumCopy((Datum) value, false, -1);
		MemoryContextSwitchTo(caller);
	}
	state->value = value;
}

static const struct
{
	Accumulate	kernel;
	AddValue	add;			/* NULL if the kernel does every row */
	Size		size;			/* of the members of AggregateState in use */
}			methods[] = {
	[AGGREGATE_COUNT] = {accumulate_count, NULL, offsetof(AggregateState, value)},
	[AGGREGATE_INTEGER_SUM] = {accumulate_integer_sum, add_to_sum, sizeof(AggregateState)},
	[AGGREGATE_DECIMAL_SUM] = {accumulate_decimal_sum, add_to_sum, sizeof(AggregateState)},
	[AGGREGATE_DOUBLE_SUM] = {accumulate_double_sum, add_to_double_sum,
	offsetof(AggregateState, host)},
	[AGGREGATE_INTEGER_MIN] = {accumulate_integer_min, NULL, offsetof(AggregateState, host)},
	[AGGREGATE_INTEGER_MAX] = {accumulate_integer_max, NULL, offsetof(AggregateState, host)},
	[AGGREGATE_DECIMAL_MIN] = {accumulate_decimal_min, add_to_extreme,
	offsetof(AggregateState, host)},
	[AGGREGATE_DECIMAL_MAX] = {accumulate_decimal_max, add_to_extreme,
	offsetof(AggregateState, host)},
	[AGGREGATE_OTHER] = {NULL, NULL, offsetof(AggregateState, host)},
};

void
accumulator_init(Accumulator *accumulator, const Aggref *aggref, Size offset)
{
	AggregateKind kind = vector_aggregate_kind(aggref->aggfnoid);

	*accumulator = (Accumulator) {kind, offset, methods[kind].size};
	if (kind == AGGREGATE_OTHER)
		accumulator->transition = transition_create(aggref);
}

void
accumulator_add(const Accumulator *accumulator, uint8 *const *groups, const WordColumn *args,
				int arg_count, uint32 count, MemoryContext context)
{
	AggregateKind kind = accumulator->kind;
	const Word *values = word_null_column().values;
	const uint32 *rows;

	if (kind == AGGREGATE_OTHER)
	{
		transition_advance(accumulator->transition, groups, accumulator->offset, args, count,
						   context);
		return;
	}
	rows = word_rows_without_nulls(lake_current_arena(), args, arg_count, &count);
	if (rows != word_all_rows())
	{
		uint8	  **selected = palloc(count * sizeof *selected);

		for (uint32 i = 0; i < count; i++)
			selected[i] = groups[rows[i]];
		groups = selected;
	}
	if (arg_count > 0)
		values = word_select(lake_current_arena(), args, rows, count).values;
	for (uint32 i = 0; i < count; i++)
	{
		i += methods[kind].kernel(groups + i, accumulator->offset, values + i, count - i);
		if (i < count)
			methods[kind].add(kind, (AggregateState *) (groups[i] + accumulator->offset), values[i],
							  context);
	}
}

static inline Word
finish_state(const Accumulator *accumulator, const Aggref *aggref, const VectorType *type,
			 AggregateState *state, MemoryContext context, bool *is_null)
{
	Datum		value;

	switch (accumulator->kind)
	{
		case AGGREGATE_COUNT:
			*is_null = false;
			return state->count;
		case AGGREGATE_INTEGER_SUM:
		case AGGREGATE_DECIMAL_SUM:
			return aggregate_sum_finish(aggref, state, accumulator->kind == AGGREGATE_DECIMAL_SUM,
										context, is_null);
		case AGGREGATE_OTHER:
			value = transition_finish(accumulator->transition, state, context, is_null);
			return *is_null ? 0 : vector_type_word(type, value, NULL);
		default:
			*is_null = state->count == 0;
			return state->value;
	}
}

WordColumn
accumulator_finish(const Accumulator *accumulator, const Aggref *aggref, const VectorType *type,
				   const RecordArray *groups, uint32 first, uint32 count, MemoryContext context)
{
	Word	   *values = palloc(count * sizeof *values);
	bool	   *nulls = palloc(count);
	WordColumn	result = {values, NULL, GENERATION_PERMANENT};

	for (uint32 i = 0; i < count; i++)
	{
		uint8	   *state = (uint8 *) record_state(groups, first + i) + accumulator->offset;

		values[i] = finish_state(accumulator, aggref, type, (AggregateState *) state, context,
								 &nulls[i]);
		if (nulls[i])
			result.nulls = nulls;
		else if (vector_type_is_pointer(type, values[i]))
			result.generation = GENERATION_NONE;
	}
	return result;
}
