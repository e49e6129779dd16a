/*
 * Reads a scan task, or rows held in memory, as a sequence of batches.
 *
 * A batch is a run of consecutive rows from a part of a row group that may
 * satisfy the predicate; reader_ranges.c finds them, and reader_select.c filters
 * their rows. Other columns are decoded only on request. A column that was not
 * needed for some batches skips their rows on its next use, which avoids
 * decompressing unneeded pages.
 *
 * Row positions count all rows of the file, including skipped ones. Iceberg
 * spec, "Column Projection", "Scan Planning", "Row Lineage".
 */
#include <limits.h>
#include <string.h>

#include "base/roaring/bitmap_build.h"
#include "compute/predicate_eval.h"
#include "data/column/column_map.h"
#include "data/column/vector_convert.h"
#include "data/read/deletes.h"
#include "data/read/reader_ranges.h"
#include "data/read/reader_select.h"
#include "data/read/reader_state.h"
#include "data/read/row_group_filter.h"
#include "data/read/split_queue.h"
#include "data/read/task_columns.h"
#include "data/read/task_list.h"
#include "data/read/task_reader.h"
#include "parquet/read/footer.h"
#include "parquet/read/parquet_reader.h"
#include "runtime/assertion.h"

/* A batch is sparse if at most one in this many rows is selected. */
#define SPARSE_ROWS 512

TaskReader *
task_reader_create(LakeArena *arena, const TaskReaderOptions *options)
{
	TaskReader *reader = lake_alloc(arena, sizeof(TaskReader));
	const Predicate *tested = options->predicate != NULL && options->has_row_predicate ?
		options->row_predicate : options->predicate;

	reader->arena = arena;
	reader->options = *options;
	reader->task_arena = lake_arena_create(arena, "scan task");
	reader->cache = options->deletes != NULL ? options->deletes :
		delete_cache_create(arena, &reader->options);
	task_columns_init(&reader->columns, arena, reader->task_arena,
					  &reader->options);
	if (tested != NULL)
		reader->evaluator = predicate_evaluator_create(arena, tested, reader_select_load_field,
													   reader);
	if (options->predicate != NULL)
		reader->filter = row_group_filter_create(arena, options->predicate,
												 reader->columns.fixed);
	if (options->hidden != NULL && options->hidden->range != NULL)
		reader->hidden_filter = row_group_filter_create(arena, options->hidden->range,
														reader->columns.fixed);
	if (options->top_n.threshold != NULL)
		reader->order_arena = lake_arena_create(arena, "page order");
	reader->identity = lake_alloc_raw(arena, BATCH_MAX_ROWS * sizeof *reader->identity);
	reader->selection = lake_alloc_raw(arena, BATCH_MAX_ROWS * sizeof *reader->selection);
	reader->mask = lake_alloc_raw(arena, BATCH_MAX_ROWS);
	return reader;
}

static void
count_pages(TaskReader *reader)
{
	if (reader->parquet != NULL)
		reader->counters.pages_skipped = reader->pages_before +
			parquet_reader_counters(reader->parquet)->pages_skipped;
}

static void
end_file(TaskReader *reader)
{
	if (reader->parquet != NULL)
		parquet_reader_end(reader->parquet);
	count_pages(reader);
	reader->pages_before = reader->counters.pages_skipped;
	reader->parquet = NULL;
	reader->schema = NULL;
	reader->page_order = NULL;
	reader->rows = NULL;
	reader->columns.items = NULL;
	memset(&reader->deletes, 0, sizeof reader->deletes);
	lake_arena_reset(reader->task_arena);
}

void
task_reader_end(TaskReader *reader)
{
	end_file(reader);
	if (reader->declared != NULL)
		reader->options.queue = NULL;
	reader->task = NULL;
	reader->has_more = false;
	reader->more_deletes = NULL;
	reader->wanted = NULL;
	reader->rows_filter = NULL;
	reader->may_hide = reader->options.hidden != NULL;
	if (reader->parts_arena != NULL)
		lake_arena_destroy(reader->parts_arena);
	reader->parts_arena = NULL;
	reader->parts = NULL;
}

/* Starts reading reader->schema, whose deletes have been loaded. */
static void
begin_file(TaskReader *reader, int64_t from, int64_t to)
{
	task_columns_begin(&reader->columns, reader->task, reader->schema,
					   &reader->deletes);
	reader->parquet = task_columns_open_parquet(&reader->columns);
	reader->row_group = -1;
	reader->to = (RowAddress) {INT_MAX, 0};
	if (reader->schema->avro != NULL)
	{
		reader->end_row_group = from == 0;
		reader->group_first = reader->next_row = reader->range_end = 0;
		reader->group_is_read = true;
		return;
	}
	if (reader->filter != NULL)
		row_group_filter_begin(reader->filter, reader->schema,
							   reader->columns.items);
	reader_ranges_begin(reader, from, to);
	reader->has_more = to != INT64_MAX;
}

