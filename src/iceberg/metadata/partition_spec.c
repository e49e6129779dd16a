/*
 * Conversion of partition specs to and from JSON (Iceberg spec, Appendix C).
 *
 * Parsing also binds each field to its source column.  A missing column is
 * not an error, since old specs can refer to dropped columns.  Neither is an
 * unknown transform: it still distinguishes partitions, although it cannot be
 * used for pruning.
 */
#include "base/json.h"
#include "base/json_writer.h"
#include "compute/transform.h"
#include "iceberg/metadata/partition_spec.h"
#include "table/format.h"
#include "types/type.h"

/* Fields without an ID (v1 only) are numbered from here, by position. */
#define FIRST_FIELD_ID 1000

static const LakeType *
source_type_in(const LakeSchema *schema, int32_t source_id)
{
	const LakeField *field = lake_schema_find_id(schema, source_id);

	if (field == NULL || lake_type_is_nested(field->type))
		return NULL;
	return field->type;
}

/*
 * Find the last type of a dropped column.  Schemas are listed oldest first.
 */
static const LakeType *
previous_source_type(const LakeTable *table, int32_t source_id)
{
	for (int i = table->schema_count - 1; i >= 0; i--)
	{
		const LakeType *type = source_type_in(table->schemas[i], source_id);

		if (type != NULL)
			return type;
	}
	return NULL;
}

/* Does the source column have a different type in any of the schemas? */
static bool
source_was_promoted(const LakeTable *table, const PartitionField *field)
{
	for (int i = 0; field->source_type != NULL && i < table->schema_count; i++)
	{
		const LakeType *type = source_type_in(table->schemas[i],
											  field->source_id);

		if (type != NULL && type->kind != LAKE_UNKNOWN &&
			type->kind != field->source_type->kind)
			return true;
	}
	return false;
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
parse_field(LakeArena *arena, LakeJson *json, int position,
			const LakeTable *table, PartitionField *field)
{
	const LakeType *type;

	field->name = lake_strdup(arena, json_get_string(json, "name"));
	field->transform =
		transform_parse(arena, json_get_string(json, "transform"));
	parse_source(json, field);
	if (!json_find_int32(json, "field-id", &field->field_id))
		field->field_id = FIRST_FIELD_ID + position;

	field->source_type = source_type_in(table->schema, field->source_id);
	field->source_was_promoted = source_was_promoted(table, field);
	type = field->source_type;
	if (type == NULL)
		type = previous_source_type(table, field->source_id);
	if (type != NULL && field->transform.kind != TRANSFORM_UNKNOWN)
		field->result_type =
			transform_result_type(arena, &field->transform, type);
}

void
partition_spec_parse(LakeArena *arena, LakeJson *fields, int32_t id,
					 const LakeTable *table, LakePartitionSpec *spec)
{
	size_t		count = json_array_length(fields, "partition spec");

	if (count > LAKE_MAX_SCHEMA_FIELDS)
		lake_throw(LAKE_ERROR_LIMIT,
				   "partition spec %d has %zu fields, more than %d",
				   id, count, LAKE_MAX_SCHEMA_FIELDS);
	spec->id = id;
	spec->field_count = (int) count;
	spec->fields = lake_alloc_array(arena, count, sizeof(PartitionField));
	for (int i = 0; i < spec->field_count; i++)
		parse_field(arena, json_array_at(fields, (size_t) i), i, table,
					&spec->fields[i]);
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

		lake_check_interrupts();
		partition_spec_parse(arena, json_get(json, "fields"),
							 json_get_int32(json, "spec-id"), table,
							 &result[i]);
	}
	*count = (int) length;
	return result;
}

const LakePartitionSpec *
iceberg_find_spec(const LakeTable *table, int32_t spec_id)
{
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
