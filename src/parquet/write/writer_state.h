/*
 * Internal declarations of the Parquet writer.
 *
 * A "leaf" is a primitive column, and a "chunk" is its data in one row group.
 * An "entry" is a pair of repetition and definition levels; it has a value
 * unless it represents a NULL or an empty list. A "code" is a dictionary
 * index, and a "coded" page is dictionary-encoded. "Bounds" are minimum and
 * maximum statistics: side 0 is the minimum and side 1 the maximum.
 *
 * Values pass through three forms. Gathered values are a dense array in the
 * field's vector layout, with byte arrays as LakeBytes. Buffered values are
 * copies held for a page or dictionary: byte arrays are already PLAIN-encoded,
 * but numbers stay native so that their bounds are cheap to compute. When the
 * page is finished, numbers are PLAIN-encoded too.
 *
 * Functions with an "out" argument append to that caller-owned buffer.
 */
#ifndef LAKE_PARQUET_WRITER_H
#define LAKE_PARQUET_WRITER_H

#include "parquet/parquet_int.h"

/* ---- thrift_writer.c: compact protocol ---- */

/* maximum struct nesting; a schema element's TimeUnit, the deepest, needs 6 */
#define THRIFT_OUTPUT_DEPTH 8

/*
 * Encoder state. Set out and zero the rest to start writing the fields of the
 * outermost struct.
 */
typedef struct ThriftOutput
{
	LakeBuffer *out;
	int			depth;
	int32_t		last[THRIFT_OUTPUT_DEPTH];	/* previous field ID per depth */
} ThriftOutput;

/* Write a scalar as field "id" of the current struct. */
extern void thrift_write_bool(ThriftOutput *output, int32_t id, bool value);
extern void thrift_write_byte(ThriftOutput *output, int32_t id, int8_t value);
extern void thrift_write_i32(ThriftOutput *output, int32_t id, int32_t value);
extern void thrift_write_i64(ThriftOutput *output, int32_t id, int64_t value);

/* Write len bytes as a binary field. */
extern void thrift_write_binary(ThriftOutput *output, int32_t id,
								const void *data, size_t len);

/* Write a null-terminated string as a binary field. */
extern void thrift_write_text(ThriftOutput *output, int32_t id,
							  const char *text);

/*
 * Begin a list field whose elements have the given THRIFT_ type. The caller
 * must then append exactly count elements with the thrift_add functions.
 */
extern void thrift_write_list(ThriftOutput *output, int32_t id, int type,
							  size_t count);

/* Begin a struct field. Throws INTERNAL beyond THRIFT_OUTPUT_DEPTH. */
extern void thrift_begin(ThriftOutput *output, int32_t id);

/* End the current struct. The outermost struct must be ended too. */
extern void thrift_end(ThriftOutput *output);

/* Write an empty struct field, as used for many union members. */
extern void thrift_write_empty(ThriftOutput *output, int32_t id);

/* Append a scalar element to the current list. */
extern void thrift_add_bool(ThriftOutput *output, bool value);
extern void thrift_add_integer(ThriftOutput *output, int64_t value);
extern void thrift_add_binary(ThriftOutput *output, const void *data,
							  size_t len);
extern void thrift_add_text(ThriftOutput *output, const char *text);

/*
 * Begin a struct as a list element; close it with thrift_end. Throws INTERNAL
 * beyond THRIFT_OUTPUT_DEPTH.
 */
extern void thrift_add_struct(ThriftOutput *output);

/* ---- hybrid_writer.c ---- */

/* Append an unsigned LEB128 varint. */
extern void hybrid_write_varint(LakeBuffer *out, uint64_t value);

/*
 * Append count values in the RLE/bit-packing hybrid encoding (Encodings.md),
 * without a length prefix. Each value must fit in width bits, 0 to 32.
 */
extern void hybrid_write(LakeBuffer *out, const uint32_t *values, size_t count,
						 int width);

/* Append one RLE run: count repetitions of a value of width bits. */
extern void hybrid_write_run(LakeBuffer *out, uint32_t value, uint64_t count,
							 int width);

/* ---- value_writer.c ---- */

/* types for accessing the bit pattern of either an integer or a float */
typedef uint32_t Bits32 __attribute__((may_alias));
typedef uint64_t Bits64 __attribute__((may_alias));

