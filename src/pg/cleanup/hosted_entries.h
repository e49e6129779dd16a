/*
 * Finding the entries of the hosted catalogs by the directory of their metadata.
 */
#ifndef LAKE_HOSTED_ENTRIES_H
#define LAKE_HOSTED_ENTRIES_H

#include "base/bytes_map.h"
#include "pg/cleanup/recorded_directories.h"

typedef struct HostedEntry
{
	const char *catalog_name;
	TableIdent	ident;
	const char *directory;		/* of its metadata file, as the entry has it */
} HostedEntry;

/* The catalogs that have been read so far.  Set context, and zero the rest. */
typedef struct HostedEntries
{
	MemoryContext context;		/* owns all of this */
	List	   *servers;		/* OIDs */
	BytesMap	by_component;
} HostedEntries;

/*
 * Returns a list of the HostedEntry whose metadata files are in or below a table's directories.
 * The table's catalog must be hosted.  The first call for a server reads the committed entries
 * under any catalog name, and opens no file.  The list is palloc'd, and its elements belong to
 * entries.
 */
extern List *hosted_entries_find(HostedEntries *entries, const CleanupTable *table);

#endif							/* LAKE_HOSTED_ENTRIES_H */
