/*
 * Converting schemas to Glue columns with Hive's type names.
 *
 * The result is informational.  Engines read the schema from the metadata file.
 */
#include "base/bytes_map.h"
#include "base/json_writer.h"
#include "base/text.h"
#include "catalogs/aws/glue_columns.h"

#define MAX_COMMENT_LENGTH 255

static const char *const type_names[] = {
	[LAKE_BOOLEAN] = "boolean",
	[LAKE_INT] = "int",
	[LAKE_LONG] = "bigint",
	[LAKE_FLOAT] = "float",
	[LAKE_DOUBLE] = "double",
	[LAKE_DECIMAL] = "decimal",
	[LAKE_DATE] = "date",
	[LAKE_TIME] = "string",
	[LAKE_TIMESTAMP] = "timestamp",
	[LAKE_TIMESTAMPTZ] = "timestamp",
	[LAKE_TIMESTAMP_NS] = "timestamp_nano",
	[LAKE_TIMESTAMPTZ_NS] = "timestamp_nano",
	[LAKE_STRING] = "string",
	[LAKE_UUID] = "string",
	[LAKE_FIXED] = "binary",
	[LAKE_BINARY] = "binary",
	[LAKE_UNKNOWN] = "unknown",
	[LAKE_VARIANT] = "variant",
	[LAKE_GEOMETRY] = "geometry",
	[LAKE_GEOGRAPHY] = "geography",
	[LAKE_STRUCT] = "struct",
	[LAKE_LIST] = "array",
	[LAKE_MAP] = "map"
};

typedef struct ColumnList
{
	LakeArena  *arena;
	LakeJson   *json;
	BytesMap	added;			/* columns by name */
} ColumnList;

static void
append_type(LakeBuffer *out, const LakeType *type)
{
	buffer_append_text(out, type_names[type->kind]);
	if (type->kind == LAKE_DECIMAL)
		buffer_printf(out, "(%d,%d)", type->precision, type->scale);
	if (type->kind != LAKE_STRUCT && type->kind != LAKE_LIST && type->kind != LAKE_MAP)
		return;
	buffer_append_byte(out, '<');
	for (int i = 0; i < type->field_count; i++)
	{
		if (i > 0)
			buffer_append_byte(out, ',');
		if (type->kind == LAKE_STRUCT)
			buffer_printf(out, "%s:", type->fields[i].name);
		append_type(out, type->fields[i].type);
	}
	buffer_append_byte(out, '>');
}

/* Glue rejects a comment that is not a single short line. */
static const char *
column_comment(ColumnList *list, const LakeField *field)
{
	LakeBytes	line;

	if (field->doc == NULL)
		return NULL;
	line = (LakeBytes) {(const uint8_t *) field->doc, strcspn(field->doc, "\r\n")};
	return lake_strndup(list->arena, field->doc, text_prefix(line, MAX_COMMENT_LENGTH));
}

static void
add_column(ColumnList *list, const LakeField *field, bool is_current)
{
	LakeJson   *column = json_push_object(list->json);
	const char *comment = column_comment(list, field);
	const KeyValue parameters[] = {
		{"iceberg.field.id", lake_printf(list->arena, "%d", field->id)},
		{"iceberg.field.optional", field->required ? "false" : "true"},
		{"iceberg.field.current", is_current ? "true" : "false"}
	};
	LakeBuffer	type;

	buffer_init(&type, list->arena);
	append_type(&type, field->type);
	json_add_string(column, "Name", field->name);
	json_add_string(column, "Type", buffer_cstring(&type));
	if (comment != NULL)
		json_add_string(column, "Comment", comment);
	json_add_strings(json_add_object(column, "Parameters"), parameters, 3);
	bytes_map_add(&list->added, text_as_bytes(field->name), column);
}

static void
add_schema(ColumnList *list, const LakeSchema *schema, bool is_current)
{
	for (int i = 0; i < schema->field_count; i++)
	{
		if (bytes_map_find(&list->added, text_as_bytes(schema->fields[i].name)) == NULL)
			add_column(list, &schema->fields[i], is_current);
	}
}

LakeJson *
glue_columns(LakeArena *arena, const LakeTable *table)
{
	ColumnList	list = {.arena = arena, .json = json_new_array(arena)};

	bytes_map_init(&list.added, arena);
	add_schema(&list, table->schema, true);
	for (int i = 0; i < table->schema_count; i++)
		add_schema(&list, table->schemas[i], false);
	return list.json;
}
