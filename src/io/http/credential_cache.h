/*
 * The process's cache of temporary credentials, such as STS keys and OAuth2 tokens.
 */
#ifndef LAKE_CREDENTIAL_CACHE_H
#define LAKE_CREDENTIAL_CACHE_H

#include "runtime/runtime.h"

typedef struct Credential
{
	const char *key_id;			/* each string may be NULL */
	const char *secret;
	const char *token;

	/* Both are Unix times in milliseconds. */
	int64_t		refresh_ms;		/* from then on, try to get a new one */
	int64_t		expires_ms;		/* from then on, never use this one */
} Credential;

/* Obtains a credential in arena, or throws.  It may run within http_run_guarded(). */
typedef Credential (*CredentialFetch) (LakeArena *arena, const void *arg);

/*
 * Returns the credential with an identity, copied into arena.  Calls fetch if there
 * is none or it is due for a refresh, and throws its errors unless the old one is
 * still valid.
 *
 * identity is a SHA-256 digest, in hexadecimal, of everything that determines the
 * result.  That includes secrets: knowing an ID must not unlock its credential.
 */
extern Credential credential_cache_get(LakeArena *arena, const char *identity,
									   CredentialFetch fetch, const void *arg);

/* Makes the next lookup fetch a new credential, after a service has rejected this one. */
extern void credential_cache_invalidate(const char *identity);

#endif							/* LAKE_CREDENTIAL_CACHE_H */
