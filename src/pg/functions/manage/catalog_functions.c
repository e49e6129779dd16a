/*
 * SQL functions that operate on a foreign server's catalog: lake.tables(),
 * lake.register_table() and lake.create_namespace().
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "catalog/pg_authid.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"

#include "io/store.h"
#include "pg/catalog/catalog_error.h"
#include "pg/catalog/catalog_identity.h"
#include "pg/catalog/registry.h"
#include "pg/cleanup/confine_table.h"
#include "pg/cleanup/deletion_queue.h"
#include "pg/cleanup/ownership.h"
#include "pg/cleanup/placement.h"
#include "pg/ddl/table/clone_tags.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/functions/manage/catalog_functions.h"
#include "pg/pending/pending_table.h"
#include "pg/relation/relation.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"
#include "table/format.h"
#include "table/metadata_name.h"

PG_FUNCTION_INFO_V1(lakefdw_tables);
PG_FUNCTION_INFO_V1(lakefdw_register_table);
PG_FUNCTION_INFO_V1(lakefdw_create_namespace);

ForeignServer *
get_lake_server(const char *name)
{
	ForeignServer *server = GetForeignServerByName(name, false);

	if (!is_lake_server(server->serverid))
		ereport(ERROR,
				errcode(ERRCODE_WRONG_OBJECT_TYPE),
				errmsg("server \"%s\" does not use foreign-data wrapper lakefdw",
					   name));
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

void
check_entry_removable(const Catalog *catalog, const LakeServerOptions *server,
					  TableIdent table, const char *action)
{
	const LakeTableOptions options = {
		.name_space = table.name_space,
		.table = table.name
	};

	if (pending_operation_count(lake_table_key(server, &options)) > 0)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_IN_USE),
				errmsg("cannot %s lake table \"%s.%s\" because this transaction has changed or locked it",
					   action, name_from_lake(table.name_space),
					   name_from_lake(table.name)),
				errhint("%c%s the table in a separate transaction.",
						pg_ascii_toupper(action[0]), action + 1));
	if (!catalog_has(catalog, CATALOG_JOINS_TRANSACTION) &&
		(IsTransactionBlock() || IsSubTransaction()))
		ereport(ERROR,
				errcode(ERRCODE_ACTIVE_SQL_TRANSACTION),
				errmsg("cannot %s lake table \"%s.%s\" inside a transaction block",
					   action, name_from_lake(table.name_space),
					   name_from_lake(table.name)),
				errdetail("The table is in a %s catalog, which cannot roll back the change.",
						  catalog->ops->name));
}

/* ---- lake.tables() ---- */

static void
put_table(FunctionCallInfo fcinfo, const CatalogEntry *table)
{
	const char *texts[] = {
		table->ident.name_space, table->ident.name, table->type, table->location
	};

	for (int i = 0; i < lengthof(texts); i++)
		texts[i] = texts[i] == NULL ? NULL : name_from_lake(texts[i]);
	result_add_texts(fcinfo, texts);
}

/* List the catalog's tables, optionally only those of one namespace. */
Datum
lakefdw_tables(PG_FUNCTION_ARGS)
{
	const char *name_space = PG_ARGISNULL(1) ? NULL :
		name_to_lake(text_to_cstring(PG_GETARG_TEXT_PP(1)));
	ForeignServer *server;
	Catalog    *catalog;
	CatalogEntry *entries;
	size_t		count;

	InitMaterializedSRF(fcinfo, 0);
	if (PG_ARGISNULL(0))
		return (Datum) 0;
	server = get_lake_server(NameStr(*PG_GETARG_NAME(0)));
	catalog = registry_open_server(server->serverid,
								   lake_server_store(server->serverid, GetUserId()));
	catalog->access_guard = lake_try_access;
	if (!catalog->ops->list_tables(catalog, lake_current_arena(), name_space, true,
								   &entries, &count))
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_SCHEMA),
				errmsg("namespace \"%s\" does not exist in the catalog of server \"%s\"",
					   name_space == NULL ? "" : name_from_lake(name_space),
					   server->servername));
	for (size_t i = 0; i < count; i++)
	{
		if (entries[i].denial == NULL)
			put_table(fcinfo, &entries[i]);
		else
			ereport(WARNING,
					errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
					errmsg("skipping an unreadable part of the catalog: %s", entries[i].denial));
	}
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
check_file_privilege(const ObjectStore *store)
{
	/* Require the same role as for the metadata_location option. */
	if (path_rules_have_local(store->rules) &&
		!has_privs_of_role(GetUserId(), ROLE_PG_READ_SERVER_FILES))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("permission denied to register a table"),
				errdetail("Only roles with privileges of the \"%s\" role may specify files on the server.",
						  "pg_read_server_files"));
}

