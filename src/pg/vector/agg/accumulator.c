/*
 * The states of aggregate functions, and their results.
 *
 * The partial state of an aggregate that has a kernel is a bytea that only this file
 * reads.  It has the bytes of the state, and then the numerics that replace its pointers.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_aggregate.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "utils/array.h"
#include "utils/datum.h"
#include "utils/float.h"
#include "utils/fmgroids.h"
#include "utils/fmgrprotos.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"
#include "pg/vector/agg/accumulator.h"
#include "pg/vector/agg/exact_sum.h"
#include "pg/vector/plan/partial_agg.h"

#define SHORT_SIZE offsetof(AggregateState, host)

/* A copy of the state of any kernel.  One in a record has only the bytes that it needs. */
typedef union AnyState
{
	AggregateState simple;
	WideSum		wide;
	ExactMoments exact;
	DoubleMoments doubles;
} AnyState;

static const struct
{
	Accumulate	kernel;
	Size		size;
	bool		has_varlena;	/* at the end of each partial state */
}			methods[] = {
	[AGGREGATE_COUNT] = {accumulate_count, sizeof(int64)},
	[AGGREGATE_INTEGER_SUM] = {accumulate_integer_sum, SHORT_SIZE},
	[AGGREGATE_WIDE_SUM] = {accumulate_wide_sum, sizeof(WideSum)},
	[AGGREGATE_DECIMAL_SUM] = {accumulate_decimal_sum, sizeof(AggregateState), true},
	[AGGREGATE_FLOAT_SUM] = {accumulate_float_sum, SHORT_SIZE},
	[AGGREGATE_DOUBLE_SUM] = {accumulate_double_sum, SHORT_SIZE},
	[AGGREGATE_INTEGER_MIN] = {accumulate_integer_min, SHORT_SIZE},
	[AGGREGATE_INTEGER_MAX] = {accumulate_integer_max, SHORT_SIZE},
	[AGGREGATE_DECIMAL_MIN] = {accumulate_decimal_min, SHORT_SIZE, true},
	[AGGREGATE_DECIMAL_MAX] = {accumulate_decimal_max, SHORT_SIZE, true},
	[AGGREGATE_DOUBLE_MIN] = {accumulate_double_min, SHORT_SIZE},
	[AGGREGATE_DOUBLE_MAX] = {accumulate_double_max, SHORT_SIZE},
	[AGGREGATE_INTEGER_MOMENTS] = {accumulate_integer_moments, sizeof(ExactMoments)},
	[AGGREGATE_DECIMAL_MOMENTS] = {accumulate_decimal_moments, sizeof(ExactMoments)},
	[AGGREGATE_DOUBLE_MOMENTS] = {accumulate_double_moments, offsetof(DoubleMoments, sum_y)},
#if COMPAT_REGRESSION_TRACKS_CONSTANTS
	[AGGREGATE_REGRESSION] = {accumulate_tracked_regression, sizeof(DoubleMoments)},
#else
	[AGGREGATE_REGRESSION] = {accumulate_regression, offsetof(DoubleMoments, constant_x)},
#endif
	[AGGREGATE_OTHER] = {NULL, SHORT_SIZE},
};

static bool
has_exact_moments(AggregateKind kind)
{
	return kind == AGGREGATE_INTEGER_MOMENTS || kind == AGGREGATE_DECIMAL_MOMENTS;
}

void
accumulator_init(Accumulator *accumulator, const Aggref *aggref, Size offset, bool combines)
{
	AggregateKind kind = vector_aggregate_kind(aggref->aggfnoid);

	*accumulator = (Accumulator) {kind, offset, methods[kind].size, combines};
	accumulator->takes_float4 = kind != AGGREGATE_COUNT && aggref->aggargtypes != NIL &&
		getBaseType(linitial_oid(aggref->aggargtypes)) == FLOAT4OID;
	if (kind == AGGREGATE_OTHER)
		accumulator->transition = transition_create(aggref, combines);
}

/* ---- adding rows ---- */

/* A minimum or maximum that cannot be packed.  The state's value points to the last member. */
typedef struct LongExtreme
{
	bool		has_wide;
	WideDecimal wide;			/* saves unpacking it for each row */
	char		numeric[FLEXIBLE_ARRAY_MEMBER];
} LongExtreme;

