/*
 * lake.create_table_as(), the equivalent of CREATE TABLE AS for lake tables.
 */
#include "postgres.h"

#include "catalog/namespace.h"
#include "executor/spi.h"
#include "parser/analyze.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"
#include "utils/varlena.h"

#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/functions/load/insert_result.h"
#include "pg/functions/load/new_table.h"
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
	relation->schemaname = get_namespace_name(schema);
	return relation;
}

static Query *
analyze_query(SqlText *sql, const char *text)
{
	RawStmt    *raw = makeNode(RawStmt);
	ErrorContextCallback context;
	Query	   *query;

	raw->stmt = sql_text_parse_query(sql, text, "query");
	sql_text_push_context(&context, sql->source);
	query = parse_analyze_fixedparams(raw, sql->source, NULL, 0, NULL);
	error_context_stack = context.previous;
	return query;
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
	SPI_connect();
	relation = resolve_name(PG_GETARG_TEXT_PP(0));
	clauses = new_table_clauses(NameStr(*PG_GETARG_NAME(1)), PG_GETARG_JSONB_P(3), NULL);
	query = analyze_query(&sql, text_to_cstring(PG_GETARG_TEXT_PP(2)));
	relid = new_table_create(relation, new_table_describe(query), clauses);
	PushActiveSnapshot(GetTransactionSnapshot());
	if (PG_GETARG_BOOL(4))
		(void) insert_query_result(&sql, relid, query, NULL);
	PopActiveSnapshot();
	SPI_finish();
	PG_RETURN_OID(relid);
}
