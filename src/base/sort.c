/*
 * A merge sort.  It orders pointers to the items, and then moves each item once.
 */
#include <string.h>

#include "base/sort.h"

/* Arrays up to this length are sorted without allocating. */
#define STACK_ITEMS 64

/* Comparisons or moves between two checks for interrupts; a power of two */
#define CHECK_INTERVAL 64

typedef int (*Comparator) (const void *, const void *);

/* Sorts count pointers.  spare has room for half of them. */
static void
sort_pointers(char **items, size_t count, char **spare, Comparator compare)
{
	size_t		half = count / 2;
	size_t		left = 0;
	size_t		right = half;

	if (count < 2)
		return;
	sort_pointers(items, half, spare, compare);
	sort_pointers(items + half, count - half, spare, compare);
	if (count >= CHECK_INTERVAL)
		lake_check_interrupts();
	if (count > 2 && compare(items[half - 1], items[half]) <= 0)
		return;
	memcpy(spare, items, half * sizeof *items);
	for (size_t out = 0; left < half; out++)
	{
		if (out % CHECK_INTERVAL == CHECK_INTERVAL - 1)
			lake_check_interrupts();
		items[out] = right < count && compare(spare[left], items[right]) > 0 ?
			items[right++] : spare[left++];
	}
}

/* Moves the item at sources[i] to position i, by following the cycles. */
static void
permute(char *items, size_t count, size_t size, char **sources, char *held)
{
	for (size_t first = 0; first < count; first++)
	{
		char	   *start = items + first * size;
		size_t		at = first;

		if (sources[first] == start)
			continue;
		memcpy(held, start, size);
		for (size_t moves = 1; sources[at] != start; moves++)
		{
			char	   *source = sources[at];

			sources[at] = memcpy(items + at * size, source, size);
			at = (size_t) (source - items) / size;
			if (moves % CHECK_INTERVAL == 0 || (first + moves) % CHECK_INTERVAL == 0)
			{
				/* Fill the gap, so that an error loses no item. */
				memcpy(source, held, size);
				lake_check_interrupts();
			}
		}
		sources[at] = memcpy(items + at * size, held, size);
	}
}

static bool
is_sorted(const char *items, size_t count, size_t size, Comparator compare)
{
	for (size_t i = 1; i < count; i++)
	{
		if (i % CHECK_INTERVAL == 0)
			lake_check_interrupts();
		if (compare(items + (i - 1) * size, items + i * size) > 0)
			return false;
	}
	return true;
}

void
lake_sort(void *items, size_t count, size_t size, Comparator compare)
{
	char	   *stack[2 * STACK_ITEMS];
	char	  **pointers = stack;
	size_t		bytes = (count + count / 2) * sizeof *pointers + size;
	LakeArena  *scratch = NULL;

	if (is_sorted(items, count, size, compare))
		return;
	if (bytes > sizeof stack)
	{
		scratch = lake_arena_create(NULL, "lake sort");
		pointers = lake_alloc(scratch, bytes);
	}
	for (size_t i = 0; i < count; i++)
		pointers[i] = (char *) items + i * size;
	sort_pointers(pointers, count, pointers + count, compare);
	permute(items, count, size, pointers, (char *) (pointers + count));
	if (scratch != NULL)
		lake_arena_destroy(scratch);
}
