/*
 * Reading the lines and fields of a CSV or newline-delimited JSON file.
 *
 * Options are DefElems.  delimiter, quote, escape and null mean what they do for COPY, encoding
 * defaults to UTF8, and compression to what the file's name implies.  Others are ignored.
 */
#ifndef LAKE_TEXT_FILE_H
#define LAKE_TEXT_FILE_H

#include "nodes/pg_list.h"

#include "io/file_pattern.h"
#include "plain_files/file_stream.h"

typedef struct TextFile
{
	/* The current line, in the database encoding */
	const char *line;
	int			line_len;
	char	  **fields;			/* CSV only; an element can be NULL */
	int			field_count;

	/* The caller may set these at any time. */
	int			width;			/* the fields that each line must have, or 0 */
	const char *column;			/* for text_file_error_context() */

	/* Private, except that a CopyReader sets copy to its own parser */
	LakeArena  *arena;
	FileStream *stream;
	struct CopyFromStateData *copy;
	bool		is_json;
	bool		has_begun;
	int			longest_line;
} TextFile;

/* Raises COPY's errors for invalid options. */
extern void text_file_check_options(List *options);

/* Opens the bytes of a file, in arena. */
extern FileStream *text_file_stream(LakeArena *arena, ObjectStore *store, const MatchedFile *source,
									List *options);

/* Removes a UTF-8 byte order mark from the start of len bytes, and returns their new number. */
extern int	text_file_strip_bom(char *buffer, int len);

/* Opens a file until the current memory context is reset.  A header is an ordinary line. */
extern TextFile *text_file_open(ObjectStore *store, const MatchedFile *source, bool is_json,
								List *options);

/*
 * Advances to the next line, or returns false at the end.  Skips blank lines in JSON, and if width
 * exceeds 1.  Raises 22P04 for malformed CSV, and 54000 for a line that needs too much memory.
 */
extern bool text_file_next(TextFile *file);

/* An error context callback that shows the line and column of a TextFile. */
extern void text_file_error_context(void *file);

/*
 * Returns distinct, valid column names for a header's fields, which may be
 * NULL.  All is palloc'd.
 */
extern char **text_file_column_names(char *const *fields, int count);

/*
 * Returns the index of the key that equals name, or else of the only one that
 * differs in case, or -1.
 */
extern int	text_file_find_name(const char *name, char *const *keys, int count);

#endif							/* LAKE_TEXT_FILE_H */
