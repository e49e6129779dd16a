/*
 * Refusing to revert a commit that received rows from a heap partition.
 */
#ifndef LAKE_ROW_MOVEMENT_H
#define LAKE_ROW_MOVEMENT_H

#include "pg/relation/relation.h"
#include "table/history.h"

/* Raises 55000 if a snapshot's summary has SUMMARY_MOVED_FROM_HEAP. */
extern void row_movement_check_revert(const LakeRelation *relation, const SnapshotInfo *info);

#endif							/* LAKE_ROW_MOVEMENT_H */
