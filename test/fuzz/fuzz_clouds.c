/*
 * Responses of Azure, GCS and their token services.  The input serves as both headers
 * and body.  Parsers may throw, but classification must not.
 */
#include <stdlib.h>
#include <string.h>

#include "io/azure/azure_dialect.h"
#include "io/gcs/gcs_dialect.h"
#include "io/http/oauth2.h"
#include "runtime_std.h"

int			LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void
check_classify(LakeArena *arena, const RemoteDialect *dialect, RemoteBucket *bucket,
			   HttpResponse response)
{
	static const int statuses[] = {200, 308, 404};
	RemoteUpload upload = {.key = "key", .id = "http://host/"};
	RemotePart	part = {.number = 1, .bytes = response.body};
	HttpRequest requests[] = {
		dialect->remove(bucket, arena, "key"),
		dialect->put(bucket, arena, "key", response.body, true),
		dialect->put_part(bucket, arena, &upload, &part)
	};

	for (size_t i = 0; i < sizeof statuses / sizeof *statuses; i++)
	{
		response.status = statuses[i];
		for (size_t j = 0; j < sizeof requests / sizeof *requests; j++)
			dialect->classify(bucket, arena, &requests[j], &response);
	}
}

static void
check_dialect(LakeArena *arena, const RemoteDialect *dialect, const char *root,
			  const HttpResponse *response)
{
	Properties *properties = properties_create(arena);
	RemoteBucket *bucket;
	LakeTry		try;

	properties_set(properties, "client.anonymous", "true");
	bucket = dialect->open(arena, root, properties, NULL);
	check_classify(arena, dialect, bucket, *response);
	if (lake_try_begin(&try))
	{
		if (dialect->parse_upload != NULL &&
			http_header_get(&response->headers, "Location") != NULL)
			dialect->parse_upload(bucket, arena, response);
		dialect->parse_list(arena, response);
		lake_try_end(&try);
	}
}

static void
parse_token(LakeArena *arena, void *body)
{
	oauth2_parse_token(arena, *(LakeBytes *) body, INT64_C(1700000000000));
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	LakeArena  *arena = lake_arena_create(NULL, "fuzz");
	uint8_t    *body = calloc(size + 1, 1);
	HttpResponse response = {.body = {body, size}};
	LakeCaughtError error;

	if (size > 0)
		memcpy(body, data, size);
	response.headers = http_headers_parse(arena, response.body);
	check_dialect(arena, &azure_dialect, "abfss://c@a.dfs.core.windows.net", &response);
	check_dialect(arena, &gcs_dialect, "gs://b", &response);
	lake_run_guarded(parse_token, &response.body, &error);
	lake_arena_destroy(arena);
	free(body);
	return 0;
}
