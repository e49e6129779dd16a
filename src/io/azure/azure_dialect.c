/*
 * Requests and responses of Azure Blob Storage.  Comments name the operations
 * of the Blob service REST API.
 */
#include "base/text.h"
#include "io/azure/azure_container.h"
#include "io/azure/azure_dialect.h"
#include "io/http/digest.h"
#include "io/http/error_text.h"
#include "io/http/http_time.h"
#include "io/http/url.h"
#include "io/http/xml_tree.h"
#include "runtime/array.h"

static bool
matches(const char *text, const char *expected)
{
	return text != NULL && text_equal_ignore_case(text, expected);
}

/* ---- responses ---- */

/* A proxy or a wrong endpoint may answer any request with 200. */
static bool
confirms_request(const HttpRequest *request, const HttpResponse *response)
{
	if (strcmp(request->method, "PUT") == 0)
		return response->status == 201;
	return response->status == (strcmp(request->method, "DELETE") == 0 ? 202 : 200);
}

static RemoteVerdict
classify_error(const AzureContainer *container, LakeArena *arena, const HttpRequest *request,
			   const HttpResponse *response)
{
	const XmlElement *error = xml_tree_try_parse(arena, response->body);
	const char *code = http_header_get(&response->headers, "x-ms-error-code");
	const char *message = xml_find_text(error, "Message");
	const char *reason = xml_find_text(error, "AuthenticationErrorDetail");
	RemoteVerdict verdict = {.outcome = REMOTE_FAILED};

	if (code == NULL)
		code = xml_find_text(error, "Code");
	message = code != NULL && message != NULL ? lake_printf(arena, "%s: %s", code, message) : code;
	verdict.detail = error_text_sanitize(arena, message, container->token);

	/* The reason itself is not shown, because it can quote the signature. */
	if (reason != NULL && strstr(reason, "Request date header too") != NULL)
	{
		verdict.detail = "clock skew is too large";
		verdict.hint = "Synchronize the clock of the database server.";
	}
	else if (matches(code, "AuthorizationPermissionMismatch"))
		verdict.outcome = REMOTE_FORBIDDEN;
	else if (response->status == 401 || response->status == 403)
		verdict.outcome = REMOTE_DENIED;
	else if (matches(code, "BlobNotFound"))
		verdict.outcome = REMOTE_ABSENT;
	else if (matches(code, "BlobAlreadyExists") || matches(code, "ConditionNotMet"))
		verdict.outcome = REMOTE_EXISTS;
	if (container->is_named_twice && (response->status == 400 || response->status == 404))
	{
		verdict.hint =
			"Check that the server's option azure_endpoint does not include the container's name.";

		/* A request for the container has been mistaken for one for a blob. */
		if (strstr(request->url, "?restype=container") != NULL)
			verdict.outcome = REMOTE_FAILED;
	}
	return verdict;
}

static RemoteVerdict
azure_classify(RemoteBucket *remote, LakeArena *arena, const HttpRequest *request,
			   const HttpResponse *response)
{
	if (!http_succeeded(response))
		return classify_error(remote, arena, request, response);
	if (!confirms_request(request, response))
		return (RemoteVerdict) {REMOTE_RETRY, "response is not from Azure Storage", NULL};
	return (RemoteVerdict) {.outcome = REMOTE_OK};
}

/* ---- blobs ---- */

/*
 * Azure treats a backslash as a slash, so "..\" could leave the allowed
 * locations.  It can also drop the final dot of a path segment, and a file that
 * is listed under another name would look like an orphan.
 */
static HttpRequest
blob_request(const AzureContainer *container, LakeArena *arena, const char *method,
			 const char *key)
{
	if (strchr(key, '\\') != NULL)
		lake_throw(LAKE_ERROR_INVALID, "Azure blob names cannot contain a backslash");
	if (strcmp(method, "PUT") == 0 && strstr(lake_printf(arena, "%s/", key), "./") != NULL)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "file and directory names that end with a dot are not supported on Azure");
	return (HttpRequest)
	{
		.method = method,
			.url = url_join(arena, container->url, url_encode_path(arena, key))
	};
}

/* Gets Blob */
static HttpRequest
azure_get(RemoteBucket *remote, LakeArena *arena, const char *key)
{
	return blob_request(remote, arena, "GET", key);
}

/* Puts Blob */
static HttpRequest
azure_put(RemoteBucket *remote, LakeArena *arena, const char *key, LakeBytes bytes,
		  bool if_absent)
{
	HttpRequest request = blob_request(remote, arena, "PUT", key);

	http_header_set(arena, &request.headers, "x-ms-blob-type", "BlockBlob");
	if (if_absent)
		http_header_set(arena, &request.headers, "If-None-Match", "*");
	request.body = bytes;
	return request;
}

/* Deletes Blob */
static HttpRequest
azure_remove(RemoteBucket *remote, LakeArena *arena, const char *key)
{
	return blob_request(remote, arena, "DELETE", key);
}

