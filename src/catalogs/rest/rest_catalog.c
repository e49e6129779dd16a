/*
 * The Catalog implementation for the Iceberg REST protocol.
 *
 * The server writes the metadata files, so there is nothing to prepare.
 */
#include <string.h>

#include "base/json_writer.h"
#include "base/random.h"
#include "catalogs/rest/rest_catalog.h"
#include "catalogs/rest/rest_commit.h"
#include "catalogs/rest/rest_listing.h"
#include "catalogs/rest/rest_reconcile.h"
#include "catalogs/rest/rest_verify.h"
#include "iceberg/iceberg_format.h"
#include "iceberg/update/rest_request.h"
#include "io/http/http.h"
#include "io/http/url.h"
#include "table/cleanup.h"
#include "table/metadata_name.h"

typedef struct RestCatalog
{
	Catalog		base;
	RemoteOptions *options;
} RestCatalog;

static const HttpResponse *ensure_namespace(Catalog *catalog, LakeArena *arena,
											const char *name_space);

static RestAccess *
access_of(Catalog *catalog)
{
	return rest_access_get(catalog->store, ((RestCatalog *) catalog)->options);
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

/* Return NULL if the table is gone, or if we may list it but not load it. */
static const char *
find_location(RestClient *client, LakeArena *arena, TableIdent ident)
{
	LakeArena  *scratch = lake_arena_create(arena, "REST request");
	const char *route = url_add_query(scratch, rest_table_route(client, scratch, ident),
									  "snapshots", "refs");
	const HttpResponse *response = rest_call(client, scratch, "GET", route, NULL);
	const char *location = NULL;

	if (response->status != 403 && !rest_is_missing(scratch, response))
	{
		rest_check(client, scratch, response, "load table", rest_table_name(scratch, ident));
		location = lake_strdup(arena, rest_parse_table(scratch, response->body).location);
	}
	lake_arena_destroy(scratch);
	return location;
}

static bool
list_tables(Catalog *catalog, LakeArena *arena, const char *name_space,
			bool with_locations, CatalogEntry **entries, size_t *count)
{
	RestClient *client = access_of(catalog)->client;

	if (!rest_list_tables(client, arena, name_space, entries, count))
		return false;
	for (size_t i = 0; with_locations && i < *count; i++)
		(*entries)[i].location = find_location(client, arena, (*entries)[i].ident);
	return true;
}

/* ---- committing ---- */

static CommitResult
commit_table(Catalog *catalog, LakeArena *arena, TableCommit *commit)
{
	return rest_commit(access_of(catalog), arena, &commit, 1);
}

/* The endpoint is among those assumed of a server that lists none. */
static bool
can_commit_tables(Catalog *catalog, LakeArena *arena)
{
	const RestConfig *config = rest_client_config(access_of(catalog)->client);

	(void) arena;
	return config->endpoints == NULL ||
		rest_config_lists(config, "POST /v1/{prefix}/transactions/commit");
}

static CommitResult
commit_tables(Catalog *catalog, LakeArena *arena, TableCommit *const *commits, int count)
{
	return rest_commit(access_of(catalog), arena, commits, count);
}

static void
reconcile(Catalog *catalog, LakeArena *arena, TableIdent ident, const LakeTable *base,
		  const LakeTable *current, const char *evidence)
{
	rest_reconcile(access_of(catalog), arena, ident, base, current, evidence);
}

/* ---- creating and dropping ---- */

/* Like rest_check(), for a request that changes the catalog. */
static void
check_change(RestClient *client, LakeArena *arena, const HttpResponse *response,
			 const char *action, const char *name)
{
	if (response->is_ambiguous)
		lake_throw_hint(LAKE_ERROR_UNKNOWN_OUTCOME,
						"Check the catalog before trying again.",
						"outcome of request to %s \"%s\" is unknown: %s", action, name,
						response->status == 0 ? response->failure :
						lake_printf(arena, "HTTP status %d", response->status));
	rest_check(client, arena, response, action, name);
}

static void
add_namespace(LakeArena *arena, LakeJson *object, const char *name_space)
{
	LakeJson   *array = json_add_array(object, "namespace");
	int			depth;
	const char **levels = rest_namespace_levels(arena, name_space, &depth);

	for (int i = 0; i < depth; i++)
		json_push_string(array, levels[i]);
}

static bool
create_namespace(Catalog *catalog, LakeArena *arena, const char *name_space, int count,
				 const char *const *properties)
{
	RestClient *client = access_of(catalog)->client;
	const char *dot = strrchr(name_space, '.');
	LakeJson   *body = json_new_object(arena);
	const HttpResponse *response;

	add_namespace(arena, body, name_space);
	json_add_strings(json_add_object(body, "properties"), properties, count);
	if (dot != NULL)
		ensure_namespace(catalog, arena,
						 lake_strndup(arena, name_space, (size_t) (dot - name_space)));
	response = rest_call(client, arena, "POST", "namespaces", body);
	if (response->status == 409)
		return false;
	check_change(client, arena, response, "create namespace", name_space);
	return true;
}

/*
 * Create a namespace if it is missing, and return the response to its lookup.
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

	if (rest_is_missing(arena, response))
		(void) create_namespace(catalog, arena, name_space, 0, NULL);
	return response;
}

static const HttpResponse *
post_in_namespace(Catalog *catalog, LakeArena *arena, const char *name_space,
				  const char *route, LakeJson *body)
{
	ensure_namespace(catalog, arena, name_space);
	return rest_call(access_of(catalog)->client, arena, "POST", route, body);
}

static bool
delete_entry(RestClient *client, LakeArena *arena, TableIdent ident)
{
	const char *route = url_add_query(arena, rest_table_route(client, arena, ident),
									  "purgeRequested", "false");
	const HttpResponse *response = rest_call(client, arena, "DELETE", route, NULL);

	if (rest_is_missing(arena, response))
		return false;
	check_change(client, arena, response, "drop table", rest_table_name(arena, ident));
	return true;
}

/* The server chooses the location. */
static const char *
default_location(Catalog *catalog, LakeArena *arena, TableIdent ident)
{
	(void) catalog;
	(void) arena;
	(void) ident;
	return NULL;
}

typedef struct Placement
{
	ObjectStore *store;
	LakeArena  *arena;
	const HttpResponse *name_space; /* a GetNamespaceResponse */
	const char *name;
	const char *location;		/* the result, or NULL */
} Placement;

/* Choose a unique directory if the one named after the table contains files. */
static void
avoid_used_directory(LakeArena *scratch, void *arg)
{
	Placement  *placement = arg;
	ObjectStore *store = placement->store;
	LakeJson   *json = json_parse(scratch, placement->name_space->body, "namespace");
	const char *directory;
	const char *path;
	LakeListEntry *entries;
	size_t		count;
	unsigned long long suffix;

	if ((json = json_find(json, "properties")) == NULL ||
		(json = json_find(json, "location")) == NULL)
		return;
	directory = location_join(scratch, rest_parse_string(scratch, json, "location"),
							  placement->name);
	path = lake_store_canonical(store, scratch, directory);
	if (!lake_store_allows(store, scratch, path) ||
		!lake_store_list_path(store, scratch, path, &entries, &count) || count == 0)
		return;
	random_fill(&suffix, sizeof suffix);
	placement->location = lake_printf(placement->arena, "%s-%016llx", directory, suffix);
}

/*
 * Send a CreateTableRequest.
 *
 * Many servers would reuse the directory of a dropped or renamed table of the
 * same name, after which neither table's files could be deleted.  We propose
 * another location then.  If we cannot list the directory, or the server rejects
 * the proposal, the choice remains with the server.
 */
static const HttpResponse *
post_table(Catalog *catalog, LakeArena *arena, const TableCommit *commit)
{
	RestClient *client = access_of(catalog)->client;
	TableIdent	ident = commit->ident;
	const char *route = rest_namespace_route(client, arena, ident.name_space, "tables");
	LakeJson   *body = rest_create_request(arena, ident.name, commit->updates, false);
	Placement	placement = {.store = catalog->store, .arena = arena, .name = ident.name};

	placement.name_space = ensure_namespace(catalog, arena, ident.name_space);
	if (http_succeeded(placement.name_space) && json_find(body, "location") == NULL &&
		strchr(ident.name, '/') == NULL)
		(void) http_run_guarded(avoid_used_directory, &placement, 0, NULL);
	if (placement.location != NULL)
	{
		LakeJson   *proposal = rest_create_request(arena, ident.name, commit->updates, false);
		const HttpResponse *response;

		json_add_string(proposal, "location", placement.location);
		response = rest_call(client, arena, "POST", route, proposal);
		if (response->is_ambiguous || (response->status != 400 && response->status != 403))
			return response;
	}
	return rest_call(client, arena, "POST", route, body);
}

static bool
create_table(Catalog *catalog, LakeArena *arena, TableCommit *commit)
{
	RestClient *client = access_of(catalog)->client;
	TableIdent	ident = commit->ident;
	const char *name = rest_table_name(arena, ident);
	const HttpResponse *response;
	RestTable	created;
	const char *ignored;

	/* Reject a name that could not be loaded afterwards. */
	(void) rest_table_route(client, arena, ident);
	response = post_table(catalog, arena, commit);
	if (response->status == 409)
		return false;
	check_change(client, arena, response, "create table", name);
	created = rest_parse_table(arena, response->body);
	commit->current.format = catalog->format;
	commit->current.location = created.location;
	commit->current.metadata = created.metadata;
	ignored = rest_find_ignored(arena, commit->updates, NULL,
								catalog->format->open(arena, catalog->store, &commit->current));
	if (ignored != NULL)
	{
		catalog->ops->undo_create(catalog, commit);
		lake_throw(LAKE_ERROR_UNSUPPORTED, "REST catalog ignored the %s of table \"%s\"",
				   ignored, name);
	}
	return true;
}

typedef struct Creation
{
	Catalog    *catalog;
	const TableCommit *commit;
} Creation;

/*
 * The protocol has no conditional drop, so check first that the table is unused.
 * Also delete its metadata file, since the next table of this name is likely to
 * get the same directory.
 */
static void
drop_if_unchanged(LakeArena *arena, void *arg)
{
	const Creation *creation = arg;
	Catalog    *catalog = creation->catalog;
	ObjectStore *store = catalog->store;
	TableIdent	ident = creation->commit->ident;
	TableHandle handle;

	if (!load_table(catalog, arena, ident, NULL, &handle) ||
		strcmp(handle.location, creation->commit->current.location) != 0 ||
		!delete_entry(access_of(catalog)->client, arena, ident))
		return;
	if (has_metadata_name(location_name(handle.location)) &&
		lake_store_allows(store, arena, lake_store_canonical(store, arena, handle.location)) &&
		handle.format->cleanup->allows_deletion(handle.format->open(arena, store, &handle)))
		(void) lake_store_try_remove(store, lake_store_new_path(store, arena, handle.location));
}

static void
undo_create(Catalog *catalog, const TableCommit *commit)
{
	Creation	creation = {catalog, commit};

	if (!http_run_cleanup(drop_if_unchanged, &creation, NULL))
		lake_log(LAKE_LOG_WARNING, "could not remove new table \"%s.%s\" from %s",
				 commit->ident.name_space, commit->ident.name, catalog->description);
}

static bool
register_table(Catalog *catalog, LakeArena *arena, TableIdent ident, const char *location)
{
	RestClient *client = access_of(catalog)->client;
	LakeJson   *body = json_new_object(arena);
	const HttpResponse *response;

	json_add_string(body, "name", ident.name);
	json_add_string(body, "metadata-location", location);
	response = post_in_namespace(catalog, arena, ident.name_space,
								 rest_namespace_route(client, arena, ident.name_space, "register"),
								 body);
	if (response->status == 409)
		return false;
	check_change(client, arena, response, "register table", rest_table_name(arena, ident));
	return true;
}

static bool
drop_table(Catalog *catalog, LakeArena *arena, TableIdent ident, TableHandle *last)
{
	return load_table(catalog, arena, ident, NULL, last) &&
		delete_entry(access_of(catalog)->client, arena, ident);
}

static void
add_identifier(LakeArena *arena, LakeJson *object, const char *key, TableIdent ident)
{
	LakeJson   *identifier = json_add_object(object, key);

	add_namespace(arena, identifier, ident.name_space);
	json_add_string(identifier, "name", ident.name);
}

static CommitResult
rename_table(Catalog *catalog, LakeArena *arena, TableIdent from, TableIdent to)
{
	RestClient *client = access_of(catalog)->client;
	LakeJson   *body = json_new_object(arena);
	const HttpResponse *response;
	TableHandle handle;

	(void) rest_table_route(client, arena, to);
	if (!load_table(catalog, arena, from, NULL, &handle))
		return CATALOG_GONE;
	add_identifier(arena, body, "source", from);
	add_identifier(arena, body, "destination", to);
	response = post_in_namespace(catalog, arena, to.name_space, "tables/rename", body);
	if (response->status == 409)
		return CATALOG_STALE;
	check_change(client, arena, response, "rename table", rest_table_name(arena, from));
	return CATALOG_OK;
}

static const CatalogOps rest_ops = {
	.name = "rest",
	.remote = true,
	.load_table = load_table,
	.attach = attach,
	.list_tables = list_tables,
	.commit = commit_table,
	.can_commit_tables = can_commit_tables,
	.commit_tables = commit_tables,
	.reconcile = reconcile,
	.default_location = default_location,
	.create_table = create_table,
	.undo_create = undo_create,
	.register_table = register_table,
	.drop_table = drop_table,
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
		(void) rest_access_get(store, options);
	return &catalog->base;
}
