/*
 * Building one table's updates on the latest version in its catalog.
 *
 * A transaction's changes to a table are a series of steps: the commits of
 * its chain, followed by the rows of its last log.  Each step is built on the
 * result of the previous one, and the catalog receives them as one commit.
 *
 * Invariants:
 *
 * 1. The updates are built on the version that the catalog will compare its entry with.
 *
 * 2. A SERIALIZABLE transaction commits only on the version that it has read.
 *
 * 3. The metadata files between the steps are discarded before the commit, since nothing
 * will refer to them.
 *
 * 4. When all tables have been built, their updates get one timestamp.  Otherwise time
 * travel could show half of the transaction, and a rollback to that time would make it
 * permanent.
 */
#include "postgres.h"

#include "access/xact.h"

#include "catalogs/metadata_file.h"
#include "data/conflict/transaction_record.h"
#include "io/uncommitted_files.h"
#include "pg/catalog/metadata_cache.h"
#include "pg/datum/value_from_datum.h"
#include "pg/pending/conflict_error.h"
#include "pg/pending/pending_chain.h"
#include "pg/pending/pending_changes.h"
#include "pg/pending/pending_keys.h"
#include "pg/pending/pending_layout.h"
#include "pg/pending/pending_log.h"
#include "pg/pending/pending_rebase.h"
#include "pg/pending/pending_table.h"
#include "pg/pending/spill.h"
#include "pg/relation/relation.h"
#include "pg/relation/replica.h"
#include "pg/stats/commit_stats.h"
#include "pg/transaction/changed_tables.h"
#include "pg/transaction/external_commit.h"
#include "pg/transaction/table_build.h"
#include "pg/transaction/writer_lock.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "table/catalog.h"
#include "table/changes.h"
#include "table/format.h"
#include "table/history.h"

/* Iceberg's Java library cannot commit to a table whose time is further ahead of its clock. */
#define MAX_CLOCK_SKEW_MS	60000

/* ---- errors ---- */

void
table_build_throw_conflict(const EntryCommit *entry, int kind, const char *reason)
{
	const LakeRelation *base = pending_base(entry->table);

	conflict_throw(base, entry->table,
				   metadata_cache_open(base->store, &entry->commit.base, CurrentMemoryContext),
				   kind, reason);
}

/* ---- building ---- */

/* Writes the files of the last log, and sets up the steps on its base. */
static void
create_steps(TableBuild *commit)
{
	PendingTable *table = commit->table;
	const TableFormat *format = table->relation->table->format;
	const ChangeSet *changes = pending_changes(table);

	commit->base = pending_base(table);
	for (int i = 0; i < list_length(table->basis.commits); i++)
		format->commit_discard_originals(list_nth(table->basis.commits, i));
	commit->steps = list_copy(table->basis.commits);
	commit->built_count = list_length(commit->steps);
	commit->versions = list_copy(table->basis.versions);
	if (changes != NULL)
		commit->steps =
			lappend(commit->steps,
					format->commit_create(lake_arena_of(table->context),
										  pending_commit_options(table, changes)));
	for (const PendingTable *log = table; log != NULL; log = log->previous)
	{
		ListCell   *cell;

		commit->is_locked |= log->extent.locks > 0;
		foreach(cell, log->link.superseded)
			uncommitted_discard(table->relation->store->uncommitted, lfirst(cell));
	}
}

void
table_build_begin(TableBuild *commit)
{
	PendingTable *table = commit->table;
	TableHandle latest;

	pending_flush_rows(table);
	pending_end_writer(table);

	/*
	 * create_steps() may consume spilled files, after which it cannot be
	 * repeated.  So follow compactions now, and hold off further ones.
	 */
	if (table->extent.files > 0 && table->extent.deletes > 0 && !IsolationIsSerializable())
	{
		(void) writer_lock_share(table->key);
		if (table->previous == NULL && entry_latest(table->relation, &latest))
			(void) pending_rebase_if_moved(table, latest);
	}
	commit->file_mark = uncommitted_mark(pending_store(table)->uncommitted);
	create_steps(commit);
}

/*
 * If a compaction has moved rows that we delete, rebases the log onto head, discards the files that
 * were written for the old base, and creates the steps again.
 */
static void
follow_compactions(TableBuild *commit, const LakeTable *head)
{
	PendingTable *table = commit->table;

	if (table->extent.deletes == 0 || table->link.superseded != NIL)
		return;
	/* An attempt that was reported as lost may have succeeded. */
	if (commit->attempts > 0 &&
		table_lists_snapshot(lake_current_arena(), head, pending_store(table),
							 commit->attempt.snapshot_id))
		return;
	if (!pending_rebase_if_moved(table, commit->entry->commit.base))
		return;
	uncommitted_discard_since(pending_store(table)->uncommitted, commit->file_mark);
	create_steps(commit);
	commit_stats_add(table->stats, COMMIT_REBASES, 1);
}

/* Discards the metadata files between the steps; see invariant 3. */
static void
discard_versions(TableBuild *commit)
{
	ListCell   *cell;

	foreach(cell, commit->versions)
		uncommitted_discard(commit->table->relation->store->uncommitted, lfirst(cell));
	commit->versions = NIL;
}

