/*
 * Tests for the compression codecs.
 *
 * Decompression is checked against each library's own compressor, including
 * framing variants, wrong sizes and corrupt input.  Compression is checked by
 * round trips.
 */
#include "base/bytes.h"
#include "codec/codec.h"

#include <libdeflate.h>
#include <lz4.h>
#include <lz4frame.h>
#include <snappy-c.h>
#include <stdlib.h>
#include <zstd.h>

#include "unit.h"

#define TEXT_SIZE	100000

static LakeBytes
bytes_of(const void *data, size_t len)
{
	LakeBytes	bytes = {data, len};

	return bytes;
}

/* Generate text that is compressible but not periodic. */
static LakeBytes
make_text(LakeArena *arena, size_t size)
{
	char	   *text = lake_alloc(arena, size + 16);
	uint32_t	state = 1;

	for (size_t i = 0; i < size; i += 8)
	{
		state = state * 1664525 + 1013904223;
		snprintf(text + i, 9, "%08u", state >> 16);
	}
	return bytes_of(text, size);
}

typedef enum Wrapper
{
	WRAPPER_NONE,
	WRAPPER_ZLIB,
	WRAPPER_GZIP
} Wrapper;

static LakeBytes
compress_deflate(LakeArena *arena, LakeBytes text, Wrapper wrapper)
{
	struct libdeflate_compressor *state = libdeflate_alloc_compressor(6);
	size_t		capacity = text.len + 1000;
	uint8_t    *out = lake_alloc(arena, capacity);
	size_t		len;

	if (wrapper == WRAPPER_NONE)
		len = libdeflate_deflate_compress(state, text.data, text.len, out,
										  capacity);
	else if (wrapper == WRAPPER_ZLIB)
		len = libdeflate_zlib_compress(state, text.data, text.len, out, capacity);
	else
		len = libdeflate_gzip_compress(state, text.data, text.len, out, capacity);
	libdeflate_free_compressor(state);
	return bytes_of(out, len);
}

static LakeBytes
compress_snappy(LakeArena *arena, LakeBytes text, bool crc)
{
	size_t		len = snappy_max_compressed_length(text.len);
	uint8_t    *out = lake_alloc(arena, len + 4);
	uint32_t	sum = __builtin_bswap32(libdeflate_crc32(0, text.data,
														 text.len));

	snappy_compress((const char *) text.data, text.len, (char *) out, &len);
	if (crc)
	{
		memcpy(out + len, &sum, sizeof sum);
		len += sizeof sum;
	}
	return bytes_of(out, len);
}

static LakeBytes
compress_lz4(LakeArena *arena, LakeBytes text)
{
	int			capacity = LZ4_compressBound((int) text.len);
	uint8_t    *out = lake_alloc(arena, (size_t) capacity);
	int			len = LZ4_compress_default((const char *) text.data,
										   (char *) out, (int) text.len, capacity);

	return bytes_of(out, (size_t) len);
}

static LakeBytes
compress_lz4_frame(LakeArena *arena, LakeBytes text)
{
	size_t		capacity = LZ4F_compressFrameBound(text.len, NULL);
	uint8_t    *out = lake_alloc(arena, capacity);
	size_t		len = LZ4F_compressFrame(out, capacity, text.data, text.len, NULL);

	return bytes_of(out, len);
}

static LakeBytes
compress_zstd(LakeArena *arena, LakeBytes text)
{
	size_t		capacity = ZSTD_compressBound(text.len);
	uint8_t    *out = lake_alloc(arena, capacity);
	size_t		len = ZSTD_compress(out, capacity, text.data, text.len, 3);

	return bytes_of(out, len);
}

static void
append_u32be(LakeBuffer *buffer, size_t value)
{
	uint32_t	swapped = __builtin_bswap32((uint32_t) value);

	buffer_append(buffer, &swapped, sizeof swapped);
}

static LakeBytes
join(LakeArena *arena, LakeBytes one, LakeBytes two)
{
	uint8_t    *both = lake_alloc(arena, one.len + two.len);

	memcpy(both, one.data, one.len);
	memcpy(both + one.len, two.data, two.len);
	return bytes_of(both, one.len + two.len);
}

/*
 * Compress text by calling the codec's library directly.  Brotli is not
 * handled; its test uses a fixed block.
 */
