/*
 * Interpreting the arguments that select a table version.
 */
#include "postgres.h"

#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "funcapi.h"
#include "nodes/nodeFuncs.h"
#include "utils/builtins.h"
#include "utils/syscache.h"
#include "utils/timestamp.h"
#include "utils/typcache.h"

#include "pg/config/selector.h"
#include "pg/pushdown/version_args.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"

List *
time_travel_arguments(const Expr *selector)
{
	return IsA(selector, RowExpr) ? ((const RowExpr *) selector)->args :
		list_make1((Expr *) selector);
}

LakeSelectorKind
time_travel_kind(Oid type)
{
	switch (type)
	{
		case INT8OID:
			return LAKE_SELECT_SNAPSHOT;
		case TIMESTAMPTZOID:
			return LAKE_SELECT_TIME;
		default:
			return LAKE_SELECT_REF;
	}
}

const char *
time_travel_name(LakeSelectorKind kind)
{
	static const char *const names[] = {
		[LAKE_SELECT_CURRENT] = "",
		[LAKE_SELECT_SNAPSHOT] = "snapshot",
		[LAKE_SELECT_TIME] = "as_of",
		[LAKE_SELECT_REF] = "ref",
	};

	return names[kind];
}

void
time_travel_check_count(int count)
{
	if (count == 1)
		return;
	if (count == 0)
		ereport(ERROR,
				errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED),
				errmsg("lake.at requires a non-null value for snapshot, as_of, or ref"));
	ereport(ERROR,
			errcode(ERRCODE_INVALID_PARAMETER_VALUE),
			errmsg("arguments snapshot, as_of, and ref of lake.at are mutually exclusive"));
}

/* Fills *selector from one non-null argument. */
static void
set_selector(LakeSelector *selector, LakeSelectorKind kind, Datum value)
{
	memset(selector, 0, sizeof *selector);
	selector->kind = kind;
	if (kind == LAKE_SELECT_SNAPSHOT)
		selector->snapshot_id = DatumGetInt64(value);
	else if (kind == LAKE_SELECT_TIME)
		selector_set_time(selector, DatumGetTimestampTz(value));
	else
		selector->ref = name_to_lake(TextDatumGetCString(value));
}

/*
 * Returns the number of non-null fields in a row of arguments, and sets
 * *selector from the last of them.
 */
static int
read_row(HeapTupleHeader row, LakeSelector *selector)
{
	TupleDesc	desc = lookup_rowtype_tupdesc(HeapTupleHeaderGetTypeId(row),
											  HeapTupleHeaderGetTypMod(row));
	int			count = 0;

	for (int i = 0; i < desc->natts; i++)
	{
		bool		is_null;
		Datum		value = GetAttributeByNum(row, i + 1, &is_null);

		if (is_null)
			continue;
		set_selector(selector,
					 time_travel_kind(TupleDescAttr(desc, i)->atttypid),
					 value);
		count++;
	}
	ReleaseTupleDesc(desc);
	return count;
}

/*
 * Decodes the value of a selector expression into *selector.  Returns the
 * number of non-null arguments in it.
 */
static int
read_value(const Expr *expr, Datum value, bool is_null,
		   LakeSelector *selector)
{
	Oid			type = exprType((const Node *) expr);

	if (is_null)
		return 0;
	if (type == RECORDOID)
		return read_row(DatumGetHeapTupleHeader(value), selector);
	set_selector(selector, time_travel_kind(type), value);
	return 1;
}

void
time_travel_value(const Expr *expr, Datum value, bool is_null,
				  LakeSelector *selector)
{
	time_travel_check_count(read_value(expr, value, is_null, selector));
}

bool
time_travel_guess(const Expr *guess, LakeSelector *selector)
{
	const Const *value = (const Const *) guess;

	return IsA(guess, Const) &&
		read_value(guess, value->constvalue, value->constisnull,
				   selector) == 1;
}

/* Does an argument with this name select the version that prefix stands for? */
static bool
is_version_argument(const char *name, const char *prefix, LakeSelectorKind kind)
{
	if (prefix == NULL)
		return strcmp(name, time_travel_name(kind)) == 0 || strcmp(name, "snapshot_id") == 0;
	return strcmp(name, prefix) == 0 ||
		strcmp(name, psprintf("%s_%s", prefix, time_travel_name(kind))) == 0;
}

bool
version_from_arguments(FunctionCallInfo fcinfo, const char *prefix, LakeSelector *selector)
{
	HeapTuple	tuple = system_cached_row(PROCOID, fcinfo->flinfo->fn_oid);
	const char *given = NULL;
	Oid		   *types;
	char	  **names;
	char	   *modes;
	int			count;

	get_func_arg_info(tuple, &types, &names, &modes);
	count = ((Form_pg_proc) GETSTRUCT(tuple))->pronargs;
	for (int i = 0; i < count; i++)
	{
		LakeSelectorKind kind = time_travel_kind(types[i]);

		if (PG_ARGISNULL(i) || !is_version_argument(names[i], prefix, kind))
			continue;
		if (given != NULL)
			ereport(ERROR,
					errcode(ERRCODE_INVALID_PARAMETER_VALUE),
					errmsg("arguments \"%s\" and \"%s\" are mutually exclusive", given, names[i]));
		given = names[i];
		set_selector(selector, kind, PG_GETARG_DATUM(i));
	}
	return given != NULL;
}
