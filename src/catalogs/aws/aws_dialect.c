/*
 * Requests and paginated listings for Glue and DynamoDB.
 */
#include <string.h>

#include "base/json_writer.h"
#include "catalogs/aws/aws_dialect.h"

#define MAX_LISTING_PAGES	20000
#define MAX_LISTING_SIZE	((size_t) 256 << 20)

AwsJsonResponse
aws_catalog_send(AwsCatalog *catalog, LakeArena *arena, AwsJsonRequest request)
{
	if (catalog->client == NULL)
		catalog->client = aws_json_client(catalog->arena, &catalog->dialect->service,
										  catalog->properties, &catalog->base.store->counters);
	return aws_json_send(catalog->client, arena, request);
}

static const char *
listing_copy(AwsListing *listing, const char *text)
{
	if (text == NULL)
		return NULL;
	listing->size += strlen(text) + 1;
	if (listing->size > MAX_LISTING_SIZE)
		lake_throw(LAKE_ERROR_LIMIT, "listing of %s is too large",
				   listing->catalog->base.description);
	return lake_strdup(listing->entries.arena, text);
}

static void
add_entry(AwsListing *listing, CatalogEntry entry)
{
	entry.ident.name_space = listing_copy(listing, entry.ident.name_space);
	entry.ident.name = listing_copy(listing, entry.ident.name);
	entry.location = listing_copy(listing, entry.location);
	entry.directory = listing_copy(listing, entry.directory);
	entry.denial = listing_copy(listing, entry.denial);
	lake_array_append(&listing->entries, entry);
	listing->size += sizeof entry;
}

void
aws_listing_add_namespace(AwsListing *listing, const char *name)
{
	const char *copy = listing_copy(listing, name);

	lake_array_append(&listing->namespaces, copy);
	listing->size += sizeof copy;
}

void
aws_listing_add(AwsListing *listing, const AwsTable *table)
{
	CatalogEntry entry = {
		.ident = table->ident,
		.type = table->is_iceberg ? "TABLE" : table->is_view ? "VIEW" : table->other_format,
		.location = table->location,
		.directory = table->directory
	};

	if (table->is_iceberg || table->is_view || table->directory != NULL)
		add_entry(listing, entry);
}

/* Adds a denied entry, and returns true, if the response is an error to skip. */
static bool
skip_namespace(AwsListing *listing, LakeArena *arena, const AwsJsonResponse *response,
			   const AwsPaging *paging)
{
	CatalogEntry entry = {.ident = {listing->name_space, ""}, .type = "NAMESPACE"};

	if (paging->skipped_errors == NULL || !aws_json_error_is(response, paging->skipped_errors))
		return false;
	entry.denial = lake_printf(arena, "could not list namespace \"%s\": %s", listing->name_space,
							   response->detail);
	add_entry(listing, entry);
	return true;
}

static bool
is_last_page(LakeJson *token)
{
	return token == NULL || strcmp(json_text(token), "\"\"") == 0 ||
		strcmp(json_text(token), "{}") == 0;
}

void
aws_listing_fetch(AwsListing *listing, LakeArena *arena, AwsJsonRequest request,
				  const AwsPaging *paging)
{
	LakeArena  *scratch = lake_arena_create(arena, "lake catalog page");

	for (;;)
	{
		AwsJsonResponse response = aws_catalog_send(listing->catalog, scratch, request);
		LakeJson   *previous = json_find(request.body, paging->input_token);
		LakeJson   *items;
		LakeJson   *next;

		if (skip_namespace(listing, scratch, &response, paging))
			break;
		items = json_get(aws_json_result(&response), paging->items);
		next = json_find(response.result, paging->output_token);
		for (size_t i = 0; i < json_array_count(items, paging->items); i++)
			paging->visit(listing, scratch, json_array_at(items, i));
		if (is_last_page(next) || (listing->catalog->base.lists_sample && listing->size > 0))
			break;
		if (++listing->pages >= MAX_LISTING_PAGES ||
			(previous != NULL && strcmp(json_text(previous), json_text(next)) == 0))
			lake_throw(LAKE_ERROR_LIMIT, "listing of %s does not end",
					   listing->catalog->base.description);
		json_add(request.body, paging->input_token, next);
		lake_arena_reset(scratch);
	}
	lake_arena_destroy(scratch);
}
