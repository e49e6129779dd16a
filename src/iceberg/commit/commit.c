/*
 * Commits: from changes and the head of a table to the files of its next version,
 * as often as somebody else was faster.
 *
 * What does not depend on the head is written once: manifests of new files know
 * neither sequence number nor parent, which the manifest list tells.  Manifests
 * that were filtered or merged are used again as long as their inputs are in
 * the head's list.  Whatever an attempt does not list is discarded, so that at
 * the end the put set has what the snapshot needs and no more.
 *
 * A transaction may have several commits, each on top of the last one's result.
 * Readers see the last one alone, and the metadata file says so: of what was in
 * between, it has the snapshots and no other trace.
 *
 * Reference, section 5.
 */
#include <string.h>

#include "base/bytes.h"
#include "base/json_scan.h"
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
#include "iceberg/commit/write_options.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/metadata.h"
#include "iceberg/metadata/properties.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/metadata/table_history.h"
#include "iceberg/update/metadata_writer.h"
#include "io/store.h"
#include "io/uncommitted_files.h"
#include "table/changes.h"
#include "table/format.h"

/* ---- the commit ---- */

/* positive, as all snapshot ids are */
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

static CommitChain *
chain_create(LakeArena *arena)
{
	CommitChain *chain = lake_alloc(arena, sizeof *chain);

	chain->arena = arena;
	buffer_init(&chain->locations, arena);
	return chain;
}

LakeCommit *
iceberg_commit_create(LakeArena *arena, const CommitOptions *options)
{
	LakeCommit *commit = lake_alloc(arena, sizeof *commit);

	commit->arena = arena;
	commit->options = options;
	commit->chain = options->previous == NULL ? chain_create(arena) :
		options->previous->chain;
	commit->changes = options->changes;
	commit->table_uuid = options->table_uuid;
	commit->snapshot_id = random_id();
	buffer_init(&commit->bases, arena);
	commit->merge = manifest_merge_create(arena);
	if (commit->changes != NULL)
		commit->removal = removal_create(arena, commit->changes);
	return commit;
}

/* ---- the transaction's own work, and others' ---- */

static size_t
base_count(const LakeCommit *commit)
{
	return commit->bases.len / sizeof(CommitBase);
}

static const CommitBase *
bases_of(const LakeCommit *commit)
{
	return (const void *) commit->bases.data;
}

/* NULL: the snapshot is of no earlier commit of the transaction */
static const LakeCommit *
find_maker(const LakeCommit *commit, int64_t snapshot_id)
{
	const LakeCommit *previous = commit->options->previous;

	while (previous != NULL && (previous->snapshot_id != snapshot_id ||
								base_count(previous) == 0))
		previous = previous->options->previous;
	return previous;
}

bool
commit_is_own(const LakeCommit *commit, int64_t snapshot_id)
{
	return find_maker(commit, snapshot_id) != NULL;
}

CommitBase
commit_base(const LakeCommit *commit, const LakeSnapshot *snapshot)
{
	CommitBase	base = {.snapshot_id = -1};
	const LakeCommit *maker;

	if (snapshot == NULL)
		return base;
	maker = find_maker(commit, snapshot->id);
	if (maker != NULL)
		return bases_of(maker)[base_count(maker) - 1];
	base.snapshot_id = snapshot->id;
	base.sequence_number = snapshot->sequence_number;
	return base;
}

/*
 * A statement that has read the transaction's own snapshot has seen what was
 * below it then, which its sequence number tells.  Where that leaves a choice, as
 * in v1, it is the oldest: who has seen less finds more conflicts.
 */
CommitBase
commit_seen_base(const LakeCommit *commit)
{
	const ChangeSet *changes = commit->changes;
	const LakeCommit *maker = find_maker(commit, changes->base_snapshot_id);
	CommitBase	base = {.snapshot_id = changes->base_snapshot_id,
	.sequence_number = changes->base_sequence_number};

	if (maker == NULL)
		return base;
	for (size_t i = 0; i < base_count(maker); i++)
	{
		if (bases_of(maker)[i].own_number == changes->base_sequence_number)
			return bases_of(maker)[i];
	}
	return bases_of(maker)[0];
}

