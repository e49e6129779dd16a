/*
 * Remote signing of S3 requests by an Iceberg REST catalog.
 *
 * Iceberg REST catalog specification, RemoteSignRequest and RemoteSignResult.
 */
#include <string.h>

#include "base/bytes.h"
#include "base/json_writer.h"
#include "base/text.h"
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
signer_url(RestClient *client, LakeArena *arena, const Properties *grant)
{
	const char *uri = either(grant, "signer.uri", "s3.signer.uri",
							 rest_client_config(client)->uri);
	const char *endpoint = either(grant, "signer.endpoint", "s3.signer.endpoint",
								  "v1/aws/s3/sign");

	if (strncmp(endpoint, "http://", 7) == 0 || strncmp(endpoint, "https://", 8) == 0)
		return endpoint;
	return url_join(arena, uri, endpoint + strspn(endpoint, "/"));
}

const HttpResponse *
rest_signer_call(RestClient *client, LakeArena *arena, const Properties *grant,
				 const char *token, const HttpRequest *request)
{
	LakeJson   *json = json_new_object(arena);
	LakeJson   *members = json_add_object(json, "headers");
	HttpHeaders headers = request->headers;
	HttpRequest call;

	json_add_string(json, "region", either(grant, "client.region", "s3.region", "us-east-1"));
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
	call = rest_request(client, arena, "POST", signer_url(client, arena, grant), json);
	rest_use_token(&call, token);
	call.at_most_once = false;
	call.max_body = MAX_RESPONSE_BYTES;
	return rest_send(client, arena, &call);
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

void
rest_signer_apply(LakeArena *arena, LakeBytes body, HttpRequest *request)
{
	LakeJson   *json = json_parse(arena, body, "response of remote signer");
	LakeJson   *headers = json_get(json, "headers");
	const char *uri = json_get_string(json, "uri");
	Properties *names = properties_create(arena);
	Url			ours = url_require(arena, request->url, "storage endpoint");
	Url			theirs;

	if (!url_parse(arena, uri, &theirs) || !url_same_origin(&ours, &theirs))
		lake_throw(LAKE_ERROR_DENIED, "remote signer redirected a request to another host");
	request->url = uri;
	properties_overlay_json(names, headers);
	if (names->count > MAX_HEADERS)
		lake_throw(LAKE_ERROR_CORRUPT, "remote signer returned too many headers");
	http_header_set(arena, &request->headers, SIGV4_PAYLOAD_HEADER, SIGV4_UNSIGNED_PAYLOAD);
	for (int i = 0; i < names->count; i++)
	{
		const char *name = names->items[i].key;

		if (!is_ignored(name))
			http_header_set(arena, &request->headers, name,
							join_values(arena, json_get(headers, name)));
	}
}
