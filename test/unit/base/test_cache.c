/*
 * Tests for the LRU cache: lookup, eviction, replacement and error safety.
 *
 * An entry is pinned until the "holder" arena that was passed when adding or
 * finding it is reset or destroyed.
 */
#include "base/cache.h"
#include "unit.h"

#define KB ((size_t) 1024)

static LakeCache *
create(LakeArena *arena)
{
	return cache_create(lake_arena_create(arena, "cache"));
}

/* Add an entry of about size bytes that stores number, pinned by holder. */
static int *
add(LakeCache *cache, LakeArena *holder, const char *path, uint64_t version,
	int number, size_t size)
{
	LakeArena  *entry = lake_arena_create(holder, "entry");
	int		   *value = lake_alloc_raw(entry, size + sizeof *value);

	*value = number;
	cache_add(cache, holder, "number", path, version, entry, value);
	return value;
}

/* Return the cached number, or -1 on a miss, without keeping a pin. */
static int
lookup(LakeCache *cache, const char *path, uint64_t version)
{
	LakeArena  *holder = lake_arena_create(NULL, "holder");
	const int  *value = cache_find(cache, holder, "number", path, version);
	int			number = value == NULL ? -1 : *value;

	lake_arena_destroy(holder);
	return number;
}

static void
add_unpinned(LakeCache *cache, const char *path, int number, size_t size)
{
	LakeArena  *holder = lake_arena_create(NULL, "holder");

	add(cache, holder, path, 1, number, size);
	lake_arena_destroy(holder);
}

static void
entry_is_found_by_kind_path_and_version(LakeArena *arena)
{
	LakeCache  *cache = create(arena);
	LakeArena  *holder = lake_arena_create(arena, "holder");

	CHECK_INT(lookup(cache, "/a", 1), -1);
	add(cache, holder, "/a", 1, 10, 1);
	add(cache, holder, "/b", 1, 20, 1);
	CHECK_INT(lookup(cache, "/a", 1), 10);
	CHECK_INT(lookup(cache, "/b", 1), 20);
	CHECK_INT(lookup(cache, "/a", 2), -1);
	CHECK_INT(lookup(cache, "/", 1), -1);
	CHECK(cache_find(cache, holder, "text", "/a", 1) == NULL);
	lake_arena_destroy(holder);
	CHECK_INT(lookup(cache, "/a", 1), 10);
}

static void
kinds_are_compared_by_content(LakeArena *arena)
{
	LakeCache  *cache = create(arena);
	LakeArena  *holder = lake_arena_create(arena, "holder");
	char		kind[] = "number";

	add(cache, holder, "/a", 1, 10, 1);
	CHECK(cache_find(cache, holder, kind, "/a", 1) != NULL);
	lake_arena_destroy(holder);
}

/* Read count files, adding those that are absent.  Returns the number of hits. */
static int
scan(LakeCache *cache, const char *prefix, int count)
{
	int			hits = 0;

	for (int i = 0; i < count; i++)
	{
		char		path[32];

		snprintf(path, sizeof path, "%s%d", prefix, i);
		if (lookup(cache, path, 1) == i)
			hits++;
		else
			add_unpinned(cache, path, i, 128 * KB);
	}
	return hits;
}

static void
repeated_scan_keeps_what_fits(LakeArena *arena)
{
	LakeCache  *cache = create(arena);
	int			capacity;

	cache_set_limit(cache, 4096 * KB);
	CHECK_INT(scan(cache, "/large", 100), 0);
	capacity = (int) cache_statistics(cache).entries;
	CHECK(capacity > 20);
	for (int i = 0; i < 50; i++)
		CHECK(scan(cache, "/large", 100) >= capacity - 2);

	/*
	 * New files are admitted at once, and evicted ones when they are used
	 * again.
	 */
	CHECK_INT(scan(cache, "/new", 10), 0);
	CHECK_INT(scan(cache, "/new", 10), 10);
	CHECK_INT(scan(cache, "/other", 100), 0);
	CHECK_INT(scan(cache, "/new", 10), 0);
	(void) scan(cache, "/new", 10);
	CHECK_INT(scan(cache, "/new", 10), 10);
}

