/*
 * Converting the rows of a query to lines of JSON or CSV.
 *
 * Results are palloc'd, end with a newline, and are in the encoding of the file.
 */
#ifndef LAKE_EXPORT_TEXT_H
#define LAKE_EXPORT_TEXT_H

#include "executor/tuptable.h"

typedef struct CsvExport CsvExport;
typedef struct JsonExport JsonExport;

/* Prepares to write an object for each row, in the current memory context. */
extern JsonExport *export_json_create(TupleDesc desc);

/* The slot must be deformed. */
extern char *export_json_line(const JsonExport *export, TupleTableSlot *slot);

/* Validates COPY's options, which must include FORMAT csv.  Borrows desc. */
extern CsvExport *export_csv_create(TupleDesc desc, List *options);

/* Returns "" without the option HEADER. */
extern const char *export_csv_header(const CsvExport *csv);

/* The slot must be deformed. */
extern char *export_csv_line(const CsvExport *csv, TupleTableSlot *slot);

#endif							/* LAKE_EXPORT_TEXT_H */
