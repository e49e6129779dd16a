/*
 * Selecting AWS credentials, and fetching temporary ones.
 */
#include <string.h>

#include "base/text.h"
#include "io/aws/aws_config.h"
#include "io/aws/aws_credentials.h"
#include "io/aws/aws_metadata.h"
#include "io/aws/aws_sts.h"
#include "io/http/ambient.h"
#include "io/http/credential_cache.h"
#include "io/http/digest.h"
#include "io/http/url.h"

/* How long before their expiration keys are refreshed, and no longer used */
#define REFRESH_MARGIN_MS	(5 * 60 * 1000)
#define EXPIRY_MARGIN_MS	(5 * 1000)

/* Keys without an expiration time can still be rotated in their file. */
#define DEFAULT_LIFETIME_MS	(10 * 60 * 1000)

struct AwsCredentialProvider
{
	AwsCredentials keys;
	bool		uses_chain;		/* instead of keys */
	const char *profile;
	StsRole		role;			/* arn is NULL if there is none to assume */
	StsClient	sts;
	const char *identity;
};

/* ---- the default credential chain, in the order of the AWS SDK for Java ---- */

/*
 * A source that is configured but fails is an error.  Continuing with the next
 * one would silently switch to another identity.
 */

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
	keys->access_key_id = ambient_getenv("AWS_ACCESS_KEY_ID", NULL);
	keys->secret_access_key = ambient_getenv("AWS_SECRET_ACCESS_KEY", NULL);
	keys->session_token = ambient_getenv("AWS_SESSION_TOKEN", NULL);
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
	*keys = sts_assume_web_role(arena, sts, role, ambient_read_token(arena, token_file));
	return true;
}

/* Resolves the setting credential_source, which may be NULL. */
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

/*
 * Returns credentials, valid as long as arena, from the first source that is
 * configured: environment variables, web identity, profile, container, EC2
 * instance.  If profile is not NULL, use only that profile.  Throws AUTH if
 * there is no source, and UNSUPPORTED for credential_process and SSO.
 *
 * The caller must have checked that the user may act as this machine.
 */
