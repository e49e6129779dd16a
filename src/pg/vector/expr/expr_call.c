/*
 * Vector expressions that call a function's kernel or PostgreSQL's own code.
 *
 * A row is computed by the first of these that applies:
 *
 * 1. The cache, if its arguments have been seen before.  Nothing here is volatile.
 * 2. The function's kernel, if it has one and that accepts the row.
 * 3. A direct call, if the function is built in.
 * 4. PostgreSQL's evaluator, on a copy of the expression in which the arguments are Vars.
 *
 * An unfamiliar function thus costs no more than by rows, and does not keep its
 * arguments from using their kernels.  An expression that might skip some of its parts,
 * such as a subquery, goes to the evaluator as a whole.
 */
#include "postgres.h"

#include "executor/executor.h"
#include "jit/jit.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "utils/datum.h"
#include "utils/memutils.h"

#include "kernel/word_cache.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/vector/expr/batch_attempt.h"
#include "pg/vector/expr/expr_call.h"
#include "pg/vector/expr/kernel_states.h"
#include "pg/vector/expr/vector_type.h"

/* Temporary memory is freed when it exceeds this size, rather than after each row. */
#define MAX_SCRATCH_BYTES ((Size) 32 << 10)

/* An argument that is not a constant */
typedef struct CallInput
{
	VectorExpr *expr;
	VectorType *type;
	int			position;		/* among all arguments, or in the scan tuple */
	Datum		fixed_value;	/* for which the kernel has been prepared */
} CallInput;

typedef struct CallState
{
	VectorExpr	expr;
	ExprScope  *scope;
	Call		call;
	VectorType *type;
	int			input_count;
	CallInput  *inputs;
	ExprContext *econtext;		/* its per-tuple memory is the scratch memory */
	WordCache  *cache;
	BatchAttempt *attempt;		/* valid while the cache calls compute_rows() */

	FunctionKernel kernel;
	Word		args[KERNEL_MAX_ARGS];
	MemoryContext kernel_context;	/* NULL until the kernel is first prepared */
	KernelStates *states;		/* instead, if fixed arguments vary by row */
	bool		has_kernel;		/* has the preparation succeeded? */
	bool		is_reported;	/* has a debug message shown that? */

	FunctionCallInfo fcinfo;	/* for a direct call */
	ExprState  *state;			/* otherwise */
	bool		has_subplans;
	List	   *params;			/* IDs of its executor parameters */
	bool		is_running;		/* remains set after an error */
	MemoryContext state_context;	/* if they have had to be replaced */
} CallState;

/* The computation of the rows that are not cached */
typedef struct CallRows
{
	CallState  *self;
	const WordColumn *columns;
	const uint32 *rows;			/* those that are left to PostgreSQL */
	uint32		count;
	Word	   *values;
	bool	   *nulls;
	MemoryContext value_context;
	Size		bytes;			/* that the values point to */
	Size		max_bytes;
} CallRows;

/* ---- PostgreSQL's code ---- */

/* Tree mutator that replaces each member of the list "args" with a Var, except constants. */
static Node *
replace_args(Node *node, void *args)
{
	ListCell   *cell;

	foreach(cell, (List *) args)
	{
		if (lfirst(cell) == node && !IsA(node, Const))
			return (Node *) makeVar(INDEX_VAR, foreach_current_index(cell) + 1, exprType(node),
									exprTypmod(node), exprCollation(node), 0);
	}
	return expression_tree_mutator(node, replace_args, args);
}

/* Tree walker that notes the parameters and subplans in the CallState arg. */
static bool
find_params(Node *node, void *arg)
{
	CallState  *self = arg;

	if (node == NULL)
		return false;
	self->scope->has_params |= IsA(node, Param) || IsA(node, SubPlan);
	self->has_subplans |= IsA(node, SubPlan);
	if (IsA(node, Param) && ((Param *) node)->paramkind == PARAM_EXEC)
		self->params = lappend_int(self->params, ((Param *) node)->paramid);
	return expression_tree_walker(node, find_params, arg);
}

