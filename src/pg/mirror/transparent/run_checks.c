/*
 * Running the checks for cold rows that write_check.c has added to a statement.
 */
#include "postgres.h"

#include "access/tableam.h"
#include "executor/executor.h"
#include "nodes/nodeFuncs.h"
#include "utils/builtins.h"
#include "utils/portal.h"

#include "pg/executor/modify/statement_start.h"
#include "pg/mirror/tiering/row_recall.h"
#include "pg/mirror/transparency.h"
#include "pg/mirror/transparent/kept_references.h"
#include "pg/mirror/transparent/run_checks.h"
#include "pg/testing/injection_point.h"
#include "pg/util/compat.h"

StaticAssertDecl(sizeof CHECK_PREFIX > NAMEDATALEN, "a column could have the name of a check");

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

static bool
starts_with(const char *name, const char *kind)
{
	return strncmp(name, kind, strlen(kind)) == 0;
}

/* Must a check wait until the statement has its final snapshot, or is about to run? */
static bool
is_late(const char *name)
{
	return strstr(name, LATE_SUFFIX) != NULL || starts_with(name, CURSOR_CHECK);
}

/* The state of one pass over a statement's checks */
typedef struct CheckRun
{
	QueryDesc  *query;
	bool		is_late;
	int64		recalled;		/* by the last ROWS_CHECK and its reserve */
	bool		has_found_rows;
	bool		needs_reserve;	/* has that check run out of rows? */
} CheckRun;

/* Begins a recall for the table and the policy in a row of a check. */
static RowRecall *
begin_recall(const CheckRun *run, TupleTableSlot *row)
{
	WriteStatement *statement = write_statement_of(run->query);
	const Mirror *mirror = transparent_mirror(DatumGetObjectId(row->tts_values[CHECK_SOURCE]));
	RowRecall  *recall;

	if (statement == NULL || mirror == NULL)
		elog(ERROR, "statement cannot recall rows");
	recall = row_recall_begin(statement, mirror, run->query->snapshot,
							  DatumGetInt32(row->tts_values[CHECK_WAIT_POLICY]));
	if (run->is_late || !statement_can_restart(run->query))
		row_recall_keep_snapshot(recall);
	return recall;
}

/*
 * Recalls the cold rows that a check returns.  Returns false if the snapshot is outdated.
 *
 * With LIMIT, only the rows that this statement has inserted count.  It might pass over any other,
 * if that is locked or has changed, and then reach a cold row.
 */
static bool
recall_rows(CheckRun *run, PlanState *check)
{
	RowRecall  *recall = NULL;
	int64		wanted = PG_INT64_MAX;
	int64		seen = 0;
	TupleTableSlot *row;

	while (run->recalled < wanted && (recall == NULL || !row_recall_is_outdated(recall)))
	{
		row = ExecProcNode(check);
		if (TupIsNull(row))
			break;
		slot_getallattrs(row);
		seen++;
		if (recall == NULL)
			recall = begin_recall(run, row);
		if (row->tts_isnull[CHECK_WANTED])
		{
			row_recall_later(recall, row->tts_values[CHECK_ROW]);
			continue;
		}
		wanted = DatumGetInt64(row->tts_values[CHECK_WANTED]);
		if (wanted > 0)
			run->recalled += row_recall_now(recall, row->tts_values[CHECK_ROW]);
	}
	run->has_found_rows = seen > 0;
	run->needs_reserve = run->recalled < wanted && seen - SPARE_ROWS >= wanted;
	return recall == NULL || row_recall_end(recall);
}

/* Runs the check with this name.  Returns false if the snapshot is outdated. */
static bool
run_check(CheckRun *run, PlanState *check, const char *name)
{
	TupleTableSlot *row;
	bool		is_null = true;
	Datum		cursor = 0;

	if (starts_with(name, RESERVE_CHECK))
		return !run->needs_reserve || recall_rows(run, check);
	if (starts_with(name, ROWS_CHECK))
	{
		run->recalled = 0;
		return recall_rows(run, check);
	}
	row = ExecProcNode(check);
	if (!TupIsNull(row))
		cursor = slot_getattr(row, 1, &is_null);
	if (!is_null)
		check_cursor(TextDatumGetCString(cursor));
	return true;
}

/*
 * Plan walker: makes the bitmap scans that have yet to run look at the size of their tables again.
 * Older servers note it when the executor starts, and would skip the pages that a recall has added.
 */
static bool
see_new_pages(PlanState *node, void *arg)
{
	const BitmapHeapScanState *scan = (const BitmapHeapScanState *) node;

	if (node == NULL)
		return false;
	if (IsA(node, BitmapHeapScanState) && !scan->initialized && scan->ss.ss_currentScanDesc != NULL)
		table_rescan(scan->ss.ss_currentScanDesc, NULL);
	return planstate_tree_walker(node, see_new_pages, NULL);
}

/* Runs either the late checks or the others.  Returns false if the snapshot is outdated. */
static bool
run_checks(QueryDesc *query, bool late)
{
	CheckRun	run = {.query = query, .is_late = late};

	foreach_ptr(PlanState, subplan, query->estate->es_subplanstates)
	{
		const char *name = subplan == NULL ? NULL : check_name(subplan->plan);
		MemoryContext caller;
		bool		is_current;

		if (name == NULL || is_late(name) != late)
			continue;
		caller = MemoryContextSwitchTo(query->estate->es_query_cxt);
		is_current = run_check(&run, subplan, name);
		MemoryContextSwitchTo(caller);
		if (!is_current)
			return false;
		if (run.has_found_rows)
			(void) see_new_pages(query->planstate, NULL);
		injection_point("cold-rows-checked");
	}
	return true;
}

/* Marks all checks as run, so that one which evaluates part of the statement runs no other. */
static void
disarm_checks(QueryDesc *query)
{
	foreach_ptr(const PlanState, subplan, query->estate->es_subplanstates)
	{
		if (subplan != NULL && check_name(subplan->plan) != NULL)
			mark_as_run(query->estate, subplan);
	}
}

static bool
has_late_check_of_rows(const QueryDesc *query)
{
	foreach_ptr(const Plan, subplan, query->plannedstmt->subplans)
	{
		const char *name = check_name(subplan);

		if (name != NULL && strstr(name, LATE_SUFFIX) != NULL)
			return true;
	}
	return false;
}

/*
 * Keeps evictions away from a statement with a late check, which would learn of them too late.
 * Returns false if the statement needs a new snapshot, because one may have ended just now.
 */
static bool
exclude_evictions(const QueryDesc *query)
{
	WriteStatement *statement = write_statement_of(query);

	if (statement == NULL || statement->pinned != NIL || !has_late_check_of_rows(query) ||
		!statement_can_restart(query))
		return true;
	foreach_oid(target, statement->announced)
		write_statement_pin(statement, mirror_get(target));
	return !statement_is_outdated(query);
}

bool
write_checks_start(QueryDesc *query)
{
	disarm_checks(query);
	return exclude_evictions(query) && run_checks(query, false);
}

void
write_checks_finish(QueryDesc *query)
{
	if (!run_checks(query, true))
		row_recall_throw_outdated();
	kept_references_skip(query->estate);
}
