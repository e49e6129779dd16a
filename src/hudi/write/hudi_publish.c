/*
 * Building commits to Hudi tables.
 *
 * The names and rows of Hudi's files contain the instant, and an open instant needs a heartbeat,
 * which an idle transaction cannot send.  So statements only stage their rows and deleted
 * positions.  The first attempt to commit begins the instant and turns those into base and log
 * files.  Later attempts check that these are still valid.
 */
#include "hudi/write/hudi_groups.h"
#include "hudi/write/hudi_publish.h"
#include "io/uncommitted_files.h"

/* This format's LakeCommit */
typedef struct HudiPublication
{
	LakeArena  *arena;
	CommitOptions options;
	const HudiTable *base;		/* of the first attempt; NULL before that */
	const HudiUpdates *updates; /* of the latest; NULL if nothing changes */
} HudiPublication;

static const CommitAttempt truncate_conflict = {
	.conflict_kind = CONFLICT_ADDED_ROWS,
	.conflict = "A concurrent commit has changed the table since it was truncated."
};

static int64_t
current_id(const LakeTable *table)
{
	return table->current_snapshot == NULL ? -1 : table->current_snapshot->id;
}

LakeCommit *
hudi_commit_create(LakeArena *arena, const CommitOptions *options)
{
	HudiPublication *commit = lake_alloc(arena, sizeof *commit);

	commit->arena = arena;
	commit->options = *options;
	return (LakeCommit *) commit;
}

LakeCommit *
hudi_commit_copy(LakeArena *arena, LakeCommit *original, const LakeCommit *previous,
				 const char *file_prefix)
{
	(void) previous, (void) file_prefix;
	return hudi_commit_create(arena, &((HudiPublication *) original)->options);
}

const TableUpdates *
hudi_commit_updates(const LakeCommit *commit)
{
	return (const TableUpdates *) ((const HudiPublication *) commit)->updates;
}

/* As in a heap table with a primary key, rows that others add do not concern UPDATE or DELETE. */
CommitAttempt
hudi_commit_validate(LakeCommit *commit, const LakeTable *head)
{
	const ChangeSet *changes = ((HudiPublication *) commit)->options.changes;

	for (int i = 0; i < changes->read_count; i++)
	{
		if (changes->reads[i].is_truncate && current_id(head) != changes->base_snapshot_id)
			return truncate_conflict;
	}
	return (CommitAttempt) {0};
}

/* Makes updates replace every file group of head. */
static void
replace_all(LakeArena *arena, const HudiTable *head, HudiUpdates *updates)
{
	size_t		count;
	const HudiSliceTask *slices = hudi_plan_slices(arena, head, &count);
	HudiReplacement *replaced = lake_alloc_array(arena, count, sizeof *replaced);

	for (size_t i = 0; i < count; i++)
	{
		replaced[i].partition = slices[i].slice.group->partition;
		replaced[i].file_id = slices[i].slice.group->file_id;
	}
	updates->replaced = replaced;
	updates->replaced_count = count;
}

static const char *
name_operation(const ChangeSet *changes, const HudiUpdates *updates)
{
	bool		has_new_rows = false;
	bool		changes_groups = false;

	if (changes->removes_all)
		return "INSERT_OVERWRITE_TABLE";
	for (size_t i = 0; i < updates->file_count; i++)
	{
		has_new_rows |= updates->files[i].inserts + updates->files[i].updates > 0;
		changes_groups |= updates->files[i].previous != HUDI_NO_INSTANT;
	}
	return !has_new_rows ? "DELETE" : changes_groups ? "UPSERT" : "INSERT";
}

static void
discard_staged_files(const CommitOptions *options)
{
	for (int i = 0; i < options->changes->added_count; i++)
		uncommitted_queue_discard(options->store->uncommitted, options->changes->added[i]->path);
	(void) uncommitted_flush_discards(options->store->uncommitted);
}

