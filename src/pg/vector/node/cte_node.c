/*
 * The executor node that reads a materialized CTE in batches.
 *
 * All nodes for a CTE share a spool, which has the columns that any of them needs.
 * Whichever is furthest ahead runs the CTE's plan, and only as far as it must.
 *
 * Each node owns the CTE Scan that it replaces.  That tells the planner which parameters
 * the node depends on.  The nodes also get their rows from those scans where the spool
 * cannot be used; see can_spool().
 */
#include "postgres.h"

#include "executor/executor.h"
#include "lib/ilist.h"
#include "miscadmin.h"
#include "utils/tuplestore.h"

#include "kernel/block_store.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/vector/node/cte_node.h"
#include "pg/vector/node/plan_source.h"
#include "pg/vector/node/runtime_filter.h"

/* A run-time filter that passes most rows of a batch is skipped for many batches. */
#define FILTER_MAX_PASSED	0.8
#define FILTER_SKIP_BATCHES 16

/* What the nodes for one CTE share */
typedef struct SharedCte
{
	dlist_node	link;
	PlanState  *plan;			/* of the CTE's query */
	int			node_count;
	Bitmapset  *columns;		/* of the plan that the spool has */
	int			column_count;
	bool		is_started;
	BatchSource *input;			/* reads the plan */
	const WordType **types;
	BlockStore *spool;			/* NULL if the nodes use their CTE Scans */
	uint64		spilled_bytes;
	BatchMemory memory;
	BatchReader reader;
	bool		is_complete;
} SharedCte;

typedef struct CteFilter
{
	RuntimeFilter *filter;
	int			attribute;
	int			batches_to_skip;
} CteFilter;

typedef struct VectorCte
{
	VectorNode	node;
	CteScanState *scan;
	SharedCte  *shared;
	BatchSource *row_input;		/* reads the CTE Scan, if there is no spool */
	bool		is_started;
	BlockCursor cursor;
	List	   *filters;		/* CteFilters */
	uint64		rows_filtered;

	/* The rows of the block that pass the filters */
	const uint32 *accepted;
	uint32		accepted_count;
	uint32		returned_count;
	const uint32 *rows;			/* the block's row for each row of the batch */
	uint32		filter_buffer[VECTOR_ROWS];
} VectorCte;

/* The SharedCtes of all running queries */
static dlist_head shared_ctes = DLIST_STATIC_INIT(shared_ctes);

/* ---- the shared state ---- */

static void
forget_shared(void *arg)
{
	dlist_delete(&((SharedCte *) arg)->link);
}

static SharedCte *
find_shared(PlanState *plan)
{
	SharedCte  *shared;
	dlist_iter	iter;

	dlist_foreach(iter, &shared_ctes)
	{
		shared = dlist_container(SharedCte, link, iter.cur);
		if (shared->plan == plan)
			return shared;
	}
	shared = palloc0(sizeof *shared);
	shared->plan = plan;
	batch_memory_init(&shared->memory);
	shared->reader.memory = &shared->memory;
	lake_defer(lake_current_arena(), forget_shared, shared);
	dlist_push_head(&shared_ctes, &shared->link);
	return shared;
}

/*
 * The CTE's plan can feed either the spool or the tuplestore of the CTE Scans, so it must
 * have no readers but us.  Each scan has allocated one read pointer, and EvalPlanQual
 * would add scans later.
 */
static bool
can_spool(const VectorCte *self)
{
	const PlannedStmt *statement = self->scan->ss.ps.state->es_plannedstmt;

	return (statement->commandType == CMD_SELECT || statement->commandType == CMD_INSERT) &&
		!statement->hasModifyingCTE && statement->rowMarks == NIL &&
		tuplestore_alloc_read_pointer(self->scan->leader->cte_table, 0) == self->shared->node_count;
}

/* Creates the spool, unless the CTE Scans must or should do the work. */
static void
start_shared(VectorCte *self, bool may_stop)
{
	SharedCte  *shared = self->shared;
	TupleDesc	desc = ExecGetResultType(shared->plan);
	LakeArena  *arena;

	shared->is_started = true;
	if (!can_spool(self))
		return;
	shared->input = plan_source_create_for(&self->node, shared->plan);
	/* A block for each row would be far larger than a tuple. */
	if (may_stop && !plan_source_reads_ahead(shared->input))
		return;
	shared->types = palloc(sizeof *shared->types * desc->natts);
	for (int i = -1; (i = bms_next_member(shared->columns, i)) >= 0;)
		shared->types[shared->column_count++] =
			&vector_type_create(TupleDescAttr(desc, i)->atttypid)->words;
	arena = lake_arena_create(lake_current_arena(), "spooled rows");
	lake_arena_exempt(arena, SIZE_MAX);
	shared->spool = block_store_create(arena, shared->types, shared->column_count,
									   work_mem * (Size) 1024, &shared->spilled_bytes);
}

