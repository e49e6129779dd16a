/*
 * Reading ahead for the rows that the next commits of a changelog delete.
 *
 * Small commits tend to delete from the same large files.  Taken one at a time, each would
 * decompress those files again, and load the delete files of all earlier commits.  So we find
 * the deleted positions for a window of steps, and read them together (data/read/excerpt.h).
 *
 * A query may want only a few steps, so the window grows with the number that it has read.
 */
#include "postgres.h"

#include "miscadmin.h"

#include "base/bytes_map.h"
#include "base/text.h"
#include "data/read/excerpt.h"
#include "data/read/step_window.h"
#include "data/read/task_difference.h"
#include "pg/executor/changelog/changelog_ahead.h"
#include "pg/relation/relation_reader.h"
#include "pg/util/runtime_pg.h"
#include "table/lineage/lineage.h"

/* Steps in a new window, for each one that the query has read since the last began */
#define WINDOW_GROWTH		16

/* Copying rows pays only if a step deletes at most one in so many of a file. */
#define SPARSE_RATIO		32

/* Assumed ratio of a row's size in memory to its size in a file */
#define COMPRESSION_RATIO	4

/* The rows that one step deletes from one file */
typedef struct DeletedRows
{
	const LakeBitmap *positions;
	FileExcerpt *excerpt;		/* has these rows, or is NULL */
} DeletedRows;

struct ChangeReadAhead
{
	LakeArena  *arena;
	SnapshotLineage lineage;	/* from the first window to the end */
	size_t		current;		/* index in lineage.steps */
	size_t		steps_read;		/* since the window began */

	/* The window, which ends before the step at index "end" */
	LakeArena  *window;
	size_t		end;
	BytesMap	deleted;		/* DeletedRows, by deleted_key() */
	BytesMap	excerpts;		/* FileExcerpt, by path */
	double		excerpt_bytes;	/* their estimated size once loaded */
};

ChangeReadAhead *
changelog_ahead_create(MemoryContext context)
{
	ChangeReadAhead *ahead = MemoryContextAllocZero(context, sizeof *ahead);

	ahead->arena = lake_arena_of(context);
	ahead->window = lake_arena_create(ahead->arena, "lake changes window");
	return ahead;
}

/* A replaced deletion vector might also restore rows, so its file is on both sides. */
static bool
has_changed_deletes(const ChangedFile *file)
{
	return file->other != NULL && file->task->merger == NULL;
}

/* A snapshot can list a file twice, so the key includes its index in the step's plan. */
static LakeBytes
deleted_key(LakeArena *arena, size_t step, int index, const ScanTask *task)
{
	return text_as_bytes(lake_printf(arena, "%zu %d %s", step, index, task->path));
}

/* Records the rows that the step at ahead->end deletes from the file at this index of its plan. */
static void
add_rows(ChangeReadAhead *ahead, const LakeRelation *relation, int index, const ScanTask *task,
		 const LakeBitmap *positions)
{
	DeletedRows *rows = lake_alloc(ahead->window, sizeof *rows);
	double		count = (double) bitmap_cardinality(positions);

	rows->positions = positions;
	bytes_map_add(&ahead->deleted, deleted_key(ahead->window, ahead->end, index, task), rows);
	if (count == 0 || count * SPARSE_RATIO > task->record_count)
		return;
	rows->excerpt = bytes_map_find(&ahead->excerpts, text_as_bytes(task->path));
	if (rows->excerpt == NULL)
	{
		rows->excerpt = excerpt_create(ahead->window, get_hash_memory_limit());
		bytes_map_add(&ahead->excerpts, text_as_bytes(lake_strdup(ahead->window, task->path)),
					  rows->excerpt);
	}
	excerpt_add(rows->excerpt, positions);
	ahead->excerpt_bytes += count * ((double) task->size / task->record_count * COMPRESSION_RATIO +
									 relation->column_count * sizeof(LakeBytes));
}

static const ChangePlan *
plan_step(LakeArena *arena, ChangeSeries *series, StepRuns *runs, StepWindow *steps,
		  LineageStep step)
{
	const ChangePlan *known = step_runs_plan(arena, runs, step);
	const LakeSnapshot *before;
	const LakeSnapshot *after;

	if (known != NULL)
		return known;
	step_window_advance(steps, step.after_id);
	before = table_find_snapshot(arena, series->table, series->store, step.before_id);
	after = table_find_snapshot(arena, series->table, series->store, step.after_id);
	return table_plan_step(arena, series, before, after);
}

