/*
 * Starting the executor under a snapshot that follows the statement's locks.
 *
 * A statement that has waited for a row must see its new version.  If only the target were read
 * at that later time, a DELETE of orphans would see a new child without its new parent.  So a
 * READ COMMITTED statement gets a new snapshot for all of its tables.
 *
 * The keys to lock are known only once the executor has checked privileges, pruned partitions
 * and opened the tables.  We therefore start it, take the locks, and start it again if the
 * snapshot has become outdated.
 *
 * Invariants:
 *
 * 1. An abandoned attempt has changed no row, and run no trigger or volatile expression.
 *
 * 2. Each restart follows a new lock, or a concurrent move of a row that the statement needs.  The
 * locks and the rows that it has got are kept.  That bounds their number.
 *
 * 3. Once a statement runs, it keeps its snapshot.  If a row has changed since, the statement
 * or its COMMIT fails with 40001.
 */
#include "postgres.h"

#include "access/relation.h"
#include "access/xact.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "pg/executor/modify/statement_start.h"
#include "pg/executor/scan/scan_bind.h"
#include "pg/executor/scan/scan_open.h"
#include "pg/pending/statement.h"
#include "pg/transaction/lock.h"
#include "pg/util/compat.h"
#include "pg/util/internal_query.h"

/*
 * Further restarts require a locked row to have changed.  A stream of new rows that match a
 * condition could otherwise keep a statement from running.
 */
#define UNCONDITIONAL_RESTARTS	2

static bool
may_lock(const QueryDesc *query)
{
	return compat_has_result_relations(query->plannedstmt) || query->plannedstmt->rowMarks != NIL;
}

/* Do the rules, which may be NULL, turn a command into several queries? */
static bool
splits_command(const RuleLock *rules, CmdType command)
{
	bool		is_replaced = false;
	int			actions = 0;

	for (int i = 0; rules != NULL && i < rules->numLocks; i++)
	{
		const RewriteRule *rule = rules->rules[i];

		if (rule->event != command)
			continue;
		actions += list_length(rule->actions);
		is_replaced |= rule->isInstead && rule->qual == NULL;
	}
	return actions > (is_replaced ? 1 : 0);
}

/*
 * May rules have rewritten the statement into several queries?  In a rule's action, only the
 * required privileges show which view was the target, and of which command.
 */
static bool
has_rules(const PlannedStmt *plan)
{
	bool		found = !plan->canSetTag;

	foreach_ptr(RangeTblEntry, rte, plan->rtable)
	{
		AclMode		required = compat_plan_privileges(plan, rte);
		Relation	rel;

		/* A locking clause requires the UPDATE privilege, but fires no rule. */
		if (plan->commandType == CMD_SELECT || !OidIsValid(rte->relid) ||
			rte->rellockmode == RowShareLock || (required & ~ACL_SELECT) == 0)
			continue;
		rel = relation_open(rte->relid, AccessShareLock);
		found |= (required & ACL_INSERT) != 0 && splits_command(rel->rd_rules, CMD_INSERT);
		found |= (required & ACL_UPDATE) != 0 && splits_command(rel->rd_rules, CMD_UPDATE);
		found |= (required & ACL_DELETE) != 0 && splits_command(rel->rd_rules, CMD_DELETE);
		relation_close(rel, AccessShareLock);
	}
	return found;
}

/* Must the query agree with others that use its snapshot? */
static bool
shares_snapshot(const QueryDesc *query)
{
	return IsolationUsesXactSnapshot() || has_rules(query->plannedstmt) ||
		strcmp(query->sourceText, INTERNAL_QUERY_TEXT) == 0;
}

/*
 * Has any transaction ended since the snapshot?  Comparing versions would not do, since a commit
 * appears in an external catalog before its changes to local tables do.
 */
