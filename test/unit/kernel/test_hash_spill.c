/*
 * Tests for recursive partitioning.
 */
#include "unit.h"

#include "word_fixture.h"
#include "kernel/hash_spill.h"

#define KEYS 400
#define ROWS 5000

/* A row has a key, and its position in the input. */
static const WordType *const types[] = {&string_type, &word_type_plain};

static void
write_rows(HashSpill *spill, const WordColumn *columns, uint32_t count)
{
	uint64_t	hashes[VECTOR_ROWS];

	word_hash_rows(types, columns, 1, count, hashes);
	hash_spill_write(spill, columns, hashes, count);
}

static HashSpill *
spill_keys(LakeArena *arena, const int64_t *keys, SpillCounters *counters)
{
	HashSpill  *spill = hash_spill_create(arena, types, 2, counters);

	for (int64_t row = 0; row < ROWS; row++)
		write_rows(spill, (WordColumn[]) {make_column(arena, types[0], &keys[row], 1),
										  make_column(arena, types[1], &row, 1)}, 1);
	return spill;
}

static void
returns_each_key_in_one_pass_and_in_order(LakeArena *arena)
{
	const int64_t *keys = random_numbers(arena, ROWS, KEYS, false);
	SpillCounters counters = {0};
	HashSpill  *spill = spill_keys(arena, keys, &counters);
	int			pass_of[KEYS] = {0};
	Word		next_row[KEYS] = {0};
	int			total = 0;

	for (int pass = 1; hash_spill_next_pass(spill); pass++)
	{
		bool		splits = hash_spill_rows(spill) > 50 && !hash_spill_is_skewed(spill);
		const WordColumn *columns;
		uint32_t	count;

		hash_spill_read(spill, &columns);
		hash_spill_rewind(spill);
		while ((count = hash_spill_read(spill, &columns)) > 0)
		{
			if (splits)
				write_rows(spill, columns, count);
			for (uint32_t i = 0; i < count && !splits; i++, total++)
			{
				Word		row = columns[1].values[i];

				CHECK(has_value(arena, types[0], &columns[0], i, keys[row]));
				CHECK(row >= next_row[keys[row]] &&
					  (pass_of[keys[row]] == 0 || pass_of[keys[row]] == pass));
				next_row[keys[row]] = row + 1;
				pass_of[keys[row]] = pass;
			}
		}
	}
	CHECK_INT(total, ROWS);
	CHECK(counters.partitions > 100 && counters.bytes > ROWS * 2 * sizeof(uint16_t));
}

static void
an_empty_split_stays_in_step_with_a_skewed_one(LakeArena *arena)
{
	SpillCounters counters = {0};
	HashSpill  *full = spill_keys(arena, random_numbers(arena, ROWS, 1, false), &counters);
	HashSpill  *empty = hash_spill_create(arena, types, 2, &counters);
	const WordColumn *columns;

	CHECK(!hash_spill_next_pass(empty));
	hash_spill_split(empty);
	while (hash_spill_next_pass(full))
	{
		CHECK(hash_spill_next_pass(empty) && hash_spill_read(empty, &columns) == 0);
		CHECK_INT(hash_spill_rows(full), hash_spill_is_skewed(full) ? ROWS : 0);
	}
	CHECK(!hash_spill_next_pass(empty));
	CHECK_INT(counters.partitions, 1);
}

static const UnitTest tests[] = {
	UNIT(returns_each_key_in_one_pass_and_in_order),
	UNIT(an_empty_split_stays_in_step_with_a_skewed_one),
};

UNIT_MAIN(tests)
