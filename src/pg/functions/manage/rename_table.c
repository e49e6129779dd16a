/*
 * lake.rename_table(), which renames a catalog entry and updates the server's
 * foreign tables that map it.  The table's files stay where they are.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "commands/tablecmds.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/syscache.h"

#include "catalogs/file_catalog.h"
#include "pg/catalog/catalog_error.h"
#include "pg/catalog/registry.h"
#include "pg/catalog/restored_place.h"
#include "pg/cleanup/recorded_directories.h"
#include "pg/ddl/table/ddl_definition.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/functions/manage/catalog_functions.h"
#include "pg/functions/manage/rename_table.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"

PG_FUNCTION_INFO_V1(lakefdw_rename_table);

/* Does the foreign table still exist, and map the named entry? */
static bool
maps_entry(Oid relid, TableIdent ident)
{
	LakeTableOptions options;

	if (!SearchSysCacheExists1(FOREIGNTABLEREL, ObjectIdGetDatum(relid)))
		return false;
	options_parse_identity(GetForeignTable(relid)->options, &options);
	return options_path(&options) == NULL &&
		strcmp(options.name_space, ident.name_space) == 0 &&
		strcmp(options.table, ident.name) == 0;
}

/* Returns the sorted OIDs of the server's foreign tables that map an entry. */
static List *
find_mappings(Oid server_oid, TableIdent ident)
{
	List	   *relids = NIL;
	ListCell   *cell;

	foreach(cell, foreign_tables_list(server_oid))
	{
		if (maps_entry(lfirst_oid(cell), ident))
			relids = lappend_oid(relids, lfirst_oid(cell));
	}
	list_sort(relids, list_oid_cmp);
	return relids;
}

/* Locks the foreign tables as ALTER would, and points them at the new name. */
static void
update_mappings(Oid server_oid, TableIdent from, TableIdent to)
{
	foreach_oid(relid, find_mappings(server_oid, from))
	{
		List	   *options;
		Relation	rel;

		LockRelationOid(relid, AccessExclusiveLock);
		if (!maps_entry(relid, from))
			continue;

		/* A running query would go on looking for the old name. */
		rel = table_open(relid, NoLock);
		CheckTableNotInUse(rel, "ALTER TABLE");
		table_close(rel, NoLock);
		options = ddl_with_option(GetForeignTable(relid)->options, "namespace",
								  name_from_lake(to.name_space));
		ddl_store_table_options(relid,
								ddl_with_option(options, "table", name_from_lake(to.name)));
	}
	CommandCounterIncrement();
}

void
rename_lake_table(Catalog *catalog, const LakeServerOptions *server, TableIdent from, TableIdent to)
{
	CommitResult result;

	registry_check_entry_name(from);
	registry_check_entry_name(to);
	restored_place_check_entry(server, catalog, from);

	/* Reject the names that are invalid in a path. */
	if (!catalog_has(catalog, CATALOG_WRITES_METADATA))
		(void) catalog_default_location(lake_current_arena(), "/", to.name_space, to.name);

	/* A remote catalog cannot roll back, so it comes last. */
	update_mappings(server->oid, from, to);

	/*
	 * Rows that another table has left under the new name would give us its
	 * directories.
	 */
	if (strcmp(from.name_space, to.name_space) != 0 || strcmp(from.name, to.name) != 0)
		directories_rename(server, to, NULL);
	directories_rename(server, from, &to);
	result = catalog->ops->rename_table(catalog, lake_current_arena(), from, to);
	if (result == CATALOG_GONE)
		catalog_throw_missing(catalog, from);
	if (result == CATALOG_STALE)
		catalog_throw_duplicate(catalog, to);
}

Datum
lakefdw_rename_table(PG_FUNCTION_ARGS)
{
	LakeServerOptions options;
	ForeignServer *server;
	Catalog    *catalog;
	TableIdent	from;
	TableIdent	to;

	change_check_command("lake.rename_table()");
	arguments_require(fcinfo, PG_NARGS());
	server = get_own_server(NameStr(*PG_GETARG_NAME(0)));
	options_get_server(server->serverid, &options);
	catalog = registry_open_server(server->serverid, NULL);
	catalog_require(catalog, CATALOG_CAN_RENAME, "rename tables in", server->servername, NULL);
	split_lake_ident(name_to_lake(text_to_cstring(PG_GETARG_TEXT_PP(1))), &from);
	split_lake_ident(name_to_lake(text_to_cstring(PG_GETARG_TEXT_PP(2))), &to);
	check_entry_removable(catalog, &options, from, "rename");
	rename_lake_table(catalog, &options, from, to);
	PG_RETURN_VOID();
}
