/*
 * lake.revert_transactions(), and the other functions that revert changes of an ordinary table.
 *
 * The history of an ordinary table names the lake tables that a transaction has changed too.  An id
 * that no such history knows is looked for in all lake tables of the database.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "funcapi.h"
#include "lib/qunique.h"
#include "storage/lmgr.h"
#include "utils/array.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

#include "data/conflict/transaction_record.h"
#include "pg/config/selector.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/history/common/restore_rows.h"
#include "pg/history/common/restored_ids.h"
#include "pg/history/common/whole_commits.h"
#include "pg/history/revert/revert.h"
#include "pg/maintenance/maintenance_actions.h"
#include "pg/mirror/undo/lake_commits.h"
#include "pg/mirror/undo/local_revert.h"
#include "pg/mirror/undo/revert_transactions.h"
#include "pg/mirror/undo/row_changes.h"
#include "pg/pushdown/version_args.h"
#include "pg/relation/primary_key.h"
#include "pg/relation/replica.h"
#include "pg/transaction/row_lock.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"

PG_FUNCTION_INFO_V1(lakefdw_revert_transactions);

/* The positions of arguments of lake.revert_snapshot() and lake.conflicts() */
#define ARG_ON_CONFLICT	3
#define ARG_CASCADE		9

/* What has been found of a transaction */
typedef struct NamedTransaction
{
	int64		id;
	bool		is_local;		/* does an ordinary table's history know it? */
	bool		is_pending;		/* is any part of it left to undo? */
	bool		is_undone;		/* has any part of it been reverted? */
	int			lake_tables;	/* in which it was found */
	int			recorded_tables;	/* that its commits say it has changed */
	bool		has_ordinary_tables;	/* likewise */
	int64		time_ms;		/* of those commits */
} NamedTransaction;

/* The selected commits of one lake table */
typedef struct LakePart
{
	const LakeRelation *relation;
	LAKE_ARRAY(CommitRange) ranges;	/* oldest first */
	List	   *transactions;	/* the NamedTransaction of each */
} LakePart;

typedef struct RevertCall
{
	int			count;
	NamedTransaction *transactions; /* sorted */
	bool		is_forced;
	LocalUndo  *local;
	List	   *parts;			/* LakeParts */
} RevertCall;

static NamedTransaction *
find_transaction(const RevertCall *call, int64 id)
{
	return bsearch(&id, call->transactions, call->count, sizeof(NamedTransaction),
				   log_compare_xids);
}

/* ---- lake tables ---- */

/* Returns the transaction of the call that a commit of a table belongs to, or NULL. */
static NamedTransaction *
match_commit(const RevertCall *call, Oid relid, const LakeCommit *commit)
{
	NamedTransaction *named = find_transaction(call, commit->id);

	if (named != NULL && named->is_local)
		named = NULL;
	foreach_ptr(LinkedCommit, link, call->local->lake_commits)
	{
		if ((link->relid == relid || !OidIsValid(link->relid)) && link->xid == commit->xid &&
			link->time_ms == commit->time_ms)
		{
			link->is_found = true;
			named = find_transaction(call, link->xid);
		}
	}
	return named;
}

/*
 * Counts a commit for its transaction.  Raises 55000 if another commit has the same id by chance.
 */
static void
count_commit(NamedTransaction *named, const LakeCommit *commit)
{
	const char *record = snapshot_summary_value(&commit->last->info, SUMMARY_TRANSACTION);

	if (named->lake_tables++ > 0 && named->time_ms != commit->time_ms)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("several transactions have the id %lld", (long long) named->id),
				errhint("One of their tables has come from another database.  Use lake.revert_snapshot()."));
	named->time_ms = commit->time_ms;
	named->recorded_tables = Max(named->recorded_tables, transaction_record_table_count(record));
	named->has_ordinary_tables |=
		snapshot_summary_value(&commit->last->info, SUMMARY_ORDINARY_TABLES) != NULL;
}

/* Returns the part that another foreign table of the same lake table has, or NULL. */
static LakePart *
find_twin(const RevertCall *call, const LakeRelation *relation)
{
	foreach_ptr(LakePart, part, call->parts)
	{
		if (strcmp(part->relation->key, relation->key) == 0)
			return part;
	}
	return NULL;
}

