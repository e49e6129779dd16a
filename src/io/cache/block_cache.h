/*
 * A cache of fixed-size blocks in one file, which any number of processes can
 * use at the same time.
 *
 * Nothing here throws.  If the file cannot be opened, read or written, or is
 * damaged, lookups miss.
 */
#ifndef LAKE_BLOCK_CACHE_H
#define LAKE_BLOCK_CACHE_H

#include "runtime/runtime.h"

#define CACHE_BLOCK_BYTES ((size_t) 64 << 10)

/* If a key is written repeatedly, a read can return any of its contents. */
typedef struct BlockKey
{
	uint64_t	file[2];		/* a cryptographic hash */
	uint64_t	block;
} BlockKey;

/* A process's handle.  Zero it, then call block_cache_open(). */
typedef struct BlockCache
{
	bool		is_open;
	int			fd;
	uint64_t	set_count;
} BlockCache;

/* Returns the key of block 0 of a name. */
extern BlockKey block_cache_key(const char *name);

/*
 * Opens or creates the file, and shrink it to at most limit bytes.  Call this
 * again to apply a new limit, or to notice that the file was deleted.  Returns
 * false if the cache cannot be used, or if the limit is too small for it.
 */
extern bool block_cache_open(BlockCache *cache, const char *path, uint64_t limit);

/* Releases the descriptor.  Lookups miss until the cache is opened again. */
extern void block_cache_close(BlockCache *cache);

/* Returns the bytes that a block is listed with, or 0.  Reading it can still fail. */
extern size_t block_cache_length(BlockCache *cache, const BlockKey *key);

/* Reads and verifies a block of len bytes.  After a miss, dst holds no useful data. */
extern bool block_cache_read(BlockCache *cache, const BlockKey *key, void *dst,
							 size_t len);

/*
 * Stores a block of 1 to CACHE_BLOCK_BYTES, evicting another if necessary.  is_unread says
 * that no reader has asked for it yet.
 */
extern void block_cache_write(BlockCache *cache, const BlockKey *key,
							  const void *data, size_t len, bool is_unread);

/* Returns how many bytes of unread blocks a full cache keeps. */
extern uint64_t block_cache_unread_limit(const BlockCache *cache);

#endif							/* LAKE_BLOCK_CACHE_H */
