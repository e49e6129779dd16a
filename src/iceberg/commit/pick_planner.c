/*
 * Planning a cherry-pick or a merge in a tree of snapshots.
 *
 * Files are added again only for a single commit.  Iceberg's Java library spares the files of an
 * expired snapshot if a cherry-pick names it as its source, and a summary can name only one.
 */
#include "data/conflict/recorded_reads.h"
#include "iceberg/commit/cherrypick.h"
#include "iceberg/commit/expired_picks.h"
#include "iceberg/commit/pick_history.h"
#include "iceberg/commit/pick_planner.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/update/branch_base.h"
#include "runtime/assertion.h"
#include "table/lineage/lineage.h"
#include "table/lineage/rolled_back.h"

typedef struct PickPlanner
{
	LakeArena  *arena;
	const LakeTable *table;
	ObjectStore *store;
	const PickRequest *request;
	PickPlan   *plan;
	PickHistory history;
	const SnapshotInfo *const *source;	/* retained ancestors, newest first */
	size_t		source_count;

	/* The numbers of commits on either side since the common ancestor */
	size_t		ahead;
	size_t		behind;
	size_t		count;			/* of the source's commits that are applied */
	bool		is_detached;	/* does only the record show the base? */
} PickPlanner;

/* Makes a conflict, which may be NULL, the plan's obstacle, unless that already has one. */
static void
set_obstacle(PickPlan *plan, const Conflict *conflict)
{
	if (conflict == NULL || plan->obstacle != NULL)
		return;
	plan->obstacle = conflict->text;
	plan->hint = conflict->hint;
}

/*
 * Returns a clause that says why a lineage does not reach further back than its last element, or
 * NULL if it goes back to the empty table.
 */
static const char *
describe_gap(const PickPlanner *planner, const SnapshotInfo *const *lineage, size_t count)
{
	LakeArena  *arena = planner->arena;
	const SnapshotInfo *oldest = count == 0 ? NULL : lineage[count - 1];

	if (oldest == NULL || table_was_empty_before(arena, planner->table, planner->store, oldest))
		return NULL;
	if (snapshot_starts_empty(oldest))
		return lake_printf(arena, "snapshot %lld starts a new history, as REPLACE TABLE does",
						   (long long) oldest->id);
	if (oldest->has_parent)
		return lake_printf(arena, "snapshot %lld has expired", (long long) oldest->parent_id);
	return lake_printf(arena, "the parent of snapshot %lld has expired", (long long) oldest->id);
}

/*
 * Returns a clause that says why the common ancestor of the two sides is unknown, or NULL if it is
 * known.  The empty table counts as a common ancestor.
 */
static const char *
find_gap(const PickPlanner *planner)
{
	const char *gap;

	if (planner->ahead < planner->source_count || planner->history.count == 0)
		return NULL;
	gap = describe_gap(planner, planner->source, planner->source_count);
	return gap != NULL ? gap :
		describe_gap(planner, planner->history.target, planner->history.count);
}

/*
 * Reads the history of both sides for a period, and counts their commits since the common ancestor.
 */
static void
read_period(PickPlanner *planner, HistoryPeriod period)
{
	const PickRequest *request = planner->request;
	PickHistory *history = &planner->history;

	*history = pick_history_read(planner->arena, planner->table, planner->store, period,
								 request->target_id);
	planner->source = snapshot_index_lineage(planner->arena, history->index, request->source_id,
											 &planner->source_count);
	planner->ahead = planner->source_count;
	planner->behind = history->count;
	while (planner->ahead > 0 && planner->behind > 0 &&
		   planner->source[planner->ahead - 1] == history->target[planner->behind - 1])
	{
		planner->ahead--;
		planner->behind--;
	}
}

