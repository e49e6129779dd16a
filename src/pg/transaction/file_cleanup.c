/*
 * Adding the metadata files that a commit supersedes to lake.deletion_queue.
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

#include "io/location.h"
#include "pg/cleanup/deletion_queue.h"
#include "pg/relation/relation.h"
#include "pg/transaction/file_cleanup.h"
#include "pg/util/runtime_pg.h"
#include "table/catalog.h"
#include "table/cleanup.h"
#include "table/format.h"
#include "table/metadata_name.h"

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
		else if (count - i >= limit && !deletion_queue_retains(table->uuid, log[i].file, count))
			queue_dropped(queue, relation, &log[i], size);
	}
	if (has_backups && cleanup->loses_history(arena, commit->updates))
		deletion_queue_add_metadata(queue, &(MetadataLogEntry) {0, old->metadata_location}, size, false);
	deletion_queue_end(queue);
}
