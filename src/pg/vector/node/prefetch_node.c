/*
 * The executor node that computes correlated subqueries for the rows that it reads ahead.
 *
 * It works in rounds.  Each stores rows of the input and collects their keys, computes the
 * subqueries for those keys, and returns the rows in their original order.  A round ends with the
 * input, when the keys fill their memory, or when rows spill that bring few new keys.  If the
 * parent may stop early, rounds start small.
 */
#include "postgres.h"

#include <float.h>

#include "executor/executor.h"
#include "miscadmin.h"

#include "kernel/block_store.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/vector/expr/vector_expr.h"
#include "pg/vector/node/plan_source.h"
#include "pg/vector/node/prefetch_node.h"
#include "pg/vector/node/subquery_results.h"
#include "pg/vector/plan/prefetch_plan.h"

/* Each round can cost a scan of the subquery's tables, so there must be few. */
#define ROUND_GROWTH 16

/* Spilling this many rows costs more than running the ordinary plan for one key. */
#define MAX_SPILLED_ROWS_PER_KEY 100

typedef struct Round
{
	double		max_rows;
	uint64		rows;
	uint64		new_keys;
	uint64		spilled_before; /* bytes, by earlier rounds */
} Round;

typedef struct Subquery
{
	SubqueryResults *results;
	bool		owns_results;
	const List *key_columns;
	List	   *guards;			/* compiled */
} Subquery;

typedef struct VectorPrefetch
{
	VectorNode	node;
	BatchSource *input;
	BatchReader reader;
	int			column_count;
	const WordType **types;
	ExprScope  *scope;
	List	   *subqueries;
	double		round_rows;		/* to read next, if the parent may stop */
	bool		is_at_end;		/* of the input */

	BlockStore *spool;			/* the rows of the round; created on first use */
	uint64		spilled_bytes;
	BlockCursor cursor;
	ColumnSource spooled;
	BatchSource *current;		/* "spooled", or the input if it may not be
								 * read ahead */
} VectorPrefetch;

/* Adds the keys of the reader's rows.  Returns how many are new. */
static uint32
collect_keys(VectorPrefetch *self, const Subquery *subquery, const WordColumn *columns)
{
	LakeArena  *arena = lake_current_arena();
	uint32		count = self->reader.count;
	uint32	   *rows = memcpy(word_alloc_rows(arena, count), word_all_rows(), count * sizeof *rows);
	WordColumn *key = palloc_array(WordColumn, list_length(subquery->key_columns));
	BatchAttempt attempt = batch_attempt_begin(false, true);
	ColumnSource source;

	column_source_init(&source, NULL);
	source.columns = columns;
	count = vector_expr_filter(subquery->guards, &source.source, rows, count, &attempt);

	/*
	 * If a guard fails, it is unknown which rows need the subquery.  The
	 * ordinary evaluation raises the error when it is due.
	 */
	if (attempt.is_abandoned)
		return 0;
	foreach_int(column, subquery->key_columns)
		key[foreach_current_index(column)] = word_select(arena, &columns[column], rows, count);
	return subquery_results_add_keys(subquery->results, key, count);
}

/* Stores a batch of the input.  Returns false if the round must end. */
static bool
read_rows(VectorPrefetch *self, Round *round, bool may_stop)
{
	WordColumn *columns;
	MemoryContext caller;
	bool		has_room = true;

	columns = batch_reader_columns(&self->reader, self->input, may_stop, self->column_count,
								   self->types);
	self->is_at_end = self->reader.count == 0;
	if (self->is_at_end)
		return false;
	block_store_add(self->spool, columns, self->reader.count);
	caller = MemoryContextSwitchTo(self->node.memory.context);
	foreach_ptr(const Subquery, subquery, self->subqueries)
	{
		round->new_keys += collect_keys(self, subquery, columns);
		has_room &= !subquery_results_is_full(subquery->results);
	}
	MemoryContextSwitchTo(caller);
	round->rows += self->reader.count;
	return has_room && round->rows < round->max_rows &&
		(self->spilled_bytes == round->spilled_before ||
		 round->rows < round->new_keys * MAX_SPILLED_ROWS_PER_KEY);
}

static void
run_round(VectorPrefetch *self, bool may_stop)
{
	Round		round = {may_stop ? self->round_rows : DBL_MAX};

	block_store_clear(self->spool);
	block_cursor_rewind(&self->cursor);
	round.spilled_before = self->spilled_bytes;
	foreach_ptr(const Subquery, subquery, self->subqueries)
	{
		if (subquery->owns_results)
			subquery_results_make_room(subquery->results);
	}
	if (may_stop)
		self->node.memory.limit = Min(round.max_rows, VECTOR_ROWS);
	while (read_rows(self, &round, may_stop))
		;
	block_store_flush(self->spool);
	foreach_ptr(const Subquery, subquery, self->subqueries)
		subquery_results_compute(subquery->results);
	self->round_rows *= ROUND_GROWTH;
}

