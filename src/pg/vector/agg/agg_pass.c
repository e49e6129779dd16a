/*
 * Aggregating the input of a vector aggregation node.
 *
 * A pass admits groups until hash memory is used up.  The input rows of other
 * groups are partitioned into a temporary file, and each partition gets a pass
 * of its own, as in PostgreSQL's hash aggregation.
 *
 * The values of a DISTINCT aggregate can outgrow memory even within one group.
 * They are handled in the same way, with passes of their own that end before
 * the groups are returned.
 *
 * A parallel-aware node first exchanges its input with the other processes, and then
 * aggregates the partitions that it claims.  Those have input rows, and extended rows with
 * the states of what agg_local.c has aggregated already.  A pass reads them in two stages,
 * each of which has its own spill.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/memutils.h"

#include "pg/util/runtime_pg.h"
#include "pg/vector/agg/agg_input.h"
#include "pg/vector/agg/agg_local.h"
#include "pg/vector/agg/agg_pass.h"
#include "pg/vector/agg/count_bound.h"
#include "pg/vector/agg/top_groups.h"
#include "types/selection_vector.h"

/* Partitions with this many bytes of groups stay in the CPU cache. */
#define PARTITION_BYTES		((Size) 1 << 20)

/* The filters for a LIMIT's groups are oversized, since each false match has a page read. */
#define KEY_FILTER_BYTES	((Size) 32 << 10)
#define KEY_FILTER_CAPACITY 16384

/* A pass starts with room for as many groups as the last one, up to this number. */
#define MAX_RESERVED_GROUPS 250000

/*
 * Everything that must be fetched for a batch.  The states and the spill change
 * only after the attempt has succeeded.
 */
typedef struct InputBatch
{
	/* The rows that belong to groups of this pass */
	const uint32 *rows;			/* in the source */
	const uint32 *ids;			/* the group of each */
	uint32		count;
	Arguments  *arguments;		/* by index in agg->inputs */

	/* The other rows */
	uint32		absent_count;
	const uint64 *absent_hashes;
	WordColumn *absent_columns; /* all columns of the source */
} InputBatch;

static int
table_count(const VectorAgg *agg)
{
	return Max(agg->distinct_count + agg->collector_count + (agg->key_count > 0), 1);
}

/* The groups, each DISTINCT aggregate and each collector get equal shares of hash memory. */
static Size
memory_share(const VectorAgg *agg)
{
	return get_hash_memory_limit() / table_count(agg);
}

static void
note_memory(VectorAgg *agg)
{
	agg->node.peak_memory = Max(agg->node.peak_memory,
								MemoryContextMemAllocated(agg->run_context, true));
}

/* Returns the positions of count ids that are present, or absent. */
static uint32 *
find_positions(const uint32 *ids, uint32 count, bool wants_present, uint32 *found)
{
	uint32	   *positions = palloc(count * sizeof *positions);
	uint32		length = 0;

	for (uint32 i = 0; i < count; i++)
	{
		positions[length] = i;
		length += (ids[i] != RECORD_NONE) == wants_present;
	}
	*found = length;
	return positions;
}

static uint8 **
find_states(const VectorAgg *agg, const uint32 *ids, uint32 count)
{
	const RecordArray records = agg->groups->keys.records;
	uint8	  **states = palloc(count * sizeof *states);

	if (!agg->is_grouped)
		count = 1;
	for (uint32 i = 0; i < count; i++)
		states[i] = record_state(&records, ids[i]);
	return states;
}

/*
 * Splits a spill into enough partitions for the rest of the pass, if groups keep appearing
 * at the same rate.  Their buffers limit the number.
 */
static void
split_spill(const VectorAgg *agg, HashSpill *spill)
{
	double		bytes = memory_share(agg) * Max(agg->expected_rows / agg->rows_read - 1, 1.0);
	int			max_bits = Max(MAX_PARTITION_BITS + 1 - table_count(agg), 5);
	int			bits = 3;

	while (bits < max_bits && bytes > Min(memory_share(agg) / 2, PARTITION_BYTES) << bits)
		bits++;
	hash_spill_split_into(spill, bits);
}

