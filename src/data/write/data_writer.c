/*
 * Writing of rows to partitioned Parquet data files.
 *
 * Each partition has at most one open file.  Incoming rows are grouped by
 * partition, and each group is written in one call.
 *
 * With a sort order, the groups go to a sorter instead.  The files are then
 * written at the end, one partition after another.  The same happens from the
 * point where there are too many partitions to keep their files open.
 */
#include "base/bytes.h"
#include "base/key_set.h"
#include "compute/partition_key.h"
#include "data/sort/row_sorter.h"
#include "data/write/data_writer.h"
#include "data/write/parquet_fields.h"
#include "data/write/partition_values.h"
#include "io/file.h"
#include "parquet/format/parquet.h"
#include "parquet/read/footer.h"
#include "runtime/array.h"
#include "types/batch.h"
#include "types/type.h"

/* An open file needs at least this much memory for each column. */
#define MIN_COLUMN_BYTES ((size_t) 6 << 10)

struct DataWriter
{
	LakeArena  *arena;
	DataWriterOptions options;
	LakeType	row;			/* a struct of the incoming columns */
	const ParquetField *root;	/* its children are the columns */
	OpenFiles	files;
	RowSorter  *sorter;			/* NULL if rows are written as they arrive */
	KeySet	   *keys;			/* maps partition keys to numbers */
	/* state for the current batch */
	LakeArena  *scratch;
	const LakeVector **columns; /* converted to the Parquet layouts */
	PartitionRows *rows;		/* NULL: the table is not partitioned */
	const LakeValue *no_values; /* all-NULL tuple for the default spec */
	uint32_t   *numbers;		/* partition number of each row */
	uint32_t   *sorted;			/* row numbers, grouped by partition */
	LAKE_ARRAY(uint32_t) touched;	/* numbers of partitions with rows */
	RowBuffer  *gathered;		/* buffer for write_gathered, or NULL */
};

static const LakeValue *
all_null(LakeArena *arena, const LakePartitionSpec *spec)
{
	LakeValue  *values = lake_alloc_array(arena,
										  (size_t) spec->field_count + 1,
										  sizeof *values);

	for (int i = 0; i < spec->field_count; i++)
		values[i].is_null = true;
	return values;
}

static const ParquetField *
create_root(LakeArena *arena, const WriteOptions *write, const LakeType *row, int *leaf_count)
{
	LakeType	stored = *row;
	const ParquetField *root;

	if (write->file_schema == NULL)
		return parquet_fields_create(arena, row, leaf_count);
	stored.field_count = write->file_schema->field_count;
	stored.fields = write->file_schema->fields;
	root = parquet_fields_create(arena, &stored, leaf_count);
	parquet_fields_keep_names(root, &stored);
	return root;
}

static void
begin_sort(DataWriter *writer, const LakeSortOrder *order, size_t memory)
{
	LakeSchema	columns = {.field_count = writer->row.field_count, .fields = writer->row.fields};

	writer->sorter = row_sorter_create(writer->arena, &columns, order, memory);
}

