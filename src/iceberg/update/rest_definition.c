/*
 * Validating the schemas, partition specs and sort orders that a REST client sends.
 *
 * Ids are assigned as in Iceberg's Java library, because clients predict them and write them
 * into manifests.  That library refuses to load a table whose parts do not fit together.
 *
 * Iceberg spec, "Schema Evolution", "Partitioning" and "Sorting".
 */
#include <string.h>

#include "base/json_writer.h"
#include "base/text.h"
#include "iceberg/metadata/metadata.h"
#include "iceberg/metadata/schema_json.h"
#include "iceberg/update/layout_update.h"
#include "iceberg/update/metadata_writer.h"
#include "iceberg/update/rest_definition.h"
#include "iceberg/update/schema_update.h"
#include "iceberg/update/table_evolution.h"

typedef struct PartVersion
{
	int64_t		id;
	LakeJson   *json;
	const char *signature;
} PartVersion;

typedef struct PartVersions
{
	LAKE_ARRAY(PartVersion) all;
	int64_t		current_id;		/* these two are -1 if there is none */
	int64_t		last_added_id;
} PartVersions;

struct RestDefinition
{
	LakeArena  *arena;
	TableUpdates *updates;
	const LakeTable *base;
	const LakeSchema *schema;	/* the current one, or NULL */
	const LakeSchema *requested;	/* the same before renumbering, or NULL */
	const LakeSchema *unselected;	/* one that was added since, or NULL */
	PartVersions parts[PART_COUNT];
};

RestDefinition *
rest_definition_create(TableUpdates *updates, const LakeTable *base)
{
	LakeArena  *arena = updates->arena;
	RestDefinition *definition = lake_alloc(arena, sizeof *definition);

	*definition = (RestDefinition) {.arena = arena, .updates = updates, .base = base};
	if (base != NULL)
	{
		definition_check_metadata(arena, base);
		updates_require_definition(updates, base);
		definition->schema = base->schema;
	}
	for (DefinitionPart part = 0; part < PART_COUNT; part++)
	{
		PartVersions *versions = &definition->parts[part];
		LakeJson   *list = base == NULL ? json_new_array(arena) : part_versions(arena, base, part);

		lake_array_init(&versions->all, arena);
		versions->current_id = base == NULL ? -1 : metadata_integer(base, part_keys[part].current);
		versions->last_added_id = -1;
		for (size_t i = 0; i < json_array_count(list, part_keys[part].list); i++)
		{
			LakeJson   *json = json_array_at(list, i);
			PartVersion version = {
				json_get_int32(json, part_keys[part].id), json, part_signature(arena, part, json)
			};

			lake_array_append(&versions->all, version);
		}
	}
	return definition;
}

const LakeSchema *
rest_definition_schema(const RestDefinition *definition)
{
	if (definition->schema == NULL)
		lake_throw(LAKE_ERROR_INVALID, "the table has no current schema");
	return definition->schema;
}

/* ---- schemas ---- */

/* Checks what schema_prepare() leaves to its callers, and advances *last_id. */
static void
check_types(const LakeField *fields, int count, int32_t *last_id)
{
	for (const LakeField *field = fields; count-- > 0; field++)
	{
		if (field->type->kind == LAKE_UNSUPPORTED)
			lake_throw(LAKE_ERROR_UNSUPPORTED, "the type of field \"%s\" is not supported",
					   field->name);
		if (field->type->kind == LAKE_UNKNOWN && field->required)
			lake_throw(LAKE_ERROR_INVALID, "field \"%s\" of type unknown must be optional",
					   field->name);
		if (value_form(field->type) == VALUE_NONE &&
			(field->initial_default != NULL || field->write_default != NULL))
			lake_throw(LAKE_ERROR_INVALID, "field \"%s\" cannot have a default", field->name);
		if (field->id > *last_id)
			*last_id = field->id;
		check_types(field->type->fields, field->type->field_count, last_id);
	}
}

/* Iceberg spec, "Identifier Field IDs" */
static void
check_identifier(const LakeField *fields, int count, int32_t id)
{
	int			index = lake_fields_find_member(fields, count, id);
	const LakeType *type = index >= 0 && fields[index].required ? fields[index].type : NULL;

	if (type != NULL && fields[index].id != id)
		check_identifier(type->fields, type->field_count, id);
	else if (type == NULL || value_form(type) == VALUE_NONE || type->kind == LAKE_FLOAT ||
			 type->kind == LAKE_DOUBLE)
		lake_throw(LAKE_ERROR_INVALID, "field %d cannot be an identifier field", id);
}

