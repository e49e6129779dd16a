/*
 * What all translations of a condition share: its literals, and the leaves of its predicate.
 */
#include "postgres.h"

#include "nodes/nodeFuncs.h"
#include "optimizer/clauses.h"
#include "optimizer/optimizer.h"

#include "pg/datum/value_from_datum.h"
#include "pg/pushdown/quals/push_scope.h"
#include "pg/util/compat.h"
#include "table/name_mapping.h"

/* Number of ValueFit values, not counting VALUE_UNKNOWN */
#define FIT_COUNT 4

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

/* ---- literals ---- */

/* Expression walker for push_has_column().  arg is the PushScope. */
static bool
has_column(Node *node, void *arg)
{
	const PushScope *scope = arg;

	if (node == NULL)
		return false;
	if (IsA(node, Var))
		return ((Var *) node)->varno == scope->varno && ((Var *) node)->varlevelsup == 0;
	if (IsA(node, PlaceHolderVar) &&
		bms_is_member(scope->varno, ((PlaceHolderVar *) node)->phrels))
		return true;
	return expression_tree_walker(node, has_column, arg);
}

bool
push_has_column(const PushScope *scope, Node *node)
{
	return has_column(node, (void *) scope);
}

/* Columns of other relations have become parameters by then; see planner/param_paths.c. */
bool
push_is_literal(const PushScope *scope, Node *node)
{
	return !push_has_column(scope, node) && !contain_volatile_functions(node) &&
		!contain_subplans(node);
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

bool
push_evaluate(const PushScope *scope, Expr *literal, NullableDatum *result)
{
	return pushdown_constant(NULL, literal, &result->value, &result->isnull) ||
		scope->value(scope->value_arg, literal, &result->value, &result->isnull);
}

/* ---- predicates ---- */

/*
 * Returns a predicate that no value of a field satisfies.  A type that was inferred from a sample
 * says nothing about the other files, so the reader must still check the field in each of them.
 * Likewise, the type of a made-up field applies only to the shredded values of a document's member.
 */
static Predicate *
no_value_of(const PushScope *scope, const LakeField *field)
{
	const LakeTable *table = scope->relation->table;
	const NameMapping *mapping = table == NULL ? NULL : table->name_mapping;
	bool		is_inferred = mapping != NULL && mapping->is_inferred;
	bool		is_made_up = field->id < 0;

	if (!is_inferred && !is_made_up)
		return predicate_constant(scope->arena, false);
	return push_combine(scope, PREDICATE_AND,
						predicate_leaf(scope->arena, PREDICATE_IS_NULL, field, NULL, 0),
						predicate_leaf(scope->arena, PREDICATE_NOT_NULL, field, NULL, 0));
}

Predicate *
push_leaf(const PushScope *scope, PredicateOp op, const LakeField *field, const LakeValue *values,
		  int count)
{
	if (op == PREDICATE_FALSE && field != NULL)
		return no_value_of(scope, field);
	if (op == PREDICATE_FALSE || op == PREDICATE_TRUE)
		return predicate_constant(scope->arena, op == PREDICATE_TRUE);
	return predicate_leaf(scope->arena, op, field, values, count);
}

Predicate *
push_compare_field(const PushScope *scope, PredicateOp op, const LakeField *field, Oid type_oid,
				   Datum value)
{
	LakeValue	converted;
	ValueFit	fit = value_from_datum(scope->arena, field->type, type_oid, value, &converted);

	Assert(op >= PREDICATE_EQ && op <= PREDICATE_GE);
	if (fit == VALUE_UNKNOWN)
		return NULL;
	op = fit_ops[op - PREDICATE_EQ][fit];
	if (op == PREDICATE_FALSE || op == PREDICATE_NOT_NULL)
		return push_leaf(scope, op, field, NULL, 0);
	return push_leaf(scope, op, field, &converted, 1);
}

Predicate *
push_combine(const PushScope *scope, PredicateOp op, Predicate *left, Predicate *right)
{
	Predicate **children;

	if (left == NULL || right == NULL)
		return left != NULL ? left : right;
	children = lake_alloc_array(scope->arena, 2, sizeof *children);
	children[0] = left;
	children[1] = right;
	return predicate_combine(scope->arena, op, children, 2);
}

PredicateOp
push_commuted_op(PredicateOp op)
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
