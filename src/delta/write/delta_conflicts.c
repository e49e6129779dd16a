/*
 * Checking a transaction's changes against concurrent Delta commits.
 *
 * The log accepts any commit under the next version number.  Without these checks, two
 * writers that change the same file would both add its rows.  The rules are those of
 * Delta's other writers:
 *
 * 1. A change of the protocol or metadata conflicts with everything.
 * 2. A commit that removes files conflicts with one that has removed the same files.  Replacing
 *    a deletion vector counts as removing its file.
 * 3. A commit that has read rows conflicts with one that has added rows that it might have
 *    read.  At the isolation level WriteSerializable, blind appends are exempt.
 */
#include <stdlib.h>

#include "base/json_token.h"
#include "base/text.h"
#include "compute/partition_key.h"
#include "delta/log/file_stats.h"
#include "delta/read/delta_history.h"
#include "delta/read/delta_scan.h"
#include "delta/write/delta_conflicts.h"
#include "io/location.h"

typedef struct ConflictFinder
{
	ActionVisitor base;
	LakeArena  *arena;
	ObjectStore *store;
	const DeltaTable *head;
	const ChangeSet *changes;
	BytesMap	removed;		/* comparable paths of the data files that we
								 * remove */

	/* what is known about the current commit */
	CommitAttempt found;
	const char *matching_file;	/* one that it adds and we might have read */
	bool		is_blind_append;
} ConflictFinder;

static void
note_removed(ConflictFinder *finder, const char *path)
{
	LakeBytes	key = text_as_bytes(location_comparable(finder->arena, path));

	if (bytes_map_find(&finder->removed, key) == NULL)
		bytes_map_add(&finder->removed, key, finder);
}

static void
set_conflict(ConflictFinder *finder, ConflictKind kind, const char *text)
{
	finder->found.conflict_kind = kind;
	finder->found.conflict = text;
}

static void
find_definition(ActionVisitor *visitor, LakeArena *scratch, const DeltaAction *action)
{
	(void) scratch;
	set_conflict((ConflictFinder *) visitor, CONFLICT_TABLE,
				 action->kind == ACTION_PROTOCOL ?
				 "A concurrent commit has changed the table's protocol." :
				 "A concurrent commit has changed the table's metadata.");
}

static bool
is_same_partition(const LakePartitionSpec *spec, const LakeValue *a, const LakeValue *b)
{
	for (int i = 0; i < spec->field_count; i++)
	{
		if (a[i].is_null || b[i].is_null ? a[i].is_null != b[i].is_null :
			lake_value_compare(spec->fields[i].result_type, &a[i], &b[i]) != 0)
			return false;
	}
	return true;
}

static bool
might_have_read(const ConflictFinder *finder, LakeArena *scratch, const DeltaAction *action)
{
	const DeltaDefinition *definition = finder->head->definition;
	const ChangeSet *changes = finder->changes;
	DeltaPartition partition = {.values = definition_parse_partition(definition, scratch,
																	 action->partition)};
	DeltaFile	file = {.partition = &partition};
	LakeBuffer	stats;

	buffer_init(&stats, scratch);
	file.record_count = stats_pack(definition, action->stats, &stats);
	file.stats = (LakeBytes) {stats.data, stats.len};
	for (int i = 0; i < changes->read_count; i++)
	{
		if (changes->reads[i].isolation == CHANGE_SERIALIZABLE &&
			delta_file_may_match(definition, &file, changes->reads[i].filter))
			return true;
	}
	for (int i = 0; changes->intent.replaces_partitions && i < changes->added_count; i++)
	{
		if (!partition_specs_equal(changes->added[i]->spec, &definition->spec) ||
			is_same_partition(&definition->spec, changes->added[i]->partition, partition.values))
			return true;
	}
	return false;
}

/*
 * Is any of these versions a restore or revert?  Assume so if log cleanup has
 * removed its commit.
 */
static bool
may_be_undo(const ConflictFinder *finder, LakeArena *arena, int64_t first, int64_t last)
{
	bool		found = false;

	for (int64_t version = first; version <= last && !found; version++)
	{
		LakeArena  *scratch = lake_arena_create(arena, "Delta commit");
		CommitSummary commit;
		int64_t		target;

		found = !delta_summarize(scratch, finder->head, finder->store, version, &commit) ||
			commit_info_restores(commit.info, &target) ||
			commit_info_version(scratch, commit.info, SUMMARY_REVERTED_ID, 1) >= 0;
		lake_arena_destroy(scratch);
	}
	return found;
}

/*
 * Reverting a restore or a revert returns rows of other versions, which a concurrent
 * revert or cherry-pick may return too.  We revert the versions from first to last.
 */
static bool
may_return_same_rows(const ConflictFinder *finder, LakeArena *scratch, LakeBytes info,
					 int64_t first, int64_t last)
{
	int64_t		theirs;

	for (int i = 1; (theirs = commit_info_version(scratch, info, SUMMARY_REVERTED_ID, i)) >= 0; i++)
	{
		if (may_be_undo(finder, scratch, theirs, commit_info_reverted_through(scratch, info, i)))
			return true;
	}
	return (commit_info_version(scratch, info, SUMMARY_REVERTED_ID, 1) >= 0 ||
			commit_info_version(scratch, info, SUMMARY_SOURCE_ID, 1) >= 0) &&
		may_be_undo(finder, scratch, first, last);
}

