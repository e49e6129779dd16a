/*
 * What the functions that change a table's history, refs or properties share:
 * when they may run, who may call them, and the table as they find it.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_proc.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "tcop/utility.h"
#include "utils/acl.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"
#include "utils/timestamp.h"

#include "pg/config/option.h"
#include "pg/config/selector.h"
#include "pg/functions/arguments.h"
#include "pg/functions/manage/change_table.h"
#include "pg/relation/relation.h"
#include "pg/transaction/metadata_change.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "table/format.h"

/* they can do no more than statements with all of these rights can */
#define MOVE_RIGHTS (ACL_INSERT | ACL_UPDATE | ACL_DELETE | ACL_TRUNCATE)

void
change_check_command(const char *function)
{
	PreventCommandIfReadOnly(function);
	PreventCommandIfParallelMode(function);
	PreventCommandDuringRecovery(function);
}

/*
 * Whoever may write to a foreign table of one branch, or of an old version, can do
 * nothing to main by statements, whatever the settings say.  Its owner can: by
 * changing the options.
 */
static void
check_is_main(Oid relid)
{
	LakeTableOptions options;

	options_get_table(relid, &options);
	if (options.selector.kind == LAKE_SELECT_CURRENT ||
		(options.selector.kind == LAKE_SELECT_REF &&
		 strcmp(options.selector.ref, "main") == 0) ||
		compat_may_maintain(relid, GetUserId()))
		return;
	ereport(ERROR,
			(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
			 errmsg("permission denied for foreign table %s",
					get_rel_name(relid)),
			 errdetail("By its options it shows another version than branch \"main\", whose history only its owner may move.")));
}

static void
check_right(Oid relid, ChangeRight right)
{
	if (right == CHANGE_AS_OWNER && !compat_may_maintain(relid, GetUserId()))
		aclcheck_error(ACLCHECK_NOT_OWNER, OBJECT_FOREIGN_TABLE,
					   get_rel_name(relid));
	if (right == CHANGE_AS_WRITER &&
		pg_class_aclmask(relid, GetUserId(), MOVE_RIGHTS,
						 ACLMASK_ALL) != MOVE_RIGHTS)
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("permission denied for foreign table %s",
						get_rel_name(relid)),
				 errhint("Moving a table's history needs INSERT, UPDATE, DELETE and TRUNCATE on it.")));
	if (right == CHANGE_AS_WRITER)
		check_is_main(relid);
}

/*
 * What has no default must be given.  The functions are not STRICT: a row of NULLs
 * would look like a change that has been made.
 */
static void
check_arguments(FunctionCallInfo fcinfo)
{
	Oid			function = fcinfo->flinfo->fn_oid;
	HeapTuple	tuple = SearchSysCache1(PROCOID, ObjectIdGetDatum(function));
	Form_pg_proc proc;

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for function %u", function);
	proc = (Form_pg_proc) GETSTRUCT(tuple);
	arguments_require(fcinfo, proc->pronargs - proc->pronargdefaults);
	ReleaseSysCache(tuple);
}

Oid
change_check(FunctionCallInfo fcinfo, const char *function, ChangeRight right)
{
	Oid			relid;

	change_check_command(function);
	check_arguments(fcinfo);
	relid = PG_GETARG_OID(0);
	inspect_check_lake_table(relid);
	check_right(relid, right);
	selector_check_settings(relid);
	selector_report_unused(function);
	return relid;
}

LakeRelation *
change_open(FunctionCallInfo fcinfo, const char *function, ChangeRight right)
{
	return history_open(change_check(fcinfo, function, right), InvalidOid);
}

LakeRelation *
change_open_ref(FunctionCallInfo fcinfo, const char *function, ChangeRight right)
{
	return history_open(change_check(fcinfo, function, right),
						fcinfo->flinfo->fn_oid);
}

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
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("argument \"%s\" must be finite", name)));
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
	return psprintf("%s.%s", name_from_lake(relation->options->name_space),
					name_from_lake(relation->options->table));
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
