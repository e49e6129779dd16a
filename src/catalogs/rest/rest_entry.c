/*
 * Registering, renaming and dropping the tables of an Iceberg REST catalog.
 *
 * The protocol has no conditions for these requests.  We send each of them once, as
 * Iceberg's Java client does, since services are tested against that client.
 */
#include <string.h>

#include "base/json_writer.h"
#include "catalogs/rest/rest_entry.h"
#include "catalogs/rest/rest_route.h"
#include "io/http/http.h"
#include "io/http/url.h"

/*
 * Catalogs also list tables of other formats, and tables whose metadata file is gone.  They
 * answer for those with a refusal, or with status 500 and an error of their own.
 */
const char *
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

	if (response->is_ambiguous)
		(void) http_run_guarded(confirm_change, change, 0, NULL);
	else if (response->status == 409)
		return false;
	if (!change->is_applied)
		rest_check_change(change->client, arena, response, action, rest_table_name(arena, ident));
	return true;
}

bool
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

CommitResult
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
 * After a lost response, the table's absence would not prove that it was dropped.  It may
 * have been renamed, and still need its files.
 */
bool
rest_drop(RestClient *client, LakeArena *arena, TableIdent ident, bool purge)
{
	const char *route = url_add_query(arena, rest_table_route(client, arena, ident),
									  "purgeRequested", purge ? "true" : "false");
	const HttpResponse *response = rest_call(client, arena, "DELETE", route, NULL);

	if (rest_is_missing(arena, response))
		return false;
	rest_check_change(client, arena, response, "drop table", rest_table_name(arena, ident));
	return true;
}
