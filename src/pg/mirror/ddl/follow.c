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

/* Marks all rows as stale in each mirror that contains one of these tables. */
static void
mark_all_rows(List *relids)
{
	ListCell   *table;
	ListCell   *mirror;

	foreach(table, relids)
	{
		foreach(mirror, mirrors_containing(lfirst_oid(table)))
			mirror_state_mark_stale(((Mirror *) lfirst(mirror))->target, MIRROR_ALL_ROWS, true);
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

/*
 * Restores the triggers of a table and its partitions (invariant 3).  Marks all rows as stale if
 * one of them can no longer be mirrored (invariant 4).
 */
static void
check_tables(Oid relid, const Command *command)
{
	foreach_ptr(const Mirror, mirror, mirrors_containing(relid))
	{
		/* A dump creates the triggers after it has loaded the rows. */
		bool		awaits_triggers = mirror->phase == MIRROR_RESTORED && session_restores_dump() &&
			!OidIsValid(get_trigger_oid(mirror->source,
									mirror_trigger_name(mirror->name, false), true));

		/*
		 * A cascade spares our triggers, and must not fail for those of
		 * another owner.
		 */
		if (!awaits_triggers && (!command->is_drop || command->tag == CMDTAG_DROP_TRIGGER))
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
	ListCell   *parent;

	foreach(parent, parents)
	{
		foreach_ptr(const Mirror, mirror, mirrors_containing(lfirst_oid(parent)))
		{
			if (is_tiered(mirror) &&
				get_rel_relkind(lfirst_oid(parent)) == RELKIND_PARTITIONED_TABLE)
				ereport(ERROR,
						errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("cannot drop a partition of tiered table \"%s\" indirectly",
							   get_rel_name(mirror->source)),
						errhint("Drop or detach the partition first."));
		}
	}
	mark_all_rows(parents);
}

/*
 * Follows ATTACH or DETACH PARTITION.  An attached child is checked, gets the triggers, and has its
 * rows marked as stale.  A detached child loses the triggers.
 */
static void
partition_moved(const Command *command, Oid parent, Oid child)
{
	AlterTableType type = first_subcommand(command->statement)->subtype;
	ListCell   *table;

	/* The name may have meant another table before the command. */
	if (type == AT_DetachPartition && !list_member_oid(command->leaving, child))
		child_vanished(list_make1_oid(parent));
	if (type == AT_AttachPartition)
	{
		subscription_check_partition(child);
		transparency_check_parents(child);
	}
	foreach_ptr(const Mirror, mirror, mirrors_containing(parent))
	{
		if (type == AT_AttachPartition)
		{
			if (is_tiered(mirror))
				cold_partition_check_attach(mirror, child);
			foreach(table, mirror_source_tables(child, AccessShareLock))
				stale_mark_partition(mirror, lfirst_oid(table), false);
			continue;
		}
		mirror_drop_triggers(mirror, mirror_source_tables(child, AccessExclusiveLock));

		/*
		 * The writers that CONCURRENTLY has waited for may have queued whole
		 * rows of the partition after a refresh had dealt with it.
		 */
		if (!mirror->has_key &&
			(partition_clause(command->statement)->concurrent ||
			 type == AT_DetachPartitionFinalize))
			mirror_state_mark_stale(mirror->target, MIRROR_ALL_ROWS, true);
	}
	if (type == AT_AttachPartition)
		check_tables(child, command);
}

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
	if (before->relowner != after->relowner)
	{
		LockRelationOid(mirror->target, AccessExclusiveLock);
		mirror->owner = relation_owner(mirror->target);
	}

	/*
	 * A foreign table that already had another owner must not be taken from
	 * that role.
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
	bool		is_set = false;
	bool		skips_partitions = !statement->relation->inh &&
		get_rel_relkind(relid) == RELKIND_PARTITIONED_TABLE;

	foreach_ptr(const AlterTableCmd, subcommand, statement->cmds)
		is_set |= compat_is_set_expression(subcommand);
	if (!is_set)
		return;
	foreach_ptr(const Mirror, mirror, mirrors_containing(relid))
	{
		if (mirror->source == relid && !skips_partitions)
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
 * Follows whatever the command has done to a relation, to its descendants, and to the tables that
 * use their row types.
 */
static void
relation_changed(Oid relid, const Command *command)
{
	CommandId	start = command->before->curcid;
	List	   *relids = with_descendants(list_make1_oid(relid));
	int			checked = needs_check(command->statement) ? list_length(relids) : 0;

	if (IsA(command->statement, AlterTableStmt))
		follow_set_expression(relid, (AlterTableStmt *) command->statement);
	transparency_check_parents(relid);
	foreach_oid(parent, relation_parents(relid, NULL))
	{
		if (get_rel_relispartition(relid))
			break;

		/* A child's keys are not checked, and would replace cold rows. */
		if (!command->is_drop && is_tiered(mirror_of_source(parent)))
			ereport(ERROR,
					errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("cannot inherit from tiered table \"%s\"", get_rel_name(parent)),
					errhint("End tiering first with lake.stop_tiering()."));
		if (lock_source(parent) != NULL)
			check_tables(parent, command);
	}
	for (int i = 0; i < list_length(relids); i++)
	{
		Oid			table = list_nth_oid(relids, i);
		Oid			type = get_rel_type_id(table);
		List	   *users = OidIsValid(type) ? type_users(type) : NIL;
		Mirror	   *mirror;

		if (users != NIL && ddl_changes_row_type(ddl_read_change(table, start)))
		{
			/* The users include typed tables, whose own columns have changed. */
			mark_all_rows(users);
			foreach_oid(user, users)
			{
				if (lock_type_user(user) != NULL && mirror_tiering_column(user) != NULL)
					follow_attributes(mirror_get(user), ddl_read_change(table, start));
			}
			relids = list_concat_unique_oid(relids, users);
		}
		if ((mirror = lock_source(table)) != NULL && mirror_has_target(mirror))
		{
			ddl_protect_main("alter the source of", get_rel_name(mirror->target));
			mirror_check_not_nested();
			follow_privileges(mirror, start);
			follow_columns(mirror, command->statement, start);
		}
		if (i < checked && (mirror != NULL || table == relid))
			check_tables(table, command);
	}
}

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
	if (tag != CMDTAG_DROP_TRIGGER || mirror == NULL || strcmp(mirror->name, label) != 0)
		return;
	ddl_protect_main("alter the source of", get_rel_name(mirror->target));
	mirror_detach(mirror,
				  _("Its trigger has been dropped.  Unless it is tiered, it resumes when the restore recreates that."));
}

/*
 * Returns the table whose mirror an object of the command can affect, or InvalidOid.  Also handles
 * the object itself if it is a trigger or a dropped table.
 */
static Oid
affected_table(const ObjectAddress *object, const Command *command)
{
	Snapshot	snapshot = command->is_drop ? command->before : NULL;
	HeapTuple	row;

	if (object->classId == TriggerRelationId)
	{
		Form_pg_trigger trigger;

		row = system_row(TriggerRelationId, TriggerOidIndexId, object->objectId, snapshot);
		trigger = row == NULL ? NULL : (Form_pg_trigger) GETSTRUCT(row);
		if (trigger == NULL || trigger->tgisinternal)
			return InvalidOid;
		if (!command->is_drop && mirror_get(trigger->tgrelid) != NULL)
			mirror_check_target_triggers(trigger->tgrelid);
		if (mirror_trigger_label(trigger) != NULL && session_restores_dump())
			follow_dumped_trigger(trigger, command->tag);
		return trigger->tgrelid;
	}
	if (object->classId != RelationRelationId)
		return InvalidOid;
	row = system_row(IndexRelationId, IndexRelidIndexId, object->objectId, snapshot);
	if (row != NULL)
		return ((Form_pg_index) GETSTRUCT(row))->indrelid;
	if (command->is_drop && object->objectSubId == 0)
	{
		bool		was_prepared = is_prepared_drop(command) &&
			list_member_oid(command->leaving, object->objectId);

		table_dropped(object->objectId, command);
		if (!was_prepared)
			child_vanished(relation_parents(object->objectId, snapshot));
	}
	return object->objectId;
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

/* Follows the changes of all objects that the command has created, altered or dropped. */
static void
objects_changed(const Command *command)
{
	List	   *objects = ddl_event_objects(command->is_drop ? EVENT_DROPPED : EVENT_CHANGED);
	List	   *relids = NIL;
	ListCell   *cell;

	/* This comes first, because a mirror ends if its source is among them. */
	if (command->is_drop)
	{
		foreach(cell, objects)
		{
			check_dropped_column(lfirst(cell));
			check_dropped_source(lfirst(cell));
		}
	}
	foreach(cell, objects)
		relids = lappend_oid(relids, affected_table(lfirst(cell), command));
	list_sort(relids, list_oid_cmp);
	list_deduplicate_oid(relids);
	foreach(cell, relids)
	{
		if (!command->is_drop)
			eviction_check_new_references(lfirst_oid(cell), command->before);
		if (relation_exists(lfirst_oid(cell)) && !creates_lone_table(command->statement))
			relation_changed(lfirst_oid(cell), command);
	}
}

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

/* Follows a command at the event sql_drop or ddl_command_end. */
static void
after_command(const Command *command)
{
	const Node *statement = command->statement;
	const AlterEnumStmt *alter_enum = (const AlterEnumStmt *) statement;

	if (is_prepared_drop(command) && !command->is_drop)
		check_tables_left(command);
	else if (partition_clause(statement) != NULL)
	{
		Oid			parent = ddl_event_target();
		bool		is_followed = mirrors_containing(parent) != NIL ||
			subscription_covers(parent) || transparency_is_in_use();
		List	   *before = is_followed ? relation_children(parent, command->before) : NIL;
		List	   *after = is_followed ? relation_children(parent, NULL) : NIL;
		List	   *moved;

		if (first_subcommand(statement)->subtype == AT_AttachPartition)
			moved = list_difference_oid(after, before);
		else
			moved = list_difference_oid(before, after);
		foreach_oid(child, moved)
			partition_moved(command, parent, child);
	}
	else if (!IsA(statement, AlterEnumStmt))
		objects_changed(command);
	else if (alter_enum->oldVal != NULL)
		retype_all_rows(type_users(ddl_event_target()));
}

/* Describes the command of the EventTriggerData arg, and prepares for it or follows it. */
static void
follow_command(void *arg)
{
	const EventTriggerData *trigger = arg;
	Command		command = {
		.statement = trigger->parsetree,
		.tag = trigger->tag,
		.is_drop = strcmp(trigger->event, "sql_drop") == 0
	};

	/*
	 * CONCURRENTLY commands end without a snapshot, in a transaction of their
	 * own.
	 */
	CommandId	start = ActiveSnapshotSet() ? GetActiveSnapshot()->curcid : FirstCommandId;

	/* ALTER TABLE can also drop objects, but is followed at its end. */
	if (IsBinaryUpgrade ||
		(creating_extension && CurrentExtensionObject == get_extension_oid("lakefdw", true)) ||
		(command.is_drop && IsA(command.statement, AlterTableStmt)))
		return;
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
