/*
 * Public interface for reading and writing Parquet files: footer, schema,
 * statistics, page indexes, bloom filters and column vectors.
 *
 * Schemas and vectors are normalized: a list has one child and a map has two,
 * whichever legacy layout the file uses.  Values keep their physical
 * representation, except for decimals and half-precision floats (see
 * ParquetField.layout).  The caller interprets all other logical types.
 *
 * A "leaf" is a primitive field, which Parquet stores as one column chunk per
 * row group.  Row groups, columns, pages and rows are numbered from 0, and
 * callers must pass valid numbers.  Functions that access the file can throw
 * I/O errors in addition to the errors listed here.
 */
#ifndef LAKE_PARQUET_H
#define LAKE_PARQUET_H

#include "runtime/runtime.h"
#include "types/vector.h"
#include "codec/codec.h"
#include "io/store.h"

typedef enum ParquetPhysical
{
	PARQUET_BOOLEAN,
	PARQUET_INT32,
	PARQUET_INT64,
	PARQUET_INT96,
	PARQUET_FLOAT,
	PARQUET_DOUBLE,
	PARQUET_BYTE_ARRAY,
	PARQUET_FIXED_LEN_BYTE_ARRAY
} ParquetPhysical;

typedef enum ParquetLogical
{
	PARQUET_LOGICAL_NONE,
	PARQUET_LOGICAL_STRING,
	PARQUET_LOGICAL_ENUM,
	PARQUET_LOGICAL_JSON,
	PARQUET_LOGICAL_BSON,
	PARQUET_LOGICAL_UUID,
	PARQUET_LOGICAL_DATE,
	PARQUET_LOGICAL_TIME,		/* unit, utc */
	PARQUET_LOGICAL_TIMESTAMP,	/* unit, utc */
	PARQUET_LOGICAL_INTEGER,	/* bits, is_signed */
	PARQUET_LOGICAL_DECIMAL,	/* precision, scale */
	PARQUET_LOGICAL_FLOAT16,
	PARQUET_LOGICAL_INTERVAL,
	PARQUET_LOGICAL_UNKNOWN,	/* always NULL */
	PARQUET_LOGICAL_GEOMETRY,
	PARQUET_LOGICAL_GEOGRAPHY,
	/* annotations of groups */
	PARQUET_LOGICAL_LIST,
	PARQUET_LOGICAL_MAP,
	PARQUET_LOGICAL_VARIANT
} ParquetLogical;

typedef enum ParquetUnit
{
	PARQUET_MILLIS,
	PARQUET_MICROS,
	PARQUET_NANOS
} ParquetUnit;

typedef enum ParquetShape
{
	PARQUET_PRIMITIVE,
	PARQUET_STRUCT,				/* zero or more children */
	PARQUET_LIST,				/* children[0] is the element */
	PARQUET_MAP					/* children are the key and, if the file
								 * stores one, the value */
} ParquetShape;

typedef struct ParquetField ParquetField;
struct ParquetField
{
	const char *name;
	int32_t		field_id;		/* -1 if the file has none */
	ParquetShape shape;
	bool		optional;		/* field is nullable */
	ParquetLogical logical;
	/* PARQUET_PRIMITIVE only */
	ParquetPhysical physical;
	int32_t		type_length;	/* FIXED_LEN_BYTE_ARRAY size in bytes */
	int32_t		precision;		/* for DECIMAL */
	int32_t		scale;
	ParquetUnit unit;			/* for TIME and TIMESTAMP */
	bool		utc;
	int32_t		bits;			/* for INTEGER */
	bool		is_signed;
	int			leaf;			/* column chunk index; -1 for a group */

	/*
	 * Vector layout.  Booleans and numbers use BOOL, I32, I64, F32 or F64,
	 * following the physical type.  FLOAT16 uses F32.  A DECIMAL stored as a
	 * byte array uses I64 up to precision 18, and I128 above that.  INT96 and
	 * other byte arrays use BYTES.
	 */
	VectorLayout layout;
	int			child_count;
	ParquetField *const *children;
	const ParquetField *parent; /* NULL at top level */
};

