/*
 * Computing a subquery that aggregates the elements of arrays, for a batch of outer rows at once.
 *
 * The subquery's plan, an Agg above a Function Scan, would fill a tuplestore for each array.  We
 * take its expressions instead, and never run it.  The elements of all outer rows form one stream
 * of batches, and each outer row is a group.  Elements reach an aggregate in their own order, so a
 * sum of floats is rounded as in that plan.
 *
 * The expressions refer to a tuple that has the subquery's parameters, then an element of each
 * array and their number, and then the aggregates.
 */
#include "postgres.h"

#include "access/transam.h"
#include "catalog/pg_aggregate.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/tlist.h"
#include "parser/parsetree.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"

#include "base/sort.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/vector/agg/accumulator.h"
#include "pg/vector/agg/element_agg.h"
#include "pg/vector/expr/array_elements.h"
#include "pg/vector/expr/batch_attempt.h"
#include "pg/vector/expr/vector_expr.h"

/* From this average length of the arrays on, it pays to keep each state in registers. */
#define MIN_RUN_LENGTH 32

typedef struct ElementAggregate
{
	Accumulator accumulator;
	AggregateResult result;
	List	   *args;			/* compiled */
	List	   *filter;			/* compiled; has at most one member */

	/* For the current slice of elements */
	uint32		count;			/* of those that pass the filter */
	uint8	  **states;
	WordColumn *columns;
} ElementAggregate;

typedef struct ElementAgg
{
	VectorExpr	expr;
	List	   *params;			/* compiled in the outer scope */
	List	   *arrays;			/* these three are compiled in our own */
	List	   *quals;
	VectorExpr *result;
	ArrayCursor *cursors;		/* for each array */
	List	   *aggregates;
	Size		state_size;
} ElementAgg;

/* The computation for one batch of outer rows */
typedef struct ElementRun
{
	BatchSource source;			/* of either outer rows or elements */
	ElementAgg *agg;
	BatchAttempt *attempt;
	MemoryContext context;		/* the caller's, for states and results */
	MemoryContext slice_context;
	uint32		row_count;
	uint8	   *states;			/* for each outer row */
	WordColumn *columns;		/* of the tuple */
	const uint32 *owners;		/* the outer row of each row of the source */
	const WordColumn *arrays;
	uint32		next_row;		/* whose arrays are to be opened next */
	uint32		length;			/* of the longest open array */
	uint32		position;		/* elements taken from the open arrays */
	uint32		slice_limit;
} ElementRun;

/* ---- execution ---- */

static WordColumn
fetch_column(BatchSource *source, int column, const uint32 *rows, uint32 count,
			 BatchAttempt *attempt)
{
	const ElementRun *run = (ElementRun *) source;

	if (column < list_length(run->agg->params))
		rows = word_select_rows(lake_current_arena(), run->owners, rows, count);
	return word_select(lake_current_arena(), &run->columns[column], rows, count);
}

/* Evaluates expressions into an array of columns, and returns that. */
static WordColumn *
eval_all(const List *exprs, BatchSource *source, const uint32 *rows, uint32 count,
		 BatchAttempt *attempt, WordColumn *columns)
{
	for (int i = 0; i < list_length(exprs) && count > 0 && !attempt->is_abandoned; i++)
	{
		VectorExpr *expr = list_nth(exprs, i);

		columns[i] = expr->eval(expr, source, rows, count, attempt);
	}
	return columns;
}

static void
open_next_arrays(ElementRun *run)
{
	MemoryContext caller = MemoryContextSwitchTo(run->context);

	run->length = run->position = 0;
	for (int i = 0; i < list_length(run->agg->arrays); i++)
	{
		ArrayCursor *cursor = &run->agg->cursors[i];

		array_cursor_open(cursor, &run->arrays[i], run->next_row, run->attempt);
		run->length = Max(run->length, cursor->length);
	}
	run->next_row++;
	MemoryContextSwitchTo(caller);
}

