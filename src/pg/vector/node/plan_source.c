/*
 * Reading the child plans of a vector node in batches.
 *
 * Lake scans and vector nodes deliver batches directly, also through Subquery
 * Scan and Append nodes.  For such a plan, we take over the duties of
 * ExecProcNode() and ExecScan(): pending rescans, instrumentation, quals and
 * projection.  Any other plan is executed as usual, and its rows are collected.
 */
#include "postgres.h"

#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/execnodes.h"
#include "optimizer/clauses.h"
#include "optimizer/tlist.h"

#include "pg/vector/expr/batch_source.h"
#include "pg/vector/expr/projection.h"
#include "pg/vector/expr/vector_expr.h"
#include "pg/vector/expr/vector_type.h"
#include "pg/vector/node/plan_source.h"
#include "pg/vector/node/scan_source.h"

typedef struct PlanSource
{
	BatchSource source;
	PlanState  *plan;
	BatchSource *input;
} PlanSource;

typedef struct AppendSource
{
	BatchSource source;
	AppendState *append;
	BatchSource **members;		/* by index in append->appendplans */
	bool		is_done;
} AppendSource;

static BatchSource *create_source(PlanState *plan, bool subplans_are_stable);

/* ---- collecting the rows of any plan ---- */

/*
 * This is how local tables take part in vectorized execution, with their own
 * indexes, visibility rules and row-level security.
 */

/* A batch ends early when its copied values take this much memory. */
#define MAX_BATCH_BYTES ((Size) 4 << 20)

typedef struct RowSource
{
	ColumnSource source;
	PlanState  *plan;
	int			column_count;
	VectorType **types;
	BatchMemory memory;
	bool		can_fail;		/* can a row after the first raise an error? */
	bool		is_done;		/* a finished plan must not be called again */
} RowSource;

/* Stores a row in the columns, whose arrays are ours to modify. */
static void
store_row(RowSource *self, TupleTableSlot *slot, WordColumn *columns, bool *nulls, uint32 limit,
		  uint32 row)
{
	slot_getallattrs(slot);
	for (int i = 0; i < self->column_count; i++)
	{
		Word		word = 0;

		if (slot->tts_isnull[i])
		{
			nulls[i * limit + row] = true;
			columns[i].nulls = &nulls[i * limit];
		}
		else
		{
			word = vector_type_word(self->types[i], slot->tts_values[i], self->memory.context);
			if (vector_type_is_pointer(self->types[i], word))
				columns[i].generation = GENERATION_NONE;
		}
		unconstify(Word *, columns[i].values)[row] = word;
	}
}

static uint32
load_rows(ColumnSource *source, uint32 limit, bool may_stop)
{
	RowSource  *self = (RowSource *) source;
	MemoryContext caller = batch_memory_begin(&self->memory);
	WordColumn *columns = palloc(sizeof *columns * self->column_count);
	bool	   *nulls = palloc0((Size) limit * self->column_count);
	uint32		count = 0;
	Size		max_bytes;

	/* A plan cannot continue after an error, so it must not run ahead. */
	if (may_stop && self->can_fail)
		limit = 1;
	for (int i = 0; i < self->column_count; i++)
		columns[i] = (WordColumn) {palloc(limit * sizeof(Word)), NULL, GENERATION_PERMANENT};
	max_bytes = self->memory.context->mem_allocated + MAX_BATCH_BYTES;
	while (count < limit && !self->is_done && self->memory.context->mem_allocated < max_bytes)
	{
		TupleTableSlot *slot;

		/* Plan nodes expect to be called in the query's memory context. */
		MemoryContextSwitchTo(self->plan->state->es_query_cxt);
		slot = ExecProcNode(self->plan);
		MemoryContextSwitchTo(self->memory.context);
		self->is_done = TupIsNull(slot);
		if (!self->is_done)
			store_row(self, slot, columns, nulls, limit, count++);
	}
	MemoryContextSwitchTo(caller);
	if (count == 0)
		batch_memory_release(&self->memory);
	source->columns = columns;
	return count;
}

static void
rewind_rows(BatchSource *source)
{
	column_source_clear(source);
	((RowSource *) source)->is_done = false;
}

