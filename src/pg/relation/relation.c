/*
 * Resolution of a foreign table to a version of a lake table.
 *
 * Opening a relation checks privileges, derives the allowed paths, loads a
 * metadata file and binds columns to fields.  Only the options in the system
 * catalogs are trusted.  The store checks each path found in lake metadata
 * against them.
 */
#include "postgres.h"

#include "access/table.h"
#include "catalog/pg_authid.h"
#include "foreign/fdwapi.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/timestamp.h"

#include "base/text.h"
#include "io/cache_access.h"
#include "io/file.h"
#include "pg/catalog/catalog_identity.h"
#include "pg/catalog/metadata_cache.h"
#include "pg/catalog/registry.h"
#include "pg/config/selector.h"
#include "pg/relation/access.h"
#include "pg/relation/column_binding.h"
#include "pg/relation/managed_record.h"
#include "pg/relation/privilege.h"
#include "pg/relation/relation.h"
#include "pg/relation/replica.h"
#include "pg/relation/seen_check.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "table/history.h"

/* ---- privileges and allowed paths ---- */

/* By default USAGE is not enough, because it would grant access to every lake table. */
bool
server_may_map(const ForeignServer *server, const LakeServerOptions *options, Oid role)
{
	return options->mapping_by_usage ?
		compat_server_usage_aclcheck(server->serverid, role) == ACLCHECK_OK :
		has_privs_of_role(role, server->owner);
}

void
server_check_may_map(const ForeignServer *server, const LakeServerOptions *options, Oid role)
{
	if (server_may_map(server, options, role))
		return;
	ereport(ERROR,
			errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
			errmsg("role \"%s\" is not allowed to map tables of server \"%s\"",
				   GetUserNameFromId(role, false), server->servername),
			options->mapping_by_usage ?
			errhint("Grant USAGE on the server to the role.") :
			errhint("Make the role a member of the server owner's role, or set the server's mapping option to 'usage'."));
}

/*
 * May a foreign table of this owner reach its lake table?  For a managed table, USAGE is
 * enough, because its owner cannot choose which lake table that is.
 */
static bool
may_reach(const ForeignServer *server, const LakeServerOptions *options,
		  const LakeTableOptions *table, Oid owner)
{
	return server_may_map(server, options, owner) ||
		(managed_is_bound(table) &&
		 compat_server_usage_aclcheck(server->serverid, owner) == ACLCHECK_OK);
}

ObjectStore *
lake_server_store(Oid server_oid, Oid role)
{
	ForeignServer *server = GetForeignServer(server_oid);
	LakeServerOptions options;
	ObjectStore *store;

	options_get_server(server_oid, &options);
	server_check_may_map(server, &options, role);
	store = lake_store_create(&options, NULL);
	access_check_store(&options, store);
	return store;
}

ObjectStore *
lake_writing_store(Oid server_oid, Oid role)
{
	ForeignServer *server = GetForeignServer(server_oid);
	ObjectStore *store = lake_server_store(server_oid, role);

	if (path_rules_have_local(store->rules) &&
		!has_privs_of_role(server->owner, ROLE_PG_WRITE_SERVER_FILES))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("owner \"%s\" of server \"%s\" is not allowed to write files",
					   GetUserNameFromId(server->owner, false),
					   server->servername),
				errhint("Grant role \"%s\" to the server's owner.",
						"pg_write_server_files"));
	catalog_identity_check_write();
	store->durable = enableFsync;
	return store;
}

/* ---- loading metadata ---- */

const char *
lake_relation_key(Oid relid)
{
	Oid			owner = relation_owner(relid);
	LakeServerOptions server;
	LakeTableOptions table;
	Oid			server_oid;

	if (!OidIsValid(owner))
		return NULL;
	server_oid = GetForeignServerIdByRelId(relid);
	options_get_server(server_oid, &server);
	options_get_table(relid, &table);
	if (!may_reach(GetForeignServer(server_oid), &server, &table, owner))
		return NULL;
	return lake_table_key(&server, &table);
}

bool
relation_pins_by_snapshot(const LakeRelation *relation)
{
	return catalog_has(relation->catalog, CATALOG_JOINS_TRANSACTION | CATALOG_NEEDS_NO_PIN);
}

