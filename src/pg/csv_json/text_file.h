/*
 * Reading the records of a CSV or JSON file.
 *
 * Options are DefElems.  delimiter, quote, escape and null mean what they do for COPY, encoding
 * defaults to UTF8, and compression to what the file's name implies.  skip is a number of leading
 * lines to discard, and null_padding accepts short lines.  Others are ignored.
 */
#ifndef LAKE_TEXT_FILE_H
#define LAKE_TEXT_FILE_H

#include "nodes/pg_list.h"

#include "io/file_pattern.h"
#include "plain_files/file_stream.h"
#include "plain_files/json_stream.h"

#define UTF8_BOM "\xEF\xBB\xBF"

typedef struct TextFile
{
	/* The current line or JSON record, in the database encoding */
	const char *line;
	int			line_len;
	char	  **fields;			/* CSV only; an element can be NULL */
	int			field_count;

	/* The caller may set these at any time. */
	const char *column;			/* for text_file_error_context() */
	JsonStream	json;
	bool		is_partial;		/* does the input end before the file does? */
	bool		is_inline;		/* may psql have added the line "\."? */

	/* Read-only */
	bool		is_json;
	bool		pads_lines;

	/* Private */
	LakeArena  *arena;
	FileStream *stream;
	struct CopyFromStateData *copy;
	bool		has_begun;
	int			longest_line;
} TextFile;

/* Raises COPY's errors for invalid options. */
extern void text_file_check_options(List *options);

/* Returns the value of the option skip, or 0. */
extern int	text_file_skipped_lines(List *options);

/* Opens the bytes of a file, in arena. */
extern FileStream *text_file_stream(LakeArena *arena, ObjectStore *store, const MatchedFile *source,
									List *options);

/* Removes a UTF-8 byte order mark from the start of len bytes, and returns their new number. */
extern int	text_file_strip_bom(char *buffer, int len);

/* Opens a file until the current memory context is reset.  A header is an ordinary line. */
extern TextFile *text_file_open(ObjectStore *store, const MatchedFile *source, bool is_json,
								List *options);

/* Makes a zeroed TextFile read from the parser of a COPY, whose source must apply skip. */
extern void text_file_attach(TextFile *file, struct CopyFromStateData *copy, bool is_json,
							 List *options);

/*
 * Advances to the next record, or returns false at the end.  Raises 22P04 for malformed CSV, 22P02
 * for malformed text between JSON records, and 54000 for a record that needs too much memory.
 */
extern bool text_file_next(TextFile *file, bool skips_blank);

/* Raises 22P04 unless the line has width fields, or null_padding makes up for the difference. */
extern void text_file_check_width(const TextFile *file, int width);

/* For error context callbacks: names the option encoding if the error is about an invalid byte. */
extern void text_file_hint_encoding(void);

/* An error context callback that shows the line and column of a TextFile. */
extern void text_file_error_context(void *file);

#endif							/* LAKE_TEXT_FILE_H */
