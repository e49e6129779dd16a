/*
 * The event triggers that make mirrors follow DDL on their sources.
 *
 * DDL changes rows without firing a trigger, and can remove the triggers themselves.  A mirror
 * would then differ from its source forever.  But an application's migrations must work as they
 * did without the mirror.
 *
 * 1. Only local objects change.  The next refresh brings the lake table up to date (evolve.c).
 * Cold rows are the exception (cold_columns.c).
 *
 * 2. Rows that join or leave the source are marked as stale in the same transaction.  Those that
 * leave a tiered source can become cold instead (cold_partition.c).
 *
 * 3. A trigger that is disabled or dropped is restored before the command ends.  But a dump
 * that drops the row trigger is about to replace the source, so the mirror is detached instead.
 *
 * 4. If the source gets a part whose changes cannot be queued, all rows are marked as stale.
 * They stay so, because refresh_lock() refuses such a source.
 *
 * 5. A command that may have to alter the foreign table locks it before the source (lock_order.c).
 *
 * 6. A mirror that survives its source keeps the rows that it last showed (dropped_source.c).
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/heap.h"
#include "catalog/namespace.h"
#include "catalog/pg_namespace.h"
#include "commands/extension.h"
#include "commands/tablecmds.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "pg/catalog/catalog_identity.h"
#include "pg/ddl/ddl_event.h"
#include "pg/ddl/table/ddl_definition.h"
#include "pg/ddl/type_users.h"
#include "pg/mirror/ddl/before_command.h"
#include "pg/mirror/ddl/dropped_source.h"
#include "pg/mirror/ddl/follow_columns.h"
#include "pg/mirror/ddl/lock_order.h"
#include "pg/mirror/ddl/mirror_dump.h"
#include "pg/mirror/mirror_objects.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_triggers.h"
#include "pg/mirror/refresh.h"
#include "pg/mirror/stale_rows.h"
#include "pg/mirror/tiering/cold_columns.h"
#include "pg/mirror/tiering/cold_partition.h"
#include "pg/mirror/tiering/eviction.h"
#include "pg/mirror/tiering/late_rows.h"
#include "pg/mirror/tiering/subscription.h"
#include "pg/mirror/transparency.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"

PG_FUNCTION_INFO_V1(lakefdw_follow_source);

/* ---- triggers and partitions ---- */

/* Marks all rows as stale in each mirror that contains one of these tables. */
static void
mark_all_rows(List *relids)
{
	foreach_oid(relid, relids)
	{
		foreach_ptr(const Mirror, mirror, mirrors_containing(relid))
			mirror_state_mark_stale(mirror->target, MIRROR_ALL_ROWS, true);
	}
}

/*
 * Locks a table if it is a source, and returns its mirror, or else NULL.  A command need not have
 * locked the relatives of its table, so they can be dropped or lose their mirrors while we wait.
 */
static Mirror *
lock_source(Oid relid)
{
	if (mirror_of_source(relid) == NULL)
		return NULL;
	LockRelationOid(relid, AccessShareLock);
	return mirror_of_source(relid);
}

/* Has a restore yet to create the row trigger?  A dump does that after it has loaded the rows. */
static bool
awaits_triggers(const Mirror *mirror)
{
	if (mirror->phase != MIRROR_RESTORED || !session_restores_dump())
		return false;
	return !OidIsValid(get_trigger_oid(mirror->source, mirror_trigger_name(mirror->name, false),
									   true));
}

/*
 * Restores the triggers of a table and its partitions (invariant 3).  Marks all rows as stale if
 * one of them can no longer be mirrored (invariant 4).
 */
static void
check_tables(Oid relid, const Command *command)
{
	/*
	 * Any DROP other than DROP TRIGGER spares our triggers.  Its cascade can
	 * reach a table of another owner, and must not fail on that one's
	 * triggers.
	 */
	bool		spares_triggers = command->at_sql_drop && command->tag != CMDTAG_DROP_TRIGGER;

	foreach_ptr(const Mirror, mirror, mirrors_containing(relid))
	{
		if (!awaits_triggers(mirror) && !spares_triggers)
			mirror_create_triggers(mirror, mirror_source_tables(relid, AccessShareLock));
		if (mirror_find_obstacle(relid) != NULL)
			mirror_state_mark_stale(mirror->target, MIRROR_ALL_ROWS, true);
	}
}

