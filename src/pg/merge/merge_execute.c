/*
 * Executing a MERGE whose target is or contains a lake table.
 *
 * The executor refuses to start a MERGE on a foreign table, and its code for matched rows
 * needs a table access method.  A separate implementation would come to differ from the
 * server's in triggers, tuple routing and concurrent updates of heap partitions.  So the
 * plan is started as an UPDATE, whose state we convert as ExecInitMerge() would build it.
 *
 * Invariants:
 *
 * 1. The conversion happens between ExecutorStart() and ExecutorRun(), so privileges have
 * been checked and no trigger has fired yet.
 *
 * 2. The server's loop never sees a join row whose target row is in a lake table.  A plan
 * filter diverts those to merge_rows.c.
 *
 * 3. The server's loop handles everything else: statement triggers, insertion, tuple
 * routing and the rows of heap partitions.
 *
 * 4. The plan is modified in place, so it can be executed only once.
 */
#include "postgres.h"

#include "access/tableam.h"
#include "commands/trigger.h"
#include "executor/execPartition.h"
#include "executor/nodeModifyTable.h"
#include "nodes/makefuncs.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "pg/executor/modify/modify.h"
#include "pg/executor/modify/plan_filter.h"
#include "pg/merge/merge_execute.h"
#include "pg/merge/merge_prune.h"
#include "pg/merge/merge_rows.h"
#include "pg/util/compat.h"

