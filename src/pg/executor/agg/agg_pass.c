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
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/memutils.h"

#include "pg/executor/agg/agg_pass.h"
#include "pg/executor/expr/vector_expr.h"
#include "pg/util/runtime_pg.h"

/* What a batch contributes to an AggInput */
typedef struct Arguments
{
	const uint32 *positions;	/* of the batch's rows that pass its filter */
	uint32		count;
	WordColumn *columns;
} Arguments;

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
	WordColumn *absent_keys;
	WordColumn *absent_columns; /* all input columns */
} InputBatch;

/* The groups and each DISTINCT aggregate get equal shares of hash memory. */
static Size
memory_share(const VectorAgg *agg)
{
	return get_hash_memory_limit() / Max(agg->distinct_count + (agg->key_count > 0), 1);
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

	for (uint32 i = 0; i < count; i++)
		states[i] = record_state(&records, ids[i]);
	return states;
}

/* Writes count rows to a spill, partitioned by the keys of a table. */
static void
spill_rows(HashSpill *spill, const GroupTable *table, const WordColumn *keys,
		   const WordColumn *columns, uint32 count)
{
	uint64	   *hashes = palloc(count * sizeof *hashes);

	word_hash_rows(table->keys.records.types, keys, table->keys.key_count, count, hashes);
	hash_spill_write(spill, columns, hashes, count);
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

static void
reset_distinct(const VectorAgg *agg, DistinctSet *set)
{
	free_distinct(set);
	set->table = group_table_create(lake_arena_of(set->context), set->types, 2, 2, 0,
									memory_share(agg));
}

static void
spill_distinct(VectorAgg *agg, DistinctSet *set, const WordColumn *pairs, const uint32 *ids,
			   uint32 count)
{
	const uint32 *absent = find_positions(ids, count, false, &count);

	if (count == 0)
		return;
	if (set->spill == NULL)
		set->spill = hash_spill_create(lake_arena_of(agg->pass_context), set->types, 2,
									   &agg->node.spilled);
	pairs = word_select_all(lake_current_arena(), pairs, 2, absent, count);
	spill_rows(set->spill, set->table, pairs, pairs, count);
}

/* Accumulates the pairs of a group number and a value that are new. */
static void
add_distinct(VectorAgg *agg, AggInput *input, const WordColumn *pairs, uint32 count)
{
	LakeArena  *arena = lake_current_arena();
	GroupTable *table = input->distinct->table;
	uint32		first = table->keys.records.count;
	const uint32 *ids = group_table_lookup(table, arena, pairs, count, 0);
	uint32		added = table->keys.records.count - first;
	const WordColumn *columns = record_array_range(arena, &table->keys.records, 2, first, added);
	uint32	   *groups = palloc(added * sizeof *groups);

	for (uint32 i = 0; i < added; i++)
		groups[i] = columns[0].values[i];
	accumulator_add(&input->accumulator, find_states(agg, groups, added), &columns[1], 1, added,
					agg->value_context);
	if (table->is_full)
		spill_distinct(agg, input->distinct, pairs, ids, count);
}

static void
finish_distinct(VectorAgg *agg, AggInput *input)
{
	DistinctSet *set = input->distinct;

	while (set->spill != NULL && hash_spill_next_pass(set->spill))
	{
		const WordColumn *pairs;
		uint32		count;

		reset_distinct(agg, set);
		while ((count = hash_spill_read(set->spill, &pairs)) > 0)
		{
			MemoryContext caller = batch_memory_begin(&agg->node.memory);

			add_distinct(agg, input, pairs, count);
			MemoryContextSwitchTo(caller);
		}
		note_memory(agg);
	}
	free_distinct(set);
}

/* ---- accumulating ---- */

/* Evaluates the filter and the arguments of an aggregate for count rows. */
static Arguments
fetch_arguments(VectorAgg *agg, const AggInput *input, BatchSource *source, const uint32 *rows,
				uint32 count)
{
	WordColumn *columns = palloc(sizeof *columns * list_length(input->args));
	const uint32 *positions = word_all_rows();

	if (input->filter != NIL && count > 0)
	{
		VectorExpr *filter = linitial(input->filter);
		WordColumn	passes = filter->eval(filter, source, rows, count, &agg->reader.attempt);
		uint32	   *passed = palloc(count * sizeof *passed);

		count = word_true_rows(&passes, word_all_rows(), count, passed);
		positions = passed;
		rows = word_select_rows(lake_current_arena(), rows, positions, count);
	}
	for (int i = 0; i < list_length(input->args) && count > 0; i++)
	{
		VectorExpr *arg = list_nth(input->args, i);

		columns[i] = arg->eval(arg, source, rows, count, &agg->reader.attempt);
		/* Each row might begin a group whose state is a copy of its value. */
		if (agg->is_grouped && input->accumulator.kind != AGGREGATE_COUNT)
			batch_attempt_charge_copy(&agg->reader.attempt, input->arg_types[i], &columns[i],
									  count);
	}
	return (Arguments) {positions, count, columns};
}

/* Looks up the groups of the reader's slice, and creates them if there is room. */
static const uint32 *
find_groups(VectorAgg *agg, const WordColumn *stored)
{
	return group_table_lookup(agg->groups, lake_current_arena(), stored, agg->reader.count,
							  agg->value_context->mem_allocated);
}

/* Moves the rows whose groups are absent from a full table out of the batch. */
static void
separate_absent(VectorAgg *agg, BatchSource *source, const WordColumn *stored, InputBatch *batch)
{
	LakeArena  *arena = lake_current_arena();
	const uint32 *ids = find_groups(agg, stored);
	const uint32 *absent = find_positions(ids, batch->count, false, &batch->absent_count);
	const uint32 *present = find_positions(ids, batch->count, true, &batch->count);
	const uint32 *rows = word_select_rows(arena, batch->rows, absent, batch->absent_count);

	batch->rows = word_select_rows(arena, batch->rows, present, batch->count);
	batch->ids = word_select_rows(arena, ids, present, batch->count);
	batch->absent_keys = word_select_all(arena, stored, agg->stored_count, absent,
										 batch->absent_count);
	batch->absent_columns = palloc(sizeof *batch->absent_columns * agg->input_width);
	for (int i = 0; i < agg->input_width && batch->absent_count > 0; i++)
		batch->absent_columns[i] = agg->stored_index[i] >= 0 ?
			batch->absent_keys[agg->stored_index[i]] :
			source->fetch(source, i, rows, batch->absent_count, &agg->reader.attempt);
}

static void
fetch_all_arguments(VectorAgg *agg, BatchSource *source, InputBatch *batch)
{
	batch->arguments = palloc(sizeof *batch->arguments * list_length(agg->inputs));
	for (int i = 0; i < list_length(agg->inputs); i++)
		batch->arguments[i] = fetch_arguments(agg, list_nth(agg->inputs, i), source, batch->rows,
											  batch->count);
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

	*batch = (InputBatch) {agg->reader.rows, only_group, agg->reader.count};
	for (int i = 0; i < agg->stored_count && agg->is_grouped; i++)
		stored[i] = source->fetch(source, agg->stored_columns[i], batch->rows, batch->count,
								  &agg->reader.attempt);
	if (!agg->groups->is_full)
	{
		fetch_all_arguments(agg, source, batch);
		if (agg->is_grouped && !agg->reader.attempt.is_abandoned)
			batch->ids = find_groups(agg, stored);
	}
	if (agg->groups->is_full && !agg->reader.attempt.is_abandoned)
	{
		separate_absent(agg, source, stored, batch);
		fetch_all_arguments(agg, source, batch);
	}
}

/* Adds rows to an aggregate.  ids and states have the groups of the whole batch. */
static void
accumulate(VectorAgg *agg, AggInput *input, const Arguments *arguments, const uint32 *ids,
		   uint8 **states)
{
	uint32		count = arguments->count;

	if (count == 0)
		return;
	ids = word_select_rows(lake_current_arena(), ids, arguments->positions, count);
	if (input->distinct != NULL)
	{
		Word	   *groups = palloc(count * sizeof *groups);
		WordColumn	pairs[] = {{groups, NULL, GENERATION_PERMANENT}, arguments->columns[0]};

		for (uint32 i = 0; i < count; i++)
			groups[i] = ids[i];
		add_distinct(agg, input, pairs, count);
	}
	else
		accumulator_add(&input->accumulator,
						input->filter == NIL ? states : find_states(agg, ids, count),
						arguments->columns, list_length(input->args), count, agg->value_context);
}

static void
apply_batch(VectorAgg *agg, const InputBatch *batch)
{
	uint8	  **states = find_states(agg, batch->ids, batch->count);

	if (batch->absent_count > 0)
	{
		if (agg->spill == NULL)
			agg->spill = hash_spill_create(lake_arena_of(agg->run_context), agg->input_types,
										   agg->input_width, &agg->node.spilled);
		spill_rows(agg->spill, agg->groups, batch->absent_keys, batch->absent_columns,
				   batch->absent_count);
	}
	for (int i = 0; i < list_length(agg->inputs); i++)
		accumulate(agg, list_nth(agg->inputs, i), &batch->arguments[i], batch->ids, states);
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
		if (batch_reader_end(&agg->reader))
			apply_batch(agg, &batch);
	}
	MemoryContextSwitchTo(caller);
	return count > 0;
}