static AwsCredentials
aws_chain_resolve(LakeArena *arena, const StsClient *sts, const char *profile)
{
	AwsCredentials keys = {0};
	StsRole		role = {
		.arn = ambient_getenv("AWS_ROLE_ARN", NULL),
		.session_name = ambient_getenv("AWS_ROLE_SESSION_NAME", NULL)
	};

	if (profile == NULL)
	{
		if (from_environment(&keys) ||
			from_web_identity(arena, sts, &role,
							  ambient_getenv("AWS_WEB_IDENTITY_TOKEN_FILE", NULL), &keys))
			return keys;
		profile = ambient_getenv("AWS_PROFILE", NULL);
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

/* ---- configuration ---- */

static const char *
nonempty_property(const Properties *properties, const char *key)
{
	const char *value = properties_get(properties, key);

	return value == NULL || value[0] == '\0' ? NULL : value;
}

/* The secrets are hashed too: knowing a key ID must not unlock cached data. */
static const char *
identity_of(LakeArena *arena, const AwsCredentialProvider *provider)
{
	const char *const parts[] = {
		provider->keys.access_key_id, provider->keys.secret_access_key,
		provider->keys.session_token, provider->profile, provider->role.arn,
		provider->role.session_name, provider->role.external_id,
		provider->sts.endpoint, provider->sts.region, provider->sts.http.proxy
	};
	const char *text = provider->uses_chain ? "chain" : "keys";

	for (size_t i = 0; i < sizeof parts / sizeof *parts; i++)
		text = url_add_form(arena, text, "part", parts[i] != NULL ? parts[i] : "");
	return digest_to_hex(arena, digest_sha256(arena, text_as_bytes(text)));
}

/* Returns false if no credentials are configured under this prefix. */
static bool
read_keys(LakeArena *arena, const Properties *properties, const char *prefix,
		  AwsCredentials *keys)
{
	const Properties *own = properties_with_prefix(arena, properties, prefix);

	if (properties_get_bool(own, "anonymous", false))
		return true;
	keys->access_key_id = nonempty_property(own, "access-key-id");
	keys->secret_access_key = nonempty_property(own, "secret-access-key");
	keys->session_token = nonempty_property(own, "session-token");
	if (keys->access_key_id != NULL && keys->secret_access_key != NULL)
		return true;
	if (keys->access_key_id != NULL || keys->secret_access_key != NULL ||
		keys->session_token != NULL)
		lake_throw(LAKE_ERROR_AUTH,
				   "AWS credentials require both an access key ID and a secret access key");
	return false;
}

/* Configures the credentials that all services share. */
static void
read_client_settings(LakeArena *arena, const Properties *properties,
					 AwsCredentialProvider *provider)
{
	const Properties *client = properties_with_prefix(arena, properties, "client.");
	StsClient  *sts = &provider->sts;

	provider->role.arn = nonempty_property(client, "assume-role.arn");
	provider->role.session_name = nonempty_property(client, "assume-role.session-name");
	provider->role.external_id = nonempty_property(client, "assume-role.external-id");
	sts->endpoint = text_copy_or_null(arena, nonempty_property(properties, "sts.endpoint"));
	sts->region = nonempty_property(client, "region");
	if (read_keys(arena, properties, "client.", &provider->keys))
		return;
	if (!properties_get_bool(client, "use-server-credentials", false))
		lake_throw_hint(LAKE_ERROR_AUTH,
						"Create a user mapping with the options access_key_id and secret_access_key.",
						"no AWS credentials are configured");
	provider->uses_chain = true;
	provider->profile = nonempty_property(client, "profile-name");
	if (sts->endpoint == NULL)
		sts->endpoint = text_copy_or_null(arena, ambient_getenv("AWS_ENDPOINT_URL_STS", NULL));
	if (sts->region == NULL)
		sts->region = text_copy_or_null(arena, ambient_getenv("AWS_REGION", NULL));
}

AwsCredentialProvider *
aws_credentials_create(LakeArena *arena, const Properties *properties,
					   const char *prefix, const HttpOptions *http)
{
	AwsCredentialProvider *provider = lake_alloc(arena, sizeof *provider);

	if (http != NULL)
		provider->sts.http = *http;
	if (!read_keys(arena, properties, prefix, &provider->keys))
		read_client_settings(arena, properties, provider);
	provider->identity = identity_of(arena, provider);
	return provider;
}

const char *
aws_credentials_identity(const AwsCredentialProvider *provider)
{
	return provider->identity;
}

/* ---- temporary credentials ---- */

/* Implements CredentialFetch for the provider in arg. */
static Credential
fetch_keys(LakeArena *arena, const void *arg)
{
	const AwsCredentialProvider *provider = arg;
	AwsCredentials keys = provider->keys;

	if (provider->uses_chain)
		keys = aws_chain_resolve(arena, &provider->sts, provider->profile);
	if (provider->role.arn != NULL)
		keys = sts_assume_role(arena, &provider->sts, &provider->role, keys);
	if (keys.expires_ms == 0)
		keys.expires_ms = lake_now_ms() + DEFAULT_LIFETIME_MS;
	return (Credential) {keys.access_key_id, keys.secret_access_key, keys.session_token,
						 keys.expires_ms - REFRESH_MARGIN_MS, keys.expires_ms - EXPIRY_MARGIN_MS};
}

static bool
is_static(const AwsCredentialProvider *provider)
{
	return !provider->uses_chain && provider->role.arn == NULL;
}

AwsCredentials
aws_credentials_get(AwsCredentialProvider *provider, LakeArena *arena)
{
	AwsCredentials keys = provider->keys;

	if (!is_static(provider))
	{
		Credential	cached = credential_cache_get(arena, provider->identity, fetch_keys, provider);

		return (AwsCredentials) {cached.key_id, cached.secret, cached.token,
								 cached.expires_ms + EXPIRY_MARGIN_MS};
	}
	keys.access_key_id = text_copy_or_null(arena, keys.access_key_id);
	keys.secret_access_key = text_copy_or_null(arena, keys.secret_access_key);
	keys.session_token = text_copy_or_null(arena, keys.session_token);
	return keys;
}

bool
aws_credentials_invalidate(AwsCredentialProvider *provider)
{
	if (is_static(provider))
		return false;
	credential_cache_invalidate(provider->identity);
	return true;
}
