/*
 * The Catalog implementation for the Iceberg REST protocol.
 *
 * The server writes the metadata files, so there is nothing to prepare.
 */
#include <string.h>

#include "base/json_writer.h"
#include "base/random.h"
#include "catalogs/rest/rest_catalog.h"
#include "catalogs/rest/rest_client.h"
#include "catalogs/rest/rest_commit.h"
#include "catalogs/rest/rest_endpoint.h"
#include "catalogs/rest/rest_listing.h"
#include "catalogs/rest/rest_route.h"
#include "iceberg/iceberg_format.h"
#include "iceberg/update/commit_evidence.h"
#include "iceberg/update/rest_request.h"
#include "io/http/http.h"
#include "io/http/url.h"
#include "table/cleanup.h"
#include "table/metadata_name.h"

static const HttpResponse *ensure_namespace(Catalog *catalog, LakeArena *arena,
											const char *name_space);

static RestAccess *
access_of(Catalog *catalog)
{
	return rest_access_get(catalog->store, ((RestCatalog *) catalog)->options);
}

/* ---- registering, renaming and dropping tables ---- */

/*
 * The protocol has no conditions for these requests.  We repeat them only when
 * Iceberg's Java client does, since services are tested against that client.  The functions
 * that change the catalog throw UNKNOWN_OUTCOME if they cannot tell whether they have.
 */

/*
 * Returns the location of a table's metadata file.  Returns NULL if the table does
 * not exist, or if the catalog cannot or will not load it.
 *
 * Catalogs also list tables of other formats, and tables whose metadata file is gone.  They
 * answer for those with a refusal, or with status 500 and an error of their own.
 */
static const char *
rest_find_location(RestClient *client, LakeArena *arena, TableIdent ident)
{
	LakeArena  *scratch = lake_arena_create(arena, "REST request");
	const char *route = rest_table_route(client, scratch, ident);
	const HttpResponse *response = rest_call(client, scratch, "GET",
											 url_add_query(scratch, route, "snapshots", "refs"),
											 NULL);
	const char *location = NULL;

	/* The parameter only shortens the response. */
	if (response->status == 400)
		response = rest_call(client, scratch, "GET", route, NULL);
	if (http_succeeded(response))
		location = rest_parse_location(arena, response->body);
	else if (!rest_is_refused(scratch, response) &&
			 !(response->status == 500 && rest_parse_error(scratch, response->body).type != NULL))
		rest_check(client, scratch, response, "load table", rest_table_name(scratch, ident));
	lake_arena_destroy(scratch);
	return location;
}

/* A registration or rename */
typedef struct EntryChange
{
	RestClient *client;
	const char *location;		/* of the table's metadata file */
	const TableIdent *from;		/* NULL for a registration */
	TableIdent	to;
	bool		is_applied;
} EntryChange;

static void
confirm_change(LakeArena *arena, void *arg)
{
	EntryChange *change = arg;
	const char *location = rest_find_location(change->client, arena, change->to);

	change->is_applied = location != NULL && strcmp(location, change->location) == 0 &&
		(change->from == NULL || rest_find_location(change->client, arena, *change->from) == NULL);
}

/* Sends a change, and returns false if its new name is taken. */
static bool
post_change(EntryChange *change, LakeArena *arena, const char *route, LakeJson *body,
			const char *action, TableIdent ident)
{
	const HttpResponse *response = rest_call(change->client, arena, "POST", route, body);

	if (response->is_ambiguous && !http_succeeded(response))
		(void) http_run_guarded(confirm_change, change, 0, NULL);
	else if (response->status == 409)
		return false;
	if (!change->is_applied)
		rest_check_change(change->client, arena, response, action, rest_table_name(arena, ident));
	return true;
}

