/*
 * Snappy compression and decompression.  Parquet uses raw blocks; Avro follows
 * each block with the big-endian CRC-32 of the uncompressed data.
 */
#ifndef LAKE_SNAPPY_H
#define LAKE_SNAPPY_H

#include "base/bytes.h"
#include "codec/codec.h"

/* Decompresses one raw Snappy block. */
extern bool codec_snappy_decompress(CodecContext *context,
									const uint8_t *src, size_t src_size,
									uint8_t *dst, size_t dst_size);

/* Decompresses one raw Snappy block, appending at most limit bytes to dst. */
extern bool codec_snappy_append(CodecContext *context,
								const uint8_t *src, size_t src_size,
								LakeBuffer *dst, size_t limit);

/* Decompresses one Snappy block and verifies the CRC-32 that follows it. */
extern bool codec_snappy_avro_decompress(CodecContext *context,
										 const uint8_t *src, size_t src_size,
										 uint8_t *dst, size_t dst_size);

/*
 * Decompresses one checksummed Snappy block, appending at most limit bytes to
 * dst.
 */
extern bool codec_snappy_avro_append(CodecContext *context,
									 const uint8_t *src, size_t src_size,
									 LakeBuffer *dst, size_t limit);

/* Writes one raw Snappy block.  level is ignored. */
extern bool codec_snappy_compress(CodecContext *context, int level,
								  const uint8_t *src, size_t src_size,
								  LakeBuffer *dst);

/* Writes one Snappy block and the CRC-32 of src.  level is ignored. */
extern bool codec_snappy_avro_compress(CodecContext *context, int level,
									   const uint8_t *src, size_t src_size,
									   LakeBuffer *dst);

#endif							/* LAKE_SNAPPY_H */
