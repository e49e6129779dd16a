/*
 * Validating a change of a table's definition and turning it into updates.
 *
 * Later commits of the transaction write files with the new field ids and spec
 * id, so the change cannot be rebased onto another definition.
 *
 * Iceberg spec, "Schema Evolution", "Partition Evolution" and Appendix E.
 */
#include <string.h>

#include "base/hash.h"
#include "base/json_writer.h"
#include "base/text.h"
#include "iceberg/metadata/schema_json.h"
#include "iceberg/update/column_properties.h"
#include "iceberg/update/layout_update.h"
#include "iceberg/update/schema_update.h"
#include "iceberg/update/table_evolution.h"
#include "iceberg/update/table_update.h"

/* Hashes everything that determines the ids which a change assigns. */
static uint64_t
definition_hash(LakeArena *arena, const LakeTable *table)
{
	int64_t		numbers[] = {
		table->format_version, metadata_integer(table, "last-column-id"),
		metadata_integer(table, "last-partition-id")
	};
	uint64_t	hash = hash_xxh64(numbers, sizeof numbers, 0);

	for (DefinitionPart part = 0; part < PART_COUNT; part++)
	{
		const PartKeys *keys = &part_keys[part];
		const char *text =
			lake_printf(arena, "%lld %zu %s", (long long) metadata_integer(table, keys->current),
					json_array_count(part_versions(arena, table, part), keys->list),
					part_current_signature(arena, table, part));

		hash = hash_xxh64(text, strlen(text), hash);
	}
	return hash;
}

/* ---- validation ---- */

/* The earliest writers of format version 1 did not keep lists of versions. */
void
definition_check_metadata(LakeArena *arena, const LakeTable *table)
{
	const char *missing = table->uuid == NULL ? "table-uuid" : NULL;

	if (metadata_integer(table, "last-partition-id") < 0)
		missing = "last-partition-id";
	for (DefinitionPart part = 0; part < PART_COUNT; part++)
	{
		if (metadata_integer(table, part_keys[part].current) < 0 ||
			(part != PART_SORT_ORDER && part_current(arena, table, part) == NULL))
			missing = part_keys[part].current;
	}
	if (missing != NULL)
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
						"Commit any change with a current version of Spark or Trino first.",
						"cannot alter a lake table whose metadata has no \"%s\"", missing);
}

static int64_t
highest_field_id(const LakeField *fields, int count, int64_t highest)
{
	for (int i = 0; i < count; i++)
		highest = highest_field_id(fields[i].type->fields, fields[i].type->field_count,
								   fields[i].id > highest ? fields[i].id : highest);
	return highest;
}

/* A reused id would bring back old values, so do not trust the counters alone. */
static void
find_last_ids(const LakeTable *table, int32_t *last_ids)
{
	int64_t		column = metadata_integer(table, "last-column-id");
	int64_t		partition = metadata_integer(table, "last-partition-id");

	if (column < 0 || column > INT32_MAX || partition > INT32_MAX)
		lake_throw(LAKE_ERROR_CORRUPT, "last assigned field id of the table is out of range");
	if (partition < FIRST_PARTITION_ID)
		partition = FIRST_PARTITION_ID - 1;
	for (int i = 0; i < table->schema_count; i++)
		column = highest_field_id(table->schemas[i]->fields,
								  table->schemas[i]->field_count, column);
	for (int i = 0; i < table->spec_count; i++)
	{
		for (int j = 0; j < table->specs[i].field_count; j++)
		{
			if (table->specs[i].fields[j].field_id > partition)
				partition = table->specs[i].fields[j].field_id;
		}
	}
	last_ids[PART_SCHEMA] = (int32_t) column;
	last_ids[PART_SPEC] = (int32_t) partition;
}

/* Rejects dropping a column that the spec or sort order "version" uses. */
static void
check_sources(LakeArena *arena, const LakeSchema *old, const LakeSchema *new,
			  DefinitionPart part, LakeJson *version)
{
	LakeJson   *fields = version == NULL ? json_new_array(arena) : json_get(version, "fields");

	for (size_t i = 0; i < json_array_count(fields, "fields"); i++)
	{
		int32_t		id = json_get_int32(json_array_at(fields, i), "source-id");

		if (lake_schema_find_id(new, id) != NULL || lake_schema_find_id(old, id) == NULL)
			continue;
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED, part == PART_SPEC ?
						"Change the option partition_by first, on format version 2 or later." :
						"Change the option sort_by first.",
						"cannot drop column \"%s\" because the %s of the lake table uses it",
						lake_schema_path(arena, old, id),
						part == PART_SPEC ? "partition spec" : "sort order");
	}
}

static void
check_identifiers(LakeArena *arena, const LakeSchema *old, const LakeSchema *new)
{
	for (int i = 0; i < new->identifier_count; i++)
	{
		int32_t		id = new->identifier_ids[i];
		const LakeField *field = lake_schema_find_id(new, id);

		if ((field == NULL || !field->required) && lake_schema_find_id(old, id) != NULL)
			lake_throw(LAKE_ERROR_UNSUPPORTED,
					   "cannot drop %s \"%s\" because it is an identifier field of the lake table",
					   field == NULL ? "column" : "NOT NULL from column",
					   lake_schema_path(arena, old, id));
	}
}

/*
 * Iceberg's Java library binds every spec to the current schema when it loads a
 * table, and fails if a partition field has the name of an unrelated column.  If that
 * column replaces the field's source, metadata_writer.c renames the partition field.
 */
