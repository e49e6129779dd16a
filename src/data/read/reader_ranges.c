/*
 * Steps through the row groups, passes and row ranges of a data file.
 *
 * A byte range selects row groups, or pieces of large ones.  Statistics and the threshold of a
 * top-N scan then eliminate row groups, and ranges of rows within the rest.  An Avro file is read
 * like a single row group without statistics.
 */
#include <math.h>

#include "data/read/page_order.h"
#include "data/read/reader_ranges.h"
#include "data/read/reader_state.h"
#include "data/read/reader_top_n.h"
#include "data/read/row_group_filter.h"
#include "data/read/split_queue.h"
#include "io/file.h"
#include "io/location.h"
#include "parquet/format/file_metadata.h"
#include "parquet/format/parquet.h"
#include "parquet/read/footer.h"
#include "parquet/read/parquet_reader.h"

/*
 * A table may have fewer row groups than a scan has processes, so large ones are divided.
 * A piece must be long enough to pay for decoding a page of each column twice.
 */
#define PIECE_ROWS 131072

/* Decoding fewer rows takes less time than the round trip for a second pass over a remote file. */
#define REMOTE_PASS_ROWS 131072

/* The uncompressed bytes at which a batch of wide rows ends */
#define BATCH_BYTES (32.0 * 1024 * 1024)

/* The same for one column whose values have at least LARGE_VALUE_BYTES */
#define COLUMN_BYTES (512.0 * 1024)
#define LARGE_VALUE_BYTES 512

/* Batches for shorter pages than this would cost more than they save. */
#define MIN_SPARSE_ROWS 256

/* ---- byte ranges ---- */

/*
 * Returns the first row of the first row group or piece that starts at or after an offset.
 * The result never decreases with the offset, even if the footer is wrong.
 */
static RowAddress
find_first_row(const TaskReader *reader, int64_t offset)
{
	const ParquetFile *parquet = reader->schema->parquet;
	int			count = parquet_file_row_groups(parquet);
	int			next = 0;

	while (next < count && parquet_row_group_offset(parquet, next) < offset)
		next++;
	/* Remote files are prefetched by row group. */
	if (next > 0 && !lake_file_can_prefetch(parquet->file))
	{
		int64_t		rows = parquet_row_group_rows(parquet, next - 1);
		int64_t		pieces = rows / PIECE_ROWS;
		double		start = (double) parquet_row_group_offset(parquet, next - 1);
		double		end = next < count ? (double) parquet_row_group_offset(parquet, next) :
			(double) parquet->file->size;
		double		piece = ceil(((double) offset - start) / (end - start) * (double) pieces);

		if (end > start && piece < (double) pieces)
			return (RowAddress) {next - 1, (int64_t) piece * (rows / pieces)};
	}
	return (RowAddress) {next, 0};
}

void
reader_ranges_begin(TaskReader *reader, int64_t from, int64_t to)
{
	RowAddress	start = find_first_row(reader, from);
	int			first = start.row_group;

	/* Going on in the current row group keeps its dictionaries. */
	if (first == reader->row_group && start.row > 0 && first == reader->to.row_group &&
		start.row >= reader->to.row && reader->page_order == NULL)
		first++;
	else
	{
		reader->page_order = NULL;
		reader->row_group = -1;
		reader->range_count = 0;
		reader->next_row = reader->range_end = 0;
	}
	reader->from = start;
	reader->to = find_first_row(reader, to);
	reader->next_row_group = first;
	reader->end_row_group = reader->to.row_group + (reader->to.row > 0);
	if (reader->options.top_n.threshold != NULL)
		reader->next_best = reader_top_n_order(&reader->options.top_n, reader->task_arena,
											   reader->schema, reader_sort_key(reader), first,
											   reader->end_row_group);
	reader->counters.row_groups_total +=
		(uint64_t) (reader->end_row_group - start.row_group - (start.row > 0));
}

/* Is the start of the current row group in another byte range, for which it is counted? */
static bool
is_later_piece(const TaskReader *reader)
{
	return reader->row_group == reader->from.row_group && reader->from.row > 0;
}

/* ---- row groups ---- */

