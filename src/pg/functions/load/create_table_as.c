/*
 * lake.create_table_as(), the equivalent of CREATE TABLE AS for lake tables.
 */
#include "postgres.h"

#include "catalog/namespace.h"
#include "executor/spi.h"
#include "miscadmin.h"
#include "parser/analyze.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"
#include "utils/varlena.h"

#include "pg/commands/ddl_definition.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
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

/* Returns the column definitions for a query's result, without running it. */
static const char *
describe_query(const SqlText *sql, const Node *query)
{
	RawStmt    *raw = makeNode(RawStmt);
	ErrorContextCallback context;
	Query	   *analyzed;

	raw->stmt = copyObjectImpl(query);
	sql_text_push_context(&context, sql->source);
	analyzed = parse_analyze_fixedparams(raw, sql->source, NULL, 0, NULL);
	error_context_stack = context.previous;
	return new_table_describe(analyzed);
}

static void
insert_result(const SqlText *sql, SelectStmt *query, RangeVar *relation)
{
	InsertStmt *insert = makeNode(InsertStmt);

	insert->relation = relation;
	insert->selectStmt = (Node *) query;
	/* A data-modifying WITH clause is allowed only at the top level. */
	insert->withClause = query->withClause;
	query->withClause = NULL;
	PushActiveSnapshot(GetTransactionSnapshot());
	(void) sql_text_run(sql, (Node *) insert, NULL, None_Receiver);
	PopActiveSnapshot();
}

/* Create a lake table from the result of a query, and return its foreign table. */
Datum
lakefdw_create_table_as(PG_FUNCTION_ARGS)
{
	SqlText		sql = {0};
	RangeVar   *relation;
	const char *name;
	const char *clauses;
	Node	   *query;
	bool		may_shadow;
	Oid			relid;

	change_check_command("lake.create_table_as()");
	arguments_require(fcinfo, PG_NARGS());
	SPI_connect();
	relation = resolve_name(PG_GETARG_TEXT_PP(0));
	name = relation->relname;
	clauses = new_table_clauses(relation, NameStr(*PG_GETARG_NAME(1)), PG_GETARG_JSONB_P(3));
	query = sql_text_parse_query(&sql, text_to_cstring(PG_GETARG_TEXT_PP(2)), "query");

	/* The new table must not hide an object that the query refers to. */
	may_shadow = OidIsValid(RelnameGetRelid(name)) || OidIsValid(TypenameGetTypid(name));
	if (may_shadow)
		relation->relname = psprintf("lakefdw_new_%d", MyProcPid);
	relid = new_table_create(relation, describe_query(&sql, query), clauses);
	if (PG_GETARG_BOOL(4))
		insert_result(&sql, castNode(SelectStmt, query), relation);
	if (may_shadow)
		new_table_execute(psprintf("ALTER FOREIGN TABLE %s RENAME TO %s",
								   ddl_quoted_name(relid), quote_identifier(name)));
	SPI_finish();
	PG_RETURN_OID(relid);
}
