/*
 * Running the checks for cold rows that write_check.c has added to a statement.
 */
#include "postgres.h"

#include "executor/executor.h"
#include "executor/instrument.h"
#include "nodes/nodeFuncs.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/portal.h"
#include "utils/snapmgr.h"

#include "pg/mirror/transparency.h"
#include "pg/mirror/transparent/run_checks.h"
#include "pg/mirror/transparent/tier_union.h"
#include "pg/testing/injection_point.h"
#include "pg/util/compat.h"
#include "pg/util/internal_query.h"
#include "pg/util/runtime_pg.h"

StaticAssertDecl(sizeof CHECK_PREFIX > NAMEDATALEN, "a column could have the name of a check");

/*
 * Raises 55000 for a cold row that a check has found.  is_partial says that the check has left out
 * some conditions.
 */
[[noreturn]] static void
reject_cold_row(Oid source, bool is_partial)
{
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot change or lock a cold row of table \"%s\"", get_rel_name(source)),
			is_partial ?
			errdetail("A cold row satisfies those conditions of the statement that can be evaluated in advance.  Volatile and correlated ones cannot.") :
			0,
			transparency_change_hint(transparent_mirror(source)));
}

/*
 * Raises 0A000 if the named cursor has no locking clause.  A cursor with one has passed a check of
 * its own.
 */
static void
check_cursor(const char *name)
{
	Portal		portal = GetPortalByName(name);

	if (portal != NULL && portal->queryDesc != NULL &&
		portal->queryDesc->plannedstmt->rowMarks == NIL)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("WHERE CURRENT OF on a transparent table requires a cursor with FOR UPDATE"),
				errdetail("Cursor \"%s\" could be positioned on a cold row.", name));
}

/* Makes the unused column of a check null, so that its subplan does not run a second time. */
static void
mark_as_run(EState *estate, const PlanState *subplan)
{
	for (int i = 0; i < list_length(estate->es_plannedstmt->paramExecTypes); i++)
	{
		ParamExecData *result = &estate->es_param_exec_vals[i];

		if (result->execPlan != NULL && ((SubPlanState *) result->execPlan)->planstate == subplan)
			*result = (ParamExecData) {.isnull = true};
	}
}

/* Returns the name of a subplan if it is a check, or else NULL.  plan may be NULL. */
static const char *
check_name(const Plan *plan)
{
	const char *name;

	if (plan == NULL || plan->targetlist == NIL)
		return NULL;
	name = linitial_node(TargetEntry, plan->targetlist)->resname;
	return name != NULL && strncmp(name, CHECK_PREFIX, strlen(CHECK_PREFIX)) == 0 ? name : NULL;
}

/* Plans the search of a table for a hot row.  The parameters are the key in the row of a check. */
static PlannedStmt *
plan_hot_row(Oid source, TupleDesc row)
{
	List	   *key = NIL;

	for (int i = 1; i < row->natts; i++)
	{
		Param	   *value = makeNode(Param);

		value->paramkind = PARAM_EXTERN;
		value->paramid = i;
		value->paramtype = TupleDescAttr(row, i)->atttypid;
		value->paramtypmod = TupleDescAttr(row, i)->atttypmod;
		value->paramcollid = TupleDescAttr(row, i)->attcollation;
		value->location = -1;
		key = lappend(key, value);
	}
	return internal_plan(tier_select_hot_row(transparent_mirror(source), key, NIL));
}