/* Leakproof functions raise no errors that depend on their arguments. */
bool
plan_source_can_fail(const Plan *plan)
{
	Node	   *exprs = (Node *) list_make2(get_tlist_exprs(plan->targetlist, true), plan->qual);

	switch (nodeTag(plan))
	{
		case T_BitmapHeapScan:
		case T_FunctionScan:
		case T_IndexOnlyScan:
		case T_IndexScan:
		case T_SeqScan:
		case T_Sort:
			return contain_subplans(exprs) || contain_leaked_vars(exprs);
		case T_GatherMerge:
		case T_Limit:
		case T_Result:
			return contain_subplans(exprs) || contain_leaked_vars(exprs) ||
				(plan->lefttree != NULL && plan_source_can_fail(plan->lefttree));
		default:
			return true;
	}
}

/* Returns a palloc'd source with the columns of the plan's target list. */
static BatchSource *
row_source_create(PlanState *plan)
{
	RowSource  *self = palloc0(sizeof *self);
	TupleDesc	desc = ExecGetResultType(plan);

	column_source_init(&self->source, load_rows);
	self->source.source.rewind = rewind_rows;
	self->plan = plan;
	self->can_fail = plan_source_can_fail(plan->plan);
	self->column_count = desc->natts;
	self->types = palloc(sizeof *self->types * desc->natts);
	for (int i = 0; i < desc->natts; i++)
		self->types[i] = vector_type_create(TupleDescAttr(desc, i)->atttypid);
	batch_memory_init(&self->memory);
	return &self->source.source;
}

/* ---- Append ---- */

/* Like ExecAppend(), this leaves pruning and parallelism to choose_next_subplan. */
static uint32
append_next(BatchSource *source, uint32 limit, bool may_stop)
{
	AppendSource *self = (AppendSource *) source;
	AppendState *append = self->append;

	while (!self->is_done)
	{
		MemoryContext caller;

		if (append->as_begun)
		{
			BatchSource *member = self->members[append->as_whichplan];
			uint32		count = member->next(member, limit, may_stop);

			if (count > 0)
				return count;
		}
		caller = MemoryContextSwitchTo(append->ps.state->es_query_cxt);
		self->is_done = append->as_nplans == 0 || !append->choose_next_subplan(append);
		append->as_begun = true;
		MemoryContextSwitchTo(caller);
	}
	return 0;
}

static WordColumn
append_fetch(BatchSource *source, int column, const uint32 *rows, uint32 count,
			 BatchAttempt *attempt)
{
	AppendSource *self = (AppendSource *) source;
	BatchSource *member = self->members[self->append->as_whichplan];

	return member->fetch(member, column, rows, count, attempt);
}

static bool
append_fetch_cast(BatchSource *source, int column, Oid type, const uint32 *rows, uint32 count,
				  WordColumn *result)
{
	AppendSource *self = (AppendSource *) source;

	return batch_source_fetch_cast(self->members[self->append->as_whichplan], column, type, rows,
								   count, result);
}

static void
append_rewind(BatchSource *source)
{
	AppendSource *self = (AppendSource *) source;

	self->is_done = false;
	for (int i = 0; i < self->append->as_nplans; i++)
		batch_source_rewind(self->members[i]);
}

static bool
append_add_filter(BatchSource *source, int column, RuntimeFilter *filter)
{
	AppendSource *self = (AppendSource *) source;
	bool		is_used = false;

	for (int i = 0; i < self->append->as_nplans; i++)
		is_used |= batch_source_add_filter(self->members[i], column, filter);
	return is_used;
}

static BatchSource *
create_append_source(AppendState *append, bool subplans_are_stable)
{
	AppendSource *self;

	if (append->as_nasyncplans > 0)
		return NULL;
	self = palloc0(sizeof *self);
	self->source = (BatchSource) {append_next, append_fetch, append_rewind, append_add_filter};
	self->source.fetch_cast = append_fetch_cast;
	self->append = append;
	self->members = palloc(sizeof *self->members * append->as_nplans);
	for (int i = 0; i < append->as_nplans; i++)
		self->members[i] = create_source(append->appendplans[i], subplans_are_stable);
	return &self->source;
}

/* ---- scans ---- */

