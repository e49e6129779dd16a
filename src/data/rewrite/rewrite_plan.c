/*
 * Choosing the files that a compaction rewrites, and grouping them.
 *
 * A data file is a candidate if its size is outside the desired range or it has
 * many deletes.  Each partition's candidates are packed into groups in the order
 * of their age, which preserves the natural clustering of appended data.  A
 * group is kept if rewriting it is worthwhile.  Unless rewrite-all is set,
 * repeated rewrites of an idle table must arrive at an empty plan.
 */
#include <stdckdint.h>

#include "base/bytes.h"
#include "base/bytes_map.h"
#include "base/key_set.h"
#include "base/sort.h"
#include "compute/partition_key.h"
#include "data/rewrite/rewrite_plan.h"
#include "runtime/array.h"
#include "table/duplicate_files.h"
#include "types/batch.h"

/*
 * An incremental rewrite regards copying a file of this size as free.  The history retains each
 * copy, so for a table of small commits this limit decides most of the storage.
 */
#define NEGLIGIBLE_BYTES	(64 << 10)

/* A file of this size does not wait for its day of the week. */
#define DAILY_PURGE_BYTES	(1 << 20)

/* The candidates of one partition */
typedef struct Candidates
{
	LakeBytes	partition;
	LAKE_ARRAY(const ScanTask *) tasks;
} Candidates;

typedef struct GroupPlanner
{
	LakeArena  *arena;
	const WriteOptions *write;
	const RewriteOptions *options;
	int		   *uses;			/* tasks per delete file, by DeleteFile.index */
	bool	   *is_counted;		/* is the delete file part of a group? */
	BytesMap	by_key;			/* partition -> Candidates */
	LAKE_ARRAY(Candidates *) partitions;
	LakeBuffer	key;
	LAKE_ARRAY(FileGroup) groups;
} GroupPlanner;

/* Sizes come from manifests, so their sum can overflow. */
static int64_t
add_bytes(int64_t total, int64_t size)
{
	return ckd_add(&total, total, size) ? INT64_MAX : total;
}

static int
compare_age(const void *a, const void *b)
{
	const ScanTask *x = *(const ScanTask *const *) a;
	const ScanTask *y = *(const ScanTask *const *) b;

	return x->sequence_number == y->sequence_number ? (x > y) - (x < y) :
		compare_int64(&x->sequence_number, &y->sequence_number);
}

/* ---- data files ---- */

static bool
must_purge(const PurgeRule *rule, const ScanTask *task)
{
	return task->sequence_number >= rule->first_sequence &&
		task->sequence_number < rule->end_sequence &&
		(rule->day_of_week == EVERY_DAY || task->size <= DAILY_PURGE_BYTES ||
		 task->size % 7 == rule->day_of_week);
}

/* A delete file of several data files is assumed to affect them equally. */
static bool
has_many_deletes(const GroupPlanner *planner, const ScanTask *task)
{
	double		deleted = 0;

	if (task->delete_count >= planner->options->delete_file_threshold)
		return true;
	if (task->delete_count > 0 && must_purge(&planner->options->purge, task))
		return true;
	for (int i = 0; i < task->delete_count; i++)
	{
		const DeleteFile *file = task->deletes[i];

		if (file->kind != DELETE_EQUALITY)
			deleted += (double) file->record_count / planner->uses[file->index];
	}
	return task->record_count > 0 &&
		deleted / (double) task->record_count >= planner->options->delete_ratio_threshold;
}

/* Is this file worth rewriting even alone? */
static bool
needs_rewrite(const GroupPlanner *planner, const ScanTask *task)
{
	const RewriteOptions *options = planner->options;

	/* Files are split only between batches. */
	return options->rewrite_all ||
		(task->size > options->max_bytes && task->record_count > BATCH_MAX_ROWS) ||
		(task->spec->id != planner->write->spec->id && !options->is_incremental) ||
		has_many_deletes(planner, task);
}

/*
 * Removes files that are larger than all other candidates together, and returns
 * the new count.  A row is then copied only when its file doubles in size.
 */
static int
skip_dominant_files(const GroupPlanner *planner, const ScanTask **tasks, int count)
{
	for (;;)
	{
		int64_t		total = 0;
		int			kept = 0;

		for (int i = 0; i < count; i++)
			total = add_bytes(total, tasks[i]->size);
		for (int i = 0; i < count; i++)
		{
			if (tasks[i]->size <= NEGLIGIBLE_BYTES || tasks[i]->size <= total / 2 ||
				needs_rewrite(planner, tasks[i]))
				tasks[kept++] = tasks[i];
		}
		if (kept == count)
			return count;
		count = kept;
	}
}

static bool
is_worthwhile(const GroupPlanner *planner, const FileGroup *group)
{
	if (group->task_count > 1 &&
		(group->task_count >= planner->options->min_input_files ||
		 group->bytes > planner->options->target_bytes))
		return true;
	for (int i = 0; i < group->task_count; i++)
	{
		if (needs_rewrite(planner, group->tasks[i]))
			return true;
	}
	return false;
}