/* Makes the next elements the rows of the source.  Returns their number, or 0 at the end. */
static uint32
load_elements(ElementRun *run)
{
	int			array_count = list_length(run->agg->arrays);
	WordColumn *columns = run->columns + list_length(run->agg->params);
	Datum	   *values = palloc_array(Datum, array_count * VECTOR_ROWS);
	bool	   *nulls = palloc(array_count * VECTOR_ROWS);
	uint32	   *owners = palloc_array(uint32, VECTOR_ROWS);
	Word	   *numbers = palloc_array(Word, VECTOR_ROWS);
	uint32		count = 0;

	while (count < VECTOR_ROWS && !run->attempt->is_abandoned &&
		   (run->position < run->length || run->next_row < run->row_count))
	{
		uint32		taken;

		if (run->position == run->length)
			open_next_arrays(run);
		taken = Min(run->length - run->position, VECTOR_ROWS - count);
		for (int i = 0; i < array_count; i++)
			array_cursor_read(&run->agg->cursors[i], values + i * VECTOR_ROWS + count,
							  nulls + i * VECTOR_ROWS + count, taken);
		for (uint32 i = 0, row = run->next_row - 1, first = run->position + 1; i < taken; i++)
		{
			owners[count + i] = row;
			numbers[count + i] = first + i;
		}
		run->position += taken;
		count += taken;
	}
	for (int i = 0; i < array_count; i++)
		columns[i] = vector_type_column(run->agg->cursors[i].type, values + i * VECTOR_ROWS,
										nulls + i * VECTOR_ROWS, count);
	columns[array_count].values = numbers;
	columns[array_count].generation = GENERATION_PERMANENT;
	run->owners = owners;
	return count;
}

/* Returns those of *count rows that satisfy the quals, and updates *count. */
static const uint32 *
filter_elements(ElementRun *run, const List *quals, const uint32 *rows, uint32 *count,
				BatchAttempt *attempt)
{
	uint32	   *passed;

	if (quals == NIL)
		return rows;
	passed = memcpy(palloc_array(uint32, *count), rows, *count * sizeof *rows);
	*count = vector_expr_filter(quals, &run->source, passed, *count, attempt);
	return passed;
}

/* Computes the arguments of all aggregates for a slice of elements. */
static void
compute_arguments(ElementRun *run, const uint32 *rows, uint32 count, BatchAttempt *attempt)
{
	rows = filter_elements(run, run->agg->quals, rows, &count, attempt);
	foreach_ptr(ElementAggregate, aggregate, run->agg->aggregates)
	{
		uint32		left = count;
		const uint32 *passed = filter_elements(run, aggregate->filter, rows, &left, attempt);
		uint8	  **states = palloc_array(uint8 *, left);
		Size		state_size = run->agg->state_size;
		uint8	   *first = run->states;

		for (uint32 i = 0; i < left; i++)
			states[i] = first + run->owners[passed[i]] * state_size;
		aggregate->count = left;
		aggregate->states = states;
		aggregate->columns = eval_all(aggregate->args, &run->source, passed, left, attempt,
									  palloc_array(WordColumn, list_length(aggregate->args)));
	}
}

/* Adds an aggregate's arguments for one outer row at a time. */
static void
accumulate_runs(const ElementAggregate *aggregate, MemoryContext context)
{
	int			arg_count = list_length(aggregate->args);
	WordColumn *args = palloc_array(WordColumn, arg_count);
	uint8	   *const *states = aggregate->states;

	for (uint32 first = 0, end; first < aggregate->count; first = end)
	{
		end = LOWER_BOUND(uint32, i, aggregate->count, states[i] <= states[first]);
		for (int i = 0; i < arg_count; i++)
			args[i] = word_column_from(aggregate->columns[i], first);
		accumulator_add(&aggregate->accumulator, states + first, true, args, arg_count, end - first,
						context);
	}
}

