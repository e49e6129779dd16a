/*
 * Cherry-picks: main takes over what another snapshot has done, which was staged
 * for an audit, is on a branch, or was rolled back.
 */
#ifndef LAKE_CHERRYPICK_H
#define LAKE_CHERRYPICK_H

#include "iceberg/commit/commit_state.h"
#include "table/changes.h"

/* Copies the decisions of the first attempt, but none of its files. */
extern Pick *pick_restart(LakeArena *arena, const Pick *original);

/* history_update() for HISTORY_CHERRYPICK */
extern const Conflict *pick_update(LakeCommit *commit);

#endif							/* LAKE_CHERRYPICK_H */
