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
#ifndef LAKE_WRITER_STATE_H
#define LAKE_WRITER_STATE_H

#include "base/bytes.h"
#include "codec/codec.h"
#include "parquet/format/parquet.h"
#include "parquet/write/bloom_writer.h"
#include "parquet/write/bounds_writer.h"
#include "parquet/write/dictionary_writer.h"
#include "parquet/write/file_layout.h"
#include "parquet/write/value_writer.h"
#include "parquet/write/writer_options.h"
#include "runtime/array.h"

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

/* Reading one row decompresses a page of each column, so lookups need short pages. */
#define SHORT_PAGE_ROWS 1024

/* The length of a chunk's plain pages */
typedef enum PageLength
{
	PAGES_LONG,					/* as long as the options allow */
	PAGES_ON_TRIAL,				/* the next one decides */
	PAGES_SHORT					/* they end at multiples of SHORT_PAGE_ROWS */
} PageLength;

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
	DictWriter	dict;
	/* maps codes of input dictionary map_id to our code + 1; 0 if unknown */
	uint32_t   *map;
	uint64_t	map_id;
	uint32_t	check_count;	/* dictionary efficiency checks so far */
	uint64_t	next_check;		/* chunk_values at which to check next */
	uint64_t	last_check;		/* chunk_values at the previous check */
	uint32_t	last_entries;	/* dict.count at the previous check */
	uint64_t	chunk_values;
	uint64_t	chunk_value_bytes;	/* of its byte arrays and list elements */
	uint64_t	chunk_levels;
	uint64_t	chunk_nulls;	/* NULLs in finished pages */
	int64_t		chunk_rows;		/* rows in finished pages */
	uint64_t	encoded;		/* compressed bytes of finished pages */
	uint64_t	plain;			/* uncompressed bytes of finished pages */
	uint32_t	coded_pages;
	LakeCodec	codec;			/* of the chunk, chosen with its first page */
	uint32_t	next_trial;		/* page_count at which to compare codec modes */
	bool		integer_mode;	/* did the integer mode win the last trial? */
	PageLength	page_length;
	PageBlock  *blocks;
	PageBlock **last_block;
	LAKE_ARRAY(PageRecord) pages;
	Bounds		bounds;
	BloomWriter bloom;
	/* statistics for the whole file, in the writer's arena */
	ParquetLeafTotals *totals;
	Bounds		total_bounds;
} LeafWriter;

#endif							/* LAKE_WRITER_STATE_H */
