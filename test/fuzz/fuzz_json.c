/*
 * Differential fuzzer for the JSON scanner.
 *
 * If json-c accepts the input as an object or array, the scanner must find
 * the same members or elements, with the same values.
 */
#include <stdlib.h>
#include <string.h>

#include "runtime_std.h"

#include "base/json.h"
#include "base/json_scan.h"

/*
 * Values are compared as serialized by json-c, whose json_bool type would
 * clash with our function of that name.
 */
#define json_bool json_c_bool
#include <json-c/json.h>
#undef json_bool

int			LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void
require(bool condition)
{
	if (!condition)
		abort();
}

static void
check_same(LakeArena *arena, LakeJson *expected, LakeBytes text)
{
	LakeJson   *actual = json_parse(arena, text, "scanned value");
	int64_t		value;

	require(strcmp(json_object_to_json_string(expected),
				   json_object_to_json_string(actual)) == 0);
	require(json_scan_is_null(text) == (expected == NULL));
	if (json_scan_int64(text, &value))
		require(json_int64(expected, "x") == value);
}

static void
check_array(LakeArena *arena, LakeJson *array, LakeBytes text)
{
	JsonScan	scan;
	LakeBytes	element;
	size_t		count = 0;

	json_scan_begin(&scan, text);
	while (json_scan_next(&scan, &element))
	{
		require(count < json_array_length(array, "x"));
		check_same(arena, json_array_at(array, count), element);
		count++;
	}
	require(count == json_array_length(array, "x"));
}

static void
check_object(LakeArena *arena, LakeJson *object, LakeBytes text)
{
	JsonScan	scan;
	LakeBytes	raw_key;
	LakeBytes	value;

	json_scan_begin_object(&scan, text);
	while (json_scan_next_member(&scan, &raw_key, &value))
	{
		LakeBytes	quoted = {raw_key.data - 1, raw_key.len + 2};
		LakeBytes	key;
		bool		has_control = false;
		bool		is_ascii = true;

		/* json-c 0.18 accepts control characters in keys but not in strings. */
		for (size_t i = 0; i < raw_key.len; i++)
			has_control = has_control || raw_key.data[i] < 0x20;
		if (has_control)
			continue;
		key = json_string(json_parse(arena, quoted, "key"), "key");

		/* Callers only look up ASCII keys. */
		for (size_t i = 0; i < key.len; i++)
			is_ascii = is_ascii && key.data[i] < 0x80;
		if (!is_ascii)
			continue;
		require(json_scan_member(text, (const char *) key.data, &value));
		check_same(arena, json_find(object, (const char *) key.data), value);
	}
}

/* Not inlined, because the caller uses sigsetjmp(). */
static __attribute__((noinline))
void
check(LakeArena *arena, LakeBytes text)
{
	LakeJson   *json = json_parse(arena, text, "input");
	JsonKind	kind = json_kind(json);

	/* json-c truncates a key at a NUL, but the scanner does not. */
	if (memmem(text.data, text.len, "\\u0000", 6) != NULL)
		return;
	if (kind == JSON_ARRAY)
		check_array(arena, json, text);
	else if (kind == JSON_OBJECT)
		check_object(arena, json, text);
}

/* Run the scanner alone, on input that json-c rejects. */
static void
scan_members(LakeBytes text)
{
	JsonScan	scan;
	LakeBytes	key;
	LakeBytes	value;

	json_scan_begin_object(&scan, text);
	while (json_scan_next_member(&scan, &key, &value))
		;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	LakeArena  *arena = lake_arena_create(NULL, "fuzz");
	LakeBytes	text = {.data = data, .len = size};
	LakeTry		try;
	volatile bool is_valid = false;

	if (lake_try_begin(&try))
	{
		json_parse(arena, text, "input");
		is_valid = true;
		lake_try_end(&try);
	}
	/* The scanner must not throw on input that json-c accepts. */
	if (is_valid)
		check(arena, text);
	else if (lake_try_begin(&try))
	{
		scan_members(text);
		lake_try_end(&try);
	}
	lake_arena_destroy(arena);
	return 0;
}
