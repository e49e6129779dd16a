/*
 * Dividing the file of a COPY FROM into chunks of whole lines, which processes claim in turn.
 *
 * A newline can be quoted or escaped, so only a scan from the start of the file tells where a line
 * ends.  The process that claims a chunk makes that scan, which is much faster than parsing.
 *
 * It must agree with the server's CopyReadLineText(), but only on ordinary input.  If the first
 * line of a chunk has anything else, such as an end-of-data marker, or does not fit, the chunk
 * extends to the end of the file.  The server's parser then decides what it means.
 */
#include "postgres.h"

#include <unistd.h>

#include "pgstat.h"

#include "pg/copy/copy_chunks.h"

typedef struct LineScan
{
	const CopyFormatOptions *options;
	char		special[6];		/* the characters that matter, as a string */
	const char *end;			/* points to a terminating zero */
	uint64		lines;
	EolType		line_end;
} LineScan;

void
chunk_cursor_init(ChunkCursor *cursor, Size chunk_bytes)
{
	*cursor = (ChunkCursor) {.chunk_bytes = chunk_bytes, .line_end = EOL_UNKNOWN};
	/* A tranche of our own would have to be registered in each process. */
	LWLockInitialize(&cursor->lock, LWTRANCHE_SHARED_TUPLESTORE);
}

Size
chunk_read(int file, void *buffer, Size size, int64 offset)
{
	ssize_t		length;

	pgstat_report_wait_start(PG_WAIT_EXTENSION);
	length = pread(file, buffer, size, offset);
	pgstat_report_wait_end();
	if (length < 0)
		ereport(ERROR,
				errcode_for_file_access(),
				errmsg("could not read from COPY file: %m"));
	return length;
}

/* Returns the position after a quoted part of a CSV field, or the end.  Counts its lines in *lines. */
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
	bool		is_csv = scan->options->csv_mode;
	uint64		lines = 1;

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

bool
chunk_cursor_next(ChunkCursor *cursor, int file, const CopyFormatOptions *options, CopyChunk *chunk)
{
	char	   *buffer = palloc(cursor->chunk_bytes + 1);
	LineScan	scan = {options, "\r\n\\"};

	if (options->csv_mode)
	{
		scan.special[2] = options->quote[0];
		scan.special[3] = options->escape[0];
	}
	LWLockAcquire(&cursor->lock, LW_EXCLUSIVE);
	*chunk = (CopyChunk) {cursor->offset, PG_INT64_MAX, cursor->lines, cursor->line_end};
	if (chunk->from != PG_INT64_MAX)
	{
		Size		length = chunk_read(file, buffer, cursor->chunk_bytes, chunk->from);

		buffer[length] = '\0';
		scan.end = buffer + length;
		scan.line_end = cursor->line_end;
		for (const char *at = buffer; at < scan.end && (at = skip_line(&scan, at)) != NULL;)
			chunk->to = chunk->from + (at - buffer);
		cursor->offset = chunk->to;
		cursor->lines += scan.lines;
		cursor->line_end = scan.line_end;
	}
	LWLockRelease(&cursor->lock);
	pfree(buffer);
	return chunk->from != PG_INT64_MAX;
}
