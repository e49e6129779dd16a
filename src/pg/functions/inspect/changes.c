/*
 * SQL functions for reading a table's changelog: lake.changes(), its internal
 * helper lake.change_parts(), and lake.create_changelog_view().
 */
#include "postgres.h"

#include "catalog/namespace.h"
#include "catalog/pg_type.h"
#include "funcapi.h"
#include "nodes/makefuncs.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/timestamp.h"
#include "utils/tuplestore.h"
#include "utils/varlena.h"

#include "pg/catalog/registry.h"
#include "pg/config/option.h"
#include "pg/executor/scan/changelog_parts.h"
#include "pg/functions/arguments.h"
#include "pg/functions/inspect/planned_call.h"
#include "pg/planner/time_travel.h"
#include "pg/pushdown/changelog_part.h"
#include "pg/pushdown/version_args.h"
#include "pg/util/compat.h"
#include "pg/util/ddl_command.h"
#include "pg/util/runtime_pg.h"
#include "table/history.h"

PG_FUNCTION_INFO_V1(lakefdw_changes);
PG_FUNCTION_INFO_V1(lakefdw_change_parts);
PG_FUNCTION_INFO_V1(lakefdw_create_changelog_view);

/* Execute lake.changes() in a target list; see planned_call.c. */
Datum
lakefdw_changes(PG_FUNCTION_ARGS)
{
	const Oid	types[] = {get_fn_expr_argtype(fcinfo->flinfo, 0), INT8OID, INT8OID, TEXTARRAYOID,
	BOOLOID, TIMESTAMPTZOID, TEXTOID, TIMESTAMPTZOID, TEXTOID};
	ReturnSetInfo *result = (ReturnSetInfo *) fcinfo->resultinfo;
	QueryScope	scope = {0};

	if (fcinfo->flinfo->fn_expr == NULL ||
		!IsA(fcinfo->flinfo->fn_expr, FuncExpr))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("lake.changes cannot be called here"));
	(void) time_travel_relation(types[0], "lake.changes");
	InitMaterializedSRF(fcinfo, 0);
	for (int i = 0; i < lengthof(types); i++)
		planned_call_add(&scope, fcinfo, i, types[i]);
	planned_call_run(&scope, "SELECT * FROM lake.changes($1, $2, $3, $4, $5, $6, $7, $8, $9)",
					 result);
	return (Datum) 0;
}

/* ---- parts ---- */

/*
 * Did our planner hook generate this call?  No other call is allowed, because
 * the function relies on the enclosing query to check privileges.
 */
static bool
is_called_by_hook(FunctionCallInfo fcinfo)
{
	const FuncExpr *call = (const FuncExpr *) fcinfo->flinfo->fn_expr;

	return call != NULL && IsA(call, FuncExpr) &&
		call->funcformat == CHANGE_PARTS_FORMAT;
}

/* Return one row for each part of the changelog that has to be scanned. */
Datum
lakefdw_change_parts(PG_FUNCTION_ARGS)
{
	ReturnSetInfo *result = (ReturnSetInfo *) fcinfo->resultinfo;
	LakeSelector from;
	LakeSelector to;
	ChangeRequest request = {
		.from = version_from_arguments(fcinfo, "from", &from) ? &from : NULL,
		.to = version_from_arguments(fcinfo, "to", &to) ? &to : NULL,
		.identifiers = PG_ARGISNULL(3) ? NULL : PG_GETARG_ARRAYTYPE_P(3),
		.net = !PG_ARGISNULL(4) && PG_GETARG_BOOL(4),
	};

	if (!is_called_by_hook(fcinfo))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("lake.change_parts cannot be called"));
	request.relid = PG_GETARG_OID(0);
	request.user = PG_NARGS() > 9 ? PG_GETARG_OID(9) : InvalidOid;
	InitMaterializedSRF(fcinfo, 0);
	foreach_ptr(const ChangeRow, row, changelog_list_parts(&request))
	{
		Datum		values[] = {
			CStringGetTextDatum(row->type),
			Int32GetDatum(row->ordinal),
			Int64GetDatum(row->snapshot_id),
			row->part
		};
		bool		nulls[lengthof(values)] = {0};

		tuplestore_putvalues(result->setResult, result->setDesc, values,
							 nulls);
	}
	return (Datum) 0;
}

/* ---- views ---- */

/* Formats one end of the range as a named argument of lake.changes. */
static const char *
format_version_argument(FunctionCallInfo fcinfo, const char *prefix)
{
	LakeSelector selector;
	const char *value;

	if (!version_from_arguments(fcinfo, prefix, &selector))
		return psprintf("%s_snapshot => NULL", prefix);
	if (selector.kind == LAKE_SELECT_SNAPSHOT)
		value = psprintf(INT64_FORMAT, (int64) selector.snapshot_id);
	else if (selector.kind == LAKE_SELECT_TIME)
		value = timestamptz_to_str(selector.time_us + SetEpochTimestamp());
	else
		value = name_from_lake(selector.ref);
	return psprintf("%s_%s => %s", prefix, time_travel_name(selector.kind),
					quote_literal_cstr(value));
}

/* Returns the view name.  As in Spark, the default is "<table>_changes". */
static RangeVar *
view_name(FunctionCallInfo fcinfo, Oid relid)
{
	if (PG_ARGISNULL(1))
		return makeRangeVar(NULL, psprintf("%s_changes", get_rel_name(relid)),
							-1);
	return makeRangeVarFromNameList(textToQualifiedNameList(PG_GETARG_TEXT_PP(1)));
}

/* CREATE OR REPLACE VIEW would fail if the columns have changed. */
static void
drop_temporary_view(const char *name)
{
	Oid			schema = LookupExplicitNamespace("pg_temp", true);

	if (OidIsValid(schema) && OidIsValid(get_relname_relid(name, schema)))
		ddl_run(psprintf("DROP VIEW pg_temp.%s", quote_identifier(name)));
}

/* Raises an error if the table's format has no changelog.  This reads no files. */
static void
check_has_changelog(Oid relid)
{
	LakeTableOptions options;
	const TableFormat *format;

	options_get_table(relid, &options);
	format = options.format == NULL ? lake_format() : registry_format(options.format);
	format_require(format, format->history->plan_changes != NULL, "reading changes");
}

/*
 * Create a view over lake.changes() and return its name.  As in Spark, an
 * unqualified name creates or replaces a temporary view.
 */
Datum
lakefdw_create_changelog_view(PG_FUNCTION_ARGS)
{
	Oid			relid;
	const RangeVar *view;
	const char *name;

	arguments_require(fcinfo, 1);
	relid = PG_GETARG_OID(0);
	inspect_check_lake_table(relid);
	check_has_changelog(relid);
	view = view_name(fcinfo, relid);
	name = quote_qualified_identifier(view->schemaname, view->relname);
	if (view->schemaname == NULL)
		drop_temporary_view(view->relname);
	ddl_run(psprintf("CREATE %sVIEW %s AS SELECT (c.\"row\").*, "
					 "c._change_type, c._change_ordinal, "
					 "c._commit_snapshot_id "
					 "FROM lake.changes(NULL::%s, %s, %s) AS c",
					 view->schemaname == NULL ? "TEMPORARY " : "", name,
					 ddl_quoted_name(relid),
					 format_version_argument(fcinfo, "from"),
					 format_version_argument(fcinfo, "to")));
	PG_RETURN_TEXT_P(cstring_to_text(name));
}
