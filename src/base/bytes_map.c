/*
 * A hash map from byte strings to pointers.  It uses linear probing and is
 * kept at most half full.
 */
#include <string.h>

#include "base/bytes_map.h"
#include "base/hash.h"
#include "runtime/interrupts.h"

#define FIRST_CAPACITY 8

/* The seed is an address, which the author of a file cannot predict. */
static uint64_t
hash_key(LakeBytes key)
{
	static const char seed;

	return hash_xxh64(key.data, key.len, (uintptr_t) &seed);
}

void
bytes_map_init(BytesMap *map, LakeArena *arena)
{
	map->arena = arena;
	map->count = 0;
	map->capacity = FIRST_CAPACITY;
	map->entries = lake_alloc_array(arena, map->capacity,
									sizeof(BytesMapEntry));
}

/* Returns the key's entry, or the empty slot in which to insert it. */
static BytesMapEntry *
find_slot(const BytesMap *map, LakeBytes key, uint64_t hash)
{
	size_t		i = hash & (map->capacity - 1);

	for (;;)
	{
		BytesMapEntry *entry = &map->entries[i];

		if (entry->value == NULL)
			return entry;
		if (entry->hash == hash && entry->key.len == key.len &&
			(key.len == 0 ||
			 memcmp(entry->key.data, key.data, key.len) == 0))
			return entry;
		lake_poll_interrupts();
		i = (i + 1) & (map->capacity - 1);
	}
}

void *
bytes_map_find(const BytesMap *map, LakeBytes key)
{
	return find_slot(map, key, hash_key(key))->value;
}

static void
grow(BytesMap *map)
{
	BytesMap	grown = *map;

	grown.capacity *= 2;
	grown.entries = lake_alloc_array(map->arena, grown.capacity, sizeof(BytesMapEntry));
	for (const BytesMapEntry *old = map->entries; old < map->entries + map->capacity; old++)
	{
		if (old->value != NULL)
			*find_slot(&grown, old->key, old->hash) = *old;
	}
	lake_free(map->arena, map->entries);
	*map = grown;
}

void
bytes_map_add(BytesMap *map, LakeBytes key, void *value)
{
	BytesMapEntry entry = {key, hash_key(key), value};

	if (map->count >= map->capacity / 2)
		grow(map);
	*find_slot(map, key, entry.hash) = entry;
	map->count++;
}
