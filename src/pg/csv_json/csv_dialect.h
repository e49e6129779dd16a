/*
 * Detecting the delimiter, the title and the header of a CSV file.
 */
#ifndef LAKE_CSV_DIALECT_H
#define LAKE_CSV_DIALECT_H

#include "nodes/pg_list.h"

#include "io/file_pattern.h"

/* The columns that a table already has */
typedef struct DeclaredFields
{
	List	   *names;			/* as C strings */
	int			stored;			/* how many of them no directory supplies */
	bool		is_copy;		/* is the first line data unless it has names? */
} DeclaredFields;

/* Returns the first of some files that is not blank, as pandas leaves one for no data. */
extern const MatchedFile *csv_dialect_choose_file(ObjectStore *store, FileList files,
												  List *options);

/*
 * Returns a palloc'd copy of the options for text_file_open(), to which delimiter, header and, if
 * necessary, skip and skip_empty_rows have been added unless they were given.  Raises 22P04 if the
 * file has two readings.  Malformed lines are left for the reader to report.
 */
extern List *csv_dialect_detect(ObjectStore *store, const MatchedFile *source, List *options,
								const DeclaredFields *declared);

#endif							/* LAKE_CSV_DIALECT_H */
