/*
 * Brotli compression and decompression, used for Parquet pages.
 */
#ifndef LAKE_BROTLI_H
#define LAKE_BROTLI_H

#include "base/bytes.h"
#include "codec/codec.h"

/* Decompresses one Brotli stream (RFC 7932). */
extern bool codec_brotli_decompress(CodecContext *context,
									const uint8_t *src, size_t src_size,
									uint8_t *dst, size_t dst_size);

/* Writes one Brotli stream. */
extern bool codec_brotli_compress(CodecContext *context, int level,
								  const uint8_t *src, size_t src_size,
								  LakeBuffer *dst);

#endif							/* LAKE_BROTLI_H */
