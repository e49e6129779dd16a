/*
 * lake.revert_snapshot(), which undoes some commits and keeps all others.
 *
 * selection.c chooses the commits, table/lineage/revert_path.c checks the history, and
 * revert_rows.c chooses the rows.
 */
#include "postgres.h"

#include "funcapi.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/memutils.h"

#include "pg/config/guc.h"
#include "pg/executor/modify/branch_check.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/history/common/local_undo.h"
#include "pg/history/common/restore_rows.h"
#include "pg/history/common/restored_ids.h"
#include "pg/history/common/whole_commits.h"
#include "pg/history/merge/revert_rows.h"
#include "pg/history/revert/revert.h"
#include "pg/history/revert/revert_cascade.h"
#include "pg/pending/pending_chain.h"
#include "pg/pending/pending_log.h"
#include "pg/relation/privilege.h"
#include "pg/transaction/begin_write.h"
#include "pg/transaction/row_lock.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "table/lineage/copied_rows.h"
#include "table/lineage/revert_path.h"

PG_FUNCTION_INFO_V1(lakefdw_revert_snapshot);

/* The most snapshots that a message lists */
#define MAX_LISTED 10

/* Returns the oldest and the newest selected commit. */
static CommitRange
whole_range(const RevertRequest *request)
{
	CommitRanges runs = request->selected.runs;

	Assert(runs.count > 0);
	return (CommitRange) {runs.items[0].first_id, runs.items[runs.count - 1].last_id};
}

/* Is exactly one snapshot selected? */
static bool
is_single(const RevertRequest *request)
{
	return whole_range(request).first_id == whole_range(request).last_id;
}

/* Raises the error that refuses a revert, with a reason and a hint, which may be NULL. */
[[noreturn]] static void
throw_cannot_revert(const RevertRequest *request, const char *detail, const char *hint)
{
	int64		first_id = whole_range(request).first_id;
	int64		last_id = whole_range(request).last_id;

	if (is_single(request))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot revert snapshot " INT64_FORMAT " of lake table \"%s\"",
					   first_id, change_table_name(request->relation)),
				errdetail("%s", detail),
				hint == NULL ? 0 : errhint("%s", hint));
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot revert snapshots " INT64_FORMAT " through " INT64_FORMAT " of lake table \"%s\"",
				   first_id, last_id, change_table_name(request->relation)),
			errdetail("%s", detail),
			hint == NULL ? 0 : errhint("%s", hint));
}

/* Returns the ids of the commits with these indexes, separated by commas. */
static const char *
list_commits(const RevertPath *path, const List *indexes)
{
	StringInfoData text;

	initStringInfo(&text);
	for (int i = 0; i < Min(list_length(indexes), MAX_LISTED); i++)
	{
		const SnapshotInfo *info = &path->commits[list_nth_int(indexes, i)].info;

		appendStringInfo(&text, "%s%lld", i == 0 ? "" : ", ", (long long) info->id);
		if (info->segment != NULL)
			appendStringInfoString(&text, " or one before it");
	}
	if (list_length(indexes) > MAX_LISTED)
		appendStringInfo(&text, " and %d more", list_length(indexes) - MAX_LISTED);
	return text.data;
}

/* ---- the range ---- */

/* Returns the index of a snapshot in the path.  Refuses the revert if it is not there. */
static int
find_commit(const RevertRequest *request, const RevertPath *path, int64 id)
{
	int			index = revert_path_find(path, id);

	if (index < 0)
		throw_cannot_revert(request,
							psprintf("%s is not in the history of branch \"%s\".",
									 is_single(request) ? "It" :
									 psprintf("Snapshot " INT64_FORMAT, id),
									 name_from_lake(request->relation->branch)), NULL);
	return index;
}

/* Checks that the range is on the branch and has not been undone, and marks it in the path. */
static void
check_history(const RevertRequest *request)
{
	CommitRange range = whole_range(request);
	int			first = find_commit(request, request->path, range.first_id);
	RevertObstacle obstacle;

	if (find_commit(request, request->path, range.last_id) < first)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("snapshot " INT64_FORMAT " is older than snapshot " INT64_FORMAT,
					   (int64) range.last_id, (int64) range.first_id),
				errhint("Pass the oldest snapshot of the range as \"snapshot_id\", and the "
						"newest as \"through\"."));
	obstacle = revert_path_select(lake_current_arena(), request->path, request->selected.runs,
								  primary_key_exists(request->relation) ||
								  request->relation->table->schema->identifier_count > 0);
	if (obstacle.detail != NULL)
		throw_cannot_revert(request, obstacle.detail, obstacle.hint);
}

