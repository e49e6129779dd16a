/*
 * Tests for the radix sort.
 */
#include <stdlib.h>

#include "unit.h"

#include "word_fixture.h"
#include "kernel/sort/radix_sort.h"

#define ROW_BITS 17

static int
compare_items(const void *a, const void *b)
{
	return (*(const uint64_t *) a > *(const uint64_t *) b) -
		(*(const uint64_t *) a < *(const uint64_t *) b);
}

/* The payload is the original position, so a stable sort orders whole items. */
static void
sorts_stably_whatever_the_distribution(LakeArena *arena)
{
	static const uint32_t counts[] = {0, 1, 20, 21, 300, 5000, 70000};

	for (size_t size = 0; size < LENGTH(counts); size++)
	{
		uint32_t	count = counts[size];
		uint64_t   *items = lake_alloc_array(arena, 3 * count + 1, sizeof *items);
		uint64_t   *expected = items + count;

		for (int shape = 0; shape < 5; shape++)
		{
			for (uint32_t i = 0; i < count; i++)
			{
				uint64_t	wide = (uint64_t) pick(1 << 24) << 23 | pick(1 << 23);
				uint64_t	keys[] = {wide, pick(3), wide >> pick(47), i / 3, count - i};

				expected[i] = items[i] = keys[shape] << ROW_BITS | i;
			}
			qsort(expected, count, sizeof *items, compare_items);
			radix_sort(items, expected + count, count, ROW_BITS);
			CHECK(memcmp(items, expected, count * sizeof *items) == 0);
		}
	}
}

static const UnitTest tests[] = {
	UNIT(sorts_stably_whatever_the_distribution),
};

UNIT_MAIN(tests)
