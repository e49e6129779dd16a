/*
 * Tests for the arithmetic kernels, against wider arithmetic on edge values.
 */
#include <float.h>
#include <math.h>

#include "unit.h"

#include "word_fixture.h"
#include "kernel/arithmetic.h"
#include "kernel/packed_decimal.h"

#define REFERENCE(op, a, b) \
	((op) == KERNEL_ADD ? (a) + (b) : (op) == KERNEL_SUBTRACT ? (a) - (b) : \
	 (op) == KERNEL_MULTIPLY ? (a) * (b) : (op) == KERNEL_DIVIDE ? (a) / (b) : \
	 (op) == KERNEL_EQUAL ? (a) == (b) : (op) == KERNEL_NOT_EQUAL ? (a) != (b) : \
	 (op) == KERNEL_LESS ? (a) < (b) : (op) == KERNEL_LESS_EQUAL ? (a) <= (b) : \
	 (op) == KERNEL_GREATER ? (a) > (b) : (op) == KERNEL_GREATER_EQUAL ? (a) >= (b) : (a))

static const int64_t integers[] = {
	0, 1, -1, 2, -7, 46341, INT32_MAX, INT32_MIN, INT32_MAX + INT64_C(1), INT32_MIN - INT64_C(1),
	3037000500, INT64_MAX - 1, INT64_MAX, INT64_MIN + 1, INT64_MIN
};

static bool
apply(KernelDomain domain, KernelOp op, Word a, Word b, Word *result)
{
	return kernel_find(domain, op) (&a, &b, result, 1) == 1;
}

static void
check_integers(KernelDomain domain, KernelOp op, __int128 a, __int128 b)
{
	Word		result;
	bool		is_done = apply(domain, op, (Word) a, (Word) b, &result);
	__int128	expected;

	if ((op == KERNEL_DIVIDE || op == KERNEL_MODULO) && (b == 0 || b == -1))
	{
		CHECK(!is_done);
		return;
	}
	expected = op == KERNEL_MODULO ? a % b : REFERENCE(op, a, b);
	CHECK(is_done ==
		  (expected == (domain == KERNEL_INT32 ? (int32_t) expected : (int64_t) expected)));
	CHECK(!is_done || result == expected);
}

static void
integers_stop_at_overflow(LakeArena *arena)
{
	(void) arena;
	for (KernelOp op = 0; op <= KERNEL_FROM_INTEGER; op++)
	{
		for (size_t i = 0; i < LENGTH(integers) * LENGTH(integers); i++)
		{
			int64_t		a = integers[i / LENGTH(integers)];
			int64_t		b = integers[i % LENGTH(integers)];

			check_integers(KERNEL_INT64, op, a, b);
			if (op == KERNEL_FROM_INTEGER || (a == (int32_t) a && b == (int32_t) b))
				check_integers(KERNEL_INT32, op, a, b);
		}
	}
}

static void
check_doubles(KernelOp op, double a, double b)
{
	Word		result;
	bool		is_done = apply(KERNEL_DOUBLE, op, word_from_double(a),
								word_from_double(b), &result);
	double		expected = op == KERNEL_DIVIDE && b == 0 ? NAN : REFERENCE(op, a, b);
	bool		underflows = expected == 0 && a != 0 &&
		(op == KERNEL_DIVIDE || (op == KERNEL_MULTIPLY && b != 0));

	if (op >= KERNEL_EQUAL)
		CHECK(isnan(a) || isnan(b) ? !is_done : is_done && result == (Word) expected);
	else
		CHECK(!isfinite(expected) || underflows ? !is_done :
			  is_done && result == word_from_double(expected));
}

static void
doubles_stop_at_unusual_results(LakeArena *arena)
{
	static const double doubles[] = {
		0.0, -0.0, 1, -2.5, DBL_MAX, -DBL_MAX, DBL_MIN, 5e-324, INFINITY, -INFINITY, NAN
	};
	Word		result;

	(void) arena;
	for (KernelOp op = 0; op < KERNEL_FROM_INTEGER; op++)
	{
		for (size_t i = 0; op != KERNEL_MODULO && i < LENGTH(doubles) * LENGTH(doubles); i++)
			check_doubles(op, doubles[i / LENGTH(doubles)], doubles[i % LENGTH(doubles)]);
	}
	CHECK(apply(KERNEL_DOUBLE, KERNEL_FROM_INTEGER, INT64_MIN, 0, &result) &&
		  word_to_double(result) == -0x1p63);
}

static void
decimals_have_the_scale_of_sql(LakeArena *arena)
{
	Word		a = packed_make(-15, 1);
	Word		b = packed_make(250, 3);
	Word		r;

	(void) arena;
	CHECK(apply(KERNEL_DECIMAL, KERNEL_ADD, a, b, &r) && r == packed_make(-1250, 3));
	CHECK(apply(KERNEL_DECIMAL, KERNEL_SUBTRACT, a, b, &r) && r == packed_make(-1750, 3));
	CHECK(apply(KERNEL_DECIMAL, KERNEL_MULTIPLY, a, b, &r) && r == packed_make(-3750, 4));
	for (KernelOp op = KERNEL_EQUAL; op <= KERNEL_GREATER_EQUAL; op++)
	{
		for (int64_t other = -151; other <= -149; other++)
			CHECK(apply(KERNEL_DECIMAL, op, a, packed_make(other, 2), &r) &&
				  r == REFERENCE(op, -150, other));
	}
	CHECK(apply(KERNEL_DECIMAL, KERNEL_FROM_INTEGER, -7, 0, &r) && r == packed_make(-7, 0));
	CHECK(!apply(KERNEL_DECIMAL, KERNEL_FROM_INTEGER, PACKED_MAX_VALUE + 1, 0, &r));
}

static void
returns_the_first_row_that_is_not_done(LakeArena *arena)
{
	Word	   *result = word_alloc(arena, 4);

	CHECK_INT(kernel_find(KERNEL_INT64, KERNEL_DIVIDE) ((Word[]) {8, 9, 1, 1},
														(Word[]) {2, 3, 0, 1}, result, 4), 2);
	CHECK(result[0] == 4 && result[1] == 3);
}

static const UnitTest tests[] = {
	UNIT(integers_stop_at_overflow),
	UNIT(doubles_stop_at_unusual_results),
	UNIT(decimals_have_the_scale_of_sql),
	UNIT(returns_the_first_row_that_is_not_done),
};

UNIT_MAIN(tests)