/* Can the expression run a part of the plan, which holds buffers and files? */
static bool
runs_plan(const CallState *self)
{
	ListCell   *cell;

	foreach(cell, self->params)
	{
		if (self->econtext->ecxt_param_exec_vals[lfirst_int(cell)].execPlan != NULL)
			return true;
	}
	return self->has_subplans;
}

/* The evaluator reads a virtual tuple, in which only the inputs are set. */
static void
create_evaluator(CallState *self)
{
	const Call *call = &self->call;
	ScanState  *node = self->scope->node;
	int			jit_flags = node->ps.state->es_jit_flags;
	TupleDesc	desc = !call->is_opaque ? ExecTypeFromExprList(call->args) :
		CreateTupleDescCopy(node->ss_ScanTupleSlot->tts_tupleDescriptor);

	/* With most results cached, JIT compilation would not pay off. */
	node->ps.state->es_jit_flags = PGJIT_NONE;
	self->state = call->is_opaque ? ExecInitExpr(call->expr, &node->ps) :
		ExecInitExpr((Expr *) replace_args((Node *) call->expr, call->args), NULL);
	node->ps.state->es_jit_flags = jit_flags;
	self->econtext->ecxt_scantuple =
		ExecStoreAllNullTuple(MakeSingleTupleTableSlot(desc, &TTSOpsVirtual));
}

static void
create_state(CallState *self)
{
	const Call *call = &self->call;
	int			count = list_length(call->args);
	FmgrInfo   *function;

	if (!OidIsValid(call->function))
	{
		create_evaluator(self);
		return;
	}
	privilege_check_execute(call->function);
	function = palloc(sizeof *function);
	fmgr_info(call->function, function);
	fmgr_info_set_expr((Node *) call->expr, function);
	self->fcinfo = palloc0(SizeForFunctionCallInfo(count));
	InitFunctionCallInfoData(*self->fcinfo, function, count, call->collation, NULL, NULL);
}

/* After an error, the data that functions keep between calls can be invalid. */
static void
replace_state(CallState *self)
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

static inline Datum
call_directly(CallState *self, const WordColumn *columns, uint32 row, bool *is_null)
{
	FunctionCallInfo fcinfo = self->fcinfo;
	bool		has_null = false;
	Datum		result;

	for (int i = 0, input = 0; i < fcinfo->nargs; i++)
	{
		const Const *arg = list_nth(self->call.args, i);

		if (IsA(arg, Const))
			fcinfo->args[i] = (NullableDatum) {arg->constvalue, arg->constisnull};
		else
		{
			fcinfo->args[i].value = vector_type_datum(self->inputs[input].type,
													  columns[input].values[row]);
			fcinfo->args[i].isnull = word_is_null(&columns[input++], row);
		}
		has_null |= fcinfo->args[i].isnull;
	}
	fcinfo->isnull = has_null && fcinfo->flinfo->fn_strict;
	result = fcinfo->isnull ? 0 : FunctionCallInvoke(fcinfo);
	*is_null = fcinfo->isnull;
	return result;
}

static inline Datum
call_evaluator(CallState *self, const WordColumn *columns, uint32 row, bool *is_null)
{
	TupleTableSlot *slot = self->econtext->ecxt_scantuple;

	for (int i = 0; i < self->input_count; i++)
	{
		const CallInput *input = &self->inputs[i];

		slot->tts_values[input->position] = vector_type_datum(input->type, columns[i].values[row]);
		slot->tts_isnull[input->position] = word_is_null(&columns[i], row);
	}
	return ExecEvalExpr(self->state, self->econtext, is_null);
}

/* Computes the remaining rows of the CallRows arg, until their values get too large. */
static void
call_server(void *arg)
{
	CallRows   *work = arg;
	CallState  *self = work->self;
	MemoryContext scratch = self->econtext->ecxt_per_tuple_memory;
	MemoryContext caller = MemoryContextSwitchTo(scratch);

	self->is_running = true;
	for (uint32 i = 0; i < work->count && work->bytes <= work->max_bytes; i++)
	{
		uint32		row = work->rows[i];
		Datum		value;

		CHECK_FOR_INTERRUPTS();
		value = self->fcinfo != NULL ? call_directly(self, work->columns, row, &work->nulls[row]) :
			call_evaluator(self, work->columns, row, &work->nulls[row]);
		work->values[row] = work->nulls[row] ? 0 :
			vector_type_word(self->type, value, work->value_context);
		if (!work->nulls[row])
			work->bytes += vector_type_size(self->type, work->values[row]);
		if (scratch->mem_allocated > MAX_SCRATCH_BYTES || scratch->firstchild != NULL)
			MemoryContextReset(scratch);
	}
	self->is_running = false;
	MemoryContextSwitchTo(caller);
}

