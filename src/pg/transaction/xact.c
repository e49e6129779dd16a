/*
 * Committing and aborting lake changes with the PostgreSQL transaction.
 *
 * A catalog entry that named a file before it was durable would leave the table
 * unreadable after a crash.  One that was updated without regard to a concurrent commit
 * would lose that commit's rows.
 *
 * Invariants:
 *
 * 1. All files are written and synced before any catalog entry is updated
 * (catalog_commit.c).
 *
 * 2. An entry is updated only if it still names the version that the commit was built
 * on.  Otherwise the commit is rebuilt on the new version and retried.  The table format
 * decides whether that version is a conflict, unless the transaction is SERIALIZABLE or
 * has used SELECT FOR UPDATE; see table_build.c.
 *
 * 3. Tables are committed in the order of entry_compare(), so that two commits cannot
 * deadlock, and external tables, which cannot be rolled back, come last.
 *
 * 4. We run before the pre-commit callbacks of other wrappers, so that a conflict aborts
 * their work too.
 *
 * 5. A transaction with lake changes cannot be prepared.
 *
 * As little as possible happens after the update, because the entries stay locked until
 * the transaction is durable.  A small change that is certain to lose its first attempt skips
 * it, and waits for the entry instead.
 */
#include "postgres.h"

#include "access/xact.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "io/store.h"
#include "io/uncommitted_files.h"
#include "pg/catalog/commit_intent.h"
#include "pg/catalog/external_reads.h"
#include "pg/catalog/metadata_cache.h"
#include "pg/catalog/upload_batch.h"
#include "pg/cleanup/redundant_metadata.h"
#include "pg/config/option.h"
#include "pg/pending/pending_names.h"
#include "pg/pending/pending_table.h"
#include "pg/pending/savepoint.h"
#include "pg/relation/recent_version.h"
#include "pg/relation/replica.h"
#include "pg/stats/commit_stats.h"
#include "pg/testing/injection_point.h"
#include "pg/transaction/catalog_commit.h"
#include "pg/transaction/commit_retry.h"
#include "pg/transaction/external_commit.h"
#include "pg/transaction/late_discard.h"
#include "pg/transaction/lock_wait.h"
#include "pg/transaction/recorded_settings.h"
#include "pg/transaction/table_build.h"
#include "pg/transaction/xact.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "table/catalog.h"
#include "table/changes.h"
#include "table/format.h"

/* Number of synced files to delete at abort, divided among the tables */
#define MAX_UNLINKS		64

/* A version that was loaded within this time is assumed to be still current */
#define RECENT_MS		1000

/* The limits of a commit that waits its turn; each table takes an entry of the lock table. */
#define MAX_QUEUED_TABLES	8
#define MAX_QUEUED_DELETES	100

/* The tables that a transaction commits */
typedef struct Commits
{
	int			count;
	TableBuild *tables;			/* sorted by entry_compare() */
	EntryCommit *entries;		/* in the same order */
	const char **settings;		/* likewise; see recorded_settings_of() */
	const EntryCommit *stale;	/* entry that failed the last attempt */
	bool		is_optimistic;	/* was the first refresh skipped? */
	MemoryContext context;
} Commits;

/* Statistics of the table that caused the current retry, or NULL */
static CommitStats *retried = NULL;
static instr_time retried_since;

void		(*xact_check_hook) (void) = NULL;

/* The argument of xact_init() */
static void (*before_end_hook) (int64 time_ms);

static void
refresh_entries(Commits *commits)
{
	for (int i = 0; i < commits->count; i++)
		entry_refresh(&commits->entries[i]);
}

/*
 * Chooses the bases of the first attempt, normally by loading the latest versions.  A brief
 * statement that only writes rows has just loaded its table.  If the commit checks its base anyway,
 * that version is used, since loading it again would waste a round trip.
 */
static void
choose_bases(Commits *commits)
{
	const TableBuild *first = &commits->tables[0];
	bool		is_remote_log = catalog_has(first->base->catalog, CATALOG_IS_TABLE_LOG) &&
		!format_stages_rows(first->base->table->format) && external_commit_is_remote(first->base);
	bool		checks_base = catalog_has(first->base->catalog, CATALOG_WRITES_METADATA) ||
		is_remote_log;
	bool		is_old = TimestampDifferenceExceeds(GetCurrentTransactionStartTimestamp(),
													GetCurrentTimestamp(), RECENT_MS);
	bool		is_brief = !IsTransactionBlock() && !is_old;

	commits->is_optimistic = commits->count == 1 && checks_base && is_brief &&
		first->entry->only_writes_rows && !IsolationIsSerializable();
	if (commits->is_optimistic)
		first->entry->commit.base = lake_relation_handle(first->base);
	else
		refresh_entries(commits);
}

