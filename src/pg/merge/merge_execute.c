/*
 * Executing a MERGE whose target is or contains a lake table.
 *
 * The executor refuses to start a MERGE on a foreign table, and its code for matched rows
 * needs a table access method.  A separate implementation would come to differ from the
 * server's in triggers, tuple routing and concurrent updates of heap partitions.  So the
 * node is checked as an UPDATE, until lakeBeginForeignModify() turns it into a MERGE, whose
 * startup the server completes.
 *
 * Invariants:
 *
 * 1. No result relation is pruned at startup, so lakeBeginForeignModify() is always called.
 *
 * 2. The server's loop never sees a join row whose target row is in a lake table.  A plan
 * filter diverts those to merge_rows.c.
 *
 * 3. The server's loop handles everything else: statement triggers, insertion, tuple
 * routing and the rows of heap partitions.
 *
 * 4. A diverted row cannot be returned from within that loop.  The node therefore runs to
 * completion before it returns the first row of RETURNING.
 *
 * 5. The plan may be cached, and is not modified.
 */
#include "postgres.h"

#include "commands/trigger.h"
#include "foreign/fdwapi.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "pg/executor/modify/modify.h"
#include "pg/executor/modify/plan_filter.h"
#include "pg/merge/merge_execute.h"
#include "pg/merge/merge_plan.h"
#include "pg/merge/merge_prune.h"
#include "pg/merge/merge_rows.h"
#include "pg/util/compat.h"

/* A ModifyTableState has no room for private data, so this takes the place of its plan. */
typedef struct MergeState
{
	ModifyTable plan;			/* must be first; labeled as a MERGE, for
								 * EXPLAIN */
	ModifyTableState *node;
	ExecProcNodeMtd server_loop;
	MergeRows **lake_rows;		/* per result relation; NULL for a heap table */
	Tuplestorestate *returned;	/* NULL without RETURNING */
	TupleTableSlot *returned_slot;
	MergeCounts counts;
	/* the node's counters when counts was last brought up to date */
	int64		seen_updated;
	int64		seen_deleted;
} MergeState;

/* ---- the rows of the join ---- */

/*
 * Counts the changes for the last row.  The node's counters tell the action, but
 * unlike es_processed they include some rows that a trigger has skipped.
 */
static void
count_changes(MergeState *merge)
{
	const ModifyTableState *node = merge->node;
	MergeCounts *counts = &merge->counts;
	int64		total = node->ps.state->es_processed -
		(counts->inserted + counts->updated + counts->deleted);
	int64		updated = Min(total, (int64) node->mt_merge_updated - merge->seen_updated);
	int64		deleted = Min(total - updated,
							  (int64) node->mt_merge_deleted - merge->seen_deleted);

	counts->updated += updated;
	counts->deleted += deleted;
	counts->inserted += total - updated - deleted;
	merge->seen_updated = node->mt_merge_updated;
	merge->seen_deleted = node->mt_merge_deleted;
}

/* Plan filter callback, which runs after the BEFORE STATEMENT triggers. */
static void
start_join(void *arg)
{
	const MergeState *merge = arg;

	merge_prune_target(merge->node);
}

/* Plan filter callback: consumes the row of the join if it has a lake row. */
static bool
divert_lake_row(TupleTableSlot *join_slot, void *arg)
{
	MergeState *merge = arg;
	ModifyTableState *node = merge->node;
	int			index = 0;

	count_changes(merge);
	if (AttributeNumberIsValid(node->mt_resultOidAttno))
	{
		bool		is_null;
		Datum		relid = ExecGetJunkAttribute(join_slot, node->mt_resultOidAttno, &is_null);

		if (is_null)
			return false;
		index = ExecLookupResultRelByOid(node, DatumGetObjectId(relid), false, false) -
			node->resultRelInfo;
	}
	return merge->lake_rows[index] != NULL && merge_rows_apply(merge->lake_rows[index], join_slot);
}

/* ---- the node ---- */

/* Does the statement insert into the lake table that it names, without tuple routing? */
static bool
inserts_into_root(const ModifyTableState *node)
{
	const FdwRoutine *routine = node->rootResultRelInfo->ri_FdwRoutine;

	return routine != NULL && routine->BeginForeignInsert == lakeBeginForeignInsert &&
		(node->mt_merge_subcommands & MERGE_INSERT) != 0;
}

/* Ends the changes that we have begun without the server. */
static void
end_changes(const MergeState *merge)
{
	ModifyTableState *node = merge->node;

	for (int i = 0; i < node->mt_nrels; i++)
	{
		if (merge->lake_rows[i] != NULL)
			merge_rows_end(merge->lake_rows[i]);
	}
	if (inserts_into_root(node))
		lakeEndForeignInsert(node->ps.state, node->rootResultRelInfo);
}

