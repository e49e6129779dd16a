/*
 * Committing the expiration of snapshots and refs.
 *
 * The caller has determined which files only the expired snapshots reference, and has
 * queued them for deletion.  If another writer has since built on one of those snapshots
 * or cherry-picked it, its files are needed again.  On a retry it is therefore not enough
 * that no ref points to an expired snapshot, and we report a conflict in those cases too.
 */
#include <string.h>

#include "base/bytes.h"
#include "base/bytes_map.h"
#include "base/text.h"
#include "iceberg/commit/commit_expiry.h"
#include "iceberg/commit/expired_picks.h"
#include "iceberg/metadata/properties.h"
#include "iceberg/metadata/resolve.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/metadata/table_history.h"
#include "iceberg/update/branch_base.h"
#include "iceberg/update/table_update.h"
#include "runtime/assertion.h"
#include "table/format.h"
#include "table/history.h"

/* The table's history as of the first attempt. */
struct SeenHistory
{
	/* sorted arrays of snapshot ids */
	LakeBuffer	snapshots;
	LakeBuffer	expired;		/* snapshots to be removed */

	/*
	 * ref_base_id() of each ref to be dropped, by name; -1 if it did not
	 * exist
	 */
	BytesMap	dropped;
};

/* ---- refs ---- */

/* Returns the ref's snapshot id, ignoring this transaction's commits. */
static int64_t
ref_base_id(const LakeCommit *commit, const SnapshotRef *ref)
{
	LakeSnapshot snapshot = {.id = ref->snapshot_id};

	return commit_base(commit, &snapshot).snapshot_id;
}

/*
 * Returns a conflict if a ref to be dropped has moved since the first attempt, which saw it at
 * seen_id.  Its new snapshot may be too recent for the ref to expire.
 */
static const Conflict *
check_dropped(const LakeCommit *commit, const SnapshotRef *ref, int64_t seen_id)
{
	const char *kind = ref->is_tag ? "tag" : "branch";

	if (ref_base_id(commit, ref) == seen_id)
		return NULL;
	if (seen_id == -1)
		return conflict_make(commit->arena, CONFLICT_HISTORY,
							 "The %s \"%s\", which did not exist when this transaction expired it, is now at snapshot %lld.",
							 kind, ref->name, (long long) ref->snapshot_id);
	return conflict_make(commit->arena, CONFLICT_HISTORY,
						 "The %s \"%s\", which this transaction has expired, has moved to snapshot %lld.",
						 kind, ref->name, (long long) ref->snapshot_id);
}

/*
 * Adds the updates that remove the expired refs.  Returns a conflict if one of them has moved, or
 * if another ref points to an expired snapshot.
 */
static const Conflict *
remove_refs(const LakeCommit *commit)
{
	SeenHistory *seen = commit->seen_history;
	size_t		count;
	const SnapshotRef *refs = iceberg_refs(commit->scratch, commit->head,
										   &count);

	for (size_t i = 0; i < count; i++)
	{
		const SnapshotRef *ref = &refs[i];
		const Conflict *conflict;
		int64_t    *seen_id = bytes_map_find(&seen->dropped, text_as_bytes(ref->name));

		lake_check_interrupts();
		if (seen_id != NULL)
		{
			if (commit->attempt == 1)
				*seen_id = ref_base_id(commit, ref);
			conflict = check_dropped(commit, ref, *seen_id);
			if (conflict != NULL)
				return conflict;
			updates_remove_ref(commit->updates, ref);
			branch_base_remove(commit->updates, commit->head, ref->name);
		}
		else if (snapshot_ids_contain(&seen->expired, ref->snapshot_id))
			return conflict_make(commit->arena, CONFLICT_HISTORY,
								 "Snapshot %lld cannot expire: the %s \"%s\" points to it.",
								 (long long) ref->snapshot_id,
								 ref->is_tag ? "tag" : "branch", ref->name);
	}
	return NULL;
}

/* ---- snapshots ---- */

/*
 * Is the snapshot being expired, or was it both created and removed since the
 * first attempt? In the latter case, we cannot tell which files it used.
 */
static bool
is_lost(const SeenHistory *seen, const SnapshotIndex *index, int64_t id)
{
	return snapshot_ids_contain(&seen->expired, id) ||
		(!snapshot_ids_contain(&seen->snapshots, id) &&
		 snapshot_index_find(index, id) == NULL);
}

/*
 * Returns the id of a snapshot's parent, or of the snapshot that it has cherry-picked, if is_lost()
 * holds for that id.  Otherwise returns -1.
 */
static int64_t
find_source(const SeenHistory *seen, const SnapshotIndex *index,
			const SnapshotInfo *info)
{
	int64_t		id;

	if (info->has_parent && is_lost(seen, index, info->parent_id))
		return info->parent_id;
	if (snapshot_summary_id(info, SUMMARY_SOURCE_ID, &id) && is_lost(seen, index, id))
		return id;
	return -1;
}

/*
 * Returns a conflict if a snapshot that is newer than the first attempt may need the expired files.
 */
