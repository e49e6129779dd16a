/*
 * A hash index on an array of items that start with an int64_t ID.
 */
#ifndef LAKE_ID_INDEX_H
#define LAKE_ID_INDEX_H

#include "runtime/runtime.h"

/* A zeroed IdIndex is empty. */
typedef struct IdIndex
{
	const int64_t **slots;
	size_t		mask;			/* number of slots minus 1 */
} IdIndex;

/*
 * Indexes count items of size bytes each, in arena.  The items must not move.
 * Throws CORRUPT if two have the same ID, as Iceberg's Java library does; what
 * names the items in the plural.
 */
extern IdIndex id_index_build(LakeArena *arena, const void *items, size_t count, size_t size,
							  const char *what);

/* Returns the item with this ID, or NULL. */
extern const void *id_index_find(const IdIndex *index, int64_t id);

#endif							/* LAKE_ID_INDEX_H */
