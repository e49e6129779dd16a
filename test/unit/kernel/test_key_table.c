/*
 * Tests for the hash table, against an array that is indexed by key.
 */
#include "unit.h"

#include "word_fixture.h"
#include "kernel/key_table.h"

/* Each key has up to three digits with this many values, or NULL. */
#define DIGITS 40

static void
check_keys(LakeArena *arena, const WordType *first_type, int key_count, bool has_nulls)
{
	const WordType *types[] = {first_type, &word_type_plain, &word_type_plain};
	uint32_t   *model = lake_alloc_array(arena, (DIGITS + 1) * (DIGITS + 1) * (DIGITS + 1),
										 sizeof *model);
	uint32_t	known = 0;
	KeyTable	table;

	key_table_init(&table, arena, types, key_count, key_count, 0);
	for (int batch = 0; batch < 40; batch++)
	{
		uint32_t	count = batch < 4 ? 5 : VECTOR_ROWS;
		bool		inserts = batch % 3 != 0;
		WordColumn	columns[3];
		int64_t		codes[VECTOR_ROWS] = {0};
		uint32_t	ids[VECTOR_ROWS];

		for (int c = 0; c < key_count; c++)
		{
			/* A batch without NULLs must not take a stored NULL for zero. */
			const int64_t *numbers = random_numbers(arena, count, DIGITS,
													has_nulls && batch % 2 == 1);

			columns[c] = make_column(arena, types[c], numbers, count);
			for (uint32_t i = 0; i < count; i++)
				codes[i] = codes[i] * (DIGITS + 1) + (numbers[i] == NO_VALUE ? DIGITS : numbers[i]);
		}
		(inserts ? key_table_insert : key_table_find) (&table, columns, count, ids);
		for (uint32_t i = 0; i < count; i++)
		{
			if (inserts && model[codes[i]] == 0)
				model[codes[i]] = ++known;
			CHECK_INT(ids[i], model[codes[i]] == 0 ? RECORD_NONE : model[codes[i]] - 1);
		}
	}
	CHECK_INT(table.records.count, known);
}

static void
numbers_keys_in_row_order(LakeArena *arena)
{
	for (int key_count = 0; key_count <= 3; key_count++)
	{
		check_keys(arena, &word_type_plain, key_count, false);
		check_keys(arena, &word_type_plain, key_count, true);
		check_keys(arena, &string_type, key_count, true);
	}
}

static void
indexes_the_first_of_equal_records(LakeArena *arena)
{
	const WordType *type = &word_type_plain;
	WordColumn	keys = make_column(arena, type,
								   (int64_t[]) {INT64_MIN, 0, INT64_MIN, INT64_MAX}, 4);
	uint32_t	ids[4];
	KeyTable	table;

	key_table_init(&table, arena, &type, 1, 1, 0);
	for (uint32_t i = 0; i < 4; i++)
		record_array_add(&table.records, &keys, i);
	key_table_index(&table, &keys, 0, 4, ids);
	CHECK(memcmp(ids, (uint32_t[]) {0, 1, 0, 3}, sizeof ids) == 0);
	key_table_reserve(&table, 100000);
	key_table_find(&table, &keys, 4, ids);
	CHECK(memcmp(ids, (uint32_t[]) {0, 1, 0, 3}, sizeof ids) == 0);
}

/* Keys in runs take one shortcut, and mostly absent keys another. */
static void
finds_runs_and_rare_keys(LakeArena *arena)
{
	const WordType *type = &word_type_plain;
	int64_t		keys[VECTOR_ROWS];
	uint32_t	ids[VECTOR_ROWS];
	KeyTable	table;

	key_table_init(&table, arena, &type, 1, 1, 0);
	for (int64_t round = 1; round <= 40; round++)
	{
		int64_t		length = round % 20 + 1;
		WordColumn	column;

		/* The table has the first 10 * round multiples of 10. */
		for (int64_t i = 0; i < 10 * length; i++)
			keys[i] = (10 * (round - 1) + i / length) * 10;
		column = make_column(arena, type, keys, (uint32_t) (10 * length));
		key_table_insert(&table, &column, (uint32_t) (10 * length), ids);
		for (int64_t i = 0; i < 10 * length; i++)
			CHECK_INT(ids[i], keys[i] / 10);
		for (int64_t i = 0; i < VECTOR_ROWS; i++)
			keys[i] = 100 * (round - 1) + i / length;
		column = make_column(arena, type, keys, VECTOR_ROWS);
		key_table_find(&table, &column, VECTOR_ROWS, ids);
		for (int i = 0; i < VECTOR_ROWS; i++)
			CHECK_INT(ids[i],
					  keys[i] % 10 == 0 && keys[i] < 100 * round ? keys[i] / 10 : RECORD_NONE);
	}
	CHECK(table.bitmap != NULL);
}

/* A large table is searched in steps.  Many of these strings have the same hash. */
static void
tells_colliding_keys_apart_in_a_large_table(LakeArena *arena)
{
	const WordType *type = &string_type;
	const uint32_t limit = 60000;
	uint32_t   *model = lake_alloc_array(arena, limit + 1, sizeof *model);
	uint32_t	known = 0;
	KeyTable	table;

	key_table_init(&table, arena, &type, 1, 1, 0);
	key_table_reserve(&table, limit);
	for (int batch = 0; batch < 120; batch++)
	{
		LakeArena  *scope = lake_arena_create(arena, "batch");
		const int64_t *numbers = random_numbers(scope, VECTOR_ROWS, limit, batch > 60);
		WordColumn	column = make_column(scope, type, numbers, VECTOR_ROWS);
		bool		inserts = batch % 3 != 0;
		uint32_t	ids[VECTOR_ROWS];

		(inserts ? key_table_insert : key_table_find) (&table, &column, VECTOR_ROWS, ids);
		for (uint32_t i = 0; i < VECTOR_ROWS; i++)
		{
			uint32_t   *expected = &model[numbers[i] == NO_VALUE ? limit : numbers[i]];

			if (inserts && *expected == 0)
				*expected = ++known;
			CHECK_INT(ids[i], *expected == 0 ? RECORD_NONE : *expected - 1);
		}
		lake_arena_destroy(scope);
	}
}

static const UnitTest tests[] = {
	UNIT(numbers_keys_in_row_order),
	UNIT(indexes_the_first_of_equal_records),
	UNIT(finds_runs_and_rare_keys),
	UNIT(tells_colliding_keys_apart_in_a_large_table),
};

UNIT_MAIN(tests)
