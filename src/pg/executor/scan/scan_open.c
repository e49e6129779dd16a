/*
 * Opening the version of its table that a scan reads, and taking the statement's row locks.
 *
 * Other engines change a table without invalidating cached plans, so the plan names no version.
 * Opening evaluates the selector and loads that version of the table (ScanVersion).  That normally
 * happens when the executor starts.  It waits for the first row if the selector depends on executor
 * parameters, or if the table is unavailable and might not be needed.
 *
 * Invariants:
 *
 * 1. A binding (scan_bind.c) belongs to one version.  Closing the version unbinds the scan.
 *
 * 2. A rescan opens the table again only if the selector's value has changed.
 */
#include "postgres.h"

#include "access/parallel.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/clauses.h"
#include "optimizer/optimizer.h"
#include "utils/rel.h"

#include "compute/predicate.h"
#include "io/cache_access.h"
#include "pg/executor/scan/changelog_input.h"
#include "pg/executor/scan/changelog_scan.h"
#include "pg/executor/scan/scan_member.h"
#include "pg/executor/scan/scan_open.h"
#include "pg/executor/scan/scan_pending.h"
#include "pg/executor/scan/scan_translate.h"
#include "pg/pending/open_relation.h"
#include "pg/pending/pending_layout.h"
#include "pg/pending/pending_log.h"
#include "pg/pending/pending_table.h"
#include "pg/pending/relation_reuse.h"
#include "pg/pending/statement.h"
#include "pg/pushdown/plan_private.h"
#include "pg/pushdown/version_args.h"
#include "pg/relation/privilege.h"
#include "pg/relation/relation.h"
#include "pg/relation/replica.h"
#include "pg/transaction/begin_write.h"
#include "pg/transaction/lock.h"
#include "pg/transaction/row_lock.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"

/* ---- versions ---- */

Oid
scan_relid(const LakeScan *scan)
{
	const ForeignScanState *node = scan->node;
	const ForeignScan *plan = (ForeignScan *) node->ss.ps.plan;
	int			rtindex;

	if (node->ss.ss_currentRelation != NULL)
		return RelationGetRelid(node->ss.ss_currentRelation);
	if (scan->feed != NULL)
		return scan->feed->relid;
	rtindex = bms_next_member(compat_scan_relids(plan), -1);
	return exec_rt_fetch(rtindex, node->ss.ps.state)->relid;
}

/* Evaluates the selector. A ref name is allocated in per-tuple memory. */
static void
evaluate_selector(LakeScan *scan, LakeSelector *selector)
{
	ExprContext *econtext = scan->node->ss.ps.ps_ExprContext;
	MemoryContext old_context =
		MemoryContextSwitchTo(econtext->ecxt_per_tuple_memory);
	bool		is_null;
	Datum		value;

	if (scan->feed != NULL)
		value = scan_feed_part(scan->feed, &is_null);
	else
		value = ExecEvalExpr(scan->selection.state, econtext, &is_null);
	if (scan->changes != NULL)
		changelog_scan_set_part(scan->changes, value, is_null, selector);
	else
		time_travel_value(scan->selection.expr, value, is_null, selector);
	MemoryContextSwitchTo(old_context);
}

/* Do two selectors have the same value? */
static bool
is_same_selector(const LakeSelector *a, const LakeSelector *b)
{
	if (a->kind != b->kind)
		return false;
	if (a->kind == LAKE_SELECT_REF)
		return strcmp(a->ref, b->ref) == 0;
	return a->snapshot_id == b->snapshot_id && a->time_us == b->time_us;
}

/* Does FOR UPDATE or FOR SHARE apply to the table? */
static bool
is_locked(const LakeScan *scan)
{
	EState	   *estate = scan->node->ss.ps.state;
	Index		varno = ((Scan *) scan->node->ss.ps.plan)->scanrelid;
	const ExecRowMark *mark = varno == 0 ? NULL : ExecFindRowMark(estate, varno, true);

	return mark != NULL && mark->strength != LCS_NONE && estate->es_epq_active == NULL;
}

/* Returns the plan's LAKE_PRIVATE_TARGET, which is NIL unless the statement changes the rows. */
static List *
target_of(const LakeScan *scan)
{
	return list_nth(((ForeignScan *) scan->node->ss.ps.plan)->fdw_private, LAKE_PRIVATE_TARGET);
}

/*
 * Opens the table in the context of scan->version.  A NULL selector means the table's
 * default version; a NULL handle means the metadata that is pinned for the
 * executor's snapshot.
 */
