/*
 * Cherry-picks: main takes over what another snapshot has done, which was staged
 * for an audit, is on a branch, or was rolled back.
 *
 * Where that snapshot follows main's head, main moves to it.  Else its files are
 * added once more by a snapshot of the commit's own, which is sound for appends
 * and for overwrites of whole partitions alone: what else has been done was
 * done to files that main need not have.  Its manifests say which files; they
 * are copied entry by entry, since there may be very many.
 *
 * Whether main moves is settled by the first attempt: its result has been
 * returned to the user.
 *
 * Reference, 7.2; decisions, 6.10.
 */
#include <string.h>

#include "base/bytes.h"
#include "base/bytes_map.h"
#include "compute/transform.h"
#include "iceberg/commit/cherrypick.h"
#include "iceberg/commit/commit_state.h"
#include "iceberg/commit/manifest_filter.h"
#include "iceberg/commit/new_manifests.h"
#include "iceberg/commit/picked_manifests.h"
#include "iceberg/commit/snapshot_producer.h"
#include "iceberg/commit/summary.h"
#include "iceberg/manifest/manifest_entries.h"
#include "iceberg/manifest/manifest_list.h"
#include "iceberg/metadata/resolve.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/metadata/table_history.h"
#include "iceberg/scan/manifest_cache.h"
#include "iceberg/update/table_update.h"
#include "io/file.h"
#include "io/store.h"
#include "table/changes.h"
#include "table/format.h"

static LakeBytes
text_bytes(const char *text)
{
	return (LakeBytes) {(const uint8_t *) text, strlen(text)};
}

/* puts a copy of the key into a set, once; returns it, or NULL */
static const char *
add_to_set(BytesMap *set, LakeBytes key)
{
	const char *copy;

	if (bytes_map_find(set, key) != NULL)
		return NULL;
	copy = lake_strndup(set->arena, (const char *) key.data, key.len);
	key.data = (const uint8_t *) copy;
	bytes_map_add(set, key, set);
	return copy;
}

/* ---- has it been done already? ---- */

static bool
has_pair(const SnapshotInfo *info, const char *key, const char *value)
{
	const char *found = snapshot_summary_value(info, key);

	return found != NULL && value != NULL && strcmp(found, value) == 0;
}

/* does an ancestor of main say that it has done the same? */
static const Conflict *
check_ancestor(const LakeCommit *commit, const SnapshotInfo *picked,
			   const SnapshotInfo *ancestor)
{
	const char *wap_id = snapshot_summary_value(picked, "wap.id");
	const char *id = lake_printf(commit->scratch, "%lld",
								 (long long) picked->id);

	if (ancestor->id == picked->id)
		return conflict_make(commit->arena, CONFLICT_HISTORY,
							 "Snapshot %s is the current snapshot or one of "
							 "its ancestors.", id);
	if (has_pair(ancestor, "source-snapshot-id", id))
		return conflict_make(commit->arena, CONFLICT_HISTORY,
							 "Snapshot %s has been picked already, by "
							 "snapshot %lld.", id, (long long) ancestor->id);
	if (has_pair(ancestor, "wap.id", wap_id) ||
		has_pair(ancestor, "published-wap-id", wap_id))
		return conflict_make(commit->arena, CONFLICT_HISTORY,
							 "Changes with wap.id \"%s\" have been published "
							 "already, by snapshot %lld.", wap_id,
							 (long long) ancestor->id);
	return NULL;
}

static const Conflict *
check_ancestors(const LakeCommit *commit, const SnapshotIndex *index,
				const bool *is_ancestor, const SnapshotInfo *picked)
{
	LakeArena  *arena = lake_arena_create(commit->scratch, "ancestor");
	SnapshotIterator *walk = iceberg_walk_snapshots(commit->scratch,
													   commit->head);
	const SnapshotInfo *info;
	const Conflict *conflict = NULL;

	while (conflict == NULL &&
		   (info = snapshot_iterator_next(walk, arena)) != NULL)
	{
		lake_check_interrupts();
		if (is_ancestor[snapshot_index_find(index, info->id) -
						index->snapshots])
			conflict = check_ancestor(commit, picked, info);
		lake_arena_reset(arena);
	}
	lake_arena_destroy(arena);
	return conflict;
}

/* as manifest_reader_partition_key has it */
static void
note_partition(Pick *pick, const EntryIterator *walk,
			   const LakePartitionSpec *spec)
{
	LakeBuffer *key = &pick->key;

	key->len = 0;
	buffer_append(key, &spec->id, sizeof spec->id);
	entry_iterator_partition_key(walk, key);
	(void) add_to_set(&pick->partitions, (LakeBytes) {key->data, key->len});
	pick->is_of_all |= partition_spec_is_unpartitioned(spec);
}

