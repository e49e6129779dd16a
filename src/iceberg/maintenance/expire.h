/*
 * Selecting the snapshots and refs to expire.
 */
#ifndef LAKE_EXPIRE_H
#define LAKE_EXPIRE_H

#include "table/cleanup.h"

/* Implements CleanupOps.find_expired. */
extern const Expiry *iceberg_find_expired(LakeArena *arena, ObjectStore *store,
										  const LakeTable *table,
										  const ExpiryRules *rules);

/* Implements CleanupOps.limit_cutoff. */
extern int64_t iceberg_limit_cutoff(LakeArena *arena, const LakeTable *table, size_t limit,
									bool saves_excess);

/* Returns gc.enabled, which is false if other tables may share the files. */
extern bool iceberg_allows_deletion(const LakeTable *table);

#endif							/* LAKE_EXPIRE_H */
