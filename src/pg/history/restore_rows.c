/*
 * Changes of history that bring the rows of an old snapshot to a branch.
 */
#include "postgres.h"

#include "pg/executor/modify/branch_check.h"
#include "pg/history/restore_rows.h"
#include "pg/history/revert_rows.h"
#include "pg/pending/open_relation.h"
#include "pg/pending/pending_keys.h"
#include "pg/relation/privilege.h"
#include "pg/relation/replica.h"
#include "pg/transaction/begin_write.h"
#include "pg/transaction/metadata_change.h"

/* Turns the transaction's pending changes into a snapshot, and opens a version. */
static LakeRelation *
open_version(Oid relid, LakeSelector selector)
{
	const LakeRelation *head = history_open_in_query(relid, InvalidOid);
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

/* A format that stages its rows cannot bring old files back, so their rows are written again. */
static void
restore_by_copying(const LakeRelation *relation, int64 snapshot_id)
{
	const LakeSelector target = {.kind = LAKE_SELECT_SNAPSHOT, .snapshot_id = snapshot_id};
	const LakeRelation *current = open_version(relation->relid, (LakeSelector) {0});
	const PrimaryKey *key;
	PendingTable *table;

	privilege_check_comparison(relation);
	replica_write.check_change(relation, false);
	branch_check(relation, "main", ENTRY_SNAPSHOT, snapshot_id);
	table = pending_begin(current, PENDING_DELETE);
	key = primary_key_of(current);
	revert_to_snapshot(table, relation_resolve(table->relation, &target).snapshot);

	/* A concurrent commit may add the keys of the old rows. */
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
	if (has_moved && !change->is_tag && change->snapshot_id != -1)
		branch_check(relation, change->ref,
					 change->kind == HISTORY_CHERRYPICK ? ENTRY_PICKED_FILES : ENTRY_SNAPSHOT,
					 change->snapshot_id);
	return result;
}
