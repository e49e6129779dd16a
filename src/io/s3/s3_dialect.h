/*
 * The protocol of Amazon S3 and compatible services.
 *
 * Besides the credentials described in aws_credentials.h, the properties are
 * s3.endpoint, client.region (or s3.region), s3.path-style-access,
 * s3.checksum-enabled, s3.requester-pays-enabled, s3.sse.type (none, s3, kms, dsse-kms
 * or custom) and s3.sse.key (a KMS key ID, or a 256-bit customer key in base64).
 */
#ifndef LAKE_S3_DIALECT_H
#define LAKE_S3_DIALECT_H

#include "io/remote/dialect.h"

extern const RemoteDialect s3_dialect;

/*
 * Throws UNSUPPORTED if a location is in a directory bucket of S3 Express One Zone.
 * Those have their own hosts and authentication, and their listings are not sorted.
 */
extern void s3_check_bucket_type(LakeArena *arena, const char *location);

#endif							/* LAKE_S3_DIALECT_H */
