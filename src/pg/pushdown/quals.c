/*
 * Translation of quals into predicates that the scan evaluates on vectors.
 *
 * PostgreSQL does not recheck a pushed-down qual.  A qual is therefore
 * translated either completely or not at all, and only if the predicate
 * agrees with it for every value that the column can hold.
 *
 * Predicates use two-valued logic, in which a comparison with NULL is false.
 * That is equivalent to SQL's logic under AND and OR, but not under NOT.  So
 * negation is passed down to the leaves in the "negate" argument.
 */
#include "postgres.h"

#include "access/stratnum.h"
#include "access/transam.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/clauses.h"
#include "optimizer/optimizer.h"
#include "utils/array.h"
#include "utils/lsyscache.h"
#include "utils/typcache.h"

#include "pg/datum/value_from_datum.h"
#include "pg/pushdown/case_fold.h"
#include "pg/pushdown/column_operand.h"
#include "pg/pushdown/quals.h"
#include "pg/pushdown/row_comparison.h"
#include "pg/pushdown/time_range.h"
#include "pg/util/compat.h"
#include "table/name_mapping.h"
#include "types/type.h"
#include "types/value.h"

/* Number of ValueFit values, not counting VALUE_UNKNOWN */
#define FIT_COUNT 4

/* Each element of a list becomes a range, which every row is tested against. */
#define MAX_TIME_RANGES 100

/*
 * The operator to use for each comparison and ValueFit.  If a literal is not
 * representable in the field's type, the comparison either has the same
 * result for all non-null values, or is equivalent to a comparison with the
 * next lower representable value.
 */
static const PredicateOp fit_ops[][FIT_COUNT] = {
	/* VALUE_EXACT, VALUE_BELOW, VALUE_ABOVE, VALUE_BETWEEN */
	{PREDICATE_EQ, PREDICATE_FALSE, PREDICATE_FALSE, PREDICATE_FALSE},
	{PREDICATE_NE, PREDICATE_NOT_NULL, PREDICATE_NOT_NULL, PREDICATE_NOT_NULL},
	{PREDICATE_LT, PREDICATE_FALSE, PREDICATE_NOT_NULL, PREDICATE_LE},
	{PREDICATE_LE, PREDICATE_FALSE, PREDICATE_NOT_NULL, PREDICATE_LE},
	{PREDICATE_GT, PREDICATE_NOT_NULL, PREDICATE_FALSE, PREDICATE_GT},
	{PREDICATE_GE, PREDICATE_NOT_NULL, PREDICATE_FALSE, PREDICATE_GT},
};

StaticAssertDecl(PREDICATE_GE - PREDICATE_EQ + 1 == lengthof(fit_ops),
				 "fit_ops must have one row per comparison");
StaticAssertDecl(VALUE_BETWEEN + 1 == FIT_COUNT,
				 "fit_ops must have one column per ValueFit");

static bool
match_operand(const PushScope *scope, Node *node, Operand *operand)
{
	return column_operand_match(scope->relation, scope->varno, node, operand);
}

/* Does the expression reference the scanned relation? */
static bool
contains_column(Node *node, void *arg)
{
	const PushScope *scope = arg;

	if (node == NULL)
		return false;
	if (IsA(node, Var))
		return ((Var *) node)->varno == scope->varno &&
			((Var *) node)->varlevelsup == 0;
	if (IsA(node, PlaceHolderVar) &&
		bms_is_member(scope->varno, ((PlaceHolderVar *) node)->phrels))
		return true;
	return expression_tree_walker(node, contains_column, arg);
}

/*
 * Can the expression be evaluated once, before the first row?  Columns of
 * other relations have become parameters by then; see planner/param_paths.c.
 */
static bool
is_literal(const PushScope *scope, Node *node)
{
	return !contains_column(node, (void *) scope) &&
		!contain_volatile_functions(node) && !contain_subplans(node);
}

bool
pushdown_constant(void *arg, Expr *expr, Datum *value, bool *is_null)
{
	if (!IsA(expr, Const))
		return false;
	*value = ((Const *) expr)->constvalue;
	*is_null = ((Const *) expr)->constisnull;
	return true;
}

