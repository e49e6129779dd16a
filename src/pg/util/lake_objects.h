/*
 * Identifying the servers and foreign tables that belong to lakefdw.
 *
 * These functions read only the system catalogs.  Unless noted, they take no
 * locks on the objects, and tolerate objects that are dropped concurrently.
 */
#ifndef LAKE_LAKE_OBJECTS_H
#define LAKE_LAKE_OBJECTS_H

#include "nodes/pg_list.h"
#include "storage/lockdefs.h"

/* Does the server's foreign-data wrapper, whatever its name, use our handler? */
extern bool is_lake_server(Oid server_oid);

/* Returns the sorted OIDs of all lakefdw servers, regardless of privileges. */
extern List *lake_servers_list(void);

/* Returns the sorted OIDs of the foreign tables of all lakefdw servers, or of one. */
extern List *foreign_tables_list(Oid server_oid);

/* Is the relation a foreign table of a lakefdw server? */
extern bool is_lake_foreign_table(Oid relid);

/* Is it a foreign table with this option?  Unlike GetForeignTable(), this parses no options. */
extern bool foreign_table_has_option(Oid relid, const char *name);

/* Is any partition, at any depth, a lakefdw foreign table? */
extern bool has_lake_partition(Oid relid);

/*
 * Returns a new list with the given relation OIDs and those of all their
 * descendants, sorted and without duplicates.
 */
extern List *with_descendants(const List *relids);

/* Returns the owner of a relation, or InvalidOid if it has been dropped. */
extern Oid	relation_owner(Oid relid);

/* Is there a relation with this OID, which may be InvalidOid?  Takes no lock. */
extern bool relation_exists(Oid relid);

/* Does the role have the privileges of the relation's owner? */
extern bool privilege_is_owner(Oid relid, Oid role);

/* Throws 42501 unless the current user has them, and 42P01 if the table has been dropped. */
extern void privilege_check_owner(Oid relid);

/* Locks a table, and makes that check both before and after waiting. */
extern void privilege_lock_own_table(Oid relid, LOCKMODE mode);

/*
 * Throws 42501 unless the current user may execute a function or aggregate.  Call
 * this for each one that is evaluated without PostgreSQL's executor.
 */
extern void privilege_check_execute(Oid function);

/*
 * Does a maintenance function's server argument select the named server?  NULL
 * selects all servers whose owner's privileges the current user has, and for
 * a superuser also those that no longer exist.
 */
extern bool server_is_selected(const char *requested, const char *name);

/*
 * Locks a schema's tables and views, and returns their OIDs in the order of their names.  mode
 * applies to the lake tables.
 */
extern List *schema_lock_relations(Oid schema, LOCKMODE mode);

/* Throws 3F000 if a schema does not exist, and 42501 unless the current user has USAGE on it. */
extern void schema_check_usage(Oid schema);

#endif							/* LAKE_LAKE_OBJECTS_H */
