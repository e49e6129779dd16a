/*
 * Finding the vector nodes whose parents will read all their rows.
 *
 * Such a node can raise an error as soon as it meets one.  Any other must defer
 * errors (see batch_attempt.h), which is always correct but can be slower.  Only
 * ExecutorRun() knows whether a cursor or client asks for all rows of a plan.
 */
#include "postgres.h"

#include "access/parallel.h"
#include "nodes/nodeFuncs.h"

#include "pg/util/compat.h"
#include "pg/vector/node/full_consumption.h"
#include "pg/vector/node/vector_node.h"

/* A plan node, and whether its parent reads all its rows */
typedef struct Parent
{
	PlanState  *plan;
	bool		is_read_to_end;
} Parent;

static bool mark_child(PlanState *plan, void *arg);

static SubPlan *
find_subplan(const List *states, const PlanState *plan)
{
	ListCell   *cell;

	foreach(cell, states)
	{
		if (lfirst_node(SubPlanState, cell)->planstate == plan)
			return lfirst_node(SubPlanState, cell)->subplan;
	}
	return NULL;
}

/* Does a node read a child or subplan to its end, once it has begun to? */
static bool
reads_to_end(const Parent *parent, const PlanState *child)
{
	PlanState  *plan = parent->plan;
	const SubPlan *subplan = find_subplan(plan->initPlan, child);

	if (subplan != NULL || (subplan = find_subplan(plan->subPlan, child)) != NULL)
		return subplan->useHashTable || subplan->subLinkType == ARRAY_SUBLINK;
	switch (nodeTag(plan))
	{
		case T_SortState:
		case T_HashState:
			return true;
		case T_GatherState:
		case T_GatherMergeState:
			/* Workers run ahead of a LIMIT in any plan. */
			return true;
		case T_AggState:
			return parent->is_read_to_end || ((Agg *) plan->plan)->aggstrategy == AGG_PLAIN ||
				((Agg *) plan->plan)->aggstrategy == AGG_HASHED;
		case T_CustomScanState:

			/*
			 * Most vector nodes store their last input before they return
			 * rows.
			 */
			return vector_node_cast(plan) != NULL &&
				(parent->is_read_to_end || (!vector_node_cast(plan)->is_streaming &&
											child == llast(((CustomScanState *) plan)->custom_ps)));
		case T_WindowAggState:
			return parent->is_read_to_end && ((WindowAgg *) plan->plan)->runCondition == NIL;
		case T_HashJoinState:
		case T_NestLoopState:
			return IsA(child, HashState) ||
				(parent->is_read_to_end && child == outerPlanState(plan));
		case T_AppendState:
		case T_MaterialState:
		case T_ModifyTableState:
		case T_ProjectSetState:
		case T_ResultState:
		case T_SubqueryScanState:
		case T_UniqueState:
			return parent->is_read_to_end;
		default:
			return false;
	}
}

static void
mark_plan(PlanState *plan, bool is_read_to_end)
{
	VectorNode *node = vector_node_cast(plan);
	Parent		parent = {plan, is_read_to_end};

	if (node != NULL)
		node->is_read_to_end = is_read_to_end;
	planstate_tree_walker(plan, mark_child, &parent);
}

/* Tree walker.  arg is the Parent. */
static bool
mark_child(PlanState *plan, void *arg)
{
	mark_plan(plan, reads_to_end(arg, plan));
	return false;
}

void
full_consumption_mark(QueryDesc *query, uint64 count)
{
	if (vector_nodes_are_used)
		mark_plan(query->planstate, count == 0 || IsParallelWorker());
}