static const Conflict *
check_snapshots(const LakeCommit *commit)
{
	const SeenHistory *seen = commit->seen_history;
	const SnapshotIndex *index =
		iceberg_index_snapshots(commit->scratch, commit->head);
	LakeArena  *arena = lake_arena_create(commit->scratch, "snapshot");
	SnapshotIterator *iter = iceberg_snapshot_iterator(commit->scratch,
													   commit->head);
	const SnapshotInfo *info;
	const Conflict *conflict = NULL;

	while (conflict == NULL &&
		   (info = snapshot_iterator_next(iter, arena)) != NULL)
	{
		int64_t		source = snapshot_ids_contain(&seen->snapshots, info->id) ? -1 :
			find_source(seen, index, info);

		lake_check_interrupts();
		if (source != -1)
			conflict = conflict_make(commit->arena, CONFLICT_HISTORY,
									 "Snapshot %lld cannot expire: snapshot "
									 "%lld has been built on it since this transaction read the table.",
									 (long long) source,
									 (long long) info->id);
		lake_arena_reset(arena);
	}
	lake_arena_destroy(arena);
	return conflict;
}

/*
 * Records the table's snapshots and what is to expire in commit->seen_history, so that a retry can
 * tell what other writers have done since the first attempt.
 */
static void
record_history(LakeCommit *commit)
{
	const HistoryChange *history = commit->options->history;
	const SnapshotIndex *index =
		iceberg_index_snapshots(commit->scratch, commit->head);
	SeenHistory *seen = lake_alloc(commit->arena, sizeof *seen);

	commit->seen_history = seen;
	buffer_init(&seen->snapshots, commit->arena);
	buffer_init(&seen->expired, commit->arena);
	buffer_append(&seen->expired, history->expired,
				  (size_t) history->expired_count * sizeof *history->expired);
	snapshot_ids_sort(&seen->expired);
	for (size_t i = 0; i < index->count; i++)
	{
		const int64_t *id = &index->snapshots[i].id;

		lake_assert(i == 0 || index->snapshots[i - 1].id <= *id);
		buffer_append(&seen->snapshots, id, sizeof *id);
	}
	bytes_map_init(&seen->dropped, commit->arena);
	for (int i = 0; i < history->dropped_count; i++)
	{
		LakeBytes	name = text_as_bytes(history->dropped[i]);
		int64_t    *id = lake_alloc(commit->arena, sizeof *id);

		if (strcmp(history->dropped[i], "main") == 0)
			lake_throw(LAKE_ERROR_INVALID, "branch \"main\" cannot be dropped");
		*id = -1;
		if (bytes_map_find(&seen->dropped, name) == NULL)
			bytes_map_add(&seen->dropped, name, id);
	}
}

/*
 * Collects the ids to be expired that still exist. On a retry, another writer
 * may have expired some of them already.
 */
static void
find_expired(const LakeCommit *commit, LakeBuffer *expired)
{
	const HistoryChange *history = commit->options->history;
	const SnapshotIndex *index =
		iceberg_index_snapshots(commit->scratch, commit->head);

	for (int i = 0; i < history->expired_count; i++)
	{
		int64_t		id = history->expired[i];

		if (snapshot_index_find(index, id) != NULL)
			buffer_append(expired, &id, sizeof id);
		else if (commit->attempt == 1)
			resolve_throw_no_snapshot(commit->scratch, commit->head, id);
	}
}

/*
 * Adds the updates that restore snapshots and install the new index of history segments.
 * expired_count is the number of expired snapshots that the head still has.
 *
 * Returns a conflict if the index has changed, because the caller chose the files to delete from
 * the one that it saw.  It is also a conflict if segments remain and another writer has expired one
 * of the snapshots: a new segment must not claim a snapshot whose files are already queued.
 */
static const Conflict *
update_segments(const LakeCommit *commit, size_t expired_count)
{
	const HistoryChange *history = commit->options->history;
	const KeyValue index = {PROPERTY_HISTORY_INDEX, history->new_index};
	const char *current_index = properties_get_if_valid(commit->head, index.key);
	bool		is_any_gone = expired_count < (size_t) history->expired_count;

	if (!strings_equal(current_index, history->seen_index) || (index.value != NULL && is_any_gone))
		return conflict_make(commit->arena, CONFLICT_HISTORY,
							 "A concurrent commit has expired or restored old snapshots.");
	for (int i = 0; i < history->restored_count; i++)
		updates_reinstate_snapshot(commit->updates,
								   snapshot_fetch_text(commit->scratch, commit->head,
													   commit->options->store,
													   history->restored[i]));
	if (!strings_equal(index.value, history->seen_index))
		updates_change_properties(commit->updates, &index, 1);
	return NULL;
}

const Conflict *
expiry_update(LakeCommit *commit)
{
	const Conflict *conflict;
	LakeBuffer	expired;

	buffer_init(&expired, commit->scratch);
	if (commit->attempt == 1)
		record_history(commit);
	find_expired(commit, &expired);
	conflict = remove_refs(commit);
	if (conflict == NULL && commit->attempt > 1)
		conflict = check_snapshots(commit);
	if (conflict == NULL)
		conflict = update_segments(commit, expired.len / sizeof(int64_t));
	if (conflict != NULL)
		return conflict;
	lake_assert(commit->attempt > 1 ||
				expired.len / sizeof(int64_t) == (size_t) commit->options->history->expired_count);
	expired_picks_update(commit, &commit->seen_history->expired);
	if (expired.len > 0)
		updates_remove_snapshots(commit->updates, commit->head, (const void *) expired.data,
								 (int) (expired.len / sizeof(int64_t)));
	return NULL;
}
