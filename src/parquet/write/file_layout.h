/*
 * Locations, sizes and statistics of the pages, column chunks and row groups
 * written so far, from which the page index and the footer are built.
 */
#ifndef LAKE_FILE_LAYOUT_H
#define LAKE_FILE_LAYOUT_H

#include "parquet/format/file_metadata.h"
#include "parquet/write/bounds_writer.h"

typedef struct PageRecord
{
	uint64_t	size;			/* bytes in the file, including the header */
	int64_t		first_row;		/* relative to the row group */
	int64_t		null_count;
	int64_t		nan_count;
	bool		is_null;		/* does the page contain only NULLs? */
	EncodedBound bounds[2];
} PageRecord;

/* A chunk's metadata, kept in the writer's arena for the footer. */
typedef struct ChunkRecord
{
	int64_t		offset;			/* file offset of the first page */
	int64_t		data_offset;	/* file offset of the first data page */
	bool		has_dictionary;
	bool		is_compressed;
	int64_t		size;
	int64_t		plain_size;		/* uncompressed bytes, including headers */
	int64_t		value_count;	/* number of entries, including NULLs */
	int64_t		null_count;
	int64_t		nan_count;
	EncodedBound bounds[2];
	int32_t		coded_pages;
	int32_t		plain_pages;
	ParquetExtent bloom;
	/* These offsets are relative to the buffers of PageIndexWriter. */
	ParquetExtent column_index; /* size is 0 if there is none */
	ParquetExtent offset_index;
} ChunkRecord;

typedef struct GroupRecord
{
	int64_t		rows;
	ChunkRecord *chunks;		/* one per leaf */
} GroupRecord;

/* Must the statistics of this leaf count NaNs? */
static inline bool
counts_nans(const ParquetField *field)
{
	return field->layout == VECTOR_F32 || field->layout == VECTOR_F64;
}

#endif							/* LAKE_FILE_LAYOUT_H */
