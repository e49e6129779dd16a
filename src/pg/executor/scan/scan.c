/*
 * FDW callbacks that execute a scan.
 *
 * Rows are processed at three levels.  A split is a file or part of one, a
 * batch is a few thousand rows of a split, and a run is a range of the
 * selected rows of a batch.  Columns are converted to Datums on demand, a run
 * at a time; see slot.c and scan_column.c.  Runs start short and grow, so
 * that a query with a small LIMIT does not convert rows that it never
 * fetches.
 */
#include "postgres.h"

#include "access/sysattr.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "utils/rel.h"

#include "base/roaring/bitmap.h"
#include "data/read/deletes.h"
#include "data/read/read_options.h"
#include "data/read/split_queue.h"
#include "data/read/task_reader.h"
#include "io/cache_access.h"
#include "pg/executor/scan/changelog_input.h"
#include "pg/executor/scan/changelog_scan.h"
#include "pg/executor/scan/parallel.h"
#include "pg/executor/scan/scan.h"
#include "pg/executor/scan/scan_aggregate.h"
#include "pg/executor/scan/scan_bind.h"
#include "pg/executor/scan/scan_cache.h"
#include "pg/executor/scan/scan_filter.h"
#include "pg/executor/scan/scan_member.h"
#include "pg/executor/scan/scan_open.h"
#include "pg/executor/scan/scan_pending.h"
#include "pg/executor/scan/scan_top_n.h"
#include "pg/executor/scan/scan_translate.h"
#include "pg/executor/scan/slot.h"
#include "pg/pending/pending_files.h"
#include "pg/pending/relation_reuse.h"
#include "pg/pushdown/plan_private.h"
#include "pg/relation/column_binding.h"
#include "pg/relation/relation_reader.h"
#include "pg/relation/replica.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "table/task.h"
#include "types/type.h"

#define RUN_ROWS_FIRST 32

/*
 * Scans of more files than this do not cache their footers, which would evict
 * each other and more useful entries from the session's cache.
 */
#define MAX_CACHED_FOOTERS 100

uint64		scans_begun;

static int64 metadata_row_count(const LakeScan *scan, const ScanSplit *split);
static bool next_cacheable_batch(LakeScan *scan);

/* Are the planned files in an object store, judging by the first one? */
static bool
has_remote_files(const LakeScan *scan)
{
	return scan->changes == NULL && scan->binding.plan != NULL &&
		scan->binding.plan->task_count > 0 &&
		lake_store_is_remote(scan->version.relation->store, lake_arena_of(scan->cursor.context),
							 scan->binding.plan->tasks[0].path);
}

/* Is the scan expected to read all of its files? */
static bool
reads_all_files(const LakeScan *scan)
{
	const ForeignScan *plan = (ForeignScan *) scan->node->ss.ps.plan;
	const ScanTopN *top = scan->top_n;

	return list_nth(plan->fdw_private, LAKE_PRIVATE_READS_ALL) != NIL &&
		(top == NULL || (top->cutoff != NULL && !top->sort->bounded));
}

/* Returns a predicate that also has the conditions on documents.  Either may be NULL. */
static const Predicate *
with_documents(const LakeScan *scan, const Predicate *predicate)
{
	LakeArena  *arena = lake_arena_of(scan->binding.context);
	const Predicate *documents = scan->binding.document_predicate;
	Predicate  *both[] = {(Predicate *) predicate, (Predicate *) documents};

	if (predicate == NULL || documents == NULL)
		return predicate != NULL ? predicate : documents;
	return predicate_normalize(arena, predicate_combine(arena, PREDICATE_AND, both, 2));
}

/*
 * Returns the relation's cache of delete files, which the next scan can use too, or else a new one.
 * Truncating nanoseconds changes the keys of equality deletes, so those cannot be shared.
 */
static DeleteCache *
get_delete_cache(const LakeScan *scan, const TaskReaderOptions *options)
{
	if (scan->version.reusable != NULL && !options->truncate_nanoseconds)
		return relation_delete_cache(scan->version.reusable);
	return delete_cache_create(lake_arena_of(scan->version.context), options);
}

/*
 * Creates the reader.  A rescan with new parameter values needs a new reader,
 * but reuses the loaded deletes and cached footers.
 */
