/*
 * lake.tables(), lake.register_table() and lake.create_namespace(): what is in a
 * server's catalog.
 */
#include "postgres.h"

#include "catalog/pg_authid.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"

#include "catalogs/file_catalog.h"
#include "io/store.h"
#include "pg/catalog/hosted_catalog.h"
#include "pg/cleanup/deletion_queue.h"
#include "pg/cleanup/known_tables.h"
#include "pg/cleanup/ownership.h"
#include "pg/config/option.h"
#include "pg/functions/arguments.h"
#include "pg/functions/manage/catalog_functions.h"
#include "pg/functions/manage/change_table.h"
#include "pg/relation/relation.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "table/format.h"

PG_FUNCTION_INFO_V1(lakefdw_tables);
PG_FUNCTION_INFO_V1(lakefdw_register_table);
PG_FUNCTION_INFO_V1(lakefdw_create_namespace);

ForeignServer *
get_lake_server(const char *name)
{
	ForeignServer *server = GetForeignServerByName(name, false);

	if (!is_lake_server(server->serverid))
		ereport(ERROR,
				(errcode(ERRCODE_WRONG_OBJECT_TYPE),
				 errmsg("server \"%s\" is not a server of foreign-data wrapper lakefdw",
						name)));
	return server;
}

ForeignServer *
get_own_server(const char *name)
{
	ForeignServer *server = get_lake_server(name);

	if (!has_privs_of_role(GetUserId(), server->owner))
		aclcheck_error(ACLCHECK_NOT_OWNER, OBJECT_FOREIGN_SERVER,
					   server->servername);
	return server;
}

/* ---- lake.tables() ---- */

enum
{
	TABLES_NAMESPACE,
	TABLES_NAME,
	TABLES_TYPE,
	TABLES_METADATA_LOCATION,
	TABLES_COLUMNS
};

static void
put_table(ReturnSetInfo *result, const HostedTable *table)
{
	const char *texts[TABLES_COLUMNS];
	Datum		values[TABLES_COLUMNS];
	bool		nulls[TABLES_COLUMNS];

	texts[TABLES_NAMESPACE] = table->name_space;
	texts[TABLES_NAME] = table->name;
	texts[TABLES_TYPE] = table->type == NULL ? "TABLE" : table->type;
	texts[TABLES_METADATA_LOCATION] = table->metadata_location;
	for (int i = 0; i < TABLES_COLUMNS; i++)
	{
		nulls[i] = texts[i] == NULL;
		values[i] = nulls[i] ? (Datum) 0 :
			CStringGetTextDatum(name_from_lake(texts[i]));
	}
	tuplestore_putvalues(result->setResult, result->setDesc, values, nulls);
}

/* false when there is no such namespace */
static bool
put_hosted_tables(ReturnSetInfo *result, const LakeServerOptions *options,
				  const char *name_space)
{
	bool		exists;
	ListCell   *cell;

	foreach(cell, hosted_catalog_list(options, name_space, &exists))
		put_table(result, lfirst(cell));
	return exists;
}

/* tables of other formats by that name, and without a metadata file */
static bool
put_file_tables(ReturnSetInfo *result, const LakeServerOptions *options,
				ObjectStore *store, const char *name_space)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	CatalogTable *tables;
	size_t		count;

	if (!file_catalog_list(arena, store, options->warehouse, name_space,
						   &tables, &count))
		return false;
	for (size_t i = 0; i < count; i++)
	{
		HostedTable table = {
			.name_space = tables[i].name_space,
			.name = tables[i].name,
			.type = tables[i].other_format
		};

		CHECK_FOR_INTERRUPTS();
		if (table.type == NULL)
			table.metadata_location =
				file_catalog_find(arena, store, options->warehouse,
								  table.name_space, table.name);
		put_table(result, &table);
	}
	return true;
}

