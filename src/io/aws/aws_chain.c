/*
 * The default credential chain, in the order of the AWS SDK for Java.
 *
 * A source that is configured but fails is an error.  Continuing with the next
 * one would silently switch to another identity.
 */
#include <string.h>

#include "io/aws/aws_chain.h"
#include "io/aws/aws_config.h"
#include "io/aws/aws_metadata.h"

#define MAX_PROFILE_DEPTH 8

static bool
has_keys(const AwsCredentials *keys, const char *source)
{
	if ((keys->access_key_id == NULL) != (keys->secret_access_key == NULL))
		lake_throw(LAKE_ERROR_AUTH, "incomplete AWS credentials in %s", source);
	return keys->access_key_id != NULL;
}

static bool
from_environment(AwsCredentials *keys)
{
	keys->access_key_id = aws_getenv("AWS_ACCESS_KEY_ID", NULL);
	keys->secret_access_key = aws_getenv("AWS_SECRET_ACCESS_KEY", NULL);
	keys->session_token = aws_getenv("AWS_SESSION_TOKEN", NULL);
	return has_keys(keys, "environment variables");
}

/* The token file is rotated, so it is read for every refresh. */
static bool
from_web_identity(LakeArena *arena, const StsClient *sts, const StsRole *role,
				  const char *token_file, AwsCredentials *keys)
{
	if (token_file == NULL)
		return false;
	if (role->arn == NULL)
		lake_throw(LAKE_ERROR_AUTH, "AWS web identity token requires a role ARN");
	*keys = sts_assume_web_role(arena, sts, role, aws_read_token(arena, token_file));
	return true;
}

/* Resolve the setting credential_source, which may be NULL. */
static bool
from_named_source(LakeArena *arena, const StsClient *sts, const char *name,
				  AwsCredentials *keys)
{
	if (name == NULL)
		return false;
	if (strcmp(name, "Environment") == 0)
		return from_environment(keys);
	if (strcmp(name, "EcsContainer") == 0)
		return aws_container_credentials(arena, &sts->http, keys);
	return strcmp(name, "Ec2InstanceMetadata") == 0 &&
		aws_instance_credentials(arena, &sts->http, keys);
}

static bool
from_profile_keys(const Properties *profile, AwsCredentials *keys)
{
	keys->access_key_id = properties_get(profile, "aws_access_key_id");
	keys->secret_access_key = properties_get(profile, "aws_secret_access_key");
	keys->session_token = properties_get(profile, "aws_session_token");
	return has_keys(keys, "profile");
}

static void
reject_unsupported(const Properties *profile)
{
	static const char *const settings[] = {
		"credential_process", "sso_session", "sso_start_url", "mfa_serial", NULL
	};

	for (int i = 0; settings[i] != NULL; i++)
	{
		if (properties_get(profile, settings[i]) != NULL)
			lake_throw(LAKE_ERROR_UNSUPPORTED, "AWS profile setting \"%s\" is not supported",
					   settings[i]);
	}
}

/* depth counts the source_profile references that led to this profile. */
static bool
from_profile(LakeArena *arena, const StsClient *sts, const char *name, int depth,
			 AwsCredentials *keys)
{
	const Properties *profile = aws_profile_load(arena, name);
	const char *source = properties_get(profile, "source_profile");
	StsRole		role = {
		.arn = properties_get(profile, "role_arn"),
		.session_name = properties_get(profile, "role_session_name"),
		.external_id = properties_get(profile, "external_id")
	};

	if (depth > MAX_PROFILE_DEPTH)
		lake_throw(LAKE_ERROR_AUTH, "AWS source profiles are circular or nested too deeply");

	/* The keys of a source take precedence, so a profile can be its own. */
	if ((role.arn == NULL || depth > 0) && from_profile_keys(profile, keys))
		return true;
	reject_unsupported(profile);
	if (from_web_identity(arena, sts, &role,
						  properties_get(profile, "web_identity_token_file"), keys))
		return true;
	if (role.arn == NULL)
		return false;
	if (source != NULL ? !from_profile(arena, sts, source, depth + 1, keys) :
		!from_named_source(arena, sts, properties_get(profile, "credential_source"), keys))
		lake_throw(LAKE_ERROR_AUTH, "AWS profile \"%s\" has no source credentials", name);
	*keys = sts_assume_role(arena, sts, &role, *keys);
	return true;
}

AwsCredentials
aws_chain_resolve(LakeArena *arena, const StsClient *sts, const char *profile)
{
	AwsCredentials keys = {0};
	StsRole		role = {
		.arn = aws_getenv("AWS_ROLE_ARN", NULL),
		.session_name = aws_getenv("AWS_ROLE_SESSION_NAME", NULL)
	};

	if (profile == NULL)
	{
		if (from_environment(&keys) ||
			from_web_identity(arena, sts, &role,
							  aws_getenv("AWS_WEB_IDENTITY_TOKEN_FILE", NULL), &keys))
			return keys;
		profile = aws_getenv("AWS_PROFILE", NULL);
	}
	if (from_profile(arena, sts, profile != NULL ? profile : "default", 0, &keys))
		return keys;
	if (profile != NULL)
		lake_throw(LAKE_ERROR_AUTH, "AWS profile \"%s\" has no credentials", profile);
	if (!aws_container_credentials(arena, &sts->http, &keys) &&
		!aws_instance_credentials(arena, &sts->http, &keys))
		lake_throw_hint(LAKE_ERROR_AUTH,
						"Provide them through environment variables, a web identity token, a profile, or the role of the container or instance.",
						"could not find AWS credentials on the database server");
	return keys;
}
