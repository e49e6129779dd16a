/*
 * Cherry-picking: applying the changes of a snapshot to the main branch.
 */
#ifndef LAKE_CHERRYPICK_H
#define LAKE_CHERRYPICK_H

#include "iceberg/commit/commit_state.h"
#include "table/changes.h"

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

#endif							/* LAKE_CHERRYPICK_H */
