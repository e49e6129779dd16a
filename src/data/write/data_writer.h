/*
 * Writing of rows to partitioned Parquet data files.
 *
 * A DataWriter routes rows to one open Parquet file per partition, starts a
 * new file at the target size, and limits the memory that open files use.  New
 * files are tracked as uncommitted files until the transaction syncs them.
 */
#ifndef LAKE_DATA_WRITER_H
#define LAKE_DATA_WRITER_H

#include "base/roaring/bitmap.h"
#include "compute/transform.h"
#include "data/write/open_files.h"
#include "table/changes.h"
#include "table/task.h"
#include "types/row_buffer.h"
#include "types/value.h"
#include "types/vector.h"

typedef struct DataWriter DataWriter;

/*
 * Throws UNSUPPORTED if data files cannot be written for the table's schema
 * and default partition spec.  arena is only used for temporary memory.
 */
extern void data_writer_check(LakeArena *arena, const WriteOptions *write);

/*
 * Creates a data writer in arena.  *options is copied, but everything it
 * points to must outlive the writer.  Throws UNSUPPORTED in the cases that
 * data_writer_check detects.
 */
extern DataWriter *data_writer_create(LakeArena *arena,
									  const DataWriterOptions *options);

/* Returns a struct of the columns that the writer expects.  The writer owns it. */
extern const LakeType *data_writer_row_type(const DataWriter *writer);

/*
 * Writes count rows, partitioning them by the default spec.  selection lists
 * the row numbers; NULL means 0 ..  count - 1.  columns has one vector per
 * field of write->schema, then the two lineage columns if row_ids is set, in
 * the layouts of batch.h.  The vectors are needed only during the call.
 * Throws LIMIT if the partition values are too large.
 */
extern void data_writer_write(DataWriter *writer, const LakeVector *const *columns,
							  const uint32_t *selection, uint32_t count);

/*
 * Writes rows to a given partition of any spec, as when rewriting a file.
 * The rows are passed as for data_writer_write and are not checked against the
 * partition.  partition is copied; spec must outlive the results.
 */
extern void data_writer_write_to(DataWriter *writer, const LakePartitionSpec *spec,
								 const LakeValue *partition,
								 const LakeVector *const *columns,
								 const uint32_t *selection, uint32_t count);

/*
 * Writes rows first ..  end - 1 of a row buffer, skipping the positions in
 * "without" (which may be NULL) and partitioning by the default spec.  If
 * there are many partitions, rows are grouped across batches to avoid writing
 * only a few at a time.
 */
extern void data_writer_write_buffer(DataWriter *writer, RowBuffer *buffer,
									 uint64_t first, uint64_t end,
									 const LakeBitmap *without);

/*
 * Writes the rows of a task's file whose positions are not in deleted, by copying the pages that
 * keep all rows.  Returns their number, or -1 without writing any if that is impossible or not
 * worthwhile.  Also throws the errors of reading the file.
 */
extern int64_t data_writer_copy(DataWriter *writer, const ScanTask *task,
								const LakeBitmap *deleted);

/* Returns the memory used by the open files, in bytes. */
extern size_t data_writer_held_bytes(const DataWriter *writer);

/* Are rows waiting in temporary files because they exceed sort_memory? */
extern bool data_writer_has_spilled(const DataWriter *writer);

/*
 * Writes any rows that were collected for sorting, closes the open files and
 * returns all *count files in creation order.  The result is in the writer's
 * arena.  No more rows may be written.
 */
extern const WrittenFile *const *data_writer_finish(DataWriter *writer, int *count);

/*
 * Discards all of the writer's files, including finished ones, from the
 * store's uncommitted files.  Never throws.  The writer cannot be used
 * afterwards.
 */
extern void data_writer_cancel(DataWriter *writer);

#endif							/* LAKE_DATA_WRITER_H */
