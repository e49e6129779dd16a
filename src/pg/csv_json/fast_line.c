/*
 * A shortcut for the lines of CSV that have no quotes.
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

/* Sets raw_fields, unless the line has another number of fields. */
static bool
split_fields(CopyFromState copy, const char *line, int length, int width)
{
	char		delimiter = copy->opts.delim[0];
	int			null_length = copy->opts.null_print_len;
	int			count = 0;
	char	   *text;
	char	   *field;

	resetStringInfo(&copy->attribute_buf);
	enlargeStringInfo(&copy->attribute_buf, length + sizeof(uint64));
	field = text = memcpy(copy->attribute_buf.data, line, length);
	memset(text + length, 0, sizeof(uint64));
	text[length] = delimiter;
	for (char *at = text; at <= text + length; at += sizeof(uint64))
	{
		for (uint64 found = find_bytes(at, delimiter); found != 0; found &= found - 1)
		{
			char	   *end = at + pg_rightmost_one_pos64(found) / BITS_PER_BYTE;
			bool		is_null = end - field == null_length &&
				memcmp(field, copy->opts.null_print, null_length) == 0;

			if (count == width)
				return false;
			copy->raw_fields[count++] = is_null ? NULL : field;
			*end = '\0';
			field = end + 1;
		}
	}
	return count == width;
}

bool
fast_line_read(CopyFromState copy, int width)
{
	const char *line = copy->input_buf + copy->input_buf_index;
	const char *newline;
	int			length;

	if (!compat_copy_is_csv(&copy->opts) ||
		(copy->eol_type != EOL_NL && copy->eol_type != EOL_CRNL) ||
		width > copy->max_fields || (newline = memchr(line, '\n', INPUT_BUF_BYTES(copy))) == NULL)
		return false;
	length = newline - line - (copy->eol_type == EOL_CRNL);
	if (length <= 0 || line[0] == '\\' || (copy->eol_type == EOL_CRNL && line[length] != '\r') ||
		memchr(line, copy->opts.quote[0], newline + 1 - line) != NULL ||
		memchr(line, '\r', length) != NULL || !split_fields(copy, line, length, width))
		return false;
	resetStringInfo(&copy->line_buf);
	appendBinaryStringInfo(&copy->line_buf, line, length);
	copy->line_buf_valid = true;
	copy->input_buf_index += newline + 1 - line;
	copy->cur_lineno++;
	return true;
}
