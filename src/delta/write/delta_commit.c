/*
 * Building commits to Delta tables.
 *
 * Each step of a transaction adds to the updates of the one before it, so all of
 * them get the same snapshot id.  That id is the next version, and changes if
 * another writer takes it.  A step is validated against the commits that follow the
 * committed version on which it was first built.
 */
#include <stdlib.h>
#include <string.h>

#include "base/json_scan.h"
#include "base/json_token.h"
#include "base/text.h"
#include "compute/partition_key.h"
#include "data/conflict/recorded_reads.h"
#include "delta/log/file_stats.h"
#include "delta/log/log_listing.h"
#include "delta/read/delta_history.h"
#include "delta/write/add_action.h"
#include "delta/write/delta_cleanup.h"
#include "delta/write/delta_commit.h"
#include "delta/write/delta_conflicts.h"
#include "delta/write/delta_constraints.h"
#include "delta/write/delta_evolve.h"
#include "delta/write/delta_options.h"
#include "delta/write/delta_properties.h"
#include "delta/write/delta_restore.h"
#include "delta/write/delta_updates.h"
#include "delta/write/delta_vectors.h"
#include "runtime/assertion.h"
#include "table/history.h"
#include "table/lineage/copied_rows.h"
#include "table/stored_keys.h"

#define NOT_READ (-2)

/* This format's LakeCommit */
typedef struct DeltaCommit
{
	LakeArena  *arena;
	CommitOptions options;		/* changes is replaced when a compaction is
								 * rebased */
	int64_t		read_version;	/* NOT_READ before the first attempt, if
								 * unknown */
	int			attempts;
	int			seen_revisions; /* rewrite_revisions() at creation */

	/* the latest attempt */
	int64_t		built_on;		/* committed version */
	const DeltaUpdates *updates;	/* including those of earlier steps; may
									 * be NULL */
} DeltaCommit;

/* ---- row tracking ---- */

/*
 * The rows of each new file are numbered from the table's high water mark.  Every
 * commit attempt does this again, so concurrent writers never share ids.  Rows that
 * we copy or update get new ids too.  The protocol allows that if the commit says so.
 *
 * Delta protocol, "Writer Requirements for Row Tracking".
 */

/* Returns the highest row id that has been assigned, or -1. */
static int64_t
high_water_mark(LakeArena *arena, const DeltaTable *table)
{
	LakeBytes	configuration = {0};
	LakeBytes	mark = {0};
	int64_t		highest;

	if (table->row_domain.data == NULL)
		return -1;
	(void) json_scan_member(table->row_domain, "configuration", &configuration);
	(void) json_scan_member(token_string(arena, configuration, "configuration"),
							"rowIdHighWaterMark", &mark);
	highest = token_int64(mark, "rowIdHighWaterMark");
	if (highest < -1)
		lake_throw(LAKE_ERROR_CORRUPT, "row id high water mark of the Delta table is negative");
	return highest;
}

/*
 * Gives fresh row ids to the added files that have none, if the table needs them.
 * head is the version that the last step of the updates builds on.  Throws CORRUPT
 * for an invalid high water mark, and UNSUPPORTED if a file has no row count.
 */
static void
row_tracking_assign(DeltaUpdates *updates, const DeltaTable *head)
{
	size_t		count;
	DeltaAction *const *actions = delta_updates_actions(updates, &count);
	int64_t		before;
	int64_t		highest;

	updates->tracks_rows = definition_tracks_rows(head->definition);
	if (!updates->tracks_rows ||
		definition_is_enabled(head->definition, "delta.rowTrackingSuspended"))
		return;
	highest = before = high_water_mark(updates->arena, head);
	for (size_t i = 0; i < count; i++)
	{
		DeltaAction *action = actions[i];
		int64_t		rows;

		if (action->uri == NULL || action->kind != ACTION_ADD || action->row_ids.is_assigned)
			continue;
		lake_check_interrupts();
		rows = stats_row_count(action->stats);
		if (rows < 0)
			lake_throw(LAKE_ERROR_UNSUPPORTED,
					   "cannot restore a file without statistics to a Delta table with row tracking");
		if (highest >= INT64_MAX - rows)
			lake_throw(LAKE_ERROR_LIMIT, "Delta table has run out of row ids");
		action->row_ids = (RowIds) {true, highest + 1, updates->version};
		highest += rows;
	}
	if (highest > before)
		updates->row_domain = text_as_bytes(lake_printf(updates->arena,
														"{\"domain\":\"" DELTA_ROW_DOMAIN
														"\",\"configuration\":\"{\\\"rowIdHighWaterMark\\\":%lld}\",\"removed\":false}",
														(long long) highest));
}

