/*
 * Requests and responses of Google Cloud Storage.  Comments name the methods of
 * its JSON API.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "io/gcs/gcs_dialect.h"
#include "io/gcs/google_identity.h"
#include "io/http/error_text.h"
#include "io/http/http_time.h"
#include "io/http/oauth2.h"
#include "io/http/url.h"
#include "io/remote/dialect.h"
#include "io/s3/s3_dialect.h"

/* ---- the address and credentials of a bucket ---- */

/*
 * Tokens are used with the JSON API.  HMAC keys work only with the XML API,
 * which is compatible with S3.
 */

typedef struct GcsBucket
{
	LakeArena  *arena;
	const char *objects_url;	/* without a final slash */
	const char *upload_url;
	const char *user_project;	/* or NULL */

	/* At most one of these is set. */
	const char *token;
	OAuth2Grant *service_account;
} GcsBucket;

#define PUBLIC_ENDPOINT		"https://storage.googleapis.com"

static const char *
service_url(LakeArena *arena, const Properties *properties)
{
	const char *endpoint = properties_get(properties, "gcs.service.host");

	if (endpoint == NULL)
		return PUBLIC_ENDPOINT;
	(void) url_require(arena, endpoint, "GCS endpoint");
	if (strchr(endpoint, '?') != NULL)
		lake_throw(LAKE_ERROR_INVALID, "GCS endpoint cannot have a query string");
	return endpoint;
}

/*
 * Makes a download return the stored bytes.  Otherwise GCS decompresses an object that has
 * "Content-Encoding: gzip", and ignores the range.
 */
static HttpRequest
without_transcoding(LakeArena *arena, HttpRequest request)
{
	http_header_set(arena, &request.headers, "Accept-Encoding", "gzip");
	return request;
}

/* ---- tokens ---- */

/* Resolves the URLs and credentials of the bucket at root, in arena. */
static RemoteBucket *
gcs_bucket_open(LakeArena *arena, const char *root, const Properties *properties,
				const HttpOptions *http)
{
	GcsBucket  *bucket = lake_alloc(arena, sizeof *bucket);
	const char *name = strstr(root, "://") + 3;
	const char *service = service_url(arena, properties);

	if (name[0] == '.' || strcmp(url_encode(arena, name), name) != 0)
		lake_throw(LAKE_ERROR_INVALID, "invalid bucket name \"%s\"", name);
	bucket->arena = arena;
	bucket->objects_url = url_join(arena, service, lake_printf(arena, "storage/v1/b/%s/o", name));
	bucket->upload_url = url_join(arena, service,
								  lake_printf(arena, "upload/storage/v1/b/%s/o", name));
	bucket->user_project = properties_get(properties, "gcs.user-project");
	bucket->token = properties_get(properties, "gcs.oauth2.token");
	if (bucket->token != NULL)
		return bucket;
	bucket->service_account = google_identity_grant(arena, properties, GOOGLE_STORAGE_SCOPE, http);
	if (bucket->service_account == NULL &&
		!properties_get_bool(properties, "client.anonymous", false))
		lake_throw_hint(LAKE_ERROR_AUTH,
						"Add gcs_service_account_key, gcs_token, an HMAC key or use_server_credentials to the user mapping.",
						"no credentials are configured for Google Cloud Storage");
	return bucket;
}

/*
 * Adds the billing project and bearer token, if any, to a request.  This may
 * fetch a token for a service account.
 */
static void
gcs_bucket_authorize(RemoteBucket *remote, LakeArena *arena, HttpRequest *request)
{
	const GcsBucket *bucket = remote;

	http_header_set(arena, &request->headers, "x-goog-user-project", bucket->user_project);
	if (bucket->token != NULL)
		oauth2_set_bearer(arena, request, bucket->token);
	else if (bucket->service_account != NULL)
		oauth2_set_bearer(arena, request, oauth2_cached_token(arena, bucket->service_account));
}

/*
 * Discards a service account's cached token.  Returns false for other
 * credentials, which cannot be renewed.
 */
static bool
gcs_bucket_invalidate(RemoteBucket *remote)
{
	const GcsBucket *bucket = remote;

	if (bucket->service_account != NULL)
		oauth2_invalidate(bucket->arena, bucket->service_account);
	return bucket->service_account != NULL;
}

/* ---- HMAC keys ---- */

