/*
 * Delta commits that bring back files of earlier versions.
 *
 * These functions add to updates, which must already lead to head, and allocate in
 * their arena.
 */
#ifndef LAKE_DELTA_RESTORE_H
#define LAKE_DELTA_RESTORE_H

#include "delta/write/delta_updates.h"

/* Makes the table's files those of an earlier version, as RESTORE does. */
extern void delta_restore(DeltaUpdates *updates, ObjectStore *store, const DeltaTable *head,
						  int64_t version);

/* Adds the files of an earlier append again, or sets the result's conflict. */
extern CommitAttempt delta_cherrypick(DeltaUpdates *updates, ObjectStore *store,
									  const DeltaTable *head,
									  const HistoryChange *change);

/* Adds the action that removes a live file. */
extern void delta_remove_file(DeltaUpdates *updates, const DeltaFile *file);

#endif							/* LAKE_DELTA_RESTORE_H */
