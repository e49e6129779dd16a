/*
 * Making a selection by id or time cover whole commits of other engines.
 *
 * table/lineage/commit_bounds.h knows which snapshots form a commit.  A branch can have only the
 * first part of one, after lake.set_current_snapshot().  That part then counts as the commit.
 */
#include "postgres.h"

#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/history/common/restore_rows.h"
#include "pg/history/common/whole_commits.h"
#include "pg/util/runtime_pg.h"
#include "table/lineage/lineage.h"

CommitFinder
whole_commits_finder(const LakeRelation *relation)
{
	return commit_finder(lake_current_arena(), relation->table, relation->store);
}

/* ---- ranges of ids ---- */

/*
 * Returns "proven", unless a wider range is possible and the user has not settled that by naming
 * both ends.
 */
static CommitRange
settle_range(const CommitSelection *selection, const LakeRelation *relation, CommitRange proven,
			 CommitRange possible)
{
	if (selection->names_both_ends ||
		(proven.first_id == possible.first_id && proven.last_id == possible.last_id))
		return proven;
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot tell whether snapshots %lld through %lld of lake table \"%s\" are one commit",
				   (long long) possible.first_id, (long long) possible.last_id,
				   change_table_name(relation)),
			errdetail("Another engine can commit an overwrite as several snapshots, and the metadata no longer shows whether it did."),
			errhint("To select all of them, pass %lld, through => %lld. If they are separate commits, pass %lld, through => %lld.",
					(long long) possible.first_id, (long long) possible.last_id,
					(long long) proven.first_id, (long long) proven.last_id));
}

/*
 * Refuses a range that begins with an append whose parent has expired, if the engine may have
 * committed the two as an overwrite.  Those that use Iceberg's Java library do not.
 */
static void
check_expired_start(const CommitSelection *selection, const LakeRelation *relation,
					const RevertPath *path, CommitRange range)
{
	const SnapshotInfo *oldest = &path->commits[0].info;

	if (selection->names_both_ends || relation->table->format->history->find_bond == NULL ||
		oldest->id != range.first_id || path->starts_empty || snapshot_is_own(oldest) ||
		!snapshot_has_operation(oldest, "append") ||
		snapshot_summary_value(oldest, "iceberg-version") != NULL)
		return;
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot tell whether snapshot %lld of lake table \"%s\" is a whole commit",
				   (long long) range.first_id, change_table_name(relation)),
			errdetail("Its parent has expired. If both were one overwrite, the rows that it replaced are unknown."),
			errhint("To select only the rows that it added, pass %lld, through => %lld.",
					(long long) range.first_id, (long long) range.last_id));
}

/* Does the snapshot at an index of the path continue the commit of the one before it? */
static SnapshotBond
bond_at(CommitFinder *finder, const RevertPath *path, int index)
{
	if (index <= 0 || index >= path->count)
		return BOND_NONE;
	return commit_bond(finder, path->commits[index - 1].info.id, path->commits[index].info.id);
}

/* Extends a span of the path over the bonds of at least some strength. */
static CommitRange
extend_span(CommitFinder *finder, const RevertPath *path, CommitSpan span, SnapshotBond weakest)
{
	while (bond_at(finder, path, span.first) >= weakest)
		span.first--;
	while (bond_at(finder, path, span.last + 1) >= weakest)
		span.last++;
	return (CommitRange) {path->commits[span.first].info.id, path->commits[span.last].info.id};
}

CommitRange
whole_commits_to_revert(const CommitSelection *selection, const LakeRelation *relation,
						const RevertPath *path)
{
	CommitFinder finder = whole_commits_finder(relation);
	CommitSpan	span = revert_path_span(path, selection->ids);
	CommitRange range;

	/* The revert itself reports an invalid range. */
	if (span.first < 0 || span.first > span.last)
		return selection->ids;
	range = settle_range(selection, relation, extend_span(&finder, path, span, BOND_PROVEN),
						 extend_span(&finder, path, span, BOND_POSSIBLE));
	check_expired_start(selection, relation, path, range);
	return range;
}

/* Extends a range over the bonds of at least some strength, but not into the ancestors of main. */
static CommitRange
extend_range(CommitFinder *finder, CommitRange range, SnapshotBond weakest)
{
	const LakeSnapshot *first = commit_bounds(finder, range.first_id, weakest).first;

	if (first->id != range.first_id &&
		!table_is_ancestor(finder->arena, finder->table, finder->store, first->id,
						   inspect_current_id(finder->table)))
		range.first_id = first->id;
	range.last_id = commit_bounds(finder, range.last_id, weakest).last->id;
	return range;
}

