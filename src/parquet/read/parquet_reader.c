/*
 * The public row group reader.  It tracks a separate position for each
 * requested top-level field and owns one LeafReader per leaf.  A primitive
 * field is read directly from its leaf; a nested field is assembled from the
 * levels and values of all its leaves.
 */
#include "codec/codec.h"
#include "parquet/format/file_metadata.h"
#include "parquet/read/column_reader.h"
#include "parquet/read/nested_reader.h"
#include "parquet/read/nested_vectors.h"
#include "parquet/read/page.h"
#include "parquet/read/page_index.h"
#include "parquet/read/parquet_reader.h"

/*
 * Read-ahead for a store that can prefetch, divided among a reader's leaves.
 */
#define PREFETCH_BYTES ((size_t) 32 << 20)

/*
 * If a row group's chunks have at most WHOLE_CHUNK_BYTES, fetching them whole is
 * cheaper than a request for each wanted page.  Up to ONE_BATCH_BYTES, it is not
 * even worth waiting for the filter columns before requesting the others.
 */
#define WHOLE_CHUNK_BYTES	((uint64_t) 6 << 20)
#define ONE_BATCH_BYTES		((uint64_t) 1 << 20)

/* See parquet_reader_start_small(). */
#define FIRST_ROWS			8192

typedef struct Column
{
	const ParquetNode *node;
	LeafReader *leaves;			/* array of node->leaf_count readers */
	LakeArena  *batch;			/* vectors of a nested column's last read */
	const LakeVector *last;		/* result of the last read */
	uint64_t	position;		/* rows read or skipped in this row group */
	bool		is_filter;
	bool		needs_prefetch; /* not yet fetched in this row group */
} Column;

struct ParquetReader
{
	LakeArena  *arena;
	const ParquetFile *file;
	int			row_group;		/* -1 if no row group is active */
	int			column_count;
	Column	   *columns;
	size_t		leaf_count;		/* of all columns */
	LakeArena  *prefetch;		/* the row group's read batches, or NULL */
	uint64_t	group_bytes;	/* size of the columns' current chunks */
	double		plain_bytes;	/* estimate of the same when decoded */
	double		widest_bytes;	/* the greatest part of that for one leaf */
	bool		starts_small;
	ParquetReaderCounters counters;
};

ParquetReader *
parquet_reader_create(LakeArena *arena, const ParquetFile *file,
					  const ParquetField *const *columns, int column_count)
{
	ParquetReader *reader = lake_alloc(arena, sizeof *reader);
	CodecContext *context = codec_context_create(arena);

	reader->arena = arena;
	reader->file = file;
	reader->row_group = -1;
	reader->column_count = column_count;
	reader->columns = lake_alloc_array(arena, (size_t) column_count,
									   sizeof *reader->columns);
	for (int i = 0; i < column_count; i++)
	{
		Column	   *column = &reader->columns[i];

		column->node = parquet_node(columns[i]);
		reader->leaf_count += (size_t) column->node->leaf_count;
		column->batch = lake_arena_create(arena, "Parquet batch");
		column->leaves = lake_alloc_array(arena,
										  (size_t) column->node->leaf_count,
										  sizeof *column->leaves);
		for (int k = 0; k < column->node->leaf_count; k++)
			leaf_init(&column->leaves[k], arena, file,
					  file->leaves[column->node->first_leaf + k], context,
					  &reader->counters);
	}
	if (lake_file_can_prefetch(file->file))
		reader->prefetch = lake_arena_create(arena, "Parquet prefetch");
	return reader;
}

void
parquet_reader_mark_filter(ParquetReader *reader, int column)
{
	reader->columns[column].is_filter = true;
}

void
parquet_reader_start_small(ParquetReader *reader)
{
	reader->starts_small = reader->group_bytes > WHOLE_CHUNK_BYTES;
}

void
parquet_reader_end(ParquetReader *reader)
{
	for (int i = 0; i < reader->column_count && reader->row_group >= 0; i++)
	{
		for (int k = 0; k < reader->columns[i].node->leaf_count; k++)
			leaf_end(&reader->columns[i].leaves[k]);
	}
	reader->row_group = -1;

	/* Cancel unfinished reads before their buffers are reused. */
	if (reader->prefetch != NULL)
		lake_arena_reset(reader->prefetch);
}

/* Estimates the decoded bytes of a leaf's chunk.  Only lists have more values than rows. */
static double
decoded_size(const ParquetRowGroup *group, int leaf)
{
	const ParquetChunk *chunk = &group->chunks[leaf];
	double		elements = (double) chunk->value_count - (double) group->rows;

	return (double) chunk->plain_size + elements * PARQUET_ELEMENT_BYTES;
}

