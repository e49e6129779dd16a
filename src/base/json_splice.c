/*
 * Editing the text of a JSON object or array without parsing all of it.
 */
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/json_scan.h"
#include "base/json_splice.h"
#include "base/json_writer.h"
#include "base/text.h"
#include "runtime/array.h"

/*
 * An append-only buffer, of which each version of an array uses a prefix.  It is
 * malloc'd, because the arenas of the versions are destroyed in any order.
 */
typedef struct SharedText
{
	size_t		references;
	size_t		len;
	size_t		capacity;
	uint8_t		data[];
} SharedText;

static const LakeBytes absent = {NULL, 0};

static SplicedMember *
add_member(SplicedObject *object, LakeBytes name, LakeBytes key)
{
	SplicedMember *member = lake_alloc(object->arena, sizeof *member);

	member->name = name;
	member->key = key;
	bytes_map_add(&object->by_name, name, member);
	*object->tail = member;
	object->tail = &member->next;
	return member;
}

SplicedObject *
splice_open(LakeArena *arena, LakeBytes text)
{
	SplicedObject *object = lake_alloc(arena, sizeof *object);
	JsonScan	scan;
	LakeBytes	name;
	LakeBytes	value;

	object->arena = arena;
	object->tail = &object->first;
	bytes_map_init(&object->by_name, arena);
	if (text.len == 0)
		return object;
	json_scan_begin_object(&scan, text);
	while (json_scan_next_member(&scan, &name, &value))
	{
		LakeBytes	key = {name.data - 1, name.len + 2};
		SplicedMember *member;

		lake_check_interrupts();
		if (memchr(name.data, '\\', name.len) != NULL)
			name = json_string(json_parse(arena, key, "key"), "key");
		member = bytes_map_find(&object->by_name, name);
		if (member == NULL)
			member = add_member(object, name, key);
		member->value = value;
	}
	return object;
}

/* Returns a member's value in one piece. */
static LakeBytes
whole_value(LakeArena *arena, const SplicedMember *member)
{
	size_t		len = member->value.len + member->suffix.len;
	uint8_t    *text;

	if (member->suffix.len == 0)
		return member->value;
	text = lake_alloc_raw(arena, len);
	memcpy(text, member->value.data, member->value.len);
	memcpy(text + member->value.len, member->suffix.data, member->suffix.len);
	return (LakeBytes) {text, len};
}

SplicedObject *
splice_copy(LakeArena *arena, const SplicedObject *original)
{
	SplicedObject *copy = splice_open(arena, absent);

	for (const SplicedMember *member = original->first; member != NULL; member = member->next)
	{
		SplicedMember *added = add_member(copy, member->name, member->key);

		*added = *member;
		added->next = NULL;
	}
	return copy;
}

LakeBytes
splice_get(const SplicedObject *object, const char *name)
{
	SplicedMember *member = bytes_map_find(&object->by_name, text_as_bytes(name));

	if (member == NULL || json_scan_is_null(member->value))
		return absent;
	return whole_value(object->arena, member);
}

LakeBytes
splice_peek(const SplicedObject *object, const char *name)
{
	SplicedMember *member = bytes_map_find(&object->by_name, text_as_bytes(name));

	return member == NULL || json_scan_is_null(member->value) ? absent : member->value;
}

int64_t
splice_get_int(const SplicedObject *object, const char *name, int64_t if_absent)
{
	LakeBytes	text = splice_get(object, name);
	int64_t		number = if_absent;

	if (text.len > 0 && !json_scan_int64(text, &number))
		lake_throw(LAKE_ERROR_CORRUPT, "JSON member \"%s\" is not an integer",
				   name);
	return number;
}

const char *
splice_get_string(const SplicedObject *object, const char *name)
{
	LakeBytes	text = splice_get(object, name);

	if (text.len == 0 || text.data[0] != '"')
		return NULL;
	text = json_string(json_parse(object->arena, text, name), name);
	return lake_strndup(object->arena, (const char *) text.data, text.len);
}