/*
 * Builds the commits from index first on.  head is the result of applying the
 * earlier ones to committed.  Returns the updates of all steps, or NULL if
 * they change nothing.
 */
static const TableUpdates *
build_steps(TableBuild *commit, int first, const LakeTable *committed,
			const LakeTable *head)
{
	const LakeRelation *relation = commit->table->relation;
	LakeRelation base = *relation;

	base.table = committed;
	commit->attempt.snapshot_id = head->current_snapshot == NULL ? -1 :
		head->current_snapshot->id;
	for (int i = first; i < list_length(commit->steps); i++)
	{
		LakeCommit *step = list_nth(commit->steps, i);
		const char *location;

		pending_validate_truncated(commit->table, i, head);
		commit->attempt = head->format->commit_build(step, head);
		if (commit->attempt.conflict != NULL)
			table_build_throw_conflict(commit->entry, commit->attempt.conflict_kind,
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

/* Builds the commit on head, and updates the statistics. */
static void
build_on(TableBuild *commit, const LakeTable *head)
{
	const LakeRelation *relation = commit->table->relation;
	CommitStats *stats = commit->table->stats;
	uint64		before = relation->store->counters.bytes_written;
	const char *location = head->metadata_location;
	TableCommit *change = &commit->entry->commit;
	bool		is_moved = strcmp(location,
								  commit->base->table->metadata_location) != 0;
	bool		keeps_version = commit->table->link.is_announced && !is_moved &&
		commit->attempts == 0 && commit->built_count == list_length(commit->steps);

	/* Invariant 2 */
	Assert(!is_moved || !IsolationIsSerializable());

	/* A REST client has been told that the chain's last version is final. */
	if (keeps_version)
	{
		change->metadata_file = llast(commit->versions);
		commit->versions = list_delete_last(commit->versions);
	}

	/*
	 * If the table has not changed, reuse the steps that are already built.
	 */
	if (!is_moved && commit->attempts == 0 && commit->built_count > 0)
		change->updates = build_steps(commit, commit->built_count, head, relation->table);
	else
		change->updates = build_steps(commit, 0, head, head);
	pending_keys_validate(commit->table, head, change->updates);
	change->base_table = head;
	commit->updates = keeps_version ? NULL : change->updates;
	commit->is_prepared = keeps_version;
	if (commit->attempts++ > 0)
		commit_stats_add(stats, COMMIT_BYTES_REWRITTEN,
						 relation->store->counters.bytes_written - before);
	if (is_moved)
		commit_stats_add(stats, COMMIT_REBASES, 1);
	commit->entry->snapshot_id = commit->attempt.snapshot_id;
}

/* Opens the version that the table's entry will be compared with. */
static const LakeTable *
open_entry_base(const TableBuild *commit)
{
	return metadata_cache_open(commit->base->store, &commit->entry->commit.base,
							   CurrentMemoryContext);
}

/* Builds the commit on its entry's base.  Returns false if there was nothing to do. */
static bool
build_attempt(TableBuild *commit)
{
	const LakeTable *base = commit->base->table;
	const char *location = commit->entry->commit.base.location;
	const LakeTable *head;

	if (commit->built_on != NULL && strcmp(commit->built_on, location) == 0)
		return false;
	if (strcmp(location, base->metadata_location) != 0)
	{
		if (commit->is_locked && !pending_keeps_locks(commit->table, open_entry_base(commit)))
			table_build_throw_conflict(commit->entry, SERVER_CONFLICT_LOCKED_ROWS,
									   "The table has changed since its rows were locked by SELECT FOR UPDATE or SHARE.");
		if (IsolationIsSerializable())
			table_build_throw_conflict(commit->entry, SERVER_CONFLICT_SERIALIZABLE,
									   "The table has changed since this SERIALIZABLE transaction began.");
	}
	commit->built_on = location;
	if (commit->steps == NIL)
		return false;
	head = open_entry_base(commit);
	pending_check_table(commit->table, head, true);
	replica_write.check_commit(commit, head);
	follow_compactions(commit, head);
	build_on(commit, head);
	return true;
}

/* ---- the whole transaction ---- */

/* Returns the earliest time that a commit can have, or 0 if we do not choose its time. */
static int64
earliest_time(const TableBuild *commit)
{
	const LakeTable *base = commit->entry->commit.base_table;

	return commit->updates == NULL || base->format->earliest_time == NULL ? 0 :
		base->format->earliest_time(lake_current_arena(), base, commit->updates);
}

/*
 * Returns the millisecond in which the transaction began.  Its commit must have a later time.
 * Otherwise, a time that a script took before the transaction could seem to follow its commit:
 * "as_of" would include it, and "since" would miss it.
 */
static int64
start_time(void)
{
	return timestamp_to_unix_ms(GetCurrentTransactionStartTimestamp());
}

void
table_build_await_time(void)
{
	while (lake_now_ms() == start_time())
		pg_usleep(100);
}

/*
 * Returns the time for all commits of the transaction: the present, or the earliest later time that
 * the tables allow.
 *
 * A table that is far in the future is ignored, and keeps its own time.  Otherwise, one client with
 * a wrong clock would stop Java clients from writing to all other tables of the transaction.
 */
static int64
choose_time(const TableBuild *commits, int count)
{
	int64		now_ms = lake_now_ms();
	int64		time_ms = now_ms == start_time() ? now_ms + 1 : now_ms;

	for (int i = 0; i < count; i++)
	{
		int64		earliest_ms = earliest_time(&commits[i]);

		if (earliest_ms <= now_ms + MAX_CLOCK_SKEW_MS)
			time_ms = Max(time_ms, earliest_ms);
	}
	return time_ms;
}

/*
 * Does a commit belong in the record of the transaction?  That of a replica does not: it follows
 * its source, which a revert leaves alone.
 */
static bool
is_recorded(const TableBuild *commit)
{
	return commit->updates != NULL && !commit->table->relation->is_replica;
}

/*
 * Returns the value of SUMMARY_TRANSACTION, or NULL.  A table whose format cannot store it counts
 * too, so that a revert does not take the others for the whole transaction.
 */
static const char *
make_record(const TableBuild *commits, int count)
{
	TransactionMembers members;

	transaction_members_init(&members, lake_current_arena());
	for (const TableBuild *commit = commits; commit < commits + count; commit++)
	{
		const LakeTable *base = commit->entry->commit.base_table;
		const LakeTableOptions *options = commit->table->relation->options;
		const int64_t *ids = &commit->attempt.snapshot_id;
		size_t		id_count = 1;
		const char *alias = options->table_uuid;

		if (!is_recorded(commit))
			continue;
		if (base->format->new_snapshots != NULL)
			ids = base->format->new_snapshots(members.arena, commit->updates, &id_count);
		if (alias == NULL)
			alias = name_from_lake(options->location != NULL ? options->location : options->table);
		if (id_count > 0)
			transaction_members_add(&members, base, strings_equal(alias, base->uuid) ? NULL : alias,
									ids, id_count);
	}
	return transaction_record_encode(&members);
}

/* Returns the summary entries that tell what else the transaction has changed, up to a NULL key. */
static const KeyValue *
describe_transaction(const TableBuild *commits, int count)
{
	KeyValue   *entries = palloc0_array(KeyValue, 3);
	KeyValue   *next = entries;
	const char *record = make_record(commits, count);
	int			ordinary_tables = 0;

	if (record != NULL)
		*next++ = (KeyValue) {SUMMARY_TRANSACTION, record};
	foreach_oid(relid, changed_tables_list())
		ordinary_tables += changed_table_needs_undo(relid);
	if (ordinary_tables > 0)
		*next = (KeyValue) {SUMMARY_ORDINARY_TABLES, psprintf("%d", ordinary_tables)};
	return entries;
}

/*
 * Stamps a table's updates with the transaction's time and record, and writes its new metadata.  A
 * stamped commit is prepared again even if only another table was rebuilt, since the stamp has then
 * changed.
 */
static void
prepare_commit(TableBuild *commit, int64 time_ms, const KeyValue *record)
{
	const LakeRelation *relation = commit->table->relation;
	const TableFormat *format = relation->table->format;
	TableCommit *change = &commit->entry->commit;
	uint64		before = relation->store->counters.bytes_written;
	int64		earliest_ms = earliest_time(commit);

	if (commit->updates != NULL && format->stamp != NULL)
		change->updates = format->stamp(lake_current_arena(), change->base_table, commit->updates,
										Max(time_ms, earliest_ms),
										is_recorded(commit) ? record : &(KeyValue) {0});
	else if (commit->is_prepared || commit->attempts == 0)
		return;

	/* Invariants 1 and 3 */
	Assert(strcmp(change->base_table->metadata_location, change->base.location) == 0);
	Assert(commit->versions == NIL);

	/*
	 * A log takes the commit itself, so a private copy would only cost
	 * requests, unless it is needed for the test of conditional writes.
	 */
	if (!catalog_uses_log(relation->catalog, format) ||
		!external_commit_is_remote(relation) ||
		!lake_store_is_put_checked(relation->catalog->store, lake_current_arena(),
								   change->base.location))
		catalog_prepare(relation->catalog, lake_current_arena(), change);
	commit->entry->can_rebuild_base = change->new_table != NULL &&
		metadata_file_can_rebuild(lake_current_arena(), change->new_table, change->base.location);
	if (commit->is_prepared || commit->attempts > 1)
		commit_stats_add(commit->table->stats, COMMIT_BYTES_REWRITTEN,
						 relation->store->counters.bytes_written - before);
	commit->is_prepared = true;
}

void
table_build_all(TableBuild *commits, int count)
{
	bool		has_built = false;
	const KeyValue *record;
	int64		time_ms;

	for (int i = 0; i < count; i++)
		has_built |= build_attempt(&commits[i]);
	if (!has_built)
		return;
	record = describe_transaction(commits, count);
	time_ms = choose_time(commits, count);
	for (int i = 0; i < count; i++)
	{
		commits[i].time_ms = time_ms;
		prepare_commit(&commits[i], time_ms, record);
	}
}
