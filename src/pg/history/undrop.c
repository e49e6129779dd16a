/*
 * lake.undrop_table(), which brings back a managed table whose files are still queued.
 *
 * Unlike lake.register_table(), it needs no privilege on the server but USAGE.  So the paths and
 * options come only from our own records, and no file is read until the table is confined again.
 */
#include "postgres.h"

#include "access/reloptions.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/timestamp.h"
#include "utils/varlena.h"

#include "io/file.h"
#include "pg/catalog/catalog_error.h"
#include "pg/catalog/catalog_identity.h"
#include "pg/catalog/confinement.h"
#include "pg/catalog/registry.h"
#include "pg/cleanup/dropped_tables.h"
#include "pg/cleanup/holds.h"
#include "pg/cleanup/other_tables.h"
#include "pg/ddl/ddl_directories.h"
#include "pg/ddl/table/clone_tags.h"
#include "pg/ddl/table/ddl_definition.h"
#include "pg/definition/saved.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/functions/manage/catalog_functions.h"
#include "pg/history/common/restored_ids.h"
#include "pg/pending/open_relation.h"
#include "pg/relation/managed_record.h"
#include "pg/table_syntax/before_drop.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "table/history.h"

PG_FUNCTION_INFO_V1(lakefdw_undrop_table);

/*
 * Finds and locks the dropped table that the arguments name.  Searches the path unless the name is
 * qualified.
 */
static DroppedTable *
find_table(FunctionCallInfo fcinfo)
{
	List	   *names = textToQualifiedNameList(PG_GETARG_TEXT_PP(0));
	TimestampTz time = PG_ARGISNULL(1) ? 0 : PG_GETARG_TIMESTAMPTZ(1);
	const TimestampTz *dropped_at = PG_ARGISNULL(1) ? NULL : &time;
	DroppedTable *table = NULL;
	char	   *schema;
	char	   *name;

	DeconstructQualifiedName(names, &schema, &name);
	if (schema != NULL)
		table = dropped_table_find(schema, name, dropped_at);
	else
	{
		foreach_oid(member, fetch_search_path(false))
		{
			if (table == NULL)
				table = dropped_table_find(get_namespace_name(member), name, dropped_at);
		}
	}
	if (table == NULL || !dropped_table_lock(table))
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_TABLE),
				errmsg("there is no dropped table \"%s\" that you can bring back",
					   NameListToString(names)),
				errhint("The view lake.dropped_tables lists the candidates."));
	return table;
}

/* Checks that the owner and the schema exist, and that the name is free.  Returns the schema. */
static Oid
check_destination(const DroppedTable *table)
{
	Oid			schema = get_namespace_oid(table->schema, true);

	dropped_table_check_owner(table);
	if (!OidIsValid(schema))
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_SCHEMA),
				errmsg("schema \"%s\" does not exist", table->schema),
				errhint("Create it again, with the types and functions that the table used."));
	if (OidIsValid(get_relname_relid(table->name, schema)))
		ereport(ERROR,
				errcode(ERRCODE_DUPLICATE_TABLE),
				errmsg("relation \"%s\" already exists", table->name),
				errhint("Rename it first."));
	return schema;
}

/*
 * May the restored table own one of its former directories again?  It may if that encloses its
 * metadata, or if it is still allowed to write there.  Any other may have gone to another table;
 * see confine_revoke().
 */
static bool
keeps_directory(const CleanupTable *table, const char *directory)
{
	const char *metadata = confinement_resolve(table->catalog->store, table->metadata_directory);

	foreach_ptr(const ConfinedPath, path,
				confinement_record(table->server, table->metadata_directory))
	{
		if (path->access == PATH_WRITE && strcmp(path->location, directory) == 0)
			return true;
	}
	return strcmp(metadata, directory) == 0 || path_is_below(metadata, directory);
}

/* Restores the table's entry in the catalog, and the record of its directories. */
static void
restore_entry(const DroppedTable *dropped, const LakeServerOptions *server,
			  const LakeTableOptions *options)
{
	Catalog    *catalog = registry_open_server(server->oid, NULL);
	CleanupTable *table = cleanup_table_make(server, options, catalog, NULL);
	TableCommit entry = {options_ident(options), .metadata_file = dropped->metadata_location};

	catalog_require(catalog, CATALOG_JOINS_TRANSACTION, "undrop tables in", dropped->server, NULL);
	if (holds_on(dropped->uuid) != NIL)
	{
		const LakeTable *version = lake_metadata_open(server->oid, entry.metadata_file,
													  server->owner);

		entry.metadata_file = clone_tags_restore(server, entry.ident, version);
	}
	if (!catalog->ops->create_table(catalog, lake_current_arena(), &entry))
		catalog_throw_duplicate(catalog, options_ident(options));
	table->metadata_directory = location_parent(lake_current_arena(), dropped->metadata_location);
	foreach_ptr(char, directory, dropped->directories)
	{
		if (keeps_directory(table, directory))
			table->directories = lappend(table->directories, directory);
	}
	directories_rename(server, options_ident(options), NULL);
	directories_record(table, DIRECTORY_OWNED);
}

/*
 * Raises an error if the restored table's files belong to another table, or if files of its current
 * version are missing.  Being queued does not prove that they exist, since a deletion run that was
 * rolled back leaves their rows in the queue.
 */
static void
check_files(Oid relid)
{
	const LakeRelation *relation = lake_relation_open_latest(relid);
	const char *overlap = other_tables_find(cleanup_table_of(relation), OVERLAP_OWNERS);

	if (overlap != NULL)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("the files of dropped table \"%s\" have another owner", relation->name),
				errdetail_internal("%s", overlap));

	/* The table may have been opened from a cache. */
	if (relation->table->inline_metadata == NULL)
		(void) lake_file_open(relation->store, lake_current_arena(),
							  relation->table->metadata_location, "metadata file");
	if (relation->snapshot != NULL)
		table_check_snapshot(lake_current_arena(), relation->store, relation->table,
							 relation->snapshot, NULL);
}

/* lake.undrop_table(): creates a dropped table again from its saved definition, and returns it. */
Datum
lakefdw_undrop_table(PG_FUNCTION_ARGS)
{
	DroppedTable *dropped;
	LakeServerOptions server;
	LakeTableOptions options;
	Oid			schema;
	Oid			relid;

	change_check_command("lake.undrop_table()");
	arguments_require(fcinfo, 1);
	catalog_identity_check_write();
	dropped = find_table(fcinfo);
	schema = check_destination(dropped);
	options_get_server(get_lake_server(dropped->server)->serverid, &server);
	dropped_table_take(dropped);

	relid = definition_restore(dropped->script, schema, dropped->name, server.oid, dropped->owner);
	ddl_store_table_options(relid, untransformRelOptions(dropped->options));
	options_get_table(relid, &options);
	managed_record(relid, &options);
	if (options.location == NULL)
		restore_entry(dropped, &server, &options);
	else
		directories_record_mapping(relid, NULL, true);
	pin_note_creation(lake_table_key(&server, &options));
	CommandCounterIncrement();
	check_files(relid);
	sequences_cover_rows(relid, -1);
	before_drop_note_undropped(relid);
	PG_RETURN_OID(relid);
}
