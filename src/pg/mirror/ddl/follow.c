/*
 * The event triggers that make mirrors follow DDL on their sources.
 *
 * DDL changes rows without firing a trigger, and can remove the triggers themselves.  A mirror
 * would then differ from its source forever.  But an application's migrations must work as they
 * did without the mirror.  This file finds the tables that a command has affected, and
 * follow_tables.c updates their mirrors.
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
#include "commands/extension.h"
#include "miscadmin.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

#include "pg/catalog/catalog_identity.h"
#include "pg/ddl/ddl_event.h"
#include "pg/ddl/table/ddl_definition.h"
#include "pg/ddl/type_users.h"
#include "pg/mirror/boundary.h"
#include "pg/mirror/cold/table_guard.h"
#include "pg/mirror/cold_rows.h"
#include "pg/mirror/ddl/before_command.h"
#include "pg/mirror/ddl/dropped_source.h"
#include "pg/mirror/ddl/follow_tables.h"
#include "pg/mirror/ddl/mirror_dump.h"
#include "pg/mirror/ddl/whole_restore.h"
#include "pg/mirror/history_setup.h"
#include "pg/mirror/mirror_objects.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_triggers.h"
#include "pg/mirror/tiering/gap_partition.h"
#include "pg/mirror/tiering/subscription.h"
#include "pg/mirror/tiering/tiering_limits.h"
#include "pg/mirror/transparent/cold_constraints.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/system_scan.h"

PG_FUNCTION_INFO_V1(lakefdw_follow_source);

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
	else
		history_follow_drop(relid);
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

	if (mirror != NULL && mirror_has_target(mirror) && cold_rows_exist(mirror))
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

/* Can a statement compute new values for the rows of a column? */
static bool
computes_values(const Node *statement)
{
	if (!IsA(statement, AlterTableStmt))
		return false;
	foreach_node(AlterTableCmd, subcommand, ((const AlterTableStmt *) statement)->cmds)
	{
		if (subcommand->subtype == AT_AlterColumnType || compat_is_set_expression(subcommand))
			return true;
	}
	return false;
}

/*
 * Follows the objects that the command has dropped, at sql_drop, or else those that it has created
 * or altered.  Ends the mirrors that have lost a table, and calls relation_changed() once for each
 * remaining table that one of the objects belongs to.  Raises an error if a drop would lose rows or
 * cold values, or if a new constraint does not hold for the cold rows.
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
			tiering_check_new_constraints(relid, command->before);
		if (IsA(command->statement, CreateStmt) && OidIsValid(relid))
			table_guard_drop_copies(relid);
		if (!relation_exists(relid) || creates_lone_table(command->statement))
			continue;

		if (IsA(command->statement, CreateStmt))
			gap_check_new_partition(relid);

		/* A new index changes neither the columns nor the key. */
		if (!IsA(command->statement, IndexStmt))
			relation_changed(relid, command);
		if (command->at_sql_drop)
			continue;
		cold_constraints_verify(relid, command->before, computes_values(command->statement));
		whole_restore_check(relid);
	}
}

/* ---- events ---- */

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

static void
domain_changed(const AlterDomainStmt *statement)
{
	Oid			domain = constrained_domain(statement);

	if (!OidIsValid(domain) ||
		(statement->def != NULL && castNode(Constraint, statement->def)->skip_validation))
		return;
	foreach_oid(relid, type_users(domain))
		cold_constraints_verify_domain(relid, domain);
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
 * - ALTER DOMAIN can add a constraint, which the cold rows must satisfy.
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
	else if (IsA(statement, AlterDomainStmt))
		domain_changed((const AlterDomainStmt *) statement);
	else if (IsA(statement, AlterEnumStmt))
	{
		bool		renames_label = ((const AlterEnumStmt *) statement)->oldVal != NULL;

		if (renames_label)
			retype_all_rows(type_users(ddl_event_target()));
	}
	else
		objects_changed(command);
	if (at_command_end)
		gap_partitions_replace(leaving_gaps(statement));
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
