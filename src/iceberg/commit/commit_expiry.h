/*
 * The commit that lets snapshots and refs go.
 */
#ifndef LAKE_COMMIT_EXPIRY_H
#define LAKE_COMMIT_EXPIRY_H

#include "iceberg/commit/commit_state.h"
#include "iceberg/update/metadata_writer.h"
#include "table/changes.h"

/* history_update() for HISTORY_EXPIRE */
extern const Conflict *expiry_update(LakeCommit *commit,
									 MetadataUpdate *update);

#endif							/* LAKE_COMMIT_EXPIRY_H */
