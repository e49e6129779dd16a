/*
 * The catalog of one Delta table, which is its own log.
 */
#ifndef LAKE_DELTA_CATALOG_H
#define LAKE_DELTA_CATALOG_H

#include "table/catalog.h"

/*
 * Creates a catalog, in arena, that returns the Delta table at location for every name.
 * location is copied.
 */
extern Catalog *delta_catalog_create(LakeArena *arena, ObjectStore *store, const char *location);

/*
 * Writes a checkpoint if one is due after a commit, which must be in the log.  That commit has
 * succeeded, so a failure is only a warning.
 */
extern void delta_catalog_checkpoint(ObjectStore *store, const TableCommit *commit);

/* Is this the location of a commit or checkpoint in a Delta log? */
extern bool delta_catalog_is_version(const char *location);

#endif							/* LAKE_DELTA_CATALOG_H */