void
split_lake_ident(const char *ident, TableIdent *table)
{
	char	   *name_space = pstrdup(ident);
	char	   *dot = strrchr(name_space, '.');

	if (dot == NULL || dot == name_space || dot[1] == '\0' ||
		name_space[0] == '.' || strstr(name_space, "..") != NULL)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_NAME),
				errmsg("invalid lake table name \"%s\"",
					   name_from_lake(ident)),
				errhint("Use the form namespace.table, with dots between the levels of a nested namespace."));
	*dot = '\0';
	table->name_space = name_space;
	table->name = dot + 1;
	registry_check_entry_name(*table);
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
 * Warns if the table seems to be registered under another name, since the two
 * entries would diverge at the first commit.  Comparing metadata directories
 * avoids opening every table in the catalog.
 */
static void
warn_of_other_names(Catalog *catalog, const CatalogEntry *table)
{
	CatalogEntry *entries;
	size_t		count;

	catalog->access_guard = lake_try_access;
	if (!catalog->ops->list_tables(catalog, lake_current_arena(), NULL, false,
								   &entries, &count))
		return;
	for (size_t i = 0; i < count; i++)
	{
		const CatalogEntry *other = &entries[i];

		if (other->location != NULL &&
			is_same_directory(other->location,
							  table->location) &&
			(strcmp(other->ident.name_space, table->ident.name_space) != 0 ||
			 strcmp(other->ident.name, table->ident.name) != 0))
			ereport(WARNING,
					errmsg("lake table \"%s.%s\" has its metadata in the same directory",
						   name_from_lake(other->ident.name_space),
						   name_from_lake(other->ident.name)),
					errdetail("If it is the same table, commits made under one name are not visible under the other, and no files can be deleted until one name is dropped."));
	}
}

/* Error context callback: a location that may be the table's directory. */
static void
suggest_metadata_file(void *location)
{
	int			code = geterrcode();

	if (!has_metadata_name(location_name(location)) &&
		(code == ERRCODE_UNDEFINED_FILE || code == ERRCODE_DATA_CORRUPTED))
		errhint("Specify the current metadata file, such as metadata/v3.metadata.json in the table's directory.");
}

static const LakeTable *
open_metadata_file(const ForeignServer *server, const char *location)
{
	ErrorContextCallback callback = {error_context_stack, suggest_metadata_file, (void *) location};
	const LakeTable *table;

	error_context_stack = &callback;
	table = lake_metadata_open(server->serverid, location, GetUserId());
	error_context_stack = callback.previous;
	return table;
}

/* Sets a bigint column; a negative value is unknown and becomes NULL. */
static void
set_count(Datum *value, bool *is_null, int64 count)
{
	*is_null = count < 0;
	*value = Int64GetDatum(count);
}