/* Registers a metadata file; false if the name is taken.  The namespace must exist. */
static bool
rest_register(RestClient *client, LakeArena *arena, TableIdent ident, const char *location)
{
	EntryChange change = {.client = client, .location = location, .to = ident};
	const char *route = rest_namespace_route(client, arena, ident.name_space, "register");
	LakeJson   *body = json_new_object(arena);

	json_add_string(body, "name", ident.name);
	json_add_string(body, "metadata-location", location);
	return post_change(&change, arena, route, body, "register table", ident);
}

static void
add_identifier(LakeArena *arena, LakeJson *object, const char *key, TableIdent ident)
{
	LakeJson   *identifier = json_add_object(object, key);

	rest_add_namespace(arena, identifier, ident.name_space);
	json_add_string(identifier, "name", ident.name);
}

/*
 * Implements CatalogOps.rename_table for a table that has been loaded as from.
 * The new namespace must exist.
 */
static CommitResult
rest_rename(RestClient *client, LakeArena *arena, const TableHandle *table,
			TableIdent from, TableIdent to)
{
	EntryChange change = {.client = client, .location = table->location, .from = &from, .to = to};
	LakeJson   *body = json_new_object(arena);

	add_identifier(arena, body, "source", from);
	add_identifier(arena, body, "destination", to);
	return post_change(&change, arena, "tables/rename", body, "rename table", from) ?
		CATALOG_OK : CATALOG_STALE;
}

/*
 * Drops whichever table has the name, and with purge has the server delete its files.
 * Returns false if there is none.
 *
 * After a lost response, the table's absence would not prove that it was dropped.  It may
 * have been renamed, and still need its files.
 */
static bool
rest_drop(RestClient *client, LakeArena *arena, TableIdent ident, bool purge)
{
	const char *route = url_add_query(arena, rest_table_route(client, arena, ident),
									  "purgeRequested", purge ? "true" : "false");
	const HttpResponse *response = rest_call(client, arena, "DELETE", route, NULL);

	if (rest_is_missing_table(arena, response) && !response->is_ambiguous)
		return false;
	rest_check_change(client, arena, response, "drop table", rest_table_name(arena, ident));
	return true;
}

/* ---- reading ---- */

static bool
load_table(Catalog *catalog, LakeArena *arena, TableIdent ident, void *snapshot,
		   TableHandle *handle)
{
	(void) snapshot;
	return rest_access_load(access_of(catalog), arena, ident, handle);
}

static void
attach(Catalog *catalog, TableIdent ident, const TableHandle *handle)
{
	rest_access_attach(access_of(catalog), ident, handle);
}

static bool
list_tables(Catalog *catalog, LakeArena *arena, const char *name_space,
			bool with_locations, CatalogEntry **entries, size_t *count)
{
	RestClient *client = access_of(catalog)->client;

	if (!rest_list_tables(catalog, client, arena, name_space, entries, count))
		return false;
	for (CatalogEntry *entry = *entries; with_locations && entry < *entries + *count; entry++)
	{
		if (entry->denial == NULL && strcmp(entry->type, "TABLE") == 0)
			entry->location = rest_find_location(client, arena, entry->ident);
	}
	return true;
}

static const char **
list_namespaces(Catalog *catalog, LakeArena *arena, const char *parent, size_t *count)
{
	return rest_list_namespaces(catalog, access_of(catalog)->client, arena, parent, count);
}

/* ---- committing ---- */

static CommitResult
commit_table(Catalog *catalog, LakeArena *arena, TableCommit *commit)
{
	return rest_commit(access_of(catalog), arena, commit);
}

static void
check_commit(Catalog *catalog, LakeArena *arena, const PlannedCommit *plan)
{
	rest_check_commit(access_of(catalog), arena, plan);
}

static bool
can_commit_tables(Catalog *catalog, LakeArena *arena)
{
	(void) arena;
	return !rest_client_has(access_of(catalog)->client, REST_NO_TRANSACTIONS);
}

/* ---- creating tables, and the remaining operations ---- */

