/*
 * Creation of lake tables by CREATE FOREIGN TABLE with create_if_missing.
 *
 * Creation options are applied once, at the end of the statement, and then
 * removed from the foreign table.  create_metadata.c creates the lake table.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "commands/defrem.h"
#include "foreign/fdwapi.h"
#include "nodes/parsenodes.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/random.h"
#include "catalogs/file_catalog.h"
#include "pg/catalog/catalog_error.h"
#include "pg/catalog/registry.h"
#include "pg/catalog/restored_place.h"
#include "pg/config/option.h"
#include "pg/ddl/table/alter_server.h"
#include "pg/ddl/table/create_table.h"
#include "pg/ddl/table/ddl_definition.h"
#include "pg/pending/open_relation.h"
#include "pg/relation/access.h"
#include "pg/relation/managed_record.h"
#include "pg/relation/pin.h"
#include "pg/relation/relation.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "table/catalog.h"
#include "table/format.h"
#include "table/handle.h"

/* Options that are removed from the foreign table once applied. */
static const char *const creation_options[] = {
	"create_if_missing", "partition_by", "sort_by", "location",
	"format_version", "properties"
};

/* See create_table_require_new() and create_table_supply(). */
static const RangeVar *required_new = NULL;
static const SuppliedTable *supplied_table = NULL;

/* ---- creation options ---- */

bool
is_creation_option(List *options, const char *name)
{
	/* A table that is addressed by path keeps its location. */
	if (strcmp(name, "location") == 0 && options_find(options, "format") != NULL)
		return false;
	for (int i = 0; i < lengthof(creation_options); i++)
	{
		if (strcmp(creation_options[i], name) == 0)
			return true;
	}
	return false;
}

/* Parses the creation options of a foreign table. */
static void
parse_creation_options(Oid relid, CreateRequest *request)
{
	List	   *options = GetForeignTable(relid)->options;

	memset(request, 0, sizeof *request);
	request->relid = relid;
	request->must_be_new = required_new != NULL &&
		RangeVarGetRelid(required_new, NoLock, true) == relid;
	foreach_ptr(DefElem, option, options)
	{
		char	   *value = defGetString(option);

		if (!is_creation_option(options, option->defname))
			continue;
		request->has_options |= strcmp(option->defname, "create_if_missing") != 0;
		if (strcmp(option->defname, "create_if_missing") == 0)
			request->create_if_missing = defGetBoolean(option);
		else if (strcmp(option->defname, "partition_by") == 0)
			request->partition_by = name_to_lake(value);
		else if (strcmp(option->defname, "sort_by") == 0)
			request->sort_by = name_to_lake(value);
		else if (strcmp(option->defname, "location") == 0)
			request->location = name_to_lake(value);
		else if (strcmp(option->defname, "format_version") == 0)
			request->format_version = pg_strtoint32(value);
		else
			request->properties =
				properties_from_json(DirectFunctionCall1(jsonb_in,
														 CStringGetDatum(value)),
									 &request->property_count);
	}
	if (request->has_options && !request->create_if_missing)
		ereport(ERROR,
				errcode(ERRCODE_FDW_INVALID_OPTION_NAME),
				errmsg("table creation options require \"create_if_missing\""));
}

/* ---- an existing lake table ---- */

/* Does the catalog have the table, as of the active snapshot? */
static bool
table_exists(Catalog *catalog, const LakeTableOptions *options)
{
	TableHandle handle;

	return catalog->ops->load_table(catalog, lake_current_arena(),
									options_ident(options), GetActiveSnapshot(),
									&handle);
}

/* Otherwise, dropping a foreign table and loading it again would silently double its rows. */
static void
report_reuse(const LakeRelation *relation)
{
	const LakeSnapshot *snapshot = relation->table->current_snapshot;

	/* In some formats, even the creation of a table is a snapshot. */
	if (snapshot != NULL && (snapshot->parent_id != -1 || snapshot->total_data_files != 0))
		ereport(NOTICE,
				errmsg("foreign table \"%s\" uses an existing lake table and its rows",
					   relation->name));
}

/* Raises an error unless the existing table matches the creation options. */
static void
check_existing(Relation rel, const CreateRequest *request,
			   const LakeTableOptions *options)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	const LakeSelector current = {LAKE_SELECT_CURRENT};
	const LakeOpen how = {.selector = &current, .without_columns = true};
	const TableCreation creation = {
		.location = request->location == NULL ? NULL :
		creation_trim_slashes(arena, request->location),
		.format_version = request->format_version,
		.partition_by = request->partition_by,
		.sort_by = request->sort_by,
		.property_count = request->property_count,
		.properties = request->properties
	};
	LakeRelation *relation = lake_relation_open(RelationGetRelid(rel), &how);
	const TableFormat *format = relation->table->format;
	const char *option;

	format_require_writable(format);
	option = format->creation_mismatch(arena, relation->store, relation->table,
									   &creation);
	if (option != NULL)
		ereport(ERROR,
				errcode(ERRCODE_DUPLICATE_TABLE),
				errmsg("lake table \"%s.%s\" already exists and does not match option \"%s\"",
					   name_from_lake(options->name_space),
					   name_from_lake(options->table), option),
				errhint("Omit the option to use the existing table."));
	report_reuse(relation);
}

