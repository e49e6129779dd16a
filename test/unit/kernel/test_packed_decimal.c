/*
 * Tests for packed decimals, against 128-bit arithmetic.
 */
#include <stdlib.h>

#include "unit.h"

#include "word_fixture.h"
#include "kernel/packed_decimal.h"

static const int64_t values[] = {
	0, 1, -1, 10, -2500, 189812531, -189812532, PACKED_MAX_VALUE / 10, PACKED_MAX_VALUE / 10 + 1,
	PACKED_MAX_VALUE - 1, PACKED_MAX_VALUE, -PACKED_MAX_VALUE, PACKED_MIN_VALUE
};
static const int scales[] = {0, 1, 2, 16, 17, 19, 20};

static bool
fits(__int128 value)
{
	return value >= PACKED_MIN_VALUE && value <= PACKED_MAX_VALUE;
}

static __int128
at_scale(Word word, int scale)
{
	__int128	value = packed_value(word);

	for (int i = packed_scale(word); i < scale; i++)
		value *= 10;
	return value;
}

static void
check_pair(Word a, Word b)
{
	int			scale = packed_scale(a) > packed_scale(b) ? packed_scale(a) : packed_scale(b);
	int			product_scale = packed_scale(a) + packed_scale(b);
	__int128	x = at_scale(a, scale);
	__int128	y = at_scale(b, scale);
	__int128	product = (__int128) packed_value(a) * packed_value(b);
	bool		aligns = fits(x) && fits(y) && abs(packed_scale(a) - packed_scale(b)) <= 16;
	Word		r;

	CHECK(packed_add(a, b, &r) ? fits(x + y) && r == packed_make((int64_t) (x + y), scale) :
		  !aligns || !fits(x + y));
	CHECK(packed_subtract(a, b, &r) ? fits(x - y) && r == packed_make((int64_t) (x - y), scale) :
		  !aligns || !fits(x - y));
	CHECK(packed_multiply(a, b, &r) ?
		  packed_value(r) == product && packed_scale(r) == product_scale :
		  !fits(product) || product_scale > PACKED_MAX_SCALE);
	CHECK((packed_normalize(a) == packed_normalize(b)) == (x == y));
	CHECK(packed_align(&a, &b) ? (a < b) == (x < y) && (a == b) == (x == y) : !aligns);
}

static void
agrees_with_wide_integers(LakeArena *arena)
{
	size_t		count = LENGTH(values) * LENGTH(scales);
	Word	   *words = word_alloc(arena, (uint32_t) count);

	for (size_t i = 0; i < count; i++)
	{
		words[i] = packed_make(values[i / LENGTH(scales)], scales[i % LENGTH(scales)]);
		CHECK_INT(packed_value(words[i]), values[i / LENGTH(scales)]);
		CHECK_INT(packed_scale(words[i]), scales[i % LENGTH(scales)]);
	}
	for (size_t i = 0; i < count * count; i++)
		check_pair(words[i / count], words[i % count]);
}

static void
rejects_pointers(LakeArena *arena)
{
	Word		pointer = word_from_pointer(lake_alloc(arena, 8));
	Word		one = packed_make(1, 0);
	Word		r;

	CHECK(!packed_add(pointer, one, &r) && !packed_subtract(one, pointer, &r));
	CHECK(!packed_multiply(one, pointer, &r) && !packed_align(&pointer, &one));
}

static const UnitTest tests[] = {
	UNIT(agrees_with_wide_integers),
	UNIT(rejects_pointers),
};

UNIT_MAIN(tests)
