/*
 * Temporary S3 credentials that reach only some directories.
 */
#ifndef LAKE_S3_VENDING_H
#define LAKE_S3_VENDING_H

#include "base/property_map.h"
#include "io/path_limit.h"

/* The property that names the IAM role whose credentials are vended */
#define S3_VEND_ROLE "s3.vend-role-arn"

typedef struct S3Grant
{
	const char *directory;		/* "s3://bucket/path", without a final slash */
	PathAccess	access;
} S3Grant;

/*
 * Returns, in arena, the Iceberg FileIO properties with which a client can use count > 0
 * directories.  It can neither delete files, nor replace metadata files or those that we write.
 * properties configure our own access, and user identifies the client in the store's audit log.
 * Call s3_probe_vending() before giving the result to a client.
 *
 * Credentials are reused for half of their life.  Throws UNSUPPORTED for directories that a policy
 * cannot name and for MinIO, and the errors of sts_assume_role().
 * See the IAM User Guide, "Session policies".
 */
extern Properties *s3_vend(LakeArena *arena, const Properties *properties, const char *user,
						   const S3Grant *grants, size_t count);

#endif							/* LAKE_S3_VENDING_H */
