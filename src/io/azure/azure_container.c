/*
 * The address and credentials of an Azure container.
 *
 * An Azure location contains a host name, and anybody who can write table
 * metadata chooses it.  Requests therefore go only to the configured endpoint
 * or to Azure's own domain, with credentials that were given for that account.
 * Anybody can own an account there, and could replay a token that it receives.
 * OneLake is a single account that Microsoft owns, so it is the default.
 */
#include "base/bytes.h"
#include "io/azure/azure_container.h"
#include "io/azure/azure_identity.h"
#include "io/http/digest.h"
#include "io/http/http_time.h"
#include "io/http/url.h"

#define API_VERSION			"2021-12-02"
#define PUBLIC_DOMAIN		"core.windows.net"
#define ONELAKE_DOMAIN		"fabric.microsoft.com"
#define ONELAKE_ACCOUNT		"onelake"
#define LABEL_CHARS			"abcdefghijklmnopqrstuvwxyz0123456789-"

/* In OneLake, a container is a workspace, whose name is less restricted. */
#define CONTAINER_CHARS		LABEL_CHARS "ABCDEFGHIJKLMNOPQRSTUVWXYZ_"

/* The parts of "abfss://container@label.dfs.domain". */
typedef struct AzureRoot
{
	const char *container;
	const char *label;
	const char *domain;
	const char *account;		/* the label, without OneLake's region */
	bool		is_onelake;
} AzureRoot;

/* ---- address ---- */

/* Consumes a name and the separator after it. */
static const char *
take_name(LakeArena *arena, const char *root, const char **rest, const char *allowed,
		  const char *separator)
{
	const char *name = *rest;
	size_t		len = strspn(name, allowed);

	if (len == 0 || strncmp(name + len, separator, strlen(separator)) != 0)
		lake_throw_hint(LAKE_ERROR_INVALID,
						"The syntax is abfss://container@account.dfs.core.windows.net/path.",
						"invalid Azure location \"%s\"", root);
	*rest += len + strlen(separator);
	return lake_strndup(arena, name, len);
}

static AzureRoot
parse_root(LakeArena *arena, const char *root)
{
	const char *rest = strstr(root, "://") + 3;
	const char *hyphen;
	AzureRoot	parts;

	parts.container = take_name(arena, root, &rest, CONTAINER_CHARS, "@");
	parts.label = take_name(arena, root, &rest, LABEL_CHARS, ".dfs.");
	parts.domain = rest;
	hyphen = strrchr(parts.label, '-');
	parts.is_onelake = strcmp(parts.domain, ONELAKE_DOMAIN) == 0 &&
		strcmp(hyphen != NULL ? hyphen + 1 : parts.label, ONELAKE_ACCOUNT) == 0;
	parts.account = parts.is_onelake ? ONELAKE_ACCOUNT : parts.label;
	return parts;
}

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
find_account_sas(LakeArena *arena, const Properties *properties, const AzureRoot *root)
{
	const char *key = lake_printf(arena, "adls.sas-token.%s", root->label);
	const char *sas = properties_get(properties,
									 lake_printf(arena, "%s.dfs.%s", key, root->domain));

	if (sas == NULL)
		sas = properties_get(properties, lake_printf(arena, "%s.blob.%s", key, root->domain));
	return sas != NULL ? sas : properties_get(properties, key);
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

RemoteBucket *
azure_container_open(LakeArena *arena, const char *root, const Properties *properties,
					 const HttpOptions *http)
{
	AzureContainer *container = lake_alloc(arena, sizeof *container);
	AzureRoot	parts = parse_root(arena, root);
	const char *endpoint = account_url(arena, properties, &parts);

	container->arena = arena;
	container->account = parts.account;
	container->url = url_join(arena, endpoint, parts.container);
	container->is_named_twice = endpoint_has_name(arena, endpoint, &parts);
	container->sas = find_account_sas(arena, properties, &parts);
	if (container->sas == NULL && !read_credentials(container, &parts, properties, http) &&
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
 * names of our x-ms headers and parameters are unique and in lower case.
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
	url_sort_parameters(parameters, count);
	for (size_t i = 0; i < count; i++)
		buffer_printf(&text, "\n%s:%s", parameters[i].name, parameters[i].value);
	return digest_to_base64(arena, digest_hmac_sha256(arena, container->key,
													  (LakeBytes) {text.data, text.len}));
}

void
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

bool
azure_container_invalidate(RemoteBucket *remote)
{
	const AzureContainer *container = remote;

	if (container->principal != NULL)
		oauth2_invalidate(container->arena, container->principal);
	return container->principal != NULL;
}
