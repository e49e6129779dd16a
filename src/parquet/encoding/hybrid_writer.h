/*
 * Encoder for Parquet's RLE/bit-packing hybrid, which stores levels and
 * dictionary codes.
 */
#ifndef LAKE_HYBRID_WRITER_H
#define LAKE_HYBRID_WRITER_H

#include "base/bytes.h"

/*
 * Appends count values in the RLE/bit-packing hybrid encoding (Encodings.md),
 * without a length prefix. Each value must fit in width bits, 0 to 32.
 */
extern void hybrid_write(LakeBuffer *out, const uint32_t *values, size_t count,
						 int width);

/* Appends one RLE run: count repetitions of a value of width bits. */
extern void hybrid_write_run(LakeBuffer *out, uint32_t value, uint64_t count,
							 int width);

#endif							/* LAKE_HYBRID_WRITER_H */
