/*
 * Creating Delta tables, and changing their schemas.
 *
 * A new table gets the lowest protocol that its types allow, so that old readers can
 * open it.  Changes edit the JSON of the metadata, which preserves what we do not
 * interpret.
 */
#include <string.h>

#include "base/json_writer.h"
#include "base/random.h"
#include "base/text.h"
#include "compute/field_term.h"
#include "delta/write/delta_constraints.h"
#include "delta/write/delta_evolve.h"
#include "delta/write/delta_options.h"
#include "delta/write/delta_properties.h"

#define MAX_COLUMN_ID "delta.columnMapping.maxColumnId"

static LakeBytes
to_bytes(LakeArena *arena, LakeJson *json)
{
	return text_as_bytes(json_to_cstring(arena, json));
}

[[noreturn]] static void
throw_unsupported(const char *what)
{
	lake_throw(LAKE_ERROR_UNSUPPORTED, "table format \"delta\" does not support %s", what);
}

/* ---- new fields ---- */

typedef struct FieldWriter
{
	LakeArena  *arena;
	bool		has_mapping;
	int64_t		last_id;		/* for column mapping */
	Properties *features;		/* that the types need */
} FieldWriter;

static LakeJson *write_type(FieldWriter *writer, const LakeType *type, const char *name);

/* Throws if one of the first count fields of a struct's array has this name. */
static void
check_name_unused(LakeJson *fields, size_t count, const char *name)
{
	lake_check_interrupts();
	for (size_t i = 0; i < count; i++)
	{
		if (text_equal_fold_case(json_get_string(json_array_at(fields, i), "name"), name))
			lake_throw(LAKE_ERROR_INVALID,
					   "Delta column names must differ in more than case: \"%s\"", name);
	}
}

/* Appends a field to the array of a struct. */
static void
write_field(FieldWriter *writer, LakeJson *fields, const LakeField *field)
{
	LakeJson   *json;
	LakeJson   *metadata;
	char		uuid[37];

	check_name_unused(fields, json_array_count(fields, "fields"), field->name);
	if (!writer->has_mapping && strpbrk(field->name, " ,;{}()\n\t=") != NULL)
		lake_throw_hint(LAKE_ERROR_INVALID,
						"Choose another name with the column option column_name.",
						"invalid character in Delta column name \"%s\"", field->name);
	json = json_push_object(fields);
	json_add_string(json, "name", field->name);
	json_add(json, "type", write_type(writer, field->type, field->name));
	json_add_bool(json, "nullable", !field->required);
	metadata = json_add_object(json, "metadata");
	if (field->doc != NULL)
		json_add_string(metadata, "comment", field->doc);
	if (!writer->has_mapping)
		return;
	random_uuid(uuid);
	json_add_int(metadata, "delta.columnMapping.id", ++writer->last_id);
	json_add_string(metadata, "delta.columnMapping.physicalName",
					lake_printf(writer->arena, "col-%s", uuid));
}

static LakeJson *
write_type(FieldWriter *writer, const LakeType *type, const char *name)
{
	const char *primitive = delta_type_name(writer->arena, type);
	const LakeField *members = type->fields;
	LakeJson   *json = json_new_object(writer->arena);

	if (type->kind == LAKE_TIMESTAMP || type->kind == LAKE_VARIANT)
		properties_set(writer->features,
					   type->kind == LAKE_VARIANT ? "variantType" : "timestampNtz", "");
	if (primitive != NULL)
		return json_new_string(writer->arena, primitive);
	if (!lake_type_is_nested(type))
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "column \"%s\" has type %s, which Delta Lake does not support",
				   name, lake_type_text(writer->arena, type));
	json_add_string(json, "type",
					type->kind == LAKE_STRUCT ?
					"struct" : type->kind == LAKE_LIST ? "array" : "map");
	if (type->kind == LAKE_LIST)
	{
		json_add(json, "elementType", write_type(writer, members[0].type, name));
		json_add_bool(json, "containsNull", !members[0].required);
	}
	else if (type->kind == LAKE_MAP)
	{
		json_add(json, "keyType", write_type(writer, members[0].type, name));
		json_add(json, "valueType", write_type(writer, members[1].type, name));
		json_add_bool(json, "valueContainsNull", !members[1].required);
	}
	else
	{
		LakeJson   *fields = json_add_array(json, "fields");

		for (int i = 0; i < type->field_count; i++)
			write_field(writer, fields, &members[i]);
	}
	return json;
}

