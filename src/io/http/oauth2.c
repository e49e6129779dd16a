/*
 * The OAuth2 client for REST catalogs, Azure and Google Cloud.
 */
#include <string.h>

#include "base/json_writer.h"
#include "base/text.h"
#include "io/http/ambient.h"
#include "io/http/digest.h"
#include "io/http/error_text.h"
#include "io/http/http.h"
#include "io/http/oauth2.h"
#include "io/http/url.h"

#define MAX_LIFETIME_S		3600
#define MAX_RESPONSE_SIZE	((size_t) 256 << 10)

/* ---- requests ---- */

/* RFC 7523, section 3, with RS256 from RFC 7518, section 3.3 */
static const char *
signed_assertion(LakeArena *arena, const OAuth2Grant *grant)
{
	LakeBytes	header = text_as_bytes("{\"alg\":\"RS256\",\"typ\":\"JWT\"}");
	LakeJson   *claims = json_new_object(arena);
	int64_t		now = lake_now_ms() / 1000;
	const char *text;
	LakeBytes	signature;

	json_add_string(claims, "iss", grant->client_id);
	json_add_string(claims, "scope", grant->scope);
	json_add_string(claims, "aud", grant->audience);
	json_add_int(claims, "iat", now);
	json_add_int(claims, "exp", now + MAX_LIFETIME_S);
	text = lake_printf(arena, "%s.%s", digest_to_base64url(arena, header),
					   digest_to_base64url(arena, text_as_bytes(json_text(claims))));
	if (!digest_sign_rsa_sha256(arena, grant->private_key, text_as_bytes(text), &signature))
		lake_throw(LAKE_ERROR_AUTH,
				   "private key for %s is not an unencrypted RSA key in PEM format",
				   grant->service);
	return lake_printf(arena, "%s.%s", text, digest_to_base64url(arena, signature));
}

static const char *
jwt_bearer_form(LakeArena *arena, const OAuth2Grant *grant)
{
	const char *form = url_add_form(arena, "", "grant_type",
									"urn:ietf:params:oauth:grant-type:jwt-bearer");

	return url_add_form(arena, form, "assertion", signed_assertion(arena, grant));
}

/* RFC 6749, section 4.4 */
static const char *
client_credentials_form(LakeArena *arena, const OAuth2Grant *grant)
{
	const char *form = "grant_type=client_credentials";

	form = url_add_form(arena, form, "client_id", grant->client_id);
	form = url_add_form(arena, form, "client_secret", grant->client_secret);
	form = url_add_form(arena, form, "scope", grant->scope);
	form = url_add_form(arena, form, "audience", grant->audience);
	return url_add_form(arena, form, "resource", grant->resource);
}

/* The assertion's file is rotated, so it is read for every request. */
static const char *
request_form(LakeArena *arena, const OAuth2Grant *grant)
{
	const char *form;

	if (grant->private_key != NULL)
		return jwt_bearer_form(arena, grant);
	form = client_credentials_form(arena, grant);
	if (grant->assertion_file == NULL)
		return form;
	form = url_add_form(arena, form, "client_assertion_type",
						"urn:ietf:params:oauth:client-assertion-type:jwt-bearer");
	return url_add_form(arena, form, "client_assertion",
						ambient_read_token(arena, grant->assertion_file));
}

[[noreturn]] static void
throw_failure(LakeArena *arena, const OAuth2Grant *grant, const HttpResponse *response)
{
	const char *detail = error_text_from_json(arena, response->body);
	StoreError	error;

	if (detail != NULL)
	{
		char	   *masked = lake_strdup(arena, detail);

		error_text_mask(masked, grant->client_secret);
		for (int i = 0; i < grant->headers.count; i++)
			error_text_mask(masked, grant->headers.items[i].value);
		detail = error_text_sanitize(arena, masked, NULL);
	}
	http_error_set(&error, response, detail, "could not get OAuth2 token for %s",
				   grant->service);

	/* Section 5.2 uses 400 for wrong credentials; 404 is not a missing file. */
	if (response->status == 400 || response->status == 404)
		error.code = LAKE_ERROR_AUTH;
	if (response->status == 404 || response->status == 405)
		error.hint = grant->url_hint;
	else if (response->status == 400)
		error.hint =
			"Check the credentials in the user mapping, and the scope that they are used for.";
	if (grant->is_metadata_service)
		error.hint =
			"With use_server_credentials, the database server must run in that cloud and have an identity assigned.";
	store_error_throw(&error);
}

