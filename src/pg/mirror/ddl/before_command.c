/*
 * Preparing mirrors for a DDL command on their sources.
 *
 * Once the command has run, the rows of a dropped table are gone, and it is too late to take locks
 * in a safe order.  follow.c states the rules, and does the rest after the command.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "commands/tablecmds.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/syscache.h"

#include "pg/catalog/catalog_identity.h"
#include "pg/ddl/ddl_event.h"
#include "pg/ddl/type_users.h"
#include "pg/mirror/boundary.h"
#include "pg/mirror/cold/pending_check.h"
#include "pg/mirror/command_logger.h"
#include "pg/mirror/ddl/before_command.h"
#include "pg/mirror/ddl/dropped_source.h"
#include "pg/mirror/ddl/follow_columns.h"
#include "pg/mirror/ddl/former_mirror.h"
#include "pg/mirror/ddl/lock_order.h"
#include "pg/mirror/log/kept_history.h"
#include "pg/mirror/mirror_objects.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/mirror/stale_rows.h"
#include "pg/mirror/tiering/cold_columns.h"
#include "pg/mirror/tiering/cold_partition.h"
#include "pg/mirror/transparency.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/relation_locks.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"

/* How long DETACH CONCURRENTLY yields to the writers of a partition that has a history */
#define DETACH_POLL_MS 10000

/*
 * The tables that a DROP or DETACH has been prepared for.  Event triggers can
 * nest such commands.
 */
typedef struct Leaving
{
	const Node *statement;		/* only compared, since it may have failed */
	TimestampTz start;			/* of the client's statement */
	List	   *tables;
	Gap			gap;
} Leaving;

/* In TopMemoryContext */
static List *leavings = NIL;

/* Records that a statement has been prepared for the departure of these tables. */
static void
remember_leaving(const Node *statement, const List *tables, Gap gap)
{
	MemoryContext caller = MemoryContextSwitchTo(TopMemoryContext);
	Leaving		leaving = {
		.statement = statement,
		.start = GetCurrentStatementStartTimestamp(),
		.tables = list_copy(tables),
		.gap = gap
	};

	leavings = lappend_copy(leavings, leaving);
	MemoryContextSwitchTo(caller);
}

List *
leaving_tables(const Node *statement)
{
	List	   *tables = NIL;

	foreach_ptr(const Leaving, leaving, leavings)
		tables = list_concat(tables, leaving->statement == statement ? leaving->tables : NIL);
	return tables;
}

List *
leaving_gaps(const Node *statement)
{
	List	   *gaps = NIL;

	foreach_ptr(const Leaving, leaving, leavings)
	{
		if (leaving->statement == statement && OidIsValid(leaving->gap.parent))
			gaps = lappend_copy(gaps, leaving->gap);
	}
	return gaps;
}

/*
 * Forgets what was recorded for earlier statements of the client, and for this statement's address,
 * which an earlier command may have had.
 */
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
 * Detaches a tiered mirror whose source a restore is about to drop.  The source's rows are written
 * to the lake first, but the boundary stays where it was.
 *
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
	(void) cold_partition_leave(mirror->target, mirror->source, DEPARTURE_DROP);
	remember_leaving(statement, list_make1_oid(mirror->source), (Gap) {InvalidOid});
	tiering = mirror_state_read(mirror->target, NULL).tiering;
	tiering.boundary = boundary;
	mirror_state_set_tiering(mirror->target, &tiering);
	mirror_detach(mirror_of_target(mirror->target), _("A restore has dropped its source."));
}

/*
 * Prepares the mirrors that contain a partition for its DROP or DETACH, while its rows can still be
 * read.  A tiered mirror may keep the rows as cold ones, and a plain one marks them as stale.
 * Takes the locks that the command will take.  mode is weaker than ACCESS EXCLUSIVE only for DETACH
 * CONCURRENTLY.
 */