/* Adds the call's commits in a period of a lake table, if it has any. */
static void
add_part(RevertCall *call, const LakeRelation *relation, HistoryPeriod period)
{
	LakePart	part = {relation, {.arena = lake_current_arena()}};
	LakePart   *twin = find_twin(call, relation);

	if (twin != NULL)
	{
		if (primary_key_exists(relation) && !primary_key_exists(twin->relation))
			twin->relation = relation;
		return;
	}
	foreach_ptr(const LakeCommit, commit, lake_commits_list(relation, period))
	{
		NamedTransaction *named = match_commit(call, relation->relid, commit);

		if (named == NULL)
			continue;
		count_commit(named, commit);
		lake_array_append(&part.ranges,
						  (CommitRange) {commit->first->info.id, commit->last->info.id});
		part.transactions = lappend(part.transactions, named);
	}
	if (part.transactions != NIL)
		call->parts = lappend_copy(call->parts, part);
}

/*
 * Raises 55000 if a lake table lacks the commit that an ordinary table's history names.  It may
 * have expired or been rolled back, or it was a rollback or a change of another branch.
 */
static void
check_linked(const LinkedCommit *link)
{
	if (!link->is_found && OidIsValid(link->relid))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot undo only a part of transaction %lld", (long long) link->xid),
				errdetail("It has also changed table \"%s\", in which you cannot revert it.",
						  get_rel_name(link->relid)),
				errhint("To undo it in the other tables all the same, use force => true.  To undo a rollback of a lake table, use lake.set_current_snapshot()."));
}

static void
find_lake_parts(RevertCall *call)
{
	HistoryPeriod period = {PG_INT64_MAX, PG_INT64_MIN};
	List	   *relids = NIL;
	bool		searches_all = false;

	foreach_ptr(const LinkedCommit, link, call->local->lake_commits)
	{
		if (OidIsValid(link->relid))
			relids = list_append_unique_oid(relids, link->relid);
		searches_all |= !OidIsValid(link->relid);
		period.since_ms = Min(period.since_ms, link->time_ms);
		period.until_ms = Max(period.until_ms, link->time_ms);
	}
	for (int i = 0; i < call->count; i++)
	{
		if (call->transactions[i].is_local)
			continue;
		searches_all = true;
		period = WHOLE_HISTORY;
	}
	if (searches_all)
		relids = list_concat_unique_oid(relids, foreign_tables_list(InvalidOid));
	foreach_oid(relid, relids)
	{
		const LakeRelation *relation = lake_commits_open(relid);

		if (relation != NULL)
			add_part(call, relation, period);
	}
	foreach_ptr(const LinkedCommit, link, call->is_forced ? NIL : call->local->lake_commits)
		check_linked(link);
}

/* Checks the privileges on the lake tables, and locks their rows. */
static void
lock_lake_parts(const RevertCall *call)
{
	List	   *relations = NIL;

	foreach_ptr(const LakePart, part, call->parts)
	{
		Oid			relid = part->relation->relid;
		LakeRelation *relation;

		change_check_privilege(relid, CHANGE_AS_WRITER);
		selector_check_settings(relid);
		LockRelationOid(relid, RowExclusiveLock);
		relation = change_open_checked_branch(relid);
		restore_require_chain(relation, "lake.revert_transactions()");
		relations = lappend(relations, relation);
	}
	if (relations != NIL)
		row_lock_tables(relations);
}

/* Selects the commits of a part that have not been reverted, under the active snapshot. */
static RevertRequest
select_part(const LakePart *part)
{
	CommitSelection selection = {
		.ids = {part->ranges.items[0].first_id, part->ranges.items[part->ranges.count - 1].last_id},
		.parts = {(int) part->ranges.count, part->ranges.items}
	};
	RevertRequest request = revert_select(change_open_checked_branch(part->relation->relid),
										  selection);

	foreach_ptr(NamedTransaction, named, part->transactions)
	{
		CommitRange range = part->ranges.items[foreach_current_index(named)];
		int			index = revert_path_find(request.path, range.last_id);
		bool		is_selected = false;

		for (int i = 0; i < request.selected.runs.count; i++)
		{
			CommitSpan	run = revert_path_span(request.path, request.selected.runs.items[i]);

			is_selected |= index >= run.first && index <= run.last;
		}
		named->is_pending |= is_selected;
		named->is_undone |= !is_selected;
	}
	return request;
}

/* ---- the call ---- */

[[noreturn]] static void
throw_reverted(int64 id)
{
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("transaction %lld has already been reverted", (long long) id),
			errhint("To apply it again, revert the transaction that has reverted it."));
}

