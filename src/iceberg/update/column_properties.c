/*
 * Keeping the table properties that contain column names in step with the schema.
 *
 * Iceberg spec, "Name Mapping Serialization".
 */
#include <string.h>

#include "base/bytes.h"
#include "base/bytes_map.h"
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

static LakeJson *
array_member(LakeJson *object, const char *key)
{
	LakeJson   *array = json_find(object, key);

	return array != NULL ? array : json_add_array(object, key);
}

static LakeBytes
id_key(const int32_t *id)
{
	return (LakeBytes) {(const uint8_t *) id, sizeof *id};
}

/* Indexes the entries of one level of a mapping.  Among duplicates, the first counts. */
static void
index_level(LakeArena *arena, LakeJson *level, BytesMap *by_id, BytesMap *by_name)
{
	bytes_map_init(by_id, arena);
	bytes_map_init(by_name, arena);
	for (size_t i = 0; i < json_array_count(level, NAME_MAPPING); i++)
	{
		LakeJson   *entry = json_array_at(level, i);
		LakeJson   *names = array_member(entry, "names");
		int32_t		id;

		if (json_find_int32(entry, "field-id", &id) && bytes_map_find(by_id, id_key(&id)) == NULL)
			bytes_map_add(by_id, bytes_copy(arena, id_key(&id)), entry);
		for (size_t j = 0; j < json_array_count(names, NAME_MAPPING); j++)
		{
			LakeBytes	name = json_string(json_array_at(names, j), NAME_MAPPING);

			if (bytes_map_find(by_name, name) == NULL)
				bytes_map_add(by_name, name, entry);
		}
	}
}

/*
 * A name that is already mapped keeps its field.  Otherwise, a column that
 * reuses the name would show the old column's values.
 */
static void
extend_mapping(LakeArena *arena, LakeJson *level, const LakeField *fields, int count)
{
	BytesMap	by_id;
	BytesMap	by_name;

	index_level(arena, level, &by_id, &by_name);
	for (int i = 0; i < count; i++)
	{
		const LakeType *type = fields[i].type;
		LakeJson   *entry = bytes_map_find(&by_id, id_key(&fields[i].id));

		lake_check_interrupts();
		if (entry == NULL)
		{
			entry = json_push_object(level);
			json_add_int(entry, "field-id", fields[i].id);
			json_add_array(entry, "names");
		}
		if (bytes_map_find(&by_name, text_as_bytes(fields[i].name)) == NULL)
			json_push_string(json_get(entry, "names"), fields[i].name);
		if (type->field_count > 0)
			extend_mapping(arena, array_member(entry, "fields"), type->fields, type->field_count);
	}
}

const char *
column_name_mapping(LakeArena *arena, const LakeTable *table, const LakeSchema *schema)
{
	const char *text = iceberg_property(table, NAME_MAPPING);
	LakeJson   *json = json_parse(arena, text_as_bytes(text == NULL ? "[]" : text), NAME_MAPPING);

	extend_mapping(arena, json, schema->fields, schema->field_count);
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