static bool
create_namespace(Catalog *catalog, LakeArena *arena, const char *name_space, int count,
				 const KeyValue *properties)
{
	RestClient *client = access_of(catalog)->client;
	const char *dot = strrchr(name_space, '.');
	LakeJson   *body = json_new_object(arena);
	const HttpResponse *response;

	rest_add_namespace(arena, body, name_space);
	json_add_strings(json_add_object(body, "properties"), properties, count);
	if (dot != NULL)
	{
		rest_client_require(client, REST_NO_NESTING, "nested namespaces");
		ensure_namespace(catalog, arena,
						 lake_strndup(arena, name_space, (size_t) (dot - name_space)));
	}
	response = rest_call(client, arena, "POST", "namespaces", body);

	/*
	 * A repeat usually conflicts with its own first attempt.  The namespace
	 * exists anyway.
	 */
	if (response->status == 409)
		return response->is_ambiguous;
	rest_check_change(client, arena, response, "create namespace", name_space);
	return true;
}

/*
 * Creates a namespace if it is missing, and returns the response to its lookup.
 *
 * Waiting for the request that needs it to fail would not work.  Nessie reports
 * a conflict, and Iceberg's Java catalogs leave a metadata file behind, which
 * makes the directory appear to belong to two tables.
 */
static const HttpResponse *
ensure_namespace(Catalog *catalog, LakeArena *arena, const char *name_space)
{
	RestClient *client = access_of(catalog)->client;
	const char *route = url_join(arena, "namespaces",
								 rest_namespace_encode(client, arena, name_space));
	const HttpResponse *response = rest_call(client, arena, "GET", route, NULL);

	if (!rest_is_missing(arena, response))
		return response;
	(void) create_namespace(catalog, arena, name_space, 0, NULL);
	return rest_call(client, arena, "GET", route, NULL);
}

/* A table that is being created */
typedef struct Creation
{
	Catalog    *catalog;
	const TableCommit *commit;
	LakeArena  *arena;			/* for the locations */
	const char *likely;			/* the directory named after it, or NULL */
	const char *location;		/* an unused directory to propose, or NULL */
	bool		is_placed;		/* has the directory been checked or chosen? */
	bool		is_dropped;
} Creation;

/*
 * Drops the new table if it is unused.  Also delete its metadata file, since the
 * next table of this name is likely to get the same directory.
 */
static void
drop_if_unchanged(LakeArena *arena, void *arg)
{
	Creation   *creation = arg;
	Catalog    *catalog = creation->catalog;
	ObjectStore *store = catalog->store;
	RestClient *client = access_of(catalog)->client;
	TableIdent	ident = creation->commit->ident;
	TableHandle handle;

	if (!rest_access_find(access_of(catalog), arena, ident, &handle) ||
		strcmp(handle.location, creation->commit->current.location) != 0)
		return;
	creation->is_dropped = rest_drop(client, arena, ident,
									 rest_client_has(client, REST_NEEDS_PURGE));
	if (creation->is_dropped && !store->is_managed &&
		has_metadata_name(location_name(handle.location)) &&
		lake_store_allows(store, arena, lake_store_canonical(store, arena, handle.location)) &&
		handle.format->cleanup->allows_deletion(handle.format->open(arena, store, &handle)))
		(void) lake_store_try_remove(store, lake_store_new_path(store, arena, handle.location));
}

static bool
undo_create(Catalog *catalog, const TableCommit *commit)
{
	Creation	creation = {.catalog = catalog, .commit = commit};
	StoreError	error;

	if (!http_run_cleanup(drop_if_unchanged, &creation, &error))
		lake_log(LAKE_LOG_WARNING, "could not remove new table \"%s.%s\" from %s: %s",
				 commit->ident.name_space, commit->ident.name, catalog->description, error.message);
	return creation.is_dropped;
}