/* Sets the row ranges to read. Returns false to skip the whole row group. */
static bool
filter_row_group(TaskReader *reader)
{
	TaskReaderCounters *counters = &reader->counters;

	reader->ranges = NULL;
	reader->range_count = 0;
	if (reader->filter == NULL)
		return true;
	switch (row_group_filter_apply(reader->filter, reader->row_group,
								   &reader->ranges, &reader->range_count))
	{
		case ROW_GROUP_WANTED:
			return true;
		case ROW_GROUP_SKIPPED_BY_BLOOM:
			counters->row_groups_skipped_by_bloom += !is_later_piece(reader);
			break;
		case ROW_GROUP_SKIPPED:
			break;
	}
	counters->row_groups_skipped += !is_later_piece(reader);
	return false;
}

/*
 * With a threshold, narrows the row ranges to those of the first pass.  Returns false to
 * skip the whole row group.
 */
static bool
order_pages(TaskReader *reader, int64_t rows)
{
	ParquetRows piece;

	if (reader->options.top_n.threshold == NULL ||
		(rows < REMOTE_PASS_ROWS && lake_file_can_prefetch(reader->schema->parquet->file)))
		return true;
	piece.first = is_later_piece(reader) ? reader->from.row : 0;
	piece.end = reader->row_group == reader->to.row_group ? reader->to.row : rows;
	lake_arena_reset(reader->order_arena);
	reader->page_order = page_order_create(reader->order_arena, reader->options.top_n.threshold,
										   reader->schema, reader_sort_key(reader),
										   reader->row_group, piece, reader->ranges,
										   reader->range_count);
	if (reader->page_order == NULL)
		return true;
	reader->range_count = page_order_next(reader->page_order, &reader->ranges);
	if (reader->range_count == 0 && piece.end - piece.first == rows)
		reader->counters.row_groups_skipped++;
	return reader->range_count > 0;
}

/* Goes back to the start of the current row group, to read its row ranges. */
static void
begin_pass(TaskReader *reader)
{
	reader->next_row = 0;
	reader->range_end = reader->range_count > 0 ? 0 :
		parquet_row_group_rows(reader->schema->parquet, reader->row_group);
	if (reader->parquet != NULL)
		parquet_reader_begin_rows(reader->parquet, reader->row_group,
								  reader->ranges, reader->range_count);
	if (reader->parquet != NULL && reader->options.queue != NULL && reader->parts == NULL &&
		split_queue_starts_small(reader->options.queue))
		parquet_reader_start_small(reader->parquet);
}

static void
begin_row_group(TaskReader *reader)
{
	if (reader->hidden_filter != NULL && reader->parts == NULL)
	{
		row_group_filter_begin(reader->hidden_filter, reader->schema, reader->columns.items);
		reader->may_hide = row_group_filter_may_match(reader->hidden_filter, reader->row_group);
	}
	begin_pass(reader);
}

/* Begins another pass over the current row group.  Returns false if it needs none. */
static bool
next_pass(TaskReader *reader)
{
	if (reader->page_order == NULL ||
		(reader->range_count = page_order_next(reader->page_order, &reader->ranges)) == 0)
		return false;
	begin_pass(reader);
	return true;
}

/* Returns false if a threshold makes it unnecessary to read a row group. */
static bool
passes_threshold(TaskReader *reader, const TopNBest *best)
{
	const ReadTopN *top_n = &reader->options.top_n;

	if (top_n_may_qualify(top_n->threshold, best))
	{
		if (top_n->use != TOP_N_AGGREGATE || reader->filter != NULL ||
			reader_has_deleted_rows(reader) ||
			!reader_top_n_is_exact(reader->task_arena, reader->schema, reader_sort_key(reader),
								   best))
			return true;
		top_n_add(top_n->threshold, &best->value);
	}
	reader->counters.row_groups_skipped += !is_later_piece(reader);
	return false;
}

/* Advances to the next row group that may match. Returns false at the end. */
static bool
next_row_group(TaskReader *reader)
{
	const ParquetFile *parquet = reader->schema->parquet;

	while (reader->next_row_group < reader->end_row_group)
	{
		const TopNBest *best = reader->next_best;
		int64_t		rows;

		lake_check_interrupts();
		reader->row_group = reader->next_row_group++;
		if (best != NULL)
			reader->row_group = (reader->next_best++)->index;
		reader->group_first = parquet_row_group_first_row(parquet,
														  reader->row_group);
		reader->group_is_read = is_later_piece(reader);
		reader->page_order = NULL;
		reader->range_count = 0;
		reader->next_row = reader->range_end = 0;
		if (reader->options.queue != NULL && reader->parts == NULL)
			split_queue_note_row_group(reader->options.queue, reader->row_group,
									   reader->wanted != NULL);
		rows = parquet_row_group_rows(parquet, reader->row_group);
		if (rows <= 0 || (best != NULL && !passes_threshold(reader, best)) ||
			!filter_row_group(reader) || !order_pages(reader, rows))
			continue;
		begin_row_group(reader);
		return true;
	}
	return false;
}

