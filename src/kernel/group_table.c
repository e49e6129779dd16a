/*
 * Assigns rows to groups within a memory limit.
 */
#include <string.h>

#include "kernel/group_table.h"

/* The values of one batch may exceed the limit by this much, and by one row. */
#define EXTRA_VALUE_BYTES ((size_t) 1 << 20)

/* With more groups, a combination of several columns is too rare to be cached. */
#define MAX_CACHED_GROUPS 20000

/* With fewer groups, looking up a row costs no more than finding that it repeats another. */
#define MIN_GROUPS_FOR_RUNS 256

/* After a batch in which few rows repeat the keys of the row before, so many are not examined. */
#define BATCHES_WITHOUT_RUNS 32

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

/* Looks up each row, through the cache if there is one. */
static const uint32_t *
look_up_rows(GroupTable *table, const WordColumn *columns, uint32_t count)
{
	WordColumn	words;
	uint32_t   *ids;

	if (table->cache == NULL ||
		(table->keys.key_count > 1 && table->keys.records.count > MAX_CACHED_GROUPS))
		return find_groups(table, columns, count);
	words = word_cache_apply(table->cache, table->batch, columns, count);
	table->hashes = (uint64_t *) words.values;
	ids = word_alloc_rows(table->batch, count);
	for (uint32_t i = 0; i < count; i++)
		ids[i] = (uint32_t) words.values[i];
	return ids;
}

/*
 * Divides count > 0 rows into runs that have the same words as keys, and returns their number.
 * Sets the first row of each run, and the run of each row.
 */
static uint32_t
find_runs(const WordColumn *keys, int key_count, uint32_t count, uint32_t *restrict firsts,
		  uint32_t *restrict runs)
{
	uint32_t	run_count = 0;

	memset(runs, 0, count * sizeof *runs);
	runs[0] = 1;
	for (const WordColumn *key = keys; key < keys + key_count; key++)
	{
		for (uint32_t i = 1; i < count; i++)
			runs[i] |= key->values[i] != key->values[i - 1];
		for (uint32_t i = 1; key->nulls != NULL && i < count; i++)
			runs[i] |= key->nulls[i] != key->nulls[i - 1];
	}
	for (uint32_t i = 0; i < count; i++)
	{
		firsts[run_count] = i;
		run_count += runs[i];
		runs[i] = run_count - 1;
	}
	return run_count;
}

/*
 * Looks up only the first row of each run, or returns NULL if that does not pay.  Tables are often
 * ordered by a key, and whether a row starts a new group then cannot be predicted.
 */
static const uint32_t *
look_up_runs(GroupTable *table, const WordColumn *columns, uint32_t count)
{
	uint32_t   *firsts = word_alloc_rows(table->batch, count);
	uint32_t   *runs = word_alloc_rows(table->batch, count);
	uint32_t	run_count = find_runs(columns, table->keys.key_count, count, firsts, runs);

	if (run_count > count - count / 3)
	{
		table->batches_to_skip = BATCHES_WITHOUT_RUNS;
		return NULL;
	}
	table->runs = runs;
	columns = word_select_all(table->batch, columns, table->keys.records.column_count, firsts,
							  run_count);
	return word_select_rows(table->batch, look_up_rows(table, columns, run_count), runs, count);
}

const uint32_t *
group_table_lookup(GroupTable *table, LakeArena *batch, const WordColumn *columns,
				   uint32_t count, size_t other_bytes)
{
	uint32_t	group_count = table->keys.records.count;
	const uint32_t *ids = NULL;

	table->batch = batch;
	table->runs = word_all_rows();
	if (!table->is_full)
	{
		size_t		size = size_after(&table->keys, count) + other_bytes;

		table->is_full = group_count > 0 &&
			(size > table->limit || group_count + count > RECORD_MAX_COUNT);
		table->keys.max_value_bytes = table->keys.records.value_bytes + EXTRA_VALUE_BYTES +
			(size < table->limit ? table->limit - size : 0);
	}
	if (table->batches_to_skip > 0)
		table->batches_to_skip--;
	else if (count > 0 && group_count >= MIN_GROUPS_FOR_RUNS)
		ids = look_up_runs(table, columns, count);
	return ids != NULL ? ids : look_up_rows(table, columns, count);
}

const uint64_t *
group_table_hashes(const GroupTable *table, const uint32_t *rows, uint32_t count)
{
	uint64_t   *hashes = (uint64_t *) word_alloc(table->batch, count);

	for (uint32_t i = 0; i < count; i++)
		hashes[i] = table->hashes[table->runs[rows[i]]] & HASH_MASK;
	return hashes;
}
