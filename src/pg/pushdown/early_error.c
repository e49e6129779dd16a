/*
 * Catching the errors of an expression that is evaluated before the query needs it.
 *
 * The caller then leaves the expression in its place, where it fails again if a row reaches it.
 */
#include "postgres.h"

#include "access/transam.h"
#include "access/xact.h"
#include "catalog/pg_proc.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"

#include "pg/pushdown/early_error.h"
#include "pg/util/compat.h"
#include "pg/util/try.h"

static bool
is_other_function(Oid function, void *arg)
{
	return function >= FirstNormalObjectId || func_parallel(function) != PROPARALLEL_SAFE;
}

/* Does an expression only test whether columns or constants of an enum are equal? */
static bool
compares_enums(const Node *node)
{
	const OpExpr *test = (const OpExpr *) node;
	const ScalarArrayOpExpr *list = (const ScalarArrayOpExpr *) node;
	Oid			function;

	if (!IsA(node, OpExpr) && !IsA(node, ScalarArrayOpExpr))
		return false;
	function = IsA(node, OpExpr) ? test->opfuncid : list->opfuncid;
	foreach_ptr(const Node, operand, IsA(node, OpExpr) ? test->args : list->args)
	{
		if (!IsA(operand, Var) && !IsA(operand, Const))
			return false;
	}
	return function == F_ENUM_EQ || function == F_ENUM_NE;
}

/*
 * Does a node produce a value of a type that is not built in?  The input function of a domain runs
 * its constraints, but reading a value that it already has runs nothing.
 */
static bool
has_other_type(const Node *node)
{
	if (IsA(node, Var) || IsA(node, Param) || IsA(node, Const))
		return getBaseType(exprType(node)) >= FirstNormalObjectId;
	return !IsA(node, List) && exprType(node) >= FirstNormalObjectId;
}

static bool
find_other_code(Node *node, void *arg)
{
	if (node == NULL || compares_enums(node))
		return false;
	return has_other_type(node) || check_functions_in_node(node, is_other_function, arg) ||
		expression_tree_walker(node, find_other_code, arg);
}

bool
early_is_builtin(Node *expr)
{
	return !find_other_code(expr, NULL);
}

bool
early_can_try(Node *expr)
{
	return !IsInParallelMode() || early_is_builtin(expr);
}

/* Is this how a built-in function rejects a value, or a name that it cannot find? */
static bool
is_bad_argument(int sqlstate)
{
	return ERRCODE_TO_CATEGORY(sqlstate) == ERRCODE_DATA_EXCEPTION ||
		ERRCODE_TO_CATEGORY(sqlstate) == ERRCODE_SYNTAX_ERROR_OR_ACCESS_RULE_VIOLATION ||
		sqlstate == ERRCODE_PROGRAM_LIMIT_EXCEEDED || sqlstate == ERRCODE_FEATURE_NOT_SUPPORTED ||
		sqlstate == ERRCODE_UNDEFINED_SCHEMA;
}

bool
early_try(Node *expr, void (*function) (void *arg), void *arg)
{
	if (early_is_builtin(expr) && (IsInParallelMode() || !contain_mutable_functions(expr)))
		return lake_try_in_place(function, arg, is_bad_argument);
	return !IsInParallelMode() && lake_try_in_commit(function, arg) == NULL;
}
