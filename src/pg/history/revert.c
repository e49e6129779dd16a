/*
 * lake.revert_snapshot(), which undoes a range of commits and keeps all later ones.
 *
 * This file checks the arguments and reports the outcome.  table/revert_path.c
 * checks the history, and revert_rows.c changes the rows.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/builtins.h"

#include "pg/config/guc.h"
#include "pg/definition/sequences.h"
#include "pg/executor/modify/branch_check.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/history/commit_range.h"
#include "pg/history/restore_rows.h"
#include "pg/history/revert.h"
#include "pg/history/revert_cascade.h"
#include "pg/history/revert_rows.h"
#include "pg/history/row_movement.h"
#include "pg/pending/pending_chain.h"
#include "pg/relation/privilege.h"
#include "pg/transaction/begin_write.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "table/revert_path.h"

PG_FUNCTION_INFO_V1(lakefdw_revert_snapshot);

/* The most snapshots that a message lists */
#define MAX_LISTED 10

typedef struct RevertRequest
{
	const LakeRelation *relation;
	int64		first_id;
	int64		last_id;
	RevertConflictAction action;
	bool		cascades;
} RevertRequest;

/* hint may be NULL. */
static _Noreturn void
throw_cannot_revert(const RevertRequest *request, const char *detail, const char *hint)
{
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			request->first_id == request->last_id ?
			errmsg("cannot revert snapshot " INT64_FORMAT " of lake table \"%s\"",
				   request->first_id, change_table_name(request->relation)) :
			errmsg("cannot revert snapshots " INT64_FORMAT " through " INT64_FORMAT " of lake table \"%s\"",
				   request->first_id, request->last_id, change_table_name(request->relation)),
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
		appendStringInfo(&text, "%s%lld", i == 0 ? "" : ", ",
						 (long long) path->commits[list_nth_int(indexes, i)].info.id);
	if (list_length(indexes) > MAX_LISTED)
		appendStringInfo(&text, " and %d more", list_length(indexes) - MAX_LISTED);
	return text.data;
}

/* ---- the range ---- */

static int
find_commit(const RevertRequest *request, const RevertPath *path, int64 id)
{
	int			index = revert_path_find(path, id);

	if (index < 0)
		throw_cannot_revert(request,
							psprintf("%s is not in the history of branch \"%s\".",
									 request->first_id == request->last_id ? "It" :
									 psprintf("Snapshot " INT64_FORMAT, id),
									 name_from_lake(request->relation->branch)), NULL);
	return index;
}

/* Checks that the range is on the branch and has not been undone. */
static const RevertPath *
check_history(const RevertRequest *request)
{
	const LakeRelation *relation = request->relation;
	RevertPath *path = revert_path_read(lake_current_arena(), relation->table, relation->store,
										relation->snapshot == NULL ? -1 : relation->snapshot->id);
	CommitSpan	range;
	RevertObstacle obstacle;

	range.first = find_commit(request, path, request->first_id);
	range.last = find_commit(request, path, request->last_id);
	if (range.last < range.first)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("snapshot " INT64_FORMAT " is older than snapshot " INT64_FORMAT,
					   request->last_id, request->first_id),
				errhint("Pass the oldest snapshot of the range as \"snapshot_id\", and the "
						"newest as \"through\"."));
	obstacle = revert_path_select(lake_current_arena(), path, range);
	if (obstacle.detail != NULL)
		throw_cannot_revert(request, obstacle.detail, obstacle.hint);
	return path;
}

/* Was this commit of the path made in the same transaction as its parent? */
static bool
continues_parent(const LakeTable *table, const RevertPath *path, int index)
{
	const HistoryOps *history = table->format->history;
	LakeArena  *scratch;
	bool		result;

	CHECK_FOR_INTERRUPTS();
	if (history->committed_together == NULL || index == 0 || index == path->count)
		return false;
	scratch = lake_arena_create(lake_current_arena(), "lake history");
	result = history->committed_together(scratch, table, &path->commits[index - 1].info,
										 &path->commits[index].info);
	lake_arena_destroy(scratch);
	return result;
}

