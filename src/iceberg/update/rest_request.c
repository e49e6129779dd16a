/*
 * Serializing requirements and updates as requests to an Iceberg REST catalog.
 *
 * Iceberg REST catalog specification, CommitTableRequest and CreateTableRequest.
 */
#include <string.h>

#include "base/json_writer.h"
#include "iceberg/update/rest_request.h"
#include "iceberg/update/table_update.h"

typedef struct ActionNames
{
	const char *action;
	const char *argument;		/* the member that holds its main argument */
} ActionNames;

static const ActionNames action_names[] = {
	[UPDATE_ASSIGN_UUID] = {"assign-uuid", "uuid"},
	[UPDATE_FORMAT_VERSION] = {"upgrade-format-version", "format-version"},
	[UPDATE_ADD_SCHEMA] = {"add-schema", "schema"},
	[UPDATE_SET_CURRENT_SCHEMA] = {"set-current-schema", "schema-id"},
	[UPDATE_ADD_SPEC] = {"add-spec", "spec"},
	[UPDATE_SET_DEFAULT_SPEC] = {"set-default-spec", "spec-id"},
	[UPDATE_ADD_SORT_ORDER] = {"add-sort-order", "sort-order"},
	[UPDATE_SET_DEFAULT_SORT_ORDER] = {"set-default-sort-order", "sort-order-id"},
	[UPDATE_SET_LOCATION] = {"set-location", "location"},
	[UPDATE_ADD_SNAPSHOT] = {"add-snapshot", "snapshot"},
	[UPDATE_REMOVE_SNAPSHOTS] = {"remove-snapshots", "snapshot-ids"},
	[UPDATE_SET_SNAPSHOT_REF] = {"set-snapshot-ref", "ref-name"},
	[UPDATE_REMOVE_SNAPSHOT_REF] = {"remove-snapshot-ref", "ref-name"},
	[UPDATE_SET_PROPERTIES] = {"set-properties", "updates"},
	[UPDATE_REMOVE_PROPERTIES] = {"remove-properties", "removals"},
	[UPDATE_REMOVE_SCHEMA] = {"remove-schemas", "schema-ids"},
	[UPDATE_REMOVE_SPEC] = {"remove-partition-specs", "spec-ids"},
	[UPDATE_SET_STATISTICS] = {"set-statistics", "statistics"},
	[UPDATE_SET_PARTITION_STATISTICS] = {"set-partition-statistics", "partition-statistics"},
	[UPDATE_REMOVE_STATISTICS] = {"remove-statistics", "snapshot-id"},
	[UPDATE_REMOVE_PARTITION_STATISTICS] = {"remove-partition-statistics", "snapshot-id"},
};

UpdateAction
rest_action_parse(const char *name, const char **argument)
{
	for (size_t i = 0; i < sizeof action_names / sizeof *action_names; i++)
	{
		*argument = action_names[i].argument;
		if (strcmp(action_names[i].action, name) == 0)
			return (UpdateAction) i;
	}
	lake_throw(LAKE_ERROR_INVALID, "update \"%s\" is not supported", name);
}

static void
add_property_keys(LakeJson *object, const char *key, const KeyValue *properties,
				  int count)
{
	LakeJson   *array = json_add_array(object, key);

	for (int i = 0; i < count; i++)
		json_push_string(array, properties[i].key);
}

static void
push_requirement(LakeJson *array, const TableRequirement *requirement)
{
	LakeJson   *json = json_push_object(array);

	json_add_string(json, "type", requirement_type(requirement->kind));
	switch (requirement->kind)
	{
		case ASSERT_CREATE:
			break;
		case ASSERT_TABLE_UUID:
			json_add_string(json, "uuid", requirement->name);
			break;
		case ASSERT_REF_SNAPSHOT_ID:
			json_add_string(json, "ref", requirement->name);
			if (requirement->id == -1)
				json_add(json, "snapshot-id", NULL);
			else
				json_add_int(json, "snapshot-id", requirement->id);
			break;
		case ASSERT_CURRENT_SCHEMA_ID:
		case ASSERT_LAST_FIELD_ID:
		case ASSERT_DEFAULT_SPEC_ID:
		case ASSERT_LAST_PARTITION_ID:
		case ASSERT_DEFAULT_SORT_ORDER_ID:
			json_add_int(json, requirement_type(requirement->kind) + strlen("assert-"),
						 requirement->id);
			break;
	}
}

