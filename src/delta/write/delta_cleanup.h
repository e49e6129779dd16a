/*
 * VACUUM and log cleanup of Delta tables.
 */
#ifndef LAKE_DELTA_CLEANUP_H
#define LAKE_DELTA_CLEANUP_H

#include "delta/write/delta_updates.h"
#include "table/cleanup.h"

/* Makes the updates record an expiration, unless head has a later one. */
extern void delta_expire(DeltaUpdates *updates, ObjectStore *store, const DeltaTable *head,
						 const HistoryChange *change);

/* Has a version expired, so that its files may be deleted at any time? */
extern bool delta_has_expired(LakeArena *arena, ObjectStore *store, const DeltaTable *head,
							  int64_t version);

extern const CleanupOps delta_cleanup_ops;

#endif							/* LAKE_DELTA_CLEANUP_H */
