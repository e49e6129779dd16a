/*
 * Building a commit, and rebuilding it when another writer commits first.
 *
 * Each attempt applies the changes to one version of the table (the head). It
 * writes manifests and a manifest list, and returns updates for the catalog.
 *
 * Retries reuse as much as possible. Manifests of new files do not depend on
 * the head, because their entries inherit the sequence number. Filtered and
 * merged manifests are reused while the head still contains their inputs.
 * Files that an attempt no longer needs are discarded.
 *
 * A transaction may have a chain of commits, each built on the result of the
 * previous one. The catalog applies their updates as one change.
 *
 * Iceberg spec, "Commit Conflict Resolution and Retry".
 */
#include <string.h>

#include "base/bytes.h"
#include "base/hash.h"
#include "base/random.h"
#include "codec/codec.h"
#include "iceberg/commit/cherrypick.h"
#include "iceberg/commit/commit.h"
#include "iceberg/commit/commit_state.h"
#include "iceberg/commit/dv_merge.h"
#include "iceberg/commit/manage_snapshots.h"
#include "iceberg/commit/manifest_filter.h"
#include "iceberg/commit/manifest_merge.h"
#include "iceberg/commit/new_manifests.h"
#include "iceberg/commit/snapshot_producer.h"
#include "iceberg/commit/summary.h"
#include "iceberg/commit/validate.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/properties.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/metadata/table_history.h"
#include "iceberg/update/table_evolution.h"
#include "iceberg/update/table_update.h"
#include "io/store.h"
#include "io/uncommitted_files.h"
#include "runtime/assertion.h"
#include "table/history.h"

/* ---- creating a commit ---- */

/* Returns a random positive snapshot id. */
static int64_t
random_id(void)
{
	uint64_t	bits;

	do
	{
		random_fill(&bits, sizeof bits);
		bits &= INT64_MAX;
	} while (bits == 0);
	return (int64_t) bits;
}

LakeCommit *
iceberg_commit_create(LakeArena *arena, const CommitOptions *options)
{
	LakeCommit *commit = lake_alloc(arena, sizeof *commit);

	/*
	 * An attempt would build one kind of change, and silently omit the
	 * others.
	 */
	lake_assert((options->changes != NULL) + (options->history != NULL) +
				(options->definition != NULL) + (options->updates != NULL) <= 1);

	commit->arena = arena;
	commit->options = options;
	if (options->previous != NULL)
		commit->chain_ids = options->previous->chain_ids;
	else
	{
		commit->chain_ids = lake_alloc(arena, sizeof *commit->chain_ids);
		buffer_init(commit->chain_ids, arena);
	}
	commit->changes = options->changes;
	commit->table_uuid = options->table_uuid;
	commit->snapshot_id = random_id();
	commit->seen_revisions = commit_rewrite_revisions(commit);
	lake_array_init(&commit->bases, arena);
	commit->merge = manifest_merge_create(arena);
	if (commit->changes != NULL)
		commit->removal = removal_create(arena, commit->changes);
	return commit;
}

/* ---- checking the head ---- */

/*
 * Returns a conflict if the head is of another table than expected, as its UUID shows.  If the
 * caller has named no UUID, the first one that is seen becomes the expected one.
 */
static const Conflict *
check_head(LakeCommit *commit)
{
	const char *uuid = commit->head->uuid;

	if (commit->table_uuid == NULL)
		commit->table_uuid = uuid == NULL ? NULL :
			lake_strdup(commit->arena, uuid);
	else if (uuid != NULL && strcmp(uuid, commit->table_uuid) != 0)
		return conflict_make(commit->arena, CONFLICT_TABLE,
							 "The table has been dropped and recreated: its UUID is now %s instead of %s.",
							 uuid,
							 commit->table_uuid);
	return NULL;
}

static const char *
target_branch(const LakeCommit *commit)
{
	const char *branch = commit->options->branch;

	return branch == NULL ? "main" : branch;
}

/*
 * Sets commit->parent to the head of the target branch. Returns a conflict if
 * there is no such branch.
 */
static const Conflict *
find_branch(LakeCommit *commit)
{
	const char *name = target_branch(commit);
	const SnapshotRef *ref;

	if (strcmp(name, "main") == 0)
		return NULL;
	ref = iceberg_find_ref(commit->scratch, commit->head, name);
	if (ref == NULL || ref->is_tag)
		return conflict_make(commit->arena, CONFLICT_HISTORY, ref == NULL ?
							 "The table has no branch \"%s\"." :
							 "\"%s\" is a tag, and tags cannot be written to.",
							 name);
	commit->parent = iceberg_find_snapshot(commit->scratch, commit->head,
										   ref->snapshot_id);
	commit->result_id = ref->snapshot_id;
	return NULL;
}

