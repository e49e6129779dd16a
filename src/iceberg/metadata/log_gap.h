/*
 * Recognizing gaps in the snapshot log.
 */
#ifndef LAKE_LOG_GAP_H
#define LAKE_LOG_GAP_H

#include "table/history.h"

/* Implements HistoryOps.log_has_gap. */
extern bool iceberg_log_has_gap(LakeArena *arena, const LakeTable *table, ObjectStore *store,
								const SnapshotLogEntry *entry, const SnapshotLogEntry *next);

#endif							/* LAKE_LOG_GAP_H */
