/*
 * Parsing the schemas of Delta tables.
 *
 * The table model needs field ids that are the same in all versions.  Delta has
 * ids only with column mapping, which can be turned on later, and replacing a
 * table can reuse them.  What does identify a field is its physical name, so the
 * id is a hash of that name and of the parent's id.
 */
#include <stdio.h>
#include <string.h>

#include "base/bytes.h"
#include "base/bytes_map.h"
#include "base/decimal.h"
#include "base/hash.h"
#include "base/text.h"
#include "delta/log/delta_schema.h"

typedef struct SchemaParser
{
	LakeArena  *arena;
	LakeArena  *scratch;
	ColumnMapping mode;
	DeltaSchema *schema;
	BytesMap	used_ids;
	BytesMap	stored_ids;		/* those of column mapping */
	int			depth;
} SchemaParser;

/* The first name of each kind is the one that is written. */
static const struct
{
	const char *name;
	LakeTypeKind kind;
	int			limit;			/* see LakeType */
}			primitives[] = {
	{"boolean", LAKE_BOOLEAN, 0}, {"integer", LAKE_INT, 0}, {"short", LAKE_INT, 16},
	{"byte", LAKE_INT, 8}, {"long", LAKE_LONG, 0}, {"float", LAKE_FLOAT, 0},
	{"double", LAKE_DOUBLE, 0}, {"date", LAKE_DATE, 0}, {"timestamp", LAKE_TIMESTAMPTZ, 0},
	{"timestamp_ntz", LAKE_TIMESTAMP, 0}, {"string", LAKE_STRING, 0}, {"binary", LAKE_BINARY, 0},
	{"variant", LAKE_VARIANT, 0}, {"void", LAKE_UNKNOWN, 0}
};

#define PRIMITIVE_COUNT (sizeof primitives / sizeof *primitives)

const char *
delta_type_name(LakeArena *arena, const LakeType *type)
{
	if (type->kind == LAKE_DECIMAL)
		return lake_printf(arena, "decimal(%d,%d)", type->precision, type->scale);
	for (size_t i = 0; i < PRIMITIVE_COUNT; i++)
	{
		if (primitives[i].kind == type->kind)
			return primitives[i].name;
	}
	return NULL;
}

/* Fills in a zeroed type.  Returns false for an unknown name. */
static bool
find_primitive(const char *name, LakeType *type)
{
	int			end = 0;

	for (size_t i = 0; i < PRIMITIVE_COUNT; i++)
	{
		if (strcmp(primitives[i].name, name) != 0)
			continue;
		type->kind = primitives[i].kind;
		type->limit = primitives[i].limit;
		return true;
	}
	type->kind = LAKE_DECIMAL;
	return sscanf(name, "decimal(%2d ,%2d )%n", &type->precision, &type->scale, &end) == 2 &&
		end > 0 && name[end] == '\0' && type->precision >= 1 &&
		type->precision <= DECIMAL_MAX_PRECISION && type->scale >= 0 &&
		type->scale <= type->precision;
}

/* ---- field metadata ---- */

bool
delta_type_widens(const LakeType *from, const LakeType *to)
{
	switch (from->kind)
	{
		case LAKE_INT:
			if (to->kind == LAKE_DECIMAL)
				return to->precision - to->scale >=
					(from->limit == 8 ? 3 : from->limit == 16 ? 5 : 10);
			return to->kind == LAKE_LONG || to->kind == LAKE_DOUBLE ||
				(to->kind == LAKE_INT && delta_limit_covers(to, from));
		case LAKE_LONG:
			return to->kind == LAKE_DECIMAL && to->precision - to->scale >= 19;
		case LAKE_FLOAT:
			return to->kind == LAKE_DOUBLE;
		case LAKE_DATE:
			return to->kind == LAKE_TIMESTAMP;
		case LAKE_DECIMAL:
			return to->kind == LAKE_DECIMAL && to->scale >= from->scale &&
				to->precision - to->scale >= from->precision - from->scale;
		default:
			return false;
	}
}