/*
 * Could the statement have broken invariant 3 or 4?  check_tables() is skipped otherwise, because
 * it has to lock every partition.
 */
static bool
needs_check(const Node *statement)
{
	ListCell   *cell;

	if (!IsA(statement, AlterTableStmt))
		return true;
	foreach(cell, ((AlterTableStmt *) statement)->cmds)
	{
		AlterTableType type = lfirst_node(AlterTableCmd, cell)->subtype;

		if (type == AT_EnableTrig || type == AT_EnableReplicaTrig || type == AT_DisableTrig ||
			type == AT_EnableTrigAll || type == AT_DisableTrigAll || type == AT_EnableTrigUser ||
			type == AT_DisableTrigUser || type == AT_SetUnLogged || type == AT_DropColumn)
			return true;
	}
	return false;
}

/*
 * Handles the loss of a child of these tables that no preparation has preceded, as in a cascade
 * from an extension or from a function in a partition key.  Raises 0A000 for a partition of a
 * tiered table, whose rows are gone by now.  Otherwise marks all rows as stale.
 */
static void
child_vanished(List *parents)
{
	foreach_oid(parent, parents)
	{
		foreach_ptr(const Mirror, mirror, mirrors_containing(parent))
		{
			if (is_tiered(mirror) && get_rel_relkind(parent) == RELKIND_PARTITIONED_TABLE)
				ereport(ERROR,
						errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("cannot drop a partition of tiered table \"%s\" indirectly",
							   get_rel_name(mirror->source)),
						errhint("Drop or detach the partition first."));
		}
	}
	mark_all_rows(parents);
}

/* Checks a newly attached partition, marks its rows as stale, and gives it the triggers. */
static void
partition_attached(const Command *command, Oid parent, Oid child)
{
	subscription_check_partition(child);
	transparency_check_parents(child);
	foreach_ptr(const Mirror, mirror, mirrors_containing(parent))
	{
		if (is_tiered(mirror))
			cold_partition_check_attach(mirror, child);
		foreach_oid(table, mirror_source_tables(child, AccessShareLock))
			stale_mark_partition(mirror, table, false);
	}
	check_tables(child, command);
}

/*
 * Drops the triggers of a detached partition.  Normally, before_command() has already dealt with
 * its rows.
 */
static void
partition_detached(const Command *command, Oid parent, Oid child)
{
	AlterTableType type = first_subcommand(command->statement)->subtype;
	bool		is_concurrent = partition_clause(command->statement)->concurrent ||
		type == AT_DetachPartitionFinalize;

	/* The name may have meant another table before the command. */
	if (type == AT_DetachPartition && !list_member_oid(command->leaving, child))
		child_vanished(list_make1_oid(parent));
	foreach_ptr(const Mirror, mirror, mirrors_containing(parent))
	{
		mirror_drop_triggers(mirror, mirror_source_tables(child, AccessExclusiveLock));

		/*
		 * The writers that CONCURRENTLY has waited for may have queued whole
		 * rows of the partition after a refresh had dealt with it.
		 */
		if (!mirror->has_key && is_concurrent)
			mirror_state_mark_stale(mirror->target, MIRROR_ALL_ROWS, true);
	}
}

/*
 * Follows ATTACH or DETACH PARTITION.  It finds the partition by comparing the parent's children
 * before and after the command.
 */
static void
partitions_changed(const Command *command)
{
	Oid			parent = ddl_event_target();
	bool		is_followed = mirrors_containing(parent) != NIL || subscription_covers(parent) ||
		transparency_is_in_use();
	List	   *before;
	List	   *after;

	if (!is_followed)
		return;
	before = relation_children(parent, command->before);
	after = relation_children(parent, NULL);
	if (first_subcommand(command->statement)->subtype == AT_AttachPartition)
	{
		foreach_oid(child, list_difference_oid(after, before))
			partition_attached(command, parent, child);
	}
	else
	{
		foreach_oid(child, list_difference_oid(before, after))
			partition_detached(command, parent, child);
	}
}

/* ---- altered tables ---- */

/*
 * Follows a change of the locked source's owner or row-level security since the command id "start".
 * The foreign table gets the new owner, and loses its statistics if row-level security has been
 * enabled.
 */
