/*
 * Facts about other engines' snapshots that their summaries do not record.
 */
#ifndef LAKE_OTHER_WRITERS_H
#define LAKE_OTHER_WRITERS_H

#include "table/history.h"

/* These implement the HistoryOps members of the same names.  They read no files. */
extern int64_t iceberg_count_copies(LakeArena *arena, const LakeTable *table, ObjectStore *store,
									const SnapshotInfo *info, const ChangePlan *plan);
extern bool iceberg_committed_together(LakeArena *arena, const LakeTable *table,
									   const SnapshotInfo *parent, const SnapshotInfo *child);

#endif							/* LAKE_OTHER_WRITERS_H */
