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

/* Where the lines of one file have the columns.  It can be copied to another process. */
typedef struct FieldMap
{
	bool		is_known;
	int			width;			/* the number of fields */
	int16		positions[MaxHeapAttributeNumber];	/* of each column, or -1 */
} FieldMap;

typedef struct TextRows
{
	/* The caller sets these after text_rows_create(). */
	bool		has_header;
	bool		rejects_unknown;	/* is a field without a column an error? */

	char	  **values;			/* for each column's input function, or NULL */
	FieldMap	map;

	/* A column that the header lacks although it has unused fields, or NULL */
	const char *unmatched;

	/* Private */
	TextFile   *file;
	int			count;
	char	   *const *keys;
	struct RowColumn *columns;
	JsonFields *json;
	JsonMatch	json_match;		/* since text_rows_begin() */
	MemoryContext file_context;
} TextRows;

/* Prepares to read count columns, which files name by keys.  Borrows the arguments. */
extern TextRows *text_rows_create(TextFile *file, int count, char *const *keys);

/* Asks for the values of a column.  Only such columns can cause errors. */
extern void text_rows_request(TextRows *rows, int index, Oid type, bool is_inferred);

/* Starts a file at a UTF-8 location.  To start after its first line, set map afterwards. */
extern void text_rows_begin(TextRows *rows, const char *location);

/* Does a directory of the current file name one of the columns? */
extern bool text_rows_uses_directories(const TextRows *rows);

/* Did the current record replace the value, possibly null, that the path gives a text column? */
extern bool text_rows_overrides_directory(const TextRows *rows, int index);

/*
 * Sets values, which last until the next call or a reset of the current memory context, or returns
 * false at the end.  Raises the errors of text_file_next(), and 22P04 for a line of the wrong width
 * or a header without any of the columns.  Warns at the end of JSON without any of them.
 */
extern bool text_rows_next(TextRows *rows);

#endif							/* LAKE_TEXT_ROWS_H */
