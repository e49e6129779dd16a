/*
 * Finding user-defined code in the definition of a table.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/dependency.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_policy.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "utils/fmgroids.h"
#include "utils/rel.h"

#include "pg/util/user_code.h"

/* Begins a scan of what an object depends on, or of what depends on it. */
static SysScanDesc
scan_dependencies(Relation catalog, Oid class_id, Oid object_id, bool of_others)
{
	ScanKeyData keys[2];

	ScanKeyInit(&keys[0], of_others ? Anum_pg_depend_refclassid : Anum_pg_depend_classid,
				BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(class_id));
	ScanKeyInit(&keys[1], of_others ? Anum_pg_depend_refobjid : Anum_pg_depend_objid,
				BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(object_id));
	return systable_beginscan(catalog, of_others ? DependReferenceIndexId : DependDependerIndexId,
							  true, NULL, 2, keys);
}

/* Built-in functions, operators and types are absent from pg_depend. */
static bool
depends_on_code(Relation catalog, Oid class_id, Oid object_id)
{
	SysScanDesc scan = scan_dependencies(catalog, class_id, object_id, false);
	HeapTuple	tuple;
	bool		found = false;

	while (!found && (tuple = systable_getnext(scan)) != NULL)
	{
		Oid			kind = ((Form_pg_depend) GETSTRUCT(tuple))->refclassid;

		found = kind == ProcedureRelationId || kind == OperatorRelationId || kind == TypeRelationId;
	}
	systable_endscan(scan);
	return found;
}

bool
user_code_in_table(Relation rel)
{
	Relation	catalog = table_open(DependRelationId, AccessShareLock);
	SysScanDesc scan = scan_dependencies(catalog, RelationRelationId, RelationGetRelid(rel), true);
	bool		found = depends_on_code(catalog, RelationRelationId, RelationGetRelid(rel));
	HeapTuple	tuple;

	while (!found && (tuple = systable_getnext(scan)) != NULL)
	{
		Form_pg_depend part = (Form_pg_depend) GETSTRUCT(tuple);

		found = part->deptype != DEPENDENCY_NORMAL &&
			(part->classid != PolicyRelationId || rel->rd_rel->relforcerowsecurity) &&
			depends_on_code(catalog, part->classid, part->objid);
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return found;
}
