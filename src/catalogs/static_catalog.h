/*
 * A read-only catalog for a table that is given by its metadata location.
 */
#ifndef LAKE_STATIC_CATALOG_H
#define LAKE_STATIC_CATALOG_H

#include "io/store.h"
#include "table/catalog.h"
#include "table/format.h"

/*
 * Creates, in arena, a catalog that resolves every name to location.  The
 * arguments are borrowed.
 */
extern Catalog *static_catalog_create(LakeArena *arena, ObjectStore *store,
									  const TableFormat *format,
									  const char *location);

#endif							/* LAKE_STATIC_CATALOG_H */