void
parquet_reader_begin(ParquetReader *reader, int row_group)
{
	parquet_reader_begin_rows(reader, row_group, NULL, 0);
}

void
parquet_reader_begin_rows(ParquetReader *reader, int row_group,
						  const ParquetRows *ranges, int count)
{
	const RowRanges wanted = {count, ranges};
	LakeErrorContext error_context;

	parquet_reader_end(reader);
	reader->group_bytes = 0;
	reader->plain_bytes = reader->widest_bytes = 0;
	reader->starts_small = false;

	lake_context_push(&error_context, "reading Parquet file",
					  reader->file->file->location);
	if (row_group < 0 || row_group >= reader->file->row_group_count)
		lake_throw(LAKE_ERROR_INTERNAL,
				   "row group %d does not exist", row_group);
	for (int i = 0; i < reader->column_count; i++)
	{
		Column	   *column = &reader->columns[i];
		const ParquetRowGroup *group = &reader->file->row_groups[row_group];

		for (int k = 0; k < column->node->leaf_count; k++)
		{
			double		size = decoded_size(group, column->node->first_leaf + k);

			leaf_begin(&column->leaves[k], row_group, &wanted);
			reader->group_bytes += column->leaves[k].stream.end - column->leaves[k].start;
			reader->plain_bytes += size;
			if (size > reader->widest_bytes)
				reader->widest_bytes = size;
		}
		column->position = 0;
		column->needs_prefetch = reader->prefetch != NULL;
	}
	reader->row_group = row_group;
	lake_context_pop(&error_context);
}

static uint64_t
group_rows(const ParquetReader *reader)
{
	return (uint64_t) reader->file->row_groups[reader->row_group].rows;
}

double
parquet_reader_row_width(const ParquetReader *reader)
{
	uint64_t	rows = group_rows(reader);

	return rows > 0 ? reader->plain_bytes / (double) rows : 0;
}

double
parquet_reader_leaf_width(const ParquetReader *reader)
{
	uint64_t	rows = group_rows(reader);

	return rows > 0 ? reader->widest_bytes / (double) rows : 0;
}

uint32_t
parquet_reader_page_rows(const ParquetReader *reader)
{
	uint32_t	fewest = UINT32_MAX;

	for (int i = 0; i < reader->column_count; i++)
	{
		const Column *column = &reader->columns[i];
		uint32_t	rows = column->node->field.shape == PARQUET_PRIMITIVE ?
			column->leaves->page_levels : 0;

		if (rows > 0 && rows < fewest)
			fewest = rows;
	}
	return fewest;
}

/*
 * Advances a column's position by count rows and returns the column.  Throws
 * INTERNAL if that would pass the end of the row group.
 */
static Column *
advance(ParquetReader *reader, int index, uint64_t count)
{
	Column	   *column = &reader->columns[index];

	if (index < 0 || index >= reader->column_count || reader->row_group < 0)
		lake_throw(LAKE_ERROR_INTERNAL,
				   "column %d does not exist or no row group is open", index);
	if (count > group_rows(reader) - column->position)
		lake_throw(LAKE_ERROR_INTERNAL,
				   "row group %d has fewer than %llu rows after row %llu",
				   reader->row_group, (unsigned long long) count,
				   (unsigned long long) column->position);
	column->position += count;
	column->last = NULL;
	return column;
}

/* Estimates how much of a chunk holds its dictionary and first rows, without a request. */
static size_t
first_pages_size(const ParquetReader *reader, const LeafReader *leaf)
{
	const ParquetFile *file = reader->file;
	const ParquetChunk *chunk = &file->row_groups[reader->row_group].chunks[leaf->node->field.leaf];
	const OffsetIndex *index = NULL;

	if (file->tail.len > 0 && (uint64_t) chunk->offset_index.offset >= file->tail_offset)
		index = offset_index_read(file, reader->prefetch, reader->row_group, leaf->node);
	if (index != NULL)
		return index->pages[offset_index_find(index, FIRST_ROWS - 1)].end - leaf->start;

	/* Most writers end a page soon after one megabyte. */
	return (uint64_t) chunk->data_offset - leaf->start + PAGE_WINDOW_BYTES * 5 / 4;
}