/* Gives the caller's fields the ids that they have in the parsed schema. */
static void
copy_ids(LakeField *fields, const LakeField *parsed, int count)
{
	for (int i = 0; i < count; i++)
	{
		fields[i].id = parsed[i].id;
		copy_ids(fields[i].type->fields, parsed[i].type->fields, fields[i].type->field_count);
	}
}

/* ---- creation ---- */

/* Returns the names of the columns in the option partition_by, which may be absent or empty. */
static LakeJson *
parse_partition_by(LakeArena *arena, const LakeSchema *schema, const char *text)
{
	LakeJson   *names = json_new_array(arena);
	Properties *seen = properties_create(arena);
	int			count = 0;
	const LakeTerm *terms = text == NULL || text[0] == '\0' ? NULL :
		lake_terms_parse(arena, schema, "partition_by", text, false, &count);

	for (int i = 0; i < count; i++)
	{
		const LakeField *field = terms[i].source;

		if (terms[i].transform.kind != TRANSFORM_IDENTITY)
			throw_unsupported("partition transforms");
		if (lake_schema_find_name(schema, field->name) != field ||
			properties_get(seen, field->name) != NULL)
			lake_throw(LAKE_ERROR_INVALID, "invalid partition column \"%s\"", field->name);
		properties_set(seen, field->name, "");
		json_push_string(names, field->name);
	}
	if (seen->count > 0 && seen->count == schema->field_count)
		lake_throw(LAKE_ERROR_INVALID, "cannot partition a Delta table by all of its columns");
	return names;
}

const TableUpdates *
delta_create(LakeArena *arena, const TableFormat *format, const TableCreation *creation)
{
	static const DeltaProtocol lowest = {.reader_version = 1, .writer_version = 2};
	DeltaUpdates *updates = delta_updates_create(arena, format, creation->location, 0, NULL);
	FieldWriter writer = {.arena = arena, .features = properties_create(arena)};
	LakeSchema *schema = creation->schema;
	const LakeType row = {.kind = LAKE_STRUCT, .field_count = schema->field_count,
	.fields = schema->fields};
	LakeJson   *metadata = json_new_object(arena);
	LakeJson   *file_format = json_add_object(metadata, "format");
	const DeltaDefinition *definition;
	char		id[37];

	if (creation->sort_by != NULL || creation->format_version != format->default_version)
		throw_unsupported(creation->sort_by != NULL ? "option \"sort_by\"" :
						  "option \"format_version\"");
	for (int i = 0; i < creation->property_count; i++)
		writer.has_mapping |= strcmp(creation->properties[i].key, DELTA_MAPPING_PROPERTY) == 0;
	random_uuid(id);
	json_add_string(metadata, "id", id);
	json_add_string(file_format, "provider", "parquet");
	(void) json_add_object(file_format, "options");
	json_add_string(metadata, "schemaString",
					json_to_cstring(arena, write_type(&writer, &row, NULL)));
	json_add(metadata, "partitionColumns",
			 parse_partition_by(arena, schema, creation->partition_by));
	if (writer.has_mapping)
		json_add_string(json_add_object(metadata, "configuration"), MAX_COLUMN_ID,
						lake_printf(arena, "%lld", (long long) writer.last_id));
	json_add_int(metadata, "createdTime", updates->time_ms);
	updates->operation = "CREATE TABLE";
	updates->metadata = to_bytes(arena, metadata);
	updates->protocol = delta_upgrade_protocol(arena, &lowest, writer.features);
	if (updates->protocol.data == NULL)
		updates->protocol = text_as_bytes("{\"minReaderVersion\":1,\"minWriterVersion\":2}");
	definition = delta_set_properties(updates,
									  definition_parse(arena, updates->protocol, updates->metadata),
									  creation->property_count, creation->properties);
	copy_ids(schema->fields, definition->schema->logical.fields, schema->field_count);
	return updates_of_delta(updates);
}

static LakeJson *
partition_names(LakeArena *arena, const DeltaDefinition *definition)
{
	LakeJson   *names = json_new_array(arena);

	for (int i = 0; i < definition->spec.field_count; i++)
		json_push_string(names, definition->spec.fields[i].name);
	return names;
}

const char *
delta_creation_mismatch(LakeArena *arena, ObjectStore *store, const LakeTable *table,
						const TableCreation *creation)
{
	const DeltaDefinition *definition = delta_table(table)->definition;

	(void) store;
	if (creation->format_version != 0 && creation->format_version != table->format_version)
		return "format_version";
	if (creation->partition_by != NULL &&
		strcmp(json_text(parse_partition_by(arena, table->schema, creation->partition_by)),
			   json_text(partition_names(arena, definition))) != 0)
		return "partition_by";
	for (int i = 0; i < creation->property_count; i++)
	{
		const char *value = properties_get(definition->configuration, creation->properties[i].key);

		if (value == NULL || strcmp(value, creation->properties[i].value) != 0)
			return "properties";
	}
	return creation->sort_by != NULL ? "sort_by" : NULL;
}

