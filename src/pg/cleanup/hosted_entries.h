/*
 * Finding the entries of the hosted catalog by the directory of their metadata.
 */
#ifndef LAKE_HOSTED_ENTRIES_H
#define LAKE_HOSTED_ENTRIES_H

#include "base/bytes_map.h"
#include "pg/cleanup/recorded_directories.h"

/* The catalogs that have been read so far.  Set context, and zero the rest. */
typedef struct HostedEntries
{
	MemoryContext context;		/* owns all of this */
	List	   *servers;		/* OIDs */
	BytesMap	by_directory;
} HostedEntries;

/*
 * Returns the name of an entry whose metadata file is in a table's metadata directory, or NULL.
 * The table's catalog must be hosted.  The first call for a server reads its entries under the
 * active snapshot, and opens no file.  The result belongs to entries.
 */
extern const TableIdent *hosted_entries_find(HostedEntries *entries, const CleanupTable *table);

#endif							/* LAKE_HOSTED_ENTRIES_H */
