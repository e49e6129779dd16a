/*
 * Copying a column of a Parquet row group to a writer, without encoding its unchanged pages again.
 */
#ifndef LAKE_PAGE_COPIER_H
#define LAKE_PAGE_COPIER_H

#include "base/roaring/bitmap.h"
#include "parquet/write/nested_writer.h"

/* Did this writer create the file, with exactly these top-level fields? */
extern bool page_copier_accepts(const ParquetFile *file, const ParquetField *const *fields,
								int count);

/*
 * Adds the rows of a top-level column in a row group to node, except for the positions in deleted.
 * page_copier_accepts() must have approved the file.  Throws the errors of parquet_reader_read()
 * and leaf_writer_add().
 */
extern void page_copier_run(const WriterNode *node, ParquetWorkspace *workspace,
							const ParquetFile *file, int row_group, int column,
							const LakeBitmap *deleted);

#endif							/* LAKE_PAGE_COPIER_H */
