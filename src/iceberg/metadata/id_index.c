/*
 * Lookup by ID.  An index is built for every new version of a table, so it
 * hashes the IDs instead of sorting them.
 */
#include "base/hash.h"
#include "iceberg/metadata/id_index.h"
#include "runtime/interrupts.h"

static const int64_t **
find_slot(const IdIndex *index, int64_t id)
{
	/* The seed is an address, which the author of a file cannot predict. */
	size_t		slot = hash_xxh64(&id, sizeof id, (uintptr_t) index->slots) & index->mask;

	lake_poll_interrupts();
	while (index->slots[slot] != NULL && *index->slots[slot] != id)
		slot = (slot + 1) & index->mask;
	return &index->slots[slot];
}

IdIndex
id_index_build(LakeArena *arena, const void *items, size_t count, size_t size, const char *what)
{
	IdIndex		index = {0};

	while (index.mask < 2 * count)
		index.mask = index.mask * 2 + 1;
	index.slots = lake_alloc_array(arena, index.mask + 1, sizeof *index.slots);
	for (size_t i = 0; i < count; i++)
	{
		const int64_t *id = (const void *) ((const char *) items + i * size);
		const int64_t **slot = find_slot(&index, *id);

		if (*slot != NULL)
			lake_throw(LAKE_ERROR_CORRUPT, "table metadata has two %s with id %lld",
					   what, (long long) *id);
		*slot = id;
	}
	return index;
}

const void *
id_index_find(const IdIndex *index, int64_t id)
{
	return index->slots == NULL ? NULL : *find_slot(index, id);
}
