/*
 * Finding the files that only expired snapshots reference.
 */
#ifndef LAKE_EXPIRED_FILES_H
#define LAKE_EXPIRED_FILES_H

#include "io/store.h"
#include "table/cleanup.h"
#include "table/format.h"

/*
 * Implements CleanupOps.visit_expired.  table must still contain the expired snapshots.
 * A missing file of those is ignored.  If guard catches an error, the files that only
 * the unread part lists are kept.
 */
extern void iceberg_visit_expired(LakeArena *arena, ObjectStore *store, const LakeTable *table,
								  const Expiry *expiry, DamageGuard guard,
								  FileVisitor visitor, void *arg);

#endif							/* LAKE_EXPIRED_FILES_H */
