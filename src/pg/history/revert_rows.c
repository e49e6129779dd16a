/*
 * Undoing the row changes of a range of commits.
 *
 * row_origin.c finds the rows that the range wrote and removed.  This file resolves
 * conflicts with later commits, and row_change.c changes the log.
 */
#include "postgres.h"

#include "utils/memutils.h"

#include "pg/history/revert_rows.h"
#include "pg/history/row_groups.h"
#include "pg/pending/pending_log.h"
#include "pg/util/runtime_pg.h"

/* ---- conflicts ---- */

/*
 * Pairs each old version with a skipped or a removed row that has the same key, and
 * takes the paired rows out of "old" and "skipped".  The old version of a skipped row
 * is also taken out of the rows to restore.
 */
static void
pair_versions(RowChange *revert, RowSet *old, RowSet *skipped, RowKey key)
{
	RowSet	   *paired = row_set_create(revert->source);
	RowSet	   *withheld = row_set_create(revert->source);
	RowGroups  *groups = row_groups_begin((RowSet *[]) {old, skipped, revert->removals}, 3, 1,
										  key.fields, key.count);
	int64		counts[3];

	while (row_groups_next(groups, counts))
	{
		/* A key that several rows share does not tell which is which. */
		if (counts[0] == 0 || (counts[1] > 0) == (counts[2] > 0))
			continue;
		row_groups_take(groups, 0, counts[0], paired, counts[1] > 0 ? withheld : NULL);
		row_groups_take(groups, 1, counts[1], paired, NULL);
	}
	row_set_move(old, paired, NULL);
	row_set_move(skipped, paired, NULL);
	row_set_move(revert->additions, withheld, NULL);
}

static bool
has_row_ids(const RowChange *revert, const RowSet *set)
{
	return revert->columns.has_lineage && row_set_has_ids(set);
}

/*
 * Do the row ids tell which of the old rows the range has updated?  They do not if an earlier
 * commit has left two of the rows with the same id.
 */
static bool
can_pair_by_id(const RowChange *revert, const RevertPath *path, RowSet *old)
{
	const RowColumns *columns = &revert->columns;
	RowGroups  *groups;
	int64		count;
	bool		is_unique = true;

	for (int i = path->range.first; i <= path->range.last; i++)
	{
		if (!snapshot_keeps_row_ids(&path->commits[i].info))
			return false;
	}
	groups = row_groups_begin(&old, 1, 1, &columns->fields[columns->count], 1);
	while (row_groups_next(groups, &count))
		is_unique &= count <= 1;
	return is_unique;
}

/*
 * Restoring the old version of a skipped row would duplicate its key, or bring back
 * a row that has been erased since.  Finds those versions by row id, and by the
 * identifier fields unless an update may have changed them.  Returns the number of
 * skipped rows that may still have one among the rows to restore.
 */
static int64
withhold_old_versions(RowChange *revert, const RevertPath *path, RowSet *skipped,
					  bool may_change_keys)
{
	RowKey		key = row_change_key(revert, NULL);
	RowSet	   *old = row_set_copy(revert->additions);

	/*
	 * An update keeps the row id, so no updated row is left after this,
	 * unless another commit of the range has replaced it.
	 */
	if (has_row_ids(revert, old) && has_row_ids(revert, skipped) &&
		can_pair_by_id(revert, path, old))
	{
		pair_versions(revert, old, skipped, row_change_id_key(revert));
		may_change_keys &= path->range.first < path->range.last;
	}
	if (key.count > 0 && !may_change_keys && skipped->count > 0)
		pair_versions(revert, old, skipped, key);
	return old->count > 0 ? skipped->count : 0;
}

/* Determines the rows to remove and to restore.  The list of blockers is not set. */
static RevertResult
plan_revert(RowChange *revert, const RevertPath *path, const RowOrigins *origins,
	const LakeSnapshot *end,
			RevertConflictAction action)
{
	RevertResult result = {.removed = origins->surviving->count,
		.returned = origins->removed->count};
	RowSet	   *lost = row_set_create(revert->source);

	revert->removals = origins->surviving;
	revert->additions = origins->removed;

	/* Another engine may have brought the file or its rows back. */
	row_set_move(revert->additions, row_origins_live(revert->additions, &revert->current),
		NULL);
	result.returned -= revert->additions->count;
	for (int i = 0; i < path->count; i++)
	{
		if (origins->lost[i] == NULL || origins->lost[i]->count == 0)
			continue;
		row_set_add(lost, origins->lost[i]);
		result.may_skip_copies |= action == REVERT_SKIP && origins->may_have_copied[i];
	}

	/* The equal rows that a rollback has brought back are older than the range. */
	if (action == REVERT_MATCH && lost->count > 0 && !path->is_undone)
		result.matched = row_change_match(revert, end, origins->written, lost);
	result.skipped = origins->written->count - result.removed - result.matched;
	if (lost->count > 0 && revert->additions->count > 0)
		result.unpaired = withhold_old_versions(revert, path, lost, origins->may_change_keys);
	result.restored = revert->additions->count;
	result.is_refused = action == REVERT_ERROR ? result.skipped + result.returned > 0 :
		result.unpaired > 0 || result.may_skip_copies;

	/* A row that was chosen by value may leave another with a restored row's id. */
	revert->keeps_ids = has_row_ids(revert, revert->additions) && !origins->is_ambiguous &&
		result.matched == 0;
	return result;
}

