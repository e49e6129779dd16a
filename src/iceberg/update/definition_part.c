/*
 * The versioned parts of a table's definition: its schemas, partition specs and
 * sort orders.
 *
 * Table metadata lists all versions of each part and names the current one.
 *
 * Iceberg spec, "Table Metadata Fields".
 */
#include "base/json_scan.h"
#include "base/json_splice.h"
#include "base/json_writer.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/schema_json.h"
#include "iceberg/update/definition_part.h"
#include "types/value.h"

const PartKeys part_keys[PART_COUNT] = {
	[PART_SCHEMA] = {"schemas", "current-schema-id", "schema-id"},
	[PART_SPEC] = {"partition-specs", "default-spec-id", "spec-id"},
	[PART_SORT_ORDER] = {"sort-orders", "default-sort-order-id", "order-id"},
};

int64_t
metadata_integer(const LakeTable *table, const char *key)
{
	LakeBytes	text = splice_get(iceberg_table(table)->members, key);
	int64_t		value;

	return json_scan_int64(text, &value) ? value : -1;
}

LakeJson *
part_versions(LakeArena *arena, const LakeTable *table, DefinitionPart part)
{
	LakeBytes	text = splice_get(iceberg_table(table)->members, part_keys[part].list);

	if (text.len == 0)
		return json_new_array(arena);
	return json_parse(arena, text, part_keys[part].list);
}

LakeJson *
part_current(LakeArena *arena, const LakeTable *table, DefinitionPart part)
{
	LakeJson   *versions = part_versions(arena, table, part);
	int64_t		id = metadata_integer(table, part_keys[part].current);

	for (size_t i = 0; i < json_array_count(versions, part_keys[part].list); i++)
	{
		if (json_get_int32(json_array_at(versions, i), part_keys[part].id) == id)
			return json_array_at(versions, i);
	}
	return NULL;
}

/* Engines spell the same number, time or binary value in different ways. */
static LakeJson *
canonical_default(LakeArena *arena, const LakeType *type, LakeJson *json)
{
	LakeValue	value;

	if (json == NULL || value_form(type) == VALUE_NONE)
		return json;
	lake_value_from_json(arena, type, json, &value);
	return json_new_string(arena, lake_value_text(arena, type, &value));
}

static void
canonicalize_defaults(LakeArena *arena, LakeField *fields, int count)
{
	for (int i = 0; i < count; i++)
	{
		LakeField  *field = &fields[i];

		field->initial_default = canonical_default(arena, field->type, field->initial_default);
		field->write_default = canonical_default(arena, field->type, field->write_default);
		canonicalize_defaults(arena, field->type->fields, field->type->field_count);
	}
}

const char *
part_signature(LakeArena *arena, DefinitionPart part, LakeJson *version)
{
	static const char *const keys[] = {
		"source-id", "source-ids", "transform", "name", "direction", "null-order"
	};
	LakeJson   *fields;
	LakeJson   *values;

	if (version == NULL)
		return "";
	if (part == PART_SCHEMA)
	{
		LakeSchema *schema = lake_schema_parse(arena, version);

		schema->id = 0;
		canonicalize_defaults(arena, schema->fields, schema->field_count);
		return lake_schema_to_text(arena, schema);
	}
	fields = json_get(version, "fields");
	values = json_new_array(arena);
	for (size_t i = 0; i < json_array_count(fields, "fields"); i++)
	{
		for (size_t k = 0; k < sizeof keys / sizeof *keys; k++)
			json_push(values, json_find(json_array_at(fields, i), keys[k]));
	}
	return json_to_cstring(arena, values);
}

const char *
part_current_signature(LakeArena *arena, const LakeTable *table, DefinitionPart part)
{
	return part_signature(arena, part, part_current(arena, table, part));
}