static void
scan_open_version(LakeScan *scan, const LakeSelector *selector,
				  const TableHandle *handle)
{
	LakeOpen	options = {
		.snapshot = scan->node->ss.ps.state->es_snapshot,
		.selector = selector,
		.handle = handle,
		.user = scan->mapping.oid,
		.any_version = scan->changes != NULL,
		.defers_checks = true
	};
	MemoryContext old_context = MemoryContextSwitchTo(scan->version.context);
	LakeRelation *relation;

	/* Invariant 1 */
	Assert(!scan->binding.is_bound);
	if (selector == NULL && handle == NULL && target_of(scan) == NIL && !is_locked(scan) &&
		scan->replica == NULL)
	{
		scan->version.reusable = relation_acquire(scan_relid(scan), &options);
		relation = scan->version.reusable->relation;
	}
	else
		relation = lake_relation_open(scan_relid(scan), &options);
	/* ReplicaScanHooks.begin has made this check, if it applies. */
	if (scan->replica == NULL)
		privilege_check_rows(relation->relid, compat_scan_user(scan->node));
	if (!IsParallelWorker())
		replica_report_time(relation, relation->snapshot, &relation->selector);
	pin_note_scan(relation->key);
	scan->version.converters = palloc0(sizeof *scan->version.converters *
									   Max(relation->column_count, 1));
	scan->version.title = relation->snapshot == NULL ? relation->name :
		psprintf("%s at snapshot " INT64_FORMAT, relation->name,
				 relation->snapshot->id);
	scan->version.relation = relation;
	scan->totals.plan_bytes += relation->store->counters.bytes_read;
	MemoryContextSwitchTo(old_context);
}

void
scan_unbind(LakeScan *scan)
{
	scan->binding.cached = NULL;
	scan->totals.counters = scan_counters(scan);
	scan->binding.reader = NULL;
	scan->binding.queue = NULL;
	scan->binding.plan = NULL;
	scan->binding.pending = NULL;
	scan->binding.columns = NULL;
	scan->binding.filters = NIL;
	scan->binding.is_bound = false;
	if (scan->changes != NULL)
		changelog_scan_forget(scan->changes);
	MemoryContextReset(scan->binding.context);
}

/* Closes the current table version, preserving its counters. */
static void
close_relation(LakeScan *scan)
{
	scan_unbind(scan);
	scan->has_new_version = true;
	scan->totals.io_before = scan_io(scan);
	scan->version.relation = NULL;
	scan->version.reusable = NULL;
	scan->version.title = NULL;
	scan->version.converters = NULL;
	scan->version.deletes = NULL;
	MemoryContextReset(scan->version.context);
}

/*
 * Opens the version that the selector specifies, unless it is already open.
 */
static void
apply_selector(LakeScan *scan)
{
	LakeSelector selector;

	if (scan->explain_only &&
		(scan->selection.is_deferred ||
		 scan_has_unknown_param((Node *) scan->selection.expr, scan)))
		return;
	evaluate_selector(scan, &selector);
	if (scan->version.relation == NULL)
		scan_open_version(scan, &selector, NULL);
	else if (!is_same_selector(&scan->version.relation->selector, &selector))
	{
		close_relation(scan);
		scan_open_version(scan, &selector, NULL);
	}
	scan->selection.is_stale = false;
}

/* ---- startup and row locks ---- */

/*
 * Will the statement lock or change the rows that this scan returns?  Not in EXPLAIN or a recheck.
 */
static bool
locks_or_changes_rows(const LakeScan *scan)
{
	return !scan->explain_only && scan->node->ss.ps.state->es_epq_active == NULL &&
		(target_of(scan) != NIL || is_locked(scan));
}

/* Opens the version that the table's options and the settings select. */
static void
open_default(void *arg)
{
	LakeScan   *scan = arg;

	scan_open_version(scan, scan->startup.leader_selector, scan->startup.leader_handle);

	/*
	 * Beginning to write does not trust cached metadata, and cannot be
	 * postponed.
	 */
	if (scan->startup.need != NEED_CERTAIN && (target_of(scan) != NIL || is_locked(scan)))
		cache_access_finish(scan->version.relation->store);
}

/*
 * Returns the results of uncorrelated subqueries that select the rows of an UPDATE or DELETE.
 * We evaluate them to find the keys to lock.  With a join or a second target, a subquery could
 * depend on a write that has yet to begin.
 */
