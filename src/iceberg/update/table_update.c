/*
 * Collecting the requirements and updates of a transaction's commits.
 *
 * Iceberg REST catalog specification, TableRequirement and TableUpdate.
 */
#include <stdlib.h>
#include <string.h>

#include "base/bytes_map.h"
#include "base/json_writer.h"
#include "base/sort.h"
#include "base/text.h"
#include "iceberg/update/table_update.h"

static void
require(TableUpdates *updates, RequirementKind kind, const char *name, int64_t id)
{
	TableRequirement requirement = {kind, lake_strdup(updates->arena, name), id};

	lake_array_append(&updates->requirements, requirement);
}

TableUpdates *
updates_create(LakeArena *arena, const LakeTable *head,
			   const TableUpdates *previous, int64_t timestamp_ms)
{
	TableUpdates *updates = lake_alloc(arena, sizeof *updates);

	updates->arena = arena;
	updates->previous = previous;
	updates->timestamp_ms = timestamp_ms;
	lake_array_init(&updates->requirements, arena);
	lake_array_init(&updates->updates, arena);
	if (head == NULL)
		require(updates, ASSERT_CREATE, "", 0);
	else if (head->uuid != NULL)
		require(updates, ASSERT_TABLE_UUID, head->uuid, 0);
	return updates;
}

void
updates_require_ref(TableUpdates *updates, const char *name, int64_t snapshot_id)
{
	require(updates, ASSERT_REF_SNAPSHOT_ID, name, snapshot_id);
}

void
updates_add(TableUpdates *updates, TableUpdate update)
{
	lake_array_append(&updates->updates, update);
}

/* ---- the definition ---- */

/* The member of table metadata that each of these requirements is about */
static const char *const required_members[] = {
	[ASSERT_CURRENT_SCHEMA_ID] = "current-schema-id",
	[ASSERT_LAST_FIELD_ID] = "last-column-id",
	[ASSERT_DEFAULT_SPEC_ID] = "default-spec-id",
	[ASSERT_LAST_PARTITION_ID] = "last-partition-id",
	[ASSERT_DEFAULT_SORT_ORDER_ID] = "default-sort-order-id"
};

const UpdateAction part_add_actions[PART_COUNT] = {
	UPDATE_ADD_SCHEMA, UPDATE_ADD_SPEC, UPDATE_ADD_SORT_ORDER
};
const UpdateAction part_select_actions[PART_COUNT] = {
	UPDATE_SET_CURRENT_SCHEMA, UPDATE_SET_DEFAULT_SPEC, UPDATE_SET_DEFAULT_SORT_ORDER
};

/* Requires that a member of the table's metadata still has head's value. */
static void
require_member(TableUpdates *updates, const LakeTable *head, RequirementKind kind)
{
	require(updates, kind, "", metadata_integer(head, required_members[kind]));
}

void
updates_require_definition(TableUpdates *updates, const LakeTable *head)
{
	for (RequirementKind kind = ASSERT_CURRENT_SCHEMA_ID;
		 kind <= ASSERT_DEFAULT_SORT_ORDER_ID; kind++)
		require_member(updates, head, kind);
}

/*
 * Adds the requirements that Iceberg's Java client sends for a change of one part.  That
 * client states none about the other parts, so every catalog has to check by itself that
 * they fit together, as when a column is dropped while it becomes a partition source.
 */
static void
require_part(TableUpdates *updates, const LakeTable *head, DefinitionPart part, bool is_added)
{
	static const RequirementKind current[PART_COUNT] = {
		ASSERT_CURRENT_SCHEMA_ID, ASSERT_DEFAULT_SPEC_ID, ASSERT_DEFAULT_SORT_ORDER_ID
	};

	if (is_added && part != PART_SORT_ORDER)
		require_member(updates, head,
					   part == PART_SCHEMA ? ASSERT_LAST_FIELD_ID : ASSERT_LAST_PARTITION_ID);
	require_member(updates, head, current[part]);
}