/* ---- building a commit ---- */

static DeltaCommit *
commit_of(const LakeCommit *commit)
{
	return (DeltaCommit *) (void *) commit;
}

static CommitAttempt
conflict(ConflictKind kind, const char *text)
{
	return (CommitAttempt) {.conflict_kind = kind, .conflict = text};
}

/*
 * Returns how often concurrent commits have altered the output of the earlier
 * steps' compactions.
 */
static int
rewrite_revisions(const DeltaCommit *commit)
{
	int			sum = 0;

	while ((commit = commit_of(commit->options.previous)) != NULL)
	{
		if (commit->options.changes != NULL && commit->options.changes->rewrite != NULL)
			sum += commit->options.changes->rewrite->revision;
	}
	return sum;
}

LakeCommit *
delta_commit_create(LakeArena *arena, const CommitOptions *options)
{
	DeltaCommit *commit = lake_alloc(arena, sizeof *commit);

	commit->arena = arena;
	commit->options = *options;
	commit->seen_revisions = rewrite_revisions(commit);
	if (options->previous != NULL)
		commit->read_version = commit_of(options->previous)->built_on;
	else if (options->changes != NULL)
		commit->read_version = options->changes->base_snapshot_id;
	else if (options->history != NULL && options->history->kind != HISTORY_EXPIRE)
		commit->read_version = options->history->seen_id;
	else
		commit->read_version = NOT_READ;
	return (LakeCommit *) (void *) commit;
}

LakeCommit *
delta_commit_copy(LakeArena *arena, LakeCommit *original, const LakeCommit *previous,
				  const char *file_prefix)
{
	DeltaCommit *copy = lake_alloc(arena, sizeof *copy);

	*copy = *commit_of(original);
	copy->arena = arena;
	copy->options.previous = previous;
	copy->options.file_prefix = file_prefix;
	return (LakeCommit *) (void *) copy;
}

const TableUpdates *
delta_commit_updates(const LakeCommit *commit)
{
	return updates_of_delta(commit_of(commit)->updates);
}

CommitAttempt
delta_commit_validate(LakeCommit *opaque, const LakeTable *head)
{
	DeltaCommit *commit = commit_of(opaque);
	CommitOptions *options = &commit->options;

	if (options->table_uuid == NULL)
		options->table_uuid = lake_strdup(commit->arena, head->uuid);
	if (strcmp(options->table_uuid, head->uuid) != 0)
		return conflict(CONFLICT_TABLE,
						"The table has been replaced by another table at the same location.");
	if (commit->read_version == NOT_READ)
		commit->read_version = delta_committed_version(delta_table(head));
	return delta_find_conflict(commit->arena, options->store, delta_table(head),
							   commit->read_version,
							   options->changes);
}

/* ---- changes of files ---- */

static CommitAttempt
removed_file_conflict(LakeArena *arena, const char *path)
{
	return conflict(CONFLICT_REMOVED_FILE,
					lake_printf(arena, "A concurrent commit has removed file \"%s\".", path));
}

static CommitAttempt
remove_files(DeltaUpdates *updates, const DeltaTable *head, const ChangeSet *changes)
{
	LakeArena  *scratch = lake_arena_create(updates->arena, "removed Delta files");
	bool	   *is_live = lake_alloc_array(scratch, (size_t) changes->removed_count, sizeof(bool));
	CommitAttempt result = {0};
	BytesMap	wanted;

	/* A deletion vector is removed with its data file. */
	bytes_map_init(&wanted, scratch);
	for (int i = 0; i < changes->removed_count; i++)
	{
		LakeBytes	path = text_as_bytes(changes->removed[i].path);

		is_live[i] = changes->removed[i].is_deletes || bytes_map_find(&wanted, path) != NULL;
		if (!is_live[i])
			bytes_map_add(&wanted, path, &is_live[i]);
	}
	for (int i = 0; i < head->file_count; i++)
	{
		bool	   *found = bytes_map_find(&wanted, text_as_bytes(head->files[i].location));

		lake_check_interrupts();
		if (found != NULL)
			*found = true;
		if (found != NULL || changes->removes_all)
			delta_remove_file(updates, &head->files[i]);
	}
	for (int i = 0; i < changes->removed_count && result.conflict == NULL; i++)
	{
		if (!is_live[i])
			result = removed_file_conflict(updates->arena, changes->removed[i].path);
	}
	lake_arena_destroy(scratch);
	return result;
}

