/*
 * SQL functions that roll back and fast-forward.
 *
 * Their names, arguments and results follow Iceberg's Spark procedures for
 * snapshot management.  The changes are committed with the current
 * transaction.
 */
#include "postgres.h"

#include "utils/builtins.h"
#include "utils/timestamp.h"

#include "pg/config/guc.h"
#include "pg/config/selector.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/history/common/local_undo.h"
#include "pg/history/common/restore_rows.h"
#include "pg/history/common/restored_fields.h"
#include "pg/history/common/restored_ids.h"
#include "pg/history/common/whole_commits.h"
#include "pg/history/rollback/discarded_commits.h"
#include "pg/history/rollback/restore_definition.h"
#include "pg/history/rollback/rollback.h"
#include "pg/pushdown/version_args.h"
#include "pg/relation/relation.h"
#include "pg/relation/replica.h"
#include "pg/util/epoch.h"
#include "pg/util/runtime_pg.h"
#include "table/changes.h"
#include "table/format.h"
#include "table/history.h"
#include "table/lineage/rolled_back.h"

PG_FUNCTION_INFO_V1(lakefdw_rollback_to_snapshot);
PG_FUNCTION_INFO_V1(lakefdw_rollback_to_timestamp);
PG_FUNCTION_INFO_V1(lakefdw_set_current_snapshot);
PG_FUNCTION_INFO_V1(lakefdw_fast_forward);

/* In lake.rollback_to_snapshot() and lake.set_current_snapshot() */
#define ARG_DEFINITION 5

/* ---- snapshot lookup ---- */

/* Returns the snapshot ID of a branch or tag, or -1 if it has no snapshot. */
static int64
get_ref(const LakeRelation *relation, const char *name)
{
	LakeSelector selector = {.kind = LAKE_SELECT_REF, .ref = name};
	const LakeSnapshot *snapshot =
		relation_resolve(relation, &selector).snapshot;

	return snapshot == NULL ? -1 : snapshot->id;
}

/* Is the snapshot either head itself or one of its ancestors? */
static bool
is_ancestor(const LakeRelation *relation, int64 ancestor, int64 head)
{
	return table_is_ancestor(lake_current_arena(), relation->table, relation->store,
							 ancestor, head);
}

/* ---- rollback ---- */

/* Points main at a snapshot, or empties it for -1, and returns its new head. */
static int64
move_head(const LakeRelation *relation, int64 snapshot_id)
{
	HistoryChange change = {
		.kind = HISTORY_MOVE_BRANCH,
		.ref = "main",
		.snapshot_id = snapshot_id,
		.seen_id = inspect_current_id(relation->table)
	};

	return snapshot_id == -1 && change.seen_id == -1 ? -1 : restore_change_add(relation, &change);
}

int64
rollback_main(const LakeRelation *relation, int64 snapshot_id, const DefinitionRollback *definition)
{
	DiscardedCommits discarded = discarded_commits_find(relation, snapshot_id);
	int64		head_id;

	discarded_commits_check(relation, &discarded);
	if (definition != NULL)
		head_id = definition_rollback_apply(definition, snapshot_id, move_head);
	else
		head_id = move_head(relation, snapshot_id);
	return discarded_commits_keep_positions(relation->relid, &discarded, head_id);
}

/* Has the SQL function been called with definition => true?  Some lack that argument. */
static bool
wants_definition(FunctionCallInfo fcinfo)
{
	return PG_NARGS() > ARG_DEFINITION && !PG_ARGISNULL(ARG_DEFINITION) &&
		PG_GETARG_BOOL(ARG_DEFINITION);
}

/*
 * Opens the table of a rollback.  To restore a definition, locks the foreign table first, since
 * waiting for it while holding the lake table's lock could deadlock.
 */
static LakeRelation *
open_table(FunctionCallInfo fcinfo, const char *function)
{
	if (wants_definition(fcinfo))
		definition_rollback_lock(change_check(fcinfo, function, CHANGE_AS_OWNER));
	return change_open_ref(fcinfo, function, CHANGE_AS_WRITER);
}

/*
 * Rolls main back to a snapshot, with the definition if the call asks for it, and advances the
 * sequences past the restored rows.  Returns a row of the previous and new snapshot IDs.
 */
static Datum
move_main(FunctionCallInfo fcinfo, const LakeRelation *relation, int64 snapshot_id)
{
	int64		ids[2] = {inspect_current_id(relation->table)};
	const DefinitionRollback *definition = NULL;
	LakeSelector selector;

	if (wants_definition(fcinfo) && version_from_arguments(fcinfo, NULL, &selector))
		definition = definition_rollback_plan(relation, &selector, snapshot_id);
	ids[1] = rollback_main(relation, snapshot_id, definition);
	if (!wants_definition(fcinfo) && snapshot_id != -1)
		restore_report_dropped_columns(relation, snapshot_id, "rollback");
	sequences_cover_rows(relation->relid, ids[0]);
	return change_result(fcinfo, ids, 2);
}

