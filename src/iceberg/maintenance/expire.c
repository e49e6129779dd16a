/*
 * Selecting the snapshots and refs to expire.
 *
 * A snapshot's age counts from its commit or, if the caller asks, from when it was superseded.
 * The "cutoff" is the caller's older_than_ms, or else follows from the table's maximum snapshot
 * age.  A branch can have a maximum age and a minimum count of its own, which take precedence.
 *
 * Refs:
 *
 *  1. A ref expires if its snapshot is missing, if the caller names it, or if its snapshot was
 *     committed longer ago than the maximum age of refs.  That age does not apply to main.
 *
 * Snapshots stay in the metadata if any of the following rules retains them.  Each pass only sets
 * flags in Retention.is_kept, until rule 10 clears some.
 *
 *  2. The snapshot of each remaining ref.
 *  3. The newest snapshots of each branch, up to its minimum count.
 *  4. A branch's further ancestors, until one is older than its cutoff.  If the caller limits the
 *     number of main's snapshots, the excess counts as too old, except to a branch with a maximum
 *     age of its own.  The limit spares snapshots outside main, whose rows may be unpublished.
 *  5. What the merge of a branch with a recorded base needs: its unmerged commits and that base.
 *  6. Snapshots that no branch reaches, such as staged or rolled-back ones, until the cutoff.
 *  7. The parent in main of a retained snapshot outside main that was committed since the cutoff.
 *     This does not apply if the caller has given the cutoff.
 *  8. The snapshots that the caller protects, by id or by time.
 *  9. The former head of a branch that was merged since the cutoff, if age counts from when a
 *     snapshot was superseded.
 *
 * All other snapshots expire.  In addition:
 *
 * 10. Snapshots that the caller names expire despite rules 3 to 9.  If a remaining ref points to
 *     one of them, nothing expires at all.
 *
 * History segments:
 *
 * 11. If the caller saves the excess, main's expiring snapshots move into new segments, except
 *     those that are too old for rule 12.  The limit then overrides main's own maximum age too.
 * 12. Segments expire oldest first, once all their snapshots were superseded before main's cutoff
 *     and before any time that the caller protects.  A segment stays, with all later ones, if
 *     main's minimum count or a branch's own settings need it, or if it covers a kept time.
 * 13. A snapshot that the caller protects by id returns to the metadata if its segment expires.
 * 14. Segments whose index is lost expire with the next segment that does, when the newest one is
 *     too old, or if the caller asks.
 *
 * Iceberg spec, "Snapshot Retention Policy".
 */
#include <stdckdint.h>
#include <string.h>

#include "base/bytes.h"
#include "base/sort.h"
#include "iceberg/maintenance/expire.h"
#include "iceberg/metadata/properties.h"
#include "iceberg/metadata/resolve.h"
#include "iceberg/metadata/segment_index.h"
#include "iceberg/metadata/table_history.h"
#include "iceberg/update/branch_base.h"
#include "iceberg/update/table_copy.h"
#include "runtime/assertion.h"
#include "table/format.h"
#include "table/history.h"

typedef struct Retention
{
	LakeArena  *arena;
	ObjectStore *store;
	const LakeTable *table;
	const ExpiryRules *rules;
	/* the defaults for refs without settings of their own */
	int64_t		older_than_ms;	/* the cutoff */
	int64_t		retain_last;	/* the minimum count */
	int64_t		max_ref_age_ms;
	const SnapshotIndex *index;
	/* arrays parallel to index->snapshots */
	int64_t    *times_ms;		/* the time from which age is measured */
	bool	   *is_kept;		/* does it stay in the metadata? */
	const bool *is_main;		/* the current snapshot or its ancestor? */
	bool	   *is_reachable;	/* reachable from a retained branch? */
	const SnapshotRef **kept_by;	/* a branch that retains it for its age */
	size_t		ref_count;
	const SnapshotRef *refs;
	const SnapshotRef *main;	/* among them, or NULL */
	bool	   *is_ref_expired; /* parallel to refs */
} Retention;

/* Returns now_ms - age_ms, or the earliest possible time on overflow. */
static int64_t
cutoff_time(int64_t now_ms, int64_t age_ms)
{
	int64_t		time;

	return ckd_sub(&time, now_ms, age_ms) ? INT64_MIN : time;
}

/*
 * Returns a ref's retention setting, or if_unset if it has none.  A value that is not positive
 * counts as none; Iceberg's Java library would reject it.
 */
