/*
 * The storage access that a REST catalog grants for a table.
 *
 * Iceberg REST catalog specification, LoadTableResult and StorageCredential.
 */
#include <stdlib.h>
#include <string.h>

#include "base/json_splice.h"
#include "base/json_writer.h"
#include "base/text.h"
#include "catalogs/rest/rest_endpoint.h"
#include "catalogs/rest/rest_grant.h"
#include "io/location.h"

#define MAX_CREDENTIALS		64
#define MAX_GRANT_BYTES		(256 * 1024)

/* The classes of settings.  A setting that is not listed is ignored. */
enum
{
	CREDENTIAL = 1,				/* only from the catalog; constitutes a grant */
	VENDED = 2,					/* only from the catalog */
	EXPIRY = 4,					/* likewise */
	SHARED = 8,					/* from either side; the user's value wins */
	ENDPOINT = 16,				/* combined with SHARED, for a URL */
	ANY_CLASS = 31
};

/* A key that ends with a dot matches all keys that start with it. */
static const struct
{
	const char *key;
	int			class;
}			settings[] = {
	{"s3.access-key-id", CREDENTIAL},
	{"s3.secret-access-key", VENDED},
	{"s3.session-token", VENDED},
	{"s3.session-token-expires-at-ms", EXPIRY},
	{"s3.remote-signing-enabled", VENDED},
	{"s3.signer.uri", VENDED},
	{"s3.signer.endpoint", VENDED},
	{"signer.uri", VENDED},
	{"signer.endpoint", VENDED},
	{REST_SIGNING_CONFIG, VENDED},
	{"s3.endpoint", SHARED | ENDPOINT},
	{"s3.path-style-access", SHARED},
	{"s3.checksum-enabled", SHARED},
	{"s3.requester-pays-enabled", SHARED},
	{"s3.sse.type", SHARED},
	{"s3.sse.key", SHARED},
	{"s3.region", SHARED},
	{"client.region", SHARED},
	{"adls.sas-token", CREDENTIAL},
	{"adls.sas-token.", CREDENTIAL},
	{"adls.sas-token-expires-at-ms.", EXPIRY},
	{"adls.token", CREDENTIAL},
	{"adls.token.", CREDENTIAL},
	{"adls.account-name", SHARED},
	{"adls.endpoint", SHARED | ENDPOINT},
	{"adls.connection-string.", SHARED},
	{"gcs.oauth2.token", CREDENTIAL},
	{"gcs.oauth2.token-expires-at", EXPIRY},
	{"gcs.service.host", SHARED | ENDPOINT},
	{"gcs.user-project", SHARED},
	{NULL, 0}
};

static int
class_of(const char *key)
{
	for (int i = 0; settings[i].key != NULL; i++)
	{
		size_t		len = strlen(settings[i].key);

		if (strncmp(key, settings[i].key, len) == 0 &&
			(key[len] == '\0' || key[len - 1] == '.'))
			return settings[i].class;
	}
	return 0;
}

static void
overlay_classes(Properties *map, const Properties *source, int classes)
{
	for (int i = 0; source != NULL && i < source->count; i++)
	{
		if (class_of(source->items[i].key) & classes)
			properties_set(map, source->items[i].key, source->items[i].value);
	}
}

static bool
has_value(const Properties *map, const char *key, const char *expected)
{
	const char *value = properties_get(map, key);

	return value != NULL && text_equal_ignore_case(value, expected);
}

static bool
has_credentials(const Properties *vended)
{
	for (int i = 0; i < vended->count; i++)
	{
		if (class_of(vended->items[i].key) == CREDENTIAL)
			return true;
	}
	return false;
}

bool
rest_grant_signs(const Properties *vended)
{
	return has_value(vended, "s3.remote-signing-enabled", "true") &&
		!has_credentials(vended);
}

