/*
 * Compressed sets of row positions (64-bit Roaring bitmaps).
 *
 * Deletion vectors store these in the portable Roaring format.  See "Deletion
 * Vectors" in the Iceberg specification, the deletion-vector-v1 blob type in
 * the Puffin specification, and the Roaring format specification.
 */
#ifndef LAKE_BITMAP_H
#define LAKE_BITMAP_H

#include "base/bytes.h"

typedef struct LakeBitmap LakeBitmap;

/* Create an empty bitmap.  arena owns it and all memory it later allocates. */
extern LakeBitmap *bitmap_create(LakeArena *arena);

/* Add a position, which must be less than 2^63.  Duplicates are ignored. */
extern void bitmap_add(LakeBitmap *bitmap, uint64_t position);

/*
 * Add all positions of other to bitmap.  The two share no memory afterwards.
 * If this throws (cancel or NO_MEMORY), bitmap must not be used again.
 */
extern void bitmap_union(LakeBitmap *bitmap, const LakeBitmap *other);

/* Return true if the bitmap contains position. */
extern bool bitmap_contains(const LakeBitmap *bitmap, uint64_t position);

/* Return the number of positions in the bitmap. */
extern uint64_t bitmap_cardinality(const LakeBitmap *bitmap);

/*
 * Return the number of nonempty blocks of 65536 positions, from which callers
 * can estimate memory use.
 */
extern size_t bitmap_block_count(const LakeBitmap *bitmap);

/*
 * For each i < count, set mask[i] to 1 if the bitmap contains first + i.
 * Other bytes are unchanged.  Returns the number of positions found.
 */
extern uint32_t bitmap_mark(const LakeBitmap *bitmap, uint64_t first,
							uint32_t count, uint8_t *mask);

/* Return the number of positions in the range [first, end). */
extern uint64_t bitmap_count_range(const LakeBitmap *bitmap, uint64_t first,
								   uint64_t end);

/*
 * Deserialize the portable 64-bit format: a little-endian count of 32-bit
 * bitmaps, then each bitmap preceded by its key (the high 32 bits of its
 * positions).  Keys must be strictly ascending and less than 2^31.
 *
 * The result is allocated in arena and does not reference bytes.  Throws
 * CORRUPT if the input is malformed or has trailing bytes.
 */
extern LakeBitmap *bitmap_parse64(LakeArena *arena, LakeBytes bytes);

/*
 * Append the bitmap to out in the portable 64-bit format.  Throws LIMIT if it
 * contains a position of 2^63 or more.
 *
 * Keys without positions are omitted.  Iceberg's Java library writes an empty
 * bitmap for each unused key below the highest, but that way a single high
 * position could take gigabytes.
 */
extern void bitmap_format64(const LakeBitmap *bitmap, LakeBuffer *out);

/*
 * Store the positions >= first, in ascending order, in an array of "room"
 * elements.  Returns the number stored.  To continue, call again with first
 * set to the last position plus one.
 */
extern size_t bitmap_list(const LakeBitmap *bitmap, uint64_t first,
						  uint64_t *positions, size_t room);

#endif							/* LAKE_BITMAP_H */