DataWriter *
data_writer_create(LakeArena *arena, const DataWriterOptions *options)
{
	static const LakeType type_long = {.kind = LAKE_LONG};
	static const LakeField lineage[] = {
		{.id = LAKE_FIELD_ROW_ID, .name = "_row_id", .type = &type_long},
		{.id = LAKE_FIELD_SEQUENCE, .name = "_last_updated_sequence_number",
		.type = &type_long}
	};
	const WriteOptions *write = options->write;
	const LakeSchema *schema = write->schema;
	DataWriter *writer = lake_alloc(arena, sizeof *writer);
	int			count = schema->field_count;
	int			leaf_count;
	LakeField  *fields = lake_alloc_array(arena, (size_t) count + 2,
										  sizeof *fields);

	writer->arena = arena;
	writer->options = *options;
	for (int i = 0; i < count; i++)
		fields[i] = schema->fields[i];
	if (options->row_ids)
	{
		fields[count++] = lineage[0];
		fields[count++] = lineage[1];
	}
	writer->row.kind = LAKE_STRUCT;
	writer->row.field_count = count;
	writer->row.fields = fields;
	writer->root = create_root(arena, write, &writer->row, &leaf_count);
	lake_array_init(&writer->touched, arena);
	lake_arena_exempt(arena, options->memory_limit);
	writer->keys = key_set_create(arena);
	writer->scratch = lake_arena_create(arena, "lake data writer batch");
	open_files_init(&writer->files, arena, writer->scratch, &writer->options,
					writer->root, leaf_count);
	writer->numbers = lake_alloc_array(arena, BATCH_MAX_ROWS,
									   sizeof *writer->numbers);
	writer->sorted = lake_alloc_array(arena, BATCH_MAX_ROWS,
									  sizeof *writer->sorted);
	writer->no_values = all_null(arena, write->spec);
	if (!partition_spec_is_unpartitioned(write->spec))
		writer->rows = partition_rows_create(arena, schema, write->spec);
	if (options->sort_order != NULL)
		begin_sort(writer, options->sort_order, options->sort_memory);
	return writer;
}

const LakeType *
data_writer_row_type(const DataWriter *writer)
{
	return &writer->row;
}

void
data_writer_check(LakeArena *arena, const WriteOptions *write)
{
	LakeArena  *scratch = lake_arena_create(arena, "lake data writer check");
	LakeType	row = {
		.kind = LAKE_STRUCT,
		.field_count = write->schema->field_count,
		.fields = write->schema->fields
	};
	int			leaf_count;

	(void) parquet_fields_create(scratch, &row, &leaf_count);
	if (!partition_spec_is_unpartitioned(write->spec))
		(void) partition_rows_create(scratch, write->schema, write->spec);
	lake_arena_destroy(scratch);
}

size_t
data_writer_held_bytes(const DataWriter *writer)
{
	return writer->files.held;
}

bool
data_writer_has_spilled(const DataWriter *writer)
{
	return writer->sorter != NULL && row_sorter_has_spilled(writer->sorter);
}

/* Returns the state for a partition tuple, creating it if needed. */
static WriterPartition *
find_partition(DataWriter *writer, const LakePartitionSpec *spec,
			   const LakeValue *values)
{
	LakeBuffer	key;
	uint32_t	known = key_set_count(writer->keys);
	uint32_t	number;

	buffer_init(&key, writer->scratch);
	partition_values_key(spec, values, &key);
	number = key_set_add(writer->keys, (LakeBytes) {key.data, key.len});
	return number < known ? open_files_partition(&writer->files, number) :
		open_files_add_partition(&writer->files, spec, values);
}

/*
 * Stores the partition number of up to BATCH_MAX_ROWS rows in numbers[].
 * Also creates new partitions and updates row counts and the touched list.
 */
static void
number_rows(DataWriter *writer, const LakeVector *const *columns,
			const uint32_t *selection, uint32_t first, uint32_t count,
			uint32_t *numbers)
{
	const LakePartitionSpec *spec = writer->options.write->spec;
	KeyRows		keys = partition_rows_keys(writer->rows, columns, selection,
										   first, count);
	uint32_t	known = key_set_count(writer->keys);

	key_set_add_rows(writer->keys, &keys, numbers);
	for (uint32_t i = 0; i < count; i++)
	{
		WriterPartition *partition;

		if (numbers[i] == known)
		{
			(void) open_files_add_partition(&writer->files, spec,
											partition_rows_tuple(writer->rows, i));
			known++;
		}
		partition = open_files_partition(&writer->files, numbers[i]);
		if (partition->row_count++ == 0)
			lake_array_append(&writer->touched, numbers[i]);
	}
}

static WriterPartition *
touched_at(const DataWriter *writer, size_t i)
{
	return open_files_partition(&writer->files,
								writer->touched.items[i]);
}

