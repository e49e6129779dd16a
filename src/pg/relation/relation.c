/*
 * A foreign table resolved to a lake table: who may, which paths, which
 * metadata file, which field each column shows.
 *
 * decisions.md 1.1 to 1.4.  What is believed here comes from the catalogs; what
 * metadata says of paths is checked against it by the store, file by file.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/parallel.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/pg_authid.h"
#include "foreign/fdwapi.h"
#include "foreign/foreign.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "catalogs/file_catalog.h"
#include "iceberg/iceberg_format.h"
#include "io/local/local_read.h"
#include "io/location.h"
#include "io/store.h"
#include "pg/catalog/catalog_identity.h"
#include "pg/catalog/external_reads.h"
#include "pg/catalog/hosted_catalog.h"
#include "pg/catalog/metadata_cache.h"
#include "pg/config/option.h"
#include "pg/config/selector.h"
#include "pg/relation/column_binding.h"
#include "pg/relation/pin.h"
#include "pg/relation/privilege.h"
#include "pg/relation/relation.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "table/format.h"
#include "types/type.h"

/* ---- who may, and which paths ---- */

/*
 * Without this, USAGE on a server would be enough to own a mapping of any table
 * in it (decisions 1.1).
 */
static bool
may_map(const ForeignServer *server, const LakeServerOptions *options,
		Oid role)
{
	return options->mapping_by_usage ?
		compat_server_usage_aclcheck(server->serverid, role) == ACLCHECK_OK :
		has_privs_of_role(role, server->owner);
}

static void
check_mapping(const ForeignServer *server, const LakeServerOptions *options,
			  Oid role)
{
	if (may_map(server, options, role))
		return;
	ereport(ERROR,
			(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
			 errmsg("role \"%s\" may not map tables of server \"%s\"",
					GetUserNameFromId(role, false), server->servername),
			 options->mapping_by_usage ?
			 errhint("Grant it USAGE on the server.") :
			 errhint("Grant it the server owner's role, or set the server's option mapping to 'usage'.")));
}

/* the querying user needs the table's grants only (decisions 1.3) */
static void
check_server_owner(const ForeignServer *server)
{
	if (!has_privs_of_role(server->owner, ROLE_PG_READ_SERVER_FILES))
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("owner \"%s\" of server \"%s\" may not read files",
						GetUserNameFromId(server->owner, false),
						server->servername),
				 errhint("Grant it the role \"%s\".", "pg_read_server_files")));
}

/*
 * The table's directory: what is above metadata/, or the file's own directory
 * when a copy was laid out otherwise.
 */
static char *
table_directory(LakeArena *arena, const char *metadata_location)
{
	char	   *directory = lake_strdup(arena, metadata_location);
	char	   *slash = strrchr(directory, '/');

	if (slash == NULL)
		return directory;
	*slash = '\0';
	slash = strrchr(directory, '/');
	if (slash != NULL && strcmp(slash, "/metadata") == 0)
		*slash = '\0';
	return directory;
}

/* a table's maps come before its server's (decisions 1.4) */
ObjectStore *
lake_store_create(const LakeServerOptions *server, const LakeTableOptions *table)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	LakePathRules *rules = lake_alloc(arena, sizeof *rules);
	ObjectStore *store;

	if (table != NULL && table->path_map != NULL)
		path_rules_add_map(arena, rules, table->path_map);
	if (server->path_map != NULL)
		path_rules_add_map(arena, rules, server->path_map);
	if (server->warehouse != NULL)
		path_rules_allow(arena, rules, server->warehouse);
	if (server->allowed_locations != NULL)
		options_allow_list(arena, rules, server->allowed_locations);
	if (table != NULL && table->metadata_location != NULL)
		path_rules_allow(arena, rules,
						 table_directory(arena, table->metadata_location));
	store = local_store_create(arena, rules);
	store->cache = metadata_cache();
	store->writer_id = catalog_identity_writer_id();
	return store;
}

ObjectStore *
lake_server_store(Oid server_oid, Oid role)
{
	ForeignServer *server = GetForeignServer(server_oid);
	LakeServerOptions options;

	options_get_server(server_oid, &options);
	check_mapping(server, &options, role);
	check_server_owner(server);
	return lake_store_create(&options, NULL);
}

