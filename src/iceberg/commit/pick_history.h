/*
 * Deciding whether main has already received the change of a snapshot.
 */
#ifndef LAKE_PICK_HISTORY_H
#define LAKE_PICK_HISTORY_H

#include "iceberg/commit/commit_state.h"
#include "table/history.h"

/* The summary entry in which our cherry-picks record ChangeOrigin.id, if it is known */
#define SUMMARY_ORIGIN_ID "lakefdw.origin-snapshot-id"

/* Where a snapshot's change comes from */
typedef struct ChangeOrigin
{
	int64_t		id;				/* the snapshot that first made it */
	bool		is_known;		/* if not, "id" may be a cherry-pick itself */

	/*
	 * The last snapshot that was followed to find it.  If is_known, its
	 * ancestors lack the change.
	 */
	const SnapshotInfo *source;
} ChangeOrigin;

/* The head's snapshots, as they concern one cherry-pick */
typedef struct PickHistory
{
	const SnapshotIndex *index; /* with summaries */
	size_t		count;
	const SnapshotInfo *const *main;	/* retained ancestors, newest first */
	const SnapshotInfo *picked;
	ChangeOrigin origin;
} PickHistory;

/* Reads the history for picking a snapshot of the head, into the attempt's arena. */
extern PickHistory pick_history_read(const LakeCommit *commit, int64_t snapshot_id);

/* Is the snapshot's parent, which may have expired, known to be in main's history? */
extern bool pick_history_has_parent(const PickHistory *history, const SnapshotInfo *info);

/* Returns a conflict if main is known to have received the change, or else NULL. */
extern const Conflict *pick_history_find_duplicate(const LakeCommit *commit,
												   const PickHistory *history);

/* Returns a conflict if expired snapshots could hide that main has received it. */
extern const Conflict *pick_history_find_doubt(const LakeCommit *commit,
											   const PickHistory *history);

/*
 * Returns a conflict if the snapshot is a revert of commits that main lacks, or has
 * already reverted.
 */
extern const Conflict *pick_history_check_revert(const LakeCommit *commit,
												 const PickHistory *history);

/* Returns the wap.id that a snapshot was staged with or has published, or NULL. */
extern const char *pick_wap_id(const SnapshotInfo *info);

#endif							/* LAKE_PICK_HISTORY_H */