/*
 * Sets the id of a version as a REST catalog would: to that of an equivalent
 * version, which is returned, or else to the next one, returning LAST_ADDED.
 */
static int64_t
choose_id(LakeArena *arena, const LakeTable *head, DefinitionPart part, LakeJson *version)
{
	const PartKeys *keys = &part_keys[part];
	const char *signature = part_signature(arena, part, version);
	LakeJson   *versions = part_versions(arena, head, part);
	int64_t		next = 1;

	for (size_t i = 0; i < json_array_count(versions, keys->list); i++)
	{
		int64_t		id = json_get_int32(json_array_at(versions, i), keys->id);

		lake_check_interrupts();
		if (strcmp(part_signature(arena, part, json_array_at(versions, i)), signature) == 0)
		{
			json_add_int(version, keys->id, id);
			return id;
		}
		if (id >= next)
			next = id + 1;
	}
	/* The unsorted order keeps its reserved id. */
	if (part != PART_SORT_ORDER || json_get_int32(version, keys->id) != 0)
		json_add_int(version, keys->id, next);
	return LAST_ADDED;
}

bool
updates_set_part(TableUpdates *updates, const LakeTable *head, DefinitionPart part,
				 LakeJson *version, int32_t last_id)
{
	TableUpdate add = {.action = part_add_actions[part], .json = version, .number = last_id};
	TableUpdate select = {
		.action = part_select_actions[part], .json = version, .number = LAST_ADDED
	};

	if (head != NULL)
	{
		LakeArena  *scratch = lake_arena_create(updates->arena, "table definition");

		select.number = choose_id(scratch, head, part, version);
		lake_arena_destroy(scratch);
		if (select.number == metadata_integer(head, part_keys[part].current))
			return false;
		require_part(updates, head, part, select.number == LAST_ADDED);
	}
	if (select.number == LAST_ADDED)
		updates_add(updates, add);
	updates_add(updates, select);
	return true;
}

DefinitionPart
update_selected_part(const TableUpdate *update)
{
	DefinitionPart part = 0;

	while (part < PART_COUNT && part_select_actions[part] != update->action)
		part++;
	return part;
}

/* ---- snapshots ---- */

static LakeJson *
snapshot_to_json(LakeArena *arena, const NewSnapshot *snapshot, int format_version)
{
	LakeJson   *json = json_new_object(arena);
	LakeJson   *summary;

	if (format_version >= 2)
		json_add_int(json, "sequence-number", snapshot->sequence_number);
	json_add_int(json, "snapshot-id", snapshot->id);
	if (snapshot->parent_id != -1)
		json_add_int(json, "parent-snapshot-id", snapshot->parent_id);
	json_add_int(json, "timestamp-ms", snapshot->timestamp_ms);
	summary = json_add_object(json, "summary");
	json_add_string(summary, "operation", snapshot->operation);
	json_add_strings(summary, snapshot->summary, snapshot->summary_count);
	json_add_string(json, "manifest-list", snapshot->manifest_list);
	json_add_int(json, "schema-id", snapshot->schema_id);
	if (format_version >= 3)
	{
		json_add_int(json, "first-row-id", snapshot->first_row_id);
		json_add_int(json, "added-rows", snapshot->added_rows);
	}
	return json;
}

void
updates_restore_snapshot(TableUpdates *updates, const LakeTable *head,
						 const NewSnapshot *snapshot)
{
	TableUpdate update = {
		.action = UPDATE_ADD_SNAPSHOT,
		.json = snapshot_to_json(updates->arena, snapshot, head->format_version)
	};

	updates_add(updates, update);
}

void
updates_add_snapshot(TableUpdates *updates, const LakeTable *head,
					 const NewSnapshot *snapshot)
{
	/* The new rows have been validated against this schema only. */
	require(updates, ASSERT_CURRENT_SCHEMA_ID, "", snapshot->schema_id);
	updates_restore_snapshot(updates, head, snapshot);
	updates->timestamp_ms = snapshot->timestamp_ms;
}