static LakeBytes
compress(LakeArena *arena, LakeCodec codec, LakeBytes text)
{
	LakeBuffer	hadoop;
	LakeBytes	block;

	switch (codec)
	{
		case CODEC_SNAPPY:
			return compress_snappy(arena, text, false);
		case CODEC_SNAPPY_AVRO:
			return compress_snappy(arena, text, true);
		case CODEC_GZIP:
			return compress_deflate(arena, text, WRAPPER_GZIP);
		case CODEC_DEFLATE:
			return compress_deflate(arena, text, WRAPPER_NONE);
		case CODEC_LZ4_RAW:
			return compress_lz4(arena, text);
		case CODEC_LZ4_FRAME:
			return compress_lz4_frame(arena, text);
		case CODEC_ZSTD:
			return compress_zstd(arena, text);
		case CODEC_LZ4_HADOOP:
			block = compress_lz4(arena, text);
			buffer_init(&hadoop, arena);
			append_u32be(&hadoop, text.len);
			append_u32be(&hadoop, block.len);
			buffer_append(&hadoop, block.data, block.len);
			return bytes_of(hadoop.data, hadoop.len);
		case CODEC_NONE:
		case CODEC_BROTLI:
			break;
	}
	return text;
}

static bool
decodes_to(LakeArena *arena, LakeCodec codec, LakeBytes block, LakeBytes text)
{
	/* Allocate the exact size, so that a sanitizer detects an overrun. */
	uint8_t    *out = lake_alloc(arena, text.len);

	codec_decompress(codec_context_create(arena), codec, block.data, block.len,
					 out, text.len);
	return memcmp(out, text.data, text.len) == 0;
}

/* Does codec_decompress_append() append exactly text to a nonempty buffer? */
static bool
appends(LakeArena *arena, LakeCodec codec, LakeBytes block, LakeBytes text,
		size_t limit)
{
	LakeBuffer	buffer;

	buffer_init(&buffer, arena);
	buffer_append_text(&buffer, "abc");
	codec_decompress_append(codec_context_create(arena), codec,
							block.data, block.len, &buffer, limit);
	return buffer.len == text.len + 3 && memcmp(buffer.data, "abc", 3) == 0 &&
		memcmp(buffer.data + 3, text.data, text.len) == 0;
}

/* Can the codec decompress a block whose uncompressed size is unknown? */
static bool
can_append(LakeCodec codec)
{
	return codec != CODEC_LZ4_RAW && codec != CODEC_LZ4_HADOOP &&
		codec != CODEC_BROTLI;
}

static void
codecs_decompress_library_output(LakeArena *arena)
{
	LakeBytes	text = make_text(arena, TEXT_SIZE);

	for (LakeCodec codec = CODEC_NONE; codec < CODEC_BROTLI; codec++)
	{
		LakeBytes	block = compress(arena, codec, text);

		CHECK(decodes_to(arena, codec, block, text));
		if (can_append(codec))
			CHECK(appends(arena, codec, block, text, TEXT_SIZE));
	}
}

static void
brotli_decompresses_a_known_block(LakeArena *arena)
{
	/* "lake " repeated 40 times, compressed by Brotli 1.1 */
	static const uint8_t block[] = {
		0x1b, 0xc7, 0x00, 0xf8, 0x8d, 0x94, 0x6e, 0xde, 0xb4, 0x0c,
		0x2b, 0x63, 0x2b, 0x90, 0xb5, 0x50, 0x2d, 0x0a, 0xe8, 0x37
	};
	char		text[200];
	LakeBytes	expected = {(uint8_t *) text, sizeof text};

	for (size_t i = 0; i < sizeof text; i += 5)
		memcpy(text + i, "lake ", 5);
	CHECK(decodes_to(arena, CODEC_BROTLI, bytes_of(block, sizeof block),
					 expected));
	for (size_t len = 0; len < sizeof block; len++)
		CHECK_THROWS(LAKE_ERROR_CORRUPT, "brotli",
					 decodes_to(arena, CODEC_BROTLI, bytes_of(block, len),
								expected));
	expected.len--;
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "brotli",
				 decodes_to(arena, CODEC_BROTLI, bytes_of(block, sizeof block),
							expected));
}

