/*
 * The Catalog implementation for the Iceberg REST protocol.
 *
 * The server writes the metadata files, so there is nothing to prepare.
 */
#include <stdlib.h>
#include <string.h>

#include "base/json_writer.h"
#include "base/random.h"
#include "base/sort.h"
#include "catalogs/rest/rest_catalog.h"
#include "catalogs/rest/rest_client.h"
#include "catalogs/rest/rest_commit.h"
#include "catalogs/rest/rest_entry.h"
#include "catalogs/rest/rest_reconcile.h"
#include "iceberg/iceberg_format.h"
#include "iceberg/update/commit_evidence.h"
#include "iceberg/update/rest_request.h"
#include "io/http/http.h"
#include "io/http/url.h"
#include "runtime/array.h"
#include "table/cleanup.h"
#include "table/metadata_name.h"

typedef struct RestCatalog
{
	Catalog		base;
	RemoteOptions *options;
} RestCatalog;

static const HttpResponse *ensure_namespace(Catalog *catalog, LakeArena *arena,
											const char *name_space);

/* ---- listing tables ---- */

/* These apply to a whole listing, so that it ends whatever the server sends. */
#define MAX_REQUESTS	20000
#define MAX_BYTES		((size_t) 128 << 20)

typedef struct Listing
{
	RestClient *client;
	LakeArena  *arena;
	int			requests;
	size_t		bytes;
	const char *name_space;		/* being listed; NULL for the top level */
	LAKE_ARRAY(const char *) namespaces;
	LAKE_ARRAY(CatalogEntry) entries;
} Listing;

/*
 * Calls visit for each element of the array "key" on all pages.  Returns false
 * if the namespace does not exist.
 */
static bool
read_pages(Listing *listing, const char *route, const char *key,
		   void (*visit) (Listing *listing, LakeJson *element))
{
	LakeArena  *scratch = lake_arena_create(listing->arena, "REST listing");
	const char *name = listing->name_space;
	const char *token = NULL;
	bool		found = true;

	for (;;)
	{
		const HttpResponse *response =
			rest_call(listing->client, scratch, "GET",
				  url_add_query(scratch, route, "pageToken", token), NULL);
		LakeJson   *page;
		LakeJson   *array;
		const char *next;

		listing->bytes += response->body.len;
		if (++listing->requests > MAX_REQUESTS || listing->bytes > MAX_BYTES)
			lake_throw(LAKE_ERROR_LIMIT, "listing of REST catalog is too long");
		found = name == NULL || !rest_is_missing(scratch, response);
		if (!found)
			break;
		rest_check(listing->client, scratch, response,
				   name != NULL ? "list namespace" : "list REST catalog",
				   name != NULL ? name : rest_client_config(listing->client)->uri);
		page = json_parse(scratch, response->body, "listing of REST catalog");
		array = json_find(page, key);
		for (size_t i = 0; array != NULL && i < json_array_count(array, key); i++)
			visit(listing, json_array_at(array, i));
		next = json_find_string(page, "next-page-token");
		if (next == NULL || next[0] == '\0')
			break;
		if (token != NULL && strcmp(next, token) == 0)
			lake_throw(LAKE_ERROR_LIMIT, "listing of REST catalog does not end");
		token = lake_strdup(listing->arena, next);
		lake_arena_reset(scratch);
	}
	lake_arena_destroy(scratch);
	return found;
}

static void
add_table(Listing *listing, LakeJson *identifier)
{
	CatalogEntry entry = {.ident.name_space = listing->name_space, .type = "TABLE"};
	const char *name_space = rest_parse_namespace(listing->arena,
												  json_get(identifier, "namespace"));

	/* Some servers include the tables of nested namespaces. */
	if (name_space == NULL || strlen(name_space) > strlen(listing->name_space))
		return;
	entry.ident.name = rest_parse_string(listing->arena, json_get(identifier, "name"),
										 "table name");
	lake_array_append(&listing->entries, entry);
}

/* Accepts only children, since some servers ignore the parameter "parent". */
static void
add_namespace(Listing *listing, LakeJson *levels)
{
	const char *name = rest_parse_namespace(listing->arena, levels);
	const char *parent = listing->name_space;

	if (name != NULL &&
		(parent == NULL ||
		 (strncmp(name, parent, strlen(parent)) == 0 && name[strlen(parent)] == '.')))
		lake_array_append(&listing->namespaces, name);
}