static void
examine_reverted(ConflictFinder *finder, LakeArena *scratch, LakeBytes info, CommitRange range)
{
	int64_t		target;

	if (commit_info_reverts(scratch, info, range.first_id, range.last_id))
		set_conflict(finder, CONFLICT_HISTORY,
					 "A concurrent commit has reverted the same snapshot.");
	else if (commit_info_restores(info, &target))
		set_conflict(finder, CONFLICT_HISTORY,
					 "A concurrent commit has restored an earlier version.");
	else if (may_return_same_rows(finder, scratch, info, range.first_id, range.last_id))
		set_conflict(finder, CONFLICT_HISTORY,
					 "A concurrent revert or cherry-pick may have returned the same rows.");
}

static void
examine_info(ConflictFinder *finder, LakeArena *scratch, LakeBytes info)
{
	const ChangeIntent *intent = &finder->changes->intent;
	int64_t		target;

	finder->is_blind_append = token_is(commit_info_member(info, "isBlindAppend"), "true");
	for (int i = 0; i < intent->picked.count; i++)
	{
		CommitRange range = intent->picked.items[i];

		if (commit_info_restores(info, &target) ||
			commit_info_version(scratch, info, SUMMARY_REVERTED_ID, 1) >= 0 ||
			commit_info_picks(scratch, info, range.first_id, range.last_id))
			set_conflict(finder, CONFLICT_HISTORY,
						 "A concurrent commit may have applied the same changes.");
	}
	for (int i = 0; i < intent->reverted.count; i++)
		examine_reverted(finder, scratch, info, intent->reverted.items[i]);
}

static void
examine_action(ActionVisitor *visitor, LakeArena *scratch, const DeltaAction *action)
{
	ConflictFinder *finder = (ConflictFinder *) visitor;
	const char *location;

	if (action->kind == ACTION_COMMIT_INFO)
	{
		examine_info(finder, scratch, action->body);
		return;
	}
	location = action_location(scratch, finder->head->base.location, action->uri);
	if (bytes_map_find(&finder->removed,
					   text_as_bytes(location_comparable(scratch, location))) != NULL)
	{
		if (action->kind == ACTION_ADD && action->vector.data != NULL)
			set_conflict(finder, CONFLICT_DELETED_ROWS,
						 lake_printf(finder->arena,
									 "A concurrent commit has deleted rows from file \"%s\".",
									 location));
		else if (action->kind == ACTION_REMOVE && finder->found.conflict == NULL)
			set_conflict(finder, CONFLICT_REMOVED_FILE,
						 lake_printf(finder->arena, "A concurrent commit has removed file \"%s\".",
									 location));
	}
	else if (action->kind == ACTION_ADD && action->changes_data && finder->matching_file == NULL &&
			 might_have_read(finder, scratch, action))
		finder->matching_file = lake_strdup(finder->arena, location);
}

/* Visits the concurrent commits until one of them conflicts. */
static void
examine_commits(ConflictFinder *finder, int64_t read_version)
{
	const char *level = properties_get(finder->head->definition->configuration,
									   "delta.isolationLevel");
	bool		ignores_appends = level != NULL &&
		text_equal_ignore_case(level, "WriteSerializable") &&
		finder->changes != NULL && !finder->changes->removes_all &&
		!finder->changes->intent.replaces_partitions;

	for (int64_t version = read_version + 1;
		 version <= delta_committed_version(finder->head) &&
		 finder->found.conflict == NULL; version++)
	{
		finder->matching_file = NULL;
		finder->is_blind_append = false;
		if (!delta_read_commit(finder->arena, finder->head, finder->store, version, &finder->base))
			set_conflict(finder, CONFLICT_HISTORY,
						 "A concurrent commit has been removed from the log.");
		if (finder->found.conflict == NULL && finder->matching_file != NULL &&
			!(finder->is_blind_append && ignores_appends))
			set_conflict(finder, CONFLICT_ADDED_ROWS,
						 lake_printf(finder->arena,
									 "A concurrent commit has added file \"%s\", which may contain matching rows.",
									 finder->matching_file));
	}
}

CommitAttempt
delta_find_conflict(LakeArena *arena, ObjectStore *store, const DeltaTable *head,
					int64_t read_version,
					const ChangeSet *changes)
{
	ConflictFinder finder = {.base = {HEADER_ACTIONS, find_definition}, .arena = arena,
	.store = store, .head = head};

	if (read_version > delta_committed_version(head))
		set_conflict(&finder, CONFLICT_HISTORY,
					 "The table no longer has the version that the transaction read.");

	/*
	 * File actions can be interpreted only once the definition is known to be
	 * the same.
	 */
	examine_commits(&finder, read_version);

	/* A compaction adapts to what others have done to its files. */
	if (changes == NULL || changes->rewrite != NULL ||
		(changes->read_count == 0 && changes->removed_count == 0 &&
		 changes->referenced_count == 0 && !intent_replays_history(&changes->intent) &&
		 !changes->intent.replaces_partitions))
		return finder.found;
	finder.changes = changes;
	finder.base = (ActionVisitor) {FILE_ACTIONS | ACTION_BIT(ACTION_COMMIT_INFO), examine_action};
	bytes_map_init(&finder.removed, arena);
	for (int i = 0; i < changes->removed_count; i++)
	{
		if (!changes->removed[i].is_deletes)
			note_removed(&finder, changes->removed[i].path);
	}
	for (int i = 0; i < changes->referenced_count; i++)
		note_removed(&finder, changes->referenced[i]);
	examine_commits(&finder, read_version);
	return finder.found;
}