/* Reads enough history segments to reach the common ancestor, and every commit to be applied. */
static void
read_history(PickPlanner *planner)
{
	LakeArena  *arena = planner->arena;
	CommitRange range = {planner->request->first_id, planner->request->source_id};
	HistoryPeriod period = history_period_of(arena, planner->table, planner->store, range);

	read_period(planner, period);
	if (find_gap(planner) != NULL &&
		table_segments(arena, planner->table, planner->store, INT64_MIN).count > 0)
	{
		period.with_earlier = true;
		read_period(planner, period);
	}

	/*
	 * For a merge, extend the period to the oldest unmerged commit in a
	 * segment.
	 */
	for (size_t i = planner->ahead; range.first_id == -1 && i-- > 0;)
	{
		if (planner->source[i]->segment == NULL)
			continue;
		period.since_ms = planner->source[i]->timestamp_ms;
		read_period(planner, period);
		break;
	}
}

/* ---- choosing the commits ---- */

/*
 * Selects the commits that a cherry-pick applies, from first_id through source_id.  Sets an
 * obstacle if the former is not a known ancestor of the latter.
 */
static void
select_range(PickPlanner *planner)
{
	const PickRequest *request = planner->request;
	const char *gap = describe_gap(planner, planner->source, planner->source_count);
	const char *reason = gap == NULL ? "" : lake_printf(planner->arena, ", and %s", gap);

	while (planner->count < planner->source_count)
	{
		if (planner->source[planner->count++]->id == request->first_id)
			return;
	}
	planner->plan->obstacle =
		lake_printf(planner->arena, "Snapshot %lld is not a known ancestor of snapshot %lld%s.",
					(long long) request->first_id, (long long) request->source_id, reason);
	planner->plan->hint = HINT_PICK_RANGE;
}

/* Has the target cherry-picked or merged a commit, and not reverted that? */
static bool
is_in_effect(const PickHistory *history, const ExpiredPicks *expired, const SnapshotInfo *info)
{
	const AppliedChange *change = applied_changes_find(&history->applied, info->id);
	size_t		position;

	if (change == NULL)
		return snapshot_ids_contain(&expired->lasting_ids, info->id);

	/* applied_by is one of history->target, so it has a valid position. */
	position = pick_history_position(history, change->applied_by->id);
	return pick_history_find_revert(history, position, position) == NULL;
}

/*
 * Leaves out the oldest of the selected commits while they are in effect, or have only filled the
 * newer columns of a branch that began at earlier rows.  The target has its own values for those.
 */
static void
skip_superfluous(PickPlanner *planner)
{
	ExpiredPicks expired = expired_picks_read(planner->table, &planner->history);

	for (; planner->count > 0; planner->count--)
	{
		const SnapshotInfo *info = planner->source[planner->count - 1];

		if (!is_in_effect(&planner->history, &expired, info) &&
			snapshot_summary_value(info, SUMMARY_REFILLED) == NULL)
			break;
	}
}

/*
 * Returns the position of the newest of the source's unmerged commits that main has rolled back, or
 * planner->ahead if there is none.
 */
static size_t
find_rolled_back(const PickPlanner *planner)
{
	const PickHistory *history = &planner->history;
	const LakeSnapshot *current = planner->table->current_snapshot;
	size_t		count;
	const SnapshotLogEntry *log = view_log(planner->arena, history->view, &count);
	const bool *is_rolled_back = rolled_back_find(planner->arena, history->index, log, count,
												  current == NULL ? -1 : current->id);
	size_t		i = 0;

	while (i < planner->ahead && !is_rolled_back[planner->source[i] - history->index->snapshots])
		i++;
	return i;
}

/*
 * Sets *count to the number of the source's commits after the branch's base, and returns false if
 * that is unknown.  For a past merge, whose base has since moved, it counts back to merged_id.
 *
 * Only the hosted catalog records the base.  Otherwise it is known if main has rolled it back.
 */
static bool
locate_base(const PickPlanner *planner, size_t *count)
{
	const PickRequest *request = planner->request;

	if (request->merged_id == 0)
	{
		if (branch_base_locate(planner->arena, planner->table, request->branch, planner->source,
							   planner->source_count, count))
			return true;
		*count = find_rolled_back(planner);
		return *count < planner->ahead;
	}
	for (*count = 0; *count < planner->source_count;)
	{
		if (planner->source[(*count)++]->id == request->merged_id)
			return true;
	}
	return false;
}

