/*
 * Checks of a row before it is written.
 *
 * The executor checks constraints and row-level security policies for heap
 * tables only.  A lake table has the policies of the parent that the statement
 * names.  The order of the checks is that of ExecInsert and ExecUpdateAct.
 */
#include "postgres.h"

#include "access/xact.h"
#include "executor/executor.h"
#include "utils/memutils.h"
#include "utils/rel.h"

#include "pg/executor/modify/row_check.h"
#include "pg/relation/trusted_constraint.h"
#include "pg/util/compat.h"

/* Has this transaction moved the row that MERGE has matched in a heap partition? */
static bool
has_moved_row(const ResultRelInfo *source)
{
	TupleTableSlot *slot = source->ri_oldTupleSlot;
	HeapTupleHeader row;

	if (TupIsNull(slot) || !TTS_IS_BUFFERTUPLE(slot))
		return false;
	row = ExecFetchSlotHeapTuple(slot, false, NULL)->t_data;
	return HeapTupleHeaderIndicatesMovedPartitions(row) &&
		TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetUpdateXid(row));
}

/*
 * Returns the MERGE_* flags of the commands that may have produced a row.  Before
 * PostgreSQL 17, MERGE does not tell its action.  Only a matched row can move, but
 * a concurrent change can also turn a match into an INSERT.
 */
static int
possible_commands(ModifyTableState *state, TupleTableSlot *plan_slot)
{
	CmdType		command = state->operation != CMD_MERGE ? state->operation :
		compat_current_merge_command(state);
	Oid			source;

	if (command != CMD_MERGE)
		return command == CMD_UPDATE ? MERGE_UPDATE : MERGE_INSERT;
	if (!AttributeNumberIsValid(state->mt_resultOidAttno) ||
		slot_attisnull(plan_slot, state->mt_resultOidAttno))
		return MERGE_INSERT;
	source = DatumGetObjectId(plan_slot->tts_values[state->mt_resultOidAttno - 1]);
	return has_moved_row(ExecLookupResultRelByOid(state, source, false, false)) ?
		MERGE_UPDATE : state->mt_merge_subcommands;
}

bool
row_may_have_moved(ModifyTableState *state, TupleTableSlot *plan_slot)
{
	return (possible_commands(state, plan_slot) & MERGE_UPDATE) != 0;
}

/*
 * A row can have no value for a column that another engine has dropped.  ExecConstraints() finds
 * the constraints in the relation's descriptor, so it gets a copy of both.
 */
ResultRelInfo *
row_check_target(EState *estate, ResultRelInfo *result, const LakeRelation *relation)
{
	MemoryContext caller = MemoryContextSwitchTo(estate->es_query_cxt);
	TupleDesc	desc = NULL;
	ResultRelInfo *target = result;

	for (int i = 0; i < relation->column_count; i++)
	{
		if (relation->columns[i].missing == NULL)
			continue;
		if (desc == NULL)
			desc = CreateTupleDescCopyConstr(RelationGetDescr(result->ri_RelationDesc));
		TupleDescAttr(desc, i)->attnotnull = false;
	}
	if (desc != NULL)
	{
		/* Have this cached in the original, which would free it. */
		if (result->ri_RelationDesc->rd_rel->relispartition)
			(void) trusted_partition_qual(relation->relid);
		target = palloc(sizeof *target);
		*target = *result;
		target->ri_RelationDesc = palloc(sizeof(RelationData));
		*target->ri_RelationDesc = *result->ri_RelationDesc;
		target->ri_RelationDesc->rd_att = desc;
	}
	MemoryContextSwitchTo(caller);
	return target;
}

/* A value that the statement or a trigger has supplied stays, and the row writer rejects it. */
void
row_discard_lost_defaults(ModifyTableState *state, ResultRelInfo *result,
						  const LakeRelation *relation, TupleTableSlot *slot)
{
	const Bitmapset *named;

	if (state->operation != CMD_INSERT ||
		(result->ri_TrigDesc != NULL && result->ri_TrigDesc->trig_insert_before_row))
		return;
	named = ExecGetInsertedCols(result, state->ps.state);
	slot_getallattrs(slot);
	for (int i = 0; i < relation->column_count; i++)
	{
		if (relation->columns[i].missing != NULL &&
			!bms_is_member(i + 1 - FirstLowInvalidHeapAttributeNumber, named))
			slot->tts_isnull[i] = true;
	}
}

void
row_check_insert(ModifyTableState *state, ResultRelInfo *result,
				 TupleTableSlot *slot, TupleTableSlot *plan_slot)
{
	EState	   *estate = state->ps.state;
	Relation	rel = result->ri_RelationDesc;
	const TriggerDesc *triggers = result->ri_TrigDesc;

	slot->tts_tableOid = RelationGetRelid(rel);
	if (result->ri_WithCheckOptions != NIL)
	{
		int			commands = possible_commands(state, plan_slot);

		/* UPDATE policies apply to a row that moves here. */
		if ((commands & MERGE_INSERT) != 0)
			ExecWithCheckOptions(WCO_RLS_INSERT_CHECK, result, slot, estate);
		if ((commands & MERGE_UPDATE) != 0)
			ExecWithCheckOptions(WCO_RLS_UPDATE_CHECK, result, slot, estate);
	}
	if (rel->rd_att->constr != NULL)
		ExecConstraints(result, slot, estate);
	/* A routed row fits its partition unless a trigger has changed it. */
	if (rel->rd_rel->relispartition &&
		(result->ri_RootResultRelInfo == NULL ||
		 (triggers != NULL && triggers->trig_insert_before_row)))
		ExecPartitionCheck(result, slot, estate, true);
}

void
row_check_update(EState *estate, ResultRelInfo *result, TupleTableSlot *slot)
{
	Relation	rel = result->ri_RelationDesc;

	slot->tts_tableOid = RelationGetRelid(rel);
	/* Through a parent, a heap table's row would move to another partition. */
	if (rel->rd_rel->relispartition &&
		!ExecPartitionCheck(result, slot, estate, result->ri_RootResultRelInfo == NULL))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot move a row out of lake partition \"%s\"",
					   RelationGetRelationName(rel)),
				errhint("Delete the row, and insert it with the new partition key."));
	if (result->ri_WithCheckOptions != NIL)
		ExecWithCheckOptions(WCO_RLS_UPDATE_CHECK, result, slot, estate);
	if (rel->rd_att->constr != NULL)
		ExecConstraints(result, slot, estate);
}
