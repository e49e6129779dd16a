/*
 * Selecting the commits of a revert or a cherry-pick.
 *
 * Ids and refs name commits, inclusively.  A time lies between commits: the version that was
 * current at "since" is the last good one, and must not be reverted.  Either way, all snapshots of
 * a commit are selected, or none (whole_commits.c).
 */
#include "postgres.h"

#include "funcapi.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"
#include "utils/timestamp.h"

#include "pg/config/selector.h"
#include "pg/functions/arguments.h"
#include "pg/history/common/restore_rows.h"
#include "pg/history/common/selection.h"
#include "pg/history/common/whole_commits.h"
#include "pg/pending/pending_table.h"
#include "pg/pushdown/version_args.h"
#include "pg/relation/privilege.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"
#include "table/lineage/rolled_back.h"

/* The default of committed_by.  As in GRANT, it means everyone, and no role can have this name. */
#define ANY_ROLE "public"

/* Is a commit a compaction or other rewrite that changes no rows? */
static bool
is_maintenance(const SnapshotInfo *info)
{
	return snapshot_has_operation(info, "replace");
}

/* ---- the arguments ---- */

/* Raises an error about the arguments, with a hint on the two ways to give a range. */
[[noreturn]] static void
throw_bad_range(int sqlstate, const char *message)
{
	ereport(ERROR,
			errcode(sqlstate),
			errmsg_internal("%s", message),
			errhint("Either name the first commit and optionally the last, or pass a time before them as \"since\" and optionally a time after them as \"until\"."));
}

/*
 * Returns the argument of this name, and raises an error if it is NULL.  The arguments that
 * restrict a selection have other defaults than NULL, so that an unset variable cannot widen a
 * range.
 */
static Datum
get_argument(FunctionCallInfo fcinfo, const char *name)
{
	Oid		   *types;
	char	  **names;
	char	   *modes;

	get_func_arg_info(system_cached_row(PROCOID, fcinfo->flinfo->fn_oid), &types, &names, &modes);
	for (int i = 0; i < PG_NARGS(); i++)
	{
		if (strcmp(names[i], name) == 0 && !PG_ARGISNULL(i))
			return PG_GETARG_DATUM(i);
	}
	ereport(ERROR,
			errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED),
			errmsg("argument \"%s\" must not be NULL", name),
			errhint("Omit an argument that is not meant to restrict the selection."));
}

CommitSelection
selection_filter(FunctionCallInfo fcinfo)
{
	CommitSelection selection = {.since = DatumGetTimestampTz(get_argument(fcinfo, "since"))};
	const char *role = TextDatumGetCString(get_argument(fcinfo, "committed_by"));

	selection.until = DatumGetTimestampTz(get_argument(fcinfo, "until"));
	selection.role = strcmp(role, ANY_ROLE) == 0 ? NULL : name_to_lake(role);
	selection.is_by_time = !TIMESTAMP_IS_NOBEGIN(selection.since) ||
		!TIMESTAMP_IS_NOEND(selection.until);
	return selection;
}

bool
selection_has_filter(FunctionCallInfo fcinfo)
{
	CommitSelection selection = selection_filter(fcinfo);

	return selection.is_by_time || selection.role != NULL;
}

/*
 * Returns the id of the commit that a selector names as the start or the end of a range.  At the
 * start, a ref stands for its last commit other than maintenance, so that a background compaction
 * cannot hide the commit that the user means.
 */
static int64
resolve_commit(const LakeRelation *relation, LakeSelector selector, bool is_first)
{
	int64		id = inspect_resolve(relation, selector);
	const RevertPath *path;

	if (id == -1)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("foreign table \"%s\" has no snapshot", get_rel_name(relation->relid)));
	if (selector.kind != LAKE_SELECT_REF || !is_first)
		return id;
	path = restore_read_path(relation, id, relation_period(relation, id, -1));
	for (int i = path->count - 1; i >= 0; i--)
	{
		if (!is_maintenance(&path->commits[i].info))
			return path->commits[i].info.id;
	}
	return id;
}

