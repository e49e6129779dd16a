/*
 * Removing files: manifests of the head that have them are written anew, with
 * their entries marked as deleted and the others as existing.
 */
#ifndef LAKE_MANIFEST_FILTER_H
#define LAKE_MANIFEST_FILTER_H

#include "base/bytes.h"
#include "compute/transform.h"
#include "iceberg/commit/commit_state.h"
#include "iceberg/manifest/manifest_list.h"
#include "iceberg/manifest/manifest_writer.h"
#include "io/store.h"
#include "table/changes.h"
#include "table/format.h"

/*
 * Throws UNSUPPORTED if a commit could not remove all files of the snapshot
 * (NULL for an empty table), because a manifest's partition spec cannot be
 * written.  Reads the manifest list into arena.
 */
extern void iceberg_check_truncate(LakeArena *arena, ObjectStore *store,
								   const LakeTable *table,
								   const LakeSnapshot *snapshot);

extern Removal *removal_create(LakeArena *arena, const ChangeSet *changes);

/*
 * Appends the head's manifests of one content to rows, of CommitManifest:
 * rewritten where a live file goes, left out where no file is live.  Data comes
 * before deletes.
 */
extern void removal_apply(LakeCommit *commit, const ManifestFile *manifests,
						  size_t count, bool has_deletes, LakeBuffer *rows);

/* a file that should have been removed and was not live, or another conflict */
extern const Conflict *removal_conflict(LakeCommit *commit);

/*
 * Writes the live entries of a manifest of the head: existing ones, and those
 * that go as deleted, which summary (may be NULL) counts.
 */
extern void removal_copy(LakeCommit *commit, const ManifestFile *source,
						 ManifestWriter *writer, SnapshotSummary *summary);

/* the spec of a manifest of the head */
extern const LakePartitionSpec *commit_source_spec(LakeCommit *commit,
												   const ManifestFile *source);

/* appends what tells a manifest, and what its entries inherit, from others */
extern void commit_source_key(const ManifestFile *source, LakeBuffer *key);

#endif							/* LAKE_MANIFEST_FILTER_H */
