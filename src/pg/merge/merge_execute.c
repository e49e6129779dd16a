/*
 * Executing a MERGE whose target is a lake table.
 *
 * The server's code for MERGE requires a table access method.  So the executor
 * starts and ends the plan as usual, but the loop of its ModifyTable node is
 * replaced with one that passes each row to the FDW callback for its action.
 */
#include "postgres.h"

#include "access/tableam.h"
#include "commands/trigger.h"
#include "executor/nodeModifyTable.h"
#include "nodes/makefuncs.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "pg/executor/modify/modify.h"
#include "pg/merge/merge_execute.h"
#include "pg/merge/merge_prune.h"
#include "pg/util/compat.h"

/* A WHEN clause */
typedef struct ActionState
{
	MergeMatchKind kind;
	CmdType		command;
	ExprState  *condition;
	ProjectionInfo *projection; /* computes the new row */
	ResultRelInfo *result;		/* each action writes its own set of columns */
} ActionState;

typedef struct MergeState
{
	const MergePlan *plan;
	ModifyTableState *node;
	EState	   *estate;
	ExprContext *econtext;
	ExprState  *has_source;
	List	   *actions;		/* ActionStates */
	Bitmapset  *commands;		/* their CmdTypes */
	TupleTableSlot *join_slot;
	TupleTableSlot *old_slot;	/* all null if there is no target row */
	HeapTupleData old_tuple;
	MergeCounts counts;
} MergeState;

/* ---- actions ---- */

static void
compute_generated(MergeState *merge, const ActionState *action, TupleTableSlot *slot)
{
	Relation	rel = action->result->ri_RelationDesc;

	slot->tts_tableOid = RelationGetRelid(rel);
	if (rel->rd_att->constr != NULL && rel->rd_att->constr->has_generated_stored)
		ExecComputeStoredGenerated(action->result, merge->estate, slot, action->command);
}

static void
insert_row(MergeState *merge, const ActionState *action)
{
	ResultRelInfo *result = action->result;
	TupleTableSlot *slot = ExecProject(action->projection);

	ExecMaterializeSlot(slot);
	if (result->ri_TrigDesc != NULL && result->ri_TrigDesc->trig_insert_before_row &&
		!ExecBRInsertTriggers(merge->estate, result, slot))
		return;
	compute_generated(merge, action, slot);
	lakeExecForeignInsert(merge->estate, result, slot, merge->join_slot);
	ExecARInsertTriggers(merge->estate, result, slot, NIL, NULL);
	merge->counts.inserted++;
}

static void
check_cardinality(const MergeState *merge, const ActionState *action)
{
	if (modify_has_changed_row(action->result, merge->join_slot))
		ereport(ERROR,
				errcode(ERRCODE_CARDINALITY_VIOLATION),
				errmsg("MERGE command cannot affect row a second time"),
				errhint("Ensure that not more than one source row matches any one target row."));
}

static void
update_row(MergeState *merge, const ActionState *action)
{
	ResultRelInfo *result = action->result;
	TupleTableSlot *slot = ExecProject(action->projection);

	ExecMaterializeSlot(slot);
	check_cardinality(merge, action);
	if (result->ri_TrigDesc != NULL && result->ri_TrigDesc->trig_update_before_row &&
		!compat_before_update_triggers(merge->node, result, &merge->old_tuple, slot))
		return;
	compute_generated(merge, action, slot);
	lakeExecForeignUpdate(merge->estate, result, slot, merge->join_slot);
	ExecARUpdateTriggers(merge->estate, result, NULL, NULL, NULL, &merge->old_tuple, slot,
						 NIL, NULL, false);
	merge->counts.updated++;
}

static void
delete_row(MergeState *merge, const ActionState *action)
{
	ResultRelInfo *result = action->result;

	check_cardinality(merge, action);
	if (result->ri_TrigDesc != NULL && result->ri_TrigDesc->trig_delete_before_row &&
		!compat_before_delete_triggers(merge->node, result, &merge->old_tuple))
		return;
	lakeExecForeignDelete(merge->estate, result, merge->old_slot, merge->join_slot);
	ExecARDeleteTriggers(merge->estate, result, NULL, &merge->old_tuple, NULL, false);
	merge->counts.deleted++;
}

/* ---- the loop ---- */

/* Extracts the target row from the row of the join, and classifies the latter. */
static MergeMatchKind
load_row(MergeState *merge)
{
	const ResultRelInfo *result = merge->node->resultRelInfo;
	HeapTuple	tuple = &merge->old_tuple;
	bool		is_null;
	Datum		row = ExecGetJunkAttribute(merge->join_slot, result->ri_RowIdAttNo, &is_null);
	MemoryContext caller;

	merge->econtext->ecxt_outertuple = merge->join_slot;
	merge->econtext->ecxt_scantuple = merge->old_slot;
	if (is_null)
	{
		ExecStoreAllNullTuple(merge->old_slot);
		return MERGE_WHEN_NOT_MATCHED_BY_TARGET;
	}
	caller = MemoryContextSwitchTo(merge->econtext->ecxt_per_tuple_memory);
	tuple->t_data = DatumGetHeapTupleHeader(row);
	MemoryContextSwitchTo(caller);
	tuple->t_len = HeapTupleHeaderGetDatumLength(tuple->t_data);
	tuple->t_tableOid = RelationGetRelid(result->ri_RelationDesc);
	ItemPointerSetInvalid(&tuple->t_self);
	ExecStoreHeapTuple(tuple, merge->old_slot, false);
	return ExecQual(merge->has_source, merge->econtext) ?
		MERGE_WHEN_MATCHED : MERGE_WHEN_NOT_MATCHED_BY_SOURCE;
}

