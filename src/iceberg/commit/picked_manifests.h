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
#include "table/changes.h"

/* The state of a cherry-pick, kept across attempts. */
struct Pick
{
	int64_t		snapshot_id;	/* that is picked */
	bool		is_forward;		/* main moves to it */

	/* ---- what it has done; read when it has to be done again ---- */

	bool		is_read;
	ChangeSet	changes;		/* what it has removed */
	SnapshotSummary *summary;	/* of the files that it has added */
	LakeBuffer	manifests;		/* of OwnManifest *: of those files */
	BytesMap	added;			/* their paths */
	BytesMap	removed;
	/* an overwrite of whole partitions: their spec ids and tuples */
	bool		is_overwrite;
	bool		is_of_all;		/* the table is one partition */
	BytesMap	partitions;
	LakeBuffer	key;
};

/*
 * Appends manifests of the files that are picked to rows, of CommitManifest, and
 * counts them in the summary; nothing if the commit is no pick.
 */
extern void pick_add_manifests(LakeCommit *commit, LakeBuffer *rows);

/* the files that the picked snapshot has added in one of its manifests */
extern void pick_copy(LakeCommit *commit, const ManifestFile *source,
					  ManifestWriter *writer);

#endif							/* LAKE_PICKED_MANIFESTS_H */
