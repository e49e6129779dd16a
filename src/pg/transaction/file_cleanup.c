/*
 * Files that a transaction makes superfluous, which go into lake.deletion_queue
 * with it (decisions 6.6).
 *
 * What only expired snapshots need is queued by the command that lets them
 * expire, so that a savepoint takes the rows back.  If somebody else commits
 * first, their version may need some of the files again: a cherry-pick, say, of a
 * snapshot that expires.  Before the pointer moves, the queue is made to agree
 * with the version that it will point to.
 *
 * Metadata files that leave the table's log are queued together with the swap,
 * which a lost race takes back (write.metadata.delete-after-commit.enabled).
 */
#include "postgres.h"

#include "lib/ilist.h"

#include "pg/catalog/metadata_cache.h"
#include "pg/cleanup/deletion_queue.h"
#include "pg/relation/relation.h"
#include "pg/transaction/file_cleanup.h"
#include "pg/util/runtime_pg.h"
#include "table/catalog.h"
#include "table/cleanup.h"
#include "table/format.h"

/* what one call has let expire */
typedef struct FileCleanup
{
	dlist_node	node;
	const LakeRelation *relation;
	UnreachableFiles *files;
	MemoryContextCallback end;
} FileCleanup;

/* of this transaction, without those that were rolled back */
static dlist_head all_leftovers = DLIST_STATIC_INIT(all_leftovers);

/* ---- files of expired snapshots ---- */

static void
forget_leftovers(void *arg)
{
	FileCleanup *leftovers = arg;

	dlist_delete(&leftovers->node);
}

static void
queue_file(void *queue, TableFileKind kind, const char *location)
{
	(void) deletion_queue_add(queue, kind, location);
}

void
file_cleanup_queue(const LakeRelation *relation, UnreachableFiles *files)
{
	FileCleanup *leftovers = palloc0(sizeof *leftovers);
	DeletionQueue *queue = deletion_queue_begin(relation->server_oid,
												relation->store,
												relation->table);

	files->visit(files, queue_file, queue);
	deletion_queue_end(queue);
	leftovers->relation = relation;
	leftovers->files = files;
	leftovers->end.func = forget_leftovers;
	leftovers->end.arg = leftovers;
	dlist_push_tail(&all_leftovers, &leftovers->node);
	MemoryContextRegisterResetCallback(CurrentMemoryContext, &leftovers->end);
}

/* true: the version needs some of the files */
static bool
settle(const char *key, const LakeTable *version)
{
	bool		is_changed = false;
	dlist_iter	iter;

	dlist_foreach(iter, &all_leftovers)
	{
		const FileCleanup *leftovers = dlist_container(FileCleanup, node, iter.cur);

		if (strcmp(leftovers->relation->key, key) != 0)
			continue;
		is_changed |= leftovers->files->recheck(leftovers->files, version);
	}
	return is_changed;
}

/* Return the version that is current once the prepared commit has succeeded. */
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

	if (dlist_is_empty(&all_leftovers) ||
		!settle(relation->key, resulting_version(relation, commit)))
		return;
	queue = deletion_queue_begin(relation->server_oid, relation->store,
								 relation->table);
	deletion_queue_take_back(queue);
	dlist_foreach(iter, &all_leftovers)
	{
		const FileCleanup *leftovers = dlist_container(FileCleanup, node, iter.cur);

		if (strcmp(leftovers->relation->key, relation->key) == 0)
			leftovers->files->visit(leftovers->files, queue_file, queue);
	}
	deletion_queue_end(queue);
}

/* ---- metadata files ---- */

static bool
has_file(const MetadataLogEntry *log, size_t count, const char *file)
{
	for (size_t i = 0; i < count; i++)
	{
		if (strcmp(log[i].file, file) == 0)
			return true;
	}
	return false;
}

void
file_cleanup_queue_metadata(const LakeRelation *relation, const char *previous,
							const char *next)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	const LakeTable *old = lake_table_at(relation, previous);
	const CleanupOps *cleanup = old->format->cleanup;
	const MetadataLogEntry *old_log;
	const MetadataLogEntry *log;
	DeletionQueue *queue;
	size_t		old_count;
	size_t		count;

	if (cleanup->deletes_old_metadata == NULL ||
		!cleanup->deletes_old_metadata(old))
		return;
	old_log = cleanup->metadata_log(arena, old, &old_count);
	log = cleanup->metadata_log(arena, lake_table_at(relation, next), &count);
	queue = deletion_queue_begin(relation->server_oid, relation->store,
								 relation->table);
	for (size_t i = 0; i < old_count; i++)
	{
		if (!has_file(log, count, old_log[i].file))
			(void) deletion_queue_add(queue, TABLE_FILE_METADATA,
									  old_log[i].file);
	}
	deletion_queue_end(queue);
}
