/*
 * Translation of quals into predicates that the scan evaluates on vectors.
 *
 * PostgreSQL does not recheck a pushed-down qual.  A qual is therefore translated either completely
 * or not at all, and only if the predicate agrees with it for every value that the column can hold.
 * Any other qual can at best be widened to a weaker predicate, and remains for PostgreSQL to check.
 *
 * Predicates use two-valued logic, in which a comparison with NULL is false.
 * That is equivalent to SQL's logic under AND and OR, but not under NOT.  So
 * negation is passed down to the leaves in the "negate" argument.
 */
#include "postgres.h"

#include "access/stratnum.h"
#include "access/transam.h"
#include "catalog/pg_operator.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "utils/lsyscache.h"
#include "utils/typcache.h"

#include "pg/datum/value_from_datum.h"
#include "pg/pushdown/quals/case_fold.h"
#include "pg/pushdown/quals/column_operand.h"
#include "pg/pushdown/quals/comparison.h"
#include "pg/pushdown/quals/quals.h"
#include "pg/pushdown/quals/range_condition.h"
#include "pg/pushdown/quals/row_comparison.h"
#include "pg/util/compat.h"

static bool
match_operand(const PushScope *scope, Node *node, Operand *operand)
{
	return column_operand_match(scope->relation, scope->varno, node, operand);
}

/*
 * Returns the comparison that an operator implements according to the default B-tree
 * family of its operand's type, or PREDICATE_FALSE if it is not a supported one.
 */
static PredicateOp
comparison_op(Oid opno, const Node *operand)
{
	static const PredicateOp by_strategy[] = {
		[BTLessStrategyNumber] = PREDICATE_LT,
		[BTLessEqualStrategyNumber] = PREDICATE_LE,
		[BTEqualStrategyNumber] = PREDICATE_EQ,
		[BTGreaterEqualStrategyNumber] = PREDICATE_GE,
		[BTGreaterStrategyNumber] = PREDICATE_GT,
	};
	Oid			type_oid = getBaseType(exprType(operand));
	Oid			family = lookup_type_cache(type_oid, TYPECACHE_BTREE_OPFAMILY)->btree_opf;
	int			strategy;

	/* The semantics of a user-defined member of the family are unknown. */
	if (!OidIsValid(family) || opno >= FirstNormalObjectId)
		return PREDICATE_FALSE;
	strategy = get_op_opfamily_strategy(opno, family);
	if (strategy > 0 && strategy < lengthof(by_strategy))
		return by_strategy[strategy];
	opno = get_negator(opno);
	if (OidIsValid(opno) &&
		get_op_opfamily_strategy(opno, family) == BTEqualStrategyNumber)
		return PREDICATE_NE;
	return PREDICATE_FALSE;
}

/*
 * Returns the negator of a leaf operator.  A comparison and its negator are
 * both false for NULL.
 */
static PredicateOp
negated_op(PredicateOp op)
{
	static const PredicateOp pairs[][2] = {
		{PREDICATE_IS_NULL, PREDICATE_NOT_NULL},
		{PREDICATE_EQ, PREDICATE_NE},
		{PREDICATE_LT, PREDICATE_GE},
		{PREDICATE_LE, PREDICATE_GT},
		{PREDICATE_IN, PREDICATE_NOT_IN},
		{PREDICATE_LIKE, PREDICATE_NOT_LIKE},
		{PREDICATE_ILIKE, PREDICATE_NOT_ILIKE},
	};

	for (int i = 0; i < lengthof(pairs); i++)
	{
		if (pairs[i][0] == op)
			return pairs[i][1];
		if (pairs[i][1] == op)
			return pairs[i][0];
	}
	elog(ERROR, "predicate operator %d has no negation", (int) op);
}

/* Returns the pattern match that an operator on strings implements, or PREDICATE_FALSE. */
static PredicateOp
pattern_op(Oid opno)
{
	Oid			negator = get_negator(opno);

	if (opno == OID_TEXT_LIKE_OP || opno == OID_BPCHAR_LIKE_OP)
		return PREDICATE_LIKE;
	if (negator == OID_TEXT_LIKE_OP)
		return PREDICATE_NOT_LIKE;
	if (opno == OID_TEXT_ICLIKE_OP)
		return PREDICATE_ILIKE;
	return negator == OID_TEXT_ICLIKE_OP ? PREDICATE_NOT_ILIKE : PREDICATE_FALSE;
}

