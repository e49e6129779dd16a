/*
 * Choosing the column types of a table that is created from a query.
 *
 * PostgreSQL gives the result of arithmetic or of an aggregate the type numeric, without a
 * precision.  That can only be stored as a string, which other engines do not take for a
 * number.  So we derive the scale from the expression, and use the highest precision.
 *
 * In this file, "queries" lists the query that contains an expression, followed by the
 * queries around it.
 */
#include "postgres.h"

#include "access/relation.h"
#include "access/transam.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "parser/parsetree.h"
#include "rewrite/rewriteHandler.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/numeric.h"

#include "base/decimal.h"
#include "pg/datum/result_type.h"
#include "pg/datum/typemap.h"
#include "pg/util/compat.h"

/* This exceeds every usable scale, so that Max() passes it on. */
#define UNKNOWN_SCALE	(DECIMAL_MAX_PRECISION + 1)

/* This leaves room for any bigint before the point. */
#define PRODUCT_SCALE	18

/* What the search for a column's scale has come across */
typedef struct Derivation
{
	bool		is_computed;	/* from more than untyped constants? */
	bool		has_quotient;
} Derivation;

static int	expression_scale(Node *node, List *queries, Derivation *found);

static bool
is_listed(const char *name, const char *list)
{
	return strstr(list, psprintf(" %s ", name)) != NULL;
}

static int
highest_scale(List *expressions, List *queries, Derivation *found)
{
	int			highest = 0;
	ListCell   *cell;

	foreach(cell, expressions)
	{
		int			scale = expression_scale(lfirst(cell), queries, found);

		highest = Max(highest, scale);
	}
	return highest;
}

/* Returns the value of an argument, or NULL unless it is a constant other than null. */
static const Const *
constant_argument(Node *node)
{
	return IsA(node, Const) && !((Const *) node)->constisnull ? (Const *) node : NULL;
}

static char *
constant_text(const Const *constant)
{
	Oid			output;
	bool		unused;

	getTypeOutputInfo(constant->consttype, &output, &unused);
	return OidOutputFunctionCall(output, constant->constvalue);
}

/* Returns the digits of a constant or declared numeric, or else too many for a product. */
static int
known_precision(Node *node)
{
	const Const *constant = constant_argument(strip_implicit_coercions(node));
	int32		typmod = exprTypmod(node);
	char	   *text;

	if (constant == NULL)
		return typmod < 0 ? UNKNOWN_SCALE : (typmod - VARHDRSZ) >> 16;
	text = constant_text(constant);
	return strlen(text) - (text[0] == '-') - (strchr(text, '.') != NULL);
}

/* A product is exact or no decimal at all. */
static int
product_scale(List *args, List *queries, Derivation *found)
{
	int			left = expression_scale(linitial(args), queries, found);
	int			right = expression_scale(lsecond(args), queries, found);

	return left + right <= Max(PRODUCT_SCALE, Max(left, right)) ||
		known_precision(linitial(args)) + known_precision(lsecond(args)) <= DECIMAL_MAX_PRECISION ?
		left + right : UNKNOWN_SCALE;
}

/* Is an argument one of the constants 1, 10, 100 and so on? */
static bool
is_power_of_ten(Node *node)
{
	const Const *constant = constant_argument(strip_implicit_coercions(node));
	const char *text = constant == NULL ? "" : constant_text(constant);

	return text[0] == '1' && text[1 + strspn(text + 1, "0.")] == '\0';
}

/* No scale fits all quotients, unless the division only moves the decimal point. */
static int
quotient_scale(List *args, List *queries, Derivation *found)
{
	Node	   *divisor = lsecond(args);
	int			scale;

	if (!is_power_of_ten(divisor))
		return UNKNOWN_SCALE;
	found->has_quotient = true;
	scale = highest_scale(args, queries, found);
	return scale + known_precision(divisor) - expression_scale(divisor, queries, found) - 1;
}