/* Returns a snapshot, or NULL if it has expired or the id is -1. */
static const LakeSnapshot *
find_snapshot(const LakeRelation *relation, int64 id)
{
	return id == -1 ? NULL : table_find_snapshot(lake_current_arena(), relation->table,
												 relation->store, id);
}

/*
 * Refuses to revert a commit that has replaced both the rows and the schema, as one can in some
 * formats.  A revert keeps the schema, so the restored rows would lose or misread the values of
 * some columns.
 */
static void
check_schema_changes(const RevertRequest *request, const RevertPath *path)
{
	for (int i = path->range.first; i <= path->range.last; i++)
	{
		const SnapshotInfo *info = &path->commits[i].info;
		bool		is_rollback = snapshot_summary_value(info, SUMMARY_RESTORED_ID) != NULL;
		bool		removes_rows = snapshot_has_operation(info, "overwrite") ||
			snapshot_has_operation(info, "delete");
		bool		restores_rows = path->commits[i].is_selected && (is_rollback || removes_rows);
		const LakeSnapshot *parent = restores_rows ?
			find_snapshot(request->relation, path->commits[i].base_id) : NULL;
		const char *hint = info->has_parent ?
			"Use lake.rollback_to_snapshot() to return to its parent." :
			"Use lake.set_current_snapshot() to return to the snapshot before it.";
		const LakeSchema *schema;
		const LakeField *replaced;

		if (parent == NULL || parent->schema == NULL)
			continue;
		schema = find_snapshot(request->relation, info->id)->schema;
		if (is_rollback && !lake_schema_equal(parent->schema, schema))
			throw_cannot_revert(request, "It is a rollback that has changed the schema.", hint);
		replaced = restore_find_replaced_field(request->relation->table, parent->schema->fields,
											   parent->schema->field_count, schema);
		if (replaced != NULL)
			throw_cannot_revert(request,
								psprintf("The schema has been replaced, so the values of field "
										 "\"%s\" cannot be restored.",
										 name_from_lake(replaced->name)), hint);
	}
}

/*
 * Refuses to revert a commit that has moved rows here from a heap partition, which has no history
 * to restore them from.  No statement moves rows in the other direction.
 */
static void
check_moved_rows(const RevertRequest *request, const RevertPath *path)
{
	for (int i = path->range.first; i <= path->range.last; i++)
	{
		const SnapshotInfo *info = &path->commits[i].info;

		if (path->commits[i].is_selected &&
			snapshot_summary_value(info, SUMMARY_MOVED_FROM_HEAP) != NULL)
			throw_cannot_revert(request,
								psprintf("Snapshot %lld moved rows here from a heap partition. A "
										 "revert would leave them in neither partition.",
										 (long long) info->id),
								"List its rows with lake.changes(), delete them, and insert them "
								"into the partitioned table with their earlier values. Other "
								"commits can be reverted separately.");
	}
}

/*
 * Refuses the revert if a field of a snapshot has been converted to another type since.  The rows
 * that the range has added are read with the current fields too, and would be misread.
 */
static void
check_added_types(const RevertRequest *request, int64 snapshot_id)
{
	const LakeField *replaced = restore_find_converted_field(request->relation, snapshot_id);

	if (replaced != NULL)
		throw_cannot_revert(request, psprintf("The type of field \"%s\" has been replaced since.",
											  name_from_lake(replaced->name)),
							"To read the earlier rows, create a foreign table with the option "
							"snapshot.");
}

/* Refuses to revert the conversion itself, whose removed rows have the earlier type. */
static void
check_removed_types(const RevertRequest *request, const RevertPath *path)
{
	const PathCommit *commit = &path->commits[path->range.first];
	const LakeSnapshot *parent = find_snapshot(request->relation, commit->base_id);

	if (parent != NULL && parent->total_records != 0 &&
		snapshot_has_operation(&commit->info, "overwrite"))
		check_added_types(request, commit->base_id);
}

