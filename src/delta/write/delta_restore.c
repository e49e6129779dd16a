/*
 * Delta commits that bring back files of earlier versions.
 *
 * A log only moves forward, so a rollback is a new version that removes the newer
 * files and adds the older ones again.  Their actions are copied from the log, with
 * their statistics and tags.
 */
#include "base/json_token.h"
#include "base/roaring/bitmap_build.h"
#include "base/text.h"
#include "data/conflict/recorded_reads.h"
#include "delta/read/delta_history.h"
#include "delta/write/delta_evolve.h"
#include "delta/write/delta_options.h"
#include "delta/write/delta_restore.h"

void
delta_remove_file(DeltaUpdates *updates, const DeltaFile *file)
{
	LakeArena  *arena = updates->arena;
	DeltaAction action = {
		.kind = ACTION_REMOVE, .uri = lake_strdup(arena, file->uri), .size = file->size,
		.time_ms = updates->time_ms, .row_ids = file->row_ids,
		.partition = text_as_bytes(lake_strdup(arena, (const char *) file->partition->json.data))
	};

	if (file->record_count >= 0)
		action.stats = text_as_bytes(lake_printf(arena, "{\"numRecords\":%lld}",
												 (long long) file->record_count));
	if (file->vector != NULL)
		action.vector = text_as_bytes(lake_strdup(arena, (const char *) file->vector->json.data));
	delta_updates_add(updates, action);
}

/* Adds the files that it visits to the updates, unless they are live. */
typedef struct FileRestorer
{
	ActionVisitor base;
	DeltaUpdates *updates;
	const DeltaDefinition *definition;
	bool		by_path;		/* ignore deletion vectors when looking for
								 * live files? */
	BytesPool	pool;
	BytesMap	live;			/* to an element of is_kept */
	bool	   *is_kept;		/* for each live file, was it visited? */
} FileRestorer;

static void
restore_file(ActionVisitor *visitor, LakeArena *scratch, const DeltaAction *action)
{
	FileRestorer *restorer = (FileRestorer *) visitor;
	const char *location = action_location(scratch, restorer->updates->location, action->uri);
	bool	   *is_kept = bytes_map_find(&restorer->live,
										 logical_file_key(scratch, location,
														  restorer->by_path ? (LakeBytes) {0} : action->vector));

	if (is_kept != NULL)
		*is_kept = true;
	else if (action->vector.data != NULL &&
			 properties_get(restorer->definition->protocol.reader_features,
							"deletionVectors") == NULL)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "cannot restore deletion vectors to a Delta table that has dropped that feature");
	else
		delta_updates_add(restorer->updates, action_copy(&restorer->pool, action));
}

static void
begin_restore(FileRestorer *restorer, LakeArena *scratch, DeltaUpdates *updates,
			  const DeltaTable *head,
			  bool by_path)
{
	*restorer = (FileRestorer)
	{
		.base =
		{
			ACTION_BIT(ACTION_ADD), restore_file
		}, .updates = updates, .definition = head->definition,
			.by_path = by_path,
			.is_kept = lake_alloc_array(scratch, (size_t) head->file_count, sizeof(bool))
	};
	bytes_pool_init(&restorer->pool, updates->arena);
	bytes_map_init(&restorer->live, scratch);
	for (int i = 0; i < head->file_count; i++)
	{
		const DeltaFile *file = &head->files[i];
		LakeBytes	key = by_path ? logical_file_key(scratch, file->location, (LakeBytes) {0}) :
			delta_file_key(scratch, file);

		lake_check_interrupts();
		if (bytes_map_find(&restorer->live, key) == NULL)
			bytes_map_add(&restorer->live, key, &restorer->is_kept[i]);
	}
	updates->changes_data = updates->has_read = true;
}