static GroupTable *
create_table(const VectorAgg *agg, MemoryContext context, const WordType *const *types,
			 int column_count, int key_count, Size state_size, uint32 last_count)
{
	GroupTable *table = group_table_create(lake_arena_of(context), types, column_count, key_count,
										   state_size, memory_share(agg));

	/*
	 * Most lookups for a LIMIT fail, which is quickest if most slots are
	 * empty.
	 */
	key_table_reserve(&table->keys, agg->enough_groups > 0 ? VECTOR_ROWS :
					  Min(Min(last_count, MAX_RESERVED_GROUPS), agg->expected_rows));
	return table;
}

/* ---- DISTINCT aggregates ---- */

static void
free_distinct(DistinctSet *set)
{
	if (set->table != NULL)
		key_table_discard(&set->table->keys);
	set->table = NULL;
	MemoryContextReset(set->context);
}

/* Without GROUP BY, the values need no group numbers. */
static int
pair_width(const VectorAgg *agg)
{
	return agg->is_grouped ? 2 : 1;
}

static void
reset_distinct(const VectorAgg *agg, DistinctSet *set)
{
	uint32		last_count = set->table != NULL ? set->table->keys.records.count : 0;

	free_distinct(set);
	set->table = create_table(agg, set->context, set->types, pair_width(agg), pair_width(agg), 0,
							  last_count);
}

static void
spill_distinct(VectorAgg *agg, DistinctSet *set, const WordColumn *pairs, const uint32 *ids,
			   uint32 count)
{
	const uint32 *absent = find_positions(ids, count, false, &count);

	if (count == 0)
		return;
	if (set->spill == NULL)
		set->spill = hash_spill_create(lake_arena_of(agg->pass_context), set->types,
									   pair_width(agg), &agg->node.spilled);
	pairs = word_select_all(lake_current_arena(), pairs, pair_width(agg), absent, count);
	split_spill(agg, set->spill);
	hash_spill_write(set->spill, pairs, group_table_hashes(set->table, absent, count), count);
}

/* Accumulates the pairs of a value and a group number that are new. */
static void
add_distinct(VectorAgg *agg, AggInput *input, const WordColumn *pairs, uint32 count)
{
	LakeArena  *arena = lake_current_arena();
	GroupTable *table = input->distinct->table;
	uint32		first = table->keys.records.count;
	const uint32 *ids = group_table_lookup(table, arena, pairs, count, 0);
	uint32		added = table->keys.records.count - first;
	const WordColumn *columns = record_array_range(arena, &table->keys.records, pair_width(agg),
												   first, added);
	uint32	   *groups = palloc0((added + 1) * sizeof *groups);

	for (uint32 i = 0; i < added && agg->is_grouped; i++)
		groups[i] = columns[1].values[i];
	if (added > 0)
		accumulator_add(&input->accumulator, find_states(agg, groups, added), !agg->is_grouped,
						columns, 1, added, agg->value_context);
	if (table->is_full)
		spill_distinct(agg, input->distinct, pairs, ids, count);
}

/*
 * Pairs count values with their groups.  Tables are often ordered by such a value, and
 * omitting those that repeat the row before costs much less than looking them up.
 */
static void
add_values(VectorAgg *agg, AggInput *input, WordColumn values, const uint32 *ids, uint32 count)
{
	uint32	   *rows = palloc(count * sizeof *rows);
	Word	   *groups = palloc(count * sizeof *groups);
	WordColumn	pairs[] = {values, {groups, NULL, GENERATION_PERMANENT}};
	uint32		found = 1;

	rows[0] = 0;
	groups[0] = ids[0];
	for (uint32 i = 1; i < count; i++)
	{
		rows[found] = i;
		groups[found] = ids[i];
		found += (values.values[i] != values.values[i - 1]) | (ids[i] != ids[i - 1]) |
			(values.nulls != NULL && values.nulls[i] != values.nulls[i - 1]);
	}
	if (found < count)
		pairs[0] = word_select(lake_current_arena(), &values, rows, found);
	add_distinct(agg, input, pairs, found);
}

