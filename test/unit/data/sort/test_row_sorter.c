/*
 * Tests for z-orders, groups and maps.  sql/write/sorted_writes.sql compares the
 * order of each type with PostgreSQL's.
 */
#include "base/bytes.h"
#include "compute/field_term.h"
#include "data/sort/row_sorter.h"
#include "types/row_buffer.h"
#include "unit.h"

#define MEMORY	((size_t) 512 << 10)
/* The range of column b is this much wider than that of column a. */
#define SCALE	INT64_C(1000000007)

static const LakeType type_long = {.kind = LAKE_LONG};
static LakeField entry_fields[] = {
	{.id = 4, .name = "key", .type = &type_long},
	{.id = 5, .name = "value", .type = &type_long}
};
static const LakeType type_map = {.kind = LAKE_MAP, .field_count = 2, .fields = entry_fields};
static LakeField fields[] = {
	{.id = 1, .name = "a", .type = &type_long},
	{.id = 2, .name = "b", .type = &type_long},
	{.id = 3, .name = "zorder", .type = &type_map}
};
static const LakeSchema schema = {.field_count = 3, .fields = fields};

static const LakeSortOrder *
parse(LakeArena *arena, const char *text)
{
	return lake_sort_order_parse(arena, &schema, "sort_order", text);
}

static int64_t
value_at(const LakeVector *vector, uint32_t row)
{
	return *(const int64_t *) vector_value(vector, row);
}

/* Adds the points of a square.  Each has a map from its a to its b. */
static RowSorter *
sort_square(LakeArena *arena, const char *order, uint32_t side, uint32_t groups)
{
	RowSorter  *sorter = row_sorter_create(arena, &schema, parse(arena, order), MEMORY);
	RowBuffer  *rows = row_buffer_create(arena, &schema);
	const LakeVector *const *columns;

	for (uint32_t a = 0; a < side; a++)
	{
		for (uint32_t b = 0; b < side; b++)
		{
			VectorBuilder *map = row_buffer_column(rows, 2);

			vector_append_i64(row_buffer_column(rows, 0), a);
			vector_append_i64(row_buffer_column(rows, 1), b * SCALE);
			vector_append_list(map, 1);
			vector_append_i64(vector_child(map, 0), a);
			vector_append_i64(vector_child(map, 1), b);
			row_buffer_end_row(rows);
		}
		(void) row_buffer_batch(rows, 0, &columns);
		row_sorter_add(sorter, a % groups * 255, columns, NULL, side);
		row_buffer_truncate(rows, 0);
	}
	return sorter;
}

static void
groups_are_returned_separately(LakeArena *arena)
{
	RowSorter  *sorter = sort_square(arena, "b DESC", 6, 3);
	const LakeVector *const *columns;
	uint32_t	group;

	for (uint32_t i = 0; i < 3; i++)
	{
		CHECK_INT(row_sorter_next(sorter, &group, &columns), 12);
		CHECK_INT(group, i * 255);
		for (uint32_t row = 0; row < 12; row++)
		{
			CHECK_INT(columns[2]->offsets[row + 1], row + 1);
			CHECK_INT(value_at(columns[2]->children[0], row), i + row % 2 * 3);
			CHECK_INT(value_at(columns[2]->children[1], row), 5 - row / 2);
		}
	}
	CHECK_INT(row_sorter_next(sorter, &group, &columns), 0);
}

static void
zorder_follows_the_curve(LakeArena *arena)
{
	RowSorter  *sorter = sort_square(arena, "zorder(a, b)", 4, 1);
	const LakeVector *const *columns;
	uint32_t	group;

	CHECK_INT(row_sorter_next(sorter, &group, &columns), 16);
	for (uint32_t row = 0; row < 16; row++)
	{
		CHECK_INT(value_at(columns[0], row), "0011001122332233"[row] - '0');
		CHECK_INT(value_at(columns[1], row) / SCALE, "0101232301012323"[row] - '0');
	}
	sorter = sort_square(arena, "zorder(a, b)", 0, 1);
	CHECK_INT(row_sorter_next(sorter, &group, &columns), 0);
}

/* A lexicographic order would put each value of b in all 64 files. */
static void
large_zorder_clusters_both_columns_within_memory(LakeArena *arena)
{
	static uint64_t files[2][192];
	size_t		ceiling = lake_alloc_ceiling;
	const LakeVector *const *columns;
	RowSorter  *sorter;
	uint32_t	group;
	uint32_t	count;
	uint32_t	seen = 0;

	lake_alloc_ceiling = lake_allocated + MEMORY;
	sorter = sort_square(arena, "ZORDER (a, b)", 192, 1);
	while ((count = row_sorter_next(sorter, &group, &columns)) > 0)
	{
		for (uint32_t row = 0; row < count; row++)
		{
			uint64_t	file = UINT64_C(1) << (seen++ / (192 * 3));

			files[0][value_at(columns[0], row)] |= file;
			files[1][value_at(columns[1], row) / SCALE] |= file;
		}
	}
	lake_alloc_ceiling = ceiling;
	CHECK_INT(seen, 192 * 192);
	for (int i = 0; i < 2 * 192; i++)
		CHECK(__builtin_popcountll(files[i % 2][i / 2]) <= 20);
}

static void
invalid_zorders_are_rejected(LakeArena *arena)
{
	CHECK_THROWS(LAKE_ERROR_INVALID, "syntax error", parse(arena, "zorder()"));
	CHECK_THROWS(LAKE_ERROR_INVALID, "syntax error", parse(arena, "zorder(a DESC)"));
	CHECK_THROWS(LAKE_ERROR_INVALID, "syntax error", parse(arena, "zorder(a), b"));
	CHECK_THROWS(LAKE_ERROR_INVALID, "of type map", parse(arena, "zorder(zorder)"));
	CHECK_THROWS(LAKE_ERROR_INVALID, "more than 16",
				 parse(arena, "zorder(a,a,a,a,a,a,a,a,a,a,a,a,a,a,a,a,a)"));
}

static void
number_of_fields_is_limited(LakeArena *arena)
{
	LakeBuffer	text;

	buffer_init(&text, arena);
	for (int i = 0; i <= LAKE_MAX_KEY_FIELDS; i++)
		buffer_printf(&text, "%s%s", i > 0 ? "," : "", schema.fields[0].name);
	CHECK_THROWS(LAKE_ERROR_LIMIT, "more than 1000 fields", parse(arena, buffer_cstring(&text)));
}

static const UnitTest tests[] = {
	UNIT(number_of_fields_is_limited),
	UNIT(groups_are_returned_separately),
	UNIT(zorder_follows_the_curve),
	UNIT(large_zorder_clusters_both_columns_within_memory),
	UNIT(invalid_zorders_are_rejected),
};

UNIT_MAIN(tests)
