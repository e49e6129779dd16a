/*
 * Planning the changes of many consecutive commits at once.
 *
 * Most commits only add data files and delete files.  After a run of such commits, all of their
 * files are still there, and each shows which commit has added it.  So one comparison of the
 * snapshots before and after the run tells what each commit has changed, and the manifests of the
 * snapshots in between need not be read.
 */
#include "base/bytes_map.h"
#include "base/sort.h"
#include "io/store.h"
#include "table/lineage/lineage.h"
#include "table/lineage/step_runs.h"

/* The shortest run to compare.  Remote steps are fetched in batches, which a run must beat. */
#define MIN_LOCAL_RUN	8
#define MIN_REMOTE_RUN	128

/* A run ends when its commits have added this many files. */
#define MAX_RUN_FILES	10000

/* The most changes to record for a run.  An equality delete can change every earlier file. */
#define MAX_RUN_CHANGES	100000

/* While the runs that are kept take this many bytes, no other is kept. */
#define MAX_KEPT_BYTES	(16 * 1024 * 1024)

/* A data file that a step has added, or has added deletes to */
typedef struct FileChange
{
	const ScanTask *latest;		/* the file at the end of the run */
	bool		is_added;
	struct FileChange *next;
} FileChange;

typedef enum StepState
{
	STEP_UNEXAMINED,
	STEP_KNOWN,					/* its list of changes is complete */
	STEP_SEPARATE				/* it must be planned by itself */
} StepState;

typedef struct Step
{
	StepState	state;
	FileChange *changes;
	int			change_count;
	int			added_count;	/* those of the changes that add a file */

	/* In the last step of a run that is kept, the owner of all its changes */
	LakeArena  *run_arena;
} Step;

struct StepRuns
{
	ChangeSeries series;
	SnapshotTest is_usable;
	const void *arg;
	size_t		min_run;
	SnapshotLineage lineage;
	const StepTraits *traits;	/* for each step of the lineage */
	Step	   *steps;			/* likewise */
	BytesMap	by_id;			/* after_id -> LineageStep */
	size_t		passed;			/* the steps before this one have no changes
								 * recorded */
	size_t		kept_bytes;
};

/* The steps from first up to, but not including, end */
typedef struct Run
{
	size_t		first;
	size_t		end;
	LakeArena  *arena;
	int64_t		base;			/* the sequence number before it */
	int			change_count;
} Run;

static LakeBytes
id_key(const int64_t *id)
{
	return (LakeBytes) {(const uint8_t *) id, sizeof *id};
}

StepRuns *
step_runs_create(const ChangeSeries *series, LineageStep range, SnapshotTest is_usable,
				 const void *arg)
{
	LakeArena  *arena = series->arena;
	bool		is_remote = lake_store_is_remote(series->store, arena, series->table->location);
	StepRuns   *runs;

	/* The files of a format with a linear history do not name their commits. */
	if (series->table->format->history->refs == history_linear_refs)
		return NULL;

	/* Prefetching a step's data files reads its manifests anyway. */
	if (is_remote && series->predicate == NULL)
		return NULL;
	runs = lake_alloc(arena, sizeof *runs);
	runs->series = *series;
	runs->series.state = NULL;
	runs->is_usable = is_usable;
	runs->arg = arg;
	runs->min_run = is_remote ? MIN_REMOTE_RUN : MIN_LOCAL_RUN;
	runs->lineage = table_lineage_with_traits(arena, series->table, series->store, range.before_id,
											  range.after_id, &runs->traits);
	runs->steps = lake_alloc_array(arena, runs->lineage.count, sizeof *runs->steps);
	bytes_map_init(&runs->by_id, arena);
	for (size_t i = 0; i < runs->lineage.count; i++)
	{
		const LineageStep *step = &runs->lineage.steps[i];

		bytes_map_add(&runs->by_id, id_key(&step->after_id), (void *) step);
	}
	return runs;
}

/* Returns the index of the step that leads to a snapshot, or SIZE_MAX. */
static size_t
find_step(const StepRuns *runs, int64_t after_id)
{
	const LineageStep *step = bytes_map_find(&runs->by_id, id_key(&after_id));

	return step == NULL ? SIZE_MAX : (size_t) (step - runs->lineage.steps);
}

/* ---- assigning the files of a run to its steps ---- */

static void
separate_steps(StepRuns *runs, size_t first, size_t end)
{
	for (size_t i = first; i < end; i++)
	{
		runs->steps[i].state = STEP_SEPARATE;
		runs->steps[i].changes = NULL;
	}
}

