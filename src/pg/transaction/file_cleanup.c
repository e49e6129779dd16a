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

#include "iceberg/maintenance/expired_files.h"
#include "iceberg/metadata/properties.h"
#include "iceberg/metadata/table_history.h"
#include "pg/cleanup/deletion_queue.h"
#include "pg/relation/relation.h"
#include "pg/transaction/file_cleanup.h"
#include "pg/util/runtime_pg.h"
#include "table/format.h"

/* what one call has let expire */
typedef struct FileCleanup
{
	dlist_node	node;
	const LakeRelation *relation;
	ExpiredFiles *garbage;
	MemoryContextCallback end;
} FileCleanup;

/* of this transaction, without those that were rolled back */
static dlist_head all_leftovers = DLIST_STATIC_INIT(all_leftovers);

static const DeletionKind expired_files_kinds[] = {
	[EXPIRED_DATA] = DELETION_DATA,
	[EXPIRED_POSITION_DELETES] = DELETION_DELETES,
	[EXPIRED_EQUALITY_DELETES] = DELETION_DELETES,
	[EXPIRED_MANIFEST] = DELETION_MANIFEST,
	[EXPIRED_MANIFEST_LIST] = DELETION_MANIFEST_LIST,
	[EXPIRED_STATISTICS] = DELETION_STATISTICS
};

/* ---- files of expired snapshots ---- */

static void
forget_leftovers(void *arg)
{
	FileCleanup *leftovers = arg;

	dlist_delete(&leftovers->node);
}

static void
queue_expired_files(DeletionQueue *queue, const ExpiredFiles *garbage)
{
	size_t		position = 0;
	const ExpiredFile *file;

	while ((file = expired_files_next(garbage, &position)) != NULL)
		(void) deletion_queue_add(queue, expired_files_kinds[file->kind], file->path);
}

void
file_cleanup_queue(const LakeRelation *relation, ExpiredFiles *garbage)
{
	FileCleanup *leftovers = palloc0(sizeof *leftovers);
	DeletionQueue *queue = deletion_queue_begin(relation->server_oid,
												relation->store,
												relation->table);

	queue_expired_files(queue, garbage);
	deletion_queue_end(queue);
	leftovers->relation = relation;
	leftovers->garbage = garbage;
	leftovers->end.func = forget_leftovers;
	leftovers->end.arg = leftovers;
	dlist_push_tail(&all_leftovers, &leftovers->node);
	MemoryContextRegisterResetCallback(CurrentMemoryContext, &leftovers->end);
}

static size_t
count_expired_files(const ExpiredFiles *garbage)
{
	size_t		count = 0;

	for (int kind = 0; kind < EXPIRED_FOREIGN; kind++)
		count += expired_files_count(garbage, kind);
	return count;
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
		size_t		before = count_expired_files(leftovers->garbage);

		if (strcmp(leftovers->relation->key, key) != 0)
			continue;
		expired_files_recheck(leftovers->garbage, version);
		is_changed |= count_expired_files(leftovers->garbage) < before;
	}
	return is_changed;
}

void
file_cleanup_recheck(const LakeRelation *relation, const char *metadata_location)
{
	DeletionQueue *queue;
	dlist_iter	iter;

	if (dlist_is_empty(&all_leftovers) ||
		!settle(relation->key, lake_table_at(relation, metadata_location)))
		return;
	queue = deletion_queue_begin(relation->server_oid, relation->store,
								 relation->table);
	deletion_queue_take_back(queue);
	dlist_foreach(iter, &all_leftovers)
	{
		const FileCleanup *leftovers = dlist_container(FileCleanup, node, iter.cur);

		if (strcmp(leftovers->relation->key, relation->key) == 0)
			queue_expired_files(queue, leftovers->garbage);
	}
	deletion_queue_end(queue);
}

/* ---- metadata files ---- */

static bool
has_file(const IcebergMetadataLogEntry *log, size_t count, const char *file)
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
	const IcebergMetadataLogEntry *old_log;
	const IcebergMetadataLogEntry *log;
	DeletionQueue *queue;
	size_t		old_count;
	size_t		count;

	/* This may be the commit that repairs a malformed value. */
	if (!iceberg_property_is_true(old, "write.metadata.delete-after-commit.enabled"))
		return;
	old_log = iceberg_metadata_log(arena, old, &old_count);
	log = iceberg_metadata_log(arena, lake_table_at(relation, next), &count);
	queue = deletion_queue_begin(relation->server_oid, relation->store,
								 relation->table);
	for (size_t i = 0; i < old_count; i++)
	{
		if (!has_file(log, count, old_log[i].file))
			(void) deletion_queue_add(queue, DELETION_METADATA,
									  old_log[i].file);
	}
	deletion_queue_end(queue);
}
