/*
 * Writing the rows of a query to one file, or dividing them among several.
 */
#include "postgres.h"

#include "commands/progress.h"
#include "utils/backend_progress.h"

#include "pg/copy/export_files.h"
#include "pg/copy/export_parquet.h"
#include "pg/copy/export_partitions.h"
#include "pg/copy/export_text.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

/* The size of a Parquet file is examined about this many times on the way to its limit. */
#define SIZE_CHECKS 8

struct ExportFiles
{
	CopyOutput *output;
	TupleDesc	desc;			/* the columns that are stored in the files */
	MemoryContext row_context;
	ExportPartitions *partitions;	/* NULL without PARTITION_BY */
	CsvExport  *csv;			/* NULL for other formats */
	JsonExport *json;			/* likewise */
	Export	   *parquet;		/* likewise; belongs to the current file */
	const char *directory;		/* of the current file; NULL before the first */
	int			file_number;	/* within that directory */
	bool		is_full;		/* has that file reached FILE_SIZE_BYTES? */
	uint64		unchecked_bytes;	/* of the rows since that was examined */
	uint64		earlier_bytes;	/* in completed files */
};

static const char *
file_location(const ExportFiles *files)
{
	const CopyTarget *target = files->output->target;
	const char *suffix = "";

	if (!copy_target_is_split(target))
		return target->location;
	if (target->format != COPY_FILE_PARQUET && target->codec != CODEC_NONE)
		suffix = target->codec == CODEC_GZIP ? ".gz" : ".zst";
	return location_join(lake_current_arena(), target->location,
						 psprintf("%spart-%05d.%s%s", files->directory, files->file_number,
								  copy_target_format_name(target->format), suffix));
}

static void
write_line(ExportFiles *files, const char *line)
{
	copy_output_write_row(files->output, line, strlen(line));
}

static void
end_file(ExportFiles *files)
{
	if (files->directory == NULL)
		return;
	if (files->parquet != NULL)
		export_parquet_finish(files->parquet);
	copy_output_end(files->output);
	files->earlier_bytes += files->output->file->size;
}

static void
next_file(ExportFiles *files, const char *directory)
{
	CopyOutput *output = files->output;

	end_file(files);
	files->file_number = directory == files->directory ? files->file_number + 1 : 0;
	files->directory = directory;
	copy_output_begin(output, file_location(files));
	if (output->target->format == COPY_FILE_PARQUET)
		files->parquet = export_parquet_begin(output->file_context, files->desc, output->file,
											  output->target->codec, 1);
	else if (files->csv != NULL)
		write_line(files, export_csv_header(files->csv));
}

/* Parquet's writer can only estimate the size of the rows that it has not yet compressed. */
static bool
is_full(ExportFiles *files, TupleTableSlot *row)
{
	uint64		limit = files->output->target->file_size;
	Export	   *parquet = files->parquet;

	if (limit == 0 || (parquet != NULL && parquet->writer == NULL))
		return false;
	if (parquet == NULL)
		return files->output->file->size >= limit;
	files->unchecked_bytes += heap_compute_data_size(files->desc, row->tts_values, row->tts_isnull);
	if (files->unchecked_bytes < limit / SIZE_CHECKS)
		return false;
	files->unchecked_bytes = 0;
	export_parquet_flush(parquet, true);
	return parquet_writer_size(plain_writer_parquet(parquet->writer)) >= limit;
}

static void
report_progress(const ExportFiles *files)
{
	pgstat_progress_update_param(PROGRESS_COPY_BYTES_PROCESSED,
								 files->earlier_bytes + files->output->file->size);
}

static void
write_row(ExportFiles *files, const char *directory, TupleTableSlot *slot)
{
	MemoryContext caller = MemoryContextSwitchTo(files->row_context);

	if (directory != files->directory || files->is_full)
		next_file(files, directory);
	if (files->parquet != NULL)
		export_parquet_row(files->parquet, slot);
	else if (files->csv != NULL)
		write_line(files, export_csv_line(files->csv, slot));
	else
		write_line(files, export_json_line(files->json, slot));
	files->is_full = is_full(files, slot);
	report_progress(files);
	MemoryContextSwitchTo(caller);
	MemoryContextReset(files->row_context);
}

ExportFiles *
export_files_begin(CopyOutput *output, TupleDesc desc)
{
	const CopyTarget *target = output->target;
	MemoryContext caller = MemoryContextSwitchTo(output->context);
	ExportFiles *files = palloc(sizeof *files);

	*files = (ExportFiles) {output, desc};
	files->row_context = AllocSetContextCreate(output->context, "COPY TO", ALLOCSET_DEFAULT_SIZES);
	if (target->partition_by != NIL)
		files->partitions = export_partitions_create(&files->desc, target->partition_by);
	if (files->desc->natts == 0 && copy_target_is_split(target))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("export must have a column that is not in PARTITION_BY"));
	if (target->format == COPY_FILE_CSV)
		files->csv = export_csv_create(files->desc, target->options);
	if (target->format == COPY_FILE_JSON)
		files->json = export_json_create(files->desc);
	if (files->partitions == NULL)
		next_file(files, "");
	MemoryContextSwitchTo(caller);
	return files;
}

void
export_files_row(ExportFiles *files, TupleTableSlot *slot)
{
	if (files->partitions == NULL)
		write_row(files, files->directory, slot);
	else
	{
		MemoryContext caller = MemoryContextSwitchTo(files->row_context);

		export_partitions_add(files->partitions, slot);
		MemoryContextSwitchTo(caller);
		MemoryContextReset(files->row_context);
	}
}

int64
export_files_packed(ExportFiles *files, const bytea *packed)
{
	int64		rows = parquet_writer_add_packed(plain_writer_parquet(files->parquet->writer),
												 (const uint8 *) VARDATA_ANY(packed));

	report_progress(files);
	return rows;
}

void
export_files_finish(ExportFiles *files)
{
	if (files->partitions != NULL)
	{
		const char *directory;
		TupleTableSlot *slot;

		export_partitions_sort(files->partitions);
		while ((slot = export_partitions_next(files->partitions, &directory)) != NULL)
			write_row(files, directory, slot);
	}
	end_file(files);
}