static void
name_operation(DeltaUpdates *updates, const ChangeSet *changes)
{
	const ChangeRead *read = changes->read_count == 0 ? NULL :
		&changes->reads[changes->read_count - 1];
	bool		overwrites = changes->removes_all || changes->intent.replaces_partitions;

	updates->parameter.key = NULL;
	if (changes->rewrite != NULL)
		updates->operation = "OPTIMIZE";
	else if (changes->removes_all && changes->added_count == 0)
		updates->operation = "TRUNCATE";
	else if (read != NULL && !overwrites && changes->removed_count + changes->referenced_count > 0)
		updates->operation = read->is_merge ? "MERGE" : read->is_update ? "UPDATE" : "DELETE";
	else
	{
		updates->operation = "WRITE";
		updates->parameter.key = "mode";
		updates->parameter.value = overwrites ? "Overwrite" : "Append";
	}
}

static CommitAttempt
add_files(const DeltaCommit *commit, DeltaUpdates *updates, const DeltaTable *head)
{
	const ChangeSet *changes = commit->options.changes;
	const char *missing;

	for (int i = 0; i < changes->added_count; i++)
	{
		DeltaAction action;

		lake_check_interrupts();
		if (changes->added[i]->kind != WRITTEN_DATA && definition_enables_vectors(head->definition))
			continue;

		/* A compaction tries to carry concurrent deletes over to its output. */
		if (changes->added[i]->kind != WRITTEN_DATA && commit->built_on != commit->read_version)
			return conflict(CONFLICT_DELETED_ROWS,
							"A concurrent commit has deleted rows from a file that was compacted.");
		format_require(head->base.format, changes->added[i]->kind == WRITTEN_DATA,
					   "writing deletion vectors without property \"" DELTA_VECTORS_PROPERTY "\"");
		if (!partition_specs_equal(changes->added[i]->spec, &head->definition->spec))
			return conflict(CONFLICT_TABLE, "The table's partitioning has changed.");
		action = add_action_create(commit->arena, head->definition, head->base.location,
								   changes->added[i]);
		action.time_ms = updates->time_ms;
		delta_updates_add(updates, action);
	}
	for (int i = 0; i < changes->feed_count; i++)
	{
		if (!partition_specs_equal(changes->feed[i]->spec, &head->definition->spec))
			return conflict(CONFLICT_TABLE, "The table's partitioning has changed.");
	}
	missing = delta_add_vectors(updates, commit->options.store, head, changes);
	return missing == NULL ? (CommitAttempt) {0} : removed_file_conflict(commit->arena, missing);
}

/*
 * Throws if a version has expired, or returns the reason for a conflict if it
 * has done so concurrently.
 */
static const char *
check_unexpired(const DeltaCommit *commit, const DeltaTable *head, int64_t version)
{
	if (!delta_has_expired(commit->arena, commit->options.store, head, version))
		return NULL;
	if (commit->built_on == commit->read_version)
		lake_throw(LAKE_ERROR_UNDEFINED, "version %lld of the Delta table has expired",
				   (long long) version);
	return lake_printf(commit->arena, "Version %lld has expired.", (long long) version);
}