/* ---- the foreign table ---- */

List *
without_creation_options(List *options)
{
	for (int i = 0; i < lengthof(creation_options); i++)
	{
		if (is_creation_option(options, creation_options[i]))
			options = ddl_with_option(options, creation_options[i], NULL);
	}
	return options;
}

/* Rejects table and server options that do not allow creating the table. */
static void
check_catalog(Oid relid, const CreateRequest *request,
			  const LakeServerOptions *server,
			  const LakeTableOptions *options)
{
	if (options->metadata_location != NULL)
		ereport(ERROR,
				errcode(ERRCODE_FDW_INVALID_OPTION_NAME),
				errmsg("options \"create_if_missing\" and \"metadata_location\" are mutually exclusive"));
	if (options->format != NULL && !registry_manages_by_path(options->format))
		ereport(ERROR,
				errcode(ERRCODE_FDW_INVALID_OPTION_NAME),
				errmsg("option \"create_if_missing\" cannot be used with format \"%s\"",
					   options->format),
				errdetail("Tables of this format cannot be created at a location."));
	if (options->selector.kind != LAKE_SELECT_CURRENT)
		ereport(ERROR,
				errcode(ERRCODE_FDW_INVALID_OPTION_NAME),
				errmsg("option \"create_if_missing\" cannot be combined with a time travel option"),
				errhint("Omit the options snapshot, as_of and ref."));
	if (options->format == NULL)
		registry_check_entry_name(options_ident(options));
	server_check_catalog(GetForeignServer(GetForeignServerIdByRelId(relid)),
						 server);
	if (request->location != NULL &&
		catalog_has(registry_catalog(server, NULL, NULL), CATALOG_DICTATES_LOCATION))
		ereport(ERROR,
				errcode(ERRCODE_FDW_INVALID_OPTION_NAME),
				errmsg("option \"location\" cannot be specified for a table in a file catalog"),
				errdetail("The table's namespace and name determine its location."));
}

/*
 * Returns a directory for a managed table that is its own catalog.  The files of a dropped
 * table remain for a while, so the name must be unique.
 */
static const char *
choose_location(Oid relid)
{
	const char *schema = get_namespace_name(get_rel_namespace(relid));
	LakeArena  *arena = lake_current_arena();
	LakeServerOptions server;
	const char *directory;
	char		uuid[37];

	options_get_server(GetForeignServerIdByRelId(relid), &server);
	if (catalog_has(registry_catalog(&server, NULL, NULL), CATALOG_WRITES_METADATA))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("creating a table of this format in a %s catalog is not supported",
					   server.catalog),
				errhint("Create it with another engine, or set the option location to create it outside the catalog."));
	if (server.warehouse == NULL)
		ereport(ERROR,
				errcode(ERRCODE_FDW_DYNAMIC_PARAMETER_VALUE_NEEDED),
				errmsg("cannot create a lake table on a server without a warehouse directory"),
				errhint("Set the table's location option."));
	create_table_check_names(server.oid, relation_owner(relid), schema, get_rel_name(relid));
	random_uuid(uuid);
	directory = catalog_default_location(arena, server.warehouse,
										 catalog_safe_name(arena, name_to_lake(schema)),
										 catalog_safe_name(arena,
														   name_to_lake(get_rel_name(relid))));
	return name_from_lake(psprintf("%s-%s", directory, strrchr(uuid, '-') + 1));
}

