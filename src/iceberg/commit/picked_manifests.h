/*
 * Writing manifests for the data files of a cherry-picked snapshot.
 */
#ifndef LAKE_PICKED_MANIFESTS_H
#define LAKE_PICKED_MANIFESTS_H

#include "base/bytes.h"
#include "base/bytes_map.h"
#include "iceberg/commit/commit_state.h"
#include "iceberg/manifest/manifest_list.h"
#include "iceberg/manifest/manifest_writer.h"
#include "runtime/array.h"
#include "table/changes.h"

/* The state of a cherry-pick, kept across attempts. */
struct CherryPick
{
	int64_t		snapshot_id;	/* the snapshot being cherry-picked */
	bool		is_fast_forward;	/* move main instead of replaying? */

	/* ---- The snapshot's changes, which are loaded only for a replay. ---- */

	bool		is_read;
	ChangeSet	changes;		/* the files it removed */
	SnapshotSummary *summary;	/* counts of the files it added */
	LAKE_ARRAY(OwnManifest *) manifests; /* for the added files */
	BytesMap	added;			/* paths of the added files */
	BytesMap	removed;
};

/*
 * Appends manifests for the cherry-picked files to rows (of CommitManifest),
 * and counts the files in the summary. Does nothing for other commits.
 */
extern void cherrypick_add_manifests(LakeCommit *commit, LakeBuffer *rows);

/*
 * Copies to writer the data files that the picked snapshot added in source.
 */
extern void cherrypick_copy(LakeCommit *commit, const ManifestFile *source,
							ManifestWriter *writer);

#endif							/* LAKE_PICKED_MANIFESTS_H */