static CommitAttempt
change_files(DeltaCommit *commit, DeltaUpdates *updates, const DeltaTable *head)
{
	const ChangeSet *changes = commit->options.changes;
	bool		removes = changes->removes_all || changes->removed_count > 0 ||
		changes->referenced_count > 0;
	const char *reads = properties_get(updates->summary, SUMMARY_READS);
	const char *reason = changes->condition == NULL ? NULL :
		changes->condition->find_conflict(changes->condition, commit->arena, commit->options.store,
									  &head->base);
	CommitAttempt attempt;

	if (reason != NULL)
		return conflict(CONFLICT_TABLE, reason);

	/* We would overwrite the deletes that a compaction has carried over. */
	if (changes->rewrite == NULL && changes->removed_count + changes->referenced_count > 0 &&
		commit->seen_revisions != rewrite_revisions(commit))
		return conflict(CONFLICT_DELETED_ROWS,
						"A concurrent commit has changed files that this transaction compacted before it deleted or updated rows.");
	if (changes->intent.reverted.count > 0 &&
		(reason = check_unexpired(commit, head, changes->intent.reverted.items->first_id)) != NULL)
		return conflict(CONFLICT_HISTORY, reason);
	if (removes && changes->rewrite == NULL)
		delta_check_removal(head->definition);
	attempt = add_files(commit, updates, head);
	if (attempt.conflict != NULL)
		return attempt;

	/*
	 * Readers ignore the other file actions of a commit that has change data
	 * files.  Those of one step are incomplete if another step changes rows
	 * too, and those of several would show rows that were never committed.
	 * Readers then have to compare the added and removed files.
	 */
	if (changes->rewrite == NULL)
		updates->feed = updates->changes_data ? (LakeBytes) {0} :
			feed_actions_create(commit->arena, head->definition, head->base.location, changes);
	updates->changes_data |= changes->rewrite == NULL;
	/* The summary has the filters of one step, so they would be incomplete. */
	if (updates->has_read && reads != NULL && strcmp(reads, RECORDED_ALL_ROWS) != 0)
		properties_set(updates->summary, SUMMARY_READS, RECORDED_ANY_FILTER);
	updates->has_read |= removes || changes->read_count > 0;
	updates->has_compacted |= changes->rewrite != NULL;

	/* Other engines would take the compaction's removals for deletes. */
	if (updates->has_compacted && updates->changes_data)
		format_require(head->base.format,
					   !definition_is_enabled(head->definition, "delta.appendOnly"),
					   "compacting and changing an append-only table in one transaction");
	name_operation(updates, changes);
	return removes ? remove_files(updates, head, changes) : (CommitAttempt) {0};
}

static void
rebase_compaction(DeltaCommit *commit, const LakeTable *head)
{
	const ChangeSet *changes = commit->options.changes;
	RewriteBase base = {
		.store = commit->options.store, .table = head, .snapshot = head->current_snapshot,
		.file_prefix = lake_printf(commit->arena, "%s-%d", commit->options.file_prefix,
								   commit->attempts)
	};

	commit->options.changes = changes->rewrite->rebase(commit->arena, changes, &base);
}

/* ---- other changes ---- */

static CommitAttempt
change_history(const DeltaCommit *commit, DeltaUpdates *updates, const DeltaTable *head)
{
	const HistoryChange *change = commit->options.history;
	const char *reason;

	if (change->kind == HISTORY_EXPIRE)
	{
		delta_expire(updates, commit->options.store, head, change);
		return (CommitAttempt) {0};
	}
	if ((reason = check_unexpired(commit, head, change->snapshot_id)) != NULL)
		return conflict(CONFLICT_HISTORY, reason);

	/* As in change_files(). */
	updates->feed = (LakeBytes) {0};
	if (change->kind == HISTORY_CHERRYPICK)
		return delta_cherrypick(updates, commit->options.store, head, change);
	if (commit->built_on != commit->read_version)
		return conflict(CONFLICT_HISTORY,
						"The table has a newer version than the one that was rolled back.");
	delta_restore(updates, commit->options.store, head, change->snapshot_id);
	return (CommitAttempt) {0};
}

static CommitAttempt
change_definition(const DeltaCommit *commit, DeltaUpdates *updates)
{
	const DeltaEvolution *change =
		(const DeltaEvolution *) (const void *) commit->options.definition;

	if (change->depends_on_rows && commit->built_on != commit->read_version)
		return conflict(CONFLICT_HISTORY,
						"A concurrent commit has changed the rows that the new definition depends on.");
	if (change->protocol.data != NULL)
		updates->protocol = change->protocol;
	updates->metadata = change->metadata;
	updates->operation = change->operation;
	updates->parameter.key = NULL;
	return (CommitAttempt) {0};
}

/* Returns false if a new constraint was checked against the rows of an earlier version. */
static bool
change_properties(const DeltaCommit *commit, DeltaUpdates *updates, const DeltaTable *head)
{
	const CommitOptions *options = &commit->options;
	const DeltaDefinition *result = delta_set_properties(updates, head->definition,
														 options->property_count,
														 options->properties);
	const RowCheck *added = delta_row_check(commit->arena, result, head->definition);

	if (updates->operation == NULL)
		updates->operation = "SET TBLPROPERTIES";
	if (added != NULL && commit->attempts == 1)
		delta_check_rows(commit->arena, options->store, added, head);
	return added == NULL || commit->built_on == commit->read_version;
}

