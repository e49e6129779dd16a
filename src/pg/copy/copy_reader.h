/*
 * Turning the input of a COPY FROM into rows of its table, in any format.
 */
#ifndef LAKE_COPY_READER_H
#define LAKE_COPY_READER_H

#include "pg/copy/copy_chunks.h"
#include "pg/csv_json/text_rows.h"

/*
 * An internal option of COPY, for a table whose columns were inferred from the
 * files.  A value that its column would change, and a field without a column,
 * are then errors.  CSV is read as by a foreign table.  The argument is NULL,
 * or a List of Strings with each column's name in the files.
 */
#define COPY_INFERRED_OPTION "lakefdw_inferred"

/* Another, which the first implies: the rules of text_rows.h apply.  It has the same argument. */
#define COPY_STRICT_OPTION "lakefdw_strict"

typedef struct CopyReader
{
	CopyFileFormat format;
	List	   *columns;		/* the command's, as are the options */
	List	   *options;
	bool		is_inferred;
	bool		is_strict;		/* do text_rows.h's rules apply even to STDIN? */
	char	  **keys;
	CopyFromState parser;
	ExprContext *econtext;
	MemoryContext value_context;	/* budgeted, and reset for each row */
	CopyInput  *input;			/* NULL in a worker */
	CopyChunk	chunk;			/* the part that has not been read */
	bool		uses_fast_line; /* do the options permit fast_line_read()? */
	bool		may_have_bom;
	Size		row_bytes;		/* read for the current row */
	TextFile	file;
	TextRows   *text;			/* NULL unless its rules apply */
	TextSpelling spelling;		/* of dates, if text is NULL */
	struct CopyParquet *parquet;
	struct CopyField *fields;	/* for each column of the command */

	/* For copy_survey.c */
	List	   *source;			/* NIL except in a worker */
	struct KeySample *key_sample;
} CopyReader;

/*
 * Validates the column names and the options, and starts to report progress.  pstate may be NULL.
 * COPY_FILE_UNKNOWN stands for text or CSV that must be read exactly as PostgreSQL reads it.
 * The result is palloc'd.  Finish with EndCopyFrom() on its parser.
 */
extern CopyReader *copy_reader_create(ParseState *pstate, Relation rel, CopyFileFormat format,
									  List *columns, List *options);

/*
 * Sets input to the files of a target, and completes the options from their contents.  Raises the
 * errors of copy_input_open() and csv_dialect_detect().
 */
extern void copy_reader_open(CopyReader *reader, const CopyTarget *target);

/* Applies the rules of text_rows.h.  A worker calls this if the leader's reader has them. */
extern void copy_reader_use_text_rows(CopyReader *reader);

/* Does an option concern the insertion of rows, rather than their format? */
extern bool copy_reader_is_insert_option(const DefElem *option);

/*
 * An error context callback, which names the file, line and column.  It must be the innermost one,
 * with the reader as its argument, when the following functions are called.
 */
extern void copy_reader_describe(void *arg);

/* Starts to read a chunk, whose bytes and name are borrowed.  A continuation needs a map. */
extern void copy_reader_begin(CopyReader *reader, const CopyChunk *chunk, const FieldMap *map);

/* Sets *map from the first chunk of a file.  Returns false if the chunk is too short for that. */
extern bool copy_reader_map_fields(CopyReader *reader, const CopyChunk *chunk, FieldMap *map);

/*
 * Like NextCopyFrom(), sets all attributes, including defaults, or returns false at the end of the
 * chunk.  The values last until the next call.
 */
extern bool copy_reader_next(CopyReader *reader, Datum *values, bool *nulls);

/* Raises the error of key_usage_check() after the last row.  usage covers any other processes. */
extern void copy_reader_finish(CopyReader *reader, KeyUsage *usage);

#endif							/* LAKE_COPY_READER_H */
