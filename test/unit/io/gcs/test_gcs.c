/*
 * The parts of the GCS dialect that an emulator does not exercise.
 */
#include <stdlib.h>
#include <unistd.h>

#include "base/text.h"
#include "io/gcs/gcs_dialect.h"
#include "io/gcs/google_identity.h"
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

/* Returns the grant of a database server that has this key file. */
static OAuth2Grant *
grant_from_file(LakeArena *arena, const char *text, const char *is_allowed)
{
	Properties *properties = properties_create(arena);
	int			ends[2];

	CHECK(pipe(ends) == 0 && write(ends[1], text, strlen(text)) > 0 && close(ends[1]) == 0);
	setenv("GOOGLE_APPLICATION_CREDENTIALS", lake_printf(arena, "/dev/fd/%d", ends[0]), true);
	properties_set(properties, "client.use-server-credentials", is_allowed);
	return google_identity_grant(arena, properties, GOOGLE_STORAGE_SCOPE, NULL);
}

static void
key_file_of_the_server_needs_permission(LakeArena *arena)
{
	const char *key = "{\"type\": \"service_account\", \"client_email\": \"me\","
	"\"private_key\": \"k\", \"token_uri\": \"http://example.com\"}";

	CHECK(grant_from_file(arena, key, "false") == NULL);
	CHECK_STRING(grant_from_file(arena, key, "true")->client_id, "me");
	CHECK_STRING(grant_from_file(arena, key, "true")->url, "https://oauth2.googleapis.com/token");
	CHECK_THROWS(LAKE_ERROR_AUTH, "must contain", grant_from_file(arena, "not JSON", "true"));
	CHECK_THROWS(LAKE_ERROR_UNSUPPORTED, "external_account",
				 grant_from_file(arena, "{\"type\": \"external_account\"}", "true"));
}

static const UnitTest tests[] = {
	UNIT(key_file_of_the_server_needs_permission),
	UNIT(requests_go_to_the_service),
	UNIT(errors_are_distinguished),
	UNIT(implausible_results_are_rejected),
};

UNIT_MAIN(tests)
