/*
 * Compiles expressions for evaluation on batches.
 *
 * Columns, constants and conditional expressions are handled here, arithmetic in
 * expr_kernel.c, and everything else in expr_call.c.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/clauses.h"
#include "optimizer/optimizer.h"
#include "utils/fmgroids.h"
#include "utils/memutils.h"

#include "kernel/word_cache.h"
#include "pg/pushdown/quals/member_path.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/vector/expr/batch_attempt.h"
#include "pg/vector/expr/expr_call.h"
#include "pg/vector/expr/expr_choice.h"
#include "pg/vector/expr/expr_kernel.h"
#include "pg/vector/expr/expr_node.h"
#include "pg/vector/expr/vector_expr.h"
#include "pg/vector/expr/vector_type.h"

/* See batch_attempt_charge_copy(). */
#define MAX_PERMANENT_BYTES 1024

typedef struct ColumnExpr
{
	VectorExpr	expr;
	int			column;
} ColumnExpr;

/* A cast of a column, which its source may be able to skip */
typedef struct CastExpr
{
	VectorExpr	expr;
	int			column;
	Oid			type;
	VectorExpr *call;			/* computes it from the column's values */
} CastExpr;

typedef struct ConstantExpr
{
	VectorExpr	expr;
	Word		value;
	uint64		generation;
	Word	   *values;			/* VECTOR_ROWS copies, made on first use */
} ConstantExpr;

VectorExpr *(*vector_subplan_compiler) (ExprScope *scope, SubPlan *subplan);

ExprScope *
expr_scope_create(ScanState *node, int first_attribute)
{
	ExprScope  *scope = palloc0(sizeof *scope);

	scope->node = node;
	scope->first_attribute = first_attribute;
	return scope;
}

void
expr_scope_rewind(ExprScope *scope)
{
	ListCell   *cell;

	foreach(cell, scope->caches)
		word_cache_clear(lfirst(cell));
}

static bool
has_special_var(Node *node, void *arg)
{
	if (node == NULL)
		return false;
	if (IsA(node, Var))
		return ((Var *) node)->varattno <= 0;
	return expression_tree_walker(node, has_special_var, arg);
}

bool
vector_expr_is_supported(Node *node, bool subplans_are_stable)
{
	return !has_special_var(node, NULL) && !contain_volatile_functions(node) &&
		(subplans_are_stable || !contain_subplans(node));
}

/* ---- Boolean and conditional expressions ---- */

/*
 * Each keeps a list of the positions whose result is still open, and evaluates
 * its next argument only for those.  A branch that is not taken therefore
 * cannot raise an error.
 *
 * The constructors take compiled expressions, or lists of them.  The results are palloc'd.
 */

typedef struct BranchExpr
{
	VectorExpr	expr;
	List	   *args;			/* for CASE, the results */
	List	   *conditions;		/* of CASE */
	bool		flag;			/* true for OR and for IS NULL */
} BranchExpr;

/* A result that is assembled from several branches */
typedef struct Branching
{
	BatchSource *source;
	BatchAttempt *attempt;
	const uint32 *rows;			/* the source row at each position */
	uint32		count;
	uint32	   *open;			/* positions without a final result */
	uint32		open_count;
	Word	   *values;
	bool	   *nulls;
	bool		has_nulls;
	uint64		generation;
	bool		keeps_wide;		/* will the result be a DecimalOperand? */
	WideDecimal *wide;			/* for that; palloc'd on first use */
} Branching;

static Branching
begin_branching(BatchSource *source, const uint32 *rows, uint32 count, BatchAttempt *attempt)
{
	check_stack_depth();
	return (Branching) {
		.source = source,
		.attempt = attempt,
		.rows = rows,
		.count = count,
		.open = memcpy(palloc(count * sizeof(uint32)), word_all_rows(), count * sizeof(uint32)),
		.open_count = count,
		.values = palloc0(count * sizeof(Word)),
		.nulls = palloc0(count),
		.generation = GENERATION_PERMANENT
	};
}

static WordColumn
finish_branching(const Branching *state)
{
	return (WordColumn) {state->values, state->has_nulls ? state->nulls : NULL, state->generation};
}