Datum
lakefdw_tables(PG_FUNCTION_ARGS)
{
	ReturnSetInfo *result = (ReturnSetInfo *) fcinfo->resultinfo;
	const char *name_space = PG_ARGISNULL(1) ? NULL :
		name_to_lake(text_to_cstring(PG_GETARG_TEXT_PP(1)));
	LakeServerOptions options;
	ForeignServer *server;
	ObjectStore *store;

	InitMaterializedSRF(fcinfo, 0);
	if (PG_ARGISNULL(0))
		return (Datum) 0;
	server = get_lake_server(NameStr(*PG_GETARG_NAME(0)));
	store = lake_server_store(server->serverid, GetUserId());
	options_get_server(server->serverid, &options);
	server_check_catalog(server, &options);
	if (is_hosted(&options) ?
		!put_hosted_tables(result, &options, name_space) :
		!put_file_tables(result, &options, store, name_space))
		ereport(ERROR,
				(errcode(ERRCODE_UNDEFINED_SCHEMA),
				 errmsg("namespace \"%s\" does not exist in the catalog of server \"%s\"",
						name_space == NULL ? "" : name_from_lake(name_space),
						server->servername)));
	return (Datum) 0;
}

/* ---- lake.register_table() ---- */

enum
{
	REGISTER_SNAPSHOT_ID,
	REGISTER_RECORDS,
	REGISTER_DATA_FILES,
	REGISTER_COLUMNS
};

static void
check_may_name_files(void)
{
	/* as for an option that names a file (decisions 1.3) */
	if (!has_privs_of_role(GetUserId(), ROLE_PG_READ_SERVER_FILES))
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("permission denied to register a table"),
				 errdetail("Only roles with privileges of the \"%s\" role may name files of the server.",
						   "pg_read_server_files")));
}

void
split_lake_ident(const char *ident, HostedTable *table)
{
	char	   *name_space = pstrdup(ident);
	char	   *dot = strrchr(name_space, '.');

	if (dot == NULL || dot == name_space || dot[1] == '\0' ||
		name_space[0] == '.' || strstr(name_space, "..") != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_NAME),
				 errmsg("invalid lake table name \"%s\"",
						name_from_lake(ident)),
				 errhint("A name is namespace.table; levels of a nested namespace are joined with dots.")));
	*dot = '\0';
	table->name_space = name_space;
	table->name = dot + 1;
}

static bool
is_same_directory(const char *a, const char *b)
{
	const char *end_a = strrchr(a, '/');
	const char *end_b = strrchr(b, '/');

	return end_a != NULL && end_b != NULL && end_a - a == end_b - b &&
		strncmp(a, b, end_a - a) == 0;
}

/*
 * Two names of one table part with the first commit by either.  Where the
 * metadata files are tells without opening every table of the catalog.
 */
static void
warn_of_other_names(const LakeServerOptions *options,
					const HostedTable *table)
{
	bool		exists;
	ListCell   *cell;

	foreach(cell, hosted_catalog_list(options, NULL, &exists))
	{
		const HostedTable *other = lfirst(cell);

		if (other->metadata_location != NULL &&
			is_same_directory(other->metadata_location,
							  table->metadata_location) &&
			(strcmp(other->name_space, table->name_space) != 0 ||
			 strcmp(other->name, table->name) != 0))
			ereport(WARNING,
					(errmsg("lake table \"%s.%s\" has its metadata in the same directory",
							name_from_lake(other->name_space),
							name_from_lake(other->name)),
					 errdetail("If it is the same table, commits by one name are not seen by the other, and no files can be deleted until one name is dropped.")));
	}
}

static void
check_location(const ForeignServer *server, const LakeServerOptions *catalog,
			   const HostedTable *entry, const LakeTable *table)
{
	const LakeTableOptions options = {
		.name_space = entry->name_space,
		.table = entry->name
	};
	ObjectStore *store = lake_server_store(server->serverid, GetUserId());
	const KnownTable *known = known_table_make(store, catalog, &options, table);

	placement_check(known, known_tables_near(known));
}

/* Some files of a purged table may have been deleted already. */
static void
check_not_purged(const ForeignServer *server, const char *metadata_location)
{
	if (!deletion_queue_has(lake_server_store(server->serverid, GetUserId()),
							metadata_location))
		return;
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("metadata file \"%s\" waits to be removed",
					name_from_lake(metadata_location)),
			 errhint("To keep the table, a superuser can delete its rows from lake.deletion_queue.")));
}

