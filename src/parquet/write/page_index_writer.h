/*
 * Serialization of the Parquet page index, which lets readers skip pages. A
 * chunk's column index holds the bounds of its pages, and its offset index
 * their locations. Both are buffered until all row groups are written.
 */
#ifndef LAKE_PAGE_INDEX_WRITER_H
#define LAKE_PAGE_INDEX_WRITER_H

#include "base/bytes.h"
#include "parquet/format/parquet.h"
#include "parquet/write/file_layout.h"

/* The serialized column indexes and offset indexes of all chunks so far. */
typedef struct PageIndexWriter
{
	LakeBuffer	columns;
	LakeBuffer	offsets;
} PageIndexWriter;

/*
 * Serializes the indexes of a chunk's count data pages (PageIndex.md) and
 * records their positions in *chunk. offset is the file offset of the first
 * data page. The column index is omitted if a page has values but no bounds.
 */
extern void page_index_add(PageIndexWriter *writer, const ParquetField *field,
						   const PageRecord *pages, uint32_t count,
						   int64_t offset, ChunkRecord *chunk);

#endif							/* LAKE_PAGE_INDEX_WRITER_H */
