/*
 * Conversion of types and schemas to and from JSON (Iceberg spec, Appendix C).
 * Spelling and member order follow Iceberg's Java library.
 *
 * Metadata files are untrusted. A schema is accepted only if field IDs are
 * unique across the whole tree and names are unique within each struct, so
 * other code can rely on unambiguous lookups.
 */
#include <string.h>
#include <strings.h>

#include "base/decimal.h"
#include "base/json_writer.h"
#include "base/sort.h"
#include "base/text.h"
#include "iceberg/metadata/schema_json.h"
#include "runtime/array.h"

static LakeJson *type_to_json(LakeArena *arena, const LakeType *type);

static void
set_fields(LakeArena *arena, LakeJson *object, const LakeField *fields, int count)
{
	LakeJson   *array = json_add_array(object, "fields");

	for (int i = 0; i < count; i++)
	{
		const LakeField *field = &fields[i];
		LakeJson   *json = json_push_object(array);

		json_add_int(json, "id", field->id);
		json_add_string(json, "name", field->name);
		json_add_bool(json, "required", field->required);
		json_add(json, "type", type_to_json(arena, field->type));
		if (field->doc != NULL)
			json_add_string(json, "doc", field->doc);
		if (field->initial_default != NULL)
			json_add(json, "initial-default", field->initial_default);
		if (field->write_default != NULL)
			json_add(json, "write-default", field->write_default);
	}
}

static LakeJson *
nested_to_json(LakeArena *arena, const LakeType *type)
{
	const LakeField *fields = type->fields;
	LakeJson   *json = json_new_object(arena);

	if (type->kind == LAKE_STRUCT)
	{
		json_add_string(json, "type", "struct");
		set_fields(arena, json, fields, type->field_count);
	}
	else if (type->kind == LAKE_LIST)
	{
		json_add_string(json, "type", "list");
		json_add_int(json, "element-id", fields[0].id);
		json_add(json, "element", type_to_json(arena, fields[0].type));
		json_add_bool(json, "element-required", fields[0].required);
	}
	else
	{
		json_add_string(json, "type", "map");
		json_add_int(json, "key-id", fields[0].id);
		json_add(json, "key", type_to_json(arena, fields[0].type));
		json_add_int(json, "value-id", fields[1].id);
		json_add(json, "value", type_to_json(arena, fields[1].type));
		json_add_bool(json, "value-required", fields[1].required);
	}
	return json;
}

static LakeJson *
type_to_json(LakeArena *arena, const LakeType *type)
{
	if (lake_type_is_nested(type))
		return nested_to_json(arena, type);
	if (type->definition != NULL)
		return json_parse(arena, text_as_bytes(type->definition), "type");
	if (type->kind == LAKE_DECIMAL)
		return json_new_string(arena, lake_printf(arena, "decimal(%d, %d)",
												  type->precision, type->scale));
	return json_new_string(arena, lake_type_text(arena, type));
}

LakeJson *
lake_schema_to_json(LakeArena *arena, const LakeSchema *schema)
{
	LakeJson   *json = json_new_object(arena);

	json_add_string(json, "type", "struct");
	json_add_int(json, "schema-id", schema->id);
	if (schema->identifier_count > 0)
	{
		LakeJson   *ids = json_add_array(json, "identifier-field-ids");

		for (int i = 0; i < schema->identifier_count; i++)
			json_push_int(ids, schema->identifier_ids[i]);
	}
	set_fields(arena, json, schema->fields, schema->field_count);
	return json;
}

const char *
lake_schema_to_text(LakeArena *arena, const LakeSchema *schema)
{
	LakeArena  *scratch = lake_arena_create(arena, "JSON of a schema");
	const char *text = json_to_cstring(arena, lake_schema_to_json(scratch, schema));

	lake_arena_destroy(scratch);
	return text;
}

/* ---- parsing ---- */

typedef struct TypeParser
{
	LakeArena  *arena;
	int			depth;			/* current nesting depth */
	LAKE_ARRAY(int32_t) ids;		/* of the fields parsed so far, at any depth */
} TypeParser;

static const char *
skip_blanks(const char *text)
{
	while (*text == ' ' || *text == '\t')
		text++;
	return text;
}

/*
 * Parses an unsigned integer below 2^31 and any surrounding blanks. Returns
 * the remaining text, or NULL on failure.
 */
static const char *
parse_number(const char *text, int *number)
{
	int64_t		value = 0;

	text = skip_blanks(text);
	if (*text < '0' || *text > '9')
		return NULL;
	for (; *text >= '0' && *text <= '9'; text++)
	{
		value = value * 10 + (*text - '0');
		if (value > INT32_MAX)
			return NULL;
	}
	*number = (int) value;
	return skip_blanks(text);
}

