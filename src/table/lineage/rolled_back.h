/*
 * Finding the commits that main has rolled back.
 */
#ifndef LAKE_ROLLED_BACK_H
#define LAKE_ROLLED_BACK_H

#include "table/lineage/history_view.h"

/*
 * Marks a snapshot and those that it builds on, until it meets one that is marked already.  marks
 * has a flag for each snapshot of the index.
 */
extern void snapshot_index_mark_line(const SnapshotIndex *index, int64_t id, bool *marks);

/*
 * Returns a flag for each snapshot of the index, in arena.  It is set if the snapshot log shows
 * that main has had the snapshot's changes, and main_id, which may be -1, lacks them.
 */
extern bool *rolled_back_find(LakeArena *arena, const SnapshotIndex *index,
							  const SnapshotLogEntry *log, size_t count, int64_t main_id);

/*
 * Returns the newest ancestor of head_id that is not one of base_id, and that main has rolled back,
 * or -1.  Uses arena for temporary memory.
 */
extern int64_t rolled_back_between(LakeArena *arena, const LakeTable *table, ObjectStore *store,
								   int64_t base_id, int64_t head_id);

#endif							/* LAKE_ROLLED_BACK_H */