static inline LongExtreme *
long_extreme(const AggregateState *state)
{
	return word_to_pointer(state->value - offsetof(LongExtreme, numeric));
}

/* Is a value known to leave a minimum or maximum as it is? */
static pg_attribute_always_inline bool
keeps_extreme(const AggregateState *state, bool wants_max, const WideDecimal *value)
{
	WideDecimal old;
	WideDecimal gain;

	if (packed_is_valid(state->value))
		old = wide_from_packed(state->value);
	else if (state->count > 0 && long_extreme(state)->has_wide)
		old = long_extreme(state)->wide;
	else
		return false;
	return (wants_max ? wide_subtract(value, &old, &gain) : wide_subtract(&old, value, &gain)) &&
		gain.value < 0;
}

static void
add_to_extreme(AggregateState *state, bool wants_max, Word value, MemoryContext context)
{
	WideDecimal wide = {0};
	bool		has_wide = decimal_from_word(value, &wide);

	if (has_wide && keeps_extreme(state, wants_max, &wide))
		return;
	if (state->count > 0)
	{
		int			order = DatumGetInt32(DirectFunctionCall2(numeric_cmp,
															  numeric_word_to_datum(state->value),
															  numeric_word_to_datum(value)));

		if (wants_max ? order > 0 : order < 0)
			return;
		if (!packed_is_valid(state->value))
			pfree(long_extreme(state));
	}
	if (!packed_is_valid(value))
	{
		Size		size = datumGetSize((Datum) value, false, -1);
		LongExtreme *copy = MemoryContextAlloc(context, sizeof *copy + size);

		copy->has_wide = has_wide;
		copy->wide = wide;
		value = word_from_pointer(memcpy(copy->numeric, word_to_pointer(value), size));
	}
	state->value = value;
}

/* Adds a value at which the kernel has stopped. */
static void
add_value(AggregateKind kind, void *state, Word value, MemoryContext context)
{
	CHECK_FOR_INTERRUPTS();
	if (kind == AGGREGATE_DECIMAL_SUM)
		exact_sum_add(state, value, context);
	else if (kind == AGGREGATE_DECIMAL_MIN || kind == AGGREGATE_DECIMAL_MAX)
		add_to_extreme(state, kind == AGGREGATE_DECIMAL_MAX, value, context);
	else if (kind == AGGREGATE_INTEGER_MOMENTS)
		exact_moments_add_value(state, exact_from_integer(value), context);
	else if (kind == AGGREGATE_DECIMAL_MOMENTS)
		exact_moments_add_value(state, value, context);
	else
		float_overflow_error();
	++*(int64 *) state;
}

static void
add_rows(AggregateKind kind, const AccumulateRows *rows, MemoryContext context)
{
	for (uint32 i = 0; (i = methods[kind].kernel(rows, i)) < rows->count; i++)
		add_value(kind, rows->groups[rows->is_one_group ? 0 : i] + rows->offset, rows->values[i],
				  context);
}

/* Returns PostgreSQL's transition array for a DoubleMoments of the given size, palloc'd. */
static ArrayType *
moments_to_array(const void *state, Size size)
{
	Datum		elements[sizeof(DoubleMoments) / sizeof(Datum)];

	memcpy(elements, state, size);
	elements[0] = Float8GetDatum(*(const int64 *) state);
	return construct_array(elements, size / sizeof(Datum), FLOAT8OID, sizeof(float8), true,
						   TYPALIGN_DOUBLE);
}

static void
combine_moments(AggregateKind kind, void *state, const AnyState *part, MemoryContext context)
{
	Size		size = methods[kind].size;
	Datum		sum = transition_call(kind == AGGREGATE_REGRESSION ? float8_regr_combine :
									  float8_combine,
									  PointerGetDatum(moments_to_array(state, size)),
									  PointerGetDatum(moments_to_array(part, size)), context);

	memcpy(state, ARR_DATA_PTR(DatumGetArrayTypeP(sum)), size);
}

