/*
 * Recording and widening the paths that a table is confined to.
 *
 * Locations are UTF-8.  Memory is allocated in the current context.
 */
#ifndef LAKE_CONFINE_TABLE_H
#define LAKE_CONFINE_TABLE_H

#include "pg/cleanup/recorded_directories.h"

/*
 * Records a new table's directories, in place of any rows that an earlier table has left under its
 * name.  If it is managed, confines it to those that its first version names.
 */
extern void confine_new_table(CleanupTable *table, const LakeTable *version);

/* Claims and confines a managed table that is addressed by its location. */
extern void confine_path_table(const CleanupTable *table);

/*
 * Confines a table that is not managed before it accepts a REST client's commit, unless the
 * current user may address the server's files by path anyway.  Call it before reading any file
 * that the client names.  Raises 42501 if the table has files in other directories.
 */
extern void confine_client_table(const LakeRelation *relation);

/*
 * Calls choose(relation, arg) with the confinement of relation->store lifted, and lets the table
 * use the ConfinedPaths that it returns.  metadata_directory is where the metadata is about to
 * move, or NULL.  For a user without the privileges of the server's owner, this only calls choose.
 * Raises 22023 if a path has a symbolic link that a table's writer could have made.
 */
extern void confine_widen(const LakeRelation *relation, const char *metadata_directory,
						  List *(*choose) (const LakeRelation *relation, void *arg), void *arg);

/*
 * Raises 22023 if a metadata file is named inside a confined table's directory, but is elsewhere.
 * Recovering a dropped table would otherwise give its owner another one.
 */
extern void confine_check_registration(ObjectStore *store, const char *location);

/* Deletes the record of a metadata directory, unless a table still owns one of its paths. */
extern void confine_forget(const LakeServerOptions *server, const char *metadata_directory);

#endif							/* LAKE_CONFINE_TABLE_H */
