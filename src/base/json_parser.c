/*
 * Parsing JSON text into json-c values (RFC 8259).
 *
 * json-c's own parser is not used, because a failed malloc makes it drop a member, truncate a
 * string or crash, and a commit would write back the damaged document.  Like that parser, we also
 * accept NaN, Infinity and control characters in strings.
 *
 * Each value is attached to its parent as soon as it exists, so an error leaks nothing.
 */
#include <ctype.h>
#include <json-c/json.h>
#include <stdlib.h>

#include "base/json_parser.h"
#include "base/json_scan.h"
#include "base/json_token.h"
#include "runtime/interrupts.h"

typedef struct JsonParser
{
	LakeArena  *scratch;
	const char *what;
	const uint8_t *start;
	const uint8_t *pos;
	const uint8_t *end;
	json_object **root;
	LakeBuffer	key;			/* of the member that is being parsed */
	LakeBuffer	number;
} JsonParser;

static void parse_value(JsonParser *parser, json_object *parent, int depth);

[[noreturn]] static void
throw_syntax(const JsonParser *parser, const char *problem)
{
	lake_throw(LAKE_ERROR_CORRUPT, "%s is not valid JSON: %s at byte %zu", parser->what,
			   parser->pos == parser->end ? "unexpected end of input" : problem,
			   (size_t) (parser->pos - parser->start));
}

[[noreturn]] static void
throw_no_memory(const JsonParser *parser)
{
	lake_throw(LAKE_ERROR_NO_MEMORY, "out of memory while parsing %s", parser->what);
}

/* ---- tokens ---- */

/* Returns the next byte, or 0 at the end. */
static inline uint8_t
peek(const JsonParser *parser)
{
	return parser->pos < parser->end ? *parser->pos : 0;
}

static inline bool
consume(JsonParser *parser, uint8_t c)
{
	bool		is_next = peek(parser) == c;

	parser->pos += is_next;
	return is_next;
}

static bool
consume_word(JsonParser *parser, const char *word)
{
	size_t		length = strlen(word);
	bool		is_next = (size_t) (parser->end - parser->pos) >= length &&
		memcmp(parser->pos, word, length) == 0;

	parser->pos += is_next ? length : 0;
	return is_next;
}

static inline void
skip_space(JsonParser *parser)
{
	for (; json_is_space(peek(parser)); parser->pos++)
		lake_poll_interrupts();
}

static void
skip_digits(JsonParser *parser)
{
	if (!isdigit(peek(parser)))
		throw_syntax(parser, "digit expected");
	for (; isdigit(peek(parser)); parser->pos++)
		lake_poll_interrupts();
}

/* Skips what follows a backslash. */
static void
skip_escape(JsonParser *parser)
{
	if (!consume(parser, 'u'))
	{
		if (peek(parser) == 0 || strchr("\"\\/bfnrt", peek(parser)) == NULL)
			throw_syntax(parser, "invalid escape sequence");
		parser->pos++;
		return;
	}
	for (int i = 0; i < 4; i++, parser->pos++)
	{
		if (!isxdigit(peek(parser)))
			throw_syntax(parser, "invalid escape sequence");
	}
}

/* Skips the rest of a UTF-8 sequence.  The users of a string check which characters it has. */
static void
skip_continuation(JsonParser *parser, uint8_t first)
{
	if (first < 0xc0 || first >= 0xf8)
		throw_syntax(parser, "invalid UTF-8");
	for (int left = first < 0xe0 ? 1 : first < 0xf0 ? 2 : 3; left > 0; left--, parser->pos++)
	{
		if ((peek(parser) & 0xc0) != 0x80)
			throw_syntax(parser, "invalid UTF-8");
	}
}

/* Reads a string whose opening quote has been consumed. */
static LakeBytes
read_string(JsonParser *parser)
{
	const uint8_t *start = parser->pos;
	uint8_t		c;

	while ((c = peek(parser)) != '"')
	{
		if (c == 0)
			throw_syntax(parser, "unexpected character");
		parser->pos++;
		lake_poll_interrupts();
		if (c == '\\')
			skip_escape(parser);
		else if (c >= 0x80)
			skip_continuation(parser, c);
	}
	return token_unescape(parser->scratch, (LakeBytes) {start, (size_t) (parser->pos++ - start)});
}

/* ---- values ---- */

/* Adds a value, which is NULL for null, to an array or object.  parent is NULL for the root. */
static void
attach(JsonParser *parser, json_object *parent, json_object *value)
{
	int			status = 0;

	if (parent == NULL)
		*parser->root = value;
	else if (json_object_is_type(parent, json_type_array))
		status = json_object_array_add(parent, value);
	else
		status = json_object_object_add(parent, (const char *) parser->key.data, value);
	if (status != 0)
	{
		json_object_put(value);
		throw_no_memory(parser);
	}
}

