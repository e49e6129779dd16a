/*
 * Reading and probing split-block bloom filters.
 */
#ifndef LAKE_BLOOM_H
#define LAKE_BLOOM_H

#include "base/bytes.h"
#include "base/cache.h"
#include "parquet/format/parquet.h"

/*
 * Split-block bloom filter of one column chunk.  Parquet format:
 * BloomFilter.md.
 */
typedef struct ParquetBloom ParquetBloom;

#define PARQUET_MAX_BLOOM_BYTES		((size_t) 128 << 20)

/* After this many probes, the whole filter is read. */
#define PARQUET_BLOOM_SINGLE_PROBES	16

/*
 * Opens a leaf's bloom filter.  The result is allocated in arena and borrows
 * file, from which blocks are read on demand.  Returns NULL if the filter is
 * missing, malformed, of an unknown kind or larger than
 * PARQUET_MAX_BLOOM_BYTES.
 */
extern ParquetBloom *parquet_bloom_read(const ParquetFile *file,
										LakeArena *arena, int row_group,
										const ParquetField *field);

/*
 * Makes parquet_bloom_read() keep a file's small filters with its footer, so that later probes read
 * nothing.  file is to be a value of the cache, and entry is its arena.
 */
extern void parquet_bloom_keep(ParquetFile *file, LakeArena *entry, LakeCache *cache);

/*
 * Returns false if value is definitely absent from the column chunk.  value
 * must be PLAIN-encoded for the leaf's physical type, without a length prefix
 * for byte arrays.  May read from the file.
 */
extern bool parquet_bloom_may_contain(ParquetBloom *bloom, LakeBytes value);

/* Does the footer list a filter for a field?  It may still be unusable. */
extern bool parquet_bloom_exists(const ParquetFile *file, int row_group, const ParquetField *field);

/*
 * Appends a ReadRange, without dst, for each part of the file that opening such a filter and
 * probing count values will read.  They may lie outside a malformed file.  values is not used if
 * count exceeds PARQUET_BLOOM_SINGLE_PROBES.
 */
extern void parquet_bloom_ranges(const ParquetFile *file, int row_group, const ParquetField *field,
								 const LakeBytes *values, int count, LakeBuffer *ranges);

#endif							/* LAKE_BLOOM_H */
