/*
 * Converting the rows of Parquet files for COPY FROM.
 */
#ifndef LAKE_COPY_PARQUET_H
#define LAKE_COPY_PARQUET_H

#include "commands/copy.h"

#include "pg/copy/copy_input.h"

typedef struct CopyParquet CopyParquet;

/*
 * Binds each column of a COPY to the field in names[].  Raises 42703 if no file has it while a
 * field has no column.  With is_exact, all fields must be used, and no value is rounded.  The
 * result is palloc'd, and borrows the arguments.
 */
extern CopyParquet *copy_parquet_create(CopyFromState parser, CopyInput *input, char *const *names,
										bool is_exact);

/* Starts to read the input's current file. */
extern void copy_parquet_begin(CopyParquet *rows);

/*
 * Sets those columns, in arrays that have the table's layout, or returns false at the end of the
 * file.  The values last until the next call, or until the current memory context is reset.
 * Output functions run in text_context, which the caller resets.
 */
extern bool copy_parquet_next(CopyParquet *rows, MemoryContext text_context, Datum *values,
							  bool *nulls);

#endif							/* LAKE_COPY_PARQUET_H */
