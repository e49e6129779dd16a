/*
 * Executes a call of lake.at or lake.changes in a target list, by running a
 * query that has the same call in FROM, where the planner turns it into a scan.
 *
 * The query identifies the table by the type of a parameter.  The owner of its schema
 * could give a name another meaning, and the rows would then have the wrong type.
 */
#include "postgres.h"

#include "executor/spi.h"
#include "executor/tstoreReceiver.h"
#include "tcop/dest.h"

#include "pg/functions/inspect/planned_call.h"

void
planned_call_set(ParamListInfo params, FunctionCallInfo fcinfo, int argument,
				 Oid type, int index)
{
	ParamExternData *param = &params->params[index];

	param->isnull = PG_ARGISNULL(argument);
	param->value = param->isnull ? (Datum) 0 : PG_GETARG_DATUM(argument);
	param->pflags = PARAM_FLAG_CONST;
	param->ptype = type;
}

/* Runs a query through SPI, sending its rows to the result tuplestore. */
static void
run_query(const char *sql, ParamListInfo params, ReturnSetInfo *result)
{
	SPIExecuteOptions options = {0};
	int			status;

	options.params = params;
	options.read_only = true;
	options.must_return_tuples = true;
	options.dest = CreateDestReceiver(DestTuplestore);
	SetTuplestoreDestReceiverParams(options.dest, result->setResult,
									result->econtext->ecxt_per_query_memory,
									false, NULL, NULL);
	SPI_connect();
	status = SPI_execute_extended(sql, &options);
	if (status != SPI_OK_SELECT)
		elog(ERROR, "could not execute \"%s\": %s", sql, SPI_result_code_string(status));
	SPI_finish();
}

/* Guard against infinite recursion in case our planner hook is bypassed. */
void
planned_call_run(const char *sql, ParamListInfo params, ReturnSetInfo *result)
{
	static bool is_running = false;

	if (is_running)
		elog(ERROR, "lakefdw planner hook was not called");
	is_running = true;
	PG_TRY();
	{
		run_query(sql, params, result);
	}
	PG_FINALLY();
	{
		is_running = false;
	}
	PG_END_TRY();
}
