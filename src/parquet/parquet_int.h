/*
 * Internal interfaces of the Parquet reader: Thrift decoding, the parsed
 * footer, and three layers of data access.  PageStream fetches and
 * decompresses pages, LeafReader decodes their levels and values, and
 * nested_build() assembles leaves into list, map and struct vectors.
 *
 * A "leaf" is what Parquet calls a column.  A "column" of a ParquetReader is
 * a top-level field, which can contain many leaves.
 */
#ifndef LAKE_PARQUET_INT_H
#define LAKE_PARQUET_INT_H

#include "base/bytes.h"
#include "codec/codec.h"
#include "parquet/encoding/encoding.h"
#include "parquet/format/parquet.h"

/* ---- Thrift compact protocol ---- */

enum
{
	THRIFT_STOP,
	THRIFT_TRUE,
	THRIFT_FALSE,
	THRIFT_BYTE,
	THRIFT_I16,
	THRIFT_I32,
	THRIFT_I64,
	THRIFT_DOUBLE,
	THRIFT_BINARY,
	THRIFT_LIST,
	THRIFT_SET,
	THRIFT_MAP,
	THRIFT_STRUCT,
	THRIFT_UUID
};

/*
 * A field header.  Initialize it to {0} before reading each struct, because
 * field IDs are delta-encoded.
 */
typedef struct ThriftField
{
	int			type;
	int32_t		id;
} ThriftField;

/*
 * Unless noted otherwise, these functions advance the cursor and throw
 * CORRUPT if the input is truncated, malformed or of the wrong type.  field
 * is the header obtained from thrift_next() or thrift_list().
 */

/* Read the next field header. Returns false at the end of the struct. */
extern bool thrift_next(ByteCursor *cursor, ThriftField *field);

/* Read an integer of any Thrift width. */
extern int64_t thrift_i64(ByteCursor *cursor, const ThriftField *field);

/* Read an integer of any Thrift width; its value must fit in 32 bits. */
extern int32_t thrift_i32(ByteCursor *cursor, const ThriftField *field);

/*
 * Return a boolean field's value, which is stored in its header.  Not usable
 * for list elements.
 */
extern bool thrift_bool(ByteCursor *cursor, const ThriftField *field);

/* Read a string or binary value. The result points into the input. */
extern LakeBytes thrift_binary(ByteCursor *cursor, const ThriftField *field);

/* Check that field is a struct; the caller then reads its fields. */
extern void thrift_struct(ByteCursor *cursor, const ThriftField *field);

/*
 * Read a list or set header and return the element count, which never exceeds
 * the remaining bytes.  Sets *element to the header with which to read each
 * element.
 */
extern uint32_t thrift_list(ByteCursor *cursor, const ThriftField *field,
							ThriftField *element);

/* Skip a field's value, including any nested values. */
extern void thrift_skip(ByteCursor *cursor, const ThriftField *field);

/*
 * Return true if bytes starts with a complete, well-formed struct.  Never
 * throws.  After this check, a caller can avoid errors by testing each
 * field's type before reading it.
 */
extern bool thrift_is_struct(LakeBytes bytes);

/*
 * Store the size in bytes of the struct at the cursor in *size, without
 * moving the cursor.  Returns false if the struct is truncated.
 */
extern bool thrift_measure_struct(const ByteCursor *cursor, size_t *size);

/* ---- footer ---- */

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

/* Return the node of a field, which must belong to a ParquetFile. */
static inline const ParquetNode *
parquet_node(const ParquetField *field)
{
	return (const ParquetNode *) field;
}

/* Unsupported feature that prevents reading a column chunk */
typedef enum ParquetRefusal
{
	PARQUET_REFUSE_NONE,
	PARQUET_REFUSE_ENCRYPTED,
	PARQUET_REFUSE_ELSEWHERE	/* its pages are in another file */
} ParquetRefusal;

/* Byte range of an index or bloom filter; all zero if there is none */
typedef struct ParquetPlace
{
	int64_t		offset;			/* in the file */
	int64_t		size;
} ParquetPlace;