static int64_t
ref_setting(int64_t number, int64_t if_unset)
{
	return number > 0 ? number : if_unset;
}

/* Returns a snapshot's parent, or NULL if it has none or the parent has expired. */
static const SnapshotInfo *
find_parent(const Retention *retention, const SnapshotInfo *info)
{
	return info->has_parent ?
		snapshot_index_find(retention->index, info->parent_id) : NULL;
}

/* Returns the position of an element of the index, which is also that in the parallel arrays. */
static size_t
index_of(const Retention *retention, const SnapshotInfo *info)
{
	const SnapshotIndex *index = retention->index;

	lake_assert(info >= index->snapshots && info < index->snapshots + index->count);
	return (size_t) (info - index->snapshots);
}

static SegmentList
all_segments(const Retention *retention)
{
	return table_segments(retention->arena, retention->table, retention->store, INT64_MIN);
}

/* Tells the caller, if it has asked, one reason why something is retained. */
static void
explain(const Retention *retention, RetentionReason reason)
{
	if (retention->rules->explain != NULL)
		retention->rules->explain(retention->rules->explain_arg, reason);
}

/*
 * Retains a snapshot.  Also tells the caller why, unless it is the current one, which always stays.
 */
static void
keep(Retention *retention, const SnapshotInfo *info, RetentionReason reason)
{
	const LakeSnapshot *current = retention->table->current_snapshot;

	retention->is_kept[index_of(retention, info)] = true;
	if (current == NULL || current->id != info->id)
		explain(retention, reason);
}

static RetentionReason
by_ref(const SnapshotRef *ref)
{
	return (RetentionReason) {.kind = RETAINED_BY_REF, .ref = ref};
}

/* Returns the reason for keeping what is recent for a branch, which may be NULL. */
static RetentionReason
by_age(const SnapshotRef *ref)
{
	if (ref != NULL && ref->max_snapshot_age_ms > 0)
		return by_ref(ref);
	return (RetentionReason) {.kind = RETAINED_BY_AGE};
}

/* Returns the reason for keeping a branch's minimum number of snapshots. */
static RetentionReason
by_count(const SnapshotRef *ref)
{
	if (ref->min_snapshots_to_keep > 0)
		return by_ref(ref);
	return (RetentionReason) {.kind = RETAINED_BY_COUNT};
}

/* Records that a snapshot, which may be NULL, was in use until just before end_ms. */
static void
note_superseded(Retention *retention, const SnapshotInfo *info, int64_t end_ms)
{
	if (info != NULL && retention->times_ms[index_of(retention, info)] < end_ms)
		retention->times_ms[index_of(retention, info)] = end_ms - 1;
}

/*
 * Sets times_ms to the time from which each snapshot's age counts.  That is its commit or, if the
 * caller asks, the last moment before a child or a rollback superseded it.
 */
static void
find_times(Retention *retention)
{
	const SnapshotIndex *index = retention->index;
	const SnapshotLogEntry *log;
	size_t		count;

	retention->times_ms = lake_alloc_array(retention->arena, index->count + 1, sizeof(int64_t));
	for (size_t i = 0; i < index->count; i++)
		retention->times_ms[i] = index->snapshots[i].timestamp_ms;
	if (!retention->rules->ages_when_superseded)
		return;
	for (size_t i = 0; i < index->count; i++)
		note_superseded(retention, find_parent(retention, &index->snapshots[i]),
						index->snapshots[i].timestamp_ms);
	log = iceberg_snapshot_log(retention->arena, retention->table, &count);
	for (size_t i = 1; i < count; i++)
		note_superseded(retention, snapshot_index_find(index, log[i - 1].snapshot_id),
						log[i].timestamp_ms);
}

/* ---- the limit on the number of snapshots ---- */

/*
 * Returns how many of main's newest snapshots are needed to merge all branches.  lineage has main's
 * snapshots, newest first.  A merge must find the common ancestor, and every commit of main since.
 * If that ancestor is the empty table, all are needed.
 */