static LakeJson *
parse_schema(LakeArena *arena, LakeJson *json, int format_version, int32_t *last_id)
{
	LakeSchema *schema = lake_schema_parse(arena, json);

	check_types(schema->fields, schema->field_count, last_id);
	schema_prepare(arena, schema, format_version, last_id);
	lake_check_key_fields((size_t) schema->identifier_count, "identifier");
	for (int i = 0; i < schema->identifier_count; i++)
		check_identifier(schema->fields, schema->field_count, schema->identifier_ids[i]);
	return lake_schema_to_json(arena, schema);
}

/* Checks that files written with the schema "old" can be read with these fields. */
static void
check_evolution(const LakeSchema *old, const LakeField *fields, int count)
{
	for (const LakeField *field = fields; count-- > 0; field++)
	{
		const LakeField *before = lake_schema_find_id(old, field->id);

		lake_check_interrupts();
		if (field->required &&
			(before == NULL ? field->initial_default == NULL : !before->required))
			lake_throw_hint(LAKE_ERROR_INVALID, "Use ALTER TABLE, which checks the rows.",
							"cannot require field \"%s\", which existing rows may lack",
							field->name);
		if (before == NULL || before->type->kind == LAKE_UNKNOWN)
			continue;
		if (!lake_primitive_equal(before->type, field->type) &&
			!lake_type_widens(before->type, field->type))
			lake_throw(LAKE_ERROR_INVALID, "the new type of field \"%s\" cannot read existing rows",
					   field->name);
		check_evolution(old, field->type->fields, field->type->field_count);
	}
}

/* Translates an id of the requested schema to the renumbered one. */
static int32_t
fresh_id(LakeArena *arena, const LakeSchema *requested, const LakeSchema *fresh, int32_t id)
{
	const char *path = lake_schema_path(arena, requested, id);
	const LakeField *field = path == NULL ? NULL : lake_schema_find_path(fresh, path);

	if (field == NULL)
		lake_throw(LAKE_ERROR_INVALID, "the schema has no field %d", id);
	return field->id;
}

/* ---- partition specs and sort orders ---- */

/* Checks a spec or sort order against a schema. */
static void
check_sources(LakeArena *arena, const LakeSchema *schema, DefinitionPart part, LakeJson *json)
{
	LakeJson   *fields = json_get(json, "fields");

	for (size_t i = 0; i < json_array_count(fields, "fields"); i++)
	{
		LakeJson   *field = json_array_at(fields, i);
		int32_t		id = json_get_int32(field, "source-id");
		const LakeField *source = lake_schema_find_id(schema, id);
		LakeTransform transform = transform_parse(arena, json_get_string(field, "transform"));

		if (part == PART_SPEC && transform.kind == TRANSFORM_VOID)
			continue;
		if (lake_fields_find_member(schema->fields, schema->field_count, id) < 0)
			lake_throw(LAKE_ERROR_INVALID, "the schema has no source column %d for the %s", id,
					   part == PART_SPEC ? "partition spec" : "sort order");
		if (transform.kind == TRANSFORM_UNKNOWN || value_form(source->type) == VALUE_NONE ||
			transform_result_type(arena, &transform, source->type) == NULL)
			lake_throw(LAKE_ERROR_INVALID, "cannot apply transform %s to column \"%s\"",
					   transform.text, source->name);
	}
}

static void
copy_word(LakeArena *arena, LakeJson *to, LakeJson *from, const char *key, const char *a,
		  const char *b)
{
	const char *word = text_to_lower(arena, json_get_string(from, key));

	if (strcmp(word, a) != 0 && strcmp(word, b) != 0)
		lake_throw(LAKE_ERROR_INVALID, "\"%s\" must be %s or %s", key, a, b);
	json_add_string(to, key, word);
}

