/*
 * Canonical requests and their signatures.  libcurl has a signer too, but its
 * handling of paths and queries differs between versions.
 */
#include "base/bytes.h"
#include "base/sort.h"
#include "base/text.h"
#include "io/aws/sigv4.h"
#include "io/http/digest.h"
#include "io/http/http_time.h"
#include "io/http/url.h"

#define ALGORITHM "AWS4-HMAC-SHA256"

static const char *
sha256_hex(LakeArena *arena, LakeBytes data)
{
	return digest_to_hex(arena, digest_sha256(arena, data));
}

/* Removes empty, "." and ".." segments, but keeps a final slash. */
static const char *
normalize_path(LakeArena *arena, const char *path)
{
	char	   *rest = lake_strdup(arena, path);
	LakeBuffer	out;

	buffer_init(&out, arena);
	while (rest != NULL)
	{
		const char *segment = strsep(&rest, "/");

		if (strcmp(segment, "..") == 0)
		{
			while (out.len > 0 && out.data[--out.len] != '/')
				continue;
		}
		else if (strcmp(segment, ".") != 0 && (segment[0] != '\0' || rest == NULL))
			buffer_printf(&out, "/%s", segment);
	}
	return buffer_cstring(&out);
}

/* Services other than S3 normalize the path and encode it a second time. */
static const char *
canonical_path(LakeArena *arena, const char *path, bool is_s3)
{
	if (!is_s3)
		path = url_encode_path(arena, normalize_path(arena, path));
	return path[0] == '\0' ? "/" : path;
}

static void
append_query(LakeBuffer *out, const char *query)
{
	size_t		count;
	UrlParameter *items = url_parse_query(out->arena, query, &count);

	for (size_t i = 0; i < count; i++)
	{
		items[i].name = url_encode(out->arena, items[i].name);
		items[i].value = url_encode(out->arena, items[i].value);
	}
	url_sort_parameters(items, count);
	for (size_t i = 0; i < count; i++)
		buffer_printf(out, "%s%s=%s", i == 0 ? "" : "&", items[i].name, items[i].value);
}

static bool
is_signed_header(const char *name)
{
	static const char *const excluded[] = {
		"authorization", "connection", "expect", "transfer-encoding",
		"user-agent", "x-amzn-trace-id",
	};

	return !names_contain(excluded, sizeof excluded / sizeof excluded[0], name);
}

/* Returns the headers to sign, sorted stably by their lowercase names. */
static HttpHeaders
sorted_headers(LakeArena *arena, const HttpHeaders *headers)
{
	HttpHeader *items = lake_alloc_array(arena, (size_t) headers->count, sizeof *items);
	int			count = 0;

	for (int i = 0; i < headers->count; i++)
	{
		const char *name = text_to_lower(arena, headers->items[i].name);
		int			at;

		if (!is_signed_header(name))
			continue;
		for (at = count++; at > 0 && strcmp(items[at - 1].name, name) > 0; at--)
			items[at] = items[at - 1];
		items[at] = (HttpHeader) {name, headers->items[i].value};
	}
	return (HttpHeaders) {count, items};
}

/* Appends the words of value, separated by single spaces. */
static void
append_trimmed(LakeBuffer *out, const char *value)
{
	value += strspn(value, " \t");
	while (*value != '\0')
	{
		size_t		len = strcspn(value, " \t");

		buffer_append(out, value, len);
		value += len + strspn(value + len, " \t");
		if (*value != '\0')
			buffer_append_byte(out, ' ');
	}
}

/* Appends "\nname:values" for each header, and returns the list of names. */
static const char *
append_headers(LakeBuffer *out, const HttpHeaders *headers)
{
	HttpHeaders sorted = sorted_headers(out->arena, headers);
	LakeBuffer	names;

	buffer_init(&names, out->arena);
	for (int i = 0; i < sorted.count; i++)
	{
		const char *name = sorted.items[i].name;

		if (i > 0 && strcmp(name, sorted.items[i - 1].name) == 0)
			buffer_append_byte(out, ',');
		else
		{
			buffer_printf(out, "\n%s:", name);
			buffer_printf(&names, "%s%s", i == 0 ? "" : ";", name);
		}
		append_trimmed(out, sorted.items[i].value);
	}
	return buffer_cstring(&names);
}

