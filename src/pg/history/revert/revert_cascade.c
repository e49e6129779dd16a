/*
 * Finding everything that the transaction of a snapshot did to lake tables.
 *
 * The snapshot's record (transaction_record.c) selects foreign tables by their options, which
 * unlike OIDs and names survive both a dump and a rename.  Only those tables are opened.
 *
 * Another engine can write any record.  So we open and name only tables that the user may read,
 * and revert nothing unless the record's digest confirms the snapshots that we have found.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/reloptions.h"
#include "catalog/pg_foreign_table.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "data/conflict/transaction_record.h"
#include "pg/config/option.h"
#include "pg/config/selector.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/history/revert/revert_cascade.h"
#include "pg/pending/open_relation.h"
#include "pg/pending/pending_table.h"
#include "pg/relation/privilege.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"
#include "pg/util/try.h"

/* The most tables that a notice names, and therefore opens */
#define MAX_NAMED 10

/* A table, and those of its snapshots that have a certain record */
typedef struct CascadeMember
{
	Oid			relid;
	const char *record;
	int64		time_ms;		/* all snapshots of a transaction have one */
	const LakeRelation *relation;
	LAKE_ARRAY(int64_t) ids;
} CascadeMember;

/* ---- finding the tables ---- */

/*
 * Might a foreign table be one of those in a transaction's record, judging by its options?  It must
 * show the head of main.  The keys that we try correspond to those of make_record() in
 * table_build.c.
 */
static bool
is_candidate(const char *record, Oid relid, List *options)
{
	const char *name = options_find(options, "table");
	const char *ref = options_find(options, "ref");
	bool		may_be_listed =
		transaction_record_may_have(record, options_find(options, "table_uuid")) ||
		transaction_record_may_have(record, options_find(options, "location")) ||
		transaction_record_may_have(record, name != NULL ? name : get_rel_name(relid));
	bool		has_fixed_version = options_find(options, "metadata_location") != NULL ||
		options_find(options, "snapshot") != NULL || options_find(options, "as_of") != NULL;
	bool		is_on_main = ref == NULL || strcmp(ref, "main") == 0;

	return may_be_listed && !has_fixed_version && is_on_main;
}

/* Returns the sorted OIDs of the foreign tables that pass the record's filter. */
static List *
list_candidates(const char *record)
{
	List	   *servers = lake_servers_list();
	SysScanDesc scan = system_scan_all(ForeignTableRelationId, NULL);
	List	   *relids = NIL;
	HeapTuple	tuple;

	while ((tuple = system_next(scan)) != NULL)
	{
		Form_pg_foreign_table form = (Form_pg_foreign_table) GETSTRUCT(tuple);
		bool		is_null;
		Datum		options = heap_getattr(tuple, Anum_pg_foreign_table_ftoptions,
										   RelationGetDescr(scan->heap_rel), &is_null);

		if (list_member_oid(servers, form->ftserver) &&
			is_candidate(record, form->ftrelid, is_null ? NIL : untransformRelOptions(options)))
			relids = lappend_oid(relids, form->ftrelid);
	}
	list_sort(relids, list_oid_cmp);
	return relids;
}

/* Sets member->ids to the snapshots of its table that have its record. */
static void
find_snapshots(CascadeMember *member)
{
	LakeArena  *scratch = lake_arena_create(lake_current_arena(), "lake snapshot");
	const HistoryView *view = relation_history(member->relation,
											   (HistoryPeriod) {member->time_ms, member->time_ms});
	SnapshotIterator *iterator = view_snapshots(lake_current_arena(), view);
	const SnapshotInfo *info;

	lake_array_init(&member->ids, lake_current_arena());
	while ((info = snapshot_iterator_next(iterator, scratch)) != NULL)
	{
		if (strings_equal(snapshot_summary_value(info, SUMMARY_TRANSACTION), member->record))
			lake_array_append(&member->ids, info->id);
		lake_arena_reset(scratch);
	}
	lake_arena_destroy(scratch);
}

/* lake_try callback: completes a CascadeMember, if the user may read its history. */
static void
examine_candidate(void *arg)
{
	CascadeMember *member = arg;
	Oid			relid = member->relid;

	if (!inspect_may_select(relid, INSPECT_ANY_COLUMN) ||
		compat_namespace_aclcheck(get_rel_namespace(relid), GetUserId(), ACL_USAGE) != ACLCHECK_OK)
		return;
	inspect_check_lake_table(relid);
	privilege_check_rows(relid, GetUserId());
	member->relation = lake_relation_open_latest(relid);
	find_snapshots(member);
}

/* Could we lock a table for reading without waiting? */
static bool
is_available(Oid relid)
{
	if (!ConditionalLockRelationOid(relid, AccessShareLock))
		return false;
	UnlockRelationOid(relid, AccessShareLock);
	return true;
}

/*
 * Adds a member to a list.  Of several foreign tables for one lake table, the list keeps the first
 * that the user may revert.
 */