static void
follow_privileges(Mirror *mirror, CommandId start)
{
	Form_pg_class after = (Form_pg_class) GETSTRUCT(system_cached_row(RELOID, mirror->source));
	Form_pg_class before;
	HeapTuple	old;

	/* What others have committed during a lock wait is not our change. */
	PushCopiedSnapshot(GetLatestSnapshot());
	GetActiveSnapshot()->curcid = start;
	old = system_row(RelationRelationId, ClassOidIndexId, mirror->source, GetActiveSnapshot());
	PopActiveSnapshot();
	before = old == NULL ? after : (Form_pg_class) GETSTRUCT(old);

	/* Read the foreign table's owner again, now that it cannot change. */
	if (before->relowner != after->relowner)
	{
		LockRelationOid(mirror->target, AccessExclusiveLock);
		mirror->owner = relation_owner(mirror->target);
	}

	/*
	 * Pass on the new owner, but only if both tables had the same one.  A
	 * foreign table that already had another must not be taken from that role.
	 */
	if (mirror->owner == before->relowner && mirror->owner != after->relowner)
	{
		mirror->owner = after->relowner;
		ATExecChangeOwner(mirror->target, mirror->owner, true, AccessExclusiveLock);
		CommandCounterIncrement();
	}

	/* The mirror's statistics would show the values that a policy hides. */
	if (after->relrowsecurity && !before->relrowsecurity)
	{
		LockRelationOid(mirror->target, ShareUpdateExclusiveLock);
		RemoveStatistics(mirror->target, 0);
	}
}

/*
 * Locks a table against refreshes if it is a mirror's foreign table, and returns the mirror, or
 * else NULL.  A change of a type does not lock the tables that use it, so their first rows could
 * otherwise become cold before it commits.
 */
static const Mirror *
lock_type_user(Oid relid)
{
	if (mirror_get(relid) != NULL)
		LockRelationOid(relid, ShareLock);
	return mirror_get(relid);
}

/*
 * Handles a SET EXPRESSION that covers only part of a source: raises 0A000 if that is tiered, and
 * otherwise marks all rows as stale.
 *
 * The command can rewrite a single partition, whose rows' copies in the lake would be taken for
 * cold rows if their key or time changed.  With ONLY, it would recompute just the cold rows.
 */
static void
follow_set_expression(Oid relid, const AlterTableStmt *statement)
{
	bool		sets_expression = false;
	bool		skips_partitions = !statement->relation->inh &&
		get_rel_relkind(relid) == RELKIND_PARTITIONED_TABLE;

	foreach_ptr(const AlterTableCmd, subcommand, statement->cmds)
		sets_expression |= compat_is_set_expression(subcommand);
	if (!sets_expression)
		return;
	foreach_ptr(const Mirror, mirror, mirrors_containing(relid))
	{
		bool		covers_source = mirror->source == relid && !skips_partitions;

		if (covers_source)
			continue;
		if (is_tiered(mirror))
			ereport(ERROR,
					errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("cannot set a generation expression in only part of tiered table \"%s\"",
						   get_rel_name(mirror->source)),
					errhint("Alter the tiered table itself, without ONLY."));
		mirror_state_mark_stale(mirror->target, MIRROR_ALL_ROWS, true);
	}
}

/*
 * Calls check_tables() for each source that a table inherits from, unless the table is a partition.
 * Raises 0A000 if such a source is tiered, because a child's keys are not checked, and would
 * replace cold rows.
 */
static void
check_inheritance_parents(Oid relid, const Command *command)
{
	List	   *parents = relation_parents(relid, NULL);

	if (get_rel_relispartition(relid))
		return;
	foreach_oid(parent, parents)
	{
		if (!command->at_sql_drop && is_tiered(mirror_of_source(parent)))
			ereport(ERROR,
					errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("cannot inherit from tiered table \"%s\"", get_rel_name(parent)),
					errhint("End tiering first with lake.stop_tiering()."));
		if (lock_source(parent) != NULL)
			check_tables(parent, command);
	}
}

/*
 * If the command has changed the row type of a relation, returns the tables that use the type, and
 * otherwise NIL.  Marks their rows as stale, and lets their cold rows follow the change.
 */
static List *
follow_row_type(Oid relid, const Command *command)
{
	CommandId	start = command->before->curcid;
	Oid			type = get_rel_type_id(relid);
	List	   *users = OidIsValid(type) ? type_users(type) : NIL;

	if (users == NIL || !ddl_changes_row_type(ddl_read_change(relid, start)))
		return NIL;
	mark_all_rows(users);
	foreach_oid(user, users)
	{
		if (lock_type_user(user) != NULL && mirror_tiering_column(user) != NULL)
			follow_attributes(mirror_get(user), ddl_read_change(relid, start));
	}
	return users;
}