/* Adds those arguments to the states.  arg is the ElementRun. */
static void
accumulate(void *arg)
{
	const ElementRun *run = arg;

	foreach_ptr(const ElementAggregate, aggregate, run->agg->aggregates)
	{
		uint32		count = aggregate->count;
		Size		rows;

		if (count == 0)
			continue;
		rows = (aggregate->states[count - 1] - aggregate->states[0]) / run->agg->state_size + 1;
		if (count / rows >= MIN_RUN_LENGTH)
			accumulate_runs(aggregate, run->context);
		else
			accumulator_add(&aggregate->accumulator, aggregate->states, false, aggregate->columns,
							list_length(aggregate->args), count, run->context);
	}
}

/*
 * Aggregates the loaded elements.  Even one outer row can have too many large values, so each slice
 * has an attempt of its own.  Only the outer attempt can postpone an error.
 */
static void
add_elements(ElementRun *run, uint32 count)
{
	MemoryContext caller = MemoryContextSwitchTo(run->slice_context);

	for (uint32 done = 0; done < count && !run->attempt->is_abandoned;)
	{
		uint32		length = Min(count - done, run->slice_limit);
		BatchAttempt slice = batch_attempt_begin(length == 1, false);

		CHECK_FOR_INTERRUPTS();
		slice.defers_errors = run->attempt->defers_errors;
		compute_arguments(run, word_all_rows() + done, length, &slice);
		if (!slice.is_abandoned)
		{
			batch_attempt_call(run->attempt, accumulate, run);
			done += length;
		}
		else if (slice.defers_errors)
			run->attempt->is_abandoned = true;
		else
			run->slice_limit = length / 2;
		MemoryContextReset(run->slice_context);
	}
	MemoryContextSwitchTo(caller);
}

/* Sets the columns of the aggregates.  arg is the ElementRun. */
static void
finish_aggregates(void *arg)
{
	const ElementRun *run = arg;
	const ElementAgg *self = run->agg;
	WordColumn *column = run->columns + list_length(self->params) + list_length(self->arrays) + 1;
	uint8	  **states = palloc_array(uint8 *, run->row_count);

	for (uint32 i = 0; i < run->row_count; i++)
		states[i] = run->states + i * self->state_size;
	foreach_ptr(const ElementAggregate, aggregate, self->aggregates)
		* column++ = accumulator_finish(&aggregate->accumulator, &aggregate->result, states,
										run->row_count, run->context);
}

static WordColumn
eval_element_agg(VectorExpr *expr, BatchSource *source, const uint32 *rows, uint32 count,
				 BatchAttempt *attempt)
{
	ElementAgg *self = (ElementAgg *) expr;
	ElementRun	run = {{.fetch = fetch_column}, self, attempt, CurrentMemoryContext};
	MemoryContext elements = AllocSetContextCreate(run.context, "lake elements",
												   ALLOCSET_DEFAULT_SIZES);
	uint32		loaded;

	check_stack_depth();
	run.slice_context = AllocSetContextCreate(run.context, "lake element arguments",
											  ALLOCSET_DEFAULT_SIZES);
	run.slice_limit = VECTOR_ROWS;
	run.row_count = count;
	run.states = palloc0(count * self->state_size);
	run.columns = palloc0_array(WordColumn, list_length(self->params) + list_length(self->arrays) +
								1 + list_length(self->aggregates));
	run.owners = word_all_rows();
	eval_all(self->params, source, rows, count, attempt, run.columns);
	run.arrays = eval_all(self->arrays, &run.source, word_all_rows(), count, attempt,
						  palloc_array(WordColumn, list_length(self->arrays)));

	MemoryContextSwitchTo(elements);
	while ((loaded = load_elements(&run)) > 0)
	{
		add_elements(&run, loaded);
		MemoryContextReset(elements);
	}
	MemoryContextSwitchTo(run.context);
	MemoryContextDelete(elements);
	MemoryContextDelete(run.slice_context);

	batch_attempt_call(attempt, finish_aggregates, &run);
	if (attempt->is_abandoned)
		return word_null_column();
	run.owners = word_all_rows();
	return self->result->eval(self->result, &run.source, word_all_rows(), count, attempt);
}

