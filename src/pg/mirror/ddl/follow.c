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
#include "pg/ddl/ddl_definition.h"
#include "pg/ddl/ddl_event.h"
#include "pg/ddl/type_users.h"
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
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"

PG_FUNCTION_INFO_V1(lakefdw_follow_source);

typedef struct Command
{
	Node	   *statement;
	CommandTag	tag;
	bool		is_drop;		/* is the event sql_drop? */
	Snapshot	before;			/* shows the catalogs as the command found
								 * them */
	List	   *leaving;		/* after a DROP or DETACH; see Leaving */
} Command;

/*
 * The tables that a DROP or DETACH has been prepared for.  Event triggers can
 * nest such commands.
 */
typedef struct Leaving
{
	const Node *statement;		/* only compared, since it may have failed */
	TimestampTz start;			/* of the client's statement */
	List	   *tables;
} Leaving;

/* In TopMemoryContext */
static List *leavings = NIL;

/* ---- finding the mirrors ---- */

/* Returns the statement's first subcommand, or NULL if it is not ALTER TABLE. */
static const AlterTableCmd *
first_subcommand(const Node *statement)
{
	const AlterTableStmt *alter = (const AlterTableStmt *) statement;

	return IsA(statement, AlterTableStmt) && alter->cmds != NIL ? linitial(alter->cmds) : NULL;
}

/* Returns the clause of ATTACH PARTITION or DETACH PARTITION, or NULL. */
static const PartitionCmd *
partition_clause(const Node *statement)
{
	const AlterTableCmd *first = first_subcommand(statement);

	return first != NULL && first->def != NULL && IsA(first->def, PartitionCmd) &&
		((const AlterTableStmt *) statement)->objtype != OBJECT_INDEX ?
		(const PartitionCmd *) first->def : NULL;
}

/* ---- before the command ---- */

static bool
is_tiered(const Mirror *mirror)
{
	return mirror != NULL && mirror->tiering_column != NULL && OidIsValid(mirror->owner);
}

static void
remember_leaving(const Node *statement, const List *tables)
{
	MemoryContext caller = MemoryContextSwitchTo(TopMemoryContext);
	Leaving		leaving = {statement, GetCurrentStatementStartTimestamp(), list_copy(tables)};

	leavings = lappend_copy(leavings, leaving);
	MemoryContextSwitchTo(caller);
}

static List *
leaving_tables(const Node *statement)
{
	List	   *tables = NIL;

	foreach_ptr(const Leaving, leaving, leavings)
		tables = list_concat(tables, leaving->statement == statement ? leaving->tables : NIL);
	return tables;
}

/* Forgets earlier commands, one of which may have had the address of this statement. */
static void
forget_leaving(const Node *statement)
{
	ListCell   *cell;

	foreach(cell, leavings)
	{
		Leaving    *leaving = lfirst(cell);

		if (leaving->statement != statement &&
			leaving->start == GetCurrentStatementStartTimestamp())
			continue;
		list_free(leaving->tables);
		pfree(leaving);
		leavings = foreach_delete_current(leavings, cell);
	}
}

/*
 * pg_restore --table drops a source without dropping its triggers first.  If the mirror ended, it
 * would forget the boundary that protects its cold rows from the older ones in the dump.
 */
static void
source_is_replaced(const Node *statement, const Mirror *mirror)
{
	Timestamp	boundary = mirror_latest_boundary(mirror).value;
	TieringState tiering;

	ddl_protect_main("drop the source of", get_rel_name(mirror->target));
	privilege_check_owner(mirror->source);
	cold_partition_leave(mirror->target, mirror->source, DEPARTURE_DROP);
	remember_leaving(statement, list_make1_oid(mirror->source));
	tiering = mirror_state_read(mirror->target, NULL).tiering;
	tiering.boundary = boundary;
	mirror_state_set_tiering(mirror->target, &tiering);
	mirror_detach(mirror_of_target(mirror->target), _("A restore has dropped its source."));
}

static _Noreturn void
throw_concurrent_change(Oid relid)
{
	ereport(ERROR,
			errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
			errmsg("could not serialize access due to concurrent change of table \"%s\"",
				   get_rel_name(relid)));
}

/*
 * Prepares for DROP or DETACH of a partition, while its rows can still be read.  Takes the locks
 * that the command will take.
 */
