/*
 * Quickselect for several ranks at once.  The pivots are pseudorandom, so that no
 * ordinary pattern in the input makes it quadratic.
 */
#include "kernel/rank_select.h"

/* Moves the words up to "limit" to the front, without branching, and returns their end. */
static size_t
partition(Word *words, size_t first, size_t end, Word limit)
{
	for (size_t i = first; i < end; i++)
	{
		Word		word = words[i];

		words[i] = words[first];
		words[first] = word;
		first += word <= limit;
		if ((uint16_t) i == UINT16_MAX)
			lake_check_interrupts();
	}
	return first;
}

static void
select_between(Word *words, size_t first, size_t end, const uint64_t *ranks, size_t rank_count)
{
	while (rank_count > 0 && end - first > 1)
	{
		Word		pivot = words[first + (word_mix(first, end << 32) >> 24) % (end - first)];
		size_t		middle = pivot == INT64_MIN ? first : partition(words, first, end, pivot - 1);
		bool		is_least = middle == first;
		size_t		below = 0;

		/* The words that equal the least one are then in their final places. */
		if (is_least)
			middle = partition(words, first, end, pivot);
		while (below < rank_count && ranks[below] < middle)
			below++;
		if (!is_least)
			select_between(words, first, middle, ranks, below);
		first = middle;
		ranks += below;
		rank_count -= below;
	}
}

void
rank_select(Word *words, size_t count, const uint64_t *ranks, size_t rank_count)
{
	select_between(words, 0, count, ranks, rank_count);
}
