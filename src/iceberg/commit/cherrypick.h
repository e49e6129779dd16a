/*
 * Cherry-picking: applying the changes of a snapshot to the main branch.
 */
#ifndef LAKE_CHERRYPICK_H
#define LAKE_CHERRYPICK_H

#include "iceberg/commit/commit_state.h"
#include "table/changes.h"
#include "table/history.h"

/*
 * Returns fresh state, in arena, for a copy of a commit. It keeps the
 * original's choice between fast-forward and replay, but none of its files.
 */
extern CherryPick *cherrypick_restart(LakeArena *arena, const CherryPick *original);

/*
 * Adds the updates for HISTORY_CHERRYPICK to the current attempt. See
 * history_update() for the result. Throws MISSING if a data file to be
 * replayed no longer exists.
 */
extern const Conflict *cherrypick_update(LakeCommit *commit);

/* Is the snapshot an overwrite of whole partitions? */
extern bool cherrypick_replaces_partitions(const SnapshotInfo *info);

/*
 * Returns a sentence, in arena, if main and the parent of such a snapshot differ in a file, of
 * any partition spec, that may have rows of the replaced partitions.  Otherwise returns NULL.
 */
extern const char *cherrypick_check_partitions(LakeArena *arena, const LakeTable *table,
											   ObjectStore *store, const SnapshotInfo *info);

#endif							/* LAKE_CHERRYPICK_H */
