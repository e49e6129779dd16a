/*
 * Tests for compression and decompression in pieces.
 */
#include "base/text.h"
#include "codec/codec_stream.h"
#include "unit.h"

static const LakeCodec codecs[] = {CODEC_GZIP, CODEC_ZSTD, CODEC_NONE};

/* Runs a stream to its end, with at most "piece" bytes of input and output in each call. */
static LakeBytes
convert(LakeArena *arena, CodecStream *stream, LakeBytes all, size_t piece)
{
	LakeBuffer	out;
	size_t		size;

	buffer_init(&out, arena);
	for (size_t at = 0; at <= all.len; at += piece)
	{
		bool		is_last = all.len - at < piece;
		LakeBytes	input = {all.data + at, is_last ? all.len - at : piece};

		do
		{
			buffer_reserve(&out, piece);
			size = codec_stream_run(stream, &input, is_last, out.data + out.len, piece);
			out.len += size;
		} while (size > 0);
		CHECK(input.len == 0);
	}
	return (LakeBytes) {out.data, out.len};
}

static void
members_are_concatenated(LakeArena *arena)
{
	size_t		len = 300000;
	uint8_t    *text = lake_alloc(arena, len);

	for (size_t i = 0; i < len; i++)
		text[i] = (uint8_t) (i * i >> 9);
	for (int i = 0; i < 3; i++)
	{
		for (size_t piece = 1; piece <= 1000000; piece *= 1000)
		{
			const LakeBytes parts[] = {{text, 9}, {text, 0}, {text + 9, len - 9}};
			LakeBuffer	file;
			LakeBytes	out;

			buffer_init(&file, arena);
			for (int part = 0; part < 3; part++)
			{
				out = convert(arena, codec_stream_encoder(arena, codecs[i]), parts[part], piece);
				buffer_append(&file, out.data, out.len);
			}
			if (codecs[i] == CODEC_GZIP)
				buffer_append(&file, "\0\0", 3);
			out = convert(arena, codec_stream_decoder(arena, codecs[i]),
						  (LakeBytes) {file.data, file.len}, piece);
			CHECK(out.len == len && memcmp(out.data, text, len) == 0);
		}
	}
}

static void
check_truncated(LakeArena *arena, LakeCodec codec, const LakeBytes *file)
{
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "truncated",
				 convert(arena, codec_stream_decoder(arena, codec), *file, 5));
}

static void
truncation_is_detected(LakeArena *arena)
{
	for (int i = 0; i < 2; i++)
	{
		LakeBytes	file = convert(arena, codec_stream_encoder(arena, codecs[i]),
								   text_as_bytes("some text"), 99);

		while (--file.len > 0)
			check_truncated(arena, codecs[i], &file);
	}
}

static void
window_is_limited(LakeArena *arena)
{
	static const uint8_t header[] = {0x28, 0xb5, 0x2f, 0xfd, 0, 20 << 3};
	const LakeBytes file = {header, sizeof header};

	CHECK_THROWS(LAKE_ERROR_LIMIT, "window",
				 convert(arena, codec_stream_decoder(arena, CODEC_ZSTD), file, 99));
}

static const UnitTest tests[] = {
	UNIT(members_are_concatenated),
	UNIT(truncation_is_detected),
	UNIT(window_is_limited),
};

UNIT_MAIN(tests)