/* Reverting half of an overwrite would lose or duplicate its rows. */
static void
warn_if_partial(const LakeRelation *relation, const RevertPath *path)
{
	CommitSpan	whole = path->range;
	List	   *others = NIL;
	Datum		name;

	while (continues_parent(relation->table, path, whole.first))
		others = lcons_int(--whole.first, others);
	while (continues_parent(relation->table, path, whole.last + 1))
		others = lappend_int(others, ++whole.last);
	if (others == NIL)
		return;
	name = DirectFunctionCall1(regclassout, ObjectIdGetDatum(relation->relid));
	ereport(WARNING,
			errmsg("reverting only part of a transaction on lake table \"%s\"",
				   change_table_name(relation)),
			errdetail_plural("Snapshot %s was committed in the same transaction.",
							 "Snapshots %s were committed in the same transaction.",
							 list_length(others), list_commits(path, others)),
			errhint("To undo all of it, use lake.revert_snapshot(%s, %lld, through => %lld) "
					"instead.",
					quote_literal_cstr(DatumGetCString(name)),
					(long long) path->commits[whole.first].info.id,
					(long long) path->commits[whole.last].info.id));
}

static const LakeSnapshot *
find_snapshot(const LakeRelation *relation, int64 id)
{
	return id == -1 ? NULL : table_find_snapshot(lake_current_arena(), relation->table,
												 relation->store, id);
}

/*
 * In some formats, one commit can replace both the rows and the schema.  A revert keeps
 * the schema, so the restored rows would lose or misread the values of some columns.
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
		const LakeSnapshot *parent = is_rollback || removes_rows ?
			find_snapshot(request->relation, path->commits[i].base_id) : NULL;
		const char *hint = info->has_parent ?
			"Use lake.rollback_to_snapshot() to return to its parent." :
			"Use lake.set_current_snapshot() to return to the snapshot before it.";
		const LakeSchema *schema;
		const LakeField *replaced;

		row_movement_check_revert(request->relation, info);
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

/* The rows that the range has added are read with the current fields, too. */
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

	for (int i = 0; i < all->file_count; i++)
	{
		if (all->files[i].task->sequence_number != info->sequence_number)
			continue;
		files[plan->file_count++] = all->files[i];
		rows += all->files[i].task->record_count;
	}
	plan->files = files;
	plan->added_count = plan->file_count;
	return summary_equals(info, "added-data-files", plan->file_count) &&
		summary_equals(info, "added-records", rows) ? plan : NULL;
}

/* Returns the files that the first commit of the range changed. */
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

static const RevertPath *
check_request(const RevertRequest *request)
{
	const RevertPath *path = check_history(request);

	check_added_types(request, request->first_id);
	if (request->last_id != request->first_id)
		check_added_types(request, request->last_id);
	check_schema_changes(request, path);
	return path;
}

/* ---- the outcome ---- */

static _Noreturn void
throw_changed_rows(const RevertRequest *request, const char *detail, const char *advice)
{
	const char *range = restore_range_arguments("revert", request->first_id, request->last_id);
	const char *listing = restore_conflicts_hint(request->relation, range);

	throw_cannot_revert(request, detail, psprintf("%s %s", listing, advice));
}

static _Noreturn void
throw_conflict(const RevertRequest *request, const RevertPath *path, const RevertResult *result)
{
	const char *changed;

	if (result->skipped == 0)
		throw_changed_rows(request,
						   psprintf("Later commits have already brought back " INT64_FORMAT
									" of the rows to restore.", result->returned),
						   "Use on_conflict => 'skip' to restore only the others.");
	changed = psprintf("Later commits have changed " INT64_FORMAT " of %s rows: %s %s.",
					   result->skipped,
					   request->first_id == request->last_id ? "its" : "their",
					   list_length(result->blockers) == 1 ? "snapshot" : "snapshots",
					   list_commits(path, result->blockers));
	if (result->may_skip_copies)
		throw_changed_rows(request,
						   psprintf("%s They cannot be skipped, because a later commit may only "
									"have copied some of them.",
									changed),
						   "Use on_conflict => 'match' to remove the rows that are still equal, "
						   "even if that commit has written them again.");
	if (result->unpaired > 0)
		throw_changed_rows(request,
						   psprintf("%s They cannot be skipped, because no row id or key shows "
									"which of the rows to restore are their old versions.",
									changed),
						   "Declare a primary key, if this is an Iceberg table and the commit "
						   "did not update those columns. Otherwise use lake.overwrite() with a "
						   "query on lake.at(), which discards later changes to those rows and "
						   "brings back deleted ones unless the query excludes them.");
	throw_changed_rows(request, changed,
					   "Use on_conflict => 'skip' to leave those rows alone, or 'match' to also "
					   "remove rows that are still equal. Reverting the later commits first "
					   "would bring back all rows that they deleted.");
}

