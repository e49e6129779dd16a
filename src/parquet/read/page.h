/*
 * Fetching the pages of a column chunk: header parsing, checksum
 * verification, decompression and buffer reuse.
 */
#ifndef LAKE_PAGE_H
#define LAKE_PAGE_H

#include "codec/codec.h"
#include "io/file.h"
#include "parquet/format/file_metadata.h"
#include "parquet/format/parquet.h"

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
	InputFile  *file;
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
	size_t		read_ahead;		/* preferred size of a read, in bytes */
	ReadBatch  *batch;			/* is still filling the window, or NULL */
	int			batch_index;
	Page	   *spare;			/* pages not in use */
} PageStream;

/*
 * Initializes a stream that allocates its buffers in arena.  context and
 * counters are borrowed.
 */
extern void page_stream_init(PageStream *stream, LakeArena *arena,
							 CodecContext *context,
							 ParquetReaderCounters *counters);

/*
 * Starts on the chunk at bytes [start, end) of file, which is borrowed.  codec
 * is a CompressionCodec value from parquet.thrift.  Clears the stream's
 * offset index and wanted ranges.
 */
extern void page_stream_begin(PageStream *stream, InputFile *file,
							  int32_t codec, uint64_t start, uint64_t end);

/*
 * Size the window for the first read of a chunk, and return that read in
 * *range.  Read-ahead is raised to max_bytes.  If pages are likely to be
 * skipped (is_sparse), returns false instead, unless the chunk is small.
 */
extern bool page_stream_plan_read(PageStream *stream, size_t max_bytes,
								  bool is_sparse, ReadRange *range);

/* Returns the range, without a buffer, that reading a page at offset will fetch. */
extern ReadRange page_stream_predict_read(const PageStream *stream, uint64_t offset);

/* Records that the planned read has been started as range index of batch. */
extern void page_stream_attach_read(PageStream *stream, ReadBatch *batch,
									int index);

/* Returns true if the start of the next page is already in the window. */
extern bool page_stream_is_ahead(const PageStream *stream);

/*
 * Reads the next page header and advances past the page.  Returns false at the
 * end of the chunk.  Throws CORRUPT for an invalid header, and LIMIT if the
 * page exceeds PARQUET_MAX_PAGE_BYTES.
 */
extern bool page_stream_next(PageStream *stream, PageHeader *header);

/*
 * Fetches and decompress the page last returned by page_stream_next().  The
 * contents are followed by PARQUET_PAGE_SLACK zero bytes and remain valid
 * until page_stream_recycle().  Throws CORRUPT for a bad checksum or
 * contents.
 */
extern Page *page_stream_load(PageStream *stream, const PageHeader *header);

/* Returns a linked list of pages (possibly NULL) to the stream for reuse. */
extern void page_stream_recycle(PageStream *stream, Page *pages);

#endif							/* LAKE_PAGE_H */
