/*
 * Checks of a row before it is written.
 *
 * The executor checks constraints and row-level security policies for heap
 * tables only.  A lake table has the policies of the parent that the statement
 * names.  The order of the checks is that of ExecInsert and ExecUpdateAct.
 */
#include "postgres.h"

#include "executor/executor.h"
#include "utils/rel.h"

#include "pg/executor/modify/row_check.h"

void
row_check_insert(const ModifyTableState *state, ResultRelInfo *result,
				 TupleTableSlot *slot)
{
	EState	   *estate = state->ps.state;
	Relation	rel = result->ri_RelationDesc;
	const TriggerDesc *triggers = result->ri_TrigDesc;

	slot->tts_tableOid = RelationGetRelid(rel);
	if (result->ri_WithCheckOptions != NIL)
	{
		/*
		 * UPDATE policies apply to a row that moves here from another
		 * partition.  MERGE does not tell which action produced the row.
		 */
		if (state->operation == CMD_INSERT ||
			(state->mt_merge_subcommands & MERGE_INSERT) != 0)
			ExecWithCheckOptions(WCO_RLS_INSERT_CHECK, result, slot, estate);
		if (state->operation == CMD_UPDATE ||
			(state->mt_merge_subcommands & MERGE_UPDATE) != 0)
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
	if (rel->rd_rel->relispartition)
		ExecPartitionCheck(result, slot, estate, true);
	if (result->ri_WithCheckOptions != NIL)
		ExecWithCheckOptions(WCO_RLS_UPDATE_CHECK, result, slot, estate);
	if (rel->rd_att->constr != NULL)
		ExecConstraints(result, slot, estate);
}
