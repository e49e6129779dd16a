/*
 * A bounded cache of the results of a function, by the words of its arguments.
 *
 * Rows with the same dictionary entry, or with the same row of a join's hash
 * table, have the same pointer.  So even strings are looked up without being
 * read.  A cache that is rarely hit suspends itself for a while.
 */
#ifndef LAKE_WORD_CACHE_H
#define LAKE_WORD_CACHE_H

#include "kernel/word.h"

typedef struct WordCache WordCache;

/*
 * Computes the function for count rows of the arguments.  It must allocate any
 * values that the result points to in the given arena.
 */
typedef WordColumn (*CachedFunction) (void *arg, const WordColumn *columns, uint32_t count,
									  LakeArena *value_arena);

/* Creates, in arena, a cache for function, which has column_count arguments. */
extern WordCache *word_cache_create(LakeArena *arena, int column_count,
									CachedFunction function, void *arg);

/*
 * Returns the function's results for count rows of its arguments.  The function
 * sees the rows in their original order.  The result is valid until the arena
 * "batch" is reset, or until the cache is cleared or used with another arena.
 * After an error, the cache must be cleared before it is used again.
 */
extern WordColumn word_cache_apply(WordCache *cache, LakeArena *batch,
								   const WordColumn *columns, uint32_t count);

/* Forgets all results. */
extern void word_cache_clear(WordCache *cache);

#endif							/* LAKE_WORD_CACHE_H */