/* ---- what a head must be like ---- */

/* NULL, or why nothing can be committed to the head */
static const Conflict *
check_head(LakeCommit *commit)
{
	const char *uuid = commit->head->uuid;

	if (commit->table_uuid == NULL)
		commit->table_uuid = uuid == NULL ? NULL :
			lake_strdup(commit->arena, uuid);
	else if (uuid != NULL && strcmp(uuid, commit->table_uuid) != 0)
		return conflict_make(commit->arena, CONFLICT_TABLE,
							 "The table has been dropped and created anew: "
							 "its uuid is %s, no longer %s.",
							 uuid,
							 commit->table_uuid);
	return NULL;
}

static const char *
branch_of(const LakeCommit *commit)
{
	const char *branch = commit->options->branch;

	return branch == NULL ? "main" : branch;
}

/* finds the parent; NULL, or why there is no such branch */
static const Conflict *
find_branch(LakeCommit *commit)
{
	const char *name = branch_of(commit);
	const IcebergRef *ref;

	if (strcmp(name, "main") == 0)
		return NULL;
	ref = iceberg_find_ref(commit->scratch, commit->head, name);
	if (ref == NULL || ref->is_tag)
		return conflict_make(commit->arena, CONFLICT_HISTORY, ref == NULL ?
							 "The table has no branch \"%s\"." :
							 "\"%s\" is a tag, which no rows can be written to.",
							 name);
	commit->parent = iceberg_find_snapshot(commit->scratch, commit->head,
										   ref->snapshot_id);
	commit->result_id = ref->snapshot_id;
	return NULL;
}

/* ---- metadata ---- */

static bool
changes_properties(const LakeCommit *commit)
{
	const CommitOptions *options = commit->options;

	for (int i = 0; i < options->property_count; i++)
	{
		if (!properties_have_value(commit->head, options->properties[2 * i],
								   options->properties[2 * i + 1]))
			return true;
	}
	return false;
}

static bool
is_empty(const MetadataUpdate *update)
{
	return update->snapshot_count == 0 && update->ref == NULL &&
		update->dropped_count == 0 && update->removed_count == 0;
}

/* since when main is there: a new snapshot has brought its time along */
static int64_t
main_since(const LakeCommit *commit, const MetadataUpdate *update)
{
	if (update->snapshot_count == 0 &&
		commit_is_own(commit, update->ref_snapshot_id))
		return iceberg_find_snapshot(commit->scratch, commit->head,
									 update->ref_snapshot_id)->timestamp_ms;
	return update->last_updated_ms;
}

static void
note_main(LakeCommit *commit, MetadataUpdate *update)
{
	if (update->ref == NULL || strcmp(update->ref, "main") != 0)
		return;
	update->main_since_ms = main_since(commit, update);
	update->is_main_logged = commit->is_main_logged;
	update->seen_main_id = commit->seen_main_id;
	commit->is_main_logged = !commit->is_main_logged ||
		update->ref_snapshot_id != commit->seen_main_id;
}

static void
write_metadata(LakeCommit *commit, MetadataUpdate *update)
{
	const CommitOptions *options = commit->options;
	const LakeTable *head = commit->head;
	LakeBytes	text = iceberg_read_metadata_text(commit->scratch,
												  options->store,
												  head->metadata_location);
	const char *copy;

	update->property_count = options->property_count;
	update->properties = options->properties;
	update->last_updated_ms = update->snapshot_count > 0 ?
		update->snapshots[update->snapshot_count - 1].timestamp_ms :
		commit_time(commit);
	note_main(commit, update);
	text = metadata_apply(commit->scratch, text, commit->is_continued ? NULL :
						  head->metadata_location, update);
	commit->metadata = metadata_put(commit->arena, options->store,
									metadata_directory_after(commit->scratch,
															 head, update),
									commit->seen_location,
									options->hidden_name, text);
	copy = lake_strdup(commit->chain->arena, commit->metadata);
	buffer_append(&commit->chain->locations, &copy, sizeof copy);
}