static void
create_reader(LakeScan *scan)
{
	LakeArena  *arena = lake_arena_of(scan->binding.context);
	const List *inputs = scan->binding.inputs;
	const List *tested = scan->binding.document_fields;
	int			capacity = list_length(inputs) + list_length(tested) + 1;
	const LakeField **fields = lake_alloc_array(arena, capacity, sizeof *fields);
	bool		is_first = scan->version.deletes == NULL;
	int			count = 0;
	TaskReaderOptions options;

	foreach_ptr(const LakeField, field, inputs)
		fields[count++] = field;
	foreach_ptr(const LakeField, field, tested)
		fields[count++] = field;
	options = relation_reader_options(scan->version.relation, fields, count,
									  with_documents(scan, scan->binding.predicate));
	if (is_first)
		scan->version.deletes = get_delete_cache(scan, &options);
	options.deletes = scan->version.deletes;
	options.has_row_predicate = true;
	options.row_predicate = with_documents(scan, scan->binding.row_predicate);
	options.hidden = scan->hidden_keys;
	if (scan->top_n != NULL)
		options.top_n = scan->top_n->read;
	options.cache_footers = scan->binding.plan != NULL &&
		scan->binding.plan->task_count <= MAX_CACHED_FOOTERS;
	if (has_remote_files(scan))
		options.queue = scan->binding.queue = split_queue_create(arena, &options);
	/* Prefetch fully only in the first pass, since rescans often end early. */
	if (options.queue != NULL && is_first && reads_all_files(scan))
		split_queue_expect_all(options.queue, true);
	scan->binding.reader = task_reader_create(arena, &options);
}

/*
 * Claims the next split of the planned files; a serial scan reads whole files.
 */
static bool
claim_split(LakeScan *scan, ScanSplit *split)
{
	if (scan->sharing.shared != NULL)
		return parallel_next_split(scan, split);
	if (scan->binding.plan == NULL || scan->cursor.next_task >= scan->binding.plan->task_count)
		return false;
	split->task = scan_top_n_file(scan, scan->cursor.next_task++);
	split->from = 0;
	split->to = PG_INT64_MAX;
	return true;
}

/* Gets the next split of the planned files, prefetching those that follow. */
static bool
next_planned_split(LakeScan *scan, ScanSplit *split)
{
	ScanSplit	ahead = {0};
	TaskRange	range;

	if (scan->binding.reader == NULL && scan->cursor.next_task == 0 && has_remote_files(scan))
		create_reader(scan);
	if (scan->binding.queue == NULL)
		return claim_split(scan, split);
	while (split_queue_has_room(scan->binding.queue, scan->sharing.shared == NULL ? PG_INT64_MAX :
								parallel_claim_limit(scan)) &&
		   claim_split(scan, &ahead))
	{
		if (!scan_top_n_skips(scan, &ahead))
			split_queue_push(scan->binding.queue, (TaskRange) {ahead.task, ahead.from, ahead.to},
							 metadata_row_count(scan, &ahead) < 0);
	}
	if (!split_queue_pop(scan->binding.queue, &range))
		return false;
	split->task = range.task;
	split->from = range.from;
	split->to = range.to;
	return true;
}

/* Gets the next split of a changelog, advancing the outer plan if needed. */
static bool
next_changelog_split(LakeScan *scan, ScanSplit *split)
{
	while (!changelog_scan_next_split(scan, split))
	{
		if (scan->feed == NULL || !scan_feed_next(scan))
			return false;
		scan_bind(scan);
	}
	return true;
}

/* Gets the next split from any source. Returns false at the end. */
static bool
next_split(LakeScan *scan, ScanSplit *split)
{
	bool		is_planned;

	memset(split, 0, sizeof *split);
	if (scan->changes != NULL)
		return next_changelog_split(scan, split);
	scan_top_n_refresh(scan);
	do
		is_planned = next_planned_split(scan, split);
	while (is_planned && scan_top_n_skips(scan, split));
	if (!is_planned && (scan->binding.pending == NULL || !pending_scan_next_split(scan, split)))
		return false;
	if (scan->binding.pending != NULL)
		pending_scan_begin_split(scan, split);
	return true;
}

/*
 * Returns the number of rows in a split if the scan needs nothing else from
 * it and metadata provides the count; otherwise returns -1.  All rows of a
 * file are attributed to its first split.  UPDATE and DELETE need to know which
 * rows remain, and must not trust the count.
 */
