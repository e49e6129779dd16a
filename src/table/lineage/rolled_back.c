/*
 * Finding the commits that main has rolled back.
 *
 * The snapshot log has every position of main, in every catalog and whichever engine moved it.  A
 * fast-forward adds one entry for many commits, so the ancestors of the entries count too.
 */
#include "table/lineage/rolled_back.h"

void
snapshot_index_mark_line(const SnapshotIndex *index, int64_t id, bool *marks)
{
	const SnapshotInfo *info;

	while ((info = snapshot_index_find(index, id)) != NULL && !marks[info - index->snapshots])
	{
		marks[info - index->snapshots] = true;
		id = snapshot_builds_on(info);
	}
}

bool *
rolled_back_find(LakeArena *arena, const SnapshotIndex *index, const SnapshotLogEntry *log,
				 size_t count, int64_t main_id)
{
	bool	   *is_on_main = lake_alloc_array(arena, index->count + 1, sizeof(bool));
	bool	   *marks = lake_alloc_array(arena, index->count + 1, sizeof(bool));

	snapshot_index_mark_line(index, main_id, is_on_main);
	for (size_t i = 0; i < count; i++)
		snapshot_index_mark_line(index, log[i].snapshot_id, marks);
	for (size_t i = 0; i < index->count; i++)
		marks[i] = marks[i] && !is_on_main[i];
	lake_free(arena, is_on_main);
	return marks;
}

int64_t
rolled_back_between(LakeArena *arena, const LakeTable *table, ObjectStore *store, int64_t base_id,
					int64_t head_id)
{
	LakeArena  *scratch = lake_arena_create(arena, "lake history");
	HistoryPeriod period = history_period_of(scratch, table, store,
											 (CommitRange) {base_id, head_id});
	const HistoryView *view = history_view(scratch, table, store, period);
	const SnapshotIndex *index = view_index(scratch, view);
	size_t		count;
	const SnapshotLogEntry *log = view_log(scratch, view, &count);
	const bool *is_rolled_back = rolled_back_find(scratch, index, log, count,
												  table->current_snapshot == NULL ? -1 :
												  table->current_snapshot->id);
	const SnapshotInfo *const *line = snapshot_index_lineage(scratch, index, head_id, &count);
	int64_t		found = -1;

	for (size_t i = 0; i < count && line[i]->id != base_id && found == -1; i++)
	{
		if (is_rolled_back[line[i] - index->snapshots])
			found = line[i]->id;
	}
	lake_arena_destroy(scratch);
	return found;
}