static bool
is_supported_change(const char *from_name, const char *to_name)
{
	LakeType	from = {0};
	LakeType	to = {0};

	return find_primitive(from_name, &from) && find_primitive(to_name, &to) &&
		delta_type_widens(&from, &to);
}

/* Returns whether a field's type was ever widened. */
static bool
check_type_changes(LakeJson *metadata, const char *name)
{
	LakeJson   *changes = metadata == NULL ? NULL : json_find(metadata, "delta.typeChanges");
	size_t		count = changes == NULL ? 0 : json_array_count(changes, "delta.typeChanges");

	for (size_t i = 0; i < count; i++)
	{
		const char *from = json_get_string(json_array_at(changes, i), "fromType");
		const char *to = json_get_string(json_array_at(changes, i), "toType");

		if (!is_supported_change(from, to))
			lake_throw(LAKE_ERROR_UNSUPPORTED,
					   "type change of Delta column \"%s\" from %s to %s is not supported",
					   name, from, to);
	}
	return count > 0;
}

static void
find_write_obstacle(SchemaParser *parser, LakeJson *metadata)
{
	static const char *const features[][2] = {
		{"delta.generationExpression", "generatedColumns"},
		{"delta.identity.start", "identityColumns"},
		{"CURRENT_DEFAULT", "allowColumnDefaults"}
	};

	for (size_t i = 0; metadata != NULL && i < sizeof features / sizeof *features; i++)
	{
		if (json_find(metadata, features[i][0]) != NULL)
			parser->schema->write_obstacle = features[i][1];
	}
}

typedef struct InvariantParser
{
	LakeJson   *json;
	LakeArena  *arena;
	const char *text;
} InvariantParser;

static void
parse_invariant(LakeArena *scratch, void *arg)
{
	InvariantParser *invariant = arg;
	LakeJson   *json = json_parse(scratch, json_string(invariant->json, "invariant"), "invariant");

	invariant->text = lake_strdup(invariant->arena,
								  json_get_string(json_get(json, "expression"), "expression"));
}

/* A malformed invariant must not prevent reading.  It becomes one that is not supported. */
static void
find_invariant(SchemaParser *parser, LakeJson *metadata, const char *name)
{
	InvariantParser invariant = {
		metadata == NULL ? NULL : json_find(metadata, "delta.invariants"), parser->scratch, ""
	};
	LakeCaughtError error;

	if (invariant.json == NULL)
		return;
	if (!lake_run_guarded(parse_invariant, &invariant, &error) &&
		error.code == LAKE_ERROR_NO_MEMORY)
		lake_throw(error.code, "%s", error.message);
	properties_set(parser->schema->invariants, invariant.text,
				   lake_printf(parser->scratch, "the invariant of column \"%s\"", name));
}

/* ---- lengths of strings ---- */

/*
 * Finds the next "string", "char(n)" or "varchar(n)" in the text of a Spark type,
 * such as "struct<a:varchar(5),b:array<string>>".  Returns n, 0 for a string, or -1
 * at the end.  A word that is followed by a colon is a field's name.
 */
static int
next_string_length(const char **text, bool *is_padded)
{
	while (**text != '\0')
	{
		const char *word = *text;
		size_t		len = strcspn(word, "<>,:`");
		const char *quote = word[len] == '`' ? strchr(word + len + 1, '`') : NULL;
		int			length;

		lake_check_interrupts();
		*text = quote != NULL ? quote + 1 : word + len + (word[len] != '\0');
		if (word[len] == ':')
			continue;
		if (len == strlen("string") && strncmp(word, "string", len) == 0)
			return 0;
		*is_padded = sscanf(word, "char(%9d)", &length) == 1;
		if (*is_padded || sscanf(word, "varchar(%9d)", &length) == 1)
			return length > 0 ? length : -1;
	}
	return -1;
}

