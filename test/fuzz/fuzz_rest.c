/*
 * Fuzzes the parsers for the responses of a REST catalog and of Unity Catalog's Delta API.  No
 * response may grant a local path, move a request to another host, or name a commit outside
 * the directory of staged commits.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogs/rest/rest_endpoint.h"
#include "catalogs/rest/rest_grant.h"
#include "catalogs/rest/rest_signer.h"
#include "catalogs/unity/unity_response.h"
#include "io/http/url.h"

#include "fuzz_step.h"

#define ORIGIN "https://host"

extern int	LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void
check_origin(LakeArena *arena, const char *text)
{
	Url			expected = url_require(arena, ORIGIN, "origin");
	Url			url = url_require(arena, text, "URL");

	if (!url_same_origin(&url, &expected))
		abort();
}

static void
parse_config(LakeArena *arena, void *body)
{
	Properties *client = properties_create(arena);
	RestConfig	config;

	properties_set(client, "uri", ORIGIN);
	config = rest_parse_config(arena, *(LakeBytes *) body, client);
	check_origin(arena, config.base_url);
}

static void
check_grants(LakeArena *arena, RestTable table)
{
	Properties *grants = properties_create(arena);

	properties_overlay_json(grants, rest_grants_build(arena, &table, NULL));
	(void) rest_endpoints_find(arena, &table, NULL);
	for (int i = 0; i < grants->count; i++)
	{
		if (location_has_scheme(grants->items[i].key, "file"))
			abort();
	}
}

static void
parse_table(LakeArena *arena, void *body)
{
	check_grants(arena, rest_parse_table(arena, *(LakeBytes *) body));
}

static void
parse_unity_credentials(LakeArena *arena, void *body)
{
	RestTable	table = {.location = "s3://bucket/table/_delta_log/0.json"};
	int64_t		expires_ms;

	table.credentials = unity_parse_credentials(arena, *(LakeBytes *) body, &expires_ms);
	check_grants(arena, table);
}

static void
parse_ratified(LakeArena *arena, void *body)
{
	const LakeBytes *text = body;
	const RatifiedCommits *ratified =
		ratified_parse(arena, lake_strndup(arena, (const char *) text->data, text->len));

	for (size_t i = 0; i < ratified->staged_count; i++)
	{
		if (strchr(ratified->staged[i], '/') != NULL || ratified->staged[i][0] == '.')
			abort();
	}
}

static void
parse_unity_table(LakeArena *arena, void *body)
{
	UnityTable	table = unity_parse_table(arena, *(LakeBytes *) body);
	const char *text;

	if (table.kind != UNITY_CATALOG_MANAGED)
		return;
	text = ratified_encode(arena, &table.ratified);
	if (strcmp(ratified_encode(arena, ratified_parse(arena, text)), text) != 0)
		abort();
	parse_ratified(arena, &(LakeBytes) {(const uint8_t *) text, strlen(text)});
}

static void
parse_signature(LakeArena *arena, void *body)
{
	HttpRequest request = {.method = "GET", .url = ORIGIN};

	rest_signer_apply(arena, *(LakeBytes *) body, &request);
	check_origin(arena, request.url);
}

static void
parse_others(LakeArena *arena, void *body)
{
	(void) rest_parse_error(arena, *(LakeBytes *) body);
	(void) rest_parse_location(arena, *(LakeBytes *) body);
	(void) rest_parse_namespace_location(arena, *(LakeBytes *) body);
	(void) rest_parse_namespace(arena, json_parse(arena, *(LakeBytes *) body, "input"));
	(void) rest_parse_identifier(arena, json_parse(arena, *(LakeBytes *) body, "input"));
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	LakeBytes	body = {data, size};
	LakeCaughtError error;

	(void) fuzz_step(parse_config, &body);
	(void) fuzz_step(parse_table, &body);
	(void) fuzz_step(parse_unity_credentials, &body);
	(void) fuzz_step(parse_unity_table, &body);
	(void) fuzz_step(parse_signature, &body);

	/* This is not JSON, so no input is valid for both it and the steps above. */
	(void) lake_run_guarded(parse_ratified, &body, &error);
	(void) lake_run_guarded(parse_others, &body, &error);
	return 0;
}