/* Does a summary have this entry, with exactly this number? */
static bool
summary_equals(const SnapshotInfo *info, const char *key, uint64 number)
{
	const char *value = snapshot_summary_value(info, key);

	return value != NULL && strcmp(value, psprintf(UINT64_FORMAT, number)) == 0;
}

/*
 * Selects the files that an append added from all files of its snapshot.  They
 * have its sequence number.  Returns NULL unless the summary confirms the result,
 * which it does not in format version 1, where all sequence numbers are zero.
 */
static const ChangePlan *
find_appended_files(const SnapshotInfo *info, const ChangePlan *all)
{
	ChangePlan *plan = palloc0(sizeof *plan);
	ChangedFile *files = palloc(all->file_count * sizeof *files);
	uint64		rows = 0;
	bool		is_confirmed;

	for (int i = 0; i < all->file_count; i++)
	{
		if (all->files[i].task->sequence_number != info->sequence_number)
			continue;
		files[plan->file_count++] = all->files[i];
		rows += all->files[i].task->record_count;
	}
	plan->files = files;
	plan->added_count = plan->file_count;
	is_confirmed = summary_equals(info, "added-data-files", plan->file_count) &&
		summary_equals(info, "added-records", rows);
	return is_confirmed ? plan : NULL;
}

/*
 * Returns the files that the first commit of the range changed.  If its parent has expired, those
 * can be found only for an append, and any other commit is refused.
 */
static const ChangePlan *
plan_first_commit(const RevertRequest *request, const RevertPath *path)
{
	static const ChangePlan no_changes = {0};
	const PathCommit *commit = &path->commits[path->range.first];
	const LakeRelation *relation = request->relation;
	const SnapshotInfo *info = &commit->info;
	const LakeSnapshot *parent = find_snapshot(relation, commit->base_id);
	const ChangePlan *plan;

	if (snapshot_has_operation(info, "replace"))
		return &no_changes;
	plan = table_plan_changes(lake_current_arena(), relation->table, relation->store,
							  parent, find_snapshot(relation, info->id), NULL);
	if (parent != NULL || (path->range.first == 0 && path->starts_empty))
		return plan;

	/* The files that other operations removed have expired with the parent. */
	plan = snapshot_has_operation(info, "append") ? find_appended_files(info, plan) : NULL;
	if (plan == NULL)
		throw_cannot_revert(request, restore_expired_parent(info->id, commit->base_id), NULL);
	return plan;
}

/* Checks that the history and the schema allow the revert, and then computes its change. */
static RevertedRows
choose_rows(const RevertRequest *request, ConflictAction action)
{
	check_history(request);
	check_added_types(request, whole_range(request).first_id);
	if (!is_single(request))
		check_added_types(request, whole_range(request).last_id);
	check_schema_changes(request, request->path);
	check_removed_types(request, request->path);
	check_moved_rows(request, request->path);
	return revert_rows(request->relation, request->path,
					   plan_first_commit(request, request->path), action);
}

/* ---- conflicts ---- */

/* Refuses a revert for its conflicts.  The hint shows how to list them, followed by "advice". */
[[noreturn]] static void
throw_changed_rows(const RevertRequest *request, const char *detail, const char *advice)
{
	const char *arguments = selection_as_arguments(&request->selection, "revert");
	const char *listing = restore_conflicts_hint(request->relation, arguments);

	throw_cannot_revert(request, detail, psprintf("%s %s", listing, advice));
}

