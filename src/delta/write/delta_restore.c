/*
 * Delta commits that bring back files of earlier versions.
 *
 * A log only moves forward, so a rollback is a new version that removes the newer
 * files and adds the older ones again.  Their actions are copied from the log, with
 * their statistics and tags.
 */
#include "base/roaring/bitmap_build.h"
#include "base/text.h"
#include "delta/log/action_json.h"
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
		action.stats = text_as_bytes(lake_printf(arena, "{\"numRecords\":%lld}", (long long) file->record_count));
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
			 properties_get(restorer->definition->protocol.reader_features, "deletionVectors") == NULL)
		lake_throw(LAKE_ERROR_UNSUPPORTED, "cannot restore deletion vectors to a Delta table that has dropped that feature");
	else
		delta_updates_add(restorer->updates, action_copy(&restorer->pool, action));
}

static void
begin_restore(FileRestorer *restorer, LakeArena *scratch, DeltaUpdates *updates, const DeltaTable *head,
			  bool by_path)
{
	*restorer = (FileRestorer)
	{
		.base =
		{
			ACTION_BIT(ACTION_ADD), restore_file
		}, .updates = updates, .definition = head->definition,
			.by_path = by_path, .is_kept = lake_alloc_array(scratch, (size_t) head->file_count, sizeof(bool))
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

void
delta_restore(DeltaUpdates *updates, ObjectStore *store, const DeltaTable *head, int64_t version)
{
	LakeArena  *scratch = lake_arena_create(updates->arena, "Delta restore");
	const DeltaTable *target = delta_get_version(scratch, head, store, version);
	FileRestorer restorer;
	LogReplay	replay;

	delta_check_removal(head->definition);
	if (!definition_reads_files_of(head->definition, target->definition))
		updates->metadata = metadata_with_schema_of(updates->arena, head->definition, target->definition);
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
	updates->parameter[0] = "version";
	updates->parameter[1] = lake_printf(updates->arena, "%lld", (long long) version);
	properties_set(updates->summary, SUMMARY_RESTORED_ID, updates->parameter[1]);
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

/*
 * Returns NULL if a version's rows are absent because of a restore or revert, or else
 * why it cannot be applied again.  Absent files prove nothing, since a compaction may
 * have moved the rows.  This walks back from head, and follows each restore to its target.
 */
static const char *
check_undone(LakeArena *arena, ObjectStore *store, const DeltaTable *head, int64_t version)
{
	LakeArena  *scratch = lake_arena_create(arena, "Delta commit");
	LakeBitmap *reverted = bitmap_create(arena);	/* by later commits */
	int64_t		at = head->snapshot.id;
	CommitSummary commit;

	while (at > version && delta_summarize(scratch, head, store, at, &commit))
	{
		bool		is_revert = commit_info_lists(scratch, commit.info, SUMMARY_REVERTED_ID, version);
		int64_t		target;
		bool		is_restore = commit_info_restores(commit.info, &target);
		int64_t		other;

		if (commit_info_lists(scratch, commit.info, SUMMARY_SOURCE_ID, version))
			break;
		if (is_revert)
			return !bitmap_contains(reverted, (uint64_t) at) ? NULL :
				"The version's revert has been reverted, so its rows might be duplicated.";
		if (is_restore && target < 0)
			return "A later restore has an unknown target, so the version's rows might be duplicated.";
		if (is_restore && bitmap_contains(reverted, (uint64_t) at))
			return "A later restore has been reverted, so the version's rows might be duplicated.";
		for (int i = 1; (other = commit_info_version(scratch, commit.info, SUMMARY_REVERTED_ID, i)) >= 0; i++)
			bitmap_add(reverted, (uint64_t) other);
		at = is_restore && target < at ? target : at - 1;
		lake_arena_reset(scratch);
	}
	return at < version ? NULL : "The version has not been rolled back, so its rows would be duplicated.";
}

const char *
delta_cherrypick(DeltaUpdates *updates, ObjectStore *store, const DeltaTable *head, int64_t version)
{
	LakeArena  *scratch = lake_arena_create(updates->arena, "Delta cherry-pick");
	const DeltaTable *source = delta_get_version(scratch, head, store, version);
	const char *obstacle = NULL;
	FileRestorer restorer;
	CommitSummary commit;

	if (!delta_summarize(scratch, head, store, version, &commit) || commit.removes_rows || !commit.adds_rows)
		obstacle = "Only an append to a Delta table can be cherry-picked.";
	else if (repeats_rows(scratch, &commit))
		obstacle = "The version is a restore, revert or cherry-pick, whose rows come from another version.";
	else if (!definition_reads_files_of(head->definition, source->definition))
		obstacle = "The table's schema or partitioning has changed since that version.";
	else
		obstacle = check_undone(scratch, store, head, version);
	if (obstacle == NULL)
	{
		begin_restore(&restorer, scratch, updates, head, true);
		(void) delta_read_commit(scratch, head, store, version, &restorer.base);
		for (int i = 0; i < head->file_count; i++)
		{
			if (restorer.is_kept[i])
				obstacle = "The table already has files of that version.";
		}
	}
	updates->operation = "WRITE";
	updates->parameter[0] = "mode";
	updates->parameter[1] = "Append";
	delta_updates_list(updates, SUMMARY_SOURCE_ID, lake_printf(scratch, "%lld", (long long) version));
	lake_arena_destroy(scratch);
	return obstacle;
}
