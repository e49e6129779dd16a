/*
 * Direct execution of a DELETE whose quals are all pushed down.
 *
 * If partition values and column bounds prove that every row of a file
 * matches, the file is removed without reading its rows.  The remaining files
 * are scanned for row positions only.
 */
#include "postgres.h"

#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/plannodes.h"

#include "base/sort.h"
#include "compute/predicate.h"
#include "pg/executor/modify/direct_modify.h"
#include "pg/executor/modify/modify.h"
#include "pg/executor/scan/scan.h"
#include "pg/executor/scan/scan_bind.h"
#include "pg/executor/scan/scan_state.h"
#include "pg/pending/pending_files.h"
#include "pg/pending/pending_table.h"
#include "pg/pending/statement_target.h"
#include "pg/pushdown/plan_private.h"
#include "pg/relation/relation.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "table/task.h"

/*
 * Returns the ForeignScan of the result relation if it is directly below the
 * ModifyTable or its Append, and NULL otherwise.
 */
static ForeignScan *
find_scan(ModifyTable *plan, Index result_relation, int subplan_index)
{
	Plan	   *subplan = outerPlan(plan);

	if (IsA(subplan, Append))
	{
		const Append *append = (Append *) subplan;

		if (subplan_index >= list_length(append->appendplans))
			return NULL;
		subplan = list_nth(append->appendplans, subplan_index);
	}
	if (!IsA(subplan, ForeignScan) ||
		((ForeignScan *) subplan)->scan.scanrelid != result_relation)
		return NULL;
	return (ForeignScan *) subplan;
}

/*
 * The planner has already ruled out row triggers and check options.
 * RETURNING, local quals and the rows of a mirror's source also need the ordinary row-by-row path.
 */
bool
lakePlanDirectModify(PlannerInfo *root, ModifyTable *plan,
					 Index result_relation, int subplan_index)
{
	ForeignScan *scan = find_scan(plan, result_relation, subplan_index);
	List	   *target;

	if (plan->operation != CMD_DELETE || plan->returningLists != NIL ||
		scan == NULL || scan->scan.plan.qual != NIL ||
		list_nth(scan->fdw_private, LAKE_PRIVATE_REPLICA) != NIL)
		return false;
	scan->operation = CMD_DELETE;
	scan->resultRelation = result_relation;
	target = list_nth(scan->fdw_private, LAKE_PRIVATE_TARGET);
	list_nth_cell(scan->fdw_private, LAKE_PRIVATE_TARGET)->ptr_value =
		lappend_int(target, plan->canSetTag);
	return true;
}

/* Registers the table of the ForeignScanState in arg as the statement's target. */
static void
begin_delete(void *arg)
{
	ForeignScanState *node = arg;
	EState	   *estate = node->ss.ps.state;
	MemoryContext caller = MemoryContextSwitchTo(estate->es_query_cxt);

	modify_begin_direct_delete(node->ss.ss_currentRelation, compat_scan_user(node), estate);
	MemoryContextSwitchTo(caller);
}

void
lakeBeginDirectModify(ForeignScanState *node, int eflags)
{
	lakeBeginForeignScan(node, eflags);
	if ((eflags & EXEC_FLAG_EXPLAIN_ONLY) == 0)
		scan_when_open(node->fdw_state, begin_delete, node);
}

static int
compare_paths(const void *a, const void *b)
{
	return strcmp(*(const char *const *) a, *(const char *const *) b);
}

/*
 * Returns the sorted paths of the scan's files that may contain a nonmatching row.
 * The complement alone would select almost the whole table.  No row satisfies both
 * terms, but pruning tests each of them separately against a file's bounds.
 */
static const char **
partial_match_paths(const LakeScan *scan, int *count)
{
	const LakeRelation *relation = scan->version.relation;
	LakeArena  *arena = lake_arena_of(scan->binding.context);
	Predicate  *terms[2];
	const ScanPlan *plan;
	const char **paths;

	*count = 0;
	if (scan->binding.predicate == NULL)
		return NULL;
	terms[0] = unconstify(Predicate *, scan->binding.predicate);
	terms[1] = predicate_complement(arena, scan->binding.predicate);
	plan = table_plan(arena, relation->table, relation->store,
					  relation->snapshot,
					  predicate_normalize(arena,
										  predicate_combine(arena, PREDICATE_AND, terms, 2)));
	paths = lake_alloc_array(arena, plan->task_count + 1, sizeof *paths);
	for (int i = 0; i < plan->task_count; i++)
		paths[i] = plan->tasks[i].path;
	*count = plan->task_count;
	lake_sort(paths, *count, sizeof *paths, compare_paths);
	return paths;
}

/*
 * Deletes the files that match completely, and removes them from the scan's
 * plan.  Returns the number of rows deleted.
 */
static uint64
delete_files(LakeScan *scan, StatementTarget *target)
{
	int			count;
	const char **partial = partial_match_paths(scan, &count);
	ScanPlan   *remaining = MemoryContextAlloc(scan->binding.context, sizeof *remaining);
	ScanTask   *tasks = MemoryContextAlloc(scan->binding.context,
										   sizeof(ScanTask) *
										   (scan->binding.plan->task_count + 1));
	uint64		rows = 0;

	*remaining = *scan->binding.plan;
	remaining->tasks = tasks;
	remaining->task_count = 0;
	for (int i = 0; i < scan->binding.plan->task_count; i++)
	{
		const ScanTask *task = &scan->binding.plan->tasks[i];

		CHECK_FOR_INTERRUPTS();

		/*
		 * Scan a file with deletes, so that those rows are not counted again.
		 */
		if (task->delete_count > 0 || task->record_count < 0 ||
			(count > 0 && bsearch(&task->path, partial, count,
								  sizeof *partial, compare_paths) != NULL) ||
			!statement_delete_file(target, task, &rows))
			tasks[remaining->task_count++] = *task;
	}
	scan->binding.plan = remaining;
	return rows;
}

/* Deletes every row that the scan returns, and returns their number. */
static uint64
delete_rows(ForeignScanState *node, StatementTarget *target)
{
	uint64		rows = 0;

	for (;;)
	{
		TupleTableSlot *slot = lakeIterateForeignScan(node);

		if (TupIsNull(slot))
			return rows;
		rows += statement_delete_row(target,
									 row_number_from_tid(&slot->tts_tid),
									 CMD_DELETE);
	}
}

TupleTableSlot *
lakeIterateDirectModify(ForeignScanState *node)
{
	LakeScan   *scan = node->fdw_state;
	const ForeignScan *plan = (ForeignScan *) node->ss.ps.plan;
	List	   *target = list_nth(plan->fdw_private, LAKE_PRIVATE_TARGET);
	EState	   *estate = node->ss.ps.state;
	StatementTarget *table;
	uint64		rows = 0;

	if (!scan->binding.is_bound)
		scan_bind(scan);
	table = statement_target(estate, pending_get(scan->version.relation));
	if (scan->binding.plan != NULL && !scan->binding.has_local)
		rows += delete_files(scan, table);
	rows += delete_rows(node, table);
	pending_validate_stale_deletes(pending_get(scan->version.relation));
	if (lfourth_int(target))
		estate->es_processed += rows;
	if (node->ss.ps.instrument != NULL)
		node->ss.ps.instrument->tuplecount += rows;
	return ExecClearTuple(node->ss.ss_ScanTupleSlot);
}

void
lakeEndDirectModify(ForeignScanState *node)
{
	lakeEndForeignScan(node);
}