static List *
add_member(List *members, CascadeMember *member)
{
	foreach_ptr(CascadeMember, other, members)
	{
		if (strcmp(other->relation->key, member->relation->key) != 0)
			continue;
		if (!selector_may_roll_back(other->relid, GetUserId()))
			*other = *member;
		return members;
	}
	return lappend(members, member);
}

/*
 * Returns the CascadeMembers for the other tables that have the record.  A candidate may be
 * unrelated, so its errors are ignored.  A mere notice is not worth waiting for a lock.
 */
static List *
find_others(const LakeRelation *relation, const char *record, int64 time_ms, bool for_notice)
{
	List	   *members = NIL;

	if (transaction_record_table_count(record) < 2)
		return NIL;
	foreach_oid(relid, list_candidates(record))
	{
		CascadeMember *member = palloc(sizeof *member);

		*member = (CascadeMember) {relid, record, time_ms};
		if (relid == relation->relid ||
			(for_notice && (list_length(members) > MAX_NAMED || !is_available(relid))))
			continue;
		if (lake_try(examine_candidate, member) == NULL && member->ids.count > 0 &&
			strcmp(member->relation->key, relation->key) != 0)
			members = add_member(members, member);
	}
	return members;
}

/* Returns the names of up to MAX_NAMED CascadeMembers, separated by commas. */
static const char *
list_names(const List *members)
{
	StringInfo	text = makeStringInfo();

	for (int i = 0; i < Min(list_length(members), MAX_NAMED); i++)
		appendStringInfo(text, "%s%s", i > 0 ? ", " : "",
						 ((const CascadeMember *) list_nth(members, i))->relation->name);
	if (list_length(members) > MAX_NAMED)
		appendStringInfoString(text, " and others");
	return text->data;
}

void
cascade_report_others(const LakeRelation *relation, const RevertPath *path)
{
	for (int i = path->range.first; i <= path->range.last; i++)
	{
		const char *record = snapshot_summary_value(&path->commits[i].info, SUMMARY_TRANSACTION);
		const List *others;

		if (!path->commits[i].is_selected || transaction_record_table_count(record) < 2)
			continue;
		others = find_others(relation, record, path->commits[i].info.timestamp_ms, true);
		if (others != NIL)
			ereport(NOTICE,
					errmsg("the reverted transaction also changed %s", list_names(others)),
					errhint("Use cascade => true or lake.revert_schema() to revert it in all lake tables."));
		return;
	}
}

bool
cascade_warn_outside(const LakeRelation *relation, const char *record, int64 time_ms, Oid schema)
{
	int			inside = 1;
	List	   *outside = NIL;

	foreach_ptr(CascadeMember, member, find_others(relation, record, time_ms, true))
	{
		if (get_rel_namespace(member->relid) == schema)
			inside++;
		else
			outside = lappend(outside, member);
	}
	if (inside >= transaction_record_table_count(record))
		return false;
	ereport(WARNING,
			errmsg("an undone transaction also changed lake tables outside schema \"%s\"",
				   get_namespace_name(schema)),
			outside == NIL ? errdetail("They have been dropped, or you cannot read them.") :
			errdetail("They include %s.", list_names(outside)),
			errhint("Repair those tables too."));
	return true;
}

/* ---- planning the reverts ---- */

/* Raises the error that refuses to revert a whole transaction. */
[[noreturn]] static void
throw_cannot_cascade(const LakeRelation *relation, const char *detail)
{
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot revert the whole transaction that changed lake table \"%s\"",
				   change_table_name(relation)),
			errdetail_internal("%s", detail),
			errhint("Revert each table separately, without \"cascade\"."));
}

/* Raises an error unless the members have exactly the tables and snapshots of the record. */
static void
check_complete(const LakeRelation *relation, const char *record, List *members)
{
	TransactionMembers found;

	transaction_members_init(&found, lake_current_arena());
	foreach_ptr(const CascadeMember, member, members)
		transaction_members_add(&found, member->relation->table, NULL, member->ids.items,
								member->ids.count);
	if (found.table_count < transaction_record_table_count(record))
		throw_cannot_cascade(relation,
							 psprintf("It was found only in %s. Another table has been dropped, "
									  "cannot be read, has expired the snapshot, or was changed in "
									  "a way that cannot be reverted, such as a fast-forward.",
									  list_names(members)));
	if (!transaction_record_matches(record, &found))
		throw_cannot_cascade(relation,
							 "It includes a rollback or fast-forward, or some of its snapshots "
							 "have expired or have been copied.");
}

/* Reads the history of a relation's branch, in which the commits of one time can be selected. */
static const RevertPath *
read_path(const LakeRelation *relation, int64 time_ms)
{
	return revert_path_read(lake_current_arena(), relation->table, relation->store,
							relation->snapshot == NULL ? -1 : relation->snapshot->id,
							(HistoryPeriod) {time_ms, time_ms});
}

