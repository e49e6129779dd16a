/*
 * Tests for the interruptible sort.
 */
#include "base/sort.h"
#include "unit.h"

typedef struct Item
{
	int			key;
	int			position;
} Item;

static int	checks_left;

static int
compare_keys(const void *a, const void *b)
{
	return ((const Item *) a)->key - ((const Item *) b)->key;
}

static Item *
make_items(LakeArena *arena, int count)
{
	Item	   *items = lake_alloc_array(arena, (size_t) count, sizeof *items);

	for (int i = 0; i < count; i++)
		items[i] = (Item) {i * 7919 % 101, i};
	return items;
}

static void
check_permutation(LakeArena *arena, const Item *items, int count)
{
	bool	   *seen = lake_alloc(arena, (size_t) count);

	for (int i = 0; i < count; i++)
	{
		CHECK(!seen[items[i].position]);
		CHECK_INT(items[i].key, items[i].position * 7919 % 101);
		seen[items[i].position] = true;
	}
}

static void
sort_is_stable(LakeArena *arena)
{
	for (int count = 0; count < 5000; count += 1 + count / 20)
	{
		Item	   *items = make_items(arena, count);

		lake_sort(items, (size_t) count, sizeof *items, compare_keys);
		check_permutation(arena, items, count);
		for (int i = 1; i < count; i++)
			CHECK(items[i - 1].key < items[i].key ||
				  (items[i - 1].key == items[i].key && items[i - 1].position < items[i].position));
	}
}

static bool
cancel_when_due(void)
{
	return --checks_left == 0;
}

static void
cancel_at(LakeArena *arena, int check)
{
	Item	   *items = make_items(arena, 1000);

	checks_left = check;
	CHECK_THROWS(LAKE_ERROR_INTERNAL, "canceled",
				 lake_sort(items, 1000, sizeof *items, compare_keys));
	check_permutation(arena, items, 1000);
}

static void
cancel_loses_no_item(LakeArena *arena)
{
	int			checks;

	lake_default_arena = arena;
	lake_cancel_hook = cancel_when_due;
	lake_sort(make_items(arena, 1000), 1000, sizeof(Item), compare_keys);
	checks = -checks_left;
	CHECK(checks > 50);
	/* The allocator may have made one of the checks. */
	for (int check = 1; check < checks; check++)
		cancel_at(arena, check);
	lake_cancel_hook = NULL;
	lake_default_arena = NULL;
}

static const UnitTest tests[] = {
	UNIT(sort_is_stable),
	UNIT(cancel_loses_no_item),
};

UNIT_MAIN(tests)