/* Sets the limits of the strings within a type, in order.  Returns false if text has too few. */
static bool
set_string_lengths(LakeType *type, const char **text)
{
	if (type->kind == LAKE_STRING)
	{
		bool		is_padded = false;
		int			length = next_string_length(text, &is_padded);

		if (length > 0)
		{
			type->limit = length;
			type->is_padded = is_padded;
		}
		return length >= 0;
	}
	for (int i = 0; i < type->field_count; i++)
	{
		/* parse_type() has allocated it. */
		if (!set_string_lengths((LakeType *) type->fields[i].type, text))
			return false;
	}
	return true;
}

/* Spark stores char(n) and varchar(n) as strings, and the declared type in the metadata. */
static void
find_string_lengths(SchemaParser *parser, LakeJson *metadata, const LakeField *field)
{
	LakeJson   *declared = metadata == NULL ? NULL :
		json_find(metadata, "__CHAR_VARCHAR_TYPE_STRING");
	const char *text = json_kind(declared) == JSON_STRING ?
		(const char *) json_string(declared, "type").data : "";
	bool		unused;

	if (declared == NULL)
		return;
	parser->schema->has_limits = true;
	if (!set_string_lengths((LakeType *) field->type, &text) ||
		next_string_length(&text, &unused) >= 0)
		parser->schema->write_obstacle = "char or varchar of unknown length";
}

/* ---- types ---- */

static int32_t
assign_id(SchemaParser *parser, int32_t parent_id, const char *physical_name)
{
	const char *name = text_to_lower(parser->scratch, physical_name);
	int32_t    *id = lake_alloc(parser->scratch, sizeof *id);
	LakeBytes	key = {(const uint8_t *) id, sizeof *id};
	uint64_t	hash = (uint64_t) parent_id;

	if (parser->used_ids.count == LAKE_MAX_SCHEMA_FIELDS)
		lake_throw(LAKE_ERROR_LIMIT, "schema has more than %d fields", LAKE_MAX_SCHEMA_FIELDS);
	do
	{
		lake_check_interrupts();
		hash = hash_xxh64(name, strlen(name), hash);
		*id = (int32_t) (1 + hash % LAKE_MAX_USER_FIELD_ID);
	} while (bytes_map_find(&parser->used_ids, key) != NULL);
	bytes_map_add(&parser->used_ids, key, id);
	return *id;
}

/* See WriteOptions.file_schema.  The members of a variant have the id -1. */
static int32_t
unstored_id(int32_t id)
{
	return -1 - id;
}

/* Writers look up the type of a column's bounds by this id.  Negative ones are our own. */
static void
check_stored_id(SchemaParser *parser, LakeField *physical)
{
	LakeBytes	key = {(const uint8_t *) &physical->id, sizeof physical->id};

	if (physical->id < 0 || bytes_map_find(&parser->stored_ids, key) != NULL)
		parser->schema->write_obstacle = "duplicate or negative column mapping ids";
	else
		bytes_map_add(&parser->stored_ids, key, physical);
}

static void parse_type(SchemaParser *parser, LakeJson *json, LakeField *logical,
					   LakeField *physical);

static void
allocate_fields(SchemaParser *parser, LakeType *logical, LakeType *physical, size_t count)
{
	logical->field_count = physical->field_count = (int) count;
	logical->fields = lake_alloc_array(parser->arena, count, sizeof(LakeField));
	physical->fields = lake_alloc_array(parser->arena, count, sizeof(LakeField));
}

static bool
is_false(LakeJson *value, const char *what)
{
	return value != NULL && !json_bool(value, what);
}

