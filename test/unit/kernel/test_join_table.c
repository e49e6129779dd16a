/*
 * Tests for the matches of a hash join, against a nested loop.
 */
#include "unit.h"

#include "word_fixture.h"
#include "kernel/join_table.h"

#define BUILD_ROWS 1500
#define PROBE_ROWS 200

typedef struct Join
{
	const int64_t *build;
	const int64_t *probe;
	JoinTable  *table;
	WordColumn	probe_keys;
} Join;

/* Stands for the join's other conditions. */
static bool
qualifies(uint32_t row, uint32_t id)
{
	return (row + id) % 3 != 0;
}

static bool
matches(const Join *join, uint32_t row, uint32_t id)
{
	return join->probe[row] != NO_VALUE && join->probe[row] == join->build[id] &&
		qualifies(row, id);
}

/* Counts the accepted pairs of each probe row and each build record. */
static void
run_probe(LakeArena *arena, const Join *join, JoinProbe *probe, int *by_row, int *by_id)
{
	uint32_t	rows[VECTOR_ROWS];
	uint32_t	ids[VECTOR_ROWS];
	uint32_t	limit = 1;
	uint32_t	count;

	join_probe_begin(join->table, probe, arena, &join->probe_keys, PROBE_ROWS);
	while ((count = join_probe_next(join->table, probe, limit, rows, ids)) > 0 ||
		   join_probe_continue(probe, pick(PROBE_ROWS) + 1))
	{
		uint32_t	kept = 0;

		CHECK(count <= limit);
		if (count > 0 && pick(8) == 0)
		{
			join_probe_undo(probe, rows, ids, count, pick(PROBE_ROWS) + 1);
			continue;
		}
		for (uint32_t i = 0; i < count; i++)
		{
			CHECK(rows[i] >= probe->first_row && rows[i] < probe->end_row);
			rows[kept] = rows[i];
			ids[kept] = ids[i];
			kept += qualifies(rows[i], ids[i]);
		}
		kept = join_probe_accept(join->table, probe, true, rows, ids, kept);
		for (uint32_t i = 0; i < kept; i++)
		{
			CHECK(matches(join, rows[i], ids[i]));
			by_row[rows[i]]++;
			by_id[ids[i]]++;
		}
		limit = pick(pick(2) == 0 ? 4 : VECTOR_ROWS) + 1;
	}
}

static void
check_join(LakeArena *arena, const Join *join, bool once_per_probe, bool once_per_build)
{
	JoinProbe	probe = {.once_per_probe = once_per_probe, .once_per_build = once_per_build};
	int			by_row[PROBE_ROWS] = {0};
	int			by_id[BUILD_ROWS] = {0};
	int			row_matches[PROBE_ROWS] = {0};
	uint32_t	next = 0;
	uint32_t	unmatched;

	join_table_index(join->table);
	run_probe(arena, join, &probe, by_row, by_id);
	for (uint32_t id = 0; id < BUILD_ROWS; id++)
	{
		int			count = 0;

		for (uint32_t row = 0; row < PROBE_ROWS; row++)
		{
			row_matches[row] += matches(join, row, id);
			count += matches(join, row, id);
		}
		CHECK(once_per_probe || by_id[id] == (once_per_build ? count > 0 : count));
		if (by_id[id] == 0)
			CHECK(join_table_unmatched(join->table, &next, 1, &unmatched) == 1 && unmatched == id);
	}
	CHECK_INT(join_table_unmatched(join->table, &next, 1, &unmatched), 0);
	for (uint32_t row = 0; row < PROBE_ROWS && !once_per_build; row++)
	{
		CHECK_INT(by_row[row], once_per_probe ? row_matches[row] > 0 : row_matches[row]);
		CHECK(probe.matched[row] == (row_matches[row] > 0));
	}
}