/* Records a change for a step.  A file's changes must be recorded together, its addition first. */
static void
add_change(StepRuns *runs, Run *run, size_t index, const ScanTask *latest, bool is_added)
{
	Step	   *step = &runs->steps[index];
	FileChange *change;

	if (step->state == STEP_SEPARATE || (step->changes != NULL && step->changes->latest == latest))
		return;
	if (run->change_count == MAX_RUN_CHANGES)
	{
		separate_steps(runs, index, index + 1);
		return;
	}
	change = lake_alloc(run->arena, sizeof *change);
	change->latest = latest;
	change->is_added = is_added;
	change->next = step->changes;
	step->changes = change;
	step->change_count++;
	step->added_count += is_added;
	run->change_count++;
}

/*
 * Records the step that has added a delete file to a data file, which exists since the step
 * "since".  Returns false if the run has no such step.
 */
static bool
assign_deletes(StepRuns *runs, Run *run, const ScanTask *latest, size_t since,
			   const DeleteFile *deletes)
{
	const StepTraits *traits = runs->traits;
	int64_t		number = deletes->sequence_number;
	size_t		found = run->first + LOWER_BOUND(size_t, i, run->end - run->first,
												 traits[run->first + i].sequence_number < number);
	size_t		end = found + 1;

	if (found == run->end || found < since || traits[found].sequence_number != number)
		return false;
	while (end < run->end && traits[end].sequence_number == number)
		end++;

	/* A deletion vector hides the position deletes of earlier steps. */
	if (deletes->kind == DELETE_VECTOR)
		separate_steps(runs, since, end);
	else if (end > found + 1)
		separate_steps(runs, found, end);
	else
		add_change(runs, run, found, latest, false);
	return true;
}

/* Records the steps that have changed a file.  Returns false if the file does not show them. */
static bool
assign_file(StepRuns *runs, Run *run, const ChangedFile *file)
{
	const ScanTask *latest = file->is_added ? file->task : file->other;
	int			older_left = file->is_added ? 0 : file->task->delete_count;
	size_t		since = run->first;

	/* Was the file removed, or have rows returned to it? */
	if (file->is_added != (file->other == NULL))
		return false;
	if (file->is_added)
	{
		since = find_step(runs, latest->snapshot_id);
		if (since < run->first || since >= run->end)
			return false;
		add_change(runs, run, since, latest, true);
	}
	for (int i = 0; i < latest->delete_count; i++)
	{
		lake_check_interrupts();
		if (latest->deletes[i]->sequence_number <= run->base)
			older_left--;
		else if (!assign_deletes(runs, run, latest, since, latest->deletes[i]))
			return false;
	}

	/* A commit can give a new delete file an earlier number than its own. */
	return older_left >= 0;
}

/* Has each step been given as many data files as its summary says, or fewer with a predicate? */
static bool
agrees_with_summaries(const StepRuns *runs, const Run *run)
{
	for (size_t i = run->first; i < run->end; i++)
	{
		const Step *step = &runs->steps[i];
		int64_t		expected = runs->traits[i].added_data_files;

		if (step->state == STEP_KNOWN && step->added_count != expected &&
			(runs->series.predicate == NULL || step->added_count > expected))
			return false;
	}
	return true;
}

/* Sets the states and changes of a run's steps.  Returns false if that is not possible. */
static bool
compare_ends(StepRuns *runs, Run *run)
{
	ChangeSeries *series = &runs->series;
	const LakeSnapshot *before = table_find_snapshot(run->arena, series->table, series->store,
													 runs->lineage.steps[run->first].before_id);
	const LakeSnapshot *after = table_find_snapshot(run->arena, series->table, series->store,
													runs->lineage.steps[run->end - 1].after_id);
	const ChangePlan *plan;

	if (before == NULL || after == NULL || !runs->is_usable(runs->arg, before) ||
		!runs->is_usable(runs->arg, after))
		return false;
	plan = table_plan_step(run->arena, series, before, after);
	run->base = before->sequence_number;
	for (size_t i = run->first; i < run->end; i++)
		runs->steps[i].state = STEP_KNOWN;

	/* Go backward, so that the lists have the order of the plan. */
	for (int i = plan->file_count - 1; i >= 0; i--)
	{
		if (!assign_file(runs, run, &plan->files[i]))
			return false;
	}
	return agrees_with_summaries(runs, run);
}

/* Can a step be in the same run as the one before it? */
static bool
continues_run(const StepRuns *runs, size_t index)
{
	const LineageStep *steps = runs->lineage.steps;
	const StepTraits *previous = &runs->traits[index - 1];
	const StepTraits *next = &runs->traits[index];

	return runs->steps[index].state == STEP_UNEXAMINED &&
		previous->only_adds_files && next->only_adds_files &&
		steps[index].before_id == steps[index - 1].after_id &&
		next->schema_id == previous->schema_id &&
		next->sequence_number >= previous->sequence_number;
}

