/*
 * Tests for reading page indexes and Bloom filters.  One that is malformed or
 * inconsistent with the footer must be ignored.
 */
#include "base/bytes.h"
#include "base/hash.h"
#include "parquet/encoding/encoding.h"
#include "parquet/format/file_metadata.h"
#include "parquet/format/parquet.h"
#include "parquet/format/thrift.h"
#include "parquet/read/bloom.h"
#include "parquet/read/footer.h"
#include "parquet/read/page_index.h"
#include "parquet_build.h"
#include "unit.h"

#define PAGES	3
#define ROWS	30

/* The page index of an optional INT64 column with three pages of ten rows. */
typedef struct Case
{
	int64_t		offsets[PAGES]; /* relative to the first page */
	int64_t		sizes[PAGES];
	int64_t		first_rows[PAGES];
	int64_t		mins[PAGES];
	int64_t		maxs[PAGES];
	bool		nulls[PAGES];	/* is the page all NULL? */
	int64_t		null_counts[PAGES];
	int64_t		group_nulls;
	int64_t		group_min;
	int64_t		group_max;
	int64_t		order;			/* 0 unordered, 1 ascending, 2 descending */
	size_t		bounds_count;	/* length of the column index's lists */
	int64_t		cut;			/* bytes cut from the column index */
	int64_t		shift;			/* added to the offsets of both indexes */
	bool		mistyped_extents;
} Case;

static const Case valid = {
	.offsets = {0, 40, 80}, .sizes = {40, 40, 40}, .first_rows = {0, 10, 20},
	.mins = {1, 11, 21}, .maxs = {10, 20, 30}, .group_min = 1,
	.group_max = 30, .order = 1, .bounds_count = PAGES
};

static void
put_bounds(ThriftWriter *writer, int32_t id, const int64_t *bounds,
		   const Case *test)
{
	thrift_put_list(writer, id, THRIFT_BINARY, test->bounds_count);
	for (size_t i = 0; i < test->bounds_count; i++)
	{
		encode_varint(writer->out, test->nulls[i] ? 0 : sizeof *bounds);
		if (!test->nulls[i])
			buffer_append(writer->out, &bounds[i], sizeof *bounds);
	}
}

static ParquetExtent
put_offset_index(LakeBuffer *out, const Case *test, int64_t first_page)
{
	ThriftWriter writer = {.out = out};
	ParquetExtent extent = {.offset = (int64_t) out->len};

	thrift_put_list(&writer, 1, THRIFT_STRUCT, PAGES);
	for (int i = 0; i < PAGES; i++)
	{
		thrift_begin_element(&writer);
		thrift_put_int(&writer, 1, THRIFT_I64, first_page + test->offsets[i]);
		thrift_put_int(&writer, 2, THRIFT_I32, test->sizes[i]);
		thrift_put_int(&writer, 3, THRIFT_I64, test->first_rows[i]);
		thrift_end_struct(&writer);
	}
	buffer_append_byte(out, THRIFT_STOP);
	extent.size = (int64_t) out->len - extent.offset;
	return extent;
}

static ParquetExtent
put_column_index(LakeBuffer *out, const Case *test)
{
	ThriftWriter writer = {.out = out};
	ParquetExtent extent = {.offset = (int64_t) out->len};

	thrift_put_list(&writer, 1, THRIFT_TRUE, test->bounds_count);
	for (size_t i = 0; i < test->bounds_count; i++)
		buffer_append_byte(out, test->nulls[i] ? THRIFT_TRUE : THRIFT_FALSE);
	put_bounds(&writer, 2, test->mins, test);
	put_bounds(&writer, 3, test->maxs, test);
	thrift_put_int(&writer, 4, THRIFT_I32, test->order);
	thrift_put_list(&writer, 5, THRIFT_I64, test->bounds_count);
	for (size_t i = 0; i < test->bounds_count; i++)
		encode_zigzag(out, (uint64_t) test->null_counts[i]);
	buffer_append_byte(out, THRIFT_STOP);
	extent.size = (int64_t) out->len - extent.offset;
	return extent;
}

