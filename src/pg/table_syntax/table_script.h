/*
 * Saving the definition of a foreign table, and creating a table from it.
 */
#ifndef LAKE_TABLE_SCRIPT_H
#define LAKE_TABLE_SCRIPT_H

#include "pg/util/identity.h"

/*
 * Returns a palloc'd text[] that describes a locked table's columns and their options, defaults,
 * sequences, constraints, triggers, comments and grants, but not its name, parents or table
 * options.  It can be stored, since it has no OIDs but those of roles.  Checks no privileges.
 */
extern Datum table_script_save(Oid relid);

/*
 * Creates a foreign table from a script, with the privileges of owner, for whom the caller must
 * be entitled to act.  Runs no user-defined function and does not access the lake, so the caller
 * must then store table options that name a lake table whose rows satisfy the constraints.
 * Raises 42501 if a name in the script now means an object of an unrelated role.
 */
extern Oid	table_script_run(Datum script, Oid schema, const char *name, const char *server,
							 Oid owner);

/*
 * Becomes the owner until identity_restore(), with settings under which expressions read back
 * unchanged, and commands skip the lake as those of a dump do.
 */
extern SavedIdentity table_script_begin(Oid owner);

/* Runs DDL that contains the expressions of any role; see identity_begin_parsing(). */
extern void table_script_command(const char *sql);

/* Returns what nextval() would, without changing the sequence or checking privileges. */
extern int64 sequence_next_value(Oid sequence);

#endif							/* LAKE_TABLE_SCRIPT_H */