/* Handles operators, aggregates and window functions too. */
static int
call_scale(Oid function, List *args, List *queries, Derivation *found)
{
	const char *name = function < FirstNormalObjectId ? get_func_name(function) : "";
	const Const *constant;

	found->is_computed |= strncmp(name, "numeric", strlen("numeric")) != 0;
	if (is_listed(name, " round trunc ") && list_length(args) == 2 &&
		(constant = constant_argument(lsecond(args))) != NULL)
		return Max(DatumGetInt32(constant->constvalue), 0);
	if (is_listed(name, " round trunc ceil ceiling floor sign div ") &&
		(list_length(args) == 1 || strcmp(name, "div") == 0))
		return 0;
	if (strcmp(name, "extract") == 0 && (constant = constant_argument(linitial(args))) != NULL)
	{
		name = TextDatumGetCString(constant->constvalue);
		return is_listed(name, " epoch second ") ? 6 :
			is_listed(name, " year isoyear quarter month week day doy dow isodow hour minute ") ?
			0 : UNKNOWN_SCALE;
	}
	if (strcmp(name, "numeric_mul") == 0)
		return product_scale(args, queries, found);
	if (strcmp(name, "numeric_div") == 0)
		return quotient_scale(args, queries, found);
	if (is_listed(name, " numeric numeric_add numeric_sub numeric_mod numeric_uminus numeric_uplus"
				  " numeric_abs abs mod sum min max any_value mode percentile_disc lag lead"
				  " first_value last_value nth_value "))
		return highest_scale(args, queries, found);
	return UNKNOWN_SCALE;
}

static int	column_scale(const Query *query, AttrNumber attnum, List *outer, Derivation *found);

/* node is a SetOperationStmt or one of its leaves. */
static int
set_operation_scale(Node *node, AttrNumber attnum, List *queries, Derivation *found)
{
	const Query *query = linitial(queries);
	int			left;
	int			right;

	check_stack_depth();
	if (IsA(node, RangeTblRef))
		return column_scale(rt_fetch(((RangeTblRef *) node)->rtindex, query->rtable)->subquery,
							attnum, queries, found);
	left = set_operation_scale(castNode(SetOperationStmt, node)->larg, attnum, queries, found);
	right = set_operation_scale(castNode(SetOperationStmt, node)->rarg, attnum, queries, found);
	return Max(left, right);
}

/* outer lists the queries around this one. */
static int
column_scale(const Query *query, AttrNumber attnum, List *outer, Derivation *found)
{
	List	   *queries = lcons(unconstify(Query *, query), list_copy(outer));
	List	   *targets = query->commandType == CMD_SELECT ?
		query->targetList : query->returningList;

	if (query->setOperations != NULL)
		return set_operation_scale(query->setOperations, attnum, queries, found);
	return expression_scale((Node *) get_tle_by_resno(targets, attnum), queries, found);
}

static int
variable_scale(const Var *var, List *inner, Derivation *found)
{
	List	   *queries = list_copy_tail(inner, var->varlevelsup);
	RangeTblEntry *rte = rt_fetch(var->varno, linitial_node(Query, queries)->rtable);
	List	   *values = NIL;
	ListCell   *cell;

	if (rte->rtekind == RTE_SUBQUERY)
		return column_scale(rte->subquery, var->varattno, queries, found);
	if (rte->rtekind == RTE_RELATION && rte->relkind == RELKIND_VIEW)
	{
		Relation	view = relation_open(rte->relid, AccessShareLock);
		Query	   *query = copyObject(get_view_query(view));

		relation_close(view, NoLock);
		return column_scale(query, var->varattno, NIL, found);
	}

	/* Each round of a recursive query could raise the scale. */
	if (rte->rtekind == RTE_CTE && !rte->self_reference)
	{
		queries = list_copy_tail(queries, rte->ctelevelsup);
		foreach_ptr(const CommonTableExpr, cte, linitial_node(Query, queries)->cteList)
		{
			if (strcmp(cte->ctename, rte->ctename) == 0)
				return column_scale(castNode(Query, cte->ctequery), var->varattno, queries, found);
		}
	}
	if (rte->rtekind == RTE_JOIN || compat_group_expressions(rte) != NIL)
		values = list_make1(list_nth(rte->rtekind == RTE_JOIN ? rte->joinaliasvars :
									 compat_group_expressions(rte), var->varattno - 1));
	foreach(cell, rte->values_lists)
		values = lappend(values, list_nth(lfirst(cell), var->varattno - 1));
	return values == NIL ? UNKNOWN_SCALE : highest_scale(values, queries, found);
}

