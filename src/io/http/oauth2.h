/*
 * Obtaining OAuth2 access tokens (RFC 6749).
 */
#ifndef LAKE_OAUTH2_H
#define LAKE_OAUTH2_H

#include "io/http/credential_cache.h"
#include "io/http/http_message.h"

/* Everything that is needed to request a token. */
typedef struct OAuth2Grant
{
	const char *service;		/* what the token is for, in messages */
	const HttpOptions *http;
	const char *url;			/* the token endpoint */
	const char *url_hint;		/* a HINT for a wrong url, or NULL */
	HttpHeaders headers;

	/* For the client credentials grant; each may be NULL. */
	const char *client_id;
	const char *client_secret;
	const char *scope;
	const char *audience;
	const char *resource;

	/*
	 * An RSA key in PEM format selects the JWT bearer grant (RFC 7523), whose
	 * claims are client_id as the issuer, scope and audience.
	 */
	const char *private_key;

	/* A file with a JWT that replaces client_secret (RFC 7523, section 2.2) */
	const char *assertion_file;

	/* Is url a metadata service of this machine, which answers a plain GET? */
	bool		is_metadata_service;
} OAuth2Grant;

/*
 * Returns a token in arena.  One that this process obtained with an identical grant
 * is reused until shortly before it expires.  Throws AUTH if the credentials are
 * rejected, CORRUPT for a malformed response, and the errors of http_throw().
 */
extern const char *oauth2_cached_token(LakeArena *arena, const OAuth2Grant *grant);

/* Removes a token that a service has rejected from the cache. */
extern void oauth2_invalidate(LakeArena *arena, const OAuth2Grant *grant);

/*
 * Returns the token in a successful response to a request that was sent at sent_ms, with
 * the time to renew it.  The token belongs to arena.  Throws CORRUPT.
 */
extern Credential oauth2_parse_token(LakeArena *arena, LakeBytes body, int64_t sent_ms);

/* Adds a bearer token (RFC 6750) to a request, allocating in arena. */
extern void oauth2_set_bearer(LakeArena *arena, HttpRequest *request, const char *token);

#endif							/* LAKE_OAUTH2_H */
