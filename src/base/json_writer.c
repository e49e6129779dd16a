/*
 * Building and serializing JSON values.
 */
#include <inttypes.h>

#include "base/bytes.h"
#include "base/json.h"
#include "base/json_int.h"
#include "base/json_writer.h"
#include "base/text.h"
#include "runtime/interrupts.h"

LakeJson *
json_new_object(LakeArena *arena)
{
	return json_create(arena, JSON_OBJECT);
}

LakeJson *
json_new_array(LakeArena *arena)
{
	return json_create(arena, JSON_ARRAY);
}

LakeJson *
json_new_string(LakeArena *arena, const char *text)
{
	LakeJson   *value = json_create(arena, JSON_STRING);

	value->text = json_copy_text(arena, text_as_bytes(text));
	return value;
}

LakeJson *
json_new_int(LakeArena *arena, int64_t number)
{
	LakeJson   *value = json_create(arena, JSON_INT);

	value->integer = number;
	return value;
}

/* Return value if it is in arena, or else a copy of it in arena. */
static LakeJson *
in_arena(LakeArena *arena, LakeJson *value)
{
	LakeJson   *copy;

	if (value == NULL || value->arena == arena)
		return value;
	copy = json_create(arena, value->kind);
	if (value->kind != JSON_ARRAY && value->kind != JSON_OBJECT)
	{
		copy->integer = value->integer;
		if (value->text.data != NULL)
			copy->text = json_copy_text(arena, value->text);
	}
	for (uint32_t i = 0; i < value->count; i++)
	{
		JsonMember	member = {.value = in_arena(arena, value->members[i].value)};

		if (value->kind == JSON_OBJECT)
			member.key = json_copy_text(arena, value->members[i].key);
		json_insert(copy, member);
	}
	return copy;
}

void
json_add(LakeJson *object, const char *key, LakeJson *value)
{
	json_insert(object, (JsonMember) {json_copy_text(object->arena, text_as_bytes(key)), in_arena(object->arena, value)});
}

void
json_add_string(LakeJson *object, const char *key, const char *text)
{
	json_add(object, key, json_new_string(object->arena, text));
}

void
json_add_int(LakeJson *object, const char *key, int64_t number)
{
	json_add(object, key, json_new_int(object->arena, number));
}

void
json_add_bool(LakeJson *object, const char *key, bool flag)
{
	LakeJson   *value = json_create(object->arena, JSON_BOOL);

	value->integer = flag;
	json_add(object, key, value);
}

LakeJson *
json_add_object(LakeJson *object, const char *key)
{
	LakeJson   *value = json_new_object(object->arena);

	json_add(object, key, value);
	return value;
}

LakeJson *
json_add_array(LakeJson *object, const char *key)
{
	LakeJson   *value = json_new_array(object->arena);

	json_add(object, key, value);
	return value;
}

void
json_add_strings(LakeJson *object, const char *const *pairs, int count)
{
	for (int i = 0; i < count; i++)
		json_add_string(object, pairs[2 * i], pairs[2 * i + 1]);
}

void
json_push(LakeJson *array, LakeJson *value)
{
	json_insert(array, (JsonMember) {.value = in_arena(array->arena, value)});
}

void
json_push_string(LakeJson *array, const char *text)
{
	json_push(array, json_new_string(array->arena, text));
}

void
json_push_int(LakeJson *array, int64_t number)
{
	json_push(array, json_new_int(array->arena, number));
}

LakeJson *
json_push_object(LakeJson *array)
{
	LakeJson   *value = json_new_object(array->arena);

	json_push(array, value);
	return value;
}

static void
write_string(LakeBuffer *out, LakeBytes text)
{
	static const char specials[] = "\"\\\b\f\n\r\t";
	size_t		done = 0;

	buffer_append_byte(out, '"');
	for (size_t i = 0; i < text.len; i++)
	{
		uint8_t		c = text.data[i];
		const char *special;

		lake_poll_interrupts();
		if (c >= ' ' && c != '"' && c != '\\')
			continue;
		buffer_append(out, text.data + done, i - done);
		done = i + 1;
		special = memchr(specials, c, sizeof specials - 1);
		if (special != NULL)
			buffer_append(out, (char[]) {'\\', "\"\\bfnrt"[special - specials]}, 2);
		else
			buffer_printf(out, "\\u%04x", c);
	}
	buffer_append(out, text.data + done, text.len - done);
	buffer_append_byte(out, '"');
}

static void
write_container(LakeBuffer *out, const LakeJson *container)
{
	bool		is_object = container->kind == JSON_OBJECT;

	buffer_append_byte(out, is_object ? '{' : '[');
	for (uint32_t i = 0; i < container->count; i++)
	{
		lake_poll_interrupts();
		if (i > 0)
			buffer_append_byte(out, ',');
		if (is_object)
		{
			write_string(out, container->members[i].key);
			buffer_append_byte(out, ':');
		}
		json_write(out, container->members[i].value);
	}
	buffer_append_byte(out, is_object ? '}' : ']');
}

void
json_write(LakeBuffer *out, LakeJson *value)
{
	if (value == NULL)
		buffer_append_text(out, "null");
	else if (value->kind == JSON_ARRAY || value->kind == JSON_OBJECT)
		write_container(out, value);
	else if (value->kind == JSON_STRING)
		write_string(out, value->text);
	else if (value->kind == JSON_BOOL)
		buffer_append_text(out, value->integer != 0 ? "true" : "false");
	else if (value->text.data != NULL)
		buffer_append(out, value->text.data, value->text.len);
	else
		buffer_printf(out, "%" PRId64, value->integer);
}

char *
json_to_cstring(LakeArena *arena, LakeJson *value)
{
	LakeBuffer	out;

	buffer_init(&out, arena);
	json_write(&out, value);
	return buffer_cstring(&out);
}