ObjectStore *
lake_writing_store(Oid server_oid, Oid role)
{
	ForeignServer *server = GetForeignServer(server_oid);
	ObjectStore *store = lake_server_store(server_oid, role);

	if (!has_privs_of_role(server->owner, ROLE_PG_WRITE_SERVER_FILES))
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("owner \"%s\" of server \"%s\" may not write files",
						GetUserNameFromId(server->owner, false),
						server->servername),
				 errhint("Grant it the role \"%s\".",
						 "pg_write_server_files")));
	catalog_identity_check_write();
	store->durable = enableFsync;
	return store;
}

const TableFormat *
lake_format(void)
{
	return &iceberg_format;
}

/* ---- which metadata file ---- */

void
server_check_catalog(const ForeignServer *server,
					 const LakeServerOptions *options)
{
	if (is_hosted(options))
	{
		if (options->warehouse == NULL && options->allowed_locations == NULL &&
			options->path_map == NULL)
			ereport(ERROR,
					(errcode(ERRCODE_FDW_DYNAMIC_PARAMETER_VALUE_NEEDED),
					 errmsg("server \"%s\" may not read any location",
							server->servername),
					 errhint("Set its option warehouse or allowed_locations.")));
		return;
	}
	if (strcmp(options->catalog, "file") != 0)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("catalog '%s' of server \"%s\" is not supported",
						options->catalog, server->servername),
				 errhint("Use a server with catalog 'hosted' or 'file', or the foreign table's option metadata_location.")));
	if (options->warehouse == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_FDW_DYNAMIC_PARAMETER_VALUE_NEEDED),
				 errmsg("server \"%s\" has catalog 'file' but no warehouse",
						server->servername)));
}

static const char *
find_in_files(const LakeServerOptions *options, const LakeTableOptions *table,
			  ObjectStore *store)
{
	const char *location;

	location = file_catalog_find(lake_arena_of(CurrentMemoryContext), store,
								 options->warehouse, table->name_space,
								 table->table);
	if (location == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_UNDEFINED_TABLE),
				 errmsg("lake table \"%s.%s\" does not exist in warehouse \"%s\"",
						name_from_lake(table->name_space),
						name_from_lake(table->table),
						name_from_lake(options->warehouse))));
	return location;
}

char *
lake_table_key(const LakeServerOptions *server, const LakeTableOptions *table)
{
	if (table->metadata_location != NULL)
		return psprintf("\n%s", table->metadata_location);
	if (is_hosted(server))
		return psprintf("%s\n%s\n%s\n%s\n%s", server->catalog,
						server->catalog_schema, server->catalog_name,
						table->name_space, table->table);
	return psprintf("%s\n%s\n%s\n%s", server->catalog, server->warehouse,
					table->name_space, table->table);
}

const char *
lake_relation_key(Oid relid)
{
	HeapTuple	tuple = SearchSysCache1(RELOID, ObjectIdGetDatum(relid));
	LakeServerOptions server;
	LakeTableOptions table;
	Oid			server_oid;
	Oid			owner;

	if (!HeapTupleIsValid(tuple))
		return NULL;
	owner = ((Form_pg_class) GETSTRUCT(tuple))->relowner;
	ReleaseSysCache(tuple);
	server_oid = GetForeignServerIdByRelId(relid);
	options_get_server(server_oid, &server);
	if (!may_map(GetForeignServer(server_oid), &server, owner))
		return NULL;
	options_get_table(relid, &table);
	return lake_table_key(&server, &table);
}

static bool
is_pinned_by_snapshot(const LakeServerOptions *server,
					  const LakeTableOptions *table)
{
	return table->metadata_location != NULL || is_hosted(server);
}

bool
relation_pins_by_snapshot(Oid relid)
{
	LakeServerOptions server;
	LakeTableOptions table;

	options_get_server(GetForeignServerIdByRelId(relid), &server);
	options_get_table(relid, &table);
	return is_pinned_by_snapshot(&server, &table);
}