/*
 * Groups the rows counted by number_rows by partition, using a stable
 * counting sort.  Input row i is selection[i], or first + i if selection is
 * NULL.
 */
static void
sort_rows(DataWriter *writer, const uint32_t *numbers, const uint32_t *selection,
		  uint32_t first, uint32_t count, uint32_t *sorted)
{
	uint32_t	at = 0;

	for (size_t i = 0; i < writer->touched.count; i++)
	{
		WriterPartition *partition = touched_at(writer, i);

		partition->first_row = at;
		at += partition->row_count;
		partition->row_count = 0;
	}
	for (uint32_t i = 0; i < count; i++)
	{
		WriterPartition *partition = open_files_partition(&writer->files, numbers[i]);

		sorted[partition->first_row + partition->row_count++] =
			selection == NULL ? first + i : selection[i];
	}
}

/* Returns the partition's pending row count and resets it to zero. */
static uint32_t
take_rows(WriterPartition *partition)
{
	uint32_t	count = partition->row_count;

	partition->row_count = 0;
	return count;
}

/*
 * Starts to sort the remaining rows by partition if the files do not fit in
 * memory.  Otherwise each batch could add a tiny file to every partition, and
 * their descriptions would use unbounded memory.
 */
static void
sort_if_crowded(DataWriter *writer)
{
	static const LakeSortOrder by_arrival;
	size_t		limit = writer->options.memory_limit;

	if (writer->sorter == NULL && writer->touched.count > 1 &&
		(writer->files.is_crowded ||
		 writer->touched.count * (size_t) writer->row.field_count * MIN_COLUMN_BYTES > limit))
		begin_sort(writer, &by_arrival, writer->options.sort_memory);
}

/* Passes rows of the current batch to the sorter or the partition's file. */
static void
write_rows(DataWriter *writer, WriterPartition *partition,
		   const LakeVector *const *columns, const uint32_t *selection,
		   uint32_t count)
{
	if (writer->sorter != NULL)
		row_sorter_add(writer->sorter, partition->number, columns, selection, count);
	else
		open_files_write(&writer->files, partition, writer->columns, selection, count);
}

/*
 * Partitions and writes up to BATCH_MAX_ROWS rows.  If selection is NULL,
 * they are consecutive rows starting at "first".
 */
static void
write_piece(DataWriter *writer, const LakeVector *const *columns,
			const uint32_t *selection, uint32_t first, uint32_t count)
{
	writer->touched.count = 0;
	number_rows(writer, columns, selection, first, count, writer->numbers);
	sort_if_crowded(writer);
	sort_rows(writer, writer->numbers, selection, first, count, writer->sorted);
	for (size_t i = 0; i < writer->touched.count; i++)
	{
		WriterPartition *partition = touched_at(writer, i);
		uint32_t	rows = take_rows(partition);

		write_rows(writer, partition, columns,
				   writer->sorted + partition->first_row, rows);
	}
}

/* ---- writing batches ---- */

static void
clear_provisional_ids(DataWriter *writer)
{
	int			column = writer->root->child_count - 2;
	LakeVector *ids = lake_alloc(writer->scratch, sizeof *ids);
	uint8_t    *nulls;

	*ids = *writer->columns[column];
	nulls = lake_alloc(writer->scratch, ids->count);
	for (uint32_t i = 0; i < ids->count; i++)
	{
		/* The code of a row that is not selected may be invalid. */
		nulls[i] = vector_is_null(ids, i) ||
			(ids->dict != NULL && ids->codes[i] >= ids->dict->count) ||
			*(const int64_t *) vector_value(ids, i) >= *writer->options.first_provisional_id;
	}
	ids->nulls = nulls;
	writer->columns[column] = ids;
}

static void
begin_batch(DataWriter *writer, const LakeVector *const *columns)
{
	lake_arena_reset(writer->scratch);
	writer->columns = parquet_fields_narrow(writer->scratch, &writer->row, writer->root,
											columns);
	if (writer->options.row_ids && writer->options.first_provisional_id != NULL)
		clear_provisional_ids(writer);
}

