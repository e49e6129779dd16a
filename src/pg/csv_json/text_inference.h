/*
 * Inferring the layout and the columns of CSV and JSON files.
 */
#ifndef LAKE_TEXT_INFERENCE_H
#define LAKE_TEXT_INFERENCE_H

#include "nodes/pg_list.h"

#include "io/file_pattern.h"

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
	List	   *options;		/* those given, and those detected */
	int			column_count;
	TextColumn *columns;		/* in the order of the file */
} TextLayout;

/* A sample_size that stands for all records of all files */
#define TEXT_SAMPLE_ALL (-1)

/*
 * Reads the first records of up to sample_size of the files, which come from
 * committed_files_list() and must not be empty.  declared has the names of the
 * table's columns, as C strings.  If there are any, the types mean nothing.
 *
 * The result is palloc'd, and in the database encoding.  Raises an error, with the file and line
 * as context, for input that is malformed or has two readings.
 */
extern TextLayout *text_infer(ObjectStore *store, FileList files, int sample_size, bool is_json,
							  List *options, List *declared);

#endif							/* LAKE_TEXT_INFERENCE_H */
