/*
 * Parsing and validation of bitmaps in the portable Roaring format.
 */
#ifndef LAKE_BITMAP_PARSE_H
#define LAKE_BITMAP_PARSE_H

#include "base/roaring/bitmap.h"

/*
 * Deserializes the portable 64-bit format: a little-endian count of 32-bit
 * bitmaps, then each bitmap preceded by its key (the high 32 bits of its
 * positions).  Keys must be strictly ascending and less than 2^31.
 *
 * The result is allocated in arena and does not reference bytes.  Throws
 * CORRUPT if the input is malformed or has trailing bytes.
 */
extern LakeBitmap *bitmap_parse64(LakeArena *arena, LakeBytes bytes);

#endif							/* LAKE_BITMAP_PARSE_H */