static size_t
count_needed_by_merges(LakeArena *arena, const LakeTable *table, const SnapshotIndex *index,
					   const SnapshotInfo *const *lineage, size_t length)
{
	size_t	   *depths = lake_alloc_array(arena, index->count, sizeof *depths);
	size_t		ref_count;
	const SnapshotRef *refs = iceberg_refs(arena, table, &ref_count);
	size_t		needed = 0;

	for (size_t i = 0; i < length; i++)
		depths[lineage[i] - index->snapshots] = i + 1;
	for (size_t i = 0; i < ref_count; i++)
	{
		const SnapshotInfo *info = refs[i].is_tag ? NULL :
			snapshot_index_find(index, refs[i].snapshot_id);

		lake_check_interrupts();
		while (info != NULL && depths[info - index->snapshots] == 0)
		{
			if (!info->has_parent && !lineage[length - 1]->has_parent)
				return length;
			/* Mark it as visited, with a depth that main needs anyway. */
			depths[info - index->snapshots] = 1;
			info = info->has_parent ? snapshot_index_find(index, info->parent_id) : NULL;
		}
		if (info != NULL && depths[info - index->snapshots] > needed)
			needed = depths[info - index->snapshots];
	}
	return needed;
}

int64_t
iceberg_limit_cutoff(LakeArena *arena, const LakeTable *table, size_t limit, bool saves_excess)
{
	const SnapshotIndex *index;
	const SnapshotInfo *const *lineage;
	size_t		length;
	size_t		needed;
	int64_t		cutoff = INT64_MAX;

	if (table->current_snapshot == NULL || iceberg_table(table)->snapshot_count <= limit ||
		table_property(arena, table, PROPERTY_MIN_SNAPSHOTS) != NULL)
		return 0;

	/* A clone is merged like a branch, which needs all of its commits. */
	if (!saves_excess &&
		(iceberg_is_clone(table) ||
		 table_property(arena, table, PROPERTY_MAX_SNAPSHOT_AGE) != NULL))
		return 0;
	index = iceberg_index_snapshots(arena, table);
	lineage = snapshot_index_lineage(arena, index, table->current_snapshot->id, &length);
	if (length <= limit)
		return 0;
	needed = saves_excess ? 0 : count_needed_by_merges(arena, table, index, lineage, length);

	/* Take the earliest time, as the clocks of several engines can disagree. */
	for (size_t i = 0; i < limit || i < needed; i++)
	{
		if (lineage[i]->timestamp_ms < cutoff)
			cutoff = lineage[i]->timestamp_ms;
	}
	return cutoff;
}

/*
 * Does the limit on main's snapshots keep a branch from retaining index->snapshots[i] for its age
 * (rule 4)?  It overrides main's own maximum age if the excess is saved, because the segments are
 * then kept for that long.
 */
static bool
is_excess(const Retention *retention, const SnapshotRef *ref, size_t i)
{
	const ExpiryRules *rules = retention->rules;
	bool		has_own_age = ref->max_snapshot_age_ms > 0;
	bool		is_saved = rules->saves_excess && ref == retention->main;

	if (rules->excess_before_ms == 0 || !retention->is_main[i])
		return false;
	if (has_own_age && !is_saved)
		return false;
	return retention->times_ms[i] < rules->excess_before_ms;
}

/* ---- refs ---- */

/* Does a ref that points to the snapshot "head" remain (rule 1)? */
static bool
is_ref_retained(const Retention *retention, const SnapshotRef *ref,
				const SnapshotInfo *head)
{
	int64_t		max_age = ref_setting(ref->max_ref_age_ms,
									  retention->max_ref_age_ms);

	if (names_contain(retention->rules->expired_refs, retention->rules->expired_ref_count,
					  ref->name))
		return false;
	return strcmp(ref->name, "main") == 0 ||
		head->timestamp_ms >= cutoff_time(retention->rules->now_ms, max_age);
}

/* Returns the time before which a branch, which may be NULL, no longer retains snapshots. */
static int64_t
branch_cutoff(const Retention *retention, const SnapshotRef *ref)
{
	if (ref == NULL || ref->max_snapshot_age_ms <= 0)
		return retention->older_than_ms;
	return cutoff_time(retention->rules->now_ms, ref->max_snapshot_age_ms);
}

/*
 * Retains a branch's head (rule 2), its minimum number of snapshots (rule 3), and its further
 * ancestors until one is too old (rule 4).  info is the head.
 */
