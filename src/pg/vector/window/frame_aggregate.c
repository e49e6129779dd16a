/*
 * Aggregates over the frames of a window.
 *
 * Neither end of a frame moves backwards.  As in nodeWindowAgg.c, the state gains the rows
 * that enter the frame and loses those that leave it, and starts over if it cannot lose one.
 *
 * The state is a single word at first.  If a value or a sum does not fit, PostgreSQL's
 * transition function takes over, until a frame has no row in common with the one before.
 */
#include "postgres.h"

#include <math.h>
#include <stdckdint.h>

#include "catalog/pg_aggregate.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "utils/datum.h"
#include "utils/memutils.h"

#include "pg/util/compat.h"
#include "pg/vector/agg/exact_sum.h"
#include "pg/vector/agg/transition.h"
#include "pg/vector/expr/vector_expr.h"
#include "pg/vector/window/frame_aggregate.h"

/* Built-in aggregates have no more, apart from those with WITHIN GROUP. */
#define MAX_ARGUMENTS 2

/* With smaller values, neither a sum nor the sum of squares that avg() keeps can overflow. */
#define MAX_FLOAT 1e100

/* The arguments of consecutive rows */
typedef struct Chunk
{
	List	   *args;			/* compiled for each chunk, since they cache
								 * results */
	BatchMemory memory;
	BlockCursor cursor;
	int64		first;
	int64		end;
	WordColumn	columns[MAX_ARGUMENTS];
} Chunk;

struct FrameAggregate
{
	WindowKind	kind;
	bool		is_decimal;		/* is the argument a numeric? */
	bool		sums_floats;
	VectorType *arg_type;
	VectorType *type;
	Transition *transition;
	FmgrInfo	inverse;		/* fn_addr is NULL if there is none */

	const WindowRows *rows;
	bool		defers_errors;
	Chunk		chunks[2];		/* usually one for each end of the frame */
	int			latest_chunk;

	/* The state has these rows. */
	int64		start;
	int64		end;
	bool		uses_transition;
	AggregateState state;
	int64		scale_count;	/* decimals with the scale of their sum */
	MemoryContext state_context;
	MemoryContext call_context;
};

FrameAggregate *
frame_aggregate_create(ExprScope *scope, const List *call, const List *args)
{
	FrameAggregate *self = palloc0(sizeof *self);
	const WindowFunc *function = list_nth(call, WINDOW_CALL_FUNCTION);
	const List *support = list_nth(call, WINDOW_CALL_AGGREGATE);
	Aggref	   *aggref = makeNode(Aggref);
	ListCell   *cell;

	Assert(list_length(args) >= 1 && list_length(args) <= MAX_ARGUMENTS);
	self->kind = intVal(list_nth(call, WINDOW_CALL_KIND));
	self->arg_type = vector_type_create(exprType(linitial(args)));
	self->is_decimal = self->arg_type->kind == DATUM_NUMERIC;
	self->sums_floats = self->arg_type->base == FLOAT8OID &&
		(self->kind == WINDOW_SUM || self->kind == WINDOW_AVG);
	self->type = vector_type_create(function->wintype);
	for (int i = 0; i < lengthof(self->chunks); i++)
		self->chunks[i].args = vector_expr_compile_list(scope, args);
	if (self->kind == WINDOW_COUNT)
		return self;
	aggref->aggfnoid = function->winfnoid;
	aggref->aggtype = function->wintype;
	aggref->inputcollid = function->inputcollid;
	aggref->aggtranstype = linitial_oid(support);
	aggref->aggkind = AGGKIND_NORMAL;
	foreach(cell, args)
		aggref->aggargtypes = lappend_oid(aggref->aggargtypes, exprType(lfirst(cell)));
	self->transition = transition_create(aggref, false);
	if (OidIsValid(lsecond_oid(support)))
		fmgr_info(lsecond_oid(support), &self->inverse);
	return self;
}

static void
restart(FrameAggregate *self, int64 start, bool uses_transition)
{
	if (self->uses_transition)
		MemoryContextReset(self->state_context);
	self->start = self->end = start;
	self->uses_transition = uses_transition || self->kind == WINDOW_OTHER_AGGREGATE;
	self->state = (AggregateState) {0};
}

void
frame_aggregate_start(FrameAggregate *self, const WindowRows *rows)
{
	self->rows = rows;
	self->state_context = AllocSetContextCreate(CurrentMemoryContext, "lake window state",
												ALLOCSET_DEFAULT_SIZES);
	self->call_context = AllocSetContextCreate(CurrentMemoryContext, "lake window call",
											   ALLOCSET_DEFAULT_SIZES);
	for (int i = 0; i < lengthof(self->chunks); i++)
	{
		self->chunks[i] = (Chunk) {self->chunks[i].args};
		batch_memory_init(&self->chunks[i].memory);
	}
	restart(self, 0, false);
}