/* Refuses a revert whose conflicts the action has not resolved, with advice for the cause. */
[[noreturn]] static void
throw_conflict(const RevertRequest *request, const RevertedRows *rows, ConflictAction action)
{
	int64		count = rows->conflicts.count - rows->returned - rows->matched;
	const char *changed = psprintf("Later commits have changed " INT64_FORMAT " of %s rows", count,
								   is_single(request) ? "its" : "their");

	if (count == 0)
		throw_changed_rows(request,
						   psprintf("Later commits have already brought back " INT64_FORMAT
									" of the rows to restore.", rows->returned),
						   "Use on_conflict => 'skip' to restore only the others.");
	if (rows->blockers == NIL)
		changed = psprintf("%s.", changed);
	else
		changed = psprintf("%s: %s %s.", changed,
						   list_length(rows->blockers) == 1 ? "snapshot" : "snapshots",
						   list_commits(request->path, rows->blockers));
	if (rows->may_skip_copies)
		throw_changed_rows(request,
						   psprintf(action == RESOLVE_SKIP ?
									"%s They cannot be skipped, because a later commit may only "
									"have copied some of them." :
									"%s A later commit may only have copied some of them.",
									changed),
						   "Use on_conflict => 'match' to remove the rows that are still equal, "
						   "even if that commit has written them again.");
	if (rows->may_duplicate)
		throw_changed_rows(request,
						   psprintf(action == RESOLVE_OVERWRITE ?
									"%s They cannot be overwritten, because no unique key shows "
									"their current versions." :
									"%s They cannot be skipped, because no row id or key shows "
									"which of the rows to restore are their old versions.",
									changed),
						   "Declare a primary key. Otherwise use lake.overwrite() with a "
						   "query on lake.at(), which discards later changes to those rows and "
						   "brings back deleted ones unless the query excludes them.");
	if (row_change_key(rows->change).count > 0)
		throw_changed_rows(request, changed,
						   "Use on_conflict => 'skip' to keep those changes and repair the rest, "
						   "or 'overwrite' to discard them, which can bring back deleted rows.");
	throw_changed_rows(request, changed,
					   "Declare a primary key to repair them column by column. Otherwise "
					   "use on_conflict => 'skip' to leave those rows alone, or 'match' to also "
					   "remove rows that are still equal. Reverting the later commits first "
					   "would bring back all rows that they deleted.");
}

/* Refuses the revert if conflicts remain, or if it might duplicate rows or lose values. */
static void
check_rows(const RevertRequest *request, const RevertedRows *rows, ConflictAction action)
{
	bool		is_unresolved = rows->may_duplicate || rows->may_skip_copies;

	if (action == RESOLVE_ERROR)
		is_unresolved = rows->conflicts.count > 0;
	if (rows->may_restore_twice)
		throw_cannot_revert(request,
							"Some rows have been restored before, and no key shows whether they are still there.",
							"Revert the snapshot that has undone the earlier revert.");
	if (is_unresolved)
		throw_conflict(request, rows, action);
	if (rows->lost_field != NULL)
		throw_cannot_revert(request,
							psprintf("The updated rows would lose their values of the newer column \"%s\".",
									 name_from_lake(rows->lost_field->name)),
							"Declare a primary key of columns that the rows already had, or restore the values with UPDATE and lake.at().");
}

/* ---- one table ---- */

/*
 * Reads the branch's history for a period.  If a commit since its start has reverted an earlier
 * one, reads the earlier history too, because check_order() must examine that commit.
 */
static RevertPath *
read_path(const LakeRelation *relation, HistoryPeriod period)
{
	int64		head_id = outcome_unchanged(relation).current_id;
	RevertPath *path = restore_read_path(relation, head_id, period);

	for (const PathCommit *commit = path->commits; commit < path->commits + path->count; commit++)
	{
		for (int i = 0; i < commit->reverted_count; i++)
			period.with_earlier |= commit->reverted[i].first <= 0 && !path->starts_empty &&
				commit->info.timestamp_ms >= period.since_ms;
	}
	return period.with_earlier ? restore_read_path(relation, head_id, period) : path;
}

/* Reads the history of a branch, and selects commits in it.  Checks no privileges. */
static RevertRequest
select_commits(const LakeRelation *relation, CommitSelection selection)
{
	RevertRequest request = {relation, selection};

	if (relation->branch == NULL)
		pending_reject_read_only(relation->relid);
	request.path = read_path(relation, selection_period(&selection, relation));
	request.selected = selection_for_revert(&selection, relation, request.path);
	return request;
}

RevertRequest
revert_select(const LakeRelation *relation, CommitSelection selection)
{
	const LakeRelation *version = restore_open_version(relation, NULL);

	/* Even the selection discloses something: the authors of the commits. */
	privilege_check_comparison(version);
	return select_commits(version, selection);
}

/*
 * Repeats an earlier revert on the version at an index of the path, without writing.  Returns a
 * hash of the rows to restore whose keys are taken and, if is_strict, of the number of other
 * changes that it could not undo.  That is 0 if there are none.
 */
