/*
 * Validating JSON text, and finding any number of members in the same pass.
 *
 * The wanted paths form a tree, which the parser descends along with the document.  It accepts
 * only what it is sure of, and leaves the rest to PostgreSQL's parser, which raises the errors.
 */
#include "base/bits.h"
#include "base/text.h"
#include "document/json_search.h"
#include "runtime/array.h"

#include <stdlib.h>

#if defined(__SSE2__)
#include <emmintrin.h>
#endif

/* Numbers within these limits cannot overflow a numeric. */
#define MAX_NUMBER_DIGITS	1000
#define MAX_EXPONENT_DIGITS 3

/* A wanted value, or an object on the way to one */
typedef struct SearchNode
{
	LakeBytes	key;
	int			slot;
	LAKE_ARRAY(struct SearchNode) members;
} SearchNode;

struct JsonSearch
{
	LakeArena  *arena;
	SearchNode	root;
	int			slot_count;
};

typedef struct Parser
{
	const uint8_t *start;
	const uint8_t *end;
	JsonSpan   *spans;
	bool		has_escape;		/* in the last string */
	bool		is_ascii;		/* are all strings so far? */
} Parser;

/* ---- the tree of paths ---- */

JsonSearch *
json_search_create(LakeArena *arena)
{
	JsonSearch *search = lake_alloc(arena, sizeof *search);

	search->arena = arena;
	search->slot_count = 1;
	lake_array_init(&search->root.members, arena);
	return search;
}

/* Keys are short, and usually differ in their first byte, so this is faster than memcmp(). */
static inline bool
keys_match(const uint8_t *a, const uint8_t *b, size_t len)
{
	for (size_t i = 0; i < len; i++)
	{
		if (a[i] != b[i])
			return false;
	}
	return true;
}

static inline SearchNode *
find_member(const SearchNode *object, const uint8_t *key, size_t len)
{
	for (size_t i = 0; i < object->members.count; i++)
	{
		SearchNode *member = &object->members.items[i];

		if (member->key.len == len && keys_match(member->key.data, key, len))
			return member;
	}
	return NULL;
}

int
json_search_add(JsonSearch *search, DocumentPath *path)
{
	int			count = document_path_keys(*path);
	SearchNode *node = &search->root;

	if (count > JSON_SEARCH_MAX_DEPTH)
		count = JSON_SEARCH_MAX_DEPTH;
	for (int i = 0; i < count; i++)
	{
		LakeBytes	key = path->steps[i].key;
		SearchNode *member = find_member(node, key.data, key.len);

		if (member == NULL)
		{
			lake_array_append(&node->members, (SearchNode) {.key = key});
			member = &node->members.items[node->members.count - 1];
			member->slot = search->slot_count++;
			lake_array_init(&member->members, search->arena);
		}
		node = member;
	}
	*path = document_path_after(*path, count);
	return node->slot;
}

int
json_search_slots(const JsonSearch *search)
{
	return search->slot_count;
}

/* ---- scalars ---- */

/*
 * The parse functions take the position of a token.  They return the position after it, or NULL to
 * decline the document.
 */

static inline uint8_t
peek(const Parser *parser, const uint8_t *pos)
{
	return pos < parser->end ? *pos : '\0';
}

static inline const uint8_t *
skip_space(const Parser *parser, const uint8_t *pos)
{
	while (pos < parser->end && *pos <= ' ' && json_is_space(*pos))
		pos++;
	return pos;
}

/* Returns the UTF-16 code unit of a \u escape, or 0 if there is none. */
static long
code_unit(const Parser *parser, const uint8_t *pos)
{
	char		digits[5] = {0};

	if (parser->end - pos < 6 || pos[0] != '\\' || pos[1] != 'u')
		return 0;
	memcpy(digits, pos + 2, 4);
	return strspn(digits, "0123456789abcdefABCDEF") == 4 ? strtol(digits, NULL, 16) : 0;
}

static bool
is_high_surrogate(long unit)
{
	return unit >= 0xD800 && unit <= 0xDBFF;
}

static bool
is_low_surrogate(long unit)
{
	return unit >= 0xDC00 && unit <= 0xDFFF;
}

