/*
 * Finds the Sort nodes that consume the rows of lake scans.
 *
 * This is done in the executor rather than the planner, because a Limit tells
 * its Sort at run time how many rows it needs, including through Gather Merge
 * and Merge Append.  The scan reads that bound, so it needs no knowledge of
 * OFFSET, parameters or the nodes above the Sort.
 */
#include "postgres.h"

#include "catalog/pg_proc.h"
#include "foreign/fdwapi.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/clauses.h"
#include "optimizer/optimizer.h"
#include "parser/parsetree.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/typcache.h"

#include "pg/executor/scan/scan.h"
#include "pg/executor/scan/scan_bind.h"
#include "pg/executor/scan/scan_state.h"
#include "pg/executor/scan/scan_top_n.h"
#include "pg/executor/scan/sort_link.h"

typedef struct SortSearch
{
	SortLinker	link_others;
	const LimitState *limit;	/* whose bound reaches the node, or NULL */
} SortSearch;

static bool
is_lake_scan(const PlanState *node)
{
	return IsA(node, ForeignScanState) &&
		((const ForeignScanState *) node)->fdwroutine->BeginForeignScan == lakeBeginForeignScan;
}

/*
 * Callback for check_functions_in_node(): might skipping a call lose an error or
 * a side effect?  A leakproof function raises no error that depends on its
 * arguments.  The listed ones do so only for values near the limits of their type.
 */
static bool
is_noticeable_function(Oid function, void *arg)
{
	static const Oid harmless[] = {
		F_NUMERIC_EQ, F_NUMERIC_NE, F_NUMERIC_LT, F_NUMERIC_LE, F_NUMERIC_GT, F_NUMERIC_GE,
		F_NUMERIC_ADD, F_NUMERIC_SUB, F_NUMERIC_MUL, F_LOWER_TEXT, F_UPPER_TEXT, F_LENGTH_TEXT,
		F_TEXTCAT, F_DATE_TIMESTAMP, F_JSONB_OBJECT_FIELD, F_JSONB_OBJECT_FIELD_TEXT
	};

	for (int i = 0; i < lengthof(harmless); i++)
	{
		if (harmless[i] == function)
			return false;
	}
	return !get_func_leakproof(function) || func_volatile(function) == PROVOLATILE_VOLATILE;
}

/*
 * Tree walker: might an error or a side effect be lost if the expression is
 * evaluated for fewer rows?  arg is an expression to disregard, or NULL.
 */
static bool
is_noticeable(Node *node, void *arg)
{
	if (node == NULL || node == arg)
		return false;
	switch (nodeTag(node))
	{
		case T_FuncExpr:
		case T_OpExpr:
		case T_DistinctExpr:
		case T_NullIfExpr:
		case T_RowCompareExpr:
		case T_ScalarArrayOpExpr:
		case T_BoolExpr:
		case T_BooleanTest:
		case T_CaseExpr:
		case T_CaseTestExpr:
		case T_CoalesceExpr:
		case T_Const:
		case T_FieldSelect:
		case T_List:
		case T_NullTest:
		case T_Param:
		case T_RelabelType:
		case T_TargetEntry:
		case T_Var:
			return check_functions_in_node(node, is_noticeable_function, NULL) ||
				expression_tree_walker(node, is_noticeable, arg);
		default:
			return true;
	}
}

bool
sort_link_can_skip(List *exprs, Expr *key)
{
	return !is_noticeable((Node *) exprs, key);
}

static void
link_scan(LakeScan *scan, Expr *key, const ScanTopN *order)
{
	if (scan->returns_aggregates || scan->changes != NULL || scan->wants_tid)
		return;
	scan->top_n = MemoryContextAlloc(scan->context, sizeof *scan->top_n);
	*scan->top_n = *order;
	scan->top_n->key = scan_table_expression(scan, key);
}