static void
least_recently_used_is_evicted_first(LakeArena *arena)
{
	LakeCache  *cache = create(arena);

	cache_set_limit(cache, 500 * KB);
	add_unpinned(cache, "/a", 1, 128 * KB);
	add_unpinned(cache, "/b", 2, 128 * KB);
	lookup(cache, "/a", 1);
	add_unpinned(cache, "/c", 3, 128 * KB);
	add_unpinned(cache, "/d", 4, 128 * KB);
	CHECK_INT(lookup(cache, "/b", 1), -1);
	CHECK_INT(lookup(cache, "/a", 1), 1);
	CHECK_INT(lookup(cache, "/c", 1), 3);
	CHECK_INT(lookup(cache, "/d", 1), 4);
	CHECK(cache_statistics(cache).bytes <= 500 * KB);
}

static void
lower_limit_applies_immediately(LakeArena *arena)
{
	LakeCache  *cache = create(arena);
	size_t		before;

	add_unpinned(cache, "/a", 1, 128 * KB);
	before = lake_allocated;
	add_unpinned(cache, "/b", 2, 128 * KB);
	cache_set_limit(cache, 250 * KB);
	CHECK_INT(lookup(cache, "/a", 1), -1);
	CHECK_INT(lookup(cache, "/b", 1), 2);
	/* The evicted entry's memory has been freed. */
	CHECK_INT(lake_allocated, before);
	cache_set_limit(cache, 0);
	CHECK_INT(cache_statistics(cache).entries, 0);
	CHECK_INT(cache_statistics(cache).bytes, 0);
}

static void
pinned_entries_may_exceed_the_limit(LakeArena *arena)
{
	LakeCache  *cache = create(arena);
	LakeArena  *first = lake_arena_create(arena, "first holder");
	LakeArena  *second = lake_arena_create(arena, "second holder");
	int		   *value;

	cache_set_limit(cache, 0);
	value = add(cache, first, "/a", 1, 10, 128 * KB);
	CHECK(cache_find(cache, second, "number", "/a", 1) == value);
	add_unpinned(cache, "/b", 20, 1);
	CHECK_INT(lookup(cache, "/b", 1), -1);
	lake_arena_destroy(first);
	CHECK_INT(*value, 10);
	CHECK_INT(lookup(cache, "/a", 1), 10);
	lake_arena_reset(second);
	CHECK_INT(lookup(cache, "/a", 1), -1);
	CHECK_INT(cache_statistics(cache).bytes, 0);
}

static void
entry_is_evicted_once_it_is_unpinned(LakeArena *arena)
{
	LakeCache  *cache = create(arena);
	LakeArena  *holders[4];
	const char *paths[] = {"/a", "/b", "/c", "/d"};

	cache_set_limit(cache, 200 * KB);
	for (int i = 0; i < 4; i++)
	{
		holders[i] = lake_arena_create(arena, "holder");
		add(cache, holders[i], paths[i], 1, i, 128 * KB);
	}

	/* Eviction has passed all four, and must return to each. */
	lake_arena_destroy(holders[1]);
	CHECK_INT(lookup(cache, "/b", 1), -1);
	CHECK_INT(lookup(cache, "/d", 1), 3);
	lake_arena_destroy(holders[3]);
	CHECK_INT(lookup(cache, "/d", 1), -1);
	lake_arena_destroy(holders[0]);
	CHECK_INT(lookup(cache, "/a", 1), -1);
	CHECK_INT(lookup(cache, "/c", 1), 2);
}

static void
holder_can_pin_an_entry_twice(LakeArena *arena)
{
	LakeCache  *cache = create(arena);
	LakeArena  *holder = lake_arena_create(arena, "holder");
	int		   *value = add(cache, holder, "/a", 1, 10, 1);

	CHECK(cache_find(cache, holder, "number", "/a", 1) == value);
	cache_set_limit(cache, 0);
	CHECK_INT(*value, 10);
	lake_arena_reset(holder);
	CHECK_INT(cache_statistics(cache).entries, 0);
}

