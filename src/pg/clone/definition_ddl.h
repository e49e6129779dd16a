/*
 * The DDL that carries a definition from one table to another.
 *
 * Commands run as the current user, with the usual privilege checks, but call no user-defined code.
 */
#ifndef LAKE_DEFINITION_DDL_H
#define LAKE_DEFINITION_DDL_H

#include "pg/clone/definition.h"

/*
 * Runs a step that may be left out, and returns its error as text, or NULL.  Rethrows errors that
 * are not due to the object or its rows, so that an outage cannot yield half of a clone.
 */
extern const char *clone_try(void (*step) (void *arg), void *arg);

/*
 * Creates a foreign table that has no options and no lake table yet.  Its constraints are not
 * validated.  The user must have the privileges of owner.  Raises 42P07 if the name is taken.
 */
extern Oid	definition_create(const Definition *definition, Oid schema, const char *name,
							  Oid owner);

/* Returns the palloc'd options for such a table, including its key; see create_table_copy(). */
extern List *definition_options(const Definition *definition, Oid relid);

/* Binds a table's columns to the fields of the definition's columns of the same names. */
extern void definition_bind(const Definition *definition, Oid relid);

/* Adds the key and those constraints that a table's rows satisfy, with a notice for the others. */
extern void definition_try_constraints(const Definition *definition, Oid relid);

/* Adds a nullable column.  Existing rows get fill, which is an initial-default or NULL. */
extern void definition_add_column(Oid relid, const CloneColumn *column, LakeJson *fill);

/* Gives such a column its default, NOT NULL constraint and comment. */
extern void definition_complete_column(Oid relid, const CloneColumn *column);

/* Moves the sequences of a table forward to those of the other's columns, as setval() does. */
extern void definition_advance_sequences(const Definition *table, const Definition *other);

/* Revokes what default privileges have granted on a new table or view, and its sequences. */
extern void relation_revoke_defaults(Oid relid);

#endif							/* LAKE_DEFINITION_DDL_H */
