/*
 * Loading tables from a REST catalog, and giving a store access to their files.
 *
 * TableHandle.storage_config carries a table's grants and settings to other statements
 * and to parallel workers, along with the identity of the client that received them.
 */
#include <string.h>

#include "base/cache.h"
#include "base/json_writer.h"
#include "base/text.h"
#include "catalogs/rest/rest_access.h"
#include "catalogs/rest/rest_endpoint.h"
#include "catalogs/rest/rest_grant.h"
#include "catalogs/rest/rest_route.h"
#include "catalogs/rest/rest_signer.h"
#include "iceberg/iceberg_format.h"
#include "io/backend.h"
#include "io/http/url.h"

#define RENEWAL_MARGIN_MS	(5 * 60 * 1000)
#define MIN_RENEWAL_MS		1000

/* AWS reserves this suffix for the buckets of S3 Tables. */
#define TABLE_BUCKET_SUFFIX	"--table-s3"

/*
 * A grant also makes its prefix an allowed location.  It is therefore never
 * removed, or the user's own credentials would apply there.
 */
typedef struct Grant
{
	struct Grant *next;
	const char *prefix;
	LakeArena  *arena;			/* for ident and vended; replaced on renewal */
	TableIdent	ident;			/* the table to load for new credentials */
	bool		is_delta;
	const Properties *vended;
	int64_t		received_ms;
	int64_t		renew_ms;		/* when to ask for new credentials */
} Grant;

/* A table in the store's cache, which the catalog can confirm instead of sending it again */
typedef struct TaggedTable
{
	const char *etag;
	TableHandle handle;
	int64_t		loaded_ms;
} TaggedTable;

/* An ETag may cover only the metadata, and not the restrictions and settings that came with it. */
#define MAX_TAGGED_MS 60000

static const char tagged_kind[] = "REST catalog table";

/* Returns the grant with the longest prefix of a normalized path, or NULL. */
static Grant *
find_grant(const RestAccess *access, const char *path)
{
	Grant	   *best = NULL;

	for (Grant *grant = access->grants; grant != NULL; grant = grant->next)
	{
		if (path_is_below(path, grant->prefix) &&
			(best == NULL || strlen(grant->prefix) > strlen(best->prefix)))
			best = grant;
	}
	return best;
}

/* Renews before the expiry, but not constantly if the lifetime is short. */
static int64_t
renewal_time(int64_t received_ms, int64_t expires_ms)
{
	int64_t		half = (expires_ms - received_ms) / 2;

	if (half > RENEWAL_MARGIN_MS)
		return expires_ms - RENEWAL_MARGIN_MS;
	return received_ms + (half > MIN_RENEWAL_MS ? half : MIN_RENEWAL_MS);
}

/*
 * Vended credentials are valid for one table, whose metadata can still name the
 * files of another.  Make the table part of the store's cache keys.
 */
static void
narrow_cache_scope(RestAccess *access, TableIdent ident)
{
	LakeArena  *arena = access->store->arena;
	const char *suffix;

	for (const Grant *grant = access->grants; grant != NULL; grant = grant->next)
	{
		if (strcmp(grant->ident.name_space, ident.name_space) == 0 &&
			strcmp(grant->ident.name, ident.name) == 0)
			return;
	}
	suffix = lake_printf(arena, " %s/%s", url_encode(arena, ident.name_space),
						 url_encode(arena, ident.name));
	access->delegate.identity = lake_printf(arena, "%s%s", access->delegate.identity, suffix);
	for (StoreBackend *backend = access->store->backends; backend != NULL; backend = backend->next)
	{
		if (backend->cache_scope != NULL)
			backend->cache_scope = lake_printf(arena, "%s%s", backend->cache_scope, suffix);
	}
}

static TableIdent
copy_ident(LakeArena *arena, TableIdent ident)
{
	return (TableIdent) {lake_strdup(arena, ident.name_space), lake_strdup(arena, ident.name)};
}