static int64
metadata_row_count(const LakeScan *scan, const ScanSplit *split)
{
	const ScanTask *task = split->task;
	int64		deleted = 0;

	if (scan->binding.column_count > 0 || scan->binding.predicate != NULL || task == NULL ||
		task->delete_count > 0 || task->record_count < 0 ||
		split->selected != NULL || split->other != NULL || scan->wants_tid ||
		scan->hidden_keys != NULL)
		return -1;
	if (split->from > 0)
		return 0;
	if (split->deleted != NULL)
		deleted = bitmap_count_range(split->deleted, 0, task->record_count);
	return task->record_count - deleted;
}

/* Starts reading the next split. Returns false if there is none. */
static bool
begin_split(LakeScan *scan)
{
	ScanSplit	split;
	bool		has_split;
	int64		rows;

	if (scan->rescans != NULL && scan_cache_prepare(scan, next_cacheable_batch))
	{
		if (scan_cache_begin_rows(scan))
			return true;
		if (!scan_cache_resume_in_files(scan))
			return false;
	}
	has_split = next_split(scan, &split);

	/* Check access only now, to overlap with the first data requests. */
	if (scan->version.relation != NULL)
		cache_access_finish(scan->version.relation->store);
	if (!has_split)
	{
		/* Let the plan's later scans reuse the memory of the last file. */
		if (scan->binding.reader != NULL)
			task_reader_end(scan->binding.reader);
		return false;
	}
	scan->cursor.task = split.task;
	scan->cursor.first_wanted = scan_cache_first_unread(scan, split.task);
	rows = metadata_row_count(scan, &split);
	if (rows >= 0 && scan->cursor.first_wanted == 0)
	{
		scan->cursor.row = 0;
		scan->cursor.row_count = rows;
		return true;
	}
	if (scan->binding.reader == NULL)
		create_reader(scan);
	if (split.task == NULL)
		pending_scan_begin_rows(scan, &split);
	else if (scan->changes != NULL)
		changelog_scan_begin_split(scan, &split);
	else
		task_reader_begin_range(scan->binding.reader, split.task, split.from, split.to);

	/*
	 * Row numbers come from the manifest; extra rows would alias other files.
	 */
	if (split.task != NULL && scan->wants_tid)
		task_reader_check_count(scan->binding.reader);
	if (split.deleted != NULL)
		task_reader_delete(scan->binding.reader, split.deleted);
	if (split.selected != NULL)
		task_reader_select(scan->binding.reader, split.selected);
	if (split.other != NULL)
		changelog_scan_restrict(scan, &split);
	scan->cursor.in_task = true;
	return true;
}

/* Implements ScanBatchSource. */
static bool
next_cacheable_batch(LakeScan *scan)
{
	while (scan->cursor.in_task || begin_split(scan))
	{
		if (task_reader_next(scan->binding.reader, &scan->cursor.batch))
			return true;
		scan->cursor.in_task = false;
	}
	return false;
}

void
scan_get_tids(const LakeScan *scan, const uint32 *rows, uint32 count, ItemPointer tids)
{
	RowNumber	first = pending_scan_first_row(scan) + scan->cursor.batch.first_position;

	for (uint32 i = 0; i < count; i++)
		row_number_to_tid(scan->binding.cached != NULL ?
						  scan_cache_row_number(scan, rows[i]) : first + rows[i],
						  &tids[i]);
}

/*
 * Starts a run at index "first" of the batch's selection.  Returns false if
 * the batch is exhausted.
 */
static bool
next_run(LakeScan *scan, uint32 first)
{
	uint32		left = scan->cursor.batch.selected_count - first;

	scan->cursor.run_first = first;
	scan->cursor.row = 0;
	scan->cursor.row_count = scan->binding.column_count == 0 ? left :
		Min(left, scan->cursor.run_rows);
	for (int i = 0; i < scan->binding.column_count; i++)
		scan->binding.columns[i].converted = 0;
	scan->cursor.run_rows = Min(scan->cursor.run_rows * 4, SCAN_RUN_ROWS);
	return left > 0;
}

/* Removes the rows that the rescan cache has already returned from the batch. */
static void
drop_returned_rows(ScanCursor *cursor)
{
	LakeBatch  *batch = &cursor->batch;

	while (batch->selected_count > 0 &&
		   batch->first_position + batch->selection[0] < cursor->first_wanted)
	{
		batch->selection++;
		batch->selected_count--;
	}
}

/*
 * Advances to the next run, moving on to another batch or split as needed.
 * Returns false at the end of the scan.
 */