typedef struct ParquetFile ParquetFile;

/* Exceeding any of these limits throws LAKE_ERROR_LIMIT. */
#define PARQUET_MAX_FOOTER_BYTES	((size_t) 256 << 20)
#define PARQUET_MAX_PAGE_BYTES		((size_t) 512 << 20)
/* total size of one reader's buffers for decompressed pages */
#define PARQUET_MAX_HELD_BYTES		((uint64_t) 2 << 30)
#define PARQUET_MAX_SCHEMA_NODES	100000
#define PARQUET_MAX_NESTING			200
/* list elements per leaf in one read, counting NULLs and empty lists */
#define PARQUET_MAX_BATCH_LEVELS	((uint32_t) 1 << 27)

/*
 * Read and validate the footer (parquet.thrift, FileMetaData).  The result is
 * allocated in arena and borrows file, which the caller must keep open.
 * Throws CORRUPT for a malformed footer, UNSUPPORTED for an encrypted footer
 * or unknown physical type, and LIMIT for an oversized footer or schema.
 */
extern ParquetFile *parquet_file_open(LakeArena *arena, LakeFile *file);

/*
 * Reuse a parsed footer with another handle on that file, without any I/O.
 * Returns a shallow copy in arena; parsed and file must outlive it.
 */
extern ParquetFile *parquet_file_attach(LakeArena *arena,
										const ParquetFile *parsed,
										LakeFile *file);

/* Return the total number of rows in all row groups. */
extern int64_t parquet_file_rows(const ParquetFile *file);

/* Return the number of row groups. */
extern int	parquet_file_row_groups(const ParquetFile *file);

/*
 * Return the number of top-level fields and point *fields at them, in schema
 * order.  The array belongs to file.
 */
extern int	parquet_file_fields(const ParquetFile *file,
								const ParquetField *const **fields);

/* Return true if any field, at any depth, has a field ID. */
extern bool parquet_file_has_field_ids(const ParquetFile *file);

/*
 * Look up key in the footer's key-value metadata.  Returns a string owned by
 * file, or NULL if the key is absent.
 */
extern const char *parquet_file_metadata(const ParquetFile *file,
										 const char *key);

/* Return the writer's name and version (owned by file), or NULL if absent. */
extern const char *parquet_file_created_by(const ParquetFile *file);

/* Return the number of rows in a row group. */
extern int64_t parquet_row_group_rows(const ParquetFile *file, int row_group);

/* Return the position in the file of a row group's first row. */
extern int64_t parquet_row_group_first_row(const ParquetFile *file,
										   int row_group);

/*
 * Return the byte offset of a row group's first page.  An offset that is out
 * of order or beyond the data is replaced by the previous group's (0 for the
 * first group), so the results never decrease.
 */
extern int64_t parquet_row_group_offset(const ParquetFile *file,
										int row_group);

/*
 * Return the compressed size in bytes of a field's column chunks in a row
 * group.  Chunks with an impossible size count as zero.
 */
extern int64_t parquet_row_group_field_bytes(const ParquetFile *file,
											 int row_group,
											 const ParquetField *field);

/*
 * Row group or page statistics for a leaf that is not inside a list or map.
 * Unreliable bounds are omitted, for example if their sort order is undefined
 * or min > max.
 */
typedef struct ParquetStatistics
{
	int64_t		value_count;	/* rows, NULLs included */
	int64_t		null_count;		/* -1 if unknown */

	/*
	 * Minimum and maximum, as a two-element vector in the field's layout; a
	 * missing bound is NULL.  String and binary bounds may be truncated, so
	 * they need not occur in the data.  Floating-point bounds ignore NaN,
	 * which may be present regardless of them.
	 */
	LakeVector	bounds;
	bool		has_min;
	bool		has_max;
} ParquetStatistics;

/*
 * Fill *statistics from the footer (parquet.thrift, Statistics).  The bounds
 * are allocated in arena, but byte arrays point into the footer.  Throws
 * CORRUPT for malformed Thrift data, and INTERNAL unless field is a leaf
 * outside any list or map.
 */