/* Raises an error for a transaction that is unknown, already reverted, or found only in part. */
static void
check_transaction(const RevertCall *call, const NamedTransaction *named)
{
	if (!named->is_local && named->lake_tables == 0)
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_OBJECT),
				errmsg("no history that you may read has transaction %lld", (long long) named->id),
				errhint("Use lake.transactions() to list them.  The view lake.mirrors shows how far the histories of ordinary tables go back."));
	if (!named->is_pending)
		throw_reverted(named->id);
	if (call->is_forced)
		return;
	if (named->is_undone)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot undo only a part of transaction %lld", (long long) named->id),
				errdetail("It has already been reverted in some of its tables."),
				errhint("To undo it in the other tables all the same, use force => true."));
	if (named->lake_tables < named->recorded_tables ||
		(named->has_ordinary_tables && !named->is_local))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot undo only a part of transaction %lld", (long long) named->id),
				named->lake_tables < named->recorded_tables ?
				errdetail("It has changed %d lake tables, but is found in only %d that you may read.",
						  named->recorded_tables, named->lake_tables) :
				errdetail("It has also changed ordinary tables, for which you have no history of that time."),
				errhint("To undo it in the other tables all the same, use force => true."));
}

static RevertCall
begin_call(int64 *ids, int count, bool is_forced)
{
	RevertCall	call = {.is_forced = is_forced};

	qsort(ids, count, sizeof *ids, log_compare_xids);
	call.count = qunique(ids, count, sizeof *ids, log_compare_xids);
	call.transactions = palloc0_array(NamedTransaction, call.count);
	call.local = undo_set_of_ids(ids, call.count, is_forced ? SCOPE_PARTIAL : SCOPE_WHOLE);
	for (int i = 0; i < call.count; i++)
	{
		call.transactions[i].id = ids[i];
		foreach_ptr(const LocalTable, table, call.local->tables)
		{
			const KnownTransaction *known = undo_set_find(table, ids[i]);

			call.transactions[i].is_local |= known != NULL && known->details != NULL;
			call.transactions[i].is_pending |= known != NULL && known->is_selected;
			call.transactions[i].is_undone |=
				known != NULL && known->details != NULL && !known->is_selected;
		}
	}
	return call;
}

/* Reverts transactions in all their tables, and adds a row for each table to the result. */
static void
revert_ids(FunctionCallInfo fcinfo, int64 *ids, int count, ConflictAction action, bool is_forced)
{
	RevertCall	call = begin_call(ids, count, is_forced);
	List	   *requests = NIL;

	find_lake_parts(&call);
	lock_lake_parts(&call);
	PushActiveSnapshot(GetTransactionSnapshot());
	foreach_ptr(const LakePart, part, call.parts)
	{
		RevertRequest request = select_part(part);

		request.has_other_tables = list_length(call.parts) + list_length(call.local->tables) > 1;
		requests = lappend_copy(requests, request);
	}
	for (int i = 0; i < call.count; i++)
		check_transaction(&call, &call.transactions[i]);
	foreach_ptr(const RevertRequest, request, requests)
	{
		TableOutcome outcome = revert_apply(request, action);

		outcome_add(fcinfo, &outcome);
	}
	PopActiveSnapshot();
	foreach_ptr(const TableOutcome, outcome, local_revert_apply(call.local, action))
		outcome_add(fcinfo, outcome);
	foreach_ptr(const RevertRequest, request, requests)
		sequences_cover_rows(request->relation->relid,
							 outcome_unchanged(request->relation).current_id);
}

/* lake.revert_transactions(): undoes transactions in all tables, and keeps all later ones. */
Datum
lakefdw_revert_transactions(PG_FUNCTION_ARGS)
{
	Datum	   *values;
	int64	   *ids;
	int			count;

	change_check_command("lake.revert_transactions()");
	maintenance_check_execute("revert_snapshot");
	arguments_require(fcinfo, 1);
	deconstruct_array(PG_GETARG_ARRAYTYPE_P(0), INT8OID, sizeof(int64), true, TYPALIGN_DOUBLE,
					  &values,
					  NULL, &count);
	ids = palloc_array(int64, count);
	for (int i = 0; i < count; i++)
		ids[i] = DatumGetInt64(values[i]);
	InitMaterializedSRF(fcinfo, 0);
	if (count == 0)
		ereport(NOTICE, errmsg("no transaction is given, so nothing is reverted"));
	revert_ids(fcinfo, ids, count, restore_conflict_action(fcinfo, 1, RESOLVE_MATCH),
			   !PG_ARGISNULL(2) && PG_GETARG_BOOL(2));
	return (Datum) 0;
}

