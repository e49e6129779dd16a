/*
 * Temporary credentials from the AWS Security Token Service.
 *
 * Results are allocated in arena.  A rejected request throws AUTH, a malformed
 * response CORRUPT, and other failures the errors of http_throw().
 */
#ifndef LAKE_AWS_STS_H
#define LAKE_AWS_STS_H

#include "io/aws/aws_service.h"
#include "io/http/http_message.h"

typedef struct StsClient
{
	const char *endpoint;		/* default: that of the region */
	const char *region;			/* default: us-east-1 */
	HttpOptions http;
	bool		presigns;		/* sign in the query string? */
} StsClient;

typedef struct StsRole
{
	const char *arn;
	const char *session_name;	/* default: "lakefdw" */
	const char *external_id;	/* or NULL */
	const char *policy;			/* JSON that narrows its access, or NULL */
} StsRole;

/* Calls AssumeRole, signed with the credentials of source. */
extern AwsCredentials sts_assume_role(LakeArena *arena, const StsClient *sts,
									  const StsRole *role, AwsCredentials source);

/* Likewise, but returns the response, even if it is a failure. */
extern const HttpResponse *sts_try_assume_role(LakeArena *arena, const StsClient *sts,
											   const StsRole *role, AwsCredentials source);

/* Returns the code in an error response of STS or S3, such as "AccessDenied", or NULL. */
extern const char *sts_error_code(LakeArena *arena, const HttpResponse *response);

/* Calls AssumeRoleWithWebIdentity with an OpenID Connect token. */
extern AwsCredentials sts_assume_web_role(LakeArena *arena, const StsClient *sts,
										  const StsRole *role, const char *token);

/* Parses the successful response to one of those actions. */
extern AwsCredentials sts_parse_response(LakeArena *arena, const char *action,
										 LakeBytes body);

#endif							/* LAKE_AWS_STS_H */