extern void parquet_statistics_get(const ParquetFile *file, LakeArena *arena,
								   int row_group, const ParquetField *field,
								   ParquetStatistics *statistics);

/* ---- page index and bloom filters ---- */

/*
 * Page index of one column chunk: the first row and the statistics of each
 * data page.  Parquet format: PageIndex.md.
 */
typedef struct ParquetPageIndex ParquetPageIndex;

/* A column index or offset index larger than this is ignored. */
#define PARQUET_MAX_INDEX_BYTES		((size_t) 4 << 20)

/*
 * Read a field's page index into arena.  Returns NULL if the index is
 * missing, too large, malformed or inconsistent with the footer, or if field
 * is not a leaf outside any list or map.
 */
extern ParquetPageIndex *parquet_page_index_read(const ParquetFile *file,
												 LakeArena *arena,
												 int row_group,
												 const ParquetField *field);

/* Return the number of data pages, which is at least 1. */
extern int	parquet_page_index_count(const ParquetPageIndex *index);

/*
 * Return a page's first row, relative to the row group.  If page equals the
 * page count, return the number of rows in the row group.
 */
extern int64_t parquet_page_index_row(const ParquetPageIndex *index, int page);

/*
 * Fill *statistics for one page; value_count is its number of rows.  The
 * bounds point into index, and arena is unused.
 */
extern void parquet_page_index_statistics(const ParquetPageIndex *index,
										  LakeArena *arena, int page,
										  ParquetStatistics *statistics);

/*
 * Split-block bloom filter of one column chunk.  Parquet format:
 * BloomFilter.md.
 */
typedef struct ParquetBloom ParquetBloom;

#define PARQUET_MAX_BLOOM_BYTES		((size_t) 128 << 20)

/*
 * Open a leaf's bloom filter.  The result is allocated in arena and borrows
 * file, from which blocks are read on demand.  Returns NULL if the filter is
 * missing, malformed, of an unknown kind or larger than
 * PARQUET_MAX_BLOOM_BYTES.
 */
extern ParquetBloom *parquet_bloom_read(const ParquetFile *file,
										LakeArena *arena, int row_group,
										const ParquetField *field);

/*
 * Return false if value is definitely absent from the column chunk.  value
 * must be PLAIN-encoded for the leaf's physical type, without a length prefix
 * for byte arrays.  May read from the file.
 */
extern bool parquet_bloom_may_contain(ParquetBloom *bloom, LakeBytes value);

/*
 * A reader returns column vectors from one row group at a time.  Each column
 * (a top-level field) advances independently.  Pages are fetched and
 * decompressed on demand, so skipping rows is cheap.
 */
typedef struct ParquetReader ParquetReader;

typedef struct ParquetReaderCounters
{
	uint64_t	pages_read;
	uint64_t	pages_skipped;	/* never decompressed */
	uint64_t	held_bytes;		/* current size of page buffers */
} ParquetReaderCounters;

/*
 * Create a reader in arena for the given top-level fields of file, which must
 * outlive it.  Later calls identify a column by its index in columns.
 */
extern ParquetReader *parquet_reader_create(LakeArena *arena,
											const ParquetFile *file,
											const ParquetField *const *columns,
											int column_count);

/*
 * Position all columns at the start of a row group, invalidating earlier
 * vectors.  Throws CORRUPT for invalid column chunk metadata, and UNSUPPORTED
 * for a chunk that needs an unsupported feature such as encryption.
 */
extern void parquet_reader_begin(ParquetReader *reader, int row_group);

/* rows first .. end - 1 of a row group */
typedef struct ParquetRows
{
	int64_t		first;
	int64_t		end;
} ParquetRows;

/*
 * Start a row group as parquet_reader_begin() does, declaring that only the
 * given row ranges will be read (all rows if count is 0).  With an offset
 * index, this avoids fetching unneeded pages.  The caller must still skip the
 * rows between ranges.  The ranges must be sorted and disjoint, and are
 * borrowed until the next row group begins.
 */
