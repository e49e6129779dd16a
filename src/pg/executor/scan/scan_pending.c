/*
 * Including the current transaction's pending changes in a scan.
 *
 * The scan reads the planned files, then the files that the transaction has
 * written, then its buffered rows, and skips rows that it has deleted in any
 * of them.  Changes of earlier commands are visible, but those of the scan's
 * own command are not, even after a rescan.
 *
 * A scan for UPDATE or DELETE also assigns each row a number, which serves as
 * its ctid, and records its predicate for conflict detection.
 */
#include "postgres.h"

#include "data/read/task_reader.h"
#include "pg/executor/scan/scan_pending.h"
#include "pg/pending/pending_files.h"
#include "pg/pending/pending_keys.h"
#include "pg/pending/pending_layout.h"
#include "pg/pending/pending_log.h"
#include "pg/pending/pending_rebase.h"
#include "pg/pending/pending_table.h"
#include "pg/pending/pending_view.h"
#include "pg/pending/statement_target.h"
#include "pg/pushdown/plan_private.h"
#include "pg/transaction/row_lock.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"

struct PendingScan
{
	PendingTable *table;
	const PendingView *view;	/* NULL if no changes are visible */
	int			next_file;		/* index in view->files */
	bool		has_read_rows;
	RowNumber	first;			/* row number of position 0 in this split */
};

/* Does the table have a BEFORE ROW trigger for this UPDATE or DELETE? */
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

/*
 * Records the scan's filter for conflict detection.  The predicate is used
 * only if it alone selects the rows; otherwise any row may conflict.
 * A MERGE conflicts with the rows that could match its source.
 *
 * Conflicts can be decided by the bounds of a file, which cover hidden rows even
 * if the predicate excludes them.  So behind a barrier, no predicate is recorded.
 */
static void
record_read(LakeScan *scan, PendingTable *table)
{
	const ForeignScan *plan = (ForeignScan *) scan->node->ss.ps.plan;
	List	   *target = list_nth(plan->fdw_private, LAKE_PRIVATE_TARGET);
	CmdType		command = linitial_int(target);
	bool		hides_rows = list_nth(plan->fdw_private, LAKE_PRIVATE_BARRIER) != NIL;
	bool		fully_pushed = lsecond_int(target) && !scan->binding.has_local &&
		scan->value_params == NULL && !has_before_trigger(scan, command);

	if (scan->read_recorded)
		return;
	if (command == CMD_MERGE && hides_rows)
		pending_add_read(table, PENDING_MERGE, NULL);
	else if (command == CMD_MERGE)
		pending_add_read(table, PENDING_MERGE,
						 scan->value_params == NULL ? scan->binding.predicate : scan->key_filter);
	else
	{
		PendingRead *read =
			pending_add_read(table, command == CMD_UPDATE ? PENDING_UPDATE : PENDING_DELETE,
						 fully_pushed && !hides_rows ? scan->binding.predicate : NULL);

		/*
		 * With row locks, concurrent inserts are ignored as in a heap table.
		 * Behind a barrier, every one of them would otherwise conflict.
		 */
		read->ignores_inserts = hides_rows || row_lock_applies(scan->version.relation);
	}
	pending_validate_read(table, scan->version.relation);
	scan->read_recorded = true;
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
	const PendingView *view = scan->binding.pending->view;

	if (view != NULL && view->is_rolled_back)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_CURSOR_STATE),
				errmsg("cannot continue the scan of foreign table \"%s\"",
					   scan->version.relation->name),
				errdetail("The scan includes changes that have been rolled back."));
}

void
pending_scan_bind(LakeScan *scan)
{
	LakeRelation *relation = scan->version.relation;
	PendingTable *table;
	const PendingView *view;
	CommandId	curcid;

	scan->binding.pending = NULL;
	/* Pending changes are visible only at the head of a branch. */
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
		/* Allow the store to open the transaction's uncommitted files. */
		relation->store->uncommitted = pending_store(table)->uncommitted;
		pending_keys_check_version(table, relation, curcid);
		if (view->hides_base)
			scan->binding.plan = NULL;
	}
	if (scan->wants_tid)
		record_read(scan, table);
	if (scan->wants_tid && scan->binding.plan != NULL)
		pending_note_duplicates(table, scan->binding.plan);
	if (view == NULL && !scan->wants_tid)
		return;
	scan->binding.pending = palloc0(sizeof *scan->binding.pending);
	scan->binding.pending->table = table;
	scan->binding.pending->view = view;
}

void
pending_scan_rewind(PendingScan *pending)
{
	pending->next_file = 0;
	pending->has_read_rows = false;
}

bool
pending_scan_next_split(LakeScan *scan, ScanSplit *split)
{
	PendingScan *pending = scan->binding.pending;
	const PendingView *view = pending->view;

	if (view == NULL)
		return false;
	if (pending->next_file < view->file_count)
	{
		split->task = &view->files[pending->next_file++]->task;
		split->from = 0;
		split->to = PG_INT64_MAX;
		return true;
	}
	if (pending->has_read_rows || view->first_row >= view->row_end)
		return false;
	pending->has_read_rows = true;
	split->task = NULL;
	split->from = view->first_row;
	split->to = view->row_end;
	return true;
}

void
pending_scan_begin_split(LakeScan *scan, ScanSplit *split)
{
	PendingScan *pending = scan->binding.pending;

	if (split->task == NULL)
	{
		split->deleted = pending->view->deleted_rows;
		pending->first = PENDING_FIRST_ROW;
		return;
	}
	if (pending->view != NULL)
		split->deleted = pending_view_deletes(pending->view, split->task->path);
	if (scan->wants_tid)
		pending->first = pending_register_task(pending->table, split->task);
}

void
pending_scan_begin_rows(LakeScan *scan, const ScanSplit *split)
{
	task_reader_begin_rows(scan->binding.reader, pending_rows(scan->binding.pending->table),
						   split->from, split->to);
}

uint64
pending_scan_first_row(const LakeScan *scan)
{
	return scan->binding.pending->first;
}

/* ---- disabling parallel workers ---- */

/*
 * A function that is not built in may read any table.  The plan lists those as
 * its dependencies, but not the ones that a domain calls.  Only a parallel
 * INSERT is known to have no domains.
 */
static bool
may_read_changes(const PlannedStmt *plan)
{
	if (!pending_has_used_log())
		return false;
	if (plan->commandType != CMD_INSERT || plan->invalItems != NIL)
		return true;
	foreach_ptr(const RangeTblEntry, rte, plan->rtable)
	{
		if (rte->rtekind == RTE_RELATION && rte->relkind == RELKIND_FOREIGN_TABLE &&
			!compat_is_result_relation(plan, foreach_current_index(rte) + 1) &&
			is_lake_foreign_table(rte->relid) && pending_scan_is_serial(rte->relid))
			return true;
	}
	return false;
}

/*
 * The planner's check is not enough, because a cached plan may predate the
 * changes.  Gather then runs its subplan in the leader.
 */
void
pending_scan_disable_workers(QueryDesc *query, bool always)
{
	if (query->plannedstmt->parallelModeNeeded && (always || may_read_changes(query->plannedstmt)))
	{
		PlannedStmt *serial = palloc(sizeof *serial);

		/* Modify a copy, since the plan may be cached. */
		*serial = *query->plannedstmt;
		serial->parallelModeNeeded = false;
		query->plannedstmt = serial;
	}
}