static void
new_version_replaces_the_old(LakeArena *arena)
{
	LakeCache  *cache = create(arena);

	add_unpinned(cache, "/a", 10, 1);
	add(cache, lake_arena_create(arena, "holder"), "/a", 2, 20, 1);
	CHECK_INT(lookup(cache, "/a", 1), -1);
	CHECK_INT(lookup(cache, "/a", 2), 20);
	CHECK_INT(cache_statistics(cache).entries, 1);
}

static void
replaced_entry_lives_as_long_as_its_holder(LakeArena *arena)
{
	LakeCache  *cache = create(arena);
	LakeArena  *old = lake_arena_create(arena, "old holder");
	LakeArena  *fresh = lake_arena_create(arena, "new holder");
	int		   *value = add(cache, old, "/a", 1, 10, 128 * KB);

	add(cache, fresh, "/a", 2, 20, 1);
	CHECK_INT(lookup(cache, "/a", 1), -1);
	CHECK_INT(lookup(cache, "/a", 2), 20);
	CHECK_INT(*value, 10);
	CHECK_INT(cache_statistics(cache).entries, 2);
	CHECK(cache_statistics(cache).bytes >= 128 * KB);
	lake_arena_destroy(old);
	CHECK_INT(cache_statistics(cache).entries, 1);
	CHECK(cache_statistics(cache).bytes < 128 * KB);
	lake_arena_destroy(fresh);
	CHECK_INT(lookup(cache, "/a", 2), 20);
}

static void
same_version_may_be_added_again(LakeArena *arena)
{
	LakeCache  *cache = create(arena);
	LakeArena  *holder = lake_arena_create(arena, "holder");
	int		   *value = add(cache, holder, "/a", 1, 10, 1);

	add_unpinned(cache, "/a", 20, 1);
	CHECK_INT(lookup(cache, "/a", 1), 20);
	CHECK_INT(*value, 10);
	lake_arena_destroy(holder);
	CHECK_INT(cache_statistics(cache).entries, 1);
}

static void
entry_outlives_its_original_parent_arena(LakeArena *arena)
{
	LakeCache  *cache = create(arena);
	LakeArena  *parent = lake_arena_create(arena, "maker");
	LakeArena  *holder = lake_arena_create(arena, "holder");
	LakeArena  *entry = lake_arena_create(parent, "entry");
	int		   *value = lake_alloc(entry, sizeof *value);

	*value = 10;
	cache_add(cache, holder, "number", "/a", 1, entry, value);
	lake_arena_destroy(parent);
	CHECK_INT(*value, 10);
	CHECK_INT(lookup(cache, "/a", 1), 10);
	lake_arena_destroy(holder);
}

static void
grown_entry_is_measured_again(LakeArena *arena)
{
	LakeCache  *cache = create(arena);
	LakeArena  *holder = lake_arena_create(arena, "holder");
	LakeArena  *entry = lake_arena_create(holder, "entry");
	int		   *value = lake_alloc(entry, sizeof *value);
	size_t		before;

	add_unpinned(cache, "/old", 1, 128 * KB);
	cache_add(cache, holder, "number", "/a", 1, entry, value);
	before = cache_statistics(cache).bytes;
	cache_set_limit(cache, before + 100 * KB);
	lake_alloc(entry, 64 * KB);
	cache_measure(cache, value);
	CHECK_INT(cache_statistics(cache).bytes, before + 64 * KB);
	CHECK_INT(lookup(cache, "/old", 1), 1);
	lake_alloc(entry, 64 * KB);
	cache_measure(cache, value);
	CHECK(cache_statistics(cache).bytes < before);
	CHECK_INT(lookup(cache, "/old", 1), -1);
	CHECK_INT(cache_statistics(cache).entries, 1);
	/* A value that is not in the cache is ignored. */
	cache_measure(cache, &before);
	lake_arena_destroy(holder);
}

