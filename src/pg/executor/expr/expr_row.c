/*
 * Vector expressions that use PostgreSQL's own evaluator.
 *
 * The expression is not volatile, so its results are cached by the values of
 * the columns that it reads.  For dates and dictionary-encoded strings, that
 * makes any function about as fast as a kernel.
 *
 * Timestamps rarely repeat.  But if the expression only asks for their day,
 * hour or minute, we can round them down to that unit first.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "jit/jit.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "pgtime.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/memutils.h"
#include "utils/timestamp.h"

#include "kernel/arithmetic.h"
#include "kernel/word_cache.h"
#include "pg/executor/expr/batch_attempt.h"
#include "pg/executor/expr/expr_row.h"
#include "pg/executor/expr/vector_type.h"
#include "pg/util/runtime_pg.h"

/* An attribute that the expression reads */
typedef struct RowInput
{
	int			attribute;		/* index in the scan tuple */
	VectorType *type;
	int64		step;			/* it can be rounded down to a multiple of
								 * this */
} RowInput;

typedef struct RowExprState
{
	VectorExpr	expr;
	ExprScope  *scope;
	Expr	   *source;
	ExprState  *state;
	bool		is_running;		/* remains set after an error */
	MemoryContext state_context;	/* if state has had to be replaced */
	VectorType *type;
	List	   *inputs;
	WordCache  *cache;
	bool		has_subplans;
	List	   *params;			/* IDs of its executor parameters */
	BatchAttempt *attempt;		/* valid while the cache calls evaluate_rows() */
} RowExprState;

/* The evaluation of the rows that are not cached */
typedef struct RowCall
{
	RowExprState *expr;
	const WordColumn *columns;
	uint32		count;
	MemoryContext value_context;
	Size		max_bytes;
	Size		bytes;			/* that the result points to */
	WordColumn	result;
} RowCall;

/* ---- finding the inputs ---- */

/* Returns the step, in microseconds, within which a date or time field is constant. */
static int64
field_step(const Node *field)
{
	static const char *const coarse_fields[] = {
		"day", "week", "month", "quarter", "year", "decade", "century", "millennium",
		"dow", "isodow", "doy", "isoyear"
	};
	const char *name;

	if (!IsA(field, Const) || ((const Const *) field)->constisnull)
		return 1;
	name = TextDatumGetCString(((const Const *) field)->constvalue);
	for (int i = 0; i < lengthof(coarse_fields); i++)
	{
		if (pg_strcasecmp(name, coarse_fields[i]) == 0)
			return USECS_PER_DAY;
	}
	if (pg_strcasecmp(name, "hour") == 0)
		return USECS_PER_HOUR;
	return pg_strcasecmp(name, "minute") == 0 ? USECS_PER_MINUTE : 1;
}

/* Returns the step to which the last argument can be rounded down, or 1. */
static int64
function_step(const FuncExpr *call)
{
	switch (call->funcid)
	{
		case F_DATE_TIMESTAMP:
		case F_DATE_TIMESTAMPTZ:
			return USECS_PER_DAY;
		case F_DATE_TRUNC_TEXT_TIMESTAMP:
		case F_DATE_TRUNC_TEXT_TIMESTAMPTZ:
		case F_DATE_PART_TEXT_TIMESTAMP:
		case F_DATE_PART_TEXT_TIMESTAMPTZ:
		case F_EXTRACT_TEXT_TIMESTAMP:
		case F_EXTRACT_TEXT_TIMESTAMPTZ:
			return field_step(linitial(call->args));
		default:
			return 1;
	}
}

/* Each step divides all larger ones, so the smallest suits every use. */
static void
add_input(RowExprState *self, const Var *var, int64 step)
{
	RowInput   *input;
	ListCell   *cell;

	foreach(cell, self->inputs)
	{
		input = lfirst(cell);
		if (input->attribute == var->varattno - 1)
		{
			input->step = Min(input->step, step);
			return;
		}
	}
	input = palloc(sizeof *input);
	*input = (RowInput) {var->varattno - 1, vector_type_create(var->vartype), step};
	self->inputs = lappend(self->inputs, input);
}

static bool
find_inputs(Node *node, void *arg)
{
	RowExprState *self = arg;
	int64		step;

	if (node == NULL)
		return false;
	if (IsA(node, Var))
		add_input(self, (Var *) node, 1);
	else if (IsA(node, FuncExpr) && (step = function_step((FuncExpr *) node)) > 1 &&
			 IsA(llast(((FuncExpr *) node)->args), Var))
		add_input(self, llast(((FuncExpr *) node)->args), step);
	else
	{
		self->scope->has_params |= IsA(node, Param) || IsA(node, SubPlan);
		self->has_subplans |= IsA(node, SubPlan);
		if (IsA(node, Param) && ((Param *) node)->paramkind == PARAM_EXEC)
			self->params = lappend_int(self->params, ((Param *) node)->paramid);
		return expression_tree_walker(node, find_inputs, arg);
	}
	return false;
}

/* ---- evaluating ---- */

static void
create_state(RowExprState *self)
{
	EState	   *estate = self->scope->node->ps.state;
	int			jit_flags = estate->es_jit_flags;

	/* With most results cached, JIT compilation would not pay off. */
	estate->es_jit_flags = PGJIT_NONE;
	self->state = ExecInitExpr(self->source, &self->scope->node->ps);
	estate->es_jit_flags = jit_flags;
}

/* After an error, the data that functions keep between calls can be invalid. */
static void
replace_state(RowExprState *self)
{
	MemoryContext caller;

	if (self->state_context == NULL)
		self->state_context = AllocSetContextCreate(GetMemoryChunkContext(self), "lake expression",
													ALLOCSET_SMALL_SIZES);
	MemoryContextReset(self->state_context);
	caller = MemoryContextSwitchTo(self->state_context);
	create_state(self);
	self->is_running = false;
	MemoryContextSwitchTo(caller);
}

