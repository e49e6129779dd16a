/*
 * Percent-encoding, and a deliberately strict parser for HTTP URLs.
 */
#include <stdlib.h>

#include "base/bytes.h"
#include "base/text.h"
#include "io/http/url.h"
#include "runtime/array.h"

#define DIGITS "0123456789"
#define LOWER "abcdefghijklmnopqrstuvwxyz"
#define UNRESERVED LOWER DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZ-._~"

/* Parses "host[:port]", which must be in lower case. */
static bool
parse_authority(LakeArena *arena, const char *text, Url *url)
{
	int			default_port = url->is_https ? 443 : 80;
	size_t		len = strspn(text, LOWER DIGITS "-._");

	if (text[0] == '[')
	{
		len = 2 + strspn(text + 1, DIGITS "abcdef:.");
		if (len == 2 || text[len - 1] != ']')
			return false;
	}
	url->host = lake_strndup(arena, text, len);
	url->port = default_port;
	text += len;
	if (*text == ':')
	{
		size_t		digits = strspn(++text, DIGITS);

		url->port = digits >= 1 && digits <= 5 ? atoi(text) : 0;
		text += digits;
	}
	url->authority = url->port == default_port ? url->host :
		lake_printf(arena, "%s:%d", url->host, url->port);
	return len > 0 && *text == '\0' && url->port > 0 && url->port <= 65535;
}

bool
url_parse(LakeArena *arena, const char *text, Url *url)
{
	const char *authority = strstr(text, "://");
	const char *scheme;
	const char *path;
	const char *query;

	for (const char *c = text; *c != '\0'; c++)
	{
		if (*c <= ' ' || *c > '~' || *c == '#' || *c == '\\')
			return false;
	}
	if (authority == NULL)
		return false;
	scheme = lake_strndup(arena, text, (size_t) (authority - text));
	url->is_https = text_equal_ignore_case(scheme, "https");
	if (!url->is_https && !text_equal_ignore_case(scheme, "http"))
		return false;

	authority += strlen("://");
	path = authority + strcspn(authority, "/?");
	query = path + strcspn(path, "?");
	url->path = lake_strndup(arena, path, (size_t) (query - path));
	url->query = lake_strdup(arena, *query == '?' ? query + 1 : "");
	authority = lake_strndup(arena, authority, (size_t) (path - authority));
	return parse_authority(arena, text_to_lower(arena, authority), url);
}

Url
url_require(LakeArena *arena, const char *text, const char *what)
{
	Url			url;

	if (!url_parse(arena, text, &url))
		lake_throw_hint(LAKE_ERROR_INVALID,
						"Use the form https://host[:port][/path], and percent-encode special characters.",
						"%s is not a valid HTTP or HTTPS URL", what);
	return url;
}

bool
url_same_origin(const Url *a, const Url *b)
{
	return a->is_https == b->is_https && strcmp(a->authority, b->authority) == 0;
}

static char *
encode(LakeArena *arena, const char *text, const char *keep)
{
	LakeBuffer	out;

	buffer_init(&out, arena);
	for (; *text != '\0'; text++)
	{
		if (strchr(keep, *text) != NULL)
			buffer_append_byte(&out, (uint8_t) *text);
		else
			buffer_printf(&out, "%%%02X", (uint8_t) *text);
	}
	return buffer_cstring(&out);
}

char *
url_encode(LakeArena *arena, const char *text)
{
	return encode(arena, text, UNRESERVED);
}

char *
url_encode_path(LakeArena *arena, const char *path)
{
	return encode(arena, path, UNRESERVED "/");
}

char *
url_decode_form(LakeArena *arena, const char *text)
{
	char	   *copy = lake_strdup(arena, text);

	for (char *c = copy; (c = strchr(c, '+')) != NULL; c++)
		*c = ' ';
	return text_percent_decode(arena, copy);
}

char *
url_join(LakeArena *arena, const char *base, const char *path)
{
	size_t		len = strlen(base);

	return lake_printf(arena, "%s%s%s", base,
					   len > 0 && base[len - 1] == '/' ? "" : "/", path);
}

static const char *
add_parameter(LakeArena *arena, const char *text, const char *separator,
			  const char *name, const char *value)
{
	if (value == NULL)
		return text;
	return lake_printf(arena, "%s%s%s=%s", text, separator,
					   url_encode(arena, name), url_encode(arena, value));
}

const char *
url_add_query(LakeArena *arena, const char *url, const char *name,
			  const char *value)
{
	return add_parameter(arena, url, strchr(url, '?') == NULL ? "?" : "&", name, value);
}

const char *
url_add_form(LakeArena *arena, const char *form, const char *name,
			 const char *value)
{
	return add_parameter(arena, form, form[0] == '\0' ? "" : "&", name, value);
}

UrlParameter *
url_parse_query(LakeArena *arena, const char *query, size_t *count)
{
	char	   *rest = lake_strdup(arena, query);
	LAKE_ARRAY(UrlParameter) list;

	lake_array_init(&list, arena);
	while (rest != NULL)
	{
		char	   *item = strsep(&rest, "&");
		UrlParameter parameter;

		if (item[0] == '\0')
			continue;
		parameter.name = url_decode_form(arena, strsep(&item, "="));
		parameter.value = item == NULL ? "" : url_decode_form(arena, item);
		lake_array_append(&list, parameter);
	}
	*count = list.count;
	return list.items;
}

static int
compare_parameters(const void *left, const void *right)
{
	const UrlParameter *a = left;
	const UrlParameter *b = right;
	int			order = strcmp(a->name, b->name);

	return order != 0 ? order : strcmp(a->value, b->value);
}

void
url_sort_parameters(UrlParameter *parameters, size_t count)
{
	if (count > 1)
		qsort(parameters, count, sizeof *parameters, compare_parameters);
}