/* Returns the known members of a spec or sort order.  json is NULL for one without fields. */
static LakeJson *
parse_layout(const RestDefinition *definition, DefinitionPart part, LakeJson *json,
			 int format_version, int32_t *last_id)
{
	LakeArena  *arena = definition->arena;
	LakeJson   *result = json_new_object(arena);
	LakeJson   *fields = json_add_array(result, "fields");
	size_t		count = json == NULL ? 0 : json_array_count(json_get(json, "fields"), "fields");

	lake_check_key_fields(count, part == PART_SPEC ? "partition spec" : "sort order");
	*last_id = FIRST_PARTITION_ID - 1;
	for (int i = 0; i < (int) count; i++)
	{
		LakeJson   *from = json_array_at(json_get(json, "fields"), (size_t) i);
		LakeJson   *to = json_push_object(fields);
		int32_t		source = json_get_int32(from, "source-id");
		int32_t		id = FIRST_PARTITION_ID + i;

		if (definition->requested != NULL)
			source = fresh_id(arena, definition->requested, definition->schema, source);
		else
			(void) json_find_int32(from, "field-id", &id);
		json_add_string(to, "transform", text_to_lower(arena, json_get_string(from, "transform")));
		json_add_int(to, "source-id", source);
		if (part == PART_SORT_ORDER)
		{
			copy_word(arena, to, from, "direction", "asc", "desc");
			copy_word(arena, to, from, "null-order", "nulls-first", "nulls-last");
			continue;
		}
		if (id < FIRST_PARTITION_ID || id > LAKE_MAX_USER_FIELD_ID ||
			(format_version == 1 && id != FIRST_PARTITION_ID + i))
			lake_throw(LAKE_ERROR_INVALID, "invalid partition field id %d", id);
		json_add_string(to, "name", json_get_string(from, "name"));
		json_add_int(to, "field-id", id);
		*last_id = id > *last_id ? id : *last_id;
	}
	/* DuckDB selects a schema only after adding the spec that needs it. */
	if (count > 0)
		check_sources(arena, definition->unselected != NULL ? definition->unselected :
					  rest_definition_schema(definition), part, result);
	return result;
}

/* Checks a field of a spec.  by_id has the fields before it, in any spec, that are not void. */
static void
check_partition_field(const LakeTable *table, const LakePartitionSpec *spec, PartitionField *field,
					  BytesMap *by_id)
{
	const LakeField *column = lake_schema_find_path(table->schema, field->name);
	LakeBytes	key = {(const uint8_t *) &field->field_id, sizeof field->field_id};
	const PartitionField *first = bytes_map_find(by_id, key);
	bool		is_valid = field->name[0] != '\0' &&
		(column == NULL || column->id == field->source_id);

	lake_check_interrupts();
	for (const PartitionField *other = spec->fields; other < field; other++)
		is_valid &= other->field_id != field->field_id && strcmp(other->name, field->name) != 0;
	if (field->transform.kind != TRANSFORM_VOID && first == NULL)
		bytes_map_add(by_id, key, field);
	else if (field->transform.kind != TRANSFORM_VOID)
		is_valid &= first->source_id == field->source_id &&
			text_equal_ignore_case(first->transform.text, field->transform.text);
	if (!is_valid)
		lake_throw(LAKE_ERROR_INVALID,
				   "partition field \"%s\" conflicts with a column or another partition field",
				   field->name);
}

/* ---- the updates ---- */

static PartVersion *
find_version(const PartVersions *versions, int64_t id)
{
	lake_check_interrupts();
	for (size_t i = 0; i < versions->all.count; i++)
	{
		if (versions->all.items[i].id == id)
			return &versions->all.items[i];
	}
	return NULL;
}

void
rest_definition_add(RestDefinition *definition, DefinitionPart part, LakeJson *json,
					int format_version)
{
	PartVersions *versions = &definition->parts[part];
	PartVersion new = {.id = part == PART_SORT_ORDER ? 1 : 0};
	int32_t		last_id = 0;

	new.json = part == PART_SCHEMA ?
		parse_schema(definition->arena, json, format_version, &last_id) :
		parse_layout(definition, part, json, format_version, &last_id);
	if (part == PART_SCHEMA)
		definition->unselected = lake_schema_parse(definition->arena, new.json);
	new.signature = part_signature(definition->arena, part, new.json);
	for (size_t i = 0; i < versions->all.count; i++)
	{
		const PartVersion *old = &versions->all.items[i];

		if (strcmp(old->signature, new.signature) == 0)
		{
			versions->last_added_id = old->id;
			return;
		}
		if (old->id >= new.id)
			new.id = old->id + 1;
	}
	if (part == PART_SORT_ORDER && json_array_count(json_get(new.json, "fields"), "fields") == 0)
		new.id = 0;
	json_add_int(new.json, part_keys[part].id, new.id);
	lake_array_append(&versions->all, new);
	versions->last_added_id = new.id;
	updates_add(definition->updates, (TableUpdate) {.action = part_add_actions[part],
													.json = new.json, .number = last_id});

	/* DuckDB selects a new table's schema only after adding its snapshot. */
	if (part == PART_SCHEMA && definition->schema == NULL)
		rest_definition_select(definition, part, LAST_ADDED);
}

