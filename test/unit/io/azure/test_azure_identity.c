/*
 * The sources of Entra tokens on the database server, against scripted servers.
 */
#include "http_server.h"
#include "unit.h"

#include "base/text.h"
#include "io/azure/azure_identity.h"

#define TOKEN(text) {.body = "{\"access_token\": \"" text "\", \"expires_in\": \"86399\"}"}
#define RESOURCE	"resource=https%3A%2F%2Fstorage.azure.com%2F"

static const HttpOptions http = {.max_attempts = 1};

/* Removes every real source of credentials, and returns properties that allow them. */
static Properties *
isolate(LakeArena *arena, const TestServer *server)
{
	static const char *const names[] = {"AZURE_CLIENT_ID", "AZURE_CLIENT_SECRET",
	"AZURE_TENANT_ID", "AZURE_FEDERATED_TOKEN_FILE", "IDENTITY_ENDPOINT", "IDENTITY_HEADER"};
	Properties *properties = properties_create(arena);

	for (size_t i = 0; i < sizeof names / sizeof *names; i++)
		unsetenv(names[i]);
	setenv("AZURE_AUTHORITY_HOST", server->url, true);
	setenv("AZURE_POD_IDENTITY_AUTHORITY_HOST", server->url, true);
	properties_set(properties, "client.use-server-credentials", "true");
	return properties;
}

static const char *
token(LakeArena *arena, const Properties *properties)
{
	return oauth2_cached_token(arena, azure_identity_grant(arena, properties, &http));
}

static void
virtual_machine_has_several_identities(LakeArena *arena)
{
	TestServer *server = TEST_SERVER(arena, TOKEN("system"), TOKEN("default"), TOKEN("chosen"));
	Properties *properties = isolate(arena, server);

	CHECK(azure_identity_grant(arena, properties_create(arena), &http) == NULL);
	CHECK_STRING(token(arena, properties), "system");
	CHECK_STRING(token(arena, properties), "system");
	CHECK(server_saw(server, 0, "GET /metadata/identity/oauth2/token?api-version=2018-02-01&"
					 RESOURCE " HTTP"));
	CHECK(server_saw(server, 0, "Metadata: true"));
	setenv("AZURE_CLIENT_ID", "a", true);
	CHECK_STRING(token(arena, properties), "default");
	CHECK(server_saw(server, 1, "&client_id=a HTTP"));
	properties_set(properties, "adls.client-id", "b&c");
	CHECK_STRING(token(arena, properties), "chosen");
	CHECK(server_saw(server, 2, "&client_id=b%26c HTTP"));
}

static void
app_service_has_its_own_endpoint(LakeArena *arena)
{
	TestServer *server = TEST_SERVER(arena, TOKEN("app"));
	Properties *properties = isolate(arena, server);

	setenv("IDENTITY_ENDPOINT", lake_printf(arena, "%s/msi/token", server->url), true);
	setenv("IDENTITY_HEADER", "hush", true);
	CHECK_STRING(token(arena, properties), "app");
	CHECK(server_saw(server, 0, "GET /msi/token?api-version=2019-08-01&" RESOURCE " HTTP"));
	CHECK(server_saw(server, 0, "X-IDENTITY-HEADER: hush"));
}

static void
write_file(const char *path, const char *text)
{
	FILE	   *file = fopen(path, "w");

	fputs(text, file);
	fclose(file);
}

static void
workload_identity_rereads_its_file(LakeArena *arena)
{
	TestServer *server = TEST_SERVER(arena, TOKEN("one"), TOKEN("two"));
	Properties *properties = isolate(arena, server);
	const char *directory = getenv("TMPDIR");
	char	   *path = lake_printf(arena, "%s/lakefdw-azure-XXXXXX",
								   directory ? directory : "/tmp");

	close(mkstemp(path));
	setenv("AZURE_FEDERATED_TOKEN_FILE", path, true);
	setenv("AZURE_CLIENT_ID", "pod", true);
	CHECK_THROWS(LAKE_ERROR_AUTH, "tenant ID", token(arena, properties));
	setenv("AZURE_TENANT_ID", "tenant", true);
	write_file(path, "first\n");
	CHECK_STRING(token(arena, properties), "one");
	CHECK(server_saw(server, 0, "POST /tenant/oauth2/v2.0/token"));
	CHECK_STRING((const char *) server->requests[0].body.data,
				 "grant_type=client_credentials&client_id=pod"
				 "&scope=https%3A%2F%2Fstorage.azure.com%2F.default&client_assertion_type="
				 "urn%3Aietf%3Aparams%3Aoauth%3Aclient-assertion-type%3Ajwt-bearer"
				 "&client_assertion=first");
	write_file(path, "second");
	oauth2_invalidate(arena, azure_identity_grant(arena, properties, &http));
	CHECK_STRING(token(arena, properties), "two");
	CHECK(server_saw(server, 1, "client_assertion=second"));

	/* Knowing the IDs does not unlock the cached token. */
	unlink(path);
	properties_set(properties, "client.use-server-credentials", "false");
	properties_set(properties, "adls.client-id", "pod");
	properties_set(properties, "adls.tenant-id", "tenant");
	CHECK(azure_identity_grant(arena, properties, &http) == NULL);

	/* A source that fails is not replaced by the next one. */
	properties_set(properties, "client.use-server-credentials", "true");
	oauth2_invalidate(arena, azure_identity_grant(arena, properties, &http));
	CHECK_THROWS(LAKE_ERROR_AUTH, "could not read", token(arena, properties));
	CHECK_INT(server->request_count, 2);
}

static void
environment_can_hold_a_secret(LakeArena *arena)
{
	TestServer *server = TEST_SERVER(arena, TOKEN("principal"), TOKEN("managed"));
	Properties *properties = isolate(arena, server);

	setenv("AZURE_TENANT_ID", "tenant", true);
	setenv("AZURE_CLIENT_ID", "id", true);
	setenv("AZURE_CLIENT_SECRET", "hush", true);
	CHECK_STRING(token(arena, properties), "principal");
	CHECK(server_saw(server, 0, "client_id=id&client_secret=hush"));
	properties_set(properties, "adls.client-id", "other");
	CHECK_STRING(token(arena, properties), "managed");
	CHECK(!server_saw(server, 1, "hush"));
}

/* Returns the seconds for which a token is used, if it is received at Unix time 1000. */
static int64_t
lifetime(LakeArena *arena, const char *members)
{
	const char *body = lake_printf(arena, "{\"access_token\": \"t\", %s}", members);

	return oauth2_parse_token(arena, text_as_bytes(body), 1000000).expires_ms / 1000 - 1000;
}

static void
tokens_are_renewed_before_they_expire(LakeArena *arena)
{
	CHECK_INT(lifetime(arena, "\"expires_in\": 100"), 90);
	CHECK_INT(lifetime(arena, "\"expires_in\": \"100\""), 90);
	CHECK_INT(lifetime(arena, "\"expires_on\": \"1200\""), 180);
	CHECK_INT(lifetime(arena, "\"expires_in\": \"86399\", \"expires_on\": 1010"), 9);
	CHECK_INT(lifetime(arena, "\"expires_in\": -1, \"expires_on\": \"1/1/2030\""), 3240);
}

static const UnitTest tests[] = {
	UNIT(virtual_machine_has_several_identities),
	UNIT(app_service_has_its_own_endpoint),
	UNIT(workload_identity_rereads_its_file),
	UNIT(environment_can_hold_a_secret),
	UNIT(tokens_are_renewed_before_they_expire),
};

UNIT_MAIN(tests)