/* Either starts prefetching a chunk, or returns true and the read that fills its window. */
static bool
plan_leaf(ParquetReader *reader, LeafReader *leaf, uint64_t row, ReadRange *range)
{
	PageStream *stream = &leaf->stream;
	size_t		size = (size_t) (stream->end - stream->pos);
	size_t		share;

	if (size > PAGE_WINDOW_BYTES && reader->group_bytes > WHOLE_CHUNK_BYTES)
	{
		/* Columns are consumed at rates in proportion to their sizes. */
		share = (size_t) ((double) size / (double) reader->group_bytes * PREFETCH_BYTES);
		share = share > PAGE_WINDOW_BYTES ? share : PAGE_WINDOW_BYTES;
		page_stream_enable_pipeline(stream, reader->prefetch, share);
		if (row > 0 || stream->wanted.count > 0)
		{
			leaf_prefetch_row(leaf, reader->prefetch, row);
			return false;
		}
		if (reader->starts_small)
			size = first_pages_size(reader, leaf);
		if (size > share || size > WHOLE_CHUNK_BYTES)
		{
			page_stream_fill_pipeline(stream);
			return false;
		}
	}
	*range = page_stream_plan_read(stream, size);
	return size > 0;
}

/* Ends a small start for all columns at once, so that they do not each wait in turn. */
static void
fill_pipelines(ParquetReader *reader)
{
	reader->starts_small = false;
	for (int i = 0; i < reader->column_count; i++)
	{
		for (int k = 0; k < reader->columns[i].node->leaf_count; k++)
			page_stream_fill_pipeline(&reader->columns[i].leaves[k].stream);
	}
}

/*
 * Starts one batch of reads for all filter columns, or for all the others.  row is
 * the first one needed.
 */
static void
prefetch_columns(ParquetReader *reader, bool is_filter, uint64_t row)
{
	LakeArena  *arena = reader->prefetch;
	size_t		leaves = reader->leaf_count;
	ReadRange  *ranges = lake_alloc_array(arena, leaves, sizeof *ranges);
	PageStream **streams = lake_alloc_array(arena, leaves, sizeof *streams);
	ReadBatch  *batch;
	int			count = 0;

	for (int i = 0; i < reader->column_count; i++)
	{
		Column	   *column = &reader->columns[i];

		if (column->is_filter != is_filter && reader->group_bytes > ONE_BATCH_BYTES)
			continue;
		column->needs_prefetch = false;
		for (int k = 0; k < column->node->leaf_count; k++)
		{
			if (plan_leaf(reader, &column->leaves[k], row, &ranges[count]))
				streams[count++] = &column->leaves[k].stream;
		}
	}
	batch = lake_read_start(arena, ranges, count);
	for (int i = 0; i < count; i++)
		page_stream_attach_read(streams[i], batch, i);
}

const LakeVector *
parquet_reader_read(ParquetReader *reader, int index, uint32_t count)
{
	Column	   *column = advance(reader, index, count);
	uint64_t	rows = group_rows(reader);
	const LakeVector *vector;
	LakeErrorContext file_context;
	LakeErrorContext column_context;

	lake_context_push(&file_context, "reading Parquet file",
					  reader->file->file->location);
	if (reader->starts_small && column->position > FIRST_ROWS)
		fill_pipelines(reader);
	if (column->needs_prefetch)
		prefetch_columns(reader, column->is_filter, column->position - count);
	lake_context_push(&column_context, "reading column",
					  column->node->field.name);
	if (column->node->field.shape == PARQUET_PRIMITIVE)
		vector = leaf_read_flat(column->leaves, count);
	else
	{
		lake_arena_reset(column->batch);
		for (int i = 0; i < column->node->leaf_count; i++)
		{
			leaf_read_levels(&column->leaves[i], count);
			if (count > 0 && column->position == rows)
				leaf_check_end(&column->leaves[i]);
		}
		vector = nested_build(column->batch, column->node, column->leaves,
							  count);
	}
	lake_context_pop(&column_context);
	lake_context_pop(&file_context);
	column->last = vector;
	return vector;
}

const LakeVector *
parquet_reader_last(const ParquetReader *reader, int column)
{
	if (reader->columns[column].last == NULL)
		lake_throw(LAKE_ERROR_INTERNAL, "column %d has no current vector", column);
	return reader->columns[column].last;
}

void
parquet_reader_skip(ParquetReader *reader, int index, uint64_t count)
{
	Column	   *column = advance(reader, index, count);

	for (int i = 0; i < column->node->leaf_count; i++)
		column->leaves[i].pending += count;
}

uint64_t
parquet_reader_position(const ParquetReader *reader, int column)
{
	return reader->columns[column].position;
}

const ParquetReaderCounters *
parquet_reader_counters(const ParquetReader *reader)
{
	return &reader->counters;
}
