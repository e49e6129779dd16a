/*
 * Deleting superseded metadata files before lakefdw.deletion_delay has passed.
 *
 * Each metadata file repeats the table's whole history, so their total size
 * grows with the square of the number of commits.  A file is "redundant" if it
 * can be rebuilt from its successor, as repair.c does if a restored backup points
 * to it.  Commits queue such files (catalog_commit.c), and later commits
 * delete them here.
 *
 * Listing the directory for other owners is too slow for a commit, and such an owner
 * is no worse off than with Iceberg's Java library.  So a file is deleted here if
 *
 * 1. it was committed through the table's own catalog entry,
 * 2. it is older than the table's metadata log, and
 * 3. no other table of this database has recorded its directory.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xlog.h"
#include "utils/memutils.h"

#include "io/uncommitted_files.h"
#include "pg/catalog/catalog_identity.h"
#include "pg/cleanup/deletion_guard.h"
#include "pg/cleanup/deletion_queue.h"
#include "pg/cleanup/other_tables.h"
#include "pg/cleanup/redundant_metadata.h"
#include "pg/util/extension_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"
#include "table/metadata_name.h"

/* Files are deleted in batches, to amortize the cost of the checks and of a request. */
#define MIN_FILES			4
#define MIN_REMOTE_FILES	16
#define MAX_FILES			32

/* Look this far for files that no open transaction needs. */
#define MAX_ROWS			256

/* The files that one commit deletes */
typedef struct Batch
{
	const LakeRelation *relation;
	const LakeTable *head;
	Relation	rel;
	int			min_count;
	int			count;
	const QueuedFile *files[MAX_FILES];
	const char *paths[MAX_FILES];
	bool		is_shared;		/* has another table recorded the directory? */
} Batch;

/* Returns the number in the name of a metadata file, or otherwise fallback. */
static int64
version_number(const char *location, int64 fallback)
{
	MetadataName name;

	return metadata_name_parse(location_name(location), &name) ? name.number : fallback;
}

/*
 * Adds the oldest due files to the batch.  They must be in the directory of head, because a copy of
 * the table has the same UUID.  They must also be older than its metadata log, because the table
 * may have gone back to an earlier version.
 */
static void
find_due_rows(Batch *batch, const LakeTable *head)
{
	LakeArena  *arena = lake_current_arena();
	List	   *rows = deletion_queue_versions(head->uuid, true, MAX_ROWS);
	const MetadataLogEntry *log;
	const char *directory;
	DeletionHorizon horizon;
	size_t		length;

	if (list_length(rows) < batch->min_count)
		return;
	log = head->format->cleanup->metadata_log(arena, head, &length);
	directory = location_parent(arena, lake_store_new_path(batch->relation->store, arena,
														   head->metadata_location));
	horizon = deletion_horizon();
	for (int i = 0; length > 0 && i < list_length(rows) && batch->count < MAX_FILES; i++)
	{
		const QueuedFile *file = list_nth(rows, i);

		if (!deletion_is_due(&horizon, file) ||
			strcmp(location_parent(arena, file->path), directory) != 0)
			continue;
		if (version_number(file->path, PG_INT64_MAX) >= version_number(log[0].file, 0))
			continue;
		batch->files[batch->count] = file;
		batch->paths[batch->count] = file->path;
		batch->count++;
	}
}

/* lake_try callback: sets is_shared in a Batch. */
static void
check_other_tables(void *arg)
{
	Batch	   *batch = arg;

	batch->is_shared = other_tables_find(cleanup_table_of(batch->relation),
										 OVERLAP_ANY_SNAPSHOT) != NULL;
}

/*
 * Deletes the batch's rows, up to the first that another session has locked, and shortens the batch
 * to those.
 */
static void
take_rows(Batch *batch)
{
	int			taken;

	for (taken = 0; taken < batch->count; taken++)
	{
		HeapTuple	row = batch->files[taken]->tuple;

		if (!extension_table_try_delete(batch->rel, &row->t_self))
			break;

		/*
		 * Flush the commit that has queued the file, because an asynchronous
		 * commit is visible before it is durable.
		 */
		XLogFlush(TransactionIdGetCommitLSN(HeapTupleHeaderGetXmin(row->t_data)));
	}
	batch->count = taken;
}

/* lake_try callback: deletes the files of a Batch. */
static void
delete_files(void *arg)
{
	Batch	   *batch = arg;

	for (int i = 0; i < batch->count; i++)
		deletion_guard_check(batch->relation->store, batch->head, batch->paths[i]);
	lake_store_remove_all(batch->relation->store, lake_current_arena(), batch->paths, batch->count);
}

/*
 * Deletes the batch's rows and files, unless another table shares the directory.  If the
 * transaction aborts, the rows return without their files, and a later commit deletes them.
 */
static void
delete_batch(Batch *batch)
{
	const ErrorData *error = lake_try_in_commit(check_other_tables, batch);

	if (error != NULL || batch->is_shared)
		return;
	take_rows(batch);
	if (batch->count == 0)
		return;
	uncommitted_start_sync(batch->relation->store->uncommitted);
	if ((error = lake_try_in_commit(delete_files, batch)) == NULL)
		return;
	ereport(LOG_SERVER_ONLY,
			errcode(error->sqlerrcode),
			errmsg("could not delete superseded metadata files of foreign table \"%s\": %s",
				   batch->relation->name, error->message));
	/* Leave the files to a deletion run, so that later commits do not retry. */
	for (int i = 0; i < batch->count; i++)
		deletion_queue_postpone(batch->rel, batch->files[i]);
}

void
redundant_metadata_delete(const LakeRelation *relation, const LakeTable *head)
{
	const CleanupOps *cleanup = head->format->cleanup;
	Batch		batch = {.relation = relation, .head = head};
	MemoryContext scratch;
	MemoryContext caller;

	if (head->uuid == NULL || cleanup->deletes_old_metadata == NULL ||
		!cleanup->deletes_old_metadata(head) || !cleanup->allows_deletion(relation->table))
		return;
	scratch = AllocSetContextCreate(CurrentMemoryContext, "lake redundant metadata",
									ALLOCSET_DEFAULT_SIZES);
	caller = MemoryContextSwitchTo(scratch);
	batch.min_count = lake_store_is_remote(relation->store, lake_current_arena(),
										   head->metadata_location) ? MIN_REMOTE_FILES : MIN_FILES;
	batch.rel = private_table_open("queued_deletions", RowExclusiveLock);
	find_due_rows(&batch, head);
	if (batch.count >= batch.min_count && catalog_identity_allows_deletion())
		delete_batch(&batch);
	table_close(batch.rel, NoLock);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(scratch);
}
