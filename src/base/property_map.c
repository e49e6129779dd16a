/*
 * Configuration maps.  They are small, so lookups are linear.
 */
#include "base/json_writer.h"
#include "base/property_map.h"
#include "base/text.h"

/* json-c has a type with the name of our json_bool(). */
#define json_bool json_c_bool
#include <json-c/json.h>
#undef json_bool

static int
find_key(const Properties *map, const char *key)
{
	for (int i = 0; map != NULL && i < map->count; i++)
	{
		if (strcmp(map->items[i].key, key) == 0)
			return i;
	}
	return -1;
}

static void
append_entry(Properties *map, const char *key, const char *value)
{
	KeyValue	entry = {lake_strdup(map->arena, key), lake_strdup(map->arena, value)};

	if (map->count == PROPERTIES_MAX_COUNT)
		lake_throw(LAKE_ERROR_LIMIT, "configuration has more than %d properties",
				   PROPERTIES_MAX_COUNT);
	if (map->count == map->capacity)
	{
		int			capacity = map->capacity == 0 ? 8 : map->capacity * 2;

		map->items = lake_realloc(map->arena, map->items,
								  (size_t) map->count * sizeof entry,
								  (size_t) capacity * sizeof entry);
		map->capacity = capacity;
	}
	map->items[map->count++] = entry;
}

Properties *
properties_create(LakeArena *arena)
{
	Properties *map = lake_alloc(arena, sizeof *map);

	map->arena = arena;
	return map;
}

Properties *
properties_copy(LakeArena *arena, const Properties *source)
{
	return properties_with_prefix(arena, source, "");
}

Properties *
properties_with_prefix(LakeArena *arena, const Properties *source,
					   const char *prefix)
{
	Properties *map = properties_create(arena);
	size_t		len = strlen(prefix);

	for (int i = 0; source != NULL && i < source->count; i++)
	{
		if (strncmp(source->items[i].key, prefix, len) == 0)
			append_entry(map, source->items[i].key + len, source->items[i].value);
	}
	return map;
}

void
properties_set(Properties *map, const char *key, const char *value)
{
	int			index = find_key(map, key);

	if (value != NULL && index < 0)
		append_entry(map, key, value);
	else if (value != NULL)
		map->items[index].value = lake_strdup(map->arena, value);
	else if (index >= 0)
	{
		map->count--;
		memmove(&map->items[index], &map->items[index + 1],
				(size_t) (map->count - index) * sizeof *map->items);
	}
}

void
properties_overlay(Properties *map, const Properties *overrides)
{
	for (int i = 0; overrides != NULL && i < overrides->count; i++)
		properties_set(map, overrides->items[i].key, overrides->items[i].value);
}

void
properties_overlay_json(Properties *map, LakeJson *object)
{
	struct json_object_iter member;

	if (object == NULL)
		return;
	if (json_kind(object) != JSON_OBJECT)
		lake_throw(LAKE_ERROR_CORRUPT, "properties are not a JSON object");
	json_object_object_foreachC(object, member)
	{
		lake_check_interrupts();
		if (json_kind(member.val) == JSON_STRING)
			properties_set(map, member.key, json_get_string(object, member.key));
		else if (member.val != NULL)
			properties_set(map, member.key, json_text(member.val));
	}
}

LakeJson *
properties_to_json(LakeArena *arena, const Properties *map)
{
	LakeJson   *object = json_new_object(arena);

	for (int i = 0; map != NULL && i < map->count; i++)
		json_add_string(object, map->items[i].key, map->items[i].value);
	return object;
}

const char *
properties_get(const Properties *map, const char *key)
{
	int			index = find_key(map, key);

	return index < 0 ? NULL : map->items[index].value;
}

bool
properties_get_bool(const Properties *map, const char *key, bool fallback)
{
	const char *value = properties_get(map, key);

	if (value == NULL)
		return fallback;
	if (text_equal_ignore_case(value, "true"))
		return true;
	if (text_equal_ignore_case(value, "false"))
		return false;
	lake_throw(LAKE_ERROR_INVALID, "property \"%s\" must be true or false", key);
}

int64_t
properties_get_int(const Properties *map, const char *key, int64_t fallback,
				   int64_t min, int64_t max)
{
	const char *value = properties_get(map, key);
	int64_t		number;

	if (value == NULL)
		return fallback;
	if (!text_to_int64(value, &number) || number < min || number > max)
		lake_throw(LAKE_ERROR_INVALID,
				   "property \"%s\" must be an integer between %lld and %lld",
				   key, (long long) min, (long long) max);
	return number;
}
