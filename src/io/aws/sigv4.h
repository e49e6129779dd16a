/*
 * AWS Signature Version 4 (IAM User Guide, "Create a signed AWS API request").
 */
#ifndef LAKE_SIGV4_H
#define LAKE_SIGV4_H

#include "io/aws/aws_service.h"
#include "io/http/http_message.h"

#define SIGV4_PAYLOAD_HEADER	"x-amz-content-sha256"
#define SIGV4_UNSIGNED_PAYLOAD	"UNSIGNED-PAYLOAD"

/*
 * Signs a request, normally from its authorize callback, by setting the headers
 * Host, x-amz-date, x-amz-security-token and Authorization in arena.  Does
 * nothing for anonymous credentials.  now_ms is Unix time.  Throws INVALID for
 * a malformed URL.
 *
 * All headers are signed, except those that proxies may change.  The body is
 * hashed unless the request has a SIGV4_PAYLOAD_HEADER.  For the service "s3",
 * that header is added, and the path must be encoded as by url_encode_path().
 */
extern void sigv4_sign(LakeArena *arena, HttpRequest *request,
					   const AwsCredentials *credentials, const char *region,
					   const char *service, int64_t now_ms);

/*
 * Likewise, but signs in the query string of the URL, which is then valid for 15 minutes.  Signs
 * the body and the host only.  Does not support S3 or anonymous credentials.
 */
extern void sigv4_presign(LakeArena *arena, HttpRequest *request,
						  const AwsCredentials *credentials, const char *region,
						  const char *service, int64_t now_ms);

#endif							/* LAKE_SIGV4_H */