typedef enum ValueKind
{
	KIND_1,						/* booleans */
	KIND_4,						/* 4 bytes: integers, floats */
	KIND_8,
	KIND_16,					/* wide decimals */
	KIND_BYTES,					/* length-prefixed byte arrays */
	KIND_FIXED					/* fixed-length byte arrays */
} ValueKind;

/* Return how a leaf's values are buffered. Throws INTERNAL if not a leaf. */
extern ValueKind value_kind(const ParquetField *field);

/*
 * Append count buffered numbers or booleans in the PLAIN encoding of the
 * field's physical type (Encodings.md, "Plain"). Throws INTERNAL for
 * VECTOR_BYTES, whose buffered values are already encoded.
 */
extern void values_encode(const ParquetField *field, const void *values,
						  size_t count, LakeBuffer *out);

/* Is the field's buffered form identical to its PLAIN encoding? */
extern bool values_are_plain(const ParquetField *field);

/*
 * Return the size of a PLAIN value in bytes. For KIND_BYTES this covers only
 * the length prefix; for booleans and BYTE_ARRAY decimals it is an upper
 * bound.
 */
extern size_t value_plain_width(const ParquetField *field);

/*
 * Return a dense array of count non-NULL values of a primitive vector,
 * resolving its dictionary if it has one. rows lists their indexes; if it is
 * NULL, they are consecutive from "first". The result points into the vector
 * or into scratch, which is overwritten.
 */
extern const void *values_gather(const LakeVector *vector,
								 const uint32_t *rows, uint32_t first,
								 uint32_t count, LakeBuffer *scratch);

/*
 * Append count gathered values in buffered form. Throws LIMIT if
 * variable-length values total more than PARQUET_MAX_PAGE_BYTES.
 */
extern void values_append(const ParquetField *field, ValueKind kind,
						  const void *values, uint32_t count, LakeBuffer *out);

/* ---- dictionary_writer.c ---- */

typedef struct DictWriter
{
	LakeArena  *arena;
	ValueKind	kind;
	uint32_t	width;			/* bytes per entry, except for KIND_BYTES */
	size_t		limit;			/* maximum size of values, in bytes */
	uint64_t   *slots;			/* hash << 32 | (code + 1), or 0 if free */
	int			slot_bits;
	uint32_t	count;			/* number of distinct values */
	LakeBuffer	values;			/* buffered values, in code order */
	LakeBuffer	starts;			/* KIND_BYTES: uint32_t offsets into values */
} DictWriter;

/* Initialize a dictionary in arena, to hold at most limit bytes of values. */
extern void dict_init(DictWriter *dict, LakeArena *arena,
					  const ParquetField *field, size_t limit);

/*
 * Store the codes of count gathered values in codes[], copying new values into
 * the dictionary. Returns false if the dictionary is full or has too many hash
 * collisions. In that case this call's additions are removed, but the hash
 * table is left stale, so dict_add must not be called again.
 */
extern bool dict_add(DictWriter *dict, const void *values, uint32_t count,
					 uint32_t *codes);

/* Append the values of count codes, in buffered form. */
extern void dict_look_up(const DictWriter *dict, const uint32_t *codes,
						 size_t count, LakeBuffer *out);

/*
 * Return the number of bytes that dict_look_up would append. Counting may stop
 * early once the result exceeds limit.
 */
extern size_t dict_measure(const DictWriter *dict, const uint32_t *codes,
						   size_t count, size_t limit);

/* Free the hash table. Codes can still be looked up, but not added. */
extern void dict_close(DictWriter *dict);

/* ---- bounds_writer.c ---- */

typedef union BoundValue
{
	LakeInt128	wide;
	LakeBytes	bytes;
	int64_t		i64;
	int32_t		i32;
	double		f64;
	float		f32;
	uint8_t		u8;
} BoundValue;

/* Minimum and maximum of a set of values, in the field's vector layout. */
typedef struct Bounds
{
	bool		is_set;
	BoundValue	values[2];		/* byte arrays are borrowed or held in store */
	LakeBuffer	store[2];
} Bounds;

/* Initialize empty bounds that will copy byte arrays into arena. */
extern void bounds_init(Bounds *bounds, LakeArena *arena);

