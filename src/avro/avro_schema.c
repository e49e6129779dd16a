/*
 * Parser that turns an Avro file's JSON schema into a tree of AvroNodes. See
 * "Schema Declaration" and "Names" in the Avro specification.
 *
 * Logical types, aliases, defaults and documentation do not affect the
 * encoding and are left in the JSON. References to named types are expanded in
 * place, so recursive types are not supported; Iceberg does not use them.
 */
#include <string.h>

#include "avro/avro_schema.h"
#include "base/bytes_map.h"
#include "base/text.h"

/* cap on min_size that prevents overflow; larger than any block */
#define HUGE_SIZE	((uint64_t) 1 << 40)

/* A named type. Its JSON is converted to new nodes for each reference. */
typedef struct Definition
{
	const char *full_name;
	const char *name_space;		/* namespace for names inside the type */
	LakeJson   *json;
	bool		open;			/* being expanded? (detects recursion) */
} Definition;

typedef struct SchemaParser
{
	LakeArena  *arena;
	BytesMap	by_name;		/* of the newest Definition of each name */
	BytesMap	by_json;		/* of all, by the address of their JSON */
	int			node_count;
	int			depth;
} SchemaParser;

static const char *const type_names[] = {
	[AVRO_TYPE_NULL] = "null",
	[AVRO_TYPE_BOOLEAN] = "boolean",
	[AVRO_TYPE_INT] = "int",
	[AVRO_TYPE_LONG] = "long",
	[AVRO_TYPE_FLOAT] = "float",
	[AVRO_TYPE_DOUBLE] = "double",
	[AVRO_TYPE_BYTES] = "bytes",
	[AVRO_TYPE_STRING] = "string",
	[AVRO_TYPE_ENUM] = "enum",
	[AVRO_TYPE_FIXED] = "fixed",
	[AVRO_TYPE_RECORD] = "record",
	[AVRO_TYPE_ARRAY] = "array",
	[AVRO_TYPE_MAP] = "map",
	[AVRO_TYPE_UNION] = "union",
};

#define TYPE_COUNT	(sizeof(type_names) / sizeof(type_names[0]))

/* minimum encoded bytes; computed instead for fixed, record and union */
static const uint8_t min_sizes[TYPE_COUNT] = {
	[AVRO_TYPE_BOOLEAN] = 1,
	[AVRO_TYPE_INT] = 1,
	[AVRO_TYPE_LONG] = 1,
	[AVRO_TYPE_FLOAT] = 4,
	[AVRO_TYPE_DOUBLE] = 8,
	[AVRO_TYPE_BYTES] = 1,
	[AVRO_TYPE_STRING] = 1,
	[AVRO_TYPE_ENUM] = 1,
	[AVRO_TYPE_ARRAY] = 1,
	[AVRO_TYPE_MAP] = 1,
};

static AvroNode *parse_type(SchemaParser *parser, LakeJson *json,
							const char *name_space);

const char *
avro_type_name(AvroType type)
{
	return type_names[type];
}

static AvroNode *
create_node(SchemaParser *parser, AvroType type)
{
	AvroNode   *node;

	if (++parser->node_count > AVRO_MAX_NODES)
		lake_throw(LAKE_ERROR_LIMIT, "Avro schema has more than %d types",
				   AVRO_MAX_NODES);
	node = lake_alloc(parser->arena, sizeof *node);
	node->type = type;
	node->field_id = -1;
	node->slot = -1;
	node->min_size = min_sizes[type];
	return node;
}

static void
create_children(SchemaParser *parser, AvroNode *node, size_t count)
{
	if (count > AVRO_MAX_NODES)
		lake_throw(LAKE_ERROR_LIMIT, "Avro schema has more than %d types",
				   AVRO_MAX_NODES);
	node->children = lake_alloc_array(parser->arena, count,
									  sizeof(AvroNode *));
	node->child_count = (int) count;
}

static void
add_size(AvroNode *node, uint64_t size)
{
	node->min_size += size;
	if (node->min_size > HUGE_SIZE)
		node->min_size = HUGE_SIZE;
}

static const char *
full_name(SchemaParser *parser, const char *name, const char *name_space)
{
	if (strchr(name, '.') != NULL || name_space[0] == '\0')
		return name;
	return lake_printf(parser->arena, "%s.%s", name_space, name);
}

static Definition *
find_definition(SchemaParser *parser, const char *name)
{
	Definition **newest = bytes_map_find(&parser->by_name, text_as_bytes(name));

	return newest == NULL ? NULL : *newest;
}