/*
 * Translates "lower(operand) [NOT] LIKE pattern", which is ILIKE if the pattern is in lower case.
 */
static PushResult
push_lower_like(const PushScope *scope, Comparison comparison, Predicate **result)
{
	Expr	   *literal = comparison.literal;
	Const	   *pattern = makeNullConst(TEXTOID, -1, comparison.collation);
	NullableDatum value;

	comparison.op = comparison.op == PREDICATE_LIKE ? PREDICATE_ILIKE : PREDICATE_NOT_ILIKE;
	comparison.literal = (Expr *) pattern;
	if (comparison_push(scope, &comparison, result) == PUSH_NO)
		return PUSH_NO;
	if (!push_evaluate(scope, literal, &value))
		return PUSH_LATER;
	if (!value.isnull && !case_fold_is_lower(value.value, comparison.collation))
		return PUSH_NO;
	pattern->constvalue = value.value;
	pattern->constisnull = value.isnull;
	return comparison_push(scope, &comparison, result);
}

/* Translates a binary operator between an operand and a literal. */
static PushResult
push_operator(const PushScope *scope, OpExpr *expr, bool negate, Predicate **result)
{
	bool		is_commuted = push_is_literal(scope, linitial(expr->args));
	Comparison	comparison = {
		.operand = list_nth(expr->args, is_commuted ? 1 : 0),
		.literal = list_nth(expr->args, is_commuted ? 0 : 1),
		.collation = expr->inputcollid
	};
	Node	   *folded = case_fold_argument(comparison.operand, comparison.collation);

	if (!is_commuted && !push_is_literal(scope, (Node *) comparison.literal))
		return PUSH_NO;
	comparison.op = comparison_op(expr->opno, comparison.operand);
	if (is_commuted)
		comparison.op = push_commuted_op(comparison.op);
	else if (comparison.op == PREDICATE_FALSE)
		comparison.op = pattern_op(expr->opno);
	if (comparison.op == PREDICATE_FALSE)
		return PUSH_NO;
	if (negate)
		comparison.op = negated_op(comparison.op);
	if (folded == NULL || (comparison.op != PREDICATE_LIKE && comparison.op != PREDICATE_NOT_LIKE))
		return comparison_push(scope, &comparison, result);
	comparison.operand = folded;
	return push_lower_like(scope, comparison, result);
}

/*
 * Translates "(operand op literal) IS NOT TRUE".  "operand IS DISTINCT FROM literal" is the same
 * with the operator "=", except if both are null.
 */
static PushResult
push_not_true(const PushScope *scope, OpExpr *expr, bool negate, Predicate **result)
{
	bool		is_commuted = push_is_literal(scope, linitial(expr->args));
	const LakeField *field = column_operand_null_field(scope->relation, scope->varno,
													   list_nth(expr->args, is_commuted ? 1 : 0));
	NullableDatum literal;
	PushResult	status;

	if (field == NULL)
		return PUSH_NO;
	status = push_operator(scope, expr, !negate, result);
	if (status != PUSH_DONE)
		return status;
	if (!push_evaluate(scope, list_nth(expr->args, is_commuted ? 0 : 1), &literal))
		return PUSH_LATER;
	if (literal.isnull && IsA(expr, DistinctExpr))
		*result = push_leaf(scope, negate ? PREDICATE_IS_NULL : PREDICATE_NOT_NULL, field, NULL, 0);
	else if (literal.isnull)
		*result = push_leaf(scope, negate ? PREDICATE_FALSE : PREDICATE_TRUE, field, NULL, 0);
	else if (!negate)
		*result = push_combine(scope, PREDICATE_OR, *result,
							   push_leaf(scope, PREDICATE_IS_NULL, field, NULL, 0));
	return PUSH_DONE;
}

/* Translates "operand op ANY (array)", or ALL. */
static PushResult
push_array(const PushScope *scope, ScalarArrayOpExpr *expr, bool negate, Predicate **result)
{
	Comparison	comparison = {
		.operand = linitial(expr->args),
		.op = comparison_op(expr->opno, linitial(expr->args)),
		.literal = lsecond(expr->args),
		.collation = expr->inputcollid
	};

	if (comparison.op == PREDICATE_FALSE || !push_is_literal(scope, (Node *) comparison.literal))
		return PUSH_NO;
	if (negate)
		comparison.op = negated_op(comparison.op);
	return comparison_push_array(scope, &comparison, expr->useOr != negate, result);
}

