/*
 * Rewriting a table's manifests without changing its files.
 */
#ifndef LAKE_MANIFEST_REWRITE_H
#define LAKE_MANIFEST_REWRITE_H

#include "iceberg/commit/commit_state.h"
#include "io/store.h"
#include "table/format.h"

/* Implements TableFormat.needs_manifest_rewrite, from the manifest list. */
extern bool iceberg_needs_manifest_rewrite(LakeArena *arena, ObjectStore *store,
										   const LakeTable *table);

/* Implements TableFormat.lists_removed_partitions, likewise. */
extern bool iceberg_lists_removed_partitions(LakeArena *arena, ObjectStore *store,
											 const LakeTable *table, int64_t before);

/*
 * Adds the updates for HISTORY_REWRITE_MANIFESTS to the current attempt, unless
 * there is nothing to rewrite.  No concurrent commit conflicts with them.
 */
extern void manifest_rewrite_update(LakeCommit *commit);

#endif							/* LAKE_MANIFEST_REWRITE_H */
