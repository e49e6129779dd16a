/*
 * lake.revert_snapshot(), which undoes one commit and keeps all later ones.
 *
 * This file checks the request against the table's history.  The rows are
 * changed by executor/modify/revert_rows.c.
 */
#include "postgres.h"

#include "pg/config/guc.h"
#include "pg/executor/modify/revert_rows.h"
#include "pg/functions/arguments.h"
#include "pg/functions/manage/change_table.h"
#include "pg/pending/pending_chain.h"
#include "pg/transaction/begin_write.h"
#include "pg/util/runtime_pg.h"
#include "table/history.h"

PG_FUNCTION_INFO_V1(lakefdw_revert_snapshot);

/* hint may be NULL. */
static _Noreturn void
throw_cannot_revert(const LakeRelation *relation, int64 id, const char *detail,
					const char *hint)
{
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot revert snapshot " INT64_FORMAT " of lake table \"%s\"",
				   id, change_table_name(relation)),
			errdetail("%s", detail),
			hint == NULL ? 0 : errhint("%s", hint));
}

/*
 * Was the table empty before this snapshot, which names no parent?  Some engines
 * erase the parent's id when they expire it, and taking that at face value would
 * remove every row.
 */
static bool
is_first_commit(const SnapshotInfo *info)
{
	const char *added = snapshot_summary_value(info, "added-data-files");
	const char *deleted = snapshot_summary_value(info, "deleted-data-files");
	const char *total = snapshot_summary_value(info, "total-data-files");

	if (total == NULL)
		return info->sequence_number == 1;
	return (deleted == NULL || strcmp(deleted, "0") == 0) &&
		strcmp(added == NULL ? "0" : added, total) == 0;
}

/* Checks that the commit is part of main, can be read, and has not been undone. */
static void
check_history(const LakeRelation *relation, int64 id)
{
	LakeArena  *arena = lake_arena_create(lake_current_arena(), "lake history");
	LakeArena  *scratch = lake_arena_create(arena, "lake snapshot");
	const SnapshotIndex *index = table_snapshot_index(arena, relation->table, relation->store);
	const bool *is_ancestor = snapshot_index_ancestors(arena, index,
													   inspect_current_id(relation->table));
	SnapshotIterator *iterator = table_snapshots(arena, relation->table, relation->store);
	const char *id_text = psprintf(INT64_FORMAT, id);
	const SnapshotInfo *info;

	while ((info = snapshot_iterator_next(iterator, scratch)) != NULL)
	{
		const char *reverted = snapshot_summary_value(info, SUMMARY_REVERTED_ID);
		bool		is_on_main = is_ancestor[snapshot_index_find(index, info->id) - index->snapshots];

		if (info->id == id && !is_on_main)
			throw_cannot_revert(relation, id, "It is not an ancestor of the current snapshot.", NULL);
		if (info->id == id &&
			(info->has_parent ? snapshot_index_find(index, info->parent_id) == NULL :
			 !is_first_commit(info)))
			throw_cannot_revert(relation, id, "Its parent has expired, so its changes are unknown.", NULL);
		if (is_on_main && reverted != NULL && strcmp(reverted, id_text) == 0)
			throw_cannot_revert(relation, id,
								psprintf("It has already been reverted by snapshot %lld.",
										 (long long) info->id),
								"To undo a revert, revert the snapshot that it created.");
		lake_arena_reset(scratch);
	}
	lake_arena_destroy(arena);
}

/* Adds the inverse of a commit to the transaction, as a snapshot of its own. */
static RevertCounts
revert(const LakeRelation *relation, int64 id)
{
	LakeArena  *arena = lake_current_arena();
	const LakeSnapshot *snapshot = table_find_snapshot(arena, relation->table, relation->store, id);
	const LakeSnapshot *parent = snapshot->parent_id == -1 ? NULL :
		table_find_snapshot(arena, relation->table, relation->store, snapshot->parent_id);
	PendingTable *table = pending_begin(relation, PENDING_DELETE);
	RevertCounts counts = {0};

	if (snapshot->operation == NULL || strcmp(snapshot->operation, "replace") != 0)
		counts = revert_rows(table, parent, snapshot);
	if (counts.conflicts > 0)
		throw_cannot_revert(relation, id,
							psprintf("Later commits have changed " INT64_FORMAT " of its rows.",
									 counts.conflicts),
							"Find those commits with lake.changes(), and revert them first.");
	if (counts.removed + counts.restored > 0)
		(void) pending_end_log(table, relation, NULL, NULL);
	else
		ereport(NOTICE, errmsg("snapshot changed no rows, so there is nothing to revert"));
	return counts;
}

/* Unlike a rollback, this can be rebased, so it does not lock the table. */
Datum
lakefdw_revert_snapshot(PG_FUNCTION_ARGS)
{
	LakeRelation *relation = change_open(fcinfo, "lake.revert_snapshot()", CHANGE_AS_WRITER);
	int64		id = PG_GETARG_INT64(1);
	RevertCounts counts;

	if ((lake_branch[0] != '\0' && strcmp(lake_branch, "main") != 0) || lake_wap_id[0] != '\0')
		throw_cannot_revert(relation, id, "A revert can only be committed directly to branch \"main\".",
							"Reset \"lakefdw.branch\" and \"lakefdw.wap_id\".");
	inspect_check_snapshot(relation, id);
	check_history(relation, id);
	counts = revert(relation, id);
	return change_result(fcinfo, (int64[]) {id, counts.removed, counts.restored}, 3);
}
