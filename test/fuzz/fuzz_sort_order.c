/*
 * Fuzzer for the parser of sort orders.  The sorter must accept every order
 * that the parser does.
 */
#include "runtime_std.h"

#include "compute/field_term.h"
#include "data/sort/row_sorter.h"

int			LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const LakeType type_date = {.kind = LAKE_DATE};
static const LakeType type_string = {.kind = LAKE_STRING};
static LakeField member = {.id = 4, .name = "x", .type = &type_string};
static const LakeType type_struct = {.kind = LAKE_STRUCT, .field_count = 1, .fields = &member};
static LakeField fields[] = {
	{.id = 1, .name = "a", .type = &type_date},
	{.id = 2, .name = "b", .type = &type_string},
	{.id = 3, .name = "s", .type = &type_struct}
};
static const LakeSchema schema = {.field_count = 3, .fields = fields};

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	LakeArena  *arena = lake_arena_create(NULL, "fuzz");
	const char *text = lake_strndup(arena, (const char *) data, size);
	LakeTry		try;

	if (lake_try_begin(&try))
	{
		const LakeSortOrder *order = lake_sort_order_parse(arena, &schema,
														   "sort_order", text);

		lake_try_end(&try);
		(void) row_sorter_create(arena, &schema, order, 0);
	}
	lake_arena_destroy(arena);
	return 0;
}