static uint64
hash_overwritten(const RevertRequest *request, const PathCommit *revert, int index, bool is_strict)
{
	const PathCommit *commits = request->path->commits;
	LakeArena  *scratch = lake_arena_create(lake_current_arena(), "lake earlier revert");
	MemoryContext caller = MemoryContextSwitchTo((MemoryContext) scratch);
	CommitRanges runs = selection_reverted_before(request->path, revert, index);
	LakeRelation earlier = *request->relation;
	RevertedRows rows = {0};

	if (runs.count > 0)
	{
		CommitSelection all = {
			.ids = {runs.items[0].first_id, runs.items[runs.count - 1].last_id},
			.names_both_ends = true
		};
		RevertRequest trial;

		earlier.snapshot = find_snapshot(&earlier, commits[index].info.id);
		trial = select_commits(&earlier, all);
		trial.selected.runs = runs;

		/*
		 * Skip the trial if an earlier revert, which has been undone since,
		 * was still in effect then.
		 */
		if (trial.selected.repairs == NIL)
			rows = choose_rows(&trial, RESOLVE_SKIP);
	}
	MemoryContextSwitchTo(caller);
	lake_arena_destroy(scratch);
	return rows.occupied + (is_strict ? rows.anticipated + rows.conflicts.count : 0);
}

/*
 * Refuses a revert if an earlier revert, of an older commit, has relied on the selected ones.  To
 * find out, we repeat that revert on the versions before and after them, and compare what it had to
 * leave alone.
 *
 * Suppose that a job has emptied a table and loaded it again.  A revert of the first commit relies
 * on the loaded rows, so reverting the second afterwards would delete good rows.  If the selection
 * has passed over the first, any change that its revert could not undo would also come back.
 */
static void
check_order(const RevertRequest *request, const RevertedRows *rows, ConflictAction action)
{
	const RevertPath *path = request->path;
	const RowChange *change = rows->change;
	bool		may_delete = rows->conflicts.key.count > 0 &&
		(change->removals->count > row_change_added(change) || change->merged.inserts);
	int			newest = path->range.first;

	for (int i = path->range.first; i < path->count; i++)
	{
		const PathCommit *commit = &path->commits[i];
		bool		is_strict = list_member_int(request->selected.repairs, i);
		bool		is_in_effect = !commit->may_be_reverted && !commit->is_rolled_back;
		uint64		hash;

		if (commit->is_selected)
			newest = i;
		if (commit->is_selected || commit->reverted_count == 0)
			continue;
		if (!is_strict && !(may_delete && is_in_effect))
			continue;
		if (commit->reverted[0].first <= 0 && !path->starts_empty && action != RESOLVE_OVERWRITE)
			throw_cannot_revert(request,
								psprintf("Snapshot %lld has reverted an earlier commit that can no longer be examined, and may have relied on the same rows.",
										 (long long) commit->info.id),
								"If the rows are to be deleted in any case, use on_conflict => 'overwrite'.");
		hash = hash_overwritten(request, commit, newest, is_strict);
		if (hash != 0 &&
			hash != hash_overwritten(request, commit, path->range.first - 1, is_strict))
			throw_cannot_revert(request,
								psprintf("Snapshot %lld has reverted an earlier commit of the same rows.",
										 (long long) commit->info.id),
								request->selection.role == NULL ?
								"Revert that snapshot, and then both commits, newest first." :
								"Revert that snapshot as a role other than the selected one, and then both commits, together or newest first.");
	}
}

/*
 * Must a revert that changes no row be committed nevertheless?  If the rows to restore have been
 * loaded again, check_order() needs the commit to keep a revert of that load from deleting them.
 * And it must be possible to undo such a commit in turn.
 */
static bool
needs_record(const RevertRequest *request, const RevertedRows *rows)
{
	const RevertPath *path = request->path;

	for (int i = path->range.first; i <= path->range.last && rows->conflicts.key.count > 0; i++)
	{
		const PathCommit *commit = &path->commits[i];

		if (commit->is_selected && commit->reverted_count > 0 &&
			commit->reverted[0].first < path->range.first)
			return true;
	}
	return rows->occupied != 0;
}

