/*
 * Merging small manifests.
 */
#ifndef LAKE_MANIFEST_MERGE_H
#define LAKE_MANIFEST_MERGE_H

#include "base/bytes.h"
#include "iceberg/commit/commit_state.h"
#include "table/changes.h"

/* Creates, in arena, the cache of merged manifests for one commit. */
extern ManifestMerge *manifest_merge_create(LakeArena *arena);

/*
 * Replaces groups of small manifests in rows (of CommitManifest) with merged
 * ones, as the table's properties direct. rows must not mix data and delete
 * manifests. Its new contents are valid until the attempt ends.
 */
extern void manifest_merge_apply(LakeCommit *commit, LakeBuffer *rows);

#endif							/* LAKE_MANIFEST_MERGE_H */
