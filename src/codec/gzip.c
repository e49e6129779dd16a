/*
 * Deflate compression and decompression: raw streams for Avro, and gzip for
 * Parquet and table metadata.  zlib streams are accepted in place of gzip.
 *
 * libdeflate is about twice as fast as zlib, but it needs the whole output
 * buffer in advance and cannot be interrupted.  When the output is
 * large, or appears to be, we use zlib's streaming interface instead.
 */
#include "codec/codec_int.h"
#include "codec/gzip.h"

#include <libdeflate.h>
#include <zlib.h>

/* Maximum bytes of input passed to zlib between two interrupt checks. */
#define PIECE_SIZE		((size_t) 1 << 20)

/* The kind of header and trailer around a deflate stream. */
typedef enum Wrapper
{
	WRAPPER_NONE,
	WRAPPER_ZLIB,
	WRAPPER_GZIP
} Wrapper;

typedef enum libdeflate_result (*InflateFn)
			(struct libdeflate_decompressor *state,
			 const void *in, size_t in_size, void *out, size_t out_size,
			 size_t *used, size_t *produced);

static const InflateFn inflate_fns[] = {
	[WRAPPER_NONE] = libdeflate_deflate_decompress_ex,
	[WRAPPER_ZLIB] = libdeflate_zlib_decompress_ex,
	[WRAPPER_GZIP] = libdeflate_gzip_decompress_ex,
};

static void
destroy_state(void *arg)
{
	CodecContext *context = arg;

	libdeflate_free_decompressor(context->deflate);
	context->deflate = NULL;
}

static struct libdeflate_decompressor *
get_state(CodecContext *context)
{
	struct libdeflate_decompressor *state = context->deflate;

	if (state != NULL)
		return state;
	lake_defer(context->arena, destroy_state, context);
	state = libdeflate_alloc_decompressor();
	if (state == NULL)
		codec_throw_no_state("libdeflate");
	context->deflate = state;
	return state;
}

/*
 * Detects the wrapper from the first two bytes.  Parquet specifies gzip, but
 * some writers produce zlib streams.
 */
static Wrapper
wrapper_of(const uint8_t *src, size_t src_size)
{
	if (src_size >= 2 && (src[0] & 0x0f) == 8 &&
		(src[0] * 256 + src[1]) % 31 == 0)
		return WRAPPER_ZLIB;
	return WRAPPER_GZIP;
}

static void
destroy_stream(void *arg)
{
	inflateEnd(arg);
}

/* Returns the context's zlib state for wrapper, ready for a new stream. */
static z_stream *
get_stream(CodecContext *context, Wrapper wrapper)
{
	void	  **slot = wrapper == WRAPPER_NONE ?
		&context->inflate_raw : &context->inflate;
	z_stream   *stream = *slot;

	if (stream != NULL)
	{
		inflateReset(stream);
		return stream;
	}
	stream = lake_alloc(context->arena, sizeof *stream);
	lake_defer(context->arena, destroy_stream, stream);
	/* Negative window bits select raw deflate; + 32 detects gzip or zlib. */
	if (inflateInit2(stream, wrapper == WRAPPER_NONE ? -MAX_WBITS :
					 MAX_WBITS + 32) != Z_OK)
		codec_throw_no_state("zlib");
	*slot = stream;
	return stream;
}

/* Like an InflateFn, but uses zlib and checks for interrupts. */
static bool
inflate_chunks(CodecContext *context, Wrapper wrapper, const uint8_t *src, size_t src_size,
			   uint8_t *dst, size_t dst_size, size_t *used, size_t *produced)
{
	z_stream   *stream = get_stream(context, wrapper);
	int			result = Z_OK;

	stream->next_in = (uint8_t *) (uintptr_t) src;
	stream->next_out = dst;
	*used = *produced = 0;
	while (result == Z_OK)
	{
		lake_check_interrupts();
		stream->avail_in = (uInt) codec_chunk(src_size - *used);
		stream->avail_out = (uInt) codec_chunk(dst_size - *produced);
		result = inflate(stream, Z_NO_FLUSH);
		*used = (size_t) (stream->next_in - src);
		*produced = (size_t) (stream->next_out - dst);
	}
	if (result == Z_MEM_ERROR)
		codec_throw_no_state("zlib");
	return result == Z_STREAM_END;
}

