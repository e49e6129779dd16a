/*
 * Deflate compression and decompression: raw streams for Avro, and gzip for
 * Parquet and table metadata.  zlib streams are accepted in place of gzip.
 */
#ifndef LAKE_GZIP_H
#define LAKE_GZIP_H

#include "base/bytes.h"
#include "codec/codec.h"

/* Decompresses concatenated gzip (RFC 1952) or zlib (RFC 1950) streams. */
extern bool codec_gzip_decompress(CodecContext *context,
								  const uint8_t *src, size_t src_size,
								  uint8_t *dst, size_t dst_size);

/* Decompresses gzip or zlib streams, appending at most limit bytes to dst. */
extern bool codec_gzip_append(CodecContext *context,
							  const uint8_t *src, size_t src_size,
							  LakeBuffer *dst, size_t limit);

/*
 * Decompresses the beginning of a gzip stream, until either buffer ends or the data is invalid.
 * Returns the number of bytes produced.  They have not been verified by the checksum.
 */
extern size_t codec_gzip_peek(CodecContext *context, const uint8_t *src, size_t src_size,
							  uint8_t *dst, size_t dst_size);

/* Decompresses one raw deflate stream (RFC 1951), ignoring trailing bytes. */
extern bool codec_deflate_decompress(CodecContext *context,
									 const uint8_t *src, size_t src_size,
									 uint8_t *dst, size_t dst_size);

/* Likewise, but rejects trailing bytes, and cannot be interrupted. */
extern bool codec_deflate_decompress_exactly(CodecContext *context,
											 const uint8_t *src, size_t src_size,
											 uint8_t *dst, size_t dst_size);

/* Decompresses a raw deflate stream, appending at most limit bytes to dst. */
extern bool codec_deflate_append(CodecContext *context,
								 const uint8_t *src, size_t src_size,
								 LakeBuffer *dst, size_t limit);

/* Writes one gzip member. */
extern bool codec_gzip_compress(CodecContext *context, int level,
								const uint8_t *src, size_t src_size,
								LakeBuffer *dst);

/* Writes one raw deflate stream. */
extern bool codec_deflate_compress(CodecContext *context, int level,
								   const uint8_t *src, size_t src_size,
								   LakeBuffer *dst);

#endif							/* LAKE_GZIP_H */
