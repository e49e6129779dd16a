/*
 * The standard chain of sources for this machine's own AWS credentials.
 */
#ifndef LAKE_AWS_CHAIN_H
#define LAKE_AWS_CHAIN_H

#include "io/aws/aws_sts.h"

/*
 * Return credentials, valid as long as arena, from the first source that is
 * configured: environment variables, web identity, profile, container, EC2
 * instance.  If profile is not NULL, use only that profile.  Throws AUTH if
 * there is no source, and UNSUPPORTED for credential_process and SSO.
 *
 * The caller must have checked that the user may act as this machine.
 */
extern AwsCredentials aws_chain_resolve(LakeArena *arena, const StsClient *sts,
										const char *profile);

#endif							/* LAKE_AWS_CHAIN_H */
