/*
 * Tests for gzip files with reusable segments.
 */
#include <zlib.h>

#include "codec/codec.h"
#include "codec/gzip_segments.h"
#include "unit.h"

#define SEGMENT GZIP_SEGMENT_SIZE

/* Returns random bytes with this many distinct values. */
static uint8_t *
random_text(LakeArena *arena, size_t len, unsigned values)
{
	uint8_t    *text = lake_alloc_raw(arena, len);
	uint64_t	state = 1;

	for (size_t i = 0; i < len; i++)
	{
		state = state * 6364136223846793005u + 1442695040888963407u;
		text[i] = (uint8_t) ('a' + (state >> 40) % values);
	}
	return text;
}

static bool
equals(LakeBytes actual, const uint8_t *text, size_t len)
{
	return actual.len == len && memcmp(actual.data, text, len) == 0;
}

/* Checks that zlib and we decode the file to text, and that it is one member. */
static void
check_file(LakeArena *arena, LakeBytes file, const uint8_t *text, size_t len)
{
	uint8_t    *out = lake_alloc_raw(arena, len + 1);
	z_stream	stream = {
		.next_in = (uint8_t *) (uintptr_t) file.data, .avail_in = (uInt) file.len,
		.next_out = out, .avail_out = (uInt) len + 1
	};
	LakeBytes	own = {0};

	CHECK_INT(inflateInit2(&stream, MAX_WBITS + 16), Z_OK);
	CHECK_INT(inflate(&stream, Z_FINISH), Z_STREAM_END);
	CHECK_INT(stream.avail_in, 0);
	CHECK(equals((LakeBytes) {out, stream.total_out}, text, len));
	inflateEnd(&stream);
	CHECK(gzip_segments_decompress(arena, file, len, NULL, &own) != NULL && equals(own, text, len));
}

static void
parts_of_any_length_are_concatenated(LakeArena *arena)
{
	static const size_t lengths[] = {0, 1, SEGMENT - 1, SEGMENT, 0, SEGMENT + 1, 2 * SEGMENT};

	/* The second text is incompressible. */
	for (unsigned values = 4; values <= 256; values *= 64)
	{
		const uint8_t *text = random_text(arena, 6 * SEGMENT, values);
		GzipPart	parts[7] = {0};
		size_t		len = 0;
		LakeBytes	file;

		for (size_t i = 0; i < 7; len += lengths[i++])
			parts[i].text = (LakeBytes) {text + len, lengths[i]};
		(void) gzip_segments_compress(arena, parts, 7, NULL, &file);
		check_file(arena, file, text, len);
		CHECK(values == 256 || file.len < len * 2 / 3);
	}
}

/* Text that differs from its supposed origin reveals which segments were copied. */
static void
check_reuse(LakeArena *arena, const GzipSegments *base, LakeBytes origin, size_t reused)
{
	size_t		len = 4 * SEGMENT + 9;
	uint8_t    *expected = lake_alloc(arena, len);
	GzipPart	part = {{lake_alloc(arena, len), len}, origin};
	LakeBytes	file;

	memcpy(expected, origin.data, reused * SEGMENT);
	(void) gzip_segments_compress(arena, &part, 1, base, &file);
	check_file(arena, file, expected, len);
}

static void
segments_within_the_origin_are_reused(LakeArena *arena)
{
	GzipPart	part = {.text = {random_text(arena, 3 * SEGMENT, 4), 3 * SEGMENT}};
	LakeBytes	file;
	LakeBytes	text;
	const GzipSegments *base = gzip_segments_compress(arena, &part, 1, NULL, &file);

	check_reuse(arena, base, part.text, 3);
	check_reuse(arena, base, (LakeBytes) {part.text.data, part.text.len - 1}, 2);
	check_reuse(arena, base, bytes_copy(arena, part.text), 0);
	base = gzip_segments_decompress(arena, file, SIZE_MAX, NULL, &text);
	check_reuse(arena, base, text, 3);
}

static void
known_segments_are_not_decompressed(LakeArena *arena)
{
	uint8_t    *text = random_text(arena, 3 * SEGMENT, 4);
	uint8_t    *changed = random_text(arena, 3 * SEGMENT, 4);
	GzipPart	part = {.text = {text, 3 * SEGMENT}};
	LakeBytes	file;
	LakeBytes	out;
	const GzipSegments *base = gzip_segments_compress(arena, &part, 1, NULL, &file);

	changed[2 * SEGMENT - 1] = '!';
	part.text.data = changed;
	(void) gzip_segments_compress(arena, &part, 1, NULL, &file);
	/* This reveals that the last segment is copied. */
	text[2 * SEGMENT] = changed[2 * SEGMENT] = '?';
	CHECK(gzip_segments_decompress(arena, file, SIZE_MAX, base, &out) != NULL &&
		  equals(out, changed, 3 * SEGMENT));
}

static void
other_files_are_declined(LakeArena *arena)
{
	const uint8_t *text = random_text(arena, SEGMENT + 9, 2);
	GzipPart	part = {.text = {text, SEGMENT + 9}};
	LakeBuffer	plain;
	LakeBytes	file;
	LakeBytes	out;

	buffer_init(&plain, arena);
	codec_compress_append(codec_context_create(arena), CODEC_GZIP, 1, text, SEGMENT, &plain);
	CHECK(gzip_segments_decompress(arena, (LakeBytes) {plain.data, plain.len}, SIZE_MAX, NULL,
								   &out) == NULL);
	(void) gzip_segments_compress(arena, &part, 1, NULL, &file);
	CHECK(gzip_segments_decompress(arena, file, SEGMENT + 8, NULL, &out) == NULL);

	/* Damage each byte of both ends, and some in between. */
	for (size_t i = 0; i < file.len; i += i < 40 || i + 140 > file.len ? 1 : 97)
	{
		LakeArena  *scratch = lake_arena_create(arena, "damaged");
		uint8_t    *copy = memcpy(lake_alloc_raw(scratch, file.len), file.data, file.len);

		CHECK(gzip_segments_decompress(scratch, (LakeBytes) {copy, i}, SIZE_MAX, NULL,
									   &out) == NULL);
		copy[i] ^= 1;
		CHECK(gzip_segments_decompress(scratch, (LakeBytes) {copy, file.len}, SIZE_MAX, NULL,
									   &out) == NULL || equals(out, text, part.text.len));
		lake_arena_destroy(scratch);
	}
}

static const UnitTest tests[] = {
	UNIT(parts_of_any_length_are_concatenated),
	UNIT(segments_within_the_origin_are_reused),
	UNIT(known_segments_are_not_decompressed),
	UNIT(other_files_are_declined),
};

UNIT_MAIN(tests)
