/*
 * Many short byte strings in few allocations, which live and die together: an
 * allocation of its own would double what a path takes.
 */
#ifndef LAKE_BYTES_POOL_H
#define LAKE_BYTES_POOL_H

#include "runtime/runtime.h"

typedef struct BytesPool
{
	LakeArena  *arena;
	uint8_t    *next;			/* in the newest piece */
	size_t		left;
} BytesPool;

extern void bytes_pool_init(BytesPool *pool, LakeArena *arena);

/* a copy in the pool's arena, with a NUL behind it */
extern LakeBytes bytes_pool_copy(BytesPool *pool, LakeBytes bytes);

#endif							/* LAKE_BYTES_POOL_H */