static void
finish_distinct(VectorAgg *agg, AggInput *input)
{
	DistinctSet *set = input->distinct;

	while (set->spill != NULL && hash_spill_next_pass(set->spill))
	{
		const WordColumn *pairs;
		uint32		count;

		agg->expected_rows = hash_spill_rows(set->spill);
		agg->rows_read = 0;
		reset_distinct(agg, set);
		while ((count = hash_spill_read(set->spill, &pairs)) > 0)
		{
			MemoryContext caller = batch_memory_begin(&agg->node.memory);

			agg->rows_read += count;
			add_distinct(agg, input, pairs, count);
			MemoryContextSwitchTo(caller);
		}
		note_memory(agg);
	}
	free_distinct(set);
}

/* ---- accumulating ---- */

/* Looks up the groups of count rows, and creates them if there is room. */
static const uint32 *
find_groups(VectorAgg *agg, const WordColumn *stored, uint32 count)
{
	return group_table_lookup(agg->groups, lake_current_arena(), stored, count,
							  agg->value_context->mem_allocated);
}

/* Does a LIMIT without ORDER BY need no other groups than those in the table? */
static bool
has_enough_groups(const VectorAgg *agg)
{
	return agg->enough_groups > 0 && agg->groups->keys.records.count >= agg->enough_groups;
}

/* Returns a filter for the values that a key has in the groups, or NULL if none would help. */
static KeyFilter *
create_key_filter(const VectorAgg *agg, int key)
{
	const RecordArray *records = &agg->groups->keys.records;
	const WordColumn *columns;
	Word		min = PG_INT64_MAX;
	Word		max = PG_INT64_MIN;
	KeyFilter  *filter;

	if (records->types[key]->hash != NULL || records->columns[key].has_nulls ||
		records->count > VECTOR_ROWS)
		return NULL;
	columns = record_array_range(lake_current_arena(), records, key + 1, 0, records->count);
	for (uint32 i = 0; i < records->count; i++)
	{
		min = Min(min, columns[key].values[i]);
		max = Max(max, columns[key].values[i]);
	}
	filter = key_filter_create(lake_arena_of(agg->pass_context), records->types[key],
							   KEY_FILTER_CAPACITY, min, max, KEY_FILTER_BYTES);
	if (filter != NULL)
		key_filter_add(filter, &columns[key], records->count);
	return filter;
}

/*
 * When there are enough groups, removes most rows of other groups from a batch.  Testing the cheap
 * keys first saves reading the others.
 */
static void
filter_by_keys(VectorAgg *agg, BatchSource *source, InputBatch *batch)
{
	if (agg->key_filters == NULL)
	{
		agg->key_filters = MemoryContextAlloc(agg->pass_context,
											  agg->key_count * sizeof *agg->key_filters);
		for (int i = 0; i < agg->key_count; i++)
			agg->key_filters[i] = create_key_filter(agg, i);
	}
	for (int i = 0; i < agg->key_count && batch->count > 0; i++)
	{
		WordColumn	keys;
		uint32	   *rows;

		if (agg->key_filters[i] == NULL)
			continue;
		keys = source->fetch(source, agg->stored_columns[i], batch->rows, batch->count,
							 &agg->reader.attempt);
		if (agg->reader.attempt.is_abandoned)
			return;
		rows = palloc(batch->count * sizeof *rows);
		batch->count = key_filter_test(agg->key_filters[i], &keys, batch->rows, batch->count, rows);
		batch->rows = rows;
	}
}

static int
stage_width(const VectorAgg *agg, AggStage stage)
{
	return stage == AGG_STAGE_STATES ? agg->extended_width : agg->input_width;
}

