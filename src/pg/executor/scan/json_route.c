/*
 * Finding a field in JSON text, without building a jsonb value.
 *
 * The cast that it replaces would reject an invalid document, so one pass validates
 * all of it (RFC 8259) and notes where the field is.  The search declines whatever
 * the server might reject, and the cases in which json and jsonb have rules of their
 * own, such as duplicate keys.
 */
#include "postgres.h"

#include "mb/pg_wchar.h"

#include "base/bits.h"
#include "base/json_token.h"
#include "pg/executor/scan/json_route.h"
#include "pg/util/runtime_pg.h"

/* Numbers within these limits cannot overflow a numeric. */
#define MAX_NUMBER_DIGITS	1000
#define MAX_EXPONENT_DIGITS 3

/* The step number of a value that is not on the path */
#define OFF_PATH			(-1)

typedef struct Parser
{
	const JsonRoute *route;
	const uint8 *end;
	bool		has_escape;		/* in the last string */
	LakeBytes	found;			/* data is NULL if there is no such field */
} Parser;

/*
 * The parse functions take the position of a token.  They return the position after
 * it, or NULL to decline the document.
 */
static const uint8 *parse_value(Parser *parser, const uint8 *pos, int depth, int step);

static inline uint8
peek(const Parser *parser, const uint8 *pos)
{
	return pos < parser->end ? *pos : '\0';
}

static inline const uint8 *
skip_space(const Parser *parser, const uint8 *pos)
{
	while (pos < parser->end && *pos <= ' ' &&
		   (*pos == ' ' || *pos == '\n' || *pos == '\t' || *pos == '\r'))
		pos++;
	return pos;
}

/* Returns the UTF-16 code unit of a \u escape, or 0 if there is none. */
static int
code_unit(const Parser *parser, const uint8 *pos)
{
	char		digits[5] = {0};

	if (parser->end - pos < 6 || pos[0] != '\\' || pos[1] != 'u')
		return 0;
	memcpy(digits, pos + 2, 4);
	return strspn(digits, "0123456789abcdefABCDEF") == 4 ? strtol(digits, NULL, 16) : 0;
}

static const uint8 *
parse_escape(Parser *parser, const uint8 *pos)
{
	int			unit;

	parser->has_escape = true;
	if (peek(parser, pos + 1) != '\0' && strchr("\"\\/bfnrt", pos[1]) != NULL)
		return pos + 2;
	unit = code_unit(parser, pos);
	if (is_utf16_surrogate_first(unit))
		return is_utf16_surrogate_second(code_unit(parser, pos + 6)) ? pos + 12 : NULL;
	return unit == 0 || is_utf16_surrogate_second(unit) ? NULL : pos + 6;
}

static inline const uint8 *
parse_string(Parser *parser, const uint8 *pos)
{
	const uint64 each_byte = UINT64CONST(0x0101010101010101);

	parser->has_escape = false;
	for (pos++; pos != NULL && pos < parser->end;)
	{
		if (parser->end - pos >= sizeof(uint64))
		{
			/* The lowest mark is at the first quote, backslash or control character. */
			uint64		word = bits_load_u64le(pos);
			uint64		marks = (((word ^ each_byte * '"') - each_byte) |
								 ((word ^ each_byte * '\\') - each_byte) |
								 (word - each_byte * ' ')) & ~word & each_byte * 0x80;

			pos += marks == 0 ? sizeof word : __builtin_ctzll(marks) / 8;
			if (marks == 0)
				continue;
		}
		if (*pos == '"')
			return pos + 1;
		pos = *pos == '\\' ? parse_escape(parser, pos) : *pos < ' ' ? NULL : pos + 1;
	}
	return NULL;
}

static inline const uint8 *
parse_digits(const Parser *parser, const uint8 *pos, int max_count)
{
	const uint8 *first = pos;

	while ((uint8) (peek(parser, pos) - '0') <= 9)
		pos++;
	return pos == first || pos - first > max_count ? NULL : pos;
}

static const uint8 *
parse_number(const Parser *parser, const uint8 *pos)
{
	pos += peek(parser, pos) == '-';
	pos = peek(parser, pos) == '0' ? pos + 1 : parse_digits(parser, pos, MAX_NUMBER_DIGITS);
	if (pos != NULL && peek(parser, pos) == '.')
		pos = parse_digits(parser, pos + 1, MAX_NUMBER_DIGITS);
	if (pos == NULL || (peek(parser, pos) | 0x20) != 'e')
		return pos;
	pos += 1 + (peek(parser, pos + 1) == '+' || peek(parser, pos + 1) == '-');
	return parse_digits(parser, pos, MAX_EXPONENT_DIGITS);
}

static inline const uint8 *
parse_word(const Parser *parser, const uint8 *pos, const char *word)
{
	return parser->end - pos >= strlen(word) && memcmp(pos, word, strlen(word)) == 0 ?
		pos + strlen(word) : NULL;
}