void
updates_remove_snapshots(TableUpdates *updates, const LakeTable *head,
						 const int64_t *ids, int count)
{
	int64_t    *copy = lake_alloc_array(updates->arena, (size_t) count, sizeof *ids);
	TableUpdate update = {.action = UPDATE_REMOVE_SNAPSHOTS, .count = count, .ids = copy};
	size_t		ref_count;
	const SnapshotRef *refs = iceberg_refs(updates->arena, head, &ref_count);

	/* The catalog would silently drop a ref that has moved to one of them. */
	for (size_t i = 0; i < ref_count; i++)
		updates_require_ref(updates, refs[i].name, refs[i].snapshot_id);
	if (head->current_snapshot == NULL)
		updates_require_ref(updates, "main", -1);
	memcpy(copy, ids, (size_t) count * sizeof *ids);
	updates_add(updates, update);
}

/* ---- refs ---- */

void
snapshot_ref_to_json(LakeJson *object, const SnapshotRef *ref)
{
	json_add_int(object, "snapshot-id", ref->snapshot_id);
	json_add_string(object, "type", ref->is_tag ? "tag" : "branch");
	if (ref->max_ref_age_ms != -1)
		json_add_int(object, "max-ref-age-ms", ref->max_ref_age_ms);
	if (ref->max_snapshot_age_ms != -1)
		json_add_int(object, "max-snapshot-age-ms", ref->max_snapshot_age_ms);
	if (ref->min_snapshots_to_keep != -1)
		json_add_int(object, "min-snapshots-to-keep", ref->min_snapshots_to_keep);
}

bool
snapshot_ref_same_settings(const SnapshotRef *a, const SnapshotRef *b)
{
	return a->is_tag == b->is_tag && a->max_ref_age_ms == b->max_ref_age_ms &&
		a->max_snapshot_age_ms == b->max_snapshot_age_ms &&
		a->min_snapshots_to_keep == b->min_snapshots_to_keep;
}

void
updates_reinstate_snapshot(TableUpdates *updates, LakeBytes json)
{
	const char *text = lake_strndup(updates->arena, (const char *) json.data, json.len);

	updates_add(updates, (TableUpdate) {.action = UPDATE_REINSTATE_SNAPSHOT, .text = text});
}

void
updates_set_ref(TableUpdates *updates, const LakeTable *head, const SnapshotRef *ref)
{
	LakeArena  *scratch = lake_arena_create(updates->arena, "table refs");
	const SnapshotRef *old = iceberg_find_ref(scratch, head, ref->name);
	SnapshotRef *copy = lake_alloc(updates->arena, sizeof *copy);
	TableUpdate update = {.action = UPDATE_SET_SNAPSHOT_REF, .ref = copy};

	*copy = *ref;
	copy->name = lake_strdup(updates->arena, ref->name);

	/* The update replaces the whole ref, so repeat unchanged settings. */
	if (old != NULL && ref->max_ref_age_ms == -1)
		copy->max_ref_age_ms = old->max_ref_age_ms;
	if (old != NULL && ref->max_snapshot_age_ms == -1)
		copy->max_snapshot_age_ms = old->max_snapshot_age_ms;
	if (old != NULL && ref->min_snapshots_to_keep == -1)
		copy->min_snapshots_to_keep = old->min_snapshots_to_keep;
	updates_require_ref(updates, ref->name, old == NULL ? -1 : old->snapshot_id);
	updates_add(updates, update);
	lake_arena_destroy(scratch);
}

void
updates_move_branch(TableUpdates *updates, const LakeTable *head,
					const char *name, int64_t snapshot_id)
{
	SnapshotRef ref = {
		.name = name,
		.snapshot_id = snapshot_id,
		.max_ref_age_ms = -1,
		.max_snapshot_age_ms = -1,
		.min_snapshots_to_keep = -1
	};

	updates_set_ref(updates, head, &ref);
}

