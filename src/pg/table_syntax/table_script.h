/*
 * Saving the definition of a foreign table, and creating a table from it.
 */
#ifndef LAKE_TABLE_SCRIPT_H
#define LAKE_TABLE_SCRIPT_H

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

#endif							/* LAKE_TABLE_SCRIPT_H */
