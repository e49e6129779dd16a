/*
 * The OAuth2 client for REST catalogs, Azure and Google Cloud.
 */
#include <stdlib.h>
#include <string.h>

#include "base/json_writer.h"
#include "base/text.h"
#include "io/http/digest.h"
#include "io/http/error_text.h"
#include "io/http/http.h"
#include "io/http/http_time.h"
#include "io/http/oauth2.h"
#include "io/http/url.h"

#define MAX_LIFETIME_S		3600
#define MAX_RESPONSE_SIZE	((size_t) 256 << 10)
#define CACHE_SIZE			16

typedef struct CachedToken
{
	uint8_t		grant_digest[32];
	char	   *text;			/* from malloc */
	int64_t		renew_us;
} CachedToken;

/* Tokens outlive stores, and cleanup callbacks need them too. */
static CachedToken cache[CACHE_SIZE];

/* ---- requests ---- */

/* RFC 7523, section 3, with RS256 from RFC 7518, section 3.3 */
static const char *
signed_assertion(LakeArena *arena, const OAuth2Grant *grant)
{
	LakeBytes	header = text_as_bytes("{\"alg\":\"RS256\",\"typ\":\"JWT\"}");
	LakeJson   *claims = json_new_object(arena);
	int64_t		now = http_now_ms() / 1000;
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

static _Noreturn void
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
	store_error_throw(&error);
}

OAuth2Token
oauth2_fetch(LakeArena *arena, const OAuth2Grant *grant)
{
	HttpRequest request = {
		.method = "POST",
		.url = grant->url,
		.headers = grant->headers,
		.body = text_as_bytes(grant->private_key != NULL ? jwt_bearer_form(arena, grant) :
							  client_credentials_form(arena, grant)),
		.max_body = MAX_RESPONSE_SIZE
	};
	int64_t		started_us = http_monotonic_us();
	int64_t		seconds = MAX_LIFETIME_S;
	const HttpResponse *response;
	const char *text;
	LakeJson   *json;

	http_header_set(arena, &request.headers, "Content-Type",
					"application/x-www-form-urlencoded");
	response = http_perform(arena, grant->http, &request);
	if (!http_succeeded(response))
		throw_failure(arena, grant, response);
	json = json_parse(arena, response->body, "OAuth2 response");
	text = json_get_string(json, "access_token");
	if (text[0] == '\0' || strpbrk(text, "\r\n") != NULL)
		lake_throw(LAKE_ERROR_CORRUPT, "OAuth2 response has an invalid access token");
	if (json_kind(json_find(json, "expires_in")) == JSON_INT)
		seconds = json_get_int64(json, "expires_in");
	if (seconds < 0 || seconds > MAX_LIFETIME_S)
		seconds = MAX_LIFETIME_S;
	return (OAuth2Token) {text, started_us + seconds * 1000000 * 9 / 10};
}

void
oauth2_set_bearer(LakeArena *arena, HttpRequest *request, const char *token)
{
	http_header_set(arena, &request->headers, "Authorization",
					lake_printf(arena, "Bearer %s", token));
}

/* ---- cache ---- */

/* Secrets are hashed too: knowing a client ID must not unlock its token. */
static LakeBytes
grant_digest(LakeArena *arena, const OAuth2Grant *grant)
{
	const char *text = client_credentials_form(arena, grant);

	text = url_add_form(arena, text, "url", grant->url);
	text = url_add_form(arena, text, "proxy", grant->http->proxy);
	text = url_add_form(arena, text, "key", grant->private_key);
	for (int i = 0; i < grant->headers.count; i++)
		text = url_add_form(arena, text, grant->headers.items[i].name,
							grant->headers.items[i].value);
	return digest_sha256(arena, text_as_bytes(text));
}

/* Returns a grant's entry.  A new one replaces the entry that expires first. */
static CachedToken *
cache_entry(LakeArena *arena, const OAuth2Grant *grant)
{
	LakeBytes	digest = grant_digest(arena, grant);
	CachedToken *victim = &cache[0];

	for (int i = 0; i < CACHE_SIZE; i++)
	{
		if (memcmp(cache[i].grant_digest, digest.data, digest.len) == 0)
			return &cache[i];
		if (cache[i].renew_us < victim->renew_us)
			victim = &cache[i];
	}
	memcpy(victim->grant_digest, digest.data, digest.len);
	victim->renew_us = 0;
	return victim;
}

const char *
oauth2_cached_token(LakeArena *arena, const OAuth2Grant *grant)
{
	CachedToken *entry = cache_entry(arena, grant);
	OAuth2Token token;

	if (http_monotonic_us() < entry->renew_us)
		return lake_strdup(arena, entry->text);
	token = oauth2_fetch(arena, grant);
	free(entry->text);
	entry->text = strdup(token.text);
	entry->renew_us = entry->text == NULL ? 0 : token.renew_us;
	return token.text;
}

void
oauth2_invalidate(LakeArena *arena, const OAuth2Grant *grant)
{
	cache_entry(arena, grant)->renew_us = 0;
}
