/*
 * A read-only catalog for one table that is addressed by its path.
 *
 * It cannot commit, because the table may belong to a real catalog, which would
 * not learn of the change.
 */
#include "catalogs/path_catalog.h"
#include "table/table_root.h"

typedef struct PathCatalog
{
	Catalog		base;
	TableLocator locate;
	const char *location;
	int			sample_size;
	const char *prefix;
} PathCatalog;

void
path_catalog_throw_missing(Catalog *catalog, LakeArena *arena, const char *location)
{
	const char *hint = table_root_mismatch_hint(arena, catalog->store, location,
												catalog->format->name);

	lake_throw_hint(LAKE_ERROR_NO_TABLE, hint != NULL ? hint : "Check the option \"location\".",
					"no table of format \"%s\" exists at \"%s\"", catalog->format->name, location);
}

static bool
path_load_table(Catalog *catalog, LakeArena *arena, TableIdent ident, void *snapshot,
				TableHandle *handle)
{
	const PathCatalog *path = (const PathCatalog *) catalog;

	(void) ident;
	(void) snapshot;
	*handle = (TableHandle) {.format = catalog->format};
	if (!path->locate(arena, catalog->store, path->location, path->sample_size, handle))
		path_catalog_throw_missing(catalog, arena, path->location);
	if (path->prefix != NULL)
		handle->metadata = lake_printf(arena, "%s %s", path->prefix, handle->metadata);
	return true;
}

static const CatalogOps path_ops = {
	.name = "path",
	.load_table = path_load_table
};

Catalog *
path_catalog_create(LakeArena *arena, ObjectStore *store, const TableFormat *format,
					TableLocator locate, const char *location, int sample_size)
{
	PathCatalog *catalog = lake_alloc(arena, sizeof *catalog);

	catalog->base = (Catalog) {&path_ops, store, format, .description = "a location"};
	catalog->locate = locate;
	catalog->location = lake_strdup(arena, location);
	catalog->sample_size = sample_size;
	return &catalog->base;
}

void
path_catalog_set_prefix(Catalog *catalog, const char *prefix)
{
	((PathCatalog *) catalog)->prefix = prefix;
}