/* ---- kernels ---- */

/* Prepares the kernel for the current fixed arguments.  Returns false if it is unusable. */
static bool
prepare_kernel(CallState *self, const WordColumn *columns)
{
	const KernelSpec *spec = self->call.kernel;
	bool		is_stale = self->kernel_context == NULL;
	MemoryContext caller;

	for (int i = 0; i < self->input_count; i++)
	{
		if ((spec->flags & KERNEL_FIXED(self->inputs[i].position)) == 0)
			continue;
		if (word_is_null(&columns[i], 0) || !kernel_can_read(columns[i].values[0]))
			return false;
		is_stale = is_stale ||
			!datumIsEqual(self->inputs[i].fixed_value, columns[i].values[0], false, -1);
	}
	if (!is_stale)
		return self->has_kernel;
	if (self->kernel_context == NULL)
		self->kernel_context = AllocSetContextCreate(GetMemoryChunkContext(self), "lake kernel",
													 ALLOCSET_SMALL_SIZES);
	MemoryContextReset(self->kernel_context);
	caller = MemoryContextSwitchTo(self->kernel_context);
	for (int i = 0; i < self->input_count; i++)
	{
		CallInput  *input = &self->inputs[i];

		if (spec->flags & KERNEL_FIXED(input->position))
			self->args[input->position] = input->fixed_value =
				datumCopy(columns[i].values[0], false, -1);
	}
	initStringInfo(&self->kernel.buffer);
	self->has_kernel = spec->prepare == NULL || spec->prepare(&self->kernel, self->args);
	MemoryContextSwitchTo(caller);
	return self->has_kernel;
}

/* The compiler specializes this for a single input. */
static pg_attribute_always_inline RowResult
run_kernel_row(CallState *self, int input_count, const WordColumn *columns, uint32 row,
			   Word *result)
{
	for (int i = 0; i < input_count; i++)
	{
		Word		word = columns[i].values[row];

		if (word_is_null(&columns[i], row))
		{
			if ((self->call.kernel->flags & KERNEL_PRINTS) == 0)
				return ROW_NULL;
			word = 0;
		}
		else if (self->inputs[i].type->length == -1 &&
				 vector_type_is_pointer(self->inputs[i].type, word) && !kernel_can_read(word))
			return ROW_DECLINED;
		self->args[self->inputs[i].position] = word;
	}
	return self->call.kernel->compute(&self->kernel, self->args, result);
}

/* Computes the rows that the kernel accepts, and leaves the others in work->rows. */
static void
run_kernel(CallRows *work)
{
	CallState  *self = work->self;
	FunctionKernel *kernel = &self->kernel;
	uint32	   *declined = palloc(work->count * sizeof *declined);
	uint32		count = work->count;
	const Word *states = self->states == NULL ? NULL :
		kernel_states_find(self->states, work->columns, count);
	MemoryContext scratch = self->econtext->ecxt_per_tuple_memory;
	MemoryContext caller = MemoryContextSwitchTo(scratch);

	kernel->context = work->value_context;
	kernel->free_bytes = kernel->allocated_bytes = 0;
	work->rows = declined;
	work->count = 0;
	for (uint32 row = 0; row < count && kernel->allocated_bytes <= work->max_bytes; row++)
	{
		Word	   *value = &work->values[row];
		RowResult	result = ROW_DECLINED;

		if (states == NULL || (kernel->state = word_to_pointer(states[row])) != NULL)
			result = self->input_count == 1 ? run_kernel_row(self, 1, work->columns, row, value) :
				run_kernel_row(self, self->input_count, work->columns, row, value);
		CHECK_FOR_INTERRUPTS();
		if (likely(result == ROW_VALUE))
			continue;
		*value = 0;
		work->nulls[row] = true;
		if (result == ROW_DECLINED)
			declined[work->count++] = row;
	}
	work->bytes = kernel->allocated_bytes;
	MemoryContextSwitchTo(caller);
}