void
data_writer_write_to(DataWriter *writer, const LakePartitionSpec *spec,
					 const LakeValue *partition,
					 const LakeVector *const *columns,
					 const uint32_t *selection, uint32_t count)
{
	begin_batch(writer, columns);
	write_rows(writer, find_partition(writer, spec, partition), columns,
			   selection, count);
}

void
data_writer_write(DataWriter *writer, const LakeVector *const *columns,
				  const uint32_t *selection, uint32_t count)
{
	const LakePartitionSpec *spec = writer->options.write->spec;

	if (writer->rows == NULL)
	{
		data_writer_write_to(writer, spec, writer->no_values, columns, selection,
							 count);
		return;
	}
	begin_batch(writer, columns);
	for (uint32_t at = 0; at < count; at += BATCH_MAX_ROWS)
	{
		uint32_t	left = count - at;

		write_piece(writer, columns, selection == NULL ? NULL : selection + at,
					at, left < BATCH_MAX_ROWS ? left : BATCH_MAX_ROWS);
	}
}

/* ---- writing from a row buffer ---- */

/* Maximum rows sorted together; the work arrays take 12 bytes per row. */
#define WINDOW_ROWS		((uint32_t) 1 << 20)
/* Gather rows across batches if a partition averages fewer rows per batch. */
#define MIN_ROWS		32

/* A range of a row buffer whose rows are grouped by partition together. */
typedef struct Window
{
	RowBuffer  *buffer;
	uint64_t	first;			/* first row, as a position in the buffer */
	uint32_t	count;			/* number of rows to write */
	uint32_t	batch_count;
	uint32_t   *rows;			/* row numbers, relative to first */
	uint32_t   *numbers;		/* partition number of each row */
	uint32_t   *sorted;
} Window;

/* Selects the rows of a batch that are not in "without"; returns how many. */
static uint32_t
select_rows(const LakeBitmap *without, uint64_t first, uint32_t count,
			uint32_t *selection)
{
	uint8_t		mask[BATCH_MAX_ROWS] = {0};
	uint32_t	selected = 0;

	if (without != NULL)
		(void) bitmap_mark(without, first, count, mask);
	for (uint32_t i = 0; i < count; i++)
	{
		selection[selected] = i;
		selected += mask[i] == 0;
	}
	return selected;
}

/* Fetches the buffer's batch at "row"; returns its length, clipped to end. */
static uint32_t
next_batch(RowBuffer *buffer, uint64_t row, uint64_t end,
		   const LakeVector *const **columns)
{
	uint32_t	count = row >= end ? 0 : row_buffer_batch(buffer, row, columns);

	return count > end - row ? (uint32_t) (end - row) : count;
}

/*
 * Fills the window with rows and their partition numbers, starting at
 * window->first.  Returns the first row after the window.
 */
static uint64_t
fill_window(DataWriter *writer, Window *window, uint64_t end,
			const LakeBitmap *without)
{
	const LakeVector *const *columns;
	uint32_t	selection[BATCH_MAX_ROWS];
	uint64_t	row = window->first;
	uint32_t	count;

	window->count = 0;
	window->batch_count = 0;
	writer->touched.count = 0;
	while (window->count <= WINDOW_ROWS - BATCH_MAX_ROWS &&
		   row - window->first <= UINT32_MAX - BATCH_MAX_ROWS &&
		   (count = next_batch(window->buffer, row, end, &columns)) > 0)
	{
		uint32_t	selected = select_rows(without, row, count, selection);

		lake_check_interrupts();
		number_rows(writer, columns, selection, 0, selected,
					window->numbers + window->count);
		for (uint32_t i = 0; i < selected; i++)
			window->rows[window->count++] =
				(uint32_t) (row - window->first) + selection[i];
		window->batch_count++;
		row += count;
	}
	return row;
}

