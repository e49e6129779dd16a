/*
 * Finding the entries of a manifest that concern certain data files, without visiting the others.
 */
#ifndef LAKE_PATH_INDEX_H
#define LAKE_PATH_INDEX_H

#include "iceberg/scan/manifest_cache.h"
#include "runtime/array.h"

/* A set of data files.  It has only hashes of their paths, so it can seem to contain others. */
typedef struct PathSet
{
	LAKE_ARRAY(uint32_t) hashes;
	bool		is_sorted;
} PathSet;

/* Numbers of entries in ManifestContents.files or ManifestContents.deletes, ascending */
typedef struct EntryList
{
	size_t		count;
	const uint32_t *numbers;
} EntryList;

typedef struct PathIndex PathIndex;

/* Initializes an empty set that allocates in arena. */
extern void path_set_init(PathSet *set, LakeArena *arena);

/* Adds a data file. */
extern void path_set_add(PathSet *set, const char *path);

/* Adds the data file of a delete file.  Returns false if it can apply to more than one. */
extern bool path_set_add_target(PathSet *set, const ManifestEntry *deletes);

/*
 * Indexes the data files or else the delete files of a manifest, in 8 bytes of arena for each.
 * The index does not refer to the contents.  Returns NULL if the manifest has both kinds.
 */
extern const PathIndex *path_index_create(LakeArena *arena, const ManifestContents *contents);

/* Does the index have as many entries of each kind as the contents? */
extern bool path_index_fits(const PathIndex *index, const ManifestContents *contents);

/*
 * Returns the data files that are in the set, or the delete files that can apply to those, and
 * possibly a few more.  The result is allocated in arena.
 */
extern EntryList path_index_search(LakeArena *arena, const PathIndex *index, PathSet *set);

#endif							/* LAKE_PATH_INDEX_H */
