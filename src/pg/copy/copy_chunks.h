/*
 * Dividing a file of a COPY FROM into chunks of whole lines.
 */
#ifndef LAKE_COPY_CHUNKS_H
#define LAKE_COPY_CHUNKS_H

#include "commands/copyfrom_internal.h"

#include "pg/copy/copy_input.h"
#include "plain_files/json_stream.h"

typedef struct CopyChunk
{
	const char *name;			/* see copy_input_next_file() */
	const char *data;
	Size		length;
	bool		is_open_ended;	/* does the unread rest of the file follow? */
	uint64		lines;			/* before it, as COPY counts them */
	EolType		line_end;		/* that of the file's first line, if known */
	JsonStream	json;			/* the state before it */
	bool		is_continuation;	/* does a chunk of the file precede it? */
	bool		is_partial;		/* does one follow? */
} CopyChunk;

/* For each file, set the first four fields and any of the next two, and zero the others. */
typedef struct ChunkCursor
{
	CopyInput  *input;
	const CopyFormatOptions *options;	/* NULL for JSON */
	Size		chunk_bytes;
	char	   *buffer;			/* has one byte more */
	uint64		lines;
	EolType		line_end;
	Size		left;			/* bytes at its end that no chunk has yet */
	JsonStream	json;
	bool		has_begun;
	bool		is_done;
} ChunkCursor;

/*
 * Reads the next chunk of the input's current file into the buffer, or returns false.  No byte of a
 * multibyte character may look like an ASCII one.
 */
extern bool chunk_cursor_next(ChunkCursor *cursor, CopyChunk *chunk);

#endif							/* LAKE_COPY_CHUNKS_H */
