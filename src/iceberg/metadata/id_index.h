/*
 * A hash index on an array of items that start with an int64_t ID.
 */
#ifndef LAKE_ID_INDEX_H
#define LAKE_ID_INDEX_H

#include "runtime/runtime.h"

/* A zeroed IdIndex is empty. */
typedef struct IdIndex
{
	const char *items;
	size_t		item_size;
	size_t		count;
	uint64_t	seed;
	uint32_t   *slots;			/* an item's position plus 1, or 0 if free */
	size_t		mask;			/* number of slots minus 1 */
} IdIndex;

/*
 * Indexes count items of size bytes each, in arena.  The items must not move.
 * prefix is NULL or an index on a copy of the first items, which saves hashing them.
 * Throws CORRUPT if two have the same ID, as Iceberg's Java library does; what
 * names the items in the plural.
 */
extern IdIndex id_index_build(LakeArena *arena, const void *items, size_t count, size_t size,
							  const IdIndex *prefix, const char *what);

/* Returns the item with this ID, or NULL. */
extern const void *id_index_find(const IdIndex *index, int64_t id);

#endif							/* LAKE_ID_INDEX_H */
