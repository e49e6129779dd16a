/*
 * Authenticated requests to an Iceberg REST catalog.
 *
 * Everything that decides which credentials are sent, and to which host, comes
 * from the client's own properties and never from a response.
 */
#include <string.h>

#include "base/cache.h"
#include "base/json_writer.h"
#include "base/text.h"
#include "catalogs/rest/rest_client.h"
#include "catalogs/rest/rest_idempotency.h"
#include "io/aws/aws_credentials.h"
#include "io/aws/sigv4.h"
#include "io/azure/azure_identity.h"
#include "io/gcs/google_identity.h"
#include "io/http/digest.h"
#include "io/http/error_text.h"
#include "io/http/http.h"
#include "io/http/http_time.h"
#include "io/http/oauth2.h"
#include "io/http/url.h"

#define SESSION_LIFETIME_S	3600
#define MAX_DETAIL_LENGTH	500

/* The specification's status for an operation that the server lacks */
#define STATUS_UNSUPPORTED	406

/* A longer body of a successful response is not searched for an error. */
#define MAX_ERROR_BODY	(32 * 1024)

/* What a process remembers about a catalog for one set of credentials. */
typedef struct RestSession
{
	LakeArena  *arena;
	int64_t		expires_us;		/* monotonic time */
	RestConfig	config;			/* zero until fetched */
} RestSession;

struct RestClient
{
	ObjectStore *store;
	const Properties *properties;
	const RestService *service;
	const char *identity;
	RestUnity	unity;			/* zero for other services */

	/* set on first use */
	RestSession *session;
	HttpOptions http;
	AwsCredentialProvider *aws; /* NULL without SigV4 */
	OAuth2Grant *cloud_grant;	/* NULL unless rest.auth.type applies */
	char	   *token;			/* the latest from OAuth2, to mask in messages */
	char	   *table_token;	/* likewise, from rest_use_token() */
};

/* The argument of one request's callbacks. */
typedef struct RestCall
{
	RestClient *client;
	const char *table_token;	/* or NULL */
	bool		has_renewed;
} RestCall;

static const char *
setting(const RestClient *client, const char *key, const char *fallback)
{
	const char *value = properties_get(client->properties, key);

	return value != NULL ? value : fallback;
}

/* The open-source server's endpoint is "iceberg", and that of Databricks "iceberg-rest". */
static RestUnity
find_unity(const RestClient *client, LakeArena *arena)
{
	static const char api[] = "/unity-catalog";
	const char *uri = setting(client, "uri", "");
	const char *found = strstr(uri, "/unity-catalog/iceberg");
	const char *catalog = setting(client, "warehouse", NULL);
	RestUnity	unity = {0};

	if (found != NULL && catalog != NULL)
	{
		unity.api = lake_strndup(arena, uri, (size_t) (found - uri) + strlen(api));
		unity.catalog = url_encode(arena, catalog);
	}
	return unity;
}

RestClient *
rest_client_create(ObjectStore *store, const Properties *properties)
{
	LakeArena  *arena = store->arena;
	RestClient *client = lake_alloc(arena, sizeof *client);
	const char *text = json_text(properties_to_json(arena, properties));

	client->store = store;
	client->properties = properties;
	client->service = rest_service_find(properties_get(properties, "rest.service"));
	client->identity = digest_to_hex(arena, digest_sha256(arena, text_as_bytes(text)));
	client->unity = find_unity(client, arena);
	return client;
}

const RestUnity *
rest_client_unity(const RestClient *client)
{
	return client->unity.api == NULL ? NULL : &client->unity;
}

const char *
rest_client_identity(const RestClient *client)
{
	return client->identity;
}

/* Does the bearer token come from the credentials for this cloud's storage? */
static bool
uses_cloud(const RestClient *client, const char *cloud)
{
	return strcmp(setting(client, "rest.auth.type", ""), cloud) == 0 &&
		setting(client, "token", setting(client, "credential", NULL)) == NULL;
}

/* Returns the bearer token if it is given rather than fetched, or else NULL. */
static const char *
fixed_token(const RestClient *client)
{
	return setting(client, uses_cloud(client, "google") ? "gcs.oauth2.token" : "token", NULL);
}