static void
context_is_reusable(LakeArena *arena)
{
	CodecContext *context = codec_context_create(arena);
	LakeBytes	text = make_text(arena, TEXT_SIZE);
	uint8_t    *out = lake_alloc(arena, TEXT_SIZE);

	for (int round = 0; round < 3; round++)
	{
		for (LakeCodec codec = CODEC_NONE; codec < CODEC_BROTLI; codec++)
		{
			LakeBytes	block = compress(arena, codec, text);

			memset(out, 0, TEXT_SIZE);
			codec_decompress(context, codec, block.data, block.len, out,
							 TEXT_SIZE);
			CHECK(memcmp(out, text.data, TEXT_SIZE) == 0);
		}
	}
}

static void
context_survives_corrupt_blocks(LakeArena *arena)
{
	CodecContext *context = codec_context_create(arena);
	LakeBytes	text = make_text(arena, TEXT_SIZE);
	uint8_t    *out = lake_alloc(arena, TEXT_SIZE);

	for (LakeCodec codec = CODEC_SNAPPY; codec < CODEC_BROTLI; codec++)
	{
		LakeBytes	block = compress(arena, codec, text);
		LakeBuffer	buffer;

		CHECK_THROWS(LAKE_ERROR_CORRUPT, codec_name(codec),
					 codec_decompress(context, codec, block.data,
									  block.len / 2, out, TEXT_SIZE));
		codec_decompress(context, codec, block.data, block.len, out,
						 TEXT_SIZE);
		CHECK(memcmp(out, text.data, TEXT_SIZE) == 0);
		if (!can_append(codec))
			continue;
		buffer_init(&buffer, arena);
		CHECK_THROWS(LAKE_ERROR_CORRUPT, codec_name(codec),
					 codec_decompress_append(context, codec, block.data,
											 block.len / 2, &buffer,
											 TEXT_SIZE));
		buffer.len = 0;
		codec_decompress_append(context, codec, block.data, block.len,
								&buffer, TEXT_SIZE);
		CHECK_INT(buffer.len, TEXT_SIZE);
	}
}

static void
wrong_uncompressed_size_is_corrupt(LakeArena *arena)
{
	CodecContext *context = codec_context_create(arena);
	LakeBytes	text = make_text(arena, TEXT_SIZE);

	for (LakeCodec codec = CODEC_NONE; codec < CODEC_BROTLI; codec++)
	{
		LakeBytes	block = compress(arena, codec, text);

		for (size_t off = 1; off < TEXT_SIZE; off += 33333)
		{
			uint8_t    *small = lake_alloc(arena, TEXT_SIZE - off);
			uint8_t    *large = lake_alloc(arena, TEXT_SIZE + off);

			CHECK_THROWS(LAKE_ERROR_CORRUPT, codec_name(codec),
						 codec_decompress(context, codec, block.data,
										  block.len, small, TEXT_SIZE - off));
			CHECK_THROWS(LAKE_ERROR_CORRUPT, codec_name(codec),
						 codec_decompress(context, codec, block.data,
										  block.len, large, TEXT_SIZE + off));
		}
	}
}

static void
truncated_block_is_corrupt(LakeArena *arena)
{
	LakeBytes	text = make_text(arena, 3000);

	for (LakeCodec codec = CODEC_SNAPPY; codec < CODEC_BROTLI; codec++)
	{
		LakeBytes	block = compress(arena, codec, text);

		for (size_t len = 0; len < block.len; len += 17)
		{
			LakeBytes	cut = {malloc(len + 1), len};

			memcpy((uint8_t *) (uintptr_t) cut.data, block.data, len);
			CHECK_THROWS(LAKE_ERROR_CORRUPT, codec_name(codec),
						 decodes_to(arena, codec, cut, text));
			if (can_append(codec))
				CHECK_THROWS(LAKE_ERROR_CORRUPT, codec_name(codec),
							 appends(arena, codec, cut, text, 10000));
			free((uint8_t *) (uintptr_t) cut.data);
		}
	}
}

static void
appending_past_the_limit_is_rejected(LakeArena *arena)
{
	LakeBytes	text = make_text(arena, TEXT_SIZE);

	for (LakeCodec codec = CODEC_NONE; codec < CODEC_BROTLI; codec++)
	{
		LakeBytes	block = compress(arena, codec, text);

		if (!can_append(codec))
			continue;
		CHECK_THROWS(LAKE_ERROR_LIMIT, "99999",
					 appends(arena, codec, block, text, TEXT_SIZE - 1));
		CHECK_THROWS(LAKE_ERROR_LIMIT, "than 0 bytes",
					 appends(arena, codec, block, text, 0));
	}
}

