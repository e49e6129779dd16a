/*
 * Renaming a catalog entry.
 */
#ifndef LAKE_RENAME_TABLE_H
#define LAKE_RENAME_TABLE_H

#include "pg/config/option.h"
#include "table/catalog.h"

/*
 * Renames an entry of the server's catalog, and updates the server's foreign tables that map
 * it.  Raises 42P01 if it is missing, and 42P07 if the new name is taken.  The caller must
 * check privileges, and see to the transaction's pending changes.
 */
extern void rename_lake_table(Catalog *catalog, const LakeServerOptions *server, TableIdent from,
							  TableIdent to);

#endif							/* LAKE_RENAME_TABLE_H */
