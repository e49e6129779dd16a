/*
 * Finds the Sort nodes that consume the rows of lake scans.
 *
 * This is done in the executor rather than the planner, because a Limit tells
 * its Sort at run time how many rows it needs, including through Gather Merge
 * and Merge Append.  The scan reads that bound, so it needs no knowledge of
 * OFFSET, parameters or the nodes above the Sort.
 */
#include "postgres.h"

#include "foreign/fdwapi.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/clauses.h"
#include "optimizer/optimizer.h"
#include "parser/parsetree.h"
#include "utils/typcache.h"

#include "pg/executor/scan/scan.h"
#include "pg/executor/scan/scan_bind.h"
#include "pg/executor/scan/scan_state.h"
#include "pg/executor/scan/scan_top_n.h"
#include "pg/executor/scan/scan_translate.h"
#include "pg/executor/scan/sort_link.h"
#include "pg/pushdown/evaluation.h"
#include "pg/util/compat.h"

typedef struct SortSearch
{
	SortLinker	link_others;
	const LimitState *limit;	/* whose bound reaches the node, or NULL */
	Bitmapset  *varying;		/* parameters that change between rescans */
} SortSearch;

static bool
is_lake_scan(const PlanState *node)
{
	return IsA(node, ForeignScanState) &&
		((const ForeignScanState *) node)->fdwroutine->BeginForeignScan == lakeBeginForeignScan;
}

static void
link_scan(LakeScan *scan, Expr *key, const ScanTopN *order)
{
	if (scan->returns_aggregates || scan->changes != NULL || scan->wants_tid)
		return;
	scan->top_n = MemoryContextAlloc(scan->context, sizeof *scan->top_n);
	*scan->top_n = *order;
	scan->top_n->keeps_order &= !scan->node->ss.ps.plan->parallel_aware;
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
	if (!evaluation_can_skip(list_make2(node->plan->targetlist, node->plan->qual), key))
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

static void
link_sort(SortState *sort, const SortSearch *search)
{
	const LimitState *limit = search->limit;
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
		.is_limited = limit != NULL,
		.keeps_order = bms_overlap(plan->plan.extParam, search->varying) ||
		(limit != NULL && bms_overlap(limit->ps.plan->extParam, search->varying))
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
	/* The rows that a cutoff drops depend on the sizes of the batches. */
	if (!order.keeps_order)
		search->link_others(&order);
}

/* Returns the given parameters, and those that a node changes for the plans below it. */
static Bitmapset *
add_varying_params(const Bitmapset *above, const PlanState *node)
{
	Bitmapset  *params = bms_copy(above);

	if (IsA(node, RecursiveUnionState))
		params = bms_add_member(params, ((RecursiveUnion *) node->plan)->wtParam);
	if (IsA(node, NestLoopState))
	{
		foreach_node(NestLoopParam, param, ((NestLoop *) node->plan)->nestParams)
			params = bms_add_member(params, param->paramno);
	}
	foreach_node(SubPlanState, subplan, node->subPlan)
	{
		foreach_int(param, subplan->subplan->parParam)
			params = bms_add_member(params, param);
	}
	foreach_node(SubPlanState, initplan, node->initPlan)
	{
		if (!bms_overlap(initplan->planstate->plan->extParam, params))
			continue;
		foreach_int(param, initplan->subplan->setParam)
			params = bms_add_member(params, param);
	}
	return params;
}

/* Tree walker.  arg is a SortSearch. */
static bool
find_sorts(PlanState *node, void *arg)
{
	SortSearch	search = *(SortSearch *) arg;

	search.varying = add_varying_params(search.varying, node);
	if (IsA(node, SortState))
		link_sort((SortState *) node, &search);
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