extern void parquet_reader_begin_rows(ParquetReader *reader, int row_group,
									  const ParquetRows *ranges, int count);

/*
 * Finish the current row group, if any.  Where an offset index was loaded,
 * the remaining pages are counted as skipped.
 */
extern void parquet_reader_end(ParquetReader *reader);

/*
 * Read the next count rows of a column.  The vector belongs to the reader and
 * is valid until that column is next read or skipped, or another row group
 * begins.  Its dictionaries remain valid until another row group begins.
 *
 * Throws CORRUPT, UNSUPPORTED or LIMIT if a page cannot be decoded, and
 * INTERNAL if fewer than count rows remain in the row group.
 */
extern const LakeVector *parquet_reader_read(ParquetReader *reader, int column,
											 uint32_t count);

/*
 * Skip count rows of a column; the work is deferred until its next read.
 * Throws INTERNAL if fewer than count rows remain in the row group.
 */
extern void parquet_reader_skip(ParquetReader *reader, int column,
								uint64_t count);

/* Return the number of rows a column has read or skipped in this row group. */
extern uint64_t parquet_reader_position(const ParquetReader *reader,
										int column);

/* Return the reader's live counters, which cover all row groups so far. */
extern const ParquetReaderCounters *parquet_reader_counters(
															const ParquetReader *reader);

/* ---- writing ---- */

/*
 * Codec state and page buffers that a writer needs only during a call.  Any
 * number of writers can share one workspace.
 */
typedef struct ParquetWorkspace ParquetWorkspace;

/* Create a workspace in arena, which must outlive the writers that use it. */
extern ParquetWorkspace *parquet_workspace_create(LakeArena *arena);

typedef struct ParquetWriterOptions
{
	ParquetWorkspace *workspace;	/* NULL to create a private one */
	LakeCodec	codec;
	int32_t		level;
	uint64_t	row_group_bytes;	/* target size after compression */
	size_t		page_bytes;		/* target size before compression */
	uint32_t	page_rows;		/* maximum rows per page */
	size_t		dictionary_bytes;	/* size limit per dictionary; 0 disables
									 * dictionaries */
	const char *created_by;
	int			metadata_count; /* number of key-value pairs */
	const char *const *metadata;	/* key, value, key, value, ... */

	/*
	 * One flag per leaf, in schema order, requesting a bloom filter; NULL for
	 * none.  Ignored for booleans and half-precision floats.
	 */
	const bool *bloom;
	double		bloom_fpp;
	size_t		bloom_max_bytes;	/* size limit per filter */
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

typedef struct ParquetWriter ParquetWriter;

/*
 * Create a writer in arena for count top-level fields.  The caller sets each
 * field's name, field_id, shape, optional, children, and logical and physical
 * types with their parameters.  output, fields and options are borrowed.
 * Lists and maps use the three-level layout of LogicalTypes.md.  Throws
 * UNSUPPORTED for a struct with no fields.
 */
extern ParquetWriter *parquet_writer_create(LakeArena *arena,
											LakeOutput *output,
											const ParquetField *const *fields,
											int count,
											const ParquetWriterOptions *options);

/*
 * Append the count rows whose indexes are in selection, or the first count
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

/* Estimate the file size so far in bytes, including buffered rows. */
extern uint64_t parquet_writer_size(const ParquetWriter *writer);

/*
 * Return the bytes of memory used by buffered rows, which a flush would
 * release.  This excludes the workspace (about four pages).
 */
extern size_t parquet_writer_held_bytes(const ParquetWriter *writer);

/* Write the buffered rows as a row group and release their memory. */
extern void parquet_writer_flush(ParquetWriter *writer);

/*
 * Write any buffered rows, the page index and the footer.  The caller must
 * then finish the output.  Returns totals allocated in the writer's arena.  A
 * file with no rows has no row groups.
 */
extern const ParquetTotals *parquet_writer_finish(ParquetWriter *writer);

#endif							/* LAKE_PARQUET_H */
