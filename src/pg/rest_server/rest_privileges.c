/*
 * Requiring of a client's commit the privileges that its effects need in SQL.
 */
#include "postgres.h"

#include "access/table.h"
#include "commands/trigger.h"
#include "miscadmin.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "base/text.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/metadata/table_history.h"
#include "iceberg/update/column_properties.h"
#include "pg/catalog/confinement.h"
#include "pg/cleanup/confine_table.h"
#include "pg/cleanup/ownership.h"
#include "pg/cleanup/placement.h"
#include "pg/config/selector.h"
#include "pg/executor/modify/branch_check.h"
#include "pg/functions/change_table.h"
#include "pg/functions/cleanup/expire_snapshots.h"
#include "pg/functions/manage/change_properties.h"
#include "pg/maintenance/maintenance_actions.h"
#include "pg/relation/access.h"
#include "pg/relation/replica.h"
#include "pg/rest_server/rest_call.h"
#include "pg/rest_server/rest_privileges.h"
#include "pg/util/audit.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"

void
rest_authorize_writer(Oid relid)
{
	if (replica_table.is_replica(relid))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("mirror \"%s\" is read-only", get_rel_name(relid)));
	if (!rest_may_write(relid))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("permission denied for foreign table %s", get_rel_name(relid)),
				errhint("A commit requires the INSERT, UPDATE, and DELETE privileges."));
}

/* Checks the privileges for calling lake.<function>() on the table. */
static void
check_function(Oid relid, const char *function, ChangePrivilege privilege)
{
	change_check_privilege(relid, privilege);
	maintenance_check_execute(function);
}

/* A snapshot fires no triggers, and only the owner could disable them in SQL. */
bool
rest_may_skip_triggers(Oid relid)
{
	Relation	rel = table_open(relid, NoLock);
	bool		has_triggers = false;

	for (int i = 0; rel->trigdesc != NULL && i < rel->trigdesc->numtriggers; i++)
		has_triggers |= rel->trigdesc->triggers[i].tgenabled != TRIGGER_DISABLED;
	table_close(rel, NoLock);
	return !has_triggers || privilege_is_owner(relid, GetUserId());
}

/*
 * Expiration removes all ancestors of an old snapshot, so backdating one destroys history.
 * Comparing it with its parent is not enough, since the tolerated clock skew adds up.
 */
static void
check_backdating(Oid relid, int64 timestamp_ms)
{
	if (timestamp_ms < change_now() - MIN_EXPIRE_AGE_MS && !compat_may_maintain(relid, GetUserId()))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("must be owner of foreign table %s to add a snapshot that is older than one hour",
					   get_rel_name(relid)),
				errhint("Check the client's clock, and repeat the write."));
}

/* Does the mapping give each field its own name, and no other? */
static bool
is_plain_mapping(const NameMapping *mapping, const LakeField *fields, int count)
{
	for (int i = 0; i < count; i++)
	{
		const MappedName *name = name_mapping_find(mapping, fields[i].name);

		if (name == NULL || name->field_id != fields[i].id ||
			!is_plain_mapping(name->children, fields[i].type->fields, fields[i].type->field_count))
			return false;
	}
	return mapping->count == count;
}

/* Clients create a name mapping along with the files that need it, as lake.add_files() does. */
static void
authorize_property(const LakeRelation *relation, const KeyValue *pair)
{
	const LakeTable *table = relation->table;

	if (strcmp(pair->key, NAME_MAPPING) == 0 && table->name_mapping == NULL &&
		is_plain_mapping(name_mapping_parse(lake_current_arena(), text_as_bytes(pair->value)),
						 table->schema->fields, table->schema->field_count))
		return;
	check_function(relation->relid, "set_properties", CHANGE_AS_OWNER);
	access_check_properties(relation->server, relation->store, table->format, 1, pair);
	properties_add_directories(relation, 1, pair);
}