static WordColumn
eval_at(const Branching *state, VectorExpr *expr, const uint32 *positions, uint32 count)
{
	return expr->eval(expr, state->source,
					  word_select_rows(lake_current_arena(), state->rows, positions, count), count,
					  state->attempt);
}

/* Makes the results at count positions point to our own copies of a branch's wide decimals. */
static void
copy_wide(Branching *state, const DecimalOperand *branch, const uint32 *positions, uint32 count)
{
	if (state->wide == NULL)
		state->wide = palloc_array(WideDecimal, state->count);
	for (uint32 i = 0; i < count; i++)
	{
		if (!decimal_is_wide(branch, i))
			continue;
		state->wide[positions[i]] = branch->wide[i];
		state->values[positions[i]] = word_from_pointer(&state->wide[positions[i]]);
	}
}

/* Evaluates expr at count positions, and makes that their result. */
static void
take_branch(Branching *state, VectorExpr *expr, const uint32 *positions, uint32 count)
{
	DecimalOperand operand = {0};
	const uint32 *rows;
	WordColumn	column;

	if (count == 0)
		return;
	rows = word_select_rows(lake_current_arena(), state->rows, positions, count);
	column = state->keeps_wide ?
		vector_expr_eval_operand(expr, state->source, rows, count, state->attempt, &operand) :
		expr->eval(expr, state->source, rows, count, state->attempt);
	for (uint32 i = 0; i < count; i++)
	{
		state->values[positions[i]] = column.values[i];
		state->nulls[positions[i]] = word_is_null(&column, i);
	}
	if (operand.wide != NULL)
		copy_wide(state, &operand, positions, count);
	state->has_nulls |= column.nulls != NULL;
	if (state->generation == GENERATION_PERMANENT)
		state->generation = column.generation;
	else if (column.generation != GENERATION_PERMANENT && column.generation != state->generation)
		state->generation = GENERATION_NONE;
}

/* AND and OR continue after a NULL, since a later argument may decide. */
static WordColumn
eval_and_or(VectorExpr *expr, BatchSource *source, const uint32 *rows, uint32 count,
			BatchAttempt *attempt)
{
	const BranchExpr *self = (BranchExpr *) expr;
	Word		decisive = self->flag;
	Branching	state = begin_branching(source, rows, count, attempt);

	for (int arg = 0; arg < list_length(self->args) && state.open_count > 0; arg++)
	{
		WordColumn	column = eval_at(&state, list_nth(self->args, arg), state.open,
									 state.open_count);
		uint32		left = 0;

		for (uint32 i = 0; i < state.open_count; i++)
		{
			uint32		position = state.open[i];
			bool		is_null = word_is_null(&column, i);
			bool		decides = !is_null && column.values[i] == decisive;

			state.nulls[position] = !decides && (state.nulls[position] || is_null);
			state.values[position] = state.nulls[position] ? 0 : column.values[i];
			state.open[left] = position;
			left += !decides;
		}
		state.open_count = left;
		state.has_nulls |= column.nulls != NULL;
	}
	return finish_branching(&state);
}

static WordColumn
eval_argument(VectorExpr *expr, BatchSource *source, const uint32 *rows, uint32 count,
			  BatchAttempt *attempt)
{
	VectorExpr *arg = linitial(((BranchExpr *) expr)->args);

	check_stack_depth();
	return arg->eval(arg, source, rows, count, attempt);
}

static WordColumn
eval_not(VectorExpr *expr, BatchSource *source, const uint32 *rows, uint32 count,
		 BatchAttempt *attempt)
{
	WordColumn	arg = eval_argument(expr, source, rows, count, attempt);
	Word	   *values = palloc(count * sizeof *values);

	for (uint32 i = 0; i < count; i++)
		values[i] = arg.values[i] == 0 && !word_is_null(&arg, i);
	return (WordColumn) {values, arg.nulls, GENERATION_PERMANENT};
}

static WordColumn
eval_null_test(VectorExpr *expr, BatchSource *source, const uint32 *rows, uint32 count,
			   BatchAttempt *attempt)
{
	WordColumn	arg = eval_argument(expr, source, rows, count, attempt);
	bool		wants_null = ((BranchExpr *) expr)->flag;
	Word	   *values = palloc(count * sizeof *values);

	for (uint32 i = 0; i < count; i++)
		values[i] = word_is_null(&arg, i) == wants_null;
	return (WordColumn) {values, NULL, GENERATION_PERMANENT};
}

