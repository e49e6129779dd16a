/*
 * Finds the rows of a data file that are live under one set of deletes and
 * removed by another.
 *
 * If both sets have identical equality deletes, the position bitmaps give the
 * answer. Otherwise the file is first scanned under the other set, which
 * decodes only the equality key columns.
 */
#include "base/roaring/bitmap.h"
#include "base/roaring/bitmap_build.h"
#include "data/read/task_difference.h"
#include "types/batch.h"

#include <string.h>

struct TaskDifference
{
	LakeArena  *arena;
	TaskReader *other;			/* applies the other set; returns no columns */
	LakeArena  *bitmaps;		/* reset for each file */
};

TaskDifference *
task_difference_create(LakeArena *arena, const TaskReaderOptions *options)
{
	TaskDifference *difference = lake_alloc(arena, sizeof *difference);
	TaskReaderOptions bare = *options;

	bare.column_count = 0;
	bare.columns = NULL;
	bare.predicate = NULL;
	/* Both readers are active at once, so they cannot share a cache. */
	bare.deletes = NULL;
	difference->arena = arena;
	difference->other = task_reader_create(arena, &bare);
	difference->bitmaps = lake_arena_create(arena, "difference of deletes");
	return difference;
}

/* Returns the next equality delete file from index *i on, or NULL. */
static const DeleteFile *
next_equality(const ScanTask *task, int *i)
{
	while (*i < task->delete_count)
	{
		const DeleteFile *deletes = task->deletes[(*i)++];

		if (deletes->kind == DELETE_EQUALITY)
			return deletes;
	}
	return NULL;
}

/*
 * Do both tasks list identical equality delete files? A different order
 * yields false, which only costs an extra scan.
 */
static bool
has_same_keys(const ScanTask *a, const ScanTask *b)
{
	const DeleteFile *left;
	const DeleteFile *right;
	int			i = 0;
	int			j = 0;

	do
	{
		left = next_equality(a, &i);
		right = next_equality(b, &j);
		if ((left == NULL) != (right == NULL) ||
			(left != NULL && strcmp(left->path, right->path) != 0))
			return false;
	} while (left != NULL);
	return true;
}

void
task_difference_apply(TaskDifference *difference, TaskReader *reader,
					  const ScanTask *task, const ScanTask *other)
{
	const LakeBitmap *removed;

	lake_arena_reset(difference->bitmaps);
	task_reader_begin(difference->other, other);
	if (!has_same_keys(task, other))
	{
		task_reader_delete(reader, task_reader_drain(difference->bitmaps, difference->other));
		return;
	}
	removed = task_reader_positions(difference->other);
	task_reader_select(reader, removed != NULL ? removed :
					   bitmap_create(difference->bitmaps));
}