/* Adds an empty snapshot that names the reverted commits, and returns its id. */
static int64
commit_record(const RevertRequest *request)
{
	/* A commit without files needs an entry for its summary. */
	static const KeyValue entry = {SUMMARY_COPIED_RECORDS, "0"};
	const LakeSnapshot *head = request->relation->snapshot;
	CommitRanges runs = request->selected.runs;
	PendingTable *log = pending_begin_removal(request->relation);
	ChangeSet  *changes = MemoryContextAllocZero(log->context, sizeof *changes);
	CommitRange *ranges = MemoryContextAlloc(log->context, runs.count * sizeof *ranges);
	CommitAttempt attempt;

	memcpy(ranges, runs.items, runs.count * sizeof *ranges);
	changes->base_snapshot_id = head->id;
	changes->base_sequence_number = head->sequence_number;
	changes->intent = (ChangeIntent)
	{
		.reverted =
		{
			runs.count, ranges
		}, .summary_count = 1, .summary = &entry
	};
	(void) pending_end_log(log, request->relation, pending_commit_options(log, changes), &attempt);
	return attempt.snapshot_id;
}

/*
 * Adds the change to the transaction as a new snapshot, validates the restored rows, and returns
 * the snapshot's id.  For is_inexact, see SUMMARY_INEXACT_REVERT.
 */
static int64
commit_rows(const RevertRequest *request, const RevertedRows *rows, bool is_inexact)
{
	const LakeRelation *relation = request->relation;
	PendingTable *table = rows->change->merged.combined > 0 ?
		pending_begin(relation, PENDING_UPDATE) : pending_begin_removal(relation);
	ChangeIntent intent = {.reverted = request->selected.runs, .is_inexact_revert = is_inexact};
	CommitAttempt attempt;

	Assert(request->selected.runs.count > 0 && !row_change_is_empty(rows->change));

	/* The caller is told that the result is the branch's head. */
	Assert(table->wap_id == NULL);
	pending_set_intent(table, &intent);
	row_change_apply(rows->change, table, PENDING_DELETE, true);
	(void) pending_end_log(table, relation, NULL, &attempt);
	if (row_change_added(rows->change) > 0)
	{
		branch_check(relation, relation->branch, row_change_entry(rows->change), rows->oldest_id);
		restore_report_dropped_columns(relation, rows->oldest_id, "revert");
	}
	return attempt.snapshot_id;
}

/* Returns the outcome's detail, with the numbers of reverted commits and of matched rows. */
static const char *
describe_revert(const RevertRequest *request, int64 matched)
{
	int			count = whole_commits_count(request->relation, request->path);
	const char *text;

	text = psprintf("Reverted %d %s.", count, count == 1 ? "commit" : "commits");
	return matched == 0 ? text : psprintf("%s Rows matched: " INT64_FORMAT ".", text, matched);
}

TableOutcome
revert_apply(const RevertRequest *request, ConflictAction action)
{
	TableOutcome outcome = outcome_unchanged(request->relation);
	MemoryContext context;
	MemoryContext caller;
	RevertedRows rows;

	if (request->selected.runs.count == 0)
		return outcome;
	if (lake_wap_id[0] != '\0')
		throw_cannot_revert(request, "A revert cannot be staged.",
							"Reset \"lakefdw.wap_id\", and use a branch instead.");

	/* Reject a read-only table before reading it. */
	(void) pending_begin_removal(request->relation);
	context = AllocSetContextCreate(CurrentMemoryContext, "lake revert", ALLOCSET_DEFAULT_SIZES);
	caller = MemoryContextSwitchTo(context);
	rows = choose_rows(request, action);
	check_order(request, &rows, action);
	outcome.conflicts = rows.conflicts.count;
	outcome_count_rows(&outcome, rows.change);
	check_rows(request, &rows, action);
	if (!row_change_is_empty(rows.change))
	{
		bool		overwrites = action == RESOLVE_OVERWRITE && outcome.conflicts > 0;

		outcome.current_id = commit_rows(request, &rows, rows.matched > 0 || overwrites);
	}
	else if (request->has_other_tables || needs_record(request, &rows))
		outcome.current_id = commit_record(request);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
	outcome.detail = outcome.added + outcome.removed == 0 ? "No row was changed." :
		describe_revert(request, rows.matched);
	return outcome;
}

