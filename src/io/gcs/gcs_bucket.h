/*
 * The address and credentials of a Google Cloud Storage bucket.  Private to
 * this folder.
 */
#ifndef LAKE_GCS_BUCKET_H
#define LAKE_GCS_BUCKET_H

#include "io/http/oauth2.h"
#include "io/remote/dialect.h"

typedef struct GcsBucket
{
	LakeArena  *arena;
	const char *objects_url;	/* without a final slash */
	const char *upload_url;
	const char *user_project;	/* or NULL */

	/* At most one of these is set. */
	const char *token;
	OAuth2Grant *service_account;
} GcsBucket;

/* Operations of RemoteDialect. */

/* Returns the S3-compatible dialect if an HMAC key is to be used, else NULL. */
extern const RemoteDialect *gcs_substitute(const Properties *properties);

/* Resolves the URLs and credentials of the bucket at root, in arena. */
extern RemoteBucket *gcs_bucket_open(LakeArena *arena, const char *root,
									 const Properties *properties,
									 const HttpOptions *http);

/*
 * Adds the billing project and bearer token, if any, to a request.  This may
 * fetch a token for a service account.
 */
extern void gcs_bucket_authorize(RemoteBucket *remote, LakeArena *arena,
								 HttpRequest *request);

/*
 * Discards a service account's cached token.  Returns false for other
 * credentials, which cannot be renewed.
 */
extern bool gcs_bucket_invalidate(RemoteBucket *remote);

#endif							/* LAKE_GCS_BUCKET_H */
