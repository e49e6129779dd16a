/*
 * Dividing the file of a COPY FROM into chunks of whole lines, which processes claim in turn.
 */
#ifndef LAKE_COPY_CHUNKS_H
#define LAKE_COPY_CHUNKS_H

#include "commands/copy.h"
#include "commands/copyfrom_internal.h"
#include "storage/lwlock.h"

/* The part of the file that has been claimed, in shared memory */
typedef struct ChunkCursor
{
	LWLock		lock;
	Size		chunk_bytes;
	int64		offset;			/* of the next chunk; PG_INT64_MAX at the end */
	uint64		lines;			/* before it, as COPY counts them */
	EolType		line_end;		/* that of the first line, once it is claimed */
} ChunkCursor;

typedef struct CopyChunk
{
	int64		from;			/* byte offsets */
	int64		to;				/* PG_INT64_MAX for the rest of the file */
	uint64		lines;			/* see ChunkCursor */
	EolType		line_end;
} CopyChunk;

extern void chunk_cursor_init(ChunkCursor *cursor, Size chunk_bytes);

/*
 * Claims the next chunk of an open file in text or CSV format, or returns false.  No byte of a
 * multibyte character may look like an ASCII one.
 */
extern bool chunk_cursor_next(ChunkCursor *cursor, int file, const CopyFormatOptions *options, CopyChunk *chunk);

/* Like pread(), but raises an error on failure. */
extern Size chunk_read(int file, void *buffer, Size size, int64 offset);

#endif							/* LAKE_COPY_CHUNKS_H */