/* Proposes a sibling of root if directory has more than own_files entries. */
static void
check_directory(Creation *creation, LakeArena *scratch, const char *root,
				const char *directory, size_t own_files)
{
	ObjectStore *store = creation->catalog->store;
	const char *path = lake_store_canonical(store, scratch, directory);
	LakeListEntry *entries;
	size_t		count;
	unsigned long long suffix;

	if (!lake_store_allows(store, scratch, path))
		return;
	if (lake_store_list_path(store, scratch, path, &entries, &count) && count > own_files)
	{
		random_fill(&suffix, sizeof suffix);
		creation->location = lake_printf(creation->arena, "%s-%016llx", root, suffix);
	}
	creation->is_placed = true;
}

/*
 * Checks the directory that is named after the table, before creating it.  That is left to
 * check_actual_directory() if only the new table's settings can tell which host has the directory.
 */
static void
check_likely_directory(LakeArena *scratch, void *arg)
{
	Creation   *creation = arg;
	const RestAccess *access = access_of(creation->catalog);
	const char *path = lake_store_canonical(creation->catalog->store, scratch, creation->likely);

	if (rest_endpoint_is_default(access->properties, path) &&
		rest_client_service(access->client)->aws_name == NULL)
		return;
	check_directory(creation, scratch, creation->likely, creation->likely, 0);
}

/*
 * Sets the directory that is named after the table, if its namespace has a location.  If
 * the server is to get one from us, a single allowed location can stand for the warehouse.
 */
static void
find_likely_directory(Creation *creation, const HttpResponse *name_space)
{
	LakeArena  *arena = creation->arena;
	const LakePathRules *rules = creation->catalog->store->rules;
	TableIdent	ident = creation->commit->ident;
	const char *parent = !http_succeeded(name_space) ? NULL :
		rest_parse_namespace_location(arena, name_space->body);

	if (parent == NULL && rules->allowed_count == 1 &&
		rest_client_has(access_of(creation->catalog)->client, REST_NEEDS_LOCATION))
		parent = lake_printf(arena, "%s/%s.db", rules->allowed[0], ident.name_space);
	if (parent != NULL && strchr(ident.name, '/') == NULL && strchr(ident.name_space, '/') == NULL)
		creation->likely = location_join(arena, parent, ident.name);
}

/* Checks the new table's directory, and drops the table if it was in use. */
static void
check_actual_directory(LakeArena *scratch, void *arg)
{
	Creation   *creation = arg;
	Catalog    *catalog = creation->catalog;
	const TableCommit *commit = creation->commit;
	const char *directory = location_parent(scratch, commit->current.location);
	const char *root = location_parent(scratch, directory);

	if (strcmp(location_name(root), commit->ident.name) != 0 ||
		lake_store_maps_to_local(catalog->store, scratch, root))
		return;
	attach(catalog, commit->ident, &commit->current);
	if (catalog->store->is_managed)
		return;
	check_directory(creation, scratch, root, directory, 1);
	if (creation->location != NULL)
		drop_if_unchanged(scratch, creation);
}

/* Sends a CreateTableRequest.  location, unless NULL, replaces that of the updates. */
static const HttpResponse *
send_creation(RestClient *client, LakeArena *arena, const TableCommit *commit, const char *location)
{
	LakeJson   *body = rest_create_request(arena, commit->ident.name, commit->updates);

	if (location != NULL)
		json_add_string(body, "location", location);
	return rest_call(client, arena, "POST",
					 rest_namespace_route(client, arena, commit->ident.name_space, "tables"), body);
}

static bool
asks_for_location(LakeArena *arena, const HttpResponse *response)
{
	const char *message = response->status != 400 ? NULL :
		rest_parse_error(arena, response->body).message;

	return message != NULL &&
		(strstr(message, "location") != NULL || strstr(message, "Location") != NULL);
}

/*
 * Creates the table and sets commit->current; false if the name is taken.  Some servers
 * reject any location from a client, and others insist on one.
 */