/* Copies up to BATCH_MAX_ROWS rows of a partition to a batch and writes it. */
static void
write_gathered(DataWriter *writer, WriterPartition *partition,
			   const Window *window, const uint32_t *rows, uint32_t count)
{
	RowBuffer  *gathered = writer->gathered;
	int			column_count = row_buffer_schema(gathered)->field_count;
	const LakeVector *const *columns;

	row_buffer_truncate(gathered, 0);
	for (uint32_t i = 0; i < count; i++)
	{
		uint64_t	row = window->first + rows[i];
		uint32_t	place = (uint32_t) (row % BATCH_MAX_ROWS);

		(void) row_buffer_batch(window->buffer, row - place, &columns);
		for (int c = 0; c < column_count; c++)
			vector_append_copy(row_buffer_column(gathered, c), columns[c],
							   place);
		row_buffer_end_row(gathered);
	}
	(void) row_buffer_batch(gathered, 0, &columns);
	begin_batch(writer, columns);
	open_files_write(&writer->files, partition, writer->columns,
					 NULL, count);
}

static void
write_window(DataWriter *writer, const Window *window)
{
	sort_rows(writer, window->numbers, window->rows, 0, window->count,
			  window->sorted);
	for (size_t i = 0; i < writer->touched.count; i++)
	{
		WriterPartition *partition = touched_at(writer, i);
		const uint32_t *rows = window->sorted + partition->first_row;
		uint32_t	left = take_rows(partition);

		while (left > 0)
		{
			uint32_t	count = left < BATCH_MAX_ROWS ? left : BATCH_MAX_ROWS;

			lake_check_interrupts();
			write_gathered(writer, partition, window, rows, count);
			rows += count;
			left -= count;
		}
	}
}

/* Writes a range of the buffer without regrouping rows across batches. */
static void
write_batches(DataWriter *writer, RowBuffer *buffer, uint64_t first, uint64_t end,
			  const LakeBitmap *without)
{
	const LakeVector *const *columns;
	uint32_t	selection[BATCH_MAX_ROWS];
	uint32_t	count;

	for (uint64_t row = first;
		 (count = next_batch(buffer, row, end, &columns)) > 0; row += count)
	{
		uint32_t	selected = without == NULL ? count :
			select_rows(without, row, count, selection);

		lake_check_interrupts();
		data_writer_write(writer, columns, without == NULL ? NULL : selection,
						  selected);
	}
}

void
data_writer_write_buffer(DataWriter *writer, RowBuffer *buffer, uint64_t first,
						 uint64_t end, const LakeBitmap *without)
{
	LakeArena  *arena;
	Window		window = {.buffer = buffer};
	uint64_t	next;

	if (writer->rows == NULL || writer->sorter != NULL ||
		end - first <= BATCH_MAX_ROWS)
	{
		write_batches(writer, buffer, first, end, without);
		return;
	}
	arena = lake_arena_create(writer->arena, "lake sorted rows");
	window.rows = lake_alloc_array(arena, WINDOW_ROWS, sizeof *window.rows);
	window.numbers = lake_alloc_array(arena, WINDOW_ROWS,
									  sizeof *window.numbers);
	window.sorted = lake_alloc_array(arena, WINDOW_ROWS,
									 sizeof *window.sorted);
	if (writer->gathered == NULL)
		writer->gathered = row_buffer_create(writer->arena,
											 row_buffer_schema(buffer));
	for (; first < end; first = next)
	{
		window.first = first;
		next = fill_window(writer, &window, end, without);
		if (next == first)
			break;
		sort_if_crowded(writer);
		if (writer->sorter == NULL &&
			writer->touched.count * window.batch_count * MIN_ROWS > window.count)
			write_window(writer, &window);
		else
		{
			for (size_t i = 0; i < writer->touched.count; i++)
				(void) take_rows(touched_at(writer, i));
			write_batches(writer, buffer, first, next, without);
		}
	}
	row_buffer_truncate(writer->gathered, 0);
	lake_arena_destroy(arena);
}

