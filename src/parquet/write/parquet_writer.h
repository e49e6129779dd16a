/*
 * Top level of the Parquet writer: creates a writer for each leaf column,
 * divides rows into row groups and lays out the file. Each row group is
 * followed by its Bloom filters; the page indexes and the footer come last.
 */
#ifndef LAKE_PARQUET_WRITER_H
#define LAKE_PARQUET_WRITER_H

#include "base/roaring/bitmap.h"
#include "io/store.h"
#include "parquet/format/parquet.h"
#include "parquet/write/writer_options.h"
#include "types/vector.h"

/* Creates a workspace in arena, which must outlive the writers that use it. */
extern ParquetWorkspace *parquet_workspace_create(LakeArena *arena);

/* Returns the number of leaves, and thus of column chunks, in a field. */
extern int	parquet_writer_count_leaves(const ParquetField *field);

typedef struct ParquetWriter ParquetWriter;

/*
 * Creates a writer in arena for count top-level fields.  The caller sets each
 * field's name, field_id, shape, optional, children, and logical and physical
 * types with their parameters.  output, fields and options are borrowed.
 * Lists and maps use the three-level layout of LogicalTypes.md.  Throws
 * UNSUPPORTED for a struct with no fields.
 */
extern ParquetWriter *parquet_writer_create(LakeArena *arena,
											OutputFile *output,
											const ParquetField *const *fields,
											int count,
											const ParquetWriterOptions *options);

/*
 * Appends the count rows whose indexes are in selection, or the first count
 * rows if selection is NULL.  columns has one vector per top-level field,
 * laid out as described at ParquetField.layout.
 *
 * Throws INTERNAL for a NULL in a required field, and LIMIT if a value makes
 * a page exceed PARQUET_MAX_PAGE_BYTES.  A decimal that exceeds its precision
 * throws OUT_OF_RANGE when its page is completed, which can be as late as
 * parquet_writer_finish().
 */
extern void parquet_writer_write(ParquetWriter *writer,
								 const LakeVector *const *columns,
								 const uint32_t *selection, uint32_t count);

/*
 * Begins a row group with the rows of one in a file, except for the positions in deleted.  This
 * is much faster than parquet_writer_write() if few pages lose a row.  page_copier_accepts() must
 * have approved the file.  Throws like parquet_reader_read() and parquet_writer_write().
 */
extern void parquet_writer_copy(ParquetWriter *writer, const ParquetFile *file, int row_group,
								const LakeBitmap *deleted);

/* Estimates the file size so far in bytes, including buffered rows. */
extern uint64_t parquet_writer_size(const ParquetWriter *writer);

/*
 * Returns the bytes of memory used by buffered rows, which a flush would
 * release.  This excludes the workspace (about four pages).
 */
extern size_t parquet_writer_held_bytes(const ParquetWriter *writer);

/* Writes the buffered rows as a row group and releases their memory. */
extern void parquet_writer_flush(ParquetWriter *writer);

/*
 * Like parquet_writer_flush(), but appends the row group to out, without Bloom filters, for another
 * process of the same program.  A writer whose row groups all end in this way needs no output.
 */
extern void parquet_writer_pack(ParquetWriter *writer, LakeBuffer *out);

/*
 * Writes a row group that a writer with the same fields and codec has packed, and returns the
 * number of its rows.  The bytes are trusted.  The totals of the leaves do not include them.
 */
extern int64_t parquet_writer_add_packed(ParquetWriter *writer, const uint8_t *packed);

/*
 * Writes any buffered rows, the page index and the footer.  The caller must
 * then finish the output.  Returns totals allocated in the writer's arena.  A
 * file with no rows has no row groups.
 */
extern const ParquetTotals *parquet_writer_finish(ParquetWriter *writer);

#endif							/* LAKE_PARQUET_WRITER_H */