/* ---- changing the log ---- */

static void
apply_revert(RowChange *revert, PendingTable *table, const RevertPath *path, bool is_inexact)
{
	ChangeIntent intent = {
		.reverted_id = psprintf("%lld", (long long) path->commits[path->range.first].info.id),
		.reverted_through_id = path->range.first == path->range.last ? NULL :
		psprintf("%lld", (long long) path->commits[path->range.last].info.id),
		.is_inexact_revert = is_inexact
	};

	pending_set_intent(table, &intent);
	row_change_apply(revert, table, PENDING_DELETE, true);
}

RevertResult
revert_rows(PendingTable *table, const RevertPath *path, const ChangePlan *first,
	RevertConflictAction action)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "lake revert",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	const LakeSnapshot *end = table_find_snapshot(lake_current_arena(), table->relation->table,
												  table->relation->store,
												  path->commits[path->range.last].info.id);
	RowChange  *revert = row_change_create(table->relation, table->write);
	SnapshotFiles result_files = {table->relation, end};
	RowOrigins	origins;
	RevertResult result;

	origins = row_origins_trace(revert->source, &revert->columns, path, first, &revert->current);
	/* This only checks that the range's result lists none of its files twice. */
	snapshot_files_load(&result_files, origins.written);
	result = plan_revert(revert, path, &origins, end, action);
	if (!result.is_refused && result.removed + result.matched + result.restored > 0)
		apply_revert(revert, table, path, result.matched > 0);
	MemoryContextSwitchTo(caller);
	for (int i = 0; i < path->count; i++)
	{
		if (origins.lost[i] != NULL && origins.lost[i]->count > 0)
			result.blockers = lappend_int(result.blockers, i);
	}
	MemoryContextDelete(context);
	return result;
}

RowConflicts
revert_rows_find_conflicts(const LakeRelation *relation, const RevertPath *path,
						   const ChangePlan *first)
{
	LakeArena  *arena = lake_current_arena();
	const LakeTable *table = relation->table;
	RowChange  *revert = row_change_create(relation, table->format->write_options(arena, table));
	RowOrigins	origins = row_origins_trace(revert->source, &revert->columns, path, first,
											&revert->current);
	const RowSet *returned = row_origins_live(origins.removed, &revert->current);
	RowConflicts conflicts = row_change_no_conflicts(revert);
	RowKey		key = row_change_key(revert, primary_key_of(relation));

	for (int i = 0; i < path->count; i++)
	{
		if (origins.lost[i] != NULL)
			row_set_add(conflicts.base, origins.lost[i]);
	}
	if (key.count == 0 && has_row_ids(revert, conflicts.base) &&
		has_row_ids(revert, origins.removed) && can_pair_by_id(revert, path, origins.removed))
		key = row_change_id_key(revert);
	if (key.count > 0 && conflicts.base->count + origins.removed->count > 0)
	{
		const LakeSnapshot *end = table_find_snapshot(arena, table, relation->store,
													  path->commits[path->range.last].info.id);
		RowSet	   *gained = row_set_create(revert->source);
		RowSet	   *affected = row_set_copy(conflicts.base);
		RowSet	   *blocked = row_set_copy(conflicts.base);

		/* A later commit may also have inserted the key of a row to restore. */
		row_set_add(affected, origins.removed);
		row_set_add_difference(NULL, gained, end, relation->snapshot, NULL);
		row_set_move(gained, origins.surviving, NULL);
		conflicts.current = row_set_semijoin(gained, affected, key.fields, key.count);
		row_set_add(blocked, conflicts.current);
		conflicts.incoming = row_set_semijoin(origins.removed, blocked, key.fields, key.count);
	}
	row_set_add(conflicts.current, returned);
	if (key.count > 0)
		row_set_add(conflicts.incoming, returned);
	conflicts.key = key;
	return conflicts;
}

void
revert_to_snapshot(PendingTable *table, const LakeSnapshot *target)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "lake rollback",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	RowChange  *revert = row_change_create(table->relation, table->write);
	const LakeField **compared;
	int			count = 0;

	row_set_add_difference(revert->additions, revert->removals, target,
						   table->relation->snapshot, NULL);

	/* Rows that were only copied stay, or incremental readers would see them again. */
	compared = palloc(revert->columns.count * sizeof *compared);
	for (int i = 0; i < revert->columns.count; i++)
	{
		if (!revert->columns.fields[i]->is_generated)
			compared[count++] = revert->columns.fields[i];
	}
	row_set_cancel(revert->additions, revert->removals, compared, count, NULL);
	if (revert->removals->count + revert->additions->count > 0)
		row_change_apply(revert, table, PENDING_DELETE, false);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
}
