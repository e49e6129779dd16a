/*
 * From staged tables to commits, in PRE_COMMIT.
 *
 * Files are written and made durable with no lock held.  Then the tables'
 * pointers are swapped (pointer.c): when one of them has moved, the commit is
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
#include "pg/catalog/metadata_cache.h"
#include "pg/config/option.h"
#include "pg/pending/conflict_error.h"
#include "pg/pending/pending_chain.h"
#include "pg/pending/pending_changes.h"
#include "pg/pending/pending_layout.h"
#include "pg/pending/pending_rebase.h"
#include "pg/pending/pending_table.h"
#include "pg/pending/savepoint.h"
#include "pg/relation/commit_stats.h"
#include "pg/relation/relation.h"
#include "pg/testing/injection_point.h"
#include "pg/transaction/catalog_commit.h"
#include "pg/transaction/commit_retry.h"
#include "pg/transaction/external_commit.h"
#include "pg/transaction/file_cleanup.h"
#include "pg/transaction/xact.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "table/catalog.h"
#include "table/changes.h"
#include "table/format.h"

/* files that an aborted transaction removes at once, of all tables together */
#define MAX_UNLINKS		64

typedef struct TableBuild
{
	PendingTable *table;
	EntryCommit *entry;
	const LakeRelation *base;	/* what others see of it, as it was read */
	List	   *steps;			/* LakeCommit, each on the former; NIL: rows
								 * were locked, nothing has changed */
	int			made_count;		/* steps that have been built on the base */
	List	   *versions;		/* metadata files that they have made */
	const char *built_on;		/* metadata location; NULL: not built yet */
	const char *settled_on;		/* the same, of what leftovers agree with */
	CommitAttempt attempt;		/* of the last step */
	bool		is_locked;		/* the base must be the newest */
	int			tries;
} TableBuild;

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

/* ---- errors ---- */

static pg_noinline void
throw_conflict(const EntryCommit *entry, int kind, const char *reason)
{
	conflict_throw(pending_base(entry->table), entry->table,
				   entry->commit.base.location, kind, reason);
}

/* ---- building ---- */

static void
begin_commit(TableBuild *commit)
{
	PendingTable *table = commit->table;
	const TableFormat *format = table->relation->table->format;
	const ChangeSet *changes = pending_changes(table);

	commit->base = pending_base(table);
	commit->settled_on = pending_first(table)->relation->table->metadata_location;
	for (int i = 0; i < list_length(table->commits); i++)
		format->commit_discard_originals(list_nth(table->commits, i));
	commit->steps = list_copy(table->commits);
	commit->made_count = list_length(commit->steps);
	commit->versions = list_copy(table->versions);
	if (changes != NULL)
		commit->steps =
			lappend(commit->steps,
					format->commit_create(lake_arena_of(table->context),
										  pending_commit_options(table, changes)));
	for (const PendingTable *log = table; log != NULL; log = log->previous)
	{
		ListCell   *cell;

		commit->is_locked |= log->extent.is_locked;
		foreach(cell, log->superseded)
			uncommitted_discard(table->relation->store->puts, lfirst(cell));
	}
}

/* Intermediate versions are private; the catalog writes the final one. */
static void
discard_versions(TableBuild *commit)
{
	ListCell   *cell;

	foreach(cell, commit->versions)
		uncommitted_discard(commit->table->relation->store->puts, lfirst(cell));
	commit->versions = NIL;
}

/*
 * Builds the commits from index first on.  head is the result of applying the
 * earlier ones to committed.  Returns the updates of all steps, or NULL if they
 * change nothing.
 */
static const TableUpdates *
build_steps(TableBuild *commit, int first, const LakeTable *committed,
			const LakeTable *head)
{
	const LakeRelation *relation = commit->table->relation;
	const char *location = head->metadata_location;
	LakeRelation base = *relation;

	base.table = committed;
	commit->attempt.snapshot_id = head->current_snapshot == NULL ? -1 :
		head->current_snapshot->id;
	for (int i = first; i < list_length(commit->steps); i++)
	{
		LakeCommit *step = list_nth(commit->steps, i);

		pending_validate_truncated(commit->table, i, location);
		commit->attempt = head->format->commit_build(step, head);
		if (commit->attempt.conflict != NULL)
			throw_conflict(commit->entry, commit->attempt.conflict_kind,
						   commit->attempt.conflict);
		if (!commit->attempt.changed || i + 1 == list_length(commit->steps))
			continue;
		location = pending_write_version(&base, commit->attempt.updates);
		commit->versions = lappend(commit->versions, (void *) location);
		head = lake_table_at(relation, location);
	}
	discard_versions(commit);
	return head->format->commit_updates(llast(commit->steps));
}