static void
check_partition_names(const LakeTable *table, const LakeSchema *schema,
					  const TableEvolution *evolution)
{
	for (int i = 0; i < table->spec_count; i++)
	{
		for (int j = 0; j < table->specs[i].field_count; j++)
		{
			const PartitionField *field = &table->specs[i].fields[j];
			const LakeField *old = lake_schema_find_path(table->schema, field->name);
			const LakeField *new = lake_schema_find_path(schema, field->name);
			bool		is_replaced = evolution->replaces_fields && old != NULL &&
				old->id == field->source_id && lake_schema_find_id(schema, old->id) == NULL;

			if (new == NULL || new->id == field->source_id || (old != NULL && old->id == new->id) ||
				(is_replaced && evolution->may_edit_specs))
				continue;
			lake_throw_hint(LAKE_ERROR_UNSUPPORTED, is_replaced ?
							"This catalog cannot rename the partition field.  Rename the column first." :
							"Choose another name, or add the column with the option column_name.",
							"column name \"%s\" conflicts with a current or former partition field",
							field->name);
		}
	}
}

/* Checks a new schema against the resulting spec and sort order. */
static void
check_schema(LakeArena *arena, const LakeTable *table, const TableEvolution *evolution,
			 LakeJson *const *parts)
{
	LakeSchema *schema = lake_schema_copy(arena, evolution->schema);

	lake_schema_index(arena, schema);
	check_identifiers(arena, table->schema, schema);
	for (DefinitionPart part = PART_SPEC; part < PART_COUNT; part++)
		check_sources(arena, table->schema, schema, part,
					  parts[part] != NULL ? parts[part] : part_current(arena, table, part));
	check_partition_names(table, schema, evolution);
}

/* Iceberg spec, "Identifier Field IDs" */
static void
follow_identifiers(LakeArena *arena, const LakeSchema *old, LakeSchema *schema)
{
	int32_t    *ids = lake_alloc_array(arena, (size_t) schema->identifier_count + 1, sizeof *ids);

	for (int i = 0; i < schema->identifier_count; i++)
	{
		const LakeField *field = layout_successor(arena, old, schema, schema->identifier_ids[i]);

		ids[i] = field == NULL ? schema->identifier_ids[i] : field->id;
		if (field != NULL && (lake_type_is_nested(field->type) ||
							  field->type->kind == LAKE_FLOAT || field->type->kind == LAKE_DOUBLE))
			lake_throw(LAKE_ERROR_UNSUPPORTED, "identifier field \"%s\" cannot have type %s",
					   field->name, lake_type_text(arena, field->type));
	}
	schema->identifier_ids = ids;
}

const DefinitionChange *
iceberg_evolve(LakeArena *arena, const LakeTable *table, const TableEvolution *evolution)
{
	LakeArena  *scratch = lake_arena_create(arena, "lake table evolution");
	DefinitionChange *change = lake_alloc(arena, sizeof *change);
	const LakeSchema *schema = evolution->schema != NULL ? evolution->schema : table->schema;
	const char *sort_by = evolution->sort_by;
	LakeJson   *parts[PART_COUNT] = {0};

	definition_check_metadata(scratch, table);
	change->base = definition_hash(scratch, table);
	change->depends_on_rows = evolution->depends_on_rows;
	change->format_version = evolution->format_version != 0 ?
		evolution->format_version : table->format_version;
	schema_check_format_version(change->format_version);
	if (change->format_version < table->format_version)
		lake_throw(LAKE_ERROR_UNSUPPORTED, "cannot downgrade format version %d to %d",
				   table->format_version, change->format_version);
	find_last_ids(table, change->last_ids);
	if (evolution->schema != NULL)
	{
		schema_prepare(scratch, evolution->schema, change->format_version,
					   &change->last_ids[PART_SCHEMA]);
		if (evolution->replaces_fields)
			follow_identifiers(arena, table->schema, evolution->schema);
		parts[PART_SCHEMA] = lake_schema_to_json(scratch, schema);
	}
	if (evolution->partition_by != NULL || evolution->drop_partition != NULL ||
		evolution->replaces_fields)
		parts[PART_SPEC] = layout_build_spec(scratch, table, schema, evolution,
											 &change->last_ids[PART_SPEC]);
	if (sort_by != NULL)
		parts[PART_SORT_ORDER] = layout_build_sort_order(scratch, schema,
														 sort_by[0] == '\0' ? NULL : sort_by);
	else if (evolution->replaces_fields && part_current(scratch, table, PART_SORT_ORDER) != NULL)
		parts[PART_SORT_ORDER] =
			layout_follow_sort_order(scratch, part_current(scratch, table, PART_SORT_ORDER),
									 table->schema, schema);
	if (evolution->schema != NULL)
		check_schema(scratch, table, evolution, parts);
	for (DefinitionPart part = 0; part < PART_COUNT; part++)
		change->parts[part] = parts[part] == NULL ? NULL : json_to_cstring(arena, parts[part]);
	lake_arena_destroy(scratch);
	return change;
}

/* ---- the updates ---- */

bool
definition_change_apply(const DefinitionChange *change, LakeArena *scratch,
						const LakeTable *head, TableUpdates *updates)
{
	TableUpdate upgrade = {.action = UPDATE_FORMAT_VERSION, .number = change->format_version};

	if (definition_hash(scratch, head) != change->base)
		return false;
	if (change->format_version != head->format_version)
		updates_add(updates, upgrade);

	/* A REST catalog checks each part against the schema that precedes it. */
	for (DefinitionPart part = 0; part < PART_COUNT; part++)
	{
		const char *text = change->parts[part];
		LakeJson   *json;

		if (text == NULL)
			continue;
		json = json_parse(updates->arena, text_as_bytes(text),
						  part_keys[part].list);
		if (updates_set_part(updates, head, part, json, change->last_ids[part]) &&
			part == PART_SCHEMA)
			column_properties_update(updates, scratch, head, lake_schema_parse(scratch, json));
	}
	return true;
}