/* Rolls an ordinary table back to the argument as_of.  Raises 42809 for any other version. */
static Datum
roll_back_source(FunctionCallInfo fcinfo)
{
	LakeSelector selector;

	if (wants_definition(fcinfo) || !version_from_arguments(fcinfo, NULL, &selector) ||
		selector.kind != LAKE_SELECT_TIME)
		replica_reject_source(PG_GETARG_OID(0));
	return local_undo_rollback(fcinfo, selector.time_us - USECS_1970_TO_2000);
}

/* lake.rollback_to_snapshot(): rolls main back to one of its ancestors. */
Datum
lakefdw_rollback_to_snapshot(PG_FUNCTION_ARGS)
{
	LakeRelation *relation;
	int64		snapshot_id;
	int64		head;
	LakeSelector selector;

	if (local_undo_applies(fcinfo))
		return roll_back_source(fcinfo);
	relation = open_table(fcinfo, "lake.rollback_to_snapshot()");
	snapshot_id = inspect_rollback_target(fcinfo, relation);
	head = inspect_current_id(relation->table);
	if (snapshot_id != -1 && !is_ancestor(relation, snapshot_id, head))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot roll back lake table \"%s\" to snapshot " INT64_FORMAT ", which is not an ancestor of the current one",
					   change_table_name(relation), snapshot_id),
				errdetail("The current snapshot is " INT64_FORMAT ".", head),
				errhint("Use lake.set_current_snapshot() to switch to an arbitrary snapshot."));

	/* A time has been resolved to a version that main really had. */
	if (version_from_arguments(fcinfo, NULL, &selector) && selector.kind != LAKE_SELECT_TIME)
		snapshot_id = whole_commits_rollback_target(relation, snapshot_id);
	return move_main(fcinfo, relation, snapshot_id);
}

/*
 * Returns the newest ancestor of main that is older than time, or -1.  Like Spark, and
 * unlike the argument as_of, this uses the snapshots' timestamps, not the snapshot log.
 */
static int64
find_before(const LakeRelation *relation, TimestampTz time)
{
	size_t		count;
	const SnapshotInfo *const *lineage;
	const HistoryView *view;
	const SnapshotInfo *best = NULL;
	LakeSelector selector;

	selector_set_time(&selector, time);
	view = relation_history(relation,
							(HistoryPeriod) {selector.time_us / 1000, selector.time_us / 1000});
	lineage = snapshot_index_lineage(lake_current_arena(), view_index(lake_current_arena(), view),
									 inspect_current_id(relation->table), &count);

	/* Of a transaction's snapshots, which have one time, the last must win. */
	for (size_t i = 0; i < count; i++)
	{
		const SnapshotInfo *info = lineage[i];
		int64		limit_ms;

		/* The format knows whether the answer depends on the unknown time. */
		if (info->timestamp_ms == LAKE_UNKNOWN_TIME)
		{
			selector.time_us--;
			return relation_resolve(relation, &selector).snapshot->id;
		}

		/* Round up, so that a fraction of a millisecond counts as later. */
		limit_ms = selector.time_us / 1000 + (selector.time_us % 1000 > 0);
		if (info->timestamp_ms < limit_ms &&
			(best == NULL || info->timestamp_ms > best->timestamp_ms))
			best = info;
	}
	return best == NULL ? -1 : best->id;
}

/* lake.rollback_to_timestamp(): rolls main back to its last ancestor before a given time. */
Datum
lakefdw_rollback_to_timestamp(PG_FUNCTION_ARGS)
{
	TimestampTz time = PG_GETARG_TIMESTAMPTZ(1);
	LakeRelation *relation;
	int64		snapshot_id;
	LakeSelector before;

	if (local_undo_applies(fcinfo))
	{
		arguments_require(fcinfo, 2);
		(void) change_get_time(fcinfo, 1, "timestamp");
		return local_undo_rollback(fcinfo, time - 1);
	}
	relation = change_open_ref(fcinfo, "lake.rollback_to_timestamp()", CHANGE_AS_WRITER);
	snapshot_id = find_before(relation, time);

	/* The table may still have been empty. */
	selector_set_time(&before, time);
	before.time_us--;
	if (snapshot_id == -1 && relation_resolve(relation, &before).snapshot != NULL)
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_OBJECT),
				errmsg("cannot roll back lake table \"%s\": none of the current snapshot's ancestors is older than %s",
					   change_table_name(relation), timestamptz_to_str(time)),
				errhint("Use lake.ancestors_of() to list the ancestors."));
	return move_main(fcinfo, relation, whole_commits_rollback_target(relation, snapshot_id));
}

