/*
 * Checking that a snapshot's files exist before a branch or tag is moved to it.
 */
#include <string.h>

#include "base/bytes_map.h"
#include "compute/transform.h"
#include "iceberg/commit/snapshot_check.h"
#include "iceberg/manifest/manifest_entries.h"
#include "iceberg/manifest/manifest_list.h"
#include "io/file.h"
#include "io/store.h"
#include "table/format.h"

static LakeBytes
path_key(const char *path)
{
	LakeBytes	key = {(const uint8_t *) path, strlen(path)};

	return key;
}

/* Opening a remote file would download its start, or find it in a cache. */
static void
check_file(ObjectStore *store, LakeArena *arena, const char *location, const char *what)
{
	LakeFileStatus status;

	if (lake_store_maps_to_local(store, arena, location))
		(void) lake_file_open(store, arena, location, what);
	else
		lake_file_stat(store, arena, location, what, &status);
}

static void
check_live_files(LakeArena *arena, ObjectStore *store, const LakeTable *table,
				 const ManifestFile *manifest)
{
	static const LakePartitionSpec no_fields = {.id = -1};
	EntryIterator *iter = entry_iterator_open(arena, table, store, manifest,
											  &no_fields, false);
	LakeArena  *scratch = lake_arena_create(arena, "checked file");
	const IcebergEntry *entry;

	while ((entry = entry_iterator_next(iter)) != NULL)
	{
		lake_check_interrupts();
		if (entry->status == STATUS_DELETED)
			continue;
		check_file(store, scratch,
				   lake_strndup(scratch, (const char *) entry->path.data,
								entry->path.len),
				   entry->content == CONTENT_DATA ? "data file" :
				   "delete file");
		lake_arena_reset(scratch);
	}
}

void
iceberg_check_snapshot(LakeArena *arena, ObjectStore *store, const LakeTable *table,
					   const LakeSnapshot *target, const LakeSnapshot *current)
{
	const ManifestFile *manifests = NULL;
	size_t		count = 0;
	BytesMap	shared;

	bytes_map_init(&shared, arena);
	if (current != NULL)
		manifests = manifest_list_read(arena, store, current, &count);
	for (size_t i = 0; i < count; i++)
	{
		if (bytes_map_find(&shared, path_key(manifests[i].path)) == NULL)
			bytes_map_add(&shared, path_key(manifests[i].path), &shared);
	}
	manifests = manifest_list_read(arena, store, target, &count);
	for (size_t i = 0; i < count; i++)
	{
		LakeArena  *scratch = lake_arena_create(arena, "checked manifest");

		lake_check_interrupts();
		if (bytes_map_find(&shared, path_key(manifests[i].path)) == NULL)
			check_live_files(scratch, store, table, &manifests[i]);
		else
			check_file(store, scratch, manifests[i].path, "manifest");
		lake_arena_destroy(scratch);
	}
}