/* ---- schema changes ---- */

/* b may also have a wider limit, which does not affect how files are read. */
static bool
has_same_type(const LakeField *a, const LakeField *b)
{
	if (!lake_primitive_equal(a->type, b->type) || a->type->field_count != b->type->field_count ||
		!delta_limit_covers(b->type, a->type))
		return false;
	for (int i = 0; i < a->type->field_count; i++)
	{
		const LakeField *left = &a->type->fields[i];
		const LakeField *right = &b->type->fields[i];

		if (left->id != right->id || left->required != right->required ||
			strcmp(left->name, right->name) != 0 || !has_same_type(left, right))
			return false;
	}
	return true;
}

/* Applies the changes that an existing column can undergo to its JSON. */
static void
alter_column(LakeJson *json, const LakeField *old, const LakeField *new)
{
	LakeJson   *metadata = json_find(json, "metadata");

	if (!has_same_type(old, new))
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "table format \"delta\" does not support changing the type or the fields of column \"%s\"",
				   new->name);
	json_add_string(json, "name", new->name);
	json_add_bool(json, "nullable", !new->required);
	if (new->doc != NULL || old->doc != NULL)
		json_add_string(metadata != NULL ? metadata : json_add_object(json, "metadata"), "comment",
						new->doc != NULL ? new->doc : "");
}

/*
 * Makes a column's JSON that of a new column.  The commit must replace all files, whose
 * partition values have to remain valid until then.
 */
static void
replace_column(FieldWriter *writer, const DeltaDefinition *definition, LakeJson *json,
			   const LakeField *new)
{
	LakeJson   *written = json_new_array(writer->arena);

	for (int i = 0; i < definition->spec.field_count; i++)
	{
		if (strcmp(definition->spec.fields[i].name, new->name) == 0)
			throw_unsupported("changing the type of a partition column");
	}
	write_field(writer, written, new);
	json_add(json, "type", json_get(json_array_at(written, 0), "type"));
	json_add(json, "metadata", json_get(json_array_at(written, 0), "metadata"));
	json_add_bool(json, "nullable", !new->required);
}

/* Returns the highest column mapping id, in case the table property understates it. */
static int64_t
highest_id(const LakeField *fields, int count, int64_t highest)
{
	for (int i = 0; i < count; i++)
		highest = highest_id(fields[i].type->fields, fields[i].type->field_count,
							 fields[i].id > highest ? fields[i].id : highest);
	return highest;
}

/* Throws unless the column with this index can be dropped or renamed. */
static void
check_name_can_go(LakeArena *arena, const DeltaDefinition *definition, const RowCheck *check,
				  int column, bool is_dropped)
{
	const char *action = is_dropped ? "drop" : "rename";
	const char *name = definition->schema->logical.fields[column].name;
	const char *listed = properties_get(definition->configuration,
										"delta.dataSkippingStatsColumns");

	if (definition->mode == MAPPING_NONE)
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
						"Create the table WITH (\"delta.columnMapping.mode\" = 'name').",
						"cannot %s a column of a Delta table without column mapping", action);
	delta_check_unconstrained(arena, check, column, action);
	if (listed != NULL && strstr(text_to_lower(arena, listed), text_to_lower(arena, name)) != NULL)
		throw_unsupported("dropping or renaming a column in \"delta.dataSkippingStatsColumns\"");
	if (is_dropped && properties_get(definition->protocol.writer_features, "clustering") != NULL)
		throw_unsupported("dropping columns of a clustered table");
}