/* ---- listing ---- */

/* List Blobs */
static HttpRequest
azure_list(RemoteBucket *remote, LakeArena *arena, const ListRequest *list)
{
	const AzureContainer *container = remote;
	const char *url = lake_printf(arena, "%s?restype=container&comp=list&include=metadata",
								  container->url);

	url = url_add_query(arena, url, "prefix", list->prefix[0] != '\0' ? list->prefix : NULL);
	url = url_add_query(arena, url, "delimiter", list->is_delimited ? "/" : NULL);
	url = url_add_query(arena, url, "marker", list->page_token);
	return (HttpRequest) {.method = "GET", .url = url};
}

/*
 * A hierarchical namespace, and Hadoop in a flat one, represent a directory as
 * an empty blob.  If it has contents, they or a BlobPrefix are listed as well.
 */
static bool
is_file(const XmlElement *element)
{
	return strcmp(element->name, "Blob") == 0 &&
		!matches(xml_find_text(xml_child(element, "Properties"), "ResourceType"), "directory") &&
		!matches(xml_find_text(xml_child(element, "Metadata"), "hdi_isfolder"), "true");
}

static ListPage
azure_parse_list(LakeArena *arena, const HttpResponse *response)
{
	const XmlElement *root = xml_tree_parse(arena, response->body, "Azure listing");
	const XmlElement *blobs = xml_child(root, "Blobs");
	const char *marker = xml_find_text(root, "NextMarker");
	ListPage	page = {.next_token = matches(marker, "") ? NULL : marker};
	LAKE_ARRAY(LakeListEntry) entries;

	if (blobs == NULL)
		lake_throw(LAKE_ERROR_CORRUPT, "Azure listing has no element \"Blobs\"");
	lake_array_init(&entries, arena);
	for (const XmlElement *child = blobs->children; child != NULL; child = child->next)
	{
		const XmlElement *properties = xml_child(child, "Properties");
		LakeListEntry entry = {.is_directory = strcmp(child->name, "BlobPrefix") == 0};

		if (!entry.is_directory && !is_file(child))
			continue;
		entry.name = xml_get_text(child, "Name");
		if (matches(xml_attribute(xml_child(child, "Name"), "Encoded"), "true"))
			entry.name = text_percent_decode(arena, entry.name);
		if (!entry.is_directory)
		{
			entry.size = (uint64_t) xml_get_size(properties, "Content-Length");
			if (!http_parse_date(xml_get_text(properties, "Last-Modified"), &entry.modified_ms))
				lake_throw(LAKE_ERROR_CORRUPT, "Azure listing has an invalid modification time");
		}
		lake_array_append(&entries, entry);
		page.count++;
	}
	page.entries = entries.items;
	return page;
}

/* ---- block uploads ---- */

/* All block IDs of a blob must have the same length. */
static const char *
block_id(LakeArena *arena, int number)
{
	return digest_to_base64(arena, text_as_bytes(lake_printf(arena, "%06d", number)));
}

/* Puts Block.  There is no abort; uncommitted blocks expire after a week. */
static HttpRequest
azure_put_part(RemoteBucket *remote, LakeArena *arena, const RemoteUpload *upload,
			   const RemotePart *part)
{
	HttpRequest request = blob_request(remote, arena, "PUT", upload->key);

	request.url = url_add_query(arena, request.url, "comp", "block");
	request.url = url_add_query(arena, request.url, "blockid", block_id(arena, part->number));
	request.body = part->bytes;
	return request;
}

/* Puts Block List.  "Latest" also finds committed blocks, so a retry succeeds. */
static HttpRequest
azure_complete_upload(RemoteBucket *remote, LakeArena *arena, const RemoteUpload *upload,
					  const char *const *tags, int count)
{
	HttpRequest request = blob_request(remote, arena, "PUT", upload->key);
	LakeBuffer	xml;

	(void) tags;
	buffer_init(&xml, arena);
	buffer_append_text(&xml, "<?xml version=\"1.0\" encoding=\"utf-8\"?><BlockList>");
	for (int number = 1; number <= count; number++)
		xml_append_element(&xml, "Latest", block_id(arena, number));
	buffer_append_text(&xml, "</BlockList>");
	request.url = url_add_query(arena, request.url, "comp", "blocklist");
	if (upload->if_absent)
		http_header_set(arena, &request.headers, "If-None-Match", "*");
	http_header_set(arena, &request.headers, "Content-Type", "application/xml");
	request.body = (LakeBytes) {xml.data, xml.len};
	return request;
}

const RemoteDialect azure_dialect = {
	.open = azure_container_open,
	.authorize = azure_container_authorize,
	.invalidate = azure_container_invalidate,
	.classify = azure_classify,
	.get = azure_get,
	.put = azure_put,
	.list = azure_list,
	.parse_list = azure_parse_list,
	.remove = azure_remove,
	.put_part = azure_put_part,
	.complete_upload = azure_complete_upload,
};