/* ---- passes ---- */

static void
begin_pass(VectorAgg *agg)
{
	ListCell   *cell;

	if (agg->groups != NULL)
		MemoryContextDelete(agg->pass_context);
	agg->pass_context = AllocSetContextCreate(agg->run_context, "lake groups",
											  ALLOCSET_DEFAULT_SIZES);
	lake_arena_exempt(lake_arena_of(agg->pass_context), SIZE_MAX);
	agg->value_context = AllocSetContextCreate(agg->pass_context, "lake aggregate values",
											   ALLOCSET_DEFAULT_SIZES);
	agg->groups = group_table_create(lake_arena_of(agg->pass_context), agg->stored_types,
									 agg->stored_count, agg->key_count, agg->state_size,
									 memory_share(agg));
	/* Without GROUP BY, there is one group even if there are no rows. */
	if (!agg->is_grouped)
		record_array_add(&agg->groups->keys.records, NULL, 0);
	foreach(cell, agg->inputs)
	{
		DistinctSet *set = ((AggInput *) lfirst(cell))->distinct;

		if (set == NULL)
			continue;
		set->context = AllocSetContextCreate(agg->pass_context, "lake distinct values",
											 ALLOCSET_DEFAULT_SIZES);
		set->table = NULL;
		set->spill = NULL;
		reset_distinct(agg, set);
	}
}

bool
agg_next_pass(VectorAgg *agg)
{
	BatchSource *source = agg->groups == NULL ? agg->input : agg->spilled;
	ListCell   *cell;

	if (agg->groups != NULL)
		key_table_discard(&agg->groups->keys);
	if (agg->groups != NULL && (agg->spill == NULL || !hash_spill_next_pass(agg->spill)))
		return false;
	begin_pass(agg);
	while (consume_batch(agg, source))
		;
	note_memory(agg);
	foreach(cell, agg->inputs)
	{
		if (((AggInput *) lfirst(cell))->distinct != NULL)
			finish_distinct(agg, lfirst(cell));
	}
	return true;
}