/* ---- batches ---- */

void
reader_ranges_check_count(const ScanTask *task, int64_t rows)
{
	if (task->record_count >= 0 && task->record_count != rows)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "row count of data file \"%s\" does not match its manifest entry",
				   location_name(task->path));
}

/* Decodes the next batch of an Avro file. Returns false at the end. */
static bool
next_avro_rows(TaskReader *reader)
{
	if (reader->end_row_group == 0)
		return false;
	reader->range_end += avro_rows_next(reader->schema->avro);
	if (reader->parts == NULL &&
		(reader->range_end == reader->next_row || reader->range_end > reader->task->record_count))
		reader_ranges_check_count(reader->task, reader->range_end);
	return reader->range_end > reader->next_row;
}

/* Returns the end of the current row range, or of the byte range if that comes first. */
static int64_t
readable_end(const TaskReader *reader)
{
	return reader->row_group == reader->to.row_group && reader->to.row < reader->range_end ?
		reader->to.row : reader->range_end;
}

/*
 * Advances to the next row range if the current one is exhausted. Returns
 * false at the end.
 */
static bool
next_file_rows(TaskReader *reader)
{
	if (reader->schema->avro != NULL)
		return next_avro_rows(reader);
	for (;;)
	{
		if (is_later_piece(reader) && reader->next_row < reader->from.row)
			reader->next_row = reader->from.row;
		if (reader->next_row < readable_end(reader))
			return true;
		if (reader->range_count > 0 && reader->next_row >= reader->range_end)
		{
			reader->next_row = reader->ranges->first;
			reader->range_end = reader->ranges->end;
			reader->ranges++;
			reader->range_count--;
		}
		else if (!next_pass(reader) && !next_row_group(reader))
			return false;
	}
}

/*
 * Returns the most rows for a batch.  Its pages are in memory together, and a row group of large
 * values that compress well can hold gigabytes.  Also, one selected row is enough to have a column
 * decoded for the whole batch, so a batch of large values should not span many pages.
 */
static uint32_t
batch_limit(const TaskReader *reader)
{
	double		rows = BATCH_MAX_ROWS;
	double		width;

	if (reader->parquet == NULL)
		return BATCH_MAX_ROWS;
	width = parquet_reader_row_width(reader->parquet);
	if (width * rows > BATCH_BYTES)
		rows = BATCH_BYTES / width;
	width = parquet_reader_leaf_width(reader->parquet);
	if (width >= LARGE_VALUE_BYTES && width * rows > COLUMN_BYTES)
		rows = COLUMN_BYTES / width;
	return (uint32_t) ceil(rows);
}

/*
 * Shortens a batch to one page while few rows are selected, so that the other columns can skip the
 * pages without any.  This is exact for pages of equal length, and otherwise an approximation.
 */
static uint32_t
sparse_limit(const TaskReader *reader, uint32_t limit)
{
	uint32_t	rows;

	if (!reader->is_sparse || reader->parquet == NULL)
		return limit;
	rows = parquet_reader_page_rows(reader->parquet);
	if (rows < MIN_SPARSE_ROWS || rows > limit / 2)
		return limit;
	return rows - (uint32_t) (reader->next_row % rows);
}

static void
begin_batch(TaskReader *reader)
{
	int64_t		left = readable_end(reader) - reader->next_row;
	uint32_t	limit = sparse_limit(reader, batch_limit(reader));

	reader->batch_start = reader->next_row;
	reader->batch_rows = left < limit ? (uint32_t) left : limit;
	reader->next_row += reader->batch_rows;
	for (int i = 0; i < reader->columns.count; i++)
		reader->columns.items[i].vector = NULL;
}

bool
reader_ranges_next(TaskReader *reader)
{
	if (!next_file_rows(reader))
		return false;
	begin_batch(reader);
	return true;
}
