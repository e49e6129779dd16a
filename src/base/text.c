/*
 * UTF-8 handling, and text conversions for UUIDs, binary data, dates and
 * times.
 *
 * Date arithmetic divides the proleptic Gregorian calendar into 400-year eras
 * of 146097 days.  Internally, years start on March 1 so that the leap day
 * comes last; 719468 is the number of days from 0000-03-01 to 1970-01-01.
 */
#include <errno.h>
#include <locale.h>
#include <stdlib.h>
#include <string.h>
#include <wchar.h>
#include <wctype.h>

#include "base/bits.h"
#include "base/bytes.h"
#include "base/text.h"

/* Returns the length of the UTF-8 sequence at pos, or 0 if invalid or NUL. */
static size_t
utf8_sequence(const uint8_t *pos, size_t left)
{
	uint8_t		lead = pos[0];
	uint8_t		low = 0x80;
	uint8_t		high = 0xbf;
	size_t		len;

	if (lead < 0x80)
		return lead != 0;
	if (lead < 0xc2 || lead > 0xf4)
		return 0;
	len = lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4;
	if (len > left)
		return 0;
	/* Reject overlong forms, surrogates and code points above U+10FFFF. */
	if (lead == 0xe0)
		low = 0xa0;
	else if (lead == 0xed)
		high = 0x9f;
	else if (lead == 0xf0)
		low = 0x90;
	else if (lead == 0xf4)
		high = 0x8f;
	if (pos[1] < low || pos[1] > high)
		return 0;
	for (size_t i = 2; i < len; i++)
	{
		if ((pos[i] & 0xc0) != 0x80)
			return 0;
	}
	return len;
}

/* A byte is checked against this many before it. */
#define UTF8_CONTEXT 3

typedef uint8_t ByteBlock __attribute__((vector_size(16)));

static inline ByteBlock
load_block(const uint8_t *pos)
{
	ByteBlock	block;

	memcpy(&block, pos, sizeof block);
	return block;
}

/* Returns nonzero for each byte of the block at pos that is NUL, or is invalid in its context. */
static inline ByteBlock
utf8_errors(const uint8_t *pos)
{
	ByteBlock	bytes = load_block(pos);
	ByteBlock	last = load_block(pos - 1);
	ByteBlock	continues = (ByteBlock) ((bytes & 0xc0) == 0x80);
	ByteBlock	must_continue = (ByteBlock) ((last >= 0xc0) | (load_block(pos - 2) >= 0xe0) |
											 (load_block(pos - 3) >= 0xf0));
	ByteBlock	is_banned = (ByteBlock) ((bytes == 0) | ((bytes & 0xfe) == 0xc0) | (bytes >= 0xf5));
	ByteBlock	is_overlong = (ByteBlock) (((last == 0xe0) & (bytes < 0xa0)) |
										   ((last == 0xf0) & (bytes < 0x90)));
	ByteBlock	is_no_character = (ByteBlock) (((last == 0xed) & (bytes >= 0xa0)) |
											   ((last == 0xf4) & (bytes >= 0x90)));

	return (continues ^ must_continue) | is_banned | is_overlong | is_no_character;
}

static inline bool
is_zero_block(ByteBlock block)
{
	uint64_t	words[2];

	memcpy(words, &block, sizeof words);
	return (words[0] | words[1]) == 0;
}

/* Long text is tested for other characters than ASCII in stretches of this many bytes. */
#define STRETCH_BYTES (8 * sizeof(ByteBlock))

/* Are the stretch at pos and its context ASCII without NUL? */
static inline bool
is_plain_stretch(const uint8_t *pos)
{
	ByteBlock	bytes = load_block(pos - UTF8_CONTEXT);
	ByteBlock	flags = bytes | (bytes - 1);

	for (size_t i = 0; i < STRETCH_BYTES; i += sizeof bytes)
	{
		bytes = load_block(pos + i);
		flags |= bytes | (bytes - 1);
	}
	return is_zero_block(flags & 0x80);
}

/*
 * Validates the text from pos to end, without a branch for each character.  The last block overlaps
 * the one before.  So a block and its context must precede end, and a context must precede pos.
 */