static bool
next_rows(LakeScan *scan)
{
	LakeErrorContext errctx;

	if (scan->feed != NULL && scan->feed->row == NULL && !scan_feed_next(scan))
		return false;
	if (replica_scan.is_bypassed(scan))
		return false;
	if (!scan->binding.is_bound || scan->selection.is_stale)
		scan_bind(scan);
	lake_context_push(&errctx, "scanning", scan->version.title);
	MemoryContextReset(scan->cursor.context);
	if (scan->cursor.in_task)
		scan_top_n_follow_cutoff(scan);
	if (!scan->cursor.in_task || !next_run(scan, scan->cursor.run_first + scan->cursor.row_count))
	{
		scan->cursor.row = scan->cursor.row_count = 0;
		while (scan->cursor.row_count == 0)
		{
			CHECK_FOR_INTERRUPTS();
			if (!scan->cursor.in_task)
			{
				if (!begin_split(scan))
					break;
			}
			else if (task_reader_next(scan->binding.reader, &scan->cursor.batch))
			{
				scan->cursor.batch_number++;
				if (unlikely(scan->cursor.first_wanted > 0))
					drop_returned_rows(&scan->cursor);
				next_run(scan, 0);
			}
			else
				scan->cursor.in_task = false;
		}
	}
	lake_context_pop(&errctx);
	return scan->cursor.row < scan->cursor.row_count;
}

/* ---- reading batches ---- */

bool
scan_has_batches(const LakeScan *scan)
{
	return !scan->returns_aggregates && scan->changes == NULL;
}

uint64
scan_next_batch(LakeScan *scan)
{
	/* Skip the remaining runs of the batch. */
	scan->cursor.run_first = 0;
	scan->cursor.row_count = scan->cursor.batch.selected_count;
	if (!next_rows(scan))
		return 0;
	return scan->cursor.in_task ? scan->cursor.batch.selected_count : scan->cursor.row_count;
}

bool
scan_test_row(LakeScan *scan, uint64 index, bool is_first)
{
	ExprContext *econtext = scan->node->ss.ps.ps_ExprContext;
	MemoryContext caller = MemoryContextSwitchTo(econtext->ecxt_per_tuple_memory);
	bool		passes;

	if (scan->cursor.in_task &&
		(is_first || index >= scan->cursor.run_first + scan->cursor.row_count))
	{
		MemoryContextReset(scan->cursor.context);
		next_run(scan, index);
	}
	scan->cursor.row = index - scan->cursor.run_first + 1;
	scan->slot->tts_flags &= ~TTS_FLAG_EMPTY;
	passes = scan_filter_passes(scan);
	ExecClearTuple(scan->slot);
	MemoryContextSwitchTo(caller);
	ResetExprContext(econtext);
	return passes;
}

/* Returns the single row of pushed-down aggregates, then an empty slot. */
static TupleTableSlot *
return_aggregates(LakeScan *scan, TupleTableSlot *slot)
{
	if (!scan->cursor.is_done)
		scan_aggregate(scan, next_rows);
	scan->cursor.is_done = true;
	return slot;
}

/* ---- reading rows ---- */

/* Returns to the first split. */
static void
rewind_splits(LakeScan *scan)
{
	scan->cursor.next_task = 0;
	scan->cursor.first_wanted = 0;
	if (scan->binding.queue != NULL)
		split_queue_clear(scan->binding.queue);
	if (scan->binding.pending != NULL)
		pending_scan_rewind(scan->binding.pending);
	scan->cursor.in_task = false;
	scan->cursor.run_rows = RUN_ROWS_FIRST;
	scan->cursor.row = scan->cursor.row_count = 0;
}

/* Puts the next row that passes the filters into the empty slot.  Returns false at the end. */
static inline bool
next_row(LakeScan *scan)
{
	TupleTableSlot *slot = scan->slot;

	for (;;)
	{
		if (unlikely(scan->cursor.row == scan->cursor.row_count) && !next_rows(scan))
			return false;
		scan->cursor.row++;
		/* Mark the slot as nonempty; its attributes are filled on demand. */
		slot->tts_flags &= ~TTS_FLAG_EMPTY;
		if (unlikely(scan->wants_tid))
			scan_get_tids(scan,
						  &scan->cursor.batch.selection[scan->cursor.run_first + scan->cursor.row -
														1], 1, &slot->tts_tid);
		if (scan->binding.filters == NIL)
			return true;
		if (scan_filter_passes(scan))
		{
			if (unlikely(scan->top_n != NULL))
				scan_top_n_add_row(scan);
			return true;
		}
		CHECK_FOR_INTERRUPTS();
		ExecClearTuple(slot);
	}
}

