/*
 * A read-only catalog for a table that is given by its metadata location, like
 * Iceberg's StaticTableOperations.
 */
#include "catalogs/static_catalog.h"
#include "table/handle.h"

typedef struct StaticCatalog
{
	Catalog		base;
	TableHandle handle;
} StaticCatalog;

static bool
static_load_table(Catalog *catalog, LakeArena *arena, TableIdent ident,
				  void *snapshot, TableHandle *handle)
{
	(void) ident;
	(void) snapshot;
	*handle = handle_copy(arena, &((StaticCatalog *) catalog)->handle);
	return true;
}

static const CatalogOps static_ops = {
	.name = "static",
	.capabilities = CATALOG_NEEDS_NO_PIN,
	.load_table = static_load_table
};

Catalog *
static_catalog_create(LakeArena *arena, ObjectStore *store,
					  const TableFormat *format, const char *location)
{
	StaticCatalog *catalog = lake_alloc(arena, sizeof *catalog);

	catalog->base = (Catalog) {&static_ops, store, format, .description = "a metadata file"};
	catalog->handle = (TableHandle) {.format = format, .location = location};
	return &catalog->base;
}