static Bitmapset *
awaited_parameters(const LakeScan *scan)
{
	const ForeignScan *plan = (ForeignScan *) scan->node->ss.ps.plan;
	const PlannedStmt *statement = scan->node->ss.ps.state->es_plannedstmt;
	List	   *target = target_of(scan);
	Bitmapset  *used = NULL;
	Bitmapset  *results = NULL;
	ListCell   *cell;
	ListCell   *id;

	if (target == NIL || !lsecond_int(target) ||
		list_length(compat_result_relations(statement)) != 1)
		return NULL;
	foreach(cell, statement->planTree->initPlan)
	{
		foreach(id, lfirst_node(SubPlan, cell)->setParam)
			results = bms_add_member(results, lfirst_int(id));
	}
	(void) scan_collect_parameters((Node *) plan->fdw_exprs, &used);
	return bms_intersect(used, results);
}

/* Returns the conjunction of the quals whose values are known before the scan runs. */
static const Predicate *
startup_filter(LakeScan *scan, bool *is_complete)
{
	const ForeignScan *plan = (ForeignScan *) scan->node->ss.ps.plan;
	LakeArena  *arena = lake_current_arena();
	List	   *clauses = plan->fdw_exprs;
	Predicate **terms = palloc((list_length(clauses) + 1) * sizeof *terms);
	int			count = 0;
	ListCell   *cell;

	*is_complete = true;
	foreach(cell, clauses)
	{
		Expr	   *clause = scan_has_members(scan) ? scan_table_expression(scan, lfirst(cell)) :
			lfirst(cell);
		bool		is_widened = plan_private_is_widened(plan, foreach_current_index(cell));
		Bitmapset  *parameters = NULL;
		bool		is_known;

		(void) scan_collect_parameters((Node *) clause, &parameters);
		is_known = bms_is_subset(parameters, awaited_parameters(scan));
		if (is_known && !is_widened &&
			scan_translate_qual(scan, arena, clause, false, &terms[count]) == PUSH_DONE)
		{
			count++;
			continue;
		}
		if (!is_widened)
			*is_complete = false;
		if (is_known && scan_translate_qual(scan, arena, clause, true, &terms[count]) == PUSH_DONE)
			count++;
	}
	return scan_conjunction(arena, terms, count);
}

bool
scan_lock_rows(LakeScan *scan)
{
	List	   *target = target_of(scan);
	RowLockMode mode = {KEY_LOCK_WRITE};
	MemoryContext caller;
	const Predicate *filter;
	bool		is_complete;
	bool		is_new;

	if (!row_lock_applies(scan->version.relation))
		return false;
	if (is_locked(scan))
	{
		const ExecRowMark *mark = ExecFindRowMark(scan->node->ss.ps.state, scan_varno(scan), false);

		mode.strength = mark->strength <= LCS_FORSHARE ? KEY_LOCK_SHARE : KEY_LOCK_EXCLUSIVE;
		mode.nowait = mark->waitPolicy == LockWaitError;
	}
	caller = MemoryContextSwitchTo(scan->context);
	filter = startup_filter(scan, &is_complete);

	/*
	 * A wait would reveal that a hidden row matches.  Keys that are spelled
	 * out are locked whether or not they exist.
	 */
	if (scan_matches_hidden(scan, is_complete))
	{
		filter = row_lock_named_keys(scan->version.relation, filter);
		is_complete = false;
	}
	is_new = row_lock_matching(scan->version.relation, &filter, mode);
	scan->startup.locked_rows = filter != NULL ?
		filter : predicate_constant(lake_current_arena(), true);
	scan->startup.needs_locked_rows = target == NIL || (lsecond_int(target) && is_complete);
	MemoryContextSwitchTo(caller);
	return is_new;
}

void
scan_finish_startup(LakeScan *scan, bool may_be_stale)
{
	MemoryContext caller = MemoryContextSwitchTo(scan->context);

	scan->startup.awaits_locks = false;
	if (may_be_stale && scan->startup.needs_locked_rows)
		lock_check_rows(scan->version.relation, scan->startup.locked_rows);
	if (is_locked(scan))
		pending_add_lock(pending_begin(scan->version.relation, PENDING_LOCK),
						 scan->version.relation->branch, scan->startup.locked_rows);
	if (scan->startup.begin_write != NULL)
		scan->startup.begin_write(scan->startup.begin_write_arg);
	MemoryContextSwitchTo(caller);
}

/* Opens the table of a statement that is already running, and so must keep its snapshot. */
static void
open_postponed(LakeScan *scan)
{
	const PendingTable *visible;

	open_default(scan);
	scan->startup.is_postponed = false;
	if (!locks_or_changes_rows(scan))
		return;
	(void) scan_lock_rows(scan);

	/* A trigger may have changed the table's history in the meantime. */
	visible = pending_find_visible(scan->version.relation,
								   scan->node->ss.ps.state->es_snapshot->curcid);
	if (visible != NULL && scan->startup.begin_write != NULL)
		pending_check_unsealed(visible);
	scan_finish_startup(scan, true);
}