/* Replaces the creation options by the defaults of the others, and parses the result. */
static void
store_options(CreateRequest *request, LakeTableOptions *options)
{
	Oid			relid = request->relid;
	List	   *stored = without_creation_options(GetForeignTable(relid)->options);

	request->is_placed = ddl_get_option(stored, "format") != NULL &&
		ddl_get_option(stored, "location") == NULL;
	if (request->is_placed &&
		(!request->create_if_missing || strcmp(ddl_get_option(stored, "managed"), "true") != 0))
		ereport(ERROR,
				errcode(ERRCODE_FDW_DYNAMIC_PARAMETER_VALUE_NEEDED),
				errmsg("option \"format\" requires option \"location\""));
	if (request->is_placed)
		stored = ddl_with_option(stored, "location", choose_location(relid));
	options_parse_table(stored, options);
	if (options_path(options) == NULL && ddl_get_option(stored, "namespace") == NULL)
		stored = ddl_with_option(stored, "namespace", get_namespace_name(get_rel_namespace(relid)));
	if (options_path(options) == NULL && ddl_get_option(stored, "table") == NULL)
		stored = ddl_with_option(stored, "table", get_rel_name(relid));
	if (request->create_if_missing && ddl_get_option(stored, "schema_changes") == NULL)
		stored = ddl_with_option(stored, "schema_changes", "lake");

	if (options->is_managed)
		table_check_may_manage(relid);

	/* An earlier table with this OID may have left its record. */
	managed_record(relid, NULL);
	if (options->is_managed && request->create_if_missing)
		stored = ddl_with_option(stored, "table_uuid", NULL);
	else if (options->is_managed)
		server_check_may_manage(GetForeignServerIdByRelId(relid));
	ddl_store_table_options(relid, stored);
	options_parse_table(stored, options);
	if (options->is_managed && !request->create_if_missing)
	{
		if (options->table_uuid != NULL)
			managed_check_unique(relid, options);
		managed_record(relid, options);
	}
}

/*
 * Returns the role whose right to map tables counts.  The server has checked USAGE, which is
 * enough for a managed table.  But choosing its name in the lake would let a role supply a
 * table that the foreign tables or engines of others expect there.
 */
static Oid
creating_role(Relation rel, const LakeServerOptions *server, const LakeTableOptions *options)
{
	bool		is_own = options->is_managed && options->location == NULL &&
		strcmp(name_from_lake(options->table), RelationGetRelationName(rel)) == 0 &&
		strcmp(name_from_lake(options->name_space),
		   get_namespace_name(RelationGetNamespace(rel))) == 0;

	return is_own ? server->owner : rel->rd_rel->relowner;
}

const RangeVar *
create_table_require_new(const RangeVar *relation)
{
	const RangeVar *previous = required_new;

	required_new = relation;
	return previous;
}

void
create_table_supply(const SuppliedTable *supplied)
{
	supplied_table = supplied;
}

bool
create_lake_table(Oid relid)
{
	LakeServerOptions server;
	LakeTableOptions options;
	CreateRequest request;
	Relation	rel;
	Catalog    *catalog;
	bool		has_columns = get_attname(relid, 1, true) != NULL;
	const char *uuid;

	parse_creation_options(relid, &request);
	store_options(&request, &options);
	if (!request.create_if_missing)
		return false;
	options_get_server(GetForeignServerIdByRelId(relid), &server);
	check_catalog(relid, &request, &server, &options);
	rel = table_open(relid, NoLock);
	request.must_be_new |= options.is_managed;
	request.role = request.is_placed ? server.owner : creating_role(rel, &server, &options);
	access_check_location(&server, &options, request.role);
	catalog = registry_catalog(&server, &options, lake_server_store(server.oid, request.role));
	if (request.location != NULL || (options.location != NULL && !request.is_placed))
		access_check_directory(&server, catalog->store, "option", "location");
	access_check_properties(&server, catalog->store, catalog->format,
							request.property_count, request.properties);
	properties_check(catalog->format, NULL, request.property_count, request.properties);
	if (table_exists(catalog, &options))
	{
		if (request.must_be_new)
			catalog_throw_duplicate(catalog, options_ident(&options));
		check_existing(rel, &request, &options);
	}
	else
	{
		bool		is_supplied = supplied_table != NULL &&
			strcmp(lake_table_key(&supplied_table->server, &supplied_table->entry),
			   lake_table_key(&server, &options)) == 0;

		if (!has_columns && !is_supplied)
			ereport(ERROR,
					errcode(ERRCODE_INVALID_TABLE_DEFINITION),
					errmsg("lake table \"%s.%s\" does not exist and cannot be created without columns",
						   name_from_lake(options.name_space),
						   name_from_lake(options.table)));
		if (request.location == NULL && options.location == NULL)
			create_table_check_names(server.oid, rel->rd_rel->relowner,
									 name_from_lake(options.name_space),
									 name_from_lake(options.table));
		uuid = is_supplied ? create_supplied_table(rel, &request, supplied_table) :
			create_new_table(rel, &request, &server, &options);
		if (options.is_managed)
		{
			ddl_store_table_options(relid, ddl_with_option(GetForeignTable(relid)->options,
														   "table_uuid", uuid));
			options.table_uuid = uuid;
			managed_record(relid, &options);
		}
		restored_place_note_creation(uuid);
		pin_note_creation(lake_table_key(&server, &options));
		/* Another session may have created it first. */
		if (request.has_options && !catalog_has(catalog, CATALOG_JOINS_TRANSACTION))
			check_existing(rel, &request, &options);
	}
	table_close(rel, NoLock);
	CommandCounterIncrement();
	return true;
}
