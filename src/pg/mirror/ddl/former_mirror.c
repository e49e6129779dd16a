/*
 * Keeping the mirror of a dropped table from obstructing the rest of a migration.
 *
 * A mirror outlives its source.  A migration knows nothing of it, and goes on to drop the source's
 * types or its schema.  So a former mirror gives way:
 *
 * 1. A column whose type is in the way gets a built-in one.  No stored value changes.
 * 2. If its schema is to be dropped, it is dropped first, and can be undropped like any table.
 *
 * That holds only while its rows are those that were dropped on purpose with the source.  A mirror
 * that had cold rows never gets the option "leftover", and a later write shows in the lake table's
 * history, on any branch, or in the transaction's log.  Such a table has the only copy of some
 * rows, and PostgreSQL refuses the command.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/transam.h"
#include "catalog/dependency.h"
#include "catalog/pg_collation.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_type.h"
#include "commands/extension.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "pg/datum/typemap.h"
#include "pg/ddl/table/ddl_definition.h"
#include "pg/mirror/ddl/former_mirror.h"
#include "pg/mirror/mirror.h"
#include "pg/mirror/refresh_time.h"
#include "pg/pending/open_relation.h"
#include "pg/relation/managed_record.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"

PG_FUNCTION_INFO_V1(lakefdw_clear_leftovers);

#define LEFTOVER_OPTION "leftover"

void
former_mirror_mark(Oid target)
{
	ddl_store_table_options(target, ddl_with_option(GetForeignTable(target)->options,
													LEFTOVER_OPTION, "true"));
}

/* Is this a marked table of the current user? */
static bool
is_leftover(Oid relid)
{
	return foreign_table_has_option(relid, LEFTOVER_OPTION) && mirror_get(relid) == NULL &&
		privilege_is_owner(relid, GetUserId());
}

/* Locks a leftover and opens its latest version.  Returns NULL if it has rows of its own. */
static const LakeRelation *
open_if_unused(Oid relid)
{
	const LakeSelector current = {LAKE_SELECT_CURRENT};
	const LakeOpen how = {.selector = &current, .latest = true};
	const LakeRelation *relation;

	LockRelationOid(relid, AccessExclusiveLock);
	if (!is_leftover(relid))
		return NULL;
	relation = lake_relation_open(relid, &how);
	return refresh_wrote_all_rows(relation) ? relation : NULL;
}

/* Returns the objects that a DROP without CASCADE names, or the enum whose label is renamed. */
static ObjectAddresses *
find_targets(const Node *statement)
{
	ObjectAddresses *targets = new_object_addresses();
	const DropStmt *drop = (const DropStmt *) statement;
	bool		is_drop = IsA(statement, DropStmt);
	List	   *names = is_drop ? drop->objects :
		list_make1(makeTypeNameFromNameList(((const AlterEnumStmt *) statement)->typeName));

	foreach_ptr(Node, name, names)
	{
		Relation	rel = NULL;
		ObjectAddress object = get_object_address(is_drop ? drop->removeType : OBJECT_TYPE, name,
												  &rel, AccessShareLock, true);

		if (!OidIsValid(object.objectId))
			continue;
		add_exact_object_address(&object, targets);

		/* Two commands that both kept this lock would deadlock. */
		UnlockDatabaseObject(object.classId, object.objectId, 0, AccessShareLock);
	}
	return targets;
}

/* Is an object one of the targets, or a member of an extension that is? */
static bool
is_target(Oid class_id, Oid object_id, const ObjectAddresses *targets)
{
	ObjectAddress object;
	ObjectAddress extension;

	if (object_id < FirstNormalObjectId && class_id != NamespaceRelationId)
		return false;
	ObjectAddressSet(object, class_id, object_id);
	ObjectAddressSet(extension, ExtensionRelationId, getExtensionOfObject(class_id, object_id));
	return object_address_present(&object, targets) || object_address_present(&extension, targets);
}

