/*
 * A JSON scanner that finds the boundaries of values without parsing them.
 *
 * To skip an array or object, only quotes and brackets need to be examined.
 * They are located a block at a time, because table metadata can hold megabytes
 * of snapshots.  Brackets are matched with a stack, which avoids recursion.
 */
#include "base/json_scan.h"
#include "runtime/interrupts.h"

#include <stdckdint.h>
#include <string.h>

#if defined(__SSE2__)
#include <emmintrin.h>
#endif

/* Bytes in a block.  Bit i of a block's mask describes byte i. */
#define BLOCK_BYTES 64

typedef int8_t ByteVector __attribute__((vector_size(16)));

/* The state that is carried from one block to the next. */
typedef struct StringState
{
	bool		in_string;
	bool		is_escaped;		/* the next byte follows a backslash */
} StringState;

/* Returns true if c is accepted in an unquoted value (number or keyword). */
static bool
is_word(uint8_t c)
{
	return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') ||
		(c >= 'A' && c <= 'Z') || c == '-' || c == '+' || c == '.';
}

[[noreturn]] static void
throw_truncated(void)
{
	lake_throw(LAKE_ERROR_CORRUPT, "invalid JSON: unexpected end of input");
}

static const uint8_t *
skip_space(const uint8_t *pos, const uint8_t *end)
{
	for (; pos < end && json_is_space(*pos); pos++)
		lake_poll_interrupts();
	return pos;
}

/*
 * Finds a string's closing quote, the first that is not preceded by an odd
 * number of backslashes.  pos points just past the opening quote.
 */
static const uint8_t *
find_quote(const uint8_t *pos, const uint8_t *end)
{
	const uint8_t *start = pos;

	for (;;)
	{
		const uint8_t *quote = memchr(pos, '"', (size_t) (end - pos));
		const uint8_t *slash = quote;

		if (quote == NULL)
			throw_truncated();
		for (; slash > start && slash[-1] == '\\'; slash--)
			lake_poll_interrupts();
		if ((quote - slash) % 2 == 0)
			return quote;
		/* The quote was escaped; resume the search after it. */
		pos = start = quote + 1;
	}
}

/* Converts the result of a vector comparison to one bit per byte. */
static inline uint64_t
to_mask(ByteVector matches)
{
#if defined(__SSE2__)
	return (uint64_t) _mm_movemask_epi8((__m128i) matches);
#else
	const ByteVector bits = {1, 2, 4, 8, 16, 32, 64, -128, 1, 2, 4, 8, 16, 32, 64, -128};
	const uint64_t sum_bytes = 0x0101010101010101;
	uint64_t	halves[2];

	matches &= bits;
	memcpy(halves, &matches, sizeof halves);
	return (halves[0] * sum_bytes >> 56) | (halves[1] * sum_bytes >> 56) << 8;
#endif
}

/* Like find_brackets(), for a block that is short or has escapes. */
static uint64_t
find_brackets_bytewise(const uint8_t *block, size_t len, StringState *state)
{
	uint64_t	brackets = 0;

	for (size_t i = 0; i < len; i++)
	{
		uint8_t		c = block[i];

		if (state->is_escaped)
			state->is_escaped = false;
		else if (c == '"')
			state->in_string = !state->in_string;
		else if (state->in_string)
			state->is_escaped = c == '\\';
		else if (c == '[' || c == ']' || c == '{' || c == '}')
			brackets |= (uint64_t) 1 << i;
	}
	return brackets;
}

/*
 * Returns the mask of a block's brackets that are outside strings.  left is the
 * number of bytes up to the end of the text.  See Langdale and Lemire, "Parsing
 * Gigabytes of JSON per Second", section 3.1.
 */
