/*
 * Function body of lake.at().
 *
 * In FROM, the planner replaces the call with a scan, so the function is
 * executed only in a target list.  It then runs a query that has the same
 * call in FROM.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "funcapi.h"
#include "nodes/primnodes.h"
#include "utils/builtins.h"

#include "pg/functions/inspect/planned_call.h"
#include "pg/planner/time_travel.h"
#include "pg/pushdown/version_args.h"
#include "pg/relation/replica.h"
#include "table/format.h"

PG_FUNCTION_INFO_V1(lakefdw_at);
PG_FUNCTION_INFO_V1(lakefdw_at_pin);

/* The selector arguments, in order, starting with the second argument */
static const struct
{
	LakeSelectorKind kind;
	Oid			type;
}			selectors[] = {
	{LAKE_SELECT_SNAPSHOT, INT8OID},
	{LAKE_SELECT_TIME, TIMESTAMPTZOID},
	{LAKE_SELECT_REF, TEXTOID},
};

/* Returns the index of the non-null selector; exactly one is required. */
static int
selector_argument(FunctionCallInfo fcinfo)
{
	int			count = 0;
	int			found = 0;

	for (int i = 1; i <= lengthof(selectors); i++)
	{
		if (PG_ARGISNULL(i))
			continue;
		found = i;
		count++;
	}
	time_travel_check_count(count);
	return found;
}

/* Builds the query, with NULL placeholders for dropped columns. */
static char *
make_query(TupleDesc desc, const char *selector)
{
	StringInfoData sql;

	initStringInfo(&sql);
	appendStringInfoString(&sql, "SELECT");
	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute attribute = TupleDescAttr(desc, i);

		appendStringInfo(&sql, "%s %s", i == 0 ? "" : ",",
						 attribute->attisdropped ? "NULL::pg_catalog.int4" :
						 psprintf("t.%s",
								  quote_identifier(NameStr(attribute->attname))));
	}
	appendStringInfo(&sql, " FROM lake.at($1, %s => $2) AS t", selector);
	return sql.data;
}

/* Return the rows of the selected version of a table. */
Datum
lakefdw_at(PG_FUNCTION_ARGS)
{
	ReturnSetInfo *result = (ReturnSetInfo *) fcinfo->resultinfo;
	Oid			row_type = get_fn_expr_argtype(fcinfo->flinfo, 0);
	QueryScope	scope = {0};
	int			argument;
	char	   *sql;

	if (fcinfo->flinfo->fn_expr == NULL ||
		!IsA(fcinfo->flinfo->fn_expr, FuncExpr))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("lake.at cannot be called here"));
	argument = selector_argument(fcinfo);
	if (!OidIsValid(replica_source_with_history(row_type)))
		(void) time_travel_relation(row_type, "lake.at");
	InitMaterializedSRF(fcinfo, MAT_SRF_USE_EXPECTED_DESC);
	sql = make_query(result->setDesc, time_travel_name(selectors[argument - 1].kind));
	planned_call_add(&scope, fcinfo, 0, row_type);
	planned_call_add(&scope, fcinfo, argument, selectors[argument - 1].type);
	planned_call_run(&scope, sql, result);
	PG_RETURN_NULL();
}

/*
 * Placeholder that holds the selector of lake.at() in a plan.  It exists to
 * have a separate parallel safety marking, and is never executed.
 */
Datum
lakefdw_at_pin(PG_FUNCTION_ARGS)
{
	ereport(ERROR,
			errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			errmsg("lake_private.at_pin cannot be called"));
}