/*
 * Compute the bounds of count buffered values. Byte array bounds point into
 * values. NaNs are excluded and counted in *nan_count; is_set is false if no
 * other value exists.
 */
extern void bounds_find(const ParquetField *field, ValueKind kind,
						const LakeBuffer *values, size_t count,
						Bounds *bounds, uint64_t *nan_count);

/*
 * Extend bounds to include "by", copying any byte arrays. bounds must have
 * been initialized with bounds_init.
 */
extern void bounds_widen(const ParquetField *field, Bounds *bounds,
						 const Bounds *by);

/* Throw OUT_OF_RANGE if a decimal bound exceeds the field's precision. */
extern void bounds_check(const ParquetField *field, const Bounds *bounds);

/* Longer string and binary bounds are truncated to this many bytes. */
#define BOUND_BYTES 64
/* A bound that cannot be truncated is omitted if it is longer than this. */
#define BOUND_MAX_BYTES 4096

typedef struct EncodedBound
{
	LakeBytes	bytes;			/* data is NULL if there is no bound */
	bool		is_exact;
} EncodedBound;

/*
 * Encode one side of bounds for the footer or page index (parquet.thrift,
 * Statistics), allocating in arena. A long value is truncated and marked
 * inexact, or omitted.
 */
extern EncodedBound bound_encode(const ParquetField *field, LakeArena *arena,
								 const Bounds *bounds, int side);

/* ---- bloom_writer.c ---- */

/*
 * A Bloom filter under construction. Hashes are collected until they occupy
 * max_bytes; after that, they go directly into a filter of that size.
 */
typedef struct BloomWriter
{
	LakeArena  *arena;
	double		fpp;
	size_t		max_bytes;		/* a power of two */
	LakeBuffer	hashes;			/* collected uint64_t hashes */
	uint32_t   *words;			/* bitset, or NULL while collecting hashes */
	size_t		word_count;
} BloomWriter;

/*
 * Initialize a filter in arena with target false positive probability fpp.
 * max_bytes is capped at PARQUET_MAX_BLOOM_BYTES and rounded down to a power
 * of two, but not below one 32-byte block.
 */
extern void bloom_writer_init(BloomWriter *bloom, LakeArena *arena, double fpp,
							  size_t max_bytes);

/* Add count PLAIN values of width bytes each; 0 means length-prefixed. */
extern void bloom_writer_add(BloomWriter *bloom, const uint8_t *values,
							 size_t count, size_t width);

/*
 * Shrink the filter as far as fpp allows, and append its header and bitset
 * (BloomFilter.md).
 */
extern void bloom_writer_finish(BloomWriter *bloom, LakeBuffer *out);

/* ---- metadata collected for the page index and footer ---- */

typedef struct PageRecord
{
	uint64_t	size;			/* bytes in the file, including the header */
	int64_t		first_row;		/* relative to the row group */
	int64_t		null_count;
	bool		is_null;		/* does the page contain only NULLs? */
	EncodedBound bounds[2];
} PageRecord;

/* A chunk's metadata, kept in the writer's arena for the footer. */
typedef struct ChunkRecord
{
	int64_t		offset;			/* file offset of the first page */
	int64_t		data_offset;	/* file offset of the first data page */
	bool		has_dictionary;
	int64_t		size;
	int64_t		plain_size;		/* uncompressed bytes, including headers */
	int64_t		value_count;	/* number of entries, including NULLs */
	int64_t		null_count;
	EncodedBound bounds[2];
	int32_t		coded_pages;
	int32_t		plain_pages;
	ParquetPlace bloom;
	/* These offsets are relative to the buffers of PageIndexWriter. */
	ParquetPlace column_index;	/* size is 0 if there is none */
	ParquetPlace offset_index;
} ChunkRecord;

typedef struct GroupRecord
{
	int64_t		rows;
	ChunkRecord *chunks;		/* one per leaf */
} GroupRecord;

/* ---- page_index_writer.c ---- */

/* The serialized column indexes and offset indexes of all chunks so far. */
typedef struct PageIndexWriter
{
	LakeBuffer	columns;
	LakeBuffer	offsets;
} PageIndexWriter;

/*
 * Serialize the indexes of a chunk's count data pages (PageIndex.md) and
 * record their positions in *chunk. offset is the file offset of the first
 * data page. The column index is omitted if a page has values but no bounds.
 */