static void
push_update(LakeJson *array, const TableUpdate *update)
{
	LakeJson   *json = json_push_object(array);
	const char *key;

	if (update->action == UPDATE_REINSTATE_SNAPSHOT)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "a REST catalog cannot restore a snapshot from a history segment");
	key = action_names[update->action].argument;
	json_add_string(json, "action", action_names[update->action].action);
	switch (update->action)
	{
		case UPDATE_ASSIGN_UUID:
		case UPDATE_SET_LOCATION:
		case UPDATE_REMOVE_SNAPSHOT_REF:
			json_add_string(json, key, update->text);
			break;
		case UPDATE_FORMAT_VERSION:
			json_add_int(json, key, update->number);
			break;
		case UPDATE_ADD_SCHEMA:
			json_add(json, key, update->json);
			/* Deprecated, but older servers expect it. */
			json_add_int(json, "last-column-id", update->number);
			break;
		case UPDATE_ADD_SPEC:
		case UPDATE_ADD_SORT_ORDER:
		case UPDATE_ADD_SNAPSHOT:
			json_add(json, key, update->json);
			break;
		case UPDATE_SET_CURRENT_SCHEMA:
		case UPDATE_SET_DEFAULT_SPEC:
		case UPDATE_SET_DEFAULT_SORT_ORDER:
			json_add_int(json, key, update->number);
			break;
		case UPDATE_REMOVE_SNAPSHOTS:
			json_push_int(json_add_array(json, key), update->ids[0]);
			break;
		case UPDATE_SET_SNAPSHOT_REF:
			json_add_string(json, key, update->ref->name);
			snapshot_ref_to_json(json, update->ref);
			break;
		case UPDATE_SET_PROPERTIES:
			json_add_strings(json_add_object(json, key), update->properties, update->count);
			break;
		case UPDATE_REMOVE_PROPERTIES:
			add_property_keys(json, key, update->properties, update->count);
			break;
		default:
			lake_throw(LAKE_ERROR_INTERNAL, "cannot forward the update of a client");
	}
}

/*
 * Removes each snapshot with an update of its own, as Iceberg's Java client does.  Servers
 * that are built on that library before version 1.9 reject a list of several.
 */
static void
push_snapshot_removals(LakeJson *array, const TableUpdate *update)
{
	for (int i = 0; i < update->count; i++)
		push_update(array, &(TableUpdate) {.action = update->action, .ids = &update->ids[i]});
}

/*
 * Returns true if list[at] moves a ref to an existing snapshot, and a later
 * update moves it again.  A server would record that state in the snapshot log,
 * with its own time, which is later than that of our snapshots.  Time travel would
 * then return a state that no reader could see.  For a snapshot that was just
 * added, the server omits the log entry itself.
 */
static bool
is_superseded(const TableUpdate *list, size_t count, size_t at)
{
	if (list[at].action != UPDATE_SET_SNAPSHOT_REF ||
		(at > 0 && list[at - 1].action == UPDATE_ADD_SNAPSHOT))
		return false;
	for (size_t i = at + 1; i < count; i++)
	{
		/* The effect of a removal depends on the refs at that point. */
		if (list[i].action == UPDATE_REMOVE_SNAPSHOTS ||
			list[i].action == UPDATE_REMOVE_SNAPSHOT_REF)
			return false;
		if (list[i].action == UPDATE_SET_SNAPSHOT_REF &&
			strcmp(list[i].ref->name, list[at].ref->name) == 0)
			return true;
	}
	return false;
}

LakeJson *
rest_commit_request(LakeArena *arena, const char *const *levels, int depth,
					const char *name, const TableUpdates *updates)
{
	LakeJson   *request = json_new_object(arena);
	LakeJson   *identifier = json_add_object(request, "identifier");
	LakeJson   *array;
	const TableRequirement *requirements;
	const TableUpdate *list;
	size_t		count;

	array = json_add_array(identifier, "namespace");
	for (int i = 0; i < depth; i++)
		json_push_string(array, levels[i]);
	json_add_string(identifier, "name", name);

	array = json_add_array(request, "requirements");
	requirements = updates_requirements(arena, updates, &count);
	for (size_t i = 0; i < count; i++)
		push_requirement(array, &requirements[i]);

	array = json_add_array(request, "updates");
	list = updates_list(arena, updates, &count);
	for (size_t i = 0; i < count; i++)
	{
		if (list[i].action == UPDATE_REMOVE_SNAPSHOTS)
			push_snapshot_removals(array, &list[i]);
		else if (!is_superseded(list, count, i))
			push_update(array, &list[i]);
	}
	return request;
}

LakeJson *
rest_create_request(LakeArena *arena, const char *name, const TableUpdates *updates)
{
	LakeJson   *request = json_new_object(arena);
	LakeJson   *properties = json_new_object(arena);
	size_t		count;
	const TableUpdate *list = updates_list(arena, updates, &count);

	if (updates->previous != NULL || updates_find_unmet(arena, updates, NULL) != NULL)
		lake_throw(LAKE_ERROR_INTERNAL, "updates are not those of a table creation");
	json_add_string(request, "name", name);
	for (size_t i = 0; i < count; i++)
	{
		const TableUpdate *update = &list[i];

		if (update->action == UPDATE_SET_LOCATION)
			json_add_string(request, "location", update->text);
		else if (update->action == UPDATE_ADD_SCHEMA)
			json_add(request, "schema", update->json);
		else if (update->action == UPDATE_ADD_SPEC)
			json_add(request, "partition-spec", update->json);
		else if (update->action == UPDATE_ADD_SORT_ORDER)
			json_add(request, "write-order", update->json);
		else if (update->action == UPDATE_SET_PROPERTIES)
			json_add_strings(properties, update->properties, update->count);
		else if (update->action == UPDATE_FORMAT_VERSION)
			json_add_string(properties, "format-version",
							lake_printf(arena, "%d", (int) update->number));
	}
	json_add_bool(request, "stage-create", false);
	json_add(request, "properties", properties);
	return request;
}
