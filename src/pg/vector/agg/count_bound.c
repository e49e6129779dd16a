/*
 * Skipping the rows of groups that are too small for ORDER BY count DESC with a LIMIT.
 *
 * A spilled or exchanged partition has all rows of its groups, and the earlier partitions have
 * shown what count a group needs.  We first add up the rows in an array, by the hashes of their
 * keys.  Groups can share a counter, so it is an upper bound for each of them.  Only the rows whose
 * counter is large enough are then aggregated, which are usually few or none.  Counting costs much
 * less than that, because it neither compares nor copies keys, and has no states.
 */
#include "postgres.h"

#include "port/pg_bitutils.h"
#include "utils/memutils.h"

#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/vector/agg/count_bound.h"

/* This limits the memory, which is at most 21 bytes for each row. */
#define MAX_ROWS			((uint64) 1 << 19)

/* So few groups share a counter that even a count of 2 rules out most of them. */
#define COUNTERS_PER_ROW	4

/* A counter stays at this value, which stands for any count. */
#define MAX_COUNTER			PG_UINT16_MAX

/* After a partition of which most rows were needed, so many are not counted. */
#define PARTITIONS_TO_SKIP	16

struct CountBound
{
	VectorAgg  *agg;
	const AggInput *input;		/* of the count */
	int			partitions_to_skip;

	/* The current partition */
	MemoryContext context;
	uint16		min_count;
	uint16	   *counters;
	int			counter_bits;
	uint32	   *places;			/* the counter of each row */
	uint32		capacity;		/* of that array */
	uint32		row_count;
};

/* Can computing an aggregate's arguments, or accumulating them, raise an error? */
static bool
can_fail(const AggInput *input)
{
	AggregateKind kind = input->accumulator.kind;

	if (input->collector != NULL || lsecond(input->exprs) != NIL ||
		input->min_addend != 0 || input->max_addend != 0)
		return true;
	foreach_ptr(const Node, arg, (List *) linitial(input->exprs))
	{
		if (!IsA(arg, Var))
			return true;
	}
	return kind != AGGREGATE_COUNT && kind != AGGREGATE_INTEGER_SUM && kind != AGGREGATE_WIDE_SUM &&
		kind != AGGREGATE_DECIMAL_SUM &&
		kind != AGGREGATE_INTEGER_MIN && kind != AGGREGATE_INTEGER_MAX &&
		kind != AGGREGATE_DECIMAL_MIN && kind != AGGREGATE_DECIMAL_MAX &&
		kind != AGGREGATE_DOUBLE_MIN && kind != AGGREGATE_DOUBLE_MAX;
}

CountBound *
count_bound_create(VectorAgg *agg, const AggOutput *key)
{
	CountBound *self;

	if (!agg->is_grouped || agg->combines || agg->divides_values ||
		vector_node_quals(&agg->node) != NIL || key->input->accumulator.kind != AGGREGATE_COUNT)
		return NULL;
	foreach_ptr(const AggInput, input, agg->inputs)
	{
		if (can_fail(input))
			return NULL;
	}
	self = palloc0(sizeof *self);
	self->agg = agg;
	self->input = key->input;
	self->context = AllocSetContextCreate(CurrentMemoryContext, "lake count bound",
										  ALLOCSET_SMALL_SIZES);
	return self;
}

bool
count_bound_begin(CountBound *bound, uint64 rows, int64 min_count)
{
	if (min_count < 2 || rows > MAX_ROWS)
		return false;
	if (bound->partitions_to_skip > 0)
	{
		bound->partitions_to_skip--;
		return false;
	}
	MemoryContextReset(bound->context);
	lake_arena_exempt(lake_arena_of(bound->context), SIZE_MAX);
	bound->min_count = Min(min_count, MAX_COUNTER);
	bound->counter_bits = pg_ceil_log2_64(rows * COUNTERS_PER_ROW);
	bound->counters = MemoryContextAllocZero(bound->context, sizeof(uint16) << bound->counter_bits);
	bound->places = MemoryContextAlloc(bound->context, rows * sizeof(uint32));
	bound->capacity = rows;
	bound->row_count = 0;
	return true;
}

/* Counts some rows.  weights has the count of each, or is NULL if that is 1. */
static void
count_rows(CountBound *bound, const WordColumn *keys, const Word *weights, uint32 count)
{
	uint16	   *counters = bound->counters;
	uint32	   *places = bound->places + bound->row_count;
	int			shift = 64 - bound->counter_bits;
	uint64		hashes[VECTOR_ROWS];

	if (count > bound->capacity - bound->row_count)
		elog(ERROR, "partition has more rows than were written");
	word_hash_rows(bound->agg->stored_types, keys, bound->agg->key_count, count, hashes);
	for (uint32 i = 0; i < count; i++)
	{
		places[i] = hashes[i] >> shift;
		__builtin_prefetch(&counters[places[i]]);
	}
	for (uint32 i = 0; i < count; i++)
	{
		int64		sum = counters[places[i]] + (weights != NULL ? weights[i] : 1);

		counters[places[i]] = Min(sum, MAX_COUNTER);
	}
	bound->row_count += count;
}

/* Tries to count the next rows.  Returns false at the end of the source. */
static bool
count_batch(CountBound *bound, BatchSource *source)
{
	VectorAgg  *agg = bound->agg;
	BatchReader *reader = &agg->reader;
	MemoryContext caller = batch_memory_begin(reader->memory);
	uint32		count = batch_reader_begin(reader, source, false);
	WordColumn *keys = palloc_array(WordColumn, agg->key_count);
	const Word *weights = NULL;

	for (int i = 0; i < agg->key_count && count > 0; i++)
		keys[i] = source->fetch(source, agg->stored_columns[i], reader->rows, count,
								&reader->attempt);
	/* For a DISTINCT count, an extended row has one value and no state. */
	if (count > 0 && agg->stage == AGG_STAGE_STATES && bound->input->transfer != NULL)
		weights = source->fetch(source, bound->input->state_column, reader->rows, count,
								&reader->attempt).values;
	if (count > 0 && batch_reader_end(reader))
		count_rows(bound, keys, weights, count);
	MemoryContextSwitchTo(caller);
	return count > 0;
}

void
count_bound_add(CountBound *bound, BatchSource *source)
{
	while (count_batch(bound, source))
		;
}

const uint8 *
count_bound_finish(CountBound *bound, uint32 *needed)
{
	const uint16 *counters = bound->counters;
	const uint32 *places = bound->places;
	uint32		row_count = bound->row_count;
	uint16		min_count = bound->min_count;
	uint8	   *flags = MemoryContextAlloc(bound->context, row_count);
	uint32		found = 0;

	for (uint32 i = 0; i < row_count; i++)
	{
		uint8		is_needed = counters[places[i]] >= min_count;

		flags[i] = is_needed;
		found += is_needed;
	}
	if (found > row_count / 2)
		bound->partitions_to_skip = PARTITIONS_TO_SKIP;
	*needed = found;
	return flags;
}
