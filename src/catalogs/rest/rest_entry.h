/*
 * Registering, renaming and dropping the tables of an Iceberg REST catalog.
 *
 * A proxy can delay or repeat these requests, and the protocol has no conditions
 * for them.  Results are allocated in arena.
 */
#ifndef LAKE_REST_ENTRY_H
#define LAKE_REST_ENTRY_H

#include "catalogs/rest/rest_client.h"

typedef enum RestDropMode
{
	REST_DROP_ENTRY,			/* drop any version of the table */
	REST_DROP_UNUSED,			/* drop only the expected version, and throw
								 * if the table cannot be renamed */
	REST_DROP_PURGE				/* likewise, and have the server delete its
								 * files */
} RestDropMode;

/*
 * Returns the location of a table's metadata file.  Returns NULL if the table does
 * not exist, or if we may not load it.
 */
extern const char *rest_find_location(RestClient *client, LakeArena *arena, TableIdent ident);

/* Implements CatalogOps.register_table.  The namespace must exist. */
extern bool rest_register(RestClient *client, LakeArena *arena, TableIdent ident,
						  const char *location);

/*
 * Implements CatalogOps.rename_table for a table that has been loaded as from.
 * The new namespace must exist.
 */
extern CommitResult rest_rename(RestClient *client, LakeArena *arena, const TableHandle *table,
								TableIdent from, TableIdent to);

/*
 * Drops the table that has been loaded as *table, and replaces *table with its final
 * version.  Returns CATALOG_GONE if no table has the name, and CATALOG_STALE if
 * another table has it or mode does not allow dropping the current version.  Throws
 * UNKNOWN_OUTCOME if the table may have been dropped, or left under a temporary name.
 */
extern CommitResult rest_drop(RestClient *client, LakeArena *arena, TableIdent ident,
							  RestDropMode mode, TableHandle *table);

#endif							/* LAKE_REST_ENTRY_H */
