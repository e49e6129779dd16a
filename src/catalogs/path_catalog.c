/*
 * A read-only catalog for one table that is addressed by its path.
 *
 * It cannot commit, because the table may belong to a real catalog, which would
 * not learn of the change.
 */
#include "catalogs/path_catalog.h"

typedef struct PathCatalog
{
	Catalog		base;
	TableLocator locate;
	const char *location;
} PathCatalog;

static bool
path_load_table(Catalog *catalog, LakeArena *arena, TableIdent ident, void *snapshot,
				TableHandle *handle)
{
	const PathCatalog *path = (const PathCatalog *) catalog;

	(void) ident;
	(void) snapshot;
	*handle = (TableHandle) {.format = catalog->format};
	if (!path->locate(arena, catalog->store, path->location, handle))
		lake_throw(LAKE_ERROR_NO_TABLE, "no table of format \"%s\" exists at \"%s\"",
				   catalog->format->name, path->location);
	return true;
}

static const CatalogOps path_ops = {
	.name = "path",
	.load_table = path_load_table
};

Catalog *
path_catalog_create(LakeArena *arena, ObjectStore *store, const TableFormat *format,
					TableLocator locate, const char *location)
{
	PathCatalog *catalog = lake_alloc(arena, sizeof *catalog);

	catalog->base = (Catalog) {&path_ops, store, format, "a location"};
	catalog->locate = locate;
	catalog->location = lake_strdup(arena, location);
	return &catalog->base;
}
