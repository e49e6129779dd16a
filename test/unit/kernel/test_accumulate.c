/*
 * Tests for the kernels of count, sum, min, max, variance and regression.
 */
#include <float.h>
#include <math.h>

#include "unit.h"

#include "word_fixture.h"
#include "kernel/accumulate.h"
#include "kernel/packed_decimal.h"

#define GROUPS 5

/* Adds values to one new group, and checks how many are done and their result. */
static void
check_group(Accumulate kernel, const Word *values, uint32_t count, uint32_t done, Word expected)
{
	for (int is_one_group = 0; is_one_group < 2; is_one_group++)
	{
		AggregateState state = {0};
		uint8_t    *groups[] = {(uint8_t *) &state, (uint8_t *) &state, (uint8_t *) &state};

		CHECK_INT(kernel(&(AccumulateRows) {groups, 0, is_one_group, values, values, count}, 0),
				  done);
		CHECK_INT(state.count, done);
		CHECK_INT(state.value, expected);
	}
}

static void
keeps_groups_and_states_apart(LakeArena *arena)
{
	static const Accumulate kernels[] = {
		accumulate_count, accumulate_integer_sum, accumulate_integer_min, accumulate_integer_max
	};
	const int64_t *ids = random_numbers(arena, VECTOR_ROWS, GROUPS, false);
	AggregateState states[GROUPS][4] = {0};
	uint8_t    *groups[VECTOR_ROWS];
	Word		values[VECTOR_ROWS];

	for (int i = 0; i < VECTOR_ROWS; i++)
	{
		groups[i] = (uint8_t *) states[ids[i]];
		values[i] = pick(1000) + (ids[i] - 3) * 2000;
	}
	for (size_t k = 0; k < LENGTH(kernels); k++)
		CHECK_INT(kernels[k] (&(AccumulateRows) {groups, k * sizeof(AggregateState), false,
												 values, values, VECTOR_ROWS}, 0), VECTOR_ROWS);
	for (int group = 0; group < GROUPS; group++)
	{
		Word		expected[] = {0, 0, INT64_MAX, INT64_MIN};
		int64_t		count = 0;

		for (int i = 0; i < VECTOR_ROWS; i++)
		{
			if (ids[i] != group)
				continue;
			count++;
			expected[1] += values[i];
			expected[2] = values[i] < expected[2] ? values[i] : expected[2];
			expected[3] = values[i] > expected[3] ? values[i] : expected[3];
		}
		for (size_t k = 0; k < LENGTH(kernels); k++)
			CHECK(states[group][k].count == count && states[group][k].value == expected[k]);
	}
}

static void
sums_stop_before_an_overflow(LakeArena *arena)
{
	Word		large = word_from_double(DBL_MAX);
	Word		infinite = word_from_double(INFINITY);
	Word		longest = packed_make(PACKED_MAX_VALUE, 0);

	(void) arena;
	check_group(accumulate_float_sum,
				(Word[]) {word_from_double(FLT_MAX), word_from_double(FLT_MAX)}, 2, 1,
				word_from_double(FLT_MAX));
	check_group(accumulate_double_sum, (Word[]) {large, large}, 2, 1, large);
	check_group(accumulate_double_sum, (Word[]) {large, infinite, large}, 3, 3, infinite);
	check_group(accumulate_decimal_sum, (Word[]) {longest, packed_make(1, 0)}, 2, 1, longest);
	check_group(accumulate_decimal_sum, (Word[]) {longest, packed_make(0, 1)}, 2, 1, longest);
}

static void
keeps_signs_and_scales(LakeArena *arena)
{
	Word		zero = word_from_double(-0.0);
	Word		pointer = word_from_pointer(lake_alloc(arena, 8));
	Word		ties[] = {packed_make(10, 1), packed_make(100, 2), pointer};
	Word		mixed[] = {packed_make(0, 3), packed_make(-15, 1), packed_make(2, 0)};

	check_group(accumulate_double_sum, (Word[]) {zero, zero}, 2, 2, zero);
	check_group(accumulate_decimal_sum, mixed, 3, 3, packed_make(500, 3));
	check_group(accumulate_decimal_min, mixed, 3, 3, mixed[1]);
	check_group(accumulate_decimal_max, mixed, 3, 3, mixed[2]);
	check_group(accumulate_decimal_min, ties, 3, 2, ties[1]);
	check_group(accumulate_decimal_max, ties, 3, 2, ties[1]);
	check_group(accumulate_decimal_sum, &pointer, 1, 0, 0);
	check_group(accumulate_decimal_max, &pointer, 1, 0, 0);
}

static uint32_t
add_to(void *state, Accumulate kernel, const Word *values, uint32_t count)
{
	return kernel(&(AccumulateRows) {(uint8_t *[]) {state}, 0, true, values, values, count}, 0);
}

static void
moments_stop_where_they_would_be_inexact(LakeArena *arena)
{
	ExactMoments integers = {0};
	ExactMoments decimals = {0};
	DoubleMoments doubles = {0};
	WideSum		sum = {0};

	(void) arena;
	CHECK_INT(add_to(&sum, accumulate_wide_sum, (Word[]) {INT64_MIN, INT64_MIN, 1}, 3), 3);
	CHECK(sum.sum == (LakeInt128) INT64_MIN * 2 + 1);
	CHECK_INT(add_to(&integers, accumulate_integer_moments, (Word[]) {-3, INT64_MAX, INT64_MAX}, 3),
			  2);
	CHECK(integers.sum == INT64_MAX - 3 &&
		  integers.squares == (LakeInt128) INT64_MAX * INT64_MAX + 9);
	CHECK_INT(add_to(&decimals, accumulate_decimal_moments,
					 (Word[]) {packed_make(15, 1), packed_make(-5, 1), packed_make(1, 0)}, 3), 2);
	CHECK(decimals.scale == 1 && decimals.sum == 10 && decimals.squares == 250);
	CHECK_INT(add_to(&doubles, accumulate_regression,
					 (Word[]) {word_from_double(1), word_from_double(5)}, 2), 2);
	CHECK(doubles.sum_x == 6 && doubles.squares_y == 8 && doubles.products == 8);
	CHECK_INT(add_to(&doubles, accumulate_double_moments, (Word[]) {word_from_double(1e200)}, 1),
			  0);
}

static const UnitTest tests[] = {
	UNIT(keeps_groups_and_states_apart),
	UNIT(sums_stop_before_an_overflow),
	UNIT(keeps_signs_and_scales),
	UNIT(moments_stop_where_they_would_be_inexact),
};

UNIT_MAIN(tests)
