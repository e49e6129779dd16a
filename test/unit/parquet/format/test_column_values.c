/*
 * Tests for inserting slots for NULLs among decoded values.
 */
#include <string.h>

#include "unit.h"

#include "parquet/format/column_values.h"

/* Bit i of pattern tells whether every slot i modulo 12 is NULL. */
static void
check_spread(LakeArena *arena, size_t width, uint32_t count, unsigned pattern)
{
	uint8_t    *nulls = lake_alloc(arena, count);
	uint8_t    *slots = lake_alloc(arena, count * width);
	uint8_t    *expected = lake_alloc(arena, count * width);
	uint32_t	dense = 0;

	memset(slots, 0xff, count * width);
	for (uint32_t i = 0; i < count; i++)
	{
		nulls[i] = pattern >> i % 12 & 1;
		for (size_t k = 0; k < width && !nulls[i]; k++)
			slots[dense * width + k] = expected[i * width + k] = (uint8_t) (i * 37 + k + 1);
		dense += !nulls[i];
	}
	values_spread(slots, width, nulls, count, dense);
	CHECK(memcmp(slots, expected, count * width) == 0);
}

static void
spreads_values_of_each_width(LakeArena *arena)
{
	static const size_t widths[] = {1, 4, 8, 16};

	for (size_t i = 0; i < sizeof widths / sizeof *widths; i++)
	{
		for (unsigned pattern = 0; pattern < 1 << 12; pattern++)
			check_spread(arena, widths[i], 1 + pattern % 43, pattern);
	}
}

static const UnitTest tests[] = {
	UNIT(spreads_values_of_each_width),
};

UNIT_MAIN(tests)