/* Returns the end of the run that begins with a step. */
static size_t
find_end(const StepRuns *runs, size_t first)
{
	size_t		end = first;
	double		files = 0;

	while (end < runs->lineage.count && (end == first || continues_run(runs, end)))
	{
		files += (double) runs->traits[end].added_data_files +
			(double) runs->traits[end].added_delete_files;
		if (files > MAX_RUN_FILES && end > first)
			break;
		end++;
	}
	return end;
}

/* Forgets the changes of a step.  One that has none needs no memory, and stays known. */
static void
forget_changes(StepRuns *runs, size_t index)
{
	if (runs->steps[index].changes != NULL)
		separate_steps(runs, index, index + 1);
}

/* Sets the states of the run that begins with a step. */
static void
examine_run(StepRuns *runs, size_t first)
{
	Run			run = {.first = first, .end = find_end(runs, first)};

	run.arena = lake_arena_create(runs->series.arena, "run of commits");
	if (run.end - run.first < runs->min_run || !compare_ends(runs, &run))
		separate_steps(runs, run.first, run.end);
	else if (run.change_count > 0 && first >= runs->passed && runs->kept_bytes < MAX_KEPT_BYTES)
	{
		runs->steps[run.end - 1].run_arena = run.arena;
		runs->kept_bytes += lake_arena_size(run.arena);
		return;
	}
	for (size_t i = run.first; i < run.end; i++)
		forget_changes(runs, i);
	lake_arena_destroy(run.arena);
}

/* ---- the plans of single steps ---- */

/* Returns a copy of a file that has only the deletes up to a sequence number. */
static const ScanTask *
task_as_of(LakeArena *arena, const ScanTask *latest, int64_t number)
{
	ScanTask   *task = lake_alloc(arena, sizeof *task);
	const DeleteFile **deletes;
	int			prefix = 0;

	*task = *latest;
	task->delete_count = 0;
	for (int i = 0; i < latest->delete_count; i++)
	{
		if (latest->deletes[i]->sequence_number > number)
			continue;
		task->delete_count++;
		prefix = i + 1;
	}

	/* Many files can share a long array of equality deletes. */
	if (prefix == task->delete_count)
		return task;
	task->deletes = deletes = lake_alloc_array(arena, (size_t) task->delete_count, sizeof *deletes);
	for (int i = 0; i < prefix; i++)
	{
		if (latest->deletes[i]->sequence_number <= number)
			*deletes++ = latest->deletes[i];
	}
	return task;
}

/* Builds the plan of a known step, except for its estimates. */
static const ChangePlan *
make_plan(LakeArena *arena, const Step *step, int64_t number)
{
	ChangePlan *plan = lake_alloc(arena, sizeof *plan);
	ChangedFile *files = lake_alloc_array(arena, (size_t) step->change_count, sizeof *files);
	int			next_removed = 0;
	int			next_added = step->change_count - step->added_count;

	for (const FileChange *change = step->changes; change != NULL; change = change->next)
	{
		const ScanTask *after = task_as_of(arena, change->latest, number);
		ChangedFile *file = &files[change->is_added ? next_added++ : next_removed++];

		lake_check_interrupts();
		file->is_added = change->is_added;
		file->task = change->is_added ? after : task_as_of(arena, change->latest, number - 1);
		file->other = change->is_added ? NULL : after;
	}
	plan->files = files;
	plan->file_count = step->change_count;
	plan->added_count = step->added_count;
	return plan;
}

/* Returns the index of a step in the lineage, or SIZE_MAX.  Accepts NULL. */
static size_t
index_of(const StepRuns *runs, LineageStep step)
{
	size_t		index = runs == NULL ? SIZE_MAX : find_step(runs, step.after_id);

	if (index != SIZE_MAX && runs->lineage.steps[index].before_id != step.before_id)
		return SIZE_MAX;
	return index;
}

const ChangePlan *
step_runs_plan(LakeArena *arena, StepRuns *runs, LineageStep step)
{
	size_t		index = index_of(runs, step);

	if (index == SIZE_MAX)
		return NULL;
	if (runs->steps[index].state == STEP_UNEXAMINED)
		examine_run(runs, index);
	if (runs->steps[index].state != STEP_KNOWN)
		return NULL;
	return make_plan(arena, &runs->steps[index], runs->traits[index].sequence_number);
}

void
step_runs_advance(StepRuns *runs, LineageStep step)
{
	size_t		index = index_of(runs, step);

	for (; index != SIZE_MAX && runs->passed < index; runs->passed++)
	{
		LakeArena  *run_arena = runs->steps[runs->passed].run_arena;

		forget_changes(runs, runs->passed);
		if (run_arena != NULL)
		{
			runs->kept_bytes -= lake_arena_size(run_arena);
			lake_arena_destroy(run_arena);
		}
	}
}