const RestService *
rest_client_service(const RestClient *client)
{
	return client->service;
}

bool
rest_client_has(RestClient *client, unsigned traits)
{
	return (client->service->traits & traits) != 0 ||
		(rest_client_config(client)->traits & traits) != 0;
}

void
rest_client_learn(RestClient *client, RestTrait trait)
{
	client->session->config.traits |= trait;
}

void
rest_client_require(RestClient *client, RestTrait trait, const char *feature)
{
	if (rest_client_has(client, trait))
		lake_throw(LAKE_ERROR_UNSUPPORTED, "%s does not support %s", client->service->title,
				   feature);
}

/* ---- errors ---- */

/* The property "credential" is "id:secret", or only a secret. */
static const char *
client_secret(const RestClient *client)
{
	const char *credential = setting(client, "credential", "");
	const char *colon = strchr(credential, ':');

	return colon != NULL ? colon + 1 : credential;
}

/* Returns the server's explanation, without the secrets that it may quote. */
static const char *
error_detail(RestClient *client, LakeArena *arena, const HttpResponse *response)
{
	RestError	error = rest_parse_error(arena, response->body);
	Properties *headers = properties_with_prefix(arena, client->properties, "header.");
	char	   *detail;

	if (error.message == NULL && error.type == NULL)
		return NULL;
	detail = lake_strdup(arena, error.message != NULL ? error.message : error.type);
	error_text_mask(detail, client->token);
	error_text_mask(detail, client->table_token);
	error_text_mask(detail, fixed_token(client));
	error_text_mask(detail, client_secret(client));
	error_text_mask(detail, url_encode(arena, client_secret(client)));
	for (int i = 0; i < headers->count; i++)
		error_text_mask(detail, headers->items[i].value);
	if (client->aws != NULL)
		error_text_mask(detail, aws_credentials_get(client->aws, arena).session_token);
	detail[strcspn(detail, "\r\n")] = '\0';
	detail[text_prefix(text_as_bytes(detail), MAX_DETAIL_LENGTH)] = '\0';
	return detail;
}

void
rest_describe_error(RestClient *client, LakeArena *arena, const HttpResponse *response,
					const char *action, const char *name, StoreError *error)
{
	const char *detail = error_detail(client, arena, response);
	int			status = response->status;

	if (status == STATUS_UNSUPPORTED)
		store_error_set(error, LAKE_ERROR_UNSUPPORTED,
						"could not %s \"%s\": the catalog does not support the request%s%s",
						action, name, detail != NULL ? ": " : "", detail != NULL ? detail : "");
	else
		http_error_set(error, response, detail, "could not %s \"%s\"", action, name);
	if (client->service->name == NULL &&
		(status == 400 || status == STATUS_UNSUPPORTED || status == 409))
		error->hint =
			"If the catalog is a well-known service, name it in the server's option service.";
	if (response->status == 401 || response->status == 419)
		error->hint = client->aws != NULL || setting(client, "rest.auth.type", NULL) != NULL ?
			"Check the credentials in the user mapping." :
			"Check the option token or credential in the user mapping.";
	if (status == 403 && rest_is_refused(arena, response))
	{
		error->code = LAKE_ERROR_FORBIDDEN;
		error->hint =
			"In the catalog, grant the privilege to the identity that the user mapping names.";
	}
}

void
rest_check(RestClient *client, LakeArena *arena, const HttpResponse *response,
		   const char *action, const char *name)
{
	StoreError	error;

	if (http_succeeded(response))
		return;
	rest_describe_error(client, arena, response, action, name, &error);
	store_error_throw(&error);
}

bool
rest_is_missing(LakeArena *arena, const HttpResponse *response)
{
	RestError	error;

	if (response->status != 404)
		return false;
	error = rest_parse_error(arena, response->body);
	return error.type != NULL && strstr(error.type, "Warehouse") == NULL;
}

bool
rest_is_missing_table(LakeArena *arena, const HttpResponse *response)
{
	return rest_is_missing(arena, response) &&
		strcmp(rest_parse_error(arena, response->body).type, "NotFoundException") != 0;
}