/* Was a committed after b?  Only version 1 has to rely on the clocks of their writers. */
static bool
is_later(const SnapshotInfo *a, const SnapshotInfo *b)
{
	if (a->sequence_number > 0 || b->sequence_number > 0)
		return a->sequence_number > b->sequence_number;
	return a->timestamp_ms > b->timestamp_ms;
}

/*
 * Has the target been replaced since the source left it?  Its oldest snapshot alone does not show
 * that: both sides may descend from a replacement, or from the first snapshot of a clone.
 */
static bool
target_was_replaced(const PickPlanner *planner)
{
	const PickHistory *history = &planner->history;
	const SnapshotInfo *first;
	const SnapshotInfo *oldest;

	if (planner->behind < history->count || history->starts_empty)
		return false;
	first = history->target[history->count - 1];
	oldest = planner->source[planner->source_count - 1];

	/* Expiration can have cut the source's path to that snapshot. */
	if (oldest->has_parent && !is_later(first, oldest))
		return false;
	return snapshot_starts_empty(first);
}

/*
 * Selects the commits after the branch's recorded base, and returns true, if a rollback or
 * expiration has removed that base from the target's history.  The base is not used if the target
 * has been replaced, because its rows then have nothing to do with the base.
 */
static bool
select_after_base(PickPlanner *planner)
{
	size_t		count;

	if (planner->request->branch == NULL || !locate_base(planner, &count) ||
		target_was_replaced(planner))
		return false;
	if (count >= planner->ahead &&
		(find_gap(planner) == NULL || describe_gap(planner, planner->source, count) != NULL))
		return false;
	planner->count = count;
	return true;
}

/*
 * Selects the commits that a merge applies: those after the common ancestor or the recorded base.
 * Sets an obstacle if neither is known, or if the branch has only rolled-back commits.
 *
 * The oldest of them are skipped while the target has already applied them.  A merged commit does
 * not become an ancestor of the target, so a second branch that began at such a commit would
 * otherwise apply the first branch's changes again.
 */
static void
select_unmerged(PickPlanner *planner)
{
	const char *gap = find_gap(planner);

	planner->count = planner->ahead;
	planner->is_detached = select_after_base(planner);
	if (gap != NULL && !planner->is_detached)
	{
		planner->plan->obstacle =
			lake_printf(planner->arena, "The common ancestor is unknown, because %s.", gap);
		planner->plan->hint = "Compare the branches with lake.changes(..., net => true).";
		return;
	}

	/*
	 * Refuse a merge that would only move the branch, which may be the backup
	 * of the commits that main has rolled back.
	 */
	if (gap == NULL && planner->count == 0 && planner->ahead > 0 && !planner->request->is_forced)
	{
		planner->plan->obstacle =
			"The branch has only commits that \"main\" has rolled back, which a merge does not return.";
		planner->plan->hint =
			"To return them, use lake.set_current_snapshot() or lake.cherrypick_snapshot(). "
			"To discard them from the branch too, pass force => true.";
	}
	if (planner->behind > 0)
		skip_superfluous(planner);
}

/*
 * Sets an obstacle if a merge would apply commits that main has rolled back.  The branch may have
 * been created on them, or another engine may have published them without moving its base.  Another
 * branch can be fast-forwarded over them, since they remain recognizable there.
 */
static void
check_rolled_back(PickPlanner *planner)
{
	const PickRequest *request = planner->request;

	if (planner->plan->obstacle != NULL || request->is_forced || request->merged_id != 0 ||
		(request->branch == NULL && planner->behind == 0) ||
		find_rolled_back(planner) >= (planner->count < planner->ahead ? planner->count :
									  planner->ahead))
		return;
	planner->plan->obstacle = "The merge would bring back commits that \"main\" has rolled back.";
	planner->plan->hint =
		"Pass force => true if they are to return, or cherry-pick the later commits.";
}

/* ---- checking them ---- */

/*
 * Adds to plan->reverted a range of the target's commits that the incoming commit "info" reverts.
 * The rows that a commit removed must return only once.  So for a table without a key, this sets an
 * obstacle unless the target has those commits and has not reverted them yet.
 */
