/*
 * Loading Delta tables from Unity Catalog, and giving a store access to their files.
 *
 * Credentials take a request of their own, so a process reuses them briefly.  Every statement
 * still loads the table, which the catalog authorizes.
 */
#include "base/cache.h"
#include "base/json_writer.h"
#include "base/text.h"
#include "catalogs/rest/rest_route.h"
#include "catalogs/unity/unity_access.h"
#include "delta/delta_format.h"
#include "delta/log/log_listing.h"
#include "io/http/url.h"

/* As long as a proof of access to cached files lasts */
#define REUSE_MS 60000

/* What a process remembers about a Delta table, for one set of catalog credentials */
typedef struct KnownTable
{
	bool		is_forgotten;
	const char *id;
	const char *location;
	const char *credentials;	/* JSON text of RestTable.credentials, or NULL */
	bool		may_write;
	int64_t		received_ms;
	int64_t		reuse_ms;		/* for how long after that */
} KnownTable;

static const char known_kind[] = "Unity Catalog table";

const char *
unity_table_url(RestAccess *access, LakeArena *arena, TableIdent ident)
{
	const RestUnity *unity = rest_client_unity(access->client);

	/* This rejects names that cannot be part of a URL. */
	(void) rest_table_route(access->client, arena, ident);
	return lake_printf(arena, "%s/delta/v1/catalogs/%s/schemas/%s/tables/%s", unity->api,
					   unity->catalog, url_encode(arena, ident.name_space),
					   url_encode(arena, ident.name));
}

const HttpResponse *
unity_describe(RestAccess *access, LakeArena *arena, TableIdent ident, UnityTable *table)
{
	const HttpResponse *response = rest_call(access->client, arena, "GET",
											 unity_table_url(access, arena, ident), NULL);

	if (rest_is_refused(arena, response))
		return response;
	rest_check(access->client, arena, response, "load table", rest_table_name(arena, ident));
	*table = unity_parse_table(arena, response->body);
	return NULL;
}

/* ---- remembering tables ---- */

static const char *
known_key(RestAccess *access, LakeArena *arena, TableIdent ident)
{
	return lake_printf(arena, "%s %s", rest_client_identity(access->client),
					   unity_table_url(access, arena, ident));
}

/* The result is pinned for holder. */
static KnownTable *
find_known(RestAccess *access, LakeArena *holder, TableIdent ident)
{
	LakeCache  *cache = access->store->cache;
	KnownTable *known = cache == NULL ? NULL :
		cache_find(cache, holder, known_kind, known_key(access, holder, ident), 0);

	return known == NULL || known->is_forgotten ? NULL : known;
}

bool
unity_is_known(RestAccess *access, LakeArena *arena, TableIdent ident)
{
	return find_known(access, arena, ident) != NULL;
}

void
unity_forget(RestAccess *access, LakeArena *arena, TableIdent ident)
{
	KnownTable *known = find_known(access, arena, ident);

	if (known != NULL)
		known->is_forgotten = true;
}

/* ---- credentials ---- */

static const HttpResponse *
get_credentials(RestAccess *access, LakeArena *arena, TableIdent ident, const char *operation)
{
	const char *url = url_join(arena, unity_table_url(access, arena, ident), "credentials");

	return rest_call(access->client, arena, "GET",
					 url_add_query(arena, url, "operation", operation), NULL);
}

/*
 * A version that is pinned for reading may be written later, so ask for both, as an Iceberg
 * catalog would vend them.  Status 400 means that the catalog has no credentials for the
 * location, which leaves those of the user mapping.  The table is read-only if the catalog forbids
 * writing, or vends credentials only for reading.
 */
static void
fetch_credentials(RestAccess *access, LakeArena *scratch, TableIdent ident, LakeArena *arena,
				  KnownTable *known)
{
	const HttpResponse *response = get_credentials(access, scratch, ident, "READ_WRITE");
	LakeJson   *credentials;
	int64_t		expires_ms;

	if (rest_is_refused(scratch, response))
	{
		bool		is_forbidden = response->status == 403;

		response = get_credentials(access, scratch, ident, "READ");
		known->may_write = !is_forbidden && !http_succeeded(response);
	}
	if (response->status == 400)
		return;
	rest_check(access->client, scratch, response, "get storage credentials for table",
			   rest_table_name(scratch, ident));
	credentials = unity_parse_credentials(scratch, response->body, &expires_ms);
	known->credentials = json_to_cstring(arena, credentials);
	if ((expires_ms - known->received_ms) / 2 < known->reuse_ms)
		known->reuse_ms = (expires_ms - known->received_ms) / 2;
}

/* Returns the table's credentials, pinned for holder. */
static const KnownTable *
get_known(RestAccess *access, LakeArena *holder, TableIdent ident, const UnityTable *table)
{
	KnownTable *known = find_known(access, holder, ident);
	int64_t		now_ms = lake_now_ms();
	LakeArena  *entry;

	if (known != NULL && strcmp(known->id, table->id) == 0 &&
		strcmp(known->location, table->location) == 0 &&
		now_ms >= known->received_ms && now_ms - known->received_ms < known->reuse_ms)
		return known;
	entry = lake_arena_create(holder, known_kind);
	known = lake_alloc(entry, sizeof *known);
	known->id = lake_strdup(entry, table->id);
	known->location = lake_strdup(entry, table->location);
	known->may_write = true;
	known->received_ms = now_ms;
	known->reuse_ms = REUSE_MS;
	if (rest_access_accepts_delegation(access))
		fetch_credentials(access, holder, ident, entry, known);
	if (access->store->cache != NULL)
		cache_add(access->store->cache, holder, known_kind, known_key(access, holder, ident), 0,
				  entry, known);
	return known;
}

/* Passes the table's credentials to the store, and returns TableHandle.storage_config. */
static const char *
grant_access(RestAccess *access, LakeArena *arena, TableIdent ident, const UnityTable *table)
{
	const KnownTable *known = get_known(access, arena, ident, table);
	RestTable	loaded = {.location = log_commit_location(arena, table->location, 0)};

	if (known->credentials != NULL)
		loaded.credentials = json_parse(arena, text_as_bytes(known->credentials), "credentials");
	return rest_access_accept_delta(access, arena, ident, &loaded,
									known->may_write && table->kind != UNITY_PRIVATE_LOG);
}

void
unity_renew(RestAccess *access, LakeArena *arena, TableIdent ident)
{
	UnityTable	table;
	const HttpResponse *refusal = unity_describe(access, arena, ident, &table);

	unity_forget(access, arena, ident);
	if (refusal == NULL)
		(void) grant_access(access, arena, ident, &table);
	else if (!rest_is_missing(arena, refusal))
		rest_check(access->client, arena, refusal, "load table", rest_table_name(arena, ident));
}

/* ---- versions ---- */

TableHandle
unity_locate(RestAccess *access, LakeArena *arena, TableIdent ident, const UnityTable *table)
{
	TableHandle handle = {.format = &delta_format};
	RatifiedCommits ratified = table->ratified;

	handle.storage_config = grant_access(access, arena, ident, table);
	if (table->kind == UNITY_CATALOG_MANAGED)
	{
		ratified.storage = lake_store_identify(access->store, arena, table->location);
		handle.metadata = ratified_encode(arena, &ratified);
		handle.location = log_commit_location(arena, table->location, ratified.latest);
	}
	else if (!delta_locate(arena, access->store, table->location, &handle))
		lake_throw(LAKE_ERROR_MISSING, "Delta table \"%s\" has no log at \"%s\"",
				   rest_table_name(arena, ident), table->location);
	return handle;
}