/* Returns the index of the first commit that has reverted this one, or -1. */
static int
find_revert(const RevertPath *path, int index)
{
	for (int i = index + 1; i < path->count; i++)
	{
		const PathCommit *commit = &path->commits[i];

		CHECK_FOR_INTERRUPTS();
		for (int j = 0; j < commit->reverted_count; j++)
		{
			if (commit->reverted[j].first <= index && index <= commit->reverted[j].last)
				return i;
		}
	}
	return -1;
}

/* Has a later transaction reverted this commit, with nothing since that could bring it back? */
static bool
stays_reverted(const RevertPath *path, int index, const char *record)
{
	int			revert = find_revert(path, index);

	if (revert < 0 || find_revert(path, revert) >= 0)
		return false;
	for (int i = revert; i < path->count; i++)
	{
		if (path->commits[i].may_readd)
			return false;
	}
	return !strings_equal(snapshot_summary_value(&path->commits[revert].info, SUMMARY_TRANSACTION),
						  record);
}

/* Appends a CascadeStep to a list. */
static List *
add_step(List *steps, const LakeRelation *relation, int64 first_id, int64 last_id)
{
	CascadeStep *step = palloc(sizeof *step);

	*step = (CascadeStep) {relation, first_id, last_id};
	return lappend(steps, step);
}

/*
 * Appends the step for one table, unless the transaction has been reverted there already.  That is
 * no error, since a user may learn of the other tables only from the notice after reverting the
 * first.
 */
static List *
plan_member(List *steps, const CascadeMember *member)
{
	const RevertPath *path = read_path(member->relation, member->time_ms);
	CommitSpan	span = {path->count, -1};
	bool		is_on_branch = false;

	for (size_t i = 0; i < member->ids.count; i++)
	{
		int			index = revert_path_find(path, member->ids.items[i]);

		is_on_branch |= index >= 0;
		if (index >= 0 && !stays_reverted(path, index, member->record))
			span = (CommitSpan) {Min(span.first, index), Max(span.last, index)};
	}
	if (!is_on_branch)
		throw_cannot_cascade(member->relation,
							 "In that table, it has been rolled back or is on another branch.");
	return span.last < 0 ? steps : add_step(steps, member->relation,
											path->commits[span.first].info.id,
											path->commits[span.last].info.id);
}

/*
 * Returns the transaction record of a snapshot of the branch, or NULL.  Raises an error for a
 * snapshot of this transaction, since only COMMIT writes records.
 */
static const char *
find_record(const LakeRelation *relation, int64 snapshot_id, int64 time_ms)
{
	const RevertPath *path = read_path(relation, time_ms);
	int			index = revert_path_find(path, snapshot_id);
	const PendingTable *pending = pending_find(relation);

	if (index < 0)
		return NULL;
	if (pending != NULL && table_find_snapshot(lake_current_arena(), pending_base(pending)->table,
											   relation->store, snapshot_id) == NULL)
		throw_cannot_cascade(relation, "It has not been committed yet.");
	return snapshot_summary_value(&path->commits[index].info, SUMMARY_TRANSACTION);
}

/* list_sort comparator that orders CascadeMembers by their lake tables. */
static int
compare_members(const ListCell *a, const ListCell *b)
{
	return strcmp(((const CascadeMember *) lfirst(a))->relation->key,
				  ((const CascadeMember *) lfirst(b))->relation->key);
}

List *
cascade_plan(const LakeRelation *relation, int64 snapshot_id)
{
	const LakeSelector selector = {.kind = LAKE_SELECT_SNAPSHOT, .snapshot_id = snapshot_id};
	int64		time_ms = relation_resolve(relation, &selector).snapshot->timestamp_ms;
	const char *record = find_record(relation, snapshot_id, time_ms);
	CascadeMember own = {relation->relid, record, time_ms, relation};
	List	   *members;
	List	   *steps = NIL;

	if (own.record == NULL)
		return add_step(NIL, relation, snapshot_id, snapshot_id);
	find_snapshots(&own);
	members = lcons(&own, find_others(relation, own.record, time_ms, false));
	check_complete(relation, own.record, members);

	/*
	 * Use a fixed order, so that two calls that start from different tables
	 * cannot deadlock.
	 */
	list_sort(members, compare_members);
	foreach_ptr(CascadeMember, member, members)
	{
		if (member != &own)
		{
			change_check_privilege(member->relid, CHANGE_AS_WRITER);
			selector_check_settings(member->relid);
			member->relation = change_open_checked_branch(member->relid);
			privilege_check_comparison(member->relation);

			/* A revert on a branch must not change main in other tables. */
			if (!strings_equal(member->relation->branch, relation->branch))
				throw_cannot_cascade(relation, "The foreign tables select different branches.");
		}
		steps = plan_member(steps, member);
	}

	/* If nothing is left, the revert itself says so. */
	return steps != NIL ? steps : add_step(NIL, relation, snapshot_id, snapshot_id);
}
