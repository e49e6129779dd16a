/*
 * Producing the rows of a vector hash join.
 *
 * A batch of output is only two arrays of row numbers.  Its columns are fetched
 * from the probe side or the hash table when the parent asks for them.  Matched
 * and unmatched rows are returned in separate batches, so a side is either
 * present in every row of a batch or in none.
 */
#include "postgres.h"

#include "miscadmin.h"

#include "pg/util/runtime_pg.h"
#include "pg/vector/expr/vector_expr.h"
#include "pg/vector/node/join_build.h"
#include "pg/vector/node/join_output.h"
#include "pg/vector/node/join_search.h"

WordColumn
join_output_fetch(BatchSource *source, int column, const uint32 *rows, uint32 count,
				  BatchAttempt *attempt)
{
	VectorJoin *join = vector_node_of(VectorJoin, source);
	LakeArena  *arena = lake_current_arena();
	bool		is_probe = column < join->build.first_attribute;

	if (!(is_probe ? join->has_probe_rows : join->has_build_rows))
		return word_null_column();
	if (is_probe)
	{
		if (!join->has_all_probe_rows)
			rows = word_select_rows(arena, join->probe_rows, rows, count);
		return join->probe_source->fetch(join->probe_source, join->probe.columns[column],
										 word_select_rows(arena, join->probe.reader.rows, rows,
														  count),
										 count, attempt);
	}
	return record_array_column(arena, &join->table->keys.records,
							   join->build.columns[column - join->build.first_attribute],
							   word_select_rows(arena, join->build_rows, rows, count), count);
}

/* ---- probe batches ---- */

/* Reads and looks up the next probe rows.  Returns false at the end. */
static bool
begin_probe_batch(VectorJoin *join, bool may_stop)
{
	const WordColumn *keys = batch_reader_columns(&join->probe.reader, join->probe_source, may_stop,
												  join->key_count, NULL);
	uint32		count = join->probe.reader.count;
	MemoryContext caller;

	if (count == 0)
		return false;
	memset(join->matches.matched, false, count);
	for (uint32 i = 0; join->partition_matches != NULL && i < count; i++)
	{
		uint64		bit = join->probe_position + i;

		join->matches.matched[i] = (join->partition_matches[bit / 8] >> (bit % 8)) & 1;
	}
	caller = MemoryContextSwitchTo(join->node.memory.context);
	join_probe_begin(join->table, &join->matches, lake_current_arena(), keys, count);
	join_search_narrow(join, may_stop);
	MemoryContextSwitchTo(caller);
	return true;
}

/* Remembers the matches of the probe rows for the other parts of the partition. */
static void
end_probe_batch(VectorJoin *join)
{
	for (uint32 i = 0; join->partition_matches != NULL && i < join->matches.row_count; i++)
	{
		uint64		bit = join->probe_position + i;

		join->partition_matches[bit / 8] |= join->matches.matched[i] << (bit % 8);
	}
	join->probe_position += join->matches.row_count;
}

/* ---- output batches ---- */

/*
 * Keeps those of count pairs that satisfy the join quals, and returns their number.
 *
 * Before a pair may raise an error, all results of earlier probe rows must have
 * been returned, including the unmatched rows.  An abandoned attempt therefore
 * narrows the range of probe rows as well as the number of pairs.
 */
static uint32
apply_quals(VectorJoin *join, uint32 count, bool may_stop)
{
	JoinProbe  *matches = &join->matches;
	MemoryContext caller = MemoryContextSwitchTo(join->node.memory.context);
	uint32	   *pairs = memcpy(palloc(count * sizeof *pairs), word_all_rows(),
							   count * sizeof *pairs);
	BatchAttempt attempt =
		batch_attempt_begin(count == 1 && matches->end_row - matches->first_row == 1, may_stop);
	uint32		passed = vector_expr_filter(join->quals, &join->node.source, pairs, count,
											&attempt);

	MemoryContextSwitchTo(caller);
	if (attempt.is_abandoned)
	{
		batch_memory_shorten(&join->node.memory, count);
		join_probe_undo(matches, join->probe_rows, join->build_rows, count,
						join->node.memory.limit);
		return 0;
	}
	for (uint32 i = 0; i < passed; i++)
	{
		join->probe_rows[i] = join->probe_rows[pairs[i]];
		join->build_rows[i] = join->build_rows[pairs[i]];
	}
	join->rejected_pairs += count - passed;
	InstrCountFiltered2(&join->node, count - passed);
	return passed;
}

