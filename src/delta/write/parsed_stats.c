/*
 * The types of the members stats_parsed and partitionValues_parsed of a checkpoint.
 *
 * They follow the table's schema, with its physical names.  Parquet has no empty
 * groups, so a struct without members is left out.
 */
#include "delta/write/add_action.h"
#include "delta/write/parsed_stats.h"

static const LakeType boolean = {.kind = LAKE_BOOLEAN};
static const LakeType int64 = {.kind = LAKE_LONG};

static LakeType *
new_struct(LakeArena *arena, int capacity)
{
	LakeType   *type = lake_alloc(arena, sizeof *type);

	type->kind = LAKE_STRUCT;
	type->fields = lake_alloc_array(arena, (size_t) capacity, sizeof *type->fields);
	return type;
}

/* Adds a member to a struct, unless its type is NULL or an empty struct. */
static void
add_member(LakeType *parent, const char *name, const LakeType *type)
{
	if (type != NULL && (type->kind != LAKE_STRUCT || type->field_count > 0))
		parent->fields[parent->field_count++] = (LakeField) {.id = -1, .name = name, .type = type};
}

/* Returns the type of a column's bounds or null counts, or NULL if it has none. */
static const LakeType *
statistic_type(LakeArena *arena, const LakeType *type, bool is_bound)
{
	if (type->kind == LAKE_STRUCT)
	{
		LakeType   *result = new_struct(arena, type->field_count);

		for (int i = 0; i < type->field_count; i++)
			add_member(result, type->fields[i].name,
					   statistic_type(arena, type->fields[i].type, is_bound));
		return result;
	}
	if (!is_bound)
		return &int64;
	if (value_form(type) == VALUE_NONE || type->kind == LAKE_BOOLEAN || type->kind == LAKE_BINARY)
		return NULL;
	return type;
}

const LakeType *
parsed_stats_type(LakeArena *arena, const DeltaDefinition *definition)
{
	const LakeSchema *schema = &definition->schema->physical;
	const bool *is_indexed = indexed_columns(arena, definition);
	LakeType   *columns = new_struct(arena, schema->field_count);
	LakeType   *stats = new_struct(arena, 5);
	const LakeType *bounds;

	for (int i = 0; i < schema->field_count; i++)
	{
		if (is_indexed[i])
			add_member(columns, schema->fields[i].name, schema->fields[i].type);
	}
	bounds = statistic_type(arena, columns, true);
	add_member(stats, "numRecords", &int64);
	add_member(stats, "minValues", bounds);
	add_member(stats, "maxValues", bounds);
	add_member(stats, "nullCount", statistic_type(arena, columns, false));
	add_member(stats, "tightBounds", &boolean);
	return stats;
}

const LakeType *
parsed_partition_type(LakeArena *arena, const DeltaDefinition *definition)
{
	const LakePartitionSpec *spec = &definition->spec;
	LakeType   *type = new_struct(arena, spec->field_count);

	for (int i = 0; i < spec->field_count; i++)
		add_member(type, definition->schema->physical.fields[definition->partition_columns[i]].name,
				   spec->fields[i].result_type);
	return spec->field_count == 0 ? NULL : type;
}
