/*
 * A read-only catalog for one table that is addressed by its path.
 */
#ifndef LAKE_PATH_CATALOG_H
#define LAKE_PATH_CATALOG_H

#include "table/catalog.h"

/*
 * Finds the current version of the table at a location.  Sets the strings of
 * the zeroed *handle, in arena, or returns false if there is no table.  A format without
 * a stored schema infers one from at most sample_size files.
 */
typedef bool (*TableLocator) (LakeArena *arena, ObjectStore *store, const char *location,
							  int sample_size, TableHandle *handle);

/*
 * Creates a catalog, in arena, that returns the table at location for every name,
 * and throws NO_TABLE if there is none.  location is copied.
 */
extern Catalog *path_catalog_create(LakeArena *arena, ObjectStore *store,
									const TableFormat *format, TableLocator locate,
									const char *location, int sample_size);

/* Makes the inline metadata of its handles begin with a borrowed string and a space. */
extern void path_catalog_set_prefix(Catalog *catalog, const char *prefix);

/* Throws that error for any catalog of one table. */
[[noreturn]] extern void path_catalog_throw_missing(Catalog *catalog, LakeArena *arena,
													const char *location);

#endif							/* LAKE_PATH_CATALOG_H */
