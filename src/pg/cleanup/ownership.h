/*
 * Checks that a table is the only owner of its directories.
 *
 * Everything is allocated in the current memory context.  Locations and paths
 * are UTF-8; text for messages is in the database encoding.
 */
#ifndef LAKE_OWNERSHIP_H
#define LAKE_OWNERSHIP_H

#include "pg/cleanup/other_tables.h"
#include "table/cleanup.h"
#include "table/table_root.h"

/*
 * Throws 55000, naming the evidence, if another table in scope has recorded one of
 * the table's directories, or if these show another owner.  Also raises the errors
 * of the store.  Unless the table has been dropped, is_ancestor is set in the result.
 * Storage that a service manages is not examined.
 */
extern MetadataListing ownership_check(const CleanupTable *table, OverlapScope scope);

/* Throws 55000 if a subdirectory (a canonical path) is the root of another table. */
extern void ownership_check_subdirectory(const CleanupTable *table, const char *directory);

/* Returns a DETAIL if a metadata file has a UUID other than uuid, or else NULL. */
extern const char *ownership_find_other_uuid(const char *uuid, const MetadataFile *file);

/* Returns a DETAIL about the table at root, or NULL if root is NULL. */
extern const char *ownership_describe_root(const TableRoot *root);

typedef enum OwnershipLock
{
	OWNERSHIP_PLACE,			/* choosing a directory; one at a time */
	OWNERSHIP_ADOPT,			/* pointing an entry at existing files */
	OWNERSHIP_DELETE			/* deleting files; conflicts with ADOPT */
} OwnershipLock;

/* Takes a database-wide lock until the end of the transaction. */
extern void ownership_lock(OwnershipLock purpose);

#endif							/* LAKE_OWNERSHIP_H */