/* Replacement for the node's ExecProcNode function. */
static TupleTableSlot *
next_returned_row(PlanState *state)
{
	MergeState *merge = (MergeState *) state->plan;
	ModifyTableState *node = merge->node;

	while (!node->mt_done)
	{
		TupleTableSlot *slot = merge->server_loop(state);

		if (!TupIsNull(slot))
			tuplestore_puttupleslot(merge->returned, slot);
		else
			end_changes(merge);
	}
	if (merge->returned == NULL)
		return NULL;
	(void) tuplestore_gettupleslot(merge->returned, true, false, merge->returned_slot);
	return merge->returned_slot;
}

/* Expression context callback that closes any temporary file when the query ends. */
static void
end_returning(Datum store)
{
	tuplestore_end((Tuplestorestate *) DatumGetPointer(store));
}

static void
begin_returning(MergeState *merge)
{
	PlanState  *state = &merge->node->ps;

	merge->returned = tuplestore_begin_heap(false, false, work_mem);
	merge->returned_slot = ExecInitExtraTupleSlot(state->state, ExecGetResultType(state),
												  &TTSOpsMinimalTuple);
	RegisterExprContextCallback(state->ps_ExprContext, end_returning,
								PointerGetDatum(merge->returned));
}

/* Does the part of the startup that the server has done for an UPDATE, or not at all. */
static void
begin_execution(MergeState *merge)
{
	ModifyTableState *node = merge->node;
	const ResultRelInfo *root = node->rootResultRelInfo;

	node->mt_transition_capture =
		MakeTransitionCaptureState(root->ri_TrigDesc, RelationGetRelid(root->ri_RelationDesc),
								   CMD_MERGE);
	if (merge->plan.returningLists != NIL)
		begin_returning(merge);
	merge->lake_rows = palloc0_array(MergeRows *, node->mt_nrels);
	for (int i = 0; i < node->mt_nrels; i++)
	{
		ResultRelInfo *result = &node->resultRelInfo[i];

		compat_begin_merge_result(result, node->ps.state);
		if (result->ri_FdwRoutine != NULL)
			merge->lake_rows[i] = merge_rows_begin(node, result, merge->returned);
		else if ((node->mt_merge_subcommands & MERGE_DELETE) != 0)
			CheckCmdReplicaIdentity(result->ri_RelationDesc, CMD_DELETE);
	}
	if (inserts_into_root(node))
		lakeBeginForeignInsert(node, node->rootResultRelInfo);
	plan_filter_install(outerPlanState(node), start_join, divert_lake_row, merge);
	merge->server_loop = node->ps.ExecProcNodeReal;
	ExecSetExecProcNode(&node->ps, next_returned_row);
}

static void
take_over(ModifyTableState *node, int eflags)
{
	MemoryContext caller = MemoryContextSwitchTo(node->ps.state->es_query_cxt);
	MergeState *merge = palloc0(sizeof *merge);

	merge->plan = *(ModifyTable *) node->ps.plan;
	merge->plan.operation = CMD_MERGE;
	merge->node = node;
	node->ps.plan = &merge->plan.plan;
	if ((eflags & EXEC_FLAG_EXPLAIN_ONLY) == 0)
		begin_execution(merge);
	MemoryContextSwitchTo(caller);
}

/* ---- queries ---- */

void
merge_before_start(QueryDesc *query)
{
	ListCell   *cell;

	foreach(cell, lcons(query->plannedstmt->planTree, list_copy(query->plannedstmt->subplans)))
	{
		if (merge_plan_is_converted(lfirst(cell)))
			compat_keep_result_relations(query, lfirst(cell));
	}
}

/* A lake table receives insertions even if a constraint has excluded its own rows. */
void
merge_after_start(QueryDesc *query, int eflags)
{
	ListCell   *cell;

	foreach(cell, list_append_unique_ptr(list_copy(query->estate->es_auxmodifytables),
										 query->planstate))
	{
		ModifyTableState *node = lfirst(cell);

		if (IsA(node, ModifyTableState) &&
			(merge_plan_is_converted(node->ps.plan) || inserts_into_root(node)))
			take_over(node, eflags);
	}
}

MergeCounts
merge_execute(PlannedStmt *plan, const char *source, ParamListInfo params, DestReceiver *dest)
{
	QueryDesc  *query = CreateQueryDesc(plan, source, GetActiveSnapshot(),
										InvalidSnapshot, dest, params, NULL, 0);
	MergeState *merge;
	MergeCounts counts;

	ExecutorStart(query, 0);
	/* The rows must be counted even if no lake table is left in the plan. */
	if (query->planstate->ExecProcNodeReal != next_returned_row)
		take_over(castNode(ModifyTableState, query->planstate), 0);
	merge = (MergeState *) query->planstate->plan;
	compat_executor_run(query);
	count_changes(merge);
	counts = merge->counts;
	ExecutorFinish(query);
	ExecutorEnd(query);
	FreeQueryDesc(query);
	return counts;
}
