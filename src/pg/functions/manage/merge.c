/*
 * lake.merge(), which runs a MERGE statement on a lake table.
 */
#include "postgres.h"

#include "access/xact.h"
#include "funcapi.h"
#include "utils/builtins.h"
#include "utils/expandeddatum.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

#include "pg/functions/arguments.h"
#include "pg/functions/manage/change_table.h"
#include "pg/merge/merge_analyze.h"
#include "pg/merge/merge_execute.h"
#include "pg/merge/merge_plan.h"
#include "pg/util/sql_text.h"

PG_FUNCTION_INFO_V1(lakefdw_merge);

/* Returns the variadic arguments as $1, $2 and so on.  Untyped literals are text. */
static ParamListInfo
get_parameters(FunctionCallInfo fcinfo)
{
	Datum	   *values = NULL;
	Oid		   *types = NULL;
	bool	   *nulls = NULL;
	int			count = PG_NARGS() == 1 ? 0 :
		extract_variadic_args(fcinfo, 1, true, &values, &types, &nulls);
	ParamListInfo params = makeParamList(Max(count, 0));

	for (int i = 0; i < count; i++)
	{
		params->params[i].value = MakeExpandedObjectReadOnly(values[i], nulls[i],
															 get_typlen(types[i]));
		params->params[i].isnull = nulls[i];
		params->params[i].pflags = PARAM_FLAG_CONST;
		params->params[i].ptype = types[i];
	}
	return params;
}

/* Run a MERGE, and return the numbers of inserted, updated and deleted rows. */
Datum
lakefdw_merge(PG_FUNCTION_ARGS)
{
	SqlText		sql = {0};
	ParamListInfo params = get_parameters(fcinfo);
	ErrorContextCallback context;
	Node	   *statement;
	Query	   *query;
	MergeCounts counts;

	change_check_command("lake.merge()");
	arguments_require(fcinfo, 1);
	statement = sql_text_parse_statement(&sql, text_to_cstring(PG_GETARG_TEXT_PP(0)), "statement");
	if (!IsA(statement, MergeStmt))
		ereport(ERROR,
				errcode(ERRCODE_SYNTAX_ERROR),
				errmsg("argument \"%s\" must be a MERGE statement", "statement"));
	sql_text_push_context(&context, sql.source);
	/* As in any volatile function, see everything that has happened so far. */
	CommandCounterIncrement();
	query = merge_analyze((MergeStmt *) statement, sql.source, params);
	PushActiveSnapshot(GetTransactionSnapshot());
	counts = merge_execute(merge_plan(query, sql.source, params), sql.source, params);
	PopActiveSnapshot();
	CommandCounterIncrement();
	error_context_stack = context.previous;
	return change_result(fcinfo, (int64[]) {counts.inserted, counts.updated, counts.deleted}, 3);
}
