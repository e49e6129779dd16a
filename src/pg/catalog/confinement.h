/*
 * Restricting stores to the directories of a table that REST clients write.
 *
 * Locations are UTF-8.  Results are allocated in the current memory context.
 */
#ifndef LAKE_CONFINEMENT_H
#define LAKE_CONFINEMENT_H

#include "io/store.h"

/* The namespace under which lake.table_directories records confinements */
#define CONFINEMENT_NAMESPACE "."

/* Returns the table name under which it records that of a metadata directory. */
extern const char *confinement_key(const char *directory);

/* Is a metadata directory confined for the servers of owner, even if its table is gone? */
extern bool confinement_exists(Oid owner, const char *directory);

/* Prepares a new store for confinement_apply().  owner is that of its server. */
extern void confinement_attach(ObjectStore *store, Oid owner);

/*
 * If the metadata in a directory is confined, restricts the store for the rest of its
 * life.  Call it after getting a version from the catalog, and before reading it.
 */
extern void confinement_apply(ObjectStore *store, const char *directory);

/* Raises 42501 if replacing one metadata file by another would widen a table's confinement. */
extern void confinement_check_move(Oid owner, const char *from, const char *to);

#endif							/* LAKE_CONFINEMENT_H */