/* Returns map plus a config object, whose credentials replace all earlier ones. */
static Properties *
with_config(LakeArena *arena, const Properties *map, LakeJson *config)
{
	Properties *added = properties_create(arena);
	Properties *result = properties_create(arena);
	size_t		bytes = 0;

	properties_overlay_json(added, config);
	overlay_classes(result, map, has_credentials(added) ? SHARED : ANY_CLASS);
	overlay_classes(result, added, ANY_CLASS);
	for (int i = 0; i < result->count; i++)
		bytes += strlen(result->items[i].key) + strlen(result->items[i].value);
	if (bytes > MAX_GRANT_BYTES)
		lake_throw(LAKE_ERROR_LIMIT, "storage configuration from REST catalog is too large");
	return result;
}

static size_t
credential_count(LakeJson *credentials)
{
	size_t		count = credentials == NULL ? 0 :
		json_array_count(credentials, "storage-credentials");

	if (count > MAX_CREDENTIALS)
		lake_throw(LAKE_ERROR_LIMIT, "REST catalog sent more than %d storage credentials",
				   MAX_CREDENTIALS);
	return count;
}

static bool
is_in_bucket(const char *location)
{
	const char *colon = strchr(location, ':');

	return colon != NULL && strncmp(colon, "://", 3) == 0 && colon[3] != '\0' &&
		colon[3] != '/' && !location_has_scheme(location, "file");
}

/*
 * Returns how closely the prefix of a storage credential matches a normalized directory with
 * a trailing slash, or -1 if it does not.  The prefix need not end at a slash.
 * Some catalogs send just the scheme, in any of its spellings, or "/".
 */
static int64_t
match_prefix(LakeArena *arena, const char *prefix, const char *directory)
{
	size_t		len = strlen(prefix);
	const char *host = strchr(location_root(arena, directory), '@');
	const char *normal;

	if (strspn(prefix, "/") == len)
		return 0;
	if (!is_in_bucket(prefix))
	{
		const char *bucket = lake_printf(arena, "%.*s://b", (int) strcspn(prefix, ":"), prefix);
		const char *scheme = lake_strndup(arena, directory, strcspn(directory, ":"));

		return location_has_scheme(bucket, scheme) ? 1 : -1;
	}
	normal = location_normalize(arena, prefix);

	/* The URL of an Azure account covers each "container@host" in it. */
	if (host != NULL && strcmp(normal, lake_printf(arena, "abfss://%s", host + 1)) == 0)
		return 2;
	prefix = lake_printf(arena, "%s%s", normal, prefix[len - 1] == '/' ? "/" : "");
	len = strlen(prefix);
	return strncmp(directory, prefix, len) == 0 ? (int64_t) len : -1;
}

/* Returns the longest matching storage credential, or NULL. */
static LakeJson *
find_credential(LakeArena *arena, LakeJson *credentials, const char *directory)
{
	const char *normal = location_join(arena, location_normalize(arena, directory), "");
	LakeJson   *best = NULL;
	int64_t		best_len = 0;

	for (size_t i = 0; i < credential_count(credentials); i++)
	{
		LakeJson   *credential = json_array_at(credentials, i);
		int64_t		len = match_prefix(arena, json_get_string(credential, "prefix"), normal);

		if (len >= best_len)
		{
			best = credential;
			best_len = len;
		}
	}
	return best;
}

/*
 * Names the account of the Azure tokens that came without one.  It is that of the location that
 * they came with.  A table's writers could make its other directories name an account of their
 * own, which would then receive the token.
 */
static void
name_account(LakeArena *arena, Properties *vended, const char *location)
{
	static const char *const keys[] = {"adls.sas-token", "adls.token"};
	const char *host = rest_azure_host(arena, location_normalize(arena, location));

	for (size_t i = 0; host != NULL && i < sizeof keys / sizeof *keys; i++)
	{
		const char *token = properties_get(vended, keys[i]);
		const char *key = lake_printf(arena, "%s.%s", keys[i], host);
		const char *start = lake_printf(arena, "%s.%.*s", keys[i], (int) strcspn(host, "."), host);

		if (token != NULL && properties_with_prefix(arena, vended, start)->count == 0)
			properties_set(vended, key, token);
	}
}