/* Column chunk metadata, unvalidated until parquet_chunk_check() is called */
typedef struct ParquetChunk
{
	int64_t		value_count;	/* number of levels, including NULLs */
	int64_t		data_offset;	/* file offset of the first data page */
	int64_t		dict_offset;	/* file offset of the dictionary, or 0 */
	int64_t		size;			/* bytes of all pages with their headers */
	LakeBytes	statistics;		/* Thrift, in the footer; empty if absent */
	int32_t		physical;
	int32_t		codec;			/* CompressionCodec in parquet.thrift */
	ParquetRefusal refusal;
	ParquetPlace column_index;
	ParquetPlace offset_index;
	ParquetPlace bloom;			/* size is 0 if only the offset is known */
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
	LakeFile   *file;			/* borrowed */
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
	/* per leaf, whether TYPE_ORDER is declared; NULL without column orders */
	bool	   *ordered;
	uint32_t	property_count;
	ParquetProperty *properties;
	const char *created_by;		/* NULL when absent */
};

/*
 * Return true if created_by names application (such as "parquet-mr") with a
 * version older than major.minor.patch.  A missing or unparsable version
 * counts as older.
 */
extern bool parquet_written_before(const ParquetFile *file,
								   const char *application, int major,
								   int minor, int patch);

/*
 * Validate a column chunk against the schema, row count and file size, and
 * return the byte range [*start, *end) of its pages.  Throws CORRUPT on a
 * mismatch, and UNSUPPORTED if the chunk is encrypted, is in another file or
 * holds decimals wider than DECIMAL_MAX_PRECISION.
 */
extern void parquet_chunk_check(const ParquetFile *file, int row_group,
								const ParquetNode *leaf, uint64_t *start,
								uint64_t *end);

/*
 * Get a chunk's declared byte range [*start, *end) without throwing.  Returns
 * false unless the range is valid and lies before the footer.
 */
extern bool parquet_chunk_place(const ParquetFile *file,
								const ParquetChunk *chunk, uint64_t *start,
								uint64_t *end);

/*
 * Fetch a byte range.  *bytes points into the cached end of the file if
 * possible; otherwise it is allocated in arena.  Returns false if the range
 * is invalid, extends into the footer or exceeds limit bytes.
 */
extern bool parquet_file_bytes(const ParquetFile *file, LakeArena *arena,
							   const ParquetPlace *place, size_t limit,
							   LakeBytes *bytes);

/* ---- bounds ---- */

/* Return true if Parquet defines a sort order for the field's type. */
extern bool bounds_have_order(const ParquetField *field);

/*
 * Return true if a leaf's min_value and max_value are usable: its type has a
 * sort order and the footer declares it (parquet.thrift, ColumnOrder).
 */
extern bool bounds_are_ordered(const ParquetFile *file,
							   const ParquetField *field);

/*
 * Decode min and max (data is NULL if absent) into the caller's two-element
 * array values, in the field's layout.  Byte arrays are not copied.  Sets
 * nulls[i] to 1 for an absent or unusable bound.  Returns false if a bound is
 * invalid for the type or min > max.
 */
extern bool bounds_decode(const ParquetField *field, LakeBytes min,
						  LakeBytes max, void *values, uint8_t nulls[2]);

/* Point *statistics at the output of bounds_decode(), without copying it. */
extern void statistics_set_bounds(ParquetStatistics *statistics,
								  const ParquetField *field,
								  const void *values, const uint8_t nulls[2]);

/* Return true if decoded bound *a sorts after *b in the field's order. */
extern bool bounds_are_inverted(const ParquetField *field, const void *a,
								const void *b);

/* ---- page index ---- */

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

/*
 * Read a chunk's offset index into arena (parquet.thrift, OffsetIndex).
 * Returns NULL if it is missing, invalid or unreliable.  In the result,
 * offsets and rows strictly increase, and pages are disjoint and lie within
 * the chunk.
 */
extern const OffsetIndex *offset_index_read(const ParquetFile *file,
											LakeArena *arena, int row_group,
											const ParquetNode *leaf);

/* Return the page containing row, which is relative to the row group. */
extern uint32_t offset_index_find(const OffsetIndex *index, uint64_t row);

/* ---- schema ---- */

enum
{
	REPETITION_REQUIRED,
	REPETITION_OPTIONAL,
	REPETITION_REPEATED
};

/* Legacy map annotation, which has no ParquetLogical value */
#define LOGICAL_MAP_KEY_VALUE	(PARQUET_LOGICAL_VARIANT + 1)

