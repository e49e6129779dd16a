/*
 * Options of the Parquet writer, and the totals it reports for a finished
 * file.
 */
#ifndef LAKE_WRITER_OPTIONS_H
#define LAKE_WRITER_OPTIONS_H

#include "codec/codec.h"
#include "parquet/format/parquet.h"
#include "types/vector.h"

/*
 * Codec state and page buffers that a writer needs only during a call.  Any
 * number of writers can share one workspace.
 */
typedef struct ParquetWorkspace ParquetWorkspace;

/* The Bloom filters of one leaf */
typedef struct ParquetBloomOptions
{
	double		fpp;			/* false positive probability; 0 for no
								 * filters */
	size_t		max_bytes;		/* size limit per filter */
	bool		unless_ordered; /* omit it where the chunk's bounds can serve */

	/* If not 0, a row group ends once its filter has this many values. */
	size_t		max_values;
} ParquetBloomOptions;

typedef struct ParquetWriterOptions
{
	ParquetWorkspace *workspace;	/* NULL to create a private one */
	LakeCodec	codec;
	int32_t		level;
	uint64_t	row_group_bytes;	/* target size after compression */
	size_t		page_bytes;		/* target size before compression */
	uint32_t	page_rows;		/* maximum rows per page */
	bool		wants_short_pages;	/* for strings, where they cost little? */
	size_t		dictionary_bytes;	/* size limit per dictionary; 0 disables
									 * dictionaries */
	const char *created_by;
	int			metadata_count; /* number of key-value pairs */
	const KeyValue *metadata;

	/*
	 * One element per leaf, in schema order; NULL for no Bloom filters.
	 * Ignored for booleans and half-precision floats.
	 */
	const ParquetBloomOptions *bloom;
} ParquetWriterOptions;

/* Whole-file statistics for one leaf, allocated in the writer's arena */
typedef struct ParquetLeafTotals
{
	const ParquetField *field;
	int64_t		size;			/* compressed bytes, headers included */
	int64_t		value_count;	/* values, NULLs included */
	int64_t		null_count;
	int64_t		nan_count;		/* 0 unless floating-point */

	/*
	 * Untruncated minimum and maximum, as a two-element vector in the field's
	 * layout, ignoring NULL and NaN.  Bytes compare as unsigned, decimals
	 * numerically.  A zero minimum is -0.0 and a zero maximum is +0.0.  Not
	 * available for leaves inside lists or maps.
	 */
	LakeVector	bounds;
	bool		has_bounds;
} ParquetLeafTotals;

typedef struct ParquetTotals
{
	int64_t		row_count;
	int64_t		size;			/* file size in bytes */
	int			row_group_count;
	const int64_t *row_group_offsets;	/* in bytes, ascending */
	int			leaf_count;
	const ParquetLeafTotals *leaves;	/* in schema order */
} ParquetTotals;

#endif							/* LAKE_WRITER_OPTIONS_H */
