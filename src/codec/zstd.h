/*
 * Zstandard compression and decompression.  The input can consist of several
 * frames, including skippable frames.
 */
#ifndef LAKE_ZSTD_H
#define LAKE_ZSTD_H

#include "base/bytes.h"
#include "codec/codec.h"

/* Decompresses concatenated Zstandard frames (RFC 8878). */
extern bool codec_zstd_decompress(CodecContext *context,
								  const uint8_t *src, size_t src_size,
								  uint8_t *dst, size_t dst_size);

/* Decompresses Zstandard frames, appending at most limit bytes to dst. */
extern bool codec_zstd_append(CodecContext *context,
							  const uint8_t *src, size_t src_size,
							  LakeBuffer *dst, size_t limit);

/* Writes one Zstandard frame. */
extern bool codec_zstd_compress(CodecContext *context, int level,
								const uint8_t *src, size_t src_size,
								LakeBuffer *dst);

/* Writes one Zstandard frame, with parameters that suit 64-bit integers. */
extern bool codec_zstd_compress_integers(CodecContext *context, const uint8_t *src,
										 size_t src_size, LakeBuffer *dst);

#endif							/* LAKE_ZSTD_H */
