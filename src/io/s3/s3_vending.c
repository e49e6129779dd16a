/*
 * Temporary S3 credentials that reach only some directories.
 */
#include <string.h>

#include "base/json_writer.h"
#include "base/text.h"
#include "io/aws/aws_sts.h"
#include "io/http/credential_cache.h"
#include "io/http/digest.h"
#include "io/http/http.h"
#include "io/s3/s3_bucket.h"
#include "io/s3/s3_vending.h"

#define SESSION_CHARS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_=,.@-"

/* See the parameter Policy of AssumeRole. */
#define MAX_POLICY_LENGTH 2048

/*
 * MinIO's session tokens are JWTs whose claims begin with {"accessKey".  Unlike the Server header,
 * that survives a reverse proxy.
 */
#define MINIO_TOKEN_MARK ".eyJhY2Nlc3NLZXki"

/* A writer must not bypass the checks of a commit by replacing these. */
static const char *const protected_files[] = {
	"*.metadata.json", "*.metadata.json.gz", "*lakefdw-???????????????\?-*"
};

/* ---- the policy ---- */

static LakeJson *
add_statement(LakeJson *statements, const char *effect, const char *action)
{
	LakeJson   *statement = json_push_object(statements);

	json_add_string(statement, "Effect", effect);
	json_push_string(json_add_array(statement, "Action"), action);
	return statement;
}

/* Without this, S3 reports a missing file as forbidden, and writers check for one first. */
static void
allow_listing(LakeArena *arena, LakeJson *statements, const char *objects)
{
	LakeJson   *statement = add_statement(statements, "Allow", "s3:ListBucket");
	const char *slash = strchr(objects, '/');

	json_add_string(statement, "Resource",
					lake_strndup(arena, objects, (size_t) (slash - objects)));
	json_add_string(json_add_object(json_add_object(statement, "Condition"), "StringLike"),
					"s3:prefix", slash + 1);
}

/*
 * Returns the resource list of a new statement on uploads.  It does not apply to CopyObject, which
 * thus stays forbidden, because Ceph 16 permits any copy that a session policy explicitly denies.
 */
static LakeJson *
add_upload_statement(LakeJson *statements, const char *effect)
{
	LakeJson   *statement = add_statement(statements, effect, "s3:PutObject");

	json_add_string(json_add_object(json_add_object(statement, "Condition"), "Null"),
					"s3:x-amz-copy-source", "true");
	return json_add_array(statement, "Resource");
}

static void
add_grant(LakeArena *arena, LakeJson *statements, const char *partition, const S3Grant *grant)
{
	const char *arn = lake_printf(arena, "arn:%s:s3:::%s", partition,
								  grant->directory + strlen("s3://"));
	const char *objects = lake_printf(arena, "%s/*", arn);
	LakeJson   *allow = add_statement(statements, "Allow", "s3:GetObject");
	LakeJson   *denied;

	/* AWS has escapes for these, but a compatible store might ignore them. */
	if (strpbrk(arn, "*?$") != NULL)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "cannot vend credentials for a directory whose name contains \"*\", \"?\" or \"$\"");
	json_add_string(allow, "Resource", objects);
	if (grant->access != PATH_WRITE)
		return;
	json_push_string(json_get(allow, "Action"), "s3:AbortMultipartUpload");
	allow_listing(arena, statements, objects);
	json_push_string(add_upload_statement(statements, "Allow"), objects);
	denied = add_upload_statement(statements, "Deny");
	for (size_t i = 0; i < sizeof protected_files / sizeof *protected_files; i++)
		json_push_string(denied, lake_printf(arena, "%s/%s", arn, protected_files[i]));
}

