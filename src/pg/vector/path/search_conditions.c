/*
 * Finding the join quals by which a vector join can search its table.
 */
#include "postgres.h"

#include "access/transam.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "optimizer/restrictinfo.h"
#include "utils/lsyscache.h"

#include "pg/pushdown/quals/range_condition.h"
#include "pg/util/compat.h"
#include "pg/vector/path/search_conditions.h"

/* Each arm of an OR needs a hash table. */
#define MAX_ARMS 32

typedef struct JoinSides
{
	PlannerInfo *root;
	Relids		probe;
	Relids		build;
} JoinSides;

/* The executor can compare the values of any two types that are in the same group. */
typedef enum TypeGroup
{
	GROUP_NONE,
	GROUP_INTEGER,
	GROUP_FLOAT,
	GROUP_NUMERIC,
	GROUP_TIMESTAMP,
	GROUP_TIME
} TypeGroup;

static TypeGroup
type_group(Oid type)
{
	switch (getBaseType(type))
	{
		case INT2OID:
		case INT4OID:
		case INT8OID:
			return GROUP_INTEGER;
		case FLOAT4OID:
		case FLOAT8OID:
			return GROUP_FLOAT;
		case NUMERICOID:
			return GROUP_NUMERIC;
		case DATEOID:
		case TIMESTAMPOID:
		case TIMESTAMPTZOID:
			return GROUP_TIMESTAMP;
		case TIMEOID:
			return GROUP_TIME;
		default:
			return GROUP_NONE;
	}
}

/* check_functions_in_node() callback */
static bool
is_unknown_function(Oid function, void *arg)
{
	return function >= FirstGenbkiObjectId ||
		(func_volatile(function) != PROVOLATILE_IMMUTABLE &&
		 type_group(get_func_rettype(function)) != GROUP_TIMESTAMP);
}

/*
 * Expression walker that finds anything but built-in computations on scalars.  The executor
 * catches the errors of those without a subtransaction, which parallel plans cannot have.
 */
static bool
may_hold_resources(Node *node, void *arg)
{
	Oid			type;

	if (node == NULL || IsA(node, Var) || IsA(node, PlaceHolderVar) || IsA(node, Const))
		return false;
	if (IsA(node, Param))
		return ((Param *) node)->paramkind != PARAM_EXTERN;
	if (!IsA(node, OpExpr) && !IsA(node, FuncExpr) && !IsA(node, RelabelType) &&
		!IsA(node, CoalesceExpr) && !IsA(node, MinMaxExpr) && !IsA(node, NullIfExpr) &&
		!IsA(node, SQLValueFunction) && !IsA(node, List))
		return true;
	if (!IsA(node, List) && type_group(type = exprType(node)) == GROUP_NONE &&
		type != INTERVALOID && type != TEXTOID && type != VARCHAROID && type != BPCHAROID)
		return true;
	return check_functions_in_node(node, is_unknown_function, NULL) ||
		expression_tree_walker(node, may_hold_resources, NULL);
}

static bool
is_operand(const JoinSides *sides, Node *node, Relids side)
{
	Relids		relids = pull_varnos(sides->root, node);

	return !bms_is_empty(relids) && bms_is_subset(relids, side) && !may_hold_resources(node, NULL);
}

/*
 * Returns a copy of an OpExpr or DistinctExpr with the probe side on the left, or NULL if
 * it is not a built-in operator that has an operand from each side.
 */
static OpExpr *
orient(const JoinSides *sides, const OpExpr *clause)
{
	OpExpr	   *result;

	if (list_length(clause->args) != 2 || clause->opno >= FirstGenbkiObjectId ||
		!OidIsValid(get_commutator(clause->opno)))
		return NULL;
	result = (OpExpr *) copyObject(clause);
	if (!is_operand(sides, linitial(result->args), sides->probe))
	{
		result->opno = get_commutator(result->opno);
		result->opfuncid = get_opcode(result->opno);
		result->args = list_make2(lsecond(result->args), linitial(result->args));
	}
	return is_operand(sides, linitial(result->args), sides->probe) &&
		is_operand(sides, lsecond(result->args), sides->build) ? result : NULL;
}

/* ---- equalities ---- */

/* Can both operands of an operator be hashed alike?  type is that of the left one. */
static bool
is_hashable(Oid operator, Oid type)
{
	Oid			left;
	Oid			right;

	if (!op_hashjoinable(operator, type))
		return false;
	op_input_types(operator, &left, &right);
	/* Hashing a container can fail, or call a user's function. */
	return (left == right && !IsPolymorphicType(left) && left != RECORDOID) ||
		(type_group(left) == GROUP_INTEGER && type_group(right) == GROUP_INTEGER);
}