static void
partition_leaves(const Node *statement, Oid relid, LOCKMODE mode)
{
	Oid			parent = relation_partition_parent(relid);
	List	   *prepared = NIL;
	List	   *tables;
	ListCell   *mirror;
	ListCell   *table;

	if (mirrors_containing(parent) == NIL)
		return;
	mirror_check_not_nested();
	foreach(mirror, mirrors_containing(parent))
	{
		if (!is_tiered(lfirst(mirror)))
			continue;

		/*
		 * The partition would leave in one transaction, and stop changing in
		 * another.
		 */
		if (mode != AccessExclusiveLock)
			ereport(ERROR,
					errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("cannot detach a partition of a tiered table concurrently"),
					errhint("Omit CONCURRENTLY."));
		cold_partition_leave(((Mirror *) lfirst(mirror))->target, relid,
							 IsA(statement, AlterTableStmt) ? DEPARTURE_DETACH : DEPARTURE_DROP);
		prepared = lappend_oid(prepared, ((Mirror *) lfirst(mirror))->target);
	}
	LockRelationOid(parent, mode);
	tables = mirror_source_tables(relid, mode);
	if (!get_rel_relispartition(relid))
		return;
	remember_leaving(statement, tables);

	/*
	 * During a lock wait, the partition may have moved or tiering may have
	 * begun.  Its rows would be lost, and it is too late to lock that mirror.
	 */
	if (relation_partition_parent(relid) != parent)
		throw_concurrent_change(relid);
	foreach(mirror, mirrors_containing(parent))
	{
		if (is_tiered(lfirst(mirror)) &&
			!list_member_oid(prepared, ((Mirror *) lfirst(mirror))->target))
			throw_concurrent_change(relid);
		if (is_tiered(lfirst(mirror)))
			continue;
		foreach(table, tables)
			stale_mark_partition(lfirst(mirror), lfirst_oid(table), mode != AccessExclusiveLock);

		/*
		 * Without a key, a row that is committed after the next refresh would
		 * reach the mirror.  So wait for the partition's current writers, and
		 * make the triggers of later ones notice the pending detach.
		 */
		if (mode != AccessExclusiveLock && !((Mirror *) lfirst(mirror))->has_key)
		{
			CacheInvalidateRelcacheByRelid(((Mirror *) lfirst(mirror))->source);
			(void) mirror_source_tables(relid, ShareLock);
		}
	}
}

/* Does DROP OWNED name a role, and may the user do so? */
static bool
drops_role(const DropOwnedStmt *statement, Oid role)
{
	bool		is_named = false;
	ListCell   *cell;

	foreach(cell, statement->roles)
		is_named |= get_rolespec_oid(lfirst(cell), false) == role;
	return is_named && has_privs_of_role(GetUserId(), role);
}

/* Does DROP SCHEMA or DROP OWNED drop a table or its schema, and may the user do so? */
static bool
drops_table(const Node *statement, Oid relid)
{
	Oid			schema = get_rel_namespace(relid);
	bool		is_named = false;
	ListCell   *cell;

	if (IsA(statement, DropOwnedStmt))
	{
		const DropOwnedStmt *drop = (const DropOwnedStmt *) statement;

		return drops_role(drop, relation_owner(relid)) ||
			drops_role(drop, GetSysCacheOid1(NAMESPACEOID, Anum_pg_namespace_nspowner,
											 ObjectIdGetDatum(schema)));
	}
	foreach(cell, ((const DropStmt *) statement)->objects)
		is_named |= OidIsValid(schema) && get_namespace_oid(strVal(lfirst(cell)), true) == schema;
	return is_named && compat_owns_namespace(schema, GetUserId());
}

/* Likewise, but a table also goes with the tables that it inherits from or is a partition of. */
static bool
drops_table_or_parent(const Node *statement, Oid relid)
{
	check_stack_depth();
	foreach_oid(parent, relation_parents(relid, NULL))
	{
		if (drops_table_or_parent(statement, parent))
			return true;
	}
	return drops_table(statement, relid);
}

static bool
may_drop(Oid relid)
{
	return privilege_is_owner(relid, GetUserId()) ||
		compat_owns_namespace(get_rel_namespace(relid), GetUserId());
}

/* Does DROP TABLE name this table or one of its ancestors? */
static bool
names_table(const DropStmt *statement, Oid relid)
{
	ListCell   *cell;

	foreach(cell, statement->objects)
	{
		Oid			named = RangeVarGetRelid(makeRangeVarFromNameList(lfirst(cell)), NoLock, true);

		if (OidIsValid(named) && may_drop(named) &&
			list_member_oid(with_descendants(list_make1_oid(named)), relid))
			return true;
	}
	return false;
}

