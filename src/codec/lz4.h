/*
 * LZ4 as raw blocks, standard LZ4 frames and (for reading only) Hadoop frames.
 */
#ifndef LAKE_LZ4_H
#define LAKE_LZ4_H

#include "base/bytes.h"
#include "codec/codec.h"

/* Decompresses one raw LZ4 block. */
extern bool codec_lz4_raw_decompress(CodecContext *context,
									 const uint8_t *src, size_t src_size,
									 uint8_t *dst, size_t dst_size);

/* Decompresses LZ4, trying Hadoop framing, a raw block, then an LZ4 frame. */
extern bool codec_lz4_hadoop_decompress(CodecContext *context,
										const uint8_t *src, size_t src_size,
										uint8_t *dst, size_t dst_size);

/* Decompresses exactly one LZ4 frame. */
extern bool codec_lz4_frame_decompress(CodecContext *context,
									   const uint8_t *src, size_t src_size,
									   uint8_t *dst, size_t dst_size);

/* Decompresses one LZ4 frame, appending at most limit bytes to dst. */
extern bool codec_lz4_frame_append(CodecContext *context,
								   const uint8_t *src, size_t src_size,
								   LakeBuffer *dst, size_t limit);

/* Writes one raw LZ4 block.  level is ignored. */
extern bool codec_lz4_raw_compress(CodecContext *context, int level,
								   const uint8_t *src, size_t src_size,
								   LakeBuffer *dst);

/* Writes one LZ4 frame.  level is ignored. */
extern bool codec_lz4_frame_compress(CodecContext *context, int level,
									 const uint8_t *src, size_t src_size,
									 LakeBuffer *dst);

#endif							/* LAKE_LZ4_H */
