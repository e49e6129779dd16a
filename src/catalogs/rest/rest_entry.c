/*
 * Registering, renaming and dropping the tables of an Iceberg REST catalog.
 *
 * A DELETE request drops whichever table has the name when it arrives.  We therefore
 * first rename the table to a unique alias, which no other engine commits to or
 * reuses.  We can then check what we have renamed, and either drop the alias or
 * restore the name.  If the catalog refuses the alias, we drop the table under its
 * own name.
 */
#include <string.h>
#include <strings.h>

#include "base/json_writer.h"
#include "base/random.h"
#include "base/text.h"
#include "catalogs/rest/rest_entry.h"
#include "io/http/http.h"
#include "io/http/url.h"

/* ---- requests ---- */

static const HttpResponse *
get_table(RestClient *client, LakeArena *arena, TableIdent ident)
{
	return rest_call(client, arena, "GET", rest_table_route(client, arena, ident), NULL);
}

static void
add_identifier(LakeArena *arena, LakeJson *object, const char *key, TableIdent ident)
{
	LakeJson   *identifier = json_add_object(object, key);

	rest_add_namespace(arena, identifier, ident.name_space);
	json_add_string(identifier, "name", ident.name);
}

static const HttpResponse *
post_rename(RestClient *client, LakeArena *arena, TableIdent from, TableIdent to)
{
	LakeJson   *body = json_new_object(arena);

	add_identifier(arena, body, "source", from);
	add_identifier(arena, body, "destination", to);
	return rest_call(client, arena, "POST", "tables/rename", body);
}

/* ---- identifying tables ---- */

/* This does not validate the metadata, so that unsupported tables can be dropped. */
static const char *
find_uuid(LakeArena *arena, const char *metadata)
{
	if (metadata == NULL)
		return NULL;
	return json_find_string(json_parse(arena, text_as_bytes(metadata), "table metadata"),
							"table-uuid");
}

/* Did the catalog return a version of this table? */
static bool
is_version_of(LakeArena *arena, const RestTable *loaded, const TableHandle *table)
{
	const char *ours = find_uuid(arena, table->metadata);
	const char *theirs = find_uuid(arena, loaded->metadata);

	if (ours == NULL || theirs == NULL)
		return strcmp(loaded->location, table->location) == 0;
	return strcasecmp(ours, theirs) == 0;
}

static bool
has_name(RestClient *client, LakeArena *arena, const TableHandle *table, TableIdent ident)
{
	const HttpResponse *response = get_table(client, arena, ident);
	RestTable	loaded;

	if (rest_is_missing(arena, response))
		return false;
	rest_check(client, arena, response, "load table", rest_table_name(arena, ident));
	loaded = rest_parse_table(arena, response->body);
	return is_version_of(arena, &loaded, table);
}

/* A 403 that is not the catalog's own comes from a gateway that rejects the credentials. */
const char *
rest_find_location(RestClient *client, LakeArena *arena, TableIdent ident)
{
	LakeArena  *scratch = lake_arena_create(arena, "REST request");
	const char *route = url_add_query(scratch, rest_table_route(client, scratch, ident),
									  "snapshots", "refs");
	const HttpResponse *response = rest_call(client, scratch, "GET", route, NULL);
	bool		is_forbidden = response->status == 403 &&
		rest_parse_error(scratch, response->body).type != NULL;
	const char *location = NULL;

	if (!is_forbidden && !rest_is_missing(scratch, response))
	{
		rest_check(client, scratch, response, "load table", rest_table_name(scratch, ident));
		location = lake_strdup(arena, rest_parse_table(scratch, response->body).location);
	}
	lake_arena_destroy(scratch);
	return location;
}

/* ---- registering and renaming ---- */

/* A registration or rename whose response may not tell whether it was applied */
typedef struct EntryChange
{
	RestClient *client;
	const TableHandle *table;
	TableIdent	from;			/* only for a rename */
	TableIdent	to;
	bool		is_applied;
} EntryChange;

static void
confirm_registration(LakeArena *arena, void *arg)
{
	EntryChange *change = arg;
	const char *location = rest_find_location(change->client, arena, change->to);

	change->is_applied = location != NULL && strcmp(location, change->table->location) == 0;
}

static void
confirm_rename(LakeArena *arena, void *arg)
{
	EntryChange *change = arg;

	change->is_applied = has_name(change->client, arena, change->table, change->to) &&
		!has_name(change->client, arena, change->table, change->from);
}

/*
 * Returns true if a change succeeded and false if its new name is taken, or else
 * throw.  If a proxy sends the request twice, the second copy is rejected.
 */
