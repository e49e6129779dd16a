/*
 * Batch reader for delete files.
 *
 * The position and equality delete loaders use this to read selected columns,
 * converted to the requested types.  Each batch is passed to a callback.  A
 * missing top-level column is an error, unlike in a data file.
 */
#include "data/read/delete_scan.h"
#include "parquet/format/parquet.h"
#include "parquet/read/footer.h"
#include "types/batch.h"

#include <string.h>

void
delete_scan_open(DeleteScan *scan, LakeArena *arena,
				 const TaskReaderOptions *options, const DeleteFile *file,
				 const NameMapping *mapping)
{
	memset(scan, 0, sizeof *scan);
	scan->arena = arena;
	scan->truncate = options->truncate_nanoseconds;

	/*
	 * A scan reads a delete file once, so only repeated scans gain from its
	 * footer.
	 */
	scan->schema = file_schema_open(arena, options->store, file->path, file->size, "delete file",
									mapping, options->store->known_files != NULL);
}

void
delete_scan_begin(DeleteScan *scan, const LakeField *const *fields,
				  int count)
{
	const ParquetField **columns = lake_alloc_array(scan->arena,
													(size_t) count,
													sizeof(ParquetField *));

	scan->column_count = count;
	scan->maps = lake_alloc_array(scan->arena, (size_t) count,
								  sizeof(ColumnMap));
	scan->converters = lake_alloc_array(scan->arena, (size_t) count,
										sizeof(VectorConverter *));
	scan->vectors = lake_alloc_array(scan->arena, (size_t) count,
									 sizeof(LakeVector *));
	for (int i = 0; i < count; i++)
	{
		ColumnMap  *map = &scan->maps[i];

		if (!column_map_resolve(map, scan->arena, scan->schema, fields[i]))
			lake_throw(LAKE_ERROR_CORRUPT,
					   "delete file is missing field \"%s\" (id %d)",
					   fields[i]->name, (int) fields[i]->id);
		columns[i] = scan->schema->fields[map->position];
		scan->converters[i] = vector_converter_create(scan->arena, map,
													  scan->truncate);
		vector_converter_set_calendar(scan->converters[i], scan->schema->parquet);
		if (scan->schema->avro != NULL)
			avro_rows_project(scan->schema->avro, map->position);
	}
	if (scan->schema->parquet != NULL)
		scan->reader = parquet_reader_create(scan->arena, scan->schema->parquet,
											 columns, count);
}

void
delete_scan_row_group(DeleteScan *scan, int row_group, RowsFunction take,
					  void *arg)
{
	int64_t		left = parquet_row_group_rows(scan->schema->parquet,
											  row_group);
	uint32_t	limit = scan->batch_rows > 0 ? scan->batch_rows : BATCH_MAX_ROWS;

	parquet_reader_begin(scan->reader, row_group);
	while (left > 0)
	{
		uint32_t	count = left < limit ? (uint32_t) left : limit;
		uint64_t	first = (uint64_t) scan->position;
		bool		is_wanted = scan->wanted == NULL ||
			bitmap_count_range(scan->wanted, first, first + count) > 0;

		lake_check_interrupts();
		for (int i = 0; i < scan->column_count && !is_wanted; i++)
			parquet_reader_skip(scan->reader, i, count);
		for (int i = 0; i < scan->column_count && is_wanted; i++)
			scan->vectors[i] =
				vector_converter_apply(scan->converters[i],
									   parquet_reader_read(scan->reader, i,
														   count),
									   count);
		if (is_wanted)
			take(arg, scan->vectors, count);
		scan->position += count;
		left -= count;
	}
}

void
delete_scan_all(DeleteScan *scan, RowsFunction take, void *arg)
{
	AvroRows   *avro = scan->schema->avro;
	uint32_t	count;

	for (int i = 0; avro == NULL && i < parquet_file_row_groups(scan->schema->parquet); i++)
		delete_scan_row_group(scan, i, take, arg);
	while (avro != NULL && (count = avro_rows_next(avro)) > 0)
	{
		lake_check_interrupts();
		for (int i = 0; i < scan->column_count; i++)
			scan->vectors[i] =
				vector_converter_apply(scan->converters[i],
									   avro_rows_column(avro, scan->maps[i].position), count);
		take(arg, scan->vectors, count);
		scan->position += count;
	}
}
