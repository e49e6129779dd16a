/*
 * SQL functions that create, replace and drop branches and tags.
 *
 * The changes are committed with the current transaction.  See "Snapshot
 * References" in the Iceberg specification.
 */
#include "postgres.h"

#include "common/int.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "base/text.h"
#include "pg/executor/modify/branch_check.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/history/common/refill.h"
#include "pg/history/common/restore_rows.h"
#include "pg/history/rollback/discarded_commits.h"
#include "pg/pushdown/version_args.h"
#include "pg/relation/relation.h"
#include "pg/relation/replica.h"
#include "pg/transaction/metadata_change.h"
#include "pg/util/audit.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "table/changes.h"
#include "table/history.h"

PG_FUNCTION_INFO_V1(lakefdw_create_branch);
PG_FUNCTION_INFO_V1(lakefdw_replace_branch);
PG_FUNCTION_INFO_V1(lakefdw_create_tag);
PG_FUNCTION_INFO_V1(lakefdw_replace_tag);
PG_FUNCTION_INFO_V1(lakefdw_drop_branch);
PG_FUNCTION_INFO_V1(lakefdw_drop_tag);

/* A ref on so recent a snapshot keeps the round number that was given as its maximum age. */
#define NEGLIGIBLE_AGE_MS (60 * 1000)

/* Returns the word for a kind of ref, for messages. */
static const char *
kind_name(bool is_tag)
{
	return is_tag ? "tag" : "branch";
}

/* Returns the branch or tag name argument in UTF-8. */
static const char *
get_name(FunctionCallInfo fcinfo, bool is_tag)
{
	const char *name = text_to_cstring(PG_GETARG_TEXT_PP(1));

	if (name[0] == '\0')
		ereport(ERROR,
				errcode(ERRCODE_INVALID_NAME),
				errmsg("name of a %s must not be empty",
					   kind_name(is_tag)));
	return name_to_lake(name);
}

/* Rejects a tag where a branch is expected, and vice versa. */
static void
check_kind(const LakeRelation *relation, const SnapshotRef *ref, bool is_tag)
{
	if (ref->is_tag != is_tag)
		ereport(ERROR,
				errcode(ERRCODE_WRONG_OBJECT_TYPE),
				errmsg("\"%s\" is a %s of lake table \"%s\", not a %s",
					   name_from_lake(ref->name), kind_name(ref->is_tag),
					   change_table_name(relation), kind_name(is_tag)));
}

/* Raises the error that a branch or tag does not exist. */
static pg_noinline void
throw_no_ref(const LakeRelation *relation, const char *name, bool is_tag)
{
	ereport(ERROR,
			errcode(ERRCODE_UNDEFINED_OBJECT),
			errmsg("%s \"%s\" of lake table \"%s\" does not exist",
				   kind_name(is_tag), name_from_lake(name),
				   change_table_name(relation)),
			errhint("Use lake.refs() to list branches and tags."));
}

/* ---- creating and replacing ---- */

/*
 * Returns an interval argument in milliseconds, or -1 if it is NULL.  As in
 * interval comparisons, a month counts as 30 days.
 */
static int64
get_age_ms(FunctionCallInfo fcinfo, int argument, const char *name)
{
	const Interval *age;
	double		ms;

	if (PG_ARGISNULL(argument))
		return -1;
	age = PG_GETARG_INTERVAL_P(argument);
	ms = age->time / 1000.0 +
		((double) age->month * DAYS_PER_MONTH + age->day) * SECS_PER_DAY * 1000.0;
	if (ms < 1 || ms > (double) (PG_INT64_MAX / 2))
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("%s must be a positive interval", name));
	return (int64) ms;
}

/* Builds the result row; a snapshot_id of -1 becomes NULL. */
static Datum
ref_result(FunctionCallInfo fcinfo, const char *name, int64 snapshot_id)
{
	Datum		values[2];
	bool		nulls[2] = {false, snapshot_id == -1};

	values[0] = inspect_text(name);
	values[1] = Int64GetDatum(snapshot_id);
	return inspect_row(fcinfo, values, nulls);
}

/* Returns the time since a snapshot was committed, or 0 for the empty table. */
static int64
snapshot_age_ms(const LakeRelation *relation, int64 id)
{
	const LakeSnapshot *snapshot = id == -1 ? NULL :
		table_find_snapshot(lake_current_arena(), relation->table, relation->store, id);

	return snapshot == NULL ? 0 : Max(change_now() - Max(snapshot->timestamp_ms, 0), 0);
}

/* Returns the table's default for the maximum age of refs, or -1. */
static int64
default_ref_age_ms(const LakeTable *table)
{
	const char *text = table_property(lake_current_arena(), table, PROPERTY_MAX_REF_AGE);
	int64_t		age_ms;

	return text != NULL && text_to_int64(text, &age_ms) && age_ms > 0 ? age_ms : -1;
}