/* Parses the text that follows "decimal(", such as "9, 2)". */
static bool
parse_decimal(const char *text, LakeType *type)
{
	text = parse_number(text, &type->precision);
	if (text == NULL || *text != ',')
		return false;
	text = parse_number(text + 1, &type->scale);
	return text != NULL && strcmp(text, ")") == 0;
}

static bool
parse_fixed(const char *text, LakeType *type)
{
	text = parse_number(text, &type->length);
	return text != NULL && strcmp(text, "]") == 0;
}

/* Parses the name of a primitive type, from which *type may borrow. */
static void
parse_primitive(const char *name, LakeType *type)
{
	for (LakeTypeKind kind = LAKE_BOOLEAN; kind < LAKE_STRUCT; kind++)
	{
		const char *known = lake_type_kind_name(kind);
		size_t		len = known == NULL ? 0 : strlen(known);
		bool		takes_crs = kind == LAKE_GEOMETRY || kind == LAKE_GEOGRAPHY;

		if (known != NULL && strncasecmp(name, known, len) == 0 &&
			(name[len] == '\0' || (takes_crs && *skip_blanks(name + len) == '(')))
		{
			type->kind = kind;
			if (name[len] != '\0')
				type->geo_parameters = skip_blanks(name + len);
			return;
		}
	}
	if (strncasecmp(name, "decimal(", 8) == 0)
	{
		type->kind = LAKE_DECIMAL;
		if (!parse_decimal(name + 8, type) || type->precision < 1 ||
			type->precision > DECIMAL_MAX_PRECISION ||
			type->scale > type->precision)
			lake_throw(LAKE_ERROR_CORRUPT, "type \"%s\" is malformed", name);
		return;
	}
	if (strncasecmp(name, "fixed[", 6) == 0)
	{
		type->kind = LAKE_FIXED;
		if (!parse_fixed(name + 6, type))
			lake_throw(LAKE_ERROR_CORRUPT, "type \"%s\" is malformed", name);
		return;
	}
	type->kind = LAKE_UNSUPPORTED;
	type->name = name;
}

/* Validates a field ID and records it for check_ids(). */
static void
register_id(TypeParser *parser, int32_t id, const char *name)
{
	if (id < 0 || id > LAKE_MAX_USER_FIELD_ID)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "field \"%s\" has the invalid id %d", name, (int) id);
	if (parser->ids.count >= LAKE_MAX_SCHEMA_FIELDS)
		lake_throw(LAKE_ERROR_LIMIT, "schema has more than %d fields",
				   LAKE_MAX_SCHEMA_FIELDS);
	lake_array_append(&parser->ids, id);
}

static LakeType *parse_type(TypeParser *parser, LakeJson *json);

static void
parse_struct_field(TypeParser *parser, LakeJson *json, LakeField *field)
{
	field->name = lake_strdup(parser->arena, json_get_string(json, "name"));
	field->id = json_get_int32(json, "id");
	register_id(parser, field->id, field->name);
	field->required = json_get_bool(json, "required");
	field->type = parse_type(parser, json_get(json, "type"));
	field->doc = json_find_string(json, "doc");
	if (field->doc != NULL)
		field->doc = lake_strdup(parser->arena, field->doc);
	field->initial_default = json_find(json, "initial-default");
	field->write_default = json_find(json, "write-default");
}

static int
compare_names(const void *a, const void *b)
{
	return strcmp(*(const char *const *) a, *(const char *const *) b);
}

static void
check_names(LakeArena *arena, const LakeField *fields, int count)
{
	const char **names;

	if (count < 2)
		return;
	names = lake_alloc_array(arena, (size_t) count, sizeof(char *));
	for (int i = 0; i < count; i++)
		names[i] = fields[i].name;
	lake_sort(names, (size_t) count, sizeof(char *), compare_names);
	for (int i = 1; i < count; i++)
		if (strcmp(names[i - 1], names[i]) == 0)
			lake_throw(LAKE_ERROR_CORRUPT,
					   "schema has two fields named \"%s\"", names[i]);
	lake_free(arena, names);
}

static void
parse_fields(TypeParser *parser, LakeJson *json, int *count,
			 LakeField **fields)
{
	LakeJson   *array = json_get(json, "fields");
	size_t		length = json_array_length(array, "fields of a struct");

	if (length > LAKE_MAX_SCHEMA_FIELDS)
		lake_throw(LAKE_ERROR_LIMIT, "schema has more than %d fields",
				   LAKE_MAX_SCHEMA_FIELDS);
	*count = (int) length;
	*fields = lake_alloc_array(parser->arena, length, sizeof(LakeField));
	for (size_t i = 0; i < length; i++)
		parse_struct_field(parser, json_array_at(array, i), &(*fields)[i]);
	check_names(parser->arena, *fields, *count);
}

