/*
 * The record of which lake table each managed foreign table belongs to.
 */
#ifndef LAKE_MANAGED_RECORD_H
#define LAKE_MANAGED_RECORD_H

#include "pg/config/option.h"

/* Is options->relid recorded as managed, with the lake table that these options identify? */
extern bool managed_is_recorded(const LakeTableOptions *options);

/* Likewise, and is its UUID known, so that it cannot reach any other lake table? */
extern bool managed_is_bound(const LakeTableOptions *options);

/* Do the options claim to manage another lake table than this one? */
extern bool managed_is_replaced(const LakeTableOptions *options, const LakeTable *table);

/*
 * Makes the record of a locked foreign table agree with options, or deletes it if that is NULL.
 * This grants access, so the caller must have created the lake table or checked privileges.
 */
extern void managed_record(Oid relid, const LakeTableOptions *options);

/* Raises 42710 if another foreign table manages the lake table that these options identify. */
extern void managed_check_unique(Oid relid, const LakeTableOptions *options);

/* Returns the OIDs of the managed tables with this UUID on all servers, without locking them. */
extern List *managed_find_all(const char *uuid);

/* Returns the server's managed table with this UUID, without locking it, or InvalidOid. */
extern Oid	managed_find(Oid server_oid, const char *uuid);

/*
 * Is a UUID recorded for another table of the server's catalog, and not for this entry?  Whoever
 * writes a table's files can give it any UUID.  entry and uuid are NULL if they are unknown.
 */
extern bool managed_uuid_is_taken(const LakeServerOptions *server, const LakeTableOptions *entry,
								  const char *uuid);

/* Raises 42710 if so.  Call this before recording a UUID that a foreign table's files have. */
extern void managed_check_uuid(Oid relid, const LakeTableOptions *entry, const char *uuid);

#endif							/* LAKE_MANAGED_RECORD_H */
