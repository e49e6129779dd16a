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

static void
copies_are_edited_separately(LakeArena *arena)
{
	SplicedObject *object = open_text(arena, "{\"\\u0061\":[1]}");
	LakeJson   *values[] = {json_new_int(arena, 7), json_new_int(arena, 8)};
	SplicedObject *copy;

	splice_append(object, "a", values, 1);
	copy = splice_copy(arena, object);
	splice_append(copy, "a", values, 2);
	splice_append(copy, "a", values, 1);
	splice_append(copy, "b", values, 2);
	CHECK_STRING(show(copy), "{\"\\u0061\":[1,7,7,8,7],\"b\":[7,8]}");
	splice_set_int(copy, "a", 0);
	CHECK_STRING(show(copy), "{\"\\u0061\":0,\"b\":[7,8]}");
	CHECK_STRING(show(object), "{\"\\u0061\":[1,7]}");
}

/* Returns the next version of base in a new child of arena, with number appended. */
static SplicedObject *
extend(LakeArena *arena, const SplicedObject *base, int number)
{
	static const char *const names[] = {"a", NULL};
	LakeArena  *scratch = lake_arena_create(arena, "editor");
	SplicedObject *copy = splice_copy(scratch, base);
	LakeJson   *value = json_new_int(scratch, number);

	splice_append(copy, "a", &value, 1);
	splice_append(copy, "b", &value, 1);
	splice_remove(copy, "c");
	copy = splice_share(lake_arena_create(arena, "version"), copy, names);
	lake_arena_destroy(scratch);
	return copy;
}

#define LONG "\"long enough to leave room for another element\""

static void
versions_share_an_array(LakeArena *arena)
{
	SplicedObject *first = extend(arena, open_text(arena, "{\"a\":[" LONG "],\"c\":0}"), 1);
	SplicedObject *second = extend(arena, first, 2);
	SplicedObject *rival = extend(arena, first, 3);
	SplicedObject *overflow = extend(arena, second, 123456789);

	CHECK(splice_peek(second, "a").data == splice_peek(first, "a").data);
	CHECK_STRING(show(first), "{\"a\":[" LONG ",1],\"b\":[1]}");
	lake_arena_destroy(first->arena);
	CHECK_STRING(show(second), "{\"a\":[" LONG ",1,2],\"b\":[1,2]}");
	lake_arena_destroy(second->arena);
	CHECK_STRING(show(rival), "{\"a\":[" LONG ",1,3],\"b\":[1,3]}");
	CHECK_STRING(show(overflow), "{\"a\":[" LONG ",1,2,123456789],\"b\":[1,2,123456789]}");
}

static const UnitTest tests[] = {
	UNIT(versions_share_an_array),
	UNIT(copies_are_edited_separately),
	UNIT(members_are_replaced_in_place),
	UNIT(last_duplicate_wins),
	UNIT(arrays_are_extended),
};

UNIT_MAIN(tests)
