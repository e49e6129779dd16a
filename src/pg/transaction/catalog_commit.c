/*
 * Committing the catalog entries of all tables of a transaction, or of none.
 *
 * External catalogs have no locks, so an advisory lock keeps the sessions of this database
 * from racing each other.
 *
 * Invariants:
 *
 * 1. Entries are locked in the order of entry_compare().  Transactional catalogs go first,
 * because their changes can be rolled back.
 *
 * 2. An attempt runs in a subtransaction.  If an entry is stale, its rollback undoes the
 * other updates.  Otherwise the locks are held until the transaction is durable.
 *
 * 3. An entry that is only verified has no updates, since its lock is shared.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "utils/memutils.h"
#include "utils/resowner.h"

#include "base/bytes_map.h"
#include "base/text.h"
#include "io/location.h"
#include "pg/cleanup/deletion_queue.h"
#include "pg/config/option.h"
#include "pg/transaction/catalog_commit.h"
#include "pg/transaction/external_commit.h"
#include "pg/transaction/lock_wait.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "table/cleanup.h"
#include "table/format.h"
#include "table/metadata_name.h"

/* ---- queuing superseded metadata files ---- */

/*
 * Metadata files that drop out of the metadata log are queued in the same
 * subtransaction as the catalog update, which a failed attempt rolls back
 * (see the table property write.metadata.delete-after-commit.enabled).  Most
 * are redundant (see redundant_metadata.c).  A version that cannot be rebuilt from
 * its successor is not, such as the last one before an expiration, a new tag or a
 * schema change.  Only the commit that replaces it knows this, so it queues the file
 * at once.
 */

/*
 * Was the metadata file certainly committed through this catalog entry?  Otherwise it may be the
 * current version in the catalog that the table was registered from.  A file from before the server
 * started may be current in the database of which this is a disk snapshot.
 */
static bool
is_own_version(const LakeRelation *relation, const char *location)
{
	const char *name = location_name(location);
	uint64		writer_id = relation->store->writer_id;

	if (catalog_has(relation->catalog, CATALOG_DICTATES_LOCATION))
		return name[0] == 'v';
	return metadata_name_writer(name) == writer_id &&
		!metadata_name_is_other_instance(name, writer_id);
}

/*
 * Initializes a map from file names to QueuedFiles, with the table's last "limit" queued versions
 * that are not redundant.
 */
static void
find_retained(BytesMap *files, const char *table_uuid, size_t limit)
{
	bytes_map_init(files, lake_current_arena());
	if (table_uuid == NULL)
		return;
	foreach_ptr(QueuedFile, file, deletion_queue_versions(table_uuid, false, limit))
	{
		LakeBytes	name = text_as_bytes(location_name(file->path));

		if (bytes_map_find(files, name) == NULL)
			bytes_map_add(files, name, file);
	}
}

/*
 * Queues a file that drops out of the metadata log, unless it is among retained_files.  It is
 * redundant only if we have written both it and its successor, since nobody has otherwise checked
 * that it can be rebuilt.
 */
static void
queue_dropped(DeletionQueue *queue, const LakeRelation *relation, const MetadataLogEntry *version,
			  const char *successor, int64 size, const BytesMap *retained_files)
{
	const LakeTable *table = relation->table;
	const QueuedFile *retained =
		bytes_map_find(retained_files, text_as_bytes(location_name(version->file)));

	if (retained != NULL)
	{
		/*
		 * A deletion run drops the row of a file that is still in the log. If
		 * one may be doing so, add a second row, or the file would stay
		 * forever.
		 */
		if (TransactionIdIsValid(HeapTupleHeaderGetRawXmax(retained->tuple->t_data)))
			deletion_queue_add_metadata(queue, version, size, false);
	}
	else if (is_own_version(relation, version->file) && is_own_version(relation, successor) &&
			 table->format->cleanup->allows_deletion(table))
		deletion_queue_add_metadata(queue, version, size, true);
	else
		(void) deletion_queue_add(queue, TABLE_FILE_METADATA, version->file, size);
}

