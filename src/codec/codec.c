/*
 * Codec lookup and dispatch.
 *
 * One table lists each codec's identifiers, compression levels and
 * implementation.  The entry points call through that table and convert
 * failure results into errors.
 */
#include "base/long_copy.h"
#include "codec/brotli.h"
#include "codec/codec.h"
#include "codec/codec_int.h"
#include "codec/gzip.h"
#include "codec/lz4.h"
#include "codec/snappy.h"
#include "codec/zstd.h"

#include <string.h>
#include <strings.h>

#define NO_PARQUET_ID	(-1)

/* See level_for_size(). */
#define MIN_HUFFMAN_BYTES 1024

typedef struct CodecEntry
{
	const char *name;			/* for messages */
	int32_t		parquet_id;		/* CompressionCodec of parquet.thrift */
	const char *avro_name;		/* avro.codec, NULL if Avro does not have it */
	CodecDecompress decompress;
	CodecAppend append;			/* NULL if the output size is always known */
	CodecCompress compress;		/* NULL if supported only for reading */
	CodecLevels levels;			/* all zero if the codec has no levels */
	/* names in table properties; NULL if not writable in that file format */
	const char *parquet_property;
	const char *avro_property;
} CodecEntry;

static bool
none_decompress(CodecContext *context, const uint8_t *src, size_t src_size,
				uint8_t *dst, size_t dst_size)
{
	(void) context;
	if (src_size != dst_size)
		return false;
	long_copy(dst, src, dst_size);
	return true;
}

static bool
none_append(CodecContext *context, const uint8_t *src, size_t src_size,
			LakeBuffer *dst, size_t limit)
{
	(void) context;
	if (src_size > limit)
		codec_throw_limit(limit);
	buffer_append(dst, src, src_size);
	return true;
}

static bool
none_compress(CodecContext *context, int level, const uint8_t *src,
			  size_t src_size, LakeBuffer *dst)
{
	(void) context;
	(void) level;
	buffer_append(dst, src, src_size);
	return true;
}

static const CodecEntry codecs[] = {
	[CODEC_NONE] = {
		"uncompressed", 0, "null",
		none_decompress, none_append,
		none_compress, {0}, "uncompressed", "uncompressed"
	},
	[CODEC_SNAPPY] = {
		"snappy", 1, NULL,
		codec_snappy_decompress, codec_snappy_append,
		codec_snappy_compress, {0}, "snappy", NULL
	},
	[CODEC_SNAPPY_AVRO] = {
		"snappy", NO_PARQUET_ID, "snappy",
		codec_snappy_avro_decompress, codec_snappy_avro_append,
		codec_snappy_avro_compress, {0}, NULL, "snappy"
	},
	[CODEC_GZIP] = {
		"gzip", 2, NULL,
		codec_gzip_decompress, codec_gzip_append,
		codec_gzip_compress, {0, 9, 6}, "gzip", NULL
	},
	[CODEC_DEFLATE] = {
		"deflate", NO_PARQUET_ID, "deflate",
		codec_deflate_decompress, codec_deflate_append,
		codec_deflate_compress, {0, 9, 6}, NULL, "gzip"
	},
	[CODEC_LZ4_RAW] = {
		"lz4_raw", 7, NULL,
		codec_lz4_raw_decompress, NULL,
		codec_lz4_raw_compress, {0}, "lz4", NULL
	},
	[CODEC_LZ4_HADOOP] = {
		"lz4", 5, NULL,
		codec_lz4_hadoop_decompress, NULL,
		NULL, {0}, NULL, NULL
	},
	[CODEC_LZ4_FRAME] = {
		"lz4 frame", NO_PARQUET_ID, NULL,
		codec_lz4_frame_decompress, codec_lz4_frame_append,
		codec_lz4_frame_compress, {0}, NULL, NULL
	},
	[CODEC_ZSTD] = {
		"zstd", 6, "zstandard",
		codec_zstd_decompress, codec_zstd_append,
		codec_zstd_compress, {-131072, 22, 3}, "zstd", "zstd"
	},
	[CODEC_BROTLI] = {
		"brotli", 4, NULL,
		codec_brotli_decompress, NULL,
		/* The library's default level, 11, takes a second per megabyte. */
		codec_brotli_compress, {0, 11, 4}, "brotli", NULL
	},
};

#define CODEC_COUNT		(sizeof(codecs) / sizeof(codecs[0]))
#define PARQUET_LZO		3

/* Substitute for empty buffers, so that libraries never receive NULL. */
static uint8_t nothing[1];

LakeCodec
codec_from_parquet_id(int32_t id)
{
	for (size_t i = 0; i < CODEC_COUNT; i++)
	{
		if (codecs[i].parquet_id == id && id != NO_PARQUET_ID)
			return (LakeCodec) i;
	}
	if (id == PARQUET_LZO)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "Parquet compression codec LZO is not supported");
	lake_throw(LAKE_ERROR_UNSUPPORTED,
			   "unrecognized Parquet compression codec %d", id);
}

static bool
is_printable(LakeBytes text)
{
	for (size_t i = 0; i < text.len; i++)
	{
		if (text.data[i] < 0x20 || text.data[i] > 0x7e)
			return false;
	}
	return true;
}

