/*
 * Requests and responses of Amazon S3.  Comments name the operations of the S3
 * API Reference.
 */
#include "base/array.h"
#include "io/http/digest.h"
#include "io/http/http_time.h"
#include "io/http/url.h"
#include "io/http/xml_tree.h"
#include "io/s3/s3_bucket.h"
#include "io/s3/s3_dialect.h"
#include "io/s3/s3_error.h"

#define S3_XMLNS " xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\""

static HttpRequest
object_request(const S3Bucket *bucket, LakeArena *arena, const char *method,
			   const char *key)
{
	return (HttpRequest)
	{
		.method = method,
			.url = url_join(arena, bucket->url, url_encode_path(arena, key))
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
	HttpRequest request = {.method = "POST", .url = bucket->url};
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
	HttpRequest request = {.method = "GET", .url = bucket->url};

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
	.open = s3_bucket_open,
	.authorize = s3_bucket_authorize,
	.invalidate = s3_bucket_invalidate,
	.classify = s3_classify,
	.get = s3_get,
	.put = s3_put,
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
