/*
 * Skipping the commits that a search for a few rows need not visit.
 *
 * Most commits only add data files and delete files.  After a run of such commits, all of their
 * files are still there, and each shows which commit has added it.  So one comparison of the
 * snapshots before and after the run finds the commits that matter to a predicate.
 */
#include "base/bytes_map.h"
#include "base/sort.h"
#include "io/store.h"
#include "table/lineage/lineage.h"
#include "table/lineage/quiet_steps.h"

/* The shortest run to compare.  Remote steps are fetched in batches, which a run must beat. */
#define MIN_LOCAL_RUN	8
#define MIN_REMOTE_RUN	128

typedef enum StepState
{
	STEP_UNEXAMINED,
	STEP_QUIET,
	STEP_NEEDED
} StepState;

struct QuietSteps
{
	ChangeSeries series;
	SnapshotTest is_usable;
	const void *arg;
	size_t		min_run;
	SnapshotLineage lineage;
	const StepTraits *traits;	/* for each step */
	StepState  *states;			/* likewise */
	BytesMap	by_id;			/* after_id -> LineageStep */
};

/* The steps from first up to, but not including, end */
typedef struct Run
{
	size_t		first;
	size_t		end;
} Run;

static LakeBytes
id_key(const int64_t *id)
{
	return (LakeBytes) {(const uint8_t *) id, sizeof *id};
}

QuietSteps *
quiet_steps_create(const ChangeSeries *series, LineageStep range, SnapshotTest is_usable,
				   const void *arg)
{
	LakeArena  *arena = series->arena;
	QuietSteps *quiet;

	/* The files of a format with a linear history do not name their commits. */
	if (series->predicate == NULL || series->table->format->history->refs == history_linear_refs)
		return NULL;
	quiet = lake_alloc(arena, sizeof *quiet);
	quiet->series = *series;
	quiet->series.state = NULL;
	quiet->is_usable = is_usable;
	quiet->arg = arg;
	quiet->min_run = lake_store_is_remote(series->store, arena, series->table->location) ?
		MIN_REMOTE_RUN : MIN_LOCAL_RUN;
	quiet->lineage = table_lineage_with_traits(arena, series->table, series->store, range.before_id,
											   range.after_id, &quiet->traits);
	quiet->states = lake_alloc_array(arena, quiet->lineage.count, sizeof *quiet->states);
	bytes_map_init(&quiet->by_id, arena);
	for (size_t i = 0; i < quiet->lineage.count; i++)
	{
		const LineageStep *step = &quiet->lineage.steps[i];

		bytes_map_add(&quiet->by_id, id_key(&step->after_id), (void *) step);
	}
	return quiet;
}

/* Returns the index of the step that leads to a snapshot, or SIZE_MAX. */
static size_t
find_step(const QuietSteps *quiet, int64_t after_id)
{
	const LineageStep *step = bytes_map_find(&quiet->by_id, id_key(&after_id));

	return step == NULL ? SIZE_MAX : (size_t) (step - quiet->lineage.steps);
}

/* Can a step be in the same run as the one before it? */
static bool
continues_run(const QuietSteps *quiet, size_t index)
{
	const LineageStep *steps = quiet->lineage.steps;
	const StepTraits *previous = &quiet->traits[index - 1];
	const StepTraits *next = &quiet->traits[index];

	return previous->only_adds_files && next->only_adds_files &&
		steps[index].before_id == steps[index - 1].after_id &&
		next->schema_id == previous->schema_id &&
		next->sequence_number >= previous->sequence_number;
}

/* Marks the steps that have added a delete file.  Returns false if the run has none. */
static bool
mark_deletes(QuietSteps *quiet, Run run, const DeleteFile *deletes)
{
	const StepTraits *traits = quiet->traits;
	int64_t		number = deletes->sequence_number;
	size_t		found = run.first + LOWER_BOUND(size_t, i, run.end - run.first,
												traits[run.first + i].sequence_number < number);

	if (found == run.end || traits[found].sequence_number != number)
		return false;

	/* A deletion vector hides the position deletes of earlier steps. */
	for (size_t i = deletes->kind == DELETE_VECTOR ? run.first : found;
		 i < run.end && traits[i].sequence_number <= number; i++)
		quiet->states[i] = STEP_NEEDED;
	return true;
}

/*
 * Marks the steps that have changed a file since the snapshot with the sequence number "base".
 * Returns false if the file does not show them.
 */
static bool
mark_file(QuietSteps *quiet, Run run, int64_t base, const ChangedFile *file)
{
	const ScanTask *latest = file->is_added ? file->task : file->other;
	int			older_left = file->is_added ? 0 : file->task->delete_count;

	/* Was the file removed, or have rows returned to it? */
	if (file->is_added != (file->other == NULL))
		return false;
	if (file->is_added)
	{
		size_t		index = find_step(quiet, latest->snapshot_id);

		if (index < run.first || index >= run.end)
			return false;
		quiet->states[index] = STEP_NEEDED;
	}
	for (int i = 0; i < latest->delete_count; i++)
	{
		lake_check_interrupts();
		if (latest->deletes[i]->sequence_number <= base)
			older_left--;
		else if (!mark_deletes(quiet, run, latest->deletes[i]))
			return false;
	}

	/* A commit can give a new delete file an earlier number than its own. */
	return older_left >= 0;
}

static void
set_states(QuietSteps *quiet, Run run, StepState state)
{
	for (size_t i = run.first; i < run.end; i++)
		quiet->states[i] = state;
}

/* Sets the states of a run's steps.  Returns false if that is not possible. */
static bool
compare_ends(QuietSteps *quiet, LakeArena *scratch, Run run)
{
	ChangeSeries *series = &quiet->series;
	const LakeSnapshot *before = table_find_snapshot(scratch, series->table, series->store,
													 quiet->lineage.steps[run.first].before_id);
	const LakeSnapshot *after = table_find_snapshot(scratch, series->table, series->store,
													quiet->lineage.steps[run.end - 1].after_id);
	const ChangePlan *plan;

	if (before == NULL || after == NULL || !quiet->is_usable(quiet->arg, before) ||
		!quiet->is_usable(quiet->arg, after))
		return false;
	plan = table_plan_step(scratch, series, before, after);
	set_states(quiet, run, STEP_QUIET);
	for (int i = 0; i < plan->file_count; i++)
	{
		if (!mark_file(quiet, run, before->sequence_number, &plan->files[i]))
			return false;
	}
	return true;
}

/* Sets the states of the run that begins with a step. */
static void
examine_run(QuietSteps *quiet, size_t first)
{
	LakeArena  *scratch = lake_arena_create(quiet->series.arena, "run of commits");
	Run			run = {first, first + 1};

	while (run.end < quiet->lineage.count && quiet->states[run.end] == STEP_UNEXAMINED &&
		   continues_run(quiet, run.end))
		run.end++;
	if (run.end - run.first < quiet->min_run || !compare_ends(quiet, scratch, run))
		set_states(quiet, run, STEP_NEEDED);
	lake_arena_destroy(scratch);
}

bool
quiet_steps_contain(QuietSteps *quiet, LineageStep step)
{
	size_t		index = quiet == NULL ? SIZE_MAX : find_step(quiet, step.after_id);

	if (index == SIZE_MAX || quiet->lineage.steps[index].before_id != step.before_id)
		return false;
	if (quiet->states[index] == STEP_UNEXAMINED)
		examine_run(quiet, index);
	return quiet->states[index] == STEP_QUIET;
}
