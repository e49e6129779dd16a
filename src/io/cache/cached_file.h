/*
 * Reading an immutable file of any remote backend through a block cache.
 */
#ifndef LAKE_CACHED_FILE_H
#define LAKE_CACHED_FILE_H

#include "io/backend.h"
#include "io/cache/block_cache.h"

/*
 * Returns a handle in arena that reads source through cache; both are borrowed.
 * Blocks are shared only among files with the same path, size and cache_scope.
 * Returns source itself if its backend has no scope or no read_start.
 */
extern InputFile *cached_file_open(LakeArena *arena, BlockCache *cache,
								   InputFile *source, const char *path);

#endif							/* LAKE_CACHED_FILE_H */
