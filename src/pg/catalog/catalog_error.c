/*
 * Errors for the outcomes that catalog operations report as return values.
 */
#include "postgres.h"

#include "pg/catalog/catalog_error.h"
#include "pg/util/runtime_pg.h"

void
catalog_throw_missing(Catalog *catalog, TableIdent ident)
{
	const char *hint = catalog_missing_hint(catalog, lake_current_arena(), ident);

	ereport(ERROR,
			errcode(ERRCODE_UNDEFINED_TABLE),
			catalog_has(catalog, CATALOG_IS_TABLE_LOG) ?
			errmsg("%s does not exist", name_from_lake(catalog->description)) :
			errmsg("lake table \"%s.%s\" does not exist in %s",
				   name_from_lake(ident.name_space), name_from_lake(ident.name),
				   name_from_lake(catalog->description)),
			hint == NULL ? 0 : errhint("%s", name_from_lake(hint)));
	pg_unreachable();
}

void
catalog_throw_duplicate(const Catalog *catalog, TableIdent ident)
{
	ereport(ERROR,
			errcode(ERRCODE_DUPLICATE_TABLE),
			catalog_has(catalog, CATALOG_IS_TABLE_LOG) ?
			errmsg("%s already exists", name_from_lake(catalog->description)) :
			errmsg("lake table \"%s.%s\" already exists in %s",
				   name_from_lake(ident.name_space), name_from_lake(ident.name),
				   name_from_lake(catalog->description)));
	pg_unreachable();
}

void
catalog_require(const Catalog *catalog, CatalogCapability capability, const char *action,
				const char *server_name, const char *directory_hint)
{
	if (!catalog_has(catalog, capability))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot %s catalog \"%s\" of server \"%s\"",
					   action, catalog->ops->name, server_name),
				directory_hint != NULL && catalog_has(catalog, CATALOG_DICTATES_LOCATION) ?
				errhint("%s", directory_hint) : 0);
}
