/*
 * Parsing and running SQL text that a function receives as an argument.
 *
 * Each argument is parsed on its own, and a statement is composed from the parse
 * trees, so no text can reach beyond its place in the statement.  Everything is
 * allocated in the current memory context.  "argument" is a name for messages.
 */
#ifndef LAKE_SQL_TEXT_H
#define LAKE_SQL_TEXT_H

#include "nodes/params.h"
#include "nodes/parsenodes.h"
#include "tcop/dest.h"

/* The source text of one statement's parts.  Initialize it to zero. */
typedef struct SqlText
{
	const char *source;			/* the parse trees' locations refer to this */
} SqlText;

/* Returns the raw parse tree of exactly one statement, or raises 42601. */
extern Node *sql_text_parse_statement(SqlText *sql, const char *text, const char *argument);

/* Parses one SELECT, TABLE or VALUES query without INTO, or raises an error. */
extern Node *sql_text_parse_query(SqlText *sql, const char *text, const char *argument);

/* Parses one expression, such as a WHERE condition, or raises an error. */
extern Node *sql_text_parse_expression(SqlText *sql, const char *text, const char *argument);

/* Parses and analyzes a query under the current search_path, without applying rules. */
extern Query *sql_text_analyze_query(const char *text);

/* Analyzes and rewrites a statement that the current user has written.  Returns a list of Query. */
extern List *sql_text_rewrite(const SqlText *sql, RawStmt *raw);

/*
 * Runs a query or DML statement, raw or analyzed, with the current user's
 * privileges and search_path.  It sees the active snapshot and all earlier changes
 * of the transaction.  params may be NULL, and dest may be None_Receiver.  Returns
 * the number of rows processed.  Raises 0A000 if rules add or replace statements.
 */
extern uint64 sql_text_run(const SqlText *sql, Node *statement, ParamListInfo params,
						   DestReceiver *dest);

/*
 * Makes error positions refer to source, for callers that analyze a parse tree
 * themselves.  The caller must pop context from error_context_stack.
 */
extern void sql_text_push_context(ErrorContextCallback *context, const char *source);

#endif							/* LAKE_SQL_TEXT_H */
