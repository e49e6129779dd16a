/*
 * Committing changes to a table's refs and snapshots.
 */
#ifndef LAKE_MANAGE_SNAPSHOTS_H
#define LAKE_MANAGE_SNAPSHOTS_H

#include "iceberg/commit/commit_state.h"
#include "table/changes.h"

/*
 * Adds the updates for commit->options->history, if any are needed, to the
 * current attempt. Returns NULL, or a conflict in the commit's arena. The
 * first attempt throws INVALID for an invalid request and UNDEFINED for a
 * snapshot that does not exist.
 */
extern const Conflict *history_update(LakeCommit *commit);

#endif							/* LAKE_MANAGE_SNAPSHOTS_H */