/* ---- arguments ---- */

static pg_noinline void
load_chunk(FrameAggregate *self, Chunk *chunk, int64 first)
{
	StoredRows	source = window_rows_source(self->rows, &chunk->cursor, NULL, first);
	BatchAttempt attempt;
	uint32		count;

	block_store_seek(self->rows->store, &chunk->cursor, first);
	do
	{
		MemoryContext caller = batch_memory_begin(&chunk->memory);

		count = Min(chunk->cursor.end - first, chunk->memory.limit);
		attempt = batch_attempt_begin(count == 1, self->defers_errors);
		for (int i = 0; i < list_length(chunk->args); i++)
		{
			VectorExpr *arg = list_nth(chunk->args, i);

			chunk->columns[i] = arg->eval(arg, &source.source, word_all_rows(), count, &attempt);
		}
		MemoryContextSwitchTo(caller);
		if (attempt.is_abandoned)
			batch_memory_shorten(&chunk->memory, count);
	} while (attempt.is_abandoned);
	chunk->first = first;
	chunk->end = first + count;
}

/* Returns a chunk that has a row, which replaces the one less recently used. */
static inline const Chunk *
find_chunk(FrameAggregate *self, int64 position)
{
	Chunk	   *chunk = &self->chunks[self->latest_chunk];

	if (position >= chunk->first && position < chunk->end)
		return chunk;
	chunk = &self->chunks[self->latest_chunk ^= 1];
	if (position < chunk->first || position >= chunk->end)
		load_chunk(self, chunk, position);
	return chunk;
}

/* ---- states of one word ---- */

/* Of equal decimals, PostgreSQL keeps the last. */
static inline bool
add_extreme(FrameAggregate *self, Word value)
{
	Word		old = self->state.count == 0 ? value : self->state.value;
	Word		aligned = value;

	if (self->is_decimal && !packed_align(&old, &aligned))
		return false;
	if (self->kind == WINDOW_MAX ? aligned >= old : aligned <= old)
		self->state.value = value;
	return true;
}

static inline bool
add_decimal(FrameAggregate *self, Word value)
{
	if (self->state.count == 0)
		self->state.value = packed_make(0, 0);
	if (self->state.count == 0 || packed_scale(value) > packed_scale(self->state.value))
		self->scale_count = 0;
	if (!packed_add(self->state.value, value, &self->state.value))
		return false;
	self->scale_count += packed_scale(value) == packed_scale(self->state.value);
	return true;
}

/* sum() begins with its first value, which can be -0, whereas avg() begins with 0. */
static bool
add_floats(FrameAggregate *self, const WordColumn *column, uint32 first, uint32 end)
{
	int64		count = self->state.count;
	double		sum = count > 0 ?
		word_to_double(self->state.value) : self->kind == WINDOW_SUM ? -0.0 : 0.0;

	for (uint32 i = first; i < end; i++)
	{
		if (word_is_null(column, i))
			continue;
		if (!(fabs(word_to_double(column->values[i])) < MAX_FLOAT))
			return false;
		sum += word_to_double(column->values[i]);
		count++;
	}
	self->state.value = word_from_double(sum);
	self->state.count = count;
	return true;
}

/* Adds rows of a column to the state.  Returns false if it cannot hold them. */
static inline bool
add_words(FrameAggregate *self, const WordColumn *column, uint32 first, uint32 end)
{
	if (self->sums_floats)
		return add_floats(self, column, first, end);
	for (uint32 i = first; i < end; i++)
	{
		Word		value = column->values[i];

		if (word_is_null(column, i))
			continue;
		if (self->kind != WINDOW_COUNT &&
			!(self->kind >= WINDOW_MIN ? add_extreme(self, value) :
			  self->is_decimal ? add_decimal(self, value) :
			  !ckd_add(&self->state.value, self->state.value, value)))
			return false;
		self->state.count++;
	}
	return true;
}

/* A sum has the largest scale of its values, so it cannot lose the last one with that scale. */
static inline bool
remove_word(FrameAggregate *self, Word value)
{
	Word		old = self->state.value;

	if (--self->state.count == 0 || self->kind == WINDOW_COUNT)
	{
		self->state.value = 0;
		return true;
	}
	/* Subtraction would round differently from PostgreSQL, which starts over. */
	if (self->sums_floats)
		return false;
	if (self->kind >= WINDOW_MIN)
		return (!self->is_decimal || packed_align(&old, &value)) && old != value;
	if (!self->is_decimal)
		return !ckd_sub(&self->state.value, old, value);
	return (packed_scale(value) < packed_scale(old) || --self->scale_count > 0) &&
		packed_subtract(old, value, &self->state.value);
}