/* lake.set_current_snapshot(): points main at any snapshot. */
Datum
lakefdw_set_current_snapshot(PG_FUNCTION_ARGS)
{
	LakeRelation *relation;

	if (local_undo_applies(fcinfo))
		return roll_back_source(fcinfo);
	relation = open_table(fcinfo, "lake.set_current_snapshot()");
	return move_main(fcinfo, relation, inspect_rollback_target(fcinfo, relation));
}

/* ---- fast-forward ---- */

/* Checks that the branch's head, if it has one, is an ancestor of target. */
static void
check_fast_forward(const LakeRelation *relation, const char *branch,
				   int64 from, const char *to, int64 target)
{
	if (from == -1 || from == target ||
		is_ancestor(relation, from, target))
		return;
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot fast-forward branch \"%s\" of lake table \"%s\" to \"%s\": its head is not an ancestor",
				   name_from_lake(branch), change_table_name(relation),
				   name_from_lake(to)),
			errdetail("The branch is at snapshot " INT64_FORMAT ", and \"%s\" is at " INT64_FORMAT ".",
					  from, name_from_lake(to), target),
			errhint("Use lake.merge_branch() to combine the changes of both."));
}

/*
 * Refuses to fast-forward over commits that were made while a column was dropped that has been
 * restored since.  The rows that they rewrote would lose their values in it.
 */
static void
check_unseen_fields(const LakeRelation *relation, const char *branch, LineageStep run)
{
	int			index = bms_next_member(unseen_fields_find(relation, &run, 1).indexes, -1);

	if (index >= 0)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot fast-forward branch \"%s\" of lake table \"%s\" over commits that lack column \"%s\"",
					   name_from_lake(branch), change_table_name(relation),
					   name_from_lake(relation->table->schema->fields[index].name)),
				errdetail("They were made while it was dropped, and might erase its values."),
				errhint("Use lake.merge_branch() or lake.cherrypick_snapshot(), which keep them."));
}

/* Refuses to fast-forward main over commits that it has rolled back. */
static void
check_rolled_back(const LakeRelation *relation, const char *to, LineageStep run)
{
	int64		id = rolled_back_between(lake_current_arena(), relation->table, relation->store,
										 run.before_id, run.after_id);

	if (id != -1)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot fast-forward branch \"main\" of lake table \"%s\" over commits that it has rolled back",
					   change_table_name(relation)),
				errdetail("The newest of them is snapshot " INT64_FORMAT ".", id),
				errhint("Use lake.cherrypick_snapshot() to publish only the later commits, or lake.set_current_snapshot() with ref => %s to bring back all of them.",
						quote_literal_cstr(name_from_lake(to))));
}

/* lake.fast_forward(): advances a branch to the snapshot of another ref. */
Datum
lakefdw_fast_forward(PG_FUNCTION_ARGS)
{
	LakeRelation *relation = change_open_ref(fcinfo, "lake.fast_forward()",
											 CHANGE_AS_WRITER);
	const char *branch = name_to_lake(text_to_cstring(PG_GETARG_TEXT_PP(1)));
	const char *to = name_to_lake(text_to_cstring(PG_GETARG_TEXT_PP(2)));
	const SnapshotRef *old =
		table_find_ref(lake_current_arena(), relation->table, branch);
	HistoryChange change = {
		.kind = HISTORY_MOVE_BRANCH,
		.ref = branch,
		.snapshot_id = get_ref(relation, to),
		.seen_id = old == NULL ? -1 : old->snapshot_id
	};
	Datum		values[3];
	bool		nulls[3] = {false, false, false};

	if (old != NULL && old->is_tag)
		ereport(ERROR,
				errcode(ERRCODE_WRONG_OBJECT_TYPE),
				errmsg("\"%s\" is a tag of lake table \"%s\", not a branch",
					   name_from_lake(branch), change_table_name(relation)));
	check_fast_forward(relation, branch, change.seen_id, to,
					   change.snapshot_id);
	if (change.seen_id != -1)
		check_unseen_fields(relation, branch, (LineageStep) {change.seen_id, change.snapshot_id});
	if (strcmp(branch, "main") == 0)
		check_rolled_back(relation, to, (LineageStep) {change.seen_id, change.snapshot_id});
	values[2] = Int64GetDatum(restore_change_add(relation, &change));
	values[0] = inspect_text(branch);
	values[1] = Int64GetDatum(change.seen_id);
	nulls[1] = change.seen_id == -1;
	sequences_cover_rows(relation->relid, old != NULL ? change.seen_id : change.snapshot_id);
	return inspect_row(fcinfo, values, nulls);
}
