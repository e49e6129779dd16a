/*
 * Detecting updates that a REST catalog acknowledged but did not apply.
 *
 * Nessie, for example, answers a rollback with status 200 and changes nothing.
 * We cannot demand exactly the state that we asked for, because the response
 * may include later commits.  An update counts as ignored if something that
 * should have changed still has its old value.
 */
#include <inttypes.h>
#include <string.h>

#include "catalogs/rest/rest_verify.h"
#include "iceberg/metadata/properties.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/metadata/table_history.h"
#include "iceberg/update/table_update.h"

typedef struct Versions
{
	LakeArena  *arena;
	const LakeTable *base;
	const LakeTable *expected;	/* base with all updates applied */
	const LakeTable *result;
} Versions;

static bool
is_ref_unchanged(const Versions *v, const LakeTable *table, const char *name)
{
	const SnapshotRef *a = iceberg_find_ref(v->arena, v->base, name);
	const SnapshotRef *b = iceberg_find_ref(v->arena, table, name);

	if (a == NULL || b == NULL)
		return a == b;
	return a->snapshot_id == b->snapshot_id && a->is_tag == b->is_tag &&
		a->max_ref_age_ms == b->max_ref_age_ms &&
		a->max_snapshot_age_ms == b->max_snapshot_age_ms &&
		a->min_snapshots_to_keep == b->min_snapshots_to_keep;
}

static const char *
check_ref(const Versions *v, const char *name)
{
	if (is_ref_unchanged(v, v->result, name) && !is_ref_unchanged(v, v->expected, name))
		return lake_printf(v->arena, "change to reference \"%s\"", name);
	return NULL;
}

static const char *
check_properties(const Versions *v, const TableUpdate *update)
{
	for (int i = 0; i < update->count; i++)
	{
		const char *key = update->properties[i].key;
		const char *old = properties_get_if_valid(v->base, key);

		if (properties_have_value(v->base, key, old) &&
			properties_have_value(v->result, key, old) &&
			!properties_have_value(v->expected, key, old))
			return lake_printf(v->arena, "change to property \"%s\"", key);
	}
	return NULL;
}

/* Nessie shows only the newest snapshot, so ours may be hidden if main moved. */
static const char *
check_added(const Versions *v, int64_t id)
{
	if (is_ref_unchanged(v, v->result, "main") &&
		iceberg_find_snapshot(v->arena, v->result, id) == NULL &&
		iceberg_find_snapshot(v->arena, v->expected, id) != NULL)
		return lake_printf(v->arena, "new snapshot %" PRId64, id);
	return NULL;
}

static const char *
check_removed(const Versions *v, const TableUpdate *update)
{
	const SnapshotIndex *index = iceberg_index_snapshots(v->arena, v->result);

	for (int i = 0; i < update->count; i++)
	{
		if (snapshot_index_find(index, update->ids[i]) != NULL)
			return lake_printf(v->arena, "removal of snapshot %" PRId64, update->ids[i]);
	}
	return NULL;
}

static const char *
check_part(const Versions *v, const TableUpdate *update, const char *description)
{
	DefinitionPart part = update_selected_part(update);
	const char *old = part_current_signature(v->arena, v->base, part);

	if (strcmp(old, part_current_signature(v->arena, v->result, part)) == 0 &&
		strcmp(old, part_current_signature(v->arena, v->expected, part)) != 0)
		return description;
	return NULL;
}

static const char *
check_update(const Versions *v, const TableUpdate *update)
{
	switch (update->action)
	{
		case UPDATE_ADD_SNAPSHOT:
			return check_added(v, json_get_int64(update->json, "snapshot-id"));
		case UPDATE_REMOVE_SNAPSHOTS:
			return check_removed(v, update);
		case UPDATE_SET_SNAPSHOT_REF:
			return check_ref(v, update->ref->name);
		case UPDATE_REMOVE_SNAPSHOT_REF:
			return check_ref(v, update->text);
		case UPDATE_SET_PROPERTIES:
		case UPDATE_REMOVE_PROPERTIES:
			return check_properties(v, update);
		case UPDATE_SET_CURRENT_SCHEMA:
			return check_part(v, update, "new schema");
		case UPDATE_SET_DEFAULT_SPEC:
			return check_part(v, update, "new partition spec");
		case UPDATE_SET_DEFAULT_SORT_ORDER:
			return check_part(v, update, "new sort order");
		default:
			return NULL;
	}
}

