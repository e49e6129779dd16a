/*
 * The sources and the cache of AWS credentials, against scripted servers.
 */
#include <time.h>

#include "http_server.h"
#include "unit.h"

#include "io/aws/aws_credentials.h"
#include "io/http/http_time.h"

#define HOUR 3600
#define METADATA_REPLY \
	{.body = "{\"AccessKeyId\": \"local\", \"SecretAccessKey\": \"s\", \"Token\": \"t\"," \
	 "\"Expiration\": \"2099-01-01T00:00:00Z\"}"}

/* Remove every real source of credentials, and return a new cache identity. */
static Properties *
isolate(LakeArena *arena, const TestServer *sts)
{
	static int	count;
	Properties *map = properties_create(arena);

	for (int i = 0; environ[i] != NULL;)
	{
		if (strncmp(environ[i], "AWS_", 4) == 0)
			unsetenv(lake_strndup(arena, environ[i], strcspn(environ[i], "=")));
		else
			i++;
	}
	setenv("HOME", "/nonexistent", true);
	setenv("AWS_EC2_METADATA_DISABLED", "true", true);
	setenv("AWS_EC2_METADATA_SERVICE_ENDPOINT", sts->url, true);
	properties_set(map, "sts.endpoint", sts->url);
	properties_set(map, "client.region", lake_printf(arena, "region%d", count++));
	properties_set(map, "client.use-server-credentials", "true");
	return map;
}

static void
remove_file(void *path)
{
	unlink(path);
}

/* Point an environment variable at a new file. */
static void
set_file(LakeArena *arena, const char *variable, const char *text)
{
	const char *directory = getenv("TMPDIR");
	char	   *path = lake_printf(arena, "%s/lakefdw-aws-XXXXXX", directory ? directory : "/tmp");
	FILE	   *file = fdopen(mkstemp(path), "w");

	fputs(text, file);
	fclose(file);
	lake_defer(arena, remove_file, path);
	setenv(variable, path, true);
}

static const char *
date_after(LakeArena *arena, int64_t seconds)
{
	time_t		then = (time_t) (lake_now_ms() / 1000 + seconds);
	char		text[32];

	strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%SZ", gmtime(&then));
	return lake_strdup(arena, text);
}

static ServerReply
sts_reply(LakeArena *arena, const char *action, const char *id, int seconds)
{
	ServerReply reply = {0};

	reply.body = lake_printf(arena, "<R><%sResult><Credentials><AccessKeyId>%s</AccessKeyId>"
							 "<SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>"
							 "<Expiration>%s</Expiration></Credentials></%sResult></R>", action, id,
							 date_after(arena, seconds), action);
	return reply;
}

static const char *
key_id(LakeArena *arena, const Properties *map)
{
	return aws_credentials_get(aws_credentials_create(arena, map, "s3.", NULL),
							   arena).access_key_id;
}

static const char *
fresh_key_id(LakeArena *arena, const Properties *map)
{
	aws_credentials_invalidate(aws_credentials_create(arena, map, "s3.", NULL));
	return key_id(arena, map);
}

static Properties *
with_role(Properties *map)
{
	properties_set(map, "client.access-key-id", "source");
	properties_set(map, "client.secret-access-key", "secret");
	properties_set(map, "client.assume-role.arn", "arn:role");
	return map;
}

static void
roles_are_cached_by_identity(LakeArena *arena)
{
	TestServer *sts = TEST_SERVER(arena, sts_reply(arena, "AssumeRole", "a", HOUR),
								  {.status = 403});
	Properties *map = with_role(isolate(arena, sts));
	const char *const keys[] = {
		"client.secret-access-key", "client.assume-role.arn", "client.assume-role.external-id"
	};

	CHECK_STRING(key_id(arena, map), "a");
	CHECK(server_saw(sts, 0, "Credential=source/") && server_saw(sts, 0, "RoleArn=arn%3Arole"));
	for (int i = 0; i < 3; i++)
	{
		Properties *other = properties_copy(arena, map);

		properties_set(other, keys[i], "other");
		CHECK_THROWS(LAKE_ERROR_AUTH, "could not assume", key_id(arena, other));
	}
	CHECK(server_saw(sts, 3, "ExternalId=other"));
	CHECK_STRING(key_id(arena, map), "a");
	properties_set(map, "s3.access-key-id", "vended");
	properties_set(map, "s3.secret-access-key", "secret");
	CHECK_STRING(key_id(arena, map), "vended");
	CHECK_INT(sts->request_count, 4);
}

static void
refreshes_before_expiration(LakeArena *arena)
{
	TestServer *sts = TEST_SERVER(arena, sts_reply(arena, "AssumeRole", "expired", -1),
								  sts_reply(arena, "AssumeRole", "expiring", 200),
								  sts_reply(arena, "AssumeRole", "new", HOUR));
	Properties *map = with_role(isolate(arena, sts));

	CHECK_STRING(key_id(arena, map), "expired");
	CHECK_STRING(key_id(arena, map), "expiring");
	CHECK_STRING(key_id(arena, map), "new");
}

static void
survives_a_failed_early_refresh(LakeArena *arena)
{
	TestServer *sts = TEST_SERVER(arena, sts_reply(arena, "AssumeRole", "a", 200), {.status = 403});
	Properties *map = with_role(isolate(arena, sts));

	for (int i = 0; i < 3; i++)
		CHECK_STRING(key_id(arena, map), "a");
	CHECK_INT(sts->request_count, 2);
	CHECK_THROWS(LAKE_ERROR_AUTH, "403", fresh_key_id(arena, map));
}