/* Do the bytes of a state need a varlena after them, to be a partial state? */
static bool
needs_varlena(AggregateKind kind, const AnyState *state)
{
	return has_exact_moments(kind) ? state->exact.host != 0 : methods[kind].has_varlena;
}

static void
add_partial_state(AggregateKind kind, uint8 *state, Datum partial, MemoryContext context)
{
	const char *data = VARDATA_ANY(DatumGetPointer(partial));
	int64		count = *(int64 *) state;
	Datum		datum = 0;
	AnyState	part;

	memcpy(&part, data, methods[kind].size);
	data += methods[kind].size;
	if (needs_varlena(kind, &part))
	{
		uint32		header;

		memcpy(&header, data, sizeof header);
		datum = PointerGetDatum(memcpy(palloc(VARSIZE(&header)), data, VARSIZE(&header)));
		if (!has_exact_moments(kind))
			part.simple.value = packed_from_datum(datum);
	}
	if (has_exact_moments(kind) && datum == 0)
		exact_moments_add_subtotals((ExactMoments *) state, &part.exact, context);
	else if (has_exact_moments(kind))
		exact_moments_add((ExactMoments *) state, datum, context);
	else if (kind == AGGREGATE_WIDE_SUM)
		((WideSum *) state)->sum += part.wide.sum;
	else if (kind == AGGREGATE_DOUBLE_MOMENTS || kind == AGGREGATE_REGRESSION)
		combine_moments(kind, state, &part, context);
	else if (kind != AGGREGATE_COUNT)
		add_rows(kind, &(AccumulateRows) {&state, 0, true, &part.simple.value,
										  &part.simple.value, 1}, context);
	*(int64 *) state = count + part.simple.count;
}

static const Word *
widen_floats(const Word *floats, uint32 count)
{
	Word	   *doubles = palloc(count * sizeof *doubles);

	for (uint32 i = 0; i < count; i++)
		doubles[i] = word_from_double(DatumGetFloat4((Datum) floats[i]));
	return doubles;
}

void
accumulator_add(const Accumulator *accumulator, uint8 *const *groups, bool is_one_group,
				const WordColumn *args, int arg_count, uint32 count, MemoryContext context)
{
	LakeArena  *arena = lake_current_arena();
	AggregateKind kind = accumulator->kind;
	AccumulateRows rows = {groups, accumulator->offset, is_one_group, .count = count};
	const uint32 *present;

	if (kind == AGGREGATE_OTHER)
	{
		transition_advance(accumulator->transition, &rows, args, context);
		return;
	}
	present = word_rows_without_nulls(arena, args, arg_count, &rows.count);
	if (present != word_all_rows() && !is_one_group)
	{
		uint8	  **selected = palloc(rows.count * sizeof *selected);

		for (uint32 i = 0; i < rows.count; i++)
			selected[i] = groups[present[i]];
		rows.groups = selected;
	}
	if (kind != AGGREGATE_COUNT || accumulator->combines)
	{
		rows.values = word_select(arena, &(WordColumn) {args[0].values}, present,
								  rows.count).values;
		rows.others = arg_count == 1 ? rows.values :
			word_select(arena, &args[1], present, rows.count).values;
	}
	if (accumulator->combines)
	{
		for (uint32 i = 0; i < rows.count; i++)
			add_partial_state(kind, rows.groups[is_one_group ? 0 : i] + rows.offset,
							  (Datum) rows.values[i], context);
		return;
	}
	if (accumulator->takes_float4)
		rows.values = rows.others = widen_floats(rows.values, rows.count);
	add_rows(kind, &rows, context);
}