static void
note_added(LakeCommit *commit, const IcebergEntry *entry,
		   const EntryIterator *walk, const LakePartitionSpec *spec,
		   LakeArena *arena)
{
	Pick	   *pick = commit->pick;
	const char *path = add_to_set(&pick->added, entry->path);
	LakeFileStatus status;

	/* the snapshot would be of no use without */
	if (path != NULL)
		lake_file_stat(commit->options->store, arena, path, "data file",
					   &status);
	summary_add_entry(pick->summary, entry, spec,
					  entry_iterator_partition(walk, arena));
	if (pick->is_overwrite)
		note_partition(pick, walk, spec);
}

/* what the picked snapshot has done to the files of one of its manifests */
static const Conflict *
read_manifest(LakeCommit *commit, const ManifestFile *manifest,
			  LakeBuffer *removed)
{
	Pick	   *pick = commit->pick;
	LakeArena  *arena = lake_arena_create(commit->scratch, "picked manifest");
	LakeArena  *values = lake_arena_create(arena, "picked file");
	const LakePartitionSpec *spec = commit_source_spec(commit, manifest);
	EntryIterator *walk = entry_iterator_open(arena, commit->head,
											  commit->options->store, manifest, spec,
											  false);
	const Conflict *conflict = NULL;
	const IcebergEntry *entry;
	bool		has_added = false;

	while (conflict == NULL && (entry = entry_iterator_next(walk)) != NULL)
	{
		RemovedFile file = {.content_offset = -1};

		lake_check_interrupts();
		if (entry->snapshot_id != pick->snapshot_id ||
			entry->status == STATUS_EXISTING)
			continue;
		if (entry->status == STATUS_ADDED && entry->content == CONTENT_DATA)
		{
			note_added(commit, entry, walk, spec, values);
			has_added = true;
		}
		else if (entry->status == STATUS_ADDED ||
				 (entry->content == CONTENT_DATA && !pick->is_overwrite))
			conflict = conflict_make(commit->arena, CONFLICT_HISTORY,
									 "Snapshot %lld has deleted rows, too, as "
									 "\"%.*s\" shows: it can be picked only "
									 "where it follows the current snapshot.",
									 (long long) pick->snapshot_id,
									 (int) entry->path.len,
									 (const char *) entry->path.data);
		/* deletes go with the data, or reached nothing any more */
		else if (entry->content == CONTENT_DATA)
		{
			file.path = add_to_set(&pick->removed, entry->path);
			if (file.path != NULL)
				buffer_append(removed, &file, sizeof file);
		}
		lake_arena_reset(values);
	}
	lake_arena_destroy(arena);
	if (has_added)
	{
		OwnManifest *own = own_manifest_create(commit);

		own->picked = manifest;
		buffer_append(&pick->manifests, &own, sizeof own);
	}
	return conflict;
}

static const Conflict *
read_changes(LakeCommit *commit)
{
	Pick	   *pick = commit->pick;
	const LakeSnapshot *picked = iceberg_find_snapshot(commit->arena,
													   commit->head,
													   pick->snapshot_id);
	const Conflict *conflict = NULL;
	const ManifestFile *manifests;
	LakeBuffer	removed;
	size_t		count;

	pick->is_read = true;
	pick->summary = summary_create(commit->arena);
	buffer_init(&pick->manifests, commit->arena);
	bytes_map_init(&pick->added, commit->arena);
	bytes_map_init(&pick->removed, commit->arena);
	bytes_map_init(&pick->partitions, commit->arena);
	buffer_init(&pick->key, commit->arena);
	buffer_init(&removed, commit->arena);
	manifests = manifest_list_read(commit->arena, commit->options->store,
								   picked, &count);
	for (size_t i = 0; i < count && conflict == NULL; i++)
	{
		if (manifests[i].snapshot_id == picked->id ||
			manifests[i].snapshot_id == -1)
			conflict = read_manifest(commit, &manifests[i], &removed);
	}
	pick->changes.removed = (const RemovedFile *) (const void *) removed.data;
	pick->changes.removed_count = (int) (removed.len / sizeof(RemovedFile));
	pick->changes.base_snapshot_id = -1;
	commit->changes = &pick->changes;
	commit->removal = removal_create(commit->arena, commit->changes);
	return conflict;
}

/* ---- what main has by now ---- */

static bool
is_replaced(const Pick *pick, const ManifestTuple *tuple)
{
	return pick->is_of_all ||
		bytes_map_find(&pick->partitions, tuple->key) != NULL;
}

