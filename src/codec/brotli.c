/*
 * Brotli compression and decompression, used for Parquet pages.
 */
#include "codec/brotli.h"
#include "codec/codec_int.h"

#include <brotli/decode.h>
#include <brotli/encode.h>

static void
destroy_state(void *state)
{
	BrotliDecoderDestroyInstance(*(BrotliDecoderState * *) state);
}

/* The library's window is at most 16 MiB, and is freed before we return. */
bool
codec_brotli_decompress(CodecContext *context,
						const uint8_t *src, size_t src_size,
						uint8_t *dst, size_t dst_size)
{
	LakeArena  *scratch = lake_arena_create(context->arena, "Brotli state");
	BrotliDecoderState **state = lake_alloc(scratch, sizeof *state);
	const uint8_t *src_end = src + src_size;
	const uint8_t *dst_end = dst + dst_size;
	BrotliDecoderResult result;
	BrotliDecoderErrorCode error;

	lake_defer(scratch, destroy_state, state);
	*state = BrotliDecoderCreateInstance(NULL, NULL, NULL);
	if (*state == NULL)
		codec_throw_no_state("Brotli");
	do
	{
		size_t		in_size = codec_chunk((size_t) (src_end - src));
		size_t		out_size = codec_chunk((size_t) (dst_end - dst));

		lake_check_interrupts();
		result = BrotliDecoderDecompressStream(*state, &in_size, &src, &out_size, &dst, NULL);
	} while ((result == BROTLI_DECODER_RESULT_NEEDS_MORE_INPUT && src < src_end) ||
			 (result == BROTLI_DECODER_RESULT_NEEDS_MORE_OUTPUT && dst < dst_end));
	error = BrotliDecoderGetErrorCode(*state);
	lake_arena_destroy(scratch);
	if (error <= BROTLI_DECODER_ERROR_ALLOC_CONTEXT_MODES &&
		error >= BROTLI_DECODER_ERROR_ALLOC_BLOCK_TYPE_TREES)
		codec_throw_no_state("Brotli");
	return result == BROTLI_DECODER_RESULT_SUCCESS && dst == dst_end;
}

bool
codec_brotli_compress(CodecContext *context, int level,
					  const uint8_t *src, size_t src_size, LakeBuffer *dst)
{
	size_t		size = BrotliEncoderMaxCompressedSize(src_size);

	(void) context;
	/* Zero means that the size bound overflowed. */
	if (size == 0)
		return false;
	buffer_reserve(dst, size);
	if (!BrotliEncoderCompress(level, BROTLI_DEFAULT_WINDOW,
							   BROTLI_DEFAULT_MODE, src_size, src, &size,
							   dst->data + dst->len))
		return false;
	dst->len += size;
	return true;
}
