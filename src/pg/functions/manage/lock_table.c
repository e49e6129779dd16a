/*
 * lake.lock_table(), which blocks other writers in this database until the end of the
 * transaction.  See transaction/lock.c.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/pg_list.h"
#include "utils/acl.h"
#include "utils/array.h"
#include "utils/lsyscache.h"

#include "pg/functions/arguments.h"
#include "pg/transaction/lock.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"

PG_FUNCTION_INFO_V1(lakefdw_lock_table);

/* Locking is allowed only where writing is. */
static void
check_may_run(const char *function)
{
	PreventCommandIfReadOnly(function);
	PreventCommandIfParallelMode(function);
	PreventCommandDuringRecovery(function);
}

/* Requires the privileges that LOCK TABLE needs to block all writers. */
static void
check_may_lock(Oid relid)
{
	inspect_check_lake_table(relid);
	if (pg_class_aclmask(relid, GetUserId(),
						 ACL_UPDATE | ACL_DELETE | ACL_TRUNCATE,
						 ACLMASK_ANY) == 0 &&
		!compat_may_maintain(relid, GetUserId()))
		aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_FOREIGN_TABLE,
					   get_rel_name(relid));
}

Datum
lakefdw_lock_table(PG_FUNCTION_ARGS)
{
	List	   *relids = list_make1_oid(PG_GETARG_OID(0));
	Datum	   *values = NULL;
	bool	   *nulls = NULL;
	int			count = 0;

	check_may_run("lake.lock_table()");
	arguments_require(fcinfo, 1);
	check_may_lock(PG_GETARG_OID(0));
	if (!PG_ARGISNULL(2))
		deconstruct_array(PG_GETARG_ARRAYTYPE_P(2), REGCLASSOID, sizeof(Oid), true, TYPALIGN_INT,
						  &values, &nulls, &count);
	for (int i = 0; i < count; i++)
	{
		if (nulls[i])
			ereport(ERROR,
					errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED),
					errmsg("tables to lock must not be NULL"));
		check_may_lock(DatumGetObjectId(values[i]));
		relids = lappend_oid(relids, DatumGetObjectId(values[i]));
	}
	lock_lake_tables(relids, !PG_ARGISNULL(1) && PG_GETARG_BOOL(1));
	PG_RETURN_VOID();
}
