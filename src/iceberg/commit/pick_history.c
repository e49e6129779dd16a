/*
 * Finding an earlier application of a snapshot's change in the history of main.
 *
 * A change is identified by its origin, the snapshot that first made it.  File paths
 * would not do, because compaction replaces them.  Our cherry-picks record the origin,
 * while those of other engines name only the snapshot that they copied.
 *
 * An expired snapshot may have been anything.  We rule it out only if it is older than
 * the origin, or is also an ancestor of the snapshot being picked.
 */
#include <string.h>

#include "iceberg/commit/pick_history.h"
#include "iceberg/metadata/table_history.h"

const char *
pick_wap_id(const SnapshotInfo *info)
{
	const char *staged = snapshot_summary_value(info, "wap.id");

	return staged != NULL ? staged : snapshot_summary_value(info, "published-wap-id");
}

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
		if (snapshot_summary_id(info, SUMMARY_ORIGIN_ID, &origin.id) ||
			!snapshot_summary_id(info, SUMMARY_SOURCE_ID, &origin.id))
			return origin;
		info = snapshot_index_find(index, origin.id);
	}

	/*
	 * Other engines publish a wap.id only from a staged snapshot, which is no
	 * copy.
	 */
	origin.is_known = pick_wap_id(origin.source) != NULL;
	return origin;
}

PickHistory
pick_history_read(const LakeCommit *commit, int64_t snapshot_id)
{
	LakeArena  *arena = commit->scratch;
	PickHistory history = {.index = snapshot_index_build(arena,
														 iceberg_snapshot_iterator(arena, commit->head))};

	history.main = snapshot_index_lineage(arena, history.index,
										  commit->parent == NULL ? -1 : commit->parent->id,
										  &history.count);
	history.picked = snapshot_index_find(history.index, snapshot_id);
	history.origin = find_origin(history.index, history.picked);
	return history;
}

/*
 * Returns the position of a snapshot in history->main.  The expired parent of the
 * oldest has position count, and anything else count + 1.
 */
static size_t
position_of(const PickHistory *history, int64_t id)
{
	for (size_t i = 0; i < history->count; i++)
	{
		if (history->main[i]->id == id)
			return i;
		if (history->main[i]->has_parent && history->main[i]->parent_id == id)
			return i + 1;
	}
	return history->count + 1;
}

bool
pick_history_has_parent(const PickHistory *history, const SnapshotInfo *info)
{
	if (info->has_parent)
		return position_of(history, info->parent_id) <= history->count;
	return snapshot_is_first(info) &&
		(history->count == 0 || snapshot_is_first(history->main[history->count - 1]));
}

static const Conflict *
with_hint(const char *hint, Conflict *conflict)
{
	conflict->hint = hint;
	return conflict;
}

/* ---- known duplicates ---- */

const Conflict *
pick_history_find_duplicate(const LakeCommit *commit, const PickHistory *history)
{
	const char *wap_id = pick_wap_id(history->picked);
	long long	id = history->picked->id;

	if (position_of(history, id) <= history->count)
		return with_hint(HINT_PICK_REVERTED, conflict_make(commit->arena, CONFLICT_HISTORY,
														   "Snapshot %lld is the current snapshot or one of its ancestors.", id));
	if (position_of(history, history->origin.id) <= history->count)
		return with_hint(HINT_PICK_REVERTED, conflict_make(commit->arena, CONFLICT_HISTORY,
														   "Snapshot %lld is a cherry-pick of snapshot %lld, which is the current snapshot or one of its ancestors.",
														   id, (long long) history->origin.id));
	for (size_t i = 0; i < history->count; i++)
	{
		const SnapshotInfo *ancestor = history->main[i];
		const char *published = pick_wap_id(ancestor);
		int64_t		source;

		if (find_origin(history->index, ancestor).id == history->origin.id ||
			(snapshot_summary_id(ancestor, SUMMARY_SOURCE_ID, &source) && source == id))
			return with_hint(HINT_PICK_REVERTED, conflict_make(commit->arena, CONFLICT_HISTORY,
															   "Snapshot %lld has already been cherry-picked as snapshot %lld.",
															   id, (long long) ancestor->id));
		if (wap_id != NULL && published != NULL && strcmp(published, wap_id) == 0)
			return conflict_make(commit->arena, CONFLICT_HISTORY,
								 "Changes with wap.id \"%s\" have already been published by snapshot %lld.",
								 wap_id, (long long) ancestor->id);
	}
	return NULL;
}

/* Sets the positions of the oldest and newest snapshots that a revert undoes. */
static bool
find_reverted(const PickHistory *history, const SnapshotInfo *info, size_t *oldest, size_t *newest)
{
	RevertedRange range;
	int			position = 0;

	if (!snapshot_next_reverted(info, &position, &range))
		return false;
	*oldest = position_of(history, range.first_id);
	*newest = position_of(history, range.last_id);
	return true;
}