/*
 * Returns the maximum age to store for a ref, or -1 to leave it.  Iceberg measures the age of the
 * snapshot, so a new ref on an old one would expire at once.  We add that age, and all engines
 * then count from now.  Likewise, moving a ref back does not bring its end closer.
 */
static int64
stored_ref_age_ms(const LakeRelation *relation, const SnapshotRef *old, const HistoryChange *change)
{
	int64		limit_ms = change->max_ref_age_ms;
	int64		elapsed_ms = snapshot_age_ms(relation, change->snapshot_id);
	int64		negligible_ms;

	if (limit_ms == -1 && old != NULL)
	{
		limit_ms = old->max_ref_age_ms;
		elapsed_ms -= snapshot_age_ms(relation, old->snapshot_id);
	}
	if (limit_ms <= 0)
		limit_ms = default_ref_age_ms(relation->table);
	if (limit_ms == -1 || strcmp(change->ref, "main") == 0)
		return change->max_ref_age_ms;
	negligible_ms = Min(limit_ms / 100, NEGLIGIBLE_AGE_MS);
	if (elapsed_ms <= negligible_ms || pg_add_s64_overflow(limit_ms, elapsed_ms, &limit_ms))
		return change->max_ref_age_ms;
	return limit_ms;
}

/*
 * Returns the relation, or opens it again after a refresh if it is a mirror whose current rows the
 * ref is to get.  Some of those may be only in its source so far.
 */
static const LakeRelation *
refresh_replica(FunctionCallInfo fcinfo, const LakeRelation *relation, bool is_new)
{
	LakeSelector selector;
	bool		wants_head = is_new;

	if (version_from_arguments(fcinfo, NULL, &selector))
		wants_head = selector.kind == LAKE_SELECT_REF && strcmp(selector.ref, "main") == 0;
	if (!wants_head || !replica_write.lock_refresh(relation->relid))
		return relation;
	PushActiveSnapshot(GetTransactionSnapshot());
	replica_write.refresh(relation->relid, true);
	PopActiveSnapshot();
	return history_open_in_query(relation->relid, InvalidOid);
}

/* Raises 42501 if setting a branch could run the owner's code as a role that only has MAINTAIN. */
static void
check_maintainer(const LakeRelation *relation, const HistoryChange *change)
{
	branch_check_maintainer(relation, change->ref);
	if (change->snapshot_id != -1 && !privilege_is_owner(relation->relid, GetUserId()) &&
		refill_runs_code(relation, change->snapshot_id))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("must be owner of foreign table \"%s\" to set branch \"%s\"",
					   relation->name, name_from_lake(change->ref)),
				errdetail("Filling the newer columns of its rows could run the owner's code."));
}

/* Changes a ref, and returns its new snapshot.  Setting main has the safeguards of a rollback. */
static int64
add_change(const LakeRelation *relation, const HistoryChange *change)
{
	DiscardedCommits discarded;

	if (change->is_tag || strcmp(change->ref, "main") != 0)
		return restore_change_add(relation, change);
	discarded = discarded_commits_find(relation, change->snapshot_id);
	discarded_commits_check(relation, &discarded);
	return discarded_commits_keep_positions(relation->relid, &discarded,
											restore_change_add(relation, change));
}

/*
 * Points a ref at the requested snapshot.  By default, a new ref gets the
 * current one, and an existing ref stays where it is.  The caller has filled
 * in the ref's name, type and retention settings in *change.
 */
static Datum
set_ref(FunctionCallInfo fcinfo, const LakeRelation *relation,
		HistoryChange *change, bool replaces, bool if_not_exists)
{
	const SnapshotRef *old = table_find_ref(lake_arena_of(CurrentMemoryContext),
											relation->table, change->ref);
	int64		result;

	change->kind = HISTORY_SET_REF;
	change->seen_id = old == NULL ? -1 : old->snapshot_id;
	if (old != NULL)
	{
		if (replaces || if_not_exists)
			check_kind(relation, old, change->is_tag);
		if (!replaces && if_not_exists)
			return ref_result(fcinfo, change->ref, old->snapshot_id);
		if (!replaces)
			ereport(ERROR,
					errcode(ERRCODE_DUPLICATE_OBJECT),
					errmsg("%s \"%s\" of lake table \"%s\" already exists",
						   kind_name(old->is_tag),
						   name_from_lake(change->ref),
						   change_table_name(relation)),
					errhint("Use lake.replace_%s() to move it.",
							kind_name(old->is_tag)));
	}
	else if (replaces)
		throw_no_ref(relation, change->ref, change->is_tag);
	relation = refresh_replica(fcinfo, relation, old == NULL);
	change->snapshot_id = inspect_version_or(fcinfo, relation, old != NULL ? old->snapshot_id :
											 inspect_current_id(relation->table));
	change->max_ref_age_ms = stored_ref_age_ms(relation, old, change);
	if (change->snapshot_id == -1 && change->is_tag)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("lake table \"%s\" has no snapshot to tag",
					   change_table_name(relation)));
	if (!change->is_tag && change->snapshot_id != change->seen_id)
		check_maintainer(relation, change);
	result = add_change(relation, change);
	return ref_result(fcinfo, change->ref, change->snapshot_id == -1 ? -1 : result);
}

