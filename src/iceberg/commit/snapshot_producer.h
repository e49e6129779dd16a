/*
 * Producing the snapshot of a commit.
 */
#ifndef LAKE_SNAPSHOT_PRODUCER_H
#define LAKE_SNAPSHOT_PRODUCER_H

#include "iceberg/commit/commit_state.h"
#include "table/changes.h"

/*
 * Returns the commit's timestamp in Unix milliseconds. To keep the logs in
 * order, it is later than the head's last update and the parent snapshot even
 * if clocks disagree.  It is provisional; see TableFormat.stamp.
 */
extern int64_t commit_time(const LakeCommit *commit);

/*
 * Writes the manifests and manifest list for commit->changes, and adds the
 * snapshot to the attempt's updates without moving any ref. If no file
 * changes, there is no snapshot and commit->manifest_list stays NULL.
 *
 * Returns NULL, or a conflict in the commit's arena. Throws UNSUPPORTED for
 * delete files that need a newer format version.
 */
extern const Conflict *commit_snapshot_build(LakeCommit *commit);

/* Adds a snapshot without files, as the starting point of a new branch. */
extern void commit_snapshot_build_empty(LakeCommit *commit);

/*
 * Adds a "replace" snapshot with the manifests in rows (of CommitManifest),
 * which must list the same files as the parent.
 */
extern void commit_snapshot_build_replace(LakeCommit *commit, const LakeBuffer *rows);

#endif							/* LAKE_SNAPSHOT_PRODUCER_H */
