/*
 * Fuzzer for decompression.
 *
 * Data that decompresses without a known size must produce the same output
 * when that size is supplied.  So must a gzip file that is read in segments.
 * The streaming decoder must not depend on how its input is divided.
 *
 * Input: the codec (1 byte), an output size (2 bytes), then compressed data.
 */
#include <stdlib.h>
#include <string.h>

#include "runtime_std.h"

#include "base/bytes.h"
#include "codec/codec.h"
#include "codec/codec_stream.h"
#include "codec/gzip_segments.h"

#define APPEND_LIMIT	((size_t) 1 << 20)

int			LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Decompress into malloc'd memory, so that sanitizers catch overruns. */
static void
decompress(CodecContext *context, LakeCodec codec, LakeBytes src,
		   size_t dst_size)
{
	uint8_t    *dst = malloc(dst_size + 1);
	LakeTry		try;

	if (lake_try_begin(&try))
	{
		codec_decompress(context, codec, src.data, src.len, dst, dst_size);
		lake_try_end(&try);
	}
	free(dst);
}

/* Decompress without a known size. Returns false if src is rejected. */
static bool
append(CodecContext *context, LakeCodec codec, LakeBytes src,
	   LakeBuffer *buffer)
{
	LakeTry		try;

	if (!lake_try_begin(&try))
		return false;
	codec_decompress_append(context, codec, src.data, src.len, buffer,
							APPEND_LIMIT);
	lake_try_end(&try);
	return true;
}

static void
require_gzip_of(LakeArena *arena, LakeBytes file, LakeBytes text)
{
	uint8_t    *dst = lake_alloc(arena, text.len + 1);

	codec_decompress(codec_context_create(arena), CODEC_GZIP, file.data, file.len, dst, text.len);
	if (memcmp(dst, text.data, text.len) != 0)
		abort();
}

/* The segments of an accepted file must be reusable, for reading and for writing. */
static void
check_segments(LakeArena *arena, LakeBytes file)
{
	LakeBytes	text;
	LakeBytes	again;
	const GzipSegments *base = gzip_segments_decompress(arena, file, APPEND_LIMIT, NULL, &text);

	if (base == NULL)
		return;
	require_gzip_of(arena, file, text);
	(void) gzip_segments_compress(arena, &(GzipPart) {text, text}, 1, base, &file);
	require_gzip_of(arena, file, text);
	if (gzip_segments_decompress(arena, file, APPEND_LIMIT, base, &again) == NULL)
		abort();
	require_gzip_of(arena, file, again);
}

/* Decodes src in pieces of this size.  Returns false if it is rejected or too large. */
static bool
decode_stream(LakeArena *arena, LakeCodec codec, const LakeBytes *src, size_t piece,
			  LakeBuffer *out)
{
	CodecStream *stream = codec_stream_decoder(arena, codec);
	uint8_t		block[777];
	LakeTry		try;

	buffer_init(out, arena);
	if (!lake_try_begin(&try))
		return false;
	for (size_t at = 0, size; at < src->len; at += piece)
	{
		bool		is_last = src->len - at <= piece;
		LakeBytes	input = {src->data + at, is_last ? src->len - at : piece};

		while (out->len < APPEND_LIMIT &&
			   (size = codec_stream_run(stream, &input, is_last, block, sizeof block)) > 0)
			buffer_append(out, block, size);
	}
	lake_try_end(&try);
	return out->len < APPEND_LIMIT;
}

static void
check_stream(LakeArena *arena, LakeCodec codec, LakeBytes src, size_t piece)
{
	LakeBuffer	whole;
	LakeBuffer	divided;

	if (decode_stream(arena, codec, &src, piece, &divided) &&
		decode_stream(arena, codec, &src, src.len, &whole) &&
		(whole.len != divided.len ||
		 (whole.len > 0 && memcmp(whole.data, divided.data, whole.len) != 0)))
		abort();
}

static void
check(LakeArena *arena, LakeCodec codec, LakeBytes src, size_t dst_size)
{
	CodecContext *context = codec_context_create(arena);
	LakeBuffer	buffer;
	uint8_t    *dst;

	decompress(context, codec, src, dst_size);
	if (codec == CODEC_GZIP || codec == CODEC_ZSTD)
		check_stream(arena, codec, src, dst_size % 64 + 1);
	if (codec == CODEC_GZIP)
		check_segments(arena, src);
	if (codec == CODEC_LZ4_RAW || codec == CODEC_LZ4_HADOOP ||
		codec == CODEC_BROTLI)
		return;
	buffer_init(&buffer, arena);
	if (!append(context, codec, src, &buffer))
		return;
	if (buffer.len > APPEND_LIMIT)
		abort();
	/* No handler is active, so an error here aborts the program. */
	dst = lake_alloc(arena, buffer.len + 1);
	codec_decompress(context, codec, src.data, src.len, dst, buffer.len);
	if (buffer.len > 0 && memcmp(dst, buffer.data, buffer.len) != 0)
		abort();
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	LakeArena  *arena;
	LakeBytes	src;

	if (size < 3)
		return 0;
	src.data = data + 3;
	src.len = size - 3;
	arena = lake_arena_create(NULL, "fuzz");
	check(arena, (LakeCodec) (data[0] % (CODEC_BROTLI + 1)), src,
		  (size_t) data[1] << 8 | data[2]);
	lake_arena_destroy(arena);
	return 0;
}
