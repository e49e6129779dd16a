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
#include "parquet/read/page.h"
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

typedef struct Column
{
	const ParquetNode *node;
	LeafReader *leaves;			/* array of node->leaf_count readers */
	LakeArena  *batch;			/* vectors of a nested column's last read */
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

	lake_context_push(&error_context, "reading Parquet file",
					  reader->file->file->location);
	if (row_group < 0 || row_group >= reader->file->row_group_count)
		lake_throw(LAKE_ERROR_INTERNAL,
				   "row group %d does not exist", row_group);
	for (int i = 0; i < reader->column_count; i++)
	{
		Column	   *column = &reader->columns[i];

		for (int k = 0; k < column->node->leaf_count; k++)
		{
			leaf_begin(&column->leaves[k], row_group, &wanted);
			reader->group_bytes += column->leaves[k].stream.end - column->leaves[k].start;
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
	return column;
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
	size_t		read_ahead = reader->group_bytes <= WHOLE_CHUNK_BYTES ? WHOLE_CHUNK_BYTES :
		PREFETCH_BYTES / leaves;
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
			PageStream *stream = &column->leaves[k].stream;
			bool		is_sparse = (row > 0 || stream->wanted.count > 0) &&
				reader->group_bytes > WHOLE_CHUNK_BYTES;

			if (page_stream_plan_read(stream, read_ahead, is_sparse,
									  &ranges[count]))
				streams[count++] = stream;
			else
				leaf_prefetch_row(&column->leaves[k], arena, row);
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
	return vector;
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
