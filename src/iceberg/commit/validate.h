/*
 * Detecting conflicts with concurrent commits.
 */
#ifndef LAKE_VALIDATE_H
#define LAKE_VALIDATE_H

#include "iceberg/commit/commit_state.h"
#include "table/changes.h"

/*
 * Checks the changes against the snapshots that other writers have committed
 * to the branch since the base. Returns NULL, or the first conflict, in the
 * commit's arena. Whether the files to be removed are still live is checked
 * separately, by removal_conflict().
 */
extern const Conflict *conflict_find(const LakeCommit *commit);

#endif							/* LAKE_VALIDATE_H */