/* Adds the plan's next batch to the spool. */
static void
extend_spool(SharedCte *shared, bool may_stop)
{
	BatchReader *reader = &shared->reader;
	WordColumn *columns;

	do
	{
		MemoryContext caller = batch_memory_begin(&shared->memory);
		uint32		count = batch_reader_begin(reader, shared->input, may_stop);
		int			column = -1;

		columns = palloc(sizeof *columns * shared->column_count);
		for (int i = 0; i < shared->column_count && count > 0 && !reader->attempt.is_abandoned; i++)
		{
			column = bms_next_member(shared->columns, column);
			columns[i] = shared->input->fetch(shared->input, column, reader->rows, count,
											  &reader->attempt);
			batch_attempt_charge_copy(&reader->attempt, shared->types[i], &columns[i], count);
		}
		MemoryContextSwitchTo(caller);
	} while (!batch_reader_end(reader));
	block_store_add(shared->spool, columns, reader->count);
	shared->is_complete = reader->count == 0;
	if (shared->is_complete)
		batch_memory_release(&shared->memory);
	if (shared->is_complete || may_stop)
		block_store_flush(shared->spool);
}

/* ---- batches ---- */

static int
plan_column(const VectorCte *self, int attribute)
{
	return castNode(Var, vector_node_attribute(&self->node, attribute))->varattno - 1;
}

static WordColumn
select_rows(const VectorCte *self, int attribute, const uint32 *rows, uint32 count)
{
	int			index = bms_member_index(self->shared->columns, plan_column(self, attribute));

	return word_select(lake_current_arena(), &self->cursor.columns[index], rows, count);
}

static void
start_reading(VectorCte *self, bool may_stop)
{
	MemoryContext caller = MemoryContextSwitchTo(self->node.memory.parent);

	if (!self->shared->is_started)
		start_shared(self, may_stop);
	self->is_started = true;
	if (self->shared->spool == NULL)
		self->row_input = plan_source_create_for(&self->node, &self->scan->ss.ps);
	MemoryContextSwitchTo(caller);
}

static void
apply_filter(VectorCte *self, CteFilter *entry)
{
	uint32		count = self->accepted_count;
	WordColumn	keys;

	if (entry->filter->bits == NULL || count == 0 || entry->batches_to_skip-- > 0)
		return;
	keys = select_rows(self, entry->attribute, self->accepted, count);
	self->accepted_count = key_filter_test(entry->filter->bits, &keys, self->accepted, count,
										   self->filter_buffer);
	self->accepted = self->filter_buffer;
	self->rows_filtered += count - self->accepted_count;
	entry->batches_to_skip = self->accepted_count > count * FILTER_MAX_PASSED ?
		FILTER_SKIP_BATCHES : 0;
}

/* Reads and filters the next block.  Returns false at the end. */
static bool
next_block(VectorCte *self, bool may_stop)
{
	MemoryContext caller;
	ListCell   *cell;

	self->accepted = word_all_rows();
	self->returned_count = 0;
	while ((self->accepted_count = block_store_next(self->shared->spool, &self->cursor)) == 0)
	{
		if (self->shared->is_complete)
			return false;
		extend_spool(self->shared, may_stop);
	}
	CHECK_FOR_INTERRUPTS();
	if (self->filters == NIL)
		return true;
	caller = batch_memory_begin(&self->node.memory);
	foreach(cell, self->filters)
		apply_filter(self, lfirst(cell));
	MemoryContextSwitchTo(caller);
	return true;
}

static uint32
cte_next(BatchSource *source, uint32 limit, bool may_stop)
{
	VectorCte  *self = vector_node_of(VectorCte, source);
	uint32		count;

	if (!self->is_started)
		start_reading(self, may_stop);
	if (self->row_input != NULL)
		return self->row_input->next(self->row_input, limit, may_stop);
	while (self->returned_count == self->accepted_count)
	{
		if (!next_block(self, may_stop))
			return 0;
	}
	count = Min(limit, self->accepted_count - self->returned_count);
	self->rows = self->accepted + self->returned_count;
	self->returned_count += count;
	return count;
}

