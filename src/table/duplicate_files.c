/*
 * Detection of data files that a snapshot lists more than once.
 */
#include "base/sort.h"
#include "io/location.h"
#include "table/duplicate_files.h"

typedef struct TaskPath
{
	const char *path;
	int			task;
} TaskPath;

COMPARE_BY_STRING(compare_paths, TaskPath, path);

const bool *
duplicate_files_find(LakeArena *arena, const ScanPlan *plan)
{
	size_t		count = (size_t) plan->task_count;
	bool	   *flags = lake_alloc_array(arena, count + 1, sizeof *flags);
	TaskPath   *paths = lake_alloc_array(arena, count + 1, sizeof *paths);

	for (int i = 0; i < plan->task_count; i++)
	{
		lake_check_interrupts();
		paths[i].path = location_comparable(arena, plan->tasks[i].path);
		paths[i].task = i;
	}
	lake_sort(paths, count, sizeof *paths, compare_paths);
	for (size_t i = 1; i < count; i++)
	{
		if (compare_paths(&paths[i - 1], &paths[i]) == 0)
			flags[paths[i - 1].task] = flags[paths[i].task] = true;
	}
	lake_free(arena, paths);
	return flags;
}

void
duplicate_file_throw(const char *path)
{
	/* The directories would reveal partition values. */
	lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
					"Roll back the commit that added the file again, or reload the table with TRUNCATE and INSERT.",
					"cannot change rows of data file \"%s\" because the table lists it more than once",
					location_name(path));
}