/* a data file that must not be there */
static const Conflict *
check_data(const LakeCommit *commit, const ManifestContents *contents)
{
	const Pick *pick = commit->pick;

	for (size_t i = 0; i < contents->file_count; i++)
	{
		const ManifestDataFile *file = &contents->files[i];
		LakeBytes	path = text_bytes(file->path);

		if (bytes_map_find(&pick->added, path) != NULL)
			return conflict_make(commit->arena, CONFLICT_HISTORY,
								 "Data file \"%s\", which snapshot %lld has "
								 "added, is in the table already.", file->path,
								 (long long) pick->snapshot_id);
		if (pick->is_overwrite && is_replaced(pick, file->tuple) &&
			bytes_map_find(&pick->removed, path) == NULL)
			return conflict_make(commit->arena, CONFLICT_HISTORY,
								 "Data file \"%s\" is in a partition that "
								 "snapshot %lld replaces, and was not there "
								 "then.", file->path,
								 (long long) pick->snapshot_id);
	}
	return NULL;
}

/* rows of the partitions that have been deleted since would come back */
static const Conflict *
check_deletes(const LakeCommit *commit, const ManifestContents *contents,
			  int64_t base_number)
{
	const Pick *pick = commit->pick;

	for (size_t i = 0; i < contents->delete_count; i++)
	{
		const ManifestDeleteFile *file = &contents->deletes[i];

		if (file->entry.sequence_number > base_number &&
			(is_replaced(pick, file->tuple) ||
			 (file->entry.content == CONTENT_EQUALITY_DELETES &&
			  partition_spec_is_unpartitioned(&contents->spec))))
			return conflict_make(commit->arena, CONFLICT_HISTORY,
								 "Rows of a partition that snapshot %lld "
								 "replaces have been deleted since then, by "
								 "\"%.*s\".", (long long) pick->snapshot_id,
								 (int) file->entry.path.len,
								 (const char *) file->entry.path.data);
	}
	return NULL;
}

/* base_number: the sequence number of what the picked snapshot followed */
static const Conflict *
check_head(LakeCommit *commit, int64_t base_number)
{
	const Conflict *conflict = NULL;
	const ManifestFile *manifests;
	size_t		count;

	if (commit->parent == NULL)
		return NULL;
	manifests = manifest_list_read(commit->scratch, commit->options->store,
								   commit->parent, &count);
	for (size_t i = 0; i < count && conflict == NULL; i++)
	{
		LakeArena  *arena;
		const LakePartitionSpec *spec;
		const ManifestContents *contents;
		LakeErrorContext frame;

		lake_check_interrupts();
		if (manifests[i].live_files == 0 ||
			(manifests[i].has_deletes && !commit->pick->is_overwrite))
			continue;
		lake_context_push(&frame, "reading manifest", manifests[i].path);
		arena = lake_arena_create(commit->scratch, "manifest");
		contents = manifest_contents_get(arena, arena, commit->head,
										 commit->options->store, &manifests[i],
										 NULL, 0, &spec);
		conflict = check_data(commit, contents);
		if (conflict == NULL && commit->pick->is_overwrite)
			conflict = check_deletes(commit, contents, base_number);
		lake_arena_destroy(arena);
		lake_context_pop(&frame);
	}
	return conflict;
}

/* ---- doing it again ---- */

/* appends, and overwrites of whole partitions that main has in its history */
static const Conflict *
check_kind(const LakeCommit *commit, const SnapshotInfo *picked,
		   const SnapshotInfo *base, bool is_base_known)
{
	const char *operation = picked->operation == NULL ? "unknown" :
		picked->operation;

	if (strcmp(operation, "append") == 0)
		return NULL;
	if (!commit->pick->is_overwrite)
		return conflict_make(commit->arena, CONFLICT_HISTORY,
							 "Snapshot %lld does not follow the current "
							 "snapshot, and its operation is %s: only appends "
							 "and overwrites of whole partitions can be picked "
							 "then.", (long long) picked->id, operation);
	if (picked->has_parent && (base == NULL || !is_base_known))
		return conflict_make(commit->arena, CONFLICT_HISTORY,
							 "Snapshot %lld replaces partitions of snapshot "
							 "%lld, which is not known as an ancestor of the "
							 "current one.", (long long) picked->id,
							 (long long) picked->parent_id);
	return NULL;
}

