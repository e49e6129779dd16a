/*
 * Registering, renaming and dropping the tables of an Iceberg REST catalog.
 *
 * Results are allocated in arena.  The functions that change the catalog throw
 * UNKNOWN_OUTCOME if they cannot tell whether they have.
 */
#ifndef LAKE_REST_ENTRY_H
#define LAKE_REST_ENTRY_H

#include "catalogs/rest/rest_client.h"

/*
 * Returns the location of a table's metadata file.  Returns NULL if the table does
 * not exist, or if the catalog cannot or will not load it.
 */
extern const char *rest_find_location(RestClient *client, LakeArena *arena, TableIdent ident);

/* Registers a metadata file; false if the name is taken.  The namespace must exist. */
extern bool rest_register(RestClient *client, LakeArena *arena, TableIdent ident,
						  const char *location);

/*
 * Implements CatalogOps.rename_table for a table that has been loaded as from.
 * The new namespace must exist.
 */
extern CommitResult rest_rename(RestClient *client, LakeArena *arena, const TableHandle *table,
								TableIdent from, TableIdent to);

/*
 * Drops whichever table has the name, and with purge has the server delete its files.
 * Returns false if there is none.
 */
extern bool rest_drop(RestClient *client, LakeArena *arena, TableIdent ident, bool purge);

#endif							/* LAKE_REST_ENTRY_H */
