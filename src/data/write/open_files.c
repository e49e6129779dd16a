/*
 * The Parquet files that a data writer has open, at most one per partition.
 *
 * All open files share a memory limit.  When it is exceeded, the files with
 * the most buffered data flush a row group.  If that is not enough, because
 * footers also take memory, the largest files are closed.
 */
#include <stdlib.h>

#include "compute/partition_key.h"
#include "data/write/file_metrics.h"
#include "data/write/open_files.h"
#include "data/write/parquet_fields.h"
#include "io/uncommitted_files.h"
#include "parquet/read/footer.h"
#include "parquet/write/page_copier.h"
#include "parquet/write/writer_state.h"
#include "runtime/array.h"

/* Iceberg's defaults for the Bloom filters that a table property requests */
static const ParquetBloomOptions requested_bloom = {.fpp = 0.01, .max_bytes = 1 << 20};

/*
 * A lookup by key probes a filter of every row group, and reads the whole column wherever one
 * matches or errs.  So those row groups must be small.  Their keys just fill a filter of 128 kB.
 */
static const ParquetBloomOptions key_bloom = {
	.fpp = 0.001, .max_bytes = 1 << 20, .unless_ordered = true, .max_values = KEY_GROUP_ROWS
};

/* Requests Bloom filters for a column, which may be nested.  field_id is that of the files. */
static void
request_bloom(OpenFiles *set, ParquetBloomOptions *leaves, int32_t field_id, bool is_key)
{
	const WriteOptions *write = set->options.write;
	const ColumnWriteOptions *column = write_options_column(write, field_id);
	int			leaf = parquet_fields_leaf((const ParquetField *const *) set->root->children,
										   set->root->child_count, field_id);

	if (column == NULL || column->bloom == BLOOM_NEVER || leaf < 0)
		return;
	leaves[leaf] = is_key ? key_bloom : requested_bloom;
	if (column->bloom == BLOOM_ALWAYS)
		leaves[leaf].unless_ordered = false;
	if (column->bloom_fpp > 0)
		leaves[leaf].fpp = column->bloom_fpp;
	if (write->bloom_max_bytes > 0)
		leaves[leaf].max_bytes = write->bloom_max_bytes;
	set->parquet.bloom = leaves;
}

/* Enables Bloom filters for keys, and for the columns that are configured to have them. */
static void
set_bloom(OpenFiles *set, int leaf_count)
{
	const WriteOptions *write = set->options.write;
	const LakeSchema *stored = write->file_schema != NULL ? write->file_schema : write->schema;
	ParquetBloomOptions *leaves = lake_alloc_array(set->arena, (size_t) leaf_count + 1,
												   sizeof *leaves);

	for (int i = 0; i < write->column_count; i++)
	{
		if (write->columns[i].bloom == BLOOM_ALWAYS)
			request_bloom(set, leaves, write->columns[i].field_id, false);
	}
	for (int i = 0; i < write->key_count; i++)
	{
		lake_check_interrupts();
		for (int j = 0; j < write->schema->field_count; j++)
		{
			if (write->schema->fields[j].id == write->key_ids[i])
				request_bloom(set, leaves, stored->fields[j].id, true);
		}
	}
}

static void
set_parquet_options(OpenFiles *set)
{
	const WriteOptions *write = set->options.write;

	set->parquet = (ParquetWriterOptions)
	{
		.workspace = parquet_workspace_create(lake_arena_create(set->arena, "Parquet workspace")),
			.codec = write->codec, .level = write->level,
			.row_group_bytes = write->row_group_bytes,
			.page_bytes = write->page_bytes, .page_rows = write->page_rows,
			.wants_short_pages = write->wants_short_pages,
			.dictionary_bytes = write->dictionary_bytes,
			.created_by = write->created_by,
			.metadata_count = write->footer_entry.key == NULL ? 0 : 1,
			.metadata = &write->footer_entry
	};
}

void
open_files_init(OpenFiles *set, LakeArena *arena, LakeArena *scratch,
				const DataWriterOptions *options, const ParquetField *root,
				int leaf_count)
{
	set->arena = arena;
	set->scratch = scratch;
	set->options = *options;
	set->root = root;
	set_parquet_options(set);
	set_bloom(set, leaf_count);
	lake_array_init(&set->files, arena);
	lake_array_init(&set->partitions, arena);
}

