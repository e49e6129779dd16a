/*
 * Tests for reading JSON: the limits enforced around json-c, the typed
 * accessors, and the scanner that iterates over text without building a tree.
 */
#include <sys/resource.h>

#include "unit.h"

#include "base/json.h"
#include "base/json_scan.h"

static LakeBytes
bytes(const char *text)
{
	return (LakeBytes) {.data = (const uint8_t *) text, .len = strlen(text)};
}

static LakeJson *
parse(LakeArena *arena, const char *text)
{
	return json_parse(arena, bytes(text), "test");
}

/* Copy a scanner result, which is not NUL-terminated, into a C string. */
static const char *
text_of(LakeArena *arena, LakeBytes value)
{
	return lake_strndup(arena, (const char *) value.data, value.len);
}

static void
top_level_values_are_parsed(LakeArena *arena)
{
	CHECK(parse(arena, "null") == NULL);
	CHECK_INT(json_kind(parse(arena, " true ")), JSON_BOOL);
	CHECK_INT(json_int64(parse(arena, "17"), "x"), 17);
	CHECK_INT(json_int64(parse(arena, "-17\n"), "x"), -17);
	CHECK(json_double(parse(arena, "1.5"), "x") == 1.5);
	CHECK(json_double(parse(arena, "2"), "x") == 2.0);
	CHECK_INT(json_string(parse(arena, "\"a\\u0000b\""), "x").len, 3);
	CHECK_INT(json_array_length(parse(arena, "[1, [], {}]"), "x"), 3);
	CHECK_INT(json_kind(parse(arena, "{}")), JSON_OBJECT);
	CHECK_STRING(json_text(parse(arena, "{\"a\":1,\"\\u0061\":[1.50E+3,NaN,-Infinity,-0]}")),
				 "{\"a\":[1.50E+3,NaN,-Infinity,0]}");
}

static void
malformed_json_is_rejected(LakeArena *arena)
{
	static const char *const bad[] = {
		"", " ", "{", "[1", "[1,]", "{\"a\":1,}", "{\"a\"}", "{a:1}", "'a'",
		"1 2", "[1]]", "tru", "\"\\x\"", "\"\xff\"", "/* c */ 1", "\"a",
		"{\"a\":1 \"b\":2}", "nul", "+1", "\"\xc3\"", "1\xc3\xa9",
		"[\xc3\xa9]", "[1\xc3\xa9]", "{}\xc3\xa9", "[\"\xc3\xa9\",]",
		"01", "-", "1.", "1e+", "-NaN", "\"\\u12\"", "\"\\", "{\"a\":}"
	};

	for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
		CHECK_THROWS(LAKE_ERROR_CORRUPT, "test is not valid JSON",
					 parse(arena, bad[i]));
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "test is not valid JSON",
				 json_parse(arena, (LakeBytes) {(const uint8_t *) "1\0002", 3},
							"test"));
}

static void
long_input_is_parsed(LakeArena *arena)
{
	const int	count = 400000;
	static const char word[] = "\"\xe2\x9d\x84\",";
	char	   *text = lake_alloc(arena, (size_t) count * 6 + 3);
	LakeJson   *array;

	text[0] = '[';
	for (int i = 0; i < count; i++)
		memcpy(text + 1 + i * 6, word, 6);
	memcpy(text + count * 6, "] ", 3);
	array = parse(arena, text);
	CHECK_INT(json_array_length(array, "x"), count);
	for (int i = 0; i < count; i++)
		if (memcmp(json_string(json_array_at(array, (size_t) i), "x").data,
				   "\xe2\x9d\x84", 4) != 0)
			CHECK_INT(i, count);
	text[count * 6 - 12] = 'x';
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "expected at byte 2399988",
				 parse(arena, text));
}

/* Each "{}," is 3 bytes of input, but takes about 760 bytes in json-c. */
static void
too_many_values_are_rejected(LakeArena *arena)
{
	const int	count = 1 << 20;
	char	   *text = lake_alloc(arena, (size_t) count * 3 + 2);

	text[0] = '[';
	for (int i = 0; i < count; i++)
		memcpy(text + 1 + i * 3, "{},", 3);
	text[count * 3] = ']';
	lake_memory_budget = (size_t) 512 << 20;
	CHECK_THROWS(LAKE_ERROR_LIMIT, "memory budget", parse(arena, text));
	lake_memory_budget = 0;
}

/* The sanitizers cannot run with a limited address space. */
#ifndef __SANITIZE_ADDRESS__
static void
failed_malloc_is_not_corruption(LakeArena *arena)
{
	const int	count = 1 << 20;
	char	   *text = lake_alloc(arena, (size_t) count * 3 + 2);
	struct rlimit old;
	struct rlimit applied;

	text[0] = '[';
	for (int i = 0; i < count; i++)
		memcpy(text + 1 + i * 3, "{},", 3);
	text[count * 3] = ']';
	CHECK_INT(getrlimit(RLIMIT_AS, &old), 0);
	CHECK_INT(setrlimit(RLIMIT_AS, &(struct rlimit) {256 << 20, old.rlim_max}), 0);
	/* QEMU accepts the limit without applying it. */
	CHECK_INT(getrlimit(RLIMIT_AS, &applied), 0);
	if (applied.rlim_cur != old.rlim_cur)
		CHECK_THROWS(LAKE_ERROR_NO_MEMORY, "out of memory", parse(arena, text));
	CHECK_INT(setrlimit(RLIMIT_AS, &old), 0);
}
#endif