/* Returns the JSON of the existing columns that remain, given their old array. */
static LakeJson *
change_columns(FieldWriter *writer, const DeltaDefinition *definition,
			   const TableEvolution *evolution, LakeJson *old_fields, DeltaEvolution *change)
{
	const LakeSchema *old = &definition->schema->logical;
	const LakeSchema *schema = evolution->schema;
	const RowCheck *check = delta_row_check(writer->arena, definition, NULL);
	LakeJson   *fields = json_new_array(writer->arena);
	bool		has_renamed = false;
	int			kept = 0;

	for (int i = 0; i < old->field_count; i++)
	{
		const LakeField *new = kept < schema->field_count ? &schema->fields[kept] : NULL;
		LakeJson   *json = json_array_at(old_fields, (size_t) i);
		bool		has_same_name = new != NULL && strcmp(new->name, old->fields[i].name) == 0;

		if (evolution->replaces_fields && has_same_name && new->id == LAKE_NEW_FIELD)
		{
			delta_check_unconstrained(writer->arena, check, i, "change the type of");
			replace_column(writer, definition, json, new);
			if (!writer->has_mapping)
				json_add_int(json_get(json, "metadata"), DELTA_CONVERSIONS,
							 old->fields[i].conversions % INT32_MAX + 1);
		}
		else if (new == NULL || new->id != old->fields[i].id)
		{
			check_name_can_go(writer->arena, definition, check, i, true);
			change->operation = "DROP COLUMNS";
			continue;
		}
		else
			alter_column(json, &old->fields[i], new);
		if (!has_same_name)
		{
			check_name_can_go(writer->arena, definition, check, i, false);
			change->operation = "RENAME COLUMN";
			has_renamed = true;
		}
		if (has_renamed)
			check_name_unused(fields, (size_t) kept, new->name);
		json_push(fields, json);
		kept++;
	}
	return fields;
}

/* Returns the names in schema of a version's partition columns, or NULL if one is gone. */
static LakeJson *
partition_names_in(LakeArena *arena, const LakeSchema *schema, const DeltaDefinition *version)
{
	LakeJson   *names = json_new_array(arena);

	for (int i = 0; i < version->spec.field_count; i++)
	{
		const LakeField *field = lake_schema_find_id(schema, version->spec.fields[i].source_id);

		lake_check_interrupts();
		if (field == NULL)
			return NULL;
		json_push_string(names, field->name);
	}
	return names;
}

static void
change_schema(LakeArena *arena, const DeltaDefinition *definition, const TableEvolution *evolution,
			  DeltaEvolution *change)
{
	LakeSchema *schema = evolution->schema;
	LakeJson   *metadata = json_parse(arena, definition->metadata_json, "Delta metadata");
	LakeJson   *root = json_parse(arena, text_as_bytes(definition->schema_string), "Delta schema");
	FieldWriter writer = {
		.arena = arena, .has_mapping = definition->mode != MAPPING_NONE,
		.features = properties_create(arena),
		.last_id = highest_id(definition->schema->physical.fields,
							  definition->schema->physical.field_count,
							  definition_number(definition, MAX_COLUMN_ID, 0))
	};
	LakeJson   *fields = change_columns(&writer, definition, evolution, json_get(root, "fields"),
										change);
	int			kept = (int) json_array_count(fields, "fields");
	LakeJson   *partitions = partition_names_in(arena, schema, definition);
	const DeltaDefinition *result;

	if (partitions == NULL)
		throw_unsupported("dropping a partition column");
	if (schema->field_count <= definition->spec.field_count)
		throw_unsupported("dropping the last column that is not a partition column");
	for (int i = kept; i < schema->field_count; i++)
	{
		if (schema->fields[i].id != LAKE_NEW_FIELD)
			throw_unsupported("reordering columns");
		write_field(&writer, fields, &schema->fields[i]);
	}
	json_add(root, "fields", fields);
	json_add(metadata, "partitionColumns", partitions);
	json_add_string(metadata, "schemaString", json_to_cstring(arena, root));
	if (writer.has_mapping)
		json_add_string(json_get(metadata, "configuration"), MAX_COLUMN_ID,
						lake_printf(arena, "%lld", (long long) writer.last_id));
	if (change->operation == NULL)
		change->operation = schema->field_count > kept ? "ADD COLUMNS" : "CHANGE COLUMN";
	change->metadata = to_bytes(arena, metadata);
	change->protocol = delta_upgrade_protocol(arena, &definition->protocol, writer.features);
	result = definition_parse(arena, definition->protocol_json, change->metadata);
	delta_check_writable(result);
	for (int i = 0; i < schema->field_count; i++)
	{
		if (schema->fields[i].id == LAKE_NEW_FIELD)
			copy_ids(&schema->fields[i], &result->schema->logical.fields[i], 1);
	}
}

const DefinitionChange *
delta_evolve(LakeArena *arena, const LakeTable *table, const TableEvolution *evolution)
{
	const DeltaDefinition *definition = delta_table(table)->definition;
	DeltaEvolution *change = lake_alloc(arena, sizeof *change);

	delta_check_writable(definition);
	if (evolution->format_version != 0)
		throw_unsupported("changing the format version");
	if (evolution->partition_by != NULL || evolution->drop_partition != NULL)
		throw_unsupported("changing the partitioning");
	if (evolution->sort_by != NULL || evolution->schema == NULL)
		throw_unsupported("sort orders");
	change->depends_on_rows = evolution->depends_on_rows;
	change_schema(arena, definition, evolution, change);
	return (const DefinitionChange *) (const void *) change;
}