static uint64_t
find_brackets(const uint8_t *block, size_t left, StringState *state)
{
	ByteVector	backslashes = {0};
	uint64_t	brackets = 0;
	uint64_t	quoted = state->in_string;

	if (left < BLOCK_BYTES)
		return find_brackets_bytewise(block, left, state);
#pragma GCC unroll 4
	for (size_t i = 0; i < BLOCK_BYTES; i += sizeof(ByteVector))
	{
		ByteVector	bytes;

		memcpy(&bytes, block + i, sizeof bytes);
		backslashes |= bytes == '\\';
		quoted ^= to_mask(bytes == '"') << i;
		bytes |= '{' ^ '[';		/* turns square brackets into braces */
		brackets |= to_mask((bytes == '{') | (bytes == '}')) << i;
	}
	if (state->is_escaped || to_mask(backslashes) != 0)
		return find_brackets_bytewise(block, BLOCK_BYTES, state);

	/* A byte is in a string if an odd number of quotes precede it. */
#pragma GCC unroll 6
	for (int i = 0; i < 6; i++)
		quoted ^= quoted << (1 << i);
	state->in_string = quoted >> (BLOCK_BYTES - 1);
	return brackets & ~quoted;
}

/* Skips the array or object at start, and returns the address just past it. */
static const uint8_t *
skip_brackets(const uint8_t *start, const uint8_t *end)
{
	bool		is_object[JSON_MAX_DEPTH];
	unsigned	depth = 0;
	size_t		len = (size_t) (end - start);
	StringState state = {0};

	for (size_t offset = 0; offset < len; offset += BLOCK_BYTES)
	{
		uint64_t	brackets = find_brackets(start + offset, len - offset, &state);

		lake_poll_interrupts();
		for (; brackets != 0; brackets &= brackets - 1)
		{
			const uint8_t *pos = start + offset + __builtin_ctzll(brackets);

			if (*pos == '[' || *pos == '{')
			{
				if (depth == JSON_MAX_DEPTH)
					lake_throw(LAKE_ERROR_CORRUPT,
							   "JSON is nested more than %d levels deep",
							   JSON_MAX_DEPTH);
				is_object[depth++] = *pos == '{';
			}
			else if (depth == 0 || is_object[--depth] != (*pos == '}'))
				lake_throw(LAKE_ERROR_CORRUPT, "invalid JSON: mismatched bracket");
			else if (depth == 0)
				return pos + 1;
		}
	}
	throw_truncated();
}

/* Skips the value at pos, and returns the address just past it. */
static const uint8_t *
skip_value(const uint8_t *pos, const uint8_t *end)
{
	const uint8_t *start = pos;

	if (pos == end)
		throw_truncated();
	if (*pos == '"')
		return find_quote(pos + 1, end) + 1;
	if (*pos == '[' || *pos == '{')
		return skip_brackets(pos, end);
	for (; pos < end && is_word(*pos); pos++)
		lake_poll_interrupts();
	if (pos == start)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "invalid JSON: expected a value, but found character code %d",
				   *pos);
	return pos;
}

/* Initializes scan and consume the expected opening bracket. */
static void
begin(JsonScan *scan, LakeBytes text, char open, const char *what)
{
	scan->end = text.data + text.len;
	scan->pos = skip_space(text.data, scan->end);
	scan->first = true;
	if (scan->pos == scan->end || *scan->pos != open)
		lake_throw(LAKE_ERROR_CORRUPT, "JSON value is not an %s", what);
	scan->pos++;
}

/* Moves to the next element or key.  Returns false at the closing bracket. */
static bool
advance(JsonScan *scan, char close)
{
	const uint8_t *pos = skip_space(scan->pos, scan->end);

	lake_poll_interrupts();
	if (pos == scan->end)
		throw_truncated();
	if (*pos == close)
	{
		/* Only white space may follow the closing bracket. */
		if (skip_space(pos + 1, scan->end) != scan->end)
			lake_throw(LAKE_ERROR_CORRUPT,
					   "invalid JSON: extra data after the end of the value");
		scan->pos = pos;
		return false;
	}
	if (!scan->first)
	{
		if (*pos != ',')
			lake_throw(LAKE_ERROR_CORRUPT, "invalid JSON: expected a comma");
		pos = skip_space(pos + 1, scan->end);
	}
	scan->first = false;
	scan->pos = pos;
	return true;
}

static LakeBytes
between(const uint8_t *start, const uint8_t *end)
{
	return (LakeBytes) {.data = start, .len = (size_t) (end - start)};
}

void
json_scan_begin(JsonScan *scan, LakeBytes text)
{
	begin(scan, text, '[', "array");
}

