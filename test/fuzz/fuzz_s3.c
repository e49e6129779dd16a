/*
 * The parsers of S3 responses may throw, but must not crash.
 */
#include <stdlib.h>

#include "io/s3/s3_dialect.h"
#include "runtime_std.h"

int			LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void
run_parser(LakeArena *arena, int parser, const HttpResponse *response)
{
	LakeTry		try;

	if (!lake_try_begin(&try))
	{
		if (try.code != LAKE_ERROR_CORRUPT && try.code != LAKE_ERROR_LIMIT)
			abort();
		return;
	}
	if (parser == 0)
		s3_dialect.parse_list(arena, response);
	else if (parser == 1)
		s3_dialect.parse_upload(NULL, arena, response);
	else
		s3_dialect.parse_remove_batch(arena, response);
	lake_try_end(&try);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	LakeArena  *arena = lake_arena_create(NULL, "fuzz");
	RemoteBucket *bucket = s3_dialect.open(arena, "s3://b", NULL, NULL);
	const HttpRequest requests[] = {
		{.method = "POST", .url = "http://host/b/key?uploads"},
		{.method = "GET", .url = "http://host/b?list-type=2"}
	};
	HttpResponse response = {.body = {data, size}};

	response.headers = http_headers_parse(arena, response.body);
	for (int parser = 0; parser < 3; parser++)
		run_parser(arena, parser, &response);
	for (response.status = 200; response.status <= 400; response.status += 100)
	{
		for (size_t i = 0; i < sizeof requests / sizeof *requests; i++)
		{
			if (s3_dialect.classify(bucket, arena, &requests[i], &response).outcome == REMOTE_OK &&
				response.status != 200)
				abort();
		}
	}
	lake_arena_destroy(arena);
	return 0;
}