/* the version that everything under the snapshot reads */
static const char *
find_pinned_files(const ForeignServer *foreign, const LakeServerOptions *server,
				  const LakeTableOptions *table, ObjectStore *store,
				  Snapshot snapshot)
{
	char	   *key = lake_table_key(server, table);
	const char *location = pin_find(key, snapshot);

	if (location != NULL)
		return location;
	/* the leader's pins are not here, and one of our own could be another */
	if (IsParallelWorker())
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_TRANSACTION_STATE),
				 errmsg("cannot read lake table \"%s.%s\" of a file catalog in a parallel worker",
						name_from_lake(table->name_space),
						name_from_lake(table->table)),
				 errhint("Mark functions that read it PARALLEL RESTRICTED.")));
	location = find_in_files(server, table, store);
	if (IsolationIsSerializable())
	{
		MemoryContext caller = MemoryContextSwitchTo(TopTransactionContext);
		ObjectStore *lasting = lake_server_store(foreign->serverid, foreign->owner);

		MemoryContextSwitchTo(caller);
		file_reads_add(server, table, lasting, location, snapshot);
	}
	pin_add(key, snapshot, location);
	return location;
}

/* The committed version under the snapshot; without one, the newest. */
static LakePointer
find_pointer(const ForeignServer *server, const LakeServerOptions *options,
			 const LakeTableOptions *table, ObjectStore *store, const char *key,
			 Snapshot snapshot)
{
	const char *location = snapshot == NULL ? NULL : pin_find(key, snapshot);
	LakePointer pointer = {0};

	server_check_catalog(server, options);
	if (!is_hosted(options))
		location = snapshot == NULL ? find_in_files(options, table, store) :
			find_pinned_files(server, options, table, store, snapshot);
	else if (location == NULL)
		location = hosted_catalog_locate(options, table->name_space,
										 table->table, snapshot);
	pointer.location = pstrdup(location);
	if (snapshot != NULL)
		pointer.time = pin_time(key, snapshot);
	return pointer;
}

/* Sets *pointer only if the catalog is read under how->snapshot. */
static const char *
find_metadata(const ForeignServer *server, const LakeServerOptions *options,
			  const LakeTableOptions *table, ObjectStore *store,
			  const LakeOpen *how, LakePointer *pointer)
{
	CommandId	curcid = how->snapshot == NULL ? InvalidCommandId :
		how->snapshot->curcid;
	const char *key;
	LakePointer found;

	if (how->metadata_location != NULL)
		return how->metadata_location;
	if (table->metadata_location != NULL)
		return table->metadata_location;
	key = lake_table_key(options, table);
	if (pin_is_kept(key) &&
		(IsolationUsesXactSnapshot() ||
		 (how->snapshot == NULL && !ActiveSnapshotSet())))
		return pin_resolver(key, NULL, curcid, &store->puts);
	found = find_pointer(server, options, table, store, key, how->snapshot);
	if (how->snapshot != NULL)
		*pointer = found;
	if (!pin_is_kept(key))
		return found.location;
	if (how->snapshot != NULL)
		return pin_resolver(key, &found, curcid, &store->puts);

	/*
	 * The planner needs a private version if there is one, but must not
	 * rebase it past the snapshot that the executor may go on to use.
	 */
	(void) pin_resolver(key, NULL, curcid, &store->puts);
	if (store->puts == NULL)
		return found.location;
	found = find_pointer(server, options, table, store, key, GetActiveSnapshot());
	return pin_resolver(key, &found, curcid, &store->puts);
}

static const LakeTable *
open_table(Oid server_oid, const LakeServerOptions *server_options,
		   const LakeTableOptions *options, Oid role, const LakeOpen *how,
		   ObjectStore **store, LakePointer *pointer)
{
	ForeignServer *server = GetForeignServer(server_oid);

	check_mapping(server, server_options, role);
	check_server_owner(server);
	*store = lake_store_create(server_options, options);
	(*store)->puts = how->puts;
	return metadata_cache_open(*store,
							   find_metadata(server, server_options, options,
											 *store, how, pointer),
							   CurrentMemoryContext);
}

const LakeTable *
lake_table_at(const LakeRelation *relation, const char *metadata_location)
{
	return metadata_cache_open(relation->store, metadata_location,
							   CurrentMemoryContext);
}

const LakeTable *
lake_table_open(Oid server_oid, const LakeTableOptions *options, Oid role)
{
	static const LakeOpen newest;
	LakeServerOptions server_options;
	ObjectStore *store;

	options_get_server(server_oid, &server_options);
	return open_table(server_oid, &server_options, options, role, &newest,
					  &store, NULL);
}

