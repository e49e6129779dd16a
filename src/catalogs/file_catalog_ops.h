/*
 * The Catalog implementation for a warehouse directory.
 */
#ifndef LAKE_FILE_CATALOG_OPS_H
#define LAKE_FILE_CATALOG_OPS_H

#include "io/store.h"
#include "table/catalog.h"

/* Creates a file catalog in arena.  store and warehouse are borrowed. */
extern Catalog *file_catalog_create(LakeArena *arena, ObjectStore *store,
									const char *warehouse);

#endif							/* LAKE_FILE_CATALOG_OPS_H */
