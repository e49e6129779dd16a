/*
 * Sources of credentials for AWS and compatible services.
 */
#ifndef LAKE_AWS_CREDENTIALS_H
#define LAKE_AWS_CREDENTIALS_H

#include "base/property_map.h"
#include "io/aws/aws_service.h"
#include "io/http/http_message.h"

typedef struct AwsCredentialProvider AwsCredentialProvider;

/*
 * Creates a provider in arena, without making a request.  It copies what it
 * needs from properties.  http, which may be NULL, is for sources that fetch
 * their credentials; what it points to must outlive the provider.
 *
 * The properties are access-key-id, secret-access-key, session-token and
 * anonymous, each preceded by prefix, such as "s3." or "glue.".  If there are
 * none with that prefix, those with "client." apply.  Throws AUTH if the keys
 * are incomplete, or if no source is configured.
 *
 * Instead of keys, client.use-server-credentials selects the chain of
 * aws_credentials.c, optionally with client.profile-name.  The "client." credentials
 * then assume the role in client.assume-role.{arn,session-name,external-id}, if
 * any, at sts.endpoint.  Never accept these properties from a remote service.
 */
extern AwsCredentialProvider *aws_credentials_create(LakeArena *arena,
													 const Properties *properties,
													 const char *prefix,
													 const HttpOptions *http);

/*
 * Returns the current credentials, copied into arena.  Call this for each
 * attempt, and allow for it to make requests and throw.
 */
extern AwsCredentials aws_credentials_get(AwsCredentialProvider *provider,
										  LakeArena *arena);

/*
 * Reports that a service rejected the credentials as expired.  Returns true if
 * the provider can obtain others, so that a retry is worthwhile.
 */
extern bool aws_credentials_invalidate(AwsCredentialProvider *provider);

/*
 * Returns a string, owned by the provider, that is equal only for providers with
 * the same access.  It reveals no secret, and is meant for cache keys.
 */
extern const char *aws_credentials_identity(const AwsCredentialProvider *provider);

#endif							/* LAKE_AWS_CREDENTIALS_H */