/*
 * Is another session maintaining the table?  That session has no snapshot to protect the metadata
 * file that it reads, so redundant files must not be deleted.
 */
static bool
is_being_maintained(const LakeRelation *relation)
{
	LOCKTAG		tag = lock_tag(relation->key, LAKE_LOCK_MAINTENANCE);
	int			holders;

	pfree(GetLockConflicts(&tag, ShareLock, &holders));
	return holders > 0;
}

/* Makes the files of all tables durable, with one round of uploads. */
static void
sync_all(const Commits *commits)
{
	for (int i = 0; i < commits->count; i++)
		uncommitted_start_sync(commits->tables[i].table->relation->store->uncommitted);
	for (int i = 0; i < commits->count; i++)
	{
		ObjectStore *store = commits->tables[i].table->relation->store;

		uncommitted_sync(store, store->uncommitted);
	}
}

/*
 * Builds each table's commit on its entry's base, and syncs the files.  Also deletes redundant
 * metadata files, unless is_locked says that other sessions may be waiting for us.
 */
static void
build_all(Commits *commits, bool is_locked)
{
	table_build_all(commits->tables, commits->count);
	for (int i = 0; i < commits->count && !is_locked; i++)
	{
		const LakeRelation *relation = commits->tables[i].table->relation;

		if (commits->entries[i].commit.metadata_file != NULL && !is_being_maintained(relation))
			redundant_metadata_delete(relation, commits->entries[i].commit.base_table);
	}
	sync_all(commits);
	for (int i = 0; i < commits->count; i++)
	{
		const LakeRelation *relation = commits->tables[i].table->relation;
		TableCommit *commit = &commits->entries[i].commit;

		if (commit->new_table == NULL)
			continue;
		commits->settings[i] = recorded_settings_of(relation, commit->new_table);
		metadata_cache_add_written(relation->store, commit->new_table);
		commit->new_table = NULL;
	}
	table_build_await_time();
	injection_point("after-put");
}

/* ---- attempts and retries ---- */

/* Adds the duration of the current retry, if any, to the statistics. */
static void
end_retry(void)
{
	if (retried != NULL)
		commit_stats_add(retried, COMMIT_RETRY_US,
						 commit_stats_microseconds(&retried_since));
	retried = NULL;
}

/* Counts an attempt lost to another writer, and starts timing the retry. */
static void
record_failed_attempt(Commits *commits, const EntryCommit *stale)
{
	end_retry();
	commits->stale = stale;
	retried = stale->table->stats;
	INSTR_TIME_SET_CURRENT(retried_since);
	commit_stats_add(retried, COMMIT_CAS_LOSSES, 1);
}

/* Shows other sessions that we are about to commit the tables, unless they are too many. */
static void
join_queues(const Commits *commits)
{
	if (commits->count > MAX_QUEUED_TABLES)
		return;
	for (int i = 0; i < commits->count; i++)
		lock_queue_join(commits->tables[i].base);
}

/* Tries to commit all entries.  Returns false if one was stale. */
static bool
try_commit(Commits *commits)
{
	const EntryCommit *stale;

	/* Invariants 1 and 2 */
	for (int i = 0; i < commits->count; i++)
	{
		Assert(uncommitted_is_synced(commits->tables[i].table->relation->store->uncommitted));
		Assert(strcmp(commits->tables[i].built_on, commits->entries[i].commit.base.location) == 0);
	}
	injection_point("before-swap");
	join_queues(commits);
	stale = entries_commit(commits->entries, commits->count);
	if (stale != NULL)
		record_failed_attempt(commits, stale);
	return stale == NULL;
}

static RetryPolicy
retry_policy(const TableBuild *commit)
{
	const LakeTable *table = commit->table->relation->table;

	return table->format->retry_policy(table);
}

/* Initializes *retry with the strictest limits among the tables, and starts its timeout. */
static void
begin_retries(const Commits *commits, CommitRetry *retry)
{
	RetryLimit	retries = {PG_INT64_MAX};
	RetryLimit	total_ms = {PG_INT64_MAX};

	for (int i = 0; i < commits->count; i++)
	{
		RetryPolicy policy = retry_policy(&commits->tables[i]);
		const LakeRelation *base = commits->tables[i].base;
		bool		is_fixed = catalog_uses_log(base->catalog, base->table->format);

		if (policy.retries < retries.value)
			retries = (RetryLimit) {policy.retries, is_fixed};
		if (policy.total_ms < total_ms.value)
			total_ms = (RetryLimit) {policy.total_ms, is_fixed};
	}
	commit_retry_begin(retry, retries, total_ms);
}