static void
install_grant(RestAccess *access, LakeArena *scratch, TableIdent ident, const char *prefix,
			  LakeJson *config)
{
	int64_t		received_ms = json_get_int64(config, "received-ms");
	LakeArena  *arena = access->store->arena;
	Grant	   *grant = find_grant(access, prefix);
	bool		is_new = grant == NULL || strcmp(grant->prefix, prefix) != 0;
	LakeArena  *own;
	Properties *vended;

	if (!is_new && grant->received_ms > received_ms)
		return;
	narrow_cache_scope(access, ident);
	own = lake_arena_create(scratch, "vended credentials");
	vended = properties_create(own);
	properties_overlay_json(vended, json_get(json_get(config, "grants"), prefix));
	ident = copy_ident(own, ident);
	if (is_new)
	{
		grant = lake_alloc(arena, sizeof *grant);
		grant->prefix = lake_strdup(arena, prefix);
		lake_store_allow(access->store, grant->prefix);
		grant->next = access->grants;
		access->grants = grant;
	}
	else
		lake_arena_destroy(grant->arena);
	lake_arena_adopt(arena, own);
	grant->arena = own;
	grant->ident = ident;
	grant->is_delta = json_find(config, "is-delta") != NULL;
	grant->vended = vended;
	grant->received_ms = received_ms;
	grant->renew_ms = renewal_time(received_ms, rest_grant_expiry(vended));
}

/* Gives the store what the catalog has sent with a table. */
static void
install_config(RestAccess *access, LakeArena *arena, TableIdent ident, LakeJson *config)
{
	LakeJson   *grants = json_find(config, "grants");
	Properties *prefixes = properties_create(arena);
	const char *token = json_find_string(config, "token");
	const char *bucket = json_find_string(config, "bucket");

	if (bucket != NULL && !lake_store_allows(access->store, arena, bucket))
		lake_store_allow(access->store, bucket);
	access->store->is_managed |= json_find(config, "is-managed") != NULL;
	access->is_read_only = json_find(config, "is-read-only") != NULL;
	properties_overlay_json(access->endpoints, json_find(config, "endpoints"));

	/* Only an IMPORT loads this many tables, and it needs no tokens. */
	if (access->tokens->count == PROPERTIES_MAX_COUNT)
		access->tokens = properties_create(access->store->arena);
	properties_set(access->tokens, rest_table_name(arena, ident), token);
	properties_overlay_json(prefixes, grants);
	for (int i = 0; i < prefixes->count; i++)
		install_grant(access, arena, ident, prefixes->items[i].key, config);
}

void
rest_access_note_defaults(RestAccess *access, LakeArena *arena)
{
	const Properties *defaults = rest_client_config(access->client)->storage;

	properties_overlay(access->endpoints, rest_endpoints_find(arena, NULL, defaults));
}

const char *
rest_access_token(RestAccess *access, LakeArena *arena, TableIdent ident)
{
	const char *token = properties_get(access->tokens, rest_table_name(arena, ident));

	return token == NULL ? NULL : lake_strdup(arena, token);
}

/* ---- loading ---- */

bool
rest_access_accepts_delegation(const RestAccess *access)
{
	const char *chosen = properties_get(access->properties, "rest.access-delegation");

	return chosen == NULL || strcmp(chosen, "none") != 0;
}

/*
 * Requests a table's metadata and access to its files.  The specification allows a list
 * in the header, but Gravitino does not, so by default we name one mechanism.  known can be NULL.
 */
static const HttpResponse *
get_table(RestAccess *access, LakeArena *arena, TableIdent ident, const TaggedTable *known)
{
	RestClient *client = access->client;
	const char *route = rest_table_route(client, arena, ident);
	HttpRequest request = rest_request(client, arena, "GET", route, NULL);
	const char *chosen = properties_get(access->properties, "rest.access-delegation");
	const HttpResponse *response;

	if (known != NULL)
		http_header_set(arena, &request.headers, "If-None-Match", known->etag);
	if (rest_access_accepts_delegation(access))
		http_header_set(arena, &request.headers, "X-Iceberg-Access-Delegation",
						chosen != NULL ? chosen : "vended-credentials");
	response = rest_send(client, arena, &request);

	/* Polaris rejects the header if it cannot vend credentials. */
	if (response->status == 400 && chosen == NULL)
		return rest_call(client, arena, "GET", route, NULL);
	return response;
}

