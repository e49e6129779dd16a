/*
 * Indexing the entries of a manifest by the paths of their data files.
 *
 * Paths are hashed in the form in which delete_index.c compares them.
 */
#include <string.h>

#include "base/hash.h"
#include "base/sort.h"
#include "iceberg/scan/delete_index.h"
#include "iceberg/scan/path_index.h"
#include "io/location.h"

typedef struct IndexEntry
{
	uint32_t	hash;
	uint32_t	number;
} IndexEntry;

struct PathIndex
{
	size_t		file_count;		/* these two are those of the contents */
	size_t		delete_count;
	LAKE_ARRAY(IndexEntry) entries;	/* sorted by hash */
	LAKE_ARRAY(uint32_t) broad;		/* delete files that name no single data file */
};

COMPARE_BY_NUMBER(compare_entries, IndexEntry, hash);

static int
compare_uint32(const void *a, const void *b)
{
	uint32_t	left = *(const uint32_t *) a;
	uint32_t	right = *(const uint32_t *) b;

	return (left > right) - (left < right);
}

static uint32_t
hash_path(const char *comparable)
{
	return (uint32_t) hash_xxh3(comparable, strlen(comparable));
}

/* Returns the comparable path of the only data file that a delete file applies to, or NULL. */
static const char *
find_target(LakeArena *arena, const ManifestEntry *deletes)
{
	return deletes->content == CONTENT_POSITION_DELETES ?
		delete_entry_data_path(arena, deletes) : NULL;
}

void
path_set_init(PathSet *set, LakeArena *arena)
{
	lake_array_init(&set->hashes, arena);
	set->is_sorted = false;
}

void
path_set_add(PathSet *set, const char *path)
{
	lake_array_append(&set->hashes, hash_path(location_comparable(set->hashes.arena, path)));
	set->is_sorted = false;
}

bool
path_set_add_target(PathSet *set, const ManifestEntry *deletes)
{
	const char *path = find_target(set->hashes.arena, deletes);

	if (path == NULL)
		return false;
	lake_array_append(&set->hashes, hash_path(path));
	set->is_sorted = false;
	return true;
}

const PathIndex *
path_index_create(LakeArena *arena, const ManifestContents *contents)
{
	PathIndex  *index;
	LakeArena  *scratch;

	if (contents->file_count > 0 && contents->delete_count > 0)
		return NULL;
	index = lake_alloc(arena, sizeof *index);
	index->file_count = contents->file_count;
	index->delete_count = contents->delete_count;
	lake_array_init(&index->entries, arena);
	lake_array_init(&index->broad, arena);
	scratch = lake_arena_create(arena, "path index");
	for (uint32_t i = 0; i < contents->file_count + contents->delete_count; i++)
	{
		const char *path = contents->file_count > 0 ?
			location_comparable(scratch, contents->files[i].path) :
			find_target(scratch, &contents->deletes[i].entry);

		lake_check_interrupts();
		if (path == NULL)
			lake_array_append(&index->broad, i);
		else
			lake_array_append(&index->entries, (IndexEntry) {hash_path(path), i});
	}
	lake_arena_destroy(scratch);
	lake_sort(index->entries.items, index->entries.count, sizeof(IndexEntry), compare_entries);
	return index;
}

bool
path_index_fits(const PathIndex *index, const ManifestContents *contents)
{
	return index->file_count == contents->file_count &&
		index->delete_count == contents->delete_count;
}

/* Either array can be much longer than the other, so each skips ahead by a binary search. */
EntryList
path_index_search(LakeArena *arena, const PathIndex *index, PathSet *set)
{
	const IndexEntry *entries = index->entries.items;
	const uint32_t *hashes = set->hashes.items;
	LAKE_ARRAY(uint32_t) found = {.arena = arena};
	size_t		entry = 0;
	size_t		member = 0;

	if (!set->is_sorted)
		lake_sort(set->hashes.items, set->hashes.count, sizeof *hashes, compare_uint32);
	set->is_sorted = true;
	while (entry < index->entries.count && member < set->hashes.count)
	{
		lake_check_interrupts();
		if (entries[entry].hash < hashes[member])
			entry += LOWER_BOUND(size_t, i, index->entries.count - entry,
								 entries[entry + i].hash < hashes[member]);
		else if (entries[entry].hash > hashes[member])
			member += LOWER_BOUND(size_t, i, set->hashes.count - member,
								  hashes[member + i] < entries[entry].hash);
		else
			lake_array_append(&found, entries[entry++].number);
	}
	for (size_t i = 0; i < index->broad.count; i++)
		lake_array_append(&found, index->broad.items[i]);
	lake_sort(found.items, found.count, sizeof *found.items, compare_uint32);
	return (EntryList) {found.count, found.items};
}