/* One entry of the footer's flat schema list, before normalization */
typedef struct SchemaElement
{
	const char *name;
	int32_t		physical;		/* -1 for a group */
	int32_t		type_length;
	int32_t		repetition;
	int32_t		child_count;
	int32_t		field_id;
	int			logical;		/* ParquetLogical, LOGICAL_MAP_KEY_VALUE */
	int32_t		precision;
	int32_t		scale;
	ParquetUnit unit;
	bool		utc;
	int32_t		bits;
	bool		is_signed;
} SchemaElement;

/*
 * Parse a Thrift SchemaElement into *element, which must be zeroed.  The name
 * is copied into arena.  Throws CORRUPT for invalid input and UNSUPPORTED for
 * an unknown physical type.
 */
extern void parquet_element_read(LakeArena *arena, ByteCursor *cursor,
								 SchemaElement *element);

/*
 * Throw CORRUPT if a primitive's logical type has invalid parameters or is
 * not allowed on its physical type (LogicalTypes.md).
 */
extern void parquet_element_check(const SchemaElement *element);

/* Return the vector layout of a primitive type; see ParquetField.layout. */
extern VectorLayout parquet_layout(ParquetPhysical physical, int logical,
								   int32_t precision);

/*
 * Parse the footer's schema list and set the schema members of *file,
 * allocating in arena.  Throws CORRUPT for an invalid schema, UNSUPPORTED for
 * an unknown physical type, and LIMIT if the schema is too large or too deep.
 */
extern void parquet_schema_read(LakeArena *arena, ByteCursor *cursor,
								const ThriftField *field, ParquetFile *file);

/* ---- pages ---- */

typedef struct PageHeader
{
	int32_t		type;			/* PAGE_DATA, ... */
	uint32_t	size;			/* uncompressed bytes, including levels */
	uint32_t	stored_size;	/* bytes in the file */
	bool		has_crc;
	uint32_t	crc;
	uint32_t	value_count;	/* levels, or entries of a dictionary */
	int32_t		encoding;
	/* v1 data pages only */
	int32_t		def_encoding;
	int32_t		rep_encoding;
	/* v2 data pages only */
	uint32_t	row_count;
	uint32_t	def_size;
	uint32_t	rep_size;
	bool		compressed;
	uint64_t	offset;			/* file offset just past the header */
} PageHeader;

enum
{
	PAGE_DATA,
	PAGE_INDEX,
	PAGE_DICTIONARY,
	PAGE_DATA_V2
};

/* Reusable buffer holding one decompressed page */
typedef struct Page
{
	struct Page *next;
	LakeArena  *arena;			/* holds reconstructed byte arrays */
	uint8_t    *bytes;
	size_t		capacity;		/* without PARQUET_PAGE_SLACK */
	size_t		size;
} Page;

/* Sorted, disjoint ranges of the rows that the caller will read */
typedef struct RowRanges
{
	int			count;			/* 0: all rows */
	const ParquetRows *ranges;
} RowRanges;

/*
 * Iterator over the pages of one column chunk.  File reads go through a
 * read-ahead buffer, called the window.
 */
typedef struct PageStream
{
	LakeArena  *arena;			/* owns the buffers */
	LakeFile   *file;
	CodecContext *context;		/* shared by all leaves of the reader */
	ParquetReaderCounters *counters;	/* owned by the reader */
	LakeCodec	codec;
	bool		always_compressed;	/* ignore is_compressed in v2 headers */
	uint64_t	pos;			/* file offset of the next header */
	uint64_t	end;			/* file offset of the chunk's end */
	/* If both are set, read-ahead avoids pages with no wanted rows. */
	const OffsetIndex *index;
	RowRanges	wanted;
	uint8_t    *window;
	size_t		window_capacity;
	uint64_t	window_offset;	/* in the file */
	size_t		window_len;
	Page	   *spare;			/* pages not in use */
} PageStream;

/*
 * Initialize a stream that allocates its buffers in arena.  context and
 * counters are borrowed.
 */
extern void page_stream_init(PageStream *stream, LakeArena *arena,
							 CodecContext *context,
							 ParquetReaderCounters *counters);

/*
 * Start on the chunk at bytes [start, end) of file, which is borrowed.  codec
 * is a CompressionCodec value from parquet.thrift.  Clears the stream's
 * offset index and wanted ranges.
 */
extern void page_stream_begin(PageStream *stream, LakeFile *file,
							  int32_t codec, uint64_t start, uint64_t end);

/* Return true if the start of the next page is already in the window. */
extern bool page_stream_is_ahead(const PageStream *stream);

