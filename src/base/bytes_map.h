/*
 * A hash map from byte strings to pointers: open addressing, at most half
 * full.
 */
#ifndef LAKE_BYTES_MAP_H
#define LAKE_BYTES_MAP_H

#include "runtime/runtime.h"

typedef struct BytesMapEntry
{
	LakeBytes	key;			/* the caller's, as long as the map lives */
	uint64_t	hash;
	void	   *value;			/* NULL: the place is free */
} BytesMapEntry;

typedef struct BytesMap
{
	LakeArena  *arena;
	size_t		count;
	size_t		capacity;		/* a power of two */
	BytesMapEntry *entries;
} BytesMap;

extern void bytes_map_init(BytesMap *map, LakeArena *arena);

/* NULL when the key is absent */
extern void *bytes_map_find(const BytesMap *map, LakeBytes key);

/* adds a key that is absent */
extern void bytes_map_add(BytesMap *map, LakeBytes key, void *value);

#endif							/* LAKE_BYTES_MAP_H */
