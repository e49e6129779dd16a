/*
 * Construction of the split-block Bloom filter of a Parquet column chunk.
 */
#ifndef LAKE_BLOOM_WRITER_H
#define LAKE_BLOOM_WRITER_H

#include "base/bytes.h"

/*
 * A Bloom filter under construction. Hashes are collected until they occupy
 * max_bytes; after that, they go directly into a filter of that size.
 */
typedef struct BloomWriter
{
	LakeArena  *arena;
	double		fpp;
	size_t		max_bytes;		/* a power of two */
	LakeBuffer	hashes;			/* collected uint64_t hashes */
	uint32_t   *words;			/* bitset, or NULL while collecting hashes */
	size_t		word_count;
} BloomWriter;

/*
 * Initializes a filter in arena with target false positive probability fpp.
 * max_bytes is capped at PARQUET_MAX_BLOOM_BYTES and rounded down to a power
 * of two, but not below one 32-byte block.
 */
extern void bloom_writer_init(BloomWriter *bloom, LakeArena *arena, double fpp,
							  size_t max_bytes);

/* Adds count PLAIN values of width bytes each; 0 means length-prefixed. */
extern void bloom_writer_add(BloomWriter *bloom, const uint8_t *values,
							 size_t count, size_t width);

/*
 * Shrinks the filter as far as fpp allows, and appends its header and bitset
 * (BloomFilter.md).
 */
extern void bloom_writer_finish(BloomWriter *bloom, LakeBuffer *out);

#endif							/* LAKE_BLOOM_WRITER_H */
