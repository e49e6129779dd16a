/*
 * Executes a call of lake.at or lake.changes in a target list, by running a
 * query that has the same call in FROM, where the planner turns it into a scan.
 *
 * The query identifies the table by the type of a parameter.  The owner of its schema
 * could give a name another meaning, and the rows would then have the wrong type.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "utils/lsyscache.h"
#include "utils/tuplestore.h"

#include "pg/functions/inspect/planned_call.h"

void
planned_call_add(QueryScope *scope, FunctionCallInfo fcinfo, int argument, Oid type)
{
	Const	   *value = makeNullConst(type, -1, get_typcollation(type));

	value->constisnull = PG_ARGISNULL(argument);
	value->constvalue = PG_GETARG_DATUM(argument);
	if (!value->constisnull && value->constlen == -1)
		value->constvalue = PointerGetDatum(PG_GETARG_VARLENA_P(argument));
	(void) internal_expression(scope, (Node *) value);
}

static void
store_row(TupleTableSlot *row, void *store)
{
	tuplestore_puttupleslot(store, row);
}

static void
run_query(QueryScope *scope, const char *sql, ReturnSetInfo *result)
{
	List	   *types = NIL;

	for (int i = 0; i < result->setDesc->natts; i++)
	{
		Form_pg_attribute column = TupleDescAttr(result->setDesc, i);

		types = lappend_oid(types, column->attisdropped ? INT4OID : column->atttypid);
	}
	(void) internal_run(internal_select(scope, sql, types), store_row, result->setResult);
}

/* Guard against infinite recursion in case our planner hook is bypassed. */
void
planned_call_run(QueryScope *scope, const char *sql, ReturnSetInfo *result)
{
	static bool is_running = false;

	if (is_running)
		elog(ERROR, "lakefdw planner hook was not called");
	is_running = true;
	PG_TRY();
	{
		run_query(scope, sql, result);
	}
	PG_FINALLY();
	{
		is_running = false;
	}
	PG_END_TRY();
}