const LakeTable *
lake_metadata_open(Oid server_oid, const char *metadata_location, Oid role)
{
	const LakeTableOptions options = {0};
	const LakeOpen how = {.metadata_location = metadata_location};
	LakeServerOptions server_options;
	ObjectStore *store;

	options_get_server(server_oid, &server_options);
	return open_table(server_oid, &server_options, &options, role, &how,
					  &store, NULL);
}

/* ---- which version ---- */

/* a query's lake.at, the table's options, the session's settings */
static void
choose_selector(LakeSelector *selector, Oid relid, const LakeOpen *how,
				const LakeTableOptions *options)
{
	if (how->selector != NULL)
	{
		*selector = *how->selector;
		if (selector->ref != NULL)
			selector->ref = pstrdup(selector->ref);
	}
	else if (options->selector.kind != LAKE_SELECT_CURRENT)
		*selector = options->selector;
	else if (!selector_of_settings(relid, selector))
		selector->kind = LAKE_SELECT_CURRENT;
}

static LakeVersion
resolve(const LakeTable *table, const LakeSelector *selector)
{
	return table->format->resolve(lake_arena_of(CurrentMemoryContext), table,
								  selector);
}

const LakeSchema *
lake_table_schema(const LakeTable *table, const LakeTableOptions *options)
{
	if (options->selector.kind == LAKE_SELECT_CURRENT)
		return table->schema;
	return resolve(table, &options->selector).schema;
}

LakePin
lake_relation_pin(const LakeRelation *relation)
{
	const LakeTableOptions *options = relation->options;
	bool		in_catalog = options->metadata_location == NULL;
	LakePin		pin = {
		.relid = relation->relid,
		.key = relation->key,
		.catalog = in_catalog ? relation->server->catalog : NULL,
		.ident = in_catalog ?
		psprintf("%s.%s", options->name_space, options->table) :
		options->metadata_location,
		.ref = relation->selector.kind == LAKE_SELECT_REF ?
		relation->selector.ref : NULL,
		.snapshot_id = relation->snapshot == NULL ? -1 :
		relation->snapshot->id,
		.metadata_location = relation->table->metadata_location,
		.pinned_at = GetCurrentTimestamp()
	};

	return pin;
}

LakeRelation *
lake_relation_open(Oid relid, const LakeOpen *how)
{
	LakeRelation *relation = palloc0(sizeof *relation);
	Relation	rel = table_open(relid, NoLock);
	Oid			server_oid = GetForeignServerIdByRelId(relid);
	LakeServerOptions *server = palloc(sizeof *server);
	LakeTableOptions *options = palloc(sizeof *options);
	ColumnScope scope;
	LakeVersion version;
	LakeErrorContext frame;

	relation->relid = relid;
	relation->name = psprintf("%s.%s",
							  get_namespace_name(RelationGetNamespace(rel)),
							  RelationGetRelationName(rel));
	lake_context_push(&frame, "opening foreign table", relation->name);
	options_get_server(server_oid, server);
	options_get_table(relid, options);
	relation->server_oid = server_oid;
	relation->server = server;
	relation->options = options;
	relation->key = lake_table_key(server, options);
	choose_selector(&relation->selector, relid, how, options);
	relation->table = open_table(server_oid, server, options,
								 rel->rd_rel->relowner, how,
								 &relation->store, &relation->pointer);
	version = resolve(relation->table, &relation->selector);
	relation->snapshot = version.snapshot;
	relation->schema = version.schema;
	relation->branch = relation->selector.kind == LAKE_SELECT_CURRENT ? "main" :
		version.is_branch ? relation->selector.ref : NULL;
	privilege_protect_errors(relation);
	if (!how->without_columns)
	{
		scope.table = relation->table;
		scope.relation_name = relation->name;
		scope.ids = binding_id_state(relation->table, options->table_uuid);
		scope.declared = lake_table_schema(relation->table, options);
		scope.read = version.schema;
		scope.in_history = how->any_version || !version.is_branch;
		binding_bind_columns(relation, &scope, RelationGetDescr(rel));
	}
	if (how->snapshot != NULL)
	{
		LakePin		pin = lake_relation_pin(relation);

		pin_show(&pin);
	}
	lake_context_pop(&frame);
	table_close(rel, NoLock);
	return relation;
}
