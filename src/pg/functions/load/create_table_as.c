/*
 * lake.create_table_as(), the equivalent of CREATE TABLE AS for lake tables.
 */
#include "postgres.h"

#include "catalog/namespace.h"
#include "utils/builtins.h"
#include "utils/snapmgr.h"
#include "utils/varlena.h"

#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/functions/load/insert_result.h"
#include "pg/functions/load/new_table.h"
#include "pg/util/ddl_command.h"
#include "pg/util/sql_text.h"

PG_FUNCTION_INFO_V1(lakefdw_create_table_as);

/* Parses the new table's name, checks that it is free, and adds the schema. */
static RangeVar *
resolve_name(text * name)
{
	RangeVar   *relation = makeRangeVarFromNameList(textToQualifiedNameList(name));
	Oid			existing;
	Oid			schema = RangeVarGetAndCheckCreationNamespace(relation, NoLock, &existing);

	if (OidIsValid(existing))
		ereport(ERROR,
				errcode(ERRCODE_DUPLICATE_TABLE),
				errmsg("relation \"%s\" already exists", relation->relname));
	relation->schemaname = ddl_schema_name(schema);
	return relation;
}

/* Create a lake table from the result of a query, and return its foreign table. */
Datum
lakefdw_create_table_as(PG_FUNCTION_ARGS)
{
	SqlText		sql = {0};
	RangeVar   *relation;
	const char *clauses;
	Query	   *query;
	Oid			relid;

	change_check_command("lake.create_table_as()");
	arguments_require(fcinfo, PG_NARGS());
	relation = resolve_name(PG_GETARG_TEXT_PP(0));
	clauses = new_table_clauses(NameStr(*PG_GETARG_NAME(1)), PG_GETARG_JSONB_P(3), NULL);
	query = sql_text_analyze_query(&sql, text_to_cstring(PG_GETARG_TEXT_PP(2)), "query");
	relid = new_table_create(relation, new_table_describe(query), clauses);
	PushActiveSnapshot(GetTransactionSnapshot());
	if (PG_GETARG_BOOL(4))
		(void) sql_text_run(&sql, (Node *) insert_of_query(relid, query), NULL, None_Receiver);
	PopActiveSnapshot();
	PG_RETURN_OID(relid);
}
