/*
 * A pool that packs short byte strings into large blocks, which are freed with
 * their arena.  Allocating each file path separately would double its memory
 * use.
 */
#ifndef LAKE_BYTES_POOL_H
#define LAKE_BYTES_POOL_H

#include "runtime/runtime.h"

typedef struct BytesPool
{
	LakeArena  *arena;
	uint8_t    *next;			/* first free byte of the newest block */
	size_t		left;
} BytesPool;

/* Initializes an empty pool that allocates in arena. */
extern void bytes_pool_init(BytesPool *pool, LakeArena *arena);

/* Returns a NUL-terminated copy of bytes, owned by the pool's arena. */
extern LakeBytes bytes_pool_copy(BytesPool *pool, LakeBytes bytes);

#endif							/* LAKE_BYTES_POOL_H */
