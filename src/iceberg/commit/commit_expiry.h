/*
 * The commit that lets snapshots and refs go.
 */
#ifndef LAKE_COMMIT_EXPIRY_H
#define LAKE_COMMIT_EXPIRY_H

#include "iceberg/commit/commit_state.h"
#include "table/changes.h"

/* history_update() for HISTORY_EXPIRE */
extern const Conflict *expiry_update(LakeCommit *commit);

#endif							/* LAKE_COMMIT_EXPIRY_H */