size_t
codec_gzip_peek(CodecContext *context, const uint8_t *src, size_t src_size,
				uint8_t *dst, size_t dst_size)
{
	size_t		used;
	size_t		produced;

	(void) inflate_chunks(context, WRAPPER_GZIP, src, src_size, dst, dst_size, &used, &produced);
	return produced;
}

/*
 * Decompresses one raw stream, or concatenated gzip or zlib streams.  Returns
 * true if they yield exactly dst_size bytes.
 */
static bool
inflate_all(CodecContext *context, Wrapper wrapper,
			const uint8_t *src, size_t src_size,
			uint8_t *dst, size_t dst_size)
{
	struct libdeflate_decompressor *state = get_state(context);
	size_t		used = 0;
	size_t		produced = 0;

	do
	{
		size_t		in_size;
		size_t		out_size;

		lake_check_interrupts();
		if (src_size > CODEC_SINGLE_CALL_MAX || dst_size > CODEC_SINGLE_CALL_MAX ?
			!inflate_chunks(context, wrapper, src + used, src_size - used,
							dst + produced, dst_size - produced, &in_size, &out_size) :
			inflate_fns[wrapper] (state, src + used, src_size - used,
								  dst + produced, dst_size - produced,
								  &in_size, &out_size) != LIBDEFLATE_SUCCESS)
			return false;
		used += in_size;
		produced += out_size;

		/*
		 * Ignore data after a raw stream: fastavro leaves part of the zlib
		 * checksum there.
		 */
	} while (used < src_size && wrapper != WRAPPER_NONE);
	return produced == dst_size;
}

/*
 * Decompresses one stream in chunks with zlib, checking for interrupts.  See
 * append_stream() for the arguments and result.
 */
static bool
append_chunks(CodecContext *context, Wrapper wrapper,
			  const uint8_t *src, size_t src_size, size_t *used,
			  LakeBuffer *dst, size_t start, size_t limit)
{
	z_stream   *stream = get_stream(context, wrapper);
	int			result = Z_OK;
	uint8_t		spare;

	*used = 0;
	while (result != Z_STREAM_END)
	{
		size_t		available = 0;
		size_t		in_size = src_size - *used;

		/*
		 * At the limit, only the trailer may remain.  Use a spare byte to
		 * detect any further output.
		 */
		if (dst->len - start < limit)
			available = codec_reserve_output(dst, start, limit);
		in_size = in_size > PIECE_SIZE ? PIECE_SIZE : in_size;
		stream->next_in = (uint8_t *) (uintptr_t) (src + *used);
		stream->avail_in = (uInt) in_size;
		stream->next_out = available == 0 ? &spare : dst->data + dst->len;
		stream->avail_out = available == 0 ? 1 : (uInt) available;
		result = inflate(stream, Z_NO_FLUSH);
		if (result == Z_MEM_ERROR)
			codec_throw_no_state("zlib");
		if (result != Z_OK && result != Z_STREAM_END)
			return false;
		*used += in_size - stream->avail_in;
		if (available == 0 && stream->avail_out == 0)
			codec_throw_limit(limit);
		if (available != 0)
			dst->len += available - stream->avail_out;
		lake_check_interrupts();
	}
	return true;
}

/*
 * Decompresses one stream of unknown size and appends it to dst.  Tries
 * libdeflate with increasing buffer sizes, then falls back to zlib.
 *
 * Sets *used to the input bytes consumed, or returns false if the input is
 * corrupt.  Throws LIMIT if dst would grow beyond start + limit bytes.
 */
static bool
append_stream(CodecContext *context, Wrapper wrapper,
			  const uint8_t *src, size_t src_size, size_t *used,
			  LakeBuffer *dst, size_t start, size_t limit)
{
	struct libdeflate_decompressor *state = get_state(context);
	size_t		guess = src_size < 4096 ? 16384 : src_size * 4;

	while (guess <= CODEC_SINGLE_CALL_MAX)
	{
		size_t		left = limit - (dst->len - start);
		size_t		available;
		size_t		out_size;
		enum libdeflate_result result;

		buffer_reserve(dst, guess < left ? guess : left + 1);
		available = dst->capacity - dst->len;
		available = available < CODEC_SINGLE_CALL_MAX ? available : CODEC_SINGLE_CALL_MAX;
		available = available < left ? available : left;
		result = inflate_fns[wrapper] (state, src, src_size,
									   dst->data + dst->len, available,
									   used, &out_size);
		if (result == LIBDEFLATE_SUCCESS)
		{
			dst->len += out_size;
			return true;
		}
		if (result != LIBDEFLATE_INSUFFICIENT_SPACE)
			return false;
		if (available == left)
			codec_throw_limit(limit);
		guess = available * 4;
	}
	return append_chunks(context, wrapper, src, src_size, used, dst, start,
						 limit);
}

