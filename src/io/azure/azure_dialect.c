/*
 * Requests and responses of Azure Blob Storage.  Comments name the operations
 * of the Blob service REST API.
 */
#include "base/bytes.h"
#include "base/text.h"
#include "io/azure/azure_dialect.h"
#include "io/azure/azure_identity.h"
#include "io/azure/azure_root.h"
#include "io/http/digest.h"
#include "io/http/error_text.h"
#include "io/http/http_time.h"
#include "io/http/oauth2.h"
#include "io/http/url.h"
#include "io/http/xml_tree.h"
#include "io/remote/dialect.h"
#include "runtime/array.h"

/* ---- the address and credentials of a container ---- */

/*
 * An Azure location contains a host name, and anybody who can write table
 * metadata chooses it.  Requests therefore go only to the configured endpoint
 * or to Azure's own domain, with credentials that were given for that account.
 * Anybody can own an account there, and could replay a token that it receives.
 * OneLake is a single account that Microsoft owns, so it is the default.
 */

typedef struct AzureContainer
{
	LakeArena  *arena;
	const char *account;
	const char *url;			/* without a final slash */
	bool		is_onelake;
	bool		is_public;		/* is it reached without a custom endpoint? */
	bool		is_named_twice; /* does the endpoint seem to include the
								 * container's name? */

	/* At most one of these is set. */
	const char *sas;			/* an encoded query string */
	const char *token;
	LakeBytes	key;
	OAuth2Grant *principal;
} AzureContainer;

#define API_VERSION			"2023-11-03"
#define PUBLIC_DOMAIN		"core.windows.net"
#define TRIAL_PAGE_SIZE		"50"

/* ---- address ---- */

static const char *
account_url(LakeArena *arena, const Properties *properties, const AzureRoot *root)
{
	const char *endpoint = properties_get(properties, "adls.endpoint");
	const char *account = properties_get(properties, "adls.account-name");

	if (endpoint == NULL)
	{
		if (strcmp(root->domain, PUBLIC_DOMAIN) != 0 && !root->is_onelake)
			lake_throw_hint(LAKE_ERROR_DENIED,
							"Outside of Azure's public cloud, set the server's option azure_endpoint.",
							"cannot access Azure storage in domain \"%s\"", root->domain);
		return lake_printf(arena, "https://%s.blob.%s", root->label, root->domain);
	}
	(void) url_require(arena, endpoint, "Azure endpoint");
	if (strchr(endpoint, '?') != NULL)
		lake_throw(LAKE_ERROR_INVALID, "Azure endpoint cannot have a query string");
	if (account != NULL && strcmp(account, root->account) != 0)
		lake_throw(LAKE_ERROR_DENIED,
				   "Azure endpoint is for storage account \"%s\", not \"%s\"",
				   account, root->account);
	return endpoint;
}

/*
 * Is the container's name a path segment of a custom endpoint?  An emulator's
 * path begins with the account, which may have the same name.
 */
static bool
endpoint_has_name(LakeArena *arena, const char *endpoint, const AzureRoot *root)
{
	const char *path = url_join(arena, url_require(arena, endpoint, "Azure endpoint").path, "");
	const char *account = lake_printf(arena, "/%s/", root->account);

	if (strncmp(path, account, strlen(account)) == 0)
		path += strlen(account) - 1;
	return strstr(path, lake_printf(arena, "/%s/", root->container)) != NULL;
}

/* ---- credentials ---- */

/* Catalogs differ in how they name the account of a vended token. */
static const char *
find_account_token(LakeArena *arena, const Properties *properties, const char *kind,
				   const AzureRoot *root)
{
	const char *key = lake_printf(arena, "%s.%s", kind, root->label);
	const char *token = properties_get(properties,
									   lake_printf(arena, "%s.dfs.%s", key, root->domain));

	if (token == NULL)
		token = properties_get(properties, lake_printf(arena, "%s.blob.%s", key, root->domain));
	return token != NULL ? token : properties_get(properties, key);
}

/* Reads credentials that do not name their account.  Returns false if none apply. */
static bool
read_credentials(AzureContainer *container, const AzureRoot *root, const Properties *properties,
				 const HttpOptions *http)
{
	const char *account = properties_get(properties, "adls.account-name");
	const char *sas = properties_get(properties, "adls.sas-token");
	const char *token = properties_get(properties, "adls.token");
	const char *key = properties_get(properties, "adls.account-key");

	if (account == NULL ? !root->is_onelake : strcmp(account, root->account) != 0)
		return false;
	if (sas != NULL)
		container->sas = sas;
	else if (token != NULL)
		container->token = token;
	else if (key != NULL)
	{
		if (!digest_from_base64(container->arena, key, &container->key))
			lake_throw(LAKE_ERROR_AUTH, "Azure account key is not valid base64");
	}
	else
	{
		container->principal = azure_identity_grant(container->arena, properties, http);
		return container->principal != NULL;
	}
	return true;
}

