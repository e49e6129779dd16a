/*
 * Tests for the indexes of joins, against a nested loop.
 */
#include "unit.h"

#include "word_fixture.h"
#include "kernel/join_index.h"
#include "kernel/record_array.h"

#define RECORDS 700
#define ROWS	200
#define CHAINS	3

/* numbers has each column's records, followed by its probe rows. */
static bool
is_candidate(JoinIndexKind kind, int width, int64_t *const *numbers, uint32_t row, uint32_t id)
{
	int			satisfied = 0;

	for (int i = 0; i < width; i++)
	{
		int64_t		a = numbers[i][id];
		int64_t		b = numbers[i][RECORDS + row];

		satisfied += a != NO_VALUE && b != NO_VALUE &&
			(kind == JOIN_INDEX_ANY_HASH ? (a | 1) == (b | 1) : i == 0 ? a <= b : a >= b);
	}
	return kind == JOIN_INDEX_ANY_HASH ? satisfied > 0 : satisfied == width;
}

static WordColumn *
slice(LakeArena *arena, int width, int64_t *const *numbers, uint32_t first, uint32_t count)
{
	WordColumn *columns = lake_alloc_array(arena, (size_t) width, sizeof *columns);

	for (int i = 0; i < width; i++)
		columns[i] = make_column(arena, &word_type_plain, numbers[i] + first, count);
	return columns;
}

static void
check_index(LakeArena *arena, JoinIndexKind kind, int width, uint32_t limit)
{
	int64_t    *numbers[3];
	uint32_t	chains[RECORDS];
	uint32_t	candidates[ROWS];
	JoinIndex  *index;

	for (int i = 0; i < width; i++)
		numbers[i] = random_numbers(arena, RECORDS + ROWS, limit, true);
	/* The last record has a chain of its own. */
	for (uint32_t id = 0; id < RECORDS; id++)
		chains[id] = id < RECORDS - 1 ? id % CHAINS : id;
	for (uint32_t row = 0; row < ROWS; row++)
		candidates[row] = chains[RECORDS - 1 - row % 5];
	index = join_index_create(arena, kind, width, chains, RECORDS);
	for (uint32_t first = 0; first < RECORDS; first += 100)
		join_index_add(index, slice(arena, width, numbers, first, 100), 100);
	join_index_search(index, slice(arena, width, numbers, RECORDS, ROWS), word_all_rows(), ROWS,
					  candidates);
	for (uint32_t row = 0; row < ROWS; row++)
	{
		int			seen[RECORDS] = {0};
		uint32_t	ids[5];

		while (candidates[row] != RECORD_NONE)
		{
			for (uint32_t i = join_index_walk(index, row, &candidates[row], pick(5) + 1, ids);
				 i-- > 0;)
				seen[ids[i]]++;
		}
		for (uint32_t id = 0; id < RECORDS; id++)
			CHECK_INT(seen[id], chains[id] == chains[RECORDS - 1 - row % 5] &&
					  is_candidate(kind, width, numbers, row, id));
	}
}

static void
finds_each_candidate_once(LakeArena *arena)
{
	for (uint32_t limit = 1; limit < 5000; limit *= 6)
	{
		check_index(arena, JOIN_INDEX_ANY_HASH, 1, limit);
		check_index(arena, JOIN_INDEX_ANY_HASH, 3, limit);
		check_index(arena, JOIN_INDEX_RANGE, 1, limit);
		check_index(arena, JOIN_INDEX_RANGE, 2, limit);
	}
}

static const UnitTest tests[] = {
	UNIT(finds_each_candidate_once),
};

UNIT_MAIN(tests)