/* Returns the numbers of a table's columns whose type or collation involves a target. */
static List *
columns_in_the_way(Oid relid, const ObjectAddresses *targets)
{
	Relation	rel = try_table_open(relid, AccessShareLock);
	List	   *attnums = NIL;

	for (int i = 0; rel != NULL && i < RelationGetNumberOfAttributes(rel); i++)
	{
		Form_pg_attribute attribute = TupleDescAttr(RelationGetDescr(rel), i);
		bool		is_in_the_way;

		if (attribute->attisdropped)
			continue;
		is_in_the_way = is_target(CollationRelationId, attribute->attcollation, targets);
		foreach_oid(type, typemap_contained_types(attribute->atttypid))
			is_in_the_way |= is_target(TypeRelationId, type, targets);
		if (is_in_the_way)
			attnums = lappend_int(attnums, attribute->attnum);
	}
	if (rel != NULL)
		table_close(rel, AccessShareLock);
	return attnums;
}

/* Returns the base of a column's type if that is built in, or else the default for its field. */
static const char *
built_in_type(const LakeColumn *column)
{
	int32		typmod = column->typmod;
	Oid			type = getBaseTypeAndTypmod(column->type_oid, &typmod);

	if (type >= FirstNormalObjectId)
		type = typemap_default_type(column->field->type, &typmod);
	return ddl_column_type(type, typmod);
}

/* Applies rule 1. */
static void
retype_columns(Oid relid, const ObjectAddresses *targets)
{
	const LakeRelation *relation = columns_in_the_way(relid, targets) == NIL ? NULL :
		open_if_unused(relid);

	if (relation == NULL)
		return;
	binding_require_all(relation);
	foreach_int(attnum, columns_in_the_way(relid, targets))
	{
		const LakeColumn *column = &relation->columns[attnum - 1];

		ddl_follow_lake(relid, false, psprintf("ALTER COLUMN %s TYPE %s",
											   quote_identifier(column->name),
											   built_in_type(column)));
		ereport(NOTICE,
				errmsg("column \"%s\" of former mirror \"%s\" now has type %s", column->name,
					   get_rel_name(relid),
					   format_type_be(get_atttype(relid, (AttrNumber) attnum))));
	}
}

/* Applies rule 2.  An external catalog could not take the drop back, so it keeps its table. */
static void
drop_leftover(Oid relid)
{
	const LakeRelation *relation = open_if_unused(relid);
	bool		drops_lake_table;

	if (relation == NULL)
		return;
	drops_lake_table = managed_is_recorded(relation->options) &&
		catalog_has(relation->catalog, CATALOG_JOINS_TRANSACTION);
	ereport(NOTICE,
			errmsg("dropping former mirror \"%s\" with its schema", get_rel_name(relid)),
			errdetail("It has only rows that were dropped with its source."));
	ddl_run(psprintf("DROP %s %s RESTRICT", drops_lake_table ? "TABLE" : "FOREIGN TABLE",
					 ddl_quoted_name(relid)));
}

/* Can a table make this command fail?  With CASCADE, the user has chosen what happens to it. */
static bool
can_be_obstructed(const Node *statement)
{
	if (IsA(statement, DropStmt))
		return ((const DropStmt *) statement)->behavior == DROP_RESTRICT;
	return IsA(statement, AlterEnumStmt) && ((const AlterEnumStmt *) statement)->oldVal != NULL;
}

static void
clear_leftovers(void *arg)
{
	const Node *statement = ((const EventTriggerData *) arg)->parsetree;
	const ObjectAddresses *targets = NULL;

	if (IsBinaryUpgrade || creating_extension || !can_be_obstructed(statement) ||
		!extension_is_supported())
		return;
	foreach_oid(relid, foreign_tables_list(InvalidOid))
	{
		if (!is_leftover(relid))
			continue;
		if (targets == NULL)
			targets = find_targets(statement);
		if (is_target(NamespaceRelationId, get_rel_namespace(relid), targets))
			drop_leftover(relid);
		else
			retype_columns(relid, targets);
	}
}

/* Handles the event ddl_command_start.  If the command then fails, this is rolled back with it. */
Datum
lakefdw_clear_leftovers(PG_FUNCTION_ARGS)
{
	return ddl_event_handle(fcinfo, clear_leftovers);
}