/* ---- properties ---- */

/* Does the commit set or remove a property in a way that differs from the head? */
static bool
changes_properties(const LakeCommit *commit)
{
	const CommitOptions *options = commit->options;

	for (int i = 0; i < options->property_count; i++)
	{
		if (!properties_have_value(commit->head, options->properties[i].key,
								   options->properties[i].value))
			return true;
	}
	return false;
}

/* ---- attempts ---- */

/* Sets the compression of new manifests and manifest lists from the table's properties. */
static void
set_manifest_codec(LakeCommit *commit, const LakeTable *head)
{
	static const char key[] = "write.manifest.compression-codec";
	const char *codec = iceberg_property(head, key);

	commit->codec = codec == NULL ? CODEC_DEFLATE :
		codec_from_property(key, codec, true);

	/*
	 * Default to level 1 for deflate.  A DELETE waits for the compression,
	 * and that level is twice as fast as the usual one and nearly as small.
	 */
	commit->level = (int32_t)
		iceberg_property_int64(head, "write.manifest.compression-level",
							   INT32_MIN, commit->codec == CODEC_DEFLATE ? 1 : CODEC_DEFAULT_LEVEL);
}

/*
 * Sets up the state of a new attempt on head.  The parent is main's snapshot, unless find_branch()
 * changes it later.  The caller must destroy commit->scratch.
 */
static void
begin_attempt(LakeCommit *commit, const LakeTable *head)
{
	const LakeCommit *previous = commit->options->previous;

	commit->attempt++;
	commit->head = head;
	commit->parent = head->current_snapshot;
	commit->result_id = commit->parent == NULL ? -1 : commit->parent->id;
	commit->scratch = lake_arena_create(commit->arena, "commit attempt");
	commit->summary = summary_create(commit->scratch);
	commit->pairs = commit->options->summary;
	commit->pair_count = commit->options->summary_count;
	/* A bad codec must not block the property change that repairs it. */
	if (commit->options->changes != NULL || commit->options->history != NULL)
		set_manifest_codec(commit, head);
	commit->updates = updates_create(commit->arena, head,
									 previous == NULL ? NULL : previous->updates,
									 commit_time(commit));
}

/* Does the head contain a snapshot that this chain has built? */
static bool
has_own_snapshot(const LakeCommit *commit)
{
	const int64_t *ids = (const void *) commit->chain_ids->data;

	for (size_t i = 0; i < commit->chain_ids->len / sizeof *ids; i++)
	{
		if (snapshot_find_text(commit->head, ids[i]).len > 0)
			return true;
	}
	return false;
}

/*
 * Did an earlier attempt of the chain succeed although it was reported as lost?
 * Then its files must be kept, and it must not be applied again.  Only a committed
 * head can tell, not one that previous commits of the chain have produced.
 */
static bool
is_already_committed(const LakeCommit *commit)
{
	return commit->chain_ids->len > 0 && updates_are_empty(commit->updates) &&
		has_own_snapshot(commit);
}

/* Discards the manifest list and the page of the history index that the last attempt wrote. */
static void
discard_lists(LakeCommit *commit)
{
	UncommittedFiles *puts = commit->options->store->uncommitted;

	if (commit->manifest_list != NULL)
		uncommitted_discard(puts, commit->manifest_list);
	if (commit->index_page != NULL)
		uncommitted_discard(puts, commit->index_page);
	commit->manifest_list = commit->index_page = NULL;
}

/* Discards the files of the previous attempt that cannot be reused. */
static void
discard_attempt(LakeCommit *commit)
{
	/* The manifest schema depends on the format version. */
	if (commit->format_version != commit->head->format_version)
		own_manifests_discard(commit, -1);
	commit->format_version = commit->head->format_version;
	discard_lists(commit);
}

/* Do the changes, which may be NULL, add or remove any file, or have summary entries to record? */
static bool
needs_snapshot(const ChangeSet *changes)
{
	return changes != NULL && (changes->added_count > 0 ||
							   changes->removed_count > 0 ||
							   changes->intent.summary_count > 0 ||
							   changes->removes_all);
}

