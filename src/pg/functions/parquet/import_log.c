/*
 * Recognizing a file that was added before.
 *
 * Once a file has been rewritten and its snapshots have expired, its rows are still
 * in the table, but nothing else refers to it.  So each call of lake.add_files()
 * sets a property to the fingerprints of its files.  Separate properties keep
 * concurrent calls from overwriting each other.
 */
#include "postgres.h"

#include "base/bytes_map.h"
#include "base/hash.h"
#include "base/text.h"
#include "pg/functions/parquet/import_log.h"

#define KEY_PREFIX			"lakefdw.added-files."
#define FINGERPRINT_LENGTH	16

static const char *
hash_text(LakeArena *arena, const char *text, uint64 seed)
{
	return lake_printf(arena, "%0*llx", FINGERPRINT_LENGTH,
					   (unsigned long long) hash_xxh64(text, strlen(text), seed));
}

/* A file of another size is a new one, even if it reuses a name. */
static const char *
fingerprint(LakeArena *arena, ObjectStore *store, const WrittenFile *file)
{
	return hash_text(arena, lake_store_canonical(store, arena, file->path), file->size);
}

void
import_log_property(LakeArena *arena, ObjectStore *store, const ChangeSet *changes,
					KeyValue *pair)
{
	char	   *value = lake_alloc_array(arena, changes->added_count + 1, FINGERPRINT_LENGTH);

	for (int i = 0; i < changes->added_count; i++)
		memcpy(value + (Size) i * FINGERPRINT_LENGTH, fingerprint(arena, store, changes->added[i]),
			   FINGERPRINT_LENGTH);
	pair->key = lake_printf(arena, KEY_PREFIX "%s", hash_text(arena, value, 0));
	pair->value = value;
}

const char *
import_log_find(LakeArena *arena, ObjectStore *store, const LakeTable *table,
				const ChangeSet *changes, const char **key)
{
	int			count;
	const KeyValue *pairs = table->format->properties->list(arena, table, &count);
	BytesMap	paths;

	bytes_map_init(&paths, arena);
	for (int i = 0; i < changes->added_count; i++)
	{
		LakeBytes	print = text_as_bytes(fingerprint(arena, store, changes->added[i]));

		if (bytes_map_find(&paths, print) == NULL)
			bytes_map_add(&paths, print, unconstify(char *, changes->added[i]->path));
	}
	for (int i = 0; i < count; i++)
	{
		LakeBytes	value = text_as_bytes(pairs[i].value);

		*key = pairs[i].key;
		if (strncmp(*key, KEY_PREFIX, strlen(KEY_PREFIX)) != 0)
			continue;
		for (Size at = 0; at + FINGERPRINT_LENGTH <= value.len; at += FINGERPRINT_LENGTH)
		{
			const char *path = bytes_map_find(&paths, (LakeBytes) {value.data + at, FINGERPRINT_LENGTH});

			if (path != NULL)
				return path;
		}
	}
	return NULL;
}