static void
authorize_expiration(const LakeRelation *relation, const TableUpdate *update)
{
	LakeArena  *arena = lake_arena_create(lake_current_arena(), "lake snapshot");
	int64		newest_ms = 0;

	check_function(relation->relid, "expire_snapshots", CHANGE_AS_MAINTAINER);
	for (int i = 0; i < update->count; i++)
	{
		const LakeSnapshot *snapshot = iceberg_find_snapshot(arena, relation->table,
															 update->ids[i]);

		if (snapshot != NULL)
			newest_ms = Max(newest_ms, snapshot->timestamp_ms);
		lake_arena_reset(arena);
	}
	expire_check_client(relation, newest_ms);
}

/*
 * Only a maintainer may claim that new files have the same rows, which hides
 * them from changelogs.
 */
static void
authorize_snapshot(Oid relid, LakeJson *snapshot)
{
	LakeJson   *summary = json_get(snapshot, "summary");

	if (!rest_may_skip_triggers(relid))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("must be owner of foreign table %s to bypass its triggers",
					   get_rel_name(relid)));
	check_backdating(relid, json_get_int64(snapshot, "timestamp-ms"));
	if (strcmp(json_get_string(summary, "operation"), "replace") == 0)
		check_function(relid, "rewrite_data_files", CHANGE_AS_MAINTAINER);
	if (json_find(summary, "source-snapshot-id") != NULL ||
		json_find(summary, "published-wap-id") != NULL)
		check_function(relid, "cherrypick_snapshot", CHANGE_AS_WRITER);
	if (json_find(summary, "wap.id") != NULL)
		selector_check_setting(relid, "lakefdw.wap_id", json_get_string(summary, "wap.id"));
	audit_access(relid, ACL_CHANGE_ROWS);
}

/* confine_widen callback: checks and records the location in arg, as for a new table. */
static List *
new_directory(const LakeRelation *relation, void *arg)
{
	const char *location = arg;
	CleanupTable *table = cleanup_table_of(relation);
	CleanupTable moved = *table;
	char	   *path = cleanup_table_path(table, location);

	if (cleanup_table_find(table, path) == NULL)
	{
		moved.directories = list_make1(path);
		moved.metadata_directory = location_join(lake_current_arena(), location, "metadata");
		ownership_lock_placement(relation->server);
		placement_check_new(&moved, location, GetUserId());
		placement_check_empty(&moved, table);
		confine_revoke(relation->server, path);
		directories_add_path(table, path, DIRECTORY_OWNED);
	}
	return lappend_copy(NIL, (ConfinedPath) {location, PATH_WRITE});
}

static void
authorize_location(const LakeRelation *relation, const char *location)
{
	access_check_directory(relation->server, relation->store, "option", "location");
	directories_ensure(cleanup_table_of(relation));
	confine_widen(relation, location_join(lake_current_arena(), location, "metadata"),
				  new_directory, unconstify(char *, location));
}

void
rest_authorize_update(const LakeRelation *relation, const TableUpdate *update)
{
	const SnapshotRef *ref;

	switch (update->action)
	{
		case UPDATE_ADD_SNAPSHOT:
			authorize_snapshot(relation->relid, update->json);
			break;
		case UPDATE_SET_SNAPSHOT_REF:	/* see rest_authorize_ref() */
		case UPDATE_SET_STATISTICS:
		case UPDATE_SET_PARTITION_STATISTICS:
		case UPDATE_REMOVE_STATISTICS:
		case UPDATE_REMOVE_PARTITION_STATISTICS:
			break;
		case UPDATE_REMOVE_SNAPSHOT_REF:
			ref = table_find_ref(lake_current_arena(), relation->table, update->text);
			check_function(relation->relid, ref != NULL && ref->is_tag ? "drop_tag" : "drop_branch",
						   strcmp(update->text, "main") == 0 ?
						   CHANGE_AS_OWNER : CHANGE_AS_MAINTAINER);
			break;
		case UPDATE_REMOVE_SNAPSHOTS:
			authorize_expiration(relation, update);
			break;
		case UPDATE_REMOVE_SCHEMA:
		case UPDATE_REMOVE_SPEC:
			change_check_privilege(relation->relid, CHANGE_AS_MAINTAINER);
			break;
		case UPDATE_SET_PROPERTIES:
			for (int i = 0; i < update->count; i++)
				authorize_property(relation, &update->properties[i]);
			break;
		case UPDATE_REMOVE_PROPERTIES:
			check_function(relation->relid, "unset_properties", CHANGE_AS_OWNER);
			break;
		default:
			change_check_privilege(relation->relid, CHANGE_AS_OWNER);
			if (update->action == UPDATE_SET_LOCATION)
				authorize_location(relation, update->text);
	}
}

