/*
 * Tests that blocks return the rows that were written.
 */
#include "unit.h"

#include "word_fixture.h"
#include "kernel/word_block.h"

#define MAX_COLUMNS 500

typedef struct Reader
{
	LakeArena  *arena;
	int			column_count;
	const WordType *types[MAX_COLUMNS];
	int64_t    *numbers[MAX_COLUMNS];
	uint32_t	row_count;		/* seen so far */
} Reader;

/* A BlockSink that decodes a copy of the block, and compares its rows. */
static void
check_block(void *arg, LakeBytes block)
{
	Reader	   *reader = arg;
	uint8_t    *copy = memcpy(lake_alloc_raw(reader->arena, block.len), block.data, block.len);
	WordColumn	columns[MAX_COLUMNS];
	uint32_t	count = block_decode(copy, reader->column_count, columns);

	CHECK(count > 0 && count <= VECTOR_ROWS);
	for (int c = 0; c < reader->column_count; c++)
	{
		for (uint32_t i = 0; i < count; i++)
		{
			CHECK(has_value(reader->arena, reader->types[c], &columns[c], i,
							reader->numbers[c][reader->row_count + i]));
			if (reader->types[c] == &string_type && !word_is_null(&columns[c], i))
				CHECK(columns[c].generation == GENERATION_NONE && columns[c].values[i] % 8 == 0);
		}
	}
	reader->row_count += count;
}

static void
check_shape(LakeArena *arena, int column_count, uint32_t row_count)
{
	Reader		reader = {.arena = arena, .column_count = column_count};
	WordColumn	columns[MAX_COLUMNS];
	BlockWriter *writer;

	for (int c = 0; c < column_count; c++)
	{
		reader.types[c] = c % 100 == 1 ? &string_type : &word_type_plain;
		reader.numbers[c] = random_numbers(arena, row_count, 1000, c != 2);
		columns[c] = make_column(arena, reader.types[c], reader.numbers[c], row_count);
	}
	writer = block_writer_create(arena, reader.types, column_count, check_block, &reader);
	for (uint32_t row = 0; row < row_count; row++)
	{
		block_writer_add(writer, columns, 1);
		for (int c = 0; c < column_count; c++)
			columns[c] = word_column_from(columns[c], 1);
		if (pick(700) == 0)
			block_writer_flush(writer);
	}
	block_writer_flush(writer);
	block_writer_flush(writer);
	CHECK_INT(reader.row_count, row_count);
}

static void
round_trips_all_shapes(LakeArena *arena)
{
	static const uint32_t row_counts[] = {0, 1, 7, 8, 9, 511, 1024, 5000};

	for (size_t i = 0; i < LENGTH(row_counts) * 4; i++)
		check_shape(arena, (int) (i % 4), row_counts[i / 4]);
	check_shape(arena, MAX_COLUMNS, 21);
}

static const UnitTest tests[] = {
	UNIT(round_trips_all_shapes),
};

UNIT_MAIN(tests)