/*
 * Decompresses one raw stream, or concatenated gzip or zlib streams, appending
 * at most limit bytes in total to dst.
 */
static bool
append_all(CodecContext *context, Wrapper wrapper,
		   const uint8_t *src, size_t src_size,
		   LakeBuffer *dst, size_t limit)
{
	size_t		start = dst->len;
	size_t		used = 0;

	do
	{
		size_t		in_size;

		lake_check_interrupts();
		if (!append_stream(context, wrapper, src + used, src_size - used,
						   &in_size, dst, start, limit))
			return false;
		used += in_size;
	} while (used < src_size && wrapper != WRAPPER_NONE);
	return true;
}

bool
codec_gzip_decompress(CodecContext *context,
					  const uint8_t *src, size_t src_size,
					  uint8_t *dst, size_t dst_size)
{
	return inflate_all(context, wrapper_of(src, src_size), src, src_size,
					   dst, dst_size);
}

bool
codec_gzip_append(CodecContext *context,
				  const uint8_t *src, size_t src_size,
				  LakeBuffer *dst, size_t limit)
{
	return append_all(context, wrapper_of(src, src_size), src, src_size,
					  dst, limit);
}

bool
codec_deflate_decompress(CodecContext *context,
						 const uint8_t *src, size_t src_size,
						 uint8_t *dst, size_t dst_size)
{
	return inflate_all(context, WRAPPER_NONE, src, src_size, dst, dst_size);
}

bool
codec_deflate_decompress_exactly(CodecContext *context,
								 const uint8_t *src, size_t src_size,
								 uint8_t *dst, size_t dst_size)
{
	size_t		used;

	return libdeflate_deflate_decompress_ex(get_state(context), src, src_size, dst, dst_size,
											&used, NULL) == LIBDEFLATE_SUCCESS &&
		used == src_size;
}

bool
codec_deflate_append(CodecContext *context,
					 const uint8_t *src, size_t src_size,
					 LakeBuffer *dst, size_t limit)
{
	return append_all(context, WRAPPER_NONE, src, src_size, dst, limit);
}

/* ---- compression ---- */

static void
destroy_compressor(void *arg)
{
	CodecContext *context = arg;

	libdeflate_free_compressor(context->deflate_out);
	context->deflate_out = NULL;
}

/*
 * Returns a compressor for level.  libdeflate fixes the level at creation, so a
 * different level replaces the cached compressor; that is rare.
 */
static struct libdeflate_compressor *
get_compressor(CodecContext *context, int level)
{
	struct libdeflate_compressor *state;

	if (context->deflate_out != NULL && context->deflate_level == level)
		return context->deflate_out;
	if (context->deflate_out == NULL)
		lake_defer(context->arena, destroy_compressor, context);
	state = libdeflate_alloc_compressor(level);
	if (state == NULL)
		codec_throw_no_state("libdeflate");
	libdeflate_free_compressor(context->deflate_out);
	context->deflate_out = state;
	context->deflate_level = level;
	return state;
}

typedef size_t (*DeflateFn) (struct libdeflate_compressor *state,
							 const void *in, size_t in_size,
							 void *out, size_t out_size);
typedef size_t (*BoundFn) (struct libdeflate_compressor *state, size_t size);

static bool
deflate_all(struct libdeflate_compressor *state, DeflateFn compress,
			BoundFn bound, const uint8_t *src, size_t src_size,
			LakeBuffer *dst)
{
	size_t		available = bound(state, src_size);
	size_t		size;

	buffer_reserve(dst, available);
	size = compress(state, src, src_size, dst->data + dst->len, available);
	dst->len += size;
	return size > 0;
}

bool
codec_gzip_compress(CodecContext *context, int level,
					const uint8_t *src, size_t src_size, LakeBuffer *dst)
{
	return deflate_all(get_compressor(context, level),
					   libdeflate_gzip_compress,
					   libdeflate_gzip_compress_bound, src, src_size, dst);
}

bool
codec_deflate_compress(CodecContext *context, int level,
					   const uint8_t *src, size_t src_size, LakeBuffer *dst)
{
	return deflate_all(get_compressor(context, level),
					   libdeflate_deflate_compress,
					   libdeflate_deflate_compress_bound, src, src_size, dst);
}