/* Adds the updates for changed files, if any.  Returns a conflict or NULL. */
static const Conflict *
build_changes(LakeCommit *commit)
{
	const Conflict *conflict = find_branch(commit);

	if (conflict != NULL || !needs_snapshot(commit->changes))
		return conflict;

	/* Validation depends on the branch even if the commit does not move it. */
	updates_require_ref(commit->updates, target_branch(commit),
						commit->parent == NULL ? -1 : commit->parent->id);
	conflict = commit_snapshot_build(commit);
	if (conflict != NULL || commit->manifest_list == NULL)
		return conflict;
	lake_assert(snapshot_ids_contain(commit->chain_ids, commit->snapshot_id));
	if (!commit->options->is_staged_only)
		updates_move_branch(commit->updates, commit->head, target_branch(commit),
							commit->snapshot_id);
	commit->result_id = commit->snapshot_id;
	return NULL;
}

/*
 * Hashes the names and snapshots of the branches besides main, so that a retry can tell whether
 * another writer has changed any.  The snapshots of this transaction are replaced by their bases.
 */
static uint64_t
hash_other_branches(const LakeCommit *commit)
{
	size_t		count;
	const SnapshotRef *refs = iceberg_refs(commit->scratch, commit->head, &count);
	uint64_t	hash = 0;

	for (size_t i = 0; i < count; i++)
	{
		const LakeSnapshot head = {.id = refs[i].snapshot_id};

		if (!refs[i].is_tag && strcmp(refs[i].name, "main") != 0)
			hash ^= hash_xxh64(refs[i].name, strlen(refs[i].name),
							   (uint64_t) commit_base(commit, &head).snapshot_id);
	}
	return hash;
}

/*
 * Adds the updates for a new definition.  Returns a conflict or NULL.  If the caller has checked
 * the rows against the new schema, no branch may have moved since the first attempt.
 */
static const Conflict *
build_definition(LakeCommit *commit)
{
	const DefinitionChange *change = commit->options->definition;
	int64_t		base_id = commit_base(commit, commit->parent).snapshot_id;

	if (!definition_change_apply(change, commit->scratch, commit->head, commit->updates))
		return conflict_make(commit->arena, CONFLICT_TABLE,
							 "The table's schema, partitioning, sort order or format version has changed.");
	if (!change->depends_on_rows)
		return NULL;
	if (commit->attempt == 1)
	{
		commit->seen_base_id = base_id;
		commit->seen_branches = hash_other_branches(commit);
	}
	if (commit->seen_base_id != base_id || commit->seen_branches != hash_other_branches(commit))
		return conflict_make(commit->arena, CONFLICT_HISTORY,
							 "The table's rows have changed since they were checked against the new schema.");
	updates_require_ref(commit->updates, "main", commit->result_id);
	return NULL;
}

/*
 * Adds the updates for a change of history.  Returns a conflict or NULL.
 *
 * Rows that a branch receives were accepted under the first attempt's schema.  So it is a conflict
 * if the required columns have changed since, or if a new column has been filled in for existing
 * rows.
 */
static const Conflict *
build_history(LakeCommit *commit)
{
	const HistoryChange *change = commit->options->history;
	const LakeSchema *schema = commit->head->schema;
	const char *filled = iceberg_property(commit->head, PROPERTY_LAST_FILLED);
	uint64_t	required = filled == NULL ? 0 : hash_xxh64(filled, strlen(filled), 0);
	bool		moves_ref = change->kind == HISTORY_MOVE_BRANCH ||
		change->kind == HISTORY_SET_REF || change->kind == HISTORY_CHERRYPICK;

	for (int i = 0; i < schema->field_count; i++)
	{
		const LakeField *field = &schema->fields[i];

		if (field->required)
			required ^= hash_xxh64(&field->id, sizeof field->id, 1);
	}
	if (commit->attempt == 1)
		commit->seen_required = required;
	if (moves_ref && !change->is_tag && commit->seen_required != required)
		return conflict_make(commit->arena, CONFLICT_TABLE,
							 "The table's required columns have changed.");
	return history_update(commit);
}

/* Takes over a client's updates, which cannot be rebased.  Returns a conflict or NULL. */
static const Conflict *
adopt_updates(LakeCommit *commit)
{
	if (strcmp(commit->head->metadata_location, commit->options->updates_base) != 0)
		return conflict_make(commit->arena, CONFLICT_TABLE,
							 "The table has changed since the request was validated.");
	/* This would overwrite the updates of earlier commits of the chain. */
	lake_assert(updates_are_empty(commit->updates));
	*commit->updates = *commit->options->updates;
	return NULL;
}

