/*
 * The parts of the GCS dialect that an emulator does not exercise.
 */
#include "base/text.h"
#include "io/gcs/gcs_dialect.h"
#include "unit.h"

#define RESPONSE(code, text) (&(HttpResponse) {.status = code, .body = text_as_bytes(text)})

static RemoteBucket *
open_bucket(LakeArena *arena, const char *root)
{
	Properties *properties = properties_create(arena);

	properties_set(properties, "gcs.oauth2.token", "hush");
	properties_set(properties, "gcs.user-project", "payer");
	return gcs_dialect.open(arena, root, properties, NULL);
}

static void
requests_go_to_the_service(LakeArena *arena)
{
	RemoteBucket *bucket = open_bucket(arena, "gs://b");
	HttpRequest request = gcs_dialect.get(bucket, arena, "d/k");
	HttpResponse response = {0};

	gcs_dialect.authorize(bucket, arena, &request);
	CHECK_STRING(request.url, "https://storage.googleapis.com/storage/v1/b/b/o/d%2Fk?alt=media");
	CHECK_STRING(http_header_get(&request.headers, "x-goog-user-project"), "payer");
	http_header_set(arena, &response.headers, "Location", "http://example.com/?upload_id=1");
	CHECK_STRING(gcs_dialect.parse_upload(bucket, arena, &response),
				 "https://storage.googleapis.com/upload/storage/v1/b/b/o?upload_id=1");
	CHECK_THROWS(LAKE_ERROR_INVALID, "bucket", open_bucket(arena, "gs://b?x"));
	CHECK_THROWS(LAKE_ERROR_INVALID, "bucket", open_bucket(arena, "gs://.."));
}

static RemoteVerdict
classify(LakeArena *arena, int status, const char *body)
{
	RemoteBucket *bucket = open_bucket(arena, "gs://b");
	HttpRequest request = gcs_dialect.get(bucket, arena, "k");

	return gcs_dialect.classify(bucket, arena, &request, RESPONSE(status, body));
}

static void
errors_are_distinguished(LakeArena *arena)
{
	CHECK_INT(classify(arena, 404, "No such object: b/k").outcome, REMOTE_ABSENT);
	CHECK_INT(classify(arena, 404, "The specified bucket does not exist.").outcome, REMOTE_FAILED);
	CHECK_INT(classify(arena, 404, "<html>Not Found</html>").outcome, REMOTE_FAILED);
	CHECK_INT(classify(arena, 401, "Invalid Credentials").outcome, REMOTE_DENIED);
	CHECK_INT(classify(arena, 403, "Permission denied").outcome, REMOTE_FORBIDDEN);
	CHECK_STRING(classify(arena, 401, "{\"error\": {\"message\": \"bad hush for b/k\"}}").detail,
				 "bad ... for ...");
}

static void
implausible_results_are_rejected(LakeArena *arena)
{
	RemotePart	part = {.offset = 8, .bytes = text_as_bytes("x"), .is_last = true};

	CHECK_THROWS(LAKE_ERROR_CORRUPT, "listing", gcs_dialect.parse_list(arena, RESPONSE(200, "{}")));
	CHECK_THROWS(LAKE_ERROR_IO, "wrong size",
				 gcs_dialect.parse_part(arena, &part, RESPONSE(200, "{\"size\": \"8\"}")));
}

static const UnitTest tests[] = {
	UNIT(requests_go_to_the_service),
	UNIT(errors_are_distinguished),
	UNIT(implausible_results_are_rejected),
};

UNIT_MAIN(tests)