static void
keep_branch(Retention *retention, const SnapshotRef *ref,
			const SnapshotInfo *info)
{
	int64_t		minimum = ref_setting(ref->min_snapshots_to_keep,
									  retention->retain_last);
	int64_t		older_than = branch_cutoff(retention, ref);

	/* The limit on count guards against a cycle of parents. */
	for (size_t count = 0; info != NULL && count < retention->index->count;
		 count++)
	{
		size_t		i = index_of(retention, info);
		const SnapshotRef *other = retention->kept_by[i];

		if (count == 0)
			keep(retention, info, by_ref(ref));
		else if ((int64_t) count < minimum)
			keep(retention, info, by_count(ref));
		else if (retention->times_ms[i] < older_than || is_excess(retention, ref, i))
			break;
		else
		{
			keep(retention, info, by_age(ref));

			/* A branch with the same maximum age has already done the rest. */
			if (other != NULL && other->max_snapshot_age_ms == ref->max_snapshot_age_ms)
				break;
			retention->kept_by[i] = ref;
		}
		info = find_parent(retention, info);
	}
}

/* Marks a branch's head and ancestors as reachable, which excludes them from rule 6. */
static void
mark_ancestors(Retention *retention, const SnapshotInfo *info)
{
	while (info != NULL && !retention->is_reachable[index_of(retention, info)])
	{
		retention->is_reachable[index_of(retention, info)] = true;
		info = find_parent(retention, info);
	}
}

/*
 * Retains a branch's unmerged commits and their base (rule 5).  It retains nothing if the branch's
 * own maximum age lets one of those commits expire, because a merge is then impossible anyway.
 * keep_branch() must have run for the branch.
 */
static void
keep_unmerged(Retention *retention, const SnapshotRef *ref)
{
	LakeArena  *scratch = lake_arena_create(retention->arena, "lake branch");
	size_t		length;
	const SnapshotInfo *const *lineage =
	snapshot_index_lineage(scratch, retention->index, ref->snapshot_id, &length);
	size_t		count = 0;
	bool		can_merge = branch_base_locate(scratch, retention->table, ref->name, lineage,
											   length, &count);

	for (size_t i = 0; can_merge && i < count; i++)
	{
		size_t		at = index_of(retention, lineage[i]);

		/* Stop where another engine has fast-forwarded main. */
		if (retention->is_main[at])
			count = i;
		else
			can_merge = retention->is_kept[at] || ref->max_snapshot_age_ms <= 0;
	}
	for (size_t i = 0; can_merge && i <= count && i < length; i++)
		keep(retention, lineage[i], by_ref(ref));
	lake_arena_destroy(scratch);
}

/*
 * Decides which refs expire (rule 1), and retains the snapshots that the others need (rules 2 to
 * 5).
 */
static void
keep_refs(Retention *retention)
{
	retention->kept_by = lake_alloc_array(retention->arena, retention->index->count,
										  sizeof *retention->kept_by);
	for (size_t i = 0; i < retention->ref_count; i++)
	{
		const SnapshotRef *ref = &retention->refs[i];
		const SnapshotInfo *head =
			snapshot_index_find(retention->index, ref->snapshot_id);

		lake_check_interrupts();
		retention->is_ref_expired[i] = head == NULL ||
			!is_ref_retained(retention, ref, head);
		if (retention->is_ref_expired[i])
			continue;
		if (ref->is_tag)
			keep(retention, head, by_ref(ref));
		else
		{
			keep_branch(retention, ref, head);
			mark_ancestors(retention, head);
		}
		if (!ref->is_tag && ref != retention->main &&
			branch_has_base(retention->arena, retention->table, ref->name))
			keep_unmerged(retention, ref);
	}
}

/* Retains the recent snapshots that no branch reaches (rule 6).  keep_refs() must have run. */
static void
keep_recent_unreachable(Retention *retention)
{
	for (size_t i = 0; i < retention->index->count; i++)
	{
		if (!retention->is_reachable[i] &&
			retention->times_ms[i] >= retention->older_than_ms)
			keep(retention, &retention->index->snapshots[i], by_age(NULL));
	}
}

/*
 * Retains the former head of each recently merged branch (rule 9).  The merge has superseded that
 * snapshot, which may be much older.  Only the merge's summary says so, and parsing summaries is
 * slow.  So this runs last, and only if some unreachable snapshot would expire.
 */
static void
keep_merged_heads(Retention *retention)
{
	const SnapshotIndex *index = retention->index;
	bool		loses_unreachable = false;
	SnapshotIterator *iterator;
	LakeArena  *scratch;
	const SnapshotInfo *info;

	for (size_t i = 0; i < index->count; i++)
		loses_unreachable |= !retention->is_kept[i] && !retention->is_reachable[i];
	if (!loses_unreachable || !retention->rules->ages_when_superseded)
		return;
	iterator = iceberg_snapshots(retention->arena, retention->table, NULL, true);
	scratch = lake_arena_create(retention->arena, "lake snapshot");
	for (; (info = snapshot_iterator_next(iterator, scratch)) != NULL; lake_arena_reset(scratch))
	{
		const SnapshotInfo *head;
		CommitRange merged;
		int			position = 0;

		if (info->timestamp_ms >= retention->older_than_ms &&
			snapshot_summary_value(info, SUMMARY_MERGED_BRANCH) != NULL &&
			snapshot_next_picked(info, &position, &merged) &&
			(head = snapshot_index_find(index, merged.last_id)) != NULL)
			keep(retention, head, by_age(NULL));
	}
}

