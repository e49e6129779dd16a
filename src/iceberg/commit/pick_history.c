/*
 * Finding an earlier application of a snapshot's change in the history of a branch.
 *
 * A change is identified by its origin, the snapshot that first made it.  Our cherry-picks
 * record the origin, while those of other engines name only the snapshot that they copied.
 *
 * An expired snapshot may have been anything.  We rule it out only if it is older than
 * the origin, or is also an ancestor of the snapshot being picked.
 */
#include <string.h>

#include "base/text.h"
#include "iceberg/commit/pick_history.h"
#include "runtime/assertion.h"
#include "table/lineage/lineage.h"

const char *
pick_wap_id(const SnapshotInfo *info)
{
	const char *staged = snapshot_summary_value(info, "wap.id");

	return staged != NULL ? staged : snapshot_summary_value(info, "published-wap-id");
}

/*
 * Returns the origin of a snapshot's change, by following the sources that cherry-picks record in
 * their summaries.  If that leads to an expired snapshot, the origin is usually unknown.
 */
static ChangeOrigin
find_origin(const SnapshotIndex *index, const SnapshotInfo *info)
{
	ChangeOrigin origin = {.is_known = true};

	/* Taking more steps than there are snapshots indicates a cycle. */
	for (size_t i = 0; info != NULL && i < index->count; i++)
	{
		lake_check_interrupts();
		origin.source = info;
		origin.id = info->id;
		if (snapshot_summary_value(info, SUMMARY_SOURCE_THROUGH_ID) != NULL)
		{
			origin.is_known = snapshot_summary_id(info, SUMMARY_SOURCE_ID, &origin.id);
			return origin;
		}
		if (snapshot_summary_id(info, SUMMARY_ORIGIN_ID, &origin.id) ||
			!snapshot_summary_id(info, SUMMARY_SOURCE_ID, &origin.id))
			return origin;
		info = snapshot_index_find(index, origin.id);
	}

	/*
	 * The source has expired.  It is still known to be the origin if its copy
	 * has published a wap.id.  Other engines do that only for a staged
	 * snapshot, which is no copy.
	 */
	origin.is_known = pick_wap_id(origin.source) != NULL;
	return origin;
}

PickHistory
pick_history_read(LakeArena *arena, const LakeTable *table, ObjectStore *store,
				  HistoryPeriod period, int64_t target_id)
{
	PickHistory history = {.arena = arena, .view = history_view(arena, table, store, period)};

	history.index = snapshot_index_build(arena, view_snapshots(arena, history.view));
	history.target = snapshot_index_lineage(arena, history.index, target_id, &history.count);
	history.starts_empty = history.count == 0 ||
		table_was_empty_before(arena, table, store, history.target[history.count - 1]);
	applied_changes_init(&history.applied, arena, history.index);
	applied_changes_init(&history.incoming, arena, history.index);
	for (size_t i = history.count; i > 0; i--)
		applied_changes_add(&history.applied, history.target[i - 1]);
	return history;
}

void
pick_history_add(PickHistory *history, const SnapshotInfo *info)
{
	/* Later checks find a snapshot's flags by its position in the index. */
	lake_assert(info >= history->index->snapshots &&
				info < history->index->snapshots + history->index->count);
	if (history->picked == NULL)
	{
		history->picked = info;
		history->origin = find_origin(history->index, info);
	}
	applied_changes_add(&history->incoming, info);
}

size_t
pick_history_position(const PickHistory *history, int64_t id)
{
	for (size_t i = 0; i < history->count; i++)
	{
		if (history->target[i]->id == id)
			return i;
		if (history->target[i]->has_parent && history->target[i]->parent_id == id)
			return i + 1;
	}
	return history->count + 1;
}

bool
pick_history_has_parent(const PickHistory *history, const SnapshotInfo *info)
{
	if (info->has_parent)
		return pick_history_position(history, info->parent_id) <= history->count;
	return snapshot_starts_empty(info) && history->starts_empty;
}

static const Conflict *
with_hint(const char *hint, Conflict *conflict)
{
	conflict->hint = hint;
	return conflict;
}

/* ---- known duplicates ---- */

bool
pick_history_has_applied(const PickHistory *history, const SnapshotInfo *info)
{
	LakeArena  *scratch = lake_arena_create(history->arena, "applied changes");
	AppliedChanges changes;
	bool		found;

	applied_changes_init(&changes, scratch, history->index);
	applied_changes_add(&changes, info);
	found = applied_changes_overlap(&history->applied, &changes) != NULL;
	lake_arena_destroy(scratch);
	return found;
}