static BatchSource *
create_scan_source(ScanState *scan, bool subplans_are_stable)
{
	const Plan *plan = scan->ps.plan;
	VectorNode *node = vector_node_cast(&scan->ps);
	List	   *quals = node != NULL ? vector_node_quals(node) : plan->qual;
	List	   *computed = IsA(scan, ForeignScanState) ?
		scan_source_computed_columns((ForeignScanState *) scan) : plan->targetlist;
	BatchSource *input = NULL;
	ExprScope  *scope;

	if (!vector_expr_is_supported((Node *) list_make2(computed, quals), subplans_are_stable))
		return NULL;
	if (node != NULL)
		input = &node->source;
	else if (IsA(scan, SubqueryScanState))
		input = create_source(((SubqueryScanState *) scan)->subplan, subplans_are_stable);
	else if (IsA(scan, ForeignScanState))
	{
		input = scan_source_create((ForeignScanState *) scan);
		quals = NIL;
	}
	if (input == NULL)
		return NULL;
	scope = expr_scope_create(scan, 0);
	return projection_create(scope, input, vector_expr_compile_list(scope, quals),
							 vector_expr_compile_list(scope,
							 	get_tlist_exprs(plan->targetlist, true)));
}

/* ---- any plan ---- */

static uint32
plan_next(BatchSource *source, uint32 limit, bool may_stop)
{
	PlanSource *self = (PlanSource *) source;
	PlanState  *plan = self->plan;
	uint32		count;

	check_stack_depth();
	if (plan->chgParam != NULL)
	{
		MemoryContext caller = MemoryContextSwitchTo(plan->state->es_query_cxt);

		ExecReScan(plan);
		MemoryContextSwitchTo(caller);
	}
	if (plan->instrument != NULL)
		InstrStartNode(plan->instrument);
	count = self->input->next(self->input, limit, may_stop);
	if (plan->instrument != NULL)
		InstrStopNode(plan->instrument, count);
	return count;
}

static WordColumn
plan_fetch(BatchSource *source, int column, const uint32 *rows, uint32 count, BatchAttempt *attempt)
{
	BatchSource *input = ((PlanSource *) source)->input;

	check_stack_depth();
	return input->fetch(input, column, rows, count, attempt);
}

static bool
plan_fetch_elements(BatchSource *source, int column, AttrNumber member, const uint32 *rows,
					uint32 count, ElementList *result)
{
	return batch_source_fetch_elements(((PlanSource *) source)->input, column, member, rows, count,
									   result);
}

static bool
plan_fetch_cast(BatchSource *source, int column, Oid type, const uint32 *rows, uint32 count,
				WordColumn *result)
{
	return batch_source_fetch_cast(((PlanSource *) source)->input, column, type, rows, count,
								   result);
}

static void
plan_rewind(BatchSource *source)
{
	batch_source_rewind(((PlanSource *) source)->input);
}

static bool
plan_add_filter(BatchSource *source, int column, RuntimeFilter *filter)
{
	return batch_source_add_filter(((PlanSource *) source)->input, column, filter);
}

static BatchSource *
create_source(PlanState *plan, bool subplans_are_stable)
{
	BatchSource *input = NULL;
	PlanSource *self;

	check_stack_depth();
	/* During EvalPlanQual, ExecScan() may have to substitute a saved row. */
	if (plan->state->es_epq_active != NULL)
		return row_source_create(plan);
	if (IsA(plan, AppendState))
		input = create_append_source((AppendState *) plan, subplans_are_stable);
	else if (IsA(plan, ForeignScanState) || IsA(plan, SubqueryScanState) ||
			 IsA(plan, CustomScanState))
		input = create_scan_source((ScanState *) plan, subplans_are_stable);
	if (input == NULL)
		return row_source_create(plan);
	self = palloc(sizeof *self);
	*self = (PlanSource) {{plan_next, plan_fetch, plan_rewind, plan_add_filter}, plan, input};
	self->source.fetch_elements = plan_fetch_elements;
	self->source.fetch_cast = plan_fetch_cast;
	return &self->source;
}

BatchSource *
plan_source_create(VectorNode *node, int child)
{
	return plan_source_create_for(node, list_nth(node->state.custom_ps, child));
}

BatchSource *
plan_source_create_for(VectorNode *node, PlanState *plan)
{
	return create_source(plan, boolVal(vector_node_private(node, VECTOR_PRIVATE_STABLE_SUBPLANS)));
}

bool
plan_source_reads_ahead(const BatchSource *source)
{
	return source->rewind != rewind_rows || !((const RowSource *) source)->can_fail;
}