static void
group_data_files(GroupPlanner *planner, LakeBytes partition, const ScanTask **tasks,
				 int count)
{
	const RewriteOptions *options = planner->options;

	if (options->is_incremental)
		count = skip_dominant_files(planner, tasks, count);
	for (int i = 0; i < count;)
	{
		FileGroup	group = {.partition = partition, .tasks = tasks + i};

		do
		{
			group.bytes = add_bytes(group.bytes, tasks[i++]->size);
			group.file_count = ++group.task_count;
		} while (i < count && group.task_count < options->max_group_files &&
				 add_bytes(group.bytes, tasks[i]->size) <= options->max_group_bytes);
		if (is_worthwhile(planner, &group))
			lake_array_append(&planner->groups, group);
	}
}

/* ---- position delete files ---- */

static bool
has_wrong_size(const GroupPlanner *planner, const DeleteFile *file)
{
	return file->size < planner->options->min_bytes ||
		file->size > planner->options->max_bytes;
}

/*
 * With a delete file per data file, a task gains nothing unless it has several
 * to merge or shares one with other tasks.
 */
static bool
has_deletes_to_rewrite(const GroupPlanner *planner, const ScanTask *task)
{
	int			mergeable = 0;

	for (int i = 0; i < task->delete_count; i++)
	{
		const DeleteFile *file = task->deletes[i];

		if (file->kind != DELETE_POSITION)
			continue;
		if (planner->options->rewrite_all || planner->write->delete_kind == DELETE_VECTOR ||
			!planner->write->deletes_by_file || planner->uses[file->index] > 1)
			return true;
		mergeable += has_wrong_size(planner, file);
	}
	return mergeable > 1;
}

static void
group_delete_files(GroupPlanner *planner, LakeBytes partition, const ScanTask **tasks,
				   int count)
{
	FileGroup	group = {.partition = partition, .tasks = tasks, .task_count = count};
	int			mergeable = 0;

	for (int i = 0; i < count; i++)
	{
		for (int j = 0; j < tasks[i]->delete_count; j++)
		{
			const DeleteFile *file = tasks[i]->deletes[j];

			if (file->kind != DELETE_POSITION || planner->is_counted[file->index])
				continue;
			planner->is_counted[file->index] = true;
			group.file_count++;
			group.bytes = add_bytes(group.bytes, file->size);
			mergeable += has_wrong_size(planner, file);
		}
	}
	if (planner->options->rewrite_all || planner->write->delete_kind == DELETE_VECTOR ||
		(mergeable > 1 && mergeable >= planner->options->min_input_files))
		lake_array_append(&planner->groups, group);
}

/* ---- the plan ---- */

static bool
is_candidate(const GroupPlanner *planner, const ScanTask *task)
{
	if (planner->options->kind == REWRITE_POSITION_DELETES)
		return has_deletes_to_rewrite(planner, task);
	return task->size < planner->options->min_bytes || needs_rewrite(planner, task);
}

/* Sets planner->key to the FileGroup.partition of a task. */
static void
set_key(GroupPlanner *planner, const ScanTask *task)
{
	planner->key.len = 0;
	buffer_append(&planner->key, &task->spec->id, sizeof task->spec->id);
	if (planner->options->kind != REWRITE_DATA || task->spec->id == planner->write->spec->id)
		partition_values_key(task->spec, task->partition, &planner->key);
}

static void
add_candidate(GroupPlanner *planner, const ScanTask *task)
{
	const KeySet *wanted = planner->options->partitions;
	LakeBuffer *key = &planner->key;
	Candidates *candidates;

	set_key(planner, task);
	if (wanted != NULL && key_set_find(wanted, (LakeBytes) {key->data, key->len}) == KEY_SET_NONE)
		return;
	candidates = bytes_map_find(&planner->by_key, (LakeBytes) {key->data, key->len});
	if (candidates == NULL)
	{
		candidates = lake_alloc(planner->arena, sizeof *candidates);
		candidates->partition.data = (const uint8_t *)
			lake_strndup(planner->arena, (const char *) key->data, key->len);
		candidates->partition.len = key->len;
		lake_array_init(&candidates->tasks, planner->arena);
		bytes_map_add(&planner->by_key, candidates->partition, candidates);
		lake_array_append(&planner->partitions, candidates);
	}
	lake_array_append(&candidates->tasks, task);
}