void
updates_remove_ref(TableUpdates *updates, const SnapshotRef *ref)
{
	TableUpdate update = {
		.action = UPDATE_REMOVE_SNAPSHOT_REF,
		.text = lake_strdup(updates->arena, ref->name)
	};

	updates_require_ref(updates, ref->name, ref->snapshot_id);
	updates_add(updates, update);
}

/* ---- properties ---- */

static void
check_property_key(const char *key)
{
	static const char *const reserved[] = {
		"format-version", "uuid", "snapshot-count", "current-snapshot-summary",
		"current-snapshot-id", "current-snapshot-timestamp-ms",
		"current-schema", "default-partition-spec", "default-sort-order"
	};

	if (names_contain(reserved, sizeof reserved / sizeof *reserved, key))
		lake_throw(LAKE_ERROR_INVALID,
				   "table property \"%s\" is reserved", key);
	if (key[0] == '\0')
		lake_throw(LAKE_ERROR_INVALID,
				   "the name of a table property must not be empty");
}

void
updates_change_properties(TableUpdates *updates, const KeyValue *pairs, int count)
{
	LakeArena  *arena = updates->arena;
	KeyValue   *removed = lake_alloc_array(arena, (size_t) count, sizeof *removed);
	KeyValue   *kept = lake_alloc_array(arena, (size_t) count, sizeof *kept);
	TableUpdate removal = {.action = UPDATE_REMOVE_PROPERTIES, .properties = removed};
	TableUpdate setting = {.action = UPDATE_SET_PROPERTIES, .properties = kept};

	for (int i = 0; i < count; i++)
	{
		const char *key = lake_strdup(arena, pairs[i].key);

		check_property_key(key);
		if (pairs[i].value == NULL)
			removed[removal.count++].key = key;
		else
			kept[setting.count++] = (KeyValue) {key, lake_strdup(arena, pairs[i].value)};
	}
	if (removal.count > 0)
		updates_add(updates, removal);
	if (setting.count > 0)
		updates_add(updates, setting);
}

/* ---- the whole chain ---- */

bool
updates_are_empty(const TableUpdates *updates)
{
	while (updates != NULL && updates->updates.count == 0)
		updates = updates->previous;
	return updates == NULL;
}

/* Returns the commits of a chain, oldest first, followed by NULL. */
static const TableUpdates **
list_commits(LakeArena *arena, const TableUpdates *last)
{
	const TableUpdates **commits;
	size_t		count = 0;

	for (const TableUpdates *step = last; step != NULL; step = step->previous)
		count++;
	commits = lake_alloc_array(arena, count + 1, sizeof *commits);
	for (const TableUpdates *step = last; step != NULL; step = step->previous)
		commits[--count] = step;
	return commits;
}

const TableUpdate *
updates_list(LakeArena *arena, const TableUpdates *updates, size_t *count)
{
	LAKE_ARRAY(TableUpdate) list;

	lake_array_init(&list, arena);
	for (const TableUpdates **step = list_commits(arena, updates); *step; step++)
	{
		const TableUpdate *own = (*step)->updates.items;

		for (size_t i = 0; i < (*step)->updates.count; i++)
		{
			TableUpdate update = own[i];

			update.timestamp_ms = (*step)->timestamp_ms;
			lake_array_append(&list, update);
		}
	}
	*count = list.count;
	return list.items;
}

/*
 * A commit states a requirement on everything that it changes.  Therefore the
 * first requirement on each subject describes the base, and later ones only
 * repeat it or describe the chain's own work.
 */