static void
empty_blocks_are_valid(LakeArena *arena)
{
	CodecContext *context = codec_context_create(arena);
	LakeBytes	text = {(const uint8_t *) "", 0};

	for (LakeCodec codec = CODEC_NONE; codec < CODEC_BROTLI; codec++)
	{
		LakeBytes	block = compress(arena, codec, text);

		codec_decompress(context, codec, block.data, block.len, NULL, 0);
		if (can_append(codec))
			CHECK(appends(arena, codec, block, text, 0));
	}
	codec_decompress(context, CODEC_NONE, NULL, 0, NULL, 0);
}

static void
gzip_accepts_concatenated_members(LakeArena *arena)
{
	LakeBytes	text = make_text(arena, TEXT_SIZE);
	LakeBytes	empty = {text.data, 0};
	LakeBytes	blocks = compress(arena, CODEC_GZIP, text);
	LakeBytes	twice = join(arena, text, text);

	blocks = join(arena, blocks, compress(arena, CODEC_GZIP, empty));
	blocks = join(arena, blocks, compress(arena, CODEC_GZIP, text));
	CHECK(decodes_to(arena, CODEC_GZIP, blocks, twice));
	CHECK(appends(arena, CODEC_GZIP, blocks, twice, twice.len));
	CHECK_THROWS(LAKE_ERROR_LIMIT, "",
				 appends(arena, CODEC_GZIP, blocks, twice, twice.len - 1));
}

static void
gzip_accepts_zlib_streams(LakeArena *arena)
{
	LakeBytes	text = make_text(arena, TEXT_SIZE);
	LakeBytes	block = compress_deflate(arena, text, WRAPPER_ZLIB);

	CHECK(decodes_to(arena, CODEC_GZIP, block, text));
	CHECK(appends(arena, CODEC_GZIP, block, text, TEXT_SIZE));
}

static void
gzip_checks_its_checksum(LakeArena *arena)
{
	LakeBytes	text = make_text(arena, TEXT_SIZE);
	LakeBytes	block = compress(arena, CODEC_GZIP, text);

	((uint8_t *) (uintptr_t) block.data)[block.len - 8] ^= 1;
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "gzip",
				 decodes_to(arena, CODEC_GZIP, block, text));
}

static void
gzip_handles_large_output(LakeArena *arena)
{
	size_t		size = (size_t) 40 << 20;
	LakeBytes	text = {lake_alloc(arena, size), size};
	LakeBytes	block = compress(arena, CODEC_GZIP, text);

	CHECK(appends(arena, CODEC_GZIP, block, text, size));
	CHECK_THROWS(LAKE_ERROR_LIMIT, "",
				 appends(arena, CODEC_GZIP, block, text, size - 1));
	block.len -= 9;
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "",
				 appends(arena, CODEC_GZIP, block, text, size));
}

static void
deflate_ignores_trailing_bytes(LakeArena *arena)
{
	LakeBytes	text = make_text(arena, TEXT_SIZE);
	LakeBytes	block = compress(arena, CODEC_DEFLATE, text);

	block = join(arena, block, bytes_of("abc", 3));
	CHECK(appends(arena, CODEC_DEFLATE, block, text, TEXT_SIZE));
}

static void
avro_snappy_checks_its_checksum(LakeArena *arena)
{
	LakeBytes	text = make_text(arena, TEXT_SIZE);
	LakeBytes	block = compress(arena, CODEC_SNAPPY_AVRO, text);

	((uint8_t *) (uintptr_t) block.data)[block.len - 1] ^= 1;
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "snappy",
				 appends(arena, CODEC_SNAPPY_AVRO, block, text, TEXT_SIZE));
}

static void
bogus_snappy_length_is_not_allocated(LakeArena *arena)
{
	/* The header declares an uncompressed size of 4 GiB - 1. */
	static const uint8_t block[] = {0xff, 0xff, 0xff, 0xff, 0x0f, 0x00, 'a'};
	size_t		before = lake_allocated;

	CHECK_THROWS(LAKE_ERROR_CORRUPT, "snappy",
				 appends(arena, CODEC_SNAPPY,
						 bytes_of(block, sizeof block),
						 bytes_of(block, 0), SIZE_MAX));
	CHECK(lake_allocated - before < 100000);
}

