/*
 * Tests for the blocks and the value pool of partitioned rows.
 */
#include "unit.h"

#include "word_fixture.h"
#include "kernel/partition_writer.h"

#define ROWS	(20 * VECTOR_ROWS)
#define BITS	2

static const WordType *const types[] = {&word_type_plain, &word_type_plain, &string_type};

typedef struct Blocks
{
	LakeArena  *arena;
	int			count;
	uint8_t    *data[ROWS];
	size_t		sizes[ROWS];
	size_t		bytes;
} Blocks;

static void
keep_block(void *arg, int partition, LakeBytes block, uint32_t count)
{
	Blocks	   *blocks = arg;

	CHECK(partition < 1 << BITS && count > 0 && count <= VECTOR_ROWS);
	blocks->data[blocks->count] = memcpy(lake_alloc(blocks->arena,
													partition_block_space(block.len, 3)),
										 block.data, block.len);
	blocks->sizes[blocks->count++] = block.len;
	blocks->bytes += block.len;
}

/*
 * Writes rows with their position, that times a factor, and one of "values" strings, and reads
 * them back.  The first null_rows strings are NULL.  Returns the bytes written, and tells whether
 * all strings were in the pool.
 */
static size_t
round_trip(LakeArena *arena, int64_t factor, uint32_t values, int null_rows, bool *is_pooled)
{
	int64_t    *keys = random_numbers(arena, ROWS, values, true);
	Blocks	   *blocks = lake_alloc(arena, sizeof *blocks);
	PartitionWriter *writer = partition_writer_create(arena, types, 3, BITS, keep_block, blocks);
	ValuePool	pool;
	uint32_t	total = 0;

	blocks->arena = arena;
	for (int i = 0; i < null_rows; i++)
		keys[i] = NO_VALUE;
	for (int first = 0; first < ROWS; first += VECTOR_ROWS)
	{
		Word		rows[VECTOR_ROWS];
		Word		products[VECTOR_ROWS];
		uint8_t		partitions[VECTOR_ROWS];

		for (int i = 0; i < VECTOR_ROWS; i++)
		{
			rows[i] = first + i;
			products[i] = (rows[i] - 100) * factor;
			partitions[i] = (uint8_t) (i % 7 % (1 << BITS));
		}
		partition_writer_add(writer, (WordColumn[]) {{rows, NULL, GENERATION_PERMANENT},
							 {products, NULL, GENERATION_PERMANENT},
							 make_column(arena, types[2], keys + first, VECTOR_ROWS)},
							 partitions, VECTOR_ROWS);
	}
	pool = partition_writer_finish(writer, arena);
	*is_pooled = true;
	for (int block = 0; block < blocks->count; block++)
	{
		WordColumn	columns[3];
		uint32_t	count = partition_block_decode(blocks->data[block], blocks->sizes[block],
												   &pool, 3, columns);

		for (uint32_t i = 0; i < count; i++, total++)
		{
			CHECK_INT(columns[1].values[i], (columns[0].values[i] - 100) * factor);
			CHECK(has_value(arena, types[2], &columns[2], i, keys[columns[0].values[i]]));
		}
		*is_pooled &= columns[2].generation == pool.generation;
	}
	CHECK_INT(total, ROWS);
	return blocks->bytes;
}

static void
few_values_are_pooled_and_words_are_narrowed(LakeArena *arena)
{
	bool		is_pooled;

	CHECK(round_trip(arena, 0, 20, 0, &is_pooled) < ROWS * 6 && is_pooled);
}

static void
any_words_and_values_come_back(LakeArena *arena)
{
	bool		is_pooled;

	for (int shift = 0; shift < 48; shift += 7)
	{
		round_trip(arena, (INT64_C(1) << shift) * (shift % 2 == 0 ? 1 : -1), ROWS, 0, &is_pooled);
		CHECK(!is_pooled);
	}
}

static void
values_can_follow_nulls(LakeArena *arena)
{
	bool		is_pooled;

	for (int null_rows = VECTOR_ROWS; null_rows < ROWS; null_rows += 9 * VECTOR_ROWS + 1)
		round_trip(arena, 1, 2000, null_rows, &is_pooled);
	CHECK(round_trip(arena, 0, 2000, ROWS, &is_pooled) < ROWS * 3);
}

static const UnitTest tests[] = {
	UNIT(few_values_are_pooled_and_words_are_narrowed),
	UNIT(any_words_and_values_come_back),
	UNIT(values_can_follow_nulls),
};

UNIT_MAIN(tests)