/* Moves the rows whose groups are absent from a full table out of the batch. */
static void
separate_absent(VectorAgg *agg, BatchSource *source, const WordColumn *stored, InputBatch *batch)
{
	LakeArena  *arena = lake_current_arena();
	const uint32 *ids = find_groups(agg, stored, batch->count);
	const uint32 *absent = has_enough_groups(agg) ? word_all_rows() :
		find_positions(ids, batch->count, false, &batch->absent_count);
	const uint32 *present = find_positions(ids, batch->count, true, &batch->count);
	const uint32 *rows = word_select_rows(arena, batch->rows, absent, batch->absent_count);

	batch->rows = word_select_rows(arena, batch->rows, present, batch->count);
	batch->ids = word_select_rows(arena, ids, present, batch->count);
	batch->absent_hashes = group_table_hashes(agg->groups, absent, batch->absent_count);
	batch->absent_columns = palloc(sizeof *batch->absent_columns * agg->extended_width);
	for (int i = 0; i < stage_width(agg, agg->stage) && batch->absent_count > 0; i++)
		batch->absent_columns[i] = i < agg->input_width && agg->stored_index[i] >= 0 ?
			word_select(arena, &stored[agg->stored_index[i]], absent, batch->absent_count) :
			source->fetch(source, i, rows, batch->absent_count, &agg->reader.attempt);
}

/*
 * Fetches the reader's slice and finds its groups.  New groups are created last,
 * when their arguments are known to be small enough.
 */
static void
fetch_batch(VectorAgg *agg, BatchSource *source, InputBatch *batch)
{
	static const uint32 only_group[VECTOR_ROWS];
	WordColumn *stored = palloc(sizeof *stored * agg->stored_count);
	WordColumn *known = palloc0(sizeof *known * agg->input_width);

	*batch = (InputBatch) {agg->reader.rows, only_group, agg->reader.count};
	if (agg->is_needed != NULL)
	{
		uint32	   *rows = palloc_array(uint32, batch->count);

		batch->count = selection_keep(batch->rows, batch->count, agg->is_needed, rows);
		batch->rows = rows;
	}
	if (has_enough_groups(agg) && agg->is_grouped)
		filter_by_keys(agg, source, batch);
	if (batch->count == 0)
		return;
	for (int i = 0; i < agg->stored_count && agg->is_grouped; i++)
	{
		stored[i] = source->fetch(source, agg->stored_columns[i], batch->rows, batch->count,
								  &agg->reader.attempt);
		known[agg->stored_columns[i]] = stored[i];
	}
	agg->groups->is_full |= has_enough_groups(agg);
	if (!agg->groups->is_full)
	{
		batch->arguments = agg_input_fetch(agg, source, batch->rows, batch->count, known);
		if (agg->is_grouped && !agg->reader.attempt.is_abandoned)
			batch->ids = find_groups(agg, stored, batch->count);
	}
	if (agg->groups->is_full && !agg->reader.attempt.is_abandoned)
	{
		separate_absent(agg, source, stored, batch);
		batch->arguments = agg_input_fetch(agg, source, batch->rows, batch->count, NULL);
	}
}

/* The spills of both stages split together, so that their partitions correspond. */
static void
spill_absent(VectorAgg *agg, const InputBatch *batch)
{
	for (AggStage stage = AGG_STAGE_ROWS; stage <= AGG_STAGE_STATES; stage++)
	{
		if (agg->spills[stage] == NULL)
			agg->spills[stage] = hash_spill_create(lake_arena_of(agg->run_context),
												   agg->input_types, stage_width(agg, stage),
												   &agg->node.spilled);
		split_spill(agg, agg->spills[stage]);
	}
	hash_spill_write(agg->spills[agg->stage], batch->absent_columns, batch->absent_hashes,
					 batch->absent_count);
}

