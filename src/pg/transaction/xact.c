/*
 * From staged tables to commits, in PRE_COMMIT.
 *
 * Files are written and made durable with no lock held.  Then the tables'
 * pointers are swapped (catalog_commit.c): when one of them has moved, the commit is
 * built anew on the new head, and tried again (see prepare_retry).  After
 * the swap nothing is done but to return, since the pointers stay locked until
 * the transaction is durable.
 *
 * Whether a moved pointer is a conflict is the format's to say, except in
 * SERIALIZABLE, where it always is (decisions 6.1).
 */
#include "postgres.h"

#include "access/transam.h"
#include "access/xact.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "tcop/utility.h"
#include "utils/acl.h"
#include "utils/guc.h"
#include "utils/snapmgr.h"

#include "io/store.h"
#include "io/uncommitted_files.h"
#include "pg/catalog/commit_intent.h"
#include "pg/catalog/external_reads.h"
#include "pg/config/option.h"
#include "pg/pending/pending_rebase.h"
#include "pg/pending/pending_table.h"
#include "pg/pending/savepoint.h"
#include "pg/relation/commit_stats.h"
#include "pg/relation/relation.h"
#include "pg/testing/injection_point.h"
#include "pg/transaction/catalog_commit.h"
#include "pg/transaction/commit_retry.h"
#include "pg/transaction/external_commit.h"
#include "pg/transaction/table_build.h"
#include "pg/transaction/xact.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "table/catalog.h"
#include "table/changes.h"
#include "table/format.h"

/* files that an aborted transaction removes at once, of all tables together */
#define MAX_UNLINKS		64

typedef struct Commits
{
	int			count;
	TableBuild *tables;		/* by key */
	EntryCommit *entries;		/* in the same order */
	const EntryCommit *loser;	/* of the last try: it had moved */
	MemoryContext context;
} Commits;

/* whose lost swap is being made up for, and since when; NULL: nobody's */
static CommitStats *retried = NULL;
static instr_time retried_since;

static ExecutorEnd_hook_type previous_executor_end = NULL;
static ProcessUtility_hook_type previous_utility = NULL;

static void
find_heads(Commits *commits)
{
	for (int i = 0; i < commits->count; i++)
		entry_refresh(&commits->entries[i]);
}

/* writes what the heads ask for, until the disk has it */
static void
build_all(Commits *commits)
{
	for (int i = 0; i < commits->count; i++)
		table_build_attempt(&commits->tables[i]);
	for (int i = 0; i < commits->count; i++)
	{
		ObjectStore *store = commits->tables[i].table->relation->store;

		uncommitted_sync(store, store->uncommitted);
	}
	for (int i = 0; i < commits->count; i++)
		table_build_recheck_files(&commits->tables[i]);
	injection_point("after-put");
}

/* ---- tries ---- */

static void
end_retry(void)
{
	if (retried != NULL)
		commit_stats_add(retried, COMMIT_RETRY_US,
						 commit_stats_microseconds(&retried_since));
	retried = NULL;
}

/* a swap that somebody else was faster with */
static void
lose_swap(Commits *commits, const EntryCommit *loser)
{
	end_retry();
	commits->loser = loser;
	retried = loser->table->stats;
	INSTR_TIME_SET_CURRENT(retried_since);
	commit_stats_add(retried, COMMIT_CAS_LOSSES, 1);
}

static bool
try_swaps(Commits *commits)
{
	const EntryCommit *loser;

	injection_point("before-swap");
	loser = entries_commit(commits->entries, commits->count);
	if (loser != NULL)
		lose_swap(commits, loser);
	return loser == NULL;
}

static RetryPolicy
retry_policy(const TableBuild *commit)
{
	const LakeTable *table = commit->table->relation->table;

	return table->format->retry_policy(table);
}

/* The strictest limits among the tables apply to the transaction. */
static void
begin_retries(const Commits *commits, CommitRetry *retry)
{
	int64		retries = PG_INT64_MAX;
	int64		total_ms = PG_INT64_MAX;

	for (int i = 0; i < commits->count; i++)
	{
		RetryPolicy policy = retry_policy(&commits->tables[i]);

		retries = Min(retries, policy.retries);
		total_ms = Min(total_ms, policy.total_ms);
	}
	commit_retry_begin(retry, retries, total_ms);
}