/* Updates the memory accounting after a partition's writer has changed. */
static void
count_held(OpenFiles *set, WriterPartition *partition)
{
	size_t		held = partition->writer == NULL ? 0 :
		lake_arena_size(partition->arena);

	set->held += held - partition->held;
	partition->held = held;
}

/* Returns the table's sort order id if the rows follow that order, else 0. */
static int32_t
sort_order_id(const DataWriterOptions *options)
{
	const LakeSortOrder *table_order = options->write->sort_order;

	return options->sort_order != NULL && table_order != NULL &&
		sort_order_equal(options->sort_order, table_order) ? table_order->id : 0;
}

static void
begin_file(OpenFiles *set, WriterPartition *partition)
{
	const DataWriterOptions *options = &set->options;
	WrittenFile *file = lake_alloc(set->arena, sizeof *file);
	const char *name = lake_printf(set->scratch, "%s-%05d.parquet",
								   options->file_prefix,
								   (*options->file_number)++);

	file->kind = WRITTEN_DATA;
	file->spec = partition->spec;
	file->partition = partition->values;
	file->sort_order_id = sort_order_id(options);
	file->content_offset = -1;
	file->path = options->write->locate(set->arena, options->write,
										partition->spec, partition->values,
										name);
	partition->output = lake_output_create(options->store, file->path);
	/* Record the file now, so open_files_cancel finds it after an error. */
	lake_array_append(&set->files, file);
	partition->file = file;
	partition->arena = lake_arena_create(set->arena, "lake data file");
	partition->writer = row_file_create(partition->arena, partition->output, set->root,
										&set->parquet, options->write->shreds_variants);
	count_held(set, partition);
}

static void
end_file(OpenFiles *set, WriterPartition *partition)
{
	const ParquetTotals *totals = row_file_finish(partition->writer);

	lake_output_finish(partition->output);
	file_metrics_set(set->arena, partition->file, set->options.write,
					 totals);
	partition->writer = NULL;
	partition->file = NULL;
	count_held(set, partition);
	lake_arena_destroy(partition->arena);
}

typedef struct HeldBytes
{
	WriterPartition *partition;
	size_t		bytes;
} HeldBytes;

static int
compare_held(const void *a, const void *b)
{
	size_t		left = ((const HeldBytes *) a)->bytes;
	size_t		right = ((const HeldBytes *) b)->bytes;

	return (left < right) - (left > right);
}

/*
 * Lists the open files, largest first.  They are measured by buffered row
 * data if "rows" is true, and otherwise by total memory.
 */
static HeldBytes *
list_held(OpenFiles *set, bool rows, size_t *count)
{
	size_t		partitions = set->partitions.count;
	HeldBytes  *list = lake_alloc_array(set->scratch, partitions + 1,
										sizeof *list);

	*count = 0;
	for (size_t i = 0; i < partitions; i++)
	{
		WriterPartition *partition = open_files_partition(set, i);

		if (partition->writer == NULL)
			continue;
		list[*count].partition = partition;
		list[(*count)++].bytes = rows ?
			row_file_held_bytes(partition->writer) : partition->held;
	}
	qsort(list, *count, sizeof *list, compare_held);
	return list;
}

/*
 * Enforces the memory limit.  Flush row groups until usage falls to 3/4 of
 * the limit, so that the next write does not immediately flush again.  If
 * usage remains above 7/8, close files until it falls to 3/4.
 */
static void
enforce_limit(OpenFiles *set)
{
	size_t		limit = set->options.memory_limit;
	size_t		count;
	HeldBytes  *list;

	if (set->held <= limit)
		return;
	list = list_held(set, true, &count);
	for (size_t i = 0; i < count && set->held > limit / 4 * 3; i++)
	{
		lake_check_interrupts();
		row_file_flush(list[i].partition->writer);
		count_held(set, list[i].partition);
	}
	if (set->held <= limit / 8 * 7)
		return;
	set->is_crowded = true;
	list = list_held(set, false, &count);
	for (size_t i = 0; i < count && set->held > limit / 4 * 3; i++)
	{
		lake_check_interrupts();
		end_file(set, list[i].partition);
	}
}

