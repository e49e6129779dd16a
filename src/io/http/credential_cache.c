/*
 * The process's cache of temporary credentials, such as STS keys and OAuth2 tokens.
 *
 * Stores and catalog clients live for about one statement, and cleanup callbacks need
 * credentials too, so the entries belong to no arena.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "io/http/credential_cache.h"
#include "io/http/http.h"

#define CACHE_SIZE			64
#define IDENTITY_SIZE		65	/* SHA-256 in hexadecimal, and a NUL */

/* Limits on the refreshes of a credential that is still valid */
#define REFRESH_INTERVAL_MS	(30 * 1000)
#define REFRESH_TIMEOUT_MS	(5 * 1000)

typedef struct CacheEntry
{
	char		identity[IDENTITY_SIZE];
	Credential	credential;		/* its strings are malloc'd */
	int64_t		last_used_ms;
	int64_t		last_refresh_ms;
} CacheEntry;

typedef struct Refresh
{
	CacheEntry *entry;
	CredentialFetch fetch;
	const void *arg;
} Refresh;

static CacheEntry cache[CACHE_SIZE];

static void
clear_credential(Credential *credential)
{
	free((void *) credential->key_id);
	free((void *) credential->secret);
	free((void *) credential->token);
	*credential = (Credential) {0};
}

/* Returns an identity's entry, replacing the least recently used if needed. */
static CacheEntry *
find_entry(const char *identity)
{
	CacheEntry *oldest = cache;

	for (CacheEntry *entry = cache; entry < cache + CACHE_SIZE; entry++)
	{
		if (strcmp(entry->identity, identity) == 0)
			return entry;
		if (entry->last_used_ms < oldest->last_used_ms)
			oldest = entry;
	}
	clear_credential(&oldest->credential);
	oldest->last_refresh_ms = 0;
	snprintf(oldest->identity, IDENTITY_SIZE, "%s", identity);
	return oldest;
}

static const char *
keep_string(const char *text)
{
	const char *copy = text == NULL ? NULL : strdup(text);

	if (text != NULL && copy == NULL)
		lake_throw(LAKE_ERROR_NO_MEMORY, "out of memory");
	return copy;
}

/* The times are set last, so that an incomplete entry counts as expired. */
static void
refresh_entry(LakeArena *arena, void *arg)
{
	const Refresh *refresh = arg;
	LakeArena  *scratch = lake_arena_create(arena, "lake credentials");
	Credential	fetched = refresh->fetch(scratch, refresh->arg);
	Credential *kept = &refresh->entry->credential;

	clear_credential(kept);
	kept->key_id = keep_string(fetched.key_id);
	kept->secret = keep_string(fetched.secret);
	kept->token = keep_string(fetched.token);
	kept->refresh_ms = fetched.refresh_ms;
	kept->expires_ms = fetched.expires_ms;
	lake_arena_destroy(scratch);
}

Credential
credential_cache_get(LakeArena *arena, const char *identity, CredentialFetch fetch,
					 const void *arg)
{
	CacheEntry *entry = find_entry(identity);
	Refresh		refresh = {entry, fetch, arg};
	int64_t		now = lake_now_ms();
	Credential	result;

	entry->last_used_ms = now;
	if (now < entry->credential.expires_ms && now >= entry->credential.refresh_ms &&
		now >= entry->last_refresh_ms + REFRESH_INTERVAL_MS)
	{
		StoreError	error;

		/* The old credential still works, so a failure is not an error yet. */
		entry->last_refresh_ms = now;
		if (!http_run_guarded(refresh_entry, &refresh, REFRESH_TIMEOUT_MS, &error))
			lake_log(LAKE_LOG_DEBUG, "could not refresh credentials: %s", error.message);
	}
	if (now >= entry->credential.expires_ms)
		refresh_entry(arena, &refresh);
	result = entry->credential;
	result.key_id = text_copy_or_null(arena, result.key_id);
	result.secret = text_copy_or_null(arena, result.secret);
	result.token = text_copy_or_null(arena, result.token);
	return result;
}

void
credential_cache_invalidate(const char *identity)
{
	find_entry(identity)->credential.expires_ms = 0;
}