/* Parses a key and its colon.  If wanted is not NULL, sets whether it selects the key. */
static inline const uint8 *
parse_key(Parser *parser, const uint8 *pos, const JsonStep *wanted, bool *is_selected)
{
	const uint8 *end = peek(parser, pos) == '"' ? parse_string(parser, pos) : NULL;

	if (end == NULL || (wanted != NULL && parser->has_escape))
		return NULL;
	*is_selected = wanted != NULL && end - pos - 2 == wanted->key.len && wanted->key.data != NULL &&
		memcmp(pos + 1, wanted->key.data, wanted->key.len) == 0;
	end = skip_space(parser, end);
	return peek(parser, end) == ':' ? skip_space(parser, end + 1) : NULL;
}

/* Parses an object or array, to which the step applies unless it is OFF_PATH. */
static const uint8 *
parse_container(Parser *parser, const uint8 *pos, int depth, int step)
{
	const JsonStep *wanted = step == OFF_PATH ? NULL : &parser->route->steps[step];
	bool		is_object = *pos == '{';
	uint8		closer = is_object ? '}' : ']';
	bool		has_selected = false;

	if (depth == JSON_ROUTE_MAX_DEPTH ||
		(wanted != NULL && !is_object && wanted->index == UNKNOWN_INDEX))
		return NULL;
	pos = skip_space(parser, pos + 1);
	if (peek(parser, pos) == closer)
		return pos + 1;
	for (int index = 0;; index++)
	{
		bool		is_selected = wanted != NULL && wanted->index == index;

		if (is_object && (pos = parse_key(parser, pos, wanted, &is_selected)) == NULL)
			return NULL;
		if (is_selected && has_selected)
			return NULL;
		has_selected |= is_selected;
		pos = parse_value(parser, pos, depth + 1, is_selected ? step + 1 : OFF_PATH);
		if (pos == NULL)
			return NULL;
		pos = skip_space(parser, pos);
		if (peek(parser, pos) != ',')
			return peek(parser, pos) == closer ? pos + 1 : NULL;
		pos = skip_space(parser, pos + 1);
	}
}

/* step is the number of steps that have led to the value, or OFF_PATH. */
static inline const uint8 *
parse_value(Parser *parser, const uint8 *pos, int depth, int step)
{
	bool		is_result = step == parser->route->count;
	uint8		first = peek(parser, pos);
	const uint8 *end;

	if (first == '{' || first == '[')
		end = parse_container(parser, pos, depth, is_result ? OFF_PATH : step);
	else if (step != OFF_PATH && !is_result && parser->route->steps[step].key.data == NULL)
		return NULL;			/* jsonb treats a scalar as an array of one */
	else if (first == '"')
		end = parse_string(parser, pos);
	else if (first == 't')
		end = parse_word(parser, pos, "true");
	else if (first == 'f')
		end = parse_word(parser, pos, "false");
	else if (first == 'n')
		end = parse_word(parser, pos, "null");
	else
		end = parse_number(parser, pos);
	if (is_result && end != NULL)
		parser->found = (LakeBytes) {pos, end - pos};
	return end;
}

/* Does jsonb print a value other than a string as it is written? */
static bool
is_canonical(LakeBytes value)
{
	bool		is_zero = true;

	if (value.data[0] > '9')
		return value.data[0] == 't' || value.data[0] == 'f';
	for (size_t i = 0; i < value.len; i++)
	{
		if (value.data[i] > '9')
			return false;
		is_zero &= value.data[i] <= '0';
	}
	return !(is_zero && value.data[0] == '-');
}

bool
json_route_find(const JsonRoute *route, LakeBytes document, LakeBytes *field, bool *is_null)
{
	Parser		parser = {route, document.data + document.len};
	const uint8 *end = parse_value(&parser, skip_space(&parser, document.data), 0, 0);
	LakeBytes	value = parser.found;

	if (end == NULL || skip_space(&parser, end) != parser.end)
		return false;
	*is_null = value.data == NULL || value.data[0] == 'n';
	if (*is_null)
		return true;
	if (token_is_string(value))
		value = token_string(lake_current_arena(), value, "field");
	else if (route->is_jsonb && !is_canonical(value))
		return false;
	*field = value;
	return true;
}

bool
json_route_add(JsonRoute *route, const char *key, int index)
{
	if (route->count == JSON_ROUTE_MAX_DEPTH)
		return false;
	route->steps[route->count++] = (JsonStep) {{(const uint8 *) key, key ? strlen(key) : 0}, index};
	return true;
}

const JsonRoute *
json_route_for_keys(const List *keys)
{
	JsonRoute  *route = palloc0(sizeof *route);
	ListCell   *cell;

	route->is_jsonb = true;
	foreach(cell, keys)
	{
		if (!json_route_add(route, lfirst(cell), NO_INDEX))
			return NULL;
	}
	return route;
}
