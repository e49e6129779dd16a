/*
 * The inequalities that follow from a condition on ranges or periods.
 *
 * If two ranges have a value in common, each begins no later than the other ends.  A value counts
 * as a range that begins and ends with itself.  Scans can skip data by such inequalities, and joins
 * can search by them.  They treat every bound as inclusive, so the condition must still be checked.
 */
#include "postgres.h"

#include "access/stratnum.h"
#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/typcache.h"

#include "pg/pushdown/quals/range_condition.h"

typedef enum RangeEnd
{
	RANGE_START,
	RANGE_END
} RangeEnd;

/* A built-in range type, its constructors, and the least and greatest value of its elements */
typedef struct RangeKind
{
	Oid			range;
	Oid			element;
	Oid			constructors[2];
	const char *extremes[2];
} RangeKind;

static const RangeKind range_kinds[] = {
	{INT4RANGEOID, INT4OID, {F_INT4RANGE_INT4_INT4, F_INT4RANGE_INT4_INT4_TEXT},
	{"-2147483648", "2147483647"}},
	{INT8RANGEOID, INT8OID, {F_INT8RANGE_INT8_INT8, F_INT8RANGE_INT8_INT8_TEXT},
	{"-9223372036854775808", "9223372036854775807"}},
	{NUMRANGEOID, NUMERICOID, {F_NUMRANGE_NUMERIC_NUMERIC, F_NUMRANGE_NUMERIC_NUMERIC_TEXT},
	{"-Infinity", "NaN"}},
	{DATERANGEOID, DATEOID, {F_DATERANGE_DATE_DATE, F_DATERANGE_DATE_DATE_TEXT},
	{"-infinity", "infinity"}},
	{TSRANGEOID, TIMESTAMPOID,
		{F_TSRANGE_TIMESTAMP_TIMESTAMP, F_TSRANGE_TIMESTAMP_TIMESTAMP_TEXT},
	{"-infinity", "infinity"}},
	{TSTZRANGEOID, TIMESTAMPTZOID,
		{F_TSTZRANGE_TIMESTAMPTZ_TIMESTAMPTZ, F_TSTZRANGE_TIMESTAMPTZ_TIMESTAMPTZ_TEXT},
	{"-infinity", "infinity"}},
};

static const RangeKind *
find_range_kind(Oid type)
{
	for (int i = 0; i < lengthof(range_kinds); i++)
	{
		if (range_kinds[i].range == type)
			return &range_kinds[i];
	}
	return NULL;
}

static Const *
make_extreme(const RangeKind *kind, RangeEnd end)
{
	Oid			input;
	Oid			parameter;
	int16		length;
	bool		by_value;

	getTypeInputInfo(kind->element, &input, &parameter);
	get_typlenbyval(kind->element, &length, &by_value);
	return makeConst(kind->element, -1, InvalidOid, length,
					 OidInputFunctionCall(input, pstrdup(kind->extremes[end]), parameter, -1),
					 false, by_value);
}

/*
 * Returns one end of a range, or a value itself.  The arguments of a constructor are preferred to
 * its result, since they may be columns, and take no time to compute.
 */
static Expr *
range_end(const RangeKind *kind, Expr *operand, RangeEnd end)
{
	const FuncExpr *call = (FuncExpr *) operand;
	CoalesceExpr *result;
	Expr	   *bound;

	if (getBaseType(exprType((Node *) operand)) != kind->range)
		return operand;
	if (IsA(call, FuncExpr) &&
		(call->funcid == kind->constructors[0] || call->funcid == kind->constructors[1]))
		bound = list_nth(call->args, end);
	else
		bound = (Expr *) makeFuncExpr(end == RANGE_START ? F_LOWER_ANYRANGE : F_UPPER_ANYRANGE,
									  kind->element, list_make1(operand), InvalidOid, InvalidOid,
									  COERCE_EXPLICIT_CALL);

	/* Both give NULL for an unbounded end. */
	result = makeNode(CoalesceExpr);
	result->coalescetype = kind->element;
	result->args = list_make2(bound, make_extreme(kind, end));
	result->location = -1;
	return (Expr *) result;
}

/* Returns one end of a period of OVERLAPS, whose ends may be in either order, or null. */
static Expr *
period_end(const List *arguments, int first, RangeEnd end)
{
	MinMaxExpr *result = makeNode(MinMaxExpr);

	result->minmaxtype = exprType(linitial(arguments));
	result->op = end == RANGE_START ? IS_LEAST : IS_GREATEST;
	result->args = list_make2(list_nth(arguments, first), list_nth(arguments, first + 1));
	result->location = -1;
	return (Expr *) result;
}

static Expr *
make_less_or_equal(Expr *left, Expr *right)
{
	Oid			type = getBaseType(exprType((Node *) left));
	Oid			family = lookup_type_cache(type, TYPECACHE_BTREE_OPFAMILY)->btree_opf;
	Expr	   *result = make_opclause(get_opfamily_member(family, type, type,
														   BTLessEqualStrategyNumber),
									   BOOLOID, false, left, right, InvalidOid, InvalidOid);

	set_opfuncid((OpExpr *) result);
	return result;
}

static List *
operator_bounds(const OpExpr *clause)
{
	Oid			function = get_opcode(clause->opno);
	const RangeKind *kind;
	Expr	   *left;
	Expr	   *right;

	if (function != F_RANGE_CONTAINS_ELEM && function != F_ELEM_CONTAINED_BY_RANGE &&
		function != F_RANGE_OVERLAPS)
		return NIL;
	left = linitial(clause->args);
	right = lsecond(clause->args);
	kind = find_range_kind(getBaseType(exprType((Node *) (function == F_ELEM_CONTAINED_BY_RANGE ?
														  right : left))));
	if (kind == NULL)
		return NIL;
	return list_make2(make_less_or_equal(range_end(kind, left, RANGE_START),
										 range_end(kind, right, RANGE_END)),
					  make_less_or_equal(range_end(kind, right, RANGE_START),
										 range_end(kind, left, RANGE_END)));
}

/* The forms of OVERLAPS that take an interval are SQL functions, which the planner inlines. */
static List *
overlaps_bounds(const FuncExpr *call)
{
	if (call->funcid != F_OVERLAPS_TIMESTAMP_TIMESTAMP_TIMESTAMP_TIMESTAMP &&
		call->funcid != F_OVERLAPS_TIMESTAMPTZ_TIMESTAMPTZ_TIMESTAMPTZ_TIMESTAMPTZ &&
		call->funcid != F_OVERLAPS_TIME_TIME_TIME_TIME)
		return NIL;
	return list_make2(make_less_or_equal(period_end(call->args, 0, RANGE_START),
										 period_end(call->args, 2, RANGE_END)),
					  make_less_or_equal(period_end(call->args, 2, RANGE_START),
										 period_end(call->args, 0, RANGE_END)));
}

List *
range_condition_bounds(const Node *condition)
{
	if (IsA(condition, OpExpr))
		return operator_bounds((const OpExpr *) condition);
	return IsA(condition, FuncExpr) ? overlaps_bounds((const FuncExpr *) condition) : NIL;
}