const TableRequirement *
updates_requirements(LakeArena *arena, const TableUpdates *updates, size_t *count)
{
	LAKE_ARRAY(TableRequirement) list;
	BytesMap	subjects;

	lake_array_init(&list, arena);
	bytes_map_init(&subjects, arena);
	for (const TableUpdates **step = list_commits(arena, updates); *step; step++)
	{
		const TableRequirement *own = (*step)->requirements.items;

		for (size_t i = 0; i < (*step)->requirements.count; i++)
		{
			char	   *subject = lake_printf(arena, "%d %s", (int) own[i].kind,
											  own[i].name);
			LakeBytes	key = text_as_bytes(subject);

			/* Nothing else can be required of a table that does not exist. */
			if (own[i].kind == ASSERT_CREATE)
			{
				*count = 1;
				return &own[i];
			}
			if (bytes_map_find(&subjects, key) != NULL)
				continue;
			bytes_map_add(&subjects, key, subject);
			lake_array_append(&list, own[i]);
		}
	}
	*count = list.count;
	return list.items;
}

/* ---- checking requirements ---- */

/* A table whose refs are parsed at most once, when they are first needed. */
typedef struct CheckedTable
{
	LakeArena  *arena;
	const LakeTable *table;
	const SnapshotRef *refs;	/* sorted by name */
	size_t		ref_count;
} CheckedTable;

static int
compare_ref_name(const void *name, const void *ref)
{
	return strcmp(name, ((const SnapshotRef *) ref)->name);
}

static int64_t
ref_snapshot_id(CheckedTable *checked, const char *name)
{
	const SnapshotRef *ref = NULL;

	if (checked->refs == NULL)
		checked->refs = iceberg_refs(checked->arena, checked->table,
									 &checked->ref_count);
	if (checked->ref_count > 0)
		ref = bsearch(name, checked->refs, checked->ref_count, sizeof *ref,
					  compare_ref_name);
	return ref == NULL ? -1 : ref->snapshot_id;
}

static bool
is_met(CheckedTable *checked, const TableRequirement *requirement)
{
	const LakeTable *table = checked->table;

	if (table == NULL)
		return requirement->kind == ASSERT_CREATE;
	switch (requirement->kind)
	{
		case ASSERT_CREATE:
			break;
		case ASSERT_TABLE_UUID:
			return table->uuid != NULL && strcmp(table->uuid, requirement->name) == 0;
		case ASSERT_REF_SNAPSHOT_ID:
			return ref_snapshot_id(checked, requirement->name) == requirement->id;
		case ASSERT_CURRENT_SCHEMA_ID:
			return table->schema->id == requirement->id;
		case ASSERT_LAST_FIELD_ID:
		case ASSERT_DEFAULT_SPEC_ID:
		case ASSERT_LAST_PARTITION_ID:
		case ASSERT_DEFAULT_SORT_ORDER_ID:
			return metadata_integer(table, required_members[requirement->kind]) ==
				requirement->id;
	}
	return false;
}

bool
requirement_is_met(LakeArena *arena, const TableRequirement *requirement, const LakeTable *table)
{
	return is_met(&(CheckedTable) {.arena = arena, .table = table}, requirement);
}

const TableRequirement *
updates_find_unmet(LakeArena *arena, const TableUpdates *updates,
				   const LakeTable *table)
{
	CheckedTable checked = {.arena = arena, .table = table};
	size_t		count;
	const TableRequirement *list = updates_requirements(arena, updates, &count);

	for (size_t i = 0; i < count; i++)
	{
		if (!is_met(&checked, &list[i]))
			return &list[i];
	}
	return NULL;
}

const char *
requirement_type(RequirementKind kind)
{
	static const char *const types[] = {
		[ASSERT_CREATE] = "assert-create",
		[ASSERT_TABLE_UUID] = "assert-table-uuid",
		[ASSERT_REF_SNAPSHOT_ID] = "assert-ref-snapshot-id",
		[ASSERT_CURRENT_SCHEMA_ID] = "assert-current-schema-id",
		[ASSERT_LAST_FIELD_ID] = "assert-last-assigned-field-id",
		[ASSERT_DEFAULT_SPEC_ID] = "assert-default-spec-id",
		[ASSERT_LAST_PARTITION_ID] = "assert-last-assigned-partition-id",
		[ASSERT_DEFAULT_SORT_ORDER_ID] = "assert-default-sort-order-id"
	};

	return types[kind];
}
