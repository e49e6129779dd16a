/*
 * Reading the records of a CSV or JSON file.
 *
 * Options are DefElems.  delimiter, quote, escape and null mean what they do for COPY, encoding
 * defaults to UTF8, and compression to what the file's name implies.  skip is a number of leading
 * lines to discard, null_padding accepts short lines, and skip_empty_rows decides EmptyRows.
 * format can be "text" for COPY's format of that name.  Others are ignored.
 */
#ifndef LAKE_TEXT_FILE_H
#define LAKE_TEXT_FILE_H

#include "nodes/pg_list.h"

#include "io/file_pattern.h"
#include "plain_files/file_stream.h"
#include "plain_files/json_stream.h"

#define UTF8_BOM "\xEF\xBB\xBF"

/* The usual ones, in order of preference */
#define DELIMITERS ",\t;|"

/* The options that say which lines are rows, and which the server's COPY does not have */
#define LINE_OPTIONS "skip|null_padding|skip_empty_rows"

/*
 * What to do with a line of only delimiters.  A spreadsheet saves an unused row that way, and COPY
 * and pandas write a row of nulls that way.  By default, the line is a row if it follows an empty
 * line, as in our exports.  Otherwise it is skipped if it cannot be a row, and else refused.
 */
typedef enum EmptyRows
{
	EMPTY_ROWS_DEFAULT,
	EMPTY_ROWS_SKIP,
	EMPTY_ROWS_KEEP
} EmptyRows;

typedef struct TextFile
{
	/* The current line or JSON record, in the database encoding */
	const char *line;
	int			line_len;
	char	  **fields;			/* CSV only; an element can be NULL */
	int			field_count;

	/* The caller may set these at any time. */
	const char *column;			/* for text_file_error_context() */
	const char *value;			/* likewise */
	EmptyRows	empty_rows;
	bool		excludes_null_rows; /* for EMPTY_ROWS_DEFAULT */
	int			width;			/* likewise, the fields of a row, or 0 */
	JsonStream	json;
	bool		is_partial;		/* does the input end before the file does? */
	bool		is_spaced;		/* does a space follow each delimiter? */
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
	uint64		header_line;	/* its number, or 0 */
} TextFile;

/* Raises COPY's errors for invalid options. */
extern void text_file_check_options(List *options);

/* Returns the value of the option skip, or 0. */
extern int	text_file_skipped_lines(List *options);

/* Returns iconv's name for the option encoding if that is a form of UTF-16, and otherwise NULL. */
extern const char *text_file_utf16(List *options);

/* Opens the bytes of a file, in arena. */
extern FileStream *text_file_stream(LakeArena *arena, ObjectStore *store, const MatchedFile *source,
									List *options);

/* Likewise with a given codec, instead of the option compression. */
extern FileStream *text_file_decode(LakeArena *arena, ObjectStore *store, const MatchedFile *source,
									LakeCodec codec, List *options);

/* Removes a UTF-8 byte order mark from the start of len bytes, and returns their new number. */
extern int	text_file_strip_bom(char *buffer, int len);

/* Opens a file until the current memory context is reset.  A header is an ordinary line. */
extern TextFile *text_file_open(ObjectStore *store, const MatchedFile *source, bool is_json,
								List *options);

/* Makes a zeroed TextFile read from the parser of a COPY, whose source must apply skip. */
extern void text_file_attach(TextFile *file, struct CopyFromStateData *copy, bool is_json,
							 List *options);

/* Makes a reader that only examines values pass over lines of only delimiters, which have none. */
extern void text_file_ignore_empty_rows(TextFile *file);

/* Is the option null explicitly empty?  That makes EMPTY_ROWS_KEEP the default. */
extern bool text_file_keeps_unused_rows(List *options);

/* Returns the number of the current line. */
extern uint64 text_file_line(const TextFile *file);

/* Like text_file_next(), for a header.  Sets is_spaced, width and maybe excludes_null_rows. */
extern bool text_file_next_header(TextFile *file);

/*
 * Advances to the next record, or returns false at the end.  skips_blank omits empty lines and
 * lines of spaces, and applies empty_rows.
 *
 * Raises 22P04 for malformed CSV or a refused line, 22P02 for malformed text between JSON records,
 * and 54000 for a record that needs too much memory.
 */
extern bool text_file_next(TextFile *file, bool skips_blank);

/* Raises 22P04 unless the line has width fields, or null_padding makes up for the difference. */
extern void text_file_check_width(const TextFile *file, int width);

/* For error context callbacks: names the option that may cure an invalid byte or date. */
extern void text_file_hint(void);

/* Likewise, names the cause if a value, which may be NULL, is invalid because it is a label. */
extern void text_file_hint_label(const TextFile *file, const char *value);

/* Is a value the label of a row of totals? */
extern bool text_file_is_total(const char *value);

/* Could the current line have the units of the columns?  It follows the header, without digits. */
extern bool text_file_may_have_units(const TextFile *file);

/* Add the hints for those two kinds of line to an error. */
extern int	text_file_hint_totals(void);
extern int	text_file_hint_units(uint64 line);

/* Adds a hint and returns true if text, which is one field, has another usual delimiter. */
extern bool text_file_hint_delimiter(const char *text, const char *delimiter);

/* An error context callback that shows the line and column of a TextFile. */
extern void text_file_error_context(void *file);

#endif							/* LAKE_TEXT_FILE_H */