static void
apply_batch(VectorAgg *agg, const InputBatch *batch)
{
	uint8	  **all_states = NULL;

	agg->rows_read += batch->count + batch->absent_count;
	if (batch->absent_count > 0)
		spill_absent(agg, batch);
	for (int i = 0; i < list_length(agg->inputs); i++)
	{
		AggInput   *input = list_nth(agg->inputs, i);
		const Arguments *arguments = &batch->arguments[i];
		uint32		count = arguments->count;
		const uint32 *ids = !agg->is_grouped ? batch->ids :
			word_select_rows(lake_current_arena(), batch->ids, arguments->positions, count);
		uint8	  **states;

		if (count == 0)
			continue;
		if (input->collector != NULL)
		{
			collector_add(input->collector, ids, arguments->columns, count);
			continue;
		}
		if (input->distinct != NULL)
		{
			add_values(agg, input, arguments->columns[0], ids, count);
			continue;
		}
		if (all_states == NULL && ids == batch->ids)
			all_states = find_states(agg, ids, batch->count);
		states = ids == batch->ids ? all_states : find_states(agg, ids, count);
		agg_input_accumulate(agg, input, arguments, states, !agg->is_grouped, agg->value_context);
	}
}

/* Tries to aggregate the next rows.  Returns false at the end of the source. */
static bool
consume_batch(VectorAgg *agg, BatchSource *source)
{
	MemoryContext caller = batch_memory_begin(&agg->node.memory);
	uint32		count = batch_reader_begin(&agg->reader, source, false);
	InputBatch	batch;

	if (count > 0)
	{
		fetch_batch(agg, source, &batch);
		if (batch_reader_end(&agg->reader) && batch.count + batch.absent_count > 0)
			apply_batch(agg, &batch);
		if (agg->is_needed != NULL && !agg->reader.attempt.is_abandoned)
			agg->is_needed += count;
	}
	MemoryContextSwitchTo(caller);
	return count > 0;
}

/* ---- passes ---- */

static void
begin_pass(VectorAgg *agg)
{
	uint32		last_count = agg->groups != NULL ? agg->groups->keys.records.count : 0;
	ListCell   *cell;

	if (agg->groups != NULL)
		MemoryContextDelete(agg->pass_context);
	agg->pass_context = AllocSetContextCreate(agg->run_context, "lake groups",
											  ALLOCSET_DEFAULT_SIZES);
	lake_arena_exempt(lake_arena_of(agg->pass_context), SIZE_MAX);
	agg->value_context = AllocSetContextCreate(agg->pass_context, "lake aggregate values",
											   ALLOCSET_DEFAULT_SIZES);
	agg->groups = create_table(agg, agg->pass_context, agg->stored_types, agg->stored_count,
							   agg->key_count, agg->state_size, last_count);
	agg->rows_read = 0;
	agg->key_filters = NULL;
	/* Without GROUP BY, there is one group even if there are no rows. */
	if (!agg->is_grouped)
		record_array_add(&agg->groups->keys.records, NULL, 0);
	foreach(cell, agg->inputs)
	{
		DistinctSet *set = ((AggInput *) lfirst(cell))->distinct;
		Collector  *collector = ((AggInput *) lfirst(cell))->collector;

		if (collector != NULL)
			collector_begin(collector, &agg->groups->keys.records, agg->pass_context,
							memory_share(agg), agg->collector_count);
		if (set == NULL)
			continue;
		set->context = AllocSetContextCreate(agg->pass_context, "lake distinct values",
											 ALLOCSET_DEFAULT_SIZES);
		set->table = NULL;
		set->spill = NULL;
		reset_distinct(agg, set);
	}
}

/* Advances to a spilled partition that has rows, and sets the expected rows. */
static bool
next_spilled(VectorAgg *agg)
{
	HashSpill  *rows = agg->spills[AGG_STAGE_ROWS];
	HashSpill  *states = agg->spills[AGG_STAGE_STATES];

	while (rows != NULL)
	{
		bool		has_next = hash_spill_next_pass(rows);

		if (!hash_spill_next_pass(states) || !has_next)
			break;
		if ((agg->expected_rows = hash_spill_rows(rows) + hash_spill_rows(states)) > 0)
			return true;
	}
	return false;
}

