/*
 * Creation of JSON values, and the members of arrays and objects.
 */
#include "base/json_int.h"

/* An object with more members than this has an index. */
#define MAX_UNINDEXED	32

/* The capacity of a container starts at this power of two, and doubles. */
#define FIRST_CAPACITY	4

LakeJson *
json_create(LakeArena *arena, JsonKind kind)
{
	LakeJson   *value = lake_alloc(arena, sizeof *value);

	value->arena = arena;
	value->kind = kind;
	return value;
}

LakeBytes
json_copy_text(LakeArena *arena, LakeBytes text)
{
	return (LakeBytes) {(const uint8_t *) lake_strndup(arena, (const char *) text.data, text.len), text.len};
}

/* The index stores positions from 1 on, because the array of members moves. */
JsonMember *
json_lookup(const LakeJson *object, LakeBytes key)
{
	if (object->index != NULL)
	{
		uintptr_t	position = (uintptr_t) bytes_map_find(object->index, key);

		return position == 0 ? NULL : &object->members[position - 1];
	}
	for (uint32_t i = 0; i < object->count; i++)
	{
		JsonMember *member = &object->members[i];

		if (member->key.len == key.len && memcmp(member->key.data, key.data, key.len) == 0)
			return member;
	}
	return NULL;
}

static BytesMap *
create_index(const LakeJson *object)
{
	BytesMap   *index = lake_alloc(object->arena, sizeof *index);

	bytes_map_init(index, object->arena);
	for (uintptr_t i = 0; i < object->count; i++)
		bytes_map_add(index, object->members[i].key, (void *) (i + 1));
	return index;
}

void
json_insert(LakeJson *container, JsonMember member)
{
	size_t		count = container->count;
	JsonMember *existing = container->kind == JSON_OBJECT ? json_lookup(container, member.key) : NULL;

	if (existing != NULL)
	{
		existing->value = member.value;
		return;
	}
	if (count == 0 || (count >= FIRST_CAPACITY && (count & (count - 1)) == 0))
		container->members = lake_realloc(container->arena, container->members, count * sizeof member,
										  (count == 0 ? FIRST_CAPACITY : 2 * count) * sizeof member);
	if (container->kind == JSON_OBJECT && count >= MAX_UNINDEXED)
	{
		if (container->index == NULL)
			container->index = create_index(container);
		bytes_map_add(container->index, member.key, (void *) (uintptr_t) (count + 1));
	}
	container->members[container->count++] = member;
}
