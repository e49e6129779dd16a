/*
 * Writing and tracking the manifests that a commit creates.
 */
#ifndef LAKE_NEW_MANIFESTS_H
#define LAKE_NEW_MANIFESTS_H

#include "base/bytes.h"
#include "compute/transform.h"
#include "iceberg/commit/commit_state.h"
#include "iceberg/manifest/manifest_writer.h"
#include "table/changes.h"

/* Registers a manifest that is not written yet. The commit owns it. */
extern OwnManifest *own_manifest_create(LakeCommit *commit);

/*
 * Starts writing own to a new file in the table's metadata directory. The
 * writer is allocated in own->arena.
 */
extern ManifestWriter *own_manifest_begin(LakeCommit *commit,
										  OwnManifest *own,
										  const LakePartitionSpec *spec,
										  bool has_deletes);

/* Completes the file and sets own->manifest. */
extern void own_manifest_finish(OwnManifest *own, ManifestWriter *writer);

/*
 * Discards the files and memory of the manifests that the given attempt did
 * not use, or of all manifests if attempt is -1.
 */
extern void own_manifests_discard(LakeCommit *commit, int attempt);

/*
 * Appends the manifests of the new data files, or of the new delete files if
 * has_deletes is true, to rows (of CommitManifest), writing them if
 * necessary. There is one per spec, or more if they exceed the target size.
 */
extern void own_manifests_add_files(LakeCommit *commit, bool has_deletes,
									LakeBuffer *rows);

#endif							/* LAKE_NEW_MANIFESTS_H */
