/*
 * Requests and responses of Amazon S3.  Comments name the operations of the S3
 * API Reference.
 */
#include <stdlib.h>

#include "io/http/digest.h"
#include "io/http/error_text.h"
#include "io/http/http_time.h"
#include "io/http/url.h"
#include "io/http/xml_tree.h"
#include "io/location.h"
#include "io/s3/s3_bucket.h"
#include "io/s3/s3_dialect.h"
#include "runtime/array.h"

#define S3_XMLNS " xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\""

/* ---- buckets ---- */

/* S3 reserves these suffixes for directory buckets and their access points. */
void
s3_check_bucket_type(LakeArena *arena, const char *location)
{
	const char *root = location_root(arena, location);
	const char *terminated = location_join(arena, root, "");

	if (location_has_scheme(location, "s3") &&
		(strstr(terminated, "--x-s3/") != NULL || strstr(terminated, "--xa-s3/") != NULL))
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED, "Use a general purpose bucket.",
						"S3 Express directory bucket \"%s\" is not supported", root);
}

static RemoteBucket *
s3_open(LakeArena *arena, const char *root, const Properties *properties, const HttpOptions *http)
{
	s3_check_bucket_type(arena, root);
	return s3_bucket_open(arena, root, properties, http);
}

/* ---- error responses (S3 API Reference) ---- */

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
	{"NoSuchBucket", REMOTE_FAILED,
	"Create the bucket, or check the server's options endpoint and path_style."},
	{"InvalidRegionName", REMOTE_FAILED,
	"For Cloudflare R2, set the server's option region to 'auto'."},
	{"PreconditionFailed", REMOTE_EXISTS, NULL},
	{"BadDigest", REMOTE_RETRY, NULL},
	{"ClientDisconnect", REMOTE_RETRY, NULL},	/* Cloudflare R2 */
	{"ConditionalRequestConflict", REMOTE_RETRY, NULL},
	{"IncompleteBody", REMOTE_RETRY, NULL},
	{"InternalError", REMOTE_RETRY, NULL},
	{"OperationAborted", REMOTE_RETRY, NULL},
	{"RequestTimeout", REMOTE_RETRY, NULL},
	{"ServiceUnavailable", REMOTE_RETRY, NULL},
	{"SlowDown", REMOTE_RETRY, NULL},
	{"XAmzContentSHA256Mismatch", REMOTE_RETRY, NULL},
	{"AccessDenied", REMOTE_FORBIDDEN,
	"Check the credentials and their permissions on the bucket."},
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
									 llabs(server_ms - lake_now_ms()) / 1000);
	return verdict;
}

