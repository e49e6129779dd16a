/*
 * The OAuth2 token endpoint, and the bearer tokens that it issues.
 */
#ifndef LAKE_ACCESS_TOKEN_H
#define LAKE_ACCESS_TOKEN_H

#include "gateway/database_session.h"

/* Derives the key from "length" bytes, or chooses one if "secret" is NULL.  Exits on failure. */
extern void token_init(const char *secret, size_t length);

/* Sets *login if an Authorization header, which may be NULL, has a valid token (RFC 6750). */
extern bool token_authenticate(const char *authorization, Login *login);

/*
 * Answers a request for client credentials (RFC 6749, section 4.4) or for a token exchange
 * (RFC 8693), and sets *login if it succeeds.  Overwrites "form".  That and "authorization" may
 * be NULL.  "address" is the client's.
 */
extern void token_grant(const char *address, const char *authorization, char *form, Login *login,
						Reply *reply);

#endif							/* LAKE_ACCESS_TOKEN_H */
