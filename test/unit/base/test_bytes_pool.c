/*
 * Tests for the pool that packs byte strings into shared blocks.
 */
#include "base/bytes_pool.h"

#include "unit.h"

#define COPIES 3000

/*
 * Return the length of the i-th string.  A few exceed the pool's block size.
 */
static size_t
length_of(int i)
{
	return i % 500 == 7 ? 40000 : (size_t) (i * 7919 % 300);
}

static void
copies_keep_their_bytes_and_end_with_nul(LakeArena *arena)
{
	uint8_t    *text = lake_alloc(arena, 40000);
	LakeBytes  *copies = lake_alloc_array(arena, COPIES, sizeof *copies);
	BytesPool	pool;

	bytes_pool_init(&pool, arena);
	for (int i = 0; i < COPIES; i++)
	{
		LakeBytes	bytes = {text, length_of(i)};

		memset(text, i % 251, bytes.len);
		copies[i] = bytes_pool_copy(&pool, bytes);
	}
	for (int i = 0; i < COPIES; i++)
	{
		bool		is_same = copies[i].len == length_of(i) &&
			copies[i].data[copies[i].len] == '\0';

		for (size_t j = 0; is_same && j < copies[i].len; j++)
			is_same = copies[i].data[j] == i % 251;
		CHECK(is_same);
	}
}

static void
empty_input_yields_empty_string(LakeArena *arena)
{
	LakeBytes	none = {NULL, 0};
	BytesPool	pool;
	LakeBytes	copy;

	bytes_pool_init(&pool, arena);
	copy = bytes_pool_copy(&pool, none);
	CHECK_INT(copy.len, 0);
	CHECK_STRING((const char *) copy.data, "");
}

/* Ten thousand paths must use little more memory than their total length. */
static void
short_strings_share_allocations(LakeArena *arena)
{
	LakeArena  *pool_arena = lake_arena_create(arena, "pool");
	uint8_t		path[90] = {0};
	LakeBytes	bytes = {path, sizeof path};
	BytesPool	pool;

	bytes_pool_init(&pool, pool_arena);
	for (int i = 0; i < 10000; i++)
		bytes_pool_copy(&pool, bytes);
	CHECK(lake_arena_size(pool_arena) < 10000 * 91 + 40000);
}

static const UnitTest tests[] = {
	UNIT(copies_keep_their_bytes_and_end_with_nul),
	UNIT(empty_input_yields_empty_string),
	UNIT(short_strings_share_allocations),
};

UNIT_MAIN(tests)