/* Azure's metadata services send numbers as strings. */
static bool
find_seconds(LakeJson *json, const char *key, int64_t *seconds)
{
	JsonKind	kind = json_kind(json_find(json, key));

	if (kind == JSON_INT)
		*seconds = json_get_int64(json, key);
	else if (kind != JSON_STRING || !text_to_int64(json_get_string(json, key), seconds))
		return false;
	return *seconds >= 0;
}

Credential
oauth2_parse_token(LakeArena *arena, LakeBytes body, int64_t sent_ms)
{
	LakeJson   *json = json_parse(arena, body, "OAuth2 response");
	const char *text = json_get_string(json, "access_token");
	int64_t		lifetime = MAX_LIFETIME_S;
	int64_t		seconds;
	int64_t		renew_ms;

	if (text[0] == '\0' || strpbrk(text, "\r\n") != NULL)
		lake_throw(LAKE_ERROR_CORRUPT, "OAuth2 response has an invalid access token");
	if (find_seconds(json, "expires_in", &seconds) && seconds < lifetime)
		lifetime = seconds;

	/*
	 * Azure hands out cached tokens, and App Service gives only this Unix
	 * time.
	 */
	if (find_seconds(json, "expires_on", &seconds) && seconds - sent_ms / 1000 < lifetime)
		lifetime = seconds - sent_ms / 1000;
	renew_ms = sent_ms + lifetime * 1000 * 9 / 10;
	return (Credential) {.token = text, .refresh_ms = renew_ms, .expires_ms = renew_ms};
}

/* Implements CredentialFetch for the grant in arg. */
static Credential
fetch_token(LakeArena *arena, const void *arg)
{
	const OAuth2Grant *grant = arg;
	HttpOptions http = *grant->http;
	HttpRequest request = {
		.method = "GET",
		.url = grant->url,
		.headers = grant->headers,
		.max_body = MAX_RESPONSE_SIZE
	};
	int64_t		sent_ms = lake_now_ms();
	const HttpResponse *response;

	if (grant->is_metadata_service)
	{
		/* The service may itself have to ask a remote one for the token. */
		http = ambient_http_options(grant->http);
		http.stall_timeout_ms = grant->http->stall_timeout_ms;
	}
	else
	{
		request.method = "POST";
		request.body = text_as_bytes(request_form(arena, grant));
		http_header_set(arena, &request.headers, "Accept", "application/json");
		http_header_set(arena, &request.headers, "Content-Type",
						"application/x-www-form-urlencoded");
	}
	response = http_perform(arena, &http, &request);
	if (!http_succeeded(response))
		throw_failure(arena, grant, response);
	return oauth2_parse_token(arena, response->body, sent_ms);
}

void
oauth2_set_bearer(LakeArena *arena, HttpRequest *request, const char *token)
{
	http_header_set(arena, &request->headers, "Authorization",
					lake_printf(arena, "Bearer %s", token));
}

/* ---- cache ---- */

static const char *
grant_identity(LakeArena *arena, const OAuth2Grant *grant)
{
	const char *text = client_credentials_form(arena, grant);

	text = url_add_form(arena, text, "url", grant->url);
	text = url_add_form(arena, text, "proxy", grant->http->proxy);
	text = url_add_form(arena, text, "key", grant->private_key);
	text = url_add_form(arena, text, "assertion", grant->assertion_file);
	for (int i = 0; i < grant->headers.count; i++)
		text = url_add_form(arena, text, grant->headers.items[i].name,
							grant->headers.items[i].value);
	return digest_to_hex(arena, digest_sha256(arena, text_as_bytes(text)));
}

const char *
oauth2_cached_token(LakeArena *arena, const OAuth2Grant *grant)
{
	return credential_cache_get(arena, grant_identity(arena, grant), fetch_token, grant).token;
}

void
oauth2_invalidate(LakeArena *arena, const OAuth2Grant *grant)
{
	credential_cache_invalidate(grant_identity(arena, grant));
}