/* ---- recognizing the plan ---- */

static Plan *
plan_of(const ExprScope *scope, const SubPlan *subplan)
{
	return exec_subplan_get_plan(scope->node->ps.state->es_plannedstmt, subplan);
}

/*
 * Can we evaluate a node's expressions without running it?  An InitPlan that has parameters is
 * computed again only when its node is rescanned.
 */
static bool
can_bypass(const ExprScope *scope, const Plan *plan)
{
	foreach_node(SubPlan, initplan, plan->initPlan)
	{
		if (!bms_is_empty(plan_of(scope, initplan)->extParam))
			return false;
	}
	return vector_expr_is_supported((Node *) list_make2(plan->targetlist, plan->qual), false);
}

static bool
scans_arrays(const Plan *plan)
{
	if (!IsA(plan, FunctionScan))
		return false;
	foreach_node(RangeTblFunction, function, ((const FunctionScan *) plan)->functions)
	{
		const FuncExpr *call = (FuncExpr *) function->funcexpr;

		if (!IsA(call, FuncExpr) || call->funcid != F_UNNEST_ANYARRAY ||
			type_is_rowtype(call->funcresulttype) ||
			!vector_expr_is_supported((Node *) call, false))
			return false;
	}
	foreach_node(TargetEntry, entry, plan->targetlist)
	{
		if (!IsA(entry->expr, Var))
			return false;
	}
	return true;
}

/* Returns the Agg of a subquery whose plan has the form that we compute, or else NULL. */
static Agg *
find_agg(const ExprScope *scope, const SubPlan *subplan)
{
	const Plan *plan = plan_of(scope, subplan);
	Agg		   *agg;

	if (subplan->subLinkType != EXPR_SUBLINK || !can_bypass(scope, plan))
		return NULL;
	agg = (Agg *) (IsA(plan, Memoize) ? outerPlan(plan) : plan);
	if (!IsA(agg, Agg) || agg->aggstrategy != AGG_PLAIN || agg->groupingSets != NIL ||
		agg->plan.qual != NIL || list_length(agg->plan.targetlist) != 1 ||
		!can_bypass(scope, &agg->plan) || !scans_arrays(outerPlan(agg)) ||
		!can_bypass(scope, outerPlan(agg)))
		return NULL;
	return agg;
}

/* The states of the other aggregates can grow without limit, or need an Agg node. */
static bool
has_accumulator(const Aggref *aggref)
{
	return aggref->aggfnoid < FirstGenbkiObjectId && aggref->aggkind == AGGKIND_NORMAL &&
		aggref->aggorder == NIL && aggref->aggdistinct == NIL &&
		(vector_aggregate_kind(aggref->aggfnoid) != AGGREGATE_OTHER ||
		 (aggref->aggtranstype != XMLOID && aggref->aggtranstype != INTERNALOID));
}

/* ---- compiling ---- */

typedef struct Translation
{
	const SubPlan *subplan;
	const FunctionScan *scan;
	List	   *aggrefs;		/* found so far */
} Translation;

static Node *
column_for(const Node *expr, int index)
{
	return (Node *) makeVar(INDEX_VAR, index + 1, exprType(expr), exprTypmod(expr),
							exprCollation(expr), 0);
}

/* Tree mutator that makes the plan's expressions refer to our tuple.  arg is a Translation. */
static Node *
translate(Node *node, void *arg)
{
	Translation *self = arg;
	int			param_count = list_length(self->subplan->parParam);
	const Var  *var = (const Var *) node;

	if (node == NULL)
		return NULL;
	if (IsA(node, Var) && var->varno == OUTER_VAR)
		var = (Var *) get_tle_by_resno(self->scan->scan.plan.targetlist, var->varattno)->expr;
	if (IsA(node, Var))
		return column_for(node, param_count + var->varattno - 1);
	if (IsA(node, Aggref))
	{
		self->aggrefs = lappend(self->aggrefs, node);
		return column_for(node, param_count + list_length(self->scan->functions) +
						  list_length(self->aggrefs));
	}
	for (int i = 0; i < param_count && IsA(node, Param); i++)
	{
		if (((Param *) node)->paramkind == PARAM_EXEC &&
			((Param *) node)->paramid == list_nth_int(self->subplan->parParam, i))
			return column_for(node, i);
	}
	return expression_tree_mutator(node, translate, arg);
}