const LakeTable *
register_lake_table(const char *server_name, TableIdent ident, const char *location)
{
	const CatalogEntry table = {ident, "TABLE", location};
	const LakeTableOptions entry = {.name_space = ident.name_space, .table = ident.name};
	ForeignServer *server = get_own_server(server_name);
	Catalog    *catalog = registry_open_server(server->serverid, NULL);
	LakeServerOptions options;
	const LakeTable *metadata;
	CleanupTable *registered;

	options_get_server(server->serverid, &options);
	check_file_privilege(catalog->store);
	catalog_require(catalog, CATALOG_CAN_MANAGE, "register tables in", server->servername, NULL);
	if (!catalog_has(catalog, CATALOG_JOINS_TRANSACTION))
		catalog_identity_check_write();
	if (catalog->ops->check_location != NULL)
		catalog->ops->check_location(catalog, lake_current_arena(), location);
	ownership_lock_adoption(open_metadata_file(server, table.location)->uuid);

	/* The file may have been deleted while we waited. */
	metadata = open_metadata_file(server, table.location);
	registered = cleanup_table_make(&options, &entry, catalog, metadata);
	cleanup_table_locate(registered);
	confine_registered_table(registered, table.location);
	placement_check_existing(registered);
	deletion_queue_recover(registered);
	if (catalog_has(catalog, CATALOG_JOINS_TRANSACTION))
		location = clone_tags_restore(&options, ident, metadata);
	if (!catalog->ops->create_table(catalog, lake_current_arena(),
									&(TableCommit) {table.ident, .metadata_file = location}))
		catalog_throw_duplicate(catalog, table.ident);
	directories_record(registered, DIRECTORY_REGISTERED);
	if (!catalog_has(catalog, CATALOG_NEEDS_NETWORK))
		warn_of_other_names(catalog, &table);
	return metadata;
}

/* Returns the ID and totals of the registered table's current snapshot. */
Datum
lakefdw_register_table(PG_FUNCTION_ARGS)
{
	TableIdent	ident;
	const LakeSnapshot *snapshot;
	Datum		values[REGISTER_COLUMNS] = {0};
	bool		nulls[REGISTER_COLUMNS] = {true, true, true};

	arguments_require(fcinfo, 3);
	change_check_command("lake.register_table()");
	split_lake_ident(name_to_lake(text_to_cstring(PG_GETARG_TEXT_PP(1))), &ident);
	snapshot =
		register_lake_table(NameStr(*PG_GETARG_NAME(0)), ident,
							name_to_lake(text_to_cstring(PG_GETARG_TEXT_PP(2))))->current_snapshot;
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

/* A namespace must consist of nonempty levels separated by dots. */
static void
check_namespace(const char *name_space)
{
	size_t		len = strlen(name_space);

	if (len > 0 && name_space[0] != '.' && name_space[len - 1] != '.' &&
		strstr(name_space, "..") == NULL)
		return;
	ereport(ERROR,
			errcode(ERRCODE_INVALID_SCHEMA_NAME),
			errmsg("invalid namespace \"%s\"", name_from_lake(name_space)),
			errhint("Levels of a nested namespace are joined with dots."));
}

/* Create a namespace with the given properties. */
Datum
lakefdw_create_namespace(PG_FUNCTION_ARGS)
{
	Catalog    *catalog;
	ForeignServer *server;
	const char *name_space;
	KeyValue   *properties = NULL;
	int			count = 0;

	change_check_command("lake.create_namespace()");
	arguments_require(fcinfo, 2);
	server = get_own_server(NameStr(*PG_GETARG_NAME(0)));
	catalog = registry_open_server(server->serverid, NULL);
	catalog_require(catalog, CATALOG_CAN_MANAGE, "create namespaces in", server->servername,
					"In a file catalog, a namespace is a directory that is created along with its first table.");
	name_space = name_to_lake(text_to_cstring(PG_GETARG_TEXT_PP(1)));
	check_namespace(name_space);
	if (!catalog_has(catalog, CATALOG_JOINS_TRANSACTION))
		catalog_identity_check_write();
	if (!PG_ARGISNULL(2))
		properties = properties_from_json(PG_GETARG_DATUM(2), &count);
	if (!catalog->ops->create_namespace(catalog, lake_current_arena(), name_space,
										count, properties))
		ereport(ERROR,
				errcode(ERRCODE_DUPLICATE_SCHEMA),
				errmsg("namespace \"%s\" already exists in %s",
					   name_from_lake(name_space),
					   name_from_lake(catalog->description)));
	PG_RETURN_VOID();
}
