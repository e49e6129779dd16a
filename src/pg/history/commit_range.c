/*
 * Selecting the commits that lake.revert_snapshot() undoes.
 *
 * Ids and refs name commits, inclusively.  A time lies between commits: the version that was
 * current at "since" is the last good one, and must not be reverted.
 */
#include "postgres.h"

#include "utils/timestamp.h"

#include "pg/config/selector.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/history/commit_range.h"
#include "pg/pending/pending_table.h"
#include "pg/pushdown/version_args.h"
#include "pg/util/runtime_pg.h"
#include "table/revert_path.h"

/* Their defaults are -infinity and infinity, so that a NULL cannot widen the range. */
enum
{
	ARG_SINCE = 5,
	ARG_UNTIL = 7
};

static LakeSelector
time_selector(TimestampTz time)
{
	LakeSelector selector = {0};

	selector_set_time(&selector, Min(time, END_TIMESTAMP - 1));
	return selector;
}

/* Returns the index of the newest commit, up to "last", that is not after a time, or -1. */
static int
last_commit_at(const RevertPath *path, int last, TimestampTz time)
{
	int64		time_ms = time_selector(time).time_us / 1000;

	while (last >= 0 && path->commits[last].info.timestamp_ms > time_ms)
		last--;
	return last;
}

/* "first" is the index of the oldest commit after "since".  Raises 42704 for a mistyped year. */
static void
check_start(const LakeRelation *relation, const RevertPath *path, int first, TimestampTz since)
{
	int64		current = inspect_resolve(relation, time_selector(since));
	int64		kept = first > 0 ? path->commits[first - 1].info.id :
		path->count > 0 ? path->commits[0].base_id : -1;

	if (current != kept)
		ereport(first == 0 && !path->starts_empty ? ERROR : WARNING,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("a revert cannot undo all changes of table \"%s\" since that time",
					   relation->name),
				errdetail("The table has been replaced, rolled back or fast-forwarded."),
				errhint("lake.set_current_snapshot() can return to that time, but discards all later commits."));
}

/* Moves "last" back over the commits that were still on another branch at that time. */
static int
last_published_at(const LakeRelation *relation, const RevertPath *path, int last, TimestampTz time)
{
	LakeArena  *arena = lake_current_arena();
	const SnapshotIndex *index = table_snapshot_index(arena, relation->table, relation->store);
	int64		current = inspect_resolve(relation, time_selector(time));
	const bool *is_on_main = snapshot_index_ancestors(arena, index, current);

	for (; last >= 0; last--)
	{
		if (is_on_main[snapshot_index_find(index, path->commits[last].info.id) - index->snapshots])
			break;
	}
	return last;
}

/* Maintenance changes no rows, and the transaction's own writes have no time until it commits. */
static bool
is_selectable(const LakeRelation *relation, const SnapshotInfo *info)
{
	const PendingTable *log = pending_find(relation);

	return !snapshot_has_operation(info, "replace") &&
		(log == NULL || table_find_snapshot(lake_current_arena(), pending_base(log)->table,
											relation->store, info->id) != NULL);
}

static bool
select_by_time(const LakeRelation *relation, TimestampTz since, TimestampTz until, int64 *first_id,
			   int64 *last_id)
{
	const RevertPath *path = revert_path_read(lake_current_arena(), relation->table,
											  relation->store, inspect_current_id(relation->table));
	int			last = last_commit_at(path, path->count - 1, until);
	int			first = last_commit_at(path, last, since) + 1;

	check_start(relation, path, first, since);
	last = last_published_at(relation, path, last, until);
	while (first <= last && !is_selectable(relation, &path->commits[first].info))
		first++;
	while (first <= last && !is_selectable(relation, &path->commits[last].info))
		last--;
	if (first > last)
		return false;
	*first_id = path->commits[first].info.id;
	*last_id = path->commits[last].info.id;
	return true;
}

static _Noreturn void
throw_bad_range(int sqlstate, const char *message)
{
	ereport(ERROR,
			errcode(sqlstate),
			errmsg_internal("%s", message),
			errhint("Either name the first bad commit and optionally the last, or pass a time before them as \"since\" and optionally a time after them as \"until\"."));
}

bool
commit_range_from_arguments(FunctionCallInfo fcinfo, const LakeRelation *relation, int64 *first_id,
							int64 *last_id)
{
	LakeSelector named;
	bool		has_first = version_from_arguments(fcinfo, NULL, &named);
	TimestampTz since;
	TimestampTz until;

	if (PG_ARGISNULL(ARG_SINCE) || PG_ARGISNULL(ARG_UNTIL))
		throw_bad_range(ERRCODE_NULL_VALUE_NOT_ALLOWED,
						"arguments \"since\" and \"until\" must not be NULL");
	since = PG_GETARG_TIMESTAMPTZ(ARG_SINCE);
	until = PG_GETARG_TIMESTAMPTZ(ARG_UNTIL);
	if (TIMESTAMP_IS_NOBEGIN(since) && TIMESTAMP_IS_NOEND(until))
	{
		if (!has_first)
			throw_bad_range(ERRCODE_NULL_VALUE_NOT_ALLOWED,
							"lake.revert_snapshot requires a snapshot, a ref, or a finite time");
		*first_id = inspect_version(fcinfo, relation);
		*last_id = inspect_version_or(fcinfo, "through", relation, *first_id);
		return true;
	}
	if (has_first || version_from_arguments(fcinfo, "through", &named))
		throw_bad_range(ERRCODE_INVALID_PARAMETER_VALUE,
						"cannot select commits both by time and by snapshot or ref");
	if (TIMESTAMP_NOT_FINITE(since) || until < since)
		throw_bad_range(ERRCODE_INVALID_PARAMETER_VALUE,
						"argument \"since\" must be a finite time that is not after \"until\"");

	/* The snapshot log covers no other branch. */
	if (strcmp(relation->branch, "main") != 0)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot select the commits of branch \"%s\" by time",
					   name_from_lake(relation->branch)),
				errhint("Pass their snapshot ids."));
	return select_by_time(relation, since, until, first_id, last_id);
}
