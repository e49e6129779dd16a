/*
 * Committing the expiration of snapshots and refs.
 */
#ifndef LAKE_COMMIT_EXPIRY_H
#define LAKE_COMMIT_EXPIRY_H

#include "iceberg/commit/commit_state.h"
#include "table/changes.h"

/*
 * Adds the updates for HISTORY_EXPIRE to the current attempt. Deletes no
 * files. See history_update() for the result and errors.
 */
extern const Conflict *expiry_update(LakeCommit *commit);

#endif							/* LAKE_COMMIT_EXPIRY_H */
