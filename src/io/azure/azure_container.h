/*
 * The address and credentials of an Azure container.  Private to this folder.
 */
#ifndef LAKE_AZURE_CONTAINER_H
#define LAKE_AZURE_CONTAINER_H

#include "io/http/oauth2.h"
#include "io/remote/dialect.h"

typedef struct AzureContainer
{
	LakeArena  *arena;
	const char *account;
	const char *url;			/* without a final slash */
	bool		is_named_twice; /* does the endpoint seem to include the
								 * container's name? */

	/* At most one of these is set. */
	const char *sas;			/* an encoded query string */
	const char *token;
	LakeBytes	key;
	OAuth2Grant *principal;
} AzureContainer;

/* Operations of RemoteDialect. */

/* Resolves the URL and credentials of the container at root, in arena. */
extern RemoteBucket *azure_container_open(LakeArena *arena, const char *root,
										  const Properties *properties,
										  const HttpOptions *http);

/*
 * Adds the API version, the date and any credentials to a request.  This may
 * fetch a token for a service principal.
 */
extern void azure_container_authorize(RemoteBucket *remote, LakeArena *arena,
									  HttpRequest *request);

/*
 * Discards a service principal's cached token.  Returns false for other
 * credentials, which cannot be renewed.
 */
extern bool azure_container_invalidate(RemoteBucket *remote);

#endif							/* LAKE_AZURE_CONTAINER_H */
