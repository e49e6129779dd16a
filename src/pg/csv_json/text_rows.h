/*
 * Mapping the records of CSV and JSON files to the columns of a table.
 *
 * COPY, load_from and foreign tables share these rules.  A column takes the field of its name, or
 * else the value of a directory key=value, and is otherwise null.  Fields without a header are
 * matched by position.
 */
#ifndef LAKE_TEXT_ROWS_H
#define LAKE_TEXT_ROWS_H

#include "access/htup_details.h"

#include "pg/csv_json/json_fields.h"
#include "pg/csv_json/text_file.h"
#include "pg/csv_json/text_spelling.h"

/* Where the lines of one file have the columns.  It can be copied to another process. */
typedef struct FieldMap
{
	bool		is_known;
	bool		is_spaced;		/* see TextFile */
	bool		excludes_null_rows; /* likewise */
	int			width;			/* the number of fields */
	int16		positions[MaxHeapAttributeNumber];	/* of each column, or -1 */
} FieldMap;

/* Which keys some JSON records have.  Zero it to begin.  It can be in shared memory. */
typedef struct KeyUsage
{
	bool		is_supplied[MaxHeapAttributeNumber];	/* for each column */
	char		unused_key[NAMEDATALEN];	/* one without a column, or "" */
} KeyUsage;

typedef struct TextRows
{
	/* The caller may change these after text_rows_create(). */
	bool		rejects_unknown;	/* is a field without a column an error? */
	TextSpelling spelling;

	char	  **values;			/* of each column as it is written, or NULL */
	FieldMap	map;

	/* Private */
	TextFile   *file;
	int			count;
	char	   *const *keys;
	struct RowColumn *columns;
	JsonFields *json;
	bool		has_header;
	bool		is_header_exact;	/* for HEADER MATCH */
	bool		has_null_option;
	MemoryContext file_context;
} TextRows;

/*
 * Prepares to read count columns, which files name by keys.  Borrows the arguments.  It reads the
 * options of text_spelling_of(), and header, which is "true", "false" or "match".
 */
extern TextRows *text_rows_create(TextFile *file, int count, char *const *keys, List *options);

/* Asks for the values of a column.  Only such columns can cause errors. */
extern void text_rows_request(TextRows *rows, int index, Oid type, bool is_inferred);

/* Says that a column cannot be null, so that a line of only delimiters may be no row. */
extern void text_rows_require(TextRows *rows, int index, Oid type);

/* Starts a file at a UTF-8 location. */
extern void text_rows_begin(TextRows *rows, const char *location);

/* After that, continues in the middle of the file, with the map that its start has given. */
extern void text_rows_resume(TextRows *rows, const FieldMap *map);

/* Returns the number of columns that no directory of the current file supplies. */
extern int	text_rows_count_stored(const TextRows *rows);

/* Did the current record replace the value, possibly null, that the path gives a text column? */
extern bool text_rows_overrides_directory(const TextRows *rows, int index);

/*
 * Sets values, which last until the next call or a reset of the current memory context, or returns
 * false at the end.  Raises the errors of text_file_next(), 22P04 for a line of the wrong width or
 * a header without any of the columns, and 42703 for a header that lacks a requested column while
 * it has a field without one.
 */
extern bool text_rows_next(TextRows *rows);

/* Is the current value of a column a number or a date that the file spells in its own way? */
extern bool text_rows_is_spelled(const TextRows *rows, int index);

/* Returns the current value for a column's input function, or NULL.  See text_spelling_apply(). */
extern char *text_rows_input(TextRows *rows, int index);

/* Raises 42703 if the JSON records so far have keys, but none for a column. */
extern void text_rows_check_any_key(const TextRows *rows);

/* Is a requested column in neither the JSON records nor the path of the current file? */
extern bool text_rows_file_lacks(const TextRows *rows, int index);

/* Adds the JSON records that have been read to *usage. */
extern void text_rows_add_usage(const TextRows *rows, KeyUsage *usage);

/* Returns one of count columns that no record has, provided that a key has no column, or -1. */
extern int	key_usage_find_missing(const KeyUsage *usage, int count);

/* Raises 42703 for such a column.  Keys can be rare, so usage must cover all files. */
extern void key_usage_check(const KeyUsage *usage, int count, char *const *keys);

#endif							/* LAKE_TEXT_ROWS_H */
