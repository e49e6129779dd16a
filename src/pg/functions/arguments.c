/*
 * Helpers shared by the SQL functions: argument and privilege checks, opening
 * the target table, and converting text and times to result values.
 */
#include "postgres.h"

#include "access/relation.h"
#include "catalog/pg_class.h"
#include "common/int.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"
#include "utils/timestamp.h"
#include "utils/tuplestore.h"

#include "iceberg/iceberg_format.h"
#include "pg/config/selector.h"
#include "pg/functions/arguments.h"
#include "pg/pending/open_relation.h"
#include "pg/pushdown/version_args.h"
#include "pg/relation/privilege.h"
#include "pg/relation/replica.h"
#include "pg/util/audit.h"
#include "pg/util/extension_objects.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"
#include "table/cleanup.h"

bool
inspect_may_select(Oid relid, InspectPrivilege privilege)
{
	AclMaskHow	how = privilege == INSPECT_ANY_COLUMN ? ACLMASK_ANY : ACLMASK_ALL;

	return pg_class_aclcheck(relid, GetUserId(), ACL_SELECT) ==
		ACLCHECK_OK ||
		pg_attribute_aclcheck_all(relid, GetUserId(), ACL_SELECT, how) ==
		ACLCHECK_OK;
}

void
inspect_check_lake_table(Oid relid)
{
	Relation	rel = try_relation_open(relid, AccessShareLock);

	extension_check_version();
	if (rel == NULL)
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_TABLE),
				errmsg("relation with OID %u does not exist", relid));
	replica_reject_source(relid);
	if (!is_lake_foreign_table(relid))
		ereport(ERROR,
				errcode(ERRCODE_WRONG_OBJECT_TYPE),
				errmsg("\"%s\" is not a lake table",
					   RelationGetRelationName(rel)),
				rel->rd_rel->relkind == RELKIND_PARTITIONED_TABLE ?
				errhint("Specify one of its partitions instead.") : 0);
	relation_close(rel, NoLock);
}

Oid
inspect_check_table(FunctionCallInfo fcinfo, InspectPrivilege privilege)
{
	Oid			relid;

	arguments_require(fcinfo, 1);
	relid = PG_GETARG_OID(0);
	inspect_check_lake_table(relid);
	if (!inspect_may_select(relid, privilege))
		aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_FOREIGN_TABLE,
					   get_rel_name(relid));
	privilege_check_rows(relid, GetUserId());
	return relid;
}

LakeRelation *
inspect_open(FunctionCallInfo fcinfo, InspectPrivilege privilege)
{
	static const LakeSelector current;
	LakeOpen	how = {
		.snapshot = GetActiveSnapshot(),
		.selector = &current,
		.without_columns = true,
	};
	Oid			relid = inspect_check_table(fcinfo, privilege);

	selector_check_settings(relid);
	return lake_relation_open(relid, &how);
}

LakeRelation *
inspect_open_version(FunctionCallInfo fcinfo, InspectPrivilege privilege)
{
	LakeSelector selector;
	LakeOpen	how = {
		.snapshot = GetActiveSnapshot(),
		.without_columns = true,
	};
	LakeRelation *relation;

	if (version_from_arguments(fcinfo, NULL, &selector))
		how.selector = &selector;
	relation = lake_relation_open(inspect_check_table(fcinfo, privilege), &how);
	/* Paths, and even the grouping of rows into files, reveal partitions. */
	if (privilege == INSPECT_EVERY_COLUMN &&
		!privilege_reads_partitions(relation, GetUserId()))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("permission denied for foreign table %s",
					   get_rel_name(relation->relid)),
				errdetail("The lake table is or was partitioned by a column that the foreign table does not declare."),
				errhint("The owner of the foreign table can call this function."));

	/* The bounds of files are values of rows. */
	if (privilege == INSPECT_EVERY_COLUMN)
		audit_access(relation->relid, ACL_SELECT);
	return relation;
}

Datum
inspect_text(const char *text)
{
	return CStringGetTextDatum(name_from_lake(text));
}

Datum
inspect_text_bytes(LakeBytes text)
{
	const char *copy = pnstrdup((const char *) text.data, text.len);

	if (strlen(copy) != text.len)
		ereport(ERROR,
				errcode(ERRCODE_CHARACTER_NOT_IN_REPERTOIRE),
				errmsg("text in lake table metadata contains a NUL character"));
	return inspect_text(copy);
}

Datum
inspect_row(FunctionCallInfo fcinfo, Datum *values, bool *nulls)
{
	TupleDesc	desc;

	if (get_call_result_type(fcinfo, NULL, &desc) != TYPEFUNC_COMPOSITE)
		elog(ERROR, "return type must be a row type");
	return HeapTupleGetDatum(heap_form_tuple(BlessTupleDesc(desc), values,
											 nulls));
}

int64
inspect_current_id(const LakeTable *table)
{
	return table->current_snapshot == NULL ? -1 : table->current_snapshot->id;
}