/* not STRICT: a row of NULLs would look like an empty table that was added */
static void
check_no_null(FunctionCallInfo fcinfo)
{
	static const char *const names[] = {
		"server", "ident", "metadata_location"
	};

	for (int i = 0; i < lengthof(names); i++)
	{
		if (PG_ARGISNULL(i))
			ereport(ERROR,
					(errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED),
					 errmsg("argument \"%s\" must not be NULL", names[i])));
	}
}

/* a count that a snapshot's summary may lack */
static void
set_count(Datum *value, bool *is_null, int64 count)
{
	*is_null = count < 0;
	*value = Int64GetDatum(count);
}

Datum
lakefdw_register_table(PG_FUNCTION_ARGS)
{
	HostedTable table = {.type = "TABLE"};
	LakeServerOptions options;
	ForeignServer *server;
	const LakeTable *metadata;
	const LakeSnapshot *snapshot;
	Datum		values[REGISTER_COLUMNS] = {0};
	bool		nulls[REGISTER_COLUMNS] = {true, true, true};

	check_no_null(fcinfo);
	change_check_command("lake.register_table()");
	server = get_own_server(NameStr(*PG_GETARG_NAME(0)));
	check_may_name_files();
	options_get_server(server->serverid, &options);
	server_check_catalog(server, &options);
	if (!is_hosted(&options))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("tables cannot be registered in catalog '%s' of server \"%s\"",
						options.catalog, server->servername)));
	split_lake_ident(name_to_lake(text_to_cstring(PG_GETARG_TEXT_PP(1))),
					 &table);
	table.metadata_location =
		name_to_lake(text_to_cstring(PG_GETARG_TEXT_PP(2)));
	ownership_lock(OWNERSHIP_ADOPT);
	metadata = lake_metadata_open(server->serverid, table.metadata_location,
								  GetUserId());
	snapshot = metadata->current_snapshot;
	check_location(server, &options, &table, metadata);
	check_not_purged(server, table.metadata_location);
	hosted_catalog_insert(&options, &table);
	warn_of_other_names(&options, &table);
	if (snapshot != NULL)
	{
		set_count(&values[REGISTER_SNAPSHOT_ID],
				  &nulls[REGISTER_SNAPSHOT_ID], snapshot->id);
		set_count(&values[REGISTER_RECORDS], &nulls[REGISTER_RECORDS],
				  snapshot->total_records);
		set_count(&values[REGISTER_DATA_FILES], &nulls[REGISTER_DATA_FILES],
				  snapshot->total_data_files);
	}
	return inspect_row(fcinfo, values, nulls);
}

/* ---- lake.create_namespace() ---- */

/* levels that are not empty, joined with dots */
static void
check_namespace(const char *name_space)
{
	size_t		len = strlen(name_space);

	if (len > 0 && name_space[0] != '.' && name_space[len - 1] != '.' &&
		strstr(name_space, "..") == NULL)
		return;
	ereport(ERROR,
			(errcode(ERRCODE_INVALID_SCHEMA_NAME),
			 errmsg("invalid namespace \"%s\"", name_from_lake(name_space)),
			 errhint("Levels of a nested namespace are joined with dots.")));
}

Datum
lakefdw_create_namespace(PG_FUNCTION_ARGS)
{
	LakeServerOptions options;
	ForeignServer *server;
	const char *name_space;
	const char **properties;
	int			count;

	change_check_command("lake.create_namespace()");
	server = get_own_server(NameStr(*PG_GETARG_NAME(0)));
	options_get_server(server->serverid, &options);
	server_check_catalog(server, &options);
	if (!is_hosted(&options))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("namespaces cannot be created in catalog '%s' of server \"%s\"",
						options.catalog, server->servername),
				 errhint("A namespace of a file catalog is a directory, which comes with its first table.")));
	name_space = name_to_lake(text_to_cstring(PG_GETARG_TEXT_PP(1)));
	check_namespace(name_space);
	properties = properties_from_json(PG_GETARG_DATUM(2), &count);
	hosted_catalog_create_namespace(&options, name_space, count, properties);
	PG_RETURN_VOID();
}
