/*
 * Listing the tables and views of an Iceberg REST catalog.
 *
 * A large catalog always has some entry that we cannot name, and some namespace that the
 * user may not see.  Neither must hide the others.  An outage or a rejected token still
 * fails the listing, since an empty result would look like a catalog without tables.
 */
#include <string.h>

#include "base/sort.h"
#include "catalogs/rest/rest_listing.h"
#include "catalogs/rest/rest_route.h"
#include "io/http/url.h"
#include "runtime/array.h"

/* These apply to a whole listing, so that it ends whatever the server sends. */
#define MAX_REQUESTS	20000
#define MAX_BYTES		((size_t) 128 << 20)

/* The array in a page of Unity Catalog's own API, which also names its tokens differently */
#define UNITY_TABLES	"tables"

typedef struct Listing
{
	RestClient *client;
	LakeArena  *arena;
	bool		is_sample;		/* see Catalog.lists_sample */
	int			requests;
	size_t		bytes;
	const char *name_space;		/* being listed; NULL for the top level */
	const char *type;			/* of the entries being listed */
	LAKE_ARRAY(const char *) namespaces;
	LAKE_ARRAY(CatalogEntry) entries;
} Listing;

/*
 * Calls visit for each element of the array "key" on all pages.  Returns NULL, or the
 * response, in the listing's arena, with which the catalog has refused.
 */
static const HttpResponse *
read_pages(Listing *listing, const char *route, const char *key,
		   void (*visit) (Listing *listing, LakeJson *element))
{
	LakeArena  *scratch = lake_arena_create(listing->arena, "REST listing");
	bool		is_unity = strcmp(key, UNITY_TABLES) == 0;
	const char *parameter = is_unity ? "page_token" : "pageToken";
	const char *token = NULL;

	for (;;)
	{
		const HttpResponse *response = rest_call(listing->client, scratch, "GET",
												 url_add_query(scratch, route, parameter, token),
												 NULL);
		LakeJson   *page;
		LakeJson   *array;
		const char *next;

		listing->bytes += response->body.len;
		if (++listing->requests > MAX_REQUESTS || listing->bytes > MAX_BYTES)
			lake_throw(LAKE_ERROR_LIMIT, "listing of REST catalog is too long");
		if (!http_succeeded(response))
			return response;
		page = json_parse(scratch, response->body, "listing of REST catalog");
		array = json_find(page, key);
		for (size_t i = 0; array != NULL && i < json_array_count(array, key); i++)
			visit(listing, json_array_at(array, i));
		next = json_find_string(page, is_unity ? "next_page_token" : "next-page-token");

		/*
		 * S3 Tables has used this name.  Missing it would cut the listing
		 * short.
		 */
		if (next == NULL)
			next = json_find_string(page, "nextPageToken");
		if (next == NULL || next[0] == '\0' ||
			(listing->is_sample && listing->entries.count + listing->namespaces.count > 0))
			break;
		if (token != NULL && strcmp(next, token) == 0)
			lake_throw(LAKE_ERROR_LIMIT, "listing of REST catalog does not end");
		token = lake_strdup(listing->arena, next);
		lake_arena_reset(scratch);
	}
	lake_arena_destroy(scratch);
	return NULL;
}

