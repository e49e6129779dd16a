/*
 * Tests for rows that are read in order or by position, and for the buffer that collects them.
 */
#include "unit.h"

#include "word_fixture.h"
#include "kernel/block_store.h"
#include "kernel/sort/column_buffer.h"

#define ROWS	6000
#define BATCH	500

static const WordType *const types[] = {&string_type, &word_type_plain};

/* Returns the bytes written while the latest rows are added, read and trimmed in turn. */
static uint64_t
slide(LakeArena *arena, size_t memory, uint32_t kept)
{
	const int64_t *numbers = random_numbers(arena, ROWS, 400, true);
	uint64_t	written = 0;
	BlockStore *store = block_store_create(arena, types, 2, memory, &written);
	BlockCursor cursor = {0};
	ColumnBuffer buffer;

	column_buffer_init(&buffer, arena, types, 2);
	for (uint32_t end = BATCH; end <= ROWS; end += BATCH)
	{
		WordColumn	columns[] = {make_column(arena, types[0], numbers + end - BATCH, BATCH),
		make_column(arena, types[1], numbers + end - BATCH, BATCH)};
		uint32_t	first = end > kept ? end - kept : 0;

		column_buffer_clear(&buffer);
		column_buffer_add(&buffer, columns, 0, 7);
		column_buffer_add(&buffer, columns, 7, BATCH - 7);
		block_store_add(store, buffer.columns, BATCH);
		CHECK_INT(block_store_flush(store), end);
		block_store_trim(store, first);
		for (int i = 0; i < 50; i++)
		{
			uint32_t	position = first + pick(end - first);
			uint32_t	row = block_store_seek(store, &cursor, position);

			for (int column = 0; column < 2; column++)
				CHECK(has_value(arena, types[column], &cursor.columns[column], row,
								numbers[position]));
		}
	}
	return written;
}

static void
finds_rows_in_memory_and_in_the_file(LakeArena *arena)
{
	CHECK(slide(arena, 0, ROWS) > slide(arena, 80000, ROWS));
	CHECK(slide(arena, 30000, 700) > 0);
}

static void
reuses_the_memory_of_trimmed_rows(LakeArena *arena)
{
	CHECK_INT(slide(arena, 120000, 700), 0);
}

/* A row has a key, and its position in the input. */
static void
add_rows(LakeArena *arena, BlockStore *store, const int64_t *keys, int64_t first, uint32_t count)
{
	int64_t		positions[BATCH];

	for (uint32_t i = 0; i < count; i++)
		positions[i] = first + i;
	block_store_add(store, (WordColumn[]) {make_column(arena, types[0], keys + first, count),
										   make_column(arena, types[1], positions, count)}, count);
}

/* Checks the rows after the cursor's block, and returns where they end. */
static int64_t
read_rows(LakeArena *arena, BlockStore *store, BlockCursor *cursor, const int64_t *keys)
{
	int64_t		position = cursor->end;
	uint32_t	count;

	while ((count = block_store_next(store, cursor)) > 0)
	{
		for (uint32_t i = 0; i < count; i++, position++)
		{
			CHECK_INT(cursor->columns[1].values[i], position);
			CHECK(has_value(arena, types[0], &cursor->columns[0], i, keys[position]));
		}
	}
	return position;
}

/* The blocks of a few rows share extents in the file. */
static void
each_cursor_sees_all_rows_in_order(LakeArena *arena)
{
	static const size_t limits[] = {0, 50000, 1 << 20};

	for (size_t i = 0; i < sizeof limits / sizeof *limits; i++)
	{
		const int64_t *keys = random_numbers(arena, ROWS, 400, true);
		uint64_t	written = 0;
		BlockStore *store = block_store_create(arena, types, 2, limits[i], &written);
		BlockCursor eager = {0};
		BlockCursor late = {0};
		size_t		memory;

		for (int64_t first = 0; first < ROWS; first += 5)
		{
			add_rows(arena, store, keys, first, 5);
			block_store_flush(store);
			CHECK_INT(read_rows(arena, store, &eager, keys), first + 5);
		}
		CHECK_INT(read_rows(arena, store, &late, keys), ROWS);
		block_cursor_rewind(&eager);
		CHECK_INT(read_rows(arena, store, &eager, keys), ROWS);
		memory = block_store_peak_memory(store);
		CHECK(memory <= limits[i] && (memory > 0) == (i > 0) && (written > 0) == (i < 2));
	}
}

static void
clearing_drops_unflushed_rows_too(LakeArena *arena)
{
	const int64_t *keys = random_numbers(arena, ROWS, 400, true);
	uint64_t	written = 0;
	BlockStore *store = block_store_create(arena, types, 2, 50000, &written);
	BlockCursor cursor = {0};

	for (int64_t first = 0; first < ROWS; first += BATCH)
		add_rows(arena, store, keys, first, BATCH);
	CHECK(read_rows(arena, store, &cursor, keys) < ROWS);
	block_store_clear(store);
	block_cursor_rewind(&cursor);
	add_rows(arena, store, keys, 0, BATCH);
	block_store_flush(store);
	CHECK_INT(read_rows(arena, store, &cursor, keys), BATCH);
}

static const UnitTest tests[] = {
	UNIT(finds_rows_in_memory_and_in_the_file),
	UNIT(reuses_the_memory_of_trimmed_rows),
	UNIT(each_cursor_sees_all_rows_in_order),
	UNIT(clearing_drops_unflushed_rows_too),
};

UNIT_MAIN(tests)