static uint32
next_pairs(VectorJoin *join, uint32 limit, bool may_stop)
{
	const JoinRules *rules = join->rules;
	uint32		count;

	MemoryContextSwitchTo(batch_memory_begin(&join->node.memory));
	count = join_probe_next(join->table, &join->matches, Min(limit, join->node.memory.limit),
							join->probe_rows, join->build_rows);
	if (count == 0)
	{
		if (join->matches.end_row == join->matches.row_count)
			end_probe_batch(join);

		/*
		 * A probe row may still find its match in a later part of the
		 * partition.
		 */
		join->step = rules->keeps_probe && join->rows_to_load == 0 ?
			JOIN_STEP_UNMATCHED_PROBE : JOIN_STEP_NEXT_BATCH;
		join->next_unmatched = join->matches.first_row;
		return 0;
	}
	join->has_probe_rows = join->has_build_rows = true;
	if (join->quals != NIL)
		count = apply_quals(join, count, may_stop);
	if (rules->keeps_probe || rules->keeps_build || rules->once_per_probe || rules->once_per_build)
		count = join_probe_accept(join->table, &join->matches,
								  rules->keeps_build || rules->once_per_build,
								  join->probe_rows, join->build_rows, count);
	return rules->returns_pairs ? count : 0;
}

static uint32
next_unmatched_probe(VectorJoin *join, uint32 limit)
{
	uint32		row = join->next_unmatched;
	uint32		count = 0;

	for (; row < join->matches.end_row && count < limit; row++)
	{
		join->probe_rows[count] = row;
		count += !join->matches.matched[row];
	}
	join->next_unmatched = row;
	join->has_probe_rows = true;
	join->has_build_rows = false;
	if (count == 0)
		join->step = JOIN_STEP_NEXT_BATCH;
	return count;
}

static uint32
next_unmatched_build(VectorJoin *join, uint32 limit)
{
	uint32		count = join_table_unmatched(join->table, &join->next_unmatched, limit,
											 join->build_rows);

	join->has_probe_rows = false;
	join->has_build_rows = true;
	if (count == 0)
		join->step = JOIN_STEP_NEXT_TABLE;
	return count;
}

/* Performs one step that uses the current table, and returns its number of rows. */
static uint32
probe_table(VectorJoin *join, uint32 limit, bool may_stop)
{
	switch (join->step)
	{
		case JOIN_STEP_PAIRS:
			return next_pairs(join, limit, may_stop);
		case JOIN_STEP_UNMATCHED_PROBE:
			return next_unmatched_probe(join, limit);
		case JOIN_STEP_UNMATCHED_BUILD:
			return next_unmatched_build(join, limit);
		default:
			if (join_probe_continue(&join->matches, join->node.memory.limit) ||
				begin_probe_batch(join, may_stop))
				join->step = JOIN_STEP_PAIRS;
			else
				join->step = join->rules->keeps_build ? JOIN_STEP_UNMATCHED_BUILD :
					JOIN_STEP_NEXT_TABLE;
			join->next_unmatched = 0;
			return 0;
	}
}

uint32
join_output_next(BatchSource *source, uint32 limit, bool may_stop)
{
	VectorJoin *join = vector_node_of(VectorJoin, source);
	uint32		count = 0;

	while (count == 0 && join->step != JOIN_STEP_DONE)
	{
		CHECK_FOR_INTERRUPTS();
		join->has_all_probe_rows = false;
		if (join->step == JOIN_STEP_START || join->step == JOIN_STEP_NEXT_TABLE)
		{
			bool		has_table = join->step == JOIN_STEP_START ? join_build_first(join) :
				join_build_next(join);

			join->step = has_table ? JOIN_STEP_NEXT_BATCH : JOIN_STEP_DONE;
			join->matches.end_row = join->matches.row_count = 0;
		}
		else
			count = probe_table(join, limit, may_stop);
	}

	/*
	 * That is usual in a join on a foreign key, and saves each column some
	 * copying.
	 */
	join->has_all_probe_rows =
		memcmp(join->probe_rows, word_all_rows(), count * sizeof(uint32)) == 0;
	return count;
}