/* No entry may be lost when the hash table grows. */
static void
thousand_entries_are_found(LakeArena *arena)
{
	LakeCache  *cache = create(arena);
	LakeArena  *holder = lake_arena_create(arena, "holder");

	for (int i = 0; i < 1000; i++)
		add(cache, holder, lake_printf(arena, "/file%d", i), 1, i, 1);
	/* Replaced entries stay pinned, but must not be rehashed on growth. */
	for (int i = 0; i < 500; i++)
		add(cache, holder, lake_printf(arena, "/file%d", i), 2, 1000 + i, 1);
	for (int i = 0; i < 1000; i++)
		CHECK_INT(lookup(cache, lake_printf(arena, "/file%d", i),
						 i < 500 ? 2 : 1), i < 500 ? 1000 + i : i);
	CHECK_INT(cache_statistics(cache).entries, 1500);
	lake_arena_destroy(holder);
	CHECK_INT(cache_statistics(cache).entries, 1000);
	cache_set_limit(cache, 0);
	CHECK_INT(cache_statistics(cache).entries, 0);
}

/* Whichever allocation fails, no entry may be added or left pinned. */
static void
failed_add_leaves_cache_unchanged(LakeArena *arena)
{
	LakeCache  *cache = create(arena);
	LakeArena  *holder = lake_arena_create(arena, "holder");
	int			failed = 0;

	/* Add one entry per bucket, so that the next one grows the table. */
	for (int i = 0; i < 64; i++)
		add_unpinned(cache, lake_printf(arena, "/file%d", i), i, 1);
	for (size_t budget = 0;; budget += 8 * KB)
	{
		LakeArena  *parent = lake_arena_create(arena, "maker");
		LakeArena  *entry = lake_arena_create(parent, "entry");
		LakeArena  *inner_holder = lake_arena_create(parent, "own holder");
		int		   *value = lake_alloc(entry, 3 * KB);
		LakeTry		try;
		bool		added = false;

		lake_alloc_ceiling = lake_allocated + budget;
		if (lake_try_begin(&try))
		{
			cache_add(cache, inner_holder, "number", "/fresh", 1, entry, value);
			lake_try_end(&try);
			added = true;
		}
		lake_alloc_ceiling = 0;
		CHECK_INT(cache_statistics(cache).entries, added ? 65 : 64);
		lake_arena_destroy(parent);
		if (added)
			break;
		failed++;
		CHECK_INT(lookup(cache, "/fresh", 1), -1);
		CHECK_INT(lookup(cache, "/file63", 1), 63);
	}
	CHECK(failed > 1);
	CHECK(cache_find(cache, holder, "number", "/fresh", 1) != NULL);
	lake_arena_destroy(holder);
	cache_set_limit(cache, 0);
	CHECK_INT(cache_statistics(cache).entries, 0);
	CHECK_INT(cache_statistics(cache).bytes, 0);
}

static void
failed_lookup_leaves_no_pin(LakeArena *arena)
{
	LakeCache  *cache = create(arena);
	LakeArena  *holder = lake_arena_create(arena, "holder");

	add_unpinned(cache, "/a", 10, 1);
	lake_alloc_ceiling = 1;
	CHECK_THROWS(LAKE_ERROR_NO_MEMORY, "",
				 cache_find(cache, holder, "number", "/a", 1));
	lake_alloc_ceiling = 0;
	lake_arena_destroy(holder);
	cache_set_limit(cache, 0);
	CHECK_INT(cache_statistics(cache).entries, 0);
}

static void
oversized_entry_evicts_nothing(LakeArena *arena)
{
	LakeCache  *cache = create(arena);
	LakeArena  *holder = lake_arena_create(arena, "holder");

	cache_set_limit(cache, 100 * KB);
	add_unpinned(cache, "/small", 1, KB);
	add(cache, holder, "/huge", 1, 2, 200 * KB);
	CHECK_INT(lookup(cache, "/huge", 1), 2);
	lake_arena_destroy(holder);
	CHECK_INT(lookup(cache, "/huge", 1), -1);
	CHECK_INT(lookup(cache, "/small", 1), 1);
}