/* Parses the element field of a list, or the key or value field of a map. */
static void
parse_nested_field(TypeParser *parser, LakeJson *json, LakeField *field,
				   const char *name, const char *id_key,
				   const char *required_key)
{
	field->name = name;
	field->id = json_get_int32(json, id_key);
	register_id(parser, field->id, name);
	/* Map keys are always required, so they have no JSON member for it. */
	field->required = required_key == NULL ||
		json_get_bool(json, required_key);
	field->type = parse_type(parser, json_get(json, name));
}

static void
parse_nested(TypeParser *parser, LakeJson *json, LakeType *type)
{
	const char *name = json_get_string(json, "type");

	if (strcmp(name, "struct") == 0)
	{
		type->kind = LAKE_STRUCT;
		parse_fields(parser, json, &type->field_count, &type->fields);
	}
	else if (strcmp(name, "list") == 0)
	{
		type->kind = LAKE_LIST;
		type->field_count = 1;
		type->fields = lake_alloc_array(parser->arena, 1, sizeof(LakeField));
		parse_nested_field(parser, json, &type->fields[0], "element",
						   "element-id", "element-required");
	}
	else if (strcmp(name, "map") == 0)
	{
		type->kind = LAKE_MAP;
		type->field_count = 2;
		type->fields = lake_alloc_array(parser->arena, 2, sizeof(LakeField));
		parse_nested_field(parser, json, &type->fields[0], "key", "key-id",
						   NULL);
		parse_nested_field(parser, json, &type->fields[1], "value",
						   "value-id", "value-required");
	}
	else
	{
		type->kind = LAKE_UNSUPPORTED;
		type->name = lake_strdup(parser->arena, name);
		type->definition = json_to_cstring(parser->arena, json);
	}
}

static LakeType *
parse_type(TypeParser *parser, LakeJson *json)
{
	LakeType   *type = lake_alloc(parser->arena, sizeof(LakeType));

	if (++parser->depth > LAKE_MAX_TYPE_DEPTH)
		lake_throw(LAKE_ERROR_LIMIT, "types are nested more than %d deep",
				   LAKE_MAX_TYPE_DEPTH);
	if (json_kind(json) == JSON_STRING)
	{
		LakeBytes	text = json_string(json, "type");

		parse_primitive(lake_strndup(parser->arena, (const char *) text.data,
									 text.len), type);
	}
	else if (json_kind(json) == JSON_OBJECT)
		parse_nested(parser, json, type);
	else
		lake_throw(LAKE_ERROR_CORRUPT,
				   "a type is neither a string nor an object");
	parser->depth--;
	return type;
}

static void
check_ids(TypeParser *parser)
{
	if (parser->ids.count == 0)
		return;
	lake_sort(parser->ids.items, parser->ids.count, sizeof(int32_t),
			  compare_int32);
	for (size_t i = 1; i < parser->ids.count; i++)
		if (parser->ids.items[i - 1] == parser->ids.items[i])
			lake_throw(LAKE_ERROR_CORRUPT,
					   "schema has two fields with the id %d",
					   (int) parser->ids.items[i]);
	lake_free(parser->arena, parser->ids.items);
}

static void
parse_identifiers(LakeArena *arena, LakeJson *json, LakeSchema *schema)
{
	LakeJson   *array = json_find(json, "identifier-field-ids");
	size_t		length;

	if (array == NULL)
		return;
	length = json_array_length(array, "identifier-field-ids");
	if (length > LAKE_MAX_SCHEMA_FIELDS)
		lake_throw(LAKE_ERROR_LIMIT, "schema has more than %d identifier fields",
				   LAKE_MAX_SCHEMA_FIELDS);
	schema->identifier_ids = lake_alloc_array(arena, length, sizeof(int32_t));
	for (size_t i = 0; i < length; i++)
	{
		int64_t		id = json_int64(json_array_at(array, i),
									"identifier-field-ids");

		if (id < 0 || id > INT32_MAX)
			lake_throw(LAKE_ERROR_CORRUPT, "identifier field id %lld is invalid",
					   (long long) id);
		schema->identifier_ids[i] = (int32_t) id;
	}
	schema->identifier_count = (int) length;
}

LakeSchema *
lake_schema_parse(LakeArena *arena, LakeJson *json)
{
	TypeParser	parser = {.arena = arena, .depth = 1};
	LakeSchema *schema = lake_alloc(arena, sizeof(LakeSchema));
	const char *kind = json_find_string(json, "type");

	if (kind != NULL && strcmp(kind, "struct") != 0)
		lake_throw(LAKE_ERROR_CORRUPT, "schema has invalid type \"%s\"", kind);
	/* The schema ID is optional in format version 1. */
	if (!json_find_int32(json, "schema-id", &schema->id))
		schema->id = 0;
	lake_array_init(&parser.ids, arena);
	parse_fields(&parser, json, &schema->field_count, &schema->fields);
	check_ids(&parser);
	lake_schema_index(arena, schema);
	parse_identifiers(arena, json, schema);
	return schema;
}
