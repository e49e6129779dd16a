/*
 * Errors for the outcomes that catalog operations report as return values.
 */
#ifndef LAKE_CATALOG_ERROR_H
#define LAKE_CATALOG_ERROR_H

#include "table/catalog.h"

/* Raises 42P01, with the catalog's hint.  Requires an active snapshot. */
[[noreturn]] extern void catalog_throw_missing(Catalog *catalog, TableIdent ident);

/* Raises 42P07 because the name is taken. */
[[noreturn]] extern void catalog_throw_duplicate(const Catalog *catalog,
												 TableIdent ident);

/*
 * Raises 0A000 unless a server's catalog has a capability.  action is like "drop tables
 * from".  directory_hint, if not NULL, is the HINT for a catalog of directories.
 */
extern void catalog_require(const Catalog *catalog, CatalogCapability capability,
							const char *action, const char *server_name,
							const char *directory_hint);

#endif							/* LAKE_CATALOG_ERROR_H */
