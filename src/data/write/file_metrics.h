/*
 * Conversion of Parquet writer statistics to the metrics stored in manifests.
 */
#ifndef LAKE_FILE_METRICS_H
#define LAKE_FILE_METRICS_H

#include "parquet/write/writer_options.h"
#include "table/changes.h"

/*
 * Returns the metrics and Bloom filter options of a primitive field, or NULL
 * if it has none.  The result points into write->columns.
 */
extern const ColumnWriteOptions *write_options_column(const WriteOptions *write,
													  int32_t field_id);

/*
 * Records the row count, size and row groups of a finished file, allocating in
 * arena.
 */
extern void file_totals_set(LakeArena *arena, WrittenFile *file,
							const ParquetTotals *totals);

/*
 * Records the totals of a finished file and the column metrics that the write
 * options request, allocating in arena.
 */
extern void file_metrics_set(LakeArena *arena, WrittenFile *file,
							 const WriteOptions *write,
							 const ParquetTotals *totals);

/*
 * Sets a column's bounds, in arena.  One that cannot be truncated is omitted, and so are those that
 * uuid_bounds_change_sign() describes.
 */
extern void file_metrics_set_bounds(LakeArena *arena, ColumnMetrics *metrics,
									const LakeType *type, const ColumnWriteOptions *options,
									LakeValue lower, LakeValue upper);

#endif							/* LAKE_FILE_METRICS_H */
