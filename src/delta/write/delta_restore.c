/*
 * Delta commits that bring back files of earlier versions.
 *
 * A log only moves forward, so a rollback is a new version that removes the newer
 * files and adds the older ones again.  Their actions are copied from the log, with
 * their statistics and tags.
 */
#include "base/text.h"
#include "data/conflict/recorded_reads.h"
#include "delta/read/delta_history.h"
#include "delta/write/delta_evolve.h"
#include "delta/write/delta_options.h"
#include "delta/write/delta_pick.h"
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
										 logical_file_key(scratch, location, restorer->by_path ?
														  (LakeBytes) {0} : action->vector));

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

void
delta_restore(DeltaUpdates *updates, ObjectStore *store, const DeltaTable *head, int64_t version)
{
	LakeArena  *scratch = lake_arena_create(updates->arena, "Delta restore");
	const DeltaTable *target = delta_get_version(scratch, head, store, version);
	const char *constraint = delta_newer_constraint(head, target);
	FileRestorer restorer;
	LogReplay	replay;

	delta_check_removal(head->definition);
	if (constraint != NULL)
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
						"Use lake.revert_snapshot(), which checks the rows.",
						"cannot restore files from before %s was added", constraint);
	if (!definition_reads_files_of(scratch, head->definition, target->definition))
		updates->metadata = metadata_for_files_of(updates->arena, head->definition,
												  target->definition);
	begin_restore(&restorer, scratch, updates, head, false);
	replay_init(&replay, scratch, store, &head->log, ACTION_BIT(ACTION_ADD));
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
	properties_set(updates->summary, SUMMARY_INEXACT_REVERT, NULL);
	delta_updates_clear_list(updates, SUMMARY_SOURCE_ID);
	delta_updates_clear_list(updates, SUMMARY_REVERTED_ID);
	lake_arena_destroy(scratch);
}

static CommitAttempt
refusal(const char *reason, const char *hint)
{
	return (CommitAttempt) {.conflict = reason,
							.conflict_kind = reason == NULL ? CONFLICT_NONE : CONFLICT_HISTORY,
							.hint = hint};
}

CommitAttempt
delta_cherrypick(DeltaUpdates *updates, ObjectStore *store, const DeltaTable *head,
				 const HistoryChange *change)
{
	LakeArena  *scratch = lake_arena_create(updates->arena, "Delta cherry-pick");
	int64_t		version = change->snapshot_id;
	const DeltaTable *source = delta_get_version(scratch, head, store, version);
	const PickRequest request = {
		head->snapshot.id, version, version, .is_forced = change->is_forced
	};
	PickPlan	plan = {0};
	CommitAttempt result;
	FileRestorer restorer;

	delta_plan_pick(updates->arena, &head->base, store, &request, &plan);
	result = refusal(plan.obstacle, plan.hint);
	if (result.conflict == NULL && plan.method != PICK_FILES)
		result = refusal("The files of that version cannot be added again.", NULL);
	if (result.conflict == NULL && plan.reads.count > 0 && !change->is_forced)
		result = refusal(recorded_reads_compare(updates->arena, &head->base, store,
												&source->snapshot, plan.reads.items[0]), NULL);
	if (result.conflict == NULL)
	{
		begin_restore(&restorer, scratch, updates, head, true);
		(void) delta_read_commit(scratch, head, store, version, &restorer.base);
		for (int i = 0; i < head->file_count; i++)
		{
			if (restorer.is_kept[i])
				result = refusal("The table already has files of that version.", NULL);
		}
	}
	updates->operation = "WRITE";
	updates->parameter.key = "mode";
	updates->parameter.value = "Append";
	delta_updates_list(updates, SUMMARY_SOURCE_ID,
					   (CommitRanges) {1, &(CommitRange) {version, version}});
	lake_arena_destroy(scratch);
	return result;
}