static void
legacy_lz4_accepts_many_frames_and_chunks(LakeArena *arena)
{
	LakeBytes	text = make_text(arena, 9000);
	LakeBuffer	hadoop;

	/* a frame of two chunks, an empty frame, a frame of one chunk */
	buffer_init(&hadoop, arena);
	for (size_t i = 0; i < 3; i++)
	{
		LakeBytes	part = {text.data + i * 3000, 3000};
		LakeBytes	block = compress_lz4(arena, part);

		if (i == 0)
			append_u32be(&hadoop, 6000);
		if (i == 2)
		{
			append_u32be(&hadoop, 0);
			append_u32be(&hadoop, 3000);
		}
		append_u32be(&hadoop, block.len);
		buffer_append(&hadoop, block.data, block.len);
	}
	CHECK(decodes_to(arena, CODEC_LZ4_HADOOP,
					 bytes_of(hadoop.data, hadoop.len), text));
}

static void
legacy_lz4_accepts_a_bare_block(LakeArena *arena)
{
	LakeBytes	text = make_text(arena, TEXT_SIZE);

	CHECK(decodes_to(arena, CODEC_LZ4_HADOOP, compress_lz4(arena, text), text));
}

static void
legacy_lz4_accepts_an_lz4_frame(LakeArena *arena)
{
	LakeBytes	text = make_text(arena, TEXT_SIZE);

	CHECK(decodes_to(arena, CODEC_LZ4_HADOOP, compress_lz4_frame(arena, text),
					 text));
}

static void
zstd_accepts_several_frames(LakeArena *arena)
{
	LakeBytes	text = make_text(arena, TEXT_SIZE);
	LakeBytes	block = compress_zstd(arena, text);
	LakeBytes	twice = join(arena, text, text);

	block = join(arena, block, block);
	CHECK(decodes_to(arena, CODEC_ZSTD, block, twice));
	CHECK(appends(arena, CODEC_ZSTD, block, twice, twice.len));
}

static void
zstd_rejects_a_window_beyond_the_limit(LakeArena *arena)
{
	/*
	 * This frame has one raw byte and no content size.  Byte 5 holds the
	 * exponent of the window size.
	 */
	uint8_t		block[] = {
		0x28, 0xb5, 0x2f, 0xfd, 0x00, 17 << 3, 0x09, 0x00, 0x00, 'a'
	};
	LakeBytes	text = {(const uint8_t *) "a", 1};

	CHECK(appends(arena, CODEC_ZSTD, bytes_of(block, sizeof block), text,
				  10));
	block[5] = 18 << 3;
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "zstd",
				 appends(arena, CODEC_ZSTD, bytes_of(block, sizeof block),
						 text, 10));
}

static void
parquet_ids_map_to_codecs(LakeArena *arena)
{
	(void) arena;
	CHECK_INT(codec_from_parquet_id(0), CODEC_NONE);
	CHECK_INT(codec_from_parquet_id(1), CODEC_SNAPPY);
	CHECK_INT(codec_from_parquet_id(2), CODEC_GZIP);
	CHECK_INT(codec_from_parquet_id(4), CODEC_BROTLI);
	CHECK_INT(codec_from_parquet_id(5), CODEC_LZ4_HADOOP);
	CHECK_INT(codec_from_parquet_id(6), CODEC_ZSTD);
	CHECK_INT(codec_from_parquet_id(7), CODEC_LZ4_RAW);
	CHECK_THROWS(LAKE_ERROR_UNSUPPORTED, "LZO", codec_from_parquet_id(3));
	CHECK_THROWS(LAKE_ERROR_UNSUPPORTED, "8", codec_from_parquet_id(8));
	CHECK_THROWS(LAKE_ERROR_UNSUPPORTED, "-1", codec_from_parquet_id(-1));
}

static LakeCodec
from_avro(const char *name)
{
	return codec_from_avro_name(bytes_of(name, strlen(name)));
}

