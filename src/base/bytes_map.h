/*
 * A hash map from byte strings to pointers.
 */
#ifndef LAKE_BYTES_MAP_H
#define LAKE_BYTES_MAP_H

#include "runtime/runtime.h"

typedef struct BytesMapEntry
{
	LakeBytes	key;			/* borrowed; must outlive the map */
	uint64_t	hash;
	void	   *value;			/* NULL if the slot is empty */
} BytesMapEntry;

typedef struct BytesMap
{
	LakeArena  *arena;
	size_t		count;
	size_t		capacity;		/* a power of two */
	BytesMapEntry *entries;
} BytesMap;

/* Initializes an empty map that allocates in arena. */
extern void bytes_map_init(BytesMap *map, LakeArena *arena);

/* Returns the value stored under key, or NULL if there is none. */
extern void *bytes_map_find(const BytesMap *map, LakeBytes key);

/*
 * Adds a key that is not yet in the map.  The key is not copied, and value must
 * not be NULL.
 */
extern void bytes_map_add(BytesMap *map, LakeBytes key, void *value);

#endif							/* LAKE_BYTES_MAP_H */
