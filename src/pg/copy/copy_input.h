/*
 * The files that a COPY FROM reads.
 */
#ifndef LAKE_COPY_INPUT_H
#define LAKE_COPY_INPUT_H

#include "io/file_pattern.h"
#include "io/file_window.h"
#include "pg/copy/copy_target.h"
#include "plain_files/file_stream.h"

typedef struct CopyInput
{
	const CopyTarget *target;	/* NULL for a file that PostgreSQL could read */
	int			descriptor;		/* of such a file */
	ObjectStore *store;
	const struct Dataset *dataset;	/* for Parquet */
	FileList	files;
	int			skipped_lines;	/* at the start of each file */
	List	   *names;			/* of those begun so far, for messages */
	int64		total_bytes;	/* as stored */
	int64		expanded_bytes; /* an estimate, after decompression */
	int64		position;		/* the part of total_bytes that has been read */
	int64		file_end;		/* the position after the current file */
	LakeArena  *arena;			/* owns stream */
	FileStream *stream;
	FileWindow *window;			/* requests the next text files, or is NULL */
} CopyInput;

/*
 * Lists the target's files, or receives the client's data for a list of attribute numbers.
 * Raises 58P01 if no file matches.  The current memory context owns the result and its resources.
 */
extern CopyInput *copy_input_open(const CopyTarget *target, List *columns);

/* Likewise for an open local file of size bytes, which the caller closes. */
extern CopyInput *copy_input_of_file(int descriptor, int64 size);

/* Begins the next file, or returns false.  Its name is empty unless the command has a URL. */
extern bool copy_input_next_file(CopyInput *input);

/* An error context callback for such a name. */
extern void copy_input_describe(void *name);

/* Reads decompressed bytes.  Returns less than size only at the end of the current file. */
extern Size copy_input_read(CopyInput *input, char *buffer, Size size);

#endif							/* LAKE_COPY_INPUT_H */