/* Returns whether the field's type was ever widened. */
static bool
parse_field(SchemaParser *parser, LakeJson *json, int32_t parent_id, LakeField *logical,
			LakeField *physical)
{
	LakeJson   *metadata = json_find(json, "metadata");
	LakeJson   *comment = metadata == NULL ? NULL : json_find(metadata, "comment");

	logical->name = physical->name = lake_strdup(parser->arena, json_get_string(json, "name"));
	logical->required = is_false(json_find(json, "nullable"), "nullable");
	if (json_kind(comment) == JSON_STRING)
		logical->doc = lake_strdup(parser->arena,
								   (const char *) json_string(comment, "comment").data);
	if (metadata != NULL && json_find(metadata, DELTA_CONVERSIONS) != NULL)
		logical->conversions = json_get_int32(metadata, DELTA_CONVERSIONS);
	if (parser->mode != MAPPING_NONE)
	{
		metadata = json_get(json, "metadata");
		physical->name = lake_strdup(parser->arena,
									 json_get_string(metadata, "delta.columnMapping.physicalName"));
		physical->id = json_get_int32(metadata, "delta.columnMapping.id");
		check_stored_id(parser, physical);
	}
	logical->id = assign_id(parser, parent_id, physical->name);
	if (parser->mode == MAPPING_NONE)
		physical->id = unstored_id(logical->id);
	find_write_obstacle(parser, metadata);
	find_invariant(parser, metadata, logical->name);
	parse_type(parser, json_get(json, "type"), logical, physical);
	find_string_lengths(parser, metadata, logical);
	return check_type_changes(metadata, logical->name);
}

static void
parse_struct(SchemaParser *parser, LakeJson *json, int32_t id, LakeType *logical,
			 LakeType *physical)
{
	LakeJson   *fields = json_get(json, "fields");
	size_t		count = json_array_count(fields, "fields");
	bool	   *was_widened = lake_alloc_array(parser->arena, count, sizeof(bool));
	BytesMap	names;

	logical->kind = physical->kind = LAKE_STRUCT;
	allocate_fields(parser, logical, physical, count);
	bytes_map_init(&names, parser->scratch);
	for (size_t i = 0; i < count; i++)
	{
		LakeField  *stored = &physical->fields[i];

		was_widened[i] = parse_field(parser, json_array_at(fields, i), id, &logical->fields[i],
									 stored);
		if (bytes_map_find(&names, text_as_bytes(stored->name)) != NULL)
			lake_throw(LAKE_ERROR_CORRUPT, "Delta schema has two fields named \"%s\"",
					   stored->name);
		bytes_map_add(&names, text_as_bytes(stored->name), stored);
	}
	/* The top level is the last to finish. */
	parser->schema->was_widened = was_widened;
}

/* Parses a list's element, or a map's key or value. */
static void
parse_member(SchemaParser *parser, LakeJson *json, int32_t parent_id, const char *name,
			 bool required, LakeField *logical, LakeField *physical)
{
	logical->name = physical->name = name;
	logical->required = required;
	logical->id = assign_id(parser, parent_id, name);
	physical->id = unstored_id(logical->id);
	parse_type(parser, json, logical, physical);
}

/* The schema is always written from its JSON, so messages are the only use of the name. */
static void
set_unsupported(SchemaParser *parser, LakeType *type, const char *name)
{
	*type = (LakeType) {.kind = LAKE_UNSUPPORTED, .name = lake_strdup(parser->arena, name)};
}

static void
parse_nested(SchemaParser *parser, LakeJson *json, int32_t id, LakeType *logical,
			 LakeType *physical)
{
	const char *kind = json_get_string(json, "type");

	if (strcmp(kind, "struct") == 0)
		parse_struct(parser, json, id, logical, physical);
	else if (strcmp(kind, "array") == 0)
	{
		logical->kind = physical->kind = LAKE_LIST;
		allocate_fields(parser, logical, physical, 1);
		parse_member(parser, json_get(json, "elementType"), id, "element",
					 is_false(json_find(json, "containsNull"), "containsNull"),
					 logical->fields, physical->fields);
	}
	else if (strcmp(kind, "map") == 0)
	{
		logical->kind = physical->kind = LAKE_MAP;
		allocate_fields(parser, logical, physical, 2);
		parse_member(parser, json_get(json, "keyType"), id, "key", true, logical->fields,
					 physical->fields);
		parse_member(parser, json_get(json, "valueType"), id, "value",
					 is_false(json_find(json, "valueContainsNull"), "valueContainsNull"),
					 logical->fields + 1, physical->fields + 1);
	}
	else
	{
		set_unsupported(parser, logical, kind);
		*physical = *logical;
	}
}

