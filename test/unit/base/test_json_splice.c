/*
 * Tests for editing a JSON object while preserving the rest of its text.
 */
#include "base/json.h"
#include "base/json_splice.h"
#include "base/json_writer.h"

#include "unit.h"

static SplicedObject *
open_text(LakeArena *arena, const char *text)
{
	LakeBytes	bytes = {(const uint8_t *) text, strlen(text)};

	return splice_open(arena, bytes);
}

static const char *
show(const SplicedObject *object)
{
	LakeBytes	text = splice_text(object->arena, object);

	return lake_strndup(object->arena, (const char *) text.data, text.len);
}

static void
members_are_replaced_in_place(LakeArena *arena)
{
	SplicedObject *object = open_text(arena, "{\"a\":1,\"\\u0062\":2,\"c\":[ 1.0 ]}");

	splice_remove(object, "a");
	splice_remove(object, "absent");
	splice_set_string(object, "\"", "\n");
	splice_set_int(object, "b", 3);
	CHECK_STRING(show(object), "{\"\\u0062\":3,\"c\":[ 1.0 ],\"\\\"\":\"\\n\"}");
	CHECK_INT(splice_get_int(object, "a", -1), -1);
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "integer", splice_get_int(object, "c", 0));
}

static void
last_duplicate_wins(LakeArena *arena)
{
	CHECK_STRING(show(open_text(arena, "{\"a\":1,\"b\":2,\"a\":9}")), "{\"a\":9,\"b\":2}");
}

static void
arrays_are_extended(LakeArena *arena)
{
	SplicedObject *object = open_text(arena, "{\"a\":[ ],\"b\":[1, 2] ,\"c\":null,\"d\":{}}");
	LakeJson   *value = json_new_int(arena, 7);

	splice_append(object, "a", &value, 1);
	splice_append(object, "b", &value, 1);
	splice_append(object, "c", &value, 1);
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "", splice_append(object, "d", &value, 1));
	CHECK_STRING(show(object), "{\"a\":[7],\"b\":[1, 2,7],\"c\":[7],\"d\":{}}");
}

static const UnitTest tests[] = {
	UNIT(members_are_replaced_in_place),
	UNIT(last_duplicate_wins),
	UNIT(arrays_are_extended),
};

UNIT_MAIN(tests)
