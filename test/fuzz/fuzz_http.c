/*
 * The parsers for XML, URLs, headers, dates and base64 must not throw, and
 * what they accept must survive a round trip.
 */
#include <stdlib.h>

#include "base/text.h"
#include "io/http/digest.h"
#include "io/http/http_message.h"
#include "io/http/http_time.h"
#include "io/http/url.h"
#include "io/http/xml_tree.h"

int			LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void
require(bool condition)
{
	if (!condition)
		abort();
}

static void
check_xml(LakeArena *arena, const XmlElement *element)
{
	for (; element != NULL; element = element->next)
	{
		LakeBuffer	out;
		const XmlElement *copy;

		buffer_init(&out, arena);
		xml_append_element(&out, "a", element->text);
		copy = xml_tree_parse(arena, text_as_bytes(buffer_cstring(&out)), "copy");
		require(strcmp(copy->text, element->text) == 0);
		check_xml(arena, element->children);
	}
}

static void
check_url(LakeArena *arena, const char *text)
{
	Url			url;
	Url			copy;
	size_t		count;

	require(strcmp(url_decode_form(arena, url_encode(arena, text)), text) == 0);
	url_parse_query(arena, text, &count);
	if (!url_parse(arena, text, &url))
		return;
	copy = url_require(arena, lake_printf(arena, "%s://%s:%d%s?%s", url.is_https ? "https" : "http",
										  url.host, url.port, url.path, url.query), "copy");
	require(url_same_origin(&url, &copy) && strcmp(url.path, copy.path) == 0 &&
			strcmp(url.query, copy.query) == 0);
}

static void
check_date(LakeArena *arena, const char *text)
{
	int64_t		ms;
	int64_t		copy;

	http_parse_iso_date(text, &ms);
	if (!http_parse_date(text, &ms))
		return;
	require(http_parse_date(http_format_date(arena, ms), &copy) && copy == ms);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	LakeArena  *arena = lake_arena_create(NULL, "fuzz");
	LakeBytes	bytes = {data, size};
	char	   *text = strndup(size == 0 ? "" : (const char *) data, size);
	HttpHeaders headers = http_headers_parse(arena, bytes);
	int64_t		range[3];

	http_content_range(&headers, &range[0], &range[1], &range[2]);
	check_xml(arena, xml_tree_try_parse(arena, bytes));
	check_url(arena, text);
	check_date(arena, text);
	if (digest_from_base64(arena, text, &bytes))
		require(strlen(digest_to_base64(arena, bytes)) == strlen(text));
	free(text);
	lake_arena_destroy(arena);
	return 0;
}
