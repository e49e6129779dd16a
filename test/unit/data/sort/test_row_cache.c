/*
 * Tests of searches in memory and in temporary files.  sql/scan/rescan_cache.sql
 * covers the other key types.
 */
#include <string.h>

#include "data/sort/row_cache.h"
#include "unit.h"

#define ROWS 30000
#define KEYS 1000
#define SMALL ((size_t) 64 << 10)
#define LARGE ((size_t) 64 << 20)

static const LakeType type_long = {.kind = LAKE_LONG};
static const LakeType type_string = {.kind = LAKE_STRING};
static LakeField fields[] = {
	{.id = 1, .name = "key", .type = &type_long},
	{.id = 2, .name = "number", .type = &type_long},
	{.id = 3, .name = "text", .type = &type_string}
};
static const LakeSchema schema = {.field_count = 3, .fields = fields};

/* Keys of 16, 32 and 64 bits, of both signs */
static int64_t
key_of(int64_t number)
{
	int64_t		key = number % KEYS - KEYS / 2;

	return key * key * key * key * key;
}

/* Lengths around the limit of a short record, and above the read buffer's size */
static size_t
length_of(int64_t number)
{
	return number % 9973 == 0 ?
		200000 : (size_t) (number % 7 == 0 ? 230 + number % 30 : number % 5);
}

static const Predicate *
keys_of(LakeArena *arena, const int64_t *numbers, int count)
{
	LakeValue	values[4] = {0};

	for (int i = 0; i < count; i++)
		values[i].i = key_of(numbers[i]);
	return predicate_normalize(arena,
							   predicate_leaf(arena, count == 1 ? PREDICATE_EQ : PREDICATE_IN,
											  &fields[0], values, count));
}

static RowCache *
fill(LakeArena *arena, const Predicate *example, size_t memory, int64_t count)
{
	RowCache   *cache = row_cache_create(arena, &schema, example, memory);
	RowBuffer  *rows = row_buffer_create(arena, &schema);
	uint32_t	selection[BATCH_MAX_ROWS];
	LakeBatch	batch = {.selection = selection};
	const LakeVector *const *columns;

	for (uint32_t i = 0; i < BATCH_MAX_ROWS; i++)
		selection[i] = i;
	for (int64_t i = 0; i < count; i++)
	{
		uint8_t    *text = vector_append_bytes_uninit(row_buffer_column(rows, 2), length_of(i));

		if (text != NULL)
			memset(text, (uint8_t) i, length_of(i));
		vector_append_i64(row_buffer_column(rows, 0), key_of(i));
		vector_append_i64(row_buffer_column(rows, 1), i);
		row_buffer_end_row(rows);
	}
	for (uint64_t i = 0; (batch.selected_count = row_buffer_batch(rows, i, &columns)) > 0;
		 i += BATCH_MAX_ROWS)
		row_cache_add(cache, columns, &batch);
	row_cache_finish(cache);
	return cache;
}

/*
 * Checks that a search returns the rows with the key of "wanted" once each, and
 * all rows in order.  Returns the number of all rows found.
 */
static uint64_t
search(RowCache *cache, const Predicate *predicate, int64_t wanted)
{
	uint64_t	found = 0;
	int64_t		previous = -1;
	RowBuffer  *rows;

	row_cache_search(cache, predicate);
	while ((rows = row_cache_next(cache)) != NULL)
	{
		for (uint64_t i = 0; i < row_buffer_count(rows); i++, found++)
		{
			const LakeVector *const *columns;
			uint32_t	row = i % BATCH_MAX_ROWS;
			const LakeBytes *text;

			(void) row_buffer_batch(rows, i - row, &columns);
			CHECK(*(const int64_t *) vector_value(columns[1], row) > previous);
			previous = *(const int64_t *) vector_value(columns[1], row);
			if (*(const int64_t *) vector_value(columns[0], row) != key_of(wanted))
				continue;
			CHECK_INT(*(const int64_t *) vector_value(columns[1], row), wanted);
			text = vector_value(columns[2], row);
			CHECK_INT(text->len, length_of(wanted));
			CHECK(text->len == 0 || text->data[text->len - 1] == (uint8_t) wanted);
			wanted += KEYS;
		}
	}
	CHECK_INT(wanted / KEYS, ROWS / KEYS);
	return found;
}

