/*
 * URLs, headers, dates, XML and digests.
 */
#include "unit.h"

#include "base/text.h"
#include "io/http/digest.h"
#include "io/http/http_message.h"
#include "io/http/http_time.h"
#include "io/http/url.h"
#include "io/http/xml_tree.h"

static void
parses_urls(LakeArena *arena)
{
	static const char *const invalid[] = {
		"", "host", "ftp://h", "http://", "http:///p", "http://u@h", "http://h:80@i",
		"http://h\\i", "http://h#i", "http://h:", "http://h:0", "http://h:65536",
		"http://[::1", "http://[]", "http://h/a b", "http://h/\n", "http://%68",
		"http://h/\xc3\xa9",
	};
	Url			url = url_require(arena, "HTTPS://Host:443/A%2F?b=/?", "x");
	Url			other = url_require(arena, "https://host?q", "x");

	CHECK_STRING(url.authority, "host");
	CHECK_STRING(url.path, "/A%2F");
	CHECK_STRING(url.query, "b=/?");
	CHECK(url_same_origin(&url, &other));
	other = url_require(arena, "http://host", "x");
	CHECK(!url_same_origin(&url, &other));
	CHECK_STRING(url_require(arena, "http://[::1]:9000", "x").authority, "[::1]:9000");
	for (size_t i = 0; i < sizeof invalid / sizeof invalid[0]; i++)
		CHECK(!url_parse(arena, invalid[i], &url));
}

static void
builds_urls(LakeArena *arena)
{
	const char *url = url_join(arena, "http://h/", url_encode_path(arena, "s=b+c/\xc3\xa9~"));

	url = url_add_query(arena, url, "absent", NULL);
	url = url_add_query(arena, url, "p", "a/ b");
	CHECK_STRING(url_add_query(arena, url, "e", ""), "http://h/s%3Db%2Bc/%C3%A9~?p=a%2F%20b&e=");
	CHECK_STRING(url_decode_form(arena, "a+b%2B"), "a b+");
}

static void
parses_ranges(LakeArena *arena)
{
	HttpHeaders headers = http_headers_parse(arena,
											 text_as_bytes("content-range: bytes 2-5/6\r\n"));
	HttpHeaders copy = headers;
	int64_t		first,
				last,
				size;

	http_header_set(arena, &copy, "Content-Range", "bytes 2-6/6");
	CHECK(!http_content_range(&copy, &first, &last, &size));
	CHECK(http_content_range(&headers, &first, &last, &size));
	CHECK(first == 2 && last == 5 && size == 6);
}

static void
converts_dates(LakeArena *arena)
{
	const int64_t date = INT64_C(784111777000);
	int64_t		ms;

	CHECK_STRING(http_format_date(arena, date), "Sun, 06 Nov 1994 08:49:37 GMT");
	CHECK(http_parse_date("Sun, 06 Nov 1994 08:49:37 GMT", &ms) && ms == date);
	CHECK(http_parse_iso_date("1994-11-06T09:49:37.1234567+01:00", &ms) && ms == date + 123);
	CHECK(http_parse_iso_date("9999-12-31T23:59:59Z", &ms));
	CHECK(!http_parse_date("soon", &ms) && !http_parse_iso_date("1994-11-06", &ms));
}

static const XmlElement *
parse(LakeArena *arena, const char *text)
{
	return xml_tree_parse(arena, text_as_bytes(text), "listing");
}

static void
parses_xml(LakeArena *arena)
{
	const XmlElement *root = parse(arena, " \n<?xml version='1.0'?><s:L xmlns:s='u'> "
								   "<C><K e='1'> &#34;a<![CDATA[<]]></K><S>7</S></C> <X/><C><S>-1</S></C></s:L>");
	const XmlElement *first = xml_child(root, "C");
	LakeBuffer	out;

	CHECK_STRING(root->name, "L");
	CHECK_STRING(xml_get_text(first, "K"), " \"a<");
	CHECK_STRING(xml_get_text(root, "X"), "");
	CHECK_STRING(xml_attribute(xml_child(first, "K"), "e"), "1");
	CHECK_INT(xml_get_size(first, "S"), 7);
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "integer", xml_get_size(first->next->next, "S"));
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "missing", xml_get_text(first->next, "S"));
	CHECK_STRING(parse(arena, "\xef\xbb\xbf<a>b</a>")->text, "b");
	buffer_init(&out, arena);
	xml_append_element(&out, "K", "<&]]>\r\n");
	CHECK_STRING(parse(arena, buffer_cstring(&out))->text, "<&]]>\r\n");
}

static void
rejects_hostile_xml(LakeArena *arena)
{
	LakeBuffer	out;

	CHECK(xml_tree_try_parse(arena, text_as_bytes("")) == NULL);
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "listing", parse(arena, "<a><b/>"));
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "DOCTYPE",
				 parse(arena, "<!DOCTYPE a [<!ENTITY e 'x'>]><a>&e;</a>"));
	buffer_init(&out, arena);
	for (int i = 0; i <= XML_TREE_MAX_DEPTH; i++)
		buffer_append_text(&out, "<a>");
	CHECK_THROWS(LAKE_ERROR_LIMIT, "nested", parse(arena, buffer_cstring(&out)));
	out.len = strlen("<a>");
	for (int i = 0; i < XML_TREE_MAX_NODES; i++)
		buffer_append_text(&out, "<b/>");
	CHECK_THROWS(LAKE_ERROR_LIMIT, "too many", parse(arena, buffer_cstring(&out)));
}

/* The vectors are from RFC 1321, RFC 4231 and RFC 4648. */
static void
computes_digests(LakeArena *arena)
{
	LakeBytes	bytes = digest_hmac_sha256(arena, text_as_bytes("Jefe"),
										   text_as_bytes("what do ya want for nothing?"));

	CHECK_STRING(digest_to_hex(arena, bytes),
				 "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843");
	CHECK_STRING(digest_to_hex(arena, digest_md5(arena, text_as_bytes("abc"))),
				 "900150983cd24fb0d6963f7d28e17f72");
	CHECK_STRING(digest_to_base64(arena, text_as_bytes("foob")), "Zm9vYg==");
	CHECK_STRING(digest_to_base64url(arena, text_as_bytes("\xfb\xff")), "-_8");
	CHECK(digest_from_base64(arena, "Zm9vYg==", &bytes));
	CHECK(bytes.len == 4 && memcmp(bytes.data, "foob", 4) == 0);
	CHECK(!digest_from_base64(arena, "Zm9vYg=", &bytes) &&
		  !digest_from_base64(arena, "Z=9v", &bytes));
}

static const UnitTest tests[] = {
	UNIT(parses_urls),
	UNIT(builds_urls),
	UNIT(parses_ranges),
	UNIT(converts_dates),
	UNIT(parses_xml),
	UNIT(rejects_hostile_xml),
	UNIT(computes_digests),
};

UNIT_MAIN(tests)