/* ColumnLoader for the spooled rows */
static uint32
load_rows(ColumnSource *source, uint32 limit, bool may_stop)
{
	VectorPrefetch *self = (VectorPrefetch *) ((char *) source - offsetof(VectorPrefetch, spooled));
	uint32		count;

	if (self->spool == NULL)
	{
		LakeArena  *arena = lake_arena_create(lake_arena_of(self->node.memory.parent),
											  "spooled rows");

		lake_arena_exempt(arena, SIZE_MAX);
		self->spool = block_store_create(arena, self->types, self->column_count,
										 work_mem * (Size) 1024, &self->spilled_bytes);
	}
	while ((count = block_store_next(self->spool, &self->cursor)) == 0 && !self->is_at_end)
		run_round(self, may_stop);
	source->columns = self->cursor.columns;
	return count;
}

static uint32
prefetch_next(BatchSource *source, uint32 limit, bool may_stop)
{
	VectorPrefetch *self = vector_node_of(VectorPrefetch, source);

	/* An error in a row that is never needed must not fail the query. */
	if (self->current == NULL)
		self->current = may_stop && plan_source_can_fail(outerPlan(self->node.state.ss.ps.plan)) ?
			self->input : &self->spooled.source;
	return self->current->next(self->current, limit, may_stop);
}

static WordColumn
prefetch_fetch(BatchSource *source, int column, const uint32 *rows, uint32 count,
			   BatchAttempt *attempt)
{
	BatchSource *current = vector_node_of(VectorPrefetch, source)->current;

	return current->fetch(current, column, rows, count, attempt);
}

static bool
prefetch_add_filter(BatchSource *source, int column, RuntimeFilter *filter)
{
	return batch_source_add_filter(vector_node_of(VectorPrefetch, source)->input, column, filter);
}

/* ---- callbacks ---- */

static void
prefetch_begin(CustomScanState *state, EState *estate, int eflags)
{
	VectorPrefetch *self = (VectorPrefetch *) state;
	VectorNode *node = &self->node;
	TupleDesc	desc = state->ss.ss_ScanTupleSlot->tts_tupleDescriptor;
	const List *items = vector_node_private(node, (int) PREFETCH_PRIVATE_SUBQUERIES);

	vector_node_begin(node, eflags);
	state->custom_ps = list_make1(ExecInitNode(outerPlan(state->ss.ps.plan), estate, eflags));
	node->source = (BatchSource) {prefetch_next, prefetch_fetch, NULL, prefetch_add_filter};
	node->is_streaming = true;
	self->input = plan_source_create(node, 0);
	self->reader.memory = &node->memory;
	self->column_count = desc->natts;
	self->types = vector_node_types(node, desc->natts);
	self->scope = expr_scope_create(&state->ss, 0);
	self->round_rows = intVal(vector_node_private(node, (int) PREFETCH_PRIVATE_FIRST_ROWS));
	column_source_init(&self->spooled, load_rows);
	foreach_ptr(const List, item, items)
	{
		Subquery   *subquery = palloc(sizeof *subquery);
		const List *guards = list_nth(vector_node_exprs(node), foreach_current_index(item));

		subquery->results = subquery_results_get(estate, item, desc);
		subquery->owns_results = boolVal(list_nth(item, SUBQUERY_PRIVATE_OWNS_RESULTS));
		subquery->key_columns = list_nth(item, SUBQUERY_PRIVATE_KEY_COLUMNS);
		subquery->guards = vector_expr_compile_list(self->scope, guards);
		self->subqueries = lappend(self->subqueries, subquery);
	}
}

static void
prefetch_rescan(CustomScanState *state)
{
	VectorPrefetch *self = (VectorPrefetch *) state;

	vector_node_rescan(&self->node);
	batch_source_rewind(self->input);
	batch_reader_rewind(&self->reader);
	expr_scope_rewind(self->scope);
	column_source_clear(&self->spooled.source);
	if (self->spool != NULL)
		block_store_clear(self->spool);
	block_cursor_rewind(&self->cursor);
	self->current = NULL;
	self->is_at_end = false;
}

static void
prefetch_end(CustomScanState *state)
{
	VectorPrefetch *self = (VectorPrefetch *) state;

	if (self->spool != NULL)
		block_store_discard(self->spool);
	vector_node_end(state);
}

static void
prefetch_explain(CustomScanState *state, List *ancestors, ExplainState *es)
{
	uint64		disk = ((VectorPrefetch *) state)->spilled_bytes;

	vector_node_explain(state, ancestors, es);
	if (es->analyze && (disk > 0 || es->format != EXPLAIN_FORMAT_TEXT))
		ExplainPropertyUInteger("Disk Usage", "kB", (disk + 1023) / 1024, es);
}

void
prefetch_node_init(void)
{
	static const CustomExecMethods methods = {
		.CustomName = VECTOR_PREFETCH_NAME,
		.BeginCustomScan = prefetch_begin,
		.EndCustomScan = prefetch_end,
		.ReScanCustomScan = prefetch_rescan,
		.ExplainCustomScan = prefetch_explain
	};

	vector_node_register(&methods, sizeof(VectorPrefetch));
}