/* Starts from empty properties, so that no AWS credentials go to Google. */
static RemoteBucket *
hmac_open(LakeArena *arena, const char *root, const Properties *properties,
		  const HttpOptions *http)
{
	Properties *s3 = properties_create(arena);
	const char *region = properties_get(properties, "client.region");

	if (properties_get(properties, "gcs.oauth2.token") != NULL)
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
						"Remove the key from the user mapping, or set the server's option access_delegation to 'none'.",
						"a GCS HMAC key cannot be used with access delegated by a catalog");
	if (properties_get(properties, "gcs.user-project") != NULL)
		lake_throw(LAKE_ERROR_UNSUPPORTED, "a GCS HMAC key cannot be used with a billing project");
	properties_set(s3, "s3.endpoint", service_url(arena, properties));
	properties_set(s3, "s3.region", region != NULL ? region : "auto");
	properties_set(s3, "s3.access-key-id", properties_get(properties, "gcs.hmac.access-id"));
	properties_set(s3, "s3.secret-access-key", properties_get(properties, "gcs.hmac.secret"));
	return s3_dialect.open(arena, root, s3, http);
}

/*
 * Google defines If-None-Match only for reads.  If it were ignored, one commit
 * would silently overwrite another.
 */
static void
hmac_check_condition(bool if_absent)
{
	if (if_absent)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "conditional writes to GCS require a service account key or a token, not an HMAC key");
}

static HttpRequest
hmac_get(RemoteBucket *remote, LakeArena *arena, const char *key)
{
	return without_transcoding(arena, s3_dialect.get(remote, arena, key));
}

static HttpRequest
hmac_put(RemoteBucket *remote, LakeArena *arena, const char *key, LakeBytes bytes,
		 bool if_absent)
{
	hmac_check_condition(if_absent);
	return s3_dialect.put(remote, arena, key, bytes, false);
}

static HttpRequest
hmac_begin_upload(RemoteBucket *remote, LakeArena *arena, const RemoteUpload *upload)
{
	hmac_check_condition(upload->if_absent);
	return s3_dialect.begin_upload(remote, arena, upload);
}

/* Returns the S3-compatible dialect if an HMAC key is to be used, else NULL. */
static const RemoteDialect *
gcs_substitute(const Properties *properties)
{
	static RemoteDialect hmac_dialect;

	if (properties_get(properties, "gcs.hmac.access-id") == NULL)
		return NULL;
	hmac_dialect = s3_dialect;
	hmac_dialect.open = hmac_open;
	hmac_dialect.get = hmac_get;
	hmac_dialect.put = hmac_put;
	hmac_dialect.begin_upload = hmac_begin_upload;
	hmac_dialect.remove_batch = NULL;
	return &hmac_dialect;
}

/* ---- responses ---- */

#define HTTP_RESUME_INCOMPLETE	308
#define MAX_SIZE_DIGITS			18

/* The API represents 64-bit integers as strings. */
static uint64_t
object_size(LakeJson *object)
{
	const char *text = json_get_string(object, "size");
	size_t		len = strspn(text, "0123456789");

	if (len == 0 || len > MAX_SIZE_DIGITS || text[len] != '\0')
		lake_throw(LAKE_ERROR_CORRUPT, "GCS response has an invalid object size");
	return strtoull(text, NULL, 10);
}

/*
 * The service may store only the start of a chunk.  Sending all of it again is
 * safe, because bytes that are already stored are ignored.
 */
static bool
confirms_chunk(LakeArena *arena, const char *sent, const HttpResponse *response)
{
	const char *stored = http_header_get(&response->headers, "Range");
	const char *last = strchr(sent, '-') + 1;

	return response->status == HTTP_RESUME_INCOMPLETE && stored != NULL &&
		strcmp(stored, lake_printf(arena, "bytes=0-%.*s", (int) strcspn(last, "/"), last)) == 0;
}

/* A proxy or a wrong endpoint may answer any request with 200. */
static bool
confirms_request(LakeArena *arena, const HttpRequest *request, const HttpResponse *response)
{
	const char *range = http_header_get(&request->headers, "Content-Range");
	const char *body = (const char *) response->body.data;

	if (range != NULL && strchr(range, '*') != NULL)
		return confirms_chunk(arena, range, response);
	if (!http_succeeded(response))
		return false;
	if (strcmp(request->method, "GET") == 0)
		return true;
	if (strcmp(request->method, "DELETE") == 0)
		return strpbrk(body, "<{") == NULL;
	if (range == NULL && strstr(request->url, "uploadType=resumable") != NULL)
		return http_header_get(&response->headers, "Location") != NULL;
	return strstr(body, "\"generation\"") != NULL;
}

/*
 * Only the text distinguishes a missing object from a missing bucket or a wrong
 * endpoint.  Emulators say just "Not Found".
 */
