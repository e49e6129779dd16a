/*
 * The read-only TableFormats for CSV and JSON files.
 *
 * Results are allocated in the current memory context.
 */
#ifndef LAKE_TEXT_FORMAT_H
#define LAKE_TEXT_FORMAT_H

#include "pg/config/option.h"
#include "table/format.h"

/* The column that holds a row's location */
#define TEXT_FILE_COLUMN "_file"

extern const TableFormat csv_format;
extern const TableFormat json_format;

/* The fields of such a table are the foreign table's columns, under their own names. */
static inline bool
format_is_text(const TableFormat *format)
{
	return format == &csv_format || format == &json_format;
}

/* Checks the options for text files among those of a foreign table of any format. */
extern void text_format_validate(const TableFormat *format, List *options);

/* Returns a line that identifies a foreign table, and changes with its columns and options. */
extern char *text_format_definition(const LakeTableOptions *table);

/* Does the option compression name a codec? */
extern bool text_format_is_compressed(const LakeTableOptions *table);

/* Does the option directory_columns list a key?  Returns by_default if it is not set. */
extern bool text_format_takes_directory(List *options, const char *key, bool by_default);

#endif							/* LAKE_TEXT_FORMAT_H */
