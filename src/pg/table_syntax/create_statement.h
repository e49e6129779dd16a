/*
 * CREATE TABLE and CREATE TABLE AS with our access method.
 *
 * Each function returns true if it has run the statement.  Otherwise the server must run
 * call->statement, which may have been replaced.
 */
#ifndef LAKE_CREATE_STATEMENT_H
#define LAKE_CREATE_STATEMENT_H

#include "pg/table_syntax/utility_call.h"

/* Handles a CreateStmt. */
extern bool create_statement_table(UtilityCall *call);

/* Handles a CreateForeignTableStmt, which may have LIKE and PRIMARY KEY on our servers. */
extern bool create_statement_foreign(UtilityCall *call);

/* Handles a CreateTableAsStmt, or an ExplainStmt, which may contain one. */
extern bool create_statement_as(UtilityCall *call);

#endif							/* LAKE_CREATE_STATEMENT_H */