/* After a partition's file has received rows, applies the target size and the memory limit. */
static void
end_write(OpenFiles *set, WriterPartition *partition)
{
	if (row_file_size(partition->writer) >=
		set->options.write->target_file_bytes)
	{
		/*
		 * The size of buffered rows is an estimate, which can be far too
		 * high.
		 */
		row_file_flush(partition->writer);
		if (row_file_size(partition->writer) >= set->options.min_file_bytes)
			end_file(set, partition);
	}
	count_held(set, partition);
	enforce_limit(set);
}

void
open_files_write(OpenFiles *set, WriterPartition *partition,
				 const LakeVector *const *columns,
				 const uint32_t *selection, uint32_t count)
{
	if (count == 0)
		return;
	if (partition->writer == NULL)
		begin_file(set, partition);
	row_file_write(partition->writer, columns, selection, count);
	end_write(set, partition);
}

/* Returns the bytes that a row group has in the file. */
static uint64_t
group_bytes(const ParquetFile *file, int row_group)
{
	int64_t		end = row_group + 1 < parquet_file_row_groups(file) ?
		parquet_row_group_offset(file, row_group + 1) : (int64_t) file->data_end;

	return (uint64_t) (end - parquet_row_group_offset(file, row_group));
}

/* A row group is copied as a whole, so it must not be much larger than a new one could be. */
bool
open_files_can_copy(const OpenFiles *set, const ParquetFile *file)
{
	const WriteOptions *write = set->options.write;

	if (row_file_shreds(set->root, write->shreds_variants) ||
		!page_copier_accepts(file, (const ParquetField *const *) set->root->children,
							 set->root->child_count))
		return false;
	for (int i = 0; i < parquet_file_row_groups(file); i++)
	{
		uint64_t	bytes = group_bytes(file, i);

		if (bytes > set->options.memory_limit || bytes / 2 > write->row_group_bytes ||
			bytes / 2 > write->target_file_bytes)
			return false;
	}
	return true;
}

void
open_files_copy(OpenFiles *set, WriterPartition *partition, const ParquetFile *file,
				const LakeBitmap *deleted)
{
	for (int i = 0; i < parquet_file_row_groups(file); i++)
	{
		uint64_t	first = (uint64_t) parquet_row_group_first_row(file, i);
		uint64_t	rows = (uint64_t) parquet_row_group_rows(file, i);

		if (bitmap_count_range(deleted, first, first + rows) == rows)
			continue;
		if (partition->writer == NULL)
			begin_file(set, partition);
		row_file_copy(partition->writer, file, i, deleted);
		end_write(set, partition);
	}
}

WriterPartition *
open_files_add_partition(OpenFiles *set, const LakePartitionSpec *spec,
						 const LakeValue *values)
{
	WriterPartition *partition = lake_alloc(set->arena, sizeof *partition);

	partition->number = (uint32_t) set->partitions.count;
	partition->spec = spec;
	partition->values = partition_values_copy(set->arena, spec, values);
	lake_array_append(&set->partitions, partition);
	return partition;
}

void
open_files_close(OpenFiles *set, WriterPartition *partition)
{
	if (partition->writer != NULL)
		end_file(set, partition);
}

const WrittenFile *const *
open_files_finish(OpenFiles *set, int *count)
{
	for (size_t i = 0; i < set->partitions.count;
		 i++)
	{
		lake_check_interrupts();
		open_files_close(set, open_files_partition(set, i));
	}
	/* The list of files can last much longer than the compressor is needed. */
	lake_arena_destroy(set->parquet.workspace->arena);
	*count = (int) set->files.count;
	return (const WrittenFile *const *) set->files.items;
}

void
open_files_cancel(OpenFiles *set)
{
	UncommittedFiles *uncommitted = set->options.store->uncommitted;

	if (set->files.count == 0)
		return;
	for (size_t i = 0; i < set->files.count; i++)
		uncommitted_queue_discard(uncommitted, set->files.items[i]->path);
	(void) uncommitted_flush_discards(uncommitted);
}
