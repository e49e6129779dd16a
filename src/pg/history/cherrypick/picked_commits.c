/*
 * What the single commits of a cherry-pick or merge show, and their net changes do not.
 */
#include "postgres.h"

#include "utils/memutils.h"

#include "pg/history/cherrypick/picked_commits.h"
#include "pg/history/common/restore_rows.h"
#include "pg/history/common/run_commits.h"
#include "pg/history/merge/row_groups.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

UnknownReads
picked_commits_unknown_reads(const LakeRelation *relation, const LineageStep *runs, size_t count)
{
	UnknownReads reads = UNKNOWN_READS_NONE;

	foreach_ptr(const SnapshotInfo, info, run_commits_list(relation, runs, count))
		reads = Max(reads, repeated_items_classify(info));
	return reads;
}

/* Does a commit both remove and add keys? */
static bool
exchanges_keys(const RowChange *change, const SnapshotInfo *info)
{
	const LakeRelation *relation = change->relation;
	LakeArena  *arena = lake_current_arena();
	const RowSetSource *source = row_set_source_create(relation);
	RowKey		key = row_change_key(change);
	RowSet	   *removed = row_set_create(source);
	RowSet	   *added = row_set_create(source);
	const LakeSnapshot *before = table_find_snapshot(arena, relation->table, relation->store,
													 info->parent_id);
	const LakeSnapshot *after = table_find_snapshot(arena, relation->table, relation->store,
													info->id);

	row_set_add_difference(removed, added, before, after, NULL);
	row_set_cancel(removed, added, key.fields, key.count, NULL);
	return removed->count > 0 && added->count > 0;
}

bool
picked_commits_may_change_keys(const RowChange *change, const LineageStep *runs, size_t count)
{
	List	   *commits = run_commits_list(change->relation, runs, count);
	MemoryContext work = AllocSetContextCreate(CurrentMemoryContext, "lake picked commit",
											   ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(work);
	bool		found = false;

	foreach_ptr(const SnapshotInfo, info, commits)
	{
		if (!found && info->has_parent && snapshot_has_operation(info, "overwrite"))
			found = exchanges_keys(change, info);
		MemoryContextReset(work);
	}
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(work);
	return found;
}