/* Runs a plan from plan_hot_row() for a row of a check, and returns true if it finds the key. */
static bool
is_hot(PlannedStmt *plan, TupleTableSlot *row, Snapshot snapshot)
{
	ParamListInfo key = makeParamList(row->tts_tupleDescriptor->natts - 1);
	QueryDesc  *search;
	bool		is_found;

	slot_getallattrs(row);
	for (int i = 1; i <= key->numParams; i++)
	{
		key->params[i - 1] = (ParamExternData)
		{
			.value = row->tts_values[i],
				.isnull = row->tts_isnull[i],
				.ptype = TupleDescAttr(row->tts_tupleDescriptor, i)->atttypid
		};
	}
	PushActiveSnapshot(snapshot);
	search = CreateQueryDesc(plan, INTERNAL_QUERY_TEXT, GetActiveSnapshot(), InvalidSnapshot,
							 None_Receiver, key, NULL, 0);
	ExecutorStart(search, EXEC_FLAG_SKIP_TRIGGERS);
	compat_executor_run(search);
	is_found = search->estate->es_processed > 0;
	ExecutorFinish(search);
	ExecutorEnd(search);
	FreeQueryDesc(search);
	PopActiveSnapshot();
	pfree(key);
	return is_found;
}

/* Returns the first row of a check, passing over those whose keys belong to hot rows. */
static TupleTableSlot *
first_result(PlanState *subplan)
{
	TupleTableSlot *row = ExecProcNode(subplan);
	PlannedStmt *search;
	bool		is_null;

	if (TupIsNull(row) || row->tts_tupleDescriptor->natts == 1)
		return row;
	search = plan_hot_row(DatumGetObjectId(slot_getattr(row, 1, &is_null)),
						  row->tts_tupleDescriptor);
	while (!TupIsNull(row) && is_hot(search, row, subplan->state->es_snapshot))
		row = ExecProcNode(subplan);
	return row;
}

/* Runs the check with this name, and raises an error if it finds a cold row or an unsafe cursor. */
static void
run_check(PlanState *subplan, const char *name)
{
	MemoryContext caller = MemoryContextSwitchTo(subplan->state->es_query_cxt);
	TupleTableSlot *row = first_result(subplan);
	bool		is_null = true;
	Datum		value = TupIsNull(row) ? 0 : slot_getattr(row, 1, &is_null);

	if (!is_null && strcmp(name, CURSOR_CHECK) == 0)
		check_cursor(TextDatumGetCString(value));
	else if (!is_null)
		reject_cold_row(DatumGetObjectId(value), strcmp(name, PARTIAL_CHECK) == 0);
	MemoryContextSwitchTo(caller);
	injection_point("cold-rows-checked");
}

void
write_checks_prepare(QueryDesc *query)
{
	foreach_ptr(const Plan, subplan, query->plannedstmt->subplans)
	{
		if (strings_equal(check_name(subplan), RESERVE_CHECK))
			query->instrument_options |= INSTRUMENT_ROWS;
	}
}

void
write_checks_run(QueryDesc *query)
{
	foreach_ptr(PlanState, subplan, query->estate->es_subplanstates)
	{
		const char *name = subplan == NULL ? NULL : check_name(subplan->plan);

		if (name == NULL)
			continue;
		mark_as_run(query->estate, subplan);
		if (strcmp(name, RESERVE_CHECK) != 0)
			run_check(subplan, name);
	}
}

/* Returns the number of rows that an instrumented node has returned so far, in all loops. */
static double
rows_returned(const PlanState *node)
{
	return node->instrument->ntuples + node->instrument->tuplecount;
}

/* Plan walker: returns true if a LockRows node has passed over a row of its input. */
static bool
has_passed_row(PlanState *node, void *arg)
{
	if (IsA(node, LockRowsState) && rows_returned(outerPlanState(node)) > rows_returned(node))
		return true;
	return planstate_tree_walker(node, has_passed_row, NULL);
}

/*
 * Runs each RESERVE_CHECK if a row has been passed over.  Repeating that is harmless: a check that
 * has run is finished, and its Limit node returns nothing further.
 */
void
write_checks_repeat(QueryDesc *query)
{
	foreach_ptr(PlanState, subplan, query->estate->es_subplanstates)
	{
		if (subplan == NULL || !strings_equal(check_name(subplan->plan), RESERVE_CHECK) ||
			!ScanDirectionIsForward(query->estate->es_direction))
			continue;
		if (has_passed_row(query->planstate, NULL))
			run_check(subplan, RESERVE_CHECK);
	}
}
