/*
 * The utility statements that PostgreSQL accepts for a table but not for a foreign table.
 */
#ifndef LAKE_TABLE_STATEMENTS_H
#define LAKE_TABLE_STATEMENTS_H

#include "pg/table_syntax/utility_call.h"

/*
 * Called by the utility hook.  Returns true if it has run the statement.  Otherwise the server
 * must run call->statement, which may have been replaced.
 */
extern bool table_statement_run(UtilityCall *call);

/* Completes LOCK TABLE on views, in which the server has skipped the foreign tables. */
extern void table_statement_lock_views(const LockStmt *statement);

#endif							/* LAKE_TABLE_STATEMENTS_H */