void
sort_link_column(PlanState *node, AttrNumber column, const ScanTopN *order)
{
	Expr	   *key = get_tle_by_resno(node->plan->targetlist, column)->expr;

	check_stack_depth();

	/*
	 * The key itself needs no check, because the scan skips rows only if it
	 * is a column, with casts that cannot fail.
	 */
	if (!sort_link_can_skip(list_make2(node->plan->targetlist, node->plan->qual), key))
		return;
	if (is_lake_scan(node))
		link_scan(((ForeignScanState *) node)->fdw_state, key, order);
	else if (IsA(node, AppendState))
	{
		for (int i = 0; i < ((AppendState *) node)->as_nplans; i++)
			sort_link_column(((AppendState *) node)->appendplans[i], column, order);
	}
	else if (node->plan->qual != NIL || !IsA(key, Var) || ((Var *) key)->varattno <= 0)
		return;
	else if (IsA(node, SubqueryScanState))
		sort_link_column(((SubqueryScanState *) node)->subplan, ((Var *) key)->varattno, order);
	else if (IsA(node, ResultState) && outerPlanState(node) != NULL)
		sort_link_column(outerPlanState(node), ((Var *) key)->varattno, order);
}

/*
 * WITH TIES sets no bound, so the scan takes N from the Limit.  But the Sort
 * would then reuse its result if a rescan changed only the limit.
 */
static bool
has_fixed_count(const LimitState *limit)
{
	const Limit *plan = (const Limit *) limit->ps.plan;
	Node	   *exprs = (Node *) list_make2(plan->limitCount, plan->limitOffset);
	Bitmapset  *parameters = NULL;

	scan_collect_parameters(exprs, &parameters);
	return parameters == NULL && !contain_volatile_functions(exprs) && !contain_subplans(exprs);
}

/* limit is the nearest Limit above the Sort, or NULL. */
static void
link_sort(SortState *sort, const LimitState *limit, SortLinker link_others)
{
	const Sort *plan = (Sort *) sort->ss.ps.plan;
	Node	   *key = (Node *) get_tle_by_resno(plan->plan.targetlist, plan->sortColIdx[0])->expr;

	/* varchar has no operators of its own, but the type cache finds text's. */
	const TypeCacheEntry *type = lookup_type_cache(exprType(key),
												   TYPECACHE_LT_OPR | TYPECACHE_GT_OPR);
	ScanTopN	order = {
		.collation = plan->collations[0],
		.descending = plan->sortOperators[0] == type->gt_opr,
		.nulls_first = plan->nullsFirst[0],
		.sort = sort,
		.is_limited = limit != NULL
	};

	if (limit != NULL && limit->limitOption == LIMIT_OPTION_WITH_TIES)
	{
		if (outerPlanState(limit) == &sort->ss.ps && has_fixed_count(limit))
			order.with_ties = limit;
		else
			order.is_limited = false;
	}
	if (!order.descending && plan->sortOperators[0] != type->lt_opr)
		return;
	sort_link_column(outerPlanState(sort), plan->sortColIdx[0], &order);
	link_others(&order);
}

/* Tree walker.  arg is a SortSearch. */
static bool
find_sorts(PlanState *node, void *arg)
{
	SortSearch	search = *(SortSearch *) arg;

	if (IsA(node, SortState))
		link_sort((SortState *) node, search.limit, search.link_others);
	if (IsA(node, LimitState))
		search.limit = (LimitState *) node;
	else if (!IsA(node, GatherState) && !IsA(node, GatherMergeState) &&
			 !IsA(node, AppendState) && !IsA(node, MergeAppendState) && !IsA(node, ResultState) &&
			 !(IsA(node, SubqueryScanState) && node->qual == NULL))
		search.limit = NULL;
	return planstate_tree_walker(node, find_sorts, &search);
}

void
sort_link_scans(QueryDesc *query, SortLinker link_others)
{
	SortSearch	search = {link_others};
	MemoryContext caller = MemoryContextSwitchTo(query->estate->es_query_cxt);

	find_sorts(query->planstate, &search);
	MemoryContextSwitchTo(caller);
}
