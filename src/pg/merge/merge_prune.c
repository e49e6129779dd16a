/*
 * Restricting the scans of a MERGE's target to the keys of its source.
 */
#include "postgres.h"

#include "executor/executor.h"
#include "nodes/nodeFuncs.h"
#include "utils/lsyscache.h"

#include "pg/executor/modify/key_list.h"
#include "pg/merge/merge_keys.h"
#include "pg/merge/merge_prune.h"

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

void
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