/*
 * Retains the snapshots of main on which recent changes outside main are based (rule 7).  A merge
 * or cherry-pick of the changes needs that base, and in an idle table it is old even if they are
 * new.  An explicit cutoff is taken literally.  Rules 2 to 6 must have been applied.
 */
static void
keep_recent_bases(Retention *retention)
{
	const SnapshotIndex *index = retention->index;
	const bool *is_main = retention->is_main;

	if (retention->rules->older_than_ms != EXPIRY_BY_PROPERTY)
		return;
	for (size_t i = 0; i < index->count; i++)
	{
		const SnapshotInfo *info = &index->snapshots[i];
		const SnapshotInfo *parent = find_parent(retention, info);
		bool		leaves_main = !is_main[i] && parent != NULL &&
			is_main[index_of(retention, parent)];
		bool		is_recent = info->timestamp_ms >= retention->older_than_ms;

		if (leaves_main && is_recent && retention->is_kept[i])
			keep(retention, parent, by_age(NULL));
	}
}

/* Retains the snapshots that the caller protects, by time or by id (rule 8). */
static void
keep_protected(Retention *retention)
{
	const ExpiryRules *rules = retention->rules;

	for (size_t i = 0; rules->keep_since_ms != 0 && i < retention->index->count; i++)
	{
		if (retention->times_ms[i] >= rules->keep_since_ms)
			retention->is_kept[i] = true;
	}
	for (int i = 0; i < rules->kept_count; i++)
	{
		const SnapshotInfo *info = snapshot_index_find(retention->index, rules->kept[i]);
		RetentionReason reason = {.kind = RETAINED_BY_ID, .id = rules->kept[i]};

		/* If only a segment has the snapshot, rule 13 keeps it. */
		if (info != NULL)
			keep(retention, info, reason);
		else if (rules->explain != NULL &&
				 segments_find(all_segments(retention), reason.id) != NULL)
			explain(retention, reason);
	}
}

/* ---- history segments ---- */

/*
 * Returns the time before which segments no longer retain snapshots.  That is main's cutoff, or the
 * caller's save_since_ms if that is earlier.
 */
static int64_t
segment_cutoff(const Retention *retention)
{
	int64_t		cutoff = branch_cutoff(retention, retention->main);
	int64_t		saved = retention->rules->save_since_ms;

	return saved != 0 && saved < cutoff ? saved : cutoff;
}

/*
 * Lists the commits of main that move into new segments (rule 11), oldest first.  They range from
 * the newest one that expires back to the segments' cutoff.  The range includes any that also stay
 * in the metadata, such as tagged ones, so that dropping a tag leaves no gap.
 */
static void
list_saved(const Retention *retention, Expiry *expiry)
{
	int64_t		older_than = segment_cutoff(retention);
	size_t		length;
	const SnapshotInfo *const *lineage =
	snapshot_index_lineage(retention->arena, retention->index, retention->main->snapshot_id,
						   &length);
	SavedSnapshot *saved = lake_alloc_array(retention->arena, length + 1, sizeof *saved);

	saved += length;
	for (size_t i = 1; i < length; i++)
	{
		size_t		at = index_of(retention, lineage[i]);

		if (expiry->saved_count == 0 && retention->is_kept[at])
			continue;
		if (retention->times_ms[at] < older_than || retention->times_ms[at] == INT64_MAX)
			break;
		*--saved = (SavedSnapshot) {lineage[i]->id, retention->times_ms[at] + 1};
		expiry->saved_count++;
	}
	expiry->saved = saved;
}

/*
 * Returns how many of the first count segments can expire.  The others end after the cutoff, or
 * hold some of the "wanted" newest snapshots.
 */
static size_t
count_unwanted(SegmentList segments, size_t count, int64_t cutoff, int64_t wanted)
{
	while (count > 0 && (wanted > 0 || segments.items[count - 1].until_ms > cutoff))
		wanted -= (int64_t) segments.items[--count].count;
	return count;
}

