/*
 * A pool that packs short byte strings into large blocks, which are freed with
 * their arena.  Allocating each file path separately would double its memory
 * use.
 */
#include <string.h>

#include "base/bytes.h"
#include "base/bytes_pool.h"

#define POOL_BLOCK_SIZE ((size_t) 32 << 10)

void
bytes_pool_init(BytesPool *pool, LakeArena *arena)
{
	pool->arena = arena;
	pool->next = NULL;
	pool->left = 0;
}

LakeBytes
bytes_pool_copy(BytesPool *pool, LakeBytes bytes)
{
	LakeBytes	copy = bytes;

	if (bytes.len >= POOL_BLOCK_SIZE / 8)
	{
		/* Allocate long strings separately, to limit waste in blocks. */
		return bytes_copy(pool->arena, bytes);
	}
	if (bytes.len + 1 > pool->left)
	{
		pool->next = lake_alloc_raw(pool->arena, POOL_BLOCK_SIZE);
		pool->left = POOL_BLOCK_SIZE;
	}
	copy.data = pool->next;
	if (bytes.len > 0)
		memcpy(pool->next, bytes.data, bytes.len);
	pool->next[bytes.len] = '\0';
	pool->next += bytes.len + 1;
	pool->left -= bytes.len + 1;
	return copy;
}