static bool
is_outdated(Snapshot snapshot)
{
	Snapshot	now = GetTransactionSnapshot();

	return now->xmax != snapshot->xmax || now->xcnt != snapshot->xcnt;
}

/* The statement must not see more of its own transaction than before. */
static void
renew_snapshot(QueryDesc *query)
{
	Snapshot	old = query->snapshot;

	/* Invariant 3 */
	Assert(query->estate == NULL);
	query->snapshot = RegisterSnapshot(GetTransactionSnapshot());
	query->snapshot->curcid = old->curcid;
	UnregisterSnapshot(old);
}

/* Ends the executor without running writable CTEs, or being counted by pg_stat_statements. */
static void
abandon(QueryDesc *query)
{
	/* Invariant 1 */
	Assert(query->estate->es_processed == 0);
	query->estate->es_auxmodifytables = NIL;
	compat_query_instrumentation(query) = NULL;
	standard_ExecutorFinish(query);
	ExecutorEnd(query);
}

static bool
rows_are_current(const List *scans)
{
	foreach_ptr(const LakeScan, scan, scans)
	{
		if (!lock_rows_are_current(scan->version.relation, scan->startup.locked_rows))
			return false;
	}
	return true;
}

/* Takes the row locks of a started query.  Returns false if it needs a new snapshot. */
static bool
lock_rows(const QueryDesc *query, int restarts)
{
	MemoryContext caller = MemoryContextSwitchTo(query->estate->es_query_cxt);
	List	   *scans = statement_register(query->estate)->locking_scans;
	bool		is_shared = scans != NIL && shares_snapshot(query);
	List	   *newly_locked = NIL;
	bool		keeps_snapshot;

	foreach_ptr(LakeScan, scan, scans)
	{
		if (scan_lock_rows(scan))
			newly_locked = lappend(newly_locked, scan);
	}
	keeps_snapshot = is_shared || newly_locked == NIL || !is_outdated(query->snapshot) ||
		(restarts >= UNCONDITIONAL_RESTARTS && rows_are_current(newly_locked));
	MemoryContextSwitchTo(caller);
	if (!keeps_snapshot)
		return false;
	foreach_ptr(LakeScan, scan, scans)
		scan_finish_startup(scan, is_shared);
	return true;
}

/* Calls "prepare", and raises 40001 if the query needs a new snapshot but cannot have one. */
static bool
prepare_rows(QueryDesc *query, PrepareRows prepare)
{
	if (prepare(query))
		return true;
	if (shares_snapshot(query))
		ereport(ERROR,
				errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				errmsg("could not serialize access due to concurrent update"));
	return false;
}

void
statement_start(QueryDesc *query, int eflags, ExecutorStart_hook_type start, PrepareRows prepare)
{
	if ((eflags & EXEC_FLAG_EXPLAIN_ONLY) == 0 && lock_start_query(query) &&
		!shares_snapshot(query))
		renew_snapshot(query);
	for (int restarts = 0;; restarts++)
	{
		bool		is_pushed = statement_push_snapshot(query);
		bool		is_ready;

		start(query, eflags);
		is_ready = !may_lock(query) || lock_rows(query, restarts);
		if (is_ready && (eflags & EXEC_FLAG_EXPLAIN_ONLY) == 0)
			is_ready = prepare_rows(query, prepare);
		if (is_pushed)
			PopActiveSnapshot();
		if (is_ready)
			return;
		abandon(query);
		renew_snapshot(query);
	}
}

bool
statement_can_restart(const QueryDesc *query)
{
	return !shares_snapshot(query);
}

bool
statement_is_outdated(const QueryDesc *query)
{
	return is_outdated(query->snapshot);
}

bool
statement_push_snapshot(const QueryDesc *query)
{
	if (!may_lock(query) || query->snapshot == NULL || !ActiveSnapshotSet() ||
		GetActiveSnapshot() == query->snapshot)
		return false;
	PushActiveSnapshot(query->snapshot);
	return true;
}