/* Evaluates a literal. Returns false if its value is not known yet. */
static bool
literal_value(const PushScope *scope, Expr *expr, Datum *value, bool *is_null)
{
	return pushdown_constant(NULL, expr, value, is_null) ||
		scope->value(scope->value_arg, expr, value, is_null);
}

/*
 * Returns a predicate that no value of a field satisfies.  A type that was inferred from a sample
 * says nothing about the other files, so the reader must still check the field in each of them.
 */
static Predicate *
no_value_of(const PushScope *scope, const LakeField *field)
{
	const NameMapping *mapping = scope->relation->table->name_mapping;
	Predicate **tests;

	if (mapping == NULL || !mapping->is_inferred)
		return predicate_constant(scope->arena, false);
	tests = lake_alloc_array(scope->arena, 2, sizeof *tests);
	tests[0] = predicate_leaf(scope->arena, PREDICATE_IS_NULL, field, NULL, 0);
	tests[1] = predicate_leaf(scope->arena, PREDICATE_NOT_NULL, field, NULL, 0);
	return predicate_combine(scope->arena, PREDICATE_AND, tests, 2);
}

/* Builds a leaf or a constant predicate. Always returns PUSH_DONE. */
static PushResult
push_leaf(const PushScope *scope, PredicateOp op, const LakeField *field,
		  const LakeValue *values, int count, Predicate **result)
{
	if (op == PREDICATE_FALSE && field != NULL)
		*result = no_value_of(scope, field);
	else if (op == PREDICATE_FALSE || op == PREDICATE_TRUE)
		*result = predicate_constant(scope->arena, op == PREDICATE_TRUE);
	else
		*result = predicate_leaf(scope->arena, op, field, values, count);
	return PUSH_DONE;
}

/* Returns the operator family of the type's default B-tree operator class. */
static Oid
btree_family(Oid type_oid)
{
	return lookup_type_cache(type_oid, TYPECACHE_BTREE_OPFAMILY)->btree_opf;
}

/*
 * Returns the comparison that an operator implements according to the type's
 * default B-tree family, or PREDICATE_FALSE if it is not a supported one.
 */
