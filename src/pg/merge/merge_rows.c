/*
 * Updating and deleting lake rows for MERGE.
 *
 * This is the counterpart of ExecMergeMatched(), which needs a table access method.
 * It passes each row to the FDW callback for its action.
 */
#include "postgres.h"

#include "commands/trigger.h"
#include "executor/nodeModifyTable.h"
#include "utils/rel.h"

#include "pg/executor/modify/modify.h"
#include "pg/merge/merge_rows.h"
#include "pg/util/compat.h"

/* A WHEN clause that has a target row */
typedef struct RowAction
{
	MergeActionState *state;
	CmdType		command;
	ResultRelInfo *result;		/* each action writes its own set of columns */
} RowAction;

struct MergeRows
{
	ModifyTableState *node;
	EState	   *estate;
	ResultRelInfo *result;
	Tuplestorestate *returned;
	bool		has_actions;	/* set once the table is open */
	List	   *actions;		/* RowActions */
	AttrNumber	row_attribute;	/* the whole-row column of the join */
	TupleTableSlot *join_slot;
	TupleTableSlot *old_slot;
	HeapTupleData old_tuple;
};

/* ---- startup ---- */

static RowAction *
begin_action(const MergeRows *rows, MergeActionState *state)
{
	ResultRelInfo *target = rows->result;
	RowAction  *action = palloc(sizeof *action);

	action->state = state;
	action->command = state->mas_action->commandType;
	action->result = makeNode(ResultRelInfo);
	InitResultRelInfo(action->result, target->ri_RelationDesc, target->ri_RangeTableIndex,
					  target->ri_RootResultRelInfo, 0);
	action->result->ri_oldTupleSlot = rows->old_slot;
	action->result->ri_WithCheckOptions = target->ri_WithCheckOptions;
	action->result->ri_WithCheckOptionExprs = target->ri_WithCheckOptionExprs;
	if (action->command != CMD_NOTHING)
		modify_begin_merge_action(target, action->result, state->mas_action);
	return action;
}

static void
begin_actions(MergeRows *rows)
{
	MemoryContext caller = MemoryContextSwitchTo(rows->estate->es_query_cxt);
	ListCell   *cell;

	foreach(cell, compat_target_row_actions(rows->result))
		rows->actions = lappend(rows->actions, begin_action(rows, lfirst(cell)));
	rows->has_actions = true;
	MemoryContextSwitchTo(caller);
}

MergeRows *
merge_rows_begin(ModifyTableState *node, ResultRelInfo *result, Tuplestorestate *returned)
{
	MergeRows  *rows = palloc0(sizeof *rows);

	rows->node = node;
	rows->estate = node->ps.state;
	rows->result = result;
	rows->returned = returned;
	rows->old_slot = ExecInitExtraTupleSlot(rows->estate, RelationGetDescr(result->ri_RelationDesc),
											&TTSOpsHeapTuple);

	/* Without a row identity, the server takes every row to be unmatched. */
	rows->row_attribute = result->ri_RowIdAttNo;
	result->ri_RowIdAttNo = InvalidAttrNumber;
	/* A partition is not open if its scan has been pruned or postponed. */
	if (result->ri_FdwState != NULL)
		begin_actions(rows);
	return rows;
}

/* ---- actions ---- */

/* Makes the checks that precede an UPDATE or DELETE of the row. */
static void
check_old_row(const MergeRows *rows, const RowAction *action)
{
	ExecWithCheckOptions(action->command == CMD_UPDATE ?
						 WCO_RLS_MERGE_UPDATE_CHECK : WCO_RLS_MERGE_DELETE_CHECK,
						 action->result, rows->old_slot, rows->estate);
	if (modify_has_changed_row(action->result, rows->join_slot))
		ereport(ERROR,
				errcode(ERRCODE_CARDINALITY_VIOLATION),
				errmsg("MERGE command cannot affect row a second time"),
				errhint("Ensure that not more than one source row matches any one target row."));
}

/* Counts and returns a changed row.  new_slot is NULL if it was deleted. */
static void
report_row(MergeRows *rows, const RowAction *action, TupleTableSlot *new_slot)
{
	if (new_slot != NULL)
		rows->node->mt_merge_updated += 1;
	else
		rows->node->mt_merge_deleted += 1;
	if (rows->node->canSetTag)
		rows->estate->es_processed++;
	if (rows->returned != NULL)
		tuplestore_puttupleslot(rows->returned,
								compat_merge_returning(rows->node, rows->result, action->state,
													   rows->old_slot, new_slot, rows->join_slot));
}

