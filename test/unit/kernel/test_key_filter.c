/*
 * Tests for bitmaps and Bloom filters of keys.
 */
#include "unit.h"

#include "word_fixture.h"
#include "kernel/key_filter.h"

/* Adds every other key of a sequence. At most max_wrong of the others may pass. */
static void
check_filter(LakeArena *arena, const WordType *type, int64_t first, int64_t step,
			 uint32_t max_wrong)
{
	int64_t		added[VECTOR_ROWS];
	int64_t		absent[VECTOR_ROWS];
	uint32_t	rows[VECTOR_ROWS];
	KeyFilter  *filter;
	WordColumn	keys;

	for (int i = 0; i < VECTOR_ROWS; i++)
	{
		added[i] = (int64_t) ((uint64_t) first + (uint64_t) step * 2 * (uint64_t) i);
		absent[i] = (int64_t) ((uint64_t) added[i] + (uint64_t) step);
	}
	absent[0] = (int64_t) ((uint64_t) first - 1);
	filter = key_filter_create(arena, type, VECTOR_ROWS, first, added[VECTOR_ROWS - 1], 1 << 20);
	keys = word_null_column();
	key_filter_add(filter, &keys, VECTOR_ROWS);
	keys = make_column(arena, type, added, VECTOR_ROWS);
	key_filter_add(filter, &keys, VECTOR_ROWS);
	CHECK_INT(key_filter_test(filter, &keys, word_all_rows(), VECTOR_ROWS, rows), VECTOR_ROWS);
	CHECK(memcmp(rows, word_all_rows(), sizeof rows) == 0);
	keys = make_column(arena, type, absent, VECTOR_ROWS);
	CHECK(key_filter_test(filter, &keys, rows, VECTOR_ROWS, rows) <= max_wrong);
}

static void
a_bitmap_is_exact(LakeArena *arena)
{
	check_filter(arena, &word_type_plain, -1000, 2, 0);
	check_filter(arena, &word_type_plain, INT64_MIN, 32, 0);
	check_filter(arena, &word_type_plain, INT64_MAX - 2046, 1, 0);
}

static void
a_bloom_filter_passes_few_absent_keys(LakeArena *arena)
{
	check_filter(arena, &word_type_plain, INT64_MIN, INT64_C(1) << 53, 30);
	check_filter(arena, &word_type_plain, 5, 1000003, 30);
	check_filter(arena, &string_type, 5, 1000003, 30);
}

static void
too_many_keys_get_no_filter(LakeArena *arena)
{
	CHECK(key_filter_create(arena, &word_type_plain, 10000, INT64_MIN, INT64_MAX, 1000) == NULL);
	CHECK(key_filter_create(arena, &word_type_plain, 10000, 0, 7000, 1000) != NULL);
}

static const UnitTest tests[] = {
	UNIT(a_bitmap_is_exact),
	UNIT(a_bloom_filter_passes_few_absent_keys),
	UNIT(too_many_keys_get_no_filter),
};

UNIT_MAIN(tests)
