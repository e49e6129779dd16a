/*
 * Lookup, parsing and validation of HTTP headers.
 */
#include <stdlib.h>

#include "base/text.h"
#include "io/http/http_message.h"
#include "io/http/url.h"
#include "runtime/array.h"

/* Is text a valid method or header name (RFC 9110, section 5.6.2)? */
static bool
is_token(const char *text)
{
	size_t		len = strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789"
							 "ABCDEFGHIJKLMNOPQRSTUVWXYZ!#$%&'*+-.^_`|~");

	return len > 0 && text[len] == '\0';
}

/* Consumes a decimal number and the character that must follow it. */
static bool
take_number(const char **text, char terminator, int64_t *value)
{
	size_t		digits = strspn(*text, "0123456789");

	if (digits == 0 || digits > 18 || (*text)[digits] != terminator)
		return false;
	*value = strtoll(*text, NULL, 10);
	*text += digits + 1;
	return true;
}

const char *
http_header_get(const HttpHeaders *headers, const char *name)
{
	for (int i = 0; i < headers->count; i++)
	{
		if (text_equal_ignore_case(headers->items[i].name, name))
			return headers->items[i].value;
	}
	return NULL;
}

int64_t
http_header_get_int(const HttpHeaders *headers, const char *name)
{
	const char *text = http_header_get(headers, name);
	int64_t		value;

	return text != NULL && take_number(&text, '\0', &value) ? value : -1;
}

void
http_header_set(LakeArena *arena, HttpHeaders *headers, const char *name,
				const char *value)
{
	HttpHeader *items = lake_alloc_array(arena, (size_t) headers->count + 1, sizeof *items);
	int			count = 0;

	for (int i = 0; i < headers->count; i++)
	{
		if (!text_equal_ignore_case(headers->items[i].name, name))
			items[count++] = headers->items[i];
	}
	if (value != NULL)
		items[count++] = (HttpHeader) {name, value};
	*headers = (HttpHeaders) {count, items};
}

HttpHeaders
http_headers_parse(LakeArena *arena, LakeBytes text)
{
	char	   *rest = lake_strndup(arena, (const char *) text.data, text.len);
	LAKE_ARRAY(HttpHeader) list;

	lake_array_init(&list, arena);
	while (rest != NULL)
	{
		char	   *value = strsep(&rest, "\r\n");
		HttpHeader	header = {.name = strsep(&value, ":")};
		size_t		len;

		if (value == NULL || !is_token(header.name))
			continue;
		len = strlen(value);
		while (len > 0 && (value[len - 1] == ' ' || value[len - 1] == '\t'))
			value[--len] = '\0';
		header.value = value + strspn(value, " \t");
		lake_array_append(&list, header);
	}
	return (HttpHeaders) {(int) list.count, list.items};
}

bool
http_content_range(const HttpHeaders *headers, int64_t *first, int64_t *last,
				   int64_t *size)
{
	static const char unit[] = "bytes ";
	const char *text = http_header_get(headers, "Content-Range");

	if (text == NULL || strncmp(text, unit, strlen(unit)) != 0)
		return false;
	text += strlen(unit);
	return take_number(&text, '-', first) && take_number(&text, '/', last) &&
		take_number(&text, '\0', size) && *first <= *last && *last < *size;
}

void
http_request_check(LakeArena *arena, const HttpRequest *request)
{
	if (!is_token(request->method))
		lake_throw(LAKE_ERROR_INVALID, "invalid HTTP method");
	url_require(arena, request->url, "request address");
	for (int i = 0; i < request->headers.count; i++)
	{
		const HttpHeader *header = &request->headers.items[i];

		if (!is_token(header->name))
			lake_throw(LAKE_ERROR_INVALID, "invalid HTTP header name");
		for (const char *c = header->value; *c != '\0'; c++)
		{
			if (((uint8_t) *c < ' ' && *c != '\t') || *c == 0x7f)
				lake_throw(LAKE_ERROR_INVALID,
						   "value of HTTP header \"%s\" contains a control character",
						   header->name);
		}
	}
}
