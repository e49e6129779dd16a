/*
 * Writing the rows of a query to one file, or dividing them among several.
 */
#ifndef LAKE_EXPORT_FILES_H
#define LAKE_EXPORT_FILES_H

#include "executor/tuptable.h"

#include "pg/copy/copy_output.h"

typedef struct ExportFiles ExportFiles;

/*
 * Starts to write Parquet, JSON or CSV, in the output's memory context.  desc must be blessed.
 * All of these functions can raise the errors of copy_output_begin().
 */
extern ExportFiles *export_files_begin(CopyOutput *output, TupleDesc desc);

/* Adds the row in a deformed slot. */
extern void export_files_row(ExportFiles *files, TupleTableSlot *slot);

/* Adds a result of parquet_writer_pack() to an export that is not split, and returns its rows. */
extern int64 export_files_packed(ExportFiles *files, const bytea *packed);

/* Writes the remaining rows.  The caller must then call copy_output_finish(). */
extern void export_files_finish(ExportFiles *files);

#endif							/* LAKE_EXPORT_FILES_H */
