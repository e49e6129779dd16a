/*
 * Compiles expressions for evaluation on batches.
 *
 * Columns, constants and conditional expressions are handled here and in
 * expr_branch.c, arithmetic in expr_kernel.c, and everything else in expr_call.c.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/clauses.h"
#include "optimizer/optimizer.h"
#include "utils/memutils.h"

#include "kernel/word_cache.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/vector/expr/batch_attempt.h"
#include "pg/vector/expr/expr_branch.h"
#include "pg/vector/expr/expr_call.h"
#include "pg/vector/expr/expr_kernel.h"
#include "pg/vector/expr/vector_expr.h"
#include "pg/vector/expr/vector_type.h"

/* See batch_attempt_charge_copy(). */
#define MAX_PERMANENT_BYTES 1024

typedef struct ColumnExpr
{
	VectorExpr	expr;
	int			column;
} ColumnExpr;

typedef struct ConstantExpr
{
	VectorExpr	expr;
	Word		value;
	uint64		generation;
	Word	   *values;			/* VECTOR_ROWS copies, made on first use */
} ConstantExpr;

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

static VectorExpr *
compile_call(ExprScope *scope, Expr *expr, const List *args)
{
	KernelCall	call;

	if (!kernel_call_match(expr, &call))
		return NULL;
	return kernel_call_create(&call, vector_expr_compile_list(scope, args));
}

/* NULLIF becomes a CASE, which evaluates the first argument twice, so that must be a column. */
static VectorExpr *
compile_nullif(ExprScope *scope, const NullIfExpr *expr)
{
	Expr	   *value = linitial(expr->args);
	Expr	   *test = make_opclause(expr->opno, BOOLOID, false, value, lsecond(expr->args),
									 InvalidOid, expr->inputcollid);
	VectorExpr *condition = IsA(value, Var) ? compile_call(scope, test, expr->args) : NULL;

	if (condition == NULL)
		return NULL;
	return branch_case_create(list_make1(condition),
							  list_make2(compile_constant(makeNullConst(expr->opresulttype,
																		-1, InvalidOid)),
										 vector_expr_compile(scope, value)));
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
		case T_CoalesceExpr:
			return branch_coalesce_create(vector_expr_compile_list(scope,
																   ((CoalesceExpr *) expr)->args));
		default:
			return NULL;
	}
}

VectorExpr *
vector_expr_compile(ExprScope *scope, Expr *expr)
{
	VectorExpr *result;
	Call		call;

	check_stack_depth();
	result = compile_natively(scope, expr);
	if (result != NULL)
		return result;
	call = call_analyze(expr);
	return call_create(scope, &call, vector_expr_compile_list(scope, call.inputs));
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
