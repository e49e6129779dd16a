/*
 * Manifests that a commit has written itself: of its new files, and those that
 * take the place of older ones.
 */
#ifndef LAKE_NEW_MANIFESTS_H
#define LAKE_NEW_MANIFESTS_H

#include "base/bytes.h"
#include "compute/transform.h"
#include "iceberg/commit/commit_state.h"
#include "iceberg/manifest/manifest_writer.h"
#include "table/changes.h"

extern OwnManifest *own_manifest_create(LakeCommit *commit);
extern ManifestWriter *own_manifest_begin(LakeCommit *commit,
										  OwnManifest *own,
										  const LakePartitionSpec *spec,
										  bool has_deletes);
extern void own_manifest_finish(OwnManifest *own, ManifestWriter *writer);

/* discards those that this attempt has not listed; -1: all */
extern void own_manifests_give_up(LakeCommit *commit, int attempt);

/*
 * Appends manifests of the new files of one content to rows, of CommitManifest:
 * one a spec, or more where they grow large.
 */
extern void own_manifests_add_files(LakeCommit *commit, bool has_deletes,
									LakeBuffer *rows);

#endif							/* LAKE_NEW_MANIFESTS_H */