static void
partition_leaves(const Node *statement, Oid relid, LOCKMODE mode)
{
	Oid			parent = relation_partition_parent(relid);
	bool		is_concurrent = mode != AccessExclusiveLock;
	DepartureKind kind = IsA(statement, AlterTableStmt) ? DEPARTURE_DETACH : DEPARTURE_DROP;
	List	   *prepared = NIL;
	Gap			gap = {InvalidOid};
	List	   *tables;

	if (mirrors_containing(parent) == NIL)
		return;
	mirror_check_not_nested();
	foreach_ptr(const Mirror, mirror, mirrors_containing(parent))
	{
		if (!is_tiered(mirror))
			continue;

		/*
		 * With CONCURRENTLY, the partition would leave in one transaction,
		 * and stop changing in another.
		 */
		if (is_concurrent)
			ereport(ERROR,
					errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("cannot detach a partition of a tiered table concurrently"),
					errhint("Omit CONCURRENTLY."));
		gap = cold_partition_leave(mirror->target, relid, kind);
		prepared = lappend_oid(prepared, mirror->target);
	}
	LockRelationOid(parent, mode);
	tables = mirror_source_tables(relid, mode);
	if (!get_rel_relispartition(relid))
		return;
	remember_leaving(statement, tables, gap);

	/*
	 * During a lock wait, the partition may have moved or tiering may have
	 * begun.  Its rows would be lost, and it is too late to lock that mirror.
	 */
	if (relation_partition_parent(relid) != parent)
		throw_concurrent_change(relid);
	foreach_ptr(const Mirror, mirror, mirrors_containing(parent))
	{
		if (is_tiered(mirror) && !list_member_oid(prepared, mirror->target))
			throw_concurrent_change(relid);
		if (is_tiered(mirror))
			continue;

		/*
		 * Without a key, a row that is committed after the next refresh would
		 * reach the mirror.  A history would get changes of rows that have
		 * left.  So wait for the partition's current writers, and make the
		 * triggers of later ones notice the pending detach.
		 */
		if (is_concurrent && (!mirror->has_key || kept_history_get(mirror->source) != NULL))
		{
			CacheInvalidateRelcacheByRelid(mirror->source);

			/*
			 * A request that polls makes no writer wait behind it, but its
			 * deadlocks are not detected.
			 */
			foreach_oid(table, mirror->has_key ? tables : NIL)
				(void) lock_relation_within(table, ShareLock, DETACH_POLL_MS);
			(void) mirror_source_tables(relid, ShareLock);
		}
		foreach_oid(table, tables)
		{
			history_rows_leave(mirror, table);
			stale_mark_partition(mirror, table, is_concurrent);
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

/*
 * Like drops_table(), but a table also goes with those that it inherits from or is a partition of.
 */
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

/* Does the user own a table or its schema? */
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

void
end_with_source(Mirror *mirror, Snapshot snapshot, bool survives)
{
	HeapTuple	source = system_row(RelationRelationId, ClassOidIndexId, mirror->source, snapshot);
	Mirror		restricted = {
		.target = mirror->target, .name = MIRROR_RESTRICTED, .phase = MIRROR_ENDED
	};

	mirror_drop_objects(mirror->target);
	if (relation_exists(mirror->target) &&
		(source == NULL || ((Form_pg_class) GETSTRUCT(source))->relrowsecurity))
		mirror_store(&restricted);
	if (survives && mirror->phase == MIRROR_PLAIN)
		former_mirror_mark(mirror->target);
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
	mirror_lock_exclusively(seen);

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

/*
 * Prepares for the drop of a source, while its rows can still be read.  If the foreign table
 * survives, writes the last changes to the lake.  The mirror normally ends after the command, but
 * ends here if it would obstruct the command.
 */
static void
source_leaves(const Node *statement, Oid source)
{
	Mirror	   *mirror = lock_doomed(statement, source);
	bool		survives;
	bool		ends_now;

	if (mirror == NULL || !mirror_has_target(mirror))
		return;
	survives = !is_doomed(statement, mirror->target);

	/* The queue's columns would keep DROP OWNED from dropping their types. */
	ends_now = IsA(statement, DropOwnedStmt);
	if (survives)
	{
		/* The last refresh makes all rows of a tiered mirror cold. */
		bool		has_only_hot_rows = mirror->phase == MIRROR_TIERED &&
			!mirror_has_cold_rows(mirror);

		ddl_protect_main("drop the source of", get_rel_name(mirror->target));
		mirror_check_not_nested();
		if (!dropped_source_write(mirror))
			ends_now = true;
		if (has_only_hot_rows)
			former_mirror_mark(mirror->target);
		if (is_tiered(mirror))
			remember_leaving(statement, list_make1_oid(source), (Gap) {InvalidOid});
	}
	if (!ends_now)
		return;

	/* While its source still exists, a transparent mirror cannot end. */
	if (mirror->is_transparent)
	{
		mirror->is_transparent = false;
		mirror_store(mirror);
	}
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

		if (mirror != NULL && mirror_has_target(mirror) && !is_doomed(statement, mirror->target))
			dropped_source_probe(mirror);
	}
	foreach_oid(source, sources)
		source_leaves(statement, source);
}

/*
 * Prepares for ALTER TABLE.  If the command can change columns, locks the table's mirrors and
 * prepares their cold rows.  For DETACH PARTITION, prepares for the partition's departure.
 */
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
		/* The cold rows in a detached mirror would miss the change. */
		transparency_check_attached(RangeVarGetRelid(statement->relation, NoLock, true), true);
		foreach(cell, lock_order_lock_targets(RangeVarGetRelid(statement->relation, NoLock, true)))
		{
			if (is_tiered(lfirst(cell)))
				cold_columns_prepare(lfirst(cell), (Node *) statement);
		}
	}
	if (clause == NULL || first_subcommand((Node *) statement)->subtype != AT_DetachPartition)
		return;

	/*
	 * Lock the mirrors before the source, because a refresh that waits for
	 * the source already has its mirror's lock.
	 */
	parent = RangeVarGetRelid(statement->relation, NoLock, true);
	foreach_ptr(const Mirror, mirror, mirrors_containing(parent))
	{
		bool		has_history = kept_history_get(mirror->source) != NULL;

		if ((is_tiered(mirror) || (has_history && clause->concurrent)) &&
			privilege_is_owner(parent, GetUserId()))
			(void) mirror_writer_lock(mirror->target);
	}
	parent = AlterTableLookupRelation(statement, mode);
	child = RangeVarGetRelid(clause->name, NoLock, true);
	if (list_member_oid(relation_parents(child, NULL), parent))
		partition_leaves((Node *) statement, child, mode);
}

void
before_command(const Command *command)
{
	Node	   *statement = command->statement;

	forget_leaving(statement);

	/*
	 * Check any pending late keys, since the hooks miss the statement that
	 * loads the library.
	 */
	pending_check_run(0);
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