static bool
is_missing_object(const GcsBucket *bucket, const HttpRequest *request, const char *detail)
{
	size_t		len = strlen(bucket->objects_url);

	return strncmp(request->url, bucket->objects_url, len) == 0 && request->url[len] == '/' &&
		detail != NULL &&
		(strstr(detail, "No such object") != NULL || strcmp(detail, "Not Found") == 0);
}

static RemoteVerdict
classify_error(const GcsBucket *bucket, LakeArena *arena, const HttpRequest *request,
			   const HttpResponse *response)
{
	const char *message = error_text_from_json(arena, response->body);
	RemoteVerdict verdict = {.outcome = REMOTE_FAILED};

	/* Errors of downloads are plain text. */
	if (message == NULL && response->body.len > 0 && response->body.data[0] != '<')
		message = (const char *) response->body.data;
	verdict.detail = error_text_sanitize(arena, message, bucket->token);
	if (response->status == 401)
		verdict.outcome = REMOTE_DENIED;
	else if (response->status == 403)
		verdict.outcome = REMOTE_FORBIDDEN;
	else if (response->status == 404 &&
			 is_missing_object(bucket, request, error_text_sanitize(arena, message, NULL)))
		verdict.outcome = REMOTE_ABSENT;
	else if (response->status == 412)
		verdict.outcome = REMOTE_EXISTS;
	return verdict;
}

static RemoteVerdict
gcs_classify(RemoteBucket *remote, LakeArena *arena, const HttpRequest *request,
			 const HttpResponse *response)
{
	if (!http_succeeded(response) &&
		(response->status != HTTP_RESUME_INCOMPLETE || strcmp(request->method, "PUT") != 0))
		return classify_error(remote, arena, request, response);
	if (!confirms_request(arena, request, response))
		return (RemoteVerdict) {REMOTE_RETRY, "response does not confirm the request", NULL};
	return (RemoteVerdict) {.outcome = REMOTE_OK};
}

/* ---- objects ---- */

static const char *
object_url(const GcsBucket *bucket, LakeArena *arena, const char *key)
{
	return url_join(arena, bucket->objects_url, url_encode(arena, key));
}

/* objects.get */
static HttpRequest
gcs_get(RemoteBucket *remote, LakeArena *arena, const char *key)
{
	const char *url = url_add_query(arena, object_url(remote, arena, key), "alt", "media");

	return without_transcoding(arena, (HttpRequest) {.method = "GET", .url = url});
}

/* objects.insert */
static HttpRequest
insert_request(const GcsBucket *bucket, LakeArena *arena, const char *type, const char *key)
{
	const char *url = url_add_query(arena, bucket->upload_url, "uploadType", type);

	return (HttpRequest) {.method = "POST", .url = url_add_query(arena, url, "name", key)};
}

static HttpRequest
gcs_put(RemoteBucket *remote, LakeArena *arena, const char *key, LakeBytes bytes,
		bool if_absent)
{
	HttpRequest request = insert_request(remote, arena, "media", key);

	if (if_absent)
		request.url = url_add_query(arena, request.url, "ifGenerationMatch", "0");
	http_header_set(arena, &request.headers, "Content-Type", "application/octet-stream");
	request.body = bytes;
	return request;
}

/* objects.delete */
static HttpRequest
gcs_remove(RemoteBucket *remote, LakeArena *arena, const char *key)
{
	return (HttpRequest) {.method = "DELETE", .url = object_url(remote, arena, key)};
}

/* ---- listing ---- */

/* objects.list */
static HttpRequest
gcs_list(RemoteBucket *remote, LakeArena *arena, const ListRequest *list)
{
	const GcsBucket *bucket = remote;
	const char *url = url_add_query(arena, bucket->objects_url, "fields",
									"kind,nextPageToken,prefixes,items(name,size,updated,generation)");

	url = url_add_query(arena, url, "prefix", list->prefix);
	url = url_add_query(arena, url, "delimiter", list->is_delimited ? "/" : NULL);
	url = url_add_query(arena, url, "pageToken", list->page_token);
	if (list->after != NULL)
		url = url_add_query(arena, url, "startOffset",
							lake_printf(arena, "%s%s", list->prefix, list->after));
	return (HttpRequest) {.method = "GET", .url = url};
}

static LakeListEntry
parse_item(LakeJson *item)
{
	LakeListEntry entry = {.name = json_get_string(item, "name"), .size = object_size(item)};

	if (json_find(item, "generation") != NULL)
		entry.etag = json_get_string(item, "generation");
	if (!http_parse_iso_date(json_get_string(item, "updated"), &entry.modified_ms))
		lake_throw(LAKE_ERROR_CORRUPT, "GCS listing has an invalid modification time");
	return entry;
}