static void
check_supported(const CommitOptions *options, const LakeTable *head)
{
	const HistoryChange *history = options->history;
	CommitRanges reverted = options->changes == NULL ? (CommitRanges) {0} :
		options->changes->intent.reverted;

	delta_check_writable(delta_table(head)->definition);
	format_require(head->format, options->branch == NULL && !options->is_staged_only &&
				   (history == NULL || history->kind == HISTORY_CHERRYPICK ||
					history->kind == HISTORY_EXPIRE ||
					(history->kind == HISTORY_MOVE_BRANCH && strcmp(history->ref, "main") == 0)),
				   "branches and tags");

	/* That version keeps changing until the transaction ends. */
	format_require(head->format, history == NULL || options->previous == NULL ||
				   history->snapshot_id <= delta_committed_version(delta_table(head)),
				   "returning to an uncommitted version");
	for (int i = 0; i < reverted.count && options->previous != NULL; i++)
		format_require(head->format,
					   reverted.items[i].last_id <= delta_committed_version(delta_table(head)),
					   "reverting an uncommitted version");
}

static bool
has_effect(const CommitOptions *options, const DeltaTable *head)
{
	const ChangeSet *changes = options->changes;

	if (options->property_count > 0 || options->definition != NULL)
		return true;
	if (options->history != NULL)
		return options->history->kind != HISTORY_MOVE_BRANCH ||
			options->history->snapshot_id != head->snapshot.id;
	return changes != NULL &&
		(changes->added_count > 0 || changes->removed_count > 0 ||
		 changes->intent.reverted.count > 0 ||
		 (changes->removes_all && head->file_count > 0));
}

static bool
only_copies(const ChangeSet *changes)
{
	return changes->rewrite != NULL ||
		(changes->copied_records != NULL && strcmp(changes->copied_records, "all") == 0);
}

/*
 * What a later step has copied is relative to a state that the log never shows.  Only the
 * number of rows that are not copies adds up.
 */
static void
describe_copies(DeltaUpdates *updates, const CommitOptions *options)
{
	const ChangeSet *changes = options->changes;
	int64_t		copied = 0;
	int64_t		added = 0;

	if (changes == NULL)
	{
		updates->has_copied |= options->history->kind != HISTORY_CHERRYPICK;
		updates->new_records = -1;
	}
	else if (only_copies(changes))
		updates->has_copied = true;
	else
	{
		if (changes->copied_records != NULL)
			copied = strtoll(changes->copied_records, NULL, 10);
		updates->has_copied |= copied > 0;
		for (int i = 0; i < changes->added_count; i++)
			added += changes->added[i]->kind == WRITTEN_DATA ? changes->added[i]->record_count : 0;
		if (updates->new_records >= 0)
			updates->new_records += added - copied;
	}
	if (updates->file_steps++ == 0)
		return;
	properties_set(updates->summary, SUMMARY_COPIED_RECORDS, updates->has_copied ? NULL : "0");
	properties_set(updates->summary, SUMMARY_DELETED_POSITIONS, NULL);
	properties_set(updates->summary, SUMMARY_NEW_RECORDS, updates->new_records < 0 ? "unknown" :
				   lake_printf(updates->arena, "%lld", (long long) updates->new_records));
}

/* These entries must be numbered after those of the earlier steps. */
static bool
is_range_key(const char *key)
{
	return text_has_prefix(key, SUMMARY_REVERTED_ID) || text_has_prefix(key, SUMMARY_SOURCE_ID) ||
		text_has_prefix(key, SUMMARY_REVERTED_THROUGH_ID) ||
		text_has_prefix(key, SUMMARY_SOURCE_THROUGH_ID);
}

/* Makes the summary describe this step together with the earlier ones. */
static void
extend_summary(DeltaUpdates *updates, const CommitOptions *options)
{
	const ChangeSet *changes = options->changes;
	const ChangeIntent intent = changes != NULL ? changes->intent : (ChangeIntent) {0};

	for (int i = 0; i < options->summary_count; i++)
	{
		if (!is_range_key(options->summary[i].key))
			properties_set(updates->summary, options->summary[i].key, options->summary[i].value);
	}
	delta_updates_list(updates, SUMMARY_REVERTED_ID, intent.reverted);
	delta_updates_list(updates, SUMMARY_SOURCE_ID, intent.picked);
	if (changes == NULL && (options->history == NULL || options->history->kind == HISTORY_EXPIRE))
		return;
	describe_copies(updates, options);
	if (changes == NULL)
		updates->has_written = options->history->kind == HISTORY_CHERRYPICK;
	else if (changes->rewrite == NULL && (intent.reverted.count == 0 || intent.picked.count > 0))
		updates->has_written = true;
	if (updates->has_written && (properties_get(updates->summary, SUMMARY_REVERTED_ID) != NULL ||
								 properties_get(updates->summary, SUMMARY_RESTORED_ID) != NULL))
		properties_set(updates->summary, SUMMARY_INEXACT_REVERT, INEXACT_WITH_WRITES);
}