/*
 * Read the next page header and advance past the page.  Returns false at the
 * end of the chunk.  Throws CORRUPT for an invalid header, and LIMIT if the
 * page exceeds PARQUET_MAX_PAGE_BYTES.
 */
extern bool page_stream_next(PageStream *stream, PageHeader *header);

/*
 * Fetch and decompress the page last returned by page_stream_next().  The
 * contents are followed by PARQUET_PAGE_SLACK zero bytes and remain valid
 * until page_stream_recycle().  Throws CORRUPT for a bad checksum or
 * contents, and LIMIT if the reader would exceed PARQUET_MAX_HELD_BYTES.
 */
extern Page *page_stream_load(PageStream *stream, const PageHeader *header);

/* Return a linked list of pages (possibly NULL) to the stream for reuse. */
extern void page_stream_recycle(PageStream *stream, Page *pages);

/* ---- a leaf's values ---- */

/*
 * Accumulates the values of one vector.  It holds dictionary codes as long as
 * every contributing page is dictionary-encoded, and values otherwise.
 */
typedef struct ValueSink
{
	bool		empty;			/* nothing has been added yet */
	const LakeDictionary *dict; /* non-NULL if holding codes */
	uint32_t   *codes;
	size_t		codes_capacity; /* bytes */
	uint8_t    *values;
	size_t		values_capacity;
} ValueSink;

typedef struct LeafReader
{
	LakeArena  *arena;			/* reader's arena, for reusable buffers */
	LakeArena  *chunk_arena;	/* holds the dictionary and offset index */
	const ParquetFile *file;
	const ParquetNode *node;
	ParquetReaderCounters *counters;
	PageStream	stream;
	LakeDictionary *dict;		/* chunk's dictionary; NULL until loaded */
	Page	   *dict_page;		/* backs the dictionary's byte arrays */
	uint64_t	start;			/* file offset of the chunk */
	int			row_group;
	uint64_t	row;			/* next row, before applying pending */
	uint64_t	pending;		/* rows to skip before the next read */
	/* levels in pages after the current one; an upper bound after a seek */
	uint64_t	unread;

	/*
	 * The offset index is loaded on demand.  next_page is the number of the
	 * page that leaf_announce() reports.  has_sought records that a seek has
	 * relied on the index; see leaf_doubt_index().
	 */
	bool		asked_index;
	bool		has_sought;
	const OffsetIndex *index;
	uint32_t	next_page;
	/* state of the current page; page is NULL before the first is opened */
	bool		announced;		/* header describes the next data page */
	PageHeader	header;
	uint64_t	header_offset;
	Page	   *page;
	Page	   *retired;		/* earlier pages the vector points into */
	uint32_t	left;			/* levels not yet decoded in this page */
	LevelDecoder rep;
	LevelDecoder def;
	bool		coded;
	CodeDecoder codes;
	ValueDecoder values;
	/* the values last read */
	ValueSink	sink;
	LakeBytes  *raw;			/* byte arrays before conversion */
	size_t		raw_capacity;	/* bytes */
	/* flat columns: the result vector */
	uint8_t    *nulls;
	size_t		nulls_capacity;
	LakeVector	vector;
	/* nested columns: levels decoded ahead of their values */
	uint16_t   *block_reps;
	uint16_t   *block_defs;
	uint32_t	block_len;
	uint32_t	block_pos;
	/* nested columns: levels of the last read, whose values are in sink */
	uint16_t   *reps;
	uint16_t   *defs;
	size_t		reps_capacity;	/* bytes */
	size_t		defs_capacity;
	uint32_t	level_count;
	uint32_t	value_count;
} LeafReader;

/*
 * Initialize a reader for the leaf node, allocating its buffers in arena.
 * file, node, context and counters are borrowed.
 */
extern void leaf_init(LeafReader *leaf, LakeArena *arena,
					  const ParquetFile *file, const ParquetNode *node,
					  CodecContext *context, ParquetReaderCounters *counters);

/*
 * Start on the leaf's chunk in row_group, releasing the previous pages and
 * dictionary.  wanted->ranges is borrowed.  Throws the errors of
 * parquet_chunk_check().
 */
extern void leaf_begin(LeafReader *leaf, int row_group,
					   const RowRanges *wanted);

/* Count the remaining pages as skipped, if an offset index is loaded. */
extern void leaf_end(LeafReader *leaf);

