/*
 * Tests of the search for duplicate primary keys, with each of its three methods.
 */
#include "unit.h"

#include "base/roaring/bitmap_build.h"
#include "base/text.h"
#include "data/conflict/duplicate_keys.h"

/* More keys than a list takes */
#define MANY	101000

/* Coprime with MANY, so that its multiples are a permutation */
#define STRIDE	7919

static const LakeType long_type = {.kind = LAKE_LONG};
static const LakeType text_type = {.kind = LAKE_STRING};
static LakeField fields[] = {
	{.id = 1, .name = "id", .type = &long_type},
	{.id = 2, .name = "name", .type = &text_type}
};
static const LakeField *const columns[] = {&fields[0], &fields[1]};
static const LakeSchema schema = {.field_count = 2, .fields = fields};

typedef struct Fixture
{
	DuplicateSearch search;
	RowBuffer  *added;
	RowBuffer  *old;
	LakeBitmap *deleted;		/* from the old rows */
} Fixture;

static Fixture
begin(LakeArena *arena)
{
	Fixture		fixture = {.search = {.arena = arena, .memory = 16 << 20}};

	fixture.search.options.schema = &schema;
	fixture.search.options.columns = columns;
	fixture.search.options.column_count = 2;
	fixture.added = row_buffer_create(arena, &schema);
	fixture.old = row_buffer_create(arena, &schema);
	fixture.deleted = bitmap_create(arena);
	return fixture;
}

static void
add(RowBuffer *rows, int64_t id, const char *name)
{
	vector_append_i64(row_buffer_column(rows, 0), id);
	if (name == NULL)
		vector_append_null(row_buffer_column(rows, 1));
	else
		vector_append_bytes(row_buffer_column(rows, 1), text_as_bytes(name));
	row_buffer_end_row(rows);
}

/* Adds the even ids below 2 * MANY, which ascend if stride is 1. */
static void
add_many(RowBuffer *rows, int64_t stride, const char *name)
{
	for (int64_t i = 0; i < MANY; i++)
		add(rows, i * stride % MANY * 2, name);
}

/* Runs the search, and returns the duplicate as text.  The fixture can be searched again. */
static const char *
find(Fixture *fixture)
{
	DuplicateSearch *search = &fixture->search;
	LakeArena  *arena = search->arena;
	RowSources	old = {.arena = arena};
	RowSource	rows = {.rows = fixture->added, .to = row_buffer_count(fixture->added)};
	const LakeValue *key;

	search->count = 0;
	search->has_repeats = false;
	lake_array_init(&search->added, arena);
	lake_array_append(&search->added, rows);
	rows.rows = fixture->old;
	rows.to = row_buffer_count(fixture->old);
	rows.deleted = fixture->deleted;
	lake_array_append(&old, rows);
	duplicate_search_begin(search);
	key = duplicate_search_finish(search, &old);
	return key == NULL ? "none" :
		lake_printf(arena, "%lld %.*s", (long long) key[0].i, (int) key[1].bytes.len,
					(const char *) key[1].bytes.data);
}

static void
few_keys_are_listed(LakeArena *arena)
{
	Fixture		f = begin(arena);

	add(f.old, 1, "b");
	add(f.old, 1, "b");
	add(f.old, 2, "a");
	CHECK_STRING(find(&f), "none");

	/* The filter matches the old rows, since it lists each field separately. */
	add(f.added, 1, "a");
	add(f.added, 2, "b");
	CHECK_STRING(find(&f), "none");
	CHECK(f.search.list != NULL);
	add(f.added, 2, "a");
	CHECK_STRING(find(&f), "2 a");
	bitmap_add(f.deleted, 2);
	CHECK_STRING(find(&f), "none");
	add(f.added, 2, "b");
	CHECK_STRING(find(&f), "2 b");
	f.search.ignores_repeats = true;
	CHECK_STRING(find(&f), "none");
}

static void
null_keys_are_skipped(LakeArena *arena)
{
	Fixture		f = begin(arena);

	add(f.old, 1, NULL);
	add(f.added, 1, NULL);
	add(f.added, 1, NULL);
	add(f.added, 1, "");
	CHECK_STRING(find(&f), "none");
	CHECK(f.search.count == 1);
}

static void
the_range_includes_its_ends(LakeArena *arena)
{
	Fixture		f = begin(arena);

	add_many(f.added, 1, "m");
	add(f.added, 2 * MANY, "z");
	add(f.old, -1, "m");
	CHECK_STRING(find(&f), "none");
	CHECK(f.search.list == NULL && f.search.is_ascending);
	add(f.old, 0, "m");
	CHECK_STRING(find(&f), "0 m");
	row_buffer_truncate(f.old, 0);
	add(f.old, 2 * MANY, "z");
	CHECK_STRING(find(&f), "202000 z");
}

static void
a_later_field_decides_the_order(LakeArena *arena)
{
	Fixture		f = begin(arena);

	add_many(f.added, 1, "z");
	add(f.added, 2 * MANY, "a");
	add(f.added, 2 * MANY, "b");
	CHECK_STRING(find(&f), "none");
	CHECK(f.search.is_ascending);
	add(f.added, 2 * MANY, "b");
	CHECK_STRING(find(&f), "202000 b");
}

static void
check_unordered_keys(LakeArena *arena, size_t memory)
{
	Fixture		f = begin(arena);

	f.search.memory = memory;
	add_many(f.added, STRIDE, "a");
	for (int i = 0; i < 2000; i++)
		add(f.old, i / 2 * 2 + 1, "a");
	CHECK_STRING(find(&f), "none");
	CHECK(f.search.list == NULL && !f.search.is_ascending);

	/* This repetition comes after the list has been given up. */
	add(f.added, 10, "a");
	CHECK_STRING(find(&f), "10 a");
	f.search.ignores_repeats = true;
	CHECK_STRING(find(&f), "none");
	add(f.old, 5000, "a");
	CHECK_STRING(find(&f), "5000 a");
}

static void
unordered_keys_are_sorted(LakeArena *arena)
{
	check_unordered_keys(arena, 16 << 20);
}

/* Most positions are then marked twice, and the sorter spills. */
static void
little_memory_gives_the_same_results(LakeArena *arena)
{
	check_unordered_keys(arena, 64 << 10);
}

static const UnitTest tests[] = {
	UNIT(few_keys_are_listed),
	UNIT(null_keys_are_skipped),
	UNIT(the_range_includes_its_ends),
	UNIT(a_later_field_decides_the_order),
	UNIT(unordered_keys_are_sorted),
	UNIT(little_memory_gives_the_same_results),
};

UNIT_MAIN(tests)