/* Returns the Definition for json, registering it on first use. */
static Definition *
enter_definition(SchemaParser *parser, LakeJson *json, const char *name_space)
{
	const char *name = json_get_string(json, "name");
	const char *declared_namespace = json_find_string(json, "namespace");
	const char *dot = strrchr(name, '.');
	Definition *definition = bytes_map_find(&parser->by_json,
											(LakeBytes) {(const uint8_t *) &json, sizeof json});
	Definition **newest;

	if (definition != NULL)
		return definition;
	if (dot != NULL)
		name_space = lake_strndup(parser->arena, name, (size_t) (dot - name));
	else if (declared_namespace != NULL)
		name_space = declared_namespace;
	definition = lake_alloc(parser->arena, sizeof *definition);
	definition->full_name = full_name(parser, name, name_space);
	definition->name_space = name_space;
	definition->json = json;
	bytes_map_add(&parser->by_json, (LakeBytes) {(const uint8_t *) &definition->json, sizeof json},
				  definition);
	newest = bytes_map_find(&parser->by_name, text_as_bytes(definition->full_name));
	if (newest == NULL)
	{
		newest = lake_alloc(parser->arena, sizeof *newest);
		bytes_map_add(&parser->by_name, text_as_bytes(definition->full_name), newest);
	}
	*newest = definition;
	return definition;
}

static AvroNode *
parse_field(SchemaParser *parser, LakeJson *json, const char *name_space)
{
	AvroNode   *node = parse_type(parser, json_get(json, "type"), name_space);
	int32_t		field_id;

	node->name = json_get_string(json, "name");
	if (json_find_int32(json, "field-id", &field_id) && field_id >= 0)
		node->field_id = field_id;
	return node;
}

static AvroNode *
parse_record(SchemaParser *parser, LakeJson *json, const char *name_space)
{
	AvroNode   *node = create_node(parser, AVRO_TYPE_RECORD);
	LakeJson   *fields = json_get(json, "fields");

	create_children(parser, node,
					json_array_count(fields, "fields of Avro record"));
	for (int i = 0; i < node->child_count; i++)
	{
		AvroNode   *field = parse_field(parser,
										json_array_at(fields, (size_t) i),
										name_space);

		field->parent = node;
		node->children[i] = field;
		add_size(node, field->min_size);
	}
	return node;
}

static AvroNode *
parse_fixed(SchemaParser *parser, LakeJson *json)
{
	AvroNode   *node = create_node(parser, AVRO_TYPE_FIXED);
	int32_t		size = json_get_int32(json, "size");

	if (size < 0)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "Avro type fixed has invalid size %d", size);
	node->fixed_size = (uint32_t) size;
	node->min_size = (uint32_t) size;
	return node;
}

/* Builds the nodes for one use of a named type, rejecting recursion. */
static AvroNode *
build_named(SchemaParser *parser, Definition *definition)
{
	const char *type = json_get_string(definition->json, "type");
	AvroNode   *node;

	if (definition->open)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "recursive Avro type \"%s\" is not supported",
				   definition->full_name);
	definition->open = true;
	if (strcmp(type, "fixed") == 0)
		node = parse_fixed(parser, definition->json);
	else if (strcmp(type, "enum") == 0)
		node = create_node(parser, AVRO_TYPE_ENUM);
	else
		node = parse_record(parser, definition->json, definition->name_space);
	definition->open = false;
	node->json = definition->json;
	return node;
}

/* Builds an array or map node; item is the schema of its items or values. */
static AvroNode *
parse_collection(SchemaParser *parser, AvroType type, LakeJson *item,
				 const char *name_space)
{
	AvroNode   *node = create_node(parser, type);

	create_children(parser, node, 1);
	node->children[0] = parse_type(parser, item, name_space);
	node->children[0]->parent = node;
	return node;
}

static AvroNode *
parse_union(SchemaParser *parser, LakeJson *json, const char *name_space)
{
	AvroNode   *node = create_node(parser, AVRO_TYPE_UNION);
	uint64_t	smallest = HUGE_SIZE;

	create_children(parser, node, json_array_count(json, "Avro union"));
	if (node->child_count == 0)
		lake_throw(LAKE_ERROR_CORRUPT, "Avro union has no branches");
	for (int i = 0; i < node->child_count; i++)
	{
		AvroNode   *branch = parse_type(parser, json_array_at(json, (size_t) i),
										name_space);

		if (branch->type == AVRO_TYPE_UNION)
			lake_throw(LAKE_ERROR_CORRUPT, "Avro union contains a union");
		branch->parent = node;
		node->children[i] = branch;
		if (branch->min_size < smallest)
			smallest = branch->min_size;
	}
	/* The branch index needs at least one byte. */
	add_size(node, smallest + 1);
	return node;
}

