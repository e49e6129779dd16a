/*
 * Whether JIT compilation pays for a plan that has vector nodes or a top-N scan of a lake table.
 *
 * The planner compares the cost of the whole plan with jit_above_cost.  But compiled
 * code does not speed up vector nodes, decoding or sorting, and compiling can take
 * longer than the query.  So we repeat the decision with the cost of heap scans and
 * row-wise aggregation.
 */
#include "postgres.h"

#include "jit/jit.h"
#include "miscadmin.h"
#include "nodes/extensible.h"
#include "optimizer/clauses.h"
#include "parser/parsetree.h"

#include "pg/executor/scan/cursor_sort.h"
#include "pg/planner/hooks/query_tables.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/vector/node/jit_choice.h"
#include "pg/vector/plan/vector_plan.h"

typedef struct PlanCosts
{
	bool		has_vector_node;
	Cost		by_rows;		/* of the nodes that spend their time in
								 * expressions */
} PlanCosts;

static void
add_costs(const List *plans, PlanCosts *costs)
{
	check_stack_depth();
	foreach_ptr(const Plan, plan, plans)
	{
		List	   *children;
		Cost		own;
		ListCell   *part;

		if (plan == NULL)
			continue;
		children = child_plans(plan);
		add_costs(children, costs);
		own = plan->total_cost;
		foreach(part, children)
			own -= lfirst(part) != NULL ? ((const Plan *) lfirst(part))->total_cost : 0;
		foreach(part, plan->initPlan)
			own -= lfirst_node(SubPlan, part)->startup_cost +
			lfirst_node(SubPlan, part)->per_call_cost;

		/*
		 * The costs of joins, and of nodes with subplans, include those of
		 * rescans.
		 */
		if ((IsA(plan, SeqScan) || IsA(plan, Agg)) &&
			!contain_subplans((Node *) list_make2(plan->qual, plan->targetlist)))
			costs->by_rows += Max(own, 0);
		else if (IsA(plan, CustomScan))
			costs->has_vector_node |= strncmp(((const CustomScan *) plan)->methods->CustomName,
											  VECTOR_NAME_PREFIX, strlen(VECTOR_NAME_PREFIX)) == 0;
	}
}

/* The planner charges such a query for all rows, although it skips most of them. */
static bool
is_top_n_scan(const PlannedStmt *statement)
{
	const Plan *limit = statement->planTree;
	const Scan *scan;

	if (!(IsA(limit, Limit) || is_cursor_sort(limit)) || !IsA(outerPlan(limit), Sort))
		return false;
	scan = (const Scan *) outerPlan(outerPlan(limit));
	return IsA(scan, ForeignScan) && scan->scanrelid > 0 &&
		is_lake_foreign_table(rt_fetch(scan->scanrelid, statement->rtable)->relid);
}

void
jit_choice_revise(PlannedStmt *statement)
{
	PlanCosts	costs = {0};

	add_costs(lcons(statement->planTree, list_copy(statement->subplans)), &costs);
	if (!costs.has_vector_node && !is_top_n_scan(statement))
		return;
	if (costs.by_rows < jit_above_cost)
		statement->jitFlags = PGJIT_NONE;
	if (costs.by_rows < jit_optimize_above_cost)
		statement->jitFlags &= ~PGJIT_OPT3;
	if (costs.by_rows < jit_inline_above_cost)
		statement->jitFlags &= ~PGJIT_INLINE;
}