static bool
post_table(const Creation *creation, TableCommit *commit)
{
	Catalog    *catalog = creation->catalog;
	LakeArena  *arena = creation->arena;
	RestClient *client = access_of(catalog)->client;
	TableIdent	ident = commit->ident;
	bool		needs_location = rest_client_has(client, REST_NEEDS_LOCATION);
	const char *proposal = creation->location == NULL && needs_location ? creation->likely :
		creation->location;
	const HttpResponse *response = send_creation(client, arena, commit, proposal);
	RestTable	created;

	/*
	 * A repeat can be refused because the first attempt has created the
	 * table.
	 */
	if (response->is_ambiguous)
		rest_check_change(client, arena, response, "create table", rest_table_name(arena, ident));
	else if (proposal != NULL && !needs_location &&
			 (response->status == 400 || response->status == 403))
		response = send_creation(client, arena, commit, NULL);
	else if (proposal == NULL && creation->likely != NULL && asks_for_location(arena, response))
		response = send_creation(client, arena, commit, creation->likely);
	if (response->status == 409 && !response->is_ambiguous)
		return false;
	rest_check_change(client, arena, response, "create table", rest_table_name(arena, ident));
	created = rest_parse_table(arena, response->body);
	commit->current.format = catalog->format;
	commit->current.location = created.location;
	commit->current.metadata = created.metadata;
	return true;
}

/*
 * Many servers would reuse the directory of a dropped or renamed table of the
 * same name, after which neither table's files could be deleted.  We propose
 * another location then.  With only vended credentials, we can look at the
 * directory only once the table exists, and may have to create it again.
 */
static bool
create_new_table(Catalog *catalog, LakeArena *arena, TableCommit *commit)
{
	TableIdent	ident = commit->ident;
	const char *name = rest_table_name(arena, ident);
	Creation	creation = {.catalog = catalog, .commit = commit, .arena = arena};
	RestClient *client = access_of(catalog)->client;
	const HttpResponse *name_space;
	const char *ignored;
	StoreError	error;
	TableHandle survivor;

	/* Reject a name that could not be loaded afterwards. */
	(void) rest_table_route(client, arena, ident);
	creation.is_placed = json_find(rest_create_request(arena, ident.name, commit->updates),
								   "location") != NULL;
	name_space = ensure_namespace(catalog, arena, ident.name_space);
	rest_access_note_defaults(access_of(catalog), arena);
	if (!creation.is_placed && !catalog->store->is_managed)
		find_likely_directory(&creation, name_space);
	if (creation.likely != NULL)
		(void) http_run_guarded(check_likely_directory, &creation, 0, NULL);
	else if (!creation.is_placed && rest_client_has(client, REST_NEEDS_LOCATION))
		lake_throw_hint(LAKE_ERROR_INVALID,
						"Set the table's option location, or give its namespace a location.",
						"%s requires a location for the new table \"%s\"",
						rest_client_service(client)->title, name);
	if (!post_table(&creation, commit))
		return false;

	/*
	 * The directory may be unreadable, but a failed drop may have taken
	 * effect.
	 */
	if (!creation.is_placed && !http_run_guarded(check_actual_directory, &creation, 0, &error) &&
		creation.location != NULL && !creation.is_dropped &&
		!load_table(catalog, arena, ident, NULL, &survivor))
		store_error_throw(&error);
	if (creation.is_dropped && !post_table(&creation, commit))
		return false;
	ignored = iceberg_find_ignored(arena, commit->updates, NULL,
								   catalog->format->open(arena, catalog->store, &commit->current));
	if (ignored != NULL)
	{
		(void) undo_create(catalog, commit);
		lake_throw(LAKE_ERROR_UNSUPPORTED, "REST catalog ignored the %s of table \"%s\"",
				   ignored, name);
	}
	return true;
}

static bool
create_table(Catalog *catalog, LakeArena *arena, TableCommit *commit)
{
	if (commit->updates != NULL)
		return create_new_table(catalog, arena, commit);
	rest_client_require(access_of(catalog)->client, REST_NO_REGISTER, "registering tables");
	(void) ensure_namespace(catalog, arena, commit->ident.name_space);
	return rest_register(access_of(catalog)->client, arena, commit->ident, commit->metadata_file);
}