typedef struct MergeState
{
	const MergePlan *plan;
	ModifyTableState *node;
	MergeRows **lake_rows;		/* per result relation; NULL for a heap table */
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

	merge_prune_target(merge->node, merge->plan->keys);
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

/* ---- converting the UPDATE ---- */

/* An INSERT action computes a row of the table that the statement names. */
static MergeActionState *
init_action(ModifyTableState *node, ResultRelInfo *result, MergeAction *action)
{
	static const int subcommands[] = {
		[CMD_INSERT] = MERGE_INSERT,
		[CMD_UPDATE] = MERGE_UPDATE,
		[CMD_DELETE] = MERGE_DELETE,
		[CMD_NOTHING] = 0
	};
	MergeActionState *state = makeNode(MergeActionState);
	List	  **list = compat_merge_actions(result, COMPAT_MATCH_KIND(action));
	TupleTableSlot *slot = action->commandType == CMD_UPDATE ? result->ri_newTupleSlot :
		action->commandType != CMD_INSERT ? NULL :
		table_slot_create(node->rootResultRelInfo->ri_RelationDesc, &node->ps.state->es_tupleTable);

	state->mas_action = action;
	state->mas_whenqual = ExecInitQual(make_ands_implicit((Expr *) action->qual), &node->ps);
	if (slot != NULL)
		state->mas_proj = ExecBuildUpdateProjection(action->targetList, true, action->updateColnos,
													slot->tts_tupleDescriptor,
													node->ps.ps_ExprContext, slot, &node->ps);
	if (action->commandType == CMD_DELETE && result->ri_FdwRoutine == NULL)
		CheckCmdReplicaIdentity(result->ri_RelationDesc, CMD_DELETE);
	node->mt_merge_subcommands |= subcommands[action->commandType];
	*list = lappend(*list, state);
	return state;
}

/* The executor may have pruned some of the plan's result relations. */
static const MergeTarget *
find_target(const MergePlan *plan, const ResultRelInfo *result)
{
	ListCell   *cell;

	foreach(cell, plan->targets)
	{
		if (((MergeTarget *) lfirst(cell))->rtindex == result->ri_RangeTableIndex)
			return lfirst(cell);
	}
	elog(ERROR, "could not find MERGE target %u", result->ri_RangeTableIndex);
}

/* Prepares one result relation.  Returns NULL unless it is a lake table. */
static MergeRows *
init_result(const MergeState *merge, ResultRelInfo *result, DestReceiver *dest)
{
	ModifyTableState *node = merge->node;
	const MergeTarget *target = find_target(merge->plan, result);
	ExprState  *has_source = ExecInitQual(make_ands_implicit((Expr *) target->has_source),
										  &node->ps);
	List	   *actions = NIL;
	ListCell   *cell;

	ExecInitMergeTupleSlots(node, result);
	compat_begin_merge_result(result, node->ps.state, has_source);
	foreach(cell, target->actions)
		actions = lappend(actions, init_action(node, result, lfirst(cell)));
	result->ri_returningList = target->returning;
	if (target->returning != NIL)
		result->ri_projectReturning =
			ExecBuildProjectionInfo(target->returning, node->ps.ps_ExprContext,
									node->ps.ps_ResultTupleSlot, &node->ps,
									RelationGetDescr(result->ri_RelationDesc));
	return result->ri_FdwRoutine == NULL ? NULL :
		merge_rows_begin(node, result, actions, has_source, dest);
}

/*
 * Makes the query return rows.  This has to wait until the node is a MERGE, because
 * merge_action() requires that.  Tuple routing takes the list from the plan, and
 * assumes that it belongs to the first result relation that has not been pruned.
 */
static void
init_returning(const MergeState *merge, QueryDesc *query)
{
	PlanState  *state = &merge->node->ps;
	ModifyTable *plan = (ModifyTable *) state->plan;

	plan->plan.targetlist = find_target(merge->plan, merge->node->resultRelInfo)->returning;
	if (plan->plan.targetlist == NIL)
		return;
	for (int i = 0; i < list_length(plan->resultRelations); i++)
		plan->returningLists = lappend(plan->returningLists, plan->plan.targetlist);
	ExecInitResultTupleSlotTL(state, &TTSOpsVirtual);
	query->tupDesc = ExecGetResultType(state);
	query->plannedstmt->hasReturning = true;
}

static void
init_insertion(ModifyTableState *node)
{
	Relation	rel = node->rootResultRelInfo->ri_RelationDesc;

	if (rel->rd_rel->relkind != RELKIND_PARTITIONED_TABLE)
		lakeBeginForeignInsert(node, node->rootResultRelInfo);
	else
	{
		/* ExecEndModifyTable() releases both. */
		node->mt_root_tuple_slot = table_slot_create(rel, NULL);
		node->mt_partition_tuple_routing = ExecSetupPartitionTupleRouting(node->ps.state, rel);
	}
}

/* Turns the ModifyTable node of a started query into that of a MERGE. */
static void
begin_merge(MergeState *merge, QueryDesc *query)
{
	MemoryContext caller = MemoryContextSwitchTo(query->estate->es_query_cxt);
	ModifyTableState *node = castNode(ModifyTableState, query->planstate);
	ModifyTable *plan = (ModifyTable *) node->ps.plan;
	const ResultRelInfo *root = node->rootResultRelInfo;

	merge->node = node;
	node->operation = CMD_MERGE;
	node->mt_transition_capture =
		MakeTransitionCaptureState(root->ri_TrigDesc, RelationGetRelid(root->ri_RelationDesc),
								   CMD_MERGE);
	ExecAssignExprContext(query->estate, &node->ps);
	init_returning(merge, query);
	/* Tuple routing makes the same assumption about check options. */
	if (plan->withCheckOptionLists != NIL)
		linitial(plan->withCheckOptionLists) = node->resultRelInfo->ri_WithCheckOptions;
	merge->lake_rows = palloc_array(MergeRows *, node->mt_nrels);
	for (int i = 0; i < node->mt_nrels; i++)
		merge->lake_rows[i] = init_result(merge, &node->resultRelInfo[i], query->dest);
	if ((node->mt_merge_subcommands & MERGE_INSERT) != 0)
		init_insertion(node);
	plan_filter_install(outerPlanState(node), start_join, divert_lake_row, merge);
	MemoryContextSwitchTo(caller);
}

MergeCounts
merge_execute(const MergePlan *plan, const char *source, ParamListInfo params, DestReceiver *dest)
{
	QueryDesc  *query = CreateQueryDesc(plan->statement, source, GetActiveSnapshot(),
										InvalidSnapshot, dest, params, NULL, 0);
	MergeState	merge = {plan};

	ExecutorStart(query, 0);
	begin_merge(&merge, query);
	compat_executor_run(query);
	count_changes(&merge);
	ExecutorFinish(query);
	for (int i = 0; i < merge.node->mt_nrels; i++)
	{
		if (merge.lake_rows[i] != NULL)
			merge_rows_end(merge.lake_rows[i]);
	}

	/* auto_explain can print the actions' subplans only as those of a MERGE. */
	((ModifyTable *) merge.node->ps.plan)->operation = CMD_MERGE;
	ExecutorEnd(query);
	FreeQueryDesc(query);
	return merge.counts;
}
