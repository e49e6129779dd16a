/*
 * JSON parsing (RFC 8259) with resource limits, and type-checked access to the
 * result.
 *
 * Like common parsers, we also accept NaN and Infinity as numbers, control
 * characters in strings, and escapes of unpaired surrogates, which become U+FFFD.
 */
#include "base/json.h"
#include "base/json_int.h"
#include "base/json_scan.h"
#include "base/json_writer.h"
#include "base/long_copy.h"
#include "base/text.h"
#include "runtime/interrupts.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define REPLACEMENT_CHARACTER 0xfffd

/* Bytes of a string that are validated between two checks for interrupts */
#define VALIDATION_STEP ((size_t) 1 << 20)

typedef struct JsonParser
{
	LakeArena  *arena;
	const char *what;
	const uint8_t *start;
	const uint8_t *pos;
	const uint8_t *end;
} JsonParser;

static _Noreturn void
throw_invalid(const JsonParser *parser, const char *problem)
{
	lake_throw(LAKE_ERROR_CORRUPT, "%s is not valid JSON: %s at byte %zu", parser->what,
			   parser->pos == parser->end ? "unexpected end of input" : problem,
			   (size_t) (parser->pos - parser->start));
}

static void
skip_space(JsonParser *parser)
{
	for (; parser->pos < parser->end &&
		 (*parser->pos == ' ' || *parser->pos == '\t' || *parser->pos == '\n' || *parser->pos == '\r'); parser->pos++)
		lake_poll_interrupts();
}

/* Consume word if it comes next. */
static inline bool
consume(JsonParser *parser, const char *word)
{
	size_t		len = strlen(word);

	if (len > (size_t) (parser->end - parser->pos) || memcmp(parser->pos, word, len) != 0)
		return false;
	parser->pos += len;
	return true;
}

/* Read the four hexadecimal digits of an escape. */
static uint32_t
parse_code_unit(JsonParser *parser)
{
	uint32_t	code = 0;

	for (int i = 0; i < 4; i++, parser->pos++)
	{
		uint32_t	c = parser->pos < parser->end ? *parser->pos : 0;

		if (c - '0' > 9 && (c | 0x20) - 'a' > 5)
			throw_invalid(parser, "invalid escape");
		code = code << 4 | (c <= '9' ? c - '0' : (c | 0x20) - 'a' + 10);
	}
	return code;
}

/* Read an escape after its backslash, and return the code point. */
static uint32_t
parse_escape(JsonParser *parser)
{
	static const char letters[] = "\"\\/bfnrt";
	const char *letter = memchr(letters, *parser->pos, sizeof letters - 1);
	const uint8_t *after_first;
	uint32_t	code;
	uint32_t	low;

	if (letter != NULL)
	{
		parser->pos++;
		return (uint32_t) "\"\\/\b\f\n\r\t"[letter - letters];
	}
	if (!consume(parser, "u"))
		throw_invalid(parser, "invalid escape");
	code = parse_code_unit(parser);
	if (code < 0xd800 || code > 0xdfff)
		return code;
	after_first = parser->pos;
	if (code < 0xdc00 && consume(parser, "\\u") && (low = parse_code_unit(parser) - 0xdc00) < 0x400)
		return 0x10000 + ((code - 0xd800) << 10) + low;
	parser->pos = after_first;
	return REPLACEMENT_CHARACTER;
}

/* Write a code point as UTF-8, and return the end. */
static uint8_t *
put_utf8(uint8_t *out, uint32_t code)
{
	static const uint8_t leads[] = {0, 0xc0, 0xe0, 0xf0};
	int			more = (code >= 0x80) + (code >= 0x800) + (code >= 0x10000);

	*out++ = (uint8_t) (leads[more] | code >> (6 * more));
	while (more-- > 0)
		*out++ = (uint8_t) (0x80 | ((code >> (6 * more)) & 0x3f));
	return out;
}

/* Return the closing quote of the string at the current position, and validate its encoding. */
static const uint8_t *
find_string_end(JsonParser *parser)
{
	const uint8_t *pos = parser->pos;

	for (;;)
	{
		const uint8_t *first = pos;
		const uint8_t *limit = (size_t) (parser->end - pos) > VALIDATION_STEP ? pos + VALIDATION_STEP : parser->end;

		while (pos < limit && *pos != '"')
			pos += *pos == '\\' && pos + 1 < parser->end ? 2 : 1;
		for (int i = 0; i < 3 && pos < parser->end && (*pos & 0xc0) == 0x80; i++)
			pos++;
		if (pos == parser->end)
			parser->pos = pos;
		if (pos == parser->end || !text_is_valid((LakeBytes) {first, (size_t) (pos - first)}))
			throw_invalid(parser, "invalid UTF-8 in string");
		if (*pos == '"')
			return pos;
		lake_check_interrupts();
	}
}