/*
 * Counts a failed attempt, and updates the bases for the next one.  Raises 40001 if no retry is
 * allowed.  since is a snapshot from before the first attempt.
 *
 * It locks the catalog entries: with eight appending sessions, throughput is a third higher than
 * with a second unlocked attempt.  It backs off instead if the winner is an engine that our locks
 * do not block.
 */
static void
prepare_retry(Commits *commits, CommitRetry *retry, Snapshot since)
{
	const TableBuild *lost = &commits->tables[commits->stale - commits->entries];
	const char *reason = commit_retry_lost(retry);
	bool		has_guessed_base = commits->is_optimistic && retry->failures == 1;

	if (reason != NULL)
		table_build_throw_conflict(commits->stale, SERVER_CONFLICT_RETRIES, reason);
	if (!catalog_has(lost->base->catalog, CATALOG_JOINS_TRANSACTION) && !has_guessed_base &&
		!commit_intent_follows(lost->built_on, since))
	{
		RetryPolicy policy = retry_policy(lost);

		commit_retry_back_off(retry, &policy);
		refresh_entries(commits);
	}
	else
		entries_lock(commits->entries, commits->count);
}

/*
 * Logs each table's attempts and how long its entry has been locked so far.
 */
static void
log_commits(const Commits *commits)
{
	for (int i = 0; i < commits->count; i++)
	{
		const TableBuild *commit = &commits->tables[i];
		const LakeRelation *relation = commit->table->relation;

		ereport(DEBUG1,
				errmsg_internal("lake table \"%s.%s\": commit of snapshot %lld is ready after attempt %d; its catalog entry has been locked for %.3f ms",
								name_from_lake(relation->options->name_space),
								name_from_lake(relation->options->table),
								(long long) commit->attempt.snapshot_id,
								commit->attempts,
								commit_stats_microseconds(&commit->entry->locked_at) / 1000.0));
	}
}

/*
 * Should the transaction wait for other commits before it builds its own?  Only a small change
 * does.  A large one gains from an attempt that is lost, because a retry reuses its validation and
 * its rewritten manifests.
 *
 * A remote commit joins the queue here already.  Otherwise, all writers that arrive during its
 * uploads would build on the same base.
 */
static bool
should_wait_turn(const Commits *commits)
{
	bool		is_busy = false;

	for (int i = 0; i < commits->count; i++)
	{
		const PendingTable *table = commits->tables[i].table;

		if (commits->count > MAX_QUEUED_TABLES || commits->tables[i].built_count > 0 ||
			table->extent.is_truncated || table->extent.deletes > MAX_QUEUED_DELETES)
			return false;
		if (external_commit_is_remote(table->relation))
			lock_queue_join(commits->tables[i].base);
		is_busy = is_busy || lock_queue_is_busy(commits->tables[i].base);
	}
	return is_busy;
}

/*
 * Locks the entries, and only then builds the commits.  Building them earlier would write and sync
 * metadata for bases that other commits are about to replace.
 */
static void
build_in_turn(Commits *commits, CommitRetry *retry)
{
	for (int i = 0; i < commits->count; i++)
	{
		const LakeRelation *relation = commits->tables[i].table->relation;

		/* Do this before locking, so that nobody has to wait for it. */
		if (commits->tables[i].steps != NIL && !is_being_maintained(relation))
			redundant_metadata_delete(relation, commits->tables[i].base->table);
		commits->entries[i].commit.base = lake_relation_handle(commits->tables[i].base);
	}
	sync_all(commits);
	begin_retries(commits, retry);
	join_queues(commits);
	entries_lock(commits->entries, commits->count);
	build_all(commits, true);
}

/* Commits all tables, retrying until success, a conflict or a retry limit. */
static void
commit_tables(Commits *commits)
{
	Snapshot	since = RegisterSnapshot(GetLatestSnapshot());
	CommitRetry retry;

	if (should_wait_turn(commits))
		build_in_turn(commits, &retry);
	else
	{
		choose_bases(commits);
		build_all(commits, false);
		begin_retries(commits, &retry);
	}
	while (!try_commit(commits))
	{
		prepare_retry(commits, &retry, since);
		build_all(commits, true);
	}
	UnregisterSnapshot(since);
	end_retry();
	for (int i = 0; i < commits->count; i++)
	{
		PendingTable *table = commits->tables[i].table;
		const TableCommit *commit = &commits->entries[i].commit;

		table->is_committed = commit->updates != NULL;
		if (table->is_committed)
			recorded_settings_store(table->relation, commits->settings[i], commit->metadata_file);
		if (table->is_committed && table->relation->is_replica)
			replica_write.note_commit(table, commit->base.location, commit->metadata_file);
	}
	injection_point("after-swap");
	log_commits(commits);
}

