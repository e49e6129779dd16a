/*
 * The destination of a COPY TO: files, or the client.
 *
 * A file appears only when it is complete.  As with PostgreSQL's COPY, a
 * rollback does not remove it.
 */
#ifndef LAKE_COPY_OUTPUT_H
#define LAKE_COPY_OUTPUT_H

#include "codec/codec_stream.h"
#include "pg/copy/copy_target.h"

typedef struct CopyOutput
{
	OutputFile	client;			/* stands for STDOUT; must be first */
	const void *connection;		/* the client's PQcommMethods */
	const CopyTarget *target;
	MemoryContext context;		/* owns everything */
	MemoryContext file_context; /* is reset for each file */
	OutputFile *file;			/* set by copy_output_begin() */
	CodecStream *stream;		/* NULL unless the whole file is compressed */
	char	   *compressed;
} CopyOutput;

/*
 * Checks the target's location, and returns its output, in a new child of the
 * current memory context.  Raises 42501 for a missing privilege, 58P02 if the
 * file or a file in the directory exists, and 55000 if it could affect a table.
 */
extern CopyOutput *copy_output_create(const CopyTarget *target);

/*
 * Starts the COPY protocol or a file, which is the target's location unless the export is split.
 * Call this once the progress report has begun.  Raises the same errors.
 */
extern void copy_output_begin(CopyOutput *output, const char *location);

/* Appends bytes, and compresses them if the whole file is compressed. */
extern void copy_output_write(CopyOutput *output, const void *data, size_t size);

/* Likewise for one whole row of a text format. */
extern void copy_output_write_row(CopyOutput *output, const char *data, size_t size);

/* Completes the file.  Raises 58P02 if another has taken its name. */
extern void copy_output_end(CopyOutput *output);

/* Makes all files visible and durable, or ends the COPY protocol. */
extern void copy_output_finish(CopyOutput *output);

/* Removes what has been written, after an error.  Never throws. */
extern void copy_output_discard(CopyOutput *output);

#endif							/* LAKE_COPY_OUTPUT_H */