/* Returns those of a list of clauses that can be hashed. */
static List *
find_equalities(const JoinSides *sides, const List *clauses)
{
	List	   *result = NIL;

	foreach_ptr(Node, node, clauses)
	{
		bool		matches_null = is_notclause(node) && IsA(get_notclausearg(node), DistinctExpr);
		OpExpr	   *clause = matches_null ? orient(sides, (OpExpr *) get_notclausearg(node)) :
			IsA(node, OpExpr) ? orient(sides, (OpExpr *) node) : NULL;

		if (clause != NULL && is_hashable(clause->opno, exprType(linitial(clause->args))))
			result = lappend(result, matches_null ? make_notclause(&clause->xpr) : &clause->xpr);
	}
	return result;
}

/* Returns the equalities of each arm of an OR, or NIL if one has none. */
static List *
find_arms(const JoinSides *sides, const BoolExpr *clause)
{
	List	   *arms = NIL;
	ListCell   *cell;

	foreach(cell, clause->args)
	{
		List	   *arm = find_equalities(sides, make_ands_implicit(lfirst(cell)));

		if (arm == NIL || list_length(arms) == MAX_ARMS)
			return NIL;
		arms = list_append_unique(arms, arm);
	}
	return arms;
}

/* ---- arrays ---- */

/* Removes the casts that leave the elements of an array as they are, as from varchar to text. */
static Node *
strip_array_casts(Node *node)
{
	const ArrayCoerceExpr *cast = (const ArrayCoerceExpr *) node;

	if (IsA(node, RelabelType))
		return strip_array_casts((Node *) ((RelabelType *) node)->arg);
	if (IsA(node, ArrayCoerceExpr) && IsA(strip_array_casts((Node *) cast->elemexpr), CaseTestExpr))
		return strip_array_casts((Node *) cast->arg);
	return node;
}

/* Returns a copy of a clause "x = ANY (column)" that has an operand from each side, or NULL. */
static ScalarArrayOpExpr *
match_array(const JoinSides *sides, const ScalarArrayOpExpr *clause)
{
	Node	   *value = linitial(clause->args);
	Node	   *array = strip_array_casts(lsecond(clause->args));
	bool		is_built = is_operand(sides, array, sides->build);
	ScalarArrayOpExpr *result;

	if (!clause->useOr || clause->opno >= FirstGenbkiObjectId ||
		!is_hashable(clause->opno, exprType(value)) ||
		(!IsA(array, Var) && !IsA(array, PlaceHolderVar)) ||
		(!is_built && !is_operand(sides, array, sides->probe)) ||
		!is_operand(sides, value, is_built ? sides->probe : sides->build))
		return NULL;
	result = (ScalarArrayOpExpr *) copyObject(clause);
	lsecond(result->args) = copyObject(array);
	return result;
}

/* ---- ranges ---- */

/* Returns '<' or '>' for an inequality that the executor can search by, and otherwise 0. */
static char
direction(const OpExpr *clause)
{
	TypeGroup	group = type_group(exprType(linitial(clause->args)));
	const char *name = get_opname(clause->opno);

	if (group == GROUP_NONE || group != type_group(exprType(lsecond(clause->args))) ||
		(name[0] != '<' && name[0] != '>') || (name[1] != '\0' && strcmp(name + 1, "=") != 0))
		return 0;
	return name[0];
}

/* Prefers neighboring bounds in opposite directions, as BETWEEN has. */
static List *
find_range(const JoinSides *sides, const List *clauses)
{
	List	   *bounds = NIL;
	ListCell   *cell;

	foreach(cell, clauses)
	{
		OpExpr	   *bound = IsA(lfirst(cell), OpExpr) ? orient(sides, lfirst(cell)) : NULL;

		if (bound == NULL || direction(bound) == 0)
			continue;
		if (bounds != NIL && direction(llast(bounds)) != direction(bound))
			return list_make2(llast(bounds), bound);
		bounds = lappend(bounds, bound);
	}
	return list_truncate(bounds, 2);
}

List *
search_conditions_find(PlannerInfo *root, const List *quals, Relids probe, Relids build)
{
	JoinSides	sides = {root, probe, build};
	List	   *clauses = extract_actual_clauses((List *) quals, false);
	List	   *found = find_equalities(&sides, clauses);
	ListCell   *cell;

	if (found != NIL)
		return list_make1(found);
	foreach(cell, clauses)
	{
		if (is_orclause(lfirst(cell)) && (found = find_arms(&sides, lfirst(cell))) != NIL)
			return found;
	}
	foreach_ptr(const ScalarArrayOpExpr, clause, clauses)
	{
		ScalarArrayOpExpr *match;

		if (IsA(clause, ScalarArrayOpExpr) && (match = match_array(&sides, clause)) != NULL)
			return list_make1(match);
	}
	foreach_ptr(const Node, clause, clauses)
	{
		if (list_length(found = find_range(&sides, range_condition_bounds(clause))) == 2)
			return found;
	}
	return find_range(&sides, clauses);
}
