/*
 * Inferring the layout and the columns of CSV and newline-delimited JSON files.
 */
#ifndef LAKE_TEXT_INFERENCE_H
#define LAKE_TEXT_INFERENCE_H

#include "nodes/pg_list.h"

#include "io/file_pattern.h"
#include "pg/csv_json/inferred_type.h"

typedef struct TextColumn
{
	const char *name;			/* unique, and fit to name a column */
	const char *key;			/* the JSON key, or for CSV the same as name */
	Oid			type;			/* one that every table format can store */
	int32		typmod;
} TextColumn;

typedef struct TextLayout
{
	bool		has_header;		/* CSV only */
	char		delimiter;		/* CSV only */
	int			column_count;
	TextColumn *columns;		/* in the order of the file */
} TextLayout;

/*
 * Reads the first lines of up to sample_size of the files, which come from
 * committed_files_list() and must not be empty.  options are DefElems.  Of
 * these, header, delimiter, quote, escape, null, encoding and compression
 * override what would be detected, and others are ignored.  The result is
 * palloc'd, and in the database encoding.  declared has the names of the
 * table's columns, if any, as C strings.  They help to recognize a header.
 *
 * Sends a NOTICE if it is uncertain whether there is a header.  Raises an error, with the file and
 * line as context, for malformed input and for CSV files whose headers differ.
 */
extern TextLayout *text_infer(ObjectStore *store, FileList files, int sample_size, bool is_json,
							  List *options, List *declared);

#endif							/* LAKE_TEXT_INFERENCE_H */
