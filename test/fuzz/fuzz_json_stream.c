/*
 * Fuzzer for the records of a JSON file.  They must not depend on how the file is divided into
 * reads, and those of a valid array must be the elements that json_scan.h finds.
 */
#include <stdlib.h>
#include <string.h>

#include "fuzz_step.h"
#include "runtime_std.h"

#include "base/bytes.h"
#include "base/json_scan.h"
#include "plain_files/json_stream.h"

int			LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Returns the records, each followed by a zero byte. */
static LakeBuffer
split(LakeArena *arena, LakeBytes file, size_t step, JsonStream *stream)
{
	LakeBuffer	records;

	buffer_init(&records, arena);
	for (size_t at = 0; at < file.len; at += step)
	{
		LakeBytes	input = {file.data + at, file.len - at < step ? file.len - at : step};

		while (input.len > 0)
		{
			LakeBytes	piece;
			bool		is_complete = json_stream_next(stream, &input, &piece);

			buffer_append(&records, piece.data, piece.len);
			if (is_complete)
				buffer_append_byte(&records, 0);
		}
	}
	if (json_stream_finish(stream))
		buffer_append_byte(&records, 0);
	return records;
}

static void
require_equal(LakeBuffer a, LakeBuffer b)
{
	if (a.len != b.len || (a.len > 0 && memcmp(a.data, b.data, a.len) != 0))
		abort();
}

static void
compare_reads(LakeArena *arena, void *arg)
{
	const LakeBytes *file = arg;
	JsonStream	whole = {0};
	LakeBuffer	expected = split(arena, *file, file->len, &whole);

	for (size_t step = 1; step < 10; step += 4)
	{
		JsonStream	pieces = {0};

		require_equal(expected, split(arena, *file, step, &pieces));
		if (pieces.error != whole.error || pieces.line != whole.line)
			abort();
	}
}

static void
compare_elements(LakeArena *arena, void *arg)
{
	const LakeBytes *file = arg;
	JsonStream	stream = {0};
	LakeBuffer	expected;
	LakeBytes	element;
	JsonScan	scan;

	/* That scanner tolerates newlines in strings. */
	if (file->len == 0 || memchr(file->data, '\n', file->len) != NULL)
		return;
	buffer_init(&expected, arena);
	json_scan_begin(&scan, *file);
	while (json_scan_next(&scan, &element))
	{
		buffer_append(&expected, element.data, element.len);
		buffer_append_byte(&expected, 0);
	}
	require_equal(expected, split(arena, *file, file->len, &stream));
	if (stream.error != NULL)
		abort();
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	LakeBytes	file = {data, size};
	LakeCaughtError not_an_array;

	fuzz_step(compare_reads, &file);
	(void) lake_run_guarded(compare_elements, &file, &not_an_array);
	return 0;
}
