/*
 * Selecting the snapshots and refs to expire.
 *
 * Expired refs are identified first. Each remaining ref retains its snapshot,
 * and a branch also retains ancestors according to its age and count
 * settings. Snapshots that no ref reaches, such as staged or rolled-back
 * ones, are retained by age alone.  A branch with a recorded base also keeps what its merge needs.
 *
 * The caller can also limit the number of snapshots of main.  The excess then moves into a
 * history segment, or expires early.  Other snapshots may hold rows that have yet to be published.
 *
 * Iceberg spec, "Snapshot Retention Policy".
 */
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
	int64_t		older_than_ms;
	int64_t		retain_last;
	int64_t		max_ref_age_ms;
	const SnapshotIndex *index;
	/* arrays parallel to index->snapshots */
	int64_t    *times_ms;		/* the time from which age is measured */
	bool	   *is_kept;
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

	return __builtin_sub_overflow(now_ms, age_ms, &time) ? INT64_MIN : time;
}

/* Treats a non-positive setting, which Java would reject, as unset. */
static int64_t
ref_setting(int64_t number, int64_t if_unset)
{
	return number > 0 ? number : if_unset;
}

/* Returns NULL if the snapshot has no parent or the parent has expired. */
static const SnapshotInfo *
find_parent(const Retention *retention, const SnapshotInfo *info)
{
	return info->has_parent ?
		snapshot_index_find(retention->index, info->parent_id) : NULL;
}

static size_t
index_of(const Retention *retention, const SnapshotInfo *info)
{
	return (size_t) (info - retention->index->snapshots);
}

static SegmentList
all_segments(const Retention *retention)
{
	return table_segments(retention->arena, retention->table, retention->store, INT64_MIN);
}

static void
explain(const Retention *retention, RetentionReason reason)
{
	if (retention->rules->explain != NULL)
		retention->rules->explain(retention->rules->explain_arg, reason);
}

/* Retains a snapshot, and tells the caller why. */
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
	return ref != NULL && ref->max_snapshot_age_ms > 0 ? by_ref(ref) :
		(RetentionReason) {.kind = RETAINED_BY_AGE};
}

/* Returns the reason for keeping a branch's minimum number of snapshots. */
static RetentionReason
by_count(const SnapshotRef *ref)
{
	return ref->min_snapshots_to_keep > 0 ? by_ref(ref) :
		(RetentionReason) {.kind = RETAINED_BY_COUNT};
}

/* Notes that a snapshot, which may be NULL, was in use until just before end_ms. */
static void
note_superseded(Retention *retention, const SnapshotInfo *info, int64_t end_ms)
{
	if (info != NULL && retention->times_ms[index_of(retention, info)] < end_ms)
		retention->times_ms[index_of(retention, info)] = end_ms - 1;
}

/* Sets times_ms.  A snapshot is superseded by its children, or by a rollback. */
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
 * Returns how many of main's newest snapshots are needed to merge all branches.  A merge must
 * find the common ancestor, and every commit of main since.  The ancestor can be the empty table.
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

	/* The clocks of several engines need not agree. */
	for (size_t i = 0; i < limit || i < needed; i++)
	{
		if (lineage[i]->timestamp_ms < cutoff)
			cutoff = lineage[i]->timestamp_ms;
	}
	return cutoff;
}

/* Does the limit keep a branch from retaining index->snapshots[i] for its age? */
static bool
is_excess(const Retention *retention, const SnapshotRef *ref, size_t i)
{
	const ExpiryRules *rules = retention->rules;

	/* Segments are kept for as long as main asks. */
	return rules->excess_before_ms != 0 && retention->is_main[i] &&
		(ref->max_snapshot_age_ms <= 0 || (rules->saves_excess && ref == retention->main)) &&
		retention->times_ms[i] < rules->excess_before_ms;
}

/* ---- refs ---- */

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
	return ref == NULL || ref->max_snapshot_age_ms <= 0 ? retention->older_than_ms :
		cutoff_time(retention->rules->now_ms, ref->max_snapshot_age_ms);
}

/*
 * Retains a branch's snapshots, newest first, until one is both too old and
 * beyond the minimum count.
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

/* Marks a branch's ancestors, so that only branch rules can retain them. */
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
 * Retains a branch's unmerged commits and their base.  If its own maximum age removes one of them,
 * it cannot be merged anyway.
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

		/* Another engine has fast-forwarded main. */
		if (retention->is_main[at])
			count = i;
		else
			can_merge = retention->is_kept[at] || ref->max_snapshot_age_ms <= 0;
	}
	for (size_t i = 0; can_merge && i <= count && i < length; i++)
		keep(retention, lineage[i], by_ref(ref));
	lake_arena_destroy(scratch);
}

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
 * A merge supersedes the head of the merged branch, which may be much older.  Only the summary of
 * the merge says so, and summaries are not parsed unless such a head might expire.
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
 * A merge or cherry-pick needs the snapshot of main that its changes are based on.  In an idle
 * table, that is old even if the changes are new.  An explicit cutoff is taken literally.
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
		const SnapshotInfo *parent = find_parent(retention, &index->snapshots[i]);

		if (parent != NULL && is_main[index_of(retention, parent)] && !is_main[i] &&
			retention->is_kept[i] && index->snapshots[i].timestamp_ms >= retention->older_than_ms)
			keep(retention, parent, by_age(NULL));
	}
}