/* A 403 that is not the catalog's own comes from a gateway that rejects the credentials. */
bool
rest_is_refused(LakeArena *arena, const HttpResponse *response)
{
	int			status = response->status;

	if (status == 403)
		return rest_parse_error(arena, response->body).type != NULL;
	return status / 100 == 4 && status != 401 && status != 407 && status != 408 &&
		status != 419 && status != 429;
}

void
rest_check_change(RestClient *client, LakeArena *arena, const HttpResponse *response,
				  const char *action, const char *name)
{
	if (response->is_ambiguous && !http_succeeded(response))
		lake_throw_hint(LAKE_ERROR_UNKNOWN_OUTCOME,
						"Check the catalog before trying again.",
						"outcome of request to %s \"%s\" is unknown: %s", action, name,
						response->status == 0 ? response->failure :
						lake_printf(arena, "HTTP status %d", response->status));
	rest_check(client, arena, response, action, name);
}

/* ---- authentication ---- */

static bool
is_catalog_url(RestClient *client, LakeArena *arena, const char *url)
{
	Url			ours = url_require(arena, setting(client, "uri", ""), "URI of REST catalog");
	Url			theirs;

	return url_parse(arena, url, &theirs) && url_same_origin(&ours, &theirs);
}

static void
add_extra_headers(RestClient *client, LakeArena *arena, HttpHeaders *headers)
{
	Properties *extra = properties_with_prefix(arena, client->properties, "header.");

	for (int i = 0; i < extra->count; i++)
		http_header_set(arena, headers, extra->items[i].key, extra->items[i].value);
}

static OAuth2Grant
token_grant(RestClient *client, LakeArena *arena)
{
	const char *credential = setting(client, "credential", "");
	const char *uri = setting(client, "uri", "");
	OAuth2Grant grant = {
		.service = lake_printf(arena, "REST catalog \"%s\"", uri),
		.http = &client->http,
		.url = setting(client, "oauth2-server-uri", url_join(arena, uri, "v1/oauth/tokens")),
		.url_hint = "Set the server's option oauth2_server_uri to the URL of the token endpoint.",
		.client_secret = client_secret(client),
		.scope = setting(client, "scope", "catalog"),
		.audience = setting(client, "audience", NULL),
		.resource = setting(client, "resource", NULL)
	};

	if (client->cloud_grant != NULL)
		return *client->cloud_grant;
	if (grant.client_secret - credential > 1)
		grant.client_id = lake_strndup(arena, credential, strcspn(credential, ":"));
	if (is_catalog_url(client, arena, grant.url))
		add_extra_headers(client, arena, &grant.headers);
	return grant;
}

static bool
uses_oauth2(const RestClient *client)
{
	return setting(client, "credential", NULL) != NULL || client->cloud_grant != NULL;
}

static const char *
bearer_token(RestClient *client, LakeArena *arena)
{
	OAuth2Grant grant;
	char	   *token;

	if (!uses_oauth2(client))
		return fixed_token(client);
	grant = token_grant(client, arena);
	token = lake_strdup(client->store->arena, oauth2_cached_token(arena, &grant));
	lake_free(client->store->arena, client->token);
	client->token = token;
	return token;
}

static void
sign_request(RestClient *client, LakeArena *arena, HttpRequest *request)
{
	AwsCredentials credentials = aws_credentials_get(client->aws, arena);
	const char *region = setting(client, "rest.signing-region",
								 setting(client, "client.region", NULL));

	if (region == NULL)
		lake_throw(LAKE_ERROR_INVALID, "a region is required to sign REST catalog requests");
	http_header_set(arena, &request->headers, SIGV4_PAYLOAD_HEADER,
					digest_to_hex(arena, digest_sha256(arena, request->body)));
	sigv4_sign(arena, request, &credentials, region,
			   setting(client, "rest.signing-name", "execute-api"), lake_now_ms());
}

