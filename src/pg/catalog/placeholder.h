/*
 * The empty tables that a schema-only dump leaves in the hosted catalog.
 */
#ifndef LAKE_PLACEHOLDER_H
#define LAKE_PLACEHOLDER_H

#include "storage/itemptr.h"
#include "utils/snapshot.h"

#include "pg/config/option.h"
#include "table/catalog.h"

/* Strings are UTF-8, and in the current memory context. */
typedef struct Placeholder
{
	Oid			relid;			/* the foreign table that defined it, or
								 * InvalidOid if it is from a dump's data */
	const char *location;		/* of a metadata file that does not exist */
	const char *metadata;		/* the text that it would have */
	ItemPointerData tid;
} Placeholder;

/*
 * Returns the UUID of the placeholder for a table that had this one in the dump.  It is a hash, so
 * that the database's record determines it, and no role can make it that of another table.
 */
extern const char *placeholder_uuid(const char *original);

/* Can the tables of this hosted catalog have placeholders? */
extern bool placeholder_is_supported(const LakeServerOptions *server);

/* Is this a table of a hosted catalog that can have placeholders? */
extern bool placeholder_is_possible(const LakeServerOptions *server,
									const LakeTableOptions *options);

/* Looks up a table's placeholder.  snapshot is NULL for the latest state. */
extern bool placeholder_find(const LakeServerOptions *server, TableIdent ident, Snapshot snapshot,
							 Placeholder *found);

/*
 * Looks up the latest placeholder after waiting for other transactions that are changing it,
 * and makes later ones wait.  Takes no lock if there is none.
 */
extern bool placeholder_lock(const LakeServerOptions *server, TableIdent ident, Placeholder *found);

/* Deletes a placeholder that placeholder_lock() has returned. */
extern void placeholder_delete(Placeholder *placeholder);

/* Adds the placeholder of a table that has none.  The caller must check privileges. */
extern void placeholder_insert(const LakeServerOptions *server, TableIdent ident,
							   const Placeholder *placeholder);

/* Deletes the placeholders that a full restore has voided.  Call this before a claim. */
extern void placeholder_delete_void(void);

#endif							/* LAKE_PLACEHOLDER_H */
