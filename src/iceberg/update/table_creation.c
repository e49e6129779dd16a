/*
 * Validating a table definition and turning it into updates.
 *
 * Iceberg spec, "Table Metadata Fields", "Partitioning" and "Sorting".
 */
#include <string.h>

#include "base/json.h"
#include "base/random.h"
#include "iceberg/metadata/properties.h"
#include "iceberg/metadata/schema_json.h"
#include "iceberg/update/layout_update.h"
#include "iceberg/update/schema_update.h"
#include "iceberg/update/table_creation.h"
#include "iceberg/update/table_update.h"
#include "types/type.h"

/*
 * The properties of a new table, unless its definition sets them.  Iceberg's own
 * defaults suit a few large commits, not many small ones.
 */
static const struct
{
	KeyValue	pair;			/* key and value */
	int			min_version;	/* first format version that supports it */
}			defaults[] = {

	{{"write.parquet.compression-codec", "zstd"}, 1},
	{{"write.delete.mode", "merge-on-read"}, 2},
	{{"write.update.mode", "merge-on-read"}, 2},
	{{"write.merge.mode", "merge-on-read"}, 2},
	{{"write.metadata.delete-after-commit.enabled", "true"}, 1},
	{{"write.metadata.previous-versions-max", "10"}, 1},
	{{PROPERTY_MAINTENANCE, "true"}, 1}
};

static bool
has_property(const TableCreation *creation, const char *key)
{
	for (int i = 0; i < creation->property_count; i++)
	{
		if (strcmp(creation->properties[i].key, key) == 0)
			return true;
	}
	return false;
}

void
creation_add_properties(TableUpdates *updates, const TableCreation *creation)
{
	KeyValue	pairs[sizeof defaults / sizeof *defaults];
	int			count = 0;

	for (size_t i = 0; i < sizeof defaults / sizeof *defaults; i++)
	{
		if (creation->format_version >= defaults[i].min_version &&
			!has_property(creation, defaults[i].pair.key))
			pairs[count++] = defaults[i].pair;
	}
	updates_change_properties(updates, pairs, count);
	updates_change_properties(updates, creation->properties, creation->property_count);
}

/*
 * Turns on shredding for a table with a variant column, unless its definition decides.  This is not
 * among the defaults, which also apply to the tables that other engines create through REST.
 */
static void
enable_shredding(TableUpdates *updates, const TableCreation *creation)
{
	const KeyValue pair = {PROPERTY_SHRED_VARIANTS, "true"};
	bool		has_variant = false;

	for (int i = 0; i < creation->schema->field_count; i++)
		has_variant |= creation->schema->fields[i].type->kind == LAKE_VARIANT;
	if (has_variant && !has_property(creation, pair.key))
		updates_change_properties(updates, &pair, 1);
}

/* Adds the schema, the partition spec and the sort order. */
static void
add_definition(TableUpdates *updates, const TableCreation *creation)
{
	LakeArena  *arena = updates->arena;
	LakeSchema *schema = creation->schema;
	const TableEvolution layout = {.partition_by = creation->partition_by};
	int32_t		last_id = 0;
	LakeJson   *spec;

	schema->id = 0;
	for (int i = 0; i < schema->field_count; i++)
		schema->fields[i].id = LAKE_NEW_FIELD;
	schema_prepare(arena, schema, creation->format_version, &last_id);
	updates_set_part(updates, NULL, PART_SCHEMA, lake_schema_to_json(arena, schema),
					 last_id);
	last_id = FIRST_PARTITION_ID - 1;
	spec = layout_build_spec(arena, NULL, schema, &layout, &last_id);
	updates_set_part(updates, NULL, PART_SPEC, spec, last_id);
	updates_set_part(updates, NULL, PART_SORT_ORDER,
					 layout_build_sort_order(arena, schema, creation->sort_by), 0);
}

static TableUpdates *
build_updates(LakeArena *arena, const TableCreation *creation)
{
	TableUpdates *updates = updates_create(arena, NULL, NULL, lake_now_ms());
	char	   *uuid = lake_alloc(arena, 37);
	TableUpdate version = {.action = UPDATE_FORMAT_VERSION, .number = creation->format_version};
	TableUpdate identity = {.action = UPDATE_ASSIGN_UUID, .text = uuid};
	TableUpdate location = {.action = UPDATE_SET_LOCATION};

	random_uuid(uuid);
	if (creation->uuid != NULL)
		identity.text = creation->uuid;
	updates_add(updates, version);
	updates_add(updates, identity);

	/* A REST catalog can choose the location itself. */
	if (creation->location != NULL)
	{
		location.text = lake_strdup(arena, creation->location);
		updates_add(updates, location);
	}
	add_definition(updates, creation);
	enable_shredding(updates, creation);
	creation_add_properties(updates, creation);
	return updates;
}

const TableUpdates *
iceberg_create(LakeArena *arena, const TableCreation *creation)
{
	schema_check_format_version(creation->format_version);
	return build_updates(arena, creation);
}
