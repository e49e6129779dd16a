/*
 * A shortcut for the lines of CSV that have no quotes, other than around whole fields.
 *
 * The server examines each byte twice, which takes a third of the time of a load.  It still reads
 * and verifies the input, and parses the first line, each line that spans buffers, and anything
 * unusual or wrong.
 */
#include "postgres.h"

#include "commands/copyfrom_internal.h"
#include "port/pg_bitutils.h"

#include "base/bits.h"
#include "pg/csv_json/fast_line.h"
#include "pg/util/compat_copy.h"

#define EACH_BYTE(byte) (UINT64CONST(0x0101010101010101) * (uint8) (byte))

/* Returns a word in which bit 8 * i + 7 tells whether text[i] is c. */
static inline uint64
find_bytes(const char *text, char c)
{
	uint64		word = bits_load_u64le((const uint8 *) text) ^ EACH_BYTE(c);

	return ~(((word & EACH_BYTE(0x7F)) + EACH_BYTE(0x7F)) | word) & EACH_BYTE(0x80);
}

/* Copies a line to attribute_buf, with a delimiter and enough zeros for find_bytes() after it. */
static inline char *
copy_line(CopyFromState copy, const char *line, int length)
{
	char	   *text;

	resetStringInfo(&copy->attribute_buf);
	enlargeStringInfo(&copy->attribute_buf, length + sizeof(uint64));
	text = memcpy(copy->attribute_buf.data, line, length);
	memset(text + length, 0, sizeof(uint64));
	text[length] = copy->opts.delim[0];
	return text;
}

/* Ends an unquoted field, and returns it, or NULL if it stands for null. */
static inline char *
end_field(const CopyFormatOptions *options, char *field, char *end)
{
	bool		is_null = end - field == options->null_print_len &&
		memcmp(field, options->null_print, options->null_print_len) == 0;

	*end = '\0';
	return is_null ? NULL : field;
}

/* Sets raw_fields from a line without quotes, unless it has another number of fields. */
static bool
split_fields(CopyFromState copy, const char *line, int length, int width)
{
	char		delimiter = copy->opts.delim[0];
	char	   *text = copy_line(copy, line, length);
	char	   *field = text;
	int			count = 0;

	for (char *at = text; at <= text + length; at += sizeof(uint64))
	{
		for (uint64 found = find_bytes(at, delimiter); found != 0; found &= found - 1)
		{
			char	   *end = at + pg_rightmost_one_pos64(found) / BITS_PER_BYTE;

			if (count == width)
				return false;
			copy->raw_fields[count++] = end_field(&copy->opts, field, end);
			field = end + 1;
		}
	}
	return count == width;
}

/* Returns the first of two characters between at and last, inclusive, or NULL. */
static inline char *
find_either(char *at, const char *last, char a, char b)
{
	for (; at <= last; at += sizeof(uint64))
	{
		uint64		found = find_bytes(at, a) | find_bytes(at, b);

		if (found != 0)
			return at + pg_rightmost_one_pos64(found) / BITS_PER_BYTE;
	}
	return NULL;
}

/* Like split_fields(), but also fails for an escape, or a quote that does not enclose a field. */
static bool
split_quoted_fields(CopyFromState copy, const char *line, int length, int width)
{
	char		delimiter = copy->opts.delim[0];
	char		quote = copy->opts.quote[0];
	char	   *field = copy_line(copy, line, length);
	const char *last = field + length;

	for (int i = 0; i < width; i++)
	{
		bool		is_quoted = *field == quote;
		char	   *end = find_either(field + is_quoted, last, quote,
									  is_quoted ? copy->opts.escape[0] : delimiter);

		if (end == NULL || (*end == quote) != is_quoted || end[is_quoted] != delimiter)
			return false;
		*end = '\0';
		copy->raw_fields[i] = is_quoted ? field + 1 : end_field(&copy->opts, field, end);
		field = end + is_quoted + 1;
	}
	return field > last;
}

bool
fast_line_read(CopyFromState copy, int width)
{
	const char *line = copy->input_buf + copy->input_buf_index;
	const char *newline;
	const char *quote;
	int			length;

	if (!compat_copy_is_csv(&copy->opts) ||
		(copy->eol_type != EOL_NL && copy->eol_type != EOL_CRNL) ||
		width > copy->max_fields || (newline = memchr(line, '\n', INPUT_BUF_BYTES(copy))) == NULL)
		return false;
	length = newline - line - (copy->eol_type == EOL_CRNL);
	if (length <= 0 || line[0] == '\\' || (copy->eol_type == EOL_CRNL && line[length] != '\r') ||
		memchr(line, '\r', length) != NULL)
		return false;
	quote = memchr(line, copy->opts.quote[0], newline + 1 - line);
	if (quote == NULL ? !split_fields(copy, line, length, width) :
		quote >= line + length || !split_quoted_fields(copy, line, length, width))
		return false;
	resetStringInfo(&copy->line_buf);
	appendBinaryStringInfo(&copy->line_buf, line, length);
	copy->line_buf_valid = true;
	copy->input_buf_index += newline + 1 - line;
	copy->cur_lineno++;
	return true;
}
