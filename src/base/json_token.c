/*
 * Decoding and encoding JSON strings without building a tree (RFC 8259,
 * section 7).
 */
#include "base/json_scan.h"
#include "base/json_token.h"
#include "base/text.h"

#define REPLACEMENT_CHARACTER 0xFFFD

[[noreturn]] static void
throw_escape(void)
{
	lake_throw(LAKE_ERROR_CORRUPT, "invalid JSON: bad escape sequence");
}

/* Reads the four digits of a \u escape. */
static uint32_t
read_code_unit(const uint8_t *pos, const uint8_t *end)
{
	uint32_t	code = 0;

	if (end - pos < 4)
		throw_escape();
	for (int i = 0; i < 4; i++)
	{
		uint8_t		lower = pos[i] | 0x20;

		if (pos[i] >= '0' && pos[i] <= '9')
			code = code << 4 | (uint32_t) (pos[i] - '0');
		else if (lower >= 'a' && lower <= 'f')
			code = code << 4 | (uint32_t) (lower - 'a' + 10);
		else
			throw_escape();
	}
	return code;
}

/* Reads what follows "\u".  Writers truncate strings in the middle of surrogate pairs. */
static uint32_t
read_code_point(const uint8_t **pos, const uint8_t *end)
{
	uint32_t	high = read_code_unit(*pos, end);
	uint32_t	low;

	*pos += 4;
	if (high < 0xD800 || high > 0xDFFF)
		return high;
	if (high > 0xDBFF || end - *pos < 6 || memcmp(*pos, "\\u", 2) != 0)
		return REPLACEMENT_CHARACTER;
	low = read_code_unit(*pos + 2, end);
	if (low < 0xDC00 || low > 0xDFFF)
		return REPLACEMENT_CHARACTER;
	*pos += 6;
	return 0x10000 + ((high - 0xD800) << 10) + (low - 0xDC00);
}

LakeBytes
token_unescape(LakeArena *arena, LakeBytes text)
{
	static const uint8_t escapes[256] = {
		['"'] = '"',['\\'] = '\\',['/'] = '/',['b'] = '\b',['f'] = '\f',
		['n'] = '\n',['r'] = '\r',['t'] = '\t'
	};
	const uint8_t *pos = text.data;
	const uint8_t *end = pos + text.len;
	uint8_t    *out;
	size_t		len = 0;

	if (text.len == 0 || memchr(pos, '\\', text.len) == NULL)
		return text;
	out = lake_alloc_raw(arena, text.len);
	while (pos < end)
	{
		uint8_t		c = *pos++;

		if (c != '\\')
			out[len++] = c;
		else if (pos < end && escapes[*pos] != 0)
			out[len++] = escapes[*pos++];
		else if (pos < end && *pos++ == 'u')
			len += text_encode(read_code_point(&pos, end), out + len);
		else
			throw_escape();
	}
	return (LakeBytes) {out, len};
}

LakeBytes
token_string(LakeArena *arena, LakeBytes token, const char *what)
{
	if (!token_is_string(token))
		lake_throw(LAKE_ERROR_CORRUPT, "\"%s\" is not a string", what);
	return token_unescape(arena, (LakeBytes) {token.data + 1, token.len - 2});
}

char *
token_cstring(LakeArena *arena, LakeBytes token, const char *what)
{
	LakeBytes	text = token_string(arena, token, what);

	if (memchr(text.data, '\0', text.len) != NULL)
		lake_throw(LAKE_ERROR_CORRUPT, "\"%s\" contains a NUL character", what);
	return lake_strndup(arena, (const char *) text.data, text.len);
}

int64_t
token_int64(LakeBytes token, const char *what)
{
	int64_t		number;

	if (!json_scan_int64(token, &number))
		lake_throw(LAKE_ERROR_CORRUPT, "\"%s\" is not an integer", what);
	return number;
}

void
buffer_append_quoted(LakeBuffer *out, LakeBytes text)
{
	size_t		start = 0;

	buffer_append_byte(out, '"');
	for (size_t i = 0; i < text.len; i++)
	{
		uint8_t		c = text.data[i];

		if (c >= 0x20 && c != '"' && c != '\\')
			continue;
		buffer_append(out, text.data + start, i - start);
		start = i + (c < 0x20);
		if (c < 0x20)
			buffer_printf(out, "\\u%04x", c);
		else
			buffer_append_byte(out, '\\');
	}
	if (start < text.len)
		buffer_append(out, text.data + start, text.len - start);
	buffer_append_byte(out, '"');
}