/* Will DROP TABLE, DROP SCHEMA or DROP OWNED drop a table, if it succeeds? */
static bool
is_doomed(const Node *statement, Oid relid)
{
	if (IsA(statement, DropStmt) && ((const DropStmt *) statement)->removeType == OBJECT_TABLE)
		return names_table((const DropStmt *) statement, relid);
	return drops_table_or_parent(statement, relid);
}

/*
 * Ends a mirror whose source is dropped.  As an ordinary lake table, it would show its readers the
 * rows that policies have hidden, so it stays restricted if there were any.
 */
static void
end_with_source(Mirror *mirror, Snapshot snapshot, bool survives)
{
	HeapTuple	source = system_row(RelationRelationId, ClassOidIndexId, mirror->source, snapshot);

	mirror_drop_objects(mirror->target);
	if (OidIsValid(relation_owner(mirror->target)) &&
		(source == NULL || ((Form_pg_class) GETSTRUCT(source))->relrowsecurity))
		mirror_store(&(Mirror) {mirror->target, .name = MIRROR_RESTRICTED, .phase = MIRROR_ENDED});
	if (survives)
		ereport(NOTICE,
				errmsg("mirror \"%s\" remains as an independent lake table",
					   get_rel_name(mirror->target)));
}

/*
 * Locks a mirror and its source, and returns the mirror if the command will then drop that source.
 * Until it is locked, its owner can still enable row-level security, rename it or move it.
 */
static Mirror *
lock_doomed(const Node *statement, Oid source)
{
	const Mirror *seen = mirror_of_source(source);
	Mirror	   *mirror;

	if (seen == NULL)
		return NULL;
	LockRelationOid(seen->target, AccessExclusiveLock);

	/* Queries and the command itself lock a parent before its partitions. */
	if (get_rel_relispartition(source))
		LockRelationOid(relation_partition_parent(source), AccessExclusiveLock);
	(void) mirror_source_tables(source, AccessExclusiveLock);
	mirror = mirror_of_source(source);
	if (mirror == NULL || !is_doomed(statement, source))
		return NULL;
	if (mirror->target != seen->target)
		throw_concurrent_change(source);
	return mirror;
}

/* Prepares for the drop of a source, while its rows can still be read. */
static void
source_leaves(const Node *statement, Oid source)
{
	Mirror	   *mirror = lock_doomed(statement, source);
	bool		survives;
	bool		ends_now;

	if (mirror == NULL || !OidIsValid(mirror->owner))
		return;
	survives = !is_doomed(statement, mirror->target);

	/* The queue's columns would keep DROP OWNED from dropping their types. */
	ends_now = IsA(statement, DropOwnedStmt);
	if (survives)
	{
		ddl_protect_main("drop the source of", get_rel_name(mirror->target));
		mirror_check_not_nested();
		if (!dropped_source_write(mirror))
			ends_now = true;
		if (is_tiered(mirror))
			remember_leaving(statement, list_make1_oid(source));
	}
	if (ends_now)
		end_with_source(mirror, NULL, survives);
}

/* Prepares for DROP SCHEMA or DROP OWNED.  Returns the sources that it drops. */
static List *
before_drop_many(const Node *statement)
{
	List	   *sources = NIL;

	foreach_oid(target, mirror_targets(INT_MAX))
	{
		Mirror	   *mirror = mirror_get(target);

		if (mirror == NULL)
			continue;
		if (is_doomed(statement, mirror->source))
		{
			lock_order_lock_targets(mirror->source);
			sources = lappend_oid(sources, mirror->source);
			continue;
		}
		foreach_oid(relid, with_descendants(list_make1_oid(mirror->source)))
		{
			if (drops_table(statement, relid))
				partition_leaves(statement, relid, AccessExclusiveLock);
		}
	}
	return sources;
}

/* Prepares for one table of DROP TABLE.  Returns the sources that go with it. */
static List *
before_drop_table(const Node *statement, const RangeVar *name)
{
	List	   *sources = NIL;
	Oid			previous = InvalidOid;
	Oid			relid;

	/* While we wait for the locks, the name can pass to another table. */
	while (OidIsValid(relid = RangeVarGetRelid(name, NoLock, true)) && relid != previous &&
		   may_drop(relid))
	{
		ListCell   *cell;

		lock_order_lock_targets(relid);
		foreach(cell, with_descendants(list_make1_oid(relid)))
		{
			Mirror	   *mirror = mirror_of_source(lfirst_oid(cell));

			if (is_tiered(mirror) && session_restores_dump())
				source_is_replaced(statement, mirror);
			else if (mirror != NULL)
				sources = lappend_oid(sources, mirror->source);
		}
		partition_leaves(statement, relid, AccessExclusiveLock);
		previous = relid;
	}
	return sources;
}

