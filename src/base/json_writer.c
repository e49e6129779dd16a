/*
 * Building and serializing JSON values with json-c.
 *
 * json-c allocates with malloc and counts references.  Nothing here throws
 * while it holds a reference that neither an arena nor a container owns.
 */
#include "base/json_serialize.h"
#include "base/json_writer.h"

/* Rename json-c's json_bool type, which conflicts with our function. */
#define json_bool json_c_bool
#include <json-c/json.h>
#undef json_bool

[[noreturn]] static void
throw_no_memory(void)
{
	lake_throw(LAKE_ERROR_NO_MEMORY, "out of memory while building JSON");
}

/* Checks the result of a json-c constructor. */
static LakeJson *
allocated(LakeJson *value)
{
	if (value == NULL)
		throw_no_memory();
	return value;
}

static void
release_slot(void *slot)
{
	json_object_put(*(LakeJson **) slot);
}

/*
 * Returns a place for a reference that is released with arena.  This can throw,
 * so it must be called before the value is created.
 */
static LakeJson **
create_slot(LakeArena *arena)
{
	LakeJson  **slot = lake_alloc(arena, sizeof *slot);

	lake_defer(arena, release_slot, slot);
	return slot;
}

LakeJson *
json_new_object(LakeArena *arena)
{
	LakeJson  **slot = create_slot(arena);

	*slot = json_object_new_object();
	return allocated(*slot);
}

LakeJson *
json_new_array(LakeArena *arena)
{
	LakeJson  **slot = create_slot(arena);

	*slot = json_object_new_array();
	return allocated(*slot);
}

LakeJson *
json_new_string(LakeArena *arena, const char *text)
{
	LakeJson  **slot = create_slot(arena);

	*slot = json_object_new_string(text);
	return allocated(*slot);
}

LakeJson *
json_new_int(LakeArena *arena, int64_t number)
{
	LakeJson  **slot = create_slot(arena);

	*slot = json_object_new_int64(number);
	return allocated(*slot);
}

/* Transfers the caller's reference to the object, or releases it and throws. */
static LakeJson *
adopt_member(LakeJson *object, const char *key, LakeJson *value)
{
	if (json_object_object_add(object, key, value) != 0)
	{
		json_object_put(value);
		throw_no_memory();
	}
	return value;
}

void
json_add(LakeJson *object, const char *key, LakeJson *value)
{
	adopt_member(object, key, json_object_get(value));
}

void
json_add_string(LakeJson *object, const char *key, const char *text)
{
	adopt_member(object, key, allocated(json_object_new_string(text)));
}

void
json_add_int(LakeJson *object, const char *key, int64_t number)
{
	adopt_member(object, key, allocated(json_object_new_int64(number)));
}

void
json_add_bool(LakeJson *object, const char *key, bool flag)
{
	adopt_member(object, key, allocated(json_object_new_boolean(flag)));
}

LakeJson *
json_add_object(LakeJson *object, const char *key)
{
	return adopt_member(object, key, allocated(json_object_new_object()));
}

LakeJson *
json_add_array(LakeJson *object, const char *key)
{
	return adopt_member(object, key, allocated(json_object_new_array()));
}

void
json_add_strings(LakeJson *object, const KeyValue *pairs, int count)
{
	for (int i = 0; i < count; i++)
		json_add_string(object, pairs[i].key, pairs[i].value);
}

/* Transfers the caller's reference to the array, or releases it and throws. */
static LakeJson *
adopt_element(LakeJson *array, LakeJson *value)
{
	if (json_object_array_add(array, value) != 0)
	{
		json_object_put(value);
		throw_no_memory();
	}
	return value;
}

void
json_push(LakeJson *array, LakeJson *value)
{
	adopt_element(array, json_object_get(value));
}

void
json_push_string(LakeJson *array, const char *text)
{
	adopt_element(array, allocated(json_object_new_string(text)));
}

void
json_push_int(LakeJson *array, int64_t number)
{
	adopt_element(array, allocated(json_object_new_int64(number)));
}

LakeJson *
json_push_object(LakeJson *array)
{
	return adopt_element(array, allocated(json_object_new_object()));
}

void
json_write(LakeBuffer *out, LakeJson *value)
{
	size_t		length;
	const char *text = json_serialize(value, false, &length);

	buffer_append(out, text, length);
}

char *
json_to_cstring(LakeArena *arena, LakeJson *value)
{
	size_t		length;
	const char *text = json_serialize(value, false, &length);

	return lake_strndup(arena, text, length);
}