void
splice_set_text(SplicedObject *object, const char *name, LakeBytes text)
{
	SplicedMember *member = bytes_map_find(&object->by_name, text_as_bytes(name));

	if (member == NULL)
	{
		LakeJson   *key = json_new_string(object->arena, name);

		member = add_member(object, json_string(key, "key"),
							text_as_bytes(json_to_cstring(object->arena, key)));
	}
	member->value = text;
	member->suffix = absent;
}

void
splice_set(SplicedObject *object, const char *name, LakeJson *value)
{
	splice_set_text(object, name, text_as_bytes(json_to_cstring(object->arena, value)));
}

void
splice_set_int(SplicedObject *object, const char *name, int64_t number)
{
	splice_set(object, name, json_new_int(object->arena, number));
}

void
splice_set_string(SplicedObject *object, const char *name, const char *text)
{
	splice_set(object, name, json_new_string(object->arena, text));
}

void
splice_remove(SplicedObject *object, const char *name)
{
	splice_set_text(object, name, absent);
}

/* Appends a comma, unless out holds only an opening bracket. */
static void
separate(LakeBuffer *out)
{
	if (out->len > 1)
		buffer_append_byte(out, ',');
}

size_t
splice_size(const SplicedObject *object)
{
	size_t		size = 2;

	for (const SplicedMember *member = object->first; member != NULL; member = member->next)
		size += member->key.len + member->value.len + member->suffix.len + 2;
	return size;
}

LakeBytes
splice_text(LakeArena *arena, const SplicedObject *object)
{
	LakeBuffer	out;

	/* buffer_reserve() would round up, and the text can stay in a cache. */
	buffer_init(&out, arena);
	out.capacity = splice_size(object);
	out.data = lake_realloc(arena, NULL, 0, out.capacity);
	buffer_append_byte(&out, '{');
	for (const SplicedMember *member = object->first; member != NULL; member = member->next)
	{
		if (member->value.len == 0)
			continue;
		separate(&out);
		buffer_append(&out, member->key.data, member->key.len);
		buffer_append_byte(&out, ':');
		buffer_append(&out, member->value.data, member->value.len);
		buffer_append(&out, member->suffix.data, member->suffix.len);
	}
	buffer_append_byte(&out, '}');
	return (LakeBytes) {out.data, out.len};
}

SplicedObject *
splice_finish(LakeArena *arena, const SplicedObject *object, LakeBytes *text)
{
	SplicedObject *result = splice_open(arena, absent);
	const uint8_t *pos;

	*text = splice_text(arena, object);
	pos = text->data;
	for (const SplicedMember *member = object->first; member != NULL; member = member->next)
	{
		/* One separator precedes each key and each value. */
		LakeBytes	key = {pos + 1, member->key.len};
		LakeBytes	name = member->name;

		if (member->value.len == 0)
			continue;
		name = bytes_copy(arena, name);
		pos = key.data + key.len + 1;
		add_member(result, name, key)->value =
			(LakeBytes) {pos, member->value.len + member->suffix.len};
		pos += member->value.len + member->suffix.len;
	}
	return result;
}

/* ---- sharing arrays between versions ---- */

static void
release_shared(void *arg)
{
	SharedText *shared = ((SplicedMember *) arg)->shared;

	if (shared != NULL && --shared->references == 0)
		free(shared);
}

/*
 * The closing bracket stays out of the buffer, since the next version would
 * overwrite it.  Only the first successor of a version can append in place.
 */
static void
share_array(LakeArena *arena, SplicedMember *copy, const SplicedMember *member)
{
	SharedText *shared = member->shared;
	size_t		added = member->suffix.len - 1;
	size_t		len = member->value.len + added;
	bool		in_place = shared != NULL && member->value.data == shared->data &&
		member->value.len == shared->len && len <= shared->capacity;
	size_t		capacity = in_place ? shared->capacity : len + len / 8;

	/* Any version may be the last to keep the buffer, so each pays for it. */
	lake_arena_charge(arena, capacity);
	lake_defer(arena, release_shared, copy);
	if (!in_place)
	{
		shared = malloc(sizeof *shared + capacity);
		if (shared == NULL)
			lake_throw(LAKE_ERROR_NO_MEMORY, "out of memory");
		*shared = (SharedText) {.capacity = capacity};
		memcpy(shared->data, member->value.data, member->value.len);
	}
	memcpy(shared->data + member->value.len, member->suffix.data, added);
	shared->len = len;
	shared->references++;
	copy->shared = shared;
	copy->value = (LakeBytes) {shared->data, len};
	copy->suffix = text_as_bytes("]");
}

