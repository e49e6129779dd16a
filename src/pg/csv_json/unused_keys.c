/*
 * Counting the keys of a JSON file that have no column.
 */
#include "postgres.h"

#include "base/bytes_map.h"
#include "pg/csv_json/unused_keys.h"
#include "pg/util/runtime_pg.h"
#include "runtime/array.h"

/* A key that most records have is among the first ones of a file. */
#define MAX_KEYS 1000

typedef struct UnusedKey
{
	char	   *name;
	uint64		count;
} UnusedKey;

struct UnusedKeys
{
	LAKE_ARRAY(UnusedKey *) all;
	BytesMap	by_name;
};

UnusedKeys *
unused_keys_create(void)
{
	UnusedKeys *keys = palloc(sizeof *keys);

	lake_array_init(&keys->all, lake_current_arena());
	bytes_map_init(&keys->by_name, lake_current_arena());
	return keys;
}

void
unused_keys_add(UnusedKeys *keys, LakeBytes name)
{
	UnusedKey  *key = bytes_map_find(&keys->by_name, name);

	if (key == NULL && keys->all.count < MAX_KEYS)
	{
		key = lake_alloc(keys->all.arena, sizeof *key);
		key->name = lake_strndup(keys->all.arena, (const char *) name.data, name.len);
		bytes_map_add(&keys->by_name, (LakeBytes) {(const uint8 *) key->name, name.len}, key);
		lake_array_append(&keys->all, key);
	}
	if (key != NULL)
		key->count++;
}

List *
unused_keys_usual(const UnusedKeys *keys, uint64 records)
{
	List	   *names = NIL;

	for (size_t i = 0; i < keys->all.count; i++)
	{
		if (2 * keys->all.items[i]->count > records)
			names = lappend(names, keys->all.items[i]->name);
	}
	return names;
}