/* Performs the first action that applies to the row of the join, if any. */
static void
merge_row(MergeState *merge)
{
	MergeMatchKind kind = load_row(merge);
	ListCell   *cell;

	foreach(cell, merge->actions)
	{
		const ActionState *action = lfirst(cell);

		if (action->kind != kind || !ExecQual(action->condition, merge->econtext))
			continue;
		if (action->command == CMD_INSERT)
			insert_row(merge, action);
		else if (action->command == CMD_UPDATE)
			update_row(merge, action);
		else if (action->command == CMD_DELETE)
			delete_row(merge, action);
		return;
	}
}

/* Replacement for ExecModifyTable(). */
static TupleTableSlot *
merge_rows(PlanState *node)
{
	ResultRelInfo *result = castNode(ModifyTableState, node)->resultRelInfo;
	MergeState *merge = *modify_merge_state(result);
	EState	   *estate = node->state;

	if (bms_is_member(CMD_INSERT, merge->commands))
		ExecBSInsertTriggers(estate, result);
	if (bms_is_member(CMD_UPDATE, merge->commands))
		ExecBSUpdateTriggers(estate, result);
	if (bms_is_member(CMD_DELETE, merge->commands))
		ExecBSDeleteTriggers(estate, result);
	merge_prune_target(merge->node, merge->plan->keys);
	for (;;)
	{
		ResetPerTupleExprContext(estate);
		ResetExprContext(merge->econtext);
		merge->join_slot = ExecProcNode(outerPlanState(node));
		if (TupIsNull(merge->join_slot))
			break;
		merge_row(merge);
	}
	if (bms_is_member(CMD_DELETE, merge->commands))
		ExecASDeleteTriggers(estate, result, NULL);
	if (bms_is_member(CMD_UPDATE, merge->commands))
		ExecASUpdateTriggers(estate, result, NULL);
	if (bms_is_member(CMD_INSERT, merge->commands))
		ExecASInsertTriggers(estate, result, NULL);
	estate->es_processed = merge->counts.inserted + merge->counts.updated + merge->counts.deleted;
	return NULL;
}

/* ---- startup and shutdown ---- */

static void
add_action(MergeState *merge, const MergeAction *plan)
{
	const ResultRelInfo *target = merge->node->resultRelInfo;
	Relation	rel = target->ri_RelationDesc;
	ActionState *action = palloc0(sizeof *action);

	action->kind = COMPAT_MATCH_KIND(plan);
	action->command = plan->commandType;
	action->condition = ExecInitQual(make_ands_implicit((Expr *) plan->qual), &merge->node->ps);
	if (action->command == CMD_INSERT || action->command == CMD_UPDATE)
		action->projection =
			ExecBuildUpdateProjection(plan->targetList, true, plan->updateColnos,
									  RelationGetDescr(rel), merge->econtext,
									  table_slot_create(rel, &merge->estate->es_tupleTable),
									  &merge->node->ps);
	action->result = makeNode(ResultRelInfo);
	InitResultRelInfo(action->result, rel, target->ri_RangeTableIndex, NULL, 0);
	action->result->ri_oldTupleSlot = merge->old_slot;
	if (action->command != CMD_NOTHING)
		modify_begin_merge_action(merge->node, action->result, plan);
	merge->actions = lappend(merge->actions, action);
	merge->commands = bms_add_member(merge->commands, action->command);
}

/* Takes over the ModifyTable node of a started query. */
static MergeState *
begin_merge(const MergePlan *plan, QueryDesc *query)
{
	MemoryContext caller = MemoryContextSwitchTo(query->estate->es_query_cxt);
	ModifyTableState *node = castNode(ModifyTableState, query->planstate);
	MergeState *merge = palloc0(sizeof *merge);
	ListCell   *cell;

	merge->plan = plan;
	merge->node = node;
	merge->estate = query->estate;
	ExecAssignExprContext(merge->estate, &node->ps);
	merge->econtext = node->ps.ps_ExprContext;
	merge->old_slot = ExecInitExtraTupleSlot(merge->estate,
											 RelationGetDescr(node->resultRelInfo->ri_RelationDesc),
											 &TTSOpsHeapTuple);
	merge->has_source = ExecInitQual(make_ands_implicit((Expr *) plan->has_source), &node->ps);
	foreach(cell, plan->actions)
		add_action(merge, lfirst(cell));
	*modify_merge_state(node->resultRelInfo) = merge;
	ExecSetExecProcNode(&node->ps, merge_rows);
	MemoryContextSwitchTo(caller);
	return merge;
}

MergeCounts
merge_execute(const MergePlan *plan, const char *source, ParamListInfo params)
{
	QueryDesc  *query = CreateQueryDesc(plan->statement, source, GetActiveSnapshot(),
										InvalidSnapshot, None_Receiver, params, NULL, 0);
	MergeState *merge;
	MergeCounts counts;
	ListCell   *cell;

	ExecutorStart(query, 0);
	merge = begin_merge(plan, query);
	compat_executor_run(query);
	ExecutorFinish(query);
	counts = merge->counts;
	foreach(cell, merge->actions)
		lakeEndForeignModify(merge->estate, ((ActionState *) lfirst(cell))->result);
	ExecutorEnd(query);
	FreeQueryDesc(query);
	return counts;
}