/*
 * Are the ancestors of the change that main lacks all known to keep every row?  What
 * preceded a copy of the change matters only if the original has expired.
 */
static bool
lacks_no_deletes(LakeArena *arena, const PickHistory *history)
{
	const SnapshotInfo *origin = snapshot_index_find(history->index, history->origin.id);
	size_t		count;
	const SnapshotInfo *const *lineage = snapshot_index_lineage(arena, history->index,
																(origin != NULL ? origin :
																 history->origin.source)->id, &count);

	for (size_t i = 0; i < count &&
		 (snapshot_has_operation(lineage[i], "append") || snapshot_has_operation(lineage[i], "replace")); i++)
	{
		lake_check_interrupts();
		if (pick_history_has_parent(history, lineage[i]))
			return true;
	}
	return false;
}

const Conflict *
pick_history_check_revert(const LakeCommit *commit, const PickHistory *history)
{
	size_t		oldest[2];
	size_t		newest[2];

	if (!find_reverted(history, history->origin.source, &oldest[0], &newest[0]))
		return NULL;
	if (oldest[0] >= history->count || newest[0] >= history->count)
		return conflict_make(commit->arena, CONFLICT_HISTORY,
							 "Snapshot %lld reverts a snapshot that is not a known ancestor of the current one.",
							 (long long) history->picked->id);
	/* It may have left rows alone because of commits that main lacks. */
	if (!lacks_no_deletes(commit->scratch, history))
		return conflict_make(commit->arena, CONFLICT_HISTORY,
							 "Snapshot %lld is a revert that follows updates or deletes that are not in the current history.",
							 (long long) history->picked->id);
	for (size_t i = 0; i < oldest[0]; i++)
	{
		lake_check_interrupts();
		if (find_reverted(history, find_origin(history->index, history->main[i]).source, &oldest[1],
						  &newest[1]) &&
			newest[1] <= oldest[0] && newest[0] <= oldest[1])
			return conflict_make(commit->arena, CONFLICT_HISTORY,
								 "Snapshot %lld has already been reverted by snapshot %lld.",
								 (long long) history->main[oldest[0] < oldest[1] ? oldest[0] :
														   oldest[1]]->id,
								 (long long) history->main[i]->id);
	}
	return NULL;
}

/* ---- possible duplicates ---- */

/*
 * May a snapshot have expired that was made after the given one and before "later"?
 * Each has its own sequence number, except in format version 1, where all are zero.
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

/* May the expired snapshot that "copy" was picked from have had the other change? */
static bool
may_be_copy(const SnapshotIndex *index, const ChangeOrigin *copy, const ChangeOrigin *other)
{
	const char *rows = snapshot_summary_value(copy->source, "added-records");
	const char *other_rows = snapshot_summary_value(other->source, "added-records");

	return !copy->is_known && (rows == NULL || other_rows == NULL ||
							   strcmp(rows, other_rows) == 0) &&
		may_have_gap(index, other->id, copy->source);
}

const Conflict *
pick_history_find_doubt(const LakeCommit *commit, const PickHistory *history)
{
	const ChangeOrigin *origin = &history->origin;
	size_t		count;
	const SnapshotInfo *const *source = snapshot_index_lineage(commit->scratch, history->index,
															   origin->source->id, &count);
	const bool *is_shared = snapshot_index_ancestors(commit->scratch, history->index,
													 origin->source->id);
	const SnapshotInfo *oldest;

	for (size_t i = 0; i < history->count; i++)
	{
		ChangeOrigin other = find_origin(history->index, history->main[i]);

		if (origin->is_known && is_shared[history->main[i] - history->index->snapshots])
			return NULL;
		if (may_be_copy(history->index, &other, origin) ||
			may_be_copy(history->index, origin, &other))
			return with_hint(HINT_PICK_FORCE, conflict_make(commit->arena, CONFLICT_HISTORY,
															"Snapshots %lld and %lld might make the same change, because the source of a cherry-pick has expired.",
															(long long) history->picked->id,
															(long long) history->main[i]->id));
	}
	if (history->count == 0 || snapshot_is_first(oldest = history->main[history->count - 1]))
		return NULL;
	if (origin->is_known &&
		((source[count - 1]->has_parent &&
		  position_of(history, source[count - 1]->parent_id) == history->count) ||
		 !may_have_gap(history->index, origin->id, oldest)))
		return NULL;
	return with_hint(HINT_PICK_FORCE, conflict_make(commit->arena, CONFLICT_HISTORY,
													"The history before snapshot %lld has expired, so snapshot %lld might have been applied already.",
													(long long) oldest->id,
													(long long) history->picked->id));
}
