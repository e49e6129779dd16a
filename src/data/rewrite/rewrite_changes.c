/*
 * Running a compaction, and describing it as a ChangeSet that adapts to
 * concurrent commits.
 *
 * A compaction that committed its output unchanged would bring back the rows that were
 * deleted while it ran.  One that failed instead would never finish on a busy table.
 *
 * 1. Each commit attempt derives the changes from the rewritten groups and from the live
 *    files of the snapshot that it builds on.
 * 2. A group that is no longer valid is rewritten from its remaining inputs, or else left
 *    out.  A compaction therefore never conflicts with changes to rows.
 * 3. The changes remove each delete file that no remaining data file needs.
 */
#include <string.h>

#include "base/bytes_map.h"
#include "base/key_set.h"
#include "base/text.h"
#include "data/read/deletes.h"
#include "data/rewrite/rewrite_changes.h"
#include "data/rewrite/rewrite_group.h"
#include "data/rewrite/rewrite_validate.h"
#include "runtime/array.h"
#include "table/duplicate_files.h"

/*
 * The second commit attempt locks out other writers if the catalog allows that.
 * Otherwise they could invalidate a group every time.
 */
#define MAX_REPLANS 2

typedef struct RewriteState
{
	FileRewrite rewrite;		/* must be first */
	const RewriteJob *job;
	LAKE_ARRAY(const RewrittenGroup *) groups;
} RewriteState;

typedef enum DeleteUse
{
	DELETE_DANGLING,			/* applies to no data file */
	DELETE_APPLIED,				/* the rewrite makes it unnecessary */
	DELETE_NEEDED
} DeleteUse;

/* The changes being derived for one snapshot */
typedef struct RewriteBuilder
{
	const RewriteBase *base;
	Rewriter	rewriter;
	LakeArena  *scratch;
	const ScanPlan *live;
	BytesMap	by_path;		/* path -> task of live */
	const bool *is_duplicate;	/* for each task */
	bool	   *is_grouped;		/* for each task */
	DeleteUse  *uses;			/* by DeleteFile.index */
	RewriteState *state;
	LakeBuffer	added;			/* of const WrittenFile * */
	LAKE_ARRAY(RemovedFile) removed;
	RewriteResult result;
} RewriteBuilder;

static const ChangeSet *rebase_rewrite(LakeArena *parent, const ChangeSet *changes,
									   const RewriteBase *base);

Rewriter
rewriter_create(LakeArena *arena, LakeArena *scratch, const RewriteJob *job,
				const RewriteBase *base)
{
	Rewriter   *rewriter = lake_alloc(scratch, sizeof *rewriter);
	WriteOptions *write = lake_alloc(scratch, sizeof *write);

	*write = *job->write;
	if (job->options.kind == REWRITE_DATA)
		write->target_file_bytes = (uint64_t) job->options.target_bytes;
	else
		write->target_delete_bytes = (uint64_t) job->options.target_bytes;
	rewriter->arena = arena;
	rewriter->options = &job->options;
	rewriter->sequence_number = base->snapshot == NULL ? 0 : base->snapshot->sequence_number;
	rewriter->reader.store = base->store;
	rewriter->reader.schema = write->schema;
	rewriter->reader.schema_count = base->table->schema_count;
	rewriter->reader.schemas = base->table->schemas;
	rewriter->reader.name_mapping = base->table->name_mapping;
	rewriter->reader.deletes = delete_cache_create(scratch, &rewriter->reader);
	rewriter->writer.store = base->store;
	rewriter->writer.write = write;
	rewriter->writer.file_prefix = base->file_prefix;
	rewriter->writer.file_number = lake_alloc(scratch, sizeof(int));
	rewriter->writer.memory_limit = job->write_memory;
	rewriter->writer.min_file_bytes = (uint64_t) job->options.min_bytes;
	rewriter->writer.row_ids = write->row_lineage;
	rewriter->writer.sort_order = job->options.sort_order;
	rewriter->writer.sort_memory = job->sort_memory;
	return *rewriter;
}

