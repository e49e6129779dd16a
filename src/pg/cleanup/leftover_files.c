/*
 * Finding the files that remain in the directory of a purged table.
 *
 * A drop queues the files that the table's metadata leads to.  That omits its orphans: the files of
 * crashed transactions, of versions that a restore has discarded, and of history that was damaged
 * or that another engine has expired.  Nobody can call lake.remove_orphan_files() for a dropped
 * table.
 *
 * The search follows the deletion of the known files, so its listing is short.
 */
#include "postgres.h"

#include "miscadmin.h"

#include "base/bytes_map.h"
#include "base/text.h"
#include "io/location.h"
#include "io/tree_listing.h"
#include "pg/catalog/confinement.h"
#include "pg/cleanup/leftover_files.h"
#include "pg/util/runtime_pg.h"

/* Part of the name of each file that we write; see pending_make_prefix() */
#define OWN_FILE_MARK "lakefdw-"

/* QueueVisitor: adds the file's name to a BytesMap. */
static void
note_queued(void *names, const QueuedFile *file)
{
	const char *name = location_name(file->path);

	if (bytes_map_find(names, text_as_bytes(name)) == NULL)
		bytes_map_add(names, text_as_bytes(pstrdup(name)), names);
}

void
leftover_files_queue(const CleanupTable *table, const QueuedFile *last)
{
	LakeArena  *arena = lake_current_arena();
	const char *root = cleanup_table_location(table, last->directory);
	List	   *directories = list_make1(unconstify(char *, root));
	const TreeListing *tree;
	BytesMap	queued;

	if (confinement_record(table->server, table->metadata_directory) == NIL)
		return;
	bytes_map_init(&queued, arena);
	deletion_queue_visit(table->uuid, note_queued, &queued);
	tree = tree_listing_create(arena, table->catalog->store, root);
	while (directories != NIL)
	{
		const char *directory = llast(directories);
		LakeListEntry *entries;
		size_t		count;

		directories = list_delete_last(directories);
		if (!tree_listing_get(tree, arena, directory, &entries, &count))
			continue;
		for (const LakeListEntry *entry = entries; entry < entries + count; entry++)
		{
			const char *path = location_join(arena, directory, entry->name);

			CHECK_FOR_INTERRUPTS();
			if (entry->is_link)
				continue;
			if (entry->is_directory)
				directories = lappend(directories, unconstify(char *, path));
			else if (strstr(entry->name, OWN_FILE_MARK) != NULL &&
					 bytes_map_find(&queued, text_as_bytes(entry->name)) == NULL)
				deletion_queue_add_beside(last, path, (int64) entry->size);
		}
	}
}