/*
 * The table can still change between the two requests, because a drop has no conditions.
 * Without expected, its metadata is not parsed, so that unsupported tables can be dropped.
 */
static CommitResult
drop_table(Catalog *catalog, LakeArena *arena, TableIdent ident, const LakeTable *expected,
		   bool purge, TableHandle *last)
{
	RestClient *client = access_of(catalog)->client;

	if (purge)
		rest_client_require(client, REST_NO_PURGE, "purging tables");
	else if (rest_client_has(client, REST_NEEDS_PURGE))
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED, "Pass purge => true to delete the files too.",
						"%s does not support dropping a table without its files",
						rest_client_service(client)->title);
	if (purge && expected != NULL && !expected->format->cleanup->allows_deletion(expected) &&
		!rest_client_has(client, REST_DISABLES_GC))
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED, "The files might belong to other tables.",
						"cannot purge lake table \"%s\" because its property gc.enabled is false",
						rest_table_name(arena, ident));
	if (!rest_access_find(access_of(catalog), arena, ident, last))
		return CATALOG_GONE;
	if (expected != NULL && strcmp(last->location, expected->metadata_location) != 0 &&
		(purge || !format_is_same_table(expected, last->format->open(arena, catalog->store, last))))
		return CATALOG_STALE;

	/* Vended credentials end with the table. */
	last->storage_config = NULL;
	return rest_drop(client, arena, ident, purge) ? CATALOG_OK : CATALOG_GONE;
}

static void
check_location(Catalog *catalog, LakeArena *arena, const char *location)
{
	RestAccess *access = access_of(catalog);

	rest_access_note_defaults(access, arena);
	rest_endpoints_check(arena, access->endpoints, access->properties,
						 location_normalize(arena, location));
}

static CommitResult
rename_table(Catalog *catalog, LakeArena *arena, TableIdent from, TableIdent to)
{
	RestClient *client = access_of(catalog)->client;
	TableHandle handle;

	rest_client_require(client, REST_NO_RENAME, "renaming tables");
	(void) rest_table_route(client, arena, to);
	if (!rest_access_find(access_of(catalog), arena, from, &handle))
		return CATALOG_GONE;
	(void) ensure_namespace(catalog, arena, to.name_space);
	return rest_rename(client, arena, &handle, from, to);
}

static const CatalogOps rest_ops = {
	.name = "rest",
	.capabilities = CATALOG_CAN_COMMIT | CATALOG_CAN_MANAGE | CATALOG_CAN_RENAME |
	CATALOG_CAN_PURGE | CATALOG_NEEDS_NETWORK | CATALOG_WRITES_METADATA,
	.load_table = load_table,
	.attach = attach,
	.list_tables = list_tables,
	.list_namespaces = list_namespaces,
	.check_commit = check_commit,
	.commit = commit_table,
	.can_commit_tables = can_commit_tables,
	.create_table = create_table,
	.undo_create = undo_create,
	.drop_table = drop_table,
	.check_location = check_location,
	.rename_table = rename_table,
	.create_namespace = create_namespace
};

Catalog *
rest_catalog_create(LakeArena *arena, ObjectStore *store, RemoteOptions *options)
{
	RestCatalog *catalog = lake_alloc(arena, sizeof *catalog);
	const char *uri = store == NULL ? NULL : properties_get(options->properties, "uri");

	catalog->base.ops = &rest_ops;
	catalog->base.store = store;
	catalog->base.format = &iceberg_format;
	catalog->base.description = uri == NULL ? "REST catalog" :
		lake_printf(arena, "REST catalog \"%s\"", uri);
	catalog->options = options;

	/* A backend takes its cache scope from the delegate when it connects. */
	if (store != NULL)
		catalog->base.table_defaults =
			rest_client_service(rest_access_get(store, options)->client)->table_defaults;
	return &catalog->base;
}
