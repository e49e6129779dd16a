/*
 * Tests for grouping within a memory limit.
 */
#include "unit.h"

#include "word_fixture.h"
#include "kernel/group_table.h"

#define KEYS 20000

static void
check_limit(LakeArena *arena, const WordType *type, size_t limit, size_t other_bytes, bool fills)
{
	GroupTable *table = group_table_create(arena, &type, 1, 1, 16, limit);
	uint32_t   *model = lake_alloc_array(arena, KEYS, sizeof *model);
	LakeArena  *batch = lake_arena_create(arena, "batch");
	uint32_t	known = 0;

	for (int round = 0; round < 20; round++)
	{
		const int64_t *numbers = random_numbers(batch, VECTOR_ROWS, KEYS, false);
		WordColumn	column = make_column(batch, type, numbers, VECTOR_ROWS);

		/* The second lookup can use the cache. */
		for (int repeat = 0; repeat < 2; repeat++)
		{
			const uint32_t *ids = group_table_lookup(table, batch, &column, VECTOR_ROWS,
													 other_bytes);

			for (uint32_t i = 0; i < VECTOR_ROWS; i++)
			{
				/* Large values can fill the table in the middle of a batch. */
				if (model[numbers[i]] == 0 &&
					(!table->is_full || known < table->keys.records.count))
					model[numbers[i]] = ++known;
				CHECK_INT(ids[i], model[numbers[i]] == 0 ? RECORD_NONE : model[numbers[i]] - 1);
			}
		}
		lake_arena_reset(batch);
	}
	CHECK(known > 0 && table->is_full == fills);
	CHECK(known <= VECTOR_ROWS ||
		  known * table->keys.records.width + key_table_slot_bytes(known) <= limit);
}

static void
admits_no_groups_when_full(LakeArena *arena)
{
	check_limit(arena, &word_type_plain, 1, 0, true);
	check_limit(arena, &word_type_plain, 300000, 0, true);
	check_limit(arena, &word_type_plain, 50000000, 0, false);
	check_limit(arena, &word_type_plain, 50000000, 50000000, true);
	check_limit(arena, &string_type, 2000000, 0, true);
	check_limit(arena, &string_type, 50000000, 0, false);
}

static void
stops_within_a_batch_of_large_values(LakeArena *arena)
{
	const WordType *type = &string_type;
	GroupTable *table = group_table_create(arena, &type, 1, 1, 16, 1000000);
	int64_t		numbers[100];
	WordColumn	column;
	const uint32_t *ids;

	/* Each of these strings has 200 kB. */
	for (uint32_t i = 0; i < LENGTH(numbers); i++)
		numbers[i] = 498 + 499 * (i % 99);
	column = make_column(arena, type, numbers, LENGTH(numbers));
	ids = group_table_lookup(table, arena, &column, LENGTH(numbers), 0);
	CHECK(table->is_full && record_array_size(&table->keys.records) < 2500000);
	CHECK(ids[0] == 0 && ids[98] == RECORD_NONE && ids[99] == 0);
}

static const UnitTest tests[] = {
	UNIT(stops_within_a_batch_of_large_values),
	UNIT(admits_no_groups_when_full),
};

UNIT_MAIN(tests)
