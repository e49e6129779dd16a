/*
 * Tests for building JSON values.  Ownership errors are detected by the
 * sanitizers.
 */
#include "base/bytes.h"
#include "base/json.h"
#include "base/json_writer.h"

#include "unit.h"

static void
written_strings_are_read_back(LakeArena *arena)
{
	static const char *const texts[] = {"", "plain", "\"quoted\" \\ back",
	"\x01\x1f\t\r\n", "\xc3\xa4 \xf0\x9f\x98\x80 \x7f"};

	for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++)
	{
		LakeBuffer	out;
		LakeBytes	back;

		buffer_init(&out, arena);
		json_write(&out, json_new_string(arena, texts[i]));
		back = json_string(json_parse(arena, (LakeBytes) {out.data, out.len},
									  "test"), "test");
		CHECK_STRING((const char *) back.data, texts[i]);
	}
}

static void
members_keep_their_order(LakeArena *arena)
{
	LakeJson   *object = json_new_object(arena);

	json_add_object(object, "z");
	json_push_int(json_add_array(object, "a"), INT64_MIN);
	json_add(object, "n", NULL);
	json_add_bool(object, "b", true);
	json_add_string(object, "z", "s3://x");
	CHECK_STRING(json_to_cstring(arena, object),
				 "{\"z\":\"s3://x\",\"a\":[-9223372036854775808],\"n\":null,\"b\":true}");
}

static void
shared_values_outlive_their_arena(LakeArena *arena)
{
	LakeArena  *scratch = lake_arena_create(arena, "scratch");
	LakeJson   *array = json_new_array(arena);

	json_push(array, json_new_int(scratch, 7));
	lake_arena_destroy(scratch);
	CHECK_STRING(json_to_cstring(arena, array), "[7]");
}

static void
build_and_throw(LakeArena *arena)
{
	json_add_string(json_push_object(json_new_array(arena)), "key", "value");
	lake_throw(LAKE_ERROR_INVALID, "abandoned");
}

static void
errors_do_not_leak_values(LakeArena *arena)
{
	CHECK_THROWS(LAKE_ERROR_INVALID, "abandoned", build_and_throw(arena));
}

static const UnitTest tests[] = {
	UNIT(written_strings_are_read_back),
	UNIT(members_keep_their_order),
	UNIT(shared_values_outlive_their_arena),
	UNIT(errors_do_not_leak_values),
};

UNIT_MAIN(tests)