void
rest_definition_select(RestDefinition *definition, DefinitionPart part, int32_t id)
{
	PartVersions *versions = &definition->parts[part];
	const PartVersion *version = find_version(versions,
											  id == LAST_ADDED ? versions->last_added_id : id);

	if (version == NULL)
		lake_throw(LAKE_ERROR_INVALID, "the table has no %s %d", part_keys[part].id, id);
	if (part == PART_SCHEMA)
		definition->unselected = NULL;
	if (version->id == versions->current_id)
		return;
	versions->current_id = version->id;
	if (part == PART_SCHEMA)
		definition->schema = lake_schema_parse(definition->arena, version->json);
	updates_add(definition->updates, (TableUpdate) {.action = part_select_actions[part],
													.json = version->json, .number = id});
}

void
rest_definition_remove(RestDefinition *definition, DefinitionPart part, int64_t id)
{
	PartVersion *version = find_version(&definition->parts[part], id);
	UpdateAction action = part == PART_SCHEMA ? UPDATE_REMOVE_SCHEMA : UPDATE_REMOVE_SPEC;

	if (version == NULL)
		return;
	if (id == definition->parts[part].current_id)
		lake_throw(LAKE_ERROR_INVALID, "cannot remove %s %d", part_keys[part].current, (int) id);

	/* Keep its id reserved, since files may still refer to it. */
	version->signature = "";
	updates_add(definition->updates, (TableUpdate) {.action = action, .number = id});
}

void
rest_definition_initialize(RestDefinition *definition, LakeJson *request, int format_version)
{
	LakeArena  *arena = definition->arena;
	LakeJson   *parts[PART_COUNT] = {
		json_get(request, "schema"), json_find(request, "partition-spec"),
		json_find(request, "write-order")
	};
	LakeSchema *schema = lake_schema_parse(arena, parts[PART_SCHEMA]);
	int32_t		last_id = 0;

	definition->requested = lake_schema_parse(arena, parts[PART_SCHEMA]);
	schema->index = NULL;
	for (int i = 0; i < schema->field_count; i++)
		schema->fields[i].id = LAKE_NEW_FIELD;
	schema_prepare(arena, schema, format_version, &last_id);
	for (int i = 0; i < schema->identifier_count; i++)
		schema->identifier_ids[i] = fresh_id(arena, definition->requested, schema,
											 schema->identifier_ids[i]);
	parts[PART_SCHEMA] = lake_schema_to_json(arena, schema);
	for (DefinitionPart part = 0; part < PART_COUNT; part++)
	{
		rest_definition_add(definition, part, parts[part], format_version);
		rest_definition_select(definition, part, LAST_ADDED);
	}
}

const LakeTable *
rest_definition_finish(RestDefinition *definition, const LakeSchema *old)
{
	LakeArena  *arena = definition->arena;
	const LakeSchema *schema = rest_definition_schema(definition);
	const LakeTable *table;
	BytesMap	by_id;

	for (DefinitionPart part = PART_SPEC; part < PART_COUNT; part++)
	{
		const PartVersions *versions = &definition->parts[part];
		const PartVersion *current = find_version(versions, versions->current_id);

		if (current != NULL)
			check_sources(arena, schema, part, current->json);
		else if (definition->base == NULL)
			lake_throw(LAKE_ERROR_INVALID, "the new table has no %s", part_keys[part].current);
	}
	if (old != NULL)
		check_evolution(old, schema->fields, schema->field_count);
	table = iceberg_metadata_parse(arena,
								   metadata_apply(arena, definition->base, definition->updates),
								   "of the request");
	bytes_map_init(&by_id, arena);
	for (int i = 0; i < table->spec_count; i++)
	{
		for (int j = 0; j < table->specs[i].field_count; j++)
			check_partition_field(table, &table->specs[i], &table->specs[i].fields[j], &by_id);
	}
	return table;
}