/* Is a setting of the table, or else of the catalog, equal to value? */
static bool
has_setting(RestAccess *access, const Properties *table, const char *key, const char *value)
{
	const char *found = properties_get(table, key);

	if (found == NULL)
		found = properties_get(rest_client_config(access->client)->storage, key);
	return found != NULL && text_equal_ignore_case(found, value);
}

/* Catalogs use both of these to hide rows and values, which we would disclose. */
static void
check_readable(RestAccess *access, const RestTable *table, const Properties *settings,
			   const char *name)
{
	static const char hint[] = "Use credentials to which no row filter or column mask applies.";

	if (has_setting(access, settings, "scan-planning-mode", "server"))
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED, hint,
						"lake table \"%s\" requires server-side scan planning, which is not supported",
						name);
	if (table->is_restricted)
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED, hint,
						"lake table \"%s\" has read restrictions, which are not supported", name);
}

/*
 * Notes in config whether the service deletes the table's files, and whether it has given
 * the table a bucket.  bucket is that of the metadata file, whose location the service
 * controls.  A table's writers could make any other location name another table's bucket.
 */
static void
describe_storage(RestAccess *access, const char *bucket, const Properties *settings,
				 LakeJson *config)
{
	size_t		len = strlen(bucket);
	bool		is_table_bucket = len > strlen(TABLE_BUCKET_SUFFIX) &&
		strcmp(bucket + len - strlen(TABLE_BUCKET_SUFFIX), TABLE_BUCKET_SUFFIX) == 0;

	if (!location_has_scheme(bucket, "s3"))
		return;
	if (is_table_bucket || has_setting(access, settings, "s3.delete-enabled", "false"))
		json_add_bool(config, "is-managed", true);
	if (is_table_bucket && (rest_client_service(access->client)->traits & REST_TABLE_BUCKETS) != 0)
		json_add_string(config, "bucket", bucket);
}

/* Adds a table's settings and grants to config, installs that, and returns it as text. */
static const char *
accept_storage(RestAccess *access, LakeArena *arena, TableIdent ident, const RestTable *table,
			   const Properties *settings, LakeJson *config)
{
	const Properties *defaults = rest_client_config(access->client)->storage;

	json_add_string(config, "identity", rest_client_identity(access->client));
	json_add_int(config, "received-ms", lake_now_ms());
	if (properties_get(settings, "token") != NULL)
		json_add_string(config, "token", properties_get(settings, "token"));
	describe_storage(access, location_root(arena, table->location), settings, config);
	if (rest_access_accepts_delegation(access))
		json_add(config, "grants", rest_grants_build(arena, table, defaults));
	json_add(config, "endpoints",
			 properties_to_json(arena, rest_endpoints_find(arena, table, defaults)));
	install_config(access, arena, ident, config);
	return json_to_cstring(arena, config);
}

const char *
rest_access_accept_delta(RestAccess *access, LakeArena *arena, TableIdent ident,
						 const RestTable *table, bool may_write)
{
	LakeJson   *config = json_new_object(arena);

	json_add_bool(config, "is-delta", true);
	json_add_bool(config, "is-managed", true);
	if (!may_write)
		json_add_bool(config, "is-read-only", true);
	return accept_storage(access, arena, ident, table, NULL, config);
}

static TableHandle
accept_table(RestAccess *access, LakeArena *arena, TableIdent ident, LakeBytes body,
			 bool is_read)
{
	RestTable	table = rest_parse_table(arena, body);
	Properties *settings = properties_create(arena);
	TableHandle handle = {
		.format = &iceberg_format,
		.location = table.location,
		.metadata = table.metadata
	};

	properties_overlay_json(settings, table.config);
	if (is_read)
		check_readable(access, &table, settings, rest_table_name(arena, ident));
	handle.storage_config = accept_storage(access, arena, ident, &table, settings,
										   json_new_object(arena));
	return handle;
}

static const char *
tagged_key(RestAccess *access, LakeArena *arena, TableIdent ident)
{
	return lake_printf(arena, "%s %s", rest_client_identity(access->client),
					   rest_table_route(access->client, arena, ident));
}

