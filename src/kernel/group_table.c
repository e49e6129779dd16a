/*
 * Assigns rows to groups within a memory limit.
 */
#include "kernel/group_table.h"

/* The values of one batch may exceed the limit by this much, and by one row. */
#define EXTRA_VALUE_BYTES ((size_t) 1 << 20)

/* With more groups, a combination of several columns is too rare to be cached. */
#define MAX_CACHED_GROUPS 20000

#define HASH_MASK (~UINT64_C(0) << 32)

/* Returns the group of each row, and sets table->hashes. */
static uint32_t *
find_groups(GroupTable *table, const WordColumn *columns, uint32_t count)
{
	KeyTable   *keys = &table->keys;
	uint32_t   *ids = word_alloc_rows(table->batch, count);

	table->hashes = (uint64_t *) word_alloc(table->batch, count);
	word_hash_rows(keys->records.types, columns, keys->key_count, count, table->hashes);
	key_table_lookup(keys, columns, table->hashes, count, !table->is_full, ids);
	table->is_full |= keys->records.value_bytes > keys->max_value_bytes;
	return ids;
}

/*
 * A CachedFunction that returns half of the hash and the group number.  An absent
 * group stays absent, so that can be cached too.
 */
static WordColumn
find_groups_as_words(void *arg, const WordColumn *columns, uint32_t count,
					 LakeArena *value_arena)
{
	GroupTable *table = arg;
	const uint32_t *ids = find_groups(table, columns, count);
	uint64_t   *words = table->hashes;

	(void) value_arena;
	for (uint32_t i = 0; i < count; i++)
		words[i] = (words[i] & HASH_MASK) | ids[i];
	return (WordColumn) {(const Word *) words, NULL, GENERATION_PERMANENT};
}

GroupTable *
group_table_create(LakeArena *arena, const WordType *const *types, int column_count,
				   int key_count, size_t state_size, size_t limit)
{
	GroupTable *table = lake_alloc(arena, sizeof *table);

	key_table_init(&table->keys, arena, types, column_count, key_count, state_size);
	table->limit = limit;
	for (int i = 0; i < key_count && table->cache == NULL; i++)
	{
		if (types[i]->hash != NULL)
			table->cache = word_cache_create(arena, column_count, find_groups_as_words, table);
	}
	return table;
}

/* Returns the size that the table would reach if every row were a new group. */
static size_t
size_after(const KeyTable *keys, uint32_t count)
{
	size_t		slots = key_table_slot_bytes(keys->records.count + count);
	size_t		old_slots = sizeof *keys->slots << keys->slot_bits;

	/* While the table grows, both arrays of slots exist. */
	return record_array_size(&keys->records) + count * keys->records.width + slots +
		(slots > old_slots ? old_slots : 0);
}

const uint32_t *
group_table_lookup(GroupTable *table, LakeArena *batch, const WordColumn *columns,
				   uint32_t count, size_t other_bytes)
{
	uint32_t	group_count = table->keys.records.count;
	WordColumn	words;
	uint32_t   *ids;

	table->batch = batch;
	if (!table->is_full)
	{
		size_t		size = size_after(&table->keys, count) + other_bytes;

		table->is_full = group_count > 0 &&
			(size > table->limit || group_count + count > RECORD_MAX_COUNT);
		table->keys.max_value_bytes = table->keys.records.value_bytes + EXTRA_VALUE_BYTES +
			(size < table->limit ? table->limit - size : 0);
	}
	if (table->cache == NULL || (table->keys.key_count > 1 && group_count > MAX_CACHED_GROUPS))
		return find_groups(table, columns, count);
	words = word_cache_apply(table->cache, batch, columns, count);
	table->hashes = (uint64_t *) words.values;
	ids = word_alloc_rows(batch, count);
	for (uint32_t i = 0; i < count; i++)
		ids[i] = (uint32_t) words.values[i];
	return ids;
}

const uint64_t *
group_table_hashes(const GroupTable *table, const uint32_t *rows, uint32_t count)
{
	uint64_t   *hashes = (uint64_t *) word_alloc(table->batch, count);

	for (uint32_t i = 0; i < count; i++)
		hashes[i] = table->hashes[rows[i]] & HASH_MASK;
	return hashes;
}