static void
choose_case(const BranchExpr *self, Branching *state)
{
	uint32	   *taken = palloc(state->count * sizeof *taken);

	for (int arm = 0; arm < list_length(self->conditions) && state->open_count > 0; arm++)
	{
		WordColumn	condition = eval_at(state, list_nth(self->conditions, arm), state->open,
										state->open_count);
		uint32		taken_count = 0;
		uint32		left = 0;

		for (uint32 i = 0; i < state->open_count; i++)
		{
			taken[taken_count] = state->open[left] = state->open[i];
			taken_count += condition.values[i] != 0;
			left += condition.values[i] == 0;
		}
		state->open_count = left;
		take_branch(state, list_nth(self->args, arm), taken, taken_count);
	}
	take_branch(state, llast(self->args), state->open, state->open_count);
}

static void
choose_coalesce(const BranchExpr *self, Branching *state)
{
	ListCell   *cell;

	foreach(cell, self->args)
	{
		uint32		left = 0;

		take_branch(state, lfirst(cell), state->open, state->open_count);
		for (uint32 i = 0; i < state->open_count; i++)
		{
			uint32		position = state->open[i];

			state->open[left] = position;
			left += state->nulls[position];
		}
		state->open_count = left;
	}
	state->has_nulls = state->open_count > 0;
}

/* Evaluates CASE or COALESCE.  Unless operand is NULL, the words are valid only as part of it. */
static WordColumn
choose(const BranchExpr *self, Branching state, DecimalOperand *operand)
{
	state.keeps_wide = operand != NULL;
	if (self->conditions != NIL)
		choose_case(self, &state);
	else
		choose_coalesce(self, &state);
	if (operand != NULL)
		*operand = (DecimalOperand) {state.values, state.wide};
	return finish_branching(&state);
}

static WordColumn
eval_choice(VectorExpr *expr, BatchSource *source, const uint32 *rows, uint32 count,
			BatchAttempt *attempt)
{
	return choose((BranchExpr *) expr, begin_branching(source, rows, count, attempt), NULL);
}

WordColumn
vector_expr_eval_operand(VectorExpr *expr, BatchSource *source, const uint32 *rows, uint32 count,
						 BatchAttempt *attempt, DecimalOperand *operand)
{
	if (expr->eval != eval_choice)
		return kernel_eval_operand(expr, source, rows, count, attempt, operand);
	return choose((BranchExpr *) expr, begin_branching(source, rows, count, attempt), operand);
}

static VectorExpr *
branch_create(BranchExpr branch)
{
	return memcpy(palloc(sizeof branch), &branch, sizeof branch);
}

/* Creates AND, OR or NOT. */
static VectorExpr *
branch_boolean_create(BoolExprType op, List *args)
{
	return branch_create((BranchExpr) {{op == NOT_EXPR ? eval_not : eval_and_or}, args, NIL,
								op == OR_EXPR});
}

/* Creates IS NULL or IS NOT NULL, for a value that is not treated as a row. */
static VectorExpr *
branch_null_test_create(bool wants_null, VectorExpr *arg)
{
	return branch_create((BranchExpr) {{eval_null_test}, list_make1(arg), NIL, wants_null});
}

/* Creates CASE.  results has one more element than conditions, for ELSE. */
static VectorExpr *
branch_case_create(List *conditions, List *results)
{
	return branch_create((BranchExpr) {{eval_choice}, results, conditions});
}

/* Creates COALESCE. */
static VectorExpr *
branch_coalesce_create(List *args)
{
	return branch_create((BranchExpr) {{eval_choice}, args});
}

/* ---- columns and constants ---- */

static WordColumn
eval_column(VectorExpr *expr, BatchSource *source, const uint32 *rows, uint32 count,
			BatchAttempt *attempt)
{
	return source->fetch(source, ((ColumnExpr *) expr)->column, rows, count, attempt);
}

VectorExpr *
vector_expr_for_column(int column)
{
	ColumnExpr *result = palloc(sizeof *result);

	*result = (ColumnExpr) {{eval_column}, column};
	return &result->expr;
}

