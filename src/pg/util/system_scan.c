/*
 * Reading the system catalogs.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/dependency.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_inherits.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"

SysScanDesc
system_scan_all(Oid catalog, Snapshot snapshot)
{
	return systable_beginscan(table_open(catalog, AccessShareLock), InvalidOid, false,
							  snapshot, 0, NULL);
}

SysScanDesc
system_scan(Oid catalog, Oid index, AttrNumber column, Oid oid, Snapshot snapshot)
{
	ScanKeyData key;

	ScanKeyInit(&key, column, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(oid));
	return systable_beginscan(table_open(catalog, AccessShareLock), index, true, snapshot, 1, &key);
}

SysScanDesc
system_scan_dependents(Oid class_id, Oid object_id, Snapshot snapshot)
{
	ScanKeyData keys[2];

	ScanKeyInit(&keys[0], Anum_pg_depend_refclassid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(class_id));
	ScanKeyInit(&keys[1], Anum_pg_depend_refobjid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(object_id));
	return systable_beginscan(table_open(DependRelationId, AccessShareLock), DependReferenceIndexId,
							  true, snapshot, lengthof(keys), keys);
}

HeapTuple
system_next(SysScanDesc scan)
{
	Relation	catalog = scan->heap_rel;
	HeapTuple	tuple = systable_getnext(scan);

	if (tuple == NULL)
	{
		systable_endscan(scan);
		table_close(catalog, AccessShareLock);
	}
	return tuple;
}

HeapTuple
system_row(Oid catalog, Oid index, Oid oid, Snapshot snapshot)
{
	SysScanDesc scan = system_scan(catalog, index, 1, oid, snapshot);
	Relation	rel = scan->heap_rel;
	HeapTuple	tuple = heap_copytuple(systable_getnext(scan));

	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return tuple;
}

HeapTuple
system_cached_row(int cache, Oid oid)
{
	HeapTuple	tuple = SearchSysCacheCopy1(cache, ObjectIdGetDatum(oid));

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "lookup in system cache %d failed for OID %u", cache, oid);
	return tuple;
}

List *
relation_parents(Oid relid, Snapshot snapshot)
{
	SysScanDesc scan = system_scan(InheritsRelationId, InheritsRelidSeqnoIndexId,
								   Anum_pg_inherits_inhrelid, relid, snapshot);
	List	   *parents = NIL;
	HeapTuple	tuple;

	while ((tuple = system_next(scan)) != NULL)
		parents = lappend_oid(parents, ((Form_pg_inherits) GETSTRUCT(tuple))->inhparent);
	return parents;
}

Oid
relation_partition_parent(Oid relid)
{
	List	   *parents = get_rel_relispartition(relid) ? relation_parents(relid, NULL) : NIL;

	return parents == NIL ? InvalidOid : linitial_oid(parents);
}

List *
relation_children(Oid relid, Snapshot snapshot)
{
	SysScanDesc scan = system_scan(InheritsRelationId, InheritsParentIndexId,
								   Anum_pg_inherits_inhparent, relid, snapshot);
	List	   *children = NIL;
	HeapTuple	tuple;

	while ((tuple = system_next(scan)) != NULL)
		children = lappend_oid(children, ((Form_pg_inherits) GETSTRUCT(tuple))->inhrelid);
	list_sort(children, list_oid_cmp);
	return children;
}

static List *
referenced_objects(Oid class_id, Oid object_id, bool only_internal)
{
	Relation	rel = table_open(DependRelationId, AccessShareLock);
	List	   *objects = NIL;
	ScanKeyData keys[2];
	SysScanDesc scan;
	HeapTuple	row;

	ScanKeyInit(&keys[0], Anum_pg_depend_classid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(class_id));
	ScanKeyInit(&keys[1], Anum_pg_depend_objid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(object_id));
	scan = systable_beginscan(rel, DependDependerIndexId, true, NULL, lengthof(keys), keys);
	while ((row = systable_getnext(scan)) != NULL)
	{
		Form_pg_depend form = (Form_pg_depend) GETSTRUCT(row);

		if (!only_internal || form->deptype == DEPENDENCY_INTERNAL)
			objects = lappend_copy(objects, (ObjectAddress) {form->refclassid, form->refobjid});
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return objects;
}

List *
object_dependencies(Oid class_id, Oid object_id)
{
	return referenced_objects(class_id, object_id, false);
}

List *
object_containers(Oid class_id, Oid object_id)
{
	return referenced_objects(class_id, object_id, true);
}
