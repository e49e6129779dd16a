/*
 * The address and settings of an S3 bucket.  Private to this folder.
 */
#ifndef LAKE_S3_BUCKET_H
#define LAKE_S3_BUCKET_H

#include "io/aws/aws_credentials.h"
#include "io/remote/dialect.h"

typedef struct S3Bucket
{
	LakeArena  *arena;
	const Properties *properties;
	const HttpOptions *http;
	const char *name;
	const char *region;			/* as configured; see s3_bucket_locate() */
	const char *url;			/* of the bucket itself, in that region */
	uint64_t	identity;		/* a hash of the service and the name */
	bool		sends_md5;
	bool		is_named_twice; /* does the endpoint seem to include the
								 * bucket? */

	HttpHeaders headers;		/* for every request */

	/* The same, with those for server-side encryption */
	HttpHeaders create_headers; /* for requests that create an object */
	HttpHeaders access_headers; /* for downloads and parts */

	/* Created on first use, because remote signing needs none. */
	AwsCredentialProvider *credentials;
} S3Bucket;

/* Operations of RemoteDialect. */

/* Opens the bucket at root, in arena.  Throws INVALID for bad settings. */
extern RemoteBucket *s3_bucket_open(LakeArena *arena, const char *root,
									const Properties *properties,
									const HttpOptions *http);

/* Addresses a request to the bucket's actual region, and returns that in arena. */
extern const char *s3_bucket_locate(RemoteBucket *remote, LakeArena *arena, HttpRequest *request);

/* Signs a request with SigV4, first obtaining credentials if necessary. */
extern void s3_bucket_authorize(RemoteBucket *remote, LakeArena *arena,
								HttpRequest *request);

/* Discards cached credentials.  Returns false if they cannot be renewed. */
extern bool s3_bucket_invalidate(RemoteBucket *remote);

/*
 * Remembers, for the life of the process, the valid region that a response has named.  Returns
 * false if no request can have gone to another one, or if the region is in another AWS partition.
 */
extern bool s3_bucket_learn_region(const S3Bucket *bucket, const char *region);

/* Returns the region that the properties name, or the default.  Throws INVALID. */
extern const char *s3_configured_region(const Properties *properties);

/* Does text have the form of a region name?  It may be NULL. */
extern bool s3_region_is_valid(const char *text);

#endif							/* LAKE_S3_BUCKET_H */
