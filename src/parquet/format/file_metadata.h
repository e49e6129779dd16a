/*
 * The parsed form of a Parquet file's metadata: schema nodes, row groups,
 * column chunks and page locations.  Private to src/parquet.
 */
#ifndef LAKE_FILE_METADATA_H
#define LAKE_FILE_METADATA_H

#include "io/store.h"
#include "parquet/format/parquet.h"

/*
 * A schema field and its levels.  Every ParquetField read from a file is the
 * first member of a ParquetNode.
 *
 * A definition level below "defined" means that the field is NULL, or that an
 * ancestor is NULL or empty.  For lists and maps, "repeated" is the
 * repetition level that starts another element of the current list, and a
 * definition level of at least "element" means that an element exists.  For
 * leaves, "defined" and "repeated" are the maximum levels.
 */
typedef struct ParquetNode
{
	ParquetField field;
	uint16_t	defined;
	uint16_t	repeated;
	uint16_t	element;
	/* leaves below this node: first_leaf .. first_leaf + leaf_count - 1 */
	int			first_leaf;
	int			leaf_count;
} ParquetNode;

/* Returns the node of a field, which must belong to a ParquetFile. */
static inline const ParquetNode *
parquet_node(const ParquetField *field)
{
	return (const ParquetNode *) field;
}

/* Unsupported feature that prevents reading a column chunk */
typedef enum ParquetUnsupported
{
	PARQUET_UNSUPPORTED_NONE,
	PARQUET_UNSUPPORTED_ENCRYPTED,
	PARQUET_UNSUPPORTED_EXTERNAL	/* its pages are in another file */
} ParquetUnsupported;

/* Byte range of an index or bloom filter; all zero if there is none */
typedef struct ParquetExtent
{
	int64_t		offset;			/* in the file */
	int64_t		size;
} ParquetExtent;

/* Column chunk metadata, unvalidated until parquet_chunk_check() is called */
typedef struct ParquetChunk
{
	int64_t		value_count;	/* number of levels, including NULLs */
	int64_t		data_offset;	/* file offset of the first data page */
	int64_t		dict_offset;	/* file offset of the dictionary, or 0 */
	int64_t		size;			/* bytes of all pages with their headers */
	int64_t		plain_size;		/* the same uncompressed; only a hint */
	LakeBytes	statistics;		/* Thrift, in the footer; empty if absent */
	int32_t		physical;
	int32_t		codec;			/* CompressionCodec in parquet.thrift */
	ParquetUnsupported unsupported;
	ParquetExtent column_index;
	ParquetExtent offset_index;
	ParquetExtent bloom;		/* size is 0 if only the offset is known */
	LakeBytes	kept_bloom;		/* its bitset; see parquet_bloom_keep() */
} ParquetChunk;

typedef struct ParquetRowGroup
{
	int64_t		rows;
	int64_t		first_row;
	int64_t		offset;			/* see parquet_row_group_offset() */
	ParquetChunk *chunks;		/* one per leaf */
} ParquetRowGroup;

typedef struct ParquetProperty
{
	const char *key;
	const char *value;
} ParquetProperty;

struct ParquetFile
{
	InputFile  *file;			/* borrowed */
	uint64_t	data_end;		/* file offset of the footer */
	/* cached end of the file, starting at tail_offset; may be empty */
	uint64_t	tail_offset;
	LakeBytes	tail;
	int64_t		rows;
	int			row_group_count;
	ParquetRowGroup *row_groups;
	/* schema */
	int			field_count;
	const ParquetField **fields;
	int			leaf_count;
	const ParquetNode **leaves;
	bool		has_field_ids;
	/* per leaf, whether a known order is declared; NULL without column orders */
	bool	   *ordered;
	uint32_t	property_count;
	ParquetProperty *properties;
	const char *created_by;		/* NULL when absent */
	struct BloomKeeper *keeper; /* see parquet_bloom_keep(); or NULL */
};

/* Offset index entry for one data page */
typedef struct PageLocation
{
	uint64_t	offset;			/* file offset of the page header */
	uint64_t	end;			/* end offset; only a hint, as writers differ */
	uint64_t	first_row;		/* in the row group */
} PageLocation;

/* Locations of a chunk's data pages. There is always one starting at row 0. */
typedef struct OffsetIndex
{
	uint32_t	count;
	PageLocation *pages;		/* count entries plus an end sentinel */
} OffsetIndex;

enum
{
	PAGE_DATA,
	PAGE_INDEX,
	PAGE_DICTIONARY,
	PAGE_DATA_V2
};

#endif							/* LAKE_FILE_METADATA_H */
