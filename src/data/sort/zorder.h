/*
 * Sort keys that follow a Z-order curve through several columns.
 *
 * The keys depend on the distribution of the values, so all rows must pass
 * through zorder_observe() before the first call of zorder_key().
 */
#ifndef LAKE_ZORDER_H
#define LAKE_ZORDER_H

#include "base/bytes.h"
#include "data/sort/sort_key.h"

typedef struct ZOrder ZOrder;

/*
 * Creates the state in arena, for at most SORT_MAX_ZORDER_FIELDS borrowed
 * fields.  Its sample takes about "memory" bytes, or less.
 */
extern ZOrder *zorder_create(LakeArena *arena, const SortColumn *const *fields,
							 int count, size_t memory);

/* Samples a row, and appends its coordinates to out. */
extern void zorder_observe(ZOrder *zorder, const LakeVector *const *columns,
						   uint32_t row, LakeBuffer *out);

/* Appends the key for a row's coordinates, and returns their size in bytes. */
extern size_t zorder_key(ZOrder *zorder, const uint8_t *coordinates,
						 LakeBuffer *key);

#endif							/* LAKE_ZORDER_H */
