/*
 * Changes of a table's history: branches and tags that are moved, made and
 * dropped.  No file of rows is written or removed.
 */
#ifndef LAKE_MANAGE_SNAPSHOTS_H
#define LAKE_MANAGE_SNAPSHOTS_H

#include "iceberg/commit/commit_state.h"
#include "table/changes.h"

/*
 * What a change of the table's history does to the head; the update is left as
 * it is if there is nothing to do.  NULL, or a conflict.  The first attempt throws
 * INVALID and UNDEFINED for what the caller has got wrong.
 */
extern const Conflict *history_update(LakeCommit *commit);

#endif							/* LAKE_MANAGE_SNAPSHOTS_H */