/*
 * If a table is a source, locks it, and passes the command's changes of its owner, columns and key
 * on to its mirror.  Returns whether it is a source.
 */
static bool
follow_definition(Oid relid, const Command *command)
{
	CommandId	start = command->before->curcid;
	Mirror	   *mirror = lock_source(relid);

	if (mirror == NULL)
		return false;
	if (mirror_has_target(mirror))
	{
		ddl_protect_main("alter the source of", get_rel_name(mirror->target));
		mirror_check_not_nested();
		follow_privileges(mirror, start);
		follow_columns(mirror, command->statement, start);
	}
	return true;
}

/*
 * Follows the tables that use a changed row type, except for those in the list "followed".
 *
 * They include typed tables, whose own columns and row types have changed too.  So each round can
 * find more users for the next one.
 */
static void
follow_type_users(List *users, const List *followed, const Command *command)
{
	List	   *pending = list_difference_oid(users, followed);

	while (pending != NIL)
	{
		List	   *found = NIL;

		foreach_oid(user, pending)
		{
			found = list_concat_unique_oid(found, follow_row_type(user, command));
			(void) follow_definition(user, command);
		}
		followed = list_concat_copy(followed, pending);
		pending = list_difference_oid(found, followed);
	}
}

/*
 * Updates the mirrors that depend on a relation which the command has created or altered.  Raises
 * an error for a change that one of them cannot follow.
 *
 * It first checks the relation's place among its parents.  It then updates the mirrors of the
 * relation and its descendants, and restores their triggers.  Last come the tables that use one of
 * their row types, whose triggers the command cannot have touched.
 */
static void
relation_changed(Oid relid, const Command *command)
{
	List	   *tree = with_descendants(list_make1_oid(relid));
	bool		checks_tables = needs_check(command->statement);
	List	   *users = NIL;

	if (IsA(command->statement, AlterTableStmt))
		follow_set_expression(relid, (AlterTableStmt *) command->statement);
	transparency_check_parents(relid);
	check_inheritance_parents(relid, command);

	foreach_oid(table, tree)
	{
		bool		is_source;

		users = list_concat_unique_oid(users, follow_row_type(table, command));
		is_source = follow_definition(table, command);

		/*
		 * The check of relid covers the mirrors that contain it.  A
		 * descendant needs another only for a mirror of its own.
		 */
		if (checks_tables && (table == relid || is_source))
			check_tables(table, command);
	}
	follow_type_users(users, tree, command);
}

/* ---- the objects of a command ---- */

/* Removes what is left of a mirror that has lost its source or its foreign table. */
static void
table_dropped(Oid relid, const Command *command)
{
	Mirror	   *mirror = mirror_get(relid);

	if (mirror != NULL)
		mirror_drop_objects(mirror->target);
	else if ((mirror = mirror_of_source(relid)) != NULL)
	{
		ddl_protect_main("drop the source of", get_rel_name(mirror->target));
		end_with_source(mirror, command->before, mirror_has_target(mirror));
	}
}

/*
 * Detaches a mirror when a restore drops its row trigger, and reconnects it when the restore
 * creates that.  A dump drops the trigger before it replaces a source, and creates it after the
 * load.
 */
static void
follow_dumped_trigger(const FormData_pg_trigger *trigger, CommandTag tag)
{
	Mirror	   *mirror = mirror_of_source(trigger->tgrelid);
	const char *label = mirror_trigger_label(trigger);

	if (tag == CMDTAG_CREATE_TRIGGER && mirror == NULL)
		mirror_adopt(trigger->tgrelid, label);
	else if (tag == CMDTAG_DROP_TRIGGER && mirror != NULL && strcmp(mirror->name, label) == 0)
	{
		ddl_protect_main("alter the source of", get_rel_name(mirror->target));
		mirror_detach(mirror,
					  _("Its trigger has been dropped.  Unless it is tiered, it resumes when the restore recreates that."));
	}
}

/* Returns the snapshot that sees the event's objects in the catalogs, or NULL for the latest. */
static Snapshot
object_snapshot(const Command *command)
{
	return command->at_sql_drop ? command->before : NULL;
}

