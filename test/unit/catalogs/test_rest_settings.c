/*
 * What the REST client makes of a catalog's settings, where a test with requests would need the
 * hosts of public clouds.
 */
#include "base/text.h"
#include "catalogs/rest/rest_endpoint.h"
#include "catalogs/rest/rest_grant.h"
#include "catalogs/rest/rest_idempotency.h"
#include "unit.h"

#define GOLD	"abfss://c@gold.dfs.core.windows.net"
#define OTHER	"abfss://c@other.dfs.core.windows.net"

static LakeJson *
parse(LakeArena *arena, const char *text)
{
	return text == NULL ? NULL : json_parse(arena, text_as_bytes(text), "test");
}

static int
count_endpoints(LakeArena *arena, const char *key, const char *url)
{
	RestTable	table = {.location = GOLD "/t/metadata/v1.metadata.json"};
	Properties *defaults = properties_create(arena);

	properties_set(defaults, key, url);
	return rest_endpoints_find(arena, &table, defaults)->count;
}

static void
public_endpoints_need_no_option(LakeArena *arena)
{
	const struct
	{
		const char *key;
		const char *url;
		int			count;
	}			cases[] = {
		{"s3.endpoint", "", 0},
		{"s3.endpoint", "https://s3.amazonaws.com", 0},
		{"s3.endpoint", "https://s3.eu-west-1.amazonaws.com/", 0},
		{"s3.endpoint", "https://s3.cn-north-1.amazonaws.com.cn", 1},
		{"s3.endpoint", "https://storage.googleapis.com", 1},
		{"gcs.service.host", "https://s3.amazonaws.com", 1},
		{"s3.endpoint", "https://s3.example.com", 1},
		{"s3.endpoint", "https://s3-1.eu-west-1.elb.amazonaws.com", 1},
		{"s3.endpoint", "minio:9000", 1},
		{"gcs.service.host", "https://storage.googleapis.com", 0},
		{"gcs.service.host", "https://storage.example.com", 1},
		{"adls.endpoint", "https://gold.blob.core.windows.net", 0},
		{"adls.connection-string.gold", "https://gold.dfs.core.windows.net", 0},
		{"adls.connection-string.gold", "https://gold.dfs.example.com", 1},
		{"adls.connection-string.other", "https://other.dfs.example.com", 0},
	};
	Properties *china = properties_create(arena);
	Properties *base = properties_create(arena);

	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
		CHECK_INT(count_endpoints(arena, cases[i].key, cases[i].url), cases[i].count);

	/* The option region is enough to reach another AWS partition. */
	properties_set(china, "s3.endpoint", "https://s3.cn-north-1.amazonaws.com.cn");
	CHECK_THROWS(LAKE_ERROR_DENIED, "only the REST catalog names",
				 rest_endpoints_check(arena, china, base, "s3://b/t"));
	properties_set(base, "client.region", "cn-northwest-1");
	rest_endpoints_check(arena, china, base, "s3://b/t");
}

/* Returns a setting for a directory of a table in GOLD, whose data is in OTHER. */
static const char *
granted(LakeArena *arena, const char *config, const char *credentials, const char *directory,
		const char *key)
{
	RestTable	table = {
		.location = GOLD "/t/metadata/v1.metadata.json",
		.metadata = "{\"location\": \"" GOLD "/t\","
		" \"properties\": {\"write.data.path\": \"" OTHER "/d\"}}",
		.config = parse(arena, config),
		.credentials = parse(arena, credentials)
	};

	return json_find_string(json_get(rest_grants_build(arena, &table, NULL), directory), key);
}

static void
token_belongs_to_the_account_that_it_came_with(LakeArena *arena)
{
	const char *gold = "adls.sas-token.gold.dfs.core.windows.net";
	const char *other = "adls.sas-token.other.dfs.core.windows.net";
	const char *config = "{\"adls.sas-token\": \"a\"}";
	const char *for_scheme = "[{\"prefix\": \"abfss\", \"config\": {\"adls.sas-token\": \"b\"}}]";
	const char *for_other =
		"[{\"prefix\": \"" OTHER "\", \"config\": {\"adls.sas-token\": \"c\"}}]";

	CHECK_STRING(granted(arena, config, NULL, GOLD "/t", gold), "a");
	CHECK(granted(arena, config, NULL, OTHER "/d", other) == NULL);
	CHECK_STRING(granted(arena, NULL, for_scheme, GOLD "/t", gold), "b");
	CHECK(granted(arena, NULL, for_scheme, OTHER "/d", other) == NULL);
	CHECK_STRING(granted(arena, config, for_other, OTHER "/d", other), "c");
}

static void
key_lifetime_is_a_duration(LakeArena *arena)
{
	const char *invalid[] = {NULL, "", "P", "30", "PT30", "P1M", "PT-1S", "PT1S1H", "P9999999999D"};

	(void) arena;
	CHECK_INT(rest_parse_key_lifetime("PT30M"), 1800000);
	CHECK_INT(rest_parse_key_lifetime("P1DT2H3M4.5S"), 93784000);
	for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++)
		CHECK_INT(rest_parse_key_lifetime(invalid[i]), 0);
}

static const UnitTest tests[] = {
	UNIT(public_endpoints_need_no_option),
	UNIT(token_belongs_to_the_account_that_it_came_with),
	UNIT(key_lifetime_is_a_duration),
};

UNIT_MAIN(tests)