static void
parse_type(SchemaParser *parser, LakeJson *json, LakeField *logical, LakeField *physical)
{
	LakeType   *type = lake_alloc(parser->arena, sizeof *type);
	LakeType   *stored = type;

	/* Spark stores a user-defined type as its underlying type. */
	while (json_kind(json) == JSON_OBJECT && strcmp(json_get_string(json, "type"), "udt") == 0 &&
		   json_find(json, "sqlType") != NULL)
		json = json_get(json, "sqlType");
	if (++parser->depth > LAKE_MAX_TYPE_DEPTH)
		lake_throw(LAKE_ERROR_LIMIT, "schema is nested more than %d levels deep",
				   LAKE_MAX_TYPE_DEPTH);
	if (json_kind(json) != JSON_STRING)
	{
		stored = lake_alloc(parser->arena, sizeof *stored);
		parse_nested(parser, json, logical->id, type, stored);
	}
	else if (!find_primitive((const char *) json_string(json, "type").data, type))
		set_unsupported(parser, type, (const char *) json_string(json, "type").data);
	parser->depth--;
	parser->schema->has_limits |= type->limit != 0;
	type->reads_narrower = type->has_file_calendar = true;
	logical->type = type;
	logical->required &= type->kind != LAKE_UNKNOWN;
	physical->type = stored;
	physical->required = logical->required;
}

static NameMapping *
map_names(const SchemaParser *parser, const LakeType *logical, const LakeType *physical)
{
	NameMapping *mapping = lake_alloc(parser->arena, sizeof *mapping);

	mapping->overrides_ids = mapping->ignores_case = true;
	mapping->translates_ids = parser->mode == MAPPING_ID;
	mapping->count = logical->field_count;
	mapping->names = lake_alloc_array(parser->arena, (size_t) mapping->count, sizeof(MappedName));
	for (int i = 0; i < mapping->count; i++)
	{
		const LakeField *field = &logical->fields[i];
		const LakeField *stored = &physical->fields[i];

		mapping->names[i] = (MappedName)
		{
			stored->name, field->id, map_names(parser, field->type, stored->type), stored->id, NULL
		};
	}
	name_mapping_sort(mapping);
	return mapping;
}

DeltaSchema *
delta_schema_parse(LakeArena *arena, const char *text, ColumnMapping mode)
{
	DeltaSchema *schema = lake_alloc(arena, sizeof *schema);
	SchemaParser parser = {.arena = arena, .mode = mode, .schema = schema};
	LakeType	logical = {0};
	LakeType	physical = {0};

	schema->invariants = properties_create(arena);
	parser.scratch = lake_arena_create(arena, "JSON of a Delta schema");
	bytes_map_init(&parser.used_ids, parser.scratch);
	bytes_map_init(&parser.stored_ids, parser.scratch);
	parse_struct(&parser, json_parse(parser.scratch, text_as_bytes(text), "Delta schema"), 0,
				 &logical, &physical);
	schema->logical = (LakeSchema) {.field_count = logical.field_count, .fields = logical.fields};
	schema->physical = (LakeSchema) {.field_count = physical.field_count,
									 .fields = physical.fields};
	lake_schema_index(arena, &schema->logical);
	lake_schema_index(arena, &schema->physical);
	schema->mapping = map_names(&parser, &logical, &physical);
	lake_arena_destroy(parser.scratch);
	return schema;
}
