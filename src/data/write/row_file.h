/*
 * A Parquet writer for the rows of a table, which can shred their variants.
 *
 * The functions behave like their namesakes in parquet_writer.h.  They can also throw CORRUPT or
 * UNSUPPORTED for a variant that has to be shredded, as late as row_file_finish().
 */
#ifndef LAKE_ROW_FILE_H
#define LAKE_ROW_FILE_H

#include "parquet/write/parquet_writer.h"

typedef struct RowFile RowFile;

/*
 * Creates a writer in arena for the children of root, which parquet_fields_create() has made.  The
 * other arguments are borrowed.  If shreds_variants is set, the first rows decide which fields of
 * each top-level variant get columns.
 */
extern RowFile *row_file_create(LakeArena *arena, OutputFile *output, const ParquetField *root,
								const ParquetWriterOptions *options, bool shreds_variants);

/* Might a writer with these arguments shred a variant? */
extern bool row_file_shreds(const ParquetField *root, bool shreds_variants);

/* Appends rows whose variants are not shredded. */
extern void row_file_write(RowFile *file, const LakeVector *const *columns,
						   const uint32_t *selection, uint32_t count);

/* Appends most of a row group.  The writer must not shred variants. */
extern void row_file_copy(RowFile *file, const ParquetFile *source, int row_group,
						  const LakeBitmap *deleted);

/* Estimates the size of the file so far, in bytes. */
extern uint64_t row_file_size(const RowFile *file);

/* Returns the bytes of memory that a flush would release. */
extern size_t row_file_held_bytes(const RowFile *file);

/* Writes the buffered rows as a row group. */
extern void row_file_flush(RowFile *file);

/* Writes the remaining rows, of which there must have been one, and the footer. */
extern const ParquetTotals *row_file_finish(RowFile *file);

#endif							/* LAKE_ROW_FILE_H */