/* The signing key is derived from the secret and each part of the scope. */
static const char *
compute_signature(LakeArena *arena, const char *secret, const char *date,
				  const char *scope, const char *canonical)
{
	LakeBytes	key = text_as_bytes(lake_printf(arena, "AWS4%s", secret));
	const char *to_sign = lake_printf(arena, ALGORITHM "\n%s\n%s\n%s", date, scope,
									  sha256_hex(arena, text_as_bytes(canonical)));

	for (char *rest = lake_strdup(arena, scope); rest != NULL;)
		key = digest_hmac_sha256(arena, key, text_as_bytes(strsep(&rest, "/")));
	return digest_to_hex(arena, digest_hmac_sha256(arena, key, text_as_bytes(to_sign)));
}

void
sigv4_sign(LakeArena *arena, HttpRequest *request, const AwsCredentials *credentials,
		   const char *region, const char *service, int64_t now_ms)
{
	HttpHeaders *headers = &request->headers;
	Url			url = url_require(arena, request->url, "request address");
	bool		is_s3 = strcmp(service, "s3") == 0;
	const char *date = http_format_basic_date(arena, now_ms);
	const char *scope = lake_printf(arena, "%.8s/%s/%s/aws4_request", date, region, service);
	const char *payload = http_header_get(headers, SIGV4_PAYLOAD_HEADER);
	const char *names;
	const char *signature;
	LakeBuffer	canonical;

	if (credentials->access_key_id == NULL)
		return;
	if (payload == NULL)
		payload = sha256_hex(arena, request->body);
	if (is_s3)
		http_header_set(arena, headers, SIGV4_PAYLOAD_HEADER, payload);
	http_header_set(arena, headers, "Host", url.authority);
	http_header_set(arena, headers, "x-amz-date", date);
	http_header_set(arena, headers, "x-amz-security-token", credentials->session_token);

	buffer_init(&canonical, arena);
	buffer_printf(&canonical, "%s\n%s\n", request->method,
				  canonical_path(arena, url.path, is_s3));
	append_query(&canonical, url.query);
	names = append_headers(&canonical, headers);
	buffer_printf(&canonical, "\n\n%s\n%s", names, payload);

	signature = compute_signature(arena, credentials->secret_access_key, date, scope,
								  buffer_cstring(&canonical));
	http_header_set(arena, headers, "Authorization",
					lake_printf(arena,
								ALGORITHM " Credential=%s/%s, SignedHeaders=%s, Signature=%s",
								credentials->access_key_id, scope, names, signature));
}

void
sigv4_presign(LakeArena *arena, HttpRequest *request, const AwsCredentials *credentials,
			  const char *region, const char *service, int64_t now_ms)
{
	const char *date = http_format_basic_date(arena, now_ms);
	const char *scope = lake_printf(arena, "%.8s/%s/%s/aws4_request", date, region, service);
	const char *parameters[][2] = {
		{"X-Amz-Algorithm", ALGORITHM}, {"X-Amz-Date", date}, {"X-Amz-Expires", "900"},
		{"X-Amz-Credential", lake_printf(arena, "%s/%s", credentials->access_key_id, scope)},
		{"X-Amz-Security-Token", credentials->session_token}, {"X-Amz-SignedHeaders", "host"}
	};
	LakeBuffer	canonical;
	Url			url;

	for (size_t i = 0; i < sizeof parameters / sizeof *parameters; i++)
		request->url = url_add_query(arena, request->url, parameters[i][0], parameters[i][1]);
	url = url_require(arena, request->url, "request address");
	http_header_set(arena, &request->headers, "Host", url.authority);
	buffer_init(&canonical, arena);
	buffer_printf(&canonical, "%s\n%s\n", request->method, canonical_path(arena, url.path, false));
	append_query(&canonical, url.query);
	buffer_printf(&canonical, "\nhost:%s\n\nhost\n%s", url.authority,
				  sha256_hex(arena, request->body));
	request->url = url_add_query(arena, request->url, "X-Amz-Signature",
								 compute_signature(arena, credentials->secret_access_key, date,
												   scope, buffer_cstring(&canonical)));
}
