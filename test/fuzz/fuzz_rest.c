/*
 * Fuzzes the parsers for the responses of a REST catalog, and checks that no
 * response grants a local path or moves a request to another host.
 */
#include <stdlib.h>

#include "catalogs/rest/rest_grant.h"
#include "catalogs/rest/rest_signer.h"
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
parse_table(LakeArena *arena, void *body)
{
	RestTable	table = rest_parse_table(arena, *(LakeBytes *) body);
	Properties *grants = properties_create(arena);

	properties_overlay_json(grants, rest_grants_build(arena, &table, NULL));
	for (int i = 0; i < grants->count; i++)
	{
		if (location_has_scheme(grants->items[i].key, "file"))
			abort();
	}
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
	(void) fuzz_step(parse_signature, &body);
	(void) lake_run_guarded(parse_others, &body, &error);
	return 0;
}