static ParquetFile *
finish(LakeArena *arena, LakeBuffer *out, BuildChunk *chunk, bool optional)
{
	static const int64_t rows = ROWS;
	BuildElement elements[2] = {
		GROUP("root", 0, 1), FIELD("c", PARQUET_INT64, optional)
	};
	BuildFile	file = {
		.elements = elements, .element_count = 2, .chunks = chunk,
		.leaf_count = 1, .group_rows = &rows, .group_count = 1, .rows = rows,
		.ordered = true
	};

	return parquet_file_open(arena, build_finish(out, &file));
}

/* Build a file and read its page index. Returns NULL if it is ignored. */
static ParquetPageIndex *
index_of(LakeArena *arena, Case test)
{
	BuildChunk	chunk = {.physical = PARQUET_INT64, .values = ROWS};
	ParquetFile *parquet;
	LakeBuffer	out;

	build_begin(&out, arena);
	chunk.offset = (int64_t) out.len;
	chunk.size = 120;
	/* The pages themselves are never read. */
	for (int i = 0; i < 120; i++)
		buffer_append_byte(&out, 0);
	chunk.min = encoding_bytes((const uint8_t *) &test.group_min, 8);
	chunk.max = encoding_bytes((const uint8_t *) &test.group_max, 8);
	chunk.null_count = test.group_nulls + 1;
	chunk.offset_index = put_offset_index(&out, &test, chunk.offset);
	chunk.column_index = put_column_index(&out, &test);
	chunk.offset_index.offset += test.shift;
	chunk.column_index.offset += test.shift;
	chunk.column_index.size -= test.cut;
	chunk.mistyped_extents = test.mistyped_extents;
	parquet = finish(arena, &out, &chunk, true);
	return parquet_page_index_read(parquet, arena, 0, parquet->fields[0]);
}

static void
a_valid_index_is_read(LakeArena *arena)
{
	ParquetPageIndex *index = index_of(arena, valid);
	ParquetStatistics statistics;

	CHECK(index != NULL);
	CHECK_INT(parquet_page_index_count(index), PAGES);
	for (int i = 0; i <= PAGES; i++)
		CHECK_INT(parquet_page_index_row(index, i), 10 * i);
	parquet_page_index_statistics(index, arena, 1, &statistics);
	CHECK_INT(statistics.value_count, 10);
	CHECK_INT(statistics.null_count, 0);
	CHECK(statistics.has_min && statistics.has_max);
	CHECK_INT(((const int64_t *) statistics.bounds.values)[0], 11);
	CHECK_INT(((const int64_t *) statistics.bounds.values)[1], 20);
}

static void
pages_of_nulls_have_no_bounds(LakeArena *arena)
{
	Case		test = valid;
	ParquetPageIndex *index;
	ParquetStatistics statistics;

	test.nulls[1] = true;
	test.null_counts[1] = 10;
	test.group_nulls = 10;
	index = index_of(arena, test);
	CHECK(index != NULL);
	parquet_page_index_statistics(index, arena, 1, &statistics);
	CHECK_INT(statistics.null_count, 10);
	CHECK(!statistics.has_min && !statistics.has_max);
}

static void
pages_must_be_ordered_and_within_the_chunk(LakeArena *arena)
{
	Case		test = valid;

	test.offsets[0] = -1;
	CHECK(index_of(arena, test) == NULL);
	test = valid;
	test.sizes[2] = 41;
	CHECK(index_of(arena, test) == NULL);
	test = valid;
	test.offsets[1] = 39;
	CHECK(index_of(arena, test) == NULL);
	test = valid;
	test.sizes[0] = 0;
	CHECK(index_of(arena, test) == NULL);
	test = valid;
	test.offsets[1] = INT64_MAX - 4;
	CHECK(index_of(arena, test) == NULL);
}

static void
first_rows_must_increase_within_the_row_group(LakeArena *arena)
{
	Case		test = valid;

	test.first_rows[0] = 1;
	CHECK(index_of(arena, test) == NULL);
	test = valid;
	test.first_rows[1] = 20;
	CHECK(index_of(arena, test) == NULL);
	test = valid;
	test.first_rows[2] = ROWS;
	CHECK(index_of(arena, test) == NULL);
	test = valid;
	test.first_rows[1] = -10;
	CHECK(index_of(arena, test) == NULL);
}