/*
 * Follows a trigger that the command has created, altered or dropped, and returns its table.
 * Returns InvalidOid if the trigger is internal or cannot be found.
 */
static Oid
follow_trigger(Oid oid, const Command *command)
{
	HeapTuple	row = system_row(TriggerRelationId, TriggerOidIndexId, oid,
								 object_snapshot(command));
	Form_pg_trigger trigger = row == NULL ? NULL : (Form_pg_trigger) GETSTRUCT(row);

	if (trigger == NULL || trigger->tgisinternal)
		return InvalidOid;
	if (!command->at_sql_drop && mirror_get(trigger->tgrelid) != NULL)
		mirror_check_target_triggers(trigger->tgrelid);
	if (mirror_trigger_label(trigger) != NULL && session_restores_dump())
		follow_dumped_trigger(trigger, command->tag);
	return trigger->tgrelid;
}

/*
 * Follows an object of the command if it is a trigger or a dropped table.  Returns the relation
 * that the object is or belongs to, or InvalidOid if the object cannot affect a mirror.
 */
static Oid
follow_object(const ObjectAddress *object, const Command *command)
{
	Oid			oid = object->objectId;
	HeapTuple	index;

	if (object->classId == TriggerRelationId)
		return follow_trigger(oid, command);
	if (object->classId != RelationRelationId)
		return InvalidOid;
	index = system_row(IndexRelationId, IndexRelidIndexId, oid, object_snapshot(command));
	if (index != NULL)
		return ((Form_pg_index) GETSTRUCT(index))->indrelid;
	if (command->at_sql_drop && object->objectSubId == 0)
	{
		bool		was_prepared = is_prepared_drop(command) &&
			list_member_oid(command->leaving, oid);

		table_dropped(oid, command);
		if (!was_prepared)
			child_vanished(relation_parents(oid, command->before));
	}
	return oid;
}

/*
 * Is this CREATE TABLE without a parent?  The new table can affect a mirror only through its
 * foreign keys.
 */
static bool
creates_lone_table(const Node *statement)
{
	return IsA(statement, CreateStmt) && ((const CreateStmt *) statement)->inhRelations == NIL;
}

/*
 * Raises 2BP01 if a dropped object is a column of a mirror that has cold rows.  A column that is
 * dropped with its type or collation cannot be set aside, so its cold values would be lost.
 */
static void
check_dropped_column(const ObjectAddress *object)
{
	const Mirror *mirror = object->classId == RelationRelationId && object->objectSubId > 0 ?
		mirror_get(object->objectId) : NULL;

	if (mirror != NULL && mirror_has_target(mirror) && mirror_has_cold_rows(mirror))
		ereport(ERROR,
				errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
				errmsg("cannot drop a column of mirror \"%s\" indirectly",
					   get_rel_name(mirror->target)),
				errdetail("Its cold rows would lose their values."),
				errhint("First change the column's type or collation, or drop it from the source and then from the mirror."));
}

/* Raises an error if a dropped object is a source whose mirror lacks rows (invariant 6). */
static void
check_dropped_source(const ObjectAddress *object)
{
	const Mirror *mirror = object->classId == RelationRelationId && object->objectSubId == 0 ?
		mirror_of_source(object->objectId) : NULL;

	if (mirror != NULL && mirror_has_target(mirror))
		dropped_source_check(mirror);
}

/*
 * Follows the objects that the command has dropped, at sql_drop, or else those that it has created
 * or altered.  Ends the mirrors that have lost a table, and calls relation_changed() once for each
 * remaining table that one of the objects belongs to.  Raises an error if a drop would lose rows or
 * cold values, or if a new foreign key refers to a tiered table.
 */
static void
objects_changed(const Command *command)
{
	List	   *objects = ddl_event_objects(command->at_sql_drop ? EVENT_DROPPED : EVENT_CHANGED);
	List	   *relids = NIL;

	/* Check first, because follow_object() ends a dropped source's mirror. */
	if (command->at_sql_drop)
	{
		foreach_ptr(const ObjectAddress, object, objects)
		{
			check_dropped_column(object);
			check_dropped_source(object);
		}
	}

	foreach_ptr(const ObjectAddress, object, objects)
		relids = lappend_oid(relids, follow_object(object, command));
	list_sort(relids, list_oid_cmp);
	list_deduplicate_oid(relids);

	foreach_oid(relid, relids)
	{
		if (!command->at_sql_drop)
			eviction_check_new_references(relid, command->before);
		if (relation_exists(relid) && !creates_lone_table(command->statement))
			relation_changed(relid, command);
	}
}

