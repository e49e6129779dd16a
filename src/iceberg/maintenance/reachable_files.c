/*
 * Every file that a table's metadata leads to, for whoever removes the table.
 *
 * Lists and manifests that are gone are passed over, with all that they would
 * have told: a table that has lost files must not stay for that.  Others that
 * cannot be read are errors.
 */
#include <string.h>

#include "base/hash.h"
#include "compute/transform.h"
#include "iceberg/maintenance/reachable_files.h"
#include "iceberg/manifest/manifest_entries.h"
#include "iceberg/manifest/manifest_list.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/metadata/table_history.h"
#include "io/file.h"
#include "io/store.h"
#include "table/cleanup.h"
#include "table/format.h"

/*
 * What tells a location from others: a million files are named by many manifests
 * each, and their names would take much more.  Should two have the same hashes,
 * one would not be visited, which can cost a file that is needed: so it is 128
 * bits.
 */
typedef struct LocationHash
{
	uint64_t	first;			/* 0: a free place */
	uint64_t	second;
} LocationHash;

typedef struct SeenFiles
{
	LocationHash *hashes;		/* open addressing */
	size_t		count;
	size_t		capacity;		/* a power of two */
} SeenFiles;

typedef struct FileWalk
{
	LakeArena  *arena;
	ObjectStore *store;
	const LakeTable *table;
	bool		with_contents;
	bool		only_live;		/* skip entries with status DELETED */
	FileVisitor visit;
	void	   *arg;
	SeenFiles	seen;
	size_t		missing;
} FileWalk;

static bool
put_hash(SeenFiles *seen, LocationHash hash)
{
	size_t		i = (hash.first >> 1) & (seen->capacity - 1);

	while (seen->hashes[i].first != 0)
	{
		if (seen->hashes[i].first == hash.first &&
			seen->hashes[i].second == hash.second)
			return false;
		i = (i + 1) & (seen->capacity - 1);
	}
	seen->hashes[i] = hash;
	return true;
}

static void
grow(SeenFiles *seen, LakeArena *arena)
{
	SeenFiles	larger = {.capacity = seen->capacity == 0 ? 1024 :
		2 * seen->capacity, .count = seen->count
	};

	larger.hashes = lake_alloc_array(arena, larger.capacity,
									 sizeof *larger.hashes);
	for (size_t i = 0; i < seen->capacity; i++)
	{
		if (seen->hashes[i].first != 0)
			(void) put_hash(&larger, seen->hashes[i]);
	}
	lake_free(arena, seen->hashes);
	*seen = larger;
}

/* false: it has been visited before */
static bool
visit(FileWalk *walk, TableFileKind kind, const char *location)
{
	size_t		len = strlen(location);
	LocationHash hash = {
		.first = hash_xxh64(location, len, 0) | 1,
		.second = hash_xxh64(location, len, 1)
	};

	if (2 * walk->seen.count >= walk->seen.capacity)
		grow(&walk->seen, walk->arena);
	if (!put_hash(&walk->seen, hash))
		return false;
	walk->seen.count++;
	walk->visit(walk->arg, kind, location);
	return true;
}

static bool
is_there(FileWalk *walk, LakeArena *scratch, const char *location)
{
	LakeArena  *file = lake_arena_create(scratch, "lake table file");
	bool		found = lake_file_find(walk->store, file, location) != NULL;

	lake_arena_destroy(file);
	walk->missing += !found;
	return found;
}

static void
visit_contents(FileWalk *walk, LakeArena *scratch, const ManifestFile *manifest)
{
	static const LakePartitionSpec no_fields = {.id = -1};
	EntryIterator *entries = entry_iterator_open(scratch, walk->table, walk->store,
												 manifest, &no_fields, false);
	LakeArena  *name = lake_arena_create(scratch, "lake table file");
	const IcebergEntry *entry;

	while ((entry = entry_iterator_next(entries)) != NULL)
	{
		lake_check_interrupts();
		if (walk->only_live && entry->status == STATUS_DELETED)
			continue;
		(void) visit(walk, entry->content == CONTENT_DATA ?
					 TABLE_FILE_DATA : TABLE_FILE_DELETES,
					 lake_strndup(name, (const char *) entry->path.data,
								  entry->path.len));
		lake_arena_reset(name);
	}
}

static void
visit_manifests(FileWalk *walk, LakeArena *scratch,
				const LakeSnapshot *snapshot)
{
	size_t		count;
	const ManifestFile *manifests = manifest_list_read(scratch, walk->store,
													   snapshot, &count);

	for (size_t i = 0; i < count; i++)
	{
		LakeArena  *arena;

		if (!visit(walk, TABLE_FILE_MANIFEST, manifests[i].path) ||
			!walk->with_contents)
			continue;
		arena = lake_arena_create(scratch, "lake table manifest");
		if (is_there(walk, arena, manifests[i].path))
			visit_contents(walk, arena, &manifests[i]);
		lake_arena_destroy(arena);
	}
}

static void
visit_snapshot(FileWalk *walk, LakeArena *scratch,
			   const SnapshotInfo *info)
{
	const IcebergSnapshot snapshot = {
		.snapshot = {.id = info->id},
		.manifest_list = info->manifest_list
	};

	if (info->manifest_list == NULL)
		visit_manifests(walk, scratch,
						iceberg_find_snapshot(scratch, walk->table, info->id));
	else if (visit(walk, TABLE_FILE_MANIFEST_LIST, info->manifest_list) &&
			 is_there(walk, scratch, info->manifest_list))
		visit_manifests(walk, scratch, &snapshot.snapshot);
}

static void
visit_statistics(FileWalk *walk, LakeArena *scratch)
{
	size_t		count;
	const IcebergStatisticsFile *files =
		iceberg_statistics_files(scratch, walk->table, &count);

	for (size_t i = 0; i < count; i++)
		(void) visit(walk, TABLE_FILE_STATISTICS, files[i].path);
}

static void
visit_metadata(FileWalk *walk, LakeArena *scratch)
{
	size_t		count;
	const MetadataLogEntry *log = iceberg_metadata_log(scratch,
															  walk->table,
															  &count);

	for (size_t i = 0; i < count; i++)
		(void) visit(walk, TABLE_FILE_METADATA, log[i].file);
	(void) visit(walk, TABLE_FILE_METADATA, walk->table->metadata_location);
}

size_t
iceberg_visit_files(LakeArena *arena, ObjectStore *store, const LakeTable *table,
					VisitScope scope, FileVisitor visitor, void *arg)
{
	FileWalk	walk = {
		.arena = lake_arena_create(arena, "lake table files"),
		.store = store,
		.table = table,
		.with_contents = scope != VISIT_METADATA,
		.only_live = scope == VISIT_LIVE,
		.visit = visitor,
		.arg = arg
	};
	LakeArena  *scratch = lake_arena_create(walk.arena, "lake snapshot files");
	SnapshotIterator *snapshots = iceberg_walk_snapshots(walk.arena, table);
	const SnapshotInfo *info;

	while ((info = snapshot_iterator_next(snapshots, scratch)) != NULL)
	{
		visit_snapshot(&walk, scratch, info);
		lake_arena_reset(scratch);
	}
	visit_statistics(&walk, scratch);
	visit_metadata(&walk, scratch);
	lake_arena_destroy(walk.arena);
	return walk.missing;
}
