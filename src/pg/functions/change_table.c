/*
 * Common checks and helpers for the SQL functions that change a table's
 * history, refs or properties.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_proc.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"
#include "utils/timestamp.h"

#include "pg/config/option.h"
#include "pg/config/selector.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/pending/open_relation.h"
#include "pg/transaction/metadata_change.h"
#include "pg/util/audit.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"
#include "table/format.h"

void
change_check_writable(const char *function)
{
	extension_check_version();
	PreventCommandIfReadOnly(function);
	PreventCommandIfParallelMode(function);
	PreventCommandDuringRecovery(function);
}

void
change_check_command(const char *function)
{
	change_check_writable(function);
	selector_protect_main(function, NULL);
}

/*
 * Write privileges on a foreign table whose options select another branch or
 * an old version must not allow changes to main.  The owner, who could change
 * the options anyway, is exempt.
 */
static void
check_is_main(Oid relid)
{
	LakeTableOptions options;

	options_get_table(relid, &options);
	if (options.selector.kind == LAKE_SELECT_CURRENT ||
		(options.selector.kind == LAKE_SELECT_REF &&
		 strcmp(options.selector.ref, "main") == 0) ||
		privilege_is_owner(relid, GetUserId()))
		return;
	ereport(ERROR,
			errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
			errmsg("permission denied for foreign table %s",
				   get_rel_name(relid)),
			errdetail("The foreign table's options select a version other than branch \"main\", so only its owner can change the history."));
}

void
change_check_privilege(Oid relid, ChangePrivilege privilege)
{
	bool		changes_rows = privilege == CHANGE_AS_WRITER;

	if (privilege == CHANGE_AS_EITHER)
		privilege = compat_may_maintain(relid, GetUserId()) ?
			CHANGE_AS_MAINTAINER : CHANGE_AS_WRITER;
	if ((privilege == CHANGE_AS_MAINTAINER && !compat_may_maintain(relid, GetUserId())) ||
		(privilege == CHANGE_AS_OWNER && !privilege_is_owner(relid, GetUserId())))
		aclcheck_error(ACLCHECK_NOT_OWNER, OBJECT_FOREIGN_TABLE,
					   get_rel_name(relid));
	if (privilege == CHANGE_AS_WRITER && !selector_may_roll_back(relid, GetUserId()))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("permission denied for foreign table %s",
					   get_rel_name(relid)),
				errhint("Changing a table's history requires the INSERT, UPDATE, DELETE, and TRUNCATE privileges."));
	if (privilege == CHANGE_AS_WRITER)
		check_is_main(relid);
	if (changes_rows)
		audit_access(relid, ACL_CHANGE_ROWS);
}

/*
 * Rejects NULL for arguments without a default.  The functions are not STRICT,
 * because a NULL result could be mistaken for success.
 */
static void
check_arguments(FunctionCallInfo fcinfo)
{
	Oid			function = fcinfo->flinfo->fn_oid;
	HeapTuple	tuple = system_cached_row(PROCOID, function);
	Form_pg_proc proc;

	proc = (Form_pg_proc) GETSTRUCT(tuple);
	arguments_require(fcinfo, proc->pronargs - proc->pronargdefaults);
}

static Oid
check_call(FunctionCallInfo fcinfo, const char *function, ChangePrivilege privilege)
{
	Oid			relid;

	change_check_writable(function);
	check_arguments(fcinfo);
	relid = PG_GETARG_OID(0);
	inspect_check_lake_table(relid);
	change_check_privilege(relid, privilege);
	selector_check_settings(relid);
	return relid;
}

Oid
change_check(FunctionCallInfo fcinfo, const char *function, ChangePrivilege privilege)
{
	Oid			relid = check_call(fcinfo, function, privilege);

	selector_protect_main(function, NULL);
	selector_report_unused(function);
	return relid;
}

LakeRelation *
change_open(FunctionCallInfo fcinfo, const char *function, ChangePrivilege privilege)
{
	return history_open_in_query(change_check(fcinfo, function, privilege), InvalidOid);
}

LakeRelation *
change_open_branch(FunctionCallInfo fcinfo, const char *function, ChangePrivilege privilege)
{
	return change_open_checked_branch(check_call(fcinfo, function, privilege));
}

LakeRelation *
change_open_checked_branch(Oid relid)
{
	const LakeRelation *head = history_open_in_query(relid, InvalidOid);
	TableHandle handle = lake_relation_handle(head);
	LakeOpen	how = {
		.handle = &handle,
		.uncommitted = head->store->uncommitted,
		.without_columns = true
	};
	LakeRelation *relation = lake_relation_open(head->relid, &how);

	relation->committed = head->committed;
	return relation;
}

LakeRelation *
change_open_ref(FunctionCallInfo fcinfo, const char *function, ChangePrivilege privilege)
{
	Oid			relid = check_call(fcinfo, function, privilege);

	selector_report_unused(function);
	return history_open_in_query(relid, fcinfo->flinfo->fn_oid);
}

/* Converts to milliseconds since 1970, rounding up. */
static int64
to_milliseconds(TimestampTz time)
{
	LakeSelector selector;

	selector_set_time(&selector, time);
	return selector.time_us / 1000 + (selector.time_us % 1000 > 0);
}

int64
change_get_time(FunctionCallInfo fcinfo, int argument, const char *name)
{
	TimestampTz time = PG_GETARG_TIMESTAMPTZ(argument);

	if (TIMESTAMP_NOT_FINITE(time))
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("argument \"%s\" must be finite", name));
	return to_milliseconds(time);
}

int64
change_now(void)
{
	return to_milliseconds(GetCurrentTimestamp());
}

const char *
change_table_name(const LakeRelation *relation)
{
	return name_from_lake(options_table_name(relation->options));
}

Datum
change_result(FunctionCallInfo fcinfo, const int64 *ids, int count)
{
	Datum		values[CHANGE_MAX_IDS];
	bool		nulls[CHANGE_MAX_IDS];

	Assert(count <= CHANGE_MAX_IDS);
	for (int i = 0; i < count; i++)
	{
		values[i] = Int64GetDatum(ids[i]);
		nulls[i] = ids[i] == -1;
	}
	return inspect_row(fcinfo, values, nulls);
}