static void
begin_changes(RewriteBuilder *builder, LakeArena *arena, const RewriteJob *job,
			  const RewriteBase *base)
{
	LakeArena  *scratch = lake_arena_create(arena, "lake rewrite changes");
	const ScanPlan *live = table_plan(arena, base->table, base->store,
									  base->snapshot, NULL);

	builder->base = base;
	builder->scratch = scratch;
	builder->live = live;
	builder->rewriter = rewriter_create(arena, scratch, job, base);
	builder->is_duplicate = duplicate_files_find(scratch, live);
	builder->is_grouped = lake_alloc_array(scratch, (size_t) live->task_count, sizeof(bool));
	builder->uses = lake_alloc_array(scratch, (size_t) live->live_delete_count,
									 sizeof *builder->uses);
	bytes_map_init(&builder->by_path, scratch);
	for (int i = 0; i < live->task_count; i++)
	{
		const ScanTask *task = &live->tasks[i];

		if (bytes_map_find(&builder->by_path, text_as_bytes(task->path)) == NULL)
			bytes_map_add(&builder->by_path, text_as_bytes(task->path), (void *) (uintptr_t) task);
	}
	builder->state = lake_alloc(arena, sizeof *builder->state);
	builder->state->rewrite.rebase = rebase_rewrite;
	builder->state->job = job;
	lake_array_init(&builder->state->groups, arena);
	buffer_init(&builder->added, arena);
	lake_array_init(&builder->removed, arena);
}

/* ---- adding groups ---- */

/* Returns the live task for the same data file, or NULL. */
static const ScanTask *
find_live(const RewriteBuilder *builder, const ScanTask *task)
{
	return bytes_map_find(&builder->by_path, text_as_bytes(task->path));
}

static bool
is_duplicate(const RewriteBuilder *builder, const ScanTask *live)
{
	return live != NULL && builder->is_duplicate[live - builder->live->tasks];
}

static void
note_use(RewriteBuilder *builder, const DeleteFile *file, bool is_needed)
{
	if (builder->uses[file->index] != DELETE_NEEDED)
		builder->uses[file->index] = is_needed ? DELETE_NEEDED : DELETE_APPLIED;
}

static void
replace_data_file(RewriteBuilder *builder, const RewrittenGroup *group, const ScanTask *task)
{
	RemovedFile removed = {.path = task->path, .content_offset = -1};

	lake_array_append(&builder->removed, removed);
	builder->result.rewritten_data_files++;
	builder->result.rewritten_data_bytes += task->size;
	for (int i = 0; i < task->delete_count; i++)
	{
		const DeleteFile *file = task->deletes[i];

		note_use(builder, file,
				 file->kind == DELETE_EQUALITY && group->sequence_number >= 0 &&
				 file->sequence_number > group->sequence_number);
	}
}

static void
replace_delete_files(RewriteBuilder *builder, const ScanTask *read, const ScanTask *task)
{
	const bool *was_read = rewrite_match_deletes(builder->scratch, task, read);

	for (int i = 0; i < task->delete_count; i++)
		note_use(builder, task->deletes[i],
				 task->deletes[i]->kind == DELETE_EQUALITY || !was_read[i]);
}

/* Adds a group that is valid for the builder's snapshot. */
static void
add_group(RewriteBuilder *builder, const RewrittenGroup *group)
{
	lake_array_append(&builder->state->groups, group);
	buffer_append(&builder->added, group->outputs,
				  (size_t) group->output_count * sizeof *group->outputs);
	for (int i = 0; i < group->input_count; i++)
	{
		const ScanTask *task = find_live(builder, group->inputs[i].task);

		lake_check_interrupts();
		if (task == NULL)
			continue;
		builder->is_grouped[task - builder->live->tasks] = true;
		if (builder->rewriter.options->kind == REWRITE_DATA)
			replace_data_file(builder, group, task);
		else
			replace_delete_files(builder, group->inputs[i].task, task);
	}
}

/*
 * Keeps those files of a group that have exactly one live entry, and returns false if there are
 * none.  A filter can hide a second entry from the planner.
 */