/* Returns the table as it was last loaded with these credentials, pinned for holder, or NULL. */
static const TaggedTable *
find_tagged(RestAccess *access, LakeArena *holder, TableIdent ident)
{
	LakeCache  *cache = access->store->cache;
	const TaggedTable *tagged = cache == NULL ? NULL :
		cache_find(cache, holder, tagged_kind, tagged_key(access, holder, ident), 0);

	return tagged != NULL && lake_now_ms() - tagged->loaded_ms < MAX_TAGGED_MS ? tagged : NULL;
}

/*
 * Returns the table that a response to get_table() has sent or confirmed, valid until arena is
 * reset.  The credentials of a confirmed table keep their age, and are renewed like any others.
 */
static TableHandle
accept_readable(RestAccess *access, LakeArena *arena, TableIdent ident, const TaggedTable *known,
				const HttpResponse *response)
{
	const char *etag = http_header_get(&response->headers, "ETag");
	TableHandle handle;

	if (response->status == HTTP_NOT_MODIFIED && known != NULL &&
		rest_access_adopt(access, ident, &known->handle))
		return known->handle;
	rest_check(access->client, arena, response, "load table", rest_table_name(arena, ident));
	handle = accept_table(access, arena, ident, response->body, true);
	if (etag != NULL && access->store->cache != NULL)
	{
		LakeArena  *entry = lake_arena_create(arena, tagged_kind);
		TaggedTable *tagged = lake_alloc(entry, sizeof *tagged);

		*tagged = (TaggedTable) {lake_strdup(entry, etag), handle_copy(entry, &handle),
								 lake_now_ms()};
		cache_add(access->store->cache, arena, tagged_kind, tagged_key(access, arena, ident), 0,
				  entry, tagged);
	}
	return handle;
}

typedef enum LoadPurpose
{
	LOAD_TO_READ,
	LOAD_TO_RENEW,				/* likewise, but with new credentials */
	LOAD_TO_FIND
} LoadPurpose;

static bool
load_table(RestAccess *access, LakeArena *arena, TableIdent ident, LoadPurpose purpose,
		   TableHandle *handle)
{
	LakeArena  *scratch = lake_arena_create(arena, "REST request");
	const TaggedTable *known = purpose == LOAD_TO_READ ? find_tagged(access, scratch, ident) : NULL;
	const HttpResponse *response = get_table(access, scratch, ident, known);
	bool		found = !rest_is_missing_table(scratch, response);

	if (found)
	{
		TableHandle loaded;

		if (purpose != LOAD_TO_FIND)
			loaded = accept_readable(access, scratch, ident, known, response);
		else
		{
			rest_check(access->client, scratch, response, "load table",
					   rest_table_name(scratch, ident));
			loaded = accept_table(access, scratch, ident, response->body, false);
		}
		*handle = handle_copy(arena, &loaded);
	}
	lake_arena_destroy(scratch);
	return found;
}

bool
rest_access_load(RestAccess *access, LakeArena *arena, TableIdent ident, TableHandle *handle)
{
	return load_table(access, arena, ident, LOAD_TO_READ, handle);
}

bool
rest_access_find(RestAccess *access, LakeArena *arena, TableIdent ident, TableHandle *handle)
{
	return load_table(access, arena, ident, LOAD_TO_FIND, handle);
}

const HttpResponse *
rest_access_try_load(RestAccess *access, LakeArena *arena, TableIdent ident, TableHandle *handle)
{
	const TaggedTable *known = find_tagged(access, arena, ident);
	const HttpResponse *response = get_table(access, arena, ident, known);

	if (rest_is_refused(arena, response))
		return response;
	*handle = accept_readable(access, arena, ident, known, response);
	return NULL;
}

bool
rest_access_adopt(RestAccess *access, TableIdent ident, const TableHandle *handle)
{
	LakeArena  *scratch = lake_arena_create(access->store->arena, "storage configuration");
	LakeJson   *config = handle->storage_config == NULL ? NULL :
		json_parse(scratch, text_as_bytes(handle->storage_config), "storage configuration");
	bool		is_own = config != NULL &&
		strcmp(json_get_string(config, "identity"), rest_client_identity(access->client)) == 0;

	if (is_own)
		install_config(access, scratch, ident, config);
	lake_arena_destroy(scratch);
	return is_own;
}