static void
add_grant(LakeArena *arena, LakeJson *grants, const RestTable *table,
		  const Properties *config, const char *directory)
{
	LakeJson   *credential;
	Properties *vended;

	if (directory == NULL || !is_in_bucket(directory))
		return;
	credential = find_credential(arena, table->credentials, directory);
	vended = with_config(arena, config, credential == NULL ? NULL : json_get(credential, "config"));
	name_account(arena, vended,
				 credential != NULL && is_in_bucket(json_get_string(credential, "prefix")) ?
				 directory : table->location);
	if (properties_get(vended, "adls.endpoint") == NULL)
		properties_set(vended, "adls.endpoint",
					   rest_endpoint_of_account(arena, vended,
												location_normalize(arena, directory)));
	if (has_credentials(vended) ||
		(rest_grant_signs(vended) && location_has_scheme(directory, "s3")))
		json_add(grants, location_normalize(arena, directory),
				 properties_to_json(arena, vended));
}

LakeJson *
rest_grants_build(LakeArena *arena, const RestTable *table, const Properties *defaults)
{
	LakeJson   *grants = json_new_object(arena);
	Properties *config = with_config(arena, defaults, table->config);

	properties_set(config, REST_SIGNING_CONFIG,
				   table->signing == NULL ? NULL : json_to_cstring(arena, table->signing));
	if (table->credentials == NULL && !has_credentials(config) && !rest_grant_signs(config))
		return grants;
	for (size_t i = 0; i < credential_count(table->credentials); i++)
		add_grant(arena, grants, table, config,
				  json_get_string(json_array_at(table->credentials, i), "prefix"));
	if (table->metadata == NULL)
		add_grant(arena, grants, table, config,
				  location_parent(arena, location_parent(arena, table->location)));
	else
	{
		SplicedObject *metadata = splice_open(arena, text_as_bytes(table->metadata));
		SplicedObject *properties = splice_open(arena, splice_get(metadata, "properties"));

		add_grant(arena, grants, table, config, splice_get_string(metadata, "location"));
		add_grant(arena, grants, table, config,
				  splice_get_string(properties, "write.data.path"));
		add_grant(arena, grants, table, config,
				  splice_get_string(properties, "write.metadata.path"));
	}
	return grants;
}

/* Throws if the catalog would choose a host without being allowed to. */
static void
check_endpoints(const Properties *vended, const Properties *base)
{
	if (properties_get_bool(base, "rest.vended-endpoints-enabled", true))
		return;
	for (int i = 0; i < vended->count; i++)
	{
		const char *key = vended->items[i].key;

		if ((class_of(key) & ENDPOINT) && properties_get(base, key) == NULL)
			lake_throw_hint(LAKE_ERROR_DENIED,
							"Set the endpoint in the server's options, or grant SET on lakefdw.allowed_endpoints to its owner.",
							"permission denied to use the storage endpoint in REST catalog property \"%s\"",
							key);
	}
}

const Properties *
rest_grant_properties(LakeArena *arena, const Properties *vended, const Properties *base)
{
	Properties *result = properties_copy(arena, vended);

	/* The key travels in a header, to the signer or the catalog's endpoint. */
	if (has_value(base, "s3.sse.type", "custom"))
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
						"Set the server's option access_delegation to 'none'.",
						"a customer-provided encryption key cannot be used with access delegated by a catalog");
	check_endpoints(vended, base);

	/*
	 * Otherwise the name of a bucket would select a subdomain of the user's
	 * endpoint.
	 */
	if (!properties_get_bool(base, "rest.vended-endpoints-enabled", true) &&
		properties_get(base, "s3.endpoint") != NULL)
		properties_set(result, "s3.path-style-access", "true");
	overlay_classes(result, base, SHARED);
	return result;
}

int64_t
rest_grant_expiry(const Properties *vended)
{
	int64_t		earliest = INT64_MAX;

	for (int i = 0; i < vended->count; i++)
	{
		int64_t		ms = strtoll(vended->items[i].value, NULL, 10);

		if (class_of(vended->items[i].key) == EXPIRY && ms > 0 && ms < earliest)
			earliest = ms;
	}
	return earliest;
}
