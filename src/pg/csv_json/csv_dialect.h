/*
 * Detecting the delimiter, the title and the header of a CSV file.
 */
#ifndef LAKE_CSV_DIALECT_H
#define LAKE_CSV_DIALECT_H

#include "nodes/pg_list.h"

#include "io/file_pattern.h"

/*
 * Returns a palloc'd copy of the options for text_file_open(), to which delimiter, header and, if
 * necessary, skip have been added unless they were given.  declared has the names of the table's
 * columns, if any, as C strings.  Sends a NOTICE for each uncertain choice.  Malformed lines are
 * left for the reader to report.
 */
extern List *csv_dialect_detect(ObjectStore *store, const MatchedFile *source, List *options,
								List *declared);

#endif							/* LAKE_CSV_DIALECT_H */
