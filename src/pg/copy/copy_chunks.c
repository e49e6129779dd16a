/*
 * Dividing a file of a COPY FROM into chunks of whole lines.
 *
 * A newline can be quoted or escaped, so only a scan from the start of the file tells where a line
 * ends.  That scan is much faster than parsing.
 *
 * It must agree with the server's CopyReadLineText(), but only on ordinary input.  If the first
 * line of a chunk has anything else, such as an end-of-data marker, or does not fit, the chunk
 * extends to the end of the file.  The server's parser then decides what it means.
 */
#include "postgres.h"

#include "pg/copy/copy_chunks.h"
#include "pg/csv_json/text_file.h"
#include "pg/util/compat_copy.h"

typedef struct LineScan
{
	const CopyFormatOptions *options;
	char		special[6];		/* the characters that matter, as a string */
	const char *end;			/* points to a terminating zero */
	uint64		lines;
	EolType		line_end;
	JsonStream *json;
} LineScan;

/*
 * Returns the position after a quoted part of a CSV field, or the end.  Counts
 * its lines in *lines.
 */
static const char *
skip_quoted(const LineScan *scan, const char *at, uint64 *lines)
{
	char		quote = scan->options->quote[0];
	char		escape = scan->options->escape[0];

	while ((at += strcspn(at, scan->special)) < scan->end)
	{
		char		c = *at++;

		if (c == quote)
			break;
		if (c == escape && (*at == quote || *at == escape))
			at++;
		*lines += c == (scan->line_end == EOL_NL ? '\n' : '\r');
	}
	return at;
}

/* Returns the start of the next line, or NULL if this one is incomplete or unusual. */
static const char *
skip_line(LineScan *scan, const char *at)
{
	bool		is_csv = compat_copy_is_csv(scan->options);
	uint64		lines = 1;

	/*
	 * An empty line stays with the next, whose meaning it can change; see
	 * text_file.h.
	 */
	for (; is_csv && scan->line_end == EOL_NL && at[*at == '\r'] == '\n'; lines++)
		at += 1 + (*at == '\r');
	if (at[0] == '\\' && at[1] == '.')
		return NULL;
	while (at < scan->end && (at += strcspn(at, scan->special)) < scan->end)
	{
		char		c = *at++;

		if (c == '\r' && *at != '\n')
			return NULL;
		if (c == '\r' || c == '\n')
		{
			if (scan->line_end == EOL_UNKNOWN)
				scan->line_end = c == '\r' ? EOL_CRNL : EOL_NL;
			scan->lines += lines;
			return at + (c == '\r');
		}
		if (is_csv && c == scan->options->quote[0])
			at = skip_quoted(scan, at, &lines);
		else if (!is_csv && c == '\\' && *at++ == '.')
			return NULL;
	}
	return NULL;
}

/* Likewise for a JSON record. */
static const char *
skip_record(LineScan *scan, const char *at)
{
	LakeBytes	input = {(const uint8 *) at, scan->end - at};
	JsonStream	json = *scan->json;
	LakeBytes	record;

	if (json.line == 0 && strncmp(at, UTF8_BOM, strlen(UTF8_BOM)) == 0)
		input = (LakeBytes) {input.data + strlen(UTF8_BOM), input.len - strlen(UTF8_BOM)};

	/* At the end of a chunk, other records would look unfinished. */
	if (!json_stream_next(&json, &input, &record) || record.data[0] != '{' || json.depth > 0)
		return NULL;
	*scan->json = json;
	return (const char *) input.data;
}

bool
chunk_cursor_next(ChunkCursor *cursor, CopyChunk *chunk)
{
	const CopyFormatOptions *options = cursor->options;
	char	   *buffer = cursor->buffer;
	Size		size = cursor->chunk_bytes;
	LineScan	scan = {
		options, "\r\n\\", buffer + size, cursor->lines, cursor->line_end, &cursor->json
	};
	ErrorContextCallback context = {
		error_context_stack, copy_input_describe, llast(cursor->input->names)
	};
	Size		length;

	if (cursor->is_done)
		return false;
	if (options != NULL && compat_copy_is_csv(options))
	{
		scan.special[2] = options->quote[0];
		scan.special[3] = options->escape[0];
	}
	memmove(buffer, scan.end - cursor->left, cursor->left);
	error_context_stack = &context;
	length = cursor->left +
		copy_input_read(cursor->input, buffer + cursor->left, size - cursor->left);
	error_context_stack = context.previous;
	buffer[length] = '\0';
	*chunk = (CopyChunk) {llast(cursor->input->names), buffer, length, length == size,
						  scan.lines, scan.line_end, cursor->json, cursor->has_begun};
	for (const char *at = buffer; length == size && at < scan.end;)
	{
		if ((at = options != NULL ? skip_line(&scan, at) : skip_record(&scan, at)) == NULL)
			break;
		chunk->length = at - buffer;
		chunk->is_open_ended = false;
	}
	cursor->left = length - chunk->length;
	cursor->lines = scan.lines;
	cursor->line_end = scan.line_end;
	cursor->is_done = length < size || chunk->is_open_ended;
	cursor->has_begun = true;
	chunk->is_partial = !cursor->is_done;
	return true;
}
