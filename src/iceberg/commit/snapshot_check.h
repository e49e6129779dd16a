/*
 * Checking that a snapshot's files exist before a branch or tag is moved to it.
 */
#ifndef LAKE_SNAPSHOT_CHECK_H
#define LAKE_SNAPSHOT_CHECK_H

#include "io/store.h"
#include "table/format.h"

/*
 * Throws MISSING unless target's manifest list, its manifests and their live data
 * and delete files exist.  Those that are shared with current, which may be NULL,
 * are not checked.  Leaves working memory in arena.
 */
extern void iceberg_check_snapshot(LakeArena *arena, ObjectStore *store,
								   const LakeTable *table,
								   const LakeSnapshot *target,
								   const LakeSnapshot *current);

#endif							/* LAKE_SNAPSHOT_CHECK_H */
