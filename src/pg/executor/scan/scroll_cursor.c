/*
 * Fetching backward from a cursor that was declared with neither SCROLL nor NO SCROLL.
 *
 * A foreign scan needs a Material node for that.  But most of these cursors only move forward,
 * and an export must not copy its table to a temporary file.  The node therefore stores
 * nothing until the first backward fetch, which repeats the scan up to the cursor's position.
 */
#include "postgres.h"

#include "executor/executor.h"
#include "nodes/makefuncs.h"
#include "tcop/pquery.h"

#include "pg/executor/scan/scroll_cursor.h"
#include "pg/pending/pending_table.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"

/* Marks a Material whose input can be repeated.  Only parallel plans use plan_node_id. */
#define REPEATABLE_NODE_ID (-1)

/*
 * Like ExecSupportsBackwardScan(), but accepts scans of lake tables and
 * rejects those of heap tables.
 */
static bool
scrolls_on_heap(Plan *plan)
{
	switch (nodeTag(plan))
	{
		case T_ForeignScan:
			/* The scan of a mirror in place of its source has no server. */
			return !OidIsValid(((ForeignScan *) plan)->fs_server) ||
				is_lake_server(((ForeignScan *) plan)->fs_server);
		case T_Limit:
		case T_Result:
			return outerPlan(plan) != NULL && scrolls_on_heap(outerPlan(plan));
		case T_SubqueryScan:
			return scrolls_on_heap(((SubqueryScan *) plan)->subplan);
		case T_Append:
			foreach_ptr(Plan, child, ((Append *) plan)->appendplans)
			{
				if (!scrolls_on_heap(child))
					return false;
			}
			return true;
		case T_SeqScan:
		case T_IndexScan:
		case T_IndexOnlyScan:
		case T_TidScan:
		case T_TidRangeScan:
			/* WHERE CURRENT OF would not find these below a Material. */
			return false;
		default:
			return ExecSupportsBackwardScan(plan);
	}
}

void
scroll_cursor_plan(PlannedStmt *statement, bool is_volatile)
{
	Plan	   *input = statement->planTree;
	Plan	   *material;

	if (statement->rowMarks != NIL || ExecSupportsBackwardScan(input) || !scrolls_on_heap(input))
		return;
	material = statement->planTree = &makeNode(Material)->plan;
	material->plan_node_id = is_volatile ? 0 : REPEATABLE_NODE_ID;
	material->total_cost = input->total_cost;
	material->plan_rows = input->plan_rows;
	outerPlan(material) = input;
	foreach_node(TargetEntry, entry, input->targetlist)
	{
		TargetEntry *copy = flatCopyTargetEntry(entry);

		copy->expr = (Expr *) makeVarFromTargetEntry(OUTER_VAR, entry);
		material->targetlist = lappend(material->targetlist, copy);
	}
}

/* Pending rows must be stored at once, because spilling them can change their order. */
void
scroll_cursor_start(QueryDesc *query)
{
	if (IsA(query->planstate, MaterialState) &&
		query->planstate->plan->plan_node_id == REPEATABLE_NODE_ID &&
		dlist_is_empty(&pending_tables))
		((MaterialState *) query->planstate)->eflags = 0;
}

void
scroll_cursor_reverse(QueryDesc *query)
{
	MaterialState *material = (MaterialState *) query->planstate;
	MemoryContext caller;

	if (!IsA(material, MaterialState) || material->eflags != 0)
		return;
	Assert(ActivePortal->queryDesc == query);
	ExecutorRewind(query);
	material->eflags = EXEC_FLAG_REWIND | EXEC_FLAG_BACKWARD;
	query->estate->es_direction = ForwardScanDirection;
	caller = MemoryContextSwitchTo(query->estate->es_query_cxt);
	for (uint64 rows = ActivePortal->portalPos + ActivePortal->atEnd; rows > 0; rows--)
		(void) ExecProcNode(query->planstate);
	MemoryContextSwitchTo(caller);
}