/*
 * Prepares the partitions for a DROP, and then the sources.  A partition that leaves its source
 * makes its rows stale again.
 */
static void
before_drop(const Command *command)
{
	const Node *statement = command->statement;
	List	   *sources = NIL;
	ListCell   *cell;

	if (command->tag != CMDTAG_DROP_TABLE)
		sources = before_drop_many(statement);
	else
	{
		foreach(cell, ((const DropStmt *) statement)->objects)
		{
			const RangeVar *name = makeRangeVarFromNameList(lfirst(cell));

			sources = list_concat_unique_oid(sources, before_drop_table(statement, name));
		}
	}
	foreach_oid(source, sources)
	{
		Mirror	   *mirror = mirror_of_source(source);

		if (mirror != NULL && OidIsValid(mirror->owner) && !is_doomed(statement, mirror->target))
			dropped_source_probe(mirror);
	}
	foreach_oid(source, sources)
		source_leaves(statement, source);
}

static void
before_alter(AlterTableStmt *statement)
{
	const PartitionCmd *clause = partition_clause((Node *) statement);
	LOCKMODE	mode = AlterTableGetLockLevel(statement->cmds);
	Oid			parent;
	Oid			child;
	ListCell   *cell;

	if (clause == NULL && mode == AccessExclusiveLock)
	{
		foreach(cell, lock_order_lock_targets(RangeVarGetRelid(statement->relation, NoLock, true)))
		{
			if (is_tiered(lfirst(cell)))
				cold_columns_prepare(lfirst(cell), (Node *) statement);
		}
	}
	if (clause == NULL || first_subcommand((Node *) statement)->subtype != AT_DetachPartition)
		return;

	/* A refresh that waits for the source already has the mirror's lock. */
	parent = RangeVarGetRelid(statement->relation, NoLock, true);
	foreach(cell, mirrors_containing(parent))
	{
		if (is_tiered(lfirst(cell)) && privilege_is_owner(parent, GetUserId()))
			(void) refresh_lock_target(((Mirror *) lfirst(cell))->target);
	}
	parent = AlterTableLookupRelation(statement, mode);
	child = RangeVarGetRelid(clause->name, NoLock, true);
	if (list_member_oid(relation_parents(child, NULL), parent))
		partition_leaves((Node *) statement, child, mode);
}

static bool
is_prepared_drop(const Command *command)
{
	return command->tag == CMDTAG_DROP_TABLE || command->tag == CMDTAG_DROP_SCHEMA ||
		command->tag == CMDTAG_DROP_OWNED;
}

static void
before_command(const Command *command)
{
	Node	   *statement = command->statement;

	forget_leaving(statement);
	/* The hooks miss the statement that loads the library. */
	late_rows_check(0);
	if (IsTransactionBlock())
		lock_order_prepare(statement);
	if (IsA(statement, AlterTableStmt))
		before_alter((AlterTableStmt *) statement);
	else if (IsA(statement, RenameStmt) && ((RenameStmt *) statement)->renameType == OBJECT_COLUMN)
		lock_order_lock_targets(RangeVarGetRelid(((RenameStmt *) statement)->relation,
												 NoLock, true));
	else if (is_prepared_drop(command))
		before_drop(command);
	else if (command->tag == CMDTAG_DROP_TRIGGER && session_restores_dump())
		lock_order_drop_trigger((DropStmt *) statement);
	else if (IsA(statement, CreateTrigStmt))
	{
		CreateTrigStmt *create = (CreateTrigStmt *) statement;

		/*
		 * check_tables() may already have created this trigger, so let a dump
		 * replace it.
		 */
		if (strncmp(create->trigname, "lakefdw_", strlen("lakefdw_")) == 0)
			create->replace = session_restores_dump();
	}
}

/* ---- after the command ---- */

/* Marks all rows of the mirrors that contain one of these tables. */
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
 * Returns the mirror whose source this is, or NULL.  A command need not have
 * locked the relatives of its table, so they can be dropped or lose their
 * mirrors while we wait.
 */
static Mirror *
lock_source(Oid relid)
{
	if (mirror_of_source(relid) == NULL)
		return NULL;
	LockRelationOid(relid, AccessShareLock);
	return mirror_of_source(relid);
}

/* Invariants 3 and 4, for a table and its partitions */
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

/* Could the statement have broken those invariants?  A check has to lock every partition. */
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
 * A cascade, as from an extension or a function in a partition key, has
 * dropped a child of these.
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

