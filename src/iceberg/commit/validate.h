/*
 * Conflicts: what others have committed since the changes' base that the
 * statements behind them should have seen.
 */
#ifndef LAKE_VALIDATE_H
#define LAKE_VALIDATE_H

#include "iceberg/commit/commit_state.h"
#include "table/changes.h"

/*
 * Checks the changes against what others have committed between their base and
 * the branch's head, by reference 6.2-6.4 and decisions 6.1.  NULL, or what
 * stands in the way, in the commit's arena.  That removed files are live is not
 * looked at here, but where they are removed.
 */
extern const Conflict *conflict_find(const LakeCommit *commit);

#endif							/* LAKE_VALIDATE_H */