static LakeListEntry
parse_prefix(LakeArena *arena, LakeJson *prefix)
{
	LakeBytes	name = json_string(prefix, "prefix");

	return (LakeListEntry)
	{
		.name = lake_strndup(arena, (const char *) name.data, name.len),
			.is_directory = true
	};
}

static ListPage
gcs_parse_list(LakeArena *arena, const HttpResponse *response)
{
	LakeJson   *json = json_parse(arena, response->body, "GCS listing");
	LakeJson   *items = json_find(json, "items");
	LakeJson   *prefixes = json_find(json, "prefixes");
	size_t		item_count = items == NULL ? 0 : json_array_count(items, "items");
	size_t		prefix_count = prefixes == NULL ? 0 : json_array_count(prefixes, "prefixes");
	const char *kind = json_find_string(json, "kind");
	const char *token = json_find_string(json, "nextPageToken");
	ListPage	page = {.next_token = token != NULL && token[0] != '\0' ? token : NULL};

	/* The other members are optional, so any object would pass as empty. */
	if (kind == NULL || strcmp(kind, "storage#objects") != 0)
		lake_throw(LAKE_ERROR_CORRUPT, "GCS response is not a listing");
	page.entries = lake_alloc_array(arena, item_count + prefix_count + 1, sizeof *page.entries);
	for (size_t i = 0; i < item_count; i++)
		page.entries[page.count++] = parse_item(json_array_at(items, i));
	for (size_t i = 0; i < prefix_count; i++)
		page.entries[page.count++] = parse_prefix(arena, json_array_at(prefixes, i));
	return page;
}

/* ---- resumable uploads ---- */

static HttpRequest
gcs_begin_upload(RemoteBucket *remote, LakeArena *arena, const RemoteUpload *upload)
{
	HttpRequest request = insert_request(remote, arena, "resumable", upload->key);

	if (upload->if_absent)
		request.url = url_add_query(arena, request.url, "ifGenerationMatch", "0");
	return request;
}

/* Keeps only the session URL's query, so that a response cannot choose a host. */
static const char *
gcs_parse_upload(RemoteBucket *remote, LakeArena *arena, const HttpResponse *response)
{
	const GcsBucket *bucket = remote;
	Url			url;

	if (!url_parse(arena, http_header_get(&response->headers, "Location"), &url) ||
		strstr(url.query, "upload_id=") == NULL)
		lake_throw(LAKE_ERROR_CORRUPT, "GCS response has an invalid upload session");
	return lake_printf(arena, "%s?%s", bucket->upload_url, url.query);
}

/* The chunk that states the total size completes the upload. */
static HttpRequest
gcs_put_part(RemoteBucket *remote, LakeArena *arena, const RemoteUpload *upload,
			 const RemotePart *part)
{
	HttpRequest request = {.method = "PUT", .url = upload->id, .body = part->bytes};
	uint64_t	end = part->offset + part->bytes.len;

	(void) remote;
	http_header_set(arena, &request.headers, "Content-Range",
					lake_printf(arena, "bytes %" PRIu64 "-%" PRIu64 "/%s", part->offset, end - 1,
								part->is_last ? lake_printf(arena, "%" PRIu64, end) : "*"));
	return request;
}

static const char *
gcs_parse_part(LakeArena *arena, const RemotePart *part, const HttpResponse *response)
{
	uint64_t	end = part->offset + part->bytes.len;

	if (part->is_last && object_size(json_parse(arena, response->body, "GCS response")) != end)
		lake_throw(LAKE_ERROR_IO, "object uploaded to GCS has the wrong size");
	return NULL;
}

static HttpRequest
gcs_abort_upload(RemoteBucket *remote, LakeArena *arena, const RemoteUpload *upload)
{
	HttpRequest request = {.method = "DELETE", .url = upload->id};

	(void) remote;
	http_header_set(arena, &request.headers, "Content-Length", "0");
	return request;
}

const RemoteDialect gcs_dialect = {
	.substitute = gcs_substitute,
	.open = gcs_bucket_open,
	.authorize = gcs_bucket_authorize,
	.invalidate = gcs_bucket_invalidate,
	.classify = gcs_classify,
	.get = gcs_get,
	.version_header = "x-goog-generation",
	.version_parameter = "ifGenerationMatch",
	.put = gcs_put,
	.list = gcs_list,
	.parse_list = gcs_parse_list,
	.remove = gcs_remove,
	.begin_upload = gcs_begin_upload,
	.parse_upload = gcs_parse_upload,
	.put_part = gcs_put_part,
	.parse_part = gcs_parse_part,
	.has_sequential_parts = true,
	.abort_upload = gcs_abort_upload,
};