/* ---- events ---- */

/*
 * Marks all rows as stale for tables that use an enum whose label has been renamed.  Raises 0A000
 * if one is a mirror with cold rows, which would keep the old label.
 */
static void
retype_all_rows(List *relids)
{
	foreach_oid(relid, relids)
	{
		/* The foreign table also has the columns that were dropped. */
		if (is_tiered(lock_type_user(relid)))
			follow_check_no_cold_rows(mirror_get(relid));
	}
	mark_all_rows(relids);
}

/*
 * Raises 40001 if a table that was prepared for a DROP is still part of a tiered source.  A table
 * escapes the drop if it gets another name, schema or owner while we wait for its lock.  Its rows
 * would then be both hot and cold.
 */
static void
check_tables_left(const Command *command)
{
	foreach_oid(relid, command->leaving)
	{
		foreach_ptr(const Mirror, mirror, mirrors_containing(relid))
		{
			if (is_tiered(mirror) && relation_exists(relid))
				throw_concurrent_change(relid);
		}
	}
}

/*
 * Updates the mirrors that a command has affected, at the event sql_drop or ddl_command_end.
 *
 * - DROP TABLE, DROP SCHEMA and DROP OWNED are followed at sql_drop, by their objects.  At their
 * end, it only remains to check that the tables which were prepared for the drop are gone.
 *
 * - ATTACH and DETACH PARTITION move rows into or out of a source.
 *
 * - ALTER TYPE of an enum changes stored values if it renames a label, but not if it adds one.
 *
 * - Any other command is followed by its objects, at both events.
 */
static void
after_command(const Command *command)
{
	const Node *statement = command->statement;
	bool		at_command_end = !command->at_sql_drop;

	if (is_prepared_drop(command) && at_command_end)
		check_tables_left(command);
	else if (partition_clause(statement) != NULL)
		partitions_changed(command);
	else if (IsA(statement, AlterEnumStmt))
	{
		bool		renames_label = ((const AlterEnumStmt *) statement)->oldVal != NULL;

		if (renames_label)
			retype_all_rows(type_users(ddl_event_target()));
	}
	else
		objects_changed(command);
}

/* Is the command part of pg_upgrade, or of one of this extension's own scripts? */
static bool
is_installing(void)
{
	return IsBinaryUpgrade ||
		(creating_extension && CurrentExtensionObject == get_extension_oid("lakefdw", true));
}

/* Describes the command of the EventTriggerData arg, and prepares for it or follows it. */
static void
follow_command(void *arg)
{
	const EventTriggerData *trigger = arg;
	Command		command = {
		.statement = trigger->parsetree,
		.tag = trigger->tag,
		.at_sql_drop = strcmp(trigger->event, "sql_drop") == 0
	};

	/*
	 * CONCURRENTLY commands end without a snapshot, in a transaction of their
	 * own.
	 */
	CommandId	start = ActiveSnapshotSet() ? GetActiveSnapshot()->curcid : FirstCommandId;

	if (is_installing())
		return;

	/* ALTER TABLE can also drop objects, but is followed at its end. */
	if (command.at_sql_drop && IsA(command.statement, AlterTableStmt))
		return;

	/* See all that is committed, but none of the command's own changes. */
	PushCopiedSnapshot(GetLatestSnapshot());
	command.before = GetActiveSnapshot();
	command.before->curcid = start;

	if (command.tag == CMDTAG_CREATE_SUBSCRIPTION || command.tag == CMDTAG_ALTER_SUBSCRIPTION)
		subscription_check_command(command.statement);
	else if (mirror_targets(1) != NIL || session_restores_dump())
	{
		command.leaving = leaving_tables(command.statement);
		PushCopiedSnapshot(GetTransactionSnapshot());
		if (strcmp(trigger->event, "ddl_command_start") == 0)
			before_command(&command);
		else
			after_command(&command);
		PopActiveSnapshot();
	}
	PopActiveSnapshot();
}

/* Handles the events ddl_command_start, ddl_command_end and sql_drop. */
Datum
lakefdw_follow_source(PG_FUNCTION_ARGS)
{
	return ddl_event_handle(fcinfo, follow_command);
}