/*
 * Skip the pending rows and read count rows of a top-level primitive.  The
 * vector belongs to leaf and is valid until the next read or leaf_begin().
 * Throws CORRUPT, UNSUPPORTED or LIMIT if a page cannot be decoded.
 */
extern const LakeVector *leaf_read_flat(LeafReader *leaf, uint32_t count);

/*
 * Skip the pending rows and read the given number of rows into leaf->reps,
 * defs and sink, setting level_count and value_count.  The results are valid
 * until the next call.  Throws page decoding errors, and LIMIT above
 * PARQUET_MAX_BATCH_LEVELS levels.
 */
extern void leaf_read_levels(LeafReader *leaf, uint32_t rows);

/* Throw CORRUPT if levels remain after the row group's last row was read. */
extern void leaf_check_end(const LeafReader *leaf);

/*
 * Begin a new batch: empty the sink and release the pages that were retained
 * for the previous batch.
 */
extern void leaf_start(LeafReader *leaf);

/*
 * Read the header of the next nonempty data page into leaf->header, loading
 * any dictionary page on the way.  That page stays "announced" until
 * leaf_pass() or leaf_open() consumes it.  Throws CORRUPT if no page remains.
 */
extern void leaf_announce(LeafReader *leaf);

/* Skip the announced page without decompressing it. */
extern void leaf_pass(LeafReader *leaf);

/*
 * Load the announced page and initialize its level and value decoders.
 * Throws CORRUPT, UNSUPPORTED or LIMIT if the page cannot be decoded.
 */
extern void leaf_open(LeafReader *leaf);

/* Return true if more values are expected after the current page. */
extern bool leaf_has_more(const LeafReader *leaf);

/*
 * Use the offset index to jump to the page containing the first row after the
 * pending ones, reducing leaf->pending accordingly.  Does not move if no
 * index is in use or that row is in the current page.
 */
extern void leaf_seek(LeafReader *leaf);

/*
 * Handle a mismatch between the offset index and the pages: discard the
 * index, or throw CORRUPT if a seek has already relied on it.
 */
extern void leaf_doubt_index(LeafReader *leaf);

/*
 * Decode count non-NULL values of the current page into the sink, starting at
 * slot "at".  The sink grows as needed.
 */
extern void leaf_take_values(LeafReader *leaf, uint32_t at, uint32_t count);

/* Skip count non-NULL values of the current page, but not their levels. */
extern void leaf_skip_values(LeafReader *leaf, uint64_t count);

/*
 * Grow buffer in the leaf's arena to at least size bytes, preserving its
 * contents and updating *capacity.  Returns its possibly new address, which
 * is never NULL, even for size 0.
 */
extern void *leaf_reserve(LeafReader *leaf, void *buffer, size_t *capacity,
						  size_t size);

/*
 * Convert count byte arrays of a DECIMAL or FLOAT16 field into the caller's
 * array out, in the field's layout.  Throws CORRUPT if a decimal does not fit
 * that layout.
 */
extern void values_convert(const ParquetField *field, const LakeBytes *raw,
						   void *out, uint32_t count);

/* Return true if the field's decoded values need values_convert(). */
extern bool values_need_conversion(const ParquetField *field);

/*
 * Expand values in place to leave gaps for NULLs.  slots has count slots of
 * width bytes (1, 4, 8 or 16), of which the first "dense" hold values.  These
 * move to the slots where nulls[i] is 0; the other slots are zeroed.
 */
extern void values_spread(void *slots, size_t width, const uint8_t *nulls,
						  uint32_t count, uint32_t dense);

/*
 * Store the dictionary values for count validated codes in out.  Byte arrays
 * still point into the dictionary.  An empty dictionary yields zeros.
 */
extern void values_look_up(const LakeDictionary *dict, const uint32_t *codes,
						   void *out, uint32_t count);

/* ---- a field's vectors ---- */

/*
 * Assemble the vector of a nested top-level field.  leaves holds the field's
 * leaf readers, each of which must have just read "rows" rows with
 * leaf_read_levels().  The result is allocated in arena but can point into
 * the leaves' buffers.  Throws CORRUPT for inconsistent levels, and
 * UNSUPPORTED for a list or map with no leaves.
 */
extern LakeVector *nested_build(LakeArena *arena, const ParquetNode *node,
								LeafReader *leaves, uint32_t rows);

#endif							/* LAKE_PARQUET_INT_H */
