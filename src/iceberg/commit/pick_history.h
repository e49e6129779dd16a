/*
 * Deciding whether a branch has already received the changes of some snapshots.
 */
#ifndef LAKE_PICK_HISTORY_H
#define LAKE_PICK_HISTORY_H

#include "data/conflict/applied_changes.h"
#include "iceberg/commit/commit_state.h"
#include "table/lineage/history_view.h"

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

/* A table's snapshots, as they concern one cherry-pick or merge */
typedef struct PickHistory
{
	LakeArena  *arena;			/* owns all members */
	const HistoryView *view;
	const SnapshotIndex *index; /* with summaries */
	size_t		count;
	const SnapshotInfo *const *target;	/* retained ancestors, newest first */
	AppliedChanges applied;		/* by those */
	bool		starts_empty;	/* was the table empty before the oldest? */

	/* Set by pick_history_add() */
	AppliedChanges incoming;
	const SnapshotInfo *picked; /* the oldest commit to apply */
	ChangeOrigin origin;		/* of that commit */
} PickHistory;

/*
 * Reads the history of the branch whose head is target_id (-1 for none), into arena.  store and
 * period are as for history_view().
 */
extern PickHistory pick_history_read(LakeArena *arena, const LakeTable *table, ObjectStore *store,
									 HistoryPeriod period, int64_t target_id);

/* Adds a snapshot of the index to those to be applied.  The oldest must come first. */
extern void pick_history_add(PickHistory *history, const SnapshotInfo *info);

/*
 * Returns the position of a snapshot in history->target.  The expired parent of the oldest
 * has position count, and anything else count + 1.
 */
extern size_t pick_history_position(const PickHistory *history, int64_t id);

/* Is the snapshot's parent, which may have expired, known to be in the target's history? */
extern bool pick_history_has_parent(const PickHistory *history, const SnapshotInfo *info);

/* Has the target one of the changes that a snapshot of the index has made or applied? */
extern bool pick_history_has_applied(const PickHistory *history, const SnapshotInfo *info);

/* Returns a conflict, in arena, if the target is known to have one of the changes, or NULL. */
extern const Conflict *pick_history_find_duplicate(LakeArena *arena, const PickHistory *history);

/* Likewise if expired snapshots could hide that it has received one. */
extern const Conflict *pick_history_find_doubt(LakeArena *arena, const PickHistory *history);

/*
 * Likewise if an ancestor of target_id in any history segment has published wap_id.  That can be
 * older than the period of a PickHistory.
 */
extern const Conflict *pick_history_find_published(LakeArena *arena, const LakeTable *table,
												   ObjectStore *store, int64_t target_id,
												   const char *wap_id);

/*
 * Returns a commit of the target that has reverted one at the positions from newest to oldest, or
 * NULL.  Both must be positions of retained snapshots: newest <= oldest < history->count.  Not
 * every result of pick_history_position() is one.
 */
extern const SnapshotInfo *pick_history_find_revert(const PickHistory *history, size_t newest,
													size_t oldest);

/* Returns the wap.id that a snapshot was staged with or has published, or NULL. */
extern const char *pick_wap_id(const SnapshotInfo *info);

#endif							/* LAKE_PICK_HISTORY_H */