static void
begin_memory(TaskReader *reader, RowBuffer *rows, uint64_t from, uint64_t to,
			 int64_t first_position)
{
	reader->rows = rows;
	reader->rows_from = from;
	reader->rows_next = from - from % BATCH_MAX_ROWS;
	reader->rows_to = to;
	reader->group_first = first_position;
	task_columns_begin_memory(&reader->columns);
}

/* Advances to the next part of a task with a merger. Returns false at the end. */
static bool
next_part(TaskReader *reader)
{
	TaskPart	part = {0};

	if (reader->parts == NULL)
		return false;
	end_file(reader);
	if (!reader->parts->next(reader->parts, reader->task_arena, &part))
		return false;
	reader->schema = part.schema;
	reader->deletes.positions = part.deleted;
	if (part.schema != NULL)
		begin_file(reader, 0, INT64_MAX);
	else
		begin_memory(reader, part.rows, 0, row_buffer_count(part.rows), part.first_position);
	return true;
}

static void
begin_parts(TaskReader *reader, const ScanTask *task, int64_t from)
{
	TaskReaderOptions options = reader->options;

	reader->task = task;
	if (from > 0)
		return;
	options.columns = reader->columns.fixed;
	options.column_count = reader->columns.fixed_count;
	reader->parts_arena = lake_arena_create(reader->arena, "merged task");
	reader->parts = task->merger->open(task, reader->parts_arena, &options);
}

void
task_reader_begin(TaskReader *reader, const ScanTask *task)
{
	task_reader_begin_range(reader, task, 0, INT64_MAX);
}

void
task_reader_begin_range(TaskReader *reader, const ScanTask *task,
						int64_t from, int64_t to)
{
	LakeErrorContext error_context;

	/* Reuse the open file and its deletes for another range of this task. */
	if (reader->task == task && reader->has_more)
	{
		reader->more_deletes = NULL;
		reader->wanted = NULL;
		reader->has_more = to != INT64_MAX;
		reader_ranges_begin(reader, from, to);
		return;
	}
	task_reader_end(reader);
	if (task->merger != NULL)
	{
		begin_parts(reader, task, from);
		return;
	}
	lake_context_push(&error_context, "reading data file", task->path);
	reader->schema = file_schema_open(reader->task_arena,
									  reader->options.store, task->path,
									  task->size, "data file",
									  task->name_mapping != NULL ? task->name_mapping :
									  reader->options.name_mapping,
									  reader->options.cache_footers);
	reader->task = task;
	delete_cache_load(reader->cache, reader->task_arena, task,
					  &reader->deletes);
	begin_file(reader, from, to);
	lake_context_pop(&error_context);
}

void
task_reader_declare(TaskReader *reader, const ScanTask *task, const ScanTask *other)
{
	if (reader->declared == NULL)
	{
		TaskReaderOptions options = reader->options;

		options.deletes = reader->cache;
		reader->declared = task_list_create(reader->arena, &options);
	}
	task_list_add(reader->declared, task, other);
}

const ScanTask *
task_reader_peek(const TaskReader *reader)
{
	return reader->declared == NULL ? NULL : task_list_peek(reader->declared);
}

void
task_reader_advance(TaskReader *reader, const ScanTask *task)
{
	SplitQueue *queue;

	if (reader->declared == NULL)
		lake_throw(LAKE_ERROR_INTERNAL, "no data file was declared");
	queue = task_list_advance(reader->declared, task);
	task_reader_begin(reader, task);
	reader->options.queue = queue;
}

void
task_reader_delete(TaskReader *reader, const LakeBitmap *positions)
{
	reader->more_deletes = positions;
}

void
task_reader_select(TaskReader *reader, const LakeBitmap *positions)
{
	reader->wanted = positions;
	if (reader->parts != NULL)
		reader->parts->wanted = positions;
}

const LakeBitmap *
task_reader_positions(const TaskReader *reader)
{
	return reader->deletes.positions;
}

void
task_reader_check_count(const TaskReader *reader)
{
	if (reader->schema != NULL && reader->schema->parquet != NULL)
		reader_ranges_check_count(reader->task, parquet_file_rows(reader->schema->parquet));
}

/* ---- rows in memory ---- */

/* Placeholder task, whose path appears in error contexts. */
static const ScanTask memory_task = {
	.path = "rows of the current transaction",
	.record_count = -1,
	.first_row_id = -1
};

void
task_reader_begin_rows(TaskReader *reader, RowBuffer *rows, uint64_t from,
					   uint64_t to)
{
	task_reader_end(reader);
	reader->task = &memory_task;
	begin_memory(reader, rows, from, to, 0);
}

void
task_reader_filter_rows(TaskReader *reader, const Predicate *predicate)
{
	reader->may_hide = false;
	if (predicate != NULL)
		reader->rows_filter = predicate_evaluator_create(reader->task_arena, predicate,
														 reader_select_load_field, reader);
}