static bool
list_namespace(Listing *listing)
{
	return read_pages(listing, rest_namespace_route(listing->client, listing->arena,
													listing->name_space, "tables"),
					  "identifiers", add_table);
}

/* Traverses the namespaces breadth first, skipping those dropped meanwhile. */
static void
list_catalog(Listing *listing)
{
	(void) read_pages(listing, "namespaces", "namespaces", add_namespace);
	for (size_t i = 0; i < listing->namespaces.count; i++)
	{
		const char *parent;

		listing->name_space = listing->namespaces.items[i];
		parent = rest_namespace_encode(listing->client, listing->arena, listing->name_space);
		if (list_namespace(listing))
			(void) read_pages(listing,
							  lake_printf(listing->arena, "namespaces?parent=%s", parent),
							  "namespaces", add_namespace);
	}
}

static int
compare_entries(const void *left, const void *right)
{
	const CatalogEntry *a = left;
	const CatalogEntry *b = right;
	int			order = strcmp(a->ident.name_space, b->ident.name_space);

	return order != 0 ? order : strcmp(a->ident.name, b->ident.name);
}

/*
 * Like CatalogOps.list_tables, without locations.  Throws LIMIT if the listing
 * is unreasonably long.
 */
static bool
rest_list_tables(RestClient *client, LakeArena *arena, const char *name_space,
				 CatalogEntry **entries, size_t *count)
{
	Listing		listing = {
		.client = client,
		.arena = arena,
		.name_space = name_space == NULL ? NULL : lake_strdup(arena, name_space),
		.namespaces.arena = arena,
		.entries.arena = arena
	};
	CatalogEntry *all;
	size_t		total;

	*entries = NULL;
	*count = 0;
	if (name_space == NULL)
		list_catalog(&listing);
	else if (!list_namespace(&listing))
		return false;
	*entries = all = listing.entries.items;
	total = listing.entries.count;
	lake_sort(all, total, sizeof *all, compare_entries);

	/* Pages can overlap if tables are created during the listing. */
	for (size_t i = 0; i < total; i++)
	{
		if (i == 0 || compare_entries(&all[i], &all[*count - 1]) != 0)
			all[(*count)++] = all[i];
	}
	return true;
}

/* ---- operations ---- */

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

static bool
list_tables(Catalog *catalog, LakeArena *arena, const char *name_space,
			bool with_locations, CatalogEntry **entries, size_t *count)
{
	RestClient *client = access_of(catalog)->client;

	if (!rest_list_tables(client, arena, name_space, entries, count))
		return false;
	for (size_t i = 0; with_locations && i < *count; i++)
		(*entries)[i].location = rest_find_location(client, arena, (*entries)[i].ident);
	return true;
}

/* ---- committing ---- */

static CommitResult
commit_table(Catalog *catalog, LakeArena *arena, TableCommit *commit)
{
	return rest_commit(access_of(catalog), arena, commit);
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

static void
reconcile(Catalog *catalog, LakeArena *arena, TableIdent ident, const LakeTable *base,
		  const LakeTable *current, const char *evidence)
{
	rest_reconcile(access_of(catalog), arena, ident, base, current, evidence);
}

/* ---- creating and dropping ---- */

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
		ensure_namespace(catalog, arena,
						 lake_strndup(arena, name_space, (size_t) (dot - name_space)));
	response = rest_call(client, arena, "POST", "namespaces", body);
	if (response->status == 409)
		return false;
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

	if (rest_is_missing(arena, response))
		(void) create_namespace(catalog, arena, name_space, 0, NULL);
	return response;
}

