/*
 * Growable arrays with typed elements.
 */
#include "runtime/array.h"

/* Many arrays stay short, so the first allocation is limited in bytes. */
#define FIRST_BYTES 64

void *
lake_array_grow(LakeArena *arena, void *items, size_t *capacity, size_t item_size)
{
	size_t		wanted = *capacity == 0 ? (FIRST_BYTES + item_size - 1) / item_size : *capacity * 2;

	/* This cannot overflow, because half of it has been allocated. */
	items = lake_realloc(arena, items, *capacity * item_size, wanted * item_size);
	*capacity = wanted;
	return items;
}