static CommitAttempt
publish(HudiPublication *commit, const HudiTable *head)
{
	const CommitOptions *options = &commit->options;
	const ChangeSet *changes = options->changes;
	HudiUpdates *updates = lake_alloc(commit->arena, sizeof *updates);
	HudiRoutes	routes = {
		.arena = lake_arena_create(commit->arena, "Hudi commit"),
		.store = options->store, .memory = options->memory
	};
	const char *changed;

	routes.layout = hudi_layout_create(routes.arena, head);
	changed = hudi_routes_find(&routes, changes);
	if (changed != NULL)
		return (CommitAttempt) {.conflict_kind = CONFLICT_REMOVED_FILE,
								.conflict = lake_printf(commit->arena,
														"A concurrent commit has changed the file group of \"%s\".",
														changed)};
	hudi_routes_sort(&routes, changes);
	hudi_keygen_check_nesting(routes.arena, head, head, routes.partitions.items,
							  routes.partitions.count);
	if (changes->removes_all)
		replace_all(commit->arena, head, updates);
	if (routes.has_next || routes.targets.count > 0 || updates->replaced_count > 0)
	{
		updates->instant = hudi_instant_begin(options->store, head, options->writer_options,
											  changes->removes_all);
		updates->schema = routes.layout->schema->text;
		updates->file_schema = head->base.schema;
		hudi_groups_write(commit->arena, &routes, updates);
		updates->operation = name_operation(changes, updates);
		commit->updates = updates;
	}
	lake_arena_destroy(routes.arena);
	discard_staged_files(options);
	commit->base = head;
	return (CommitAttempt) {0};
}

/* TRUNCATE cannot follow a newer version, because its instant's plan names the file groups. */
static CommitAttempt
revalidate(const HudiPublication *commit, const HudiTable *head)
{
	const HudiUpdates *updates = commit->updates;
	const char **partitions = lake_alloc_array(commit->arena, updates->file_count,
											   sizeof *partitions);

	if (commit->options.changes->removes_all &&
		(head->timeline->commit_count != commit->base->timeline->commit_count ||
		 current_id(&head->base) != current_id(&commit->base->base)))
		return truncate_conflict;
	(void) hudi_layout_create(commit->arena, head);
	for (size_t i = 0; i < updates->file_count; i++)
		partitions[i] = updates->files[i].partition;
	hudi_keygen_check_nesting(commit->arena, commit->base, head, partitions, updates->file_count);
	return hudi_find_conflict(commit->arena, commit->base, head, updates);
}

CommitAttempt
hudi_commit_build(LakeCommit *opaque, const LakeTable *head)
{
	HudiPublication *commit = (HudiPublication *) opaque;
	const ChangeSet *changes = commit->options.changes;
	CommitAttempt attempt;

	format_require(head->format, changes != NULL && changes->rewrite == NULL &&
				   !changes->intent.replaces_partitions, "this operation");
	attempt = hudi_commit_validate(opaque, head);
	if (attempt.conflict == NULL && commit->base == NULL)
		attempt = publish(commit, (const HudiTable *) head);
	else if (attempt.conflict == NULL && commit->updates != NULL)
		attempt = revalidate(commit, (const HudiTable *) head);
	if (attempt.conflict != NULL)
		return attempt;
	attempt.updates = hudi_commit_updates(opaque);
	attempt.changed = commit->updates != NULL;
	attempt.snapshot_id = attempt.changed ? hudi_instant_id(commit->updates->instant) :
		changes->base_snapshot_id;
	return attempt;
}

const ScanPlan *
hudi_plan_inserted(LakeArena *arena, const TableUpdates *opaque)
{
	static const LakePartitionSpec unpartitioned = {0};
	const HudiUpdates *updates = hudi_updates(opaque);
	ScanPlan   *plan = lake_alloc(arena, sizeof *plan);
	ScanTask   *tasks = lake_alloc_array(arena, updates->file_count, sizeof *tasks);

	for (size_t i = 0; i < updates->file_count; i++)
	{
		const HudiWrittenFile *file = &updates->files[i];
		const ScanTask task = {
			.path = file->location, .record_count = file->rows, .size = file->size,
			.spec = &unpartitioned, .first_row_id = -1
		};

		if (file->inserts > 0)
			tasks[plan->task_count++] = task;
	}
	plan->tasks = tasks;
	return plan;
}