static bool
finish_change(EntryChange *change, LakeArena *arena, const HttpResponse *response,
			  LakeGuardedFn confirm, const char *action, TableIdent ident)
{
	if (!response->is_ambiguous && (response->status == 404 || response->status == 409))
		confirm(arena, change);
	else if (response->is_ambiguous || response->status / 100 == 4)
		(void) http_run_guarded(confirm, change, 0, NULL);
	if (change->is_applied)
		return true;
	if (response->status == 409)
		return false;
	rest_check_change(change->client, arena, response, action, rest_table_name(arena, ident));
	return true;
}

bool
rest_register(RestClient *client, LakeArena *arena, TableIdent ident, const char *location)
{
	const TableHandle table = {.location = location};
	EntryChange change = {.client = client, .table = &table, .to = ident};
	const char *route = rest_namespace_route(client, arena, ident.name_space, "register");
	LakeJson   *body = json_new_object(arena);

	/* An existing entry must not be mistaken for the effect of our request. */
	if (rest_find_location(client, arena, ident) != NULL)
		return false;
	json_add_string(body, "name", ident.name);
	json_add_string(body, "metadata-location", location);
	return finish_change(&change, arena, rest_call(client, arena, "POST", route, body),
						 confirm_registration, "register table", ident);
}

CommitResult
rest_rename(RestClient *client, LakeArena *arena, const TableHandle *table,
			TableIdent from, TableIdent to)
{
	EntryChange change = {.client = client, .table = table, .from = from, .to = to};

	return finish_change(&change, arena, post_rename(client, arena, from, to),
						 confirm_rename, "rename table", from) ? CATALOG_OK : CATALOG_STALE;
}

/* ---- dropping ---- */

/* One call of rest_drop() */
typedef struct TableDrop
{
	RestClient *client;
	LakeArena  *arena;			/* for *table */
	TableHandle *table;
	RestDropMode mode;
	TableIdent	ident;
	TableIdent	alias;
	const char *name;			/* of ident, for messages */
	bool		has_alias;		/* may the table have the alias now? */
	bool		is_in_doubt;	/* is there a request of unknown effect? */
	bool		is_refused;		/* does the catalog not allow the alias? */
	CommitResult result;
} TableDrop;

/*
 * Is a request unsupported or not permitted?  Catalogs use various statuses for
 * that, so we only exclude those that report a temporary problem.  A 500 that is
 * not the catalog's own comes from a gateway, and the request may still arrive.
 */
static bool
is_refusal(LakeArena *arena, const HttpResponse *response)
{
	int			status = response->status;

	return status == 501 ||
		(status == 500 && response->attempts == 1 &&
		 rest_parse_error(arena, response->body).type != NULL) ||
		(status / 100 == 4 && !response->is_ambiguous &&
		 status != 401 && status != 419 && status != 429);
}

/* Throws if a request that involves the alias failed, unless we can do without it. */
static void
check_alias_request(TableDrop *drop, LakeArena *arena, const HttpResponse *response)
{
	drop->is_refused = is_refusal(arena, response) && drop->mode != REST_DROP_UNUSED;
	if (!drop->is_refused)
		rest_check(drop->client, arena, response, "drop table", drop->name);
}

/* May the table in a LoadTableResult be dropped?  If so, store it in *drop->table. */
static bool
accept_version(TableDrop *drop, LakeArena *arena, const HttpResponse *response)
{
	RestTable	loaded = rest_parse_table(arena, response->body);
	TableHandle last = {
		.format = drop->table->format,
		.location = loaded.location,
		.metadata = loaded.metadata
	};

	if (!is_version_of(arena, &loaded, drop->table) ||
		(drop->mode != REST_DROP_ENTRY && strcmp(loaded.location, drop->table->location) != 0))
		return false;
	*drop->table = handle_copy(drop->arena, &last);
	return true;
}

static HttpRequest
delete_request(const TableDrop *drop, LakeArena *arena, TableIdent ident)
{
	const char *route = url_add_query(arena, rest_table_route(drop->client, arena, ident),
									  "purgeRequested",
									  drop->mode == REST_DROP_PURGE ? "true" : "false");

	return rest_request(drop->client, arena, "DELETE", route, NULL);
}

/*
 * Nobody else uses the alias, so we can retry, and its absence proves success.  That
 * includes a rejection, which may be that of a proxy's second copy.
 */
static void
delete_alias(TableDrop *drop, LakeArena *arena)
{
	HttpRequest request = delete_request(drop, arena, drop->alias);
	const HttpResponse *response;

	request.at_most_once = false;
	drop->is_in_doubt = true;
	response = rest_send(drop->client, arena, &request);
	if (http_succeeded(response) || rest_is_missing(arena, response) ||
		(response->status / 100 == 4 &&
		 rest_is_missing(arena, get_table(drop->client, arena, drop->alias))))
	{
		drop->has_alias = false;
		drop->result = CATALOG_OK;
		return;
	}
	drop->is_in_doubt = response->is_ambiguous;
	if (drop->mode == REST_DROP_PURGE)
		rest_check(drop->client, arena, response, "purge table", drop->name);
	check_alias_request(drop, arena, response);
}