extern void page_index_add(PageIndexWriter *writer, const ParquetField *field,
						   const PageRecord *pages, uint32_t count,
						   int64_t offset, ChunkRecord *chunk);

/* ---- state of a leaf column ---- */

/*
 * Scratch memory. Writers can share it, as they keep no data here between
 * calls.
 */
struct ParquetWorkspace
{
	LakeArena  *arena;
	CodecContext *context;
	LakeBuffer	page;			/* uncompressed page body */
	LakeBuffer	packed;			/* compressed page body */
	LakeBuffer	header;
	LakeBuffer	values;			/* gathered values or dictionary values */
	LakeBuffer	numbers;		/* uint32_t: levels, distinct codes */
	LakeBuffer	rows;			/* uint32_t: rows that are not NULL */
	uint8_t    *marks;			/* one flag per code, all 0 between uses */
	size_t		mark_count;
	LakeArena  *nested;			/* levels of a nested field; reset per field */
};

/* A finished data or dictionary page, including its header. */
typedef struct PageBlock
{
	struct PageBlock *next;
	size_t		size;
	uint8_t		bytes[];
} PageBlock;

typedef struct LeafWriter
{
	const ParquetField *field;	/* private copy, with layout and leaf set */
	const char *const *path;	/* names from the top-level field down */
	int			path_length;
	uint16_t	max_def;
	uint16_t	max_rep;
	ValueKind	kind;
	bool		has_bounds;		/* does the type have a sort order? */
	bool		has_totals;		/* track file bounds? (not in lists or maps) */
	bool		has_bloom;
	const ParquetWriterOptions *options;
	ParquetWorkspace *workspace;
	LakeArena  *arena;			/* reset after each row group */
	/* the current page */
	uint32_t	page_rows;
	uint64_t	page_levels;
	uint64_t	page_values;	/* number of entries that have a value */
	uint16_t   *defs;			/* NULL if all levels so far are max_def */
	uint16_t   *reps;
	size_t		level_capacity; /* allocated length of defs and reps */
	LakeBuffer	values;			/* buffered values, if not coded */
	LakeBuffer	codes;			/* uint32_t, if coded */
	/* the current chunk */
	bool		coded;			/* is dictionary encoding still in use? */
	bool		has_dictionary; /* unused */
	DictWriter	dict;
	/* maps codes of input dictionary map_id to our code + 1; 0 if unknown */
	uint32_t   *map;
	uint64_t	map_id;
	uint32_t	looks;			/* dictionary efficiency checks so far */
	uint64_t	next_look;		/* chunk_values at which to check next */
	uint64_t	last_look;		/* chunk_values at the previous check */
	uint32_t	last_entries;	/* dict.count at the previous check */
	uint64_t	chunk_values;
	uint64_t	chunk_levels;
	uint64_t	chunk_nulls;	/* NULLs in finished pages */
	int64_t		chunk_rows;		/* rows in finished pages */
	uint64_t	encoded;		/* compressed bytes of finished pages */
	uint64_t	plain;			/* uncompressed bytes of finished pages */
	uint32_t	coded_pages;
	PageBlock  *blocks;
	PageBlock **last_block;
	PageRecord *pages;
	uint32_t	page_count;
	uint32_t	page_capacity;
	Bounds		bounds;
	BloomWriter bloom;
	/* statistics for the whole file, in the writer's arena */
	ParquetLeafTotals *totals;
	Bounds		total_bounds;
} LeafWriter;

/* ---- page_writer.c ---- */

/* Return the bit width of the current page's codes, at least 1. */
extern int	page_code_width(const LeafWriter *leaf);

/* Return the size in bytes of the current page's codes if bit-packed. */
extern size_t page_code_bytes(const LeafWriter *leaf);

/* Return the bits needed for one entry's repetition and definition levels. */
extern size_t page_level_width(const LeafWriter *leaf);

/* Estimate the uncompressed size of the current page, in bytes. */
extern size_t page_size(const LeafWriter *leaf);

/*
 * Encode and compress the current page, which must not be empty, append it to
 * leaf->blocks and start a new one. Throws LIMIT if the page is too large, and
 * OUT_OF_RANGE if a decimal exceeds its precision.
 */
extern void page_finish(LeafWriter *leaf);