static const char *
make_policy(LakeArena *arena, const char *role_arn, const S3Grant *grants, size_t count)
{
	LakeJson   *policy = json_new_object(arena);
	const char *partition = "aws";
	LakeJson   *statements;
	const char *text;

	/* A store might take an empty policy for no restriction. */
	if (count == 0)
		lake_throw(LAKE_ERROR_INVALID, "a session policy must name a directory");
	if (strncmp(role_arn, "arn:aws-", strlen("arn:aws-")) == 0)
	{
		partition = role_arn + strlen("arn:");
		partition = lake_strndup(arena, partition, strcspn(partition, ":"));
	}
	json_add_string(policy, "Version", "2012-10-17");
	statements = json_add_array(policy, "Statement");
	for (size_t i = 0; i < count; i++)
		add_grant(arena, statements, partition, &grants[i]);
	text = json_text(policy);
	if (strlen(text) > MAX_POLICY_LENGTH)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "cannot vend credentials, because the table's directories do not fit in a session policy of %d bytes",
				   MAX_POLICY_LENGTH);
	return text;
}

/* ---- the credentials ---- */

typedef struct VendRequest
{
	StsClient	sts;
	StsRole		role;
	AwsCredentials source;
} VendRequest;

static const char *
session_name(LakeArena *arena, const char *user)
{
	char	   *name = lake_printf(arena, "lakefdw-%.56s", user);

	for (char *c = name; *(c += strspn(c, SESSION_CHARS)) != '\0';)
		*c = '_';
	return name;
}

/* Implements CredentialFetch for the VendRequest in arg. */
static Credential
fetch_keys(LakeArena *arena, const void *arg)
{
	const VendRequest *request = arg;
	AwsCredentials keys = sts_assume_role(arena, &request->sts, &request->role, request->source);

	/*
	 * MinIO lets a writer list the whole bucket.  Most releases also let a
	 * client shed the policy (GHSA-jjjj-jwhf-8rgr), and we cannot tell which.
	 */
	if (strstr(keys.session_token, MINIO_TOKEN_MARK) != NULL)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "cannot vend credentials for MinIO, because clients can escape its session policies");
	return (Credential) {keys.access_key_id, keys.secret_access_key, keys.session_token,
						 (lake_now_ms() + keys.expires_ms) / 2, keys.expires_ms};
}

static Credential
get_keys(LakeArena *arena, const Properties *properties, StsRole role)
{
	VendRequest request = {
		.sts.endpoint = properties_get(properties, "sts.endpoint"),
		.sts.region = s3_configured_region(properties),
		.role = role
	};
	AwsCredentialProvider *provider;
	const char *identity;

	request.sts.http = http_options_from_properties(arena, properties, NULL);
	provider = aws_credentials_create(arena, properties, "s3.", &request.sts.http);
	request.source = aws_credentials_get(provider, arena);

	/* Compatible stores serve STS at their S3 endpoint. */
	if (request.sts.endpoint == NULL)
		request.sts.endpoint = properties_get(properties, "s3.endpoint");
	identity = lake_printf(arena, "%s\n%s\n%s\n%s\n%s", aws_credentials_identity(provider),
						   request.sts.endpoint != NULL ? request.sts.endpoint : "",
						   role.arn, role.session_name, role.policy);
	identity = digest_to_hex(arena, digest_sha256(arena, text_as_bytes(identity)));
	return credential_cache_get(arena, identity, fetch_keys, &request);
}

Properties *
s3_vend(LakeArena *arena, const Properties *properties, const char *user,
		const S3Grant *grants, size_t count)
{
	const char *arn = properties_get(properties, S3_VEND_ROLE);
	StsRole		role = {
		.arn = arn, .session_name = session_name(arena, user),
		.policy = make_policy(arena, arn, grants, count)
	};
	Credential	keys = get_keys(arena, properties, role);
	const char *endpoint = properties_get(properties, "s3.endpoint");
	Properties *config = properties_create(arena);

	properties_set(config, "s3.access-key-id", keys.key_id);
	properties_set(config, "s3.secret-access-key", keys.secret);
	properties_set(config, "s3.session-token", keys.token);
	properties_set(config, "s3.session-token-expires-at-ms",
				   lake_printf(arena, "%lld", (long long) keys.expires_ms));
	properties_set(config, "s3.endpoint", endpoint);
	if (properties_get_bool(properties, "s3.path-style-access", endpoint != NULL))
		properties_set(config, "s3.path-style-access", "true");
	properties_set(config, "client.region", s3_configured_region(properties));
	return config;
}