SplicedObject *
splice_share(LakeArena *arena, const SplicedObject *object, const char *const *names)
{
	SplicedObject *result = splice_open(arena, absent);

	for (const SplicedMember *member = object->first; member != NULL; member = member->next)
	{
		const char *const *name = names;
		SplicedMember *copy;

		if (member->value.len == 0)
			continue;
		copy = add_member(result, bytes_copy(arena, member->name), bytes_copy(arena, member->key));
		while (*name != NULL && bytes_map_find(&object->by_name, text_as_bytes(*name)) != member)
			name++;
		if (member->suffix.len == 0)
			copy->value = bytes_copy(arena, member->value);
		else if (*name == NULL)
			copy->value = whole_value(arena, member);
		else
			share_array(arena, copy, member);
	}
	return result;
}

/* ---- members that are arrays ---- */

LakeBytes *
splice_get_elements(const SplicedObject *object, const char *name, size_t *count)
{
	LakeBytes	text = splice_get(object, name);
	LAKE_ARRAY(LakeBytes) elements;
	JsonScan	scan;
	LakeBytes	element;

	lake_array_init(&elements, object->arena);
	if (text.len > 0)
	{
		json_scan_begin(&scan, text);
		while (json_scan_next(&scan, &element))
		{
			lake_check_interrupts();
			lake_array_append(&elements, element);
		}
	}
	*count = elements.count;
	return elements.items;
}

void
splice_set_elements(SplicedObject *object, const char *name,
					const LakeBytes *elements, size_t count)
{
	size_t		size = 2;
	LakeBuffer	out;

	for (size_t i = 0; i < count; i++)
		size += elements[i].len + 1;
	buffer_init(&out, object->arena);
	buffer_reserve(&out, size);
	buffer_append_byte(&out, '[');
	for (size_t i = 0; i < count; i++)
	{
		separate(&out);
		buffer_append(&out, elements[i].data, elements[i].len);
	}
	buffer_append_byte(&out, ']');
	splice_set_text(object, name, (LakeBytes) {out.data, out.len});
}

/* Returns an array member whose closing bracket is in its suffix. */
static SplicedMember *
open_array(SplicedObject *object, const char *name)
{
	SplicedMember *member = bytes_map_find(&object->by_name, text_as_bytes(name));
	LakeBytes	old;
	LakeBytes	first;
	JsonScan	scan;

	if (member != NULL && member->suffix.len > 0)
		return member;
	old = splice_get(object, name);
	if (old.len == 0)
		old = text_as_bytes("[]");
	json_scan_begin(&scan, old);
	old.len = json_scan_next(&scan, &first) ? old.len - 1 : 1;
	splice_set_text(object, name, old);
	member = bytes_map_find(&object->by_name, text_as_bytes(name));
	member->suffix = text_as_bytes("]");
	return member;
}

/* The existing elements are neither scanned nor copied here. */
void
splice_append(SplicedObject *object, const char *name, LakeJson *const *values,
			  size_t count)
{
	SplicedMember *member = open_array(object, name);
	LakeBuffer	suffix;

	buffer_init(&suffix, object->arena);
	buffer_append(&suffix, member->suffix.data, member->suffix.len - 1);
	for (size_t i = 0; i < count; i++)
	{
		if (member->value.len + suffix.len > 1)
			buffer_append_byte(&suffix, ',');
		buffer_append_text(&suffix, json_to_cstring(object->arena, values[i]));
	}
	buffer_append_byte(&suffix, ']');
	member->suffix = (LakeBytes) {suffix.data, suffix.len};
}