/*
 * Returns how many of the oldest segments can expire as far as a branch with its own retention is
 * concerned.  Segments hold its ancestors if it began in one of them, or got that retention after
 * they were written.  If it needs none of those, it has no objection to any segment.
 */
static size_t
count_unwanted_by_branch(const Retention *retention, SegmentList segments, const SnapshotRef *ref)
{
	size_t		length;
	const SnapshotInfo *const *lineage =
	snapshot_index_lineage(retention->arena, retention->index, ref->snapshot_id, &length);
	int64_t		wanted = ref_setting(ref->min_snapshots_to_keep, 0) - (int64_t) length;
	const HistorySegment *fork = NULL;
	size_t		ancestor_segments;
	size_t		count;

	/* Find the segment in which the branch's history continues. */
	if (length > 0 && lineage[length - 1]->has_parent)
		fork = segments_find(segments, lineage[length - 1]->parent_id);
	if (fork == NULL)
		return segments.count;
	ancestor_segments = (size_t) (fork - segments.items) + 1;

	/* Count only one commit of that segment; the others may follow the fork. */
	if (wanted > 0)
		wanted += (int64_t) fork->count - 1;
	count = count_unwanted(segments, ancestor_segments, branch_cutoff(retention, ref), wanted);
	return count < ancestor_segments ? count : segments.count;
}

/* Returns how many of the oldest segments expire, given the time before which they do (rule 12). */
static size_t
count_expired_segments(const Retention *retention, SegmentList segments, int64_t cutoff)
{
	const ExpiryRules *rules = retention->rules;
	int64_t		wanted = retention->main == NULL ? 0 :
		ref_setting(retention->main->min_snapshots_to_keep, retention->retain_last);
	size_t		count;

	/* Keep what main needs for its minimum count, beyond the metadata. */
	for (size_t i = 0; i < retention->index->count; i++)
		wanted -= retention->is_main[i];
	if (wanted > 0 && segments.count > 0)
		explain(retention, by_count(retention->main));
	count = count_unwanted(segments, segments.count, cutoff, wanted);

	/* Keep what the branches with settings of their own need. */
	for (size_t i = 0; i < retention->ref_count && count > 0; i++)
	{
		const SnapshotRef *ref = &retention->refs[i];
		size_t		unwanted;

		if (ref == retention->main || ref->is_tag || retention->is_ref_expired[i] ||
			(ref->max_snapshot_age_ms <= 0 && ref->min_snapshots_to_keep <= 0))
			continue;
		unwanted = count_unwanted_by_branch(retention, segments, ref);
		if (unwanted < segments.count)
			explain(retention, by_ref(ref));
		count = unwanted < count ? unwanted : count;
	}

	/* Keep the segments whose logs cover the caller's times. */
	for (size_t i = 0; i < rules->kept_time_count; i++)
	{
		SegmentList unwanted = {.count = count, .items = segments.items};
		const HistorySegment *kept = segments_find_time(unwanted, rules->kept_times[i]);

		if (kept != NULL && kept->log_from_ms <= rules->kept_times[i])
			count = (size_t) (kept - segments.items);
	}
	return count;
}

/*
 * Lists the protected snapshots that are not in the metadata and whose segment expires (rule 13).
 * They are restored because keeping their segment would keep all later ones too.
 */
static void
list_restored(const Retention *retention, Expiry *expiry)
{
	const ExpiryRules *rules = retention->rules;
	int64_t    *ids = lake_alloc_array(retention->arena, (size_t) rules->kept_count + 1,
									   sizeof *ids);

	for (int i = 0; i < rules->kept_count; i++)
	{
		bool		is_lost = snapshot_index_find(retention->index, rules->kept[i]) == NULL &&
			segments_find(expiry->segments, rules->kept[i]) != NULL;

		for (int j = 0; j < expiry->restored_count; j++)
			is_lost &= ids[j] != rules->kept[i];
		if (is_lost)
			ids[expiry->restored_count++] = rules->kept[i];
	}
	expiry->restored = ids;
}