RowConflicts
revert_find_conflicts(const LakeRelation *relation, CommitSelection selection)
{
	RevertRequest request = revert_select(relation, selection);
	const List *repairs = request.selected.repairs;
	const PathCommit *revert = repairs == NIL ? NULL :
		&request.path->commits[linitial_int(repairs)];
	bool		is_exact = !selection.is_by_time && selection.role == NULL;

	selection_check_start(&selection, request.relation, request.path, true);
	if (revert != NULL && revert->reverted_count > 0 &&
		(is_exact || request.selected.runs.count == 0))
	{
		LakeRelation *earlier = palloc(sizeof *earlier);

		*earlier = *request.relation;
		earlier->snapshot = find_snapshot(earlier, revert->base_id);
		request = select_commits(earlier, selection);
		restore_report_resolved(revert->info.id);
	}
	if (request.selected.runs.count == 0)
		return (RowConflicts) {0};
	return choose_rows(&request, RESOLVE_ERROR).conflicts;
}

/* ---- the SQL function ---- */

/* Do the selected snapshots form a single commit? */
static bool
is_one_commit(const RevertRequest *request)
{
	CommitFinder finder = whole_commits_finder(request->relation);
	CommitRange range = whole_range(request);

	return is_single(request) ||
		commit_bounds(&finder, range.last_id, BOND_PROVEN).first->id == range.first_id;
}

/* Reverts the selected snapshot's transaction in all lake tables, and returns a row for each. */
static void
revert_transaction(FunctionCallInfo fcinfo, const RevertRequest *request, ConflictAction action)
{
	List	   *steps;
	List	   *relations = NIL;

	if (!is_one_commit(request))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot use \"cascade\" with a range of snapshots"),
				errhint("Use lake.revert_schema(), or revert each transaction, newest first."));
	steps = cascade_plan(request->relation, whole_range(request).first_id);
	foreach_ptr(const CascadeStep, step, steps)
		relations = lappend(relations, unconstify(LakeRelation *, step->relation));
	row_lock_tables(relations);
	foreach_ptr(const CascadeStep, step, steps)
	{
		const CommitSelection selection = {
			.ids = {step->first_id, step->last_id},
			.names_both_ends = true
		};
		RevertRequest part = revert_select(change_open_checked_branch(step->relation->relid),
										   selection);
		TableOutcome outcome = revert_apply(&part, action);

		outcome_add(fcinfo, &outcome);
	}
	foreach_ptr(const CascadeStep, step, steps)
		sequences_cover_rows(step->relation->relid, outcome_unchanged(step->relation).current_id);
}

/*
 * Undoes the selected commits of a lake table.  Unlike a rollback, a revert can be rebased on
 * concurrent commits, so it only locks rows, like UPDATE without WHERE.
 */
static void
revert_lake_table(FunctionCallInfo fcinfo)
{
	LakeRelation *relation = change_open_branch(fcinfo, "lake.revert_snapshot()", CHANGE_AS_WRITER);
	ConflictAction action = restore_conflict_action(fcinfo, 3, RESOLVE_MATCH);
	bool		cascades = !PG_ARGISNULL(9) && PG_GETARG_BOOL(9);
	CommitSelection selection;
	RevertRequest request;
	TableOutcome outcome;

	privilege_check_comparison(relation);
	restore_require_chain(relation, "lake.revert_snapshot()");
	InitMaterializedSRF(fcinfo, 0);

	/*
	 * Resolve refs before locking, so that none comes to mean a commit that
	 * arrives while we wait.
	 */
	selection = selection_from_arguments(fcinfo, relation, NULL);
	if (!cascades && row_lock_applies(relation))
	{
		row_lock_tables(list_make1(relation));
		relation = change_open_checked_branch(relation->relid);
	}
	request = revert_select(relation, selection);
	selection_check_start(&selection, request.relation, request.path, false);
	if (cascades && request.selected.runs.count > 0)
	{
		revert_transaction(fcinfo, &request, action);
		return;
	}
	outcome = revert_apply(&request, action);
	outcome_add(fcinfo, &outcome);
	if (request.selected.runs.count == 0)
		selection_report_empty(&selection, &request.selected,
							   psprintf("table \"%s\"", relation->name));
	else
		cascade_report_others(relation, request.path);
	if (outcome.added > 0)
		sequences_cover_rows(relation->relid, outcome.previous_id);
}

/* lake.revert_snapshot(): undoes the selected commits, and returns a row for each table. */
Datum
lakefdw_revert_snapshot(PG_FUNCTION_ARGS)
{
	if (local_undo_applies(fcinfo))
		local_undo.revert(fcinfo, PG_GETARG_OID(0));
	else
		revert_lake_table(fcinfo);
	return (Datum) 0;
}