/* Are the rows of head known to satisfy the constraints with this digest, which may be NULL? */
static bool
satisfies_constraints(const DeltaTable *head, const char *digest)
{
	return head->snapshot.total_data_files == 0 ||
		(head->constraints != NULL && digest != NULL && strcmp(head->constraints, digest) == 0);
}

/* Adds this step to the updates of the earlier ones. */
static CommitAttempt
extend_updates(DeltaCommit *commit, const DeltaTable *head)
{
	const CommitOptions *options = &commit->options;
	DeltaUpdates *updates = delta_updates_create(commit->arena, head->base.format,
												 head->base.location,
												 commit->built_on + 1, commit->updates);
	CommitAttempt attempt = {0};

	if (updates->version > DELTA_MAX_VERSION)
		lake_throw(LAKE_ERROR_LIMIT, "Delta table has reached the highest supported version");

	/* In-commit timestamps must increase, whatever the writers' clocks say. */
	updates->has_commit_time = definition_has_commit_times(head->definition);
	if (updates->has_commit_time && updates->time_ms <= head->snapshot.timestamp_ms &&
		head->snapshot.timestamp_ms < INT64_MAX)
		updates->time_ms = head->snapshot.timestamp_ms + 1;
	extend_summary(updates, options);
	if (!satisfies_constraints(head, properties_get(updates->summary, SUMMARY_CONSTRAINTS)))
		properties_set(updates->summary, SUMMARY_CONSTRAINTS, NULL);
	if (options->property_count > 0 && !change_properties(commit, updates, head))
		return conflict(CONFLICT_HISTORY,
						"A concurrent commit may have added rows that violate the new constraint.");
	if (options->changes != NULL)
		attempt = change_files(commit, updates, head);
	else if (options->history != NULL)
		attempt = change_history(commit, updates, head);
	else if (options->definition != NULL)
		attempt = change_definition(commit, updates);
	lake_assert((attempt.conflict == NULL) == (attempt.conflict_kind == CONFLICT_NONE));
	attempt.changed = attempt.conflict == NULL;
	if (!attempt.changed)
		return attempt;

	/* Adapting the restored rows to the current columns is part of a restore. */
	if (commit->updates != NULL && strcmp(commit->updates->operation, "RESTORE") == 0 &&
		options->history == NULL &&
		(options->changes == NULL || only_copies(options->changes)))
	{
		updates->operation = commit->updates->operation;
		updates->parameter = commit->updates->parameter;
	}
	row_tracking_assign(updates, head);
	commit->updates = updates;
	return attempt;
}

CommitAttempt
delta_commit_build(LakeCommit *opaque, const LakeTable *head)
{
	DeltaCommit *commit = commit_of(opaque);
	const CommitOptions *options = &commit->options;
	CommitAttempt attempt;

	check_supported(options, head);
	attempt = delta_commit_validate(opaque, head);
	if (attempt.conflict != NULL)
		return attempt;
	commit->attempts++;
	commit->built_on = delta_committed_version(delta_table(head));
	commit->updates = options->previous == NULL ? NULL : commit_of(options->previous)->updates;
	if (options->changes != NULL && options->changes->rewrite != NULL)
		rebase_compaction(commit, head);
	if (options->history != NULL ||
		(options->changes != NULL &&
		 (options->changes->removes_all || options->changes->removed_count > 0)))
		head = &delta_with_files(commit->arena, delta_table(head), options->store)->base;
	if (has_effect(options, delta_table(head)))
		attempt = extend_updates(commit, delta_table(head));
	if (attempt.conflict != NULL)
		return attempt;
	attempt.updates = updates_of_delta(commit->updates);
	attempt.snapshot_id = commit->built_on + (commit->updates != NULL);
	return attempt;
}