/* Translates "column IS [NOT] NULL". */
static PushResult
push_null_test(const PushScope *scope, NullTest *test, bool negate,
			   Predicate **result)
{
	const LakeField *field = column_operand_null_field(scope->relation, scope->varno,
													   (Node *) test->arg);
	bool		wants_null = (test->nulltesttype == IS_NULL) != negate;

	if (field == NULL)
		return PUSH_NO;
	*result = push_leaf(scope, wants_null ? PREDICATE_IS_NULL : PREDICATE_NOT_NULL, field, NULL, 0);
	return PUSH_DONE;
}

/* Builds "column = wanted", with "OR column IS NULL" if or_null is set. */
static PushResult
push_boolean(const PushScope *scope, const LakeField *field, bool wanted,
			 bool or_null, Predicate **result)
{
	LakeValue	value = {.i = wanted};

	*result = push_leaf(scope, PREDICATE_EQ, field, &value, 1);
	if (or_null)
		*result = push_combine(scope, PREDICATE_OR, *result,
							   push_leaf(scope, PREDICATE_IS_NULL, field, NULL, 0));
	return PUSH_DONE;
}

/* Translates "column IS [NOT] TRUE", likewise FALSE and UNKNOWN, or "comparison IS NOT TRUE". */
static PushResult
push_boolean_test(const PushScope *scope, BooleanTest *test, bool negate,
				  Predicate **result)
{
	OpExpr	   *comparison = (OpExpr *) test->arg;
	Operand		operand;

	if (!match_operand(scope, (Node *) test->arg, &operand))
	{
		if (test->booltesttype != IS_NOT_TRUE || !is_opclause(comparison) ||
			list_length(comparison->args) != 2)
			return PUSH_NO;
		return push_not_true(scope, comparison, negate, result);
	}
	switch (test->booltesttype)
	{
		case IS_TRUE:
		case IS_NOT_TRUE:
			negate = negate != (test->booltesttype == IS_NOT_TRUE);
			return push_boolean(scope, operand.field, !negate, negate, result);
		case IS_FALSE:
		case IS_NOT_FALSE:
			negate = negate != (test->booltesttype == IS_NOT_FALSE);
			return push_boolean(scope, operand.field, negate, negate, result);
		case IS_UNKNOWN:
		case IS_NOT_UNKNOWN:
			negate = negate != (test->booltesttype == IS_NOT_UNKNOWN);
			*result = push_leaf(scope, negate ? PREDICATE_NOT_NULL : PREDICATE_IS_NULL,
								operand.field, NULL, 0);
			return PUSH_DONE;
	}
	return PUSH_NO;
}

/* Evaluates a condition without columns, such as "$1 IS NULL" under an OR. */
static PushResult
push_literal(const PushScope *scope, Expr *expr, bool negate,
			 Predicate **result)
{
	NullableDatum literal;

	if (!push_evaluate(scope, expr, &literal))
		return PUSH_LATER;
	*result = predicate_constant(scope->arena,
								 !literal.isnull && DatumGetBool(literal.value) != negate);
	return PUSH_DONE;
}

static PushResult push_condition(const PushScope *scope, Expr *expr,
								 bool negate, Predicate **result);

/*
 * Translates AND, OR or NOT, applying De Morgan's laws for negation.  An arm can protect the
 * later ones, as in "$1 = '' OR a = $1::int", so nothing is evaluated after a decisive constant.
 *
 * A conjunction is widened by leaving out the arms that cannot be translated.
 */
static PushResult
push_bool_expr(const PushScope *scope, BoolExpr *expr, bool negate,
			   Predicate **result)
{
	Predicate **children;
	int			count = 0;
	bool		is_or = (expr->boolop == OR_EXPR) != negate;
	bool		is_decided = false;
	PushScope	arm = *scope;
	PushResult	worst = PUSH_DONE;
	int			omitted = 0;
	ListCell   *cell;

	if (expr->boolop == NOT_EXPR)
		return push_condition(scope, linitial(expr->args), !negate, result);
	children = lake_alloc_array(scope->arena, list_length(expr->args),
								sizeof *children);
	foreach(cell, expr->args)
	{
		PushResult	one = push_condition(&arm, lfirst(cell), negate, &children[count]);

		if (one == PUSH_NO && (is_or || !scope->may_widen))
			return PUSH_NO;
		if (is_decided)
			continue;
		if (one == PUSH_NO)
			omitted++;
		else if (one == PUSH_LATER)
			worst = PUSH_LATER;
		else if (children[count]->op == (is_or ? PREDICATE_TRUE : PREDICATE_FALSE))
			is_decided = true;
		else if (children[count]->op != (is_or ? PREDICATE_FALSE : PREDICATE_TRUE))
			count++;

		if (is_decided)
			arm.value = arm.guarded_value = pushdown_constant;
		else if (arm.guarded_value != NULL && push_has_column(scope, lfirst(cell)))
			arm.value = arm.guarded_value;
	}
	if (omitted == list_length(expr->args))
		return PUSH_NO;
	if (worst == PUSH_DONE)
		*result = is_decided || count == 0 ? predicate_constant(scope->arena, is_decided == is_or) :
			predicate_combine(scope->arena, is_or ? PREDICATE_OR : PREDICATE_AND, children, count);
	return worst;
}