/* the caller's pairs for the summary, and whose work it is */
static void
set_pairs(LakeCommit *commit, const SnapshotInfo *picked)
{
	const CommitOptions *options = commit->options;
	const char *wap_id = snapshot_summary_value(picked, "wap.id");
	size_t		count = 2 * (size_t) options->summary_count;
	const char **pairs = lake_alloc_array(commit->scratch, count + 4,
										  sizeof *pairs);

	if (count > 0)
		memcpy(pairs, options->summary, count * sizeof *pairs);
	pairs[count++] = "source-snapshot-id";
	pairs[count++] = lake_printf(commit->scratch, "%lld",
								 (long long) picked->id);
	if (wap_id != NULL)
	{
		pairs[count++] = "published-wap-id";
		pairs[count++] = wap_id;
	}
	commit->pairs = pairs;
	commit->pair_count = (int) (count / 2);
}

static const Conflict *
pick_again(LakeCommit *commit, const SnapshotInfo *picked,
		   const SnapshotIndex *index, const bool *is_ancestor)
{
	Pick	   *pick = commit->pick;
	const SnapshotInfo *base = picked->has_parent ?
		snapshot_index_find(index, picked->parent_id) : NULL;
	const Conflict *conflict;

	pick->is_overwrite = has_pair(picked, "replace-partitions", "true") &&
		picked->operation != NULL &&
		strcmp(picked->operation, "overwrite") == 0;
	conflict = check_kind(commit, picked, base, base != NULL &&
						  is_ancestor[base - index->snapshots]);
	/* the transaction's own is made anew with each attempt */
	if (conflict == NULL &&
		(!pick->is_read || commit_is_own(commit, picked->id)))
		conflict = read_changes(commit);
	if (conflict == NULL)
		conflict = check_head(commit, base == NULL ? 0 :
							  base->sequence_number);
	if (conflict != NULL)
		return conflict;
	set_pairs(commit, picked);
	conflict = commit_snapshot_build(commit);
	if (conflict != NULL || commit->manifest_list == NULL)
		return conflict;
	updates_move_branch(commit->updates, commit->head, "main", commit->snapshot_id);
	commit->result_id = commit->snapshot_id;
	return NULL;
}

/* ---- the pick ---- */

static const Conflict *
make_missing(const LakeCommit *commit)
{
	int64_t		id = commit->options->history->snapshot_id;

	if (commit->attempt == 1)
		resolve_throw_no_snapshot(commit->scratch, commit->head, id);
	return conflict_make(commit->arena, CONFLICT_HISTORY,
						 "Snapshot %lld, which this transaction has picked, "
						 "has been removed by a concurrent commit.",
						 (long long) id);
}

/* main moves to the picked snapshot, if that is what it did at first */
static const Conflict *
go_forward(LakeCommit *commit, bool follows)
{
	int64_t		id = commit->pick->snapshot_id;

	if (!follows)
		return conflict_make(commit->arena, CONFLICT_HISTORY,
							 "Snapshot %lld, to which this transaction has "
							 "moved the branch \"main\", does not follow the "
							 "current snapshot any more.", (long long) id);
	updates_move_branch(commit->updates, commit->head, "main", id);
	commit->result_id = id;
	return NULL;
}

const Conflict *
pick_update(LakeCommit *commit)
{
	const HistoryChange *history = commit->options->history;
	const LakeSnapshot *head = commit->parent;
	const SnapshotIndex *index;
	const SnapshotInfo *picked;
	const bool *is_ancestor;
	const Conflict *conflict;
	bool		follows;

	/* it is read here, so that main never leads to one that cannot be */
	if (iceberg_find_snapshot(commit->scratch, commit->head,
							  history->snapshot_id) == NULL)
		return make_missing(commit);
	picked = snapshot_info_read(commit->scratch,
								snapshot_find_text(commit->head,
												   history->snapshot_id));
	index = iceberg_index_snapshots(commit->scratch, commit->head);
	is_ancestor = snapshot_index_ancestors(commit->scratch, index,
										  head == NULL ? -1 : head->id);
	conflict = check_ancestors(commit, index, is_ancestor, picked);
	if (conflict != NULL)
		return conflict;
	follows = head == NULL ? !picked->has_parent :
		picked->has_parent && picked->parent_id == head->id;
	if (commit->pick == NULL)
	{
		commit->pick = lake_alloc(commit->arena, sizeof *commit->pick);
		commit->pick->snapshot_id = history->snapshot_id;
		commit->pick->is_forward = follows && history->may_fast_forward;
	}
	if (commit->pick->is_forward)
		return go_forward(commit, follows);
	return pick_again(commit, picked, index, is_ancestor);
}

Pick *
pick_restart(LakeArena *arena, const Pick *original)
{
	Pick	   *pick = lake_alloc(arena, sizeof *pick);

	pick->snapshot_id = original->snapshot_id;
	pick->is_forward = original->is_forward;
	return pick;
}
