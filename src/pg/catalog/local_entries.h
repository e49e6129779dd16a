/*
 * An inventory of the catalog entries that are stored in this database.
 */
#ifndef LAKE_LOCAL_ENTRIES_H
#define LAKE_LOCAL_ENTRIES_H

#include "pg/config/option.h"

typedef struct LocalEntry
{
	LakeServerOptions server;	/* options to access it as a superuser */
	LakeTableOptions options;	/* its namespace and name */
	const char *location;		/* its metadata file */
	bool		is_visible;		/* is it visible to this transaction? */
} LocalEntry;

/*
 * Return a LocalEntry, in the current memory context, for every table of the
 * transactional catalogs in the extension's schema and in the schemas of
 * servers (a list of LakeServerOptions).  This includes catalogs that no
 * server refers to, and ignores privileges and the transaction's snapshot.
 */
extern List *local_entries_list(List *servers);

/*
 * Return the metadata locations that any snapshot may find in the catalogs of
 * the extension's schema and of schemas.  Both lists contain C strings.  This
 * takes no predicate locks.
 */
extern List *local_entries_locations(List *schemas);

#endif							/* LAKE_LOCAL_ENTRIES_H */