/* ---- callbacks and hooks ---- */

static int
compare_tables(const void *a, const void *b)
{
	return entry_compare(((const TableBuild *) a)->table->relation,
						 ((const TableBuild *) b)->table->relation);
}

/*
 * Rejects changes to external tables that cannot be committed
 * atomically.  External tables sort last, so it is enough to check neighbors.
 */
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

/* Writes the remaining rows, and collects the changed or locked tables. */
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
		late_discard_begin(commit->table->relation);
		table_build_begin(commit);
		if (commit->steps != NIL || commit->is_locked)
		{
			commit->table->stats = relation_commit_stats(commit->table->relation);
			commits->count++;
		}
	}
	qsort(commits->tables, commits->count, sizeof *commits->tables,
		  compare_tables);
	check_atomic(commits);
	commits->entries = palloc0_array(EntryCommit, count);
	commits->settings = palloc0_array(const char *, count);
	for (int i = 0; i < commits->count; i++)
	{
		TableBuild *build = &commits->tables[i];
		EntryCommit *entry = &commits->entries[i];

		build->entry = entry;
		entry->table = build->table;
		entry->commit.ident = options_ident(build->base->options);
		entry->may_update = build->steps != NIL;
		entry->only_writes_rows = build->built_count == 0 && !build->is_locked;
	}
}

static void
commit_error_context(void *arg)
{
	errcontext("committing lake tables");
}

/* Commits the pending changes, and returns their time or 0.  An error aborts the transaction. */
static int64
pre_commit(void)
{
	Commits		commits = {0};
	MemoryContext caller;
	ErrorContextCallback context = {
		.previous = error_context_stack,
		.callback = commit_error_context
	};

	if (dlist_is_empty(&pending_tables))
	{
		external_reads_validate();
		return 0;
	}
	error_context_stack = &context;
	/* Make catalog rows inserted by the last command visible. */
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
		external_commit_check_failure();
		commit_timer_rethrow();
	}
	PG_END_TRY();
	commit_timer_stop();
	external_commit_finish();
	MemoryContextSwitchTo(caller);
	error_context_stack = context.previous;
	return commits.count > 0 ? commits.tables[0].time_ms : 0;
}

/*
 * On abort, deletes the files that we synced, up to a limit; no snapshot
 * references them.  The rest become orphan files.
 */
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

/* Counts the commits, now that they can no longer be rolled back. */
static void
count_commits(void)
{
	dlist_iter	iter;

	dlist_foreach(iter, &pending_tables)
	{
		PendingTable *table = dlist_container(PendingTable, node, iter.cur);

		if (table->is_committed)
			commit_stats_add(table->stats, COMMIT_COMMITS, 1);
	}
}

/* Transaction callback: commits the pending changes, or discards them. */
static void
end_transaction(XactEvent event, void *arg)
{
	if (xact_check_hook != NULL &&
		(event == XACT_EVENT_PRE_COMMIT || event == XACT_EVENT_PRE_PREPARE))
		xact_check_hook();
	switch (event)
	{
		case XACT_EVENT_PRE_COMMIT:
			upload_batch_flush();
			pending_discard_dropped();
			before_end_hook(pre_commit());
			break;
		case XACT_EVENT_PRE_PREPARE:
			if (!dlist_is_empty(&pending_tables))
				ereport(ERROR,
						errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("cannot PREPARE a transaction that has written to lake tables"));
			external_reads_validate();
			before_end_hook(0);
			break;
		case XACT_EVENT_ABORT:
			commit_timer_stop();
			end_retry();
			remove_files();
			pending_forget();
			break;
		case XACT_EVENT_COMMIT:
			if (!dlist_is_empty(&pending_tables))
				recent_version_forget_all();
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

/* Registers our callback again, since callbacks run in reverse order of registration. */
void
xact_run_first(void)
{
	UnregisterXactCallback(end_transaction, NULL);
	RegisterXactCallback(end_transaction, NULL);
}

/*
 * Moves our callback ahead of that of another wrapper, which registers it on first use.  That can
 * be after our last write.
 */
void
xact_end_statement(void)
{
	if (!dlist_is_empty(&pending_tables) || external_reads_exist())
		xact_run_first();
}

void
xact_init(void (*before_end) (int64 time_ms))
{
	before_end_hook = before_end;
	RegisterXactCallback(end_transaction, NULL);
	RegisterSubXactCallback(end_subtransaction, NULL);
}
