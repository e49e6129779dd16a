/*
 * Inventory of the lake tables known to this database, and their directories.
 *
 * Results are allocated in the current memory context.
 */
#ifndef LAKE_TABLE_INVENTORY_H
#define LAKE_TABLE_INVENTORY_H

#include "pg/cleanup/known_tables.h"

/*
 * Returns a KnownTable for every entry of every hosted catalog of this
 * database, and for every other table that a foreign table maps, as of now and
 * regardless of privileges.  Entries that only other transactions can see are
 * readers.  Entries that no server of their own catalog can read are tried
 * with server.  Remote tables are omitted unless their server can reach scope.
 */
extern List *known_tables_list(const LakeServerOptions *server, const SearchScope *scope);

/*
 * Like known_tables_list(), but may omit hosted tables that this session has
 * found not to overlap table.  That is faster, and suffices for queuing files,
 * but not for the final check before their deletion.
 */
extern List *known_tables_for_cleanup(const KnownTable *table);

/*
 * Like known_tables_for_cleanup(), but also omits remote tables that share
 * neither the table's UUID nor its location.  For placing a table.
 */
extern List *known_tables_near(const KnownTable *table);

#endif							/* LAKE_TABLE_INVENTORY_H */