/*
 * Queues the metadata files that a prepared commit supersedes, if the table's
 * properties ask for their deletion.  The commit must have a metadata file.
 * Reading the new metadata file would cost a request, so we predict its log.
 */
static void
queue_superseded_metadata(const EntryCommit *entry)
{
	const LakeRelation *relation = entry->table->relation;
	const TableCommit *commit = &entry->commit;
	LakeArena  *arena = lake_current_arena();
	const LakeTable *old = commit->base_table;
	const CleanupOps *cleanup = old->format->cleanup;
	bool		has_backups = catalog_has(relation->catalog, CATALOG_JOINS_TRANSACTION);
	bool		was_enabled;
	const MetadataLogEntry *log;
	CleanupTable *table;
	DeletionQueue *queue;
	BytesMap	retained;
	int64		size;
	size_t		count;
	size_t		log_limit;

	if (cleanup->deletes_old_metadata == NULL)
		return;

	/*
	 * Record the table's directories now.  After this commit, the metadata
	 * may be wherever its properties say.
	 */
	table = cleanup_table_make(relation->server, relation->options, relation->catalog, old);
	directories_ensure(table);
	was_enabled = cleanup->deletes_old_metadata(old);
	if (!was_enabled && !(has_backups && cleanup->deletes_old_metadata(relation->table)))
		return;
	log = cleanup->metadata_log(arena, old, &count);
	log_limit = cleanup->log_limit(arena, old, commit->updates);
	queue = deletion_queue_begin(table);
	find_retained(&retained, relation->table->uuid, 2 * count);

	/*
	 * The log has no sizes, but recent versions are about as large as this
	 * one.
	 */
	size = (int64) old->metadata_size;
	for (size_t i = 0; i < count; i++)
	{
		const char *successor = i + 1 < count ? log[i + 1].file : old->metadata_location;
		bool		leaves_log = count - i >= log_limit;

		/* When deletion is turned on, any version may precede an expiration. */
		if (!was_enabled)
			deletion_queue_add_metadata(queue, &log[i], size, false);
		else if (leaves_log)
			queue_dropped(queue, relation, &log[i], successor, size, &retained);
	}
	if (has_backups && !entry->can_rebuild_base && is_own_version(relation, old->metadata_location))
		deletion_queue_add_metadata(queue, &(MetadataLogEntry) {.file = old->metadata_location},
									size, false);
	deletion_queue_end(queue);
}

