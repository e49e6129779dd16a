/*
 * Static AWS keys and anonymous access.
 */
#include "base/text.h"
#include "io/aws/aws_credentials.h"
#include "io/http/digest.h"
#include "io/http/url.h"

struct AwsCredentialProvider
{
	AwsCredentials keys;
	const char *identity;
};

static const char *
nonempty_property(const Properties *properties, const char *key)
{
	const char *value = properties_get(properties, key);

	return value == NULL || value[0] == '\0' ? NULL : value;
}

/* The secrets are hashed too: knowing a key ID must not unlock cached data. */
static const char *
identity_of(LakeArena *arena, const AwsCredentials *keys)
{
	const char *text = url_add_form(arena, "", "id", keys->access_key_id);

	text = url_add_form(arena, text, "secret", keys->secret_access_key);
	text = url_add_form(arena, text, "token", keys->session_token);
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

AwsCredentialProvider *
aws_credentials_create(LakeArena *arena, const Properties *properties,
					   const char *prefix, const HttpOptions *http)
{
	AwsCredentialProvider *provider = lake_alloc(arena, sizeof *provider);

	(void) http;
	if (!read_keys(arena, properties, prefix, &provider->keys) &&
		!read_keys(arena, properties, "client.", &provider->keys))
		lake_throw(LAKE_ERROR_AUTH, "no AWS credentials are configured");
	provider->identity = identity_of(arena, &provider->keys);
	return provider;
}

static const char *
copy_optional(LakeArena *arena, const char *text)
{
	return text == NULL ? NULL : lake_strdup(arena, text);
}

AwsCredentials
aws_credentials_get(AwsCredentialProvider *provider, LakeArena *arena)
{
	AwsCredentials copy = {
		.access_key_id = copy_optional(arena, provider->keys.access_key_id),
		.secret_access_key = copy_optional(arena, provider->keys.secret_access_key),
		.session_token = copy_optional(arena, provider->keys.session_token),
	};

	return copy;
}

bool
aws_credentials_invalidate(AwsCredentialProvider *provider)
{
	(void) provider;
	return false;
}

const char *
aws_credentials_identity(const AwsCredentialProvider *provider)
{
	return provider->identity;
}
