/*
 * Growable arrays with typed elements.
 *
 * Read the members directly, and reduce count to remove elements.  Appending
 * can move the elements.  The macros evaluate their first argument several
 * times.
 */
#ifndef LAKE_ARRAY_H
#define LAKE_ARRAY_H

#include <string.h>

#include "runtime/runtime.h"

/* Declares an array.  Use a typedef to pass one to a function. */
#define LAKE_ARRAY(type) \
	struct { type *items; size_t count; size_t capacity; LakeArena *arena; }

/* Initializes an empty array that will allocate its elements in owner. */
#define lake_array_init(array, owner) \
	(memset((array), 0, sizeof *(array)), (array)->arena = (owner))

/* Appends a copy of an item, which must not be in the array.  Throws NO_MEMORY. */
#define lake_array_append(array, ...) \
	do { \
		if ((array)->count == (array)->capacity) \
			(array)->items = lake_array_grow((array)->arena, (array)->items, \
											 &(array)->capacity, sizeof *(array)->items); \
		(array)->items[(array)->count] = (__VA_ARGS__); \
		(array)->count++; \
	} while (0)

/*
 * Enlarges items, which has room for *capacity elements of item_size bytes in
 * arena, and returns its new address.  Throws NO_MEMORY and changes nothing.
 */
extern void *lake_array_grow(LakeArena *arena, void *items, size_t *capacity, size_t item_size);

#endif							/* LAKE_ARRAY_H */
