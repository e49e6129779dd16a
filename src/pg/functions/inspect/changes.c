/*
 * SQL functions for reading a table's changelog: lake.changes(), its internal
 * helper lake_private.change_parts(), and lake.create_changelog_view().
 */
#include "postgres.h"

#include "catalog/namespace.h"
#include "catalog/pg_type.h"
#include "funcapi.h"
#include "nodes/makefuncs.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/timestamp.h"
#include "utils/tuplestore.h"
#include "utils/varlena.h"

#include "base/sort.h"
#include "pg/catalog/registry.h"
#include "pg/config/option.h"
#include "pg/executor/changelog/changelog_parts.h"
#include "pg/functions/arguments.h"
#include "pg/functions/inspect/planned_call.h"
#include "pg/planner/time_travel.h"
#include "pg/pushdown/changelog_part.h"
#include "pg/pushdown/version_args.h"
#include "pg/relation/replica.h"
#include "pg/util/compat.h"
#include "pg/util/ddl_command.h"
#include "pg/util/runtime_pg.h"
#include "table/history.h"

PG_FUNCTION_INFO_V1(lakefdw_changes);
PG_FUNCTION_INFO_V1(lakefdw_change_parts);
PG_FUNCTION_INFO_V1(lakefdw_create_changelog_view);

/* Execute lake.changes() in a target list (see planned_call.c), or for an ordinary table. */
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
	if (OidIsValid(replica_source_with_history(types[0])))
	{
		source_history.list_changes(fcinfo, get_typ_typrelid(types[0]));
		return (Datum) 0;
	}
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
	ChangeRequest request = {0};

	if (version_from_arguments(fcinfo, "from", &from))
		request.from = &from;
	if (version_from_arguments(fcinfo, "to", &to))
		request.to = &to;
	request.identifiers = PG_ARGISNULL(3) ? NULL : PG_GETARG_ARRAYTYPE_P(3);
	request.net = !PG_ARGISNULL(4) && PG_GETARG_BOOL(4);
	if (!is_called_by_hook(fcinfo))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("lake_private.change_parts cannot be called"));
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
		bool		nulls[lengthof(values)] = {false, false, row->snapshot_id == -1};

		tuplestore_putvalues(result->setResult, result->setDesc, values,
							 nulls);
	}
	return (Datum) 0;
}

/* ---- views ---- */

/* The arguments of lake.create_changelog_view, which are those of Spark's procedure */
enum
{
	VIEW_REL,
	VIEW_NAME,
	VIEW_OPTIONS,
	VIEW_COMPUTE_UPDATES,
	VIEW_IDENTIFIER_COLUMNS,
	VIEW_NET_CHANGES
};

/* Spark's read options, and the arguments of lake.changes that they stand for */
static const KeyValue range_options[] = {
	{"start-snapshot-id", "from_snapshot"},
	{"start-timestamp", "from_as_of"},
	{"end-snapshot-id", "to_snapshot"},
	{"end-timestamp", "to_as_of"}
};

/* Formats an option as a named argument of lake.changes.  A time is in Unix milliseconds. */
static char *
format_option(KeyValue option)
{
	const char *argument = pairs_get(range_options, lengthof(range_options), option.key);
	int64		number;
	TimestampTz time;

	if (argument == NULL)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("unrecognized option \"%s\"", name_from_lake(option.key)),
				errhint("Valid options are start-snapshot-id, end-snapshot-id, start-timestamp and end-timestamp."));
	number = pg_strtoint64(name_from_lake(option.value));
	if (strstr(option.key, "timestamp") == NULL)
		return psprintf("%s => '" INT64_FORMAT "'", argument, number);
	if (!inspect_to_time(number, &time))
		ereport(ERROR,
				errcode(ERRCODE_DATETIME_VALUE_OUT_OF_RANGE),
				errmsg("option \"%s\" is out of range", option.key));
	return psprintf("%s => '%s'", argument, timestamptz_to_str(time));
}

static void
append_range(StringInfo arguments, Datum options)
{
	int			count;
	const KeyValue *pairs = properties_from_json(options, &count);

	for (int i = 0; i < lengthof(range_options); i += 2)
	{
		if (pairs_get(pairs, count, range_options[i].key) != NULL &&
			pairs_get(pairs, count, range_options[i + 1].key) != NULL)
			ereport(ERROR,
					errcode(ERRCODE_INVALID_PARAMETER_VALUE),
					errmsg("options \"%s\" and \"%s\" are mutually exclusive",
						   range_options[i].key, range_options[i + 1].key));
	}
	for (int i = 0; i < count; i++)
		appendStringInfo(arguments, ", %s", format_option(pairs[i]));
}

/*
 * Returns the arguments for lake.changes, each preceded by a comma.  As in Spark, updates are
 * computed only on request or if identifier columns are given.
 */
static char *
format_arguments(FunctionCallInfo fcinfo)
{
	StringInfo	arguments = makeStringInfo();
	bool		has_identifiers = !PG_ARGISNULL(VIEW_IDENTIFIER_COLUMNS);

	if (!PG_ARGISNULL(VIEW_OPTIONS))
		append_range(arguments, PG_GETARG_DATUM(VIEW_OPTIONS));
	if (PG_ARGISNULL(VIEW_COMPUTE_UPDATES) ?
		!has_identifiers : !PG_GETARG_BOOL(VIEW_COMPUTE_UPDATES))
		appendStringInfoString(arguments, ", identifier_columns => '{}'");
	else if (has_identifiers)
	{
		char	   *names = OidOutputFunctionCall(F_ARRAY_OUT,
												  PG_GETARG_DATUM(VIEW_IDENTIFIER_COLUMNS));

		appendStringInfo(arguments, ", identifier_columns => %s", quote_literal_cstr(names));
	}
	if (!PG_ARGISNULL(VIEW_NET_CHANGES) && PG_GETARG_BOOL(VIEW_NET_CHANGES))
		appendStringInfoString(arguments, ", net => true");
	return arguments->data;
}

/* Returns the view name.  As in Spark, the default is "<table>_changes". */
static RangeVar *
view_name(FunctionCallInfo fcinfo, Oid relid)
{
	if (PG_ARGISNULL(VIEW_NAME))
		return makeRangeVar(NULL, psprintf("%s_changes", get_rel_name(relid)),
							-1);
	return makeRangeVarFromNameList(textToQualifiedNameList(PG_GETARG_TEXT_PP(VIEW_NAME)));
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
	relid = PG_GETARG_OID(VIEW_REL);
	inspect_check_lake_table(relid);
	check_has_changelog(relid);
	view = view_name(fcinfo, relid);
	name = quote_qualified_identifier(view->schemaname, view->relname);
	if (view->schemaname == NULL)
		drop_temporary_view(view->relname);
	ddl_run(psprintf("CREATE %sVIEW %s AS SELECT (c.\"row\").*, "
					 "c._change_type, c._change_ordinal, "
					 "c._commit_snapshot_id "
					 "FROM lake.changes(NULL::%s%s) AS c",
					 view->schemaname == NULL ? "TEMPORARY " : "", name,
					 ddl_quoted_name(relid), format_arguments(fcinfo)));
	PG_RETURN_TEXT_P(cstring_to_text(name));
}