/*
 * Runs one attempt: adds the updates for the commit's kind of change and for its properties, and
 * discards the manifests that are no longer used.  Returns a conflict or NULL.
 */
static const Conflict *
build_updates(LakeCommit *commit)
{
	const Conflict *conflict;

	if (commit->options->updates != NULL)
		return adopt_updates(commit);
	discard_attempt(commit);
	conflict = check_head(commit);
	if (conflict != NULL)
		return conflict;
	if (commit->options->definition != NULL)
		conflict = build_definition(commit);
	else if (commit->options->history != NULL)
		conflict = build_history(commit);
	else
		conflict = build_changes(commit);
	if (conflict != NULL)
		return conflict;
	if (changes_properties(commit))
		updates_change_properties(commit->updates, commit->options->properties,
								  commit->options->property_count);
	own_manifests_discard(commit, commit->attempt);
	return NULL;
}

CommitAttempt
iceberg_commit_build(LakeCommit *commit, const LakeTable *head)
{
	CommitAttempt result = {0};
	int64_t		previous_id = commit->result_id;
	const Conflict *conflict = NULL;

	begin_attempt(commit, head);
	if (is_already_committed(commit))
		commit->result_id = previous_id;
	else
		conflict = build_updates(commit);
	result.snapshot_id = commit->result_id;
	result.manifests = commit->rewrite_counts;
	if (conflict != NULL)
	{
		lake_assert(conflict->kind != CONFLICT_NONE);
		result.conflict = conflict->text;
		result.conflict_kind = conflict->kind;
		result.hint = conflict->hint;
		commit->updates = NULL;
	}
	else
	{
		result.updates = iceberg_commit_updates(commit);
		result.changed = commit->updates->updates.count > 0;
	}
	lake_arena_destroy(commit->scratch);
	commit->scratch = NULL;
	return result;
}

const TableUpdates *
iceberg_commit_updates(const LakeCommit *commit)
{
	return updates_are_empty(commit->updates) ? NULL : commit->updates;
}

/* ---- rebasing before the end of the transaction ---- */

CommitAttempt
iceberg_commit_validate(LakeCommit *commit, const LakeTable *head)
{
	CommitAttempt result = {0};
	const Conflict *conflict;

	begin_attempt(commit, head);
	conflict = find_branch(commit);
	if (conflict == NULL)
		conflict = conflict_find(commit);
	if (conflict != NULL)
	{
		result.conflict = conflict->text;
		result.conflict_kind = conflict->kind;
	}
	lake_arena_destroy(commit->scratch);
	commit->scratch = NULL;
	return result;
}

LakeCommit *
iceberg_commit_copy(LakeArena *arena, LakeCommit *original,
					const LakeCommit *previous, const char *file_prefix)
{
	CommitOptions *options = lake_alloc(arena, sizeof *options);
	LakeCommit *commit;

	*options = *original->options;
	options->previous = previous;
	options->file_prefix = file_prefix;
	if (options->changes != NULL)
	{
		ChangeSet  *changes = lake_alloc(arena, sizeof *changes);
		CommitBase	seen = commit_seen_base(original);

		/* Only the original chain knows what its snapshots were built on. */
		*changes = *original->changes;
		changes->base_snapshot_id = seen.snapshot_id;
		changes->base_sequence_number = seen.sequence_number;
		options->changes = changes;
	}
	commit = iceberg_commit_create(arena, options);
	commit->original = original;
	commit->snapshot_id = original->snapshot_id;
	commit->attempt = original->attempt;
	commit->seen_revisions = original->seen_revisions;
	commit->seen_base_id = original->seen_base_id;
	commit->seen_target_id = original->seen_target_id;
	commit->seen_branches = original->seen_branches;
	commit->seen_required = original->seen_required;
	commit->seen_history = original->seen_history;
	if (original->pick != NULL)
		commit->pick = cherrypick_restart(arena, original->pick);
	return commit;
}

void
iceberg_commit_discard_originals(LakeCommit *commit)
{
	for (LakeCommit *old = commit->original; old != NULL; old = old->original)
	{
		own_manifests_discard(old, -1);
		discard_lists(old);
		if (old->options->changes != NULL)
			dv_discard_unused(old->options->store->uncommitted, old->changes,
							  commit->changes);
	}
	commit->original = NULL;
}
