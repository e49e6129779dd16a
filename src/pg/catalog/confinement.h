/*
 * Restricting the stores of a managed table to its own directories.
 *
 * Locations are UTF-8.  Results are allocated in the current memory context.
 */
#ifndef LAKE_CONFINEMENT_H
#define LAKE_CONFINEMENT_H

#include "io/store.h"
#include "pg/config/option.h"

/* The namespace under which lake.table_directories records confinements */
#define CONFINEMENT_NAMESPACE "."

/* A directory or file that a confined table may use */
typedef struct ConfinedPath
{
	const char *location;
	PathAccess	access;
	const char *manifest_list;	/* root of its PathShare, or NULL */
} ConfinedPath;

/* Returns the table name under which the confinement of a metadata directory is recorded. */
extern const char *confinement_key(const char *directory);

/* Returns the ConfinedPaths that are recorded for a metadata directory, or NIL. */
extern List *confinement_record(const LakeServerOptions *server, const char *directory);

/* Like lake_store_canonical(), but follows only the links of lake_store_trusted_path(). */
extern const char *confinement_resolve(ObjectStore *store, const char *location);

/* Prepares a new store for confinement_apply().  table is NULL if it is not known. */
extern void confinement_attach(ObjectStore *store, const LakeServerOptions *server,
							   const LakeTableOptions *table);

/*
 * If the table with this metadata directory is confined, sets store->limit for the rest of the
 * store's life.  Call it after getting a version from the catalog, and before reading it.
 */
extern void confinement_apply(ObjectStore *store, const char *directory);

/* Likewise for the new store of a table that is its own catalog. */
extern void confinement_apply_by_path(ObjectStore *store, const LakeServerOptions *server,
									  const LakeTableOptions *table);

/* Returns the ConfinedPaths that confinement_apply() would allow, or NIL for no limit. */
extern List *confinement_paths(ObjectStore *store, const char *directory);

/* Raises 42501 if replacing one metadata file by another would widen a table's confinement. */
extern void confinement_check_move(const LakeServerOptions *server, const char *from,
								   const char *to);

#endif							/* LAKE_CONFINEMENT_H */