static void
avro_names_map_to_codecs(LakeArena *arena)
{
	(void) arena;
	CHECK_INT(from_avro("null"), CODEC_NONE);
	CHECK_INT(from_avro("deflate"), CODEC_DEFLATE);
	CHECK_INT(from_avro("snappy"), CODEC_SNAPPY_AVRO);
	CHECK_INT(from_avro("zstandard"), CODEC_ZSTD);
	CHECK_THROWS(LAKE_ERROR_UNSUPPORTED, "\"bzip2\"", from_avro("bzip2"));
	CHECK_THROWS(LAKE_ERROR_UNSUPPORTED, "\"\"", from_avro(""));
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "invalid Avro codec name", from_avro("\xff\n"));
}

static const LakeCodec writable[] = {
	CODEC_NONE, CODEC_SNAPPY, CODEC_SNAPPY_AVRO, CODEC_GZIP, CODEC_DEFLATE,
	CODEC_LZ4_RAW, CODEC_LZ4_FRAME, CODEC_ZSTD, CODEC_BROTLI
};

#define WRITABLE_COUNT	(sizeof(writable) / sizeof(writable[0]))

/*
 * Check that compression preserves the buffer's existing contents, and that
 * the appended block decompresses to text.
 */
static void
check_round_trip(LakeArena *arena, CodecContext *context, LakeCodec codec,
				 int32_t level, LakeBytes text)
{
	uint8_t    *out = lake_alloc(arena, text.len + 1);
	LakeBuffer	packed;

	buffer_init(&packed, arena);
	buffer_append_text(&packed, "before");
	codec_compress_append(context, codec, level, text.data, text.len,
						  &packed);
	CHECK(memcmp(packed.data, "before", 6) == 0);
	codec_decompress(context, codec, packed.data + 6, packed.len - 6, out,
					 text.len);
	CHECK(text.len == 0 || memcmp(out, text.data, text.len) == 0);
}

static void
compression_round_trips(LakeArena *arena)
{
	CodecContext *context = codec_context_create(arena);
	LakeBytes	text = make_text(arena, TEXT_SIZE);

	for (size_t i = 0; i < WRITABLE_COUNT; i++)
	{
		const size_t sizes[] = {0, 1, 7, 1000, TEXT_SIZE};

		for (size_t k = 0; k < sizeof sizes / sizeof sizes[0]; k++)
			check_round_trip(arena, context, writable[i], CODEC_DEFAULT_LEVEL,
							 bytes_of(text.data, sizes[k]));
	}
}

static void
levels_change_from_block_to_block(LakeArena *arena)
{
	static const struct
	{
		LakeCodec	codec;
		int32_t		levels[3];
	}			cases[] = {
		{CODEC_GZIP, {1, 9, 1}},
		{CODEC_DEFLATE, {9, 1, 6}},
		{CODEC_ZSTD, {1, 19, -5}},
		{CODEC_BROTLI, {0, 11, 3}},
		/* Codecs without levels ignore the level. */
		{CODEC_SNAPPY, {-100, 0, 100}},
		{CODEC_LZ4_RAW, {-100, 0, 100}}
	};
	CodecContext *context = codec_context_create(arena);
	LakeBytes	text = make_text(arena, 20000);

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
	{
		for (int k = 0; k < 3; k++)
			check_round_trip(arena, context, cases[i].codec,
							 cases[i].levels[k], text);
	}
}

/*
 * Does the first block of a Zstandard frame have Huffman-coded literals?  The input's size must
 * take two bytes in the frame header.  RFC 8878, section 3.1.1.3.1.1.
 */
static bool
zstd_uses_huffman(LakeArena *arena, int32_t level, LakeBytes text)
{
	const size_t frame_header = 7;
	const size_t block_header = 3;
	LakeBuffer	packed;

	buffer_init(&packed, arena);
	codec_compress_append(codec_context_create(arena), CODEC_ZSTD, level, text.data, text.len,
						  &packed);
	CHECK(decodes_to(arena, CODEC_ZSTD, bytes_of(packed.data, packed.len), text));
	return (packed.data[frame_header] >> 1 & 3) == 2 &&
		(packed.data[frame_header + block_header] & 3) == 2;
}