static void
add_revert(PickPlanner *planner, const SnapshotInfo *info, CommitRange range)
{
	const PickHistory *history = &planner->history;
	PickPlan   *plan = planner->plan;
	size_t		oldest = pick_history_position(history, range.first_id);
	size_t		newest = applied_changes_find(&history->incoming, range.last_id) != NULL ?
		planner->behind : pick_history_position(history, range.last_id);
	const SnapshotInfo *earlier;

	if (oldest >= history->count || newest > oldest)
	{
		if (!planner->request->has_key)
			plan->obstacle = lake_printf(planner->arena,
										 "Snapshot %lld reverts a snapshot that is not a known "
										 "ancestor of the current one.", (long long) info->id);
		return;
	}
	earlier = pick_history_find_revert(history, newest, oldest);
	if (earlier != NULL && !planner->request->has_key)
		plan->obstacle = lake_printf(planner->arena,
									 "Snapshot %lld has already been reverted by snapshot %lld.",
									 (long long) range.first_id, (long long) earlier->id);
	lake_array_append(&plan->reverted,
					  (CommitRange) {range.first_id, history->target[newest]->id});
}

/* Collects from the summaries of the incoming commits what they read and what they revert. */
static void
read_summaries(PickPlanner *planner)
{
	const AppliedChanges *incoming = &planner->history.incoming;

	for (size_t i = 0; i < incoming->list.count && planner->plan->obstacle == NULL; i++)
	{
		const SnapshotInfo *info = incoming->list.items[i].info;
		const char *reads;
		CommitRange range;
		int			position = 0;

		lake_check_interrupts();
		if (info == NULL)
			continue;

		/* No filter describes the partitions that were replaced. */
		reads = cherrypick_replaces_partitions(info) ? RECORDED_ANY_FILTER :
			snapshot_summary_value(info, SUMMARY_READS);
		if (reads != NULL)
			lake_array_append(&planner->plan->reads, reads);
		while (snapshot_next_reverted(info, &position, &range))
		{
			if (applied_changes_find(incoming, range.first_id) == NULL)
				add_revert(planner, info, range);
		}
	}
}

/*
 * Lists in plan->repeated the selected commits whose changes the target has already applied.
 * Returns true if the list is complete even though the target's path to the base may have expired.
 */
static bool
list_repeated(PickPlanner *planner)
{
	const PickHistory *history = &planner->history;
	ExpiredPicks expired = expired_picks_read(planner->table, history);

	lake_array_init(&planner->plan->repeated, planner->arena);
	for (size_t i = 0; i < planner->count; i++)
	{
		const SnapshotInfo *info = planner->source[i];

		if (snapshot_ids_contain(&expired.ids, info->id) || pick_history_has_applied(history, info))
			lake_array_append(&planner->plan->repeated,
							  (LineageStep) {info->has_parent ? info->parent_id : -1, info->id});
	}
	return planner->is_detached &&
		(find_gap(planner) == NULL || history->picked->timestamp_ms >= expired.since_ms);
}

/* Sets an obstacle if the target has, or may have, one of the incoming changes already. */
static void
check_duplicates(PickPlanner *planner)
{
	const PickRequest *request = planner->request;
	PickPlan   *plan = planner->plan;
	bool		is_merge = request->first_id == -1;
	bool		is_certain = false;

	if (is_merge && planner->behind == 0)
		return;

	/* With a key, a merge skips the rows that have arrived already. */
	if (is_merge && request->has_key)
		is_certain = list_repeated(planner);
	else
		set_obstacle(plan, pick_history_find_duplicate(planner->arena, &planner->history));
	if (plan->wap_id != NULL && plan->obstacle == NULL && !(is_merge && request->has_key))
		set_obstacle(plan, pick_history_find_published(planner->arena, planner->table,
													   planner->store, request->target_id,
													   plan->wap_id));
	if (is_merge && plan->obstacle != NULL)
		plan->hint = "Cherry-pick the branch's other snapshots, or declare a primary key.";
	if (!request->is_forced && !is_certain)
		set_obstacle(plan, pick_history_find_doubt(planner->arena, &planner->history));
}

/*
 * Returns how far row ids identify the same row on both sides, judging by their commits since the
 * common ancestor.  Cherry-picks and reverts can assign new ids to the rows that they bring.
 */
