/*
 * Tests for rows that are read by position, and for the buffer that collects them.
 */
#include "unit.h"

#include "word_fixture.h"
#include "kernel/sort/block_store.h"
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
		block_store_add(store, buffer.columns, word_all_rows(), BATCH);
		CHECK_INT(block_store_flush(store), end);
		block_store_trim(store, first);
		for (int i = 0; i < 50; i++)
		{
			uint32_t	position = first + pick(end - first);
			uint32_t	row = block_store_seek(store, &cursor, position);

			for (int column = 0; column < 2; column++)
				CHECK(has_value(arena, types[column], &cursor.columns[column], row, numbers[position]));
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

static const UnitTest tests[] = {
	UNIT(finds_rows_in_memory_and_in_the_file),
	UNIT(reuses_the_memory_of_trimmed_rows),
};

UNIT_MAIN(tests)
