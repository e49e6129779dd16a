/*
 * Deriving the metadata of a new table from that of another one.
 *
 * A clone's first snapshot has the source's manifest list, so no file is read or written.  The
 * manifests refer to fields, partition specs and sort orders by id, so all of those are kept.
 */
#include <stdckdint.h>
#include <string.h>

#include "base/random.h"
#include "iceberg/metadata/properties.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/update/table_copy.h"
#include "iceberg/update/table_update.h"

bool
iceberg_is_clone(const LakeTable *table)
{
	return iceberg_property(table, PROPERTY_CLONE_OF) != NULL;
}

[[noreturn]] static void
throw_obsolete(const char *member)
{
	lake_throw(LAKE_ERROR_UNSUPPORTED, "cannot clone a table whose metadata lacks \"%s\"", member);
}

/* Does the schema have all columns that a partition spec or sort order uses? */
static bool
fits_schema(LakeJson *layout, const LakeSchema *schema)
{
	LakeJson   *fields = json_get(layout, "fields");

	for (size_t i = 0; i < json_array_count(fields, "fields"); i++)
	{
		int32_t		id;

		if (json_find_int32(json_array_at(fields, i), "source-id", &id) &&
			lake_schema_find_id(schema, id) == NULL)
			return false;
	}
	return true;
}

/*
 * Adds all versions of a part, and selects one.  No snapshot records its layout, so if the current
 * one needs a column that is newer than the schema, the last one that fits takes its place.
 */
static void
copy_part(TableUpdates *updates, const LakeTable *table, DefinitionPart part,
		  const LakeSchema *schema)
{
	LakeJson   *versions = part_versions(updates->arena, table, part);
	bool		is_schema = part == PART_SCHEMA;
	int64_t		wanted = is_schema ? schema->id : metadata_integer(table, part_keys[part].current);
	TableUpdate add = {
		.action = part_add_actions[part],
		.number = metadata_integer(table, is_schema ? "last-column-id" : "last-partition-id")
	};
	TableUpdate select = {.action = part_select_actions[part]};

	for (size_t i = 0; i < json_array_count(versions, part_keys[part].list); i++)
	{
		add.json = json_array_at(versions, i);
		updates_add(updates, add);
		if ((select.json == NULL || select.number != wanted) &&
			(is_schema || schema == table->schema || fits_schema(add.json, schema)))
		{
			select.json = add.json;
			select.number = json_get_int32(add.json, part_keys[part].id);
		}
	}
	if (select.json == NULL)
		throw_obsolete(part_keys[part].list);
	updates_add(updates, select);
}

/*
 * Does a property describe the table's own directories or role, rather than its contents?  One
 * that another release has written might.
 */
static bool
is_private_property(const LakeTable *table, const char *key)
{
	const StoredKey *entry = stored_key_find(PLACE_PROPERTY, key);

	if (stored_key_is_ours(key))
		return entry == NULL || !entry->is_copied;
	return strcmp(key, "gc.enabled") == 0 || property_is_path(table->format, key);
}

static void
copy_properties(TableUpdates *updates, const LakeTable *table, bool is_clone)
{
	LAKE_ARRAY(KeyValue) pairs = {.arena = updates->arena};

	for (int i = 0; i < iceberg_property_count(table); i++)
	{
		KeyValue	pair;

		iceberg_property_at(table, i, &pair.key, &pair.value);
		if (!is_private_property(table, pair.key))
			lake_array_append(&pairs, pair);
	}
	if (is_clone)
	{
		lake_array_append(&pairs, (KeyValue) {PROPERTY_CLONE_OF, table->uuid});
		lake_array_append(&pairs, (KeyValue) {"gc.enabled", "false"});
	}
	updates_change_properties(updates, pairs.items, (int) pairs.count);
}

/* Gives the snapshot the totals of the original, all of which count as added. */
static void
copy_totals(LakeArena *arena, const SnapshotInfo *original, NewSnapshot *snapshot)
{
	LAKE_ARRAY(KeyValue) pairs = {.arena = arena};

	for (int i = 0; i < original->summary_count; i++)
	{
		KeyValue	pair = original->summary[i];

		if (strncmp(pair.key, "total-", strlen("total-")) != 0 || pair.value == NULL)
			continue;
		lake_array_append(&pairs, pair);
		pair.key = lake_printf(arena, "added-%s", pair.key + strlen("total-"));
		if (strcmp(pair.value, "0") != 0)
			lake_array_append(&pairs, pair);
	}
	snapshot->summary = pairs.items;
	snapshot->summary_count = (int) pairs.count;
}

/*
 * The operation is not "append", because incremental readers and cherry-picks would then take only
 * the files that the original snapshot added.
 */
static void
copy_snapshot(TableUpdates *updates, const LakeTable *table, ObjectStore *store,
			  const LakeVersion *version)
{
	LakeArena  *arena = updates->arena;
	const SnapshotInfo *original =
		snapshot_info_read(arena, snapshot_fetch_text(arena, table, store, version->snapshot->id));
	SnapshotRef *main_branch = lake_alloc(arena, sizeof *main_branch);
	NewSnapshot snapshot = {
		.id = original->id,
		.parent_id = -1,
		.sequence_number = original->sequence_number > 0 ? original->sequence_number : 1,
		.timestamp_ms = updates->timestamp_ms,
		.operation = "overwrite",
		.manifest_list = original->manifest_list,
		.schema_id = version->schema->id
	};

	if (snapshot.manifest_list == NULL)
		throw_obsolete("manifest-list");
	if (ckd_add(&snapshot.first_row_id, table->next_row_id, CLONE_ROW_ID_GAP))
		lake_throw(LAKE_ERROR_LIMIT, "the table has no row ids left for a clone");
	copy_totals(arena, original, &snapshot);
	updates_restore_snapshot(updates, table, &snapshot);
	*main_branch = (SnapshotRef) {"main", false, snapshot.id, -1, -1, -1};
	updates_add(updates, (TableUpdate) {.action = UPDATE_SET_SNAPSHOT_REF, .ref = main_branch});
}

const TableUpdates *
iceberg_copy(LakeArena *arena, const LakeTable *table, ObjectStore *store,
			 const LakeVersion *version, const char *location)
{
	TableUpdates *updates = updates_create(arena, NULL, NULL, lake_now_ms());
	char	   *uuid = lake_alloc(arena, 37);

	if (table->uuid == NULL)
		throw_obsolete("table-uuid");
	random_uuid(uuid);
	updates_add(updates, (TableUpdate) {UPDATE_FORMAT_VERSION, .number = table->format_version});
	updates_add(updates, (TableUpdate) {UPDATE_ASSIGN_UUID, .text = uuid});
	updates_add(updates, (TableUpdate) {UPDATE_SET_LOCATION, .text = lake_strdup(arena, location)});
	for (DefinitionPart part = 0; part < PART_COUNT; part++)
		copy_part(updates, table, part, version != NULL ? version->schema : table->schema);
	copy_properties(updates, table, version != NULL);
	if (version != NULL && version->snapshot != NULL)
		copy_snapshot(updates, table, store, version);
	return updates;
}
