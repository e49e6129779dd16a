/*
 * Writers for data files, position delete files and deletion vectors.
 *
 * A FileSink routes rows to one open Parquet file per partition, starts a new
 * file at the target size, and limits the memory that open files use.  New
 * files stay in the store's put set (its uncommitted files) until the
 * transaction syncs them.
 */
#ifndef LAKE_FILE_SINK_H
#define LAKE_FILE_SINK_H

#include "base/roaring/bitmap.h"
#include "io/store.h"
#include "types/batch.h"
#include "table/changes.h"
#include "types/row_buffer.h"

typedef struct FileSinkOptions
{
	LakeStore  *store;			/* must have a put set */
	const WriteOptions *write;
	const char *file_prefix;	/* files are <prefix>-<n>.parquet */
	int		   *file_number;	/* next <n>; incremented for each file */
	size_t		memory_limit;	/* soft limit for open files, in bytes */
	/* Do _row_id and _last_updated_sequence_number follow the columns? */
	bool		row_ids;		/* preserves row lineage in v3 rewrites */
} FileSinkOptions;

typedef struct FileSink FileSink;

/*
 * Throws UNSUPPORTED if data files cannot be written for the table's schema and
 * default partition spec.  arena is only used for temporary memory.
 */
extern void file_sink_check(LakeArena *arena, const WriteOptions *write);

/*
 * Creates a data writer in arena.  *options is copied, but everything it
 * points to must outlive the writer.  Throws UNSUPPORTED in the cases that
 * file_sink_check detects.
 */
extern FileSink *file_sink_create(LakeArena *arena,
								  const FileSinkOptions *options);

/*
 * Writes count rows, partitioning them by the default spec.  selection lists
 * the row numbers; NULL means 0 ..  count - 1.  columns has one vector per
 * field of write->schema, then the two lineage columns if row_ids is set, in
 * the layouts of batch.h.  The vectors are needed only during the call.
 * Throws LIMIT if the partition values are too large.
 */
extern void file_sink_write(FileSink *sink, const LakeVector *const *columns,
							const uint32_t *selection, uint32_t count);

/*
 * Writes rows to a given partition of any spec, as when rewriting a file.
 * The rows are passed as for file_sink_write and are not checked against the
 * partition.  partition is copied; spec must outlive the results.
 */
extern void file_sink_write_to(FileSink *sink, const LakePartitionSpec *spec,
							   const LakeValue *partition,
							   const LakeVector *const *columns,
							   const uint32_t *selection, uint32_t count);

/*
 * Writes rows first ..  end - 1 of a row store, skipping the positions in
 * "without" (which may be NULL) and partitioning by the default spec.  If
 * there are many partitions, rows are grouped across batches to avoid writing
 * only a few at a time.
 */
extern void file_sink_write_store(FileSink *sink, RowStore *store,
								  uint64_t first, uint64_t end,
								  const LakeBitmap *without);

/* Returns the memory used by the open files, in bytes. */
extern size_t file_sink_held_bytes(const FileSink *sink);

/*
 * Closes the open files and returns all *count files in creation order.  The
 * result is in the writer's arena.  No more rows may be written.
 */
extern const WrittenFile *const *file_sink_finish(FileSink *sink, int *count);

/*
 * Discards all of the writer's files, including finished ones, from the
 * store's put set.  Never throws.  The writer cannot be used afterwards.
 */
extern void file_sink_cancel(FileSink *sink);

/*
 * Returns the metrics and Bloom filter options of a primitive field, or NULL
 * if it has none.  The result points into write->columns.
 */
extern const ColumnWriteOptions *write_options_column(const WriteOptions *write,
													  int32_t field_id);

/* ---- partition_values.c ---- */

/*
 * Throws OUT_OF_RANGE if the last row of the store has no partition in the spec.
 * That happens when truncate rounds a negative decimal down to more digits than
 * its type has.  Source columns that the store lacks are not checked.
 */
extern void partition_check_last_row(const LakePartitionSpec *spec,
									 RowStore *store);

/* ---- delete_sink.c ---- */

/* The deleted rows of a data file.  Pass at most one entry per data file. */
typedef struct FileDeletes
{
	const char *path;			/* exactly as in the manifest */
	const LakePartitionSpec *spec;
	const LakeValue *partition;
	const LakeBitmap *positions;	/* not empty */
} FileDeletes;

/*
 * Writes position delete files (format version 2) for count entries in any
 * order.  Each data file or each partition, according to deletes_by_file,
 * gets its own delete files, split at the target size.  Returns *file_count
 * files in arena, which borrow the specs and partitions of the entries.
 *
 * Iceberg spec, "Position Delete Files".
 */
extern const WrittenFile *const *position_deletes_write(LakeArena *arena,
														const FileSinkOptions *options,
														const FileDeletes *deletes,
														int count,
														int *file_count);

/*
 * Writes count deletion vectors (format version 3) to one Puffin file, or
 * nothing if count is 0.  Returns one WrittenFile per entry, in input order
 * and in arena; they borrow the specs and partitions of the entries.  Throws
 * LIMIT if a vector or the footer is too large.
 *
 * Iceberg spec, "Deletion Vectors".
 */
extern const WrittenFile *const *deletion_vectors_write(LakeArena *arena,
														const FileSinkOptions *options,
														const FileDeletes *deletes,
														int count);

#endif							/* LAKE_FILE_SINK_H */