static inline Word
finish_word(FrameAggregate *self, bool *is_null)
{
	Word		value = self->state.value;

	*is_null = self->state.count == 0 && self->kind != WINDOW_COUNT;
	if (self->state.count == 0 || self->kind == WINDOW_COUNT)
		return self->state.count;
	if (self->sums_floats && self->kind == WINDOW_AVG)
		return word_from_double(word_to_double(value) / self->state.count);
	if (self->kind != WINDOW_AVG && (self->is_decimal || self->type->kind != DATUM_NUMERIC))
		return value;
	if (!self->is_decimal)
		value = exact_from_integer(value);
	return self->kind == WINDOW_SUM ? value : exact_average(value, self->state.count);
}

/* ---- PostgreSQL's states ---- */

static void
add_by_transition(FrameAggregate *self, const Chunk *chunk, uint32 first, uint32 count)
{
	MemoryContext caller = MemoryContextSwitchTo(self->call_context);
	WordColumn	columns[MAX_ARGUMENTS];
	uint8	   *state = (uint8 *) &self->state;
	AccumulateRows rows = {&state, .is_one_group = true, .count = count};

	for (int i = 0; i < list_length(chunk->args); i++)
		columns[i] = word_column_from(chunk->columns[i], first);
	transition_advance(self->transition, &rows, columns, self->state_context);
	MemoryContextSwitchTo(caller);
	MemoryContextReset(self->call_context);
}

/* The inverse function changes an internal state in place, or else returns NULL. */
static bool
remove_by_transition(FrameAggregate *self, Word value)
{
	LOCAL_FCINFO(call, 2);
	MemoryContext caller;

	if (self->inverse.fn_addr == NULL)
		return false;
	caller = MemoryContextSwitchTo(self->call_context);
	InitFunctionCallInfoData(*call, &self->inverse, 2, InvalidOid, NULL, NULL);
	call->args[0] = (NullableDatum) {(Datum) self->state.value, false};
	call->args[1] = (NullableDatum) {vector_type_datum(self->arg_type, value), false};
	(void) FunctionCallInvoke(call);
	MemoryContextSwitchTo(caller);
	MemoryContextReset(self->call_context);
	return !call->isnull;
}

/* The result may belong to the state, so it is copied, unless it repeats the previous one. */
static Word
finish_transition(FrameAggregate *self, Word previous, bool *is_null)
{
	Datum		value = transition_finish(self->transition, &self->state, self->state_context,
										  is_null);

	if (*is_null)
		return 0;
	if (previous != 0 && vector_type_is_pointer(self->type, previous) &&
		datumIsEqual(value, (Datum) previous, false, self->type->length))
		return previous;
	return vector_type_word(self->type, value, CurrentMemoryContext);
}

/* ---- frames ---- */

static inline void
move_frame(FrameAggregate *self, int64 start, int64 end)
{
	if (start >= self->end)
		restart(self, start, false);
	while (self->start < start)
	{
		const Chunk *chunk = find_chunk(self, self->start);
		uint32		row = self->start++ - chunk->first;
		Word		value = chunk->columns[0].values[row];

		if (!word_is_null(&chunk->columns[0], row) &&
			!(self->uses_transition ? remove_by_transition(self, value) : remove_word(self, value)))
			restart(self, start, self->uses_transition);
	}
	while (self->end < end)
	{
		const Chunk *chunk = find_chunk(self, self->end);
		uint32		first = self->end - chunk->first;

		CHECK_FOR_INTERRUPTS();
		self->end = Min(end, chunk->end);
		if (self->uses_transition)
			add_by_transition(self, chunk, first, self->end - chunk->first - first);
		else if (!add_words(self, &chunk->columns[0], first, self->end - chunk->first))
			restart(self, start, true);
	}
}

WordColumn
frame_aggregate_compute(FrameAggregate *self, bool defers_errors)
{
	const WindowRows *rows = self->rows;
	Word	   *values = palloc_array(Word, rows->count);
	bool	   *nulls = palloc(rows->count);
	WordColumn	result = {values, NULL, GENERATION_PERMANENT};
	Word		value = 0;
	bool		is_null = false;

	self->defers_errors = defers_errors;
	for (uint32 i = 0; i < rows->count; i++)
	{
		const RowPlace *place = &rows->places[i];

		if (i == 0 || place->frame_start != self->start || place->frame_end != self->end)
		{
			move_frame(self, place->frame_start, place->frame_end);
			value = self->uses_transition ? finish_transition(self, value, &is_null) :
				finish_word(self, &is_null);
			if (is_null)
				result.nulls = nulls;
			else if (vector_type_is_pointer(self->type, value))
				result.generation = GENERATION_NONE;
		}
		values[i] = value;
		nulls[i] = is_null;
	}
	return result;
}