/* Retains the snapshots that the caller protects. */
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

		/* list_restored() keeps one that only a segment has. */
		if (info != NULL)
			keep(retention, info, reason);
		else if (rules->explain != NULL &&
				 segments_find(all_segments(retention), reason.id) != NULL)
			explain(retention, reason);
	}
}

/* ---- history segments ---- */

/* Returns the time before which segments no longer retain snapshots. */
static int64_t
segment_cutoff(const Retention *retention)
{
	int64_t		cutoff = branch_cutoff(retention, retention->main);
	int64_t		saved = retention->rules->save_since_ms;

	return saved != 0 && saved < cutoff ? saved : cutoff;
}

/* Lists the excess.  It has no gaps for tagged snapshots, whose tags may be dropped. */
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
 * Returns how many of the first count segments end before a time, and are beyond the "wanted"
 * newest snapshots.
 */
static size_t
count_unwanted(SegmentList segments, size_t count, int64_t cutoff, int64_t wanted)
{
	while (count > 0 && (wanted > 0 || segments.items[count - 1].until_ms > cutoff))
		wanted -= (int64_t) segments.items[--count].count;
	return count;
}

/*
 * Returns how many of the oldest segments a branch with its own retention does not need.  They
 * hold its ancestors if it began in one of them, or got that retention after they were written.
 */
static size_t
count_unwanted_by_branch(const Retention *retention, SegmentList segments, const SnapshotRef *ref)
{
	size_t		length;
	const SnapshotInfo *const *lineage =
	snapshot_index_lineage(retention->arena, retention->index, ref->snapshot_id, &length);
	const HistorySegment *fork = length == 0 || !lineage[length - 1]->has_parent ? NULL :
		segments_find(segments, lineage[length - 1]->parent_id);
	size_t		end = fork == NULL ? 0 : (size_t) (fork - segments.items) + 1;
	int64_t		wanted = ref_setting(ref->min_snapshots_to_keep, 0) - (int64_t) length;
	size_t		count;

	/* All of that segment's other commits may be later than the branch. */
	if (fork != NULL && wanted > 0)
		wanted += (int64_t) fork->count - 1;
	count = count_unwanted(segments, end, branch_cutoff(retention, ref), wanted);
	return count < end ? count : segments.count;
}

/* Returns how many of the oldest segments end before a time, and are not needed otherwise. */
static size_t
count_expired_segments(const Retention *retention, SegmentList segments, int64_t cutoff)
{
	const ExpiryRules *rules = retention->rules;
	int64_t		wanted = retention->main == NULL ? 0 :
		ref_setting(retention->main->min_snapshots_to_keep, retention->retain_last);
	size_t		count;

	for (size_t i = 0; i < retention->index->count; i++)
		wanted -= retention->is_main[i];
	if (wanted > 0 && segments.count > 0)
		explain(retention, by_count(retention->main));
	count = count_unwanted(segments, segments.count, cutoff, wanted);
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
	for (size_t i = 0; i < rules->kept_time_count; i++)
	{
		SegmentList unwanted = {.count = count, .items = segments.items};
		const HistorySegment *kept = segments_find_time(unwanted, rules->kept_times[i]);

		if (kept != NULL && kept->log_from_ms <= rules->kept_times[i])
			count = (size_t) (kept - segments.items);
	}
	return count;
}

/* Keeping the segment of such a snapshot would keep all later ones too. */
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
	if (segment_index_first_end(retention->table) > cutoff && !retention->rules->discards_lost)
		return;
	all = all_segments(retention);
	expiry->segments.items = all.items;
	expiry->segments.count = count_expired_segments(retention, all, cutoff);
	lake_assert(expiry->segments.count <= all.count);

	/*
	 * Lost segments are older than all others, but their own times are
	 * unknown.
	 */
	expiry->discards_lost = all.has_lost_pages &&
		(retention->rules->discards_lost || expiry->segments.count > 0 ||
		 (all.count == 0 && segment_index_last_end(retention->table) <= cutoff));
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

/* Expires the named snapshots. Returns false if a ref retains one. */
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

static int
compare_times(const void *a, const void *b)
{
	const SnapshotInfo *left = *(const SnapshotInfo *const *) a;
	const SnapshotInfo *right = *(const SnapshotInfo *const *) b;

	if (left->timestamp_ms != right->timestamp_ms)
		return left->timestamp_ms > right->timestamp_ms ? 1 : -1;
	return (left->id > right->id) - (left->id < right->id);
}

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

/* Does a ref that stays keep its snapshot? */
static bool
keeps_head(const Retention *retention, const SnapshotRef *ref)
{
	const SnapshotInfo *head = snapshot_index_find(retention->index, ref->snapshot_id);

	return head != NULL && retention->is_kept[index_of(retention, head)];
}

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
	keep_refs(&retention);
	keep_recent_unreachable(&retention);
	keep_recent_bases(&retention);
	keep_protected(&retention);
	keep_merged_heads(&retention);
	if (!expire_named(&retention, expiry))
		return expiry;
	list_snapshots(&retention, expiry);
	list_refs(&retention, expiry);
	if (rules->saves_excess && rules->excess_before_ms != 0)
		list_saved(&retention, expiry);
	list_segments(&retention, expiry);
	return expiry;
}

bool
iceberg_allows_deletion(const LakeTable *table)
{
	/* A clone sets gc.enabled to false only to restrain other engines. */
	return iceberg_is_clone(table) || iceberg_property_bool(table, "gc.enabled", true);
}