/* The compiler specializes this loop for sums. */
static pg_attribute_always_inline void
add_decimals(AggregateKind kind, AccumulateRows rows, DecimalOperand arg, MemoryContext context)
{
	/* With many groups, the long part of a state is rarely in the cache. */
	for (uint32 i = 0; i < rows.count && !rows.is_one_group; i++)
	{
		const AggregateState *state = (void *) (rows.groups[i] + rows.offset);

		if (kind == AGGREGATE_DECIMAL_SUM)
			__builtin_prefetch(word_to_pointer(state->host));
		else if (!packed_is_valid(state->value))
			__builtin_prefetch(long_extreme(state));
	}
	for (uint32 i = 0; i < rows.count; i++)
	{
		AggregateState *state = (void *) (rows.groups[rows.is_one_group ? 0 : i] + rows.offset);

		if (decimal_is_wide(&arg, i) &&
			(kind == AGGREGATE_DECIMAL_SUM ? exact_sum_add_wide(state, &arg.wide[i], context) :
			 keeps_extreme(state, kind == AGGREGATE_DECIMAL_MAX, &arg.wide[i])))
			state->count++;
		else if (arg.words[i] != 0)
			add_value(kind, state, decimal_operand_word(&arg, i), context);
	}
}

void
accumulator_add_decimals(const Accumulator *accumulator, uint8 *const *groups, bool is_one_group,
						 const DecimalOperand *arg, uint32 count, MemoryContext context)
{
	AccumulateRows rows = {groups, accumulator->offset, is_one_group, .count = count};

	if (accumulator->kind == AGGREGATE_DECIMAL_SUM)
		add_decimals(AGGREGATE_DECIMAL_SUM, rows, *arg, context);
	else
		add_decimals(accumulator->kind, rows, *arg, context);
}

/* ---- results ---- */

/* How the results of one call of accumulator_finish() are computed */
typedef struct Finisher
{
	AggregateKind kind;
	const AggregateResult *result;
	MemoryContext context;
	Oid			function;		/* PostgreSQL's final function, if it matters */
	FmgrInfo	call;			/* of that function, for DoubleMoments */
} Finisher;

static Oid
final_function(Oid aggregate)
{
	return ((Form_pg_aggregate) GETSTRUCT(system_cached_row(AGGFNOID, aggregate)))->aggfinalfn;
}

static int64
integer_sum(const Finisher *finisher, const AggregateState *state)
{
	return (int64) ((uint64) state->value + (uint64) finisher->result->addend * state->count);
}

static Word
make_partial_state(const Finisher *finisher, void *state)
{
	AggregateKind kind = finisher->kind;
	Size		size = VARHDRSZ + methods[kind].size;
	Datum		datum = 0;
	AnyState	copy;
	char	   *partial;

	memcpy(&copy, state, methods[kind].size);
	if (kind == AGGREGATE_INTEGER_SUM)
		copy.simple.value = integer_sum(finisher, state);
	else if (has_exact_moments(kind))
		datum = needs_varlena(kind, &copy) ? exact_moments_serialize(state) : (Datum) 0;
	else if (methods[kind].has_varlena)
		datum = numeric_word_to_datum(kind != AGGREGATE_DECIMAL_SUM ? copy.simple.value :
									  exact_sum_total(state, finisher->context));
	partial = memcpy((char *) palloc(size) + VARHDRSZ, &copy, methods[kind].size);
	partial -= VARHDRSZ;
	if (datum != 0)
	{
		const struct varlena *value = PG_DETOAST_DATUM(datum);

		partial = repalloc(partial, size + VARSIZE(value));
		memcpy(partial + size, value, VARSIZE(value));
		size += VARSIZE(value);
	}
	SET_VARSIZE(partial, size);
	return word_from_pointer(partial);
}

static Word
finish_sum(const Finisher *finisher, void *state)
{
	Oid			function = finisher->function;
	Word		sum;

	if (finisher->result->aggref->aggtype == INT8OID)
		return integer_sum(finisher, state);
	if (finisher->kind == AGGREGATE_DECIMAL_SUM)
		sum = exact_sum_total(state, finisher->context);
	else
		sum = exact_from_integer(finisher->kind == AGGREGATE_WIDE_SUM ? ((WideSum *) state)->sum :
								 integer_sum(finisher, state));
	return function == F_NUMERIC_SUM || function == F_NUMERIC_POLY_SUM ? sum :
		exact_average(sum, *(int64 *) state);
}