/* Returns the bucket's region if the request failed for naming another one. */
static const char *
expected_region(const HttpResponse *response, const XmlElement *error, const char *code)
{
	const char *region = http_header_get(&response->headers, "x-amz-bucket-region");

	if (response->status / 100 != 3 && strcmp(code, "AuthorizationHeaderMalformed") != 0 &&
		strcmp(code, "IllegalLocationConstraintException") != 0 &&
		strcmp(code, "InvalidRegion") != 0)
		return NULL;
	if (region == NULL)
		region = xml_find_text(error, "Region");
	return s3_region_is_valid(region) ? region : NULL;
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
	const char *region = expected_region(response, error, code == NULL ? "" : code);
	RemoteVerdict verdict = {.outcome = REMOTE_FAILED};

	if (region != NULL && s3_bucket_learn_region(bucket, region))
		verdict.outcome = REMOTE_MOVED;
	if (region != NULL && (verdict.outcome == REMOTE_MOVED || strcmp(region, bucket->region) != 0))
	{
		verdict.detail = lake_printf(arena, "bucket is in region %s", region);
		verdict.hint = "Check that the server's options endpoint and region can reach that region.";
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
		verdict.hint =
			"Check that the server's option endpoint does not include the bucket's name.";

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

/* The classify operation of RemoteDialect. */
static RemoteVerdict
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

/* ---- requests ---- */

static HttpRequest
object_request(const S3Bucket *bucket, LakeArena *arena, const char *method,
			   const char *key)
{
	return (HttpRequest)
	{
		.method = method,
			.url = url_join(arena, bucket->url, url_encode_path(arena, key)),
			.headers = bucket->headers
	};
}

static void
add_parameter(LakeArena *arena, HttpRequest *request, const char *name, const char *value)
{
	request->url = url_add_query(arena, request->url, name, value);
}

static void
set_body(LakeArena *arena, HttpRequest *request, LakeBytes body, bool with_md5)
{
	request->body = body;
	if (with_md5)
		http_header_set(arena, &request->headers, "Content-MD5",
						digest_to_base64(arena, digest_md5(arena, body)));
}

static void
set_xml_body(LakeArena *arena, HttpRequest *request, const LakeBuffer *xml, bool with_md5)
{
	http_header_set(arena, &request->headers, "Content-Type", "application/xml");
	set_body(arena, request, (LakeBytes) {xml->data, xml->len}, with_md5);
}

static const XmlElement *
parse_result(LakeArena *arena, const HttpResponse *response, const char *name)
{
	const XmlElement *root = xml_tree_parse(arena, response->body, "S3 response");

	if (strcmp(root->name, name) != 0)
		lake_throw(LAKE_ERROR_CORRUPT, "S3 response has no element \"%s\"", name);
	return root;
}

/* ---- objects ---- */

/* GetObject */
static HttpRequest
s3_get(RemoteBucket *remote, LakeArena *arena, const char *key)
{
	const S3Bucket *bucket = remote;
	HttpRequest request = object_request(bucket, arena, "GET", key);

	request.headers = bucket->access_headers;
	return request;
}

/* PutObject */
static HttpRequest
s3_put(RemoteBucket *remote, LakeArena *arena, const char *key, LakeBytes bytes,
	   bool if_absent)
{
	const S3Bucket *bucket = remote;
	HttpRequest request = object_request(bucket, arena, "PUT", key);

	request.headers = bucket->create_headers;
	if (if_absent)
		http_header_set(arena, &request.headers, "If-None-Match", "*");
	set_body(arena, &request, bytes, bucket->sends_md5);
	return request;
}

/* DeleteObject */
static HttpRequest
s3_remove(RemoteBucket *remote, LakeArena *arena, const char *key)
{
	return object_request(remote, arena, "DELETE", key);
}

/* DeleteObjects */
static HttpRequest
s3_remove_batch(RemoteBucket *remote, LakeArena *arena, const char *const *keys,
				size_t count)
{
	const S3Bucket *bucket = remote;
	HttpRequest request = {.method = "POST", .url = bucket->url, .headers = bucket->headers};
	LakeBuffer	xml;

	buffer_init(&xml, arena);
	buffer_append_text(&xml, "<Delete" S3_XMLNS ">");
	for (size_t i = 0; i < count; i++)
	{
		buffer_append_text(&xml, "<Object>");
		xml_append_element(&xml, "Key", keys[i]);
		buffer_append_text(&xml, "</Object>");
	}
	buffer_append_text(&xml, "<Quiet>true</Quiet></Delete>");
	add_parameter(arena, &request, "delete", "");
	request.max_body = HTTP_DEFAULT_MAX_BODY;	/* each key can have an error */
	set_xml_body(arena, &request, &xml, true);
	return request;
}

static bool
s3_parse_remove_batch(LakeArena *arena, const HttpResponse *response)
{
	return xml_child(parse_result(arena, response, "DeleteResult"), "Error") == NULL;
}

/* ---- listing ---- */

/* ListObjectsV2.  Keys are URL-encoded because XML cannot represent them all. */
static HttpRequest
s3_list(RemoteBucket *remote, LakeArena *arena, const ListRequest *list)
{
	const S3Bucket *bucket = remote;
	HttpRequest request = {.method = "GET", .url = bucket->url, .headers = bucket->headers};

	add_parameter(arena, &request, "list-type", "2");
	add_parameter(arena, &request, "encoding-type", "url");
	add_parameter(arena, &request, "prefix", list->prefix);
	add_parameter(arena, &request, "delimiter", list->is_delimited ? "/" : NULL);
	add_parameter(arena, &request, "continuation-token", list->page_token);
	if (list->after != NULL && list->page_token == NULL)
		add_parameter(arena, &request, "start-after",
					  lake_printf(arena, "%s%s", list->prefix, list->after));
	return request;
}

static ListPage
s3_parse_list(LakeArena *arena, const HttpResponse *response)
{
	const XmlElement *root = parse_result(arena, response, "ListBucketResult");
	const char *encoding = xml_find_text(root, "EncodingType");
	ListPage	page = {0};
	LAKE_ARRAY(LakeListEntry) entries;

	lake_array_init(&entries, arena);
	for (const XmlElement *child = root->children; child != NULL; child = child->next)
	{
		LakeListEntry entry = {.is_directory = strcmp(child->name, "CommonPrefixes") == 0};

		if (!entry.is_directory && strcmp(child->name, "Contents") != 0)
			continue;
		entry.name = xml_get_text(child, entry.is_directory ? "Prefix" : "Key");
		if (encoding != NULL && strcmp(encoding, "url") == 0)
			entry.name = url_decode_form(arena, entry.name);
		if (!entry.is_directory)
		{
			entry.size = (uint64_t) xml_get_size(child, "Size");
			entry.etag = xml_find_text(child, "ETag");
			if (!http_parse_iso_date(xml_get_text(child, "LastModified"), &entry.modified_ms))
				lake_throw(LAKE_ERROR_CORRUPT, "S3 listing has an invalid modification time");
		}
		lake_array_append(&entries, entry);
		page.count++;
	}
	page.entries = entries.items;
	if (strcmp(xml_get_text(root, "IsTruncated"), "false") != 0)
		page.next_token = xml_get_text(root, "NextContinuationToken");
	return page;
}

/* ---- multipart uploads ---- */

/* CreateMultipartUpload */
static HttpRequest
s3_begin_upload(RemoteBucket *remote, LakeArena *arena, const RemoteUpload *upload)
{
	const S3Bucket *bucket = remote;
	HttpRequest request = object_request(bucket, arena, "POST", upload->key);

	request.headers = bucket->create_headers;
	add_parameter(arena, &request, "uploads", "");
	return request;
}

static const char *
s3_parse_upload(RemoteBucket *remote, LakeArena *arena, const HttpResponse *response)
{
	const char *id = xml_get_text(parse_result(arena, response, "InitiateMultipartUploadResult"),
								  "UploadId");

	(void) remote;
	if (id[0] == '\0')
		lake_throw(LAKE_ERROR_CORRUPT, "S3 response has an empty upload ID");
	return id;
}

static HttpRequest
upload_request(const S3Bucket *bucket, LakeArena *arena, const char *method,
			   const RemoteUpload *upload)
{
	HttpRequest request = object_request(bucket, arena, method, upload->key);

	add_parameter(arena, &request, "uploadId", upload->id);
	return request;
}

/* UploadPart */
static HttpRequest
s3_put_part(RemoteBucket *remote, LakeArena *arena, const RemoteUpload *upload,
			const RemotePart *part)
{
	const S3Bucket *bucket = remote;
	HttpRequest request = upload_request(bucket, arena, "PUT", upload);

	request.headers = bucket->access_headers;
	add_parameter(arena, &request, "partNumber", lake_printf(arena, "%d", part->number));
	set_body(arena, &request, part->bytes, bucket->sends_md5);
	return request;
}

/* s3_classify() has verified that there is an ETag. */
static const char *
s3_parse_part(LakeArena *arena, const RemotePart *part, const HttpResponse *response)
{
	(void) arena;
	(void) part;
	return http_header_get(&response->headers, "ETag");
}

/* CompleteMultipartUpload */
static HttpRequest
s3_complete_upload(RemoteBucket *remote, LakeArena *arena, const RemoteUpload *upload,
				   const char *const *tags, int count)
{
	const S3Bucket *bucket = remote;
	HttpRequest request = upload_request(bucket, arena, "POST", upload);
	LakeBuffer	xml;

	buffer_init(&xml, arena);
	buffer_append_text(&xml, "<CompleteMultipartUpload" S3_XMLNS ">");
	for (int i = 0; i < count; i++)
	{
		buffer_printf(&xml, "<Part><PartNumber>%d</PartNumber>", i + 1);
		xml_append_element(&xml, "ETag", tags[i]);
		buffer_append_text(&xml, "</Part>");
	}
	buffer_append_text(&xml, "</CompleteMultipartUpload>");
	request.headers = bucket->access_headers;
	if (upload->if_absent)
		http_header_set(arena, &request.headers, "If-None-Match", "*");
	set_xml_body(arena, &request, &xml, false);
	return request;
}

/* AbortMultipartUpload */
static HttpRequest
s3_abort_upload(RemoteBucket *remote, LakeArena *arena, const RemoteUpload *upload)
{
	return upload_request(remote, arena, "DELETE", upload);
}

const RemoteDialect s3_dialect = {
	.open = s3_open,
	.locate = s3_bucket_locate,
	.authorize = s3_bucket_authorize,
	.invalidate = s3_bucket_invalidate,
	.classify = s3_classify,
	.get = s3_get,
	.put = s3_put,
	.has_if_match = true,
	.list = s3_list,
	.parse_list = s3_parse_list,
	.remove = s3_remove,
	.remove_batch = s3_remove_batch,
	.parse_remove_batch = s3_parse_remove_batch,
	.begin_upload = s3_begin_upload,
	.parse_upload = s3_parse_upload,
	.put_part = s3_put_part,
	.parse_part = s3_parse_part,
	.complete_upload = s3_complete_upload,
	.abort_upload = s3_abort_upload,
};
