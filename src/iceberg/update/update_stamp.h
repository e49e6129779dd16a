/*
 * Giving a chain of updates the time and the record of its transaction.
 *
 * These implement the TableFormat members of the same names.
 */
#ifndef LAKE_UPDATE_STAMP_H
#define LAKE_UPDATE_STAMP_H

#include "table/format.h"

extern const int64_t *iceberg_new_snapshots(LakeArena *arena, const TableUpdates *updates,
											size_t *count);
extern int64_t iceberg_earliest_time(LakeArena *arena, const LakeTable *base,
									 const TableUpdates *updates);
extern const TableUpdates *iceberg_stamp(LakeArena *arena, const LakeTable *base,
										 const TableUpdates *updates, int64_t time_ms,
										 const KeyValue *transaction);

#endif							/* LAKE_UPDATE_STAMP_H */