static const uint8_t *
parse_escape(Parser *parser, const uint8_t *pos)
{
	long		unit;

	parser->has_escape = true;
	if (peek(parser, pos + 1) != '\0' && strchr("\"\\/bfnrt", pos[1]) != NULL)
		return pos + 2;
	unit = code_unit(parser, pos);
	if (is_high_surrogate(unit))
		return is_low_surrogate(code_unit(parser, pos + 6)) ? pos + 12 : NULL;
	return unit == 0 || is_low_surrogate(unit) ? NULL : pos + 6;
}

/* Skips printable ASCII other than quotes and backslashes.  May stop early near the end. */
static inline const uint8_t *
skip_plain_text(const Parser *parser, const uint8_t *pos)
{
#if defined(__SSE2__)
	for (; parser->end - pos >= 16; pos += 16)
	{
		__m128i		bytes = _mm_loadu_si128((const __m128i *) (const void *) pos);
		__m128i		quotes = _mm_cmpeq_epi8(bytes, _mm_set1_epi8('"'));
		__m128i		backslashes = _mm_cmpeq_epi8(bytes, _mm_set1_epi8('\\'));

		/* The comparison is signed, so it also finds the bytes above 0x7f. */
		__m128i		others = _mm_cmplt_epi8(bytes, _mm_set1_epi8(' '));
		int			marks = _mm_movemask_epi8(_mm_or_si128(_mm_or_si128(quotes, backslashes),
														   others));

		if (marks != 0)
			return pos + __builtin_ctz((unsigned) marks);
	}
#else
	const uint64_t each_byte = UINT64_C(0x0101010101010101);

	for (; parser->end - pos >= 8; pos += 8)
	{
		/* Only the lowest mark is reliable. */
		uint64_t	word = bits_load_u64le(pos);
		uint64_t	marks = (((word ^ each_byte * '"') - each_byte) |
							 ((word ^ each_byte * '\\') - each_byte) |
							 (word - each_byte * ' ') | word) & each_byte * 0x80;

		if (marks != 0)
			return pos + __builtin_ctzll(marks) / 8;
	}
#endif
	return pos;
}

/* Continues a string at any character. */
static const uint8_t *
parse_rest_of_string(Parser *parser, const uint8_t *pos)
{
	while (pos != NULL && pos < parser->end && *pos >= ' ')
	{
		if (*pos == '"')
			return pos + 1;
		if (*pos == '\\')
			pos = parse_escape(parser, pos);
		else
			parser->is_ascii &= *pos++ < 0x80;
		if (pos != NULL && peek(parser, pos) < 0x80)
			pos = skip_plain_text(parser, pos);
	}
	return NULL;
}

static inline const uint8_t *
parse_string(Parser *parser, const uint8_t *pos)
{
	parser->has_escape = false;
	pos = skip_plain_text(parser, pos + 1);
	return peek(parser, pos) == '"' ? pos + 1 : parse_rest_of_string(parser, pos);
}

static inline const uint8_t *
parse_digits(const Parser *parser, const uint8_t *pos, int max_count)
{
	const uint8_t *first = pos;

	while ((uint8_t) (peek(parser, pos) - '0') <= 9)
		pos++;
	return pos == first || pos - first > max_count ? NULL : pos;
}

static inline __attribute__((always_inline))
const uint8_t *
parse_number(const Parser *parser, const uint8_t *pos)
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

static inline const uint8_t *
parse_word(const Parser *parser, const uint8_t *pos, const char *word)
{
	size_t		len = strlen(word);

	return (size_t) (parser->end - pos) >= len && memcmp(pos, word, len) == 0 ? pos + len : NULL;
}

/* ---- objects and arrays ---- */

static const uint8_t *parse_object(Parser *parser, const uint8_t *pos, int depth,
								   const SearchNode *node);
static const uint8_t *parse_array(Parser *parser, const uint8_t *pos, int depth);

