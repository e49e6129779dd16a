/*
 * Listing the tables of an Iceberg REST catalog.
 */
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/sort.h"
#include "catalogs/rest/rest_listing.h"
#include "io/http/url.h"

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
 * Call visit for each element of the array "key" on all pages.  Return false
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

/* Accept only children, since some servers ignore the parameter "parent". */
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

/* Traverse the namespaces breadth first, skipping those dropped meanwhile. */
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

bool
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