/* ---- evaluating ---- */

/* A CachedFunction that computes each row. */
static WordColumn
compute_rows(void *arg, const WordColumn *columns, uint32 count, LakeArena *value_arena)
{
	CallState  *self = arg;
	BatchAttempt *attempt = self->attempt;
	CallRows	work = {
		self, columns, word_all_rows(), count, palloc(count * sizeof(Word)), palloc0(count),
		(MemoryContext) value_arena, 0, attempt->bytes_left
	};

	if (self->is_running)
		replace_state(self);
	if (self->states != NULL || (self->call.kernel != NULL && prepare_kernel(self, columns)))
		run_kernel(&work);
	if (self->call.kernel != NULL && !self->is_reported)
		elog(DEBUG1, "kernel for %s computed %u of the first %u rows", self->call.kernel->function,
			 count - work.count, count);
	self->is_reported = true;
	/* There would be no way to continue after an error. */
	if (attempt->defers_errors && runs_plan(self))
		attempt->is_abandoned = true;
	if (work.count > 0)
		batch_attempt_call(attempt, call_server, &work);
	ResetExprContext(self->econtext);
	batch_attempt_charge(attempt, work.bytes);
	if (attempt->is_abandoned)
		return word_null_column();
	return (WordColumn) {work.values, memchr(work.nulls, true, count) != NULL ? work.nulls : NULL,
						 work.bytes > 0 ? GENERATION_NONE : GENERATION_PERMANENT};
}

static WordColumn
eval_call(VectorExpr *expr, BatchSource *source, const uint32 *rows, uint32 count,
		  BatchAttempt *attempt)
{
	CallState  *self = (CallState *) expr;
	WordColumn *columns = palloc(sizeof *columns * self->input_count);
	WordColumn	result;

	check_stack_depth();
	for (int i = 0; i < self->input_count; i++)
		columns[i] = self->inputs[i].expr->eval(self->inputs[i].expr, source, rows, count, attempt);
	if (attempt->is_abandoned)
		return word_null_column();
	self->attempt = attempt;
	if (self->has_kernel && (self->call.kernel->flags & KERNEL_CHEAP))
		return compute_rows(self, columns, count, lake_current_arena());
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

VectorExpr *
call_create(ExprScope *scope, const Call *call, List *inputs)
{
	CallState  *self = palloc0(sizeof *self);

	self->expr.eval = eval_call;
	self->scope = scope;
	self->call = *call;
	self->type = vector_type_create(exprType((Node *) call->expr));
	self->inputs = palloc(sizeof *self->inputs * list_length(inputs));
	for (int i = 0; i < list_length(call->args); i++)
	{
		Const	   *arg = list_nth(call->args, i);

		if (!IsA(arg, Const))
		{
			self->inputs[self->input_count] = (CallInput)
			{
				list_nth(inputs, self->input_count), vector_type_create(exprType((Node *) arg)),
					call->is_opaque ? ((Var *) arg)->varattno - 1 : i
			};
			self->input_count++;
		}
		else if (call->kernel != NULL)
			self->args[i] = vector_type_word(vector_type_create(arg->consttype), arg->constvalue,
											 NULL);
	}
	if (call->kernel != NULL)
	{
		self->kernel = (FunctionKernel) {call->kernel->variant, list_length(call->args),
										 call->collation, call->detail};
		self->states = kernel_states_create(scope, call, &self->kernel, self->args);
	}
	if (call->is_opaque)
		find_params((Node *) call->expr, self);
	self->econtext = CreateExprContext(scope->node->ps.state);
	create_state(self);
	self->cache = word_cache_create(lake_current_arena(), self->input_count, compute_rows, self);
	scope->caches = lappend(scope->caches, self->cache);
	return &self->expr;
}
