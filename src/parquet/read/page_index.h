/*
 * Reading and validating the page index, which consists of the offset index
 * (page locations) and the column index (page bounds and NULL counts).
 */
#ifndef LAKE_PAGE_INDEX_H
#define LAKE_PAGE_INDEX_H

#include "parquet/format/file_metadata.h"
#include "parquet/format/parquet.h"

/*
 * Page index of one column chunk: the first row and the statistics of each
 * data page.  Parquet format: PageIndex.md.
 */
typedef struct ParquetPageIndex ParquetPageIndex;

/* A column index or offset index larger than this is ignored. */
#define PARQUET_MAX_INDEX_BYTES		((size_t) 4 << 20)

/*
 * Reads a field's page index into arena.  Returns NULL if the index is
 * missing, too large, malformed or inconsistent with the footer, or if field
 * is not a leaf outside any list or map.
 */
extern ParquetPageIndex *parquet_page_index_read(const ParquetFile *file,
												 LakeArena *arena,
												 int row_group,
												 const ParquetField *field);

/* Returns the number of data pages, which is at least 1. */
extern int	parquet_page_index_count(const ParquetPageIndex *index);

/*
 * Returns a page's first row, relative to the row group.  If page equals the
 * page count, return the number of rows in the row group.
 */
extern int64_t parquet_page_index_row(const ParquetPageIndex *index, int page);

/*
 * Fills *statistics for one page; value_count is its number of rows.  The
 * bounds point into index, and arena is unused.
 */
extern void parquet_page_index_statistics(const ParquetPageIndex *index,
										  LakeArena *arena, int page,
										  ParquetStatistics *statistics);

/*
 * Reads a chunk's offset index into arena (parquet.thrift, OffsetIndex).
 * Returns NULL if it is missing, invalid or unreliable.  In the result,
 * offsets and rows strictly increase, and pages are disjoint and lie within
 * the chunk.
 */
extern const OffsetIndex *offset_index_read(const ParquetFile *file,
											LakeArena *arena, int row_group,
											const ParquetNode *leaf);

/* Returns the page containing row, which is relative to the row group. */
extern uint32_t offset_index_find(const OffsetIndex *index, uint64_t row);

#endif							/* LAKE_PAGE_INDEX_H */