int
vector_expr_column(const VectorExpr *expr)
{
	return expr->eval == eval_column ? ((const ColumnExpr *) expr)->column : -1;
}

static WordColumn
eval_cast(VectorExpr *expr, BatchSource *source, const uint32 *rows, uint32 count,
		  BatchAttempt *attempt)
{
	const CastExpr *cast = (const CastExpr *) expr;
	WordColumn	result;

	if (!attempt->is_abandoned &&
		batch_source_fetch_cast(source, cast->column, cast->type, rows, count, &result))
		return result;
	return cast->call->eval(cast->call, source, rows, count, attempt);
}

static WordColumn
eval_null(VectorExpr *expr, BatchSource *source, const uint32 *rows, uint32 count,
		  BatchAttempt *attempt)
{
	return word_null_column();
}

static WordColumn
eval_constant(VectorExpr *expr, BatchSource *source, const uint32 *rows, uint32 count,
			  BatchAttempt *attempt)
{
	ConstantExpr *constant = (ConstantExpr *) expr;

	if (constant->values == NULL)
	{
		constant->values = word_alloc(lake_arena_of(GetMemoryChunkContext(constant)), VECTOR_ROWS);
		for (int i = 0; i < VECTOR_ROWS; i++)
			constant->values[i] = constant->value;
	}
	return (WordColumn) {constant->values, NULL, constant->generation};
}

static VectorExpr *
compile_constant(const Const *constant)
{
	ConstantExpr *result = palloc0(sizeof *result);
	const VectorType *type = vector_type_create(constant->consttype);

	result->expr.eval = constant->constisnull ? eval_null : eval_constant;
	if (constant->constisnull)
		return &result->expr;
	result->value = vector_type_word(type, constant->constvalue, CurrentMemoryContext);
	result->generation = vector_type_size(type, result->value) <= MAX_PERMANENT_BYTES ?
		GENERATION_PERMANENT : word_new_generation();
	return &result->expr;
}

/* ---- compiling ---- */

/*
 * Returns the condition of a WHEN clause, or NULL if it cannot be evaluated on
 * its own.  In "CASE x WHEN y", the parser's placeholder is replaced with x.
 */
static Expr *
when_condition(const CaseExpr *expr, const CaseWhen *when)
{
	OpExpr	   *test;
	Node	  **left;

	if (expr->arg == NULL)
		return when->expr;
	if (!IsA(when->expr, OpExpr) || contain_subplans((Node *) expr->arg))
		return NULL;
	test = (OpExpr *) copyObject(when->expr);
	left = (Node **) &linitial(test->args);
	if (IsA(*left, RelabelType))
		left = (Node **) &((RelabelType *) *left)->arg;
	if (!IsA(*left, CaseTestExpr))
		return NULL;
	*left = (Node *) expr->arg;
	return (Expr *) test;
}

static VectorExpr *
compile_case(ExprScope *scope, CaseExpr *expr)
{
	List	   *conditions = NIL;
	List	   *results = NIL;

	foreach_ptr(CaseWhen, when, expr->args)
	{
		Expr	   *condition = when_condition(expr, when);

		if (condition == NULL)
			return NULL;
		conditions = lappend(conditions, condition);
		results = lappend(results, when->result);
	}
	results = lappend(results, expr->defresult);
	return branch_case_create(vector_expr_compile_list(scope, conditions),
							  vector_expr_compile_list(scope, results));
}

static List *
compile_arguments(ExprScope *scope, const Expr *call, const List *args)
{
	List	   *compiled = vector_expr_compile_list(scope, args);

	if (compiled != NIL)
		kernel_call_round_early(call, linitial(compiled));
	return compiled;
}

static VectorExpr *
compile_call(ExprScope *scope, Expr *expr, const List *args)
{
	KernelCall	call;
	VectorExpr *result;

	if (!kernel_call_match(expr, &call))
		return NULL;
	result = kernel_call_create(&call, compile_arguments(scope, expr, args));
	if (call.function == F_NUMERIC_DIV)
		kernel_call_share(scope, expr, result);
	return result;
}

