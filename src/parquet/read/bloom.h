/*
 * Reading and probing split-block bloom filters.
 */
#ifndef LAKE_BLOOM_H
#define LAKE_BLOOM_H

#include "parquet/format/parquet.h"

/*
 * Split-block bloom filter of one column chunk.  Parquet format:
 * BloomFilter.md.
 */
typedef struct ParquetBloom ParquetBloom;

#define PARQUET_MAX_BLOOM_BYTES		((size_t) 128 << 20)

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
 * Returns false if value is definitely absent from the column chunk.  value
 * must be PLAIN-encoded for the leaf's physical type, without a length prefix
 * for byte arrays.  May read from the file.
 */
extern bool parquet_bloom_may_contain(ParquetBloom *bloom, LakeBytes value);

#endif							/* LAKE_BLOOM_H */
