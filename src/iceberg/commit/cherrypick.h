/*
 * Cherry-picks: main takes over what another snapshot has done, which was staged
 * for an audit, is on a branch, or was rolled back.
 */
#ifndef LAKE_CHERRYPICK_H
#define LAKE_CHERRYPICK_H

#include "base/bytes.h"
#include "iceberg/commit/commit_state.h"
#include "iceberg/manifest/manifest_list.h"
#include "iceberg/manifest/manifest_writer.h"
#include "table/changes.h"

/* Copies the decisions of the first attempt, but none of its files. */
extern Pick *pick_restart(LakeArena *arena, const Pick *original);

/* history_update() for HISTORY_CHERRYPICK */
extern const Conflict *pick_update(LakeCommit *commit);

/*
 * Appends manifests of the files that are picked to rows, of CommitManifest, and
 * counts them in the summary; nothing if the commit is no pick.
 */
extern void pick_add_manifests(LakeCommit *commit, LakeBuffer *rows);

/* the files that the picked snapshot has added in one of its manifests */
extern void pick_copy(LakeCommit *commit, const ManifestFile *source,
					  ManifestWriter *writer);

#endif							/* LAKE_CHERRYPICK_H */
