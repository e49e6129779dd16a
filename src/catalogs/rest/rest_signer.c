/*
 * Remote signing of S3 requests by an Iceberg REST catalog.
 *
 * Iceberg REST catalog specification, RemoteSignRequest and RemoteSignResult.
 */
#include <string.h>

#include "base/bytes.h"
#include "base/json_writer.h"
#include "base/text.h"
#include "catalogs/rest/rest_grant.h"
#include "catalogs/rest/rest_route.h"
#include "catalogs/rest/rest_signer.h"
#include "io/aws/sigv4.h"
#include "io/http/url.h"

#define MAX_RESPONSE_BYTES	(64 * 1024)
#define MAX_HEADERS			100

/* Returns a setting that has two names. */
static const char *
either(const Properties *grant, const char *key, const char *alias, const char *fallback)
{
	const char *value = properties_get(grant, key);

	if (value == NULL)
		value = properties_get(grant, alias);
	return value != NULL ? value : fallback;
}

static const char *
join_values(LakeArena *arena, LakeJson *values)
{
	LakeBuffer	text = {.arena = arena};

	for (size_t i = 0; i < json_array_count(values, "signed header"); i++)
		buffer_printf(&text, "%s%s", i > 0 ? "," : "",
					  rest_parse_string(arena, json_array_at(values, i), "signed header"));
	return buffer_cstring(&text);
}

/* The HTTP client frames the request, and Cache-Control is meant for us. */
static bool
is_ignored(const char *name)
{
	return text_equal_ignore_case(name, "Host") ||
		text_equal_ignore_case(name, "Content-Length") ||
		text_equal_ignore_case(name, "Transfer-Encoding") ||
		text_equal_ignore_case(name, "Cache-Control");
}

/* Sets the headers in a MultiValuedMap, which may be NULL. */
static void
set_headers(LakeArena *arena, HttpRequest *request, LakeJson *headers)
{
	Properties *names = properties_create(arena);

	properties_overlay_json(names, headers);
	if (names->count > MAX_HEADERS)
		lake_throw(LAKE_ERROR_CORRUPT, "remote signer returned too many headers");
	for (int i = 0; i < names->count; i++)
	{
		const char *name = names->items[i].key;

		if (!is_ignored(name))
			http_header_set(arena, &request->headers, name,
							join_values(arena, json_get(headers, name)));
	}
}

/* Returns the URL that the deprecated settings name, or that was their default. */
static const char *
old_signer_url(const RestSigner *signer, LakeArena *arena)
{
	const char *uri = either(signer->grant, "signer.uri", "s3.signer.uri",
							 rest_client_config(signer->client)->uri);
	const char *endpoint = either(signer->grant, "signer.endpoint", "s3.signer.endpoint",
								  "v1/aws/s3/sign");

	if (strncmp(endpoint, "http://", 7) == 0 || strncmp(endpoint, "https://", 8) == 0)
		return endpoint;
	return url_join(arena, uri, endpoint + strspn(endpoint, "/"));
}

static bool
names_signer(const Properties *grant)
{
	return either(grant, "signer.uri", "s3.signer.uri", NULL) != NULL ||
		either(grant, "signer.endpoint", "s3.signer.endpoint", NULL) != NULL;
}

static const char *
table_signer_url(const RestSigner *signer, LakeArena *arena)
{
	const char *table = url_join(arena, rest_client_config(signer->client)->base_url,
								 rest_table_route(signer->client, arena, signer->ident));

	return url_join(arena, table, "sign");
}

/* Returns a RemoteSignRequest. */
static LakeJson *
describe_request(LakeArena *arena, const char *region, const HttpRequest *request)
{
	LakeJson   *json = json_new_object(arena);
	LakeJson   *members = json_add_object(json, "headers");
	HttpHeaders headers = request->headers;

	json_add_string(json, "region", region);
	json_add_string(json, "method", request->method);
	json_add_string(json, "uri", request->url);
	http_header_set(arena, &headers, SIGV4_PAYLOAD_HEADER, SIGV4_UNSIGNED_PAYLOAD);
	for (int i = 0; i < headers.count; i++)
		json_push_string(json_add_array(members, headers.items[i].name),
						 headers.items[i].value);

	/* The signer has to check the keys of a DeleteObjects request. */
	if (strstr(request->url, "?delete") != NULL)
		json_add_string(json, "body", lake_strndup(arena, (const char *) request->body.data,
												   request->body.len));
	return json;
}

/*
 * Sends a RemoteSignRequest, with what the table's RemoteSigningConfig adds to it.  It shares the
 * deadline of the request to sign.
 */
static const HttpResponse *
post(const RestSigner *signer, LakeArena *arena, const char *url, LakeJson *body,
	 const HttpRequest *request)
{
	const char *text = properties_get(signer->grant, REST_SIGNING_CONFIG);
	LakeJson   *config = json_parse(arena, text_as_bytes(text != NULL ? text : "{}"),
									"remote-signing-config");
	HttpRequest call;

	if (json_find(config, "properties") != NULL)
		json_add(body, "properties", json_find(config, "properties"));
	call = rest_request(signer->client, arena, "POST", url, body);
	set_headers(arena, &call, json_find(config, "headers"));
	rest_use_token(&call, signer->token);
	call.at_most_once = false;
	call.waited_us = request->waited_us;
	call.max_body = MAX_RESPONSE_BYTES;
	return rest_send(signer->client, arena, &call);
}

/*
 * The default route changed with Iceberg 1.12, and a catalog need not say which one it has.  So the
 * old route is tried after the new one has been refused.
 */
const HttpResponse *
rest_signer_call(const RestSigner *signer, LakeArena *arena, const char *region,
				 const HttpRequest *request)
{
	LakeJson   *body = describe_request(arena, region, request);
	const HttpResponse *response;
	const HttpResponse *old;

	if (names_signer(signer->grant) || rest_client_has(signer->client, REST_OLD_SIGNER))
		return post(signer, arena, old_signer_url(signer, arena), body, request);
	response = post(signer, arena, table_signer_url(signer, arena), body, request);
	if (response->status != 403 && !rest_is_refused(arena, response))
		return response;
	old = post(signer, arena, old_signer_url(signer, arena), body, request);
	if (http_succeeded(old))
		rest_client_learn(signer->client, REST_OLD_SIGNER);
	return http_succeeded(old) || (old->status == 403 && response->status != 403) ? old : response;
}

void
rest_signer_apply(LakeArena *arena, LakeBytes body, HttpRequest *request)
{
	LakeJson   *json = json_parse(arena, body, "response of remote signer");
	LakeJson   *headers = json_get(json, "headers");
	const char *uri = json_get_string(json, "uri");
	Url			ours = url_require(arena, request->url, "storage endpoint");
	Url			theirs;

	if (!url_parse(arena, uri, &theirs) || !url_same_origin(&ours, &theirs))
		lake_throw(LAKE_ERROR_DENIED, "remote signer redirected a request to another host");
	request->url = uri;
	http_header_set(arena, &request->headers, SIGV4_PAYLOAD_HEADER, SIGV4_UNSIGNED_PAYLOAD);
	set_headers(arena, request, headers);
}