static void
find_groups(GroupPlanner *planner, const ScanPlan *scan)
{
	/* A commit cannot remove just one of a file's manifest entries. */
	const bool *is_duplicate = duplicate_files_find(planner->arena, scan);

	for (int i = 0; i < scan->task_count; i++)
	{
		lake_check_interrupts();
		if (!is_duplicate[i] && is_candidate(planner, &scan->tasks[i]))
			add_candidate(planner, &scan->tasks[i]);
	}
	for (size_t i = 0; i < planner->by_key.count; i++)
	{
		Candidates *candidates = planner->partitions.items[i];
		const ScanTask **tasks = candidates->tasks.items;
		size_t		count = candidates->tasks.count;

		lake_check_interrupts();
		lake_sort(tasks, count, sizeof *tasks, compare_age);
		if (planner->options->kind == REWRITE_DATA)
			group_data_files(planner, candidates->partition, tasks, (int) count);
		else
			group_delete_files(planner, candidates->partition, tasks, (int) count);
	}
}

COMPARE_BY_NUMBER(compare_bytes, FileGroup, bytes);

COMPARE_BY_NUMBER(compare_file_counts, FileGroup, file_count);

/* Copies the groups to the plan in the requested order, up to max_files. */
static void
select_groups(const GroupPlanner *planner, RewritePlan *plan)
{
	RewriteOrder order = planner->options->order;
	bool		by_bytes = order == REWRITE_ORDER_BYTES_ASC || order == REWRITE_ORDER_BYTES_DESC;
	bool		descends = order == REWRITE_ORDER_BYTES_DESC || order == REWRITE_ORDER_FILES_DESC;
	FileGroup  *found = planner->groups.items;
	size_t		count = planner->groups.count;
	FileGroup  *selected = lake_alloc_array(planner->arena, count, sizeof *selected);

	if (order != REWRITE_ORDER_NONE && count > 1)
		lake_sort(found, count, sizeof *found, by_bytes ? compare_bytes : compare_file_counts);
	for (size_t i = 0; i < count && plan->file_count < planner->options->max_files; i++)
	{
		FileGroup	group = found[descends ? count - 1 - i : i];

		while (plan->file_count + group.file_count > planner->options->max_files)
		{
			group.file_count = --group.task_count;
			group.bytes = add_bytes(group.bytes, -group.tasks[group.task_count]->size);
		}
		selected[plan->group_count++] = group;
		plan->file_count += group.file_count;
		plan->bytes = add_bytes(plan->bytes, group.bytes);
	}
	plan->groups = selected;
}

const RewritePlan *
rewrite_plan(LakeArena *arena, const ScanPlan *scan, const WriteOptions *write,
			 const RewriteOptions *options)
{
	RewritePlan *plan = lake_alloc(arena, sizeof *plan);
	GroupPlanner planner = {.arena = arena, .write = write, .options = options};

	planner.uses = lake_alloc_array(arena, (size_t) scan->live_delete_count, sizeof(int));
	planner.is_counted = lake_alloc(arena, (size_t) scan->live_delete_count * sizeof(bool));
	bytes_map_init(&planner.by_key, arena);
	lake_array_init(&planner.partitions, arena);
	buffer_init(&planner.key, arena);
	lake_array_init(&planner.groups, arena);
	for (int i = 0; i < scan->task_count; i++)
	{
		lake_check_interrupts();
		for (int j = 0; j < scan->tasks[i].delete_count; j++)
			planner.uses[scan->tasks[i].deletes[j]->index]++;
	}
	find_groups(&planner, scan);
	select_groups(&planner, plan);
	plan->scan = scan;
	plan->dangling_count = scan->live_delete_count - scan->delete_files;
	return plan;
}

/* ---- probing ---- */

/* Each file that skip_dominant_files() removes halves the total size. */
#define MAX_DOMINANT_FILES 64

typedef struct RewriteProbe
{
	TaskFilter	base;
	GroupPlanner planner;
	KeySet	   *partitions;
	LAKE_ARRAY(int64_t) counts;	/* of the candidates in each partition */
	bool		has_enough;		/* is some partition certain to have a group? */
} RewriteProbe;

static bool
probe_task(TaskFilter *filter, const ScanTask *task)
{
	RewriteProbe *probe = (RewriteProbe *) filter;
	GroupPlanner *planner = &probe->planner;
	uint32_t	partition;

	if (probe->has_enough)
		return false;

	/* The effect of a delete file depends on how many tasks share it. */
	if (task->delete_count > 0)
		return true;
	if (!is_candidate(planner, task))
		return false;
	set_key(planner, task);
	partition = key_set_add(probe->partitions, (LakeBytes) {planner->key.data, planner->key.len});
	if (partition == probe->counts.count)
		lake_array_append(&probe->counts, 0);
	probe->has_enough =
		++probe->counts.items[partition] - MAX_DOMINANT_FILES > planner->options->min_input_files;
	return true;
}

TaskFilter *
rewrite_probe_create(LakeArena *arena, const WriteOptions *write, const RewriteOptions *options)
{
	RewriteProbe *probe = lake_alloc(arena, sizeof *probe);

	probe->base.keeps = probe_task;
	probe->planner = (GroupPlanner) {.arena = arena, .write = write, .options = options};
	buffer_init(&probe->planner.key, arena);
	probe->partitions = key_set_create(arena);
	lake_array_init(&probe->counts, arena);
	return &probe->base;
}