static VectorExpr *
compile_nullif(ExprScope *scope, const NullIfExpr *expr)
{
	Expr	   *test = make_opclause(expr->opno, BOOLOID, false, linitial(expr->args),
									 lsecond(expr->args), InvalidOid, expr->inputcollid);
	KernelCall	call;

	if (!kernel_call_match(test, &call))
		return NULL;
	return nullif_create(&call, vector_expr_compile_list(scope, expr->args));
}

/* Returns NULL if the expression must be left to expr_call.c. */
static VectorExpr *
compile_natively(ExprScope *scope, Expr *expr)
{
	switch (nodeTag(expr))
	{
		case T_Var:
			return vector_expr_for_column(((Var *) expr)->varattno - 1 - scope->first_attribute);
		case T_Const:
			return compile_constant((Const *) expr);
		case T_RelabelType:
			if (vector_type_kind(exprType((Node *) expr)) !=
				vector_type_kind(exprType((Node *) ((RelabelType *) expr)->arg)))
				return NULL;
			return vector_expr_compile(scope, ((RelabelType *) expr)->arg);
		case T_OpExpr:
			return compile_call(scope, expr, ((OpExpr *) expr)->args);
		case T_FuncExpr:
			return compile_call(scope, expr, ((FuncExpr *) expr)->args);
		case T_BoolExpr:
			return branch_boolean_create(((BoolExpr *) expr)->boolop,
										 vector_expr_compile_list(scope,
										 	((BoolExpr *) expr)->args));
		case T_NullTest:
			if (((NullTest *) expr)->argisrow)
				return NULL;
			return branch_null_test_create(((NullTest *) expr)->nulltesttype == IS_NULL,
										   vector_expr_compile(scope, ((NullTest *) expr)->arg));
		case T_CaseExpr:
			return compile_case(scope, (CaseExpr *) expr);
		case T_NullIfExpr:
			return compile_nullif(scope, (NullIfExpr *) expr);
		case T_MinMaxExpr:
			if (vector_type_kind(exprType((Node *) expr)) == DATUM_OTHER)
				return NULL;
			return extreme_create((MinMaxExpr *) expr,
								  vector_expr_compile_list(scope, ((MinMaxExpr *) expr)->args));
		case T_CoalesceExpr:
			return branch_coalesce_create(vector_expr_compile_list(scope,
																   ((CoalesceExpr *) expr)->args));
		case T_SubPlan:
			return vector_subplan_compiler(scope, (SubPlan *) expr);
		default:
			return NULL;
	}
}

/* Compiles a call, and gives the source a chance to replace one that casts a column. */
static VectorExpr *
compile_other_call(ExprScope *scope, Expr *expr)
{
	const Node *argument = member_path_cast_argument((Node *) expr);
	Call		call = call_analyze(expr);
	VectorExpr *compiled = call_create(scope, &call, compile_arguments(scope, expr, call.inputs));
	CastExpr   *cast;

	if (argument == NULL || !IsA(argument, Var))
		return compiled;
	cast = palloc(sizeof *cast);
	cast->expr.eval = eval_cast;
	cast->column = ((const Var *) argument)->varattno - 1 - scope->first_attribute;
	cast->type = exprType((Node *) expr);
	cast->call = compiled;
	return &cast->expr;
}

VectorExpr *
vector_expr_compile(ExprScope *scope, Expr *expr)
{
	VectorExpr *result;

	check_stack_depth();
	result = compile_natively(scope, expr);
	return result != NULL ? result : compile_other_call(scope, expr);
}

List *
vector_expr_compile_list(ExprScope *scope, const List *exprs)
{
	List	   *result = NIL;
	ListCell   *cell;

	foreach(cell, exprs)
		result = lappend(result, vector_expr_compile(scope, lfirst(cell)));
	return result;
}

uint32
vector_expr_filter(const List *quals, BatchSource *source, uint32 *rows, uint32 count,
				   BatchAttempt *attempt)
{
	for (int i = 0; i < list_length(quals) && count > 0 && !attempt->is_abandoned; i++)
	{
		VectorExpr *qual = list_nth(quals, i);
		WordColumn	result = qual->eval(qual, source, rows, count, attempt);

		count = word_true_rows(&result, rows, count, rows);
	}
	return count;
}