/* The rows of an earlier version are known to satisfy only its own constraints. */
static void
check_constraints(const DeltaTable *head, const DeltaTable *source)
{
	const Properties *constraints = head->definition->constraints;

	for (int i = 0; i < constraints->count; i++)
	{
		if (properties_get(source->definition->constraints, constraints->items[i].key) == NULL)
			lake_throw_hint(LAKE_ERROR_UNSUPPORTED, "Use lake.revert_snapshot(), which checks the rows.",
							"cannot restore files from before %s was added", constraints->items[i].value);
	}
}

void
delta_restore(DeltaUpdates *updates, ObjectStore *store, const DeltaTable *head, int64_t version)
{
	LakeArena  *scratch = lake_arena_create(updates->arena, "Delta restore");
	const DeltaTable *target = delta_get_version(scratch, head, store, version);
	FileRestorer restorer;
	LogReplay	replay;

	delta_check_removal(head->definition);
	check_constraints(head, target);
	if (!definition_reads_files_of(scratch, head->definition, target->definition))
		updates->metadata = metadata_for_files_of(updates->arena, head->definition,
												  target->definition);
	begin_restore(&restorer, scratch, updates, head, false);
	replay_init(&replay, scratch, store, head->base.location, ACTION_BIT(ACTION_ADD));
	replay_load(&replay, version);
	replay_visit(&replay, &restorer.base);
	for (int i = 0; i < head->file_count; i++)
	{
		if (!restorer.is_kept[i])
			delta_remove_file(updates, &head->files[i]);
	}
	updates->operation = "RESTORE";
	updates->parameter.key = "version";
	updates->parameter.value = lake_printf(updates->arena, "%lld", (long long) version);
	properties_set(updates->summary, SUMMARY_RESTORED_ID, updates->parameter.value);
	delta_updates_clear_list(updates, SUMMARY_SOURCE_ID);
	delta_updates_clear_list(updates, SUMMARY_REVERTED_ID);
	lake_arena_destroy(scratch);
}

/* Does the commit bring back rows of other versions?  Their fate is recorded under those. */
static bool
repeats_rows(LakeArena *scratch, const CommitSummary *commit)
{
	int64_t		target;

	return commit_info_restores(commit->info, &target) ||
		commit_info_version(scratch, commit->info, SUMMARY_SOURCE_ID, 1) >= 0 ||
		commit_info_version(scratch, commit->info, SUMMARY_REVERTED_ID, 1) >= 0;
}

static CommitAttempt
refusal(const char *reason, const char *hint)
{
	return (CommitAttempt) {.conflict = reason, .conflict_kind = reason == NULL ? CONFLICT_NONE : CONFLICT_HISTORY, .hint = hint};
}

/* Adds the versions after "lowest" that a commit may have reverted to a set. */
static void
add_reverted(LakeArena *scratch, LakeBitmap *reverted, LakeBytes info, int64_t lowest,
			 int64_t version)
{
	int64_t		first = version;
	int64_t		last = -1;
	int64_t		other;

	for (int i = 1; (other = commit_info_version(scratch, info, SUMMARY_REVERTED_ID, i)) >= 0; i++)
	{
		int64_t		through = commit_info_version(scratch, info, SUMMARY_REVERTED_THROUGH_ID, i);

		bitmap_add(reverted, (uint64_t) other);
		first = other < first ? other : first;
		last = through > last ? through : last;
	}
	for (other = first > lowest ? first : lowest; other <= last && other < version; other++)
	{
		lake_check_interrupts();
		bitmap_add(reverted, (uint64_t) other);
	}
}

/*
 * Returns a conflict unless a restore has undone a version.  Absent files prove nothing,
 * since a compaction may have moved the rows.  This walks back from head, and follows
 * each restore to its target.
 */