LakeCodec
codec_from_avro_name(LakeBytes name)
{
	for (size_t i = 0; i < CODEC_COUNT; i++)
	{
		const char *known = codecs[i].avro_name;

		if (known != NULL && strlen(known) == name.len &&
			memcmp(known, name.data, name.len) == 0)
			return (LakeCodec) i;
	}
	if (name.len > 32 || !is_printable(name))
		lake_throw(LAKE_ERROR_CORRUPT, "invalid Avro codec name");
	lake_throw(LAKE_ERROR_UNSUPPORTED, "Avro codec \"%.*s\" is not supported",
			   (int) name.len, (const char *) name.data);
}

const char *
codec_name(LakeCodec codec)
{
	return codecs[codec].name;
}

const char *
codec_avro_name(LakeCodec codec)
{
	if (codecs[codec].avro_name == NULL)
		lake_throw(LAKE_ERROR_INTERNAL, "Avro does not support codec %s",
				   codecs[codec].name);
	return codecs[codec].avro_name;
}

CodecContext *
codec_context_create(LakeArena *arena)
{
	CodecContext *context = lake_alloc(arena, sizeof *context);

	context->arena = arena;
	return context;
}

void
codec_decompress(CodecContext *context, LakeCodec codec,
				 const void *src, size_t src_size,
				 void *dst, size_t dst_size)
{
	if (!codecs[codec].decompress(context,
								  src_size == 0 ? nothing : src, src_size,
								  dst_size == 0 ? nothing : dst, dst_size))
		lake_throw(LAKE_ERROR_CORRUPT,
				   "corrupt %s data: could not decompress %zu bytes to the expected %zu bytes",
				   codecs[codec].name, src_size, dst_size);
}

void
codec_decompress_append(CodecContext *context, LakeCodec codec,
						const void *src, size_t src_size,
						LakeBuffer *dst, size_t limit)
{
	if (codecs[codec].append == NULL)
		lake_throw(LAKE_ERROR_INTERNAL,
				   "codec %s cannot decompress to an unknown size",
				   codecs[codec].name);
	if (!codecs[codec].append(context, src_size == 0 ? nothing : src, src_size,
							  dst, limit))
		lake_throw(LAKE_ERROR_CORRUPT,
				   "corrupt %s data: could not decompress %zu bytes",
				   codecs[codec].name, src_size);
}

/*
 * Validates level and resolve CODEC_DEFAULT_LEVEL.  Returns 0 for a codec
 * without levels.
 */
static int
checked_level(LakeCodec codec, int32_t level)
{
	const CodecLevels *levels = &codecs[codec].levels;

	if (levels->highest == 0)
		return 0;
	if (level == CODEC_DEFAULT_LEVEL)
		return levels->standard;
	if (level < levels->lowest || level > levels->highest)
		lake_throw(LAKE_ERROR_INVALID,
				   "%s compression level %d is outside the valid range (%d .. %d)",
				   codecs[codec].name, level, levels->lowest,
				   levels->highest);
	return level;
}

bool
codec_check_level(LakeCodec codec, int32_t level)
{
	(void) checked_level(codec, level);
	return codecs[codec].levels.highest != 0;
}

/*
 * Returns the level at which to compress size bytes.  By default, zstd gets a negative level for a
 * short input, which turns off Huffman coding.  That costs a few hundred bytes at most, whereas
 * reading the Huffman tables took most of the time of decompressing a small file's pages.
 */
static int
level_for_size(LakeCodec codec, int32_t level, size_t size)
{
	if (codec == CODEC_ZSTD && level == CODEC_DEFAULT_LEVEL && size < MIN_HUFFMAN_BYTES)
		return -1;
	return checked_level(codec, level);
}

void
codec_compress_append(CodecContext *context, LakeCodec codec, int32_t level,
					  const void *src, size_t src_size, LakeBuffer *dst)
{
	if (codecs[codec].compress == NULL)
		lake_throw(LAKE_ERROR_INTERNAL,
				   "codec %s is not supported for writing",
				   codecs[codec].name);
	if (!codecs[codec].compress(context, level_for_size(codec, level, src_size),
								src_size == 0 ? nothing : src, src_size, dst))
		lake_throw(LAKE_ERROR_INTERNAL, "could not compress %zu bytes with %s",
				   src_size, codecs[codec].name);
}

bool
codec_compress_integers(CodecContext *context, LakeCodec codec, int32_t level,
						const void *src, size_t src_size, LakeBuffer *dst)
{
	return codec == CODEC_ZSTD && level == CODEC_DEFAULT_LEVEL &&
		codec_zstd_compress_integers(context, src_size == 0 ? nothing : src, src_size, dst);
}

int32_t
codec_parquet_id(LakeCodec codec)
{
	if (codecs[codec].parquet_id == NO_PARQUET_ID)
		lake_throw(LAKE_ERROR_INTERNAL, "Parquet does not support codec %s",
				   codecs[codec].name);
	return codecs[codec].parquet_id;
}

LakeCodec
codec_from_property(const char *property, const char *value, bool avro)
{
	for (size_t i = 0; i < CODEC_COUNT; i++)
	{
		const char *known = avro ? codecs[i].avro_property :
			codecs[i].parquet_property;

		if (known != NULL && strcasecmp(known, value) == 0)
			return (LakeCodec) i;
	}
	lake_throw_hint(LAKE_ERROR_INVALID,
					avro ? "Valid codecs are uncompressed, gzip, snappy and zstd." :
					"Valid codecs are uncompressed, brotli, gzip, lz4, snappy and zstd.",
					"unrecognized codec in table property \"%s\": \"%s\"",
					property, value);
}