static bool
keep_live_files(RewriteBuilder *builder, FileGroup *group)
{
	const ScanTask **tasks = lake_alloc_array(builder->scratch, (size_t) group->task_count,
											  sizeof *tasks);
	int			count = 0;

	for (int i = 0; i < group->task_count; i++)
	{
		const ScanTask *task = group->tasks[i] == NULL ? NULL : find_live(builder, group->tasks[i]);

		if (task != NULL && !is_duplicate(builder, task))
			tasks[count++] = task;
	}
	group->tasks = tasks;
	group->task_count = count;
	return count > 0;
}

static void
run_groups(RewriteBuilder *builder, const RewriteJob *job, const RewritePlan *plan)
{
	FileGroup  *groups = lake_alloc_array(builder->scratch, (size_t) plan->group_count,
										  sizeof *groups);
	RewrittenGroup **results = lake_alloc_array(builder->scratch, (size_t) plan->group_count,
												sizeof *results);
	int			count = 0;

	for (int i = 0; i < plan->group_count; i++)
	{
		groups[count] = plan->groups[i];
		count += keep_live_files(builder, &groups[count]);
	}
	if (job->rewrite_groups != NULL)
		job->rewrite_groups(job, &builder->rewriter, groups, count, results);
	else if (job->options.kind == REWRITE_DATA && count > 1)
		builder->rewriter.shared_reader =
			rewrite_reader_create(&builder->rewriter, builder->scratch, groups, count);
	for (int i = 0; i < count; i++)
		add_group(builder,
				  results[i] != NULL ? results[i] : rewrite_group(&builder->rewriter, &groups[i]));
}

/* ---- completing the changes ---- */

/* Adds a delete file to a set.  Returns false if it was already there. */
static bool
add_new_file(KeySet *set, LakeBuffer *key, const DeleteFile *file)
{
	uint32_t	count = key_set_count(set);

	key->len = 0;
	buffer_append(key, &file->content_offset, sizeof file->content_offset);
	buffer_append_text(key, file->path);
	return key_set_add(set, (LakeBytes) {key->data, key->len}) == count;
}

/* A file with several entries is removed once, and only if none is needed. */
static void
remove_delete_files(RewriteBuilder *builder)
{
	const ScanPlan *live = builder->live;
	KeySet	   *decided = key_set_create(builder->scratch);
	LakeBuffer	key;

	buffer_init(&key, builder->scratch);
	for (int i = 0; i < live->task_count; i++)
	{
		lake_check_interrupts();
		for (int j = 0; !builder->is_grouped[i] && j < live->tasks[i].delete_count; j++)
			note_use(builder, live->tasks[i].deletes[j], true);
	}
	for (int i = 0; i < live->live_delete_count; i++)
	{
		if (builder->uses[i] == DELETE_NEEDED ||
			(builder->uses[i] == DELETE_DANGLING && !builder->rewriter.options->removes_dangling))
			(void) add_new_file(decided, &key, live->live_deletes[i]);
	}
	for (int i = 0; i < live->live_delete_count; i++)
	{
		const DeleteFile *file = live->live_deletes[i];
		bool		is_vector = file->kind == DELETE_VECTOR;
		RemovedFile removed = {.path = file->path, .is_deletes = true,
		.content_offset = is_vector ? file->content_offset : -1};

		if (!add_new_file(decided, &key, file))
			continue;
		lake_array_append(&builder->removed, removed);
		builder->result.removed_delete_files++;
		builder->result.removed_delete_bytes += is_vector ? file->content_size : file->size;
	}
}

static const ChangeSet *
finish_changes(RewriteBuilder *builder)
{
	const LakeSnapshot *snapshot = builder->base->snapshot;
	ChangeSet  *changes = lake_alloc(builder->rewriter.arena, sizeof *changes);

	remove_delete_files(builder);
	lake_arena_destroy(builder->scratch);
	changes->rewrite = &builder->state->rewrite;
	changes->base_snapshot_id = snapshot == NULL ? -1 : snapshot->id;
	changes->base_sequence_number = builder->rewriter.sequence_number;
	changes->added = (const void *) builder->added.data;
	changes->added_count = (int) (builder->added.len / sizeof *changes->added);
	changes->removed = builder->removed.items;
	changes->removed_count = (int) builder->removed.count;
	return changes;
}