static WordColumn
cte_fetch(BatchSource *source, int column, const uint32 *rows, uint32 count, BatchAttempt *attempt)
{
	VectorCte  *self = vector_node_of(VectorCte, source);

	if (self->row_input != NULL)
		return self->row_input->fetch(self->row_input, column, rows, count, attempt);
	return select_rows(self, column,
					   word_select_rows(lake_current_arena(), self->rows, rows, count), count);
}

/* The other nodes may need every row, so a filter does not reach the CTE's plan. */
static bool
cte_add_filter(BatchSource *source, int column, RuntimeFilter *filter)
{
	VectorCte  *self = vector_node_of(VectorCte, source);
	CteFilter  *entry = palloc(sizeof *entry);

	*entry = (CteFilter) {filter, column};
	self->filters = lappend(self->filters, entry);
	return true;
}

/* ---- callbacks ---- */

static void
cte_begin(CustomScanState *state, EState *estate, int eflags)
{
	VectorCte  *self = (VectorCte *) state;
	const List *columns = vector_node_plan(&self->node)->custom_scan_tlist;

	vector_node_begin(&self->node, eflags);
	self->node.source = (BatchSource) {cte_next, cte_fetch, NULL, cte_add_filter};
	/* EXPLAIN would show the scan as if the CTE had never been executed. */
	self->scan = linitial_node(CteScanState, state->custom_ps);
	state->custom_ps = NIL;
	self->shared = find_shared(self->scan->cteplanstate);
	self->shared->node_count++;
	for (int i = 0; i < list_length(columns); i++)
		self->shared->columns = bms_add_member(self->shared->columns, plan_column(self, i));
}

/*
 * As in ExecReScanCteScan(), each node empties the spool until one of them has read from
 * the CTE's plan, which clears its changed parameters.
 */
static void
cte_rescan(CustomScanState *state)
{
	VectorCte  *self = (VectorCte *) state;
	SharedCte  *shared = self->shared;

	vector_node_rescan(&self->node);
	ExecReScan(&self->scan->ss.ps);
	self->accepted_count = self->returned_count = 0;
	if (self->row_input != NULL)
		batch_source_rewind(self->row_input);
	block_cursor_rewind(&self->cursor);
	if (shared->spool != NULL && shared->plan->chgParam != NULL)
	{
		block_store_clear(shared->spool);
		batch_reader_rewind(&shared->reader);
		batch_source_rewind(shared->input);
		shared->is_complete = false;
	}
}

static void
cte_end(CustomScanState *state)
{
	VectorCte  *self = (VectorCte *) state;

	if (self->shared->spool != NULL)
		block_store_discard(self->shared->spool);
	self->shared->spool = NULL;
	ExecEndNode(&self->scan->ss.ps);
}

static void
cte_explain(CustomScanState *state, List *ancestors, ExplainState *es)
{
	VectorCte  *self = (VectorCte *) state;
	Index		rtindex = ((Scan *) self->scan->ss.ps.plan)->scanrelid;
	uint64		disk = self->shared->spilled_bytes;

	ExplainPropertyText("CTE Name", exec_rt_fetch(rtindex, state->ss.ps.state)->ctename, es);
	vector_node_explain(state, ancestors, es);
	if (!es->analyze || !self->is_started || self->shared->spool == NULL)
		return;
	if (self->filters != NIL)
		ExplainPropertyUInteger("Rows Removed By Runtime Filter", NULL, self->rows_filtered, es);
	ExplainPropertyUInteger("Peak Memory Usage", "kB",
							(block_store_peak_memory(self->shared->spool) + 1023) / 1024, es);
	if (disk > 0 || es->format != EXPLAIN_FORMAT_TEXT)
		ExplainPropertyUInteger("Disk Usage", "kB", (disk + 1023) / 1024, es);
}

void
cte_node_init(void)
{
	static const CustomExecMethods methods = {
		.CustomName = VECTOR_CTE_NAME,
		.BeginCustomScan = cte_begin,
		.EndCustomScan = cte_end,
		.ReScanCustomScan = cte_rescan,
		.ExplainCustomScan = cte_explain
	};

	vector_node_register(&methods, sizeof(VectorCte));
}