static void
update_row(MergeRows *rows, const RowAction *action)
{
	ResultRelInfo *result = action->result;
	Relation	rel = result->ri_RelationDesc;
	TupleTableSlot *slot = ExecProject(action->state->mas_proj);

	/* The values outlive this call, so only a trigger needs a tuple. */
	if (result->ri_TrigDesc != NULL)
		ExecMaterializeSlot(slot);
	check_old_row(rows, action);
	if (result->ri_TrigDesc != NULL && result->ri_TrigDesc->trig_update_before_row &&
		!compat_before_update_triggers(rows->node, result, &rows->old_tuple, slot))
		return;
	slot->tts_tableOid = RelationGetRelid(rel);
	if (rel->rd_att->constr != NULL && rel->rd_att->constr->has_generated_stored)
		ExecComputeStoredGenerated(result, rows->estate, slot, CMD_UPDATE);
	lakeExecForeignUpdate(rows->estate, result, slot, rows->join_slot);
	ExecARUpdateTriggers(rows->estate, result, NULL, NULL, NULL, &rows->old_tuple, slot,
						 NIL, rows->node->mt_transition_capture, false);
	ExecWithCheckOptions(WCO_VIEW_CHECK, result, slot, rows->estate);
	report_row(rows, action, slot);
}

static void
delete_row(MergeRows *rows, const RowAction *action)
{
	ResultRelInfo *result = action->result;

	check_old_row(rows, action);
	if (result->ri_TrigDesc != NULL && result->ri_TrigDesc->trig_delete_before_row &&
		!compat_before_delete_triggers(rows->node, result, &rows->old_tuple))
		return;
	lakeExecForeignDelete(rows->estate, result, rows->old_slot, rows->join_slot);
	ExecARDeleteTriggers(rows->estate, result, NULL, &rows->old_tuple,
						 rows->node->mt_transition_capture, false);
	report_row(rows, action, NULL);
}

/* Extracts the target row from the row of the join.  Returns false if it has none. */
static bool
load_row(MergeRows *rows, ExprContext *econtext)
{
	HeapTuple	tuple = &rows->old_tuple;
	bool		is_null;
	Datum		row = ExecGetJunkAttribute(rows->join_slot, rows->row_attribute, &is_null);
	MemoryContext caller;

	if (is_null)
		return false;
	caller = MemoryContextSwitchTo(econtext->ecxt_per_tuple_memory);
	tuple->t_data = DatumGetHeapTupleHeader(row);
	MemoryContextSwitchTo(caller);
	tuple->t_len = HeapTupleHeaderGetDatumLength(tuple->t_data);
	tuple->t_tableOid = RelationGetRelid(rows->result->ri_RelationDesc);
	ItemPointerSetInvalid(&tuple->t_self);
	econtext->ecxt_scantuple = ExecStoreHeapTuple(tuple, rows->old_slot, false);
	econtext->ecxt_innertuple = rows->join_slot;
	return true;
}

bool
merge_rows_apply(MergeRows *rows, TupleTableSlot *join_slot)
{
	ExprContext *econtext = rows->node->ps.ps_ExprContext;
	MergeMatchKind kind;

	ResetPerTupleExprContext(rows->estate);
	ResetExprContext(econtext);
	rows->join_slot = join_slot;
	if (!load_row(rows, econtext))
		return false;
	if (!rows->has_actions)
		begin_actions(rows);
	kind = ExecQual(compat_merge_has_source(rows->result), econtext) ?
		MERGE_WHEN_MATCHED : MERGE_WHEN_NOT_MATCHED_BY_SOURCE;
	foreach_ptr(const RowAction, action, rows->actions)
	{
		if (COMPAT_MATCH_KIND(action->state->mas_action) != kind ||
			!ExecQual(action->state->mas_whenqual, econtext))
			continue;
		if (action->command == CMD_UPDATE)
			update_row(rows, action);
		else if (action->command == CMD_DELETE)
			delete_row(rows, action);
		break;
	}
	return true;
}

void
merge_rows_end(MergeRows *rows)
{
	ListCell   *cell;

	foreach(cell, rows->actions)
		lakeEndForeignModify(rows->estate, ((RowAction *) lfirst(cell))->result);
}
