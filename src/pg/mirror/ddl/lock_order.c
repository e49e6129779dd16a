/*
 * Locking mirrors before their sources, as readers do.
 *
 * A query on a mirror has locked the foreign table when it waits for the source.  If a migration
 * locked only the source at first, its later ALTER TABLE would deadlock with that query.
 */
#include "postgres.h"

#include "catalog/index.h"
#include "catalog/namespace.h"
#include "commands/extension.h"
#include "commands/tablecmds.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/acl.h"

#include "pg/mirror/ddl/lock_order.h"
#include "pg/mirror/mirror.h"
#include "pg/mirror/tiering/cold_partition.h"
#include "pg/mirror/tiering/cold_truncate.h"
#include "pg/mirror/transparency.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"

/* Locks the mirrors, but only for the table's owner: the server has not checked privileges yet. */
List *
lock_order_lock_targets(Oid relid)
{
	List	   *mirrors = NIL;

	if (!privilege_is_owner(relid, GetUserId()))
		return NIL;
	foreach_oid(member, with_descendants(list_make1_oid(relid)))
	{
		const Mirror *mirror = mirror_of_source(member);

		if (mirror == NULL)
			continue;
		mirror_lock_exclusively(mirror);

		/* The command that we have waited for may have replaced the queue. */
		mirrors = lappend(mirrors, mirror_of_source(member));
	}
	return mirrors;
}

/*
 * Returns the RangeVars of the tables or indexes that a DROP names, or of the tables whose
 * triggers, policies or rules it names.  Returns NIL for other objects, and for CONCURRENTLY.
 */
static List *
dropped_from(const DropStmt *drop)
{
	bool		is_part = drop->removeType == OBJECT_TRIGGER || drop->removeType == OBJECT_POLICY ||
		drop->removeType == OBJECT_RULE;
	List	   *names = NIL;
	ListCell   *cell;

	if (drop->concurrent ||
		!(is_part || drop->removeType == OBJECT_INDEX || drop->removeType == OBJECT_TABLE))
		return NIL;
	foreach(cell, drop->objects)
	{
		List	   *name = lfirst(cell);

		if (is_part)
			name = list_delete_last(list_copy(name));
		names = lappend(names, makeRangeVarFromNameList(name));
	}
	return names;
}

/*
 * Locks the mirror and the source ahead of DROP TRIGGER.  That command locks the partitions before
 * their parent, and so could fail in a deadlock with a refresh or a query.  A restore would then go
 * on to drop a source that still has its trigger, which ends the mirror.
 */
void
lock_order_drop_trigger(const DropStmt *drop)
{
	Oid			relid = RangeVarGetRelid(linitial(dropped_from(drop)), NoLock, true);

	if (privilege_is_owner(relid, GetUserId()) && mirror_of_source(relid) != NULL)
	{
		(void) lock_order_lock_targets(relid);
		LockRelationOid(relid, AccessExclusiveLock);
	}
}

/* Returns the RangeVars of the tables or indexes whose readers a statement blocks. */
static List *
blocked_relations(const Node *statement)
{
	switch (nodeTag(statement))
	{
		case T_AlterPolicyStmt:
			return list_make1(((AlterPolicyStmt *) statement)->table);
		case T_AlterTableStmt:
			if (AlterTableGetLockLevel(((AlterTableStmt *) statement)->cmds) < AccessExclusiveLock)
				return NIL;
			return list_make1(((AlterTableStmt *) statement)->relation);
		case T_RepackStmt:
			return list_make1(compat_repacked_table(statement));
		case T_CreatePolicyStmt:
			return list_make1(((CreatePolicyStmt *) statement)->table);
		case T_CreateStmt:
			return ((CreateStmt *) statement)->inhRelations;
		case T_DropStmt:
			return dropped_from((DropStmt *) statement);
		case T_LockStmt:
			if (((LockStmt *) statement)->mode < AccessExclusiveLock ||
				((LockStmt *) statement)->nowait)
				return NIL;
			return ((LockStmt *) statement)->relations;
		case T_ReindexStmt:
			return list_make1(((ReindexStmt *) statement)->relation);
		case T_RenameStmt:
			if (((RenameStmt *) statement)->renameType == OBJECT_INDEX)
				return NIL;
			return list_make1(((RenameStmt *) statement)->relation);
		case T_TruncateStmt:
			return ((TruncateStmt *) statement)->relations;
		default:
			return NIL;
	}
}

/* Locks a transparent table of the user, or if is_leaving is set, also a partition of one. */
static void
lock_transparent(const RangeVar *name, bool is_leaving)
{
	Oid			relid = RangeVarGetRelid(name, NoLock, true);
	const Mirror *mirror = transparent_mirror_containing(relid);

	if (mirror != NULL && (is_leaving || relid == mirror->source) &&
		privilege_is_owner(mirror->source, GetUserId()))
		cold_partition_lock(mirror, relid);
}

void
lock_order_lock_transparent(const Node *statement)
{
	bool		drops_tables = IsA(statement, DropStmt) &&
		((DropStmt *) statement)->removeType == OBJECT_TABLE;

	if (IsA(statement, TruncateStmt) && !creating_extension)
		cold_truncate_lock((const TruncateStmt *) statement);
	if (creating_extension || !(drops_tables || IsA(statement, AlterTableStmt)))
		return;
	foreach_node(RangeVar, name, blocked_relations(statement))
	{
		const AlterTableCmd *command = drops_tables ? NULL :
			linitial(((AlterTableStmt *) statement)->cmds);

		if (command != NULL && command->subtype == AT_DetachPartition)
			lock_transparent(castNode(PartitionCmd, command->def)->name, true);
		else
			lock_transparent(name, drops_tables);
	}
}

void
lock_order_prepare(const Node *statement)
{
	ListCell   *name;

	/* Our own scripts may not have created the table of mirrors yet. */
	if (creating_extension)
		return;
	foreach(name, blocked_relations(statement))
	{
		Oid			relid = lfirst(name) == NULL ?
			InvalidOid : RangeVarGetRelid(lfirst(name), NoLock, true);
		Oid			table = IndexGetRelation(relid, true);

		foreach_ptr(const Mirror, mirror, mirrors_containing(OidIsValid(table) ? table : relid))
		{
			if (has_privs_of_role(GetUserId(), mirror->owner))
				mirror_lock_exclusively(mirror);
		}
	}
}
