/*
 * Removing files from a table by rewriting the manifests that list them.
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

/*
 * Indexes the files that changes removes, in arena. changes must outlive the
 * result. Throws INTERNAL if the changes are inconsistent.
 */
extern Removal *removal_create(LakeArena *arena, const ChangeSet *changes);

/*
 * Appends the parent's data manifests, or its delete manifests if has_deletes
 * is true, to rows (of CommitManifest). Those that list removed files are
 * rewritten, and those without live files are omitted. Each attempt must
 * process the data manifests first.
 */
extern void removal_apply(LakeCommit *commit, const ManifestFile *manifests,
						  size_t count, bool has_deletes, LakeBuffer *rows);

/*
 * To be called after removal_apply(). Returns a conflict, in the commit's
 * arena, if a file to be removed was not live or a data file would have two
 * deletion vectors. Otherwise returns NULL.
 */
extern const Conflict *removal_conflict(LakeCommit *commit);

/*
 * Copies the live entries of source to writer, with status DELETED or
 * EXISTING. Counts the removed files in summary, unless that is NULL.
 */
extern void removal_copy(LakeCommit *commit, const ManifestFile *source,
						 ManifestWriter *writer, SnapshotSummary *summary);

/* Returns a manifest's partition spec, valid until the attempt ends. */
extern const LakePartitionSpec *commit_source_spec(LakeCommit *commit,
												   const ManifestFile *source);

/*
 * Appends a key that identifies the manifest and the values that its entries
 * inherit from the manifest list.
 */
extern void commit_source_key(const ManifestFile *source, LakeBuffer *key);

#endif							/* LAKE_MANIFEST_FILTER_H */
