/*
 * The destination of COPY TO: a new file or the client, with optional compression.
 */
#ifndef LAKE_COPY_OUTPUT_H
#define LAKE_COPY_OUTPUT_H

/* libpq.h would need the headers of Kerberos for struct Port, which we do not use. */
#undef ENABLE_GSS
#include "libpq/libpq.h"

#include "codec/codec_stream.h"
#include "pg/copy/copy_target.h"

typedef struct CopyOutput
{
	OutputFile	client;			/* stands for STDOUT; must be first */
	const PQcommMethods *connection;
	const CopyTarget *target;
	MemoryContext context;		/* owns everything */
	OutputFile *file;			/* set by copy_output_begin() */
	CodecStream *stream;		/* NULL unless the whole file is compressed */
	char	   *compressed;
} CopyOutput;

/*
 * Checks the target's location, and returns its output, in a new child of the
 * current memory context.  Raises 42501 for a missing privilege, 58P02 if the
 * file exists, and 55000 if it could affect a table.
 */
extern CopyOutput *copy_output_create(const CopyTarget *target);

/* Starts the file or the COPY protocol.  Call this once the progress report has begun. */
extern void copy_output_begin(CopyOutput *output);

extern void copy_output_write(CopyOutput *output, const void *data, size_t size);

/* Makes the file visible and durable.  Raises 58P02 if another has taken its name. */
extern void copy_output_finish(CopyOutput *output);

/* Removes what has been written, after an error.  Never throws. */
extern void copy_output_discard(CopyOutput *output);

#endif							/* LAKE_COPY_OUTPUT_H */