bool
scan_try(LakeScan *scan, void (*function) (void *arg))
{
	if (outage_try(((ForeignScan *) scan->node->ss.ps.plan)->fs_server, scan->startup.need,
				   function, scan))
		return true;
	close_relation(scan);
	return false;
}

/*
 * Opens the table of a scan without a selector.  Doing so at once pins the version
 * in an external catalog, so that a cursor cannot see later commits.  A parallel
 * worker cannot catch errors, so it waits until it needs a row; the leader has
 * already chosen its version.
 */
static void
begin_default(LakeScan *scan)
{
	List	   *need = list_nth(((ForeignScan *) scan->node->ss.ps.plan)->fdw_private,
								LAKE_PRIVATE_NEED);

	if (need != NIL && !scan->explain_only)
		scan->startup.need = linitial_int(need);
	scan->startup.is_postponed = scan->startup.is_postponed || IsParallelWorker() ||
		!scan_try(scan, open_default);
	if (scan->startup.is_postponed || !locks_or_changes_rows(scan))
		return;

	/* A volatile subquery must not run early, or again after a restart. */
	if (row_lock_applies(scan->version.relation) && !bms_is_empty(awaited_parameters(scan)) &&
		lthird_int(target_of(scan)))
	{
		close_relation(scan);
		scan->startup.is_postponed = true;
	}
	else
	{
		OpenStatement *statement = statement_register(scan->node->ss.ps.state);

		scan->startup.awaits_locks = true;
		statement->locking_scans = lappend(statement->locking_scans, scan);
	}
}

void
scan_open(LakeScan *scan)
{
	if (scan->startup.is_postponed)
	{
		open_postponed(scan);
		pending_scan_prepare(scan->version.relation);
	}
	else if (scan->version.relation == NULL || scan->selection.is_stale)
		apply_selector(scan);
}

void
scan_selector(LakeScan *scan, LakeSelector *selector)
{
	if (scan->selection.is_deferred)
		evaluate_selector(scan, selector);
	else
		*selector = scan->version.relation->selector;
}

/*
 * Does evaluating the selector at startup fail?  The scan may be in a branch that is not taken, so
 * such an error must wait for its first row.
 */
static bool
selector_fails(LakeScan *scan)
{
	Expr	   *expr = scan->selection.expr;
	Datum		value;
	bool		is_null;

	return !scan->explain_only && !IsA(expr, Const) && !contain_volatile_functions((Node *) expr) &&
		!scan_value(scan, expr, &value, &is_null);
}

void
scan_begin_relation(LakeScan *scan)
{
	bool		is_worker = IsParallelWorker() &&
		scan->node->ss.ps.plan->parallel_aware;
	const ForeignScan *plan = (ForeignScan *) scan->node->ss.ps.plan;
	List	   *function = list_nth(plan->fdw_private, LAKE_PRIVATE_SELECTOR);
	List	   *feed;

	if (function == NIL)
	{
		begin_default(scan);
		return;
	}
	/* Check EXECUTE privilege on the function that the scan replaces. */
	privilege_check_execute(linitial_oid(function));
	feed = list_nth(plan->fdw_private, LAKE_PRIVATE_FEED);
	if (feed != NIL)
	{
		scan_feed_begin(scan, lsecond_oid(function), feed,
						list_nth(plan->fdw_private, LAKE_PRIVATE_ATTNUMS));
		scan->changes = changelog_scan_create(scan->context);
		scan->selection.is_deferred = true;
		return;
	}
	scan->selection.expr = linitial(plan->fdw_exprs);
	if (exprType((Node *) scan->selection.expr) == BYTEAOID)
		scan->changes = changelog_scan_create(scan->context);
	/* Subplans have slots, which the executor clears after the scan ends. */
	MemoryContextSwitchTo(scan->node->ss.ps.state->es_query_cxt);
	scan->selection.state = ExecInitExpr(scan->selection.expr, &scan->node->ss.ps);
	MemoryContextSwitchTo(scan->context);
	scan_collect_parameters((Node *) scan->selection.expr, &scan->selection.params);
	scan->selection.is_deferred = is_worker || scan->selection.params != NULL ||
		contain_subplans((Node *) scan->selection.expr) || selector_fails(scan);
	if (!scan->selection.is_deferred)
		apply_selector(scan);
}