static bool
blocks_are_valid(const uint8_t *pos, const uint8_t *end)
{
	ByteBlock	errors = utf8_errors(end - sizeof errors);
	bool		is_truncated = end[-1] >= 0xc0 || end[-2] >= 0xe0 || end[-3] >= 0xf0;

	for (; end - pos > (ptrdiff_t) STRETCH_BYTES; pos += STRETCH_BYTES)
	{
		if (is_plain_stretch(pos))
			continue;
		for (size_t i = 0; i < STRETCH_BYTES; i += sizeof errors)
			errors |= utf8_errors(pos + i);
	}
	for (; end - pos > (ptrdiff_t) sizeof errors; pos += sizeof errors)
		errors |= utf8_errors(pos);
	return is_zero_block(errors) && !is_truncated;
}

bool
text_is_valid(LakeBytes text)
{
	const uint8_t *pos = text.data;
	size_t		left = text.len;
	bool		is_long = text.len >= sizeof(ByteBlock) + UTF8_CONTEXT;

	while (left > 0)
	{
		size_t		len;

		if (left >= 8 && (left < 2 * STRETCH_BYTES || left == text.len))
		{
			uint64_t	word = bits_load_u64le(pos);

			/* Fast path: skip eight bytes if all are in 0x01..0x7f. */
			if (((word | (word - 0x0101010101010101u)) &
				 0x8080808080808080u) == 0)
			{
				pos += 8;
				left -= 8;
				continue;
			}
		}
		if (is_long && text.len - left >= UTF8_CONTEXT)
			return blocks_are_valid(pos, pos + left);
		len = utf8_sequence(pos, left);
		if (len == 0)
			return false;
		pos += len;
		left -= len;
	}
	return true;
}

/*
 * Returns the start of one of four pieces that cover a text of width to 4 * width bytes.  They
 * overlap, because the end of a loop over a short text cannot be predicted.
 */
static inline const uint8_t *
piece_of(LakeBytes text, size_t width, size_t number)
{
	return text.data + (text.len - width) * number / 3;
}

bool
text_is_ascii(LakeBytes text)
{
	const size_t width = 2 * sizeof(ByteBlock);
	ByteBlock	blocks = {0};
	uint64_t	bits = 0;

	if (text.len < width)
	{
		for (size_t i = 0; text.len < sizeof bits && i < text.len; i++)
			bits |= text.data[i];
		for (size_t i = 0; text.len >= sizeof bits && i < 4; i++)
			bits |= bits_load_u64le(piece_of(text, sizeof bits, i));
		return (bits & 0x8080808080808080u) == 0;
	}
	for (; text.len > 4 * width; text.data += width, text.len -= width)
		blocks |= load_block(text.data) | load_block(text.data + sizeof blocks);
	for (size_t i = 0; i < 4; i++)
		blocks |= load_block(piece_of(text, width, i)) |
			load_block(piece_of(text, width, i) + sizeof blocks);
	return is_zero_block(blocks & 0x80);
}

size_t
text_code_points(LakeBytes text)
{
	size_t		count = text.len;
	size_t		i = 0;

	if (text_is_ascii(text))
		return count;
	for (; i + 8 <= text.len; i += 8)
	{
		uint64_t	word = bits_load_u64le(text.data + i);

		/*
		 * The product adds up a flag for each continuation byte in its
		 * highest byte.
		 */
		count -= ((word & ~(word << 1) & 0x8080808080808080u) >> 7) * 0x0101010101010101u >> 56;
	}
	for (; i < text.len; i++)
		count -= (text.data[i] & 0xc0) == 0x80;
	return count;
}

size_t
text_prefix(LakeBytes text, size_t code_points)
{
	size_t		pos = 0;

	if (code_points >= text.len)
		return text.len;
	for (; code_points > 0 && pos < text.len; code_points--)
	{
		pos++;
		while (pos < text.len && (text.data[pos] & 0xc0) == 0x80)
			pos++;
	}
	return pos;
}

uint32_t
text_code_point(const uint8_t *sequence, size_t len)
{
	uint32_t	code = len == 1 ? sequence[0] : sequence[0] & (0x7fu >> len);

	for (size_t i = 1; i < len; i++)
		code = code << 6 | (sequence[i] & 0x3f);
	return code;
}

/* Returns the number of bytes that a code point takes in UTF-8. */
static size_t
encoded_length(uint32_t code_point)
{
	if (code_point < 0x80)
		return 1;
	if (code_point < 0x800)
		return 2;
	return code_point < 0x10000 ? 3 : 4;
}

