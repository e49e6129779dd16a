/*
 * Finding the owner of any object.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "utils/rel.h"

#include "pg/util/object_owner.h"

/* pg_shdepend would not do, since it omits predefined roles such as pg_database_owner. */
Oid
object_owner(ObjectAddress object)
{
	Relation	catalog = table_open(object.classId, AccessShareLock);
	HeapTuple	row = get_catalog_object_by_oid(catalog, get_object_attnum_oid(object.classId),
												object.objectId);
	AttrNumber	attnum = get_object_attnum_owner(object.classId);
	bool		is_null;
	Oid			owner;

	if (row == NULL || attnum == InvalidAttrNumber)
		elog(ERROR, "could not find the owner of %s", getObjectDescription(&object, false));
	owner = DatumGetObjectId(heap_getattr(row, attnum, RelationGetDescr(catalog), &is_null));
	table_close(catalog, AccessShareLock);
	return owner;
}