CommitSelection
selection_from_arguments(FunctionCallInfo fcinfo, const LakeRelation *relation,
						 const char *first_name)
{
	CommitSelection selection = selection_filter(fcinfo);
	LakeSelector first;
	LakeSelector last;
	int			named = version_from_arguments(fcinfo, NULL, &first);
	bool		has_last = version_from_arguments(fcinfo, "through", &last);

	if (first_name != NULL && version_from_arguments(fcinfo, first_name, &first))
		named++;
	if (selection.is_by_time || relation == NULL)
	{
		if (named > 0 || has_last)
			throw_bad_range(ERRCODE_INVALID_PARAMETER_VALUE,
							"cannot select commits both by time and by snapshot or ref");
		if (TIMESTAMP_NOT_FINITE(selection.since) || selection.until < selection.since)
			ereport(ERROR,
					errcode(ERRCODE_INVALID_PARAMETER_VALUE),
					errmsg("argument \"since\" must be a finite time that is not after \"until\""),
					errhint("Pass a time before the commits as \"since\", and optionally a time after them as \"until\"."));
		return selection;
	}
	if (named != 1)
		throw_bad_range(named == 0 ? ERRCODE_NULL_VALUE_NOT_ALLOWED :
						ERRCODE_INVALID_PARAMETER_VALUE,
						psprintf("lake.%s requires either a snapshot, a ref, or a finite time",
								 get_func_name(fcinfo->flinfo->fn_oid)));
	selection.ids.first_id = selection.ids.last_id = resolve_commit(relation, first, true);
	if (has_last)
		selection.ids.last_id = resolve_commit(relation, last, false);
	selection.names_both_ends = has_last && first.kind == LAKE_SELECT_SNAPSHOT &&
		last.kind == LAKE_SELECT_SNAPSHOT;
	return selection;
}

const char *
selection_as_arguments(const CommitSelection *selection, const char *operation)
{
	StringInfo	text = makeStringInfo();

	if (!selection->is_by_time)
		appendStringInfo(text, "%s => %lld", operation, (long long) selection->ids.first_id);
	else
		appendStringInfo(text, "since => '%s'", timestamptz_to_str(selection->since));
	if (selection->ids.last_id != selection->ids.first_id || selection->names_both_ends)
		appendStringInfo(text, ", through => %lld", (long long) selection->ids.last_id);
	if (selection->is_by_time && !TIMESTAMP_IS_NOEND(selection->until))
		appendStringInfo(text, ", until => '%s'", timestamptz_to_str(selection->until));
	if (selection->role != NULL)
		appendStringInfo(text, ", committed_by => %s",
						 quote_literal_cstr(name_from_lake(selection->role)));
	if (selection->is_by_time && strcmp(operation, "revert") != 0)
		appendStringInfo(text, ", operation => '%s'", operation);
	return text->data;
}

/* ---- runs ---- */

/* Was a commit made by the selection's role?  True if the selection names none. */
static bool
has_author(const CommitSelection *selection, const SnapshotInfo *info)
{
	return selection->role == NULL || strings_equal(snapshot_author(info), selection->role);
}

/*
 * Returns one of the spans that the commit at an index has undone.  The numbers below its
 * reverted_count are those that it has reverted.  The next is the span that it has rolled back,
 * which is empty unless it is a rollback.
 */
static CommitSpan
undone_span(const RevertPath *path, int index, int number)
{
	const PathCommit *commit = &path->commits[index];
	int64_t		target;

	if (number < commit->reverted_count)
		return commit->reverted[number];
	if (snapshot_summary_id(&commit->info, SUMMARY_RESTORED_ID, &target))
		return (CommitSpan) {revert_path_find(path, target) + 1, index - 1};
	return (CommitSpan) {0, -1};
}

/*
 * Does a commit have changes besides a revert or rollback?  A cherry-pick or a Delta transaction
 * can combine those with others.
 */
static bool
has_other_changes(const SnapshotInfo *info)
{
	return snapshot_summary_value(info, SUMMARY_SOURCE_ID) != NULL ||
		strings_equal(snapshot_summary_value(info, SUMMARY_INEXACT_REVERT), INEXACT_WITH_WRITES);
}

/*
 * Is a commit just a revert or rollback of marked ones?  If it has other changes too, it must be in
 * the same run as those, since undoing it separately would repeat their damage over later work.
 * If it has also undone unmarked ones, it may be either a repair or the damage, so we refuse.
 */