size_t
text_encode(uint32_t code_point, uint8_t *out)
{
	size_t		len = encoded_length(code_point);

	if (len == 1)
	{
		out[0] = (uint8_t) code_point;
		return 1;
	}
	for (size_t i = len - 1; i > 0; i--, code_point >>= 6)
		out[i] = (uint8_t) (0x80 | (code_point & 0x3f));
	/* The leading byte starts with len one bits followed by a zero bit. */
	out[0] = (uint8_t) (0xf00u >> len | code_point);
	return len;
}

/* Returns the value of a hexadecimal digit, or -1 for any other character. */
static int
hex_digit(char c)
{
	if (c >= '0' && c <= '9')
		return c - '0';
	if (c >= 'a' && c <= 'f')
		return c - 'a' + 10;
	if (c >= 'A' && c <= 'F')
		return c - 'A' + 10;
	return -1;
}

/* Decodes two hexadecimal digits, or returns -1 if either is invalid. */
static int
hex_byte(const char *text)
{
	int			high = hex_digit(text[0]);
	int			low = high < 0 ? -1 : hex_digit(text[1]);

	return low < 0 ? -1 : high << 4 | low;
}

char *
text_percent_decode(LakeArena *arena, const char *text)
{
	char	   *result = lake_alloc_raw(arena, strlen(text) + 1);
	char	   *out = result;

	while (*text != '\0')
	{
		int			byte = *text == '%' ? hex_byte(text + 1) : -1;

		/* Do not decode %00, which would truncate the string. */
		if (byte > 0)
		{
			*out++ = (char) byte;
			text += 3;
		}
		else
			*out++ = *text++;
	}
	*out = '\0';
	return result;
}

static bool
is_uuid_dash(size_t pos)
{
	return pos == 8 || pos == 13 || pos == 18 || pos == 23;
}

bool
text_to_int64(const char *text, int64_t *value)
{
	char	   *end;

	errno = 0;
	*value = strtoll(text, &end, 10);
	return errno == 0 && end != text && *end == '\0';
}

bool
text_parse_uuid(const char *text, size_t len, uint8_t uuid[16])
{
	size_t		count = 0;

	if (len != 36)
		return false;
	for (size_t pos = 0; pos < len;)
	{
		int			byte;

		if (is_uuid_dash(pos))
		{
			if (text[pos++] != '-')
				return false;
			continue;
		}
		byte = hex_byte(text + pos);
		if (byte < 0)
			return false;
		uuid[count++] = (uint8_t) byte;
		pos += 2;
	}
	return true;
}

void
text_format_uuid(const uint8_t uuid[16], char out[37])
{
	static const char digits[] = "0123456789abcdef";
	size_t		pos = 0;

	for (int i = 0; i < 16; i++)
	{
		if (is_uuid_dash(pos))
			out[pos++] = '-';
		out[pos++] = digits[uuid[i] >> 4];
		out[pos++] = digits[uuid[i] & 15];
	}
	out[pos] = '\0';
}

bool
text_parse_hex(LakeArena *arena, const char *text, size_t len,
			   LakeBytes *result)
{
	uint8_t    *bytes;

	if (len % 2 != 0)
		return false;
	bytes = lake_alloc_raw(arena, len / 2);
	for (size_t i = 0; i < len / 2; i++)
	{
		int			byte = hex_byte(text + 2 * i);

		if (byte < 0)
			return false;
		bytes[i] = (uint8_t) byte;
	}
	*result = (LakeBytes) {.data = bytes, .len = len / 2};
	return true;
}

int64_t
text_days_from_civil(int64_t year, int month, int day)
{
	int64_t		y = month <= 2 ? year - 1 : year;
	int64_t		era = bits_floor_div(y, 400);
	int64_t		year_of_era = y - era * 400;
	int64_t		day_of_year = (153 * ((month + 9) % 12) + 2) / 5 + day - 1;
	int64_t		day_of_era = year_of_era * 365 + year_of_era / 4 -
		year_of_era / 100 + day_of_year;

	return era * 146097 + day_of_era - 719468;
}

void
text_civil_from_days(int64_t days, int64_t *year, int *month, int *day)
{
	int64_t		shifted = days + 719468;
	int64_t		era = bits_floor_div(shifted, 146097);
	int64_t		day_of_era = shifted - era * 146097;
	int64_t		year_of_era = (day_of_era - day_of_era / 1460 +
							   day_of_era / 36524 - day_of_era / 146096) / 365;
	int64_t		day_of_year = day_of_era -
		(365 * year_of_era + year_of_era / 4 - year_of_era / 100);
	int64_t		shifted_month = (5 * day_of_year + 2) / 153;

	*day = (int) (day_of_year - (153 * shifted_month + 2) / 5 + 1);
	*month = (int) shifted_month + (shifted_month < 10 ? 3 : -9);
	*year = year_of_era + era * 400 + (*month <= 2);
}