/* Evaluates the rows of the RowCall arg, until their values get too large. */
static void
call_evaluator(void *arg)
{
	RowCall    *call = arg;
	RowExprState *self = call->expr;
	const WordColumn *columns = call->columns;
	uint32		count = call->count;
	ExprContext *econtext = self->scope->econtext;
	TupleTableSlot *slot = econtext->ecxt_scantuple;
	Word	   *values = palloc(count * sizeof *values);
	bool	   *nulls = palloc(count);
	WordColumn	result = {values, NULL, GENERATION_PERMANENT};
	MemoryContext caller = MemoryContextSwitchTo(econtext->ecxt_per_tuple_memory);

	self->is_running = true;
	for (uint32 row = 0; row < count && call->bytes <= call->max_bytes; row++)
	{
		Datum		value;

		CHECK_FOR_INTERRUPTS();
		for (int i = 0; i < list_length(self->inputs); i++)
		{
			const RowInput *input = list_nth(self->inputs, i);

			slot->tts_isnull[input->attribute] = word_is_null(&columns[i], row);
			slot->tts_values[input->attribute] =
				vector_type_datum(input->type, columns[i].values[row]);
		}
		value = ExecEvalExpr(self->state, econtext, &nulls[row]);
		values[row] = nulls[row] ? 0 :
			vector_type_word(self->type, value, call->value_context);
		if (nulls[row])
			result.nulls = nulls;
		else
			call->bytes += vector_type_size(self->type, values[row]);
		ResetExprContext(econtext);
	}
	self->is_running = false;
	MemoryContextSwitchTo(caller);
	if (call->bytes > 0)
		result.generation = GENERATION_NONE;
	call->result = result;
}

/* Can the expression run a part of the plan, which holds buffers and files? */
static bool
runs_plan(const RowExprState *self)
{
	ListCell   *cell;

	foreach(cell, self->params)
	{
		if (self->scope->econtext->ecxt_param_exec_vals[lfirst_int(cell)].execPlan != NULL)
			return true;
	}
	return self->has_subplans;
}

/* A CachedFunction that evaluates the expression for each row. */
static WordColumn
evaluate_rows(void *arg, const WordColumn *columns, uint32 count, LakeArena *value_arena)
{
	RowExprState *self = arg;
	BatchAttempt *attempt = self->attempt;
	RowCall		call = {self, columns, count, (MemoryContext) value_arena, attempt->bytes_left};

	if (self->is_running)
		replace_state(self);
	/* There would be no way to continue after an error. */
	if (attempt->defers_errors && runs_plan(self))
		attempt->is_abandoned = true;
	batch_attempt_call(attempt, call_evaluator, &call);
	batch_attempt_charge(attempt, call.bytes);
	return attempt->is_abandoned ? word_null_column() : call.result;
}

/* Returns the step for the current time zone, whose days must align with it. */
static int64
usable_step(const RowInput *input)
{
	long		offset;

	if (input->step == 1 || input->type->base != TIMESTAMPTZOID)
		return input->step;
	if (!pg_get_timezone_offset(session_timezone, &offset) ||
		offset * USECS_PER_SEC % input->step != 0)
		return 1;
	return input->step;
}

static WordColumn
eval_rows(VectorExpr *expr, BatchSource *source, const uint32 *rows, uint32 count,
		  BatchAttempt *attempt)
{
	RowExprState *self = (RowExprState *) expr;
	WordColumn *columns = palloc(sizeof *columns * list_length(self->inputs));
	WordColumn	result;

	for (int i = 0; i < list_length(self->inputs); i++)
	{
		const RowInput *input = list_nth(self->inputs, i);
		int64		step = usable_step(input);

		columns[i] = source->fetch(source, input->attribute - self->scope->first_attribute,
								   rows, count, attempt);
		if (step > 1)
		{
			Word	   *rounded = palloc(count * sizeof *rounded);

			kernel_round_down(columns[i].values, step, rounded, count);
			columns[i].values = rounded;
		}
	}
	if (attempt->is_abandoned)
		return word_null_column();
	self->attempt = attempt;
	result = word_cache_apply(self->cache, lake_current_arena(), columns, count);
	if (attempt->is_abandoned)
	{
		word_cache_clear(self->cache);
		return word_null_column();
	}
	if (self->type->by_value)
		result.generation = GENERATION_PERMANENT;
	return result;
}

/* ---- compiling ---- */

/* The expression reads a virtual copy of the scan tuple, with only its inputs set. */
static void
create_econtext(ExprScope *scope)
{
	EState	   *estate = scope->node->ps.state;
	TupleDesc	desc = scope->node->ss_ScanTupleSlot->tts_tupleDescriptor;

	scope->econtext = CreateExprContext(estate);
	scope->econtext->ecxt_scantuple = ExecInitExtraTupleSlot(estate, desc, &TTSOpsVirtual);
	ExecStoreAllNullTuple(scope->econtext->ecxt_scantuple);
}

VectorExpr *
row_expr_create(ExprScope *scope, Expr *expr)
{
	RowExprState *self = palloc0(sizeof *self);

	if (scope->econtext == NULL)
		create_econtext(scope);
	self->expr.eval = eval_rows;
	self->scope = scope;
	self->source = expr;
	self->type = vector_type_create(exprType((Node *) expr));
	find_inputs((Node *) expr, self);
	create_state(self);
	self->cache = word_cache_create(lake_current_arena(), list_length(self->inputs),
									evaluate_rows, self);
	scope->caches = lappend(scope->caches, self->cache);
	return &self->expr;
}