/*
 * After a failed attempt, lock the catalog entries before rebuilding: eight
 * appending sessions commit a third more than with a second unlocked attempt.
 * Back off instead if the winner is an engine that our locks do not stop.
 * since is a snapshot from before the first attempt.
 */
static void
prepare_retry(Commits *commits, CommitRetry *retry, Snapshot since)
{
	const TableBuild *lost = &commits->tables[commits->loser - commits->entries];
	const char *reason = commit_retry_lost(retry);

	if (reason != NULL)
		table_build_throw_conflict(commits->loser, SERVER_CONFLICT_RETRIES, reason);
	if (!lost->base->catalog->ops->transactional &&
		!commit_intent_follows(lost->built_on, since))
	{
		RetryPolicy policy = retry_policy(lost);

		commit_retry_back_off(retry, &policy);
		find_heads(commits);
	}
	else
		entries_lock(commits->entries, commits->count);
}

/* how long others have waited for us so far, who now wait for the disk */
static void
report(const Commits *commits)
{
	for (int i = 0; i < commits->count; i++)
	{
		const TableBuild *commit = &commits->tables[i];
		const LakeRelation *relation = commit->table->relation;

		ereport(DEBUG1,
				(errmsg_internal("lake table \"%s.%s\": commit of snapshot %lld is ready after %d tries; its pointer has been locked for %.3f ms",
								 name_from_lake(relation->options->name_space),
								 name_from_lake(relation->options->table),
								 (long long) commit->attempt.snapshot_id,
								 commit->tries,
								 commit_stats_microseconds(&commit->entry->locked_at) / 1000.0)));
	}
}

static void
commit_tables(Commits *commits)
{
	Snapshot	since = RegisterSnapshot(GetLatestSnapshot());
	CommitRetry retry;

	find_heads(commits);
	build_all(commits);
	begin_retries(commits, &retry);
	while (!try_swaps(commits))
	{
		prepare_retry(commits, &retry, since);
		build_all(commits);
	}
	UnregisterSnapshot(since);
	end_retry();
	for (int i = 0; i < commits->count; i++)
		commits->tables[i].table->is_swapped =
			commits->entries[i].commit.updates != NULL;
	injection_point("after-swap");
	report(commits);
}

/* ---- the callbacks ---- */

static int
compare_tables(const void *a, const void *b)
{
	return entry_compare(((const TableBuild *) a)->table->relation,
						   ((const TableBuild *) b)->table->relation);
}

/* External tables sort last, so it is enough to check adjacent changes. */
static void
check_atomic(const Commits *commits)
{
	const LakeRelation *previous = NULL;

	for (int i = 0; i < commits->count; i++)
	{
		const LakeRelation *relation = commits->tables[i].table->relation;

		if (commits->tables[i].steps == NIL)
			continue;
		if (previous != NULL)
			external_commit_check_pair(previous, relation);
		previous = relation;
	}
}

static void
begin_commits(Commits *commits)
{
	dlist_iter	iter;
	int			count = 0;

	dlist_foreach(iter, &pending_tables)
		count++;
	commits->tables = palloc0_array(TableBuild, count);
	dlist_foreach(iter, &pending_tables)
	{
		TableBuild *commit = &commits->tables[commits->count];

		memset(commit, 0, sizeof *commit);
		commit->table = dlist_container(PendingTable, node, iter.cur);
		table_build_begin(commit);
		if (commit->steps != NIL || commit->is_locked)
		{
			commit->table->stats = commit_stats_of(commit->table->relation);
			commits->count++;
		}
	}
	qsort(commits->tables, commits->count, sizeof *commits->tables,
		  compare_tables);
	check_atomic(commits);
	commits->entries = palloc0_array(EntryCommit, count);
	for (int i = 0; i < commits->count; i++)
	{
		commits->tables[i].entry = &commits->entries[i];
		commits->entries[i].table = commits->tables[i].table;
		commits->entries[i].commit.ident =
			options_ident(commits->tables[i].base->options);
		commits->entries[i].may_move = commits->tables[i].steps != NIL;
	}
}

static void
add_context(void *arg)
{
	errcontext("committing lake tables");
}