static void
part_is_pinned_while_its_owner_is(LakeArena *arena)
{
	LakeCache  *cache = create(arena);
	LakeArena  *holder = lake_arena_create(arena, "holder");
	int		   *owner = add(cache, holder, "/owner", 1, 1, KB);

	CHECK(cache_holder_for(cache, arena) == NULL);
	add(cache, cache_holder_for(cache, owner), "/part", 1, 2, KB);
	cache_set_limit(cache, 0);
	CHECK_INT(lookup(cache, "/owner", 1), 1);
	CHECK_INT(lookup(cache, "/part", 1), 2);
	lake_arena_destroy(holder);
	CHECK_INT(cache_statistics(cache).entries, 0);
}

/* The hundreds are the object, and the rest is its version. */
static bool
is_later(const void *value, const void *other)
{
	int			a = *(const int *) value;
	int			b = *(const int *) other;

	return a / 100 == b / 100 && a > b;
}

/* Adds a version, and a part of it if label is not 0.  They are pinned by holder, if any. */
static void
add_version(LakeCache *cache, LakeArena *holder, int number, uint64_t label)
{
	LakeArena  *own = lake_arena_create(holder, "holder");

	cache_label_version(cache, add(cache, own, lake_printf(own, "%d", number), 1, number, 1), label,
						is_later);
	if (label != 0)
		cache_label_part(cache, add(cache, own, lake_printf(own, "part %d", (int) label), 1, 0, 1),
						 label);
	if (holder == NULL)
		lake_arena_destroy(own);
}

static void
superseded_versions_go_unless_pinned(LakeArena *arena)
{
	LakeCache  *cache = create(arena);
	LakeArena  *holder = lake_arena_create(arena, "holder");

	add_version(cache, NULL, 201, 3);
	add_version(cache, holder, 101, 1);
	for (int i = 2; i <= 9; i++)
		add_version(cache, NULL, 100 + i, (uint64_t) i);
	CHECK_INT(lookup(cache, "106", 1), -1);
	CHECK_INT(lookup(cache, "part 6", 1), -1);
	CHECK_INT(lookup(cache, "part 3", 1), 0);	/* shared with 201 */
	CHECK_INT(cache_statistics(cache).entries, 10); /* 201, 101 and 107 to 109 */
	lake_arena_destroy(holder);
	add_version(cache, NULL, 110, 10);
	CHECK_INT(lookup(cache, "101", 1), -1);
	CHECK_INT(cache_statistics(cache).entries, 8);

	/* An old version evicts no newer one. */
	add_version(cache, NULL, 101, 1);
	CHECK_INT(cache_statistics(cache).entries, 10);
}

static void
last_version_with_parts_is_kept(LakeArena *arena)
{
	LakeCache  *cache = create(arena);

	for (int i = 1; i <= 9; i++)
		add_version(cache, NULL, 100 + i, i <= 2 ? (uint64_t) i : 0);
	CHECK_INT(lookup(cache, "101", 1), -1);
	CHECK_INT(lookup(cache, "102", 1), 102);
	CHECK_INT(lookup(cache, "part 2", 1), 0);
	CHECK_INT(cache_statistics(cache).entries, 5);
}

static const UnitTest tests[] = {
	UNIT(entry_is_found_by_kind_path_and_version),
	UNIT(kinds_are_compared_by_content),
	UNIT(repeated_scan_keeps_what_fits),
	UNIT(least_recently_used_is_evicted_first),
	UNIT(lower_limit_applies_immediately),
	UNIT(pinned_entries_may_exceed_the_limit),
	UNIT(entry_is_evicted_once_it_is_unpinned),
	UNIT(holder_can_pin_an_entry_twice),
	UNIT(new_version_replaces_the_old),
	UNIT(replaced_entry_lives_as_long_as_its_holder),
	UNIT(same_version_may_be_added_again),
	UNIT(entry_outlives_its_original_parent_arena),
	UNIT(grown_entry_is_measured_again),
	UNIT(thousand_entries_are_found),
	UNIT(failed_add_leaves_cache_unchanged),
	UNIT(failed_lookup_leaves_no_pin),
	UNIT(oversized_entry_evicts_nothing),
	UNIT(part_is_pinned_while_its_owner_is),
	UNIT(superseded_versions_go_unless_pinned),
	UNIT(last_version_with_parts_is_kept),
};

UNIT_MAIN(tests)