static Word
finish_variance(Oid function, const ExactMoments *state, bool *is_null)
{
	bool		is_deviation = function == F_NUMERIC_STDDEV_SAMP ||
		function == F_NUMERIC_STDDEV_POP || function == F_NUMERIC_POLY_STDDEV_SAMP ||
		function == F_NUMERIC_POLY_STDDEV_POP;
	bool		is_sample = function == F_NUMERIC_STDDEV_SAMP || function == F_NUMERIC_VAR_SAMP ||
		function == F_NUMERIC_POLY_STDDEV_SAMP || function == F_NUMERIC_POLY_VAR_SAMP;

	*is_null = is_sample && state->count == 1;
	return *is_null ? 0 : exact_variance(state, is_sample, is_deviation);
}

static Word
finish_moments(Finisher *finisher, const void *state, bool *is_null)
{
	LOCAL_FCINFO(call, 1);
	Datum		result;

	InitFunctionCallInfoData(*call, &finisher->call, 1, InvalidOid, NULL, NULL);
	call->args[0].value = PointerGetDatum(moments_to_array(state, methods[finisher->kind].size));
	call->args[0].isnull = false;
	result = FunctionCallInvoke(call);
	*is_null = call->isnull;
	return *is_null ? 0 : (Word) result;
}

/* Returns the result for a kernel's state that has rows. */
static Word
finish_state(Finisher *finisher, void *state, bool *is_null)
{
	Word		value;

	if (DO_AGGSPLIT_SKIPFINAL(finisher->result->aggref->aggsplit))
		return make_partial_state(finisher, state);
	switch (finisher->kind)
	{
		case AGGREGATE_INTEGER_SUM:
		case AGGREGATE_WIDE_SUM:
		case AGGREGATE_DECIMAL_SUM:
			return finish_sum(finisher, state);
		case AGGREGATE_INTEGER_MOMENTS:
		case AGGREGATE_DECIMAL_MOMENTS:
			return finish_variance(finisher->function, state, is_null);
		case AGGREGATE_DOUBLE_MOMENTS:
		case AGGREGATE_REGRESSION:
			return finish_moments(finisher, state, is_null);
		default:
			value = ((AggregateState *) state)->value;
			return finisher->result->aggref->aggtype != FLOAT4OID ? value :
				(Word) Float4GetDatum((float4) word_to_double(value));
	}
}

WordColumn
accumulator_finish(const Accumulator *accumulator, const AggregateResult *result,
				   uint8 *const *groups, uint32 count, MemoryContext context)
{
	Finisher	finisher = {accumulator->kind, result, context};
	Word	   *values = palloc(count * sizeof *values);
	bool	   *nulls;
	WordColumn	column = {values, NULL, GENERATION_PERMANENT};

	if (finisher.kind == AGGREGATE_COUNT && !DO_AGGSPLIT_SKIPFINAL(result->aggref->aggsplit))
	{
		for (uint32 i = 0; i < count; i++)
			values[i] = *(const int64 *) (groups[i] + accumulator->offset);
		return column;
	}
	nulls = palloc(count);
	finisher.function = final_function(result->aggref->aggfnoid);
	if (finisher.kind == AGGREGATE_DOUBLE_MOMENTS || finisher.kind == AGGREGATE_REGRESSION)
		fmgr_info(finisher.function, &finisher.call);
	for (uint32 i = 0; i < count; i++)
	{
		void	   *state = groups[i] + accumulator->offset;

		if (finisher.kind == AGGREGATE_OTHER)
		{
			Datum		value = transition_finish(accumulator->transition, state, context,
												  &nulls[i]);

			values[i] = nulls[i] ? 0 : vector_type_word(result->type, value, NULL);
		}
		else
		{
			nulls[i] = *(int64 *) state == 0;
			values[i] = nulls[i] ? 0 : finish_state(&finisher, state, &nulls[i]);
		}
		if (nulls[i])
			column.nulls = nulls;
		else if (vector_type_is_pointer(result->type, values[i]))
			column.generation = GENERATION_NONE;
	}
	return column;
}

/* ---- moving states between tables ---- */