/*
 * Other parameters, such as "comp" or "prefix", would change the meaning of the
 * requests to which the token is appended.
 */
static const char *
checked_sas(LakeArena *arena, const char *sas)
{
	const char *query = sas[0] == '?' ? sas + 1 : sas;
	size_t		count;
	const UrlParameter *parameters = url_parse_query(arena, query, &count);
	bool		is_signed = false;
	Url			url;
	bool		is_valid = url_parse(arena, lake_printf(arena, "https://host/?%s", query), &url);

	for (size_t i = 0; i < count; i++)
	{
		const char *name = parameters[i].name;

		is_signed |= strcmp(name, "sig") == 0;
		is_valid &= (name[0] == 's' || strncmp(name, "rsc", 3) == 0) &&
			strlen(name) < strlen("snapshot");
	}
	if (!is_valid || !is_signed)
		lake_throw_hint(LAKE_ERROR_AUTH,
						"A token is the query string of a SAS URL.",
						"invalid Azure SAS token");
	return query;
}

/* Resolves the URL and credentials of the container at root, in arena. */
static RemoteBucket *
azure_container_open(LakeArena *arena, const char *root, const Properties *properties,
					 const HttpOptions *http)
{
	AzureContainer *container = lake_alloc(arena, sizeof *container);
	AzureRoot	parts = azure_root_parse(arena, root);
	const char *endpoint = account_url(arena, properties, &parts);

	container->arena = arena;
	container->account = parts.account;
	container->is_onelake = parts.is_onelake;
	container->is_public = properties_get(properties, "adls.endpoint") == NULL;
	container->url = url_join(arena, endpoint, parts.container);
	container->is_named_twice = endpoint_has_name(arena, endpoint, &parts);
	container->sas = find_account_token(arena, properties, "adls.sas-token", &parts);
	if (container->sas == NULL)
		container->token = find_account_token(arena, properties, "adls.token", &parts);
	if (container->sas == NULL && container->token == NULL &&
		!read_credentials(container, &parts, properties, http) &&
		!properties_get_bool(properties, "client.anonymous", false))
		lake_throw_hint(LAKE_ERROR_AUTH,
						"Name the account in the server's option azure_account, and add its credentials to the user mapping.",
						"no credentials are configured for Azure storage account \"%s\"",
						parts.account);
	if (container->sas != NULL)
		container->sas = checked_sas(arena, container->sas);
	return container;
}

/* ---- authorization ---- */

static void
append_canonical_headers(LakeArena *arena, LakeBuffer *out, const HttpHeaders *headers)
{
	UrlParameter *sorted = lake_alloc_array(arena, (size_t) headers->count, sizeof *sorted);
	size_t		count = 0;

	for (int i = 0; i < headers->count; i++)
	{
		if (strncmp(headers->items[i].name, "x-ms-", 5) == 0)
			sorted[count++] = (UrlParameter) {headers->items[i].name, headers->items[i].value};
	}
	url_sort_parameters(sorted, count);
	for (size_t i = 0; i < count; i++)
		buffer_printf(out, "%s:%s\n", sorted[i].name, sorted[i].value);
}

/*
 * See "Authorize with Shared Key" in the Azure Storage REST API reference.  The
 * names of our x-ms headers and parameters are unique, and the former are in lower case.
 */
static const char *
shared_key_signature(const AzureContainer *container, LakeArena *arena,
					 const HttpRequest *request)
{
	static const char *const standard[] = {
		"Content-Encoding", "Content-Language", "Content-Length", "Content-MD5",
		"Content-Type", "Date", "If-Modified-Since", "If-Match", "If-None-Match",
		"If-Unmodified-Since", "Range"
	};
	HttpHeaders headers = request->headers;
	Url			url = url_require(arena, request->url, "Azure URL");
	size_t		count;
	UrlParameter *parameters = url_parse_query(arena, url.query, &count);
	LakeBuffer	text;

	if (request->body.len > 0)
		http_header_set(arena, &headers, "Content-Length",
						lake_printf(arena, "%zu", request->body.len));
	buffer_init(&text, arena);
	buffer_printf(&text, "%s\n", request->method);
	for (size_t i = 0; i < sizeof standard / sizeof *standard; i++)
	{
		const char *value = http_header_get(&headers, standard[i]);

		buffer_printf(&text, "%s\n", value != NULL ? value : "");
	}
	append_canonical_headers(arena, &text, &headers);
	buffer_printf(&text, "/%s%s", container->account, url.path);
	for (size_t i = 0; i < count; i++)
		parameters[i].name = text_to_lower(arena, parameters[i].name);
	url_sort_parameters(parameters, count);
	for (size_t i = 0; i < count; i++)
		buffer_printf(&text, "\n%s:%s", parameters[i].name, parameters[i].value);
	return digest_to_base64(arena, digest_hmac_sha256(arena, container->key,
													  (LakeBytes) {text.data, text.len}));
}

