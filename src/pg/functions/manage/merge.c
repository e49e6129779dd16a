/*
 * lake.merge() and lake.merge_returning(), which run a MERGE statement on a lake table.
 */
#include "postgres.h"

#include "access/xact.h"
#include "executor/tstoreReceiver.h"
#include "funcapi.h"
#include "tcop/tcopprot.h"
#include "utils/builtins.h"
#include "utils/expandeddatum.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/merge/merge_analyze.h"
#include "pg/merge/merge_execute.h"
#include "pg/util/compat.h"
#include "pg/util/sql_text.h"

PG_FUNCTION_INFO_V1(lakefdw_merge);
PG_FUNCTION_INFO_V1(lakefdw_merge_returning);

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

/* Runs the statement, which must have RETURNING unless dest is None_Receiver. */
static MergeCounts
run_merge(FunctionCallInfo fcinfo, const char *function, DestReceiver *dest)
{
	SqlText		sql = {0};
	ParamListInfo params = get_parameters(fcinfo);
	ErrorContextCallback context;
	Node	   *statement;
	Query	   *query;
	MergeCounts counts;

	change_check_writable(function);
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
	if (query->returningList != NIL && dest == None_Receiver)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("RETURNING is not supported by lake.merge()"),
				errhint("Use lake.merge_returning()."));
	if (query->returningList == NIL && dest != None_Receiver)
		ereport(ERROR,
				errcode(ERRCODE_SYNTAX_ERROR),
				errmsg("the statement of lake.merge_returning() must have a RETURNING clause"));
	PushActiveSnapshot(GetTransactionSnapshot());
	counts = merge_execute(compat_plan_query(query, sql.source, 0, params), sql.source, params,
						   dest);
	PopActiveSnapshot();
	CommandCounterIncrement();
	error_context_stack = context.previous;
	return counts;
}

/* Run a MERGE, and return the numbers of inserted, updated and deleted rows. */
Datum
lakefdw_merge(PG_FUNCTION_ARGS)
{
	MergeCounts counts = run_merge(fcinfo, "lake.merge()", None_Receiver);

	return change_result(fcinfo, (int64[]) {counts.inserted, counts.updated, counts.deleted}, 3);
}

/* Run a MERGE, and return the rows of its RETURNING clause. */
Datum
lakefdw_merge_returning(PG_FUNCTION_ARGS)
{
	ReturnSetInfo *info = (ReturnSetInfo *) fcinfo->resultinfo;
	DestReceiver *dest = CreateDestReceiver(DestTuplestore);

	InitMaterializedSRF(fcinfo, MAT_SRF_USE_EXPECTED_DESC);
	SetTuplestoreDestReceiverParams(dest, info->setResult, info->econtext->ecxt_per_query_memory,
									false, info->setDesc,
									"RETURNING clause does not match the column definition list");
	(void) run_merge(fcinfo, "lake.merge_returning()", dest);
	dest->rDestroy(dest);
	return (Datum) 0;
}