/* writes what the head asks for, and counts what it has to do with others */
static void
build_on(TableBuild *commit, const LakeTable *head)
{
	const LakeRelation *relation = commit->table->relation;
	CommitStats *stats = commit->table->stats;
	uint64		before = relation->store->bytes_written;
	const char *location = head->metadata_location;
	TableCommit *change = &commit->entry->commit;
	bool		is_moved = strcmp(location,
								  commit->base->table->metadata_location) != 0;

	/* where nobody else was, what has been made already is the beginning */
	if (!is_moved && commit->tries == 0 && commit->made_count > 0)
		change->updates = build_steps(commit, commit->made_count, head, relation->table);
	else
		change->updates = build_steps(commit, 0, head, head);
	change->base_table = head;
	catalog_prepare(relation->catalog, lake_current_arena(), change);
	if (commit->tries++ > 0)
		commit_stats_add(stats, COMMIT_BYTES_REWRITTEN,
						 relation->store->bytes_written - before);
	if (is_moved)
		commit_stats_add(stats, COMMIT_REBASES, 1);
	commit->entry->snapshot_id = commit->attempt.snapshot_id;
}

static void
build(TableBuild *commit)
{
	const LakeTable *base = commit->base->table;
	const char *location = commit->entry->commit.base.location;
	const LakeTable *head;

	if (commit->built_on != NULL && strcmp(commit->built_on, location) == 0)
		return;
	if (strcmp(location, base->metadata_location) != 0)
	{
		if (commit->is_locked)
			throw_conflict(commit->entry, SERVER_CONFLICT_LOCKED_ROWS,
						   "The table has changed since its rows were locked by SELECT FOR UPDATE or SHARE.");
		if (IsolationIsSerializable())
			throw_conflict(commit->entry, SERVER_CONFLICT_SERIALIZABLE,
						   "The table has changed since this SERIALIZABLE transaction began.");
	}
	commit->built_on = location;
	if (commit->steps == NIL)
		return;
	head = metadata_cache_open(commit->base->store, &commit->entry->commit.base,
							   CurrentMemoryContext);
	pending_check_table(commit->table, head, true);
	build_on(commit, head);
}

static void
find_heads(Commits *commits)
{
	for (int i = 0; i < commits->count; i++)
		entry_refresh(&commits->entries[i]);
}

/* what was found superfluous on one head can be needed on another */
static void
settle_leftovers(TableBuild *commit)
{
	if (strcmp(commit->settled_on, commit->built_on) == 0)
		return;
	file_cleanup_recheck(commit->base, &commit->entry->commit);
	commit->settled_on = commit->built_on;
}

/* writes what the heads ask for, until the disk has it */
static void
build_all(Commits *commits)
{
	for (int i = 0; i < commits->count; i++)
		build(&commits->tables[i]);
	for (int i = 0; i < commits->count; i++)
	{
		ObjectStore *store = commits->tables[i].table->relation->store;

		uncommitted_sync(store, store->puts);
	}
	for (int i = 0; i < commits->count; i++)
		settle_leftovers(&commits->tables[i]);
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
		throw_conflict(commits->loser, SERVER_CONFLICT_RETRIES, reason);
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
		begin_commit(commit);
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

		(void) uncommitted_remove_synced(table->relation->store->puts,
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
	pending_rebase_init();
	RegisterXactCallback(end_transaction, NULL);
	RegisterSubXactCallback(end_subtransaction, NULL);
	previous_executor_end = ExecutorEnd_hook;
	ExecutorEnd_hook = executor_end;
	previous_utility = ProcessUtility_hook;
	ProcessUtility_hook = utility;
}