/*
 * Adds the API version, the date and any credentials to a request.  This may
 * fetch a token for a service principal.
 */
static void
azure_container_authorize(RemoteBucket *remote, LakeArena *arena, HttpRequest *request)
{
	const AzureContainer *container = remote;

	http_header_set(arena, &request->headers, "x-ms-version", API_VERSION);
	http_header_set(arena, &request->headers, "x-ms-date",
					http_format_date(arena, lake_now_ms()));
	if (container->sas != NULL)
		request->url = lake_printf(arena, "%s%c%s", request->url,
								   strchr(request->url, '?') != NULL ? '&' : '?', container->sas);
	else if (container->token != NULL)
		oauth2_set_bearer(arena, request, container->token);
	else if (container->principal != NULL)
		oauth2_set_bearer(arena, request, oauth2_cached_token(arena, container->principal));
	else if (container->key.data != NULL)
		http_header_set(arena, &request->headers, "Authorization",
						lake_printf(arena, "SharedKey %s:%s", container->account,
									shared_key_signature(container, arena, request)));
}

/*
 * Discards a service principal's cached token.  Returns false for other
 * credentials, which cannot be renewed.
 */
static bool
azure_container_invalidate(RemoteBucket *remote)
{
	const AzureContainer *container = remote;

	if (container->principal != NULL)
		oauth2_invalidate(container->arena, container->principal);
	return container->principal != NULL;
}

/* ---- responses ---- */

static bool
matches(const char *text, const char *expected)
{
	return text != NULL && text_equal_ignore_case(text, expected);
}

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

/*
 * List Blobs.  Emulators may ignore startFrom.  OneLake does not get it, because it has answered
 * with an empty listing if a workspace is given by name.
 */
static HttpRequest
azure_list(RemoteBucket *remote, LakeArena *arena, const ListRequest *list)
{
	const AzureContainer *container = remote;
	const char *url = lake_printf(arena, "%s?restype=container&comp=list&include=metadata",
								  container->url);

	url = url_add_query(arena, url, "prefix", list->prefix[0] != '\0' ? list->prefix : NULL);
	url = url_add_query(arena, url, "delimiter", list->is_delimited ? "/" : NULL);
	url = url_add_query(arena, url, "marker", list->page_token);
	if (list->after != NULL && list->page_token == NULL)
	{
		if (!container->is_onelake)
			url = url_add_query(arena, url, "startFrom",
								lake_printf(arena, "%s%s", list->prefix, list->after));
		if (list->is_trial && (container->is_onelake || !container->is_public))
			url = url_add_query(arena, url, "maxresults", TRIAL_PAGE_SIZE);
	}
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
			entry.etag = xml_find_text(properties, "Etag");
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

/*
 * Returns the ID of a block.  Azure stages blocks by blob name and ID, so each upload counts from
 * a random number.  The length must never change: Azure refuses a block while the blob has others,
 * even abandoned ones, whose IDs have another length.
 */
static const char *
block_id(LakeArena *arena, const RemoteUpload *upload, int number)
{
	uint64_t	value = upload->nonce + (uint64_t) number;
	uint8_t		id[6];

	for (size_t i = 0; i < sizeof id; i++)
		id[i] = (uint8_t) (value >> 8 * i);
	return digest_to_base64(arena, (LakeBytes) {id, sizeof id});
}

/* Puts Block.  There is no abort; uncommitted blocks expire after a week. */
static HttpRequest
azure_put_part(RemoteBucket *remote, LakeArena *arena, const RemoteUpload *upload,
			   const RemotePart *part)
{
	HttpRequest request = blob_request(remote, arena, "PUT", upload->key);

	request.url = url_add_query(arena, request.url, "comp", "block");
	request.url = url_add_query(arena, request.url, "blockid",
								block_id(arena, upload, part->number));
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
		xml_append_element(&xml, "Latest", block_id(arena, upload, number));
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