/* ---- restoring ---- */

static bool reads_type(LakeArena *arena, const DeltaDefinition *definition, const LakeType *type,
					   const LakeType *old);

/*
 * Fields are matched by id, which follows a rename.  Only nested fields are
 * checked for NOT NULL.
 */
static bool
reads_fields(LakeArena *arena, const DeltaDefinition *definition, const LakeType *type,
			 const LakeType *old, bool is_top)
{
	int			found = 0;
	BytesMap	by_id;

	bytes_map_init(&by_id, arena);
	for (int i = 0; i < old->field_count; i++)
		bytes_map_add(&by_id, (LakeBytes) {(const uint8_t *) &old->fields[i].id, sizeof(int32_t)},
					  &old->fields[i]);
	for (int i = 0; i < type->field_count; i++)
	{
		const LakeField *field = &type->fields[i];
		const LakeField *before =
			bytes_map_find(&by_id, (LakeBytes) {(const uint8_t *) &field->id, sizeof(int32_t)});

		lake_check_interrupts();
		if ((field->required && !is_top && (before == NULL || !before->required)) ||
			(before != NULL && !reads_type(arena, definition, field->type, before->type)))
			return false;
		found += before != NULL;
	}

	/*
	 * DROP COLUMN needs column mapping and leaves some column.  Otherwise the
	 * table was replaced, and its schema would hide the old values.
	 */
	return found == old->field_count || (found > 0 && definition->mode != MAPPING_NONE);
}

static bool
reads_type(LakeArena *arena, const DeltaDefinition *definition, const LakeType *type,
		   const LakeType *old)
{
	const Properties *features = definition->protocol.reader_features;

	if (lake_type_is_nested(old))
		return type->kind == old->kind && reads_fields(arena, definition, type, old, false);
	if (lake_primitive_equal(old, type))
		return delta_limit_covers(type, old);
	return delta_type_widens(old, type) &&
		(properties_get(features, "typeWidening") != NULL ||
		 properties_get(features, "typeWidening-preview") != NULL);
}

static bool
reads_columns(LakeArena *arena, const DeltaDefinition *definition, const DeltaDefinition *earlier)
{
	const LakeSchema *new = &definition->schema->logical;
	const LakeSchema *old = &earlier->schema->logical;

	/* Files from before column mapping have no field ids. */
	return (definition->mode == earlier->mode ||
			(definition->mode == MAPPING_NAME && earlier->mode == MAPPING_NONE)) &&
		reads_fields(arena, definition,
					 &(LakeType) {.field_count = new->field_count, .fields = new->fields},
					 &(LakeType) {.field_count = old->field_count, .fields = old->fields}, true);
}

bool
definition_reads_files_of(LakeArena *arena, const DeltaDefinition *definition,
						  const DeltaDefinition *earlier)
{
	if (definition->spec.field_count != earlier->spec.field_count)
		return false;
	for (int i = 0; i < earlier->spec.field_count; i++)
	{
		if (definition->spec.fields[i].source_id != earlier->spec.fields[i].source_id)
			return false;
	}
	return reads_columns(arena, definition, earlier);
}

LakeBytes
metadata_for_files_of(LakeArena *arena, const DeltaDefinition *definition,
					  const DeltaDefinition *earlier)
{
	LakeJson   *metadata = json_parse(arena, definition->metadata_json, "Delta metadata");
	const Properties *features = earlier->protocol.reader_features;
	LakeJson   *partitions = partition_names_in(arena, &definition->schema->logical, earlier);

	if (partitions != NULL && earlier->spec.field_count < definition->schema->logical.field_count &&
		reads_columns(arena, definition, earlier))
	{
		json_add(metadata, "partitionColumns", partitions);
		return to_bytes(arena, metadata);
	}
	if (definition->mode != earlier->mode)
		throw_unsupported("restoring a schema from before a change of the column mapping mode");
	for (int i = 0; i < features->count; i++)
	{
		if (properties_get(definition->protocol.reader_features, features->items[i].key) == NULL)
			throw_unsupported("restoring a schema from before a feature was dropped");
	}
	json_add_string(metadata, "schemaString", earlier->schema_string);
	json_add(metadata, "partitionColumns", partition_names(arena, earlier));
	return to_bytes(arena, metadata);
}
