/*
 * Configuration maps.
 */
#include "unit.h"

#include "base/property_map.h"
#include "base/text.h"

static Properties *
from_json(LakeArena *arena, const char *text)
{
	Properties *map = properties_create(arena);

	properties_overlay_json(map, json_parse(arena, text_as_bytes(text), "test"));
	return map;
}

static void
overlays_a_copy(LakeArena *arena)
{
	Properties *base = from_json(arena, "{\"a\":\"1\",\"s3.b\":\"2\",\"c\":null}");
	Properties *map = properties_copy(arena, base);

	properties_overlay(map, from_json(arena, "{\"d\":true,\"s3.b\":3}"));
	properties_set(map, "a", NULL);
	CHECK_STRING(json_text(properties_to_json(arena, map)), "{\"s3.b\":\"3\",\"d\":\"true\"}");
	map = properties_with_prefix(arena, base, "s3.");
	CHECK_STRING(json_text(properties_to_json(arena, map)), "{\"b\":\"2\"}");
}

static void
checks_values(LakeArena *arena)
{
	Properties *map = from_json(arena, "{\"b\":\"True\",\"n\":\"12\"}");

	CHECK(properties_get_bool(map, "b", false));
	CHECK_INT(properties_get_int(map, "n", 0, 1, 12), 12);
	CHECK_INT(properties_get_int(NULL, "n", 5, 1, 12), 5);
	CHECK_THROWS(LAKE_ERROR_INVALID, "between 1 and 11", properties_get_int(map, "n", 0, 1, 11));
	CHECK_THROWS(LAKE_ERROR_INVALID, "true or false", properties_get_bool(map, "n", false));
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "object", from_json(arena, "[]"));
	for (int i = map->count; i < PROPERTIES_MAX_COUNT; i++)
		properties_set(map, lake_printf(arena, "%d", i), "");
	CHECK_THROWS(LAKE_ERROR_LIMIT, "more than", properties_set(map, "x", ""));
}

static const UnitTest tests[] = {
	UNIT(overlays_a_copy),
	UNIT(checks_values),
};

UNIT_MAIN(tests)
