/*
 * Skipping the clauses that only tune the storage of a heap table or an index.
 *
 * Each skipped clause is reported with a notice.  An invalid one raises the same error as for a
 * heap table.
 */
#ifndef LAKE_STORAGE_CLAUSE_H
#define LAKE_STORAGE_CLAUSE_H

#include "nodes/parsenodes.h"

/* Is this element of WITH (...) or SET (...) meant as a storage parameter of a heap table? */
extern bool storage_clause_is_parameter(const DefElem *parameter);

/* Removes such clauses from CREATE TABLE.  The caller must ignore the storage parameters. */
extern void storage_clause_skip_in_create(CreateStmt *statement);

/*
 * Removes them from ALTER TABLE of a locked lake table, which may leave no subcommand.  Raises
 * 0A000 if SET (...) or RESET (...) names anything but a storage parameter.
 */
extern void storage_clause_skip_in_alter(AlterTableStmt *statement, Oid relid);

/* Checks and reports the clauses for the index of a primary key. */
extern void storage_clause_skip_in_key(const Constraint *key);

#endif							/* LAKE_STORAGE_CLAUSE_H */