/* Discards the remaining rows to find the final threshold, and returns to the start. */
static void
look_ahead(LakeScan *scan)
{
	do
	{
		ExecClearTuple(scan->slot);
		ResetExprContext(scan->node->ss.ps.ps_ExprContext);
		/* Without filters, the reader has added the whole run already. */
		if (scan->binding.filters == NIL)
			scan->cursor.row = scan->cursor.row_count;
	} while (next_row(scan));
	top_n_finish(scan->top_n->read.threshold);
	rewind_splits(scan);
	if (scan->binding.cached != NULL)
		scan_cache_repeat_search(scan);
}

/* Implements next_row() below a Sort.  EXPLAIN counts the removed rows of the last pass only. */
static pg_noinline void
next_row_for_sort(LakeScan *scan)
{
	PlanState  *node = &scan->node->ss.ps;
	double		removed = node->instrument != NULL ? node->instrument->nfiltered1 : 0;

	if (!next_row(scan) || !scan_top_n_must_look_ahead(scan))
		return;
	look_ahead(scan);
	if (node->instrument != NULL)
		node->instrument->nfiltered1 = removed;
	(void) next_row(scan);
}

/* ---- callbacks ---- */

/*
 * The executor opens no table for a scan that replaces an aggregate or a join.
 * Keeping it open makes ALTER, TRUNCATE and DROP fail while a cursor reads it.
 */
static void
hold_relations(const ForeignScan *plan, EState *estate)
{
	int			rtindex = -1;

	while ((rtindex = bms_next_member(compat_scan_relids(plan), rtindex)) >= 0)
	{
		if (exec_rt_fetch(rtindex, estate)->rtekind == RTE_RELATION)
			(void) ExecOpenScanRelation(estate, rtindex, 0);
	}
}

/*
 * Tree walker that checks the plan's columns; arg is the EState.  The executor
 * does so only in expressions that it evaluates.  Elsewhere, we could take a
 * retyped column's integer for a pointer.
 */
static bool
check_columns(Node *node, void *arg)
{
	const Var  *var = (const Var *) node;

	if (node != NULL && IsA(node, Var) && !IS_SPECIAL_VARNO(var->varno) &&
		exec_rt_fetch(var->varno, arg)->rtekind == RTE_RELATION)
		binding_check_var(var, RelationGetDescr(ExecOpenScanRelation(arg, var->varno, 0)));
	return expression_tree_walker(node, check_columns, arg);
}

