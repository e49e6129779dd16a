/*
 * Fuzzer for the conditions of Delta constraints.  One that parses is evaluated.
 */
#include "runtime_std.h"

#include "delta/write/delta_constraints.h"

int			LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const LakeType types[] = {
	{.kind = LAKE_LONG}, {.kind = LAKE_DECIMAL, .precision = 18, .scale = 4}, {.kind = LAKE_DOUBLE},
	{.kind = LAKE_TIMESTAMPTZ}
};
static LakeField fields[] = {
	{
		.name = "l", .type = types
	}, {.name = "n", .type = types + 1}, {.name = "d", .type = types + 2},
	{.name = "t", .type = types + 3}
};

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const int64_t values[] = {-999999999999999999};
	static const LakeVector integers = {.layout = VECTOR_I64, .count = 1, .values = values};
	static const LakeVector doubles = {.layout = VECTOR_F64, .count = 1, .values = values};
	static const LakeVector *const columns[] = {&integers, &integers, &doubles, &integers};
	static const DeltaSchema schema = {.logical = {.field_count = 4, .fields = fields}};
	LakeArena  *arena = lake_arena_create(NULL, "fuzz");
	DeltaDefinition definition = {.schema = &schema, .constraints = properties_create(arena)};
	const RowCheck *check;
	LakeTry		try;

	properties_set(definition.constraints, lake_strndup(arena, (const char *) data, size), "c");
	check = delta_row_check(arena, &definition, NULL);
	if (lake_try_begin(&try))
	{
		check->check(check, columns, 0);
		lake_try_end(&try);
	}
	lake_arena_destroy(arena);
	return 0;
}