void
lake_relation_connect(LakeRelation *relation, Oid role, Oid user)
{
	ForeignServer *foreign = GetForeignServer(relation->server_oid);
	LakeServerOptions *server = palloc(sizeof *server);

	options_get_server(relation->server_oid, server);
	access_check_location(server, relation->options, role);
	if (!may_reach(foreign, server, relation->options, role))
	{
		if (managed_is_bound(relation->options))
			ereport(ERROR,
					errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
					errmsg("permission denied for foreign server %s", foreign->servername),
					errhint("Grant USAGE on the server to role \"%s\", which owns the table.",
							GetUserNameFromId(role, false)));
		server_check_may_map(foreign, server, role);
	}
	if (OidIsValid(user))
		server->user = user;
	access_check_table(server, relation->options, role);
	relation->server = server;
	relation->key = lake_table_key(server, relation->options);
	relation->store = lake_store_create(server, relation->options);
	access_check_store(server, relation->store);
	relation->catalog = registry_catalog(server, relation->options, relation->store);
	relation->access = access_register(relation->key, relation->catalog, server,
									   relation->options);
}

/*
 * Error context callback for a missing metadata file.  A transactional catalog
 * is restored with the database, so its entry can be older than the files.
 */
static void
suggest_repair(void *arg)
{
	const Catalog *catalog = arg;
	const char *other = "";

	if (!catalog_has(catalog, CATALOG_JOINS_TRANSACTION) || geterrcode() != ERRCODE_UNDEFINED_FILE)
		return;

	/* errhint() replaces the store's hint, and either one can be right. */
	for (const StoreBackend *backend = catalog->store->backends; backend != NULL;
		 backend = backend->next)
	{
		if (backend->missing_hint != NULL)
			other = backend->missing_hint;
	}
	errhint("%s%sIf this database was restored or promoted, and replaces its original, "
			"call lake.claim_catalog() to repair its tables.",
			other, other[0] == '\0' ? "" : "  ");
}

/*
 * Writers outside this database delete a metadata file after a few more commits,
 * long before its snapshots expire.  So a transaction that stays at one version
 * keeps the metadata.  Once the file is gone, it is opened as inline metadata, which
 * reaches parallel workers too.  Until then, opening the file checks our access and
 * detects a recreated table.
 */
static const LakeTable *
open_metadata(const LakeRelation *relation, const TableHandle *handle)
{
	PinnedMetadata *pinned = handle->metadata != NULL || handle->format->metadata_text == NULL ?
		NULL : pin_metadata(relation->key, handle->location);
	TableHandle source = *handle;
	LakeFileStatus status;

	if (pinned != NULL && pinned->table == NULL)
	{
		pinned->table = metadata_cache_open(relation->store, handle, TopTransactionContext);
		pinned->server_oid = relation->server_oid;
		pinned->user = relation->server->user;
		return pinned->table;
	}
	if (pinned != NULL && pinned->server_oid == relation->server_oid &&
		pinned->user == relation->server->user &&
		!lake_file_find_status(relation->store, lake_current_arena(), handle->location, &status))
	{
		LakeBytes	text = handle->format->metadata_text(lake_current_arena(), pinned->table);

		source.metadata = pnstrdup((const char *) text.data, text.len);
	}
	return metadata_cache_open(relation->store, &source, CurrentMemoryContext);
}

/*
 * Tells the store which data files it can cache by name.  An Iceberg table with a name mapping
 * may have imported any file, under a name that can be reused.  A table that is read from a log
 * always has a mapping, but imports files by a conversion, which assigns a new UUID.
 */
static void
identify_own_files(ObjectStore *store, const LakeTable *table)
{
	bool		has_log = table->format->history->refs == history_linear_refs;

	store->table_uuid = text_copy_or_null(store->arena, table->uuid);
	store->own_prefix = NULL;
	if (table->uuid == NULL)
		return;
	if (table->name_mapping == NULL)
		store->own_prefix = "";
	else if (has_log && table->location != NULL)
		store->own_prefix = location_join(store->arena, table->location, "");
}

/*
 * Metadata can claim any location or UUID, so a table is identified by where that metadata lies.
 * The UUID only separates the tables that share that directory.  It can be any string, and must not
 * pass for a subdirectory.
 */
static void
identify_table(const LakeRelation *relation, const TableHandle *handle)
{
	ObjectStore *store = relation->store;
	LakeArena  *arena = store->arena;
	const char *uuid = relation->table->uuid;
	const char *directory;

	if (relation->options->location != NULL ||
		!lake_store_is_remote(store, arena, handle->location))
		return;
	store->metadata_directory =
		location_parent(arena, lake_store_canonical(store, arena, handle->location));

	/* In a bucket, "a//b" has other permissions than its canonical form. */
	directory = location_parent(arena, handle->location);
	store->table_identity =
		registry_table_identity(arena, relation->server, relation->options,
								lake_printf(arena, "%zu:%s%s", strlen(directory), directory,
											uuid == NULL ? "" : uuid));
}