static void
authorize(void *arg, LakeArena *arena, HttpRequest *request)
{
	const RestCall *call = arg;
	RestClient *client = call->client;
	const char *token = call->table_token;

	/* A catalog can prescribe this header for its signer. */
	if (http_header_get(&request->headers, "Authorization") != NULL)
		token = NULL;
	else if (token == NULL)
		token = bearer_token(client, arena);
	add_extra_headers(client, arena, &request->headers);
	if (token != NULL)
		http_header_set(arena, &request->headers,
						client->aws != NULL ? "Original-Authorization" : "Authorization",
						lake_printf(arena, "Bearer %s", token));
	if (client->aws != NULL)
		sign_request(client, arena, request);
}

/* Renews rejected credentials once.  Iceberg uses 419 for an expired token. */
static HttpRetry
should_retry(void *arg, LakeArena *arena, const HttpResponse *response)
{
	RestCall   *call = arg;
	RestClient *client = call->client;

	/* A table's token expires too, and only loading the table would renew it. */
	if (call->table_token != NULL && (response->status == 401 || response->status == 419))
	{
		call->table_token = NULL;
		return HTTP_RETRY;
	}
	if (call->has_renewed)
		return HTTP_NO_RETRY;
	if ((response->status == 401 || response->status == 419) && uses_oauth2(client))
	{
		OAuth2Grant grant = token_grant(client, arena);

		oauth2_invalidate(arena, &grant);
		call->has_renewed = true;
	}
	else if (response->status == 403 && client->aws != NULL)
		call->has_renewed = aws_credentials_invalidate(client->aws);
	return call->has_renewed ? HTTP_RETRY : HTTP_NO_RETRY;
}

/* ---- requests ---- */

static HttpRequest
make_request(RestClient *client, LakeArena *arena, const char *method, const char *url)
{
	RestCall   *call = lake_alloc(arena, sizeof *call);
	HttpRequest request = {
		.method = method,
		.url = url,
		.max_body = JSON_MAX_SIZE,
		.accept_compression = true,
		.at_most_once = strcmp(method, "GET") != 0,
		.identity = strcmp(method, "GET") == 0 ? client->identity : NULL,
		.authorize = authorize,
		.should_retry = should_retry,
		.arg = call
	};

	if (!is_catalog_url(client, arena, url))
		lake_throw(LAKE_ERROR_DENIED,
				   "REST catalog \"%s\" refers to a service on another host",
				   setting(client, "uri", ""));
	call->client = client;
	http_header_set(arena, &request.headers, "Accept", "application/json");
	return request;
}

static void
open_session(RestClient *client)
{
	static const char kind[] = "REST catalog session";
	LakeArena  *holder = client->store->arena;
	LakeCache  *cache = client->store->cache;
	RestSession *session = NULL;

	client->http = http_options_from_properties(holder, client->properties,
												&client->store->counters);
	if (properties_get_bool(client->properties, "rest.sigv4-enabled", false))
		client->aws = aws_credentials_create(holder, client->properties, "rest.",
											 &client->http);
	if (uses_cloud(client, "azure"))
		client->cloud_grant = azure_identity_grant(holder, client->properties, &client->http);
	else if (uses_cloud(client, "google") && fixed_token(client) == NULL)
		client->cloud_grant = google_identity_grant(holder, client->properties,
													GOOGLE_PLATFORM_SCOPE, &client->http);
	if (cache != NULL)
		session = cache_find(cache, holder, kind, client->identity, 0);
	if (session == NULL || http_monotonic_us() >= session->expires_us)
	{
		LakeArena  *arena = lake_arena_create(holder, "REST catalog session");

		session = lake_alloc(arena, sizeof *session);
		session->arena = arena;
		session->expires_us = http_monotonic_us() + SESSION_LIFETIME_S * INT64_C(1000000);
		if (cache != NULL)
			cache_add(cache, holder, kind, client->identity, 0, arena, session);
	}
	client->session = session;
}