const char *
rest_find_ignored(LakeArena *arena, const TableUpdates *updates, const LakeTable *base,
				  const LakeTable *result)
{
	Versions	versions = {.arena = arena, .base = base, .result = result};
	const char *ignored = NULL;
	size_t		count;
	const TableUpdate *list = updates_list(arena, updates, &count);

	if (base != NULL)
		versions.expected = base->format->apply(arena, base, updates,
												result->metadata_location);
	for (size_t i = 0; i < count && ignored == NULL; i++)
	{
		if (list[i].action == UPDATE_FORMAT_VERSION &&
			(base == NULL ? list[i].number != result->format_version :
			 list[i].number > result->format_version))
			ignored = lake_printf(arena, "format version %d", (int) list[i].number);
		else if (base != NULL)
			ignored = check_update(&versions, &list[i]);
	}
	return ignored;
}

bool
rest_adds_snapshot(LakeArena *arena, const TableUpdates *updates)
{
	size_t		count;
	const TableUpdate *list = updates_list(arena, updates, &count);

	for (size_t i = 0; i < count; i++)
	{
		if (list[i].action == UPDATE_ADD_SNAPSHOT)
			return true;
	}
	return false;
}

/* Is each new snapshot made the head of main, with no other change to a ref? */
static bool
only_advances_main(LakeArena *arena, const TableUpdates *updates)
{
	int64_t		staged_id = -1;
	size_t		count;
	const TableUpdate *list = updates_list(arena, updates, &count);

	for (size_t i = 0; i < count; i++)
	{
		if (list[i].action == UPDATE_ADD_SNAPSHOT)
		{
			if (staged_id != -1)
				return false;
			staged_id = json_get_int64(list[i].json, "snapshot-id");
		}
		else if (list[i].action == UPDATE_SET_SNAPSHOT_REF)
		{
			if (strcmp(list[i].ref->name, "main") != 0 || list[i].ref->snapshot_id != staged_id)
				return false;
			staged_id = -1;
		}
	}
	return staged_id == -1;
}

/* Do the updates remove a snapshot that others can see, and could tag? */
static bool
removes_snapshots(LakeArena *arena, const TableUpdates *updates, const LakeTable *base)
{
	size_t		count;
	const TableUpdate *list = updates_list(arena, updates, &count);

	for (size_t i = 0; i < count; i++)
	{
		for (int j = 0; list[i].action == UPDATE_REMOVE_SNAPSHOTS && j < list[i].count; j++)
		{
			if (iceberg_find_snapshot(arena, base, list[i].ids[j]) != NULL)
				return true;
		}
	}
	return false;
}

static bool
has_metadata_log(LakeArena *arena, const LakeTable *table)
{
	size_t		count;

	(void) iceberg_metadata_log(arena, table, &count);
	return count > 0;
}

void
rest_check_updates(LakeArena *arena, const TableUpdates *updates, const LakeTable *base)
{
	if (removes_snapshots(arena, updates, base) && !has_metadata_log(arena, base))
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
						"A branch or tag that is created at the same time could not be restored. Use the catalog's own maintenance.",
						"snapshot expiration is not supported for a table whose REST catalog reports no metadata log");
	if (properties_get_if_valid(base, "nessie.catalog.content-id") != NULL &&
		rest_adds_snapshot(arena, updates) && !only_advances_main(arena, updates))
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "staged snapshots, branches and tags are not supported for tables in a Nessie catalog");
}