static bool
is_repair(const RevertPath *path, int index, const bool *marks)
{
	const PathCommit *commit = &path->commits[index];
	bool		is_mixed = has_other_changes(&commit->info);
	bool		involves_others = false;
	int			oldest = index;

	for (int n = 0; n <= commit->reverted_count; n++)
	{
		CommitSpan	span = undone_span(path, index, n);

		for (int i = span.first; i <= span.last; i++)
		{
			if (i >= 0 && marks[i])
				oldest = Min(oldest, i);
			else
				involves_others |= i < 0 || !is_maintenance(&path->commits[i].info);
		}
	}
	for (int i = oldest; is_mixed && i < index; i++)
		involves_others |= !marks[i] && !is_maintenance(&path->commits[i].info);
	if (oldest < index && involves_others)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot select snapshot %lld by role", (long long) commit->info.id),
				errdetail("It has undone some of the selected commits, but also has other changes."),
				errhint("Select first the commits after it, and then those before it.  lake.changes() lists its own changes, and lake.cherrypick_snapshot() brings back commits that it has rolled back."));
	return oldest < index && !is_mixed;
}

/*
 * Unmarks the commits that are already undone, and returns SelectedCommits.repairs.
 *
 * If a commit and its revert are both marked, they cancel out, and can stay marked.  With a role,
 * they would be separate merges, which can conflict with other commits, so both are unmarked.
 */
static List *
pass_over_undone(const CommitSelection *selection, const RevertPath *path, bool *marks)
{
	bool	   *is_undone = palloc0_array(bool, path->count + 1);
	List	   *repairs = NIL;

	for (int i = path->count - 1; i >= 0; i--)
	{
		const PathCommit *commit = &path->commits[i];

		if (is_undone[i] || (selection->role != NULL && marks[i] && is_repair(path, i, marks)))
			marks[i] = false;
		for (int n = 0; n <= commit->reverted_count && !marks[i] && !is_undone[i]; n++)
		{
			CommitSpan	span = undone_span(path, i, n);

			CHECK_FOR_INTERRUPTS();
			for (int j = Max(span.first, 0); j <= span.last; j++)
			{
				is_undone[j] = true;
				if (marks[j] && (repairs == NIL || llast_int(repairs) != i))
					repairs = lappend_int(repairs, i);
			}
		}
	}
	return repairs;
}

/*
 * Returns the runs of consecutive marked commits, oldest first.  Maintenance does not end a run,
 * since the result must not depend on when the worker came by.
 */
static CommitRanges
make_runs(const RevertPath *path, const bool *marks)
{
	CommitRange *runs = palloc_array(CommitRange, path->count + 1);
	int			count = 0;
	bool		is_open = false;

	for (int i = 0; i < path->count; i++)
	{
		const SnapshotInfo *info = &path->commits[i].info;

		if (marks[i] && !is_open)
			runs[count++].first_id = info->id;
		if (marks[i])
			runs[count - 1].last_id = info->id;
		is_open = marks[i] || (is_open && is_maintenance(info));
	}
	return (CommitRanges) {count, runs};
}

CommitRanges
selection_reverted_before(const RevertPath *path, const PathCommit *revert, int index)
{
	bool	   *marks = palloc0_array(bool, path->count + 1);

	for (int n = 0; n < revert->reverted_count; n++)
	{
		CommitSpan	span = revert->reverted[n];

		CHECK_FOR_INTERRUPTS();
		for (int i = Max(span.first, path->starts_empty ? 0 : 1); i <= span.last && i < index; i++)
			marks[i] = true;
	}
	return make_runs(path, marks);
}

/*
 * Selects those of the marked commits that have the right author, are not maintenance, and have not
 * been undone.  marks has a flag for each commit of the path, and is modified.
 */
static SelectedCommits
select_marked(const CommitSelection *selection, const RevertPath *path, bool *marks)
{
	SelectedCommits selected = {0};

	for (int i = 0; i < path->count; i++)
	{
		const SnapshotInfo *info = &path->commits[i].info;
		const char *author = snapshot_author(info);

		marks[i] &= !is_maintenance(info);
		if (marks[i] && !has_author(selection, info) && author != NULL)
			selected.roles = list_append_unique(selected.roles, makeString(pstrdup(author)));
		marks[i] &= has_author(selection, info);
		selected.has_match |= marks[i];
	}
	selected.repairs = pass_over_undone(selection, path, marks);
	selected.runs = make_runs(path, marks);
	return selected;
}

/* Applies select_marked() to the commits of a span. */
static SelectedCommits
select_span(const CommitSelection *selection, const RevertPath *path, CommitSpan span)
{
	bool	   *marks = palloc0_array(bool, path->count + 1);

	for (int i = span.first; i <= span.last; i++)
		marks[i] = true;
	return select_marked(selection, path, marks);
}