static CommitAttempt
check_undone(LakeArena *arena, ObjectStore *store, const DeltaTable *head,
			 const HistoryChange *change)
{
	LakeArena  *scratch = lake_arena_create(arena, "Delta commit");
	LakeBitmap *reverted = bitmap_create(arena);	/* by later commits */
	int64_t		version = change->snapshot_id;
	int64_t		at = head->snapshot.id;
	CommitSummary commit;

	while (at > version && delta_summarize(scratch, head, store, at, &commit) &&
		   !commit_info_lists(scratch, commit.info, SUMMARY_SOURCE_ID, version))
	{
		int64_t		target;
		bool		is_restore = commit_info_restores(commit.info, &target);

		if (is_restore && bitmap_contains(reverted, (uint64_t) at))
			return refusal("A later restore has been reverted, so the version's rows might be duplicated.", NULL);
		if (is_restore && target < 0)
			return change->is_forced ? (CommitAttempt) {0} :
				refusal("A later restore has an unknown target, so the version's rows might be duplicated.", HINT_PICK_FORCE);
		add_reverted(scratch, reverted, commit.info, version, at);
		at = is_restore && target < at ? target : at - 1;
		lake_arena_reset(scratch);
	}
	return at < version ? (CommitAttempt) {0} :
		refusal("The version has not been rolled back, so its rows would be duplicated.",
				HINT_PICK_REVERTED);
}

/* Validates what a version's statements read.  Other engines only record whether they did. */
static CommitAttempt
check_reads(LakeArena *arena, ObjectStore *store, const DeltaTable *head, const DeltaTable *source,
			LakeBytes info)
{
	LakeBytes	entry = commit_info_member(commit_info_member(info, DELTA_SUMMARY_MEMBER),
										   SUMMARY_READS);
	const char *reads = RECORDED_ANY_FILTER;

	if (entry.data != NULL)
		reads = (const char *) json_string(json_parse(arena, entry, SUMMARY_READS),
										   SUMMARY_READS).data;
	else if (!token_is(commit_info_member(info, "isBlindAppend"), "false") &&
			 !token_is(commit_info_member(info, "operation"), "\"MERGE\""))
		return (CommitAttempt) {0};
	return refusal(recorded_reads_compare(arena, &head->base, store, &source->snapshot, reads),
				   NULL);
}

CommitAttempt
delta_cherrypick(DeltaUpdates *updates, ObjectStore *store, const DeltaTable *head,
				 const HistoryChange *change)
{
	LakeArena  *scratch = lake_arena_create(updates->arena, "Delta cherry-pick");
	int64_t		version = change->snapshot_id;
	const DeltaTable *source = delta_get_version(scratch, head, store, version);
	CommitAttempt result;
	FileRestorer restorer;
	CommitSummary commit;

	if (!delta_summarize(scratch, head, store, version, &commit) || commit.removes_rows ||
		!commit.adds_rows)
		result = refusal("Only an append to a Delta table can be cherry-picked.", NULL);
	else if (repeats_rows(scratch, &commit))
		result = refusal("The version is a restore, revert or cherry-pick, whose rows come from another version.", NULL);
	else if (!definition_reads_files_of(scratch, head->definition, source->definition))
		result = refusal("The table's schema or partitioning has changed since that version.",
						 NULL);
	else
		result = check_undone(scratch, store, head, change);
	if (result.conflict == NULL)
		result = check_reads(updates->arena, store, head, source, commit.info);
	if (result.conflict == NULL)
	{
		begin_restore(&restorer, scratch, updates, head, true);
		(void) delta_read_commit(scratch, head, store, version, &restorer.base);
		for (int i = 0; i < head->file_count; i++)
		{
			if (restorer.is_kept[i])
				result = refusal("The table already has files of that version.", NULL);
		}
		check_constraints(head, source);
	}
	updates->operation = "WRITE";
	updates->parameter.key = "mode";
	updates->parameter.value = "Append";
	delta_updates_list(updates, SUMMARY_SOURCE_ID,
					   lake_printf(scratch, "%lld", (long long) version));
	lake_arena_destroy(scratch);
	return result;
}