/* Decode a string after its opening quote.  No escape is shorter than its result. */
static LakeBytes
parse_string(JsonParser *parser)
{
	const uint8_t *quote = find_string_end(parser);
	uint8_t    *text = lake_alloc_raw(parser->arena, (size_t) (quote - parser->pos) + 1);
	uint8_t    *out = text;

	while (parser->pos < quote)
	{
		size_t		len = (size_t) (quote - parser->pos);
		const uint8_t *backslash = memchr(parser->pos, '\\', len);

		lake_poll_interrupts();
		if (backslash != NULL)
			len = (size_t) (backslash - parser->pos);
		long_copy(out, parser->pos, len);
		out += len;
		parser->pos += len;
		if (consume(parser, "\\"))
			out = put_utf8(out, parse_escape(parser));
	}
	parser->pos++;
	*out = '\0';
	return (LakeBytes) {text, (size_t) (out - text)};
}

static void
skip_digits(JsonParser *parser)
{
	const uint8_t *first = parser->pos;

	for (; parser->pos < parser->end && *parser->pos >= '0' && *parser->pos <= '9'; parser->pos++)
		lake_poll_interrupts();
	if (parser->pos == first)
		throw_invalid(parser, "value expected");
}

/* Skip a number, and return true if it is an integer. */
static bool
skip_number(JsonParser *parser)
{
	const uint8_t *integer_end;

	if (consume(parser, "NaN"))
		return false;
	(void) consume(parser, "-");
	if (consume(parser, "Infinity"))
		return false;
	if (!consume(parser, "0"))
		skip_digits(parser);
	integer_end = parser->pos;
	if (consume(parser, "."))
		skip_digits(parser);
	if (consume(parser, "e") || consume(parser, "E"))
	{
		if (!consume(parser, "+"))
			(void) consume(parser, "-");
		skip_digits(parser);
	}
	return parser->pos == integer_end;
}

static LakeJson *
parse_number(JsonParser *parser)
{
	LakeBytes	literal = {.data = parser->pos};
	LakeJson   *value = json_create(parser->arena, skip_number(parser) ? JSON_INT : JSON_DOUBLE);

	literal.len = (size_t) (parser->pos - literal.data);
	if (value->kind == JSON_DOUBLE || !json_scan_int64(literal, &value->integer))
		value->text = json_copy_text(parser->arena, literal);
	return value;
}

static LakeJson *parse_value(JsonParser *parser, int depth);

/* Parse an array or object after its opening bracket. */
static LakeJson *
parse_container(JsonParser *parser, JsonKind kind, int depth)
{
	LakeJson   *container = json_create(parser->arena, kind);
	uint8_t		close = kind == JSON_OBJECT ? '}' : ']';

	if (depth == JSON_MAX_DEPTH)
		throw_invalid(parser, "nesting too deep");
	skip_space(parser);
	for (bool is_first = true; parser->pos == parser->end || *parser->pos != close; is_first = false)
	{
		JsonMember	member = {0};

		lake_poll_interrupts();
		if (!is_first && !consume(parser, ","))
			throw_invalid(parser, "comma expected");
		if (kind == JSON_OBJECT)
		{
			skip_space(parser);
			if (!consume(parser, "\""))
				throw_invalid(parser, "key expected");
			member.key = parse_string(parser);
			skip_space(parser);
			if (!consume(parser, ":"))
				throw_invalid(parser, "colon expected");
		}
		member.value = parse_value(parser, depth + 1);
		json_insert(container, member);
	}
	parser->pos++;
	return container;
}

/* Parse a value and the white space around it.  depth counts the enclosing containers. */
static LakeJson *
parse_value(JsonParser *parser, int depth)
{
	LakeJson   *value = NULL;
	bool		is_true;

	skip_space(parser);
	if (consume(parser, "\""))
	{
		value = json_create(parser->arena, JSON_STRING);
		value->text = parse_string(parser);
	}
	else if (consume(parser, "{"))
		value = parse_container(parser, JSON_OBJECT, depth);
	else if (consume(parser, "["))
		value = parse_container(parser, JSON_ARRAY, depth);
	else if ((is_true = consume(parser, "true")) || consume(parser, "false"))
	{
		value = json_create(parser->arena, JSON_BOOL);
		value->integer = is_true;
	}
	else if (!consume(parser, "null"))
		value = parse_number(parser);
	skip_space(parser);
	return value;
}

LakeJson *
json_parse(LakeArena *arena, LakeBytes text, const char *what)
{
	JsonParser	parser;
	LakeJson   *value;

	if (text.len > JSON_MAX_SIZE)
		lake_throw(LAKE_ERROR_LIMIT,
				   "%s has %zu bytes of JSON, more than the limit of %d",
				   what, text.len, JSON_MAX_SIZE);
	if (text.len == 0)
		lake_throw(LAKE_ERROR_CORRUPT, "%s is not valid JSON: input is empty",
				   what);
	parser = (JsonParser) {arena, what, text.data, text.data, text.data + text.len};
	value = parse_value(&parser, 0);
	if (parser.pos != parser.end)
		throw_invalid(&parser, "unexpected character");
	return value;
}