/* ---- attempts ---- */

/*
 * Is the head the result of an earlier commit of the transaction?  Then that one
 * knows what readers have seen.
 */
static void
find_seen(LakeCommit *commit)
{
	const LakeTable *head = commit->head;
	const LakeCommit *previous = commit->options->previous;

	while (previous != NULL && (previous->metadata == NULL ||
								strcmp(previous->metadata,
									   head->metadata_location) != 0))
		previous = previous->options->previous;
	commit->is_continued = previous != NULL;
	if (previous == NULL)
	{
		commit->seen_location = lake_strdup(commit->arena,
											head->metadata_location);
		commit->seen_main_id = head->current_snapshot == NULL ? -1 :
			head->current_snapshot->id;
		commit->is_main_logged = false;
		return;
	}
	commit->seen_location = previous->seen_location;
	commit->seen_main_id = previous->seen_main_id;
	commit->is_main_logged = previous->is_main_logged;
}

static void
set_manifest_codec(LakeCommit *commit, const LakeTable *head)
{
	static const char key[] = "write.manifest.compression-codec";
	const char *codec = iceberg_property(head, key);

	commit->codec = codec == NULL ? CODEC_DEFLATE :
		codec_from_property(key, codec, true);
	commit->level = (int32_t)
		iceberg_property_int64(head, "write.manifest.compression-level",
							   INT32_MIN, CODEC_DEFAULT_LEVEL);
}

static void
begin_attempt(LakeCommit *commit, const LakeTable *head)
{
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
	find_seen(commit);
}

static bool
is_written_here(const LakeCommit *commit, const char *location)
{
	const LakeBuffer *locations = &commit->chain->locations;
	const char *const *written = (const void *) locations->data;

	for (size_t i = 0; i < locations->len / sizeof *written; i++)
	{
		if (strcmp(written[i], location) == 0)
			return true;
	}
	return false;
}

static bool
has_own_snapshot(const LakeCommit *commit)
{
	LakeBytes	snapshots = iceberg_table(commit->head)->snapshots;
	JsonScan	scan;
	LakeBytes	text;

	if (snapshots.len == 0)
		return false;
	json_scan_begin(&scan, snapshots);
	while (json_scan_next(&scan, &text))
	{
		int64_t		id;

		lake_check_interrupts();
		snapshot_scan(text, &id, NULL);
		if (id == commit->snapshot_id)
			return true;
	}
	return false;
}

/*
 * Is the head, or what it follows, an earlier attempt's, whose swap was taken
 * for lost?  What that has written must stay then.
 */
static bool
is_done(const LakeCommit *commit)
{
	const IcebergMetadataLogEntry *log;
	size_t		count;

	if (commit->metadata == NULL || commit->is_continued)
		return false;
	if (has_own_snapshot(commit))
		return true;
	/* names that count up are everybody's */
	if (commit->options->hidden_name)
		return false;
	if (is_written_here(commit, commit->head->metadata_location))
		return true;
	log = iceberg_metadata_log(commit->scratch, commit->head, &count);
	for (size_t i = 0; i < count; i++)
	{
		if (is_written_here(commit, log[i].file))
			return true;
	}
	return false;
}

static void
discard_version(LakeCommit *commit)
{
	UncommittedFiles *puts = commit->options->store->puts;

	if (commit->manifest_list != NULL)
		uncommitted_discard(puts, commit->manifest_list);
	if (commit->metadata != NULL)
		uncommitted_discard(puts, commit->metadata);
	commit->manifest_list = NULL;
	commit->metadata = NULL;
}

