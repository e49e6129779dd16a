/*
 * Reading one column chunk: stepping through its pages, loading its
 * dictionary, seeking with the offset index, and building the vectors of flat
 * (top-level primitive) columns.
 */
#ifndef LAKE_COLUMN_READER_H
#define LAKE_COLUMN_READER_H

#include "codec/codec.h"
#include "parquet/encoding/decoder_state.h"
#include "parquet/encoding/encoding_dict.h"
#include "parquet/encoding/level.h"
#include "parquet/format/column_values.h"
#include "parquet/format/file_metadata.h"
#include "parquet/format/parquet.h"
#include "parquet/read/page.h"
#include "types/vector.h"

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
	 * page that leaf_peek_page() reports.  did_seek records that a seek has
	 * relied on the index; see leaf_discard_index().
	 */
	bool		index_requested;
	bool		did_seek;
	const OffsetIndex *index;
	uint32_t	next_page;

	/*
	 * The chunk's share of counters->pages_skipped.  If an earlier pass has
	 * counted its pages, those that are opened now are taken back.
	 */
	uint32_t	skipped;
	bool		is_counted;
	/* state of the current page; page is NULL before the first is opened */
	bool		peeked;			/* header describes the next data page */
	PageHeader	header;
	uint64_t	header_offset;
	Page	   *page;
	Page	   *retired;		/* earlier pages the vector points into */
	uint32_t	left;			/* levels not yet decoded in this page */
	uint32_t	page_levels;	/* of the last page that did not end a chunk */
	LevelDecoder rep;
	LevelDecoder def;
	bool		coded;
	CodeDecoder codes;
	ValueDecoder values;
	/* the values last read */
	DecodedValues decoded;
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

	/*
	 * nested columns: levels of the last read, whose values are in "decoded"
	 */
	uint16_t   *reps;
	uint16_t   *defs;
	size_t		reps_capacity;	/* bytes */
	size_t		defs_capacity;
	uint32_t	level_count;
	uint32_t	value_count;

	/*
	 * If is_dense, the last read consists of lists that have values and no
	 * NULLs.  Instead of reps and defs, it has the index of each first value.
	 */
	bool		is_dense;
	uint32_t   *starts;
	size_t		starts_capacity;	/* bytes */
	uint32_t	start_count;
} LeafReader;

/*
 * Initializes a reader for the leaf node, allocating its buffers in arena.
 * file, node, context and counters are borrowed.
 */
extern void leaf_init(LeafReader *leaf, LakeArena *arena,
					  const ParquetFile *file, const ParquetNode *node,
					  CodecContext *context, ParquetReaderCounters *counters);

/*
 * Starts on the leaf's chunk in row_group, releasing the previous pages and
 * dictionary.  wanted->ranges is borrowed.  Throws the errors of
 * parquet_chunk_check().
 */
extern void leaf_begin(LeafReader *leaf, int row_group,
					   const RowRanges *wanted);

/* Counts the remaining pages as skipped, if an offset index is loaded. */
extern void leaf_end(LeafReader *leaf);

/*
 * Skips the pending rows and reads count rows of an unrepeated primitive.  The
 * vector belongs to leaf and is valid until the next read or leaf_begin().
 * Throws CORRUPT, UNSUPPORTED or LIMIT if a page cannot be decoded.
 */
extern const LakeVector *leaf_read_flat(LeafReader *leaf, uint32_t count);

/*
 * Begins a new batch: empty leaf->decoded and releases the pages that were
 * retained for the previous batch.
 */
extern void leaf_start(LeafReader *leaf);

/*
 * Reads the header of the next nonempty data page into leaf->header, loading
 * any dictionary page on the way.  That page stays "peeked" until
 * leaf_skip_page() or leaf_open() consumes it.  Throws CORRUPT if no page
 * remains.
 */
extern void leaf_peek_page(LeafReader *leaf);

/* Skips the peeked page without decompressing it. */
extern void leaf_skip_page(LeafReader *leaf);

/*
 * Loads the peeked page and initializes its level and value decoders.
 * Throws CORRUPT, UNSUPPORTED or LIMIT if the page cannot be decoded.
 */
extern void leaf_open(LeafReader *leaf);

/* Returns true if more values are expected after the current page. */
extern bool leaf_has_more(const LeafReader *leaf);

/*
 * Uses the offset index to jump to the page containing the first row after the
 * pending ones, reducing leaf->pending accordingly.  Does not move if no
 * index is in use or that row is in the current page.
 */
extern void leaf_seek(LeafReader *leaf);

/*
 * Handles a mismatch between the offset index and the pages: discard the
 * index, or throws CORRUPT if a seek has already relied on it.
 */
extern void leaf_discard_index(LeafReader *leaf);

/*
 * Decodes count non-NULL values of the current page into leaf->decoded,
 * starting at slot "at".  That buffer grows as needed.
 */
extern void leaf_take_values(LeafReader *leaf, uint32_t at, uint32_t count);

/* Skips count non-NULL values of the current page, but not their levels. */
extern void leaf_skip_values(LeafReader *leaf, uint64_t count);

/*
 * Grows buffer in the leaf's arena to at least size bytes, preserving its
 * contents and updating *capacity.  Returns its possibly new address, which
 * is never NULL, even for size 0.
 */
extern void *leaf_reserve(LeafReader *leaf, void *buffer, size_t *capacity,
						  size_t size);

/*
 * Before the first read of a chunk, prefetch its dictionary and the page that
 * holds a row of the row group.  Resetting arena drops the prefetch.
 */
extern void leaf_prefetch_row(LeafReader *leaf, LakeArena *arena, uint64_t row);

#endif							/* LAKE_COLUMN_READER_H */
