/*
 * Credentials from the metadata services of containers and EC2 instances.
 *
 * Results are allocated in arena.  Unusable responses throw AUTH, and failed
 * requests the errors of http_throw().
 */
#ifndef LAKE_AWS_METADATA_H
#define LAKE_AWS_METADATA_H

#include "io/aws/aws_service.h"
#include "io/http/http_message.h"

/* Asks the ECS or EKS agent.  Returns false if the environment names none. */
extern bool aws_container_credentials(LakeArena *arena, const HttpOptions *http,
									  AwsCredentials *keys);

/* Asks IMDSv2.  Returns false if it is disabled, unreachable or has no role. */
extern bool aws_instance_credentials(LakeArena *arena, const HttpOptions *http,
									 AwsCredentials *keys);

/* Parses the credentials that either service returns. */
extern AwsCredentials aws_metadata_parse(LakeArena *arena, LakeBytes body);

#endif							/* LAKE_AWS_METADATA_H */
