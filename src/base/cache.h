/*
 * A memory-bounded LRU cache of values parsed from immutable files.
 *
 * Each value has its own arena.  The caller builds the value in a child of its
 * own arena, so that an error releases it, and then transfers that child to
 * the cache.  Finding or adding an entry pins it until a "holder" arena chosen
 * by the caller is reset or destroyed.  Pinned entries are never evicted, so
 * the cache can exceed its limit while queries use them.
 *
 * The key is the kind of value and the file's resolved path.  A version (see
 * InputFile) detects that the file has been replaced since it was parsed.  The
 * cache does no access checks: before a lookup, the caller must open the file,
 * or resolve and check its path.
 */
#ifndef LAKE_CACHE_H
#define LAKE_CACHE_H

#include "runtime/runtime.h"

typedef struct LakeCache LakeCache;

/*
 * Creates an empty cache with no size limit.  arena owns the cache and its
 * entries, and must outlive every holder.
 */
extern LakeCache *cache_create(LakeArena *arena);

/*
 * Sets the limit on the total size of the entries, and immediately evict
 * unpinned entries, least recently used first, to meet it.
 */
extern void cache_set_limit(LakeCache *cache, size_t bytes);

/*
 * Returns the cached value, or NULL if there is none with this version.  The
 * cache owns the value, which stays pinned until holder is reset or destroyed.
 * kind names the type of the value and is compared with strcmp().
 */
extern void *cache_find(LakeCache *cache, LakeArena *holder, const char *kind,
						const char *path, uint64_t version);

/* Like cache_find(), for the most recently used value that matches, whatever its path. */
extern void *cache_search(LakeCache *cache, LakeArena *holder, const char *kind,
						  bool (*matches) (const void *value, const void *arg), const void *arg);

/*
 * Inserts value, which is allocated in the arena "entry", and pin it for
 * holder.  The cache takes ownership of that arena unless this throws
 * NO_MEMORY.  path is copied; kind must be a string literal.  A previous entry
 * with this kind and path is destroyed as soon as it is unpinned.
 */
extern void cache_add(LakeCache *cache, LakeArena *holder, const char *kind,
					  const char *path, uint64_t version, LakeArena *entry,
					  void *value);

/* Hides all entries from cache_find().  They remain valid while they are pinned. */
extern void cache_invalidate(LakeCache *cache);

/*
 * Updates the recorded size of a value whose arena has grown, evicting unpinned
 * entries if necessary.  Does nothing if value is not cached.
 */
extern void cache_measure(LakeCache *cache, const void *value);

/*
 * Returns an arena that is destroyed when the last pin on value is released, or NULL
 * if value is not cached.  The caller must have it pinned.  As a holder, the arena
 * keeps a separately cached part of value for as long as value is in use.
 */
extern LakeArena *cache_holder_for(LakeCache *cache, const void *value);

/* Is "value" a later version of the same object as "other"?  Must not throw. */
typedef bool (*CacheSupersedes) (const void *value, const void *other);

/*
 * Declares that a value is a version of some object.  The first call for a value evicts
 * the unpinned versions that it supersedes, except for the few declared last.  Only
 * values that were declared with the same function are compared.  label identifies the
 * version's parts, or is 0.  Does nothing if cache is NULL or value is not cached.
 */
extern void cache_label_version(LakeCache *cache, const void *value, uint64_t label,
								CacheSupersedes supersedes);

/*
 * Likewise declares that a value is a part of the versions with this label.  Unless it is
 * pinned, it is evicted when the last of them is evicted as superseded.
 */
extern void cache_label_part(LakeCache *cache, const void *value, uint64_t label);

/* Returns the limit in bytes. */
extern size_t cache_limit(const LakeCache *cache);

typedef struct CacheStatistics
{
	size_t		entries;
	size_t		bytes;
} CacheStatistics;

/* Returns the current size and the cumulative hit and miss counts. */
extern CacheStatistics cache_statistics(const LakeCache *cache);

#endif							/* LAKE_CACHE_H */
