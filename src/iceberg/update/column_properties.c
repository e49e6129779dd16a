/*
 * Keeping the table properties that contain column names in step with the schema.
 *
 * Iceberg spec, "Name Mapping Serialization".
 */
#include <string.h>

#include "base/json_writer.h"
#include "base/text.h"
#include "iceberg/metadata/properties.h"
#include "iceberg/update/column_properties.h"
#include "iceberg/update/table_update.h"

#define COLUMN_INFIX	".column."

static void
add_pair(LakeBuffer *pairs, const char *key, const char *value)
{
	KeyValue	pair = {key, value};

	buffer_append(pairs, &pair, sizeof pair);
}

/* Renames or removes a property such as write.metadata.metrics.column.a, unless a is replaced. */
static void
follow_column(LakeBuffer *pairs, LakeArena *arena, const IcebergProperty *property,
			  const LakeSchema *old, const LakeSchema *new)
{
	const char *key = property->key;
	const char *name = key == NULL ? NULL : strstr(key, COLUMN_INFIX);
	const LakeField *field;
	const char *path;

	if (name == NULL || strncmp(key, "write.", strlen("write.")) != 0)
		return;
	name += strlen(COLUMN_INFIX);
	field = lake_schema_find_path(old, name);
	if (field == NULL)
		return;
	path = lake_schema_path(arena, new, field->id);
	if (path != NULL ? strcmp(path, name) == 0 : lake_schema_find_name(new, name) != NULL)
		return;
	add_pair(pairs, key, NULL);
	if (path != NULL)
		add_pair(pairs, lake_printf(arena, "%.*s%s", (int) (name - key), key, path),
				 property->value);
}

/* Returns the entry of a field in one level of a mapping, adding it if new. */
static LakeJson *
mapping_entry(LakeJson *level, int32_t field_id)
{
	LakeJson   *entry;

	for (size_t i = 0; i < json_array_count(level, NAME_MAPPING); i++)
	{
		int32_t		id;

		entry = json_array_at(level, i);
		if (json_find_int32(entry, "field-id", &id) && id == field_id)
			return entry;
	}
	entry = json_push_object(level);
	json_add_int(entry, "field-id", field_id);
	return entry;
}

static LakeJson *
array_member(LakeJson *object, const char *key)
{
	LakeJson   *array = json_find(object, key);

	return array != NULL ? array : json_add_array(object, key);
}

static bool
is_mapped(LakeJson *level, const char *name)
{
	LakeBytes	wanted = text_as_bytes(name);

	for (size_t i = 0; i < json_array_count(level, NAME_MAPPING); i++)
	{
		LakeJson   *names = array_member(json_array_at(level, i), "names");

		for (size_t j = 0; j < json_array_count(names, NAME_MAPPING); j++)
		{
			if (value_compare_bytes(json_string(json_array_at(names, j), NAME_MAPPING),
									wanted) == 0)
				return true;
		}
	}
	return false;
}

/*
 * A name that is already mapped keeps its field.  Otherwise, a column that
 * reuses the name would show the old column's values.
 */
static void
extend_mapping(LakeJson *level, const LakeField *fields, int count)
{
	for (int i = 0; i < count; i++)
	{
		const LakeType *type = fields[i].type;
		LakeJson   *entry = mapping_entry(level, fields[i].id);
		LakeJson   *names = array_member(entry, "names");

		lake_check_interrupts();
		if (!is_mapped(level, fields[i].name))
			json_push_string(names, fields[i].name);
		if (type->field_count > 0)
			extend_mapping(array_member(entry, "fields"), type->fields, type->field_count);
	}
}

const char *
column_name_mapping(LakeArena *arena, const LakeTable *table, const LakeSchema *schema)
{
	const char *text = iceberg_property(table, NAME_MAPPING);
	LakeJson   *json = json_parse(arena, text_as_bytes(text == NULL ? "[]" : text), NAME_MAPPING);

	extend_mapping(json, schema->fields, schema->field_count);
	return json_to_cstring(arena, json);
}

void
column_properties_update(TableUpdates *updates, LakeArena *scratch,
						 const LakeTable *head, const LakeSchema *schema)
{
	const IcebergTable *table = iceberg_table(head);
	LakeBuffer	pairs;

	buffer_init(&pairs, scratch);
	for (int i = 0; i < table->property_count; i++)
		follow_column(&pairs, scratch, &table->properties[i], head->schema, schema);
	if (iceberg_property(head, NAME_MAPPING) != NULL)
		add_pair(&pairs, NAME_MAPPING, column_name_mapping(scratch, head, schema));
	updates_change_properties(updates, (const void *) pairs.data,
							  (int) (pairs.len / sizeof(KeyValue)));
}
