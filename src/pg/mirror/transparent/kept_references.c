/*
 * Sparing a recalled row the check of a foreign key that an update does not change.
 *
 * The server checks such a key again if the same transaction has inserted the row, as a recall has.
 * That would fail for an old row that violates a NOT VALID key, or whose parent has yet to cascade
 * its change.  A deferred check would also keep the transaction from altering the table.  So the
 * executor's copy of the key's trigger gets a WHEN condition that excludes those updates.
 */
#include "postgres.h"

#include "catalog/pg_trigger.h"
#include "commands/trigger.h"
#include "executor/executor.h"
#include "utils/datum.h"
#include "utils/rel.h"

#include "pg/mirror/tiering/write_statement.h"
#include "pg/mirror/transparency.h"
#include "pg/mirror/transparent/kept_references.h"
#include "pg/util/compat.h"

/* Evaluates the condition.  The private data of the state is the ForeignKeyCacheInfo. */
static Datum
may_need_check(ExprState *state, ExprContext *context, bool *is_null)
{
	const ForeignKeyCacheInfo *key = state->evalfunc_private;
	TupleTableSlot *old = context->ecxt_innertuple;

	*is_null = false;
	for (int i = 0; i < key->nkeys; i++)
	{
		Form_pg_attribute column = TupleDescAttr(old->tts_tupleDescriptor, key->conkey[i] - 1);
		bool		was_null;
		bool		becomes_null;
		Datum		before = slot_getattr(old, key->conkey[i], &was_null);
		Datum		after = slot_getattr(context->ecxt_outertuple, key->conkey[i], &becomes_null);

		if (was_null || becomes_null ||
			!datum_image_eq(before, after, column->attbyval, column->attlen))
			return BoolGetDatum(true);
	}
	return BoolGetDatum(!write_statement_has_recalled(old));
}

/* Gives the condition to the trigger at a position, which checks a foreign key. */
static void
add_condition(ResultRelInfo *info, int position)
{
	Trigger    *trigger = &info->ri_TrigDesc->triggers[position];

	foreach_node(ForeignKeyCacheInfo, key, RelationGetFKeyList(info->ri_RelationDesc))
	{
		ExprState  *condition;

		if (key->conoid != trigger->tgconstraint)
			continue;
		condition = makeNode(ExprState);
		condition->flags = EEO_FLAG_IS_QUAL;
		condition->evalfunc = may_need_check;
		condition->evalfunc_private = copyObjectImpl(key);
		info->ri_TrigWhenExprs[position] = condition;

		/* The server reads this text only if it has no state for it. */
		trigger->tgqual = pstrdup("<>");
	}
}

static void
skip_in_table(ResultRelInfo *info)
{
	for (int i = 0; info->ri_TrigDesc != NULL && i < info->ri_TrigDesc->numtriggers; i++)
	{
		const Trigger *trigger = &info->ri_TrigDesc->triggers[i];

		if (TRIGGER_FOR_UPDATE(trigger->tgtype) && trigger->tgqual == NULL &&
			RI_FKey_trigger_type(trigger->tgfoid) == RI_TRIGGER_FK &&
			transparent_mirror_containing(RelationGetRelid(info->ri_RelationDesc)) != NULL)
			add_condition(info, i);
	}
}

void
kept_references_skip(EState *estate)
{
	MemoryContext caller;

	if (!write_statement_any_recalled())
		return;
	caller = MemoryContextSwitchTo(estate->es_query_cxt);
	foreach_ptr(ResultRelInfo, info, estate->es_opened_result_relations)
		skip_in_table(info);
	foreach_ptr(ResultRelInfo, info, estate->es_tuple_routing_result_relations)
		skip_in_table(info);
	MemoryContextSwitchTo(caller);
}
