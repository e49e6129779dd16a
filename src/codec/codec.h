/*
 * Block compression and decompression for Parquet, Avro, Puffin and metadata
 * files, and the mapping between codecs and their identifiers in each format.
 *
 * All sizes are in bytes.  The caller owns the input and output buffers.
 */
#ifndef LAKE_CODEC_H
#define LAKE_CODEC_H

#include "base/bytes.h"

typedef enum LakeCodec
{
	CODEC_NONE,
	CODEC_SNAPPY,				/* raw snappy block */
	CODEC_SNAPPY_AVRO,			/* snappy block followed by the big-endian
								 * CRC-32 of the uncompressed data */
	CODEC_GZIP,					/* one or more RFC 1952 members; zlib (RFC
								 * 1950) is also accepted on input */
	CODEC_DEFLATE,				/* raw RFC 1951, Avro's "deflate" */
	CODEC_LZ4_RAW,				/* one LZ4 block */
	CODEC_LZ4_HADOOP,			/* Parquet's deprecated LZ4: Hadoop frames, a
								 * raw block or an LZ4 frame */
	CODEC_LZ4_FRAME,			/* one LZ4 frame, Puffin's "lz4" */
	CODEC_ZSTD,
	CODEC_BROTLI
} LakeCodec;

/*
 * Returns the codec for a CompressionCodec value of parquet.thrift.  Throws
 * UNSUPPORTED for LZO and for unknown values.
 */
extern LakeCodec codec_from_parquet_id(int32_t id);

/*
 * Returns the codec for the avro.codec entry of a file header (Avro
 * specification, "Object Container Files").  Throws CORRUPT if the name is
 * overlong or unprintable, and UNSUPPORTED for any other unknown name.
 */
extern LakeCodec codec_from_avro_name(LakeBytes name);

/* Returns the codec's name for use in messages, as a static string. */
extern const char *codec_name(LakeCodec codec);

/*
 * Returns the codec's avro.codec value as a static string.  Throws INTERNAL if
 * Avro does not have this codec.
 */
extern const char *codec_avro_name(LakeCodec codec);

/* Compressor and decompressor states that are reused between calls. */
typedef struct CodecContext CodecContext;

/* Creates a context.  arena owns it and the library states that it acquires. */
extern CodecContext *codec_context_create(LakeArena *arena);

/*
 * Decompresses src into dst.  Throws CORRUPT if the input is malformed or does
 * not decompress to exactly dst_size bytes.
 */
extern void codec_decompress(CodecContext *context, LakeCodec codec,
							 const void *src, size_t src_size,
							 void *dst, size_t dst_size);

/*
 * Decompresses a block whose uncompressed size is unknown, appending it to dst.
 * Throws CORRUPT on malformed input, and LIMIT if more than limit bytes would
 * be appended.
 *
 * Throws INTERNAL for CODEC_LZ4_RAW, CODEC_LZ4_HADOOP and CODEC_BROTLI.  Only
 * Parquet uses those, and it always records the uncompressed size.
 */
extern void codec_decompress_append(CodecContext *context, LakeCodec codec,
									const void *src, size_t src_size,
									LakeBuffer *dst, size_t limit);

/* Selects the default compression level for the codec. */
#define CODEC_DEFAULT_LEVEL INT32_MIN

/*
 * Compresses src and appends the result to dst.  level is a codec-specific level
 * or CODEC_DEFAULT_LEVEL; codecs without levels ignore it.  Throws INVALID if
 * level is out of range, and INTERNAL if the library fails or the codec is
 * CODEC_LZ4_HADOOP, which is supported only for reading.
 */
extern void codec_compress_append(CodecContext *context, LakeCodec codec,
								  int32_t level, const void *src,
								  size_t src_size, LakeBuffer *dst);

/*
 * Like codec_compress_append(), but in a faster mode for arrays of 64-bit
 * integers.  The result can be smaller or much larger, depending on the data.
 * Returns false, appending nothing, if the codec has no such mode, level is not
 * CODEC_DEFAULT_LEVEL, or the library fails.
 */
extern bool codec_compress_integers(CodecContext *context, LakeCodec codec,
									int32_t level, const void *src,
									size_t src_size, LakeBuffer *dst);

/*
 * Returns true if the codec has compression levels.  If it does, throws INVALID
 * unless level is in range or is CODEC_DEFAULT_LEVEL.
 */
extern bool codec_check_level(LakeCodec codec, int32_t level);

/*
 * Returns the codec's CompressionCodec value in parquet.thrift.  Throws
 * INTERNAL if Parquet does not have this codec.
 */
extern int32_t codec_parquet_id(LakeCodec codec);

/*
 * Returns the codec named by a table property's value, ignoring case.  avro is
 * true for Avro files, including manifests, and false for Parquet.
 *
 * Both accept uncompressed, gzip (CODEC_DEFLATE in Avro), snappy and zstd.
 * Parquet also accepts brotli and lz4 (CODEC_LZ4_RAW).  Any other value throws
 * INVALID; property is used only in that message.
 */
extern LakeCodec codec_from_property(const char *property, const char *value,
									 bool avro);

#endif							/* LAKE_CODEC_H */
