/*
 * Tests for the spool.
 */
#include "unit.h"

#include "word_fixture.h"
#include "kernel/word_spool.h"

#define KEYS	400
#define BATCH	100
#define ROWS	5000

/* A row has a key, and its position in the input. */
static const WordType *const types[] = {&string_type, &word_type_plain};

static void
add_batch(LakeArena *arena, WordSpool *spool, const int64_t *keys, int64_t first)
{
	int64_t		positions[BATCH];

	for (int i = 0; i < BATCH; i++)
		positions[i] = first + i;
	word_spool_add(spool, (WordColumn[]) {make_column(arena, types[0], keys + first, BATCH),
										  make_column(arena, types[1], positions, BATCH)}, BATCH);
}

/* Checks the visible rows, which must begin at position, and returns where they end. */
static int64_t
read_rows(LakeArena *arena, SpoolCursor *cursor, const int64_t *keys, int64_t position)
{
	const WordColumn *columns;
	uint32_t	count;

	while ((count = word_spool_read(cursor, &columns)) > 0)
	{
		for (uint32_t i = 0; i < count; i++, position++)
		{
			CHECK_INT(columns[1].values[i], position);
			CHECK(has_value(arena, types[0], &columns[0], i, keys[position]));
		}
	}
	return position;
}

static void
each_cursor_sees_all_rows_in_order(LakeArena *arena)
{
	static const size_t limits[] = {0, 50000, 1 << 20};

	for (size_t i = 0; i < sizeof limits / sizeof *limits; i++)
	{
		const int64_t *keys = random_numbers(arena, ROWS, KEYS, true);
		WordSpool  *spool = word_spool_create(arena, types, 2, limits[i]);
		SpoolCursor *eager = word_spool_open(spool);
		int64_t		position = 0;
		size_t		memory;
		uint64_t	disk;

		for (int64_t first = 0; first < ROWS; first += BATCH)
		{
			add_batch(arena, spool, keys, first);
			if (first % (7 * BATCH) == 0)
				word_spool_flush(spool);
			position = read_rows(arena, eager, keys, position);
		}
		CHECK_INT(position, ROWS);
		CHECK_INT(read_rows(arena, word_spool_open(spool), keys, 0), ROWS);
		word_spool_rewind(eager);
		CHECK_INT(read_rows(arena, eager, keys, 0), ROWS);
		word_spool_usage(spool, &memory, &disk);
		CHECK(memory <= limits[i] && (memory > 0) == (i > 0) && (disk > 0) == (i < 2));
	}
}

static void
clearing_drops_unflushed_rows_too(LakeArena *arena)
{
	const int64_t *keys = random_numbers(arena, ROWS, KEYS, true);
	WordSpool  *spool = word_spool_create(arena, types, 2, 50000);
	SpoolCursor *cursor = word_spool_open(spool);

	for (int64_t first = 0; first < ROWS; first += BATCH)
		add_batch(arena, spool, keys, first);
	CHECK(read_rows(arena, cursor, keys, 0) < ROWS);
	word_spool_clear(spool);
	word_spool_rewind(cursor);
	add_batch(arena, spool, keys, 0);
	word_spool_flush(spool);
	CHECK_INT(read_rows(arena, cursor, keys, 0), BATCH);
}

static const UnitTest tests[] = {
	UNIT(each_cursor_sees_all_rows_in_order),
	UNIT(clearing_drops_unflushed_rows_too),
};

UNIT_MAIN(tests)