/* Return empty arrays nested to the given depth. */
static LakeBytes
nested(LakeArena *arena, size_t depth)
{
	char	   *text = lake_alloc(arena, 2 * depth);

	memset(text, '[', depth);
	memset(text + depth, ']', depth);
	return (LakeBytes) {(const uint8_t *) text, 2 * depth};
}

static void
parser_and_scanner_limit_depth(LakeArena *arena)
{
	LakeBytes	deepest = nested(arena, JSON_MAX_DEPTH - 1);
	LakeBytes	too_deep = nested(arena, 100000);
	JsonScan	scan;
	LakeBytes	element;

	CHECK(json_parse(arena, deepest, "test") != NULL);
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "nesting",
				 json_parse(arena, too_deep, "test"));
	json_scan_begin(&scan, deepest);
	CHECK(json_scan_next(&scan, &element));
	json_scan_begin(&scan, too_deep);
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "nested more than",
				 json_scan_next(&scan, &element));
}

static void
integers_must_fit(LakeArena *arena)
{
	CHECK(json_int64(parse(arena, "9223372036854775807"), "x") == INT64_MAX);
	CHECK(json_int64(parse(arena, "-9223372036854775808"), "x") == INT64_MIN);
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "",
				 json_int64(parse(arena, "9223372036854775808"), "x"));
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "",
				 json_int64(parse(arena, "99999999999999999999999"), "x"));
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "not an integer",
				 json_int64(parse(arena, "1.0"), "x"));
	CHECK_INT(json_get_int32(parse(arena, "{\"a\":-2147483648}"), "a"),
			  INT32_MIN);
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "32-bit integer: 2147483648",
				 json_get_int32(parse(arena, "{\"a\":2147483648}"), "a"));
}

static void
member_accessors_check_types(LakeArena *arena)
{
	LakeJson   *object = parse(arena, "{\"i\":1,\"b\":true,\"s\":\"x\","
							   "\"n\":null,\"z\":\"a\\u0000b\",\"i\":2}");
	int64_t		i = 0;
	int32_t		i32 = 0;

	CHECK(json_find_int64(object, "i", &i) && i == 2);
	CHECK(json_find_int32(object, "i", &i32) && i32 == 2);
	CHECK(json_get_bool(object, "b"));
	CHECK_STRING(json_get_string(object, "s"), "x");
	CHECK(json_find_string(object, "n") == NULL);
	CHECK(!json_find_int64(object, "none", &i) && i == 2);
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "\"n\" is missing",
				 json_get_int64(object, "n"));
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "\"s\" is a string",
				 json_get_int64(object, "s"));
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "\"i\" is an integer",
				 json_find_string(object, "i"));
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "NUL",
				 json_get_string(object, "z"));
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "object with member \"a\"",
				 json_get(json_get(object, "i"), "a"));
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "\"w\" is a string, not an array",
				 json_array_length(json_get(object, "s"), "w"));
}

static void
scanner_finds_members_past_tricky_strings(LakeArena *arena)
{
	LakeBytes	text = bytes(" { \"a\" : \"}\\\\\" , \"b\\\"\":[\"]\\\\\\\"[\",{}],"
							 "\"c\" :-1.5e3 ,\"d\":null,\"c\":{\"x\":[]} } ");
	LakeBytes	value;

	CHECK(json_scan_member(text, "a", &value));
	CHECK_STRING(text_of(arena, value), "\"}\\\\\"");
	CHECK(json_scan_member(text, "b\"", &value));
	CHECK_STRING(text_of(arena, value), "[\"]\\\\\\\"[\",{}]");
	CHECK(json_scan_member(text, "c", &value));
	CHECK_STRING(text_of(arena, value), "{\"x\":[]}");
	CHECK(json_scan_member(text, "d", &value) && json_scan_is_null(value));
	CHECK(!json_scan_member(text, "x", &value));
	CHECK(!json_scan_member(text, "", &value));
	CHECK(!json_scan_member(bytes("{}"), "a", &value));
}

static void
scanner_compares_keys_with_escapes_decoded(LakeArena *arena)
{
	LakeBytes	value;

	(void) arena;
	CHECK(json_scan_member(bytes("{\"\\u0073nap\":1}"), "snap", &value));
	CHECK(json_scan_member(bytes("{\"a\\/b\\n\":1}"), "a/b\n", &value));
	CHECK(!json_scan_member(bytes("{\"\\u0173nap\":1}"), "snap", &value));
	CHECK(!json_scan_member(bytes("{\"\\u007\023nap\":1}"), "snap", &value));
	CHECK(!json_scan_member(bytes("{\"snap\\u0000\":1}"), "snap", &value));
	CHECK(!json_scan_member(bytes("{\"snaps\":1}"), "snap", &value));
	CHECK(!json_scan_member(bytes("{\"sna\":1}"), "snap", &value));
}

