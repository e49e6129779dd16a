/*
 * Merging: every commit adds a manifest, and planning reads all of them; so
 * small ones are put together now and then.
 */
#ifndef LAKE_MANIFEST_MERGE_H
#define LAKE_MANIFEST_MERGE_H

#include "base/bytes.h"
#include "iceberg/commit/commit_state.h"
#include "table/changes.h"

extern ManifestMerge *manifest_merge_create(LakeArena *arena);

/*
 * Replaces groups of small manifests among rows, which are of one content, by
 * one manifest each (reference, 2.9).
 */
extern void manifest_merge_apply(LakeCommit *commit, LakeBuffer *rows);

#endif							/* LAKE_MANIFEST_MERGE_H */
