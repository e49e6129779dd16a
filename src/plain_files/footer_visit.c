/*
 * Reading the footers of many Parquet files.
 */
#include <stdckdint.h>

#include "data/read/task_reader.h"
#include "io/file.h"
#include "io/prefetch.h"
#include "parquet/read/footer.h"
#include "plain_files/footer_visit.h"

#define FILES_AHEAD 32

/* Returns a new arena, which owns the request if the file is remote. */
static LakeArena *
prefetch_footer(LakeArena *parent, ObjectStore *store, const MatchedFile *file)
{
	LakeArena  *arena = lake_arena_create(parent, "Parquet footer");
	ReadRange	range = {.file = lake_file_open_ahead(store, arena, file->location, file->size,
													  FILE_DATA)};

	if (range.file != NULL)
	{
		range.len = parquet_tail_size(range.file);
		range.offset = range.file->size - range.len;
		prefetch_start(arena, &range, 1);
	}
	return arena;
}

void
footers_visit(LakeArena *arena, ObjectStore *store, FileList list, const NameMapping *mapping,
			  FooterVisitor visitor, void *arg)
{
	LakeArena  *ahead[FILES_AHEAD] = {0};
	int			started = 0;

	for (int i = 0; i < list.count; i++)
	{
		const MatchedFile *file = &list.files[i];
		const FileSchema *schema;
		LakeArena  *scratch;
		LakeErrorContext context;

		lake_check_interrupts();
		for (; started < list.count && started < i + FILES_AHEAD; started++)
			ahead[started % FILES_AHEAD] = prefetch_footer(arena, store, &list.files[started]);
		scratch = ahead[i % FILES_AHEAD];
		schema = file_schema_open(scratch, store, file->location, file->size, "data file",
								  mapping, false);
		if (schema->parquet == NULL)
			lake_throw(LAKE_ERROR_UNSUPPORTED,
					   "file \"%s\" is in Avro format, which is not supported",
					   file->location);
		lake_context_push(&context, "examining data file", file->location);
		visitor(arg, scratch, i, schema);
		lake_context_pop(&context);
		lake_arena_destroy(scratch);
	}
}

static void
set_row_count(void *arg, LakeArena *scratch, int index, const FileSchema *schema)
{
	ScanTask  **tasks = arg;

	(void) scratch;
	tasks[index]->record_count = parquet_file_rows(schema->parquet);
}

const ScanPlan *
footers_count_rows(LakeArena *arena, ObjectStore *store, const ScanPlan *plan)
{
	FileList	list = {0};
	ScanPlan   *copy;
	ScanTask   *tasks;
	ScanTask  **listed;

	if (plan->rows_planned >= 0)
		return plan;
	list.files = lake_alloc_array(arena, (size_t) plan->task_count, sizeof *list.files);
	listed = lake_alloc_array(arena, (size_t) plan->task_count, sizeof *listed);
	tasks = lake_alloc_array(arena, (size_t) plan->task_count, sizeof *tasks);
	for (int i = 0; i < plan->task_count; i++)
	{
		tasks[i] = plan->tasks[i];
		if (tasks[i].merger != NULL)
		{
			LakeArena  *scratch = lake_arena_create(arena, "merged task");

			tasks[i].record_count = tasks[i].merger->count_rows(tasks[i].merger, scratch, store);
			lake_arena_destroy(scratch);
			continue;
		}
		listed[list.count] = &tasks[i];
		list.files[list.count++] = (MatchedFile) {.location = tasks[i].path, .size = tasks[i].size};
	}
	footers_visit(arena, store, list, NULL, set_row_count, listed);
	copy = lake_alloc(arena, sizeof *copy);
	*copy = *plan;
	copy->tasks = tasks;
	copy->rows_planned = 0;
	for (int i = 0; i < plan->task_count; i++)
	{
		if (ckd_add(&copy->rows_planned, copy->rows_planned, tasks[i].record_count))
			lake_throw(LAKE_ERROR_LIMIT, "table has too many rows");
	}
	return copy;
}