static RowIdTrust
rate_row_ids(const PickPlanner *planner)
{
	RowIdTrust	trust = find_gap(planner) == NULL ? ROW_IDS_STABLE : ROW_IDS_REASSIGNED;

	for (size_t i = 0; i < planner->ahead + planner->behind; i++)
	{
		const SnapshotInfo *info = i < planner->ahead ? planner->source[i] :
			planner->history.target[i - planner->ahead];

		if (!snapshot_keeps_row_ids(info))
			return ROW_IDS_UNRELIABLE;
		if (snapshot_summary_value(info, SUMMARY_SOURCE_ID) != NULL ||
			snapshot_summary_value(info, SUMMARY_REVERTED_ID) != NULL)
			trust = ROW_IDS_REASSIGNED;
	}
	return trust;
}

/*
 * Can the change be applied by adding the snapshot's files again, instead of copying rows?  That
 * needs a single commit that only appends, or that replaces partitions which main has not changed.
 */
static bool
can_pick_files(const PickPlanner *planner)
{
	const SnapshotInfo *info = planner->history.picked;
	const SnapshotInfo *origin = planner->history.origin.source;

	/*
	 * Not if history segments are involved.  COMMIT validates a pick of files
	 * against the metadata alone, and cannot keep a segment's files.
	 */
	if (view_has_segments(planner->history.view) &&
		(planner->plan->has_base ||
		 !table_lists_snapshot(planner->arena, planner->table, planner->store, info->id)))
		return false;

	/* COMMIT could not find a base that only the branch's record shows. */
	if (planner->is_detached)
		return false;

	/* The files of a replacement would join the rows that it has removed. */
	if (snapshot_starts_empty(info) && (!planner->plan->has_base || planner->plan->base_id != -1))
		return false;
	if (planner->count > 1 ||
		pick_history_find_duplicate(planner->arena, &planner->history) != NULL ||
		snapshot_summary_value(origin, SUMMARY_SOURCE_THROUGH_ID) != NULL ||
		snapshot_summary_value(origin, SUMMARY_REVERTED_ID) != NULL ||
		snapshot_summary_value(info, "added-delete-files") != NULL)
		return false;
	return snapshot_has_operation(info, "append") ||
		(cherrypick_replaces_partitions(info) &&
		 cherrypick_check_partitions(planner->arena, planner->table, planner->store,
									 info) == NULL);
}

void
iceberg_plan_pick(LakeArena *arena, const LakeTable *table, ObjectStore *store,
				  const PickRequest *request, PickPlan *plan)
{
	PickPlanner planner = {
		.arena = arena, .table = table, .store = store, .request = request, .plan = plan
	};
	PickHistory *history = &planner.history;
	const SnapshotInfo *first;

	read_history(&planner);
	if (request->first_id == -1)
	{
		select_unmerged(&planner);
		check_rolled_back(&planner);
	}
	else
		select_range(&planner);
	lake_assert(planner.count <= planner.source_count);
	plan->first_id = plan->base_id = request->source_id;
	plan->has_base = true;
	if (plan->obstacle != NULL || planner.count == 0)
		return;

	for (size_t i = planner.count; i > 0; i--)
		pick_history_add(history, planner.source[i - 1]);
	first = history->picked;
	plan->first_id = first->id;
	plan->has_base = table_state_before(arena, table, store, first, &plan->base_id) &&
		(plan->base_id == -1 || snapshot_index_find(history->index, plan->base_id) != NULL);
	plan->wap_id = pick_wap_id(first);
	plan->row_ids = rate_row_ids(&planner);
	check_duplicates(&planner);
	if (planner.behind == 0 && planner.count == planner.ahead && !request->is_part &&
		(plan->has_base || request->first_id == -1))
	{
		plan->method = PICK_FAST_FORWARD;
		return;
	}
	lake_array_init(&plan->reads, arena);
	lake_array_init(&plan->reverted, arena);
	read_summaries(&planner);
	plan->method = can_pick_files(&planner) ? PICK_FILES : PICK_ROWS;
	lake_assert(plan->method != PICK_FILES || plan->first_id == request->source_id);
}