static void
zstd_omits_huffman_coding_for_short_inputs(LakeArena *arena)
{
	LakeBuffer	digits;

	buffer_init(&digits, arena);
	for (unsigned i = 1; digits.len < 1024; i++)
		buffer_printf(&digits, "%u", i * 2654435761u);
	CHECK(zstd_uses_huffman(arena, CODEC_DEFAULT_LEVEL, bytes_of(digits.data, 1024)));
	CHECK(!zstd_uses_huffman(arena, CODEC_DEFAULT_LEVEL, bytes_of(digits.data, 1023)));
	CHECK(zstd_uses_huffman(arena, 3, bytes_of(digits.data, 1023)));
}

static void
invalid_levels_are_rejected(LakeArena *arena)
{
	CodecContext *context = codec_context_create(arena);
	LakeBuffer	out;

	buffer_init(&out, arena);
	CHECK_THROWS(LAKE_ERROR_INVALID, "gzip compression level 10",
				 codec_compress_append(context, CODEC_GZIP, 10, "", 0, &out));
	CHECK_THROWS(LAKE_ERROR_INVALID, "gzip compression level -1",
				 codec_compress_append(context, CODEC_GZIP, -1, "", 0, &out));
	CHECK_THROWS(LAKE_ERROR_INVALID, "zstd compression level 23",
				 codec_compress_append(context, CODEC_ZSTD, 23, "", 0, &out));
	CHECK_THROWS(LAKE_ERROR_INVALID, "brotli compression level 12",
				 codec_compress_append(context, CODEC_BROTLI, 12, "", 0,
									   &out));
	CHECK_THROWS(LAKE_ERROR_INTERNAL, "codec lz4 is not supported for writing",
				 codec_compress_append(context, CODEC_LZ4_HADOOP,
									   CODEC_DEFAULT_LEVEL, "", 0, &out));
}

static void
parquet_ids_round_trip(LakeArena *arena)
{
	(void) arena;
	for (int32_t id = 0; id <= 7; id++)
	{
		/* LZO is not supported. */
		if (id != 3)
			CHECK_INT(codec_parquet_id(codec_from_parquet_id(id)), id);
	}
	CHECK_THROWS(LAKE_ERROR_INTERNAL, "Parquet does not support codec deflate",
				 codec_parquet_id(CODEC_DEFLATE));
}

static void
property_values_map_to_codecs(LakeArena *arena)
{
	(void) arena;
	CHECK_INT(codec_from_property("p", "zstd", false), CODEC_ZSTD);
	CHECK_INT(codec_from_property("p", "GZIP", false), CODEC_GZIP);
	CHECK_INT(codec_from_property("p", "Lz4", false), CODEC_LZ4_RAW);
	CHECK_INT(codec_from_property("p", "uncompressed", false), CODEC_NONE);
	CHECK_INT(codec_from_property("p", "gzip", true), CODEC_DEFLATE);
	CHECK_INT(codec_from_property("p", "snappy", true), CODEC_SNAPPY_AVRO);
	CHECK_INT(codec_from_property("p", "uncompressed", true), CODEC_NONE);
	CHECK_THROWS_HINT(LAKE_ERROR_INVALID,
					  "unrecognized codec in table property \"p\": \"lzo\"",
					  "brotli", codec_from_property("p", "lzo", false));
	CHECK_THROWS(LAKE_ERROR_INVALID, "\"lz4\"",
				 codec_from_property("p", "lz4", true));
}

/* Cancels once the start of the output has been written. */
static const uint8_t *watched;

static bool
cancel_after_start(void)
{
	return watched[0] != 0;
}

static void
check_large_page(LakeArena *arena, LakeCodec codec, LakeBytes text, uint8_t *out)
{
	CodecContext *context = codec_context_create(arena);
	LakeBuffer	block;

	buffer_init(&block, arena);
	codec_compress_append(context, codec, 1, text.data, text.len, &block);
	memset(out, 0, text.len);
	codec_decompress(context, codec, block.data, block.len, out, text.len);
	CHECK(memcmp(out, text.data, text.len) == 0);
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "corrupt",
				 codec_decompress(context, codec, block.data, block.len, out, text.len - 1));
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "corrupt",
				 codec_decompress(context, codec, block.data, block.len, out, text.len + 1));
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "corrupt",
				 codec_decompress(context, codec, block.data, block.len - 1, out, text.len));
	memset(out, 0, text.len);
	watched = out;
	lake_cancel_hook = cancel_after_start;
	CHECK_THROWS(LAKE_ERROR_INTERNAL, "canceled",
				 codec_decompress(context, codec, block.data, block.len, out, text.len));
	lake_cancel_hook = NULL;
	CHECK_INT(out[text.len - 1], 0);
}