/* Adds the next step, which has this plan, to the window. */
static void
add_step(ChangeReadAhead *ahead, const ChangeMatching *matching, const ChangePlan *plan,
		 TaskReader *reader, TaskDifference *difference)
{
	for (int i = 0; i < plan->file_count; i++)
	{
		if (has_changed_deletes(&plan->files[i]))
			task_reader_declare(reader, plan->files[i].task, plan->files[i].other);
	}
	for (int i = 0; i < plan->file_count; i++)
	{
		const ChangedFile *file = &plan->files[i];

		if (!has_changed_deletes(file))
			continue;
		task_reader_advance(reader, file->task);
		task_difference_apply(difference, reader, file->task, file->other);
		add_rows(ahead, matching->relation, i, file->task,
				 task_reader_drain(ahead->window, reader));
	}
	ahead->end++;
}

/* Prepares to prefetch the metadata of the steps from the current one up to "end". */
static StepWindow *
prefetch_steps(const ChangeReadAhead *ahead, const ChangeSeries *series, size_t end)
{
	StepWindow *steps = step_window_create(series->arena, series->table, series->store, false,
										   series->predicate);

	for (size_t i = ahead->current; i < end; i++)
		step_window_add(steps, ahead->lineage.steps[i]);
	return steps;
}

/* Replaces the window with one that starts at the current step. */
static void
fill_window(ChangeReadAhead *ahead, const ChangeMatching *matching, StepRuns *runs)
{
	LakeArena  *readers = lake_arena_create(ahead->arena, "lake changes readers");
	LakeArena  *plan = lake_arena_create(readers, "lake changes plan");
	TaskReaderOptions options =
		relation_reader_options(matching->relation, NULL, 0, matching->predicate);
	ChangeSeries series = {
		readers, matching->relation->table, matching->relation->store, matching->predicate
	};
	TaskDifference *difference;
	TaskReader *reader;
	size_t		end = Min(ahead->lineage.count, ahead->current + ahead->steps_read * WINDOW_GROWTH);
	StepWindow *steps = prefetch_steps(ahead, &series, end);

	/* Each step opens the same files. */
	options.cache_footers = true;
	difference = task_difference_create(readers, &options);

	/*
	 * Use the predicate only to skip pages, since testing rows would read
	 * them.
	 */
	options.has_row_predicate = true;
	reader = task_reader_create(readers, &options);
	lake_arena_reset(ahead->window);
	bytes_map_init(&ahead->deleted, ahead->window);
	bytes_map_init(&ahead->excerpts, ahead->window);
	ahead->excerpt_bytes = 0;
	ahead->steps_read = 0;
	ahead->end = ahead->current;

	/* Leave half of the memory for errors in the estimate. */
	do
	{
		LineageStep step = ahead->lineage.steps[ahead->end];

		CHECK_FOR_INTERRUPTS();
		add_step(ahead, matching, plan_step(plan, &series, runs, steps, step), reader, difference);
		lake_arena_reset(plan);
	} while (ahead->end < end &&
			 lake_arena_size(ahead->window) + ahead->excerpt_bytes < get_hash_memory_limit() / 2);
	lake_arena_destroy(readers);
}

/* Makes a part's step the current one.  Returns false if the lineage does not have it. */
static bool
find_step(ChangeReadAhead *ahead, const ChangePart *part, const LakeRelation *relation)
{
	if (ahead->lineage.steps == NULL)
		ahead->lineage = table_lineage(ahead->arena, relation->table, relation->store,
									   part->before_id, part->version_id);

	/* It is normally the next one, but a rescan starts over. */
	for (size_t i = 0; i < ahead->lineage.count; i++)
	{
		const LineageStep *step = &ahead->lineage.steps[ahead->current];

		if (step->before_id == part->before_id && step->after_id == part->after_id)
			return true;
		ahead->current = (ahead->current + 1) % ahead->lineage.count;
	}
	return false;
}

void
changelog_ahead_apply(ChangeReadAhead *ahead, const ChangePart *part, ChangeMatching *matching,
					  StepRuns *runs)
{
	LakeArena  *arena = lake_arena_of(matching->context);
	bool		has_deletes = false;

	for (int i = 0; i < matching->source_count; i++)
		has_deletes |= has_changed_deletes(matching->sources[i].file);
	if (!has_deletes)
		return;

	/* The first step may be the only one. */
	if ((ahead->steps_read++ == 0 && ahead->end == 0) ||
		!find_step(ahead, part, matching->relation))
		return;

	/* Refilling for steps that come out of order would multiply their cost. */
	if (ahead->current >= ahead->end)
		fill_window(ahead, matching, runs);
	for (int i = 0; i < matching->source_count; i++)
	{
		ChangeSource *source = &matching->sources[i];
		const DeletedRows *rows =
			bytes_map_find(&ahead->deleted, deleted_key(arena, ahead->current, i, source->task));
		ScanTask   *task;

		if (rows == NULL)
			continue;
		Assert(has_changed_deletes(source->file));

		/* The positions already take the file's deletes into account. */
		task = lake_alloc(arena, sizeof *task);
		*task = *source->task;
		task->delete_count = 0;
		source->changed = rows->positions;
		source->task = rows->excerpt == NULL ? task :
			excerpt_task(arena, rows->excerpt, task, rows->positions);
	}
}
