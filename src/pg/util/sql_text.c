/*
 * Parsing and running SQL text that a function receives as an argument.
 *
 * SPI is not used because it accepts only text, and any number of statements.
 */
#include "postgres.h"

#include "access/xact.h"
#include "parser/analyze.h"
#include "parser/parser.h"
#include "tcop/tcopprot.h"
#include "utils/snapmgr.h"

#include "pg/testing/injection_point.h"
#include "pg/util/compat.h"
#include "pg/util/sql_text.h"

/* Makes an error position refer to our text instead of the client's statement. */
static void
report_position(void *source)
{
	int			position = geterrposition();

	if (position > 0)
	{
		errposition(0);
		internalerrposition(position);
		internalerrquery(source);
	}
}

void
sql_text_push_context(ErrorContextCallback *context, const char *source)
{
	context->callback = report_position;
	context->arg = unconstify(char *, source);
	context->previous = error_context_stack;
	error_context_stack = context;
}

/* ---- parsing ---- */

/* Appends text to the source, and parses it.  Returns a list of RawStmt. */
static List *
parse(SqlText *sql, const char *text, RawParseMode mode)
{
	ErrorContextCallback context;
	List	   *statements;

	if (sql->source == NULL)
		sql->source = pstrdup(text);
	else
	{
		int			offset = strlen(sql->source);

		/*
		 * Blanks take the place of the earlier parts, to keep locations
		 * valid.
		 */
		sql->source = psprintf("%s\n%s", sql->source, text);
		text = psprintf("%*s\n%s", offset, "", text);
	}
	sql_text_push_context(&context, text);
	statements = raw_parser(text, mode);
	error_context_stack = context.previous;
	return statements;
}

Node *
sql_text_parse_statement(SqlText *sql, const char *text, const char *argument)
{
	List	   *statements = parse(sql, text, RAW_PARSE_DEFAULT);

	if (list_length(statements) != 1)
		ereport(ERROR,
				errcode(ERRCODE_SYNTAX_ERROR),
				errmsg("argument \"%s\" must contain exactly one statement", argument));
	return linitial_node(RawStmt, statements)->stmt;
}

/* The INTO clause of a set operation belongs to its leftmost SELECT. */
static bool
has_into_clause(const SelectStmt *select)
{
	while (select->op != SETOP_NONE)
		select = select->larg;
	return select->intoClause != NULL;
}

Node *
sql_text_parse_query(SqlText *sql, const char *text, const char *argument)
{
	Node	   *statement = sql_text_parse_statement(sql, text, argument);

	if (!IsA(statement, SelectStmt) || has_into_clause((SelectStmt *) statement))
		ereport(ERROR,
				errcode(ERRCODE_SYNTAX_ERROR),
				errmsg("argument \"%s\" must be a SELECT, TABLE, or VALUES query", argument));
	return statement;
}

/* A bare "*" would crash parse analysis anywhere but in a select list. */
static bool
is_expression(const ResTarget *target)
{
	return target->name == NULL &&
		!(IsA(target->val, ColumnRef) &&
		  IsA(linitial(((ColumnRef *) target->val)->fields), A_Star));
}

/* This mode of the parser accepts anything that can follow SELECT. */
Node *
sql_text_parse_expression(SqlText *sql, const char *text, const char *argument)
{
	RawStmt    *raw = linitial(parse(sql, text, RAW_PARSE_PLPGSQL_EXPR));
	SelectStmt *select = castNode(SelectStmt, raw->stmt);

	if (list_length(select->targetList) != 1 ||
		!is_expression(linitial(select->targetList)) ||
		select->distinctClause || select->fromClause || select->whereClause ||
		select->groupClause || select->havingClause || select->windowClause ||
		select->sortClause || select->limitOffset || select->limitCount ||
		select->lockingClause)
		ereport(ERROR,
				errcode(ERRCODE_SYNTAX_ERROR),
				errmsg("argument \"%s\" must be a single expression", argument));
	return linitial_node(ResTarget, select->targetList)->val;
}

/* ---- running ---- */

Query *
sql_text_analyze_query(const char *text)
{
	SqlText		sql = {0};
	RawStmt    *raw = makeNode(RawStmt);

	raw->stmt = sql_text_parse_query(&sql, text, "query");
	return parse_analyze_fixedparams(raw, sql.source, NULL, 0, NULL);
}

List *
sql_text_rewrite(const SqlText *sql, RawStmt *raw)
{
	return pg_analyze_and_rewrite_fixedparams(raw, sql->source, NULL, 0, NULL);
}

/* Plans the result of the rewriter. */
static PlannedStmt *
plan_statement(List *queries, const char *source, ParamListInfo params)
{
	if (list_length(queries) != 1 ||
		linitial_node(Query, queries)->querySource != QSRC_ORIGINAL)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("rules are not supported for statements run by lakefdw functions"));
	if (linitial_node(Query, queries)->commandType == CMD_UTILITY)
		elog(ERROR, "unexpected utility statement");
	return compat_plan_query(linitial(queries), source, CURSOR_OPT_PARALLEL_OK, params);
}

uint64
sql_text_run(const SqlText *sql, Node *statement, ParamListInfo params, DestReceiver *dest)
{
	RawStmt    *raw = makeNode(RawStmt);
	ErrorContextCallback context;
	List	   *queries;
	QueryDesc  *query;
	uint64		rows;

	sql_text_push_context(&context, sql->source);
	CommandCounterIncrement();
	PushCopiedSnapshot(GetActiveSnapshot());
	UpdateActiveSnapshotCommandId();
	raw->stmt = statement;
	injection_point("before-parse");
	if (IsA(statement, Query))
		queries = pg_rewrite_query((Query *) statement);
	else if (params == NULL)
		queries = sql_text_rewrite(sql, raw);
	else
		queries = pg_analyze_and_rewrite_withcb(raw, sql->source, params->parserSetup,
												params->parserSetupArg, NULL);
	query = CreateQueryDesc(plan_statement(queries, sql->source, params), sql->source,
							GetActiveSnapshot(), InvalidSnapshot, dest, params, NULL, 0);
	ExecutorStart(query, 0);
	compat_executor_run(query);
	rows = query->estate->es_processed;
	ExecutorFinish(query);
	ExecutorEnd(query);
	FreeQueryDesc(query);
	PopActiveSnapshot();
	error_context_stack = context.previous;
	return rows;
}
