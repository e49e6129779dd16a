/*
 * Deciding when to trust the row counts in a table's metadata.
 *
 * Some formats store these counts only as optional statistics, without a
 * checksum.  Comparing them with the Parquet footers takes a request per file,
 * so that is done only for up to lakefdw.max_verified_files files.
 */
#include "postgres.h"

#include "data/read/task_reader.h"
#include "dataset/footer_visit.h"
#include "parquet/read/footer.h"
#include "pg/config/guc.h"
#include "pg/relation/row_counts.h"
#include "pg/util/runtime_pg.h"

bool
row_count_needs_check(const ScanTask *task, int64 file_count)
{
	if (!task->count_is_advisory || lake_max_verified_files == 0)
		return false;

	/*
	 * Always check a count of zero.  That is cheap, since empty files are
	 * rare, and DELETE would leave a file's rows behind if it were wrong.
	 */
	return lake_max_verified_files < 0 || file_count <= lake_max_verified_files ||
		task->record_count == 0;
}

static void
check_footer(void *arg, LakeArena *scratch, int index, const FileSchema *schema)
{
	task_check_count(list_nth(arg, index), parquet_file_rows(schema->parquet));
}

void
row_counts_check(const LakeRelation *relation, List *tasks)
{
	FileList	list = {.files = palloc(list_length(tasks) * sizeof *list.files)};
	List	   *checked = NIL;
	ListCell   *cell;

	foreach(cell, tasks)
	{
		ScanTask   *task = lfirst(cell);

		if (!row_count_needs_check(task, list_length(tasks)))
			continue;
		list.files[list.count++] = (MatchedFile) {.location = task->path, .size = task->size};
		checked = lappend(checked, task);
	}
	footers_visit(lake_current_arena(), relation->store, list, NULL, check_footer, checked);
	list_free(checked);
	pfree(list.files);
}
