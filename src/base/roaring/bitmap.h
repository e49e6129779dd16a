/*
 * Compressed sets of row positions (64-bit Roaring bitmaps).
 *
 * Deletion vectors store these in the portable Roaring format.  See "Deletion
 * Vectors" in the Iceberg specification, the deletion-vector-v1 blob type in
 * the Puffin specification, and the Roaring format specification.
 */
#ifndef LAKE_BITMAP_H
#define LAKE_BITMAP_H

#include "runtime/runtime.h"

typedef struct LakeBitmap LakeBitmap;

/* Returns true if the bitmap contains position. */
extern bool bitmap_contains(const LakeBitmap *bitmap, uint64_t position);

/* Returns the number of positions in the bitmap. */
extern uint64_t bitmap_cardinality(const LakeBitmap *bitmap);

/*
 * Returns the number of nonempty blocks of 65536 positions, from which callers
 * can estimate memory use.
 */
extern size_t bitmap_block_count(const LakeBitmap *bitmap);

/*
 * For each i < count, set mask[i] to 1 if the bitmap contains first + i.
 * Other bytes are unchanged.  Returns the number of positions found.
 */
extern uint32_t bitmap_mark(const LakeBitmap *bitmap, uint64_t first,
							uint32_t count, uint8_t *mask);

/* Returns the number of positions in the range [first, end). */
extern uint64_t bitmap_count_range(const LakeBitmap *bitmap, uint64_t first,
								   uint64_t end);

/*
 * Stores the positions >= first, in ascending order, in an array of "capacity"
 * elements.  Returns the number stored.  To continue, call again with first
 * set to the last position plus one.
 */
extern size_t bitmap_list(const LakeBitmap *bitmap, uint64_t first,
						  uint64_t *positions, size_t capacity);

#endif							/* LAKE_BITMAP_H */