/* Calls queue_superseded_metadata(), and frees its memory, since a commit can have many tables. */
static void
queue_and_free(const EntryCommit *entry)
{
	MemoryContext scratch = AllocSetContextCreate(CurrentMemoryContext, "lake superseded metadata",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(scratch);

	queue_superseded_metadata(entry);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(scratch);
}

/* ---- committing ---- */

static pg_noinline void
throw_gone(const EntryCommit *entry)
{
	const LakeTableOptions *options = entry->table->relation->options;

	ereport(ERROR,
			errcode(ERRCODE_UNDEFINED_TABLE),
			errmsg("lake table \"%s.%s\" was dropped, renamed or replaced by a concurrent commit",
				   name_from_lake(options->name_space),
				   name_from_lake(options->table)),
			errdetail("None of the transaction's changes have been committed."));
}

static bool
is_transactional(const EntryCommit *entry)
{
	return catalog_has(entry->table->relation->catalog, CATALOG_JOINS_TRANSACTION);
}

int
entry_compare(const LakeRelation *a, const LakeRelation *b)
{
	bool		a_is_first = catalog_has(a->catalog, CATALOG_JOINS_TRANSACTION);

	if (a_is_first != catalog_has(b->catalog, CATALOG_JOINS_TRANSACTION))
		return a_is_first ? -1 : 1;
	return strcmp(a->key, b->key);
}

bool
entry_latest(const LakeRelation *relation, TableHandle *latest)
{
	*latest = lake_relation_handle(relation);
	return catalog_refresh(relation->catalog, lake_current_arena(),
						   options_ident(relation->options), latest);
}

void
entry_refresh(EntryCommit *entry)
{
	if (!entry_latest(entry->table->relation, &entry->commit.base))
		throw_gone(entry);
}

/*
 * Returns whether a commit has succeeded.  If it has lost, makes the latest version the entry's
 * base.  Raises 42P01 if the table is gone.
 */
static bool
accept_result(EntryCommit *entry, const TableCommit *commit, CommitResult result)
{
	if (result == CATALOG_GONE)
		throw_gone(entry);
	if (result == CATALOG_STALE && commit->current.location == NULL)
		entry_refresh(entry);
	else if (result == CATALOG_STALE)
		entry->commit.base = commit->current;
	return result == CATALOG_OK;
}

/* Locks and commits an entry of a transactional catalog.  Returns false if it is stale. */
static bool
commit_transactional(EntryCommit *entry, TableCommit *commit)
{
	CommitResult result = lock_wait_commit(entry->table->relation->catalog, commit,
										   entry->table->stats);

	if (INSTR_TIME_IS_ZERO(entry->locked_at))
		INSTR_TIME_SET_CURRENT(entry->locked_at);
	return accept_result(entry, commit, result);
}

/* Takes the advisory lock that stands for an external catalog's entry. */
static void
lock_external(EntryCommit *entry)
{
	const LakeRelation *relation = entry->table->relation;
	CommitStats *stats = entry->table->stats;
	LOCKMODE	mode = entry->may_update ? ExclusiveLock : ShareLock;

	entry->has_waited = !lock_wait_advisory(relation, LAKE_LOCK_COMMIT, mode, true, stats);
	if (entry->has_waited)
		(void) lock_wait_advisory(relation, LAKE_LOCK_COMMIT, mode, false, stats);
	INSTR_TIME_SET_CURRENT(entry->locked_at);
}

/*
 * Should we compare a locked external entry with its base before committing?
 *
 * That saves the WAL flush of a doomed commit, which alone is not worth a round
 * trip.  But a REST catalog checks only the commit's requirements, and those
 * cannot express that nothing has changed.  For example, it would expire a
 * snapshot that was tagged before we got the lock, and drop the tag.
 */
static bool
needs_verification(const EntryCommit *entry)
{
	const LakeRelation *relation = entry->table->relation;

	if (entry->commit.updates == NULL || !external_commit_is_remote(relation))
		return true;
	return catalog_has(relation->catalog, CATALOG_WRITES_METADATA) &&
		(!entry->only_writes_rows || entry->has_waited);
}

/* Is an entry of an external catalog still at its base?  If not, updates the base. */
static bool
verify_external(EntryCommit *entry)
{
	Catalog    *catalog = entry->table->relation->catalog;
	TableCommit verify = {
		.ident = entry->commit.ident,
		.base = entry->commit.base,
		.is_preliminary = entry->commit.updates != NULL
	};

	return accept_result(entry, &verify,
						 catalog->ops->commit(catalog, lake_current_arena(), &verify));
}

/*
 * Refreshes all entries after a failed multi-table commit, which does not tell which of them is
 * stale.  Returns one whose base has changed, or else the first.
 */
static EntryCommit *
find_stale(EntryCommit *entries, int count)
{
	EntryCommit *stale = entries;

	for (EntryCommit *entry = entries; entry < entries + count; entry++)
	{
		const char *base = entry->commit.base.location;

		entry_refresh(entry);
		if (strcmp(base, entry->commit.base.location) != 0)
			stale = entry;
	}
	return stale;
}

/* Commits the entries of external catalogs; returns a stale one, or NULL. */
static EntryCommit *
commit_external(EntryCommit *entries, int count)
{
	ExternalChange *changes = palloc(count * sizeof *changes);
	EntryCommit *last = NULL;
	int			changed = 0;
	CommitResult result;

	for (int i = 0; i < count; i++)
		lock_external(&entries[i]);
	for (EntryCommit *entry = entries; entry < entries + count; entry++)
	{
		ExternalChange change = {
			.relation = entry->table->relation,
			.commit = &entry->commit,
			.snapshot_id = entry->snapshot_id
		};

		if (needs_verification(entry) && !verify_external(entry))
			return entry;
		if (entry->commit.updates == NULL)
			continue;
		changes[changed++] = change;
		last = entry;
	}
	if (last == NULL)
		return NULL;
	result = external_commit(changes, changed);
	if (result != CATALOG_OK && changed > 1)
		return find_stale(entries, count);
	return accept_result(last, &last->commit, result) ? NULL : last;
}

/*
 * Queues the superseded metadata files, and commits the entries.  Returns the first stale entry, or
 * NULL.  External entries come last, because they cannot be rolled back.
 */
static EntryCommit *
commit_all(EntryCommit *entries, int count)
{
	int			external = 0;

	/* Invariant 2 */
	Assert(IsSubTransaction());
	for (int i = 0; i < count; i++)
	{
		/* Invariants 1 and 3 */
		Assert(i == 0 ||
			   entry_compare(entries[i - 1].table->relation, entries[i].table->relation) < 0);
		Assert(entries[i].may_update || entries[i].commit.updates == NULL);

		/* A catalog that writes metadata files itself also deletes them. */
		if (entries[i].commit.metadata_file != NULL)
			queue_and_free(&entries[i]);
	}
	for (; external < count && is_transactional(&entries[external]); external++)
	{
		if (!commit_transactional(&entries[external], &entries[external].commit))
			return &entries[external];

		/*
		 * Commit synchronously.  If a crash lost several commits, their files
		 * would look like the history of a disk snapshot, and stop cleanup
		 * (ownership.c).
		 */
		if (entries[external].commit.metadata_file != NULL)
			ForceSyncCommit();
	}
	return commit_external(entries + external, count - external);
}

/*
 * Commits the entries in a subtransaction, so that a rollback can undo the updates and release the
 * locks if an entry is stale.  We must close it before rethrowing an error, or the session would be
 * left inside it.
 */
const EntryCommit *
entries_commit(EntryCommit *entries, int count)
{
	MemoryContext context = CurrentMemoryContext;
	ResourceOwner owner = CurrentResourceOwner;
	EntryCommit *volatile stale = NULL;
	ErrorData  *volatile error = NULL;

	/*
	 * RollbackAndReleaseCurrentSubTransaction asserts that the parent is not
	 * executing COMMIT, so interpose a level that is always released.
	 */
	BeginInternalSubTransaction(NULL);
	BeginInternalSubTransaction("lakefdw commit");
	MemoryContextSwitchTo(context);
	PG_TRY();
	{
		stale = commit_all(entries, count);
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(context);
		error = CopyErrorData();
		FlushErrorState();
	}
	PG_END_TRY();
	if (stale == NULL && error == NULL)
		ReleaseCurrentSubTransaction();
	else
		RollbackAndReleaseCurrentSubTransaction();
	ReleaseCurrentSubTransaction();
	MemoryContextSwitchTo(context);
	CurrentResourceOwner = owner;
	if (error != NULL)
		ReThrowError(error);
	for (int i = 0; stale != NULL && i < count; i++)
		INSTR_TIME_SET_ZERO(entries[i].locked_at);
	return stale;
}

void
entries_lock(EntryCommit *entries, int count)
{
	for (EntryCommit *entry = entries; entry < entries + count; entry++)
	{
		TableCommit verify = {
			.ident = entry->commit.ident,
			.base = entry->commit.base,
			.exclusive = entry->may_update
		};

		/* Invariant 1 */
		Assert(entry == entries ||
			   entry_compare(entry[-1].table->relation, entry->table->relation) < 0);
		if (is_transactional(entry))
			(void) commit_transactional(entry, &verify);
		else
		{
			lock_external(entry);
			entry_refresh(entry);
		}
	}
}
