/*
 * Translation of PRIMARY KEY clauses to NOT NULL and the option primary_key.
 *
 * These functions raise 0A000 for a key that lake tables do not support, and 42P16 for a
 * second one.
 */
#ifndef LAKE_KEY_CLAUSE_H
#define LAKE_KEY_CLAUSE_H

#include "nodes/parsenodes.h"

/*
 * If a ColumnDef has a primary key, removes it.  Returns the key's column names as Strings, or
 * else NIL.  element can also be a table constraint, which the caller must remove.
 */
extern List *key_clause_take(Node *element);

/* Returns the key that LIKE ... INCLUDING INDEXES copies from a locked relation, or NIL. */
extern List *key_clause_of_like(Oid relid);

/*
 * Returns the AlterTableCmds that give a table this key, or NIL if columns is.  *has_key says
 * whether it has one, and is updated.
 */
extern List *key_clause_commands(const char *table, List *columns, bool *has_key);

/* Translates the subcommands of ALTER TABLE that add or drop a lake foreign table's key. */
extern void key_clause_alter(AlterTableStmt *statement, Oid relid);

#endif							/* LAKE_KEY_CLAUSE_H */