/*
 * The unparsed remainder of a text.  The take_* functions consume input from
 * it, and do not restore the position when they fail.
 */
typedef struct TextCursor
{
	const char *pos;
	const char *end;
} TextCursor;

static bool
take_char(TextCursor *cursor, char c)
{
	if (cursor->pos == cursor->end || *cursor->pos != c)
		return false;
	cursor->pos++;
	return true;
}

/*
 * Reads up to max decimal digits into *value.  Returns the number of digits, or
 * 0 if there are fewer than min.
 */
static int
take_digits(TextCursor *cursor, int min, int max, int64_t *value)
{
	int			count = 0;

	*value = 0;
	while (count < max && cursor->pos < cursor->end &&
		   *cursor->pos >= '0' && *cursor->pos <= '9')
	{
		*value = *value * 10 + (*cursor->pos++ - '0');
		count++;
	}
	return count < min ? 0 : count;
}

/* Reads a two-digit number, which must be less than limit. */
static bool
take_two(TextCursor *cursor, int limit, int64_t *value)
{
	return take_digits(cursor, 2, 2, value) == 2 && *value < limit;
}

static int
month_days(int64_t year, int month)
{
	static const int8_t days[] = {
		31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31
	};
	bool		leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);

	return days[month - 1] + (month == 2 && leap);
}

/* Reads [+-]YYYY-MM-DD as days since 1970-01-01. */
static bool
take_date(TextCursor *cursor, int64_t *days)
{
	int64_t		year;
	int64_t		month;
	int64_t		day;
	bool		negative = take_char(cursor, '-');

	if (!negative)
		(void) take_char(cursor, '+');
	if (take_digits(cursor, 4, negative ? 4 : 7, &year) == 0 ||
		!take_char(cursor, '-') || !take_two(cursor, 13, &month) ||
		!take_char(cursor, '-') || !take_two(cursor, 32, &day))
		return false;
	if (negative)
		year = -year;
	if (month < 1 || day < 1 || day > month_days(year, (int) month))
		return false;
	*days = text_days_from_civil(year, (int) month, (int) day);
	return true;
}

/* Reads hh:mm[:ss[.fraction]] in units of 10^-digits seconds. */
static bool
take_time(TextCursor *cursor, int digits, int64_t *value)
{
	int64_t		hour;
	int64_t		minute;
	int64_t		second = 0;
	int64_t		fraction = 0;
	int			count = 0;
	bool		has_seconds;

	if (!take_two(cursor, 24, &hour) || !take_char(cursor, ':') ||
		!take_two(cursor, 60, &minute))
		return false;
	has_seconds = take_char(cursor, ':');
	if (has_seconds && !take_two(cursor, 60, &second))
		return false;
	if (has_seconds && take_char(cursor, '.'))
	{
		count = take_digits(cursor, 1, digits, &fraction);
		if (count == 0)
			return false;
	}
	*value = (hour * 60 + minute) * 60 + second;
	for (int i = 0; i < digits; i++)
		*value *= 10;
	for (; count < digits; count++)
		fraction *= 10;
	*value += fraction;
	return true;
}

/* Reads Z, +hh:mm or -hh:mm as seconds east of UTC. */
static bool
take_offset(TextCursor *cursor, int64_t *offset)
{
	int64_t		hour;
	int64_t		minute;
	bool		negative;

	*offset = 0;
	if (take_char(cursor, 'Z'))
		return true;
	negative = take_char(cursor, '-');
	if (!negative && !take_char(cursor, '+'))
		return false;
	if (!take_two(cursor, 24, &hour) || !take_char(cursor, ':') ||
		!take_two(cursor, 60, &minute))
		return false;
	*offset = (hour * 60 + minute) * 60;
	if (negative)
		*offset = -*offset;
	return true;
}

bool
text_parse_date(const char *text, size_t len, int32_t *days)
{
	TextCursor	cursor = {text, text + len};
	int64_t		value;

	if (!take_date(&cursor, &value) || cursor.pos != cursor.end ||
		value > INT32_MAX)
		return false;
	*days = (int32_t) value;
	return true;
}