/*
 * Selects commits in a range of ids.  Without a role, the user has named each commit, so none is
 * passed over.  The range is also returned as it is if path is NULL or does not have it.
 */
static SelectedCommits
select_by_id(const CommitSelection *selection, CommitRange ids, const RevertPath *path)
{
	CommitSpan	span = path == NULL ? (CommitSpan) {-1} : revert_path_span(path, ids);
	bool		is_valid = span.first >= 0 && span.first <= span.last;
	SelectedCommits selected = {0};
	CommitRange *range = palloc(sizeof *range);

	*range = ids;
	if (is_valid)
		selected = select_span(selection, path, span);
	if (!is_valid || selection->role == NULL)
		selected.runs = (CommitRanges) {1, range};
	return selected;
}

void
selection_report_empty(const CommitSelection *selection, const SelectedCommits *selected,
					   const char *object)
{
	StringInfo	names = makeStringInfo();

	foreach_ptr(String, role, selected->roles)
		appendStringInfo(names, "%s\"%s\"", names->len > 0 ? ", " : "",
						 name_from_lake(strVal(role)));
	if (selected->has_match)
		ereport(NOTICE, errmsg("those commits to %s have already been undone", object));
	else if (selection->role == NULL)
		ereport(NOTICE, errmsg("no commit to %s lies in that range", object));
	else
		ereport(WARNING,
				errmsg("no commit to %s in that range was made by role \"%s\"", object,
					   name_from_lake(selection->role)),
				names->len == 0 ? 0 : errdetail("The range has commits by %s.", names->data),
				errhint("A commit records the session user, which SET ROLE does not change."));
}

/* ---- reverts by time ---- */

/* Returns a selector for a time.  Infinity becomes the last finite time. */
static LakeSelector
time_selector(TimestampTz time)
{
	LakeSelector selector = {0};

	selector_set_time(&selector, Min(time, END_TIMESTAMP - 1));
	return selector;
}

HistoryPeriod
selection_period(const CommitSelection *selection, const LakeRelation *relation)
{
	if (!selection->is_by_time)
		return relation_period(relation, selection->ids.first_id, selection->ids.last_id);
	return (HistoryPeriod) {time_selector(selection->since).time_us / 1000,
							time_selector(selection->until).time_us / 1000};
}

/*
 * Returns the index of the path's newest commit that main had at a time, or -1.  A commit with an
 * earlier timestamp may still have been on another branch then, or incomplete.
 */
static int
last_published_at(const LakeRelation *relation, const RevertPath *path, TimestampTz time)
{
	LakeArena  *arena = lake_current_arena();
	int64		current = inspect_resolve(relation, time_selector(time));
	int			last = revert_path_find(path, current);
	const SnapshotIndex *index;
	const bool *is_on_main;

	if (last >= 0 || current == -1 || path->count == 0 || current == path->commits[0].base_id)
		return last;
	index = view_index(arena, path->view);
	is_on_main = snapshot_index_ancestors(arena, index, current);
	for (last = path->count - 1; last >= 0; last--)
	{
		if (is_on_main[snapshot_index_find(index, path->commits[last].info.id) - index->snapshots])
			break;
	}
	return last;
}

void
selection_check_start(const CommitSelection *selection, const LakeRelation *relation,
					  const RevertPath *path, bool is_listing)
{
	int			first;
	int64		kept;
	bool		has_start;

	if (!selection->is_by_time)
		return;
	first = last_published_at(relation, path, selection->since) + 1;
	if (first > 0)
		kept = path->commits[first - 1].info.id;
	else if (path->count > 0)
		kept = path->commits[0].base_id;
	else
		kept = -1;

	/*
	 * A rollback is no role's commit, so a selection by role does not ask to
	 * undo it.
	 */
	has_start = first > 0 || path->starts_empty;
	if (inspect_resolve(relation, time_selector(selection->since)) != kept &&
		!(has_start && (is_listing || selection->role != NULL)))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("a revert cannot undo all changes of table \"%s\" since that time",
					   relation->name),
				errdetail("The table has been replaced, or rolled back to a still earlier version."),
				errhint("To revert only the commits that followed, pass a later time as \"since\". lake.set_current_snapshot() can return to that time, but discards all later commits."));
}

/*
 * Has a snapshot been committed?  Those of this transaction have no time until it commits, so no
 * range of times selects them.
 */