static void
pre_commit(void)
{
	Commits		commits = {0};
	MemoryContext caller;
	ErrorContextCallback context = {
		.previous = error_context_stack,
		.callback = add_context
	};

	if (dlist_is_empty(&pending_tables))
	{
		external_reads_validate();
		return;
	}
	error_context_stack = &context;
	/* rows of the catalog that the last command added count as well */
	CommandCounterIncrement();
	commits.context = AllocSetContextCreate(TopTransactionContext,
											"lake commit",
											ALLOCSET_DEFAULT_SIZES);
	caller = MemoryContextSwitchTo(commits.context);
	commit_timer_start();
	PG_TRY();
	{
		injection_point_defer("before-commit-record");
		injection_point("before-put");
		begin_commits(&commits);
		if (commits.count > 0)
			commit_tables(&commits);
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(caller);
		commit_timer_rethrow();
	}
	PG_END_TRY();
	commit_timer_stop();
	external_commit_finish();
	MemoryContextSwitchTo(caller);
	error_context_stack = context.previous;
}

/* what an aborted transaction published is nobody's */
static void
remove_files(void)
{
	dlist_iter	iter;
	size_t		count = 0;

	dlist_foreach(iter, &pending_tables)
		count++;
	dlist_foreach(iter, &pending_tables)
	{
		PendingTable *table = dlist_container(PendingTable, node, iter.cur);

		(void) uncommitted_remove_synced(table->relation->store->uncommitted,
										 Max(MAX_UNLINKS / count, 1));
	}
}

/* now that nothing can undo them */
static void
count_commits(void)
{
	dlist_iter	iter;

	dlist_foreach(iter, &pending_tables)
	{
		PendingTable *table = dlist_container(PendingTable, node, iter.cur);

		if (table->is_swapped)
			commit_stats_add(table->stats, COMMIT_COMMITS, 1);
	}
}

static void
end_transaction(XactEvent event, void *arg)
{
	switch (event)
	{
		case XACT_EVENT_PRE_COMMIT:
			pre_commit();
			break;
		case XACT_EVENT_PRE_PREPARE:
			if (!dlist_is_empty(&pending_tables))
				ereport(ERROR,
						(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						 errmsg("cannot PREPARE a transaction that has written to lake tables")));
			external_reads_validate();
			break;
		case XACT_EVENT_ABORT:
			commit_timer_stop();
			end_retry();
			remove_files();
			pending_forget();
			break;
		case XACT_EVENT_COMMIT:
			count_commits();
			pending_forget();
			break;
		default:
			break;
	}
}

static void
end_subtransaction(SubXactEvent event, SubTransactionId id,
				   SubTransactionId parent, void *arg)
{
	if (event == SUBXACT_EVENT_ABORT_SUB)
		pending_end_subtransaction(false, GetCurrentTransactionNestLevel());
	else if (event == SUBXACT_EVENT_COMMIT_SUB)
		pending_end_subtransaction(true, GetCurrentTransactionNestLevel());
}

void
xact_run_first(void)
{
	UnregisterXactCallback(end_transaction, NULL);
	RegisterXactCallback(end_transaction, NULL);
}

/*
 * Another wrapper registers its callback when it is used first, which can be
 * after our last statement: so it is looked to after each statement.
 */
static void
executor_end(QueryDesc *query)
{
	if (previous_executor_end != NULL)
		previous_executor_end(query);
	else
		standard_ExecutorEnd(query);
	if (!dlist_is_empty(&pending_tables) || external_reads_exist())
		xact_run_first();
}

/* COPY and TRUNCATE use other wrappers, too, and have no executor to end */
static void
utility(PlannedStmt *statement, const char *query, bool is_read_only_tree,
		ProcessUtilityContext context, ParamListInfo params,
		QueryEnvironment *environment, DestReceiver *receiver,
		QueryCompletion *completion)
{
	if (previous_utility != NULL)
		previous_utility(statement, query, is_read_only_tree, context, params,
						 environment, receiver, completion);
	else
		standard_ProcessUtility(statement, query, is_read_only_tree, context,
								params, environment, receiver, completion);
	if (!dlist_is_empty(&pending_tables) || external_reads_exist())
		xact_run_first();
}

void
xact_init(void)
{
	RegisterXactCallback(end_transaction, NULL);
	RegisterSubXactCallback(end_subtransaction, NULL);
	previous_executor_end = ExecutorEnd_hook;
	ExecutorEnd_hook = executor_end;
	previous_utility = ProcessUtility_hook;
	ProcessUtility_hook = utility;
}