/* Starts to read the claimed rows of a stage, and returns their number. */
static uint64
select_claimed(VectorAgg *agg, AggStage stage)
{
	return shared_source_select(agg->exchange->shared, agg->exchange->partitions,
								stage == AGG_STAGE_STATES);
}

/* Claims partitions that have rows, and sets the expected rows. */
static bool
next_claimed(VectorAgg *agg)
{
	if (agg->local != NULL && !agg->exchange->is_filled)
		agg_local_write_input(agg->local);
	do
	{
		if (!exchange_next(agg->exchange))
			return false;
		agg->expected_rows = select_claimed(agg, AGG_STAGE_ROWS) +
			select_claimed(agg, AGG_STAGE_STATES);
	} while (agg->expected_rows == 0);
	agg->pass_key = !agg->divides_values ? -1 :
		shared_source_key_of(agg->exchange->shared, agg->exchange->partitions.first);
	return true;
}

/* Starts a stage of the current partition, and returns the source of its rows. */
static BatchSource *
begin_stage(VectorAgg *agg, AggStage stage, bool is_spilled)
{
	agg->stage = stage;
	if (is_spilled)
	{
		hash_spill_rewind(agg->spills[stage]);
		return agg->spilled[stage];
	}
	select_claimed(agg, stage);
	return agg->exchange->claimed;
}

/* Finds the rows of the current partition whose groups may be large enough, if that pays. */
static void
find_needed_rows(VectorAgg *agg, bool is_spilled)
{
	uint32		needed;

	if (agg->count_bound == NULL ||
		!count_bound_begin(agg->count_bound, agg->expected_rows,
						   top_groups_min_count(agg->top_groups)))
		return;
	for (AggStage stage = AGG_STAGE_ROWS; stage <= AGG_STAGE_STATES; stage++)
		count_bound_add(agg->count_bound, begin_stage(agg, stage, is_spilled));
	agg->is_needed = count_bound_finish(agg->count_bound, &needed);
	agg->rows_skipped += agg->expected_rows - needed;
	agg->expected_rows = needed;
}

/* Aggregates the input of the next pass.  Returns false if there is none. */
static bool
read_next_input(VectorAgg *agg)
{
	bool		is_spilled = next_spilled(agg);

	agg->is_needed = NULL;
	if (!is_spilled && !exchange_is_active(agg->exchange))
	{
		if (agg->groups != NULL)
			return false;
		agg->pass_key = -1;
		agg->stage = AGG_STAGE_ROWS;
		agg->expected_rows = ((PlanState *) linitial(agg->node.state.custom_ps))->plan->plan_rows;
		begin_pass(agg);
		while (consume_batch(agg, agg->input))
			;
		return true;
	}
	if (!is_spilled && !next_claimed(agg))
		return false;
	find_needed_rows(agg, is_spilled);
	begin_pass(agg);
	if (agg->expected_rows == 0)
		return true;
	for (AggStage stage = AGG_STAGE_ROWS; stage <= AGG_STAGE_STATES; stage++)
	{
		BatchSource *source = begin_stage(agg, stage, is_spilled);

		while (consume_batch(agg, source))
			;
	}
	return true;
}

bool
agg_next_pass(VectorAgg *agg)
{
	ListCell   *cell;

	if (agg->groups != NULL)
		key_table_discard(&agg->groups->keys);
	if (!read_next_input(agg))
		return false;
	note_memory(agg);
	foreach(cell, agg->inputs)
	{
		if (((AggInput *) lfirst(cell))->distinct != NULL)
			finish_distinct(agg, lfirst(cell));
		if (((AggInput *) lfirst(cell))->collector != NULL)
			collector_finish(((AggInput *) lfirst(cell))->collector);
	}
	return true;
}
