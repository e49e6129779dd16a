/*
 * Interpretation of S3 responses (S3 API Reference, "Error responses").
 */
#include <stdlib.h>

#include "io/http/error_text.h"
#include "io/http/http_time.h"
#include "io/http/xml_tree.h"
#include "io/s3/s3_bucket.h"
#include "io/s3/s3_error.h"

#define KEYS_HINT	"Check the credentials in the user mapping."

static const struct
{
	const char *code;
	RemoteOutcome outcome;
	const char *hint;
}			known_errors[] = {
	{"NoSuchKey", REMOTE_ABSENT, NULL},
	/* MinIO cannot have keys with repeated slashes. */
	{"XMinioInvalidObjectName", REMOTE_ABSENT, NULL},
	{"NoSuchBucket", REMOTE_FAILED, "Create the bucket, or check the server's options endpoint and path_style."},
	{"PreconditionFailed", REMOTE_EXISTS, NULL},
	{"BadDigest", REMOTE_RETRY, NULL},
	{"ConditionalRequestConflict", REMOTE_RETRY, NULL},
	{"IncompleteBody", REMOTE_RETRY, NULL},
	{"InternalError", REMOTE_RETRY, NULL},
	{"OperationAborted", REMOTE_RETRY, NULL},
	{"RequestTimeout", REMOTE_RETRY, NULL},
	{"ServiceUnavailable", REMOTE_RETRY, NULL},
	{"SlowDown", REMOTE_RETRY, NULL},
	{"XAmzContentSHA256Mismatch", REMOTE_RETRY, NULL},
	{"AccessDenied", REMOTE_FORBIDDEN, "Check the credentials and their permissions on the bucket."},
	{"ExpiredToken", REMOTE_DENIED, "The session token has expired."},
	{"InvalidAccessKeyId", REMOTE_DENIED, KEYS_HINT},
	{"InvalidToken", REMOTE_DENIED, KEYS_HINT},
	{"InvalidTokenId", REMOTE_DENIED, KEYS_HINT},
	{"SignatureDoesNotMatch", REMOTE_DENIED, KEYS_HINT},
	{"TokenRefreshRequired", REMOTE_DENIED, "The session token has expired."},
};

static const char *
sanitize(const S3Bucket *bucket, LakeArena *arena, const char *text)
{
	const char *token = properties_get(bucket->properties, "s3.session-token");

	if (token == NULL)
		token = properties_get(bucket->properties, "client.session-token");
	return error_text_sanitize(arena, text, token);
}

static RemoteVerdict
describe_clock_skew(LakeArena *arena, const HttpResponse *response)
{
	RemoteVerdict verdict = {REMOTE_FAILED, "clock skew is too large",
	"Synchronize the clocks of the database server and the object store."};
	int64_t		server_ms;

	if (http_parse_date(http_header_get(&response->headers, "Date"), &server_ms))
		verdict.detail = lake_printf(arena, "clock skew of %lld seconds is too large",
									 llabs(server_ms - http_now_ms()) / 1000);
	return verdict;
}

/* Return the bucket's region if the request failed for naming another one. */
static const char *
expected_region(const S3Bucket *bucket, const HttpResponse *response,
				const XmlElement *error, const char *code)
{
	const char *region = http_header_get(&response->headers, "x-amz-bucket-region");

	if (response->status / 100 != 3 && strcmp(code, "AuthorizationHeaderMalformed") != 0 &&
		strcmp(code, "IllegalLocationConstraintException") != 0 &&
		strcmp(code, "InvalidRegion") != 0)
		return NULL;
	if (region == NULL)
		region = xml_find_text(error, "Region");
	return s3_region_is_valid(region) && strcmp(region, bucket->region) != 0 ? region : NULL;
}

static bool
is_listing(const HttpRequest *request)
{
	return strstr(request->url, "?list-type=") != NULL;
}

static RemoteVerdict
classify_error(const S3Bucket *bucket, LakeArena *arena, const HttpRequest *request,
			   const HttpResponse *response, const XmlElement *error)
{
	const char *code = xml_find_text(error, "Code");
	const char *message = xml_find_text(error, "Message");
	const char *region = expected_region(bucket, response, error, code == NULL ? "" : code);
	RemoteVerdict verdict = {.outcome = REMOTE_FAILED};

	if (region != NULL)
	{
		verdict.detail = lake_printf(arena, "bucket is in region %s, not %s",
									 region, bucket->region);
		verdict.hint = "Set the server's option region.";
		return verdict;
	}
	if (response->status == 401 || response->status == 403)
		verdict.outcome = REMOTE_DENIED;
	else if (response->status == 412)
		verdict.outcome = REMOTE_EXISTS;
	else if (code == NULL && (response->status == 400 || response->status == 404))
		verdict.hint = "Check that the server's endpoint is the address of an S3 service.";
	if (code == NULL)
		return verdict;
	if (strcmp(code, "RequestTimeTooSkewed") == 0)
		return describe_clock_skew(arena, response);
	verdict.detail = sanitize(bucket, arena, message == NULL || message[0] == '\0' ? code :
							  lake_printf(arena, "%s: %s", code, message));
	for (size_t i = 0; i < sizeof known_errors / sizeof *known_errors; i++)
	{
		if (strcmp(code, known_errors[i].code) != 0)
			continue;
		verdict.outcome = known_errors[i].outcome;
		verdict.hint = known_errors[i].hint;
	}
	if (bucket->is_named_twice && strcmp(code, "NoSuchKey") == 0)
	{
		verdict.hint = "Check that the server's option endpoint does not include the bucket's name.";

		/* The service has interpreted a listing as a request for an object. */
		if (is_listing(request))
			verdict.outcome = REMOTE_FAILED;
	}
	return verdict;
}

/*
 * A 200 status is not enough.  CompleteMultipartUpload sends it before starting
 * its work, and a wrong endpoint may send it for any request.
 */
static bool
confirms_request(const HttpRequest *request, const HttpResponse *response,
				 const XmlElement *root)
{
	if (strcmp(request->method, "PUT") == 0)
		return http_header_get(&response->headers, "ETag") != NULL;
	if (strcmp(request->method, "DELETE") == 0)
		return response->body.len == 0;
	return root != NULL && strstr(root->name, "Result") != NULL;
}

RemoteVerdict
s3_classify(RemoteBucket *remote, LakeArena *arena, const HttpRequest *request,
			const HttpResponse *response)
{
	const XmlElement *root = response->body.len == 0 ? NULL :
		xml_tree_try_parse(arena, response->body);

	if (!http_succeeded(response) || (root != NULL && strcmp(root->name, "Error") == 0))
		return classify_error(remote, arena, request, response, root);
	if (!confirms_request(request, response, root))
		return (RemoteVerdict) {REMOTE_RETRY, "response is incomplete or not from S3", NULL};

	/* A service that ignores the bucket in the host name lists its buckets. */
	if (is_listing(request) && strcmp(root->name, "ListBucketResult") != 0)
	{
		RemoteVerdict verdict = {.outcome = REMOTE_FAILED};

		verdict.detail = "response is not a listing of the bucket";
		verdict.hint = "Check the server's options endpoint and path_style.";
		return verdict;
	}
	return (RemoteVerdict) {.outcome = REMOTE_OK};
}
