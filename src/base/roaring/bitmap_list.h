/*
 * Enumeration of a Roaring bitmap's positions in ascending order.
 */
#ifndef LAKE_BITMAP_LIST_H
#define LAKE_BITMAP_LIST_H

#include "base/roaring/bitmap_int.h"

/*
 * Store the positions >= first, in ascending order, in an array of "room"
 * elements.  Returns the number stored.  To continue, call again with first
 * set to the last position plus one.
 */
extern size_t bitmap_list(const LakeBitmap *bitmap, uint64_t first,
						  uint64_t *positions, size_t room);

#endif							/* LAKE_BITMAP_LIST_H */