static void
large_pages_can_be_canceled(LakeArena *arena)
{
	LakeBytes	text = make_text(arena, (size_t) 17 << 20);
	uint8_t    *out = lake_alloc_raw(arena, text.len + 1);

	check_large_page(arena, CODEC_ZSTD, text, out);
	check_large_page(arena, CODEC_GZIP, text, out);
	check_large_page(arena, CODEC_BROTLI, text, out);
	check_large_page(arena, CODEC_NONE, text, out);
}

/* The blocks are invalid within their first bytes. */
static void
large_blocks_stay_within_bounds(LakeArena *arena)
{
#define SNAPPY_SIZE "\x80\x80\x80\x10"
#define BLOCK(codec, bytes) {codec, bytes, sizeof bytes - 1}
	static const struct
	{
		LakeCodec	codec;
		const char *bytes;
		size_t		len;
	}			blocks[] = {
		BLOCK(CODEC_SNAPPY, SNAPPY_SIZE),
		BLOCK(CODEC_SNAPPY, SNAPPY_SIZE "\xfc\xff\xff\xff\xffx"),
		BLOCK(CODEC_SNAPPY, SNAPPY_SIZE "\0x\1\2"),
		BLOCK(CODEC_SNAPPY, SNAPPY_SIZE "\0x\2\0\0"),
		BLOCK(CODEC_SNAPPY, SNAPPY_SIZE "\0x\3\1\0\0"),
		BLOCK(CODEC_LZ4_RAW, "\xf0\xff"),
		BLOCK(CODEC_LZ4_RAW, "\x20x"),
		BLOCK(CODEC_LZ4_RAW, "\x10x\2\0\0"),
		BLOCK(CODEC_LZ4_RAW, "\x10x\0\0\0"),
		BLOCK(CODEC_LZ4_RAW, "\x10x\1"),
	};
	const size_t size = (size_t) 32 << 20;
	uint8_t    *out = lake_alloc_raw(arena, size);

	for (size_t i = 0; i < sizeof blocks / sizeof *blocks; i++)
	{
		void	   *src = memcpy(lake_alloc_raw(arena, blocks[i].len), blocks[i].bytes,
								 blocks[i].len);

		CHECK_THROWS(LAKE_ERROR_CORRUPT, "corrupt",
					 codec_decompress(codec_context_create(arena), blocks[i].codec, src,
									  blocks[i].len, out, size));
	}
}

static const UnitTest tests[] = {
	UNIT(large_pages_can_be_canceled),
	UNIT(large_blocks_stay_within_bounds),
	UNIT(compression_round_trips),
	UNIT(levels_change_from_block_to_block),
	UNIT(invalid_levels_are_rejected),
	UNIT(parquet_ids_round_trip),
	UNIT(property_values_map_to_codecs),
	UNIT(codecs_decompress_library_output),
	UNIT(brotli_decompresses_a_known_block),
	UNIT(context_is_reusable),
	UNIT(context_survives_corrupt_blocks),
	UNIT(wrong_uncompressed_size_is_corrupt),
	UNIT(truncated_block_is_corrupt),
	UNIT(appending_past_the_limit_is_rejected),
	UNIT(empty_blocks_are_valid),
	UNIT(gzip_accepts_concatenated_members),
	UNIT(gzip_accepts_zlib_streams),
	UNIT(gzip_checks_its_checksum),
	UNIT(gzip_handles_large_output),
	UNIT(deflate_ignores_trailing_bytes),
	UNIT(avro_snappy_checks_its_checksum),
	UNIT(bogus_snappy_length_is_not_allocated),
	UNIT(legacy_lz4_accepts_many_frames_and_chunks),
	UNIT(legacy_lz4_accepts_a_bare_block),
	UNIT(legacy_lz4_accepts_an_lz4_frame),
	UNIT(zstd_accepts_several_frames),
	UNIT(zstd_omits_huffman_coding_for_short_inputs),
	UNIT(zstd_rejects_a_window_beyond_the_limit),
	UNIT(parquet_ids_map_to_codecs),
	UNIT(avro_names_map_to_codecs),
};

UNIT_MAIN(tests)