/* Resolves the name of a primitive type or of a previously defined type. */
static AvroNode *
parse_type_name(SchemaParser *parser, const char *name, const char *name_space)
{
	Definition *definition;

	for (size_t i = 0; i <= AVRO_TYPE_STRING; i++)
	{
		if (strcmp(name, type_names[i]) == 0)
			return create_node(parser, (AvroType) i);
	}
	definition = find_definition(parser, full_name(parser, name, name_space));
	if (definition == NULL)
		definition = find_definition(parser, name);
	if (definition == NULL)
		lake_throw(LAKE_ERROR_CORRUPT, "Avro type \"%.100s\" is not defined",
				   name);
	return build_named(parser, definition);
}

static AvroNode *
parse_object(SchemaParser *parser, LakeJson *json, const char *name_space)
{
	LakeJson   *type = json_get(json, "type");
	const char *name;
	AvroNode   *node;

	/* Unwrap a nested declaration: {"type": {"type": "array", ...}}. */
	if (json_kind(type) != JSON_STRING)
		return parse_type(parser, type, name_space);
	name = json_get_string(json, "type");
	if (strcmp(name, "array") == 0)
		node = parse_collection(parser, AVRO_TYPE_ARRAY,
								json_get(json, "items"), name_space);
	else if (strcmp(name, "map") == 0)
		node = parse_collection(parser, AVRO_TYPE_MAP,
								json_get(json, "values"), name_space);
	else if (strcmp(name, "record") == 0 || strcmp(name, "error") == 0 ||
			 strcmp(name, "fixed") == 0 || strcmp(name, "enum") == 0)
		node = build_named(parser,
						   enter_definition(parser, json, name_space));
	else
		node = parse_type_name(parser, name, name_space);
	if (node->json == NULL)
		node->json = json;
	return node;
}

static AvroNode *
parse_type(SchemaParser *parser, LakeJson *json, const char *name_space)
{
	AvroNode   *node;

	if (++parser->depth > AVRO_MAX_DEPTH)
		lake_throw(LAKE_ERROR_LIMIT,
				   "Avro schema is nested more than %d levels deep",
				   AVRO_MAX_DEPTH);
	lake_check_interrupts();
	switch (json_kind(json))
	{
		case JSON_STRING:
			node = parse_type_name(parser,
								   (const char *) json_string(json, "Avro type").data,
								   name_space);
			break;
		case JSON_ARRAY:
			node = parse_union(parser, json, name_space);
			break;
		case JSON_OBJECT:
			node = parse_object(parser, json, name_space);
			break;
		default:
			lake_throw(LAKE_ERROR_CORRUPT,
					   "Avro schema has a type that is not a string, array or object");
	}
	parser->depth--;
	return node;
}

AvroNode *
avro_schema_parse(LakeArena *arena, LakeBytes text)
{
	return avro_schema_from_json(arena, json_parse(arena, text, "Avro schema"));
}

AvroNode *
avro_schema_from_json(LakeArena *arena, LakeJson *json)
{
	SchemaParser parser = {.arena = arena};
	AvroNode   *top;

	bytes_map_init(&parser.by_name, arena);
	bytes_map_init(&parser.by_json, arena);
	top = parse_type(&parser, json, "");
	if (top->type != AVRO_TYPE_RECORD)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "Avro files with top-level type %s are not supported",
				   avro_type_name(top->type));
	return top;
}

AvroNode *
avro_find_field(const AvroNode *record, int32_t field_id)
{
	lake_check_interrupts();
	for (int i = 0; i < record->child_count; i++)
	{
		if (record->children[i]->field_id == field_id)
			return record->children[i];
	}
	return NULL;
}

static AvroNode *
find_field_without_id(const AvroNode *record, const char *name)
{
	for (int i = 0; i < record->child_count; i++)
	{
		AvroNode   *field = record->children[i];

		if (field->field_id == -1 && strcmp(field->name, name) == 0)
			return field;
	}
	return NULL;
}

void
avro_schema_map_names(AvroNode *node, const AvroFieldName *names)
{
	/* The record may be wrapped in unions and arrays. */
	if (node->type != AVRO_TYPE_RECORD)
	{
		for (int i = 0; i < node->child_count; i++)
			avro_schema_map_names(node->children[i], names);
		return;
	}
	for (; names->name != NULL; names++)
	{
		AvroNode   *field = avro_find_field(node, names->id);

		if (field == NULL)
			field = find_field_without_id(node, names->name);
		if (field == NULL)
			continue;
		field->field_id = names->id;
		if (names->fields != NULL)
			avro_schema_map_names(field, names->fields);
	}
}