static void
every_page_must_have_bounds(LakeArena *arena)
{
	Case		test = valid;

	test.bounds_count = 2;
	CHECK(index_of(arena, test) == NULL);
}

/* A bound that is too narrow would lose rows. */
static void
bounds_must_agree_with_the_footer(LakeArena *arena)
{
	Case		test = valid;

	test.maxs[1] = 31;
	test.order = 0;
	CHECK(index_of(arena, test) == NULL);
	test = valid;
	test.mins[0] = 2;
	CHECK(index_of(arena, test) == NULL);
	test = valid;
	test.group_nulls = 1;
	CHECK(index_of(arena, test) == NULL);
}

static void
bounds_must_be_in_the_order_they_claim(LakeArena *arena)
{
	Case		test = valid;

	test.order = 2;
	CHECK(index_of(arena, test) == NULL);
	test.order = 7;
	CHECK(index_of(arena, test) == NULL);
	test.order = 0;
	CHECK(index_of(arena, test) != NULL);
}

static void
null_counts_must_agree_with_null_pages(LakeArena *arena)
{
	Case		test = valid;

	test.null_counts[1] = test.group_nulls = 10;
	CHECK(index_of(arena, test) == NULL);
	test = valid;
	test.nulls[1] = true;
	CHECK(index_of(arena, test) == NULL);
	test = valid;
	test.null_counts[1] = test.group_nulls = 11;
	CHECK(index_of(arena, test) == NULL);
	test = valid;
	test.null_counts[0] = -1;
	CHECK(index_of(arena, test) == NULL);
}

static void
a_truncated_or_misplaced_index_is_ignored(LakeArena *arena)
{
	Case		test = valid;

	for (test.cut = 1; test.cut < 80; test.cut++)
		CHECK(index_of(arena, test) == NULL);
	test = valid;
	for (test.shift = 1; test.shift < 60; test.shift++)
		CHECK(index_of(arena, test) == NULL);
	test.shift = INT64_MAX / 2;
	CHECK(index_of(arena, test) == NULL);
}

/* Dremio writes lists under the field IDs of index offsets and lengths. */
static void
index_locations_of_the_wrong_type_are_ignored(LakeArena *arena)
{
	Case		test = valid;

	test.mistyped_extents = true;
	CHECK(index_of(arena, test) == NULL);
}

/* ---- Bloom filters ---- */

#define BLOCK_WORDS	8
#define BLOCKS		5

/*
 * Build and read a filter whose header claims size bytes.  Only algorithm 1
 * is defined.  A nonzero extent_size overrides the length in the footer.
 */
static ParquetBloom *
bloom_of(LakeArena *arena, const uint32_t *words, int blocks, int32_t size,
		 int algorithm, int64_t extent_size)
{
	BuildChunk	chunk = {.physical = PARQUET_INT64, .values = ROWS};
	ThriftWriter writer;
	ParquetFile *parquet;
	LakeBuffer	out;

	build_begin(&out, arena);
	chunk.offset = (int64_t) out.len;
	chunk.size = 8;
	for (int i = 0; i < 8; i++)
		buffer_append_byte(&out, 0);
	chunk.bloom.offset = (int64_t) out.len;
	writer = (ThriftWriter) {.out = &out};
	thrift_put_int(&writer, 1, THRIFT_I32, size);
	for (int32_t id = 2; id <= 4; id++)
	{
		thrift_begin_struct(&writer, id);
		thrift_begin_struct(&writer, id == 2 ? algorithm : 1);
		thrift_end_struct(&writer);
		thrift_end_struct(&writer);
	}
	buffer_append_byte(&out, THRIFT_STOP);
	buffer_append(&out, words, (size_t) blocks * BLOCK_WORDS * sizeof *words);
	chunk.bloom.size = extent_size != 0 ? extent_size :
		(int64_t) out.len - chunk.bloom.offset;
	parquet = finish(arena, &out, &chunk, false);
	return parquet_bloom_read(parquet, arena, 0, parquet->fields[0]);
}

static bool
may_contain(ParquetBloom *bloom, int64_t value)
{
	return parquet_bloom_may_contain(bloom, encoding_bytes((const uint8_t *) &value,
														   sizeof value));
}

