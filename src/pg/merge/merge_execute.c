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
 * filter diverts those to merge_rows_apply().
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
#include "executor/executor.h"
#include "executor/nodeModifyTable.h"
#include "foreign/fdwapi.h"
#include "nodes/execnodes.h"
#include "nodes/nodeFuncs.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/tuplestore.h"

#include "pg/executor/modify/key_list.h"
#include "pg/executor/modify/modify.h"
#include "pg/executor/modify/plan_filter.h"
#include "pg/merge/merge_execute.h"
#include "pg/merge/merge_keys.h"
#include "pg/merge/merge_plan.h"
#include "pg/util/compat.h"

/* ---- restricting the target's scan to the source's keys ---- */

/* Runs a key's initplan row by row, since its array could be of any size. */
static void
read_values(KeyList *list, const Param *array, EState *estate)
{
	const SubPlanState *initplan = estate->es_param_exec_vals[array->paramid].execPlan;
	MemoryContext caller = MemoryContextSwitchTo(estate->es_query_cxt);

	for (;;)
	{
		TupleTableSlot *slot = ExecProcNode(initplan->planstate);

		if (TupIsNull(slot))
			break;
		if (!slot_attisnull(slot, 1))
			key_list_add(list, slot->tts_values[0]);
	}
	MemoryContextSwitchTo(caller);
}

/* Restricts each scan by one key.  terms has a list of merge_keys_find() for each. */
static void
restrict_scans(const List *scans, const List *terms, int key, EState *estate)
{
	KeyList    *list = NULL;
	bool		is_read = false;

	for (int i = 0; i < list_length(scans); i++)
	{
		const List *keys = list_nth(terms, i);
		const TargetEntry *entry = list_nth(keys, key);
		const ScalarArrayOpExpr *term = castNode(ScalarArrayOpExpr, entry->expr);

		if (list == NULL)
			list = key_list_create(get_element_type(exprType(lsecond(term->args))), term->opno,
								   term->inputcollid, list_length(keys), list_length(scans));
		if (!key_list_applies(list, list_nth(scans, i), linitial(term->args)))
			continue;
		if (!is_read)
			read_values(list, lsecond_node(Param, term->args), estate);
		is_read = true;
		key_list_restrict(list, list_nth(scans, i), linitial(term->args));
	}
}

/*
 * Reads the source's values of the join keys, and sets the key filter of each
 * target's scan.  Must be called before the join returns its first row.
 */
static void
merge_prune_target(ModifyTableState *node)
{
	const ModifyTable *plan = (ModifyTable *) node->ps.plan;
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "lake merge keys",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	List	   *scans = NIL;
	List	   *terms = NIL;

	for (int i = 0; i < node->mt_nrels; i++)
	{
		const ResultRelInfo *result = &node->resultRelInfo[i];
		LakeScan   *scan = result->ri_FdwRoutine == NULL ? NULL :
			scan_find(outerPlanState(node), result->ri_RangeTableIndex);

		/* The scan is omitted if no row can match. */
		if (scan == NULL)
			continue;
		scans = lappend(scans, scan);
		terms = lappend(terms, merge_keys_find(list_nth(plan->mergeActionLists, i)));
	}
	for (int key = 0; scans != NIL && key < list_length(linitial(terms)); key++)
		restrict_scans(scans, terms, key, node->ps.state);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
}

/* ---- UPDATE and DELETE actions ---- */

/*
 * This is the counterpart of ExecMergeMatched(), which needs a table access method.
 * It passes each row to the FDW callback for its action.
 */

/* A WHEN clause that has a target row */
typedef struct RowAction
{
	MergeActionState *state;
	CmdType		command;
	ResultRelInfo *result;		/* each action writes its own set of columns */
} RowAction;

typedef struct MergeRows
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
} MergeRows;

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

/*
 * Takes over the matched rows of a result relation that is a lake table.  The rows of
 * RETURNING are appended to returned.  Allocates in the current memory context, which
 * must be the query's.
 */
static MergeRows *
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

/*
 * Performs the first action that applies to a row of the join, and counts it in the
 * node.  Returns false, doing nothing, if the row has no target row.  Raises 21000
 * if the target row would be changed twice.
 */
static bool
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

/* Completes the updated rows, after the last row of the join. */
static void
merge_rows_end(MergeRows *rows)
{
	ListCell   *cell;

	foreach(cell, rows->actions)
		lakeEndForeignModify(rows->estate, ((RowAction *) lfirst(cell))->result);
}

/* ---- the rows of the join ---- */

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