/*
 * Returns the conflict for an incoming change that the target already has.  "by" is the id of the
 * target's commit that has applied it, which may be the change's origin.
 */
static const Conflict *
describe_duplicate(LakeArena *arena, const AppliedChange *change, long long by)
{
	long long	id = change->applied_by->id;
	Conflict   *conflict;

	if (by == id)
		conflict = conflict_make(arena, CONFLICT_HISTORY,
								 "Snapshot %lld is the current snapshot or one of its ancestors.",
								 id);
	else if (by == change->id)
		conflict = conflict_make(arena, CONFLICT_HISTORY,
								 "Snapshot %lld is a cherry-pick of snapshot %lld, which is the "
								 "current snapshot or one of its ancestors.", id, by);
	else
		conflict = conflict_make(arena, CONFLICT_HISTORY,
								 "Snapshot %lld has already been cherry-picked as snapshot %lld.",
								 id, by);
	return with_hint(HINT_PICK_REVERTED, conflict);
}

/* Returns a conflict if a commit has published this wap.id, or NULL. */
static const Conflict *
check_wap_id(LakeArena *arena, const SnapshotInfo *info, const char *wap_id)
{
	if (!strings_equal(pick_wap_id(info), wap_id))
		return NULL;
	return conflict_make(arena, CONFLICT_HISTORY,
						 "Changes with wap.id \"%s\" have already been published by snapshot %lld.",
						 wap_id, (long long) info->id);
}

const Conflict *
pick_history_find_published(LakeArena *arena, const LakeTable *table, ObjectStore *store,
							int64_t target_id, const char *wap_id)
{
	SegmentList segments = table_segments(arena, table, store, INT64_MIN);
	LakeArena  *holder = lake_arena_create(arena, "lake history segment");
	const Conflict *conflict = NULL;

	for (size_t i = segments.count; i-- > 0 && conflict == NULL;)
	{
		const HistorySegment *segment = &segments.items[i];
		SnapshotIterator *iterator;
		const SnapshotInfo *info;

		if (segment->count == 0 || (segment->flags & SEGMENT_HAS_WAP_IDS) == 0)
			continue;
		iterator = table_snapshots(holder, segment_open(holder, table, store, segment), store);
		while (conflict == NULL && (info = snapshot_iterator_next(iterator, holder)) != NULL)
		{
			conflict = check_wap_id(arena, info, wap_id);
			if (conflict != NULL && !table_is_ancestor(holder, table, store, info->id, target_id))
				conflict = NULL;
		}
		lake_arena_reset(holder);
	}
	lake_arena_destroy(holder);
	return conflict;
}

const Conflict *
pick_history_find_duplicate(LakeArena *arena, const PickHistory *history)
{
	const AppliedChanges *incoming = &history->incoming;
	const AppliedChange *found = applied_changes_overlap(&history->applied, incoming);
	const SnapshotInfo *oldest = history->count == 0 ? NULL : history->target[history->count - 1];
	const char *wap_id = pick_wap_id(history->picked);

	if (found != NULL)
		return describe_duplicate(arena, applied_changes_find(incoming, found->id),
								  found->applied_by->id);
	if (oldest != NULL && oldest->has_parent &&
		(found = applied_changes_find(incoming, oldest->parent_id)) != NULL)
		return describe_duplicate(arena, found, found->id);
	for (size_t i = 0; wap_id != NULL && i < history->count; i++)
	{
		const Conflict *conflict = check_wap_id(arena, history->target[i], wap_id);

		if (conflict != NULL)
			return conflict;
	}
	return NULL;
}

const SnapshotInfo *
pick_history_find_revert(const PickHistory *history, size_t newest, size_t oldest)
{
	lake_assert(newest <= oldest && oldest < history->count);
	for (size_t i = 0; i < oldest; i++)
	{
		const SnapshotInfo *info = find_origin(history->index, history->target[i]).source;
		CommitRange range;
		int			position = 0;

		while (snapshot_next_reverted(info, &position, &range))
		{
			if (pick_history_position(history, range.last_id) <= oldest &&
				pick_history_position(history, range.first_id) >= newest)
				return history->target[i];
		}
	}
	return NULL;
}

/* ---- possible duplicates ---- */

/*
 * May a snapshot have expired that was made after the one with this id and before "later"?  Each
 * snapshot has its own sequence number, so a missing number shows that.  Format version 1 has no
 * such numbers, and the answer is then always yes.
 */
static bool
may_have_gap(const SnapshotIndex *index, int64_t id, const SnapshotInfo *later)
{
	const SnapshotInfo *earlier = snapshot_index_find(index, id);
	int64_t		next;

	if (earlier == NULL || earlier->sequence_number <= 0)
		return true;
	next = earlier->sequence_number;
	for (size_t i = 0; i < index->count && next < later->sequence_number; i++)
	{
		int64_t		number = index->snapshots[i].sequence_number;

		next += number > earlier->sequence_number && number <= later->sequence_number;
	}
	return next < later->sequence_number;
}

