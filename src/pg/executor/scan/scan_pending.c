/*
 * Scans of tables that their own transaction has changed.
 *
 * After the planned files come those that the transaction has written, then its
 * rows in memory; rows that it has deleted are left out everywhere.  What earlier
 * commands did is seen, what the scan's own command does is not, however often
 * the scan begins anew.
 *
 * A scan for UPDATE or DELETE numbers its rows, files that were not changed
 * before among them, and says for conflicts what it looked for.
 */
#include "postgres.h"

#include "executor/executor.h"
#include "utils/rel.h"

#include "data/read/task_reader.h"
#include "pg/executor/scan/scan_pending.h"
#include "pg/executor/scan/scan_state.h"
#include "pg/pending/pending_files.h"
#include "pg/pending/pending_layout.h"
#include "pg/pending/pending_log.h"
#include "pg/pending/pending_rebase.h"
#include "pg/pending/pending_table.h"
#include "pg/pending/pending_view.h"
#include "pg/pending/statement.h"
#include "pg/pending/statement_target.h"
#include "pg/pushdown/plan_private.h"
#include "pg/relation/relation.h"

struct PendingScan
{
	PendingTable *table;
	const PendingView *view;	/* NULL: nothing to be seen */
	int			next_file;		/* of the view */
	bool		has_read_rows;
	RowNumber	first;			/* of the current unit's position 0 */
};

/* may a trigger change what the statement does with a row? */
static bool
has_before_trigger(const LakeScan *scan, CmdType command)
{
	const TriggerDesc *triggers =
		scan->node->ss.ss_currentRelation->trigdesc;

	if (triggers == NULL)
		return false;
	return command == CMD_UPDATE ? triggers->trig_update_before_row :
		triggers->trig_delete_before_row;
}

/* the filter is the predicate if that is all that decides on rows */
static void
note_read(LakeScan *scan, PendingTable *table)
{
	const ForeignScan *plan = (ForeignScan *) scan->node->ss.ps.plan;
	List	   *target = list_nth(plan->fdw_private, LAKE_PRIVATE_TARGET);
	CmdType		command = linitial_int(target);
	bool		decides = lsecond_int(target) && !scan->has_local &&
		scan->value_params == NULL && !has_before_trigger(scan, command);

	if (scan->has_noted_read)
		return;
	pending_add_read(table, command == CMD_UPDATE ? PENDING_UPDATE :
					 PENDING_DELETE, decides ? scan->predicate : NULL);
	pending_validate_read(table, scan->relation);
	scan->has_noted_read = true;
}

void
pending_scan_prepare(const LakeRelation *relation)
{
	PendingTable *table = pending_find(relation);

	if (table != NULL)
		pending_flush_rows(table);
}

void
pending_scan_check(const LakeScan *scan)
{
	const PendingView *view = scan->pending->view;

	if (view != NULL && view->is_rolled_back)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_CURSOR_STATE),
				 errmsg("cannot continue the scan of foreign table \"%s\"",
						scan->relation->name),
				 errdetail("The scan includes changes that have been rolled back.")));
}

void
pending_scan_bind(LakeScan *scan)
{
	LakeRelation *relation = scan->relation;
	PendingTable *table;
	const PendingView *view;
	CommandId	curcid;

	scan->pending = NULL;
	/* old versions do not show what is done to the branch */
	if (scan->explain_only || relation->branch == NULL)
		return;
	curcid = scan->node->ss.ps.state->es_snapshot->curcid;
	table = scan->wants_tid ?
		statement_target_log(scan->node->ss.ps.state, relation) :
		pending_find_visible(relation, curcid);
	if (table == NULL)
	{
		if (scan->wants_tid)
			elog(ERROR, "rows of foreign table \"%s\" are not being changed",
				 relation->name);
		return;
	}
	view = pending_view(table, curcid);
	if (view != NULL)
	{
		pending_check_table(table, relation->table, false);
		/* files that nobody else can open yet */
		relation->store->uncommitted = pending_store(table)->uncommitted;
		if (view->hides_base)
			scan->plan = NULL;
	}
	if (scan->wants_tid)
		note_read(scan, table);
	if (scan->wants_tid && scan->plan != NULL)
		pending_note_duplicates(table, scan->plan);
	if (view == NULL && !scan->wants_tid)
		return;
	scan->pending = palloc0(sizeof *scan->pending);
	scan->pending->table = table;
	scan->pending->view = view;
}

void
pending_scan_rewind(PendingScan *pending)
{
	pending->next_file = 0;
	pending->has_read_rows = false;
}

bool
pending_scan_next_split(LakeScan *scan, ScanSplit *unit)
{
	PendingScan *pending = scan->pending;
	const PendingView *view = pending->view;

	if (view == NULL)
		return false;
	if (pending->next_file < view->file_count)
	{
		unit->task = &view->files[pending->next_file++]->task;
		unit->from = 0;
		unit->to = PG_INT64_MAX;
		return true;
	}
	if (pending->has_read_rows || view->first_row >= view->row_end)
		return false;
	pending->has_read_rows = true;
	unit->task = NULL;
	unit->from = view->first_row;
	unit->to = view->row_end;
	return true;
}

void
pending_scan_begin_split(LakeScan *scan, ScanSplit *unit)
{
	PendingScan *pending = scan->pending;

	if (unit->task == NULL)
	{
		unit->deleted = pending->view->deleted_rows;
		pending->first = PENDING_FIRST_ROW;
		return;
	}
	if (pending->view != NULL)
		unit->deleted = pending_view_deletes(pending->view, unit->task->path);
	if (scan->wants_tid)
		pending->first = pending_register_task(pending->table, unit->task);
}

void
pending_scan_begin_rows(LakeScan *scan, const ScanSplit *unit)
{
	task_reader_begin_rows(scan->reader, pending_rows(scan->pending->table),
						   unit->from, unit->to);
}

void
pending_scan_set_tid(const LakeScan *scan, uint64 position,
					 TupleTableSlot *slot)
{
	row_number_to_tid(scan->pending->first + position, &slot->tts_tid);
}

/* ---- no parallel workers ---- */

static ExecutorStart_hook_type previous_executor_start = NULL;

/*
 * A plan may be older than the changes, and a function that a worker calls may
 * read any table: so no statement is parallel once there are some.  Gather runs
 * its plan by itself then.
 */
static void
executor_start(QueryDesc *query, int eflags)
{
	if (pending_scan_is_serial() && query->plannedstmt->parallelModeNeeded)
	{
		PlannedStmt *serial = palloc(sizeof *serial);

		/* the plan may be a cached one */
		*serial = *query->plannedstmt;
		serial->parallelModeNeeded = false;
		query->plannedstmt = serial;
	}
	if (previous_executor_start != NULL)
		previous_executor_start(query, eflags);
	else
		standard_ExecutorStart(query, eflags);
	/* A statement that starts before the first change sees no pending rows. */
	if (!dlist_is_empty(&pending_tables))
		statement_register(query->estate);
}

void
pending_scan_init(void)
{
	previous_executor_start = ExecutorStart_hook;
	ExecutorStart_hook = executor_start;
}