/* ---- copying a file ---- */

/* A file of fewer pages gains little, and is better merged into a larger row group. */
#define MIN_COPIED_PAGES 4

/* Are the deleted rows few enough to leave a good part of a file's pages unchanged? */
static bool
keeps_pages(const WriteOptions *write, const ScanTask *task, const LakeBitmap *deleted)
{
	int64_t		by_bytes = task->size / (int64_t) write->page_bytes;
	int64_t		by_rows = task->record_count / (write->page_rows > 0 ? write->page_rows : 1);
	int64_t		pages = by_bytes > by_rows ? by_bytes : by_rows;

	return pages >= MIN_COPIED_PAGES && bitmap_cardinality(deleted) <= (uint64_t) pages;
}

/*
 * Rows that are sorted or repartitioned, or that inherit their lineage, do not stay as they are.
 * A remote file is better left to the task reader, which overlaps its requests.
 */
static bool
may_copy(const DataWriter *writer, const ScanTask *task, const LakeBitmap *deleted)
{
	return task->delete_count == 0 && task->merger == NULL &&
		keeps_pages(writer->options.write, task, deleted) &&
		writer->sorter == NULL && !writer->options.row_ids &&
		partition_specs_equal(task->spec, writer->options.write->spec) &&
		!lake_store_is_remote(writer->options.store, writer->scratch, task->path);
}

int64_t
data_writer_copy(DataWriter *writer, const ScanTask *task, const LakeBitmap *deleted)
{
	const LakeValue *values = writer->rows == NULL ? writer->no_values : task->partition;
	LakeArena  *arena;
	const ParquetFile *file;
	LakeErrorContext context;
	int64_t		rows = -1;

	if (deleted == NULL || !may_copy(writer, task, deleted))
		return -1;
	arena = lake_arena_create(writer->arena, "lake copied file");
	lake_context_push(&context, "reading data file", task->path);
	file = parquet_file_open_unless_avro(arena,
										 lake_file_open_sized(writer->options.store, arena,
															  task->path, task->size, FILE_DATA,
															  "data file"));
	if (file != NULL && open_files_can_copy(&writer->files, file))
	{
		rows = parquet_file_rows(file);
		rows -= (int64_t) bitmap_count_range(deleted, 0, (uint64_t) rows);
		open_files_copy(&writer->files, find_partition(writer, writer->options.write->spec, values),
						file, deleted);
	}
	lake_context_pop(&context);
	lake_arena_destroy(arena);
	return rows;
}

/* ---- finishing ---- */

static void
release_sorter(DataWriter *writer)
{
	if (writer->sorter != NULL)
		row_sorter_destroy(writer->sorter);
	writer->sorter = NULL;
}

/* Writes the sorter's rows, keeping only one file open at a time. */
static void
write_sorted(DataWriter *writer)
{
	WriterPartition *partition = NULL;
	const LakeVector *const *columns;
	uint32_t	number;
	uint32_t	count;

	while ((count = row_sorter_next(writer->sorter, &number, &columns)) > 0)
	{
		if (partition != NULL && partition->number != number)
			open_files_close(&writer->files, partition);
		partition = open_files_partition(&writer->files, number);
		begin_batch(writer, columns);
		open_files_write(&writer->files, partition, writer->columns, NULL, count);
	}
	release_sorter(writer);
}

const WrittenFile *const *
data_writer_finish(DataWriter *writer, int *count)
{
	const WrittenFile *const *files;

	if (writer->sorter != NULL)
		write_sorted(writer);
	files = open_files_finish(&writer->files, count);
	lake_arena_destroy(writer->scratch);
	lake_free(writer->arena, writer->numbers);
	lake_free(writer->arena, writer->sorted);
	return files;
}

void
data_writer_cancel(DataWriter *writer)
{
	release_sorter(writer);
	open_files_cancel(&writer->files);
}
