/*
 * The aggregate functions that have kernels, those that collect their rows, and
 * window functions as ordinary calls.
 */
#include "postgres.h"

#include "access/transam.h"
#include "catalog/pg_aggregate.h"
#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/tlist.h"
#include "utils/array.h"
#include "utils/fmgroids.h"

#include "pg/util/compat.h"
#include "pg/vector/plan/vector_plan.h"

/* The labels of all variances and standard deviations of a type */
#define MOMENTS_OF(type) \
	F_VARIANCE_##type: case F_VAR_SAMP_##type: case F_VAR_POP_##type: \
	case F_STDDEV_##type: case F_STDDEV_SAMP_##type: case F_STDDEV_POP_##type

AggregateKind
vector_aggregate_kind(Oid function)
{
	switch (function)
	{
		case F_COUNT_:
		case F_COUNT_ANY:
		case F_REGR_COUNT:
			return AGGREGATE_COUNT;
		case F_SUM_INT2:
		case F_SUM_INT4:
		case F_AVG_INT2:
		case F_AVG_INT4:
			return AGGREGATE_INTEGER_SUM;
		case F_SUM_INT8:
		case F_AVG_INT8:
			return AGGREGATE_WIDE_SUM;
		case F_SUM_NUMERIC:
		case F_AVG_NUMERIC:
			return AGGREGATE_DECIMAL_SUM;
		case F_SUM_FLOAT4:
			return AGGREGATE_FLOAT_SUM;
		case F_SUM_FLOAT8:
			return AGGREGATE_DOUBLE_SUM;
		case F_BOOL_AND:
		case F_EVERY:
		case F_MIN_INT2:
		case F_MIN_INT4:
		case F_MIN_INT8:
		case F_MIN_DATE:
		case F_MIN_TIME:
		case F_MIN_TIMESTAMP:
		case F_MIN_TIMESTAMPTZ:
			return AGGREGATE_INTEGER_MIN;
		case F_BOOL_OR:
		case F_MAX_INT2:
		case F_MAX_INT4:
		case F_MAX_INT8:
		case F_MAX_DATE:
		case F_MAX_TIME:
		case F_MAX_TIMESTAMP:
		case F_MAX_TIMESTAMPTZ:
			return AGGREGATE_INTEGER_MAX;
		case F_MIN_NUMERIC:
			return AGGREGATE_DECIMAL_MIN;
		case F_MAX_NUMERIC:
			return AGGREGATE_DECIMAL_MAX;
		case F_MIN_FLOAT4:
		case F_MIN_FLOAT8:
			return AGGREGATE_DOUBLE_MIN;
		case F_MAX_FLOAT4:
		case F_MAX_FLOAT8:
			return AGGREGATE_DOUBLE_MAX;
		case MOMENTS_OF(INT2):
		case MOMENTS_OF(INT4):
		case MOMENTS_OF(INT8):
			return AGGREGATE_INTEGER_MOMENTS;
		case MOMENTS_OF(NUMERIC):
			return AGGREGATE_DECIMAL_MOMENTS;
		case F_AVG_FLOAT4:
		case F_AVG_FLOAT8:
		case MOMENTS_OF(FLOAT4):
		case MOMENTS_OF(FLOAT8):
			return AGGREGATE_DOUBLE_MOMENTS;
		case F_CORR:
		case F_COVAR_POP:
		case F_COVAR_SAMP:
		case F_REGR_AVGX:
		case F_REGR_AVGY:
		case F_REGR_INTERCEPT:
		case F_REGR_R2:
		case F_REGR_SLOPE:
		case F_REGR_SXX:
		case F_REGR_SXY:
		case F_REGR_SYY:
			return AGGREGATE_REGRESSION;
		default:
			return AGGREGATE_OTHER;
	}
}

Node *
vector_sum_split_addend(const Aggref *aggref, const Node *argument, int64 *addend)
{
	const OpExpr *op = (const OpExpr *) argument;
	bool		subtracts;

	if (vector_aggregate_kind(aggref->aggfnoid) != AGGREGATE_INTEGER_SUM ||
		aggref->aggdistinct != NIL || aggref->aggorder != NIL || !IsA(argument, OpExpr))
		return NULL;
	subtracts = op->opfuncid == F_INT4MI || op->opfuncid == F_INT24MI;
	if ((!subtracts && op->opfuncid != F_INT4PL && op->opfuncid != F_INT24PL) ||
		!IsA(linitial(op->args), Var) || !IsA(lsecond(op->args), Const) ||
		lsecond_node(Const, op->args)->constisnull)
		return NULL;
	*addend = DatumGetInt32(lsecond_node(Const, op->args)->constvalue) *
		(int64) (subtracts ? -1 : 1);
	return linitial(op->args);
}

/* Is the direct argument of a percentile a constant with one or more valid fractions? */
static bool
has_valid_fractions(const Aggref *aggref)
{
	const Const *constant = linitial(aggref->aggdirectargs);
	Datum	   *fractions;
	bool	   *nulls = NULL;
	int			count = 1;

	if (!IsA(constant, Const) || constant->constisnull)
		return false;
	if (constant->consttype == FLOAT8OID)
		fractions = unconstify(Datum *, &constant->constvalue);
	else if (constant->consttype == FLOAT8ARRAYOID)
		deconstruct_array(DatumGetArrayTypeP(constant->constvalue), FLOAT8OID, sizeof(float8), true,
						  TYPALIGN_DOUBLE, &fractions, &nulls, &count);
	else
		return false;
	for (int i = 0; i < count; i++)
	{
		if ((nulls != NULL && nulls[i]) ||
			!(DatumGetFloat8(fractions[i]) >= 0 && DatumGetFloat8(fractions[i]) <= 1))
			return false;
	}
	return count > 0;
}

CollectKind
vector_collect_kind(const Aggref *aggref)
{
	if (aggref->aggfnoid >= FirstGenbkiObjectId || aggref->aggsplit != AGGSPLIT_SIMPLE ||
		aggref->aggkind == AGGKIND_HYPOTHETICAL || !grouping_is_hashable(aggref->aggdistinct))
		return COLLECT_NONE;
	if (aggref->aggfnoid == F_MODE)
		return grouping_is_hashable(aggref->aggorder) ? COLLECT_MODE : COLLECT_NONE;
	if (aggref->aggkind == AGGKIND_ORDERED_SET)
		return has_valid_fractions(aggref) ? COLLECT_PERCENTILE : COLLECT_NONE;
	if (aggref->aggorder != NIL)
		return COLLECT_TRANSITION;
	/* The state of string_agg() and its like grows with each row. */
	return vector_aggregate_kind(aggref->aggfnoid) == AGGREGATE_OTHER &&
		(aggref->aggdistinct != NIL || aggref->aggtranstype == XMLOID ||
		 (aggref->aggtranstype == INTERNALOID && aggref->aggtype != INTERVALOID)) ?
		COLLECT_TRANSITION : COLLECT_NONE;
}

Node *
vector_plan_remove_windows(Node *node, void *filters)
{
	WindowFunc *call = (WindowFunc *) node;

	if (node == NULL || !IsA(node, WindowFunc))
		return expression_tree_mutator(node, vector_plan_remove_windows, filters);
	if (filters != NULL)
		*(List **) filters = lappend(*(List **) filters, call->aggfilter);
	return (Node *) makeFuncExpr(call->winfnoid, call->wintype, copyObject(call->args),
								 call->wincollid, call->inputcollid, COERCE_EXPLICIT_CALL);
}