/* Parses any value, and records its span unless node is NULL. */
static inline __attribute__((always_inline))
const uint8_t *
parse_value(Parser *parser, const uint8_t *pos, int depth, const SearchNode *node)
{
	uint8_t		first = peek(parser, pos);
	const uint8_t *end;

	if (first == '"')
		end = parse_string(parser, pos);
	else if (first <= '9')
		end = parse_number(parser, pos);
	else if (first == '{')
		end = parse_object(parser, pos, depth + 1, node);
	else if (first == '[')
		end = parse_array(parser, pos, depth + 1);
	else if (first == 't')
		end = parse_word(parser, pos, "true");
	else if (first == 'f')
		end = parse_word(parser, pos, "false");
	else
		end = parse_word(parser, pos, "null");
	if (node == NULL || end == NULL)
		return end;
	if (parser->spans[node->slot].len > 0)
		return NULL;
	parser->spans[node->slot].start = (uint32_t) (pos - parser->start);
	parser->spans[node->slot].len = (uint32_t) (end - pos);
	return end;
}

/*
 * Skips a comma or a colon, and the white space around it.  Returns NULL if there is none.  Most
 * writers put at most one space, after the separator.
 */
static inline const uint8_t *
skip_separator(const Parser *parser, const uint8_t *pos, uint8_t separator)
{
	if (__builtin_expect(parser->end - pos >= 3 && pos[0] == separator, 1))
	{
		if (pos[1] > ' ')
			return pos + 1;
		if (pos[1] == ' ' && pos[2] > ' ')
			return pos + 2;
	}
	pos = skip_space(parser, pos);
	return peek(parser, pos) == separator ? skip_space(parser, pos + 1) : NULL;
}

static inline const uint8_t *
parse_closer(const Parser *parser, const uint8_t *pos, uint8_t closer)
{
	pos = skip_space(parser, pos);
	return peek(parser, pos) == closer ? pos + 1 : NULL;
}

static const uint8_t *
parse_array(Parser *parser, const uint8_t *pos, int depth)
{
	if (depth > JSON_SEARCH_MAX_DEPTH)
		return NULL;
	pos = skip_space(parser, pos + 1);
	if (peek(parser, pos) == ']')
		return pos + 1;
	for (;;)
	{
		const uint8_t *end = parse_value(parser, pos, depth, NULL);

		if (end == NULL)
			return NULL;
		pos = skip_separator(parser, end, ',');
		if (pos == NULL)
			return parse_closer(parser, end, ']');
	}
}

/* Parses an object, and looks for the members of node unless that is NULL. */
static const uint8_t *
parse_object(Parser *parser, const uint8_t *pos, int depth, const SearchNode *node)
{
	bool		wants_members = node != NULL && node->members.count > 0;

	if (depth > JSON_SEARCH_MAX_DEPTH)
		return NULL;
	pos = skip_space(parser, pos + 1);
	if (peek(parser, pos) == '}')
		return pos + 1;
	for (;;)
	{
		const uint8_t *end = peek(parser, pos) == '"' ? parse_string(parser, pos) : NULL;
		const SearchNode *member = NULL;

		if (end == NULL || (wants_members && parser->has_escape))
			return NULL;
		if (wants_members)
			member = find_member(node, pos + 1, (size_t) (end - pos - 2));
		pos = skip_separator(parser, end, ':');
		if (pos == NULL || (end = parse_value(parser, pos, depth, member)) == NULL)
			return NULL;
		pos = skip_separator(parser, end, ',');
		if (pos == NULL)
			return parse_closer(parser, end, '}');
	}
}

bool
json_search_run(const JsonSearch *search, LakeBytes text, JsonSpan *spans)
{
	static const JsonSearch only_root = {.slot_count = 1};
	Parser		parser = {.start = text.data, .spans = spans, .is_ascii = true};
	const uint8_t *end;

	if (text.len == 0 || text.len > JSON_SEARCH_MAX_BYTES)
		return false;
	if (search == NULL)
		search = &only_root;
	for (int i = 0; i < search->slot_count; i++)
		spans[i].len = 0;
	parser.end = text.data + text.len;
	end = parse_value(&parser, skip_space(&parser, text.data), 0, &search->root);
	return end != NULL && skip_space(&parser, end) == parser.end &&
		(parser.is_ascii || text_is_valid(text));
}
