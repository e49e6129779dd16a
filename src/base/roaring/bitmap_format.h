/*
 * Serialization of bitmaps in the portable Roaring format.
 */
#ifndef LAKE_BITMAP_FORMAT_H
#define LAKE_BITMAP_FORMAT_H

#include "base/bytes.h"
#include "base/roaring/bitmap.h"

/*
 * Appends the bitmap to out in the portable 64-bit format.  Throws LIMIT if it
 * contains a position of 2^63 or more.
 *
 * Keys without positions are omitted.  Iceberg's Java library writes an empty
 * bitmap for each unused key below the highest, but that way a single high
 * position could take gigabytes.
 */
extern void bitmap_format64(const LakeBitmap *bitmap, LakeBuffer *out);

#endif							/* LAKE_BITMAP_FORMAT_H */
