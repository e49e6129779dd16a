/*
 * Access to lake.table_directories.
 *
 * Strings are UTF-8, except for the names of servers.  Results are allocated in
 * the current memory context.  Scans take no predicate locks.
 */
#ifndef LAKE_DIRECTORY_ROWS_H
#define LAKE_DIRECTORY_ROWS_H

#include "nodes/pg_list.h"
#include "storage/itemptr.h"

#include "table/catalog.h"

typedef enum DirectoryKind
{
	DIRECTORY_OWNED,			/* the catalog entry may delete files there */
	DIRECTORY_REGISTERED,		/* likewise, and it counts even if unmapped */
	DIRECTORY_BORROWED,			/* the entry has files there, but deletes none */
	DIRECTORY_READ				/* a foreign table reads it by path */
} DirectoryKind;

typedef struct DirectoryRow
{
	const char *server;
	TableIdent	ident;			/* see directory_ident() */
	const char *directory;		/* canonical path */
	DirectoryKind kind;
	const char *path_map;		/* option of the foreign table, or NULL */
	const char *route;			/* access_digest_destination(), if access was
								 * proven */
	ItemPointerData tid;
	bool		is_visible;		/* false if uncommitted, or recently deleted */
	bool		is_deleted;
} DirectoryRow;

static inline bool
directory_is_owned(const DirectoryRow *row)
{
	return row->kind == DIRECTORY_OWNED || row->kind == DIRECTORY_REGISTERED;
}

/* Returns the DirectoryRows with this table name, on any server. */
extern List *directory_rows_named(TableIdent ident);

/*
 * Returns the DirectoryRows at, above or below a canonical path.  This includes
 * those that are visible only to other transactions.
 */
extern List *directory_rows_overlapping(const char *path);

/* Inserts a row.  The caller must have checked privileges. */
extern void directory_row_insert(const DirectoryRow *row);

/* Deletes a visible row, unless another transaction is doing so. */
extern void directory_row_delete(const DirectoryRow *row);

#endif							/* LAKE_DIRECTORY_ROWS_H */
