/*
 * Adding the files that a transaction makes obsolete to lake.deletion_queue.
 *
 * The files of expired snapshots are queued by the command that expires them,
 * so that rolling back to a savepoint removes the rows.  A concurrent commit
 * may need some of those files again, for example by cherry-picking an
 * expired snapshot.  So the queue is rechecked against the final version
 * before we commit it.
 *
 * Metadata files that drop out of the metadata log are queued in the same
 * subtransaction as the catalog update, which a failed attempt rolls back
 * (see the table property write.metadata.delete-after-commit.enabled).  Most
 * are redundant (see redundant_metadata.c).  The last version before a snapshot
 * expiration or a schema change is not, because a backup of the catalog cannot
 * be repaired without it.  Only the commit that replaces that version knows
 * this, so it queues the file at once.
 */
#include "postgres.h"

#include "lib/ilist.h"

#include "io/location.h"
#include "pg/catalog/metadata_cache.h"
#include "pg/cleanup/deletion_queue.h"
#include "pg/relation/committed_version.h"
#include "pg/relation/relation.h"
#include "pg/transaction/file_cleanup.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"
#include "table/catalog.h"
#include "table/cleanup.h"
#include "table/format.h"
#include "table/metadata_name.h"

/* The files from one call of file_cleanup_queue() */
typedef struct FileCleanup
{
	dlist_node	node;
	const LakeRelation *relation;
	UnreachableFiles *files;
	MemoryContextCallback callback;
} FileCleanup;

/* This transaction's FileCleanups, except those that were rolled back */
static dlist_head cleanups = DLIST_STATIC_INIT(cleanups);

/* ---- files of expired snapshots ---- */

static void
forget_cleanup(void *arg)
{
	FileCleanup *cleanup = arg;

	dlist_delete(&cleanup->node);
}

static void
queue_file(void *queue, TableFileKind kind, const char *location, int64 size)
{
	(void) deletion_queue_add(queue, kind, location, size);
}

void
file_cleanup_queue(const LakeRelation *relation, UnreachableFiles *files)
{
	FileCleanup *cleanup = palloc0(sizeof *cleanup);
	DeletionQueue *queue = deletion_queue_begin(cleanup_table_of(relation));

	files->visit(files, queue_file, queue);
	deletion_queue_end(queue);
	cleanup->relation = relation;
	cleanup->files = files;
	cleanup->callback.func = forget_cleanup;
	cleanup->callback.arg = cleanup;
	dlist_push_tail(&cleanups, &cleanup->node);
	MemoryContextRegisterResetCallback(CurrentMemoryContext, &cleanup->callback);
}

/* Exclude the files that version needs.  Returns true if there were any. */
static bool
recheck_cleanups(const char *key, const LakeTable *version)
{
	bool		is_changed = false;
	dlist_iter	iter;

	dlist_foreach(iter, &cleanups)
	{
		const FileCleanup *cleanup = dlist_container(FileCleanup, node, iter.cur);

		if (strcmp(cleanup->relation->key, key) != 0)
			continue;
		is_changed |= cleanup->files->recheck(cleanup->files, version);
	}
	return is_changed;
}

/*
 * Return the version that is current once the prepared commit has succeeded.
 */
static const LakeTable *
resulting_version(const LakeRelation *relation, const TableCommit *commit)
{
	if (commit->updates == NULL)
		return metadata_cache_open(relation->store, &commit->base,
								   CurrentMemoryContext);
	if (commit->metadata_file != NULL)
		return lake_table_at(relation, commit->metadata_file);
	return commit->base.format->apply(lake_current_arena(), commit->base_table,
									  commit->updates, "");
}

void
file_cleanup_recheck(const LakeRelation *relation, const TableCommit *commit)
{
	DeletionQueue *queue;
	dlist_iter	iter;

	if (dlist_is_empty(&cleanups) ||
		!recheck_cleanups(relation->key, resulting_version(relation, commit)))
		return;
	queue = deletion_queue_begin(cleanup_table_of(relation));
	deletion_queue_cancel(queue);
	dlist_foreach(iter, &cleanups)
	{
		const FileCleanup *cleanup = dlist_container(FileCleanup, node, iter.cur);

		if (strcmp(cleanup->relation->key, relation->key) == 0)
			cleanup->files->visit(cleanup->files, queue_file, queue);
	}
	deletion_queue_end(queue);
}