/* what the last attempt alone needed */
static void
discard_attempt(LakeCommit *commit)
{
	/* an upgraded table's manifests have other fields */
	if (commit->format_version != commit->head->format_version)
		own_manifests_give_up(commit, -1);
	commit->format_version = commit->head->format_version;
	discard_version(commit);
}

static bool
changes_files(const ChangeSet *changes)
{
	return changes != NULL && (changes->added_count > 0 ||
							   changes->removed_count > 0 ||
							   changes->removes_all);
}

/* for who builds on it */
static void
note_base(LakeCommit *commit, const NewSnapshot *snapshot)
{
	CommitBase	base = commit_base(commit, commit->parent);

	base.own_number = snapshot->sequence_number;
	buffer_append(&commit->bases, &base, sizeof base);
}

/* NULL, or a conflict; an empty update if nothing changes */
static const Conflict *
build_changes(LakeCommit *commit, NewSnapshot *snapshot,
			  MetadataUpdate *update)
{
	const Conflict *conflict = find_branch(commit);

	if (conflict != NULL || !changes_files(commit->changes))
		return conflict;
	conflict = commit_snapshot_build(commit, snapshot);
	if (conflict != NULL || commit->manifest_list == NULL)
		return conflict;
	if (!commit->options->is_staged_only)
		update->ref = branch_of(commit);
	update->ref_snapshot_id = snapshot->id;
	update->snapshot_count = 1;
	update->snapshots = snapshot;
	commit->result_id = snapshot->id;
	return NULL;
}

static const Conflict *
build(LakeCommit *commit)
{
	NewSnapshot snapshot = {0};
	MetadataUpdate update = {0};
	const Conflict *conflict;

	discard_attempt(commit);
	conflict = check_head(commit);
	if (conflict == NULL)
		conflict = commit->options->history != NULL ?
			history_update(commit, &update) :
			build_changes(commit, &snapshot, &update);
	if (conflict != NULL)
		return conflict;
	if (!is_empty(&update) || changes_properties(commit))
		write_metadata(commit, &update);
	for (int i = 0; i < update.snapshot_count; i++)
		note_base(commit, &update.snapshots[i]);
	own_manifests_give_up(commit, commit->attempt);
	return NULL;
}

CommitAttempt
iceberg_commit_build(LakeCommit *commit, const LakeTable *head)
{
	CommitAttempt result = {.metadata_location = head->metadata_location};
	int64_t		previous_id = commit->result_id;
	const Conflict *conflict = NULL;

	begin_attempt(commit, head);
	if (is_done(commit))
		commit->result_id = previous_id;
	else
	{
		conflict = build(commit);
		if (commit->metadata != NULL)
			result.metadata_location = commit->metadata;
	}
	result.snapshot_id = commit->result_id;
	if (conflict != NULL)
	{
		result.metadata_location = NULL;
		result.conflict = conflict->text;
		result.conflict_kind = conflict->kind;
	}
	lake_arena_destroy(commit->scratch);
	commit->scratch = NULL;
	return result;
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

		/* Only the original chain knows what was below its own snapshots. */
		*changes = *original->changes;
		changes->base_snapshot_id = seen.snapshot_id;
		changes->base_sequence_number = seen.sequence_number;
		options->changes = changes;
	}
	commit = iceberg_commit_create(arena, options);
	commit->original = original;
	commit->snapshot_id = original->snapshot_id;
	commit->attempt = original->attempt;
	commit->seen_base_id = original->seen_base_id;
	commit->seen_history = original->seen_history;
	if (original->pick != NULL)
		commit->pick = pick_restart(arena, original->pick);
	return commit;
}

void
iceberg_commit_discard_originals(LakeCommit *commit)
{
	for (LakeCommit *old = commit->original; old != NULL; old = old->original)
	{
		own_manifests_give_up(old, -1);
		discard_version(old);
		if (old->options->changes != NULL)
			vectors_discard_unused(old->options->store->puts, old->changes,
								   commit->changes);
	}
	commit->original = NULL;
}