bool
text_parse_time(const char *text, size_t len, int digits, int64_t *value)
{
	TextCursor	cursor = {text, text + len};

	return take_time(&cursor, digits, value) && cursor.pos == cursor.end;
}

bool
text_parse_timestamp(const char *text, size_t len, int digits, bool zone,
					 int64_t *value)
{
	TextCursor	cursor = {text, text + len};
	int64_t		days;
	int64_t		time;
	int64_t		offset = 0;
	int64_t		second = 1;
	LakeInt128	total;

	if (!take_date(&cursor, &days) || !take_char(&cursor, 'T') ||
		!take_time(&cursor, digits, &time) ||
		(zone && !take_offset(&cursor, &offset)) || cursor.pos != cursor.end)
		return false;
	for (int i = 0; i < digits; i++)
		second *= 10;

	/*
	 * Use 128 bits: near INT64_MIN, the start of the day can be out of range
	 * even though the timestamp is not.
	 */
	total = (LakeInt128) (days * 86400 - offset) * second + time;
	*value = (int64_t) total;
	return total >= INT64_MIN && total <= INT64_MAX;
}

/* ---- Avro names ---- */

/* Maximum length of a UTF-8 sequence, in bytes. */
#define MAX_SEQUENCE	4

static bool
is_letter(uint8_t c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
}

/* Appends the escape for one UTF-16 code unit. */
static void
append_unit(LakeBuffer *name, uint32_t unit)
{
	buffer_printf(name, "_x%X", unit);
}

/* Escapes a code point, using a surrogate pair above U+FFFF as Java does. */
static void
append_escaped(LakeBuffer *name, uint32_t code)
{
	if (code < 0x10000)
	{
		append_unit(name, code);
		return;
	}
	append_unit(name, 0xd800 + ((code - 0x10000) >> 10));
	append_unit(name, 0xdc00 + ((code - 0x10000) & 0x3ff));
}

const char *
text_avro_name(LakeArena *arena, const char *name)
{
	LakeBytes	left = {(const uint8_t *) name, strlen(name)};
	LakeBuffer	result;

	buffer_init(&result, arena);
	while (left.len > 0)
	{
		size_t		len = text_prefix(left, 1);
		bool		is_digit = *left.data >= '0' && *left.data <= '9';

		if (len > MAX_SEQUENCE)
			len = MAX_SEQUENCE; /* invalid UTF-8 */
		if (is_digit && result.len == 0)
			buffer_append_byte(&result, '_');
		if (is_letter(*left.data) || is_digit)
			buffer_append_byte(&result, *left.data);
		else
			append_escaped(&result, text_code_point(left.data, len));
		left.data += len;
		left.len -= len;
	}
	return buffer_cstring(&result);
}

static char
ascii_lower(char c)
{
	return (char) (c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
}

bool
text_equal_ignore_case(const char *a, const char *b)
{
	for (; ascii_lower(*a) == ascii_lower(*b); a++, b++)
	{
		if (*a == '\0')
			return true;
	}
	return false;
}

/* Consumes a character in the current locale, or else a byte, and returns it in lower case. */
static wint_t
next_folded(const char **text)
{
	wchar_t		character = (unsigned char) **text;
	size_t		length = mbrtowc(&character, *text, strnlen(*text, 4), &(mbstate_t) {0});

	*text += length <= 4 ? length : 1;
	return towlower((wint_t) character);
}

bool
text_equal_fold_case(const char *a, const char *b)
{
	static locale_t utf8;
	locale_t	previous;
	bool		is_equal = true;

	if (utf8 == NULL)
		utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", NULL);
	if (utf8 == NULL)
		return text_equal_ignore_case(a, b);
	previous = uselocale(utf8);
	while (is_equal && *a != '\0' && *b != '\0')
		is_equal = next_folded(&a) == next_folded(&b);
	uselocale(previous);
	return is_equal && *a == *b;
}

char *
text_to_lower(LakeArena *arena, const char *text)
{
	char	   *copy = lake_strdup(arena, text);

	for (char *c = copy; *c != '\0'; c++)
		*c = ascii_lower(*c);
	return copy;
}

LakeBytes
text_as_bytes(const char *text)
{
	return (LakeBytes) {(const uint8_t *) text, strlen(text)};
}

const char *
text_copy_or_null(LakeArena *arena, const char *text)
{
	return text == NULL ? NULL : lake_strdup(arena, text);
}

bool
text_has_prefix(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}