/* Like attach(), for the result of a constructor, which it returns. */
static json_object *
attach_new(JsonParser *parser, json_object *parent, json_object *value)
{
	if (value == NULL)
		throw_no_memory(parser);
	attach(parser, parent, value);
	return value;
}

/* An integer that is out of range is clamped.  Any other number also keeps its text. */
static json_object *
read_number(JsonParser *parser)
{
	const uint8_t *start = parser->pos;
	bool		is_negative = consume(parser, '-');
	bool		is_integer = false;
	const char *text;
	uint64_t	magnitude;

	if (!consume_word(parser, "Infinity") && (is_negative || !consume_word(parser, "NaN")))
	{
		const uint8_t *integer_end;

		if (!consume(parser, '0'))
			skip_digits(parser);
		integer_end = parser->pos;
		if (consume(parser, '.'))
			skip_digits(parser);
		if (consume(parser, 'e') || consume(parser, 'E'))
		{
			(void) (consume(parser, '+') || consume(parser, '-'));
			skip_digits(parser);
		}
		is_integer = parser->pos == integer_end;
	}
	parser->number.len = 0;
	buffer_append(&parser->number, start, (size_t) (parser->pos - start));
	text = buffer_cstring(&parser->number);
	if (!is_integer)
		return json_object_new_double_s(strtod(text, NULL), text);
	if (is_negative)
		return json_object_new_int64(strtoll(text, NULL, 10));
	magnitude = strtoull(text, NULL, 10);
	return magnitude > INT64_MAX ? json_object_new_uint64(magnitude) :
		json_object_new_int64((int64_t) magnitude);
}

static void
read_key(JsonParser *parser)
{
	LakeBytes	key;

	skip_space(parser);
	if (!consume(parser, '"'))
		throw_syntax(parser, "object key expected");
	key = read_string(parser);
	parser->key.len = 0;
	buffer_append(&parser->key, key.data, key.len);
	buffer_append_byte(&parser->key, '\0');
	skip_space(parser);
	if (!consume(parser, ':'))
		throw_syntax(parser, "colon expected");
}

/* Parses the elements or members after an opening bracket, up to the closing one. */
static void
parse_contents(JsonParser *parser, json_object *container, uint8_t closing, int depth)
{
	if (depth == JSON_MAX_DEPTH)
		throw_syntax(parser, "nesting too deep");
	skip_space(parser);
	if (consume(parser, closing))
		return;
	do
	{
		if (closing == '}')
			read_key(parser);
		parse_value(parser, container, depth + 1);
	} while (consume(parser, ','));
	if (!consume(parser, closing))
		throw_syntax(parser, "comma or closing bracket expected");
}

/* By default, an array has room for 32 elements, which json_parse() does not charge for. */
static json_object *
new_array(void)
{
#if JSON_C_VERSION_NUM >= (15 << 8)
	return json_object_new_array_ext(2);
#else
	return json_object_new_array();
#endif
}

/* Parses a value and the white space around it.  depth counts the enclosing containers. */
static void
parse_value(JsonParser *parser, json_object *parent, int depth)
{
	lake_poll_interrupts();
	skip_space(parser);
	if (consume(parser, '"'))
	{
		LakeBytes	text = read_string(parser);

		attach_new(parser, parent,
				   json_object_new_string_len((const char *) text.data, (int) text.len));
	}
	else if (consume(parser, '{'))
		parse_contents(parser, attach_new(parser, parent, json_object_new_object()), '}', depth);
	else if (consume(parser, '['))
		parse_contents(parser, attach_new(parser, parent, new_array()), ']', depth);
	else if (consume_word(parser, "true"))
		attach_new(parser, parent, json_object_new_boolean(true));
	else if (consume_word(parser, "false"))
		attach_new(parser, parent, json_object_new_boolean(false));
	else if (consume_word(parser, "null"))
		attach(parser, parent, NULL);
	else if (isdigit(peek(parser)) || (peek(parser) != 0 && strchr("-IN", peek(parser)) != NULL))
		attach_new(parser, parent, read_number(parser));
	else
		throw_syntax(parser, "value expected");
	skip_space(parser);
}

void
json_parser_run(LakeArena *scratch, LakeBytes text, const char *what, json_object **result)
{
	JsonParser	parser = {
		.scratch = scratch, .what = what, .root = result,
		.start = text.data, .pos = text.data, .end = text.data + text.len
	};

	buffer_init(&parser.key, scratch);
	buffer_init(&parser.number, scratch);
	parse_value(&parser, NULL, 0);
	if (parser.pos != parser.end)
		throw_syntax(&parser, "unexpected character");
}