typedef struct Recheck
{
	const LakeRelation *relation;
	TableCommit commit;			/* has no updates; its base is the result */
} Recheck;

/* lake_try callback for file_cleanup_recheck_committed(). */
static void
recheck_current(void *arg)
{
	Recheck    *recheck = arg;
	TableCommit *commit = &recheck->commit;

	if (commit->base.location == NULL)
		commit->base = committed_version_load(recheck->relation, NULL);
	file_cleanup_recheck(recheck->relation, commit);
}

void
file_cleanup_recheck_committed(const LakeRelation *relation, const TableCommit *commit)
{
	Recheck		recheck = {relation, {.base = commit->current}};
	DeletionQueue *queue;
	ErrorData  *error;

	if (dlist_is_empty(&cleanups) || !catalog_owns_metadata(relation->catalog))
		return;
	error = lake_try(recheck_current, &recheck);
	if (error == NULL)
		return;
	queue = deletion_queue_begin(cleanup_table_of(relation));
	deletion_queue_cancel(queue);
	deletion_queue_end(queue);
	ereport(WARNING,
			(errcode(error->sqlerrcode),
			 errmsg("could not queue the expired files of foreign table \"%s\": %s",
					relation->name, error->message),
			 errhint("Use lake.remove_orphan_files() to delete them.")));
}

/* ---- metadata files ---- */

/*
 * Was the file certainly committed through this catalog entry?  Otherwise it
 * may be the current version in the catalog that the table was registered from.
 * One from before the server started may be current in the database of which this
 * is a disk snapshot.
 */
static bool
is_own_version(const LakeRelation *relation, const char *location)
{
	const char *name = location_name(location);
	uint64		writer_id = relation->store->writer_id;

	if (catalog_is_path_based(relation->catalog))
		return relation->catalog->ops->is_own_metadata(location);
	return metadata_name_writer(name) == writer_id &&
		!metadata_name_is_other_instance(name, writer_id);
}

/* Queues a file that drops out of the metadata log. */
static void
queue_dropped(DeletionQueue *queue, const LakeRelation *relation, const MetadataLogEntry *version,
			  int64 size)
{
	const LakeTable *table = relation->table;

	if (is_own_version(relation, version->file) && table->format->cleanup->allows_deletion(table))
		deletion_queue_add_metadata(queue, version, size, true);
	else
		(void) deletion_queue_add(queue, TABLE_FILE_METADATA, version->file, size);
}

/* Reading the new metadata file would cost a request, so we predict its log. */
void
file_cleanup_queue_metadata(const LakeRelation *relation, const TableCommit *commit)
{
	LakeArena  *arena = lake_current_arena();
	const LakeTable *old = commit->base_table;
	const CleanupOps *cleanup = old->format->cleanup;
	bool		has_backups = relation->catalog->ops->transactional;
	bool		was_enabled;
	const MetadataLogEntry *log;
	CleanupTable *table;
	DeletionQueue *queue;
	int64		size;
	size_t		count;
	size_t		limit;

	if (cleanup->deletes_old_metadata == NULL)
		return;

	/* After this commit, the metadata may be wherever its properties say. */
	table = cleanup_table_make(relation->server, relation->options, relation->catalog, old);
	directories_ensure(table);
	was_enabled = cleanup->deletes_old_metadata(old);
	if (!was_enabled && !(has_backups && cleanup->deletes_old_metadata(relation->table)))
		return;
	log = cleanup->metadata_log(arena, old, &count);
	limit = cleanup->metadata_log_limit(arena, old, commit->updates);
	queue = deletion_queue_begin(table);

	/*
	 * The log has no sizes, but recent versions are about as large as this
	 * one.
	 */
	size = (int64) old->format->metadata_text(old).len;
	for (size_t i = 0; i < count; i++)
	{
		/* When deletion is turned on, any version may precede an expiration. */
		if (!was_enabled)
			deletion_queue_add_metadata(queue, &log[i], size, false);
		else if (count - i >= limit && !deletion_queue_retains(queue, log[i].file, count))
			queue_dropped(queue, relation, &log[i], size);
	}
	if (has_backups && cleanup->loses_history(arena, commit->updates))
		deletion_queue_add_metadata(queue, &(MetadataLogEntry) {0, old->metadata_location}, size, false);
	deletion_queue_end(queue);
}