/* The keys are below limit, and are then multiplied by step and added to base. */
static void
check_keys(LakeArena *arena, const WordType *type, uint32_t limit, uint64_t base, uint64_t step,
		   bool has_nulls, bool is_dense)
{
	int64_t    *numbers = random_numbers(arena, BUILD_ROWS + PROBE_ROWS, limit, has_nulls);
	Join		join = {numbers, numbers + BUILD_ROWS, join_table_create(arena, &type, 1, 1), {0}};

	for (int i = 0; i < BUILD_ROWS + PROBE_ROWS; i++)
		numbers[i] = numbers[i] == NO_VALUE ?
			NO_VALUE : (int64_t) (base + (uint64_t) numbers[i] * step);
	numbers[BUILD_ROWS] = NO_VALUE;
	numbers[BUILD_ROWS + 1] = INT64_MIN;
	numbers[BUILD_ROWS + 2] = INT64_MAX;
	for (int first = 0; first < BUILD_ROWS; first += 500)
	{
		WordColumn	keys = make_column(arena, type, numbers + first, 500);

		join_table_add(join.table, arena, &keys, 500);
	}
	join.probe_keys = make_column(arena, type, join.probe, PROBE_ROWS);
	check_join(arena, &join, false, true);
	check_join(arena, &join, true, false);
	check_join(arena, &join, false, false);
	CHECK((join.table->heads != NULL) == is_dense);
}

static void
finds_the_pairs_of_a_nested_loop(LakeArena *arena)
{
	check_keys(arena, &word_type_plain, 1, 0, 1, false, true);
	check_keys(arena, &word_type_plain, 3000, 0, 1, false, true);
	check_keys(arena, &word_type_plain, 50, (uint64_t) INT64_MIN, 1, false, true);
	check_keys(arena, &word_type_plain, 50, INT64_MAX - 49, 1, false, true);
	check_keys(arena, &word_type_plain, 2, (uint64_t) INT64_MIN, UINT64_MAX, false, false);
	check_keys(arena, &word_type_plain, 3000, 0, 1000003, false, false);
	check_keys(arena, &word_type_plain, 20, 0, 1, true, false);
	check_keys(arena, &string_type, 400, 0, 1, true, false);
}

static void
an_empty_table_matches_nothing(LakeArena *arena)
{
	const WordType *type = &word_type_plain;
	JoinTable  *table = join_table_create(arena, &type, 1, 1);
	WordColumn	key = make_column(arena, type, (int64_t[]) {0}, 1);
	JoinProbe	probe = {0};
	uint32_t	row;
	uint32_t	id;

	join_table_index(table);
	join_probe_begin(table, &probe, arena, &key, 1);
	CHECK_INT(join_probe_next(table, &probe, 1, &row, &id), 0);
}

static void
rows_share_values_unless_there_are_many(LakeArena *arena)
{
	const WordType *types[] = {&word_type_plain, &string_type, &string_type};
	JoinTable  *table = join_table_create(arena, types, 3, 1);
	int64_t    *few = random_numbers(arena, 5000, 5, true);
	int64_t    *many = random_numbers(arena, 5000, 1000000, true);
	Word		copies[5] = {0};

	for (int first = 0; first < 5000; first += 500)
		join_table_add(table, arena,
					   (WordColumn[]) {make_column(arena, types[0], few + first, 500),
									   make_column(arena, types[1], few + first, 500),
									   make_column(arena, types[2], many + first, 500)}, 500);
	CHECK(table->keys.records.value_bytes > 0);
	for (uint32_t id = 0; id < 5000; id++)
	{
		const WordColumn *row = record_array_range(arena, &table->keys.records, 3, id, 1);

		CHECK(has_value(arena, types[1], &row[1], 0, few[id]) &&
			  has_value(arena, types[2], &row[2], 0, many[id]));
		CHECK(row[1].generation != GENERATION_PERMANENT);
		if (few[id] == NO_VALUE)
			continue;
		CHECK(copies[few[id]] == 0 || copies[few[id]] == row[1].values[0]);
		copies[few[id]] = row[1].values[0];
	}
}

static const UnitTest tests[] = {
	UNIT(finds_the_pairs_of_a_nested_loop),
	UNIT(rows_share_values_unless_there_are_many),
	UNIT(an_empty_table_matches_nothing),
};

UNIT_MAIN(tests)