/* A table that is being created */
typedef struct Creation
{
	Catalog    *catalog;
	const TableCommit *commit;
	LakeArena  *arena;			/* for location */
	const HttpResponse *name_space; /* a GetNamespaceResponse */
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
	TableIdent	ident = creation->commit->ident;
	TableHandle handle;

	if (!load_table(catalog, arena, ident, NULL, &handle) ||
		strcmp(handle.location, creation->commit->current.location) != 0)
		return;
	creation->is_dropped = rest_drop(access_of(catalog)->client, arena, ident, false);
	if (creation->is_dropped && has_metadata_name(location_name(handle.location)) &&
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

/* Checks the directory that is named after the table, before creating it. */
static void
check_likely_directory(LakeArena *scratch, void *arg)
{
	Creation   *creation = arg;
	LakeJson   *json = json_parse(scratch, creation->name_space->body, "namespace");
	const char *root;

	if ((json = json_find(json, "properties")) == NULL ||
		(json = json_find(json, "location")) == NULL)
		return;
	root = location_join(scratch, rest_parse_string(scratch, json, "location"),
						 creation->commit->ident.name);
	check_directory(creation, scratch, root, root, 0);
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
	check_directory(creation, scratch, root, directory, 1);
	if (creation->location != NULL)
		drop_if_unchanged(scratch, creation);
}

/*
 * Sends a CreateTableRequest and sets commit->current; false if the name is taken.
 * If the server rejects the proposed location, the choice remains with it.
 */
static bool
post_table(Catalog *catalog, LakeArena *arena, TableCommit *commit, const char *proposal)
{
	RestClient *client = access_of(catalog)->client;
	TableIdent	ident = commit->ident;
	LakeJson   *body = rest_create_request(arena, ident.name, commit->updates, false);
	const HttpResponse *response;
	RestTable	created;

	if (proposal != NULL)
		json_add_string(body, "location", proposal);
	response = rest_call(client, arena, "POST",
						 rest_namespace_route(client, arena, ident.name_space, "tables"), body);
	if (proposal != NULL && !response->is_ambiguous &&
		(response->status == 400 || response->status == 403))
		return post_table(catalog, arena, commit, NULL);
	if (response->status == 409)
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
	const char *ignored;
	StoreError	error;
	TableHandle survivor;

	/* Reject a name that could not be loaded afterwards. */
	(void) rest_table_route(access_of(catalog)->client, arena, ident);
	creation.is_placed = strchr(ident.name, '/') != NULL ||
		json_find(rest_create_request(arena, ident.name, commit->updates, false),
				  "location") != NULL;
	creation.name_space = ensure_namespace(catalog, arena, ident.name_space);
	if (!creation.is_placed && http_succeeded(creation.name_space))
		(void) http_run_guarded(check_likely_directory, &creation, 0, NULL);
	if (!post_table(catalog, arena, commit, creation.location))
		return false;

	/*
	 * The directory may be unreadable, but a failed drop may have taken
	 * effect.
	 */
	if (!creation.is_placed && !http_run_guarded(check_actual_directory, &creation, 0, &error) &&
		creation.location != NULL && !creation.is_dropped &&
		!load_table(catalog, arena, ident, NULL, &survivor))
		store_error_throw(&error);
	if (creation.is_dropped && !post_table(catalog, arena, commit, creation.location))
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
	if (!load_table(catalog, arena, ident, NULL, last))
		return CATALOG_GONE;
	if (expected != NULL && strcmp(last->location, expected->metadata_location) != 0 &&
		(purge || !format_is_same_table(expected, last->format->open(arena, catalog->store, last))))
		return CATALOG_STALE;

	/* Vended credentials end with the table. */
	last->storage_config = NULL;
	return rest_drop(access_of(catalog)->client, arena, ident, purge) ? CATALOG_OK : CATALOG_GONE;
}

static CommitResult
rename_table(Catalog *catalog, LakeArena *arena, TableIdent from, TableIdent to)
{
	RestClient *client = access_of(catalog)->client;
	TableHandle handle;

	(void) rest_table_route(client, arena, to);
	if (!load_table(catalog, arena, from, NULL, &handle))
		return CATALOG_GONE;
	(void) ensure_namespace(catalog, arena, to.name_space);
	return rest_rename(client, arena, &handle, from, to);
}

static const CatalogOps rest_ops = {
	.name = "rest",
	.capabilities = CATALOG_CAN_COMMIT | CATALOG_CAN_MANAGE | CATALOG_CAN_RENAME |
	CATALOG_CAN_PURGE | CATALOG_NEEDS_NETWORK | CATALOG_NEEDS_RECONCILE | CATALOG_WRITES_METADATA,
	.load_table = load_table,
	.attach = attach,
	.list_tables = list_tables,
	.commit = commit_table,
	.can_commit_tables = can_commit_tables,
	.reconcile = reconcile,
	.create_table = create_table,
	.undo_create = undo_create,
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