/* Returns "value IS [NOT] NULL AND clause", with an operand of the clause replaced. */
static Expr *
coalesce_arm(const OpExpr *clause, int side, Expr *value, NullTestType type, Expr *operand)
{
	NullTest   *test = makeNode(NullTest);
	OpExpr	   *result = makeNode(OpExpr);

	test->arg = value;
	test->nulltesttype = type;
	*result = *clause;
	result->args = list_copy(clause->args);
	lfirst(list_nth_cell(result->args, side)) = operand;
	return make_andclause(list_make2(test, result));
}

/*
 * Returns "COALESCE(a, b) op literal" as "a IS NOT NULL AND a op literal OR a IS NULL AND b op
 * literal", which is true, false or null in the same cases.  Returns NULL for other clauses.
 */
static Expr *
expand_coalesce(const PushScope *scope, const OpExpr *clause)
{
	int			side = push_is_literal(scope, linitial(clause->args)) ? 1 : 0;
	const CoalesceExpr *operand = list_nth(clause->args, side);
	CoalesceExpr *rest;
	Expr	   *first;

	if (!IsA(operand, CoalesceExpr) || list_length(operand->args) < 2 ||
		!push_is_literal(scope, list_nth(clause->args, 1 - side)))
		return NULL;
	first = linitial(operand->args);
	rest = makeNode(CoalesceExpr);
	*rest = *operand;
	rest->args = list_copy_tail(operand->args, 1);
	return make_orclause(list_make2(coalesce_arm(clause, side, first, IS_NOT_NULL, first),
									coalesce_arm(clause, side, first, IS_NULL,
												 list_length(rest->args) > 1 ? (Expr *) rest :
												 linitial(rest->args))));
}

/* Translates any Boolean expression, or its negation if negate is set. */
static PushResult
push_condition(const PushScope *scope, Expr *expr, bool negate,
			   Predicate **result)
{
	Operand		operand;
	List	   *bounds;
	Expr	   *expanded;

	check_stack_depth();
	if (IsA(expr, BoolExpr))
		return push_bool_expr(scope, (BoolExpr *) expr, negate, result);
	if (push_is_literal(scope, (Node *) expr))
		return push_literal(scope, expr, negate, result);
	if (scope->may_widen && !negate && (bounds = range_condition_bounds((Node *) expr)) != NIL)
		return push_condition(scope, make_andclause(bounds), false, result);
	switch (nodeTag(expr))
	{
		case T_OpExpr:
			if (list_length(((OpExpr *) expr)->args) != 2)
				return PUSH_NO;
			if ((expanded = expand_coalesce(scope, (OpExpr *) expr)) != NULL)
				return push_condition(scope, expanded, negate, result);
			return push_operator(scope, (OpExpr *) expr, negate, result);
		case T_DistinctExpr:
			return push_not_true(scope, (DistinctExpr *) expr, negate, result);
		case T_ScalarArrayOpExpr:
			return push_array(scope, (ScalarArrayOpExpr *) expr, negate,
							  result);
		case T_RowCompareExpr:
			expr = row_comparison_expand((RowCompareExpr *) expr);
			return expr == NULL ? PUSH_NO : push_condition(scope, expr, negate, result);
		case T_NullTest:
			return push_null_test(scope, (NullTest *) expr, negate, result);
		case T_BooleanTest:
			return push_boolean_test(scope, (BooleanTest *) expr, negate,
									 result);
		default:
			if (!match_operand(scope, (Node *) expr, &operand))
				return PUSH_NO;
			return push_boolean(scope, operand.field, !negate, false, result);
	}
}

PushResult
pushdown_qual(const PushScope *scope, Expr *qual, Predicate **predicate)
{
	return push_condition(scope, qual, false, predicate);
}