void
lakeBeginForeignScan(ForeignScanState *node, int eflags)
{
	const ForeignScan *plan = (ForeignScan *) node->ss.ps.plan;
	EState	   *estate = node->ss.ps.state;
	MemoryContext context;
	MemoryContext old_context;
	LakeScan   *scan;
	ListCell   *cell;

	(void) check_columns((Node *) list_make4(plan->scan.plan.targetlist, plan->scan.plan.qual,
											 plan->fdw_exprs, plan->fdw_scan_tlist), estate);
	context = AllocSetContextCreate(estate->es_query_cxt, "lake scan",
									ALLOCSET_DEFAULT_SIZES);
	old_context = MemoryContextSwitchTo(context);
	scan = palloc0(sizeof *scan);
	scans_begun++;
	scan->node = node;
	scan->mapping.oid = compat_scan_user(node);
	scan->context = context;
	scan->version.context = AllocSetContextCreate(context, "lake scan version",
												  ALLOCSET_DEFAULT_SIZES);
	scan->binding.context = AllocSetContextCreate(context, "lake scan files",
												  ALLOCSET_DEFAULT_SIZES);
	scan->cursor.context = AllocSetContextCreate(context, "lake scan rows",
												 ALLOCSET_DEFAULT_SIZES);
	scan->explain_only = (eflags & EXEC_FLAG_EXPLAIN_ONLY) != 0;
	scan->returns_aggregates = plan->scan.scanrelid == 0 &&
		list_nth(plan->fdw_private, LAKE_PRIVATE_FEED) == NIL;
	scan->is_exact = !scan->returns_aggregates && plan->fdw_scan_tlist != NIL &&
		!scan_has_members(scan);
	scan->cursor.run_rows = RUN_ROWS_FIRST;
	scan->slot = scan->returns_aggregates ? node->ss.ss_ScanTupleSlot :
		scan_slot_create(scan);
	if (plan->scan.scanrelid == 0)
		hold_relations(plan, node->ss.ps.state);
	for (int i = 0; scan->returns_aggregates && i < list_length(plan->fdw_scan_tlist); i++)
		privilege_check_execute(castNode(Aggref,
										 list_nth_node(TargetEntry, plan->fdw_scan_tlist,
													   i)->expr)->aggfnoid);
	if (list_nth(plan->fdw_private, LAKE_PRIVATE_REPLICA) != NIL)
		replica_scan.begin(scan);
	else
		scan_begin_relation(scan);
	scan->attnums = list_nth(plan->fdw_private, LAKE_PRIVATE_ATTNUMS);
	scan->wants_tid = list_member_int(scan->attnums,
									  SelfItemPointerAttributeNumber);
	scan->quals = palloc0(sizeof *scan->quals *
						  (list_length(plan->fdw_exprs) + 1));
	for_each_from(cell, plan->fdw_exprs, scan->selection.expr != NULL ? 1 : 0)
	{
		Expr	   *clause = lfirst(cell);

		if (scan_has_members(scan))
			clause = scan_table_expression(scan, clause);
		scan->quals[scan->qual_count++] = (ScanQual)
		{
			.clause = clause,
				.is_widened = plan_private_is_widened(plan, foreach_current_index(cell))
		};
		scan_collect_parameters((Node *) clause, &scan->value_params);
	}
	scan_filter_begin(scan);
	node->fdw_state = scan;
	if (scan->explain_only && !scan->startup.is_postponed)
		scan_bind(scan);
	else if (scan->version.relation != NULL)
		pending_scan_prepare(scan->version.relation);
	MemoryContextSwitchTo(old_context);
}

TupleTableSlot *
lakeIterateForeignScan(ForeignScanState *node)
{
	LakeScan   *scan = node->fdw_state;
	TupleTableSlot *slot = scan->slot;

	ExecClearTuple(slot);
	if (unlikely(scan->binding.pending != NULL))
		pending_scan_check(scan);
	if (unlikely(scan->returns_aggregates))
		return return_aggregates(scan, slot);
	if (unlikely(scan->top_n != NULL))
		next_row_for_sort(scan);
	else
		(void) next_row(scan);
	return slot;
}

/*
 * EvalPlanQual calls this with a saved row.  A pushed-down count(*) has no
 * saved row, but servers before 15.15, 16.11, 17.7 and 18.1 call it anyway
 * when a subquery is reevaluated, so compute the count in that case.
 */
bool
lakeRecheckForeignScan(ForeignScanState *node, TupleTableSlot *slot)
{
	const LakeScan *scan = node->fdw_state;

	if (scan->returns_aggregates)
		(void) lakeIterateForeignScan(node);
	/* The count, if any, has been stored in this same slot. */
	return !TupIsNull(slot);
}

void
lakeReScanForeignScan(ForeignScanState *node)
{
	LakeScan   *scan = node->fdw_state;

	/* The slot points into a run that is about to be discarded. */
	ExecClearTuple(scan->slot);
	scan_cache_rescan(scan);
	if (scan->binding.is_bound && scan->binding.cached == NULL &&
		bms_overlap(node->ss.ps.chgParam, scan->value_params))
		scan_unbind(scan);
	/* selector_params omits those of subplans, so any change may matter. */
	if (scan->selection.is_deferred && node->ss.ps.chgParam != NULL)
		scan->selection.is_stale = true;
	rewind_splits(scan);
	if (scan->changes != NULL)
		changelog_scan_rewind(scan->changes);
	if (scan->feed != NULL)
		scan_feed_rewind(scan->feed);
	if (scan->top_n != NULL)
		scan->top_n->is_stale = true;
	scan->sharing.has_joined = false;
	scan->cursor.is_done = false;
}

void
lakeEndForeignScan(ForeignScanState *node)
{
	LakeScan   *scan = node->fdw_state;

	if (scan == NULL)
		return;
	node->fdw_state = NULL;
	replica_scan.end(scan);
	if (scan->version.reusable != NULL)
		relation_release(scan->version.reusable);
	MemoryContextDelete(scan->context);
}