/*
 * Prepend the dictionary page to leaf->blocks, after the last data page has
 * been finished. Throws LIMIT if the page is too large.
 */
extern void page_add_dictionary(LeafWriter *leaf);

/* ---- column_writer.c ---- */

/* Reset the leaf for a new chunk, which is allocated in leaf->arena. */
extern void leaf_writer_begin(LeafWriter *leaf);

/*
 * Copy count rows of a top-level primitive column into the chunk. selection
 * lists their indexes; if it is NULL, they are consecutive from "first".
 * Throws INTERNAL for a NULL in a required column or a fixed-length value of
 * the wrong size, as well as the errors of page_finish.
 */
extern void leaf_writer_add(LeafWriter *leaf, const LakeVector *vector,
							const uint32_t *selection, uint32_t first,
							uint32_t count);

/*
 * Copy count entries of a nested leaf, which must form whole rows, into the
 * chunk. values holds an index into vector for each entry whose definition
 * level is max_def. Throws INTERNAL for a fixed-length value of the wrong
 * size, as well as the errors of page_finish.
 */
extern void leaf_writer_add_levels(LeafWriter *leaf, const uint16_t *reps,
								   const uint16_t *defs, uint32_t count,
								   const LakeVector *vector,
								   const uint32_t *values);

/* Estimate the chunk's compressed size in bytes, including buffered data. */
extern uint64_t leaf_writer_size(const LeafWriter *leaf);

/*
 * Finish the last data page and any dictionary page, leaving leaf->blocks
 * ready to write, and update the file totals. Fills in the sizes, counts and
 * bounds of *chunk, allocating the bounds in arena. Throws the errors of
 * page_finish.
 */
extern void leaf_writer_finish(LeafWriter *leaf, LakeArena *arena,
							   ChunkRecord *chunk);

/* ---- nested_writer.c ---- */

/*
 * A node of the schema tree with its levels. For a list or map, "repeated" is
 * the repetition level of elements after the first, and "element" is the
 * definition level at which it is not empty.
 */
typedef struct WriterNode
{
	const ParquetField *field;
	uint16_t	defined;		/* definition level at which it is not NULL */
	uint16_t	repeated;
	uint16_t	element;
	LeafWriter *leaf;			/* set only for PARQUET_PRIMITIVE */
	struct WriterNode *children;
} WriterNode;

/*
 * Add count rows of a struct, list or map column to its leaves. selection
 * lists their indexes; if it is NULL, they are consecutive from "first". arena
 * is scratch memory and is reset before returning. Throws INTERNAL for a NULL
 * in a required field, LIMIT beyond INT32_MAX entries, and the errors of
 * leaf_writer_add_levels.
 */
extern void nested_write(const WriterNode *node, const LakeVector *vector,
						 const uint32_t *selection, uint32_t first,
						 uint32_t count, LakeArena *arena);

/* ---- schema_writer.c, footer_writer.c ---- */

/*
 * Check that a field and its descendants can be written; depth is 1 for a
 * top-level field. Throws UNSUPPORTED for an empty struct or excessive decimal
 * precision, LIMIT beyond PARQUET_MAX_NESTING, INTERNAL for a malformed field,
 * and the errors of parquet_element_check.
 */
extern void schema_check(const ParquetField *field, int depth);

/*
 * Write count top-level fields, which must have passed schema_check, as Thrift
 * field "id": a depth-first list of SchemaElements, starting with the root.
 */
extern void schema_write(ThriftOutput *output, int32_t id,
						 const ParquetField *const *fields, int count);

/*
 * Return a child's name in the file: "element" in a list, "key" or "value" in
 * a map, and its own name in a struct. The string is not copied.
 */
extern const char *schema_child_name(const ParquetField *field, int child);

typedef struct FooterParts
{
	const ParquetField *const *fields;
	int			field_count;
	int			leaf_count;
	const LeafWriter *leaves;
	int64_t		rows;
	const GroupRecord *groups;
	int			group_count;
	int64_t		column_index;	/* file offset of the first column index */
	int64_t		offset_index;
	const ParquetWriterOptions *options;
} FooterParts;

/*
 * Append FileMetaData (parquet.thrift), without the length and magic number
 * that follow it in the file.
 */
extern void footer_write(const FooterParts *parts, LakeBuffer *out);

#endif							/* LAKE_PARQUET_WRITER_H */
