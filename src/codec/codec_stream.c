/*
 * Compression and decompression of a whole file in pieces, with zlib and libzstd.
 */
#include "codec/codec_int.h"
#include "codec/codec_stream.h"

#include <string.h>
#define ZLIB_CONST
#include <zlib.h>
#include <zstd.h>
#include <zstd_errors.h>

/* Bytes of input or output between two interrupt checks */
#define STEP_SIZE		((size_t) 256 << 10)

/* Adding 16 selects the gzip header and trailer. */
#define GZIP_WINDOW_BITS (MAX_WBITS + 16)

struct CodecStream
{
	LakeArena  *arena;
	LakeCodec	codec;
	bool		is_encoder;
	bool		is_complete;	/* at the end of a member? */
	z_stream	zlib;
	void	   *zstd;			/* ZSTD_CCtx or ZSTD_DCtx */
	size_t		charged;		/* bytes of it that arena is charged for */
};

static void
destroy_stream(void *arg)
{
	CodecStream *stream = arg;

	if (stream->codec == CODEC_GZIP)
		(void) (stream->is_encoder ? deflateEnd(&stream->zlib) : inflateEnd(&stream->zlib));
	else
		(void) (stream->is_encoder ? ZSTD_freeCCtx(stream->zstd) : ZSTD_freeDCtx(stream->zstd));
}

static CodecStream *
create_stream(LakeArena *arena, LakeCodec codec, bool is_encoder)
{
	CodecStream *stream = lake_alloc(arena, sizeof *stream);

	*stream = (CodecStream) {.arena = arena, .codec = codec, .is_encoder = is_encoder};
	stream->is_complete = !is_encoder || codec == CODEC_NONE;
	lake_defer(arena, destroy_stream, stream);
	return stream;
}

CodecStream *
codec_stream_decoder(LakeArena *arena, LakeCodec codec)
{
	CodecStream *stream = create_stream(arena, codec, false);

	if ((codec == CODEC_GZIP && inflateInit2(&stream->zlib, GZIP_WINDOW_BITS) != Z_OK) ||
		(codec == CODEC_ZSTD && (stream->zstd = ZSTD_createDCtx()) == NULL))
		codec_throw_no_state(codec_name(codec));
	return stream;
}

CodecStream *
codec_stream_encoder(LakeArena *arena, LakeCodec codec)
{
	CodecStream *stream = create_stream(arena, codec, true);

	if ((codec == CODEC_GZIP && deflateInit2(&stream->zlib, Z_DEFAULT_COMPRESSION, Z_DEFLATED,
											 GZIP_WINDOW_BITS, 8, Z_DEFAULT_STRATEGY) != Z_OK) ||
		(codec == CODEC_ZSTD && (stream->zstd = ZSTD_createCCtx()) == NULL))
		codec_throw_no_state(codec_name(codec));
	if (codec == CODEC_ZSTD)
		ZSTD_CCtx_setParameter(stream->zstd, ZSTD_c_checksumFlag, 1);
	return stream;
}

[[noreturn]] static void
throw_corrupt(const CodecStream *stream, const char *reason)
{
	lake_throw(LAKE_ERROR_CORRUPT, "corrupt %s data: %s", codec_name(stream->codec), reason);
}

static void
step_gzip(CodecStream *stream, ZSTD_inBuffer * in, ZSTD_outBuffer * out, bool is_last)
{
	z_stream   *zlib = &stream->zlib;
	int			result;

	zlib->next_in = in->src;
	zlib->avail_in = (uInt) in->size;
	zlib->next_out = out->dst;
	zlib->avail_out = (uInt) out->size;
	if (stream->is_complete)
	{
		/* Like gzip, ignore zeros that pad a member to a block size. */
		while (zlib->total_in > 0 && in->pos < in->size && zlib->next_in[in->pos] == 0)
			in->pos++;
		if (in->pos > 0)
			return;
		inflateReset(zlib);
	}
	result = stream->is_encoder ?
		deflate(zlib, is_last ? Z_FINISH : Z_NO_FLUSH) : inflate(zlib, Z_NO_FLUSH);
	if (result == Z_MEM_ERROR)
		codec_throw_no_state("gzip");
	if (result != Z_OK && result != Z_STREAM_END && result != Z_BUF_ERROR)
		throw_corrupt(stream, zlib->msg != NULL ? zlib->msg : zError(result));
	stream->is_complete = result == Z_STREAM_END;
	in->pos = in->size - zlib->avail_in;
	out->pos = out->size - zlib->avail_out;
}

static void
step_zstd(CodecStream *stream, ZSTD_inBuffer * in, ZSTD_outBuffer * out, bool is_last)
{
	size_t		result = stream->is_encoder ?
		ZSTD_compressStream2(stream->zstd, out, in, is_last ? ZSTD_e_end : ZSTD_e_continue) :
		ZSTD_decompressStream(stream->zstd, out, in);
	size_t		size = stream->is_encoder ? 0 : ZSTD_sizeof_DCtx(stream->zstd);

	if (ZSTD_getErrorCode(result) == ZSTD_error_memory_allocation)
		codec_throw_no_state("zstd");
	if (ZSTD_getErrorCode(result) == ZSTD_error_frameParameter_windowTooLarge)
		lake_throw(LAKE_ERROR_LIMIT, "zstd data needs a window of more than 128 MB");
	if (ZSTD_isError(result))
		throw_corrupt(stream, ZSTD_getErrorName(result));
	if (size > stream->charged)
	{
		lake_arena_charge(stream->arena, size - stream->charged);
		stream->charged = size;
	}
	stream->is_complete = result == 0 && (is_last || !stream->is_encoder);
}

size_t
codec_stream_run(CodecStream *stream, LakeBytes *input, bool is_last, void *output, size_t size)
{
	ZSTD_outBuffer out = {output, size < STEP_SIZE ? size : STEP_SIZE, 0};

	while (out.pos == 0 && (input->len > 0 || !stream->is_complete))
	{
		ZSTD_inBuffer in = {input->data, input->len < STEP_SIZE ? input->len : STEP_SIZE, 0};

		lake_check_interrupts();
		if (stream->codec == CODEC_GZIP)
			step_gzip(stream, &in, &out, is_last && in.size == input->len);
		else if (stream->codec == CODEC_ZSTD)
			step_zstd(stream, &in, &out, is_last && in.size == input->len);
		else
		{
			in.pos = out.pos = in.size < out.size ? in.size : out.size;
			memcpy(output, in.src, in.pos);
		}
		if (in.size == 0)
			break;
		input->data += in.pos;
		input->len -= in.pos;
	}
	if (out.pos == 0 && is_last && !stream->is_complete)
		throw_corrupt(stream, "the file is truncated");
	return out.pos;
}
