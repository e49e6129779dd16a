/*
 * Lookup by ID.  Every new version of a table needs an index, so it is a hash
 * table of positions, which the next version can copy and extend.
 */
#include <string.h>

#include "base/hash.h"
#include "iceberg/metadata/id_index.h"
#include "runtime/interrupts.h"

static const int64_t *
item_at(const IdIndex *index, size_t position)
{
	return (const void *) (index->items + position * index->item_size);
}

static uint32_t *
find_slot(const IdIndex *index, int64_t id)
{
	size_t		slot = hash_xxh64(&id, sizeof id, index->seed) & index->mask;

	lake_poll_interrupts();
	while (index->slots[slot] != 0 && *item_at(index, index->slots[slot] - 1) != id)
		slot = (slot + 1) & index->mask;
	return &index->slots[slot];
}

IdIndex
id_index_build(LakeArena *arena, const void *items, size_t count, size_t size,
			   const IdIndex *prefix, const char *what)
{
	IdIndex		index = {.items = items, .item_size = size};

	while (index.mask < 2 * count)
		index.mask = index.mask * 2 + 1;
	index.slots = lake_alloc_array(arena, index.mask + 1, sizeof *index.slots);
	/* The seed is an address, which the author of a file cannot predict. */
	index.seed = (uintptr_t) index.slots;
	if (prefix != NULL && prefix->mask == index.mask)
	{
		memcpy(index.slots, prefix->slots, (index.mask + 1) * sizeof *index.slots);
		index.seed = prefix->seed;
		index.count = prefix->count;
	}
	while (index.count < count)
	{
		int64_t		id = *item_at(&index, index.count);
		uint32_t   *slot = find_slot(&index, id);

		if (*slot != 0)
			lake_throw(LAKE_ERROR_CORRUPT, "table metadata has two %s with id %lld",
					   what, (long long) id);
		*slot = (uint32_t) ++index.count;
	}
	return index;
}

const void *
id_index_find(const IdIndex *index, int64_t id)
{
	uint32_t	slot = index->slots == NULL ? 0 : *find_slot(index, id);

	return slot == 0 ? NULL : item_at(index, slot - 1);
}