int64
inspect_resolve(const LakeRelation *relation, LakeSelector selector)
{
	const LakeSnapshot *snapshot;

	/*
	 * history_open() turns the transaction's writes into a snapshot with the
	 * current time.  A time must select the version that lake.at reads.
	 */
	if (selector.kind == LAKE_SELECT_TIME)
	{
		LakeOpen	how = {
			.snapshot = GetActiveSnapshot(),
			.selector = &selector,
			.without_columns = true
		};

		snapshot = lake_relation_open(relation->relid, &how)->snapshot;
		replica_report_time(relation, snapshot, &selector);
		if (snapshot == NULL)
			return -1;
		selector.snapshot_id = snapshot->id;
		selector.kind = LAKE_SELECT_SNAPSHOT;
	}
	snapshot = relation_resolve(relation, &selector).snapshot;
	return snapshot == NULL ? -1 : snapshot->id;
}

int64
inspect_version_or(FunctionCallInfo fcinfo, const LakeRelation *relation, int64 default_id)
{
	LakeSelector selector;

	return version_from_arguments(fcinfo, NULL, &selector) ?
		inspect_resolve(relation, selector) : default_id;
}

int64
inspect_rollback_target(FunctionCallInfo fcinfo, const LakeRelation *relation)
{
	LakeSelector selector;
	int64		id;

	if (!version_from_arguments(fcinfo, NULL, &selector))
		ereport(ERROR,
				errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED),
				errmsg("lake.%s requires a non-null value for snapshot, as_of, or ref",
					   get_func_name(fcinfo->flinfo->fn_oid)));
	id = inspect_resolve(relation, selector);
	if (id == -1 && selector.kind != LAKE_SELECT_TIME)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("foreign table \"%s\" has no snapshot", get_rel_name(relation->relid)));
	return id;
}

bool
inspect_to_time(int64 milliseconds, TimestampTz *time)
{
	const int64 epoch = (int64) (POSTGRES_EPOCH_JDATE - UNIX_EPOCH_JDATE) *
		USECS_PER_DAY;

	return !pg_mul_s64_overflow(milliseconds, 1000, time) &&
		!pg_sub_s64_overflow(*time, epoch, time) &&
		IS_VALID_TIMESTAMP(*time);
}

Datum
inspect_snapshot_time(int64 milliseconds, int64 snapshot_id)
{
	TimestampTz time;

	if (!inspect_to_time(milliseconds, &time))
		ereport(ERROR,
				errcode(ERRCODE_DATETIME_VALUE_OUT_OF_RANGE),
				errmsg("time of snapshot " INT64_FORMAT " is out of range: "
					   INT64_FORMAT " milliseconds since 1970",
					   snapshot_id, milliseconds));
	return TimestampTzGetDatum(time);
}

Datum
inspect_file_time(int64 milliseconds, const char *file)
{
	TimestampTz time;

	if (!inspect_to_time(milliseconds, &time))
		ereport(ERROR,
				errcode(ERRCODE_DATETIME_VALUE_OUT_OF_RANGE),
				errmsg("time of metadata file \"%s\" is out of range: "
					   INT64_FORMAT " milliseconds since 1970",
					   name_from_lake(file), milliseconds));
	return TimestampTzGetDatum(time);
}

void
require_iceberg(FunctionCallInfo fcinfo, const TableFormat *format)
{
	format_require(format, format == &iceberg_format,
				   psprintf("lake.%s()", get_func_name(fcinfo->flinfo->fn_oid)));
}

void
require_cleanup(FunctionCallInfo fcinfo, const TableFormat *format)
{
	format_require(format, format_has_cleanup(format),
				   psprintf("lake.%s()", get_func_name(fcinfo->flinfo->fn_oid)));
}

static const char *
argument_name(Oid function, int index)
{
	HeapTuple	tuple = system_cached_row(PROCOID, function);
	Oid		   *types;
	char	  **names;
	char	   *modes;

	get_func_arg_info(tuple, &types, &names, &modes);
	return names != NULL ? names[index] : psprintf("$%d", index + 1);
}

void
arguments_require(FunctionCallInfo fcinfo, int count)
{
	for (int i = 0; i < count; i++)
	{
		if (PG_ARGISNULL(i))
			ereport(ERROR,
					errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED),
					errmsg("argument \"%s\" must not be NULL",
						   argument_name(fcinfo->flinfo->fn_oid, i)));
	}
}

void
result_add_texts(FunctionCallInfo fcinfo, const char *const *texts)
{
	ReturnSetInfo *result = (ReturnSetInfo *) fcinfo->resultinfo;
	int			count = result->setDesc->natts;
	Datum	   *values = palloc_array(Datum, count);
	bool	   *nulls = palloc_array(bool, count);

	for (int i = 0; i < count; i++)
	{
		nulls[i] = texts[i] == NULL;
		values[i] = nulls[i] ? (Datum) 0 : CStringGetTextDatum(texts[i]);
	}
	tuplestore_putvalues(result->setResult, result->setDesc, values, nulls);
}
