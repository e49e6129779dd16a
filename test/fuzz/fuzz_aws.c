/*
 * The parsers for AWS credentials, profiles and JSON protocol responses may
 * throw, but must not crash, and error details must be valid text.
 */
#include <stdlib.h>

#include "runtime_std.h"

#include "base/text.h"
#include "io/aws/aws_config.h"
#include "io/aws/aws_json.h"
#include "io/aws/aws_metadata.h"
#include "io/aws/aws_sts.h"

int			LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void
parse_sts(LakeArena *arena, void *input)
{
	sts_parse_response(arena, "AssumeRole", *(LakeBytes *) input);
}

static void
parse_metadata(LakeArena *arena, void *input)
{
	aws_metadata_parse(arena, *(LakeBytes *) input);
}

static void
parse_profile(LakeArena *arena, void *input)
{
	const LakeBytes *text = input;

	aws_profile_parse(properties_create(arena),
					  lake_strndup(arena, (const char *) text->data, text->len), "a", true);
}

static void
parse_response(LakeArena *arena, void *input)
{
	for (int status = 400; status >= 200; status -= 200)
	{
		HttpResponse http = {.status = status, .body = *(LakeBytes *) input};
		AwsJsonResponse response = aws_json_parse(arena, &http, "secret");

		if (response.detail != NULL && !text_is_valid(text_as_bytes(response.detail)))
			abort();
	}
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	LakeBytes	input = {size == 0 ? (const uint8_t *) "" : data, size};
	LakeCaughtError error;

	lake_run_guarded(parse_sts, &input, &error);
	lake_run_guarded(parse_metadata, &input, &error);
	lake_run_guarded(parse_profile, &input, &error);
	lake_run_guarded(parse_response, &input, &error);
	return 0;
}
