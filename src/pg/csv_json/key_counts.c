/*
 * Counting the keys of a JSON file.
 */
#include "postgres.h"

#include "pg/csv_json/key_counts.h"

/* A key that most records have is among the first ones of a file. */
#define MAX_KEYS 10000

KeyCounts *
key_counts_create(LakeArena *arena)
{
	KeyCounts  *counts = lake_alloc(arena, sizeof *counts);

	lake_array_init(&counts->all, arena);
	bytes_map_init(&counts->by_name, arena);
	return counts;
}

void
key_counts_add(void *counts, const JsonMember *member)
{
	KeyCounts  *keys = counts;
	LakeBytes	name = member->key;
	KeyCount   *key = bytes_map_find(&keys->by_name, name);

	if (key == NULL && keys->all.count < MAX_KEYS)
	{
		key = lake_alloc(keys->all.arena, sizeof *key);
		key->name = lake_strndup(keys->all.arena, (const char *) name.data, name.len);
		bytes_map_add(&keys->by_name, (LakeBytes) {(const uint8 *) key->name, name.len}, key);
		lake_array_append(&keys->all, key);
	}
	if (key == NULL)
		return;
	key->count++;
	if (member->token != JSON_TOKEN_NULL)
		key->kinds |= 1 << (member->token == JSON_TOKEN_FALSE ? JSON_TOKEN_TRUE : member->token);
}

List *
key_counts_usual(const KeyCounts *counts, uint64 records)
{
	List	   *keys = NIL;

	for (size_t i = 0; i < counts->all.count; i++)
	{
		if (2 * counts->all.items[i]->count > records)
			keys = lappend(keys, counts->all.items[i]);
	}
	return keys;
}