const ChangeSet *
rewrite_run(LakeArena *arena, const RewriteJob *job, const RewritePlan *plan,
			const RewriteBase *base, RewriteResult *result)
{
	RewriteBuilder builder = {0};
	const ChangeSet *changes;

	begin_changes(&builder, arena, job, base);
	builder.rewriter.progress = job->progress;
	run_groups(&builder, job, plan);
	changes = finish_changes(&builder);
	*result = builder.result;
	for (int i = 0; i < changes->added_count; i++)
	{
		const WrittenFile *file = changes->added[i];

		if (file->kind == WRITTEN_DATA)
			result->added_data_files++;
		else
		{
			result->added_delete_files++;
			result->added_delete_bytes +=
				file->kind == WRITTEN_DELETION_VECTOR ? file->content_size : file->size;
		}
	}
	return changes;
}

/* ---- rebasing ---- */

/* Keeps a group or rewrites it again.  Returns false if it is left out. */
static bool
rebase_group(RewriteBuilder *builder, const RewrittenGroup *group)
{
	const RewriteJob *job = builder->state->job;
	const LakeTable *table = builder->base->table;
	const ScanTask **current = lake_alloc_array(builder->scratch, (size_t) group->input_count,
												sizeof *current);
	FileGroup	again = {.tasks = current, .task_count = group->input_count};

	if (write_options_conflict(builder->scratch, job->write, table, false) != NULL)
		return false;
	for (int i = 0; i < group->input_count; i++)
	{
		current[i] = find_live(builder, group->inputs[i].task);
		if (is_duplicate(builder, current[i]))
			return false;
	}
	if (rewrite_validate(&builder->rewriter, group, current, &builder->added))
	{
		add_group(builder, group);
		return true;
	}
	if (group->replans == MAX_REPLANS || group->input_bytes > job->options.max_replan_bytes ||
		!lake_schema_equal(job->write->schema, table->schema))
		return false;
	again.bytes = group->input_bytes;
	if (keep_live_files(builder, &again))
	{
		RewrittenGroup *result = rewrite_group(&builder->rewriter, &again);

		result->replans = group->replans + 1;
		add_group(builder, result);
	}
	return true;
}

static bool
removes_same_files(const ChangeSet *a, const ChangeSet *b)
{
	if (a->removed_count != b->removed_count)
		return false;
	for (int i = 0; i < a->removed_count; i++)
	{
		if (a->removed[i].content_offset != b->removed[i].content_offset ||
			strcmp(a->removed[i].path, b->removed[i].path) != 0)
			return false;
	}
	return true;
}

static bool
adds_same_files(const ChangeSet *a, const ChangeSet *b)
{
	return a->added_count == b->added_count &&
		(a->added_count == 0 ||
		 memcmp(a->added, b->added, (size_t) a->added_count * sizeof *a->added) == 0);
}

/* Implements FileRewrite.rebase. */
static const ChangeSet *
rebase_rewrite(LakeArena *parent, const ChangeSet *changes, const RewriteBase *base)
{
	const RewriteState *state = (const RewriteState *) changes->rewrite;
	const RewrittenGroup *const *groups = state->groups.items;
	LakeArena  *arena = lake_arena_create(parent, "lake rebased rewrite");
	RewriteBuilder builder = {0};
	const ChangeSet *result;
	int			skipped = 0;

	begin_changes(&builder, arena, state->job, base);
	for (size_t i = 0; i < state->groups.count; i++)
	{
		if (!rebase_group(&builder, groups[i]))
			skipped += groups[i]->input_count;
	}
	if (skipped > 0)
		lake_log(LAKE_LOG_WARNING,
				 "compaction skipped %d data files because of concurrent changes", skipped);
	result = finish_changes(&builder);
	builder.state->rewrite.revision = state->rewrite.revision;
	if (!adds_same_files(result, changes))
		builder.state->rewrite.revision++;
	else if (removes_same_files(result, changes))
	{
		lake_arena_destroy(arena);
		return changes;
	}
	return result;
}