void
lake_relation_move(LakeRelation *relation, const TableHandle *handle)
{
	Catalog    *catalog = relation->catalog;
	ErrorContextCallback callback = {
		.previous = error_context_stack,
		.callback = suggest_repair,
		.arg = catalog
	};

	catalog_attach(catalog, options_ident(relation->options), handle);
	relation->storage_config = handle->storage_config == NULL ? NULL :
		pstrdup(handle->storage_config);
	error_context_stack = &callback;
	relation->table = open_metadata(relation, handle);
	error_context_stack = callback.previous;
	identify_own_files(relation->store, relation->table);
	identify_table(relation, handle);
	if (managed_is_replaced(relation->options, relation->table))
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_TABLE),
				errmsg("lake table \"%s\" has been replaced by another table of the same name",
					   name_from_lake(options_table_name(relation->options))),
				errhint("To map the new table, drop the foreign table's option \"managed\"."));
	if (relation->table->uuid != NULL &&
		!pin_confirm(relation->key, handle->location, relation->table->uuid))
		ereport(ERROR,
				errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				errmsg("could not serialize access to lake table \"%s\" due to a concurrent commit",
					   name_from_lake(options_table_name(relation->options))),
				errdetail("The table has been replaced by another table of the same name."),
				errhint("The transaction might succeed if retried."));
	access_check_version(relation->key, relation->access, catalog,
						 options_ident(relation->options), relation->table);
}

TableHandle
lake_relation_handle(const LakeRelation *relation)
{
	TableHandle handle = {
		.format = relation->table->format,
		.location = relation->table->metadata_location,
		.metadata = relation->table->inline_metadata,
		.storage_config = relation->storage_config
	};

	return handle;
}

const LakeTable *
lake_table_at(const LakeRelation *relation, const char *metadata_location)
{
	const LakeTable *current = relation->table;
	TableHandle handle = {
		.format = current == NULL ? relation->catalog->format : current->format,
		.location = metadata_location
	};

	if (current != NULL && strcmp(current->metadata_location, metadata_location) == 0)
		handle.metadata = current->inline_metadata;
	return open_metadata(relation, &handle);
}

LakeVersion
relation_resolve(const LakeRelation *relation, const LakeSelector *selector)
{
	const LakeTable *table = relation->table;

	return table->format->resolve(lake_arena_of(CurrentMemoryContext), table,
								  relation->store, selector);
}

const LakeSchema *
relation_snapshot_schema(const LakeRelation *relation, int64 snapshot_id)
{
	const LakeSelector selector = {.kind = LAKE_SELECT_SNAPSHOT, .snapshot_id = snapshot_id};

	return relation_resolve(relation, &selector).schema;
}

HistoryPeriod
relation_period(const LakeRelation *relation, int64 first_id, int64 last_id)
{
	return history_period_of(lake_current_arena(), relation->table, relation->store,
							 (CommitRange) {first_id, last_id});
}

const HistoryView *
relation_history(const LakeRelation *relation, HistoryPeriod period)
{
	return history_view(lake_current_arena(), relation->table, relation->store, period);
}

const LakeTable *
lake_metadata_open(Oid server_oid, const char *metadata_location, Oid role)
{
	const TableHandle handle = registry_file_handle(metadata_location);
	ObjectStore *store = lake_server_store(server_oid, role);

	/* A catalog entry must not name a file that survives only in a cache. */
	store->cache = NULL;
	store->disk_cache = NULL;
	return metadata_cache_open(store, &handle, CurrentMemoryContext);
}

/* ---- choosing a version ---- */

/* Precedence, highest first: lake.at, table options, session settings. */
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

/*
 * A table without the session's branch is read at main, so that a load can join other tables.
 * The setting then has no effect, and needs no privilege.
 */
static void
apply_session_branch(LakeRelation *relation)
{
	/* Plain files have no history, and listing their refs is an error. */
	if (relation->table->format->commit_build == NULL ||
		table_find_ref(lake_current_arena(), relation->table, relation->selector.ref) == NULL)
		relation->selector = (LakeSelector) {LAKE_SELECT_CURRENT};
	else
		selector_check_setting(relation->relid, "lakefdw.branch", relation->selector.ref);
}