static PredicateOp
comparison_op(Oid opno, Oid type_oid)
{
	static const PredicateOp by_strategy[] = {
		[BTLessStrategyNumber] = PREDICATE_LT,
		[BTLessEqualStrategyNumber] = PREDICATE_LE,
		[BTEqualStrategyNumber] = PREDICATE_EQ,
		[BTGreaterEqualStrategyNumber] = PREDICATE_GE,
		[BTGreaterStrategyNumber] = PREDICATE_GT,
	};
	Oid			family = btree_family(type_oid);
	int			strategy;

	/* The semantics of a user-defined member of the family are unknown. */
	if (!OidIsValid(family) || opno >= FirstNormalObjectId)
		return PREDICATE_FALSE;
	/* Conversion to timestamptz reorders local times that a clock skips. */
	if (type_oid == TIMESTAMPOID && op_volatile(opno) != PROVOLATILE_IMMUTABLE)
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

/* Returns the commutator of an operator: "5 < a" becomes "a > 5". */
static PredicateOp
commuted_op(PredicateOp op)
{
	switch (op)
	{
		case PREDICATE_LT:
			return PREDICATE_GT;
		case PREDICATE_LE:
			return PREDICATE_GE;
		case PREDICATE_GT:
			return PREDICATE_LT;
		case PREDICATE_GE:
			return PREDICATE_LE;
		default:
			return op;
	}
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

/*
 * Can the comparison be done bytewise under this collation?  Equality and
 * pattern matching require a deterministic collation, and ordering requires
 * one that behaves like "C".
 */
static bool
is_exact_collation(const LakeType *type, PredicateOp op, Oid collation)
{
	if (type->kind != LAKE_STRING)
		return true;
	if (!OidIsValid(collation))
		return false;
	if (op >= PREDICATE_LT && op <= PREDICATE_GE)
		return compat_collation_is_c(collation);
	return get_collation_isdeterministic(collation) &&
		(op < PREDICATE_ILIKE || case_fold_is_supported(collation));
}

/*
 * Returns false if a LIKE pattern ends with an unpaired escape character.
 * PostgreSQL raises an error for that only if matching reaches the end of the
 * pattern, so such a qual must be left to it.
 */
static bool
is_complete_pattern(LakeBytes pattern)
{
	size_t		escapes = 0;

	while (escapes < pattern.len &&
		   pattern.data[pattern.len - 1 - escapes] == '\\')
		escapes++;
	return escapes % 2 == 0;
}

/* Translates "column op literal". The caller has applied any negation. */
static PushResult
push_comparison(const PushScope *scope, PredicateOp op, const LakeField *field,
				Expr *literal, Oid collation, Predicate **result)
{
	Oid			type_oid = exprType((Node *) literal);
	Datum		datum;
	bool		is_null;
	LakeValue	value = {0};
	ValueFit	fit;

	if (!value_is_comparable(field->type, type_oid))
		return PUSH_NO;
	if (!literal_value(scope, literal, &datum, &is_null))
		return PUSH_LATER;
	if (is_null)
		return push_leaf(scope, PREDICATE_FALSE, NULL, NULL, 0, result);
	fit = value_from_datum(scope->arena, field->type, type_oid, datum, &value);
	if (fit == VALUE_UNKNOWN)
		return PUSH_NO;
	if (op >= PREDICATE_LIKE)
	{
		if (fit != VALUE_EXACT || !is_complete_pattern(value.bytes))
			return PUSH_NO;
		if (op >= PREDICATE_ILIKE)
		{
			*result = case_fold_leaf(scope->arena, op, field, value.bytes, collation);
			return PUSH_DONE;
		}
	}
	else
		op = fit_ops[op - PREDICATE_EQ][fit];
	return push_leaf(scope, op, field, &value,
					 op == PREDICATE_FALSE || op == PREDICATE_NOT_NULL ? 0 : 1,
					 result);
}

/* Translates a comparison such as "ts::date = literal" into ranges. */
static PushResult
push_time_comparison(const PushScope *scope, OpExpr *expr, bool negate,
					 Predicate **result)
{
	bool		commuted = is_literal(scope, linitial(expr->args));
	Node	   *literal = list_nth(expr->args, commuted ? 0 : 1);
	TimeOperand operand;
	PredicateOp op;
	Datum		datum;
	bool		is_null;

	if (!time_operand_match(scope->relation, scope->varno,
							list_nth(expr->args, commuted ? 1 : 0), &operand) ||
		!is_literal(scope, literal))
		return PUSH_NO;
	op = comparison_op(expr->opno, operand.type_oid);
	if (op == PREDICATE_FALSE)
		return PUSH_NO;
	if (!literal_value(scope, (Expr *) literal, &datum, &is_null))
		return PUSH_LATER;
	if (is_null)
		return push_leaf(scope, PREDICATE_FALSE, NULL, NULL, 0, result);
	op = commuted ? commuted_op(op) : op;
	*result = time_range_predicate(scope->arena, &operand, negate ? negated_op(op) : op,
								   exprType(literal), datum);
	return *result != NULL ? PUSH_DONE : PUSH_NO;
}

/* Translates "ts::date op ANY (array)", or ALL, into ranges. */
static PushResult
push_time_array(const PushScope *scope, ScalarArrayOpExpr *expr, bool negate,
				Predicate **result)
{
	Node	   *array = lsecond(expr->args);
	TimeOperand operand;
	PredicateOp op;
	Datum		datum;
	bool		is_null;
	ArrayIterator elements;
	Predicate **children;
	int			count = 0;

	if (!time_operand_match(scope->relation, scope->varno, linitial(expr->args), &operand) ||
		!is_literal(scope, array))
		return PUSH_NO;
	op = comparison_op(expr->opno, operand.type_oid);
	if (op == PREDICATE_FALSE)
		return PUSH_NO;
	if (!literal_value(scope, (Expr *) array, &datum, &is_null))
		return PUSH_LATER;
	if (is_null)
		return push_leaf(scope, PREDICATE_FALSE, NULL, NULL, 0, result);
	children = lake_alloc_array(scope->arena, MAX_TIME_RANGES, sizeof *children);
	elements = array_create_iterator(DatumGetArrayTypeP(datum), 0, NULL);
	while (array_iterate(elements, &datum, &is_null))
	{
		if (count == MAX_TIME_RANGES)
			return PUSH_NO;
		children[count] = is_null ? predicate_constant(scope->arena, false) :
			time_range_predicate(scope->arena, &operand, negate ? negated_op(op) : op,
								 get_element_type(exprType(array)), datum);
		if (children[count++] == NULL)
			return PUSH_NO;
	}
	*result = predicate_combine(scope->arena,
								expr->useOr != negate ? PREDICATE_OR : PREDICATE_AND,
								children, count);
	return PUSH_DONE;
}

/* Translates "lower(column) [NOT] LIKE pattern", which is ILIKE if the pattern is in lower case. */
static PushResult
push_lower_like(const PushScope *scope, OpExpr *expr, const LakeField *field, bool negate,
				Predicate **result)
{
	bool		is_like = expr->opno == OID_TEXT_LIKE_OP;
	PredicateOp op = is_like != negate ? PREDICATE_ILIKE : PREDICATE_NOT_ILIKE;
	Const	   *pattern = makeNullConst(TEXTOID, -1, expr->inputcollid);

	if ((!is_like && get_negator(expr->opno) != OID_TEXT_LIKE_OP) ||
		!is_exact_collation(field->type, op, expr->inputcollid))
		return PUSH_NO;
	if (!literal_value(scope, lsecond(expr->args), &pattern->constvalue, &pattern->constisnull))
		return PUSH_LATER;
	if (!pattern->constisnull && !case_fold_is_lower(pattern->constvalue, expr->inputcollid))
		return PUSH_NO;
	return push_comparison(scope, op, field, (Expr *) pattern, expr->inputcollid, result);
}

/* Translates a binary operator between a column and a literal. */
static PushResult
push_operator(const PushScope *scope, OpExpr *expr, bool negate,
			  Predicate **result)
{
	Node	   *left = linitial(expr->args);
	Node	   *right = lsecond(expr->args);
	Node	   *folded = case_fold_argument(left, expr->inputcollid);
	Operand		operand;
	bool		commuted = false;
	PredicateOp op;

	if (match_operand(scope, left, &operand) && is_literal(scope, right))
		op = comparison_op(expr->opno, operand.type_oid);
	else if (match_operand(scope, right, &operand) && is_literal(scope, left))
	{
		op = commuted_op(comparison_op(expr->opno, operand.type_oid));
		commuted = true;
	}
	else if (folded != NULL && match_operand(scope, folded, &operand) && is_literal(scope, right))
		return push_lower_like(scope, expr, operand.field, negate, result);
	else
		return push_time_comparison(scope, expr, negate, result);

	if (operand.type_oid == TEXTOID && !commuted)
	{
		if (expr->opno == OID_TEXT_LIKE_OP)
			op = PREDICATE_LIKE;
		else if (get_negator(expr->opno) == OID_TEXT_LIKE_OP)
			op = PREDICATE_NOT_LIKE;
		else if (expr->opno == OID_TEXT_ICLIKE_OP)
			op = PREDICATE_ILIKE;
		else if (get_negator(expr->opno) == OID_TEXT_ICLIKE_OP)
			op = PREDICATE_NOT_ILIKE;
	}
	if (op == PREDICATE_FALSE ||
		!is_exact_collation(operand.field->type, op, expr->inputcollid))
		return PUSH_NO;
	return push_comparison(scope, negate ? negated_op(op) : op, operand.field,
						   (Expr *) (commuted ? left : right), expr->inputcollid, result);
}

/*
 * Converts the elements of an array to values of the field's type, omitting
 * those that no value of the column can equal.  Returns false if an element
 * cannot be converted.
 *
 * type_oid must come from the expression, because a varchar[] that is
 * relabeled as text[] still has varchar in its header.
 */
static bool
array_values(const PushScope *scope, const LakeField *field, Oid type_oid,
			 ArrayType *array, LakeValue **values, int *count, bool *has_null)
{
	int16		type_length;
	bool		by_value;
	char		alignment;
	Datum	   *datums;
	bool	   *nulls;
	int			datum_count;

	get_typlenbyvalalign(type_oid, &type_length, &by_value, &alignment);
	deconstruct_array(array, type_oid, type_length, by_value, alignment,
					  &datums, &nulls, &datum_count);
	*values = lake_alloc_array(scope->arena, datum_count, sizeof(LakeValue));
	*count = 0;
	*has_null = false;
	for (int i = 0; i < datum_count; i++)
	{
		ValueFit	fit;

		if (nulls[i])
		{
			*has_null = true;
			continue;
		}
		fit = value_from_datum(scope->arena, field->type, type_oid, datums[i],
							   &(*values)[*count]);
		if (fit == VALUE_UNKNOWN)
			return false;
		if (fit == VALUE_EXACT)
			(*count)++;
	}
	pfree(datums);
	pfree(nulls);
	return true;
}

/*
 * Translates "column = ANY (array)" or "column <> ALL (array)".  With an
 * empty array, they are false and true respectively even if the column is
 * NULL.
 */
static PushResult
push_array(const PushScope *scope, ScalarArrayOpExpr *expr, bool negate,
		   Predicate **result)
{
	Expr	   *array_expr = lsecond(expr->args);
	Oid			array_type = exprType((Node *) array_expr);
	Oid			element_type = get_element_type(array_type);
	Operand		operand;
	PredicateOp op;
	Datum		datum;
	bool		is_null;
	ArrayType  *array;
	LakeValue  *values;
	int			count;
	bool		has_null;

	if (!match_operand(scope, linitial(expr->args), &operand))
		return push_time_array(scope, expr, negate, result);
	if (!is_literal(scope, (Node *) array_expr) || !OidIsValid(element_type) ||
		!value_is_comparable(operand.field->type, element_type))
		return PUSH_NO;
	op = comparison_op(expr->opno, operand.type_oid);
	if (op != (expr->useOr ? PREDICATE_EQ : PREDICATE_NE) ||
		!is_exact_collation(operand.field->type, op, expr->inputcollid))
		return PUSH_NO;
	op = (op == PREDICATE_EQ) != negate ? PREDICATE_IN : PREDICATE_NOT_IN;

	if (!literal_value(scope, array_expr, &datum, &is_null))
		return PUSH_LATER;
	if (is_null)
		return push_leaf(scope, PREDICATE_FALSE, NULL, NULL, 0, result);
	array = DatumGetArrayTypeP(datum);
	if (ArrayGetNItems(ARR_NDIM(array), ARR_DIMS(array)) == 0)
		return push_leaf(scope, op == PREDICATE_IN ? PREDICATE_FALSE :
						 PREDICATE_TRUE, NULL, NULL, 0, result);
	if (!array_values(scope, operand.field, element_type, array, &values,
					  &count, &has_null))
		return PUSH_NO;
	if (op == PREDICATE_NOT_IN && has_null)
		op = PREDICATE_FALSE;
	else if (count == 0)
		op = op == PREDICATE_IN ? PREDICATE_FALSE : PREDICATE_NOT_NULL;
	return push_leaf(scope, op, operand.field, values, count, result);
}

/* Translates "column IS [NOT] NULL". */
static PushResult
push_null_test(const PushScope *scope, NullTest *test, bool negate,
			   Predicate **result)
{
	Operand		operand;
	bool		wants_null = (test->nulltesttype == IS_NULL) != negate;

	if (!match_operand(scope, (Node *) test->arg, &operand))
		return PUSH_NO;
	return push_leaf(scope, wants_null ? PREDICATE_IS_NULL :
					 PREDICATE_NOT_NULL, operand.field, NULL, 0, result);
}

/* Builds "column = wanted", with "OR column IS NULL" if or_null is set. */
static PushResult
push_boolean(const PushScope *scope, const LakeField *field, bool wanted,
			 bool or_null, Predicate **result)
{
	LakeValue	value = {.i = wanted};
	Predicate **children;

	push_leaf(scope, PREDICATE_EQ, field, &value, 1, result);
	if (or_null)
	{
		children = lake_alloc_array(scope->arena, 2, sizeof *children);
		children[0] = *result;
		push_leaf(scope, PREDICATE_IS_NULL, field, NULL, 0, &children[1]);
		*result = predicate_combine(scope->arena, PREDICATE_OR, children, 2);
	}
	return PUSH_DONE;
}

/* Translates "column IS [NOT] TRUE", and likewise FALSE and UNKNOWN. */
static PushResult
push_boolean_test(const PushScope *scope, BooleanTest *test, bool negate,
				  Predicate **result)
{
	Operand		operand;

	if (!match_operand(scope, (Node *) test->arg, &operand))
		return PUSH_NO;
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
			return push_leaf(scope, negate ? PREDICATE_NOT_NULL :
							 PREDICATE_IS_NULL, operand.field, NULL, 0,
							 result);
	}
	return PUSH_NO;
}

/* Evaluates a condition without columns, such as "$1 IS NULL" under an OR. */
static PushResult
push_literal(const PushScope *scope, Expr *expr, bool negate,
			 Predicate **result)
{
	Datum		datum;
	bool		is_null;

	if (!literal_value(scope, expr, &datum, &is_null))
		return PUSH_LATER;
	*result = predicate_constant(scope->arena,
								 !is_null && DatumGetBool(datum) != negate);
	return PUSH_DONE;
}

static PushResult push_condition(const PushScope *scope, Expr *expr,
								 bool negate, Predicate **result);

/*
 * Translates AND, OR or NOT, applying De Morgan's laws for negation.  An arm can protect the
 * later ones, as in "$1 = '' OR a = $1::int", so nothing is evaluated after a decisive constant.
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
	ListCell   *cell;

	if (expr->boolop == NOT_EXPR)
		return push_condition(scope, linitial(expr->args), !negate, result);
	children = lake_alloc_array(scope->arena, list_length(expr->args),
								sizeof *children);
	foreach(cell, expr->args)
	{
		PushResult	one = push_condition(&arm, lfirst(cell), negate, &children[count]);

		if (one == PUSH_NO)
			return PUSH_NO;
		if (is_decided)
			continue;
		if (one == PUSH_LATER)
			worst = PUSH_LATER;
		else if (children[count]->op == (is_or ? PREDICATE_TRUE : PREDICATE_FALSE))
			is_decided = true;
		else if (children[count]->op != (is_or ? PREDICATE_FALSE : PREDICATE_TRUE))
			count++;

		if (is_decided)
			arm.value = arm.guarded_value = pushdown_constant;
		else if (arm.guarded_value != NULL && contains_column(lfirst(cell), &arm))
			arm.value = arm.guarded_value;
	}
	if (worst == PUSH_DONE)
		*result = is_decided || count == 0 ? predicate_constant(scope->arena, is_decided == is_or) :
			predicate_combine(scope->arena, is_or ? PREDICATE_OR : PREDICATE_AND, children, count);
	return worst;
}

/* Translates any Boolean expression, or its negation if negate is set. */
static PushResult
push_condition(const PushScope *scope, Expr *expr, bool negate,
			   Predicate **result)
{
	Operand		operand;

	check_stack_depth();
	if (IsA(expr, BoolExpr))
		return push_bool_expr(scope, (BoolExpr *) expr, negate, result);
	if (is_literal(scope, (Node *) expr))
		return push_literal(scope, expr, negate, result);
	switch (nodeTag(expr))
	{
		case T_OpExpr:
			if (list_length(((OpExpr *) expr)->args) != 2)
				return PUSH_NO;
			return push_operator(scope, (OpExpr *) expr, negate, result);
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
