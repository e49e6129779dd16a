/*
 * Queries that lakefdw generates, whose tables and operators are bound by OID.
 *
 * The text of such a query names only columns and the objects of pg_catalog.  For anything else,
 * it has a placeholder that one of the functions below has returned.  No rule or policy applies,
 * and each table is accessed with its owner's privileges, so the caller must have checked the
 * user's.  All results are in the current memory context.
 */
#ifndef LAKE_INTERNAL_QUERY_H
#define LAKE_INTERNAL_QUERY_H

#include "access/stratnum.h"
#include "executor/tuptable.h"
#include "nodes/parsenodes.h"
#include "nodes/plannodes.h"
#include "utils/queryenvironment.h"

/* What the placeholders stand for.  It starts as zeros, and can serve several queries. */
typedef struct QueryScope
{
	QueryEnvironment *tables;
	List	   *expressions;
} QueryScope;

/*
 * Locks a table, and returns a FROM item that includes its children unless it
 * is a foreign table.
 */
extern char *internal_table(QueryScope *scope, Oid relid);

/*
 * Returns a reference to a column of the FROM item with an alias, for the next two functions.
 * Analysis raises 42804 unless the column has the same base type as "type".
 */
extern Node *internal_column(const char *alias, const char *name, Oid type);

/* Returns a placeholder for an analyzed expression that has such references instead of Vars. */
extern char *internal_expression(QueryScope *scope, Node *expression);

/* Likewise, for a comparison of two values of one type by its default B-tree operator class. */
extern char *internal_compare(QueryScope *scope, Node *left, StrategyNumber strategy, Node *right);

/* Returns such a comparison itself.  Raises 42883 if the type has no ordering. */
extern Node *internal_comparison(Node *left, StrategyNumber strategy, Node *right, Oid collation);

/*
 * Analyzes a SELECT whose columns have the listed types (OIDs), or domains over them.  Raises
 * 42804 if they do not.
 */
extern Query *internal_select(QueryScope *scope, const char *sql, const List *types);

/* Returns a DELETE of a table's rows that satisfy a condition, in which the table's alias is s. */
extern Query *internal_delete(QueryScope *scope, Oid relid, const char *condition);

/*
 * Returns an INSERT of the rows of a SELECT, which supplies all but generated
 * columns.  Raises 42804.
 */
extern Query *internal_insert(QueryScope *scope, Oid relid, const char *sql);

/* The enrname, otherwise unused, of a table's entry that stands only for the rows stored there */
#define INTERNAL_ENTRY_NAME "own rows"

#define INTERNAL_QUERY_TEXT "<internal query of lakefdw>"

/* A query with this source runs under this text, and its scans check all domain constraints. */
#define QSRC_VALIDATION QSRC_QUAL_INSTEAD_RULE
#define VALIDATION_QUERY_TEXT "<validation query of lakefdw>"

/* Plans a query, as the owner of its first table if that gains no privilege. */
extern PlannedStmt *internal_plan(Query *query);

/*
 * Called for each row of a query, in the memory context of internal_run()'s
 * caller, which it may reset
 */
typedef void (*RowCallback) (TupleTableSlot *row, void *arg);

/*
 * Plans and runs a query as the current user under the active snapshot, and returns the number of
 * rows.  An INSERT or DELETE also sees all earlier commands.  callback may be NULL.
 */
extern uint64 internal_run(Query *query, RowCallback callback, void *arg);

#endif							/* LAKE_INTERNAL_QUERY_H */