/* Is a snapshot the head, which may be -1, or one of its ancestors? */
static bool
is_ancestor(const LakeTable *table, int64 id, int64 head)
{
	size_t		steps = iceberg_table(table)->snapshot_count;
	const LakeSnapshot *snapshot;

	while (head != id && steps-- > 0 &&
		   (snapshot = iceberg_find_snapshot(lake_current_arena(), table, head)) != NULL)
		head = snapshot->parent_id;
	return head == id;
}

/* Checks the privileges for moving a branch to a snapshot from before the commit, or to none. */
static void
authorize_move(const LakeRelation *relation, const SnapshotRef *old, int64 target)
{
	const LakeTable *table = relation->table;

	if (is_ancestor(table, old->snapshot_id, target))
		check_function(relation->relid, "fast_forward", CHANGE_AS_WRITER);
	else if (strcmp(old->name, "main") == 0)
		check_function(relation->relid, is_ancestor(table, target, old->snapshot_id) ?
					   "rollback_to_snapshot" : "set_current_snapshot", CHANGE_AS_WRITER);
	else
	{
		check_function(relation->relid, "replace_branch", CHANGE_AS_MAINTAINER);
		branch_check_maintainer(relation, old->name);
	}
}

/* In SQL, a snapshot that does not go to main needs lakefdw.branch or lakefdw.wap_id. */
void
rest_authorize_destination(const LakeRelation *relation, int64 id)
{
	const LakeTable *table = relation->table;
	const SnapshotRef *refs;
	size_t		count;

	if (table->current_snapshot != NULL && is_ancestor(table, id, table->current_snapshot->id))
		return;
	refs = iceberg_refs(lake_current_arena(), table, &count);
	for (size_t i = 0; i < count; i++)
	{
		if (!refs[i].is_tag && is_ancestor(table, id, refs[i].snapshot_id))
			return;				/* see rest_authorize_ref() */
	}
	selector_check_setting(relation->relid, "lakefdw.wap_id", "staged");
}

void
rest_authorize_ref(const LakeRelation *relation, const SnapshotRef *old, const SnapshotRef *ref,
				   int64 ancestor)
{
	static const SnapshotRef empty_main = {"main", false, -1, -1, -1, -1};
	bool		is_main = strcmp(ref->name, "main") == 0;

	if (old == NULL && is_main)
		old = &empty_main;
	if (old == NULL)
		check_function(relation->relid, ref->is_tag ? "create_tag" : "create_branch",
					   ref->is_tag ? CHANGE_AS_EITHER : CHANGE_AS_MAINTAINER);
	else if (!snapshot_ref_same_settings(old, ref) ||
			 (ref->is_tag && ref->snapshot_id != old->snapshot_id))
		check_function(relation->relid, ref->is_tag ? "replace_tag" : "replace_branch",
					   is_main ? CHANGE_AS_OWNER : CHANGE_AS_MAINTAINER);
	if (ref->is_tag || (old != NULL && old->snapshot_id == ref->snapshot_id))
		return;
	if (old != NULL && ancestor != old->snapshot_id)
		authorize_move(relation, old, ancestor);
	if (!is_main && ancestor != ref->snapshot_id)
		selector_check_setting(relation->relid, "lakefdw.branch", ref->name);
}
