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
 * If a ColumnDef has a primary key, removes it.  Returns the key as a table constraint, or else
 * NULL.  element can also be a table constraint, which the caller must remove.
 */
extern Constraint *key_clause_take(Node *element);

/* Returns the key that LIKE ... INCLUDING INDEXES copies from a locked relation, or NIL. */
extern List *key_clause_of_like(Oid relid);

/*
 * Returns the AlterTableCmds that give a table this key, or NIL if it is NULL or has no
 * columns.  *has_key says whether it has one, and is updated.
 */
extern List *key_clause_commands(const char *table, const Constraint *key, bool *has_key);

/* Translates the subcommands of ALTER TABLE that add or drop a lake foreign table's key. */
extern void key_clause_alter(AlterTableStmt *statement, Oid relid);

/* Returns the statement that replaces RENAME CONSTRAINT of such a key, or else NULL. */
extern AlterTableStmt *key_clause_rename(const RenameStmt *rename);

#define KEEP_CONSTRAINT_HINT \
	"To keep the constraint, create the table with USING heap, and call lake.mirror() for a copy in the lake."

/*
 * Raises 0A000 if a list of table elements has a unique, exclusion or foreign key constraint.  The
 * server would too, but it speaks of foreign tables and names no alternative.
 */
extern void key_clause_reject_others(List *elements);

#endif							/* LAKE_KEY_CLAUSE_H */
