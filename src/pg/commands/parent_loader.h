/*
 * Statistics objects that make the planner load the library for partitioned
 * tables.
 */
#ifndef LAKE_PARENT_LOADER_H
#define LAKE_PARENT_LOADER_H

/*
 * Creates the loaders that the partitioned ancestors of a lake foreign table
 * lack.  Requires no privileges.
 */
extern void parent_loaders_create(Oid relid);

/* Calls parent_loaders_create() for all lake foreign tables. */
extern void parent_loaders_create_all(void);

/*
 * Drops the database's loaders that are no longer needed.  Those that cannot
 * be locked immediately are left for a later call.
 */
extern void parent_loaders_prune(void);

#endif							/* LAKE_PARENT_LOADER_H */