JsonKind
json_kind(LakeJson *value)
{
	return value == NULL ? JSON_NULL : value->kind;
}

static void
require_kind(LakeJson *value, JsonKind kind, const char *what)
{
	static const char *const names[] = {
		[JSON_NULL] = "null",
		[JSON_BOOL] = "a boolean",
		[JSON_INT] = "an integer",
		[JSON_DOUBLE] = "a number",
		[JSON_STRING] = "a string",
		[JSON_ARRAY] = "an array",
		[JSON_OBJECT] = "an object",
	};
	JsonKind	actual = json_kind(value);

	if (actual != kind)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "JSON value \"%s\" is %s, not %s", what,
				   names[actual], names[kind]);
}

int64_t
json_int64(LakeJson *value, const char *what)
{
	require_kind(value, JSON_INT, what);
	if (value->text.data != NULL)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "JSON value \"%s\" is out of range for a 64-bit integer",
				   what);
	return value->integer;
}

double
json_double(LakeJson *value, const char *what)
{
	if (json_kind(value) != JSON_INT)
		require_kind(value, JSON_DOUBLE, what);
	return value->text.data != NULL ? strtod((const char *) value->text.data, NULL) : (double) value->integer;
}

bool
json_bool(LakeJson *value, const char *what)
{
	require_kind(value, JSON_BOOL, what);
	return value->integer != 0;
}

const char *
json_text(LakeJson *value)
{
	if (value == NULL)
		return "null";

	/* Reuse the buffer, since a cached value can be serialized many times. */
	if (value->serialized == NULL)
	{
		value->serialized = lake_alloc(value->arena, sizeof(LakeBuffer));
		buffer_init(value->serialized, value->arena);
	}
	value->serialized->len = 0;
	json_write(value->serialized, value);
	return buffer_cstring(value->serialized);
}

LakeBytes
json_string(LakeJson *value, const char *what)
{
	require_kind(value, JSON_STRING, what);
	return value->text;
}

LakeJson *
json_find(LakeJson *object, const char *key)
{
	const JsonMember *member;

	if (json_kind(object) != JSON_OBJECT)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "expected a JSON object with member \"%s\"",
				   key);
	member = json_lookup(object, text_as_bytes(key));
	return member == NULL ? NULL : member->value;
}

LakeJson *
json_get(LakeJson *object, const char *key)
{
	LakeJson   *value = json_find(object, key);

	if (value == NULL)
		lake_throw(LAKE_ERROR_CORRUPT, "JSON member \"%s\" is missing",
				   key);
	return value;
}

bool
json_find_int64(LakeJson *object, const char *key, int64_t *result)
{
	LakeJson   *value = json_find(object, key);

	if (value != NULL)
		*result = json_int64(value, key);
	return value != NULL;
}

int64_t
json_get_int64(LakeJson *object, const char *key)
{
	return json_int64(json_get(object, key), key);
}

static int32_t
to_int32(LakeJson *value, const char *key)
{
	int64_t		wide = json_int64(value, key);

	if (wide != (int32_t) wide)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "JSON value \"%s\" is out of range for a 32-bit integer: %" PRId64,
				   key, wide);
	return (int32_t) wide;
}

bool
json_find_int32(LakeJson *object, const char *key, int32_t *result)
{
	LakeJson   *value = json_find(object, key);

	if (value != NULL)
		*result = to_int32(value, key);
	return value != NULL;
}

int32_t
json_get_int32(LakeJson *object, const char *key)
{
	return to_int32(json_get(object, key), key);
}

bool
json_get_bool(LakeJson *object, const char *key)
{
	return json_bool(json_get(object, key), key);
}

/* Return a JSON string as a C string, rejecting embedded NULs. */
static const char *
to_text(LakeJson *value, const char *key)
{
	LakeBytes	text = json_string(value, key);

	if (memchr(text.data, '\0', text.len) != NULL)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "JSON value \"%s\" contains a NUL character",
				   key);
	return (const char *) text.data;
}

const char *
json_find_string(LakeJson *object, const char *key)
{
	LakeJson   *value = json_find(object, key);

	return value == NULL ? NULL : to_text(value, key);
}

const char *
json_get_string(LakeJson *object, const char *key)
{
	return to_text(json_get(object, key), key);
}

size_t
json_array_count(LakeJson *array, const char *what)
{
	require_kind(array, JSON_ARRAY, what);
	return array->count;
}

LakeJson *
json_array_at(LakeJson *array, size_t index)
{
	lake_check_interrupts();
	return index < array->count ? array->members[index].value : NULL;
}
