/*
 * The commit that lets snapshots and refs go.
 *
 * Whoever asks for it has found out which files nobody else needs, and deletes
 * them once it is done.  So on a newer head it is not enough that no ref is at
 * one of the snapshots: others may have built on one, or taken over its files,
 * since.  That is a conflict.
 *
 * Reference, 10.1.
 */
#include <string.h>

#include "base/bytes.h"
#include "iceberg/commit/commit_expiry.h"
#include "iceberg/commit/commit_state.h"
#include "iceberg/metadata/resolve.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/metadata/table_history.h"
#include "iceberg/update/table_update.h"
#include "table/changes.h"
#include "table/format.h"
#include "table/history.h"

/* what there was when the caller looked */
struct SeenHistory
{
	/* ids, ascending */
	LakeBuffer	snapshots;
	LakeBuffer	expired;		/* those that shall go */
	/* where the refs that go were, as commit_base() has it; -1: nowhere */
	int64_t    *dropped;
};

/* ---- refs ---- */

/* whether it goes; place: among those that go */
static bool
is_dropped(const HistoryChange *history, const SnapshotRef *ref, int *place)
{
	for (*place = 0; *place < history->dropped_count; (*place)++)
	{
		if (strcmp(history->dropped[*place], ref->name) == 0)
			return true;
	}
	return false;
}

static int64_t
place_of(const LakeCommit *commit, const SnapshotRef *ref)
{
	LakeSnapshot at = {.id = ref->snapshot_id};

	return commit_base(commit, &at).snapshot_id;
}

/* what others have added to a branch meanwhile makes it a young one */
static const Conflict *
check_dropped(const LakeCommit *commit, const SnapshotRef *ref, int64_t seen_id)
{
	if (place_of(commit, ref) == seen_id)
		return NULL;
	return conflict_make(commit->arena, CONFLICT_HISTORY, seen_id == -1 ?
						 "The %s \"%s\", which was not there when this "
						 "transaction has let it expire, is at snapshot %lld." :
						 "The %s \"%s\", which this transaction has let "
						 "expire, has moved to snapshot %lld.",
						 ref->is_tag ? "tag" : "branch", ref->name,
						 (long long) ref->snapshot_id);
}

/* Removes the expired refs, and checks that no other needs an expired snapshot. */
static const Conflict *
remove_refs(const LakeCommit *commit)
{
	const HistoryChange *history = commit->options->history;
	SeenHistory *seen = commit->seen_history;
	size_t		count;
	const SnapshotRef *refs = iceberg_refs(commit->scratch, commit->head,
										  &count);

	for (size_t i = 0; i < count; i++)
	{
		const SnapshotRef *ref = &refs[i];
		const Conflict *conflict;
		int			place;

		if (is_dropped(history, ref, &place))
		{
			if (commit->attempt == 1)
				seen->dropped[place] = place_of(commit, ref);
			conflict = check_dropped(commit, ref, seen->dropped[place]);
			if (conflict != NULL)
				return conflict;
			updates_remove_ref(commit->updates, ref);
		}
		else if (snapshot_ids_have(&seen->expired, ref->snapshot_id))
			return conflict_make(commit->arena, CONFLICT_HISTORY,
								 "Snapshot %lld cannot expire: the %s \"%s\" is "
								 "there.", (long long) ref->snapshot_id,
								 ref->is_tag ? "tag" : "branch", ref->name);
	}
	return NULL;
}

/* ---- snapshots ---- */

/* does it go, or has it come and gone meanwhile, so that nobody knows its files? */
static bool
is_lost(const SeenHistory *seen, const SnapshotIndex *index, int64_t id)
{
	return snapshot_ids_have(&seen->expired, id) ||
		(!snapshot_ids_have(&seen->snapshots, id) &&
		 snapshot_index_find(index, id) == NULL);
}

/* the lost snapshot whose files a new one may have; -1: none */
static int64_t
find_source(const SeenHistory *seen, const SnapshotIndex *index,
			const SnapshotInfo *info)
{
	const char *source = snapshot_summary_value(info, "source-snapshot-id");
	LakeBytes	digits = {(const uint8_t *) source,
	source == NULL ? 0 : strlen(source)};
	int64_t		id;

	if (info->has_parent && is_lost(seen, index, info->parent_id))
		return info->parent_id;
	return snapshot_parse_id(digits, &id) && is_lost(seen, index, id) ? id : -1;
}

/* new snapshots must not need the files of those that go */
static const Conflict *
check_snapshots(const LakeCommit *commit)
{
	const SeenHistory *seen = commit->seen_history;
	const SnapshotIndex *index =
		iceberg_index_snapshots(commit->scratch, commit->head);
	LakeArena  *arena = lake_arena_create(commit->scratch, "snapshot");
	SnapshotIterator *walk = iceberg_walk_snapshots(commit->scratch,
													   commit->head);
	const SnapshotInfo *info;
	const Conflict *conflict = NULL;

	while (conflict == NULL &&
		   (info = snapshot_iterator_next(walk, arena)) != NULL)
	{
		int64_t		source = snapshot_ids_have(&seen->snapshots, info->id) ? -1 :
			find_source(seen, index, info);

		lake_check_interrupts();
		if (source != -1)
			conflict = conflict_make(commit->arena, CONFLICT_HISTORY,
									 "Snapshot %lld cannot expire: snapshot "
									 "%lld has been built on it since this "
									 "transaction has looked at the table.",
									 (long long) source,
									 (long long) info->id);
		lake_arena_reset(arena);
	}
	lake_arena_destroy(arena);
	return conflict;
}

static void
note_seen(LakeCommit *commit)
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
		buffer_append(&seen->snapshots, &index->snapshots[i].id,
					  sizeof index->snapshots[i].id);
	seen->dropped = lake_alloc_array(commit->arena,
									 (size_t) history->dropped_count,
									 sizeof *seen->dropped);
	for (int i = 0; i < history->dropped_count; i++)
	{
		if (strcmp(history->dropped[i], "main") == 0)
			lake_throw(LAKE_ERROR_INVALID, "branch \"main\" cannot be dropped");
		seen->dropped[i] = -1;
	}
}

/* those of them that are there; others may have let some go already */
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

const Conflict *
expiry_update(LakeCommit *commit)
{
	const Conflict *conflict;
	LakeBuffer	expired;

	buffer_init(&expired, commit->scratch);
	if (commit->attempt == 1)
		note_seen(commit);
	find_expired(commit, &expired);
	conflict = remove_refs(commit);
	if (conflict == NULL && commit->attempt > 1)
		conflict = check_snapshots(commit);
	if (conflict != NULL)
		return conflict;
	if (expired.len > 0)
		updates_remove_snapshots(commit->updates, commit->head,
								 (const void *) expired.data,
								 (int) (expired.len / sizeof(int64_t)));
	return NULL;
}
