/*
 * Deciding which snapshots another engine has added in one commit.
 */
#ifndef LAKE_SNAPSHOT_BOND_H
#define LAKE_SNAPSHOT_BOND_H

#include "table/history.h"

/* Implements HistoryOps.find_bond. */
extern SnapshotBond iceberg_find_bond(CommitFinder *finder, int64_t id, int64_t *child_id);

/*
 * Returns the commit UUID, which is not terminated, if a snapshot's manifest list is named as
 * PyIceberg does, or else NULL.
 */
extern const char *snapshot_pyiceberg_uuid(const SnapshotInfo *info);

#define COMMIT_UUID_LENGTH 36

#endif							/* LAKE_SNAPSHOT_BOND_H */