bool
json_scan_next(JsonScan *scan, LakeBytes *element)
{
	const uint8_t *start;

	if (!advance(scan, ']'))
		return false;
	start = scan->pos;
	scan->pos = skip_value(start, scan->end);
	*element = between(start, scan->pos);
	return true;
}

void
json_scan_begin_object(JsonScan *scan, LakeBytes text)
{
	begin(scan, text, '{', "object");
}

bool
json_scan_next_member(JsonScan *scan, LakeBytes *key, LakeBytes *value)
{
	const uint8_t *start;
	const uint8_t *pos;

	if (!advance(scan, '}'))
		return false;
	start = scan->pos;
	if (start == scan->end || *start != '"')
		lake_throw(LAKE_ERROR_CORRUPT, "invalid JSON: expected an object key");
	pos = find_quote(start + 1, scan->end);
	*key = between(start + 1, pos);
	pos = skip_space(pos + 1, scan->end);
	if (pos == scan->end || *pos != ':')
		lake_throw(LAKE_ERROR_CORRUPT,
				   "invalid JSON: expected a colon after an object key");
	start = skip_space(pos + 1, scan->end);
	scan->pos = skip_value(start, scan->end);
	*value = between(start, scan->pos);
	return true;
}

static int
hex_digit(uint8_t c)
{
	static const char digits[] = "0123456789abcdef";
	const char *found = c < '0' ? NULL : strchr(digits, c | 0x20);

	return found == NULL ? -1 : (int) (found - digits);
}

/*
 * Decodes the escape sequence whose backslash precedes pos, and sets *len to its
 * length without the backslash.  Returns -1 if it is invalid or not ASCII;
 * callers only search for ASCII keys.
 */
static int
decode_escape(const uint8_t *pos, size_t left, size_t *len)
{
	static const char from[] = "\"\\/bfnrt";
	static const char to[] = "\"\\/\b\f\n\r\t";
	const char *found = left == 0 || *pos == 0 ? NULL : strchr(from, *pos);
	int			code = 0;

	*len = 1;
	if (found != NULL)
		return to[found - from];
	if (left < 5 || *pos != 'u')
		return -1;
	*len = 5;
	for (int i = 1; i < 5; i++)
	{
		int			digit = hex_digit(pos[i]);

		if (digit < 0)
			return -1;
		code = code << 4 | digit;
	}
	return code < 0x80 ? code : -1;
}

/* Returns true if raw equals key after its escapes are decoded. */
static bool
key_equals(LakeBytes raw, const char *key)
{
	size_t		pos = 0;

	while (pos < raw.len)
	{
		int			c = raw.data[pos++];

		if (c == '\\')
		{
			size_t		len;

			c = decode_escape(raw.data + pos, raw.len - pos, &len);
			pos += len;
		}
		if (c <= 0 || (unsigned char) *key != c)
			return false;
		key++;
	}
	return *key == '\0';
}

bool
json_scan_member(LakeBytes text, const char *key, LakeBytes *value)
{
	JsonScan	scan;
	LakeBytes	found_key;
	LakeBytes	found_value;
	bool		found = false;

	json_scan_begin_object(&scan, text);
	while (json_scan_next_member(&scan, &found_key, &found_value))
	{
		if (key_equals(found_key, key))
		{
			*value = found_value;
			found = true;
		}
	}
	return found;
}

bool
json_scan_is_null(LakeBytes value)
{
	return value.len == 4 && memcmp(value.data, "null", 4) == 0;
}

bool
json_scan_int64(LakeBytes value, int64_t *result)
{
	bool		negative = value.len > 0 && value.data[0] == '-';
	size_t		pos = negative;
	int64_t		number = 0;

	/* JSON requires at least one digit and forbids leading zeros. */
	if (pos == value.len || (value.data[pos] == '0' && value.len > pos + 1))
		return false;
	for (; pos < value.len; pos++)
	{
		int			digit = value.data[pos] - '0';

		if (digit < 0 || digit > 9 ||
			ckd_mul(&number, number, 10) ||
			ckd_sub(&number, number, digit))
			return false;
	}
	/* The number was accumulated as a negative value to allow INT64_MIN. */
	if (!negative && number == INT64_MIN)
		return false;
	*result = negative ? number : -number;
	return true;
}