static List *
compile_all(ExprScope *scope, Translation *translation, const List *exprs)
{
	return vector_expr_compile_list(scope, (List *) translate((Node *) exprs, translation));
}

/* Returns a scope for our tuple.  It belongs to a plan state that is not part of the plan. */
static ExprScope *
create_scope(const ExprScope *outer, const Translation *translation)
{
	ScanState  *node = &makeNode(FunctionScanState)->ss;
	List	   *columns = list_copy(translation->subplan->args);

	foreach_node(RangeTblFunction, function, translation->scan->functions)
		columns = lappend(columns, function->funcexpr);
	columns = lappend(columns, makeNullConst(INT8OID, -1, InvalidOid));
	node->ps.plan = (Plan *) translation->scan;
	node->ps.state = outer->node->ps.state;
	node->ss_ScanTupleSlot =
		MakeSingleTupleTableSlot(ExecTypeFromExprList(list_concat(columns, translation->aggrefs)),
								 &TTSOpsVirtual);
	return expr_scope_create(node, 0);
}

static void
add_aggregate(ElementAgg *self, ExprScope *scope, Translation *translation, const Aggref *aggref)
{
	ElementAggregate *aggregate = palloc0(sizeof *aggregate);

	accumulator_init(&aggregate->accumulator, aggref, self->state_size, false);
	self->state_size += aggregate->accumulator.size;
	aggregate->result.aggref = aggref;
	aggregate->result.type = vector_type_create(aggref->aggtype);
	aggregate->args = compile_all(scope, translation, get_tlist_exprs(aggref->args, false));
	if (aggref->aggfilter != NULL)
		aggregate->filter = compile_all(scope, translation, list_make1(aggref->aggfilter));
	self->aggregates = lappend(self->aggregates, aggregate);
}

VectorExpr *
element_agg_compile(ExprScope *outer, SubPlan *subplan)
{
	Agg		   *agg = find_agg(outer, subplan);
	Translation translation = {subplan};
	ElementAgg *self;
	ExprScope  *scope;
	Node	   *result;

	if (agg == NULL)
		return NULL;
	translation.scan = (const FunctionScan *) outerPlan(agg);
	result = translate((Node *) linitial_node(TargetEntry, agg->plan.targetlist)->expr,
					   &translation);
	foreach_node(Aggref, aggref, translation.aggrefs)
	{
		if (!has_accumulator(aggref))
			return NULL;
	}

	/* EXPLAIN shows only the subplans that have been initialized. */
	(void) ExecInitExpr((Expr *) subplan, &outer->node->ps);
	scope = create_scope(outer, &translation);
	self = palloc0(sizeof *self);
	self->expr.eval = eval_element_agg;
	self->params = vector_expr_compile_list(outer, subplan->args);
	self->cursors = palloc0_array(ArrayCursor, list_length(translation.scan->functions));
	foreach_node(RangeTblFunction, function, translation.scan->functions)
	{
		const FuncExpr *call = (FuncExpr *) function->funcexpr;

		array_cursor_init(&self->cursors[list_length(self->arrays)], call->funcresulttype);
		self->arrays = list_concat(self->arrays, compile_all(scope, &translation, call->args));
	}
	self->quals = compile_all(scope, &translation, translation.scan->scan.plan.qual);
	foreach_node(Aggref, aggref, translation.aggrefs)
		add_aggregate(self, scope, &translation, aggref);
	self->result = vector_expr_compile(scope, (Expr *) result);
	outer->caches = list_concat(outer->caches, scope->caches);
	outer->has_params |= scope->has_params;
	return &self->expr;
}
