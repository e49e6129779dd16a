/*
 * The snapshot of a commit: its manifests, their list, what the list and the
 * summary say.
 */
#ifndef LAKE_SNAPSHOT_PRODUCER_H
#define LAKE_SNAPSHOT_PRODUCER_H

#include "iceberg/commit/commit_state.h"
#include "table/changes.h"

/* the time of the commit: after all that the table has seen, as logs go by it */
extern int64_t commit_time(const LakeCommit *commit);

/*
 * The snapshot that the changes make on the head, with its list and all that it
 * lists; it is not made if nothing changes (manifest_list stays NULL).  NULL, or
 * a conflict.
 */
extern const Conflict *commit_snapshot_build(LakeCommit *commit);

/* one without files, the first of its branch */
extern void commit_snapshot_build_empty(LakeCommit *commit);

#endif							/* LAKE_SNAPSHOT_PRODUCER_H */