static bool
is_committed(const LakeRelation *relation, int64 id)
{
	const PendingTable *log = pending_find(relation);

	return log == NULL || table_find_snapshot(lake_current_arena(), pending_base(log)->table,
											  relation->store, id) != NULL;
}

bool
selection_cancels_out(const RevertPath *path, CommitSpan span)
{
	for (int i = span.last; i >= span.first; i--)
	{
		const PathCommit *commit = &path->commits[i];
		CommitSpan	undone = undone_span(path, i, 0);
		int			earliest = Max(span.first, commit->may_readd ? 1 : 0);

		if (is_maintenance(&commit->info))
			continue;

		/* It must do nothing but undo one series of commits within the span. */
		if (commit->reverted_count + commit->may_readd != 1 || has_other_changes(&commit->info))
			return false;
		if (undone.first < earliest || undone.first > i)
			return false;

		/* A revert that had to keep other changes may have skipped rows. */
		for (int j = undone.last + 1; j < i; j++)
		{
			if (!is_maintenance(&path->commits[j].info))
				return false;
		}
		i = undone.first;
	}
	return true;
}

/* Selects the commits of selection->parts, which must not end within another engine's commit. */
static SelectedCommits
select_parts(const CommitSelection *selection, const LakeRelation *relation, const RevertPath *path)
{
	bool	   *marks = palloc0_array(bool, path->count + 1);

	for (int n = 0; n < selection->parts.count; n++)
	{
		CommitSelection part = {.ids = selection->parts.items[n]};
		CommitSpan	span = revert_path_span(path, whole_commits_to_revert(&part, relation, path));

		for (int i = span.first; i >= 0 && i <= span.last; i++)
			marks[i] = true;
	}
	return select_marked(selection, path, marks);
}

SelectedCommits
selection_for_revert(const CommitSelection *selection, const LakeRelation *relation,
					 const RevertPath *path)
{
	CommitSpan	span;
	SelectedCommits selected;

	if (selection->parts.count > 0)
		return select_parts(selection, relation, path);
	if (!selection->is_by_time)
		return select_by_id(selection, whole_commits_to_revert(selection, relation, path), path);

	/* The snapshot log covers no other branch. */
	if (!strings_equal(relation->branch, "main"))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("only the commits of branch \"main\" can be selected by time"),
				errhint("Pass their snapshot ids."));
	span.last = last_published_at(relation, path, selection->until);
	span.first = last_published_at(relation, path, selection->since) + 1;
	while (span.last >= span.first && !is_committed(relation, path->commits[span.last].info.id))
		span.last--;
	selected = select_span(selection, path, span);
	if (selection->role == NULL && selection_cancels_out(path, span))
		selected.runs.count = 0;
	return selected;
}

/* ---- cherry-picks by time ---- */

/*
 * Raises an error if the selected times reach into a gap of the snapshot log, since the commits in
 * that gap would silently be left out.
 */
static void
check_log(const CommitSelection *selection, const LakeRelation *relation,
		  const SnapshotIndex *index, const SnapshotLogEntry *log, size_t count)
{
	HistoryPeriod period = selection_period(selection, relation);

	for (size_t i = 1; i < count; i++)
	{
		const SnapshotInfo *info = snapshot_index_find(index, log[i].snapshot_id);
		bool		is_in_period = log[i].timestamp_ms > period.since_ms &&
			log[i - 1].timestamp_ms < period.until_ms;

		if (!is_in_period || info == NULL || info->parent_id == log[i - 1].snapshot_id)
			continue;
		if (table_log_has_gap(lake_current_arena(), relation->table, relation->store, &log[i - 1],
							  &log[i]))
			ereport(ERROR,
					errcode(ERRCODE_UNDEFINED_OBJECT),
					errmsg("some commits to table \"%s\" in that time have expired",
						   relation->name),
					errhint("Pass the ids of the others, which lake.history_graph() shows."));
	}
}

/* Returns a time in milliseconds, moved before any rolled-back commit that it lies inside. */
static int64
time_between_commits(const LakeRelation *relation, const SnapshotIndex *index,
					 const bool *is_rolled_back, TimestampTz time)
{
	int64		time_ms = time_selector(time).time_us / 1000;
	const SnapshotInfo *newest = NULL;

	for (size_t i = 0; i < index->count; i++)
	{
		const SnapshotInfo *info = &index->snapshots[i];

		if (is_rolled_back[i] && info->timestamp_ms <= time_ms &&
			(newest == NULL || info->timestamp_ms > newest->timestamp_ms))
			newest = info;
	}
	return newest == NULL ? time_ms : whole_commits_time(relation, newest->id, time_ms);
}

