/*
 * Conversion of partition specs to and from JSON (Iceberg spec, Appendix C).
 *
 * Parsing also binds each field to its source column.  A missing column is
 * not an error, since old specs can refer to dropped columns.  Neither is an
 * unknown transform: it still distinguishes partitions, although it cannot be
 * used for pruning.
 */
#include <stdlib.h>

#include "base/json_writer.h"
#include "base/sort.h"
#include "iceberg/metadata/partition_spec.h"
#include "types/type.h"

/* Fields without an ID (v1 only) are numbered from here, by position. */
#define FIRST_FIELD_ID 1000

/* What the table's schemas say about one source column */
typedef struct SourceHistory
{
	int32_t		id;				/* must be first */
	uint32_t	kinds;			/* bit mask of its LakeTypeKinds */
	const LakeType *last_type;	/* NULL if it has never been a primitive */
} SourceHistory;

/* Records the types of those fields that are among the sorted sources. */
static void
note_types(SourceHistory *sources, size_t count, const LakeField *fields, int field_count)
{
	lake_check_interrupts();
	for (const LakeField *field = fields; field_count-- > 0; field++)
	{
		SourceHistory *source;

		if (lake_type_is_nested(field->type))
			note_types(sources, count, field->type->fields, field->type->field_count);
		else if ((source = bsearch(&field->id, sources, count, sizeof *sources,
								   compare_int32)) != NULL)
		{
			source->kinds |= 1U << field->type->kind;
			source->last_type = field->type;
		}
	}
}

static void
bind_field(LakeArena *arena, const LakeTable *table, const SourceHistory *source,
		   PartitionField *field)
{
	const LakeField *column = lake_schema_find_id(table->schema, field->source_id);
	const LakeType *type = source->last_type;

	if (column != NULL && !lake_type_is_nested(column->type))
	{
		field->source_type = type = column->type;
		field->source_was_promoted =
			(source->kinds & ~(1U << type->kind | 1U << LAKE_UNKNOWN)) != 0;
	}
	if (type != NULL && field->transform.kind != TRANSFORM_UNKNOWN)
		field->result_type = transform_result_type(arena, &field->transform, type);
}

/*
 * Binds the fields of specs to their source columns.  Each schema is visited
 * once, oldest first, since both the schemas and the fields can be many.
 */
static void
bind_specs(LakeArena *arena, const LakeTable *table, LakePartitionSpec *specs, size_t spec_count)
{
	SourceHistory *sources;
	size_t		total = 0;
	size_t		count = 0;

	for (size_t i = 0; i < spec_count; i++)
		total += (size_t) specs[i].field_count;
	if (total == 0)
		return;
	sources = lake_alloc_array(arena, total, sizeof *sources);
	for (size_t i = 0; i < spec_count; i++)
	{
		for (int j = 0; j < specs[i].field_count; j++)
			sources[count++].id = specs[i].fields[j].source_id;
	}
	/* Among duplicates, bsearch() finds the same one each time. */
	lake_sort(sources, count, sizeof *sources, compare_int32);
	for (int i = 0; i < table->schema_count; i++)
		note_types(sources, count, table->schemas[i]->fields, table->schemas[i]->field_count);
	for (size_t i = 0; i < spec_count; i++)
	{
		for (PartitionField *field = specs[i].fields;
			 field < specs[i].fields + specs[i].field_count; field++)
			bind_field(arena, table,
					   bsearch(&field->source_id, sources, count, sizeof *sources, compare_int32),
					   field);
	}
	lake_free(arena, sources);
}

static void
parse_source(LakeJson *json, PartitionField *field)
{
	LakeJson   *ids;
	size_t		count;

	if (json_find_int32(json, "source-id", &field->source_id))
		return;
	/* Format version 3 allows transforms with several source columns. */
	ids = json_get(json, "source-ids");
	count = json_array_length(ids, "source-ids");
	if (count == 0)
		lake_throw(LAKE_ERROR_CORRUPT, "\"source-ids\" is empty");
	for (size_t i = 0; i < count; i++)
	{
		int64_t		id = json_int64(json_array_at(ids, i), "source-ids");

		if (id < INT32_MIN || id > INT32_MAX)
			lake_throw(LAKE_ERROR_CORRUPT,
					   "\"source-ids\" has %lld, which is not a valid field id",
					   (long long) id);
		if (i == 0)
			field->source_id = (int32_t) id;
	}
	/* We do not implement any multi-argument transform. */
	if (count > 1)
		field->transform.kind = TRANSFORM_UNKNOWN;
}

static void
parse_field(LakeArena *arena, LakeJson *json, int position, PartitionField *field)
{
	field->name = lake_strdup(arena, json_get_string(json, "name"));
	field->transform =
		transform_parse(arena, json_get_string(json, "transform"));
	parse_source(json, field);
	if (!json_find_int32(json, "field-id", &field->field_id))
		field->field_id = FIRST_FIELD_ID + position;
}

static void
parse_spec(LakeArena *arena, LakeJson *fields, int32_t id, LakePartitionSpec *spec)
{
	size_t		count = json_array_length(fields, "partition spec");

	lake_check_key_fields(count, "partition spec");
	spec->id = id;
	spec->field_count = (int) count;
	spec->fields = lake_alloc_array(arena, count, sizeof(PartitionField));
	for (int i = 0; i < spec->field_count; i++)
		parse_field(arena, json_array_at(fields, (size_t) i), i, &spec->fields[i]);
}

void
partition_spec_parse(LakeArena *arena, LakeJson *fields, int32_t id,
					 const LakeTable *table, LakePartitionSpec *spec)
{
	parse_spec(arena, fields, id, spec);
	bind_specs(arena, table, spec, 1);
}

LakePartitionSpec *
partition_specs_parse(LakeArena *arena, LakeJson *specs,
					  const LakeTable *table, int *count)
{
	size_t		length = json_array_length(specs, "partition-specs");
	LakePartitionSpec *result;

	if (length > LAKE_MAX_SCHEMA_FIELDS)
		lake_throw(LAKE_ERROR_LIMIT,
				   "table has %zu partition specs, more than %d",
				   length, LAKE_MAX_SCHEMA_FIELDS);
	result = lake_alloc_array(arena, length, sizeof(LakePartitionSpec));
	for (size_t i = 0; i < length; i++)
	{
		LakeJson   *json = json_array_at(specs, i);

		parse_spec(arena, json_get(json, "fields"), json_get_int32(json, "spec-id"), &result[i]);
	}
	bind_specs(arena, table, result, length);
	*count = (int) length;
	return result;
}

const LakePartitionSpec *
iceberg_find_spec(const LakeTable *table, int32_t spec_id)
{
	/* Specs are normally numbered by position. */
	if (spec_id >= 0 && spec_id < table->spec_count && table->specs[spec_id].id == spec_id)
		return &table->specs[spec_id];
	lake_check_interrupts();
	for (int i = 0; i < table->spec_count; i++)
	{
		if (table->specs[i].id == spec_id)
			return &table->specs[i];
	}
	return NULL;
}

LakeJson *
partition_spec_to_json(LakeArena *arena, const LakePartitionSpec *spec)
{
	LakeJson   *array = json_new_array(arena);

	for (int i = 0; i < spec->field_count; i++)
	{
		const PartitionField *field = &spec->fields[i];
		LakeJson   *json = json_push_object(array);

		json_add_string(json, "name", field->name);
		json_add_string(json, "transform", field->transform.text);
		json_add_int(json, "source-id", field->source_id);
		json_add_int(json, "field-id", field->field_id);
	}
	return array;
}
