/*
 * Finding the tables of a query, so that they can be opened together.
 */
#ifndef LAKE_QUERY_TABLES_H
#define LAKE_QUERY_TABLES_H

#include "nodes/plannodes.h"
#include "nodes/parsenodes.h"

/* Appends to a list of ExpectedTable what planning one level of a query will read. */
extern List *query_tables_to_plan(List *tables, const Query *query);

/* Returns a palloc'd list of ExpectedTable for what running a plan will read first. */
extern List *query_tables_to_run(const PlannedStmt *plan);

#endif							/* LAKE_QUERY_TABLES_H */
