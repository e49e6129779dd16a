/*
 * Creation of Roaring bitmaps, insertion of positions, and union.
 */
#ifndef LAKE_BITMAP_BUILD_H
#define LAKE_BITMAP_BUILD_H

#include "base/roaring/bitmap.h"

/* Creates an empty bitmap.  arena owns it and all memory it later allocates. */
extern LakeBitmap *bitmap_create(LakeArena *arena);

/* Adds a position, which must be less than 2^63.  Duplicates are ignored. */
extern void bitmap_add(LakeBitmap *bitmap, uint64_t position);

/*
 * Adds all positions of other to bitmap.  The two share no memory afterwards.
 * If this throws (cancel or NO_MEMORY), bitmap must not be used again.
 */
extern void bitmap_union(LakeBitmap *bitmap, const LakeBitmap *other);

/*
 * Appends an empty array container for the caller to fill.  key must exceed all
 * existing keys.  Invalidates pointers to the other containers.
 */
extern struct BitmapContainer *bitmap_append(LakeBitmap *bitmap, uint64_t key);

#endif							/* LAKE_BITMAP_BUILD_H */