/*
 * Where privileges are granted by name, the catalog may allow the rename and then deny
 * every request for the alias, including the one that would restore the name.
 */
static bool
can_use_alias(TableDrop *drop, LakeArena *arena)
{
	const HttpResponse *response = get_table(drop->client, arena, drop->alias);

	if (rest_is_missing(arena, response))
		return true;
	check_alias_request(drop, arena, response);
	drop->is_refused = drop->mode != REST_DROP_UNUSED;
	return false;
}

/* A rename may have been repeated, so only loading the alias shows its effect. */
static void
drop_by_alias(LakeArena *arena, void *arg)
{
	TableDrop  *drop = arg;
	const HttpResponse *renamed;
	const HttpResponse *loaded;

	if (!can_use_alias(drop, arena))
		return;

	/*
	 * The call can throw after the rename, for example while renewing a
	 * token.
	 */
	drop->has_alias = true;
	drop->is_in_doubt = true;
	renamed = post_rename(drop->client, arena, drop->ident, drop->alias);
	drop->is_in_doubt = renamed->is_ambiguous && !is_refusal(arena, renamed);
	loaded = get_table(drop->client, arena, drop->alias);
	if (http_succeeded(loaded))
	{
		drop->is_in_doubt = false;
		if (accept_version(drop, arena, loaded))
			delete_alias(drop, arena);
	}
	else if (!http_succeeded(renamed) && rest_is_missing(arena, loaded))
	{
		drop->has_alias = drop->is_in_doubt;
		check_alias_request(drop, arena, renamed);
	}
	else
		check_alias_request(drop, arena, loaded);
}

/* Once the alias is gone, a delayed request to drop it has no effect. */
static void
restore_name(LakeArena *arena, void *arg)
{
	TableDrop  *drop = arg;

	if (http_succeeded(post_rename(drop->client, arena, drop->alias, drop->ident)) ||
		(!drop->is_in_doubt && rest_is_missing(arena, get_table(drop->client, arena, drop->alias))))
		drop->has_alias = false;
}

/* Drops without an alias.  The table could still be replaced between the two requests. */
static CommitResult
drop_by_name(TableDrop *drop, LakeArena *arena)
{
	const HttpResponse *response = get_table(drop->client, arena, drop->ident);
	HttpRequest request = delete_request(drop, arena, drop->ident);

	if (rest_is_missing(arena, response))
		return CATALOG_GONE;
	rest_check(drop->client, arena, response, "load table", drop->name);
	if (!accept_version(drop, arena, response))
		return CATALOG_STALE;
	response = rest_send(drop->client, arena, &request);

	/* A repeated request gets the same response as one for a renamed table. */
	if (rest_is_missing(arena, response))
		lake_throw_hint(LAKE_ERROR_UNKNOWN_OUTCOME, "Check the catalog before trying again.",
						"table \"%s\" was dropped or renamed during the request to drop it",
						drop->name);
	rest_check_change(drop->client, arena, response, "drop table", drop->name);
	return CATALOG_OK;
}

CommitResult
rest_drop(RestClient *client, LakeArena *arena, TableIdent ident, RestDropMode mode,
		  TableHandle *table)
{
	TableDrop	drop = {
		.client = client, .arena = arena, .table = table, .mode = mode, .ident = ident,
		.name = rest_table_name(arena, ident), .result = CATALOG_STALE
	};
	unsigned long long suffix;
	StoreError	error;
	bool		has_failed;

	random_fill(&suffix, sizeof suffix);
	drop.alias = (TableIdent) {ident.name_space, lake_printf(arena, "dropped_%016llx", suffix)};
	has_failed = !http_run_guarded(drop_by_alias, &drop, 0, &error);
	if (drop.has_alias)
		(void) http_run_guarded(restore_name, &drop, 0, NULL);
	if (drop.has_alias)
		lake_throw_hint(LAKE_ERROR_UNKNOWN_OUTCOME,
						"If a table has the new name, restore its name with lake.rename_table().",
						"table \"%s\" may have been renamed to \"%s\": %s",
						drop.name, rest_table_name(arena, drop.alias),
						has_failed ? error.message :
						"could not restore its name after an attempt to drop it");
	if (has_failed)
	{
		lake_check_interrupts();
		store_error_throw(&error);
	}

	/*
	 * A table that is dropped by mistake can be registered again, unless it
	 * is purged.
	 */
	if (drop.is_refused && mode == REST_DROP_PURGE)
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
						"Drop the table without purge, or give the server credentials and allowed_locations of its own.",
						"cannot have the catalog purge table \"%s\" because it does not allow renaming the table first",
						drop.name);
	return drop.is_refused ? drop_by_name(&drop, arena) : drop.result;
}