PinInfo
lake_relation_pin(const LakeRelation *relation)
{
	const LakeTableOptions *options = relation->options;
	bool		in_catalog = options_path(options) == NULL;
	const char *ref = relation->selector.kind == LAKE_SELECT_REF ? relation->selector.ref : NULL;
	int64		snapshot_id = relation->snapshot == NULL ? -1 : relation->snapshot->id;
	PinInfo		pin = {
		.relid = relation->relid,
		.key = relation->key,
		.catalog = in_catalog ? relation->server->catalog : NULL,
		.ident = options_table_name(options),
		.ref = ref,
		.snapshot_id = snapshot_id,
		.metadata_location = relation->table->metadata_location,
		.pinned_at = GetCurrentTimestamp()
	};

	return pin;
}

void
lake_relation_show_pin(const LakeRelation *relation)
{
	PinInfo		pin = lake_relation_pin(relation);

	pin_show(&pin);
}

LakeRelation *
lake_relation_create(Oid relid, const LakeOpen *how)
{
	LakeRelation *relation = palloc0(sizeof *relation);
	Relation	rel = table_open(relid, NoLock);
	Oid			server_oid = GetForeignServerIdByRelId(relid);
	LakeTableOptions *options = palloc(sizeof *options);
	LakeErrorContext error_context;

	relation->relid = relid;
	relation->name = psprintf("%s.%s",
							  get_namespace_name(RelationGetNamespace(rel)),
							  RelationGetRelationName(rel));
	lake_context_push(&error_context, OPENING_RELATION, relation->name);
	options_get_table(relid, options);
	relation->server_oid = server_oid;
	relation->options = options;
	relation->is_replica = replica_table.is_replica(relid);
	choose_selector(&relation->selector, relid, how, options);
	lake_relation_connect(relation, rel->rd_rel->relowner, how->user);
	relation->store->uncommitted = how->uncommitted;
	relation->store->defers_checks = how->defers_checks;
	lake_context_pop(&error_context);
	table_close(rel, NoLock);
	return relation;
}

void
lake_relation_bind_columns(LakeRelation *relation, bool any_version)
{
	Relation	rel = table_open(relation->relid, NoLock);
	ColumnScope scope = {
		.table = relation->table,
		.relation_name = relation->name,
		.ids = binding_id_state(relation->table, relation->options->table_uuid),
		.declared = relation_resolve(relation, &relation->options->selector).schema,
		.read = relation->schema,
		.in_history = any_version || relation->branch == NULL,
		.any_version = any_version
	};

	binding_bind_columns(relation, &scope, RelationGetDescr(rel));
	table_close(rel, NoLock);
}

void
lake_relation_bind(LakeRelation *relation, const TableHandle *handle,
				   const LakeOpen *how)
{
	const LakeTableOptions *options = relation->options;
	LakeVersion version;
	LakeErrorContext error_context;

	lake_context_push(&error_context, OPENING_RELATION, relation->name);
	lake_relation_move(relation, handle);
	seen_check_table(relation->relid, options, relation->table);

	/* The error for an unknown version describes the table's history. */
	if (relation->selector.kind != LAKE_SELECT_CURRENT)
		cache_access_finish(relation->store);
	if (relation->selector.kind == LAKE_SELECT_REF && how->selector == NULL &&
		options->selector.kind == LAKE_SELECT_CURRENT)
		apply_session_branch(relation);
	version = relation_resolve(relation, &relation->selector);
	relation->snapshot = version.snapshot;
	relation->schema = version.schema;
	relation->branch = relation->selector.kind == LAKE_SELECT_CURRENT ? "main" :
		version.is_branch ? relation->selector.ref : NULL;
	privilege_protect_errors(relation);
	if (!how->without_columns)
		lake_relation_bind_columns(relation, how->any_version);
	lake_context_pop(&error_context);
}

void
lake_relation_bind_declared(LakeRelation *relation)
{
	Relation	rel = table_open(relation->relid, NoLock);

	relation->table = NULL;
	relation->snapshot = NULL;
	relation->schema = NULL;
	relation->branch = NULL;
	binding_bind_columns(relation, NULL, RelationGetDescr(rel));
	table_close(rel, NoLock);
}

CommitStats *
relation_commit_stats(const LakeRelation *relation)
{
	return commit_stats_of(relation->key, psprintf("%s.%s", relation->options->name_space,
												   relation->options->table));
}
