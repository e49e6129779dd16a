/*
 * Facts about other engines' snapshots that their summaries do not record.
 */
#ifndef LAKE_OTHER_WRITERS_H
#define LAKE_OTHER_WRITERS_H

#include "table/history.h"

/* Implements HistoryOps.count_copies.  Reads no files. */
extern int64_t iceberg_count_copies(LakeArena *arena, const LakeTable *table, ObjectStore *store,
									const SnapshotInfo *info, const ChangePlan *plan);

#endif							/* LAKE_OTHER_WRITERS_H */
