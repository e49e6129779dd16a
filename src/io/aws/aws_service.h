/*
 * What the clients of all AWS services have in common.
 */
#ifndef LAKE_AWS_SERVICE_H
#define LAKE_AWS_SERVICE_H

#include "base/json.h"

typedef struct AwsCredentials
{
	const char *access_key_id;	/* NULL for anonymous access */
	const char *secret_access_key;
	const char *session_token;	/* or NULL */
	int64_t		expires_ms;		/* Unix time, or 0 if unknown */
} AwsCredentials;

/* Returns the domain of a region's services, or NULL unless it has the form of an AWS region. */
extern const char *aws_region_domain(const char *region);

/*
 * Returns the public URL of a service, such as "glue", in arena.  Throws INVALID
 * unless region has the form of an AWS region.
 */
extern const char *aws_default_endpoint(LakeArena *arena, const char *service,
										const char *region);

/*
 * Returns "code: message" in arena as one short line of ASCII, or NULL without a
 * code.  Services can echo a request, so the message is omitted if it contains
 * secret.  Any of the strings may be NULL.
 */
extern const char *aws_error_detail(LakeArena *arena, const char *code,
									const char *message, const char *secret);

/*
 * Parses a small JSON object into arena, or returns NULL.  This is for error
 * responses, which need not be JSON, and for text that no message may quote.
 */
extern LakeJson *aws_try_parse_object(LakeArena *arena, LakeBytes text);

/* Returns a string member of such an object, or NULL.  Never throws. */
extern const char *aws_optional_string(LakeJson *object, const char *key);

#endif							/* LAKE_AWS_SERVICE_H */
