/*
 * lake.allow_directory(), which widens the record of a managed table by hand.
 */
#include "postgres.h"

#include "foreign/foreign.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#include "io/location.h"
#include "pg/catalog/registry.h"
#include "pg/cleanup/recorded_directories.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/relation/managed_record.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

PG_FUNCTION_INFO_V1(lakefdw_allow_directory);

/*
 * After a schema-only restore, a table has no recorded directory, and falls back on that of its
 * metadata.  Recording another writable directory first would end the fallback, and leave the
 * table unreadable.
 */
static void
check_keeps_own_directory(const DirectoryRow *added, const LakeServerOptions *server,
						  const LakeTableOptions *options, ObjectStore *store)
{
	LakeArena  *arena = lake_current_arena();
	Catalog    *catalog = registry_catalog(server, options, store);
	TableHandle handle;

	foreach_ptr(const DirectoryRow, row, directory_rows_named(added->ident))
	{
		if (row->is_visible && directory_is_owned(row) && strcmp(row->server, added->server) == 0)
			return;
	}
	if (catalog->ops->load_table(catalog, arena, added->ident, NULL, &handle) &&
		!path_is_below(lake_store_canonical(store, arena, handle.location), added->directory))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("table \"%s\" has no recorded directory of its own",
					   get_rel_name(options->relid)),
				errhint("First allow the directory that contains \"%s\", with writable => true.",
						name_from_lake(handle.location)));
}

/*
 * Let a managed table read files in a directory, or also write and delete them.  This does not
 * open the table, which may be unreadable until then.  Nor can it tell whose files those are, so
 * it needs a superuser.
 */
Datum
lakefdw_allow_directory(PG_FUNCTION_ARGS)
{
	LakeServerOptions server;
	LakeTableOptions options;
	ForeignServer *owner;
	ObjectStore *store;
	DirectoryRow row = {0};
	Oid			relid;

	if (!superuser())
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("must be superuser to allow a table another directory"),
				errhint("The server's owner can use lake.set_properties() or lake.add_files()."));
	relid = change_check(fcinfo, "lake.allow_directory()", CHANGE_AS_OWNER);
	options_get_table(relid, &options);
	if (!managed_is_recorded(&options) || options_path(&options) != NULL)
		ereport(ERROR,
				errcode(ERRCODE_WRONG_OBJECT_TYPE),
				errmsg("\"%s\" is not a managed table of a catalog", get_rel_name(relid)));
	owner = GetForeignServer(GetForeignTable(relid)->serverid);
	options_get_server(owner->serverid, &server);
	store = lake_store_create(&server, &options);

	row.server = owner->servername;
	row.ident = directory_ident(&options);
	row.directory = name_to_lake(text_to_cstring(PG_GETARG_TEXT_PP(1)));
	options_check_location("directory", row.directory);
	row.directory = lake_store_canonical(store, lake_current_arena(), row.directory);
	row.kind = !PG_ARGISNULL(2) && PG_GETARG_BOOL(2) ? DIRECTORY_OWNED : DIRECTORY_IMPORTED;
	row.path_map = options.path_map;
	if (row.kind == DIRECTORY_OWNED)
		check_keeps_own_directory(&row, &server, &options, store);
	directory_row_insert(&row);
	PG_RETURN_VOID();
}