/* Each source that is added takes precedence over the previous ones. */
static void
chain_order(LakeArena *arena)
{
	TestServer *server = TEST_SERVER(arena, {.body = "session"}, {.body = "role\n"},
									 METADATA_REPLY, METADATA_REPLY,
									 sts_reply(arena, "AssumeRoleWithWebIdentity", "web", HOUR));
	Properties *map = isolate(arena, server);

	CHECK_THROWS(LAKE_ERROR_AUTH, "could not find", key_id(arena, map));
	unsetenv("AWS_EC2_METADATA_DISABLED");
	CHECK_STRING(key_id(arena, map), "local");
	CHECK(server_saw(server, 0, "PUT /latest/api/token ") && server_saw(server, 0, "ttl-seconds"));
	CHECK(server_saw(server, 2, "credentials/role ") && server_saw(server, 2, "token: session"));

	setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://0.0.0.0:1", true);
	CHECK_THROWS(LAKE_ERROR_AUTH, "HTTPS", fresh_key_id(arena, map));
	setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", server->url, true);
	set_file(arena, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", "pod\n");
	CHECK_STRING(fresh_key_id(arena, map), "local");
	CHECK(server_saw(server, 3, "Authorization: pod\r"));

	set_file(arena, "AWS_SHARED_CREDENTIALS_FILE",
			 "[default]\naws_access_key_id=file\naws_secret_access_key=s");
	CHECK_STRING(fresh_key_id(arena, map), "file");

	set_file(arena, "AWS_WEB_IDENTITY_TOKEN_FILE", "jwt\n");
	setenv("AWS_ROLE_ARN", "arn", true);
	CHECK_STRING(fresh_key_id(arena, map), "web");
	CHECK(server_saw(server, 4, "WebIdentityToken=jwt") && !server_saw(server, 4, "Authorization"));

	setenv("AWS_ACCESS_KEY_ID", "env", true);
	CHECK_THROWS(LAKE_ERROR_AUTH, "incomplete", fresh_key_id(arena, map));
	setenv("AWS_SECRET_ACCESS_KEY", "s", true);
	CHECK_STRING(fresh_key_id(arena, map), "env");

	properties_set(map, "client.use-server-credentials", NULL);
	CHECK_THROWS(LAKE_ERROR_AUTH, "no AWS", key_id(arena, map));
}

static const char *
profile_key_id(LakeArena *arena, Properties *map, const char *name)
{
	properties_set(map, "client.profile-name", name);
	return key_id(arena, map);
}

static void
profiles(LakeArena *arena)
{
	TestServer *sts = TEST_SERVER(arena, sts_reply(arena, "AssumeRole", "role", HOUR));
	Properties *map = isolate(arena, sts);

	setenv("AWS_ACCESS_KEY_ID", "env", true);
	setenv("AWS_SECRET_ACCESS_KEY", "s", true);
	set_file(arena, "AWS_SHARED_CREDENTIALS_FILE",
			 "[ a ] ; note\r\nAWS_access_key_id = a#1 # note\r\ns3 =\r\n aws_access_key_id = nested\r\n");
	set_file(arena, "AWS_CONFIG_FILE",
			 "[profile a]\naws_access_key_id = overridden\naws_secret_access_key = s\n"
			 "[profile b]\nrole_arn = r\nsource_profile = a\n"
			 "[profile c]\nrole_arn = r\ncredential_source = Environment\n"
			 "[profile loop]\nrole_arn = r\nsource_profile = loop\n"
			 "[profile run]\ncredential_process = /bin/true\n"
			 "[bare]\naws_access_key_id = i\naws_secret_access_key = s\n");
	CHECK_STRING(profile_key_id(arena, map, "a"), "a#1");
	CHECK_STRING(profile_key_id(arena, map, "b"), "role");
	CHECK_STRING(profile_key_id(arena, map, "c"), "role");
	CHECK(server_saw(sts, 0, "Credential=a#1/") && server_saw(sts, 1, "Credential=env/"));
	CHECK_THROWS(LAKE_ERROR_AUTH, "circular", profile_key_id(arena, map, "loop"));
	CHECK_THROWS(LAKE_ERROR_UNSUPPORTED, "credential_process", profile_key_id(arena, map, "run"));
	CHECK_THROWS(LAKE_ERROR_AUTH, "has no credentials", profile_key_id(arena, map, "bare"));
}

static void
endpoints_and_errors(LakeArena *arena)
{
	CHECK_STRING(aws_default_endpoint(arena, "sts", "cn-north-1"),
				 "https://sts.cn-north-1.amazonaws.com.cn");
	CHECK_THROWS(LAKE_ERROR_INVALID, "region", aws_default_endpoint(arena, "sts", "s3-us-west-2"));
	CHECK_STRING(aws_error_detail(arena, "Code", "bad token xyz", "xyz"), "Code");
	CHECK_STRING(aws_error_detail(arena, "Code", "a\xff\nb", NULL), "Code: a?");
}

static const UnitTest tests[] = {
	UNIT(roles_are_cached_by_identity),
	UNIT(refreshes_before_expiration),
	UNIT(survives_a_failed_early_refresh),
	UNIT(chain_order),
	UNIT(profiles),
	UNIT(endpoints_and_errors),
};

UNIT_MAIN(tests)