static void
fetch_config(RestClient *client)
{
	const char *address_hint =
		"Check the server's options uri and warehouse.  The URI must end before \"/v1\".";
	LakeArena  *scratch = lake_arena_create(client->store->arena, "REST request");
	LakeArena  *result = lake_arena_create(scratch, "REST catalog configuration");
	const char *uri = setting(client, "uri", "");
	const char *url = url_add_query(scratch, url_join(scratch, uri, "v1/config"),
									"warehouse", setting(client, "warehouse", NULL));
	HttpRequest request = make_request(client, scratch, "GET", url);
	const HttpResponse *response;
	RestConfig	config;

	request.max_body = 1 << 20;
	response = rest_send(client, scratch, &request);
	if (!http_succeeded(response))
	{
		StoreError	error;

		rest_describe_error(client, scratch, response, "connect to REST catalog", uri, &error);
		if (response->status == 400 || response->status == 404)
			error.hint = address_hint;
		if (response->status == 403)
		{
			/*
			 * This concerns all tables, and does not show that the
			 * credentials are valid.
			 */
			error.code = LAKE_ERROR_AUTH;
			error.hint =
				"Check the credentials in the user mapping, the server's option warehouse, and that the credentials may use that warehouse.";
		}
		store_error_throw(&error);
	}
	if (response->body.len > 0 && response->body.data[0] == '<')
		lake_throw_hint(LAKE_ERROR_CORRUPT, address_hint,
						"could not connect to REST catalog \"%s\": the response is HTML or XML, not JSON",
						uri);
	config = rest_parse_config(result, response->body, client->properties);
	lake_arena_adopt(client->session->arena, result);
	client->session->config = config;
	lake_arena_destroy(scratch);
}

const RestConfig *
rest_client_config(RestClient *client)
{
	if (client->session == NULL)
		open_session(client);
	if (client->session->config.uri == NULL)
		fetch_config(client);
	return &client->session->config;
}

HttpRequest
rest_request(RestClient *client, LakeArena *arena, const char *method,
			 const char *target, LakeJson *body)
{
	const RestConfig *config = rest_client_config(client);
	bool		is_route = strstr(target, "://") == NULL;
	const char *url = is_route ? url_join(arena, config->base_url, target) : target;
	HttpRequest request = make_request(client, arena, method, url);

	if (request.at_most_once && is_route)
		rest_allow_repeats(arena, &request, config->key_lifetime_ms);
	if (body != NULL)
	{
		request.body = text_as_bytes(json_to_cstring(arena, body));
		http_header_set(arena, &request.headers, "Content-Type", "application/json");
	}
	return request;
}

void
rest_use_token(const HttpRequest *request, const char *token)
{
	RestCall   *call = request->arg;
	RestClient *client = call->client;
	char	   *copy;

	if (token == NULL)
		return;
	copy = lake_strdup(client->store->arena, token);
	lake_free(client->store->arena, client->table_token);
	client->table_token = copy;
	call->table_token = token;
}

/* AWS names this exception with status 200 in JSON, or with status 404 in XML. */
static bool
lacks_operation(const HttpResponse *response, const char *error_type)
{
	const char *text = response->status == 404 ? (const char *) response->body.data : error_type;

	return response->status == 405 || response->status == 501 ||
		(text != NULL && strstr(text, "UnknownOperationException") != NULL);
}

const HttpResponse *
rest_send(RestClient *client, LakeArena *arena, const HttpRequest *request)
{
	const HttpResponse *response = http_perform(arena, &client->http, request);
	const char *error_type = NULL;
	HttpResponse *failed;

	/* The responses to many changes have no body that we would have to parse. */
	if (http_succeeded(response) && strcmp(request->method, "GET") != 0 &&
		response->body.len <= MAX_ERROR_BODY)
		error_type = rest_parse_error(arena, response->body).type;
	if (error_type == NULL && !lacks_operation(response, NULL))
		return response;
	failed = lake_alloc(arena, sizeof *failed);
	*failed = *response;
	failed->is_ambiguous = !lacks_operation(response, error_type) ||
		(request->at_most_once && response->is_ambiguous && response->attempts > 1);
	failed->status = failed->is_ambiguous ? 0 : STATUS_UNSUPPORTED;
	failed->failure = lake_printf(arena, "response with HTTP status %d reports an error",
								  response->status);
	return failed;
}

const HttpResponse *
rest_call(RestClient *client, LakeArena *arena, const char *method,
		  const char *target, LakeJson *body)
{
	HttpRequest request = rest_request(client, arena, method, target, body);

	return rest_send(client, arena, &request);
}