static void
check_keyed(LakeArena *arena, size_t memory)
{
	RowCache   *cache = fill(arena, keys_of(arena, (int64_t[]) {0}, 1), memory, ROWS);
	uint64_t	found = 0;

	CHECK((row_cache_counters(cache)->disk_bytes > 0) == (memory == SMALL));
	for (int64_t i = 0; i < KEYS; i++)
	{
		found += search(cache, keys_of(arena, &i, 1), i);
		(void) search(cache, keys_of(arena, (int64_t[]) {i, i + 1, i + 500, 3}, 4), i);
	}
	CHECK(found < 2 * ROWS);
	CHECK_INT(search(cache, NULL, 7), ROWS);
	row_cache_search(cache, predicate_constant(arena, false));
	CHECK(row_cache_next(cache) == NULL);
}

static void
keys_are_found_in_memory(LakeArena *arena)
{
	check_keyed(arena, LARGE);
}

static void
keys_are_found_in_a_file(LakeArena *arena)
{
	check_keyed(arena, SMALL);
}

static void
all_rows_are_returned_without_keys(LakeArena *arena)
{
	for (size_t memory = SMALL; memory <= LARGE; memory *= 4)
	{
		RowCache   *cache = fill(arena, NULL, memory, ROWS);

		CHECK(row_cache_counters(cache)->memory_bytes < memory + 500000);
		CHECK_INT(search(cache, NULL, 0), ROWS);
		CHECK_INT(search(cache, keys_of(arena, (int64_t[]) {5}, 1), 5), ROWS);
	}
}

static void
empty_cache_finds_nothing(LakeArena *arena)
{
	const Predicate *key = keys_of(arena, (int64_t[]) {0}, 1);
	RowCache   *cache = fill(arena, key, SMALL, 0);

	row_cache_search(cache, key);
	CHECK(row_cache_next(cache) == NULL);
	row_cache_search(cache, NULL);
	CHECK(row_cache_next(cache) == NULL);
}

static int	interrupt_checks;

static bool
count_check(void)
{
	interrupt_checks++;
	return false;
}

static void
long_keys_are_hashed_interruptibly(LakeArena *arena)
{
	LakeValue	key = {.bytes = {(const uint8_t *) "x", 1}};
	const Predicate *example =
		predicate_normalize(arena, predicate_leaf(arena, PREDICATE_EQ, &fields[2], &key, 1));
	RowCache   *cache = row_cache_create(arena, &schema, example, LARGE);
	RowBuffer  *rows = row_buffer_create(arena, &schema);
	uint32_t	selection[100] = {0};
	LakeBatch	batch = {.selection = selection, .selected_count = 100};
	const LakeVector *const *columns;

	vector_append_i64(row_buffer_column(rows, 0), 0);
	vector_append_i64(row_buffer_column(rows, 1), 0);
	memset(vector_append_bytes_uninit(row_buffer_column(rows, 2), 10000), 'x', 10000);
	row_buffer_end_row(rows);
	(void) row_buffer_batch(rows, 0, &columns);
	lake_cancel_hook = count_check;
	row_cache_add(cache, columns, &batch);
	lake_cancel_hook = NULL;
	CHECK(interrupt_checks >= 100);
}

static const UnitTest tests[] = {
	UNIT(long_keys_are_hashed_interruptibly),
	UNIT(keys_are_found_in_memory),
	UNIT(keys_are_found_in_a_file),
	UNIT(all_rows_are_returned_without_keys),
	UNIT(empty_cache_finds_nothing),
};

UNIT_MAIN(tests)