/*
 * May the expired snapshot that "copy" was picked from have made the same change as "other"?  That
 * is ruled out if they add different numbers of rows, or if no snapshot between them has expired.
 */
static bool
may_be_copy(const SnapshotIndex *index, const ChangeOrigin *copy, const ChangeOrigin *other)
{
	const char *rows = snapshot_summary_value(copy->source, "added-records");
	const char *other_rows = snapshot_summary_value(other->source, "added-records");
	bool		differ_in_size = rows != NULL && other_rows != NULL &&
		strcmp(rows, other_rows) != 0;

	return !copy->is_known && !differ_in_size && may_have_gap(index, other->id, copy->source);
}

/*
 * Returns a commit of the target that has applied a partly expired range of snapshots, if that
 * range may begin with an ancestor of the picked snapshot.  Otherwise returns NULL.  "ancestors"
 * flags the retained ancestors in the index, and root is the oldest of them.
 */
static const SnapshotInfo *
find_incomplete_range(const PickHistory *history, const bool *ancestors, const SnapshotInfo *root)
{
	const AppliedChanges *applied = &history->applied;

	for (size_t i = 0; i < applied->incomplete.count; i++)
	{
		const AppliedChange *first = applied_changes_find(applied, applied->incomplete.items[i]);
		bool		may_be_ancestor;

		if (ancestors[first->applied_by - history->index->snapshots])
			continue;
		if (first->info != NULL)
			may_be_ancestor = ancestors[first->info - history->index->snapshots];
		else
			may_be_ancestor = !pick_history_has_parent(history, root) &&
				history->picked->timestamp_ms <= first->applied_by->timestamp_ms;
		if (may_be_ancestor)
			return first->applied_by;
	}
	return NULL;
}

/* Returns the conflict for a commit of the target that may have applied the picked change. */
static const Conflict *
report_expired_source(LakeArena *arena, const PickHistory *history, const SnapshotInfo *other)
{
	return with_hint(HINT_PICK_FORCE,
					 conflict_make(arena, CONFLICT_HISTORY,
								   "Snapshots %lld and %lld might make the same change, because "
								   "the source of a cherry-pick has expired.",
								   (long long) history->picked->id, (long long) other->id));
}

const Conflict *
pick_history_find_doubt(LakeArena *arena, const PickHistory *history)
{
	const SnapshotIndex *index = history->index;
	const ChangeOrigin *origin = &history->origin;
	size_t		count;
	const SnapshotInfo *const *source = snapshot_index_lineage(history->arena, index,
															   origin->source->id, &count);
	const SnapshotInfo *root = source[count - 1];
	const bool *is_shared = snapshot_index_ancestors(history->arena, index, origin->source->id);
	const SnapshotInfo *range = find_incomplete_range(history, is_shared, root);
	const SnapshotInfo *oldest;
	bool		shares_expired_parent;

	if (range != NULL)
		return report_expired_source(arena, history, range);

	/*
	 * Compare the change with each commit of the target, back to a shared
	 * ancestor.
	 */
	for (size_t i = 0; i < history->count; i++)
	{
		ChangeOrigin other = find_origin(index, history->target[i]);

		if (origin->is_known && is_shared[history->target[i] - index->snapshots])
			return NULL;
		if (may_be_copy(index, &other, origin) || may_be_copy(index, origin, &other))
			return report_expired_source(arena, history, history->target[i]);
	}

	/* The change can also be in a part of the target's history that is gone. */
	if (history->starts_empty)
		return NULL;
	oldest = history->target[history->count - 1];
	if (snapshot_starts_empty(oldest))
		return with_hint(HINT_PICK_FORCE,
						 conflict_make(arena, CONFLICT_HISTORY,
									   "Snapshot %lld has replaced the table, so snapshot %lld "
									   "might have been applied already.",
									   (long long) oldest->id, (long long) history->picked->id));
	shares_expired_parent = root->has_parent &&
		pick_history_position(history, root->parent_id) == history->count;
	if (origin->is_known && (shares_expired_parent || !may_have_gap(index, origin->id, oldest)))
		return NULL;
	return with_hint(HINT_PICK_FORCE,
					 conflict_make(arena, CONFLICT_HISTORY,
								   "The history before snapshot %lld has expired, so snapshot "
								   "%lld might have been applied already.",
								   (long long) oldest->id, (long long) history->picked->id));
}