/* Creates or replaces a branch.  "function" is the SQL function's name, for messages. */
static Datum
set_branch(FunctionCallInfo fcinfo, const char *function, bool replaces)
{
	/* Setting main changes the table's rows, which MAINTAIN does not allow. */
	bool		is_main = !PG_ARGISNULL(1) &&
		strcmp(text_to_cstring(PG_GETARG_TEXT_PP(1)), "main") == 0;
	LakeRelation *relation = change_open_ref(fcinfo, function,
											 is_main ? CHANGE_AS_OWNER : CHANGE_AS_MAINTAINER);
	HistoryChange change = {
		.ref = get_name(fcinfo, false),
		.max_ref_age_ms = get_age_ms(fcinfo, 3, "max_ref_age"),
		.min_snapshots_to_keep = PG_ARGISNULL(4) ? -1 : PG_GETARG_INT32(4),
		.max_snapshot_age_ms = get_age_ms(fcinfo, 5, "max_snapshot_age")
	};

	if (!PG_ARGISNULL(4) && change.min_snapshots_to_keep < 1)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("min_snapshots_to_keep must be positive"));
	if (replaces || is_main)
		audit_access(relation->relid, ACL_CHANGE_ROWS);
	return set_ref(fcinfo, relation, &change, replaces,
				   !replaces && !PG_ARGISNULL(6) && PG_GETARG_BOOL(6));
}

/*
 * Creates or replaces a tag.  A writer may create one, but not replace it: tags have no owners, so
 * a writer who could replace or drop its own could also remove the protection of others'.
 */
static Datum
set_tag(FunctionCallInfo fcinfo, const char *function, bool replaces)
{
	LakeRelation *relation = change_open_ref(fcinfo, function,
											 replaces ? CHANGE_AS_MAINTAINER : CHANGE_AS_EITHER);
	HistoryChange change = {
		.ref = get_name(fcinfo, true),
		.is_tag = true,
		.max_ref_age_ms = get_age_ms(fcinfo, 3, "max_ref_age"),
		.min_snapshots_to_keep = -1,
		.max_snapshot_age_ms = -1
	};

	return set_ref(fcinfo, relation, &change, replaces,
				   !replaces && !PG_ARGISNULL(4) && PG_GETARG_BOOL(4));
}

/* lake.create_branch(): creates a branch, by default at the current snapshot. */
Datum
lakefdw_create_branch(PG_FUNCTION_ARGS)
{
	return set_branch(fcinfo, "lake.create_branch()", false);
}

/* lake.replace_branch(): moves an existing branch, or changes its retention. */
Datum
lakefdw_replace_branch(PG_FUNCTION_ARGS)
{
	return set_branch(fcinfo, "lake.replace_branch()", true);
}

/* lake.create_tag(): creates a tag, by default at the current snapshot. */
Datum
lakefdw_create_tag(PG_FUNCTION_ARGS)
{
	return set_tag(fcinfo, "lake.create_tag()", false);
}

/* lake.replace_tag(): moves an existing tag, or changes its maximum age. */
Datum
lakefdw_replace_tag(PG_FUNCTION_ARGS)
{
	return set_tag(fcinfo, "lake.replace_tag()", true);
}

/* ---- dropping ---- */

/* Drops a branch or tag; returns false if it is missing and if_exists is set. */
static bool
drop_ref(FunctionCallInfo fcinfo, const char *function, bool is_tag)
{
	LakeRelation *relation = change_open_ref(fcinfo, function, CHANGE_AS_MAINTAINER);
	HistoryChange change = {
		.kind = HISTORY_DROP_REF,
		.ref = get_name(fcinfo, is_tag),
		.is_tag = is_tag
	};
	const SnapshotRef *old = table_find_ref(lake_arena_of(CurrentMemoryContext),
											relation->table, change.ref);

	if (!is_tag && strcmp(change.ref, "main") == 0)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("branch \"main\" of lake table \"%s\" cannot be dropped",
					   change_table_name(relation)));
	if (old == NULL)
	{
		if (PG_ARGISNULL(2) || !PG_GETARG_BOOL(2))
			throw_no_ref(relation, change.ref, is_tag);
		return false;
	}
	check_kind(relation, old, is_tag);
	change.seen_id = old->snapshot_id;
	(void) history_change_add(relation, &change, NULL);
	return true;
}

/* lake.drop_branch(): drops a branch other than main, and returns whether it existed. */
Datum
lakefdw_drop_branch(PG_FUNCTION_ARGS)
{
	PG_RETURN_BOOL(drop_ref(fcinfo, "lake.drop_branch()", false));
}

/* lake.drop_tag(): drops a tag, and returns whether it existed. */
Datum
lakefdw_drop_tag(PG_FUNCTION_ARGS)
{
	PG_RETURN_BOOL(drop_ref(fcinfo, "lake.drop_tag()", true));
}