/* Some servers include the tables of nested namespaces. */
static void
add_table(Listing *listing, LakeJson *identifier)
{
	TableIdent	ident = rest_parse_identifier(listing->arena, identifier);
	CatalogEntry entry = {.ident = {listing->name_space, ident.name}, .type = listing->type};

	if (ident.name != NULL && strlen(ident.name_space) <= strlen(listing->name_space))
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

/* Throws unless the catalog has answered, or has refused just this request. */
static void
check_optional(const Listing *listing, const HttpResponse *refusal)
{
	if (refusal != NULL && !rest_is_refused(listing->arena, refusal))
		rest_check(listing->client, listing->arena, refusal, "list namespace", listing->name_space);
}

static void
add_unity_table(Listing *listing, LakeJson *table)
{
	const char *name = rest_parse_string(listing->arena, json_get(table, "name"), "name");
	const char *type = json_find_string(table, "table_type");
	CatalogEntry entry = {
		.ident = {listing->name_space, name},
		.type = type != NULL && strstr(type, "VIEW") != NULL ? "VIEW" : "TABLE"
	};

	if (rest_is_valid_name(name))
		lake_array_append(&listing->entries, entry);
}

/*
 * Unity Catalog's Iceberg API hides the tables of other formats.  Those that we cannot read are
 * listed too, so that an import reports them.
 */
static void
list_unity_tables(Listing *listing)
{
	RestClient *client = listing->client;
	LakeArena  *arena = listing->arena;
	const RestUnity *unity = rest_client_unity(client);
	const char *url = lake_printf(arena, "%s/tables?catalog_name=%s&schema_name=%s", unity->api,
								  unity->catalog, url_encode(arena, listing->name_space));
	const HttpResponse *refusal = read_pages(listing, url, UNITY_TABLES, add_unity_table);
	StoreError	error;

	check_optional(listing, refusal);
	if (refusal == NULL)
		return;
	rest_describe_error(client, arena, refusal, "list the Delta tables of namespace",
						listing->name_space, &error);
	lake_log(LAKE_LOG_WARNING, "%s", error.message);
}

/* Lists the tables and views of listing->name_space.  Returns like read_pages(). */
static const HttpResponse *
list_namespace(Listing *listing)
{
	RestClient *client = listing->client;
	const char *route = rest_namespace_route(client, listing->arena, listing->name_space, "");
	const HttpResponse *refusal;

	listing->type = "TABLE";
	refusal = read_pages(listing, url_join(listing->arena, route, "tables"), "identifiers",
						 add_table);
	if (refusal != NULL)
		return refusal;
	if (rest_client_unity(client) != NULL)
		list_unity_tables(listing);
	if (rest_client_has(client, REST_NO_VIEWS))
		return NULL;
	listing->type = "VIEW";
	check_optional(listing, read_pages(listing, url_join(listing->arena, route, "views"),
									   "identifiers", add_table));
	return NULL;
}

static void
add_denial(Listing *listing, const HttpResponse *refusal)
{
	CatalogEntry entry = {.ident = {listing->name_space, ""}, .type = "TABLE"};
	StoreError	error;

	rest_describe_error(listing->client, listing->arena, refusal, "list namespace",
						listing->name_space, &error);
	entry.denial = lake_strdup(listing->arena, error.message);
	lake_array_append(&listing->entries, entry);
}

/* Adds the children of listing->name_space.  Not every catalog has nested namespaces. */
static void
list_children(Listing *listing)
{
	RestClient *client = listing->client;
	LakeArena  *arena = listing->arena;
	const char *parent = listing->name_space;
	const char *route = parent == NULL ? "namespaces" :
		lake_printf(arena, "namespaces?parent=%s", rest_namespace_encode(client, arena, parent));
	const HttpResponse *refusal;

	if (parent != NULL && rest_client_has(client, REST_NO_NESTING))
		return;
	refusal = read_pages(listing, route, "namespaces", add_namespace);
	if (parent != NULL)
		check_optional(listing, refusal);
	else if (refusal != NULL)
		rest_check(client, arena, refusal, "list REST catalog", rest_client_config(client)->uri);
}

/* Traverses the namespaces breadth first, skipping those dropped meanwhile. */
static void
list_catalog(Listing *listing, bool may_deny)
{
	RestClient *client = listing->client;
	LakeArena  *arena = listing->arena;

	list_children(listing);
	for (size_t i = 0; i < listing->namespaces.count; i++)
	{
		const char *name = listing->name_space = listing->namespaces.items[i];
		const HttpResponse *refusal = list_namespace(listing);

		if (refusal != NULL && rest_is_missing(arena, refusal))
			continue;
		if (refusal != NULL && !(may_deny && rest_is_refused(arena, refusal)))
			rest_check(client, arena, refusal, "list namespace", name);
		if (refusal != NULL)
			add_denial(listing, refusal);
		list_children(listing);
	}
}

static int
compare_names(const CatalogEntry *a, const CatalogEntry *b)
{
	int			order = strcmp(a->ident.name_space, b->ident.name_space);

	return order != 0 ? order : strcmp(a->ident.name, b->ident.name);
}

/* Some servers list a view among the tables too, so views come first. */
static int
compare_entries(const void *left, const void *right)
{
	const CatalogEntry *a = left;
	const CatalogEntry *b = right;
	int			order = compare_names(a, b);

	return order != 0 ? order : strcmp(b->type, a->type);
}

bool
rest_list_tables(const Catalog *catalog, RestClient *client, LakeArena *arena,
				 const char *name_space, CatalogEntry **entries, size_t *count)
{
	Listing		listing = {
		.client = client,
		.arena = arena,
		.is_sample = catalog->lists_sample,
		.name_space = name_space == NULL ? NULL : lake_strdup(arena, name_space),
		.namespaces.arena = arena,
		.entries.arena = arena
	};
	const HttpResponse *refusal = NULL;
	CatalogEntry *all;

	*entries = NULL;
	*count = 0;
	if (name_space == NULL)
		list_catalog(&listing, catalog->access_guard != NULL);
	else
		refusal = list_namespace(&listing);
	if (refusal != NULL && rest_is_missing(arena, refusal))
		return false;
	if (refusal != NULL)
		rest_check(client, arena, refusal, "list namespace", name_space);
	*entries = all = listing.entries.items;
	lake_sort(all, listing.entries.count, sizeof *all, compare_entries);

	/* Pages can overlap if tables are created during the listing. */
	for (size_t i = 0; i < listing.entries.count; i++)
	{
		if (i == 0 || compare_names(&all[i], &all[*count - 1]) != 0)
			all[(*count)++] = all[i];
	}
	return true;
}

const char **
rest_list_namespaces(const Catalog *catalog, RestClient *client, LakeArena *arena,
					 const char *parent, size_t *count)
{
	Listing		listing = {
		.client = client,
		.arena = arena,
		.is_sample = catalog->lists_sample,
		.name_space = parent,
		.namespaces.arena = arena
	};

	list_children(&listing);
	*count = listing.namespaces.count;
	return listing.namespaces.items;
}
