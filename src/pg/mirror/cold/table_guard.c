/*
 * The catalog objects that mark a table whose cold rows are in a mirror.
 *
 * A session that has not loaded the library would silently read only the hot rows.  So the table
 * and each of its partitions have a guard: a statistics object whose expression calls
 * lake_private.guard().  The planner evaluates that whenever it opens the table, and so reaches our
 * code without any hook.  An index or a constraint would also have a cost for each written row.
 *
 * A guard stays when its mirror is detached, and then tells which tables lack rows.
 *
 * Guards are in pg_catalog, where pg_dump ignores them, and are never analyzed.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/catalog.h"
#include "catalog/dependency.h"
#include "catalog/indexing.h"
#include "catalog/namespace.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_statistic_ext.h"
#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "storage/lmgr.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/inval.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "pg/mirror/cold/table_guard.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/system_scan.h"

/* Returns the OID of lake_private.guard(), or InvalidOid until the extension has been updated. */
static Oid
guard_function(void)
{
	return GetSysCacheOid3(PROCNAMEARGSNSP, Anum_pg_proc_oid, CStringGetDatum("guard"),
						   PointerGetDatum(buildoidvector((Oid[]) {OIDOID}, 1)),
						   ObjectIdGetDatum(get_namespace_oid(PRIVATE_SCHEMA, true)));
}

/* Returns copies of the Form_pg_statistic_ext of the objects that depend on an object. */
static List *
dependent_statistics(Oid class_id, Oid object_id)
{
	SysScanDesc scan = system_scan_dependents(class_id, object_id, NULL);
	List	   *objects = NIL;
	HeapTuple	row;

	while ((row = system_next(scan)) != NULL)
	{
		Form_pg_depend link = (Form_pg_depend) GETSTRUCT(row);
		HeapTuple	object = link->classid != StatisticExtRelationId ? NULL :
			SearchSysCacheCopy1(STATEXTOID, ObjectIdGetDatum(link->objid));

		if (object != NULL)
			objects = lappend(objects, GETSTRUCT(object));
	}
	return objects;
}

/* Returns the Form_pg_statistic_ext of a mirror's guards. */
static List *
guards_of(Oid target)
{
	List	   *guards = NIL;

	foreach_ptr(FormData_pg_statistic_ext, object, dependent_statistics(RelationRelationId, target))
	{
		if (object->stxnamespace == PG_CATALOG_NAMESPACE && object->stxrelid != target)
			guards = lappend(guards, object);
	}
	return guards;
}

List *
table_guard_list(Oid target)
{
	List	   *tables = NIL;

	foreach_ptr(const FormData_pg_statistic_ext, guard, guards_of(target))
		tables = lappend_oid(tables, guard->stxrelid);
	return tables;
}

/* Makes a guard go with an object, without obstructing its drop. */
static void
drop_with(Oid guard, Oid class_id, Oid object_id)
{
	ObjectAddress dependent = {StatisticExtRelationId, guard};
	ObjectAddress referenced = {class_id, object_id};

	recordDependencyOn(&dependent, &referenced, DEPENDENCY_AUTO);
}

/* Inserts a guard directly, because CREATE STATISTICS would check the user's privileges. */
static void
create_guard(Oid target, Oid relid, Oid function)
{
	Relation	catalog = table_open(StatisticExtRelationId, RowExclusiveLock);
	Oid			oid = GetNewOidWithIndex(catalog, StatisticExtOidIndexId,
										 Anum_pg_statistic_ext_oid);
	Const	   *argument = makeConst(OIDOID, -1, InvalidOid, sizeof(Oid), ObjectIdGetDatum(target),
									 false, true);
	FuncExpr   *call = makeFuncExpr(function, BOOLOID, list_make1(argument), InvalidOid, InvalidOid,
									COERCE_EXPLICIT_CALL);
	Datum		kind = CharGetDatum(STATS_EXT_EXPRESSIONS);
	Oid			owner = GetSysCacheOid1(PROCOID, Anum_pg_proc_proowner, ObjectIdGetDatum(function));
	NameData	name;
	Datum		values[Natts_pg_statistic_ext] = {
		[Anum_pg_statistic_ext_oid - 1] = ObjectIdGetDatum(oid),
		[Anum_pg_statistic_ext_stxrelid - 1] = ObjectIdGetDatum(relid),
		[Anum_pg_statistic_ext_stxname - 1] = NameGetDatum(&name),
		[Anum_pg_statistic_ext_stxnamespace - 1] = ObjectIdGetDatum(PG_CATALOG_NAMESPACE),
		[Anum_pg_statistic_ext_stxowner - 1] = ObjectIdGetDatum(owner),
		[Anum_pg_statistic_ext_stxkeys - 1] = PointerGetDatum(buildint2vector(NULL, 0)),
		[Anum_pg_statistic_ext_stxkind - 1] =
		PointerGetDatum(construct_array(&kind, 1, CHAROID, 1, true, TYPALIGN_CHAR)),
		[Anum_pg_statistic_ext_stxexprs - 1] = CStringGetTextDatum(nodeToString(list_make1(call)))
	};
	bool		nulls[Natts_pg_statistic_ext] = {false};

	namestrcpy(&name, psprintf("lakefdw_guard_%u", oid));
	CatalogTupleInsert(catalog, heap_form_tuple(RelationGetDescr(catalog), values, nulls));
	table_close(catalog, RowExclusiveLock);
	recordDependencyOnOwner(StatisticExtRelationId, oid, owner);
	drop_with(oid, RelationRelationId, relid);
	drop_with(oid, RelationRelationId, target);
	drop_with(oid, ProcedureRelationId, function);
	CacheInvalidateRelcacheByRelid(relid);
}

/* Drops a guard under an exclusive lock, without which a concurrent planner could fail. */
static void
drop_guard(const FormData_pg_statistic_ext *guard)
{
	ObjectAddress object = {StatisticExtRelationId, guard->oid};

	LockRelationOid(guard->stxrelid, AccessExclusiveLock);
	if (SearchSysCacheExists1(STATEXTOID, ObjectIdGetDatum(guard->oid)))
		performDeletion(&object, DROP_RESTRICT, PERFORM_DELETION_INTERNAL);
}

bool
table_guard_set(Oid target, const List *tables)
{
	Oid			function = guard_function();
	List	   *missing = OidIsValid(function) ? list_copy(tables) : NIL;
	bool		is_changed = false;

	foreach_ptr(const FormData_pg_statistic_ext, guard, guards_of(target))
	{
		if (list_member_oid(missing, guard->stxrelid))
			missing = list_delete_oid(missing, guard->stxrelid);
		else
		{
			drop_guard(guard);
			is_changed = true;
		}
	}
	foreach_oid(relid, missing)
		create_guard(target, relid, function);
	CommandCounterIncrement();
	return is_changed || missing != NIL;
}

/* Does a statistics object call the guard function? */
static bool
calls_guard(Oid object)
{
	foreach_ptr(const ObjectAddress, used, object_dependencies(StatisticExtRelationId, object))
	{
		if (used->classId == ProcedureRelationId && used->objectId == guard_function())
			return true;
	}
	return false;
}

void
table_guard_drop_copies(Oid relid)
{
	foreach_ptr(const FormData_pg_statistic_ext, object,
				dependent_statistics(RelationRelationId, relid))
	{
		if (object->stxnamespace != PG_CATALOG_NAMESPACE && calls_guard(object->oid))
			drop_guard(object);
	}
}
