/*
 * A copy of a table's rows that can be searched repeatedly by key.
 */
#ifndef LAKE_ROW_CACHE_H
#define LAKE_ROW_CACHE_H

#include "compute/predicate.h"
#include "types/batch.h"
#include "types/row_buffer.h"
#include "types/type.h"
#include "types/vector.h"

typedef struct RowCache RowCache;

typedef struct RowCacheCounters
{
	uint64_t	rows;			/* added to the cache */
	uint64_t	values_unpacked;	/* by all searches */
	uint64_t	memory_bytes;	/* peak */
	uint64_t	disk_bytes;		/* sorting briefly needs more */
} RowCacheCounters;

/*
 * Creates an empty cache in arena for rows of schema, which is borrowed. The
 * keys are the fields that a normalized predicate compares for equality with
 * one value or a list; there are none if it is NULL or has no such condition.
 *
 * Rows beyond "memory" bytes go to temporary files. Buffers of about a
 * megabyte, and room for the largest rows, are needed in any case.
 */
extern RowCache *row_cache_create(LakeArena *arena, const LakeSchema *schema,
								  const Predicate *example, size_t memory);

/* Copies the selected rows of a batch, given one vector per field. */
extern void row_cache_add(RowCache *cache, const LakeVector *const *columns,
						  const LakeBatch *batch);

/* Indexes the rows. Call this once, after the last row_cache_add(). */
extern void row_cache_finish(RowCache *cache);

/*
 * Starts a search for the rows that may match a normalized predicate, or for
 * all rows if it is NULL. The caller must test the rows itself. A predicate
 * that does not restrict every key to a few values finds all rows.
 */
extern void row_cache_search(RowCache *cache, const Predicate *predicate);

/*
 * Returns a buffer with the next rows of the search, or NULL at the end. The
 * cache owns the buffer, which is valid until the next call. Rows are
 * returned in the order in which they were added.
 */
extern RowBuffer *row_cache_next(RowCache *cache);

/* Is the field with this zero-based position a key? */
extern bool row_cache_is_key(const RowCache *cache, int field);

/* Returns the counters, which the cache owns. */
extern const RowCacheCounters *row_cache_counters(const RowCache *cache);

#endif							/* LAKE_ROW_CACHE_H */
