/*
 * Checking the rows that return to a branch against the foreign table's constraints.
 *
 * The planner skips a table whose constraints contradict a query.  A rollback, revert or
 * cherry-pick can restore rows that are older than such a constraint, and queries would
 * then miss them.
 *
 * Administrators roll back the tables of roles whose code they do not trust.  As in
 * REINDEX or REFRESH MATERIALIZED VIEW, constraints therefore run as the table's owner.
 */
#include "postgres.h"

#include "access/table.h"
#include "storage/lmgr.h"

#include "pg/executor/modify/file_constraints.h"
#include "pg/executor/modify/key_check.h"
#include "pg/history/restore_rows.h"
#include "pg/history/revert_rows.h"
#include "pg/pending/open_relation.h"
#include "pg/pending/pending_keys.h"
#include "pg/relation/replica.h"
#include "pg/relation/trusted_constraint.h"
#include "pg/transaction/begin_write.h"
#include "pg/transaction/metadata_change.h"
#include "pg/util/identity.h"
#include "pg/util/runtime_pg.h"
#include "table/history.h"

/* Turns the transaction's pending changes into a snapshot, and opens a version. */
static LakeRelation *
open_version(Oid relid, LakeSelector selector)
{
	const LakeRelation *head = history_open(relid, InvalidOid);
	TableHandle handle = lake_relation_handle(head);
	LakeOpen	how = {
		.handle = &handle,
		.selector = &selector,
		.uncommitted = head->store->uncommitted
	};
	LakeRelation *relation = lake_relation_open(relid, &how);

	relation->committed = head->committed;
	return relation;
}

/*
 * Other branches are exempt, so that old rows can be repaired there and then be
 * published.  "result" selects the version with the branch's new rows.
 */
static void
check_constraints(const LakeRelation *relation, const char *name, LakeSelector result)
{
	const LakeSelector *option = &relation->options->selector;
	const char *shown = option->kind == LAKE_SELECT_CURRENT ? "main" :
		option->kind == LAKE_SELECT_REF ? option->ref : NULL;
	Bitmapset  *unvalidated = NULL;
	const SnapshotRef *ref;
	const LakeSnapshot *before = NULL;
	const LakeRelation *branch;
	List	   *constraints;
	SavedIdentity caller;
	Relation	rel;

	if (shown == NULL || strcmp(shown, name) != 0)
		return;

	/* A concurrent VALIDATE CONSTRAINT would not see the restored rows. */
	(void) trusted_constraints(relation->relid, NULL, &unvalidated);
	if (unvalidated != NULL)
		LockRelationOid(relation->relid, ShareUpdateExclusiveLock);
	rel = table_open(relation->relid, NoLock);
	constraints = list_concat(trusted_constraints(relation->relid, NULL, NULL),
							  trusted_bound(rel, TRUSTED_BOUND));
	table_close(rel, NoLock);
	if (table_property(lake_current_arena(), relation->table, PROPERTY_NARROWED) != NULL)
		constraints = lappend(constraints, NULL);
	if (constraints == NIL)
		return;
	branch = open_version(relation->relid, result);
	if (branch->snapshot == NULL)
		return;

	/* A snapshot that was changed in place cannot be compared with itself. */
	ref = table_find_ref(lake_current_arena(), relation->table, name);
	if (ref != NULL && ref->snapshot_id != branch->snapshot->id)
		before = table_find_snapshot(lake_current_arena(), branch->table, branch->store,
									 ref->snapshot_id);
	caller = identity_reduce_for_table(relation->relid);
	file_constraints_check_changes(branch, before, constraints);
	identity_restore(&caller);
}

void
restore_check_constraints(const LakeRelation *relation, const char *name)
{
	check_constraints(relation, name, (LakeSelector) {.kind = LAKE_SELECT_REF, .ref = name});
}

/* A format that stages its rows cannot bring old files back, so their rows are written again. */
static void
restore_by_copying(const LakeRelation *relation, int64 snapshot_id)
{
	const LakeSelector target = {.kind = LAKE_SELECT_SNAPSHOT, .snapshot_id = snapshot_id};
	const LakeRelation *current = open_version(relation->relid, (LakeSelector) {0});
	const PrimaryKey *key;
	PendingTable *table;

	replica_write.check_change(relation);
	history_check_new_columns(relation, snapshot_id, true);
	check_constraints(relation, "main", target);
	table = pending_begin(current, PENDING_DELETE);
	key = primary_key_of(current);
	revert_to_snapshot(table, relation_resolve(table->relation, &target).snapshot);

	/*
	 * The old rows are as unique as they were, unless a concurrent commit
	 * adds their keys.
	 */
	if (key != NULL)
		pending_keys_note(table, key, table->relation, NULL, true);
}

void
restore_require_chain(const LakeRelation *relation, const char *function)
{
	const TableFormat *format = relation->table->format;

	if (format_stages_rows(format))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("table format \"%s\" does not support %s", format->name, function),
				errhint("Use lake.rollback_to_snapshot() to return to an earlier version."));
}

int64
restore_change_add(const LakeRelation *relation, const HistoryChange *change)
{
	bool		has_moved;
	int64		result;

	if (format_stages_rows(relation->table->format) && change->kind == HISTORY_MOVE_BRANCH &&
		strcmp(change->ref, "main") == 0 && change->snapshot_id != -1)
	{
		restore_by_copying(relation, change->snapshot_id);
		return change->snapshot_id;
	}
	result = history_change_add(relation, change, &has_moved);

	/* The other changes return to a state that the table has had as a whole. */
	if (has_moved && change->kind == HISTORY_CHERRYPICK)
		key_check_commit(relation, change->ref);
	if (has_moved)
		restore_check_constraints(relation, change->ref);
	return result;
}