/* Lists the segments that expire (rules 12 and 14), and the snapshots to restore from them. */
static void
list_segments(const Retention *retention, Expiry *expiry)
{
	int64_t		cutoff = segment_cutoff(retention);
	SegmentList all;

	if (retention->rules->keep_since_ms != 0 && retention->rules->keep_since_ms < cutoff)
		cutoff = retention->rules->keep_since_ms;
	if (retention->rules->explain != NULL &&
		table_segments(retention->arena, retention->table, retention->store, cutoff).count > 0)
		explain(retention, by_age(retention->main));

	/* Avoid reading the index if even the oldest segment is recent. */
	if (segment_index_first_end(retention->table) > cutoff && !retention->rules->discards_lost)
		return;
	all = all_segments(retention);
	expiry->segments.items = all.items;
	expiry->segments.count = count_expired_segments(retention, all, cutoff);
	lake_assert(expiry->segments.count <= all.count);

	/*
	 * Apply rule 14.  Lost segments are older than all others, but their own
	 * times are unknown.
	 */
	if (all.has_lost_pages)
	{
		bool		is_next_expired = expiry->segments.count > 0;
		bool		are_all_too_old = all.count == 0 &&
			segment_index_last_end(retention->table) <= cutoff;

		expiry->discards_lost = retention->rules->discards_lost || is_next_expired ||
			are_all_too_old;
	}
	for (size_t i = 0; i < expiry->segments.count; i++)
	{
		if (expiry->newest_ms < all.items[i].last.timestamp_ms)
			expiry->newest_ms = all.items[i].last.timestamp_ms;
	}
	list_restored(retention, expiry);
}

/* ---- explicitly named snapshots ---- */

/*
 * Returns a quoted, comma-separated list of the retained refs that point to
 * the snapshot, or NULL if there are none.
 */
static const char *
referencing_refs(const Retention *retention, int64_t id)
{
	LakeBuffer	names;

	buffer_init(&names, retention->arena);
	for (size_t i = 0; i < retention->ref_count; i++)
	{
		if (!retention->is_ref_expired[i] && retention->refs[i].snapshot_id == id)
			buffer_printf(&names, "%s\"%s\"", names.len == 0 ? "" : ", ",
						  retention->refs[i].name);
	}
	if (names.len == 0)
		return NULL;
	return buffer_cstring(&names);
}

/*
 * Expires the snapshots that the caller has named (rule 10).  If a remaining ref points to one,
 * this describes that in expiry and returns false.  Throws if one does not exist or is in a
 * segment.
 */
static bool
expire_named(Retention *retention, Expiry *expiry)
{
	const ExpiryRules *rules = retention->rules;

	for (int i = 0; i < rules->named_count; i++)
	{
		const SnapshotInfo *info =
			snapshot_index_find(retention->index, rules->named[i]);

		if (segments_find(all_segments(retention), rules->named[i]) != NULL)
			lake_throw_hint(LAKE_ERROR_UNSUPPORTED, "Use older_than instead.",
							"cannot expire snapshot %lld alone, because it is in a history segment",
							(long long) rules->named[i]);
		if (info == NULL)
			resolve_throw_no_snapshot(retention->arena, retention->table, rules->named[i]);
		expiry->needed_by = referencing_refs(retention, rules->named[i]);
		if (expiry->needed_by != NULL)
		{
			expiry->needed_id = rules->named[i];
			return false;
		}
		retention->is_kept[index_of(retention, info)] = false;
	}
	return true;
}

/* ---- the result ---- */

/* Orders pointers to snapshots by commit time, and then by id. */
static int
compare_times(const void *a, const void *b)
{
	const SnapshotInfo *left = *(const SnapshotInfo *const *) a;
	const SnapshotInfo *right = *(const SnapshotInfo *const *) b;

	if (left->timestamp_ms != right->timestamp_ms)
		return left->timestamp_ms > right->timestamp_ms ? 1 : -1;
	return (left->id > right->id) - (left->id < right->id);
}

/* Lists the snapshots that no rule retains, oldest first. */
static void
list_snapshots(const Retention *retention, Expiry *expiry)
{
	const SnapshotIndex *index = retention->index;
	const SnapshotInfo **expired =
		lake_alloc_array(retention->arena, index->count + 1, sizeof *expired);
	int64_t    *ids;
	int			count = 0;

	for (size_t i = 0; i < index->count; i++)
	{
		if (!retention->is_kept[i])
			expired[count++] = &index->snapshots[i];
	}
	if (count == 0)
		return;
	lake_sort(expired, (size_t) count, sizeof *expired, compare_times);
	ids = lake_alloc_array(retention->arena, (size_t) count, sizeof *ids);
	for (int i = 0; i < count; i++)
		ids[i] = expired[i]->id;
	expiry->snapshot_count = count;
	expiry->snapshots = ids;
	expiry->newest_ms = expired[count - 1]->timestamp_ms;
}

