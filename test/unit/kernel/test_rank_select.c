/*
 * Tests for selecting words by rank.
 */
#include "unit.h"

#include <stdlib.h>

#include "kernel/rank_select.h"

static int
compare_words(const void *a, const void *b)
{
	return (*(const Word *) a > *(const Word *) b) - (*(const Word *) a < *(const Word *) b);
}

static Word
make_word(int pattern, size_t i)
{
	uint64_t	bits = word_mix(1, i);

	switch (pattern)
	{
		case 0:
			return (Word) bits;
		case 1:
			return (Word) i;
		case 2:
			return -(Word) i;
		case 3:
			return (Word) (bits >> 61);
		case 4:
			return bits >> 63 ? INT64_MIN : INT64_MAX;
		default:
			return 7;
	}
}

static void
selected_words_are_those_of_a_sort(LakeArena *arena)
{
	for (uint32_t count = 1; count < 200000; count += count / 2 + 1)
	{
		Word	   *words = word_alloc(arena, count);
		Word	   *sorted = word_alloc(arena, count);
		uint64_t	ranks[] = {0, count / 3, count / 2, count / 2, count - 1};

		for (int pattern = 0; pattern < 6; pattern++)
		{
			for (size_t i = 0; i < count; i++)
				words[i] = sorted[i] = make_word(pattern, i);
			qsort(sorted, count, sizeof *sorted, compare_words);
			rank_select(words, count, ranks, 5);
			for (int i = 0; i < 5; i++)
				CHECK_INT(words[ranks[i]], sorted[ranks[i]]);
		}
	}
}

static const UnitTest tests[] = {
	UNIT(selected_words_are_those_of_a_sort),
};

UNIT_MAIN(tests)
