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

	/* At most one of these is set. */
	const char *sas;			/* an encoded query string */
	const char *token;
	LakeBytes	key;
	OAuth2Grant *principal;
} AzureContainer;

/* Operations of RemoteDialect. */
extern RemoteBucket *azure_container_open(LakeArena *arena, const char *root,
										  const Properties *properties,
										  const HttpOptions *http);
extern void azure_container_authorize(RemoteBucket *remote, LakeArena *arena,
									  HttpRequest *request);
extern bool azure_container_invalidate(RemoteBucket *remote);

#endif							/* LAKE_AZURE_CONTAINER_H */