/* Is the state of this kind just a count and one value? */
static bool
has_simple_state(AggregateKind kind)
{
	switch (kind)
	{
		case AGGREGATE_COUNT:
		case AGGREGATE_INTEGER_SUM:
		case AGGREGATE_DECIMAL_SUM:
		case AGGREGATE_FLOAT_SUM:
		case AGGREGATE_DOUBLE_SUM:
		case AGGREGATE_INTEGER_MIN:
		case AGGREGATE_INTEGER_MAX:
		case AGGREGATE_DECIMAL_MIN:
		case AGGREGATE_DECIMAL_MAX:
		case AGGREGATE_DOUBLE_MIN:
		case AGGREGATE_DOUBLE_MAX:
			return true;
		case AGGREGATE_WIDE_SUM:
		case AGGREGATE_INTEGER_MOMENTS:
		case AGGREGATE_DECIMAL_MOMENTS:
		case AGGREGATE_DOUBLE_MOMENTS:
		case AGGREGATE_REGRESSION:
		case AGGREGATE_OTHER:
			return false;
	}
	pg_unreachable();
}

StateTransfer *
state_transfer_create(const Accumulator *accumulator, const Aggref *aggref)
{
	StateTransfer *transfer = palloc0(sizeof *transfer);
	const Aggref *partial = vector_agg_partial(aggref);
	AggregateKind kind = accumulator->kind;
	Oid			type = partial->aggtype;

	accumulator_init(&transfer->combiner, partial, accumulator->offset, true);
	transfer->is_simple = has_simple_state(kind);
	if (transfer->is_simple)
		type = methods[kind].has_varlena ? NUMERICOID : INT8OID;
	transfer->partial = (AggregateResult) {partial, vector_type_create(type)};
	if (transfer->is_simple && kind != AGGREGATE_COUNT)
		transfer->types = list_make1(unconstify(WordType *, &word_type_plain));
	transfer->types = lappend(transfer->types,
							  unconstify(WordType *, &transfer->partial.type->words));
	return transfer;
}

/* Returns the sums or extremes of count groups, which are NULL for those without rows. */
static WordColumn
export_values(const StateTransfer *transfer, uint8 *const *groups, uint32 count,
			  MemoryContext context)
{
	Word	   *values = palloc(count * sizeof *values);
	bool	   *nulls = palloc(count);
	WordColumn	column = {values, NULL, GENERATION_PERMANENT};

	for (uint32 i = 0; i < count; i++)
	{
		AggregateState *state = (AggregateState *) (groups[i] + transfer->combiner.offset);

		values[i] = 0;
		if ((nulls[i] = state->count == 0))
			column.nulls = nulls;
		else if (transfer->combiner.kind == AGGREGATE_DECIMAL_SUM)
			values[i] = exact_sum_total(state, context);
		else
			values[i] = state->value;
		if (!nulls[i] && vector_type_is_pointer(transfer->partial.type, values[i]))
			column.generation = GENERATION_NONE;
	}
	return column;
}

WordColumn
state_transfer_export(const StateTransfer *transfer, int column, uint8 *const *groups,
					  uint32 count, MemoryContext context)
{
	Word	   *counts;

	if (!transfer->is_simple)
		return accumulator_finish(&transfer->combiner, &transfer->partial, groups, count, context);
	if (column > 0)
		return export_values(transfer, groups, count, context);
	counts = palloc(count * sizeof *counts);
	for (uint32 i = 0; i < count; i++)
		counts[i] = *(const int64 *) (groups[i] + transfer->combiner.offset);
	return (WordColumn) {counts, NULL, GENERATION_PERMANENT};
}

void
state_transfer_import(const StateTransfer *transfer, uint8 *const *groups, bool is_one_group,
					  const WordColumn *columns, uint32 count, MemoryContext context)
{
	Accumulator plain = {transfer->combiner.kind, transfer->combiner.offset};
	bool		has_values = plain.kind != AGGREGATE_COUNT;

	if (!transfer->is_simple)
	{
		accumulator_add(&transfer->combiner, groups, is_one_group, columns, 1, count, context);
		return;
	}

	/*
	 * A value is added like that of one row, and then the other rows are
	 * counted.
	 */
	if (has_values)
		accumulator_add(&plain, groups, is_one_group, &columns[1], 1, count, context);
	for (uint32 i = 0; i < count; i++)
		*(int64 *) (groups[is_one_group ? 0 : i] + plain.offset) +=
			Max(columns[0].values[i] - has_values, 0);
}
