/*
 * Updating the mirrors of the tables that a DDL command has altered, attached or detached.
 *
 * follow.c finds those tables, and lists the invariants that are cited here.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/heap.h"
#include "commands/tablecmds.h"
#include "foreign/foreign.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "pg/catalog/catalog_identity.h"
#include "pg/ddl/ddl_event.h"
#include "pg/ddl/table/ddl_definition.h"
#include "pg/ddl/type_users.h"
#include "pg/mirror/command_logger.h"
#include "pg/mirror/ddl/follow_columns.h"
#include "pg/mirror/ddl/follow_tables.h"
#include "pg/mirror/history_setup.h"
#include "pg/mirror/log/transaction_log.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_triggers.h"
#include "pg/mirror/stale_rows.h"
#include "pg/mirror/tiering/cold_partition.h"
#include "pg/mirror/tiering/gap_partition.h"
#include "pg/mirror/tiering/subscription.h"
#include "pg/mirror/transparency.h"
#include "pg/mirror/transparent/cold_constraints.h"
#include "pg/util/compat.h"
#include "pg/util/compat_privilege.h"
#include "pg/util/lake_objects.h"
#include "pg/util/system_scan.h"

/* ---- triggers and partitions ---- */

/*
 * Marks all rows as stale in each mirror that contains one of these tables, and cuts its history.
 */
static void
mark_all_rows(List *relids, HistoryObstacle obstacle)
{
	foreach_oid(relid, relids)
	{
		foreach_ptr(const Mirror, mirror, mirrors_containing(relid))
		{
			mirror_state_mark_stale(mirror->target, MIRROR_ALL_ROWS, true);
			transaction_log_obstacle(mirror->source, obstacle);
		}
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

/* Has a command added a partition to a source, or restored its trigger? */
static bool
needs_guards(const Mirror *mirror, Oid relid, const Command *command)
{
	if (IsA(command->statement, CreateTrigStmt))
		return relid == mirror->source;
	return IsA(command->statement, CreateStmt) || partition_clause(command->statement) != NULL;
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
		if (mirror->is_transparent && needs_guards(mirror, relid, command))
			mirror_set_guards(mirror, mirror->source);
		if (mirror_find_obstacle(relid) == NULL)
			continue;
		mirror_state_mark_stale(mirror->target, MIRROR_ALL_ROWS, true);
		history_pause(mirror->source, OBSTACLE_UNTRACKED);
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

void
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
	mark_all_rows(parents, OBSTACLE_REMOVAL);
}

/* Checks a newly attached partition, marks its rows as stale, and gives it the triggers. */
static void
partition_attached(const Command *command, Oid parent, Oid child)
{
	subscription_check_partition(child);
	transparency_check_parents(child);
	gap_check_new_partition(child);
	foreach_ptr(const Mirror, mirror, mirrors_containing(parent))
	{
		if (is_tiered(mirror))
			cold_partition_check_attach(mirror, child);
		foreach_oid(table, mirror_source_tables(child, AccessShareLock))
		{
			history_rows_join(mirror, table);
			stale_mark_partition(mirror, table, false);
		}
	}
	check_tables(child, command);
	cold_constraints_verify(child, NULL, true);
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
		mirror_set_guards(mirror, mirror->source);

		/*
		 * The writers that CONCURRENTLY has waited for may have queued whole
		 * rows of the partition after a refresh had dealt with it.
		 */
		if (!mirror->has_key && is_concurrent)
			mirror_state_mark_stale(mirror->target, MIRROR_ALL_ROWS, true);
	}
}

/* Finds the partition by comparing the parent's children before and after the command. */
void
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

/* Does a server have a user mapping that applies to a role? */
static bool
has_user_mapping(Oid role, Oid server)
{
	return SearchSysCacheExists2(USERMAPPINGUSERSERVER, ObjectIdGetDatum(role),
								 ObjectIdGetDatum(server)) ||
		SearchSysCacheExists2(USERMAPPINGUSERSERVER, ObjectIdGetDatum(InvalidOid),
							  ObjectIdGetDatum(server));
}

/*
 * Raises 42501 if a new owner of a transparent table could not use its server.  Every role's
 * queries read the cold rows with the owner's privileges and user mapping, so they would all fail.
 */
static void
check_new_owner(const Mirror *mirror, Oid owner)
{
	const ForeignServer *server = GetForeignServer(GetForeignTable(mirror->target)->serverid);
	const char *role = GetUserNameFromId(owner, false);
	const char *remedy = NULL;

	if (compat_server_usage_aclcheck(server->serverid, owner) != ACLCHECK_OK)
		remedy = psprintf("GRANT USAGE ON FOREIGN SERVER %s TO %s",
						  quote_identifier(server->servername), quote_identifier(role));
	else if (has_user_mapping(mirror->owner, server->serverid) &&
			 !has_user_mapping(owner, server->serverid))
		remedy = psprintf("CREATE USER MAPPING FOR %s SERVER %s",
						  quote_identifier(role), quote_identifier(server->servername));
	if (remedy != NULL)
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("role \"%s\" cannot own transparent table \"%s\"",
					   role, get_rel_name(mirror->source)),
				errdetail("Cold rows are read with the owner's access to server \"%s\".",
						  server->servername),
				errhint("First give it that access with %s.", remedy));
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

	/* Read the foreign table's owner again, now that it cannot change. */
	if (before->relowner != after->relowner)
	{
		LockRelationOid(mirror->target, AccessExclusiveLock);
		mirror->owner = relation_owner(mirror->target);
		history_follow_owner(mirror->source);
	}

	/*
	 * Pass on the new owner, but only if both tables had the same one.  A
	 * foreign table that already had another must not be taken from that
	 * role.
	 */
	if (mirror->owner == before->relowner && mirror->owner != after->relowner)
	{
		if (mirror_is_transparent(mirror))
			check_new_owner(mirror, after->relowner);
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
		transaction_log_obstacle(mirror->source, OBSTACLE_CONVERSION);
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
	mark_all_rows(users, OBSTACLE_CONVERSION);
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
 * First checks the relation's place among its parents.  Then updates the mirrors of the
 * relation and its descendants, and restores their triggers.  Last come the tables that use one of
 * their row types, whose triggers the command cannot have touched.
 */
void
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

void
retype_all_rows(List *relids)
{
	foreach_oid(relid, relids)
	{
		/* The foreign table also has the columns that were dropped. */
		if (is_tiered(lock_type_user(relid)))
			follow_check_no_cold_rows(mirror_get(relid));
	}
	mark_all_rows(relids, OBSTACLE_CONVERSION);
}