void
rest_access_attach(RestAccess *access, TableIdent ident, const TableHandle *handle)
{
	LakeArena  *scratch = lake_arena_create(access->store->arena, "REST request");
	TableHandle own;

	if (!rest_access_adopt(access, ident, handle) &&
		!rest_access_load(access, scratch, ident, &own))
		lake_throw(LAKE_ERROR_NO_TABLE, "lake table \"%s\" does not exist",
				   rest_table_name(scratch, ident));
	lake_arena_destroy(scratch);
}

/* ---- RemoteDelegate ---- */

/*
 * Loading the table renews credentials and signer settings with every catalog.
 * If the table is gone, the old ones remain until the store rejects them.
 */
static void
renew(RestAccess *access, LakeArena *arena, Grant *grant)
{
	LakeArena  *scratch = lake_arena_create(arena, "credential renewal");
	TableIdent	ident = copy_ident(scratch, grant->ident);
	TableHandle handle;

	if (grant->is_delta)
		access->renew_delta(access, scratch, ident);
	else
		(void) load_table(access, scratch, ident, LOAD_TO_RENEW, &handle);
	if (grant->renew_ms <= lake_now_ms())
		grant->renew_ms = lake_now_ms() + RENEWAL_MARGIN_MS;
	lake_arena_destroy(scratch);
}

static const Properties *
delegate_properties(RemoteDelegate *delegate, LakeArena *arena, const Properties *base,
					const char *path)
{
	RestAccess *access = (RestAccess *) delegate;
	const char *normal = location_normalize(arena, path);
	Grant	   *grant = find_grant(access, normal);

	if (grant == NULL)
	{
		rest_endpoints_check(arena, access->endpoints, base, normal);
		return NULL;
	}
	if (lake_now_ms() >= grant->renew_ms)
		renew(access, arena, grant);
	return rest_grant_properties(arena, grant->vended, base);
}

static bool
delegate_invalidate(RemoteDelegate *delegate, const char *path)
{
	RestAccess *access = (RestAccess *) delegate;
	LakeArena  *scratch = lake_arena_create(access->store->arena, "grant lookup");
	Grant	   *grant = find_grant(access, location_normalize(scratch, path));

	lake_arena_destroy(scratch);
	if (grant != NULL)
		grant->renew_ms = 0;
	return grant != NULL;
}

static const HttpResponse *
call_signer(RestAccess *access, LakeArena *arena, const Grant *grant, const char *region,
			const HttpRequest *request)
{
	RestSigner	signer = {
		.client = access->client,
		.ident = grant->ident,
		.grant = grant->vended,
		.token = rest_access_token(access, arena, grant->ident)
	};

	return rest_signer_call(&signer, arena, region, request);
}

static bool
delegate_sign(RemoteDelegate *delegate, LakeArena *arena, const char *path, const char *region,
			  HttpRequest *request)
{
	RestAccess *access = (RestAccess *) delegate;
	Grant	   *grant = find_grant(access, location_normalize(arena, path));
	const HttpResponse *response;

	if (grant == NULL || region == NULL || !rest_grant_signs(grant->vended))
		return false;
	response = call_signer(access, arena, grant, region, request);

	/* The URL of Nessie's signer contains a token that expires. */
	if (response->status == 403)
	{
		renew(access, arena, grant);
		response = call_signer(access, arena, grant, region, request);
	}
	rest_check(access->client, arena, response, "get remote signature for", path);
	rest_signer_apply(arena, response->body, request);
	return true;
}

RestAccess *
rest_access_get(ObjectStore *store, RemoteOptions *options)
{
	RestAccess *access;

	if (options->delegate != NULL)
		return (RestAccess *) options->delegate;
	access = lake_alloc(store->arena, sizeof *access);
	access->store = store;
	access->properties = options->properties;
	access->client = rest_client_create(store, options->properties);
	access->endpoints = properties_create(store->arena);
	access->tokens = properties_create(store->arena);
	store->is_managed = (rest_client_service(access->client)->traits & REST_MANAGES_STORAGE) != 0;
	access->delegate.identity = rest_client_identity(access->client);
	access->delegate.properties = delegate_properties;
	access->delegate.invalidate = delegate_invalidate;
	access->delegate.sign = delegate_sign;
	options->delegate = &access->delegate;
	return access;
}