/* Adds the inverse of the range to the transaction, as a snapshot of its own. */
static RevertResult
revert(const RevertRequest *request)
{
	const LakeRelation *relation = request->relation;
	PendingTable *table = pending_begin(relation, PENDING_DELETE);
	const RevertPath *path = check_request(request);
	const PathCommit *first = &path->commits[path->range.first];
	RevertResult result;

	warn_if_partial(relation, path);
	result = revert_rows(table, path, plan_first_commit(request, path), request->action);
	if (result.is_refused)
		throw_conflict(request, path, &result);
	if (result.removed + result.matched + result.restored > 0)
		(void) pending_end_log(table, relation, NULL, NULL);
	else if (result.skipped + result.returned == 0)
		ereport(NOTICE, errmsg("snapshot changed no rows, so there is nothing to revert"));
	if (result.restored > 0)
		branch_check(relation, relation->branch, ENTRY_COPIED_ROWS,
					 find_snapshot(relation, first->base_id) != NULL ? first->base_id :
					 first->info.id);
	if (!request->cascades)
		cascade_report_others(relation, path);
	return result;
}

RowConflicts
revert_find_conflicts(const LakeRelation *relation, int64 first_id, int64 last_id)
{
	const RevertRequest request = {relation, first_id, last_id};
	const RevertPath *path = check_request(&request);

	return revert_rows_find_conflicts(relation, path, plan_first_commit(&request, path));
}

/* Reverts the whole transaction of a snapshot, and returns the total counts. */
static RevertResult
revert_transaction(RevertRequest request)
{
	RevertResult total = {0};

	if (request.last_id != request.first_id)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot use \"cascade\" with a range of snapshots"),
				errhint("Revert each transaction, newest first."));
	foreach_ptr(const CascadeStep, step, cascade_plan(request.relation, request.first_id))
	{
		RevertResult result;

		request.relation = step->relation;
		request.first_id = step->first_id;
		request.last_id = step->last_id;
		result = revert(&request);
		total.removed += result.removed;
		total.restored += result.restored;
		total.skipped += result.skipped;
		total.matched += result.matched;
	}
	return total;
}

static RevertConflictAction
get_action(FunctionCallInfo fcinfo, int argument)
{
	static const char *const names[] =
	{[REVERT_ERROR] = "error",[REVERT_SKIP] = "skip",[REVERT_MATCH] = "match"};

	return (RevertConflictAction) restore_conflict_action(fcinfo, argument, names);
}

/* Unlike a rollback, this can be rebased, so it does not lock the table. */
Datum
lakefdw_revert_snapshot(PG_FUNCTION_ARGS)
{
	RevertRequest request = {.relation = change_open_branch(fcinfo, "lake.revert_snapshot()",
															CHANGE_AS_WRITER)};
	RevertResult result;

	privilege_check_comparison(request.relation);
	restore_require_chain(request.relation, "lake.revert_snapshot()");
	request.action = get_action(fcinfo, 3);
	if (!commit_range_from_arguments(fcinfo, request.relation, &request.first_id, &request.last_id))
	{
		ereport(NOTICE,
				errmsg("no commit changed rows of table \"%s\" in that time",
					   request.relation->name));
		return change_result(fcinfo, (int64[]) {-1, 0, 0, 0, 0}, 5);
	}
	if (lake_wap_id[0] != '\0')
		throw_cannot_revert(&request, "A revert cannot be staged.",
							"Reset \"lakefdw.wap_id\", and use a branch instead.");
	request.cascades = !PG_ARGISNULL(PG_NARGS() - 1) && PG_GETARG_BOOL(PG_NARGS() - 1);
	result = request.cascades ? revert_transaction(request) : revert(&request);
	sequences_cover_rows(request.relation->relid);
	return change_result(fcinfo, (int64[]) {request.first_id, result.removed, result.restored,
											result.skipped, result.matched}, 5);
}