/* ---- one ordinary table ---- */

/* Returns the time of the transaction that an argument names.  Raises 42809 for a ref. */
static TimestampTz
time_of(const SourceHistory *history, const LakeSelector *selector)
{
	if (selector->kind != LAKE_SELECT_SNAPSHOT)
		replica_reject_source(history->relid);
	return row_changes_time_of(history, selector->snapshot_id);
}

/*
 * Decodes the arguments that select transactions of a table, and turns ids into times.  Returns the
 * id if they name a single transaction, and otherwise 0.
 */
static int64
select_by_arguments(FunctionCallInfo fcinfo, Oid source, const char *first_name,
					CommitSelection *selection)
{
	const SourceHistory *history = source_history_open(source);
	LakeSelector first;
	LakeSelector last;
	bool		has_last = version_from_arguments(fcinfo, "through", &last);
	bool		has_first = version_from_arguments(fcinfo, NULL, &first) ||
		(first_name != NULL && version_from_arguments(fcinfo, first_name, &first));

	*selection = selection_filter(fcinfo);
	if (selection->is_by_time || !has_first)
	{
		/* This checks the times. */
		*selection = selection_from_arguments(fcinfo, NULL, first_name);
		return 0;
	}
	selection->since = time_of(history, &first) - 1;
	selection->until = time_of(history, has_last ? &last : &first);
	selection->is_by_time = true;
	if (selection->until <= selection->since)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("range of transactions ends before it begins"));
	return !has_last && selection->role == NULL ? first.snapshot_id : 0;
}

/* Adds the id of a summary to the array of int64 values that arg points to. */
static void
add_id(const LogSummary *summary, void *arg)
{
	buffer_append(arg, &summary->xid, sizeof summary->xid);
}

/* Returns the sorted ids of a table's transactions in a selection, and sets *count. */
static int64 *
ids_of_range(Oid source, const CommitSelection *selection, int *count)
{
	SourceHistory *history = source_history_open(source);
	SummaryFilter filter = {selection->since, selection->until};
	LakeBuffer	ids = log_buffer();

	if (selection->role != NULL)
		filter.role = name_from_lake(selection->role);
	source_history_begin(history, selection->since);
	log_visit_summaries(list_make1(unconstify(KeptHistory *, history->kept)), &filter,
						&(LogVisitor) {.summary = add_id, .arg = &ids});
	*count = ids.len / sizeof(int64);
	qsort(ids.data, *count, sizeof(int64), log_compare_xids);
	return (int64 *) ids.data;
}

void
revert_transactions_of_table(FunctionCallInfo fcinfo, Oid source)
{
	ConflictAction action = restore_conflict_action(fcinfo, ARG_ON_CONFLICT, RESOLVE_MATCH);
	LocalRange	range = {list_make1_oid(source)};
	SelectedCommits selected = {0};
	LocalUndo  *undo;

	change_check_command("lake.revert_snapshot()");
	range.xid = select_by_arguments(fcinfo, source, NULL, &range.selection);
	InitMaterializedSRF(fcinfo, 0);
	if (!PG_ARGISNULL(ARG_CASCADE) && PG_GETARG_BOOL(ARG_CASCADE))
	{
		int			count = 1;
		int64	   *ids = range.xid != 0 ?
			&range.xid : ids_of_range(source, &range.selection, &count);

		revert_ids(fcinfo, ids, count, action, false);
		return;
	}
	undo = undo_set_of_range(&range, &selected);
	if (range.xid != 0 && !undo_set_has_changes(undo))
		throw_reverted(range.xid);
	if (!undo_set_has_changes(undo))
		selection_report_empty(&range.selection, &selected,
							   psprintf("table \"%s\"", get_rel_name(source)));
	foreach_ptr(const TableOutcome, outcome, local_revert_apply(undo, action))
		outcome_add(fcinfo, outcome);
}

/* The other tables of the transactions count too, since their rows can refer to this one's. */
void
revert_transactions_list_conflicts(FunctionCallInfo fcinfo, Oid source)
{
	CommitSelection selection;
	int			count = 1;
	int64		xid = select_by_arguments(fcinfo, source, "revert", &selection);
	int64	   *ids = xid != 0 ? &xid : ids_of_range(source, &selection, &count);

	InitMaterializedSRF(fcinfo, 0);
	local_revert_list_conflicts(undo_set_of_ids(ids, count, SCOPE_LISTING), source,
								(ReturnSetInfo *) fcinfo->resultinfo);
}