CommitRange
whole_commits_to_pick(const CommitSelection *selection, const LakeRelation *relation)
{
	CommitFinder finder = whole_commits_finder(relation);
	CommitRange range;
	const LakeSnapshot *first;

	if (relation->table->format->history->find_bond == NULL)
		return selection->ids;
	range = settle_range(selection, relation, extend_range(&finder, selection->ids, BOND_PROVEN),
						 extend_range(&finder, selection->ids, BOND_POSSIBLE));
	first = table_find_snapshot(finder.arena, finder.table, finder.store, range.first_id);
	if (table_find_snapshot(finder.arena, finder.table, finder.store, first->parent_id) == NULL)
		check_expired_start(selection, relation,
							restore_read_path(relation, first->id,
											  relation_period(relation, first->id, -1)), range);
	return range;
}

int
whole_commits_count(const LakeRelation *relation, const RevertPath *path)
{
	CommitFinder finder = whole_commits_finder(relation);
	int			count = 0;

	finder.is_quick = true;
	for (int i = path->range.first; i <= path->range.last; i++)
	{
		const SnapshotInfo *info = &path->commits[i].info;

		if (!path->commits[i].is_selected || snapshot_has_operation(info, "replace"))
			continue;
		if (count == 0 || snapshot_is_own(info) || bond_at(&finder, path, i) != BOND_PROVEN)
			count++;
	}
	return count;
}

/* ---- times and rollbacks ---- */

int64
whole_commits_time(const LakeRelation *relation, int64 snapshot_id, int64 time_ms)
{
	CommitFinder finder = whole_commits_finder(relation);
	CommitBounds bounds;

	return commit_spans_time(&finder, snapshot_id, time_ms, &bounds) ?
		bounds.first->timestamp_ms - 1 : time_ms;
}

/* Refuses a rollback to a snapshot that may lie inside the commit with the snapshots of "range". */
[[noreturn]] static void
throw_doubtful_target(const LakeRelation *relation, int64 snapshot_id, CommitRange range,
					  const PathCommit *first)
{
	const char *before = first->base_id == -1 ? "a time before it" :
		psprintf("snapshot %lld", (long long) first->base_id);

	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot tell whether snapshots %lld through %lld of lake table \"%s\" are one commit",
				   (long long) range.first_id, (long long) range.last_id,
				   change_table_name(relation)),
			errdetail("If they are, snapshot %lld has only a part of its changes.",
					  (long long) snapshot_id),
			errhint("To undo that commit, roll back to %s. If they are separate commits, pass %lld to lake.set_current_snapshot().",
					before, (long long) snapshot_id));
}

int64
whole_commits_rollback_target(const LakeRelation *relation, int64 snapshot_id)
{
	CommitFinder finder = whole_commits_finder(relation);
	const RevertPath *path;
	const PathCommit *first;
	CommitSpan	span;
	CommitRange possible;
	SnapshotBond bond;

	if (commit_bond_after(&finder, snapshot_id) == BOND_NONE)
		return snapshot_id;
	path = restore_read_path(relation, inspect_current_id(relation->table),
							 relation_period(relation, snapshot_id, -1));
	span.first = span.last = revert_path_find(path, snapshot_id);
	bond = span.first < 0 ? BOND_NONE : bond_at(&finder, path, span.last + 1);
	if (bond == BOND_NONE)
		return snapshot_id;
	possible = extend_span(&finder, path, span, BOND_POSSIBLE);
	first = &path->commits[revert_path_find(path, possible.first_id)];
	if (bond != BOND_PROVEN ||
		extend_span(&finder, path, span, BOND_PROVEN).first_id != possible.first_id)
		throw_doubtful_target(relation, snapshot_id, possible, first);
	if (first->base_id == -1 ? !path->starts_empty :
		table_find_snapshot(finder.arena, relation->table, relation->store, first->base_id) == NULL)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot roll back lake table \"%s\" to the middle of a commit",
					   change_table_name(relation)),
				errdetail("The version before that commit has expired."),
				errhint("To keep the commit, roll back to snapshot %lld.",
						(long long) possible.last_id));
	ereport(NOTICE,
			errmsg("rolling back to the version before the commit that snapshot %lld is a part of",
				   (long long) snapshot_id));
	return first->base_id;
}