/* Returns the scale of a numeric expression whose type does not tell. */
static int
derived_scale(Node *node, List *queries, Derivation *found)
{
	switch (nodeTag(node))
	{
		case T_Const:
			if (((Const *) node)->constisnull)
				return 0;
			if (numeric_is_nan(DatumGetNumeric(((Const *) node)->constvalue)) ||
				numeric_is_inf(DatumGetNumeric(((Const *) node)->constvalue)))
				return UNKNOWN_SCALE;
			return DatumGetInt32(DirectFunctionCall1(numeric_scale, ((Const *) node)->constvalue));
		case T_Var:
			return variable_scale((Var *) node, queries, found);
		case T_FuncExpr:
			return call_scale(((FuncExpr *) node)->funcid, ((FuncExpr *) node)->args,
							  queries, found);
		case T_OpExpr:
			return call_scale(get_opcode(((OpExpr *) node)->opno), ((OpExpr *) node)->args,
							  queries, found);
		case T_Aggref:
			return call_scale(((Aggref *) node)->aggfnoid, ((Aggref *) node)->args, queries, found);
		case T_WindowFunc:
			return call_scale(((WindowFunc *) node)->winfnoid, ((WindowFunc *) node)->args,
							  queries, found);
		case T_CaseExpr:
			found->is_computed = true;
			return highest_scale(lappend(list_copy(((CaseExpr *) node)->args),
										 ((CaseExpr *) node)->defresult), queries, found);
		case T_CoalesceExpr:
			return highest_scale(((CoalesceExpr *) node)->args, queries, found);
		case T_MinMaxExpr:
			return highest_scale(((MinMaxExpr *) node)->args, queries, found);
		case T_NullIfExpr:
			return expression_scale(linitial(((NullIfExpr *) node)->args), queries, found);
		case T_RelabelType:
			return expression_scale((Node *) ((RelabelType *) node)->arg, queries, found);
		case T_SubLink:
			return column_scale(castNode(Query, ((SubLink *) node)->subselect), 1, queries, found);
		default:
			return UNKNOWN_SCALE;
	}
}

/* Returns the digits after the point that the values of an expression need. */
static int
expression_scale(Node *node, List *queries, Derivation *found)
{
	int32		typmod;
	Oid			type;
	int			scale;

	CHECK_FOR_INTERRUPTS();
	check_stack_depth();
	if (IsA(node, TargetEntry))
		node = (Node *) ((TargetEntry *) node)->expr;
	if (IsA(node, CaseWhen))
		node = (Node *) ((CaseWhen *) node)->result;
	typmod = exprTypmod(node);
	type = getBaseTypeAndTypmod(exprType(node), &typmod);
	found->is_computed |= typmod >= 0 || (type != NUMERICOID && !IsA(node, Const));
	if (type != NUMERICOID)
		return type == INT2OID || type == INT4OID || type == INT8OID ? 0 : UNKNOWN_SCALE;
	if (typmod >= 0)
		return typemap_decimal_scale(typmod) < 0 ? UNKNOWN_SCALE : typemap_decimal_scale(typmod);
	scale = derived_scale(node, queries, found);
	return Min(scale, UNKNOWN_SCALE);
}

static TupleDesc
describe_result(const Query *query, bool is_export)
{
	TupleDesc	desc = ExecCleanTypeFromTL(query->commandType == CMD_SELECT ?
										   query->targetList : query->returningList);

	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute column = TupleDescAttr(desc, i);
		LakeType	decimal = {.kind = LAKE_DECIMAL, .precision = DECIMAL_MAX_PRECISION};
		Derivation	found = {0};

		if (column->atttypid != NUMERICOID || column->atttypmod >= 0)
			continue;
		decimal.scale = column_scale(query, i + 1, NIL, &found);

		/* A constant's scale would round the values that replace it later. */
		if (decimal.scale >= UNKNOWN_SCALE || (is_export ? found.has_quotient : !found.is_computed))
			continue;
		(void) typemap_scalar(&decimal, &column->atttypmod);
	}
	return desc;
}

TupleDesc
result_type_describe(const Query *query)
{
	return describe_result(query, false);
}

TupleDesc
result_type_describe_exact(const Query *query)
{
	return describe_result(query, true);
}