/* Returns the SnapshotInfos in the range that were on main, and are not any more. */
static List *
list_rolled_back(const CommitSelection *selection, const LakeRelation *relation,
				 const HistoryView *view, const SnapshotIndex *index)
{
	size_t		count;
	const SnapshotLogEntry *log = view_log(lake_current_arena(), view, &count);
	const bool *is_rolled_back = rolled_back_find(lake_current_arena(), index, log, count,
												  inspect_current_id(relation->table));
	int64		since_ms = time_between_commits(relation, index, is_rolled_back, selection->since);
	int64		until_ms = time_between_commits(relation, index, is_rolled_back, selection->until);
	bool	   *had_at_since = palloc0_array(bool, index->count + 1);
	bool	   *had_at_until = palloc0_array(bool, index->count + 1);
	List	   *commits = NIL;

	check_log(selection, relation, index, log, count);

	/*
	 * A commit counts from when main first had it, which can be long after it
	 * was made.
	 */
	for (size_t i = 0; i < count; i++)
	{
		if (log[i].timestamp_ms <= since_ms)
			snapshot_index_mark_line(index, log[i].snapshot_id, had_at_since);
		if (log[i].timestamp_ms <= until_ms)
			snapshot_index_mark_line(index, log[i].snapshot_id, had_at_until);
	}
	for (size_t i = 0; i < index->count; i++)
	{
		const SnapshotInfo *info = &index->snapshots[i];

		if (is_rolled_back[i] && !is_maintenance(info) && had_at_until[i] && !had_at_since[i])
			commits = lappend(commits, unconstify(SnapshotInfo *, info));
	}
	return commits;
}

/*
 * Returns the id of the one among some SnapshotInfos that builds on all the others, or -1 if the
 * list is empty.  Raises an error if there is no such commit.
 */
static int64
find_tip(const LakeRelation *relation, const SnapshotIndex *index, List *commits)
{
	bool	   *is_seen = palloc0_array(bool, index->count + 1);
	bool	   *is_on_line = palloc0_array(bool, index->count + 1);
	int64		tip = -1;

	foreach_ptr(const SnapshotInfo, info, commits)
	{
		if (!is_seen[info - index->snapshots])
			tip = info->id;
		snapshot_index_mark_line(index, info->id, is_seen);
	}
	snapshot_index_mark_line(index, tip, is_on_line);
	foreach_ptr(const SnapshotInfo, info, commits)
	{
		if (!is_on_line[info - index->snapshots])
			ereport(ERROR,
					errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					errmsg("the rolled-back commits of table \"%s\" in that time lie on several lines of history",
						   relation->name),
					errhint("Pick each line separately.  lake.history_graph() shows them."));
	}
	return tip;
}

SelectedCommits
selection_for_pick(const CommitSelection *selection, const LakeRelation *relation)
{
	LakeArena  *arena = lake_current_arena();
	HistoryPeriod period = selection_period(selection, relation);
	const HistoryView *view;
	const SnapshotIndex *index;
	const RevertPath *path;
	List	   *commits;
	bool	   *marks;

	/*
	 * Check privileges first, since even an empty selection discloses the
	 * authors.
	 */
	privilege_check_comparison(relation);
	if (!selection->is_by_time)
	{
		CommitRange ids = whole_commits_to_pick(selection, relation);

		return select_by_id(selection, ids, selection->role == NULL ? NULL :
							restore_read_path(relation, ids.last_id, period));
	}

	/*
	 * Raise an error if the history does not go back that far.  Commits that
	 * have expired would be left out silently.
	 */
	(void) inspect_resolve(relation, time_selector(selection->since));
	view = relation_history(relation, period);
	index = snapshot_index_build(arena, view_snapshots(arena, view));
	commits = list_rolled_back(selection, relation, view, index);
	path = restore_read_path(relation, find_tip(relation, index, commits), period);
	marks = palloc0_array(bool, path->count + 1);
	foreach_ptr(const SnapshotInfo, info, commits)
	{
		int			at = revert_path_find(path, info->id);

		if (at >= 0)
			marks[at] = true;
	}
	return select_marked(selection, path, marks);
}