static void
partition_moved(const Command *command, Oid parent, Oid child)
{
	AlterTableType type = first_subcommand(command->statement)->subtype;
	ListCell   *table;

	/* The name may have meant another table before the command. */
	if (type == AT_DetachPartition && !list_member_oid(command->leaving, child))
		child_vanished(list_make1_oid(parent));
	if (type == AT_AttachPartition)
		subscription_check_partition(child);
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

/* The source must be locked. */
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
 * Returns the mirror whose foreign table this is, or NULL.  A change of a type does not lock its
 * users, so their first rows could otherwise become cold before it commits.
 */
static const Mirror *
lock_type_user(Oid relid)
{
	if (mirror_get(relid) != NULL)
		LockRelationOid(relid, ShareLock);
	return mirror_get(relid);
}

/*
 * SET EXPRESSION can rewrite a single partition, whose rows' copies in the lake would be taken for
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

/* Follows whatever the command has done to a relation and its descendants. */
static void
relation_changed(Oid relid, const Command *command)
{
	CommandId	start = command->before->curcid;
	List	   *relids = with_descendants(list_make1_oid(relid));
	int			checked = needs_check(command->statement) ? list_length(relids) : 0;

	if (IsA(command->statement, AlterTableStmt))
		follow_set_expression(relid, (AlterTableStmt *) command->statement);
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
		if ((mirror = lock_source(table)) != NULL && OidIsValid(mirror->owner))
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
		end_with_source(mirror, command->before, OidIsValid(mirror->owner));
	}
}

/* A dump drops the row trigger before it replaces a source, and creates it after the load. */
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

/* Returns the table whose mirror an object of the command can affect, or InvalidOid. */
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
		table_dropped(object->objectId, command);
	if (command->is_drop && object->objectSubId == 0 &&
		!(is_prepared_drop(command) && list_member_oid(command->leaving, object->objectId)))
		child_vanished(relation_parents(object->objectId, snapshot));
	return object->objectId;
}

/* Such a table can affect a mirror only through its foreign keys. */
static bool
creates_lone_table(const Node *statement)
{
	return IsA(statement, CreateStmt) && ((const CreateStmt *) statement)->inhRelations == NIL;
}

/* A column that is dropped with its type or collation cannot be set aside. */
static void
check_dropped_column(const ObjectAddress *object)
{
	const Mirror *mirror = object->classId == RelationRelationId && object->objectSubId > 0 ?
		mirror_get(object->objectId) : NULL;

	if (mirror != NULL && OidIsValid(mirror->owner) && mirror_has_cold_rows(mirror))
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

	if (mirror != NULL && OidIsValid(mirror->owner))
		dropped_source_check(mirror);
}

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
		if (OidIsValid(relation_owner(lfirst_oid(cell))) && !creates_lone_table(command->statement))
			relation_changed(lfirst_oid(cell), command);
	}
}

/* Like mark_all_rows(), after a change of their columns' type.  Cold rows would not follow it. */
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
 * A table escapes a drop if it gets another name, schema or owner while we wait for its lock.  Its
 * rows would then be both hot and cold.
 */
static void
check_tables_left(const Command *command)
{
	foreach_oid(relid, command->leaving)
	{
		foreach_ptr(const Mirror, mirror, mirrors_containing(relid))
		{
			if (is_tiered(mirror) && OidIsValid(relation_owner(relid)))
				throw_concurrent_change(relid);
		}
	}
}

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
		bool		is_followed = mirrors_containing(parent) != NIL || subscription_covers(parent);
		List	   *before = is_followed ? relation_children(parent, command->before) : NIL;
		List	   *after = is_followed ? relation_children(parent, NULL) : NIL;

		foreach_oid(child, first_subcommand(statement)->subtype == AT_AttachPartition ?
					list_difference_oid(after, before) : list_difference_oid(before, after))
			partition_moved(command, parent, child);
	}
	else if (!IsA(statement, AlterEnumStmt))
		objects_changed(command);
	else if (alter_enum->oldVal != NULL)
		retype_all_rows(type_users(ddl_event_target()));
}

static void
follow_command(void *arg)
{
	const EventTriggerData *trigger = arg;
	Command		command = {
		trigger->parsetree, trigger->tag, strcmp(trigger->event, "sql_drop") == 0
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

/* The function of the event triggers for ddl_command_start, ddl_command_end and sql_drop */
Datum
lakefdw_follow_source(PG_FUNCTION_ARGS)
{
	return ddl_event_handle(fcinfo, follow_command);
}