/* Insert a value, following the split block Bloom filter specification. */
static void
put_value(uint32_t *words, uint64_t blocks, int64_t value)
{
	static const uint32_t salts[BLOCK_WORDS] = {
		0x47b6137b, 0x44974d91, 0x8824ad5b, 0xa2b7289d,
		0x705495c7, 0x2df1424b, 0x9efc4947, 0x5c6bfb31
	};
	uint64_t	hash = hash_xxh64((const uint8_t *) &value, 8, 0);
	uint32_t   *block = words + BLOCK_WORDS * ((hash >> 32) * blocks >> 32);

	for (int i = 0; i < BLOCK_WORDS; i++)
		block[i] |= UINT32_C(1) << ((uint32_t) hash * salts[i] >> 27);
}

static void
a_filter_contains_an_inserted_value(LakeArena *arena)
{
	uint32_t	words[BLOCK_WORDS] = {0};
	ParquetBloom *bloom;
	int			others = 0;

	put_value(words, 1, 7);
	bloom = bloom_of(arena, words, 1, 32, 1, 0);
	CHECK(bloom != NULL);
	CHECK(may_contain(bloom, 7));
	for (int64_t i = 8; i < 1000; i++)
		others += may_contain(bloom, i);
	CHECK_INT(others, 0);
}

static void
the_hash_selects_the_correct_block(LakeArena *arena)
{
	for (int64_t value = 1; value <= 50; value++)
	{
		uint32_t	words[BLOCKS * BLOCK_WORDS] = {0};

		put_value(words, BLOCKS, value);
		CHECK(may_contain(bloom_of(arena, words, BLOCKS, 32 * BLOCKS, 1, 0), value));
	}
}

static void
a_filter_with_an_invalid_header_is_ignored(LakeArena *arena)
{
	static const uint32_t words[BLOCK_WORDS];

	CHECK(bloom_of(arena, words, 1, 32, 1, 0) != NULL);
	CHECK(bloom_of(arena, words, 1, 32, 2, 0) == NULL);
	CHECK(bloom_of(arena, words, 1, 31, 1, 0) == NULL);
	CHECK(bloom_of(arena, words, 1, 0, 1, 0) == NULL);
	CHECK(bloom_of(arena, words, 1, -32, 1, 0) == NULL);
	CHECK(bloom_of(arena, words, 1, 1 << 20, 1, 0) == NULL);
	CHECK(bloom_of(arena, words, 1, 32, 1, 33) == NULL);
}

/* UBSan reports an overflow if the offset is used before it is checked. */
static void
a_filter_at_a_negative_offset_is_ignored(LakeArena *arena)
{
	BuildChunk	chunk = {.physical = PARQUET_INT64, .values = ROWS, .size = 8};
	ParquetFile *parquet;
	LakeBuffer	out;

	build_begin(&out, arena);
	chunk.offset = (int64_t) out.len;
	buffer_append(&out, "12345678", 8);
	parquet = finish(arena, &out, &chunk, false);
	parquet->row_groups[0].chunks[0].bloom.offset = INT64_MIN;
	CHECK(parquet_bloom_read(parquet, arena, 0, parquet->fields[0]) == NULL);
}

static const UnitTest tests[] = {
	UNIT(a_filter_at_a_negative_offset_is_ignored),
	UNIT(a_valid_index_is_read),
	UNIT(pages_of_nulls_have_no_bounds),
	UNIT(pages_must_be_ordered_and_within_the_chunk),
	UNIT(first_rows_must_increase_within_the_row_group),
	UNIT(every_page_must_have_bounds),
	UNIT(bounds_must_agree_with_the_footer),
	UNIT(bounds_must_be_in_the_order_they_claim),
	UNIT(null_counts_must_agree_with_null_pages),
	UNIT(a_truncated_or_misplaced_index_is_ignored),
	UNIT(index_locations_of_the_wrong_type_are_ignored),
	UNIT(a_filter_contains_an_inserted_value),
	UNIT(the_hash_selects_the_correct_block),
	UNIT(a_filter_with_an_invalid_header_is_ignored)
};

UNIT_MAIN(tests)