/* Loads the next batch from the row buffer. Returns false at the end. */
static bool
next_memory(TaskReader *reader)
{
	const LakeVector *const *columns;
	uint64_t	end;

	if (reader->rows_next >= reader->rows_to)
		return false;
	reader->batch_start = (int64_t) reader->rows_next;
	reader->batch_rows = row_buffer_batch(reader->rows, reader->rows_next,
										  &columns);
	if (reader->batch_rows == 0)
		return false;
	end = reader->rows_next + reader->batch_rows;
	if (end > reader->rows_to)
		reader->batch_rows = (uint32_t) (reader->rows_to - reader->rows_next);
	reader->rows_next = end;
	task_columns_load_memory(&reader->columns, row_buffer_schema(reader->rows), columns,
							 reader->group_first + reader->batch_start, reader->batch_rows);
	return true;
}

/* ---- batches ---- */

/* Begins the next batch of the current file or part. Returns false at its end. */
static bool
next_rows(TaskReader *reader)
{
	if (reader->rows != NULL)
		return next_memory(reader);
	return reader->schema != NULL && reader_ranges_next(reader);
}

static bool
next_batch(TaskReader *reader, LakeBatch *batch)
{
	do
	{
		lake_check_interrupts();
		while (!next_rows(reader))
		{
			if (!next_part(reader))
				return false;
		}
		batch->selected_count = reader_select_rows(reader, &batch->selection);
		reader->is_sparse = batch->selected_count <= reader->batch_rows / SPARSE_ROWS;
	} while (batch->selected_count == 0);
	batch->row_count = reader->batch_rows;
	batch->first_position = reader_batch_position(reader);
	reader->batch = *batch;
	return true;
}

bool
task_reader_next(TaskReader *reader, LakeBatch *batch)
{
	LakeErrorContext error_context;
	bool		found;

	if (reader->task == NULL)
		return false;
	lake_context_push(&error_context, "reading data file", task_file_path(reader->task));
	found = next_batch(reader, batch);
	count_pages(reader);
	lake_context_pop(&error_context);
	if (!found && !reader->has_more)
		task_reader_end(reader);
	if (!found && reader->declared != NULL && task_list_peek(reader->declared) == NULL)
		task_list_clear(reader->declared);
	return found;
}

LakeBitmap *
task_reader_drain(LakeArena *arena, TaskReader *reader)
{
	LakeBitmap *positions = bitmap_create(arena);
	LakeBatch	batch;

	while (task_reader_next(reader, &batch))
	{
		for (uint32_t i = 0; i < batch.selected_count; i++)
			bitmap_add(positions, (uint64_t) batch.first_position + batch.selection[i]);
	}
	return positions;
}

const LakeVector *
task_reader_column(TaskReader *reader, int column)
{
	return task_reader_column_rows(reader, column, reader->batch.selection,
								   reader->batch.selected_count);
}

const LakeVector *
task_reader_column_rows(TaskReader *reader, int column,
						const uint32_t *selection, uint32_t count)
{
	const LakeVector *vector;
	LakeErrorContext error_context;

	lake_assert(reader->columns.items[column].path_reader == NULL);
	lake_context_push(&error_context, "reading data file", task_file_path(reader->task));
	vector = reader_select_load_column(reader, &reader->columns.items[column]);
	if (reader->rows == NULL)
		vector_converter_check(reader->columns.items[column].converter, selection,
							   count);
	lake_context_pop(&error_context);
	return vector;
}

void
task_reader_variant_part(TaskReader *reader, int index, const uint32_t *selection, uint32_t count,
						 VariantPart *part)
{
	ReaderColumn *column = &reader->columns.items[index];
	LakeErrorContext error_context;

	if (column->path_reader == NULL)
	{
		variant_part_of_whole(task_reader_column_rows(reader, index, selection, count), part);
		return;
	}
	lake_context_push(&error_context, "reading data file", task_file_path(reader->task));
	(void) reader_select_load_column(reader, column);
	path_reader_get(column->path_reader, selection, count, part);
	lake_context_pop(&error_context);
}

bool
task_reader_may_be_null(TaskReader *reader, int index)
{
	LakeArena  *arena;
	bool		result;

	if (reader->rows != NULL)
		return true;
	arena = lake_arena_create(reader->task_arena, "statistics");
	result = reader_column_may_be_null(&reader->columns.items[index], arena, reader->schema,
									   reader->row_group);
	lake_arena_destroy(arena);
	return result;
}

const LakeVector *
task_reader_try_column(TaskReader *reader, int column)
{
	const LakeVector *vector = task_reader_column_rows(reader, column, NULL, 0);

	return reader->rows != NULL ||
		vector_converter_all_fit(reader->columns.items[column].converter) ? vector : NULL;
}

const TaskReaderCounters *
task_reader_counters(const TaskReader *reader)
{
	return &reader->counters;
}

bool
task_reader_lacks_column(const TaskReader *reader, int column)
{
	const ColumnMap *map = &reader->columns.items[column].map;

	return map->source == NULL && map->is_null;
}