/* Is the snapshot that a ref points to retained? */
static bool
keeps_head(const Retention *retention, const SnapshotRef *ref)
{
	const SnapshotInfo *head = snapshot_index_find(retention->index, ref->snapshot_id);

	return head != NULL && retention->is_kept[index_of(retention, head)];
}

/* Lists the names of the refs that expire. */
static void
list_refs(const Retention *retention, Expiry *expiry)
{
	const char **names = lake_alloc_array(retention->arena,
										  retention->ref_count + 1,
										  sizeof *names);

	for (size_t i = 0; i < retention->ref_count; i++)
	{
		lake_assert(retention->is_ref_expired[i] || keeps_head(retention, &retention->refs[i]));
		if (retention->is_ref_expired[i])
			names[expiry->ref_count++] = retention->refs[i].name;
	}
	expiry->refs = names;
}

/* Are all snapshots in the metadata that the caller protects retained (rule 8)? */
static bool
keeps_protected(const Retention *retention)
{
	const ExpiryRules *rules = retention->rules;

	for (int i = 0; i < rules->kept_count; i++)
	{
		const SnapshotInfo *info = snapshot_index_find(retention->index, rules->kept[i]);

		if (info != NULL && !retention->is_kept[index_of(retention, info)])
			return false;
	}
	for (size_t i = 0; rules->keep_since_ms != 0 && i < retention->index->count; i++)
	{
		if (retention->index->snapshots[i].timestamp_ms >= rules->keep_since_ms &&
			!retention->is_kept[i])
			return false;
	}
	return true;
}

const Expiry *
iceberg_find_expired(LakeArena *arena, ObjectStore *store, const LakeTable *table,
					 const ExpiryRules *rules)
{
	Retention	retention = {.arena = arena, .store = store, .table = table, .rules = rules};
	Expiry	   *expiry = lake_alloc(arena, sizeof *expiry);
	const LakeSnapshot *head = table->current_snapshot;
	int64_t		max_age = iceberg_property_int64(table, PROPERTY_MAX_SNAPSHOT_AGE, 0,
												 DEFAULT_MAX_SNAPSHOT_AGE_MS);
	int64_t		minimum = iceberg_property_int64(table, PROPERTY_MIN_SNAPSHOTS, 0, 1);

	retention.older_than_ms = rules->older_than_ms != EXPIRY_BY_PROPERTY ?
		rules->older_than_ms : cutoff_time(rules->now_ms, max_age);
	retention.retain_last = rules->retain_last > 0 ? rules->retain_last :
		minimum;
	retention.max_ref_age_ms = iceberg_property_int64(table, PROPERTY_MAX_REF_AGE, 0, INT64_MAX);
	retention.index = iceberg_index_snapshots(arena, table);
	retention.refs = iceberg_refs(arena, table, &retention.ref_count);
	retention.main = snapshot_refs_find(retention.refs, retention.ref_count, "main");
	retention.is_kept = lake_alloc_array(arena, retention.index->count + 1,
										 sizeof(bool));
	retention.is_reachable = lake_alloc_array(arena, retention.index->count + 1,
											  sizeof(bool));
	retention.is_ref_expired = lake_alloc_array(arena, retention.ref_count + 1,
												sizeof(bool));
	retention.is_main = snapshot_index_ancestors(arena, retention.index,
												 head == NULL ? -1 : head->id);
	find_times(&retention);

	/* Rules 1 to 10.  Some passes use the flags that earlier ones have set. */
	keep_refs(&retention);
	keep_recent_unreachable(&retention);
	keep_recent_bases(&retention);
	keep_protected(&retention);
	keep_merged_heads(&retention);
	if (!expire_named(&retention, expiry))
		return expiry;
	lake_assert(rules->named_count > 0 || keeps_protected(&retention));

	list_snapshots(&retention, expiry);
	list_refs(&retention, expiry);

	/* Rules 11 to 14 */
	if (rules->saves_excess && rules->excess_before_ms != 0)
		list_saved(&retention, expiry);
	/* The segment writer runs only if some snapshot leaves the metadata. */
	lake_assert(expiry->saved_count == 0 || expiry->snapshot_count > 0);
	list_segments(&retention, expiry);
	return expiry;
}

bool
iceberg_allows_deletion(const LakeTable *table)
{
	/* A clone sets gc.enabled to false only to restrain other engines. */
	return iceberg_is_clone(table) || iceberg_property_bool(table, "gc.enabled", true);
}