static void
scanner_iterates_over_arrays(LakeArena *arena)
{
	JsonScan	scan;
	LakeBytes	element;

	json_scan_begin(&scan, bytes(" [ 1,\"a,b\" ,[2,3] , {} ] "));
	CHECK(json_scan_next(&scan, &element));
	CHECK_STRING(text_of(arena, element), "1");
	CHECK(json_scan_next(&scan, &element));
	CHECK_STRING(text_of(arena, element), "\"a,b\"");
	CHECK(json_scan_next(&scan, &element));
	CHECK_STRING(text_of(arena, element), "[2,3]");
	CHECK(json_scan_next(&scan, &element));
	CHECK_STRING(text_of(arena, element), "{}");
	CHECK(!json_scan_next(&scan, &element));
	CHECK(!json_scan_next(&scan, &element));
	json_scan_begin(&scan, bytes("[]"));
	CHECK(!json_scan_next(&scan, &element));
}

/* Iterate over all members of an object or all elements of an array. */
static void
scan_all(LakeBytes text)
{
	JsonScan	scan;
	LakeBytes	key;
	LakeBytes	value;

	if (text.len > 0 && text.data[0] == '{')
	{
		json_scan_begin_object(&scan, text);
		while (json_scan_next_member(&scan, &key, &value))
			;
	}
	else
	{
		json_scan_begin(&scan, text);
		while (json_scan_next(&scan, &value))
			;
	}
}

static void
scanner_rejects_broken_structure(LakeArena *arena)
{
	static const char *const bad[] = {
		"", " ", "1", "[", "[1", "[1 2]", "[1,]", "[,1]", "[1]]", "[1}",
		"[[1}]", "[{]]", "[\"a]", "[\"a\\\"]", "{", "{\"a\"}", "{\"a\":}",
		"{\"a\":1,}", "{a:1}", "{\"a\":1 \"b\":2}", "{\"a\" 1}", "{\"a",
		"[*]", "{}x"
	};

	(void) arena;
	for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
		CHECK_THROWS(LAKE_ERROR_CORRUPT, "", scan_all(bytes(bad[i])));
}

static void
scanned_integers_must_fit(LakeArena *arena)
{
	int64_t		value = 0;

	(void) arena;
	CHECK(json_scan_int64(bytes("9223372036854775807"), &value));
	CHECK(value == INT64_MAX);
	CHECK(json_scan_int64(bytes("-9223372036854775808"), &value));
	CHECK(value == INT64_MIN);
	CHECK(json_scan_int64(bytes("0"), &value) && value == 0);
	CHECK(json_scan_int64(bytes("-17"), &value) && value == -17);
	CHECK(!json_scan_int64(bytes("9223372036854775808"), &value));
	CHECK(!json_scan_int64(bytes("-9223372036854775809"), &value));
	CHECK(!json_scan_int64(bytes("1.0"), &value));
	CHECK(!json_scan_int64(bytes("01"), &value));
	CHECK(!json_scan_int64(bytes("-"), &value));
	CHECK(!json_scan_int64(bytes(""), &value));
	CHECK(!json_scan_int64(bytes("\"1\""), &value));
	CHECK(!json_scan_int64(bytes("null"), &value));
}

/* Quotes, escapes and brackets must be recognized at any offset of a block. */
static void
scanner_carries_strings_across_blocks(LakeArena *arena)
{
	static const char *const middles[] = {
		"]}", "\\\"]", "\\\\", "\\\\\\\"}", "\\n]", "\",{\"[\":[]},\"", "\xdb\xfd\xa2|"
	};

	(void) arena;
	for (size_t i = 0; i < sizeof middles / sizeof *middles; i++)
	{
		for (int before = 0; before < 140; before++)
		{
			for (int after = 0; after < 140; after++)
			{
				char		text[512];
				int			len = sprintf(text, "[[\"%*s%s%*s\"]",
										  before, "", middles[i], after, "");
				JsonScan	scan;
				LakeBytes	element;

				sprintf(text + len, ",[]%*s]", after % 2 * 64, "");
				json_scan_begin(&scan, bytes(text));
				CHECK(json_scan_next(&scan, &element));
				CHECK_INT(element.len, len - 1);
			}
		}
	}
}

static const UnitTest tests[] = {
	UNIT(top_level_values_are_parsed),
	UNIT(malformed_json_is_rejected),
	UNIT(long_input_is_parsed),
	UNIT(too_many_values_are_rejected),
#ifndef __SANITIZE_ADDRESS__
	UNIT(failed_malloc_is_not_corruption),
#endif
	UNIT(parser_and_scanner_limit_depth),
	UNIT(integers_must_fit),
	UNIT(member_accessors_check_types),
	UNIT(scanner_finds_members_past_tricky_strings),
	UNIT(scanner_compares_keys_with_escapes_decoded),
	UNIT(scanner_carries_strings_across_blocks),
	UNIT(scanner_iterates_over_arrays),
	UNIT(scanner_rejects_broken_structure),
	UNIT(scanned_integers_must_fit),
};

UNIT_MAIN(tests)
