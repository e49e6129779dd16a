/*
 * The snapshots that form one commit.
 *
 * Another engine can add several snapshots at once, such as a delete and an append for an
 * overwrite.  No reader has seen the table in between, so whatever selects commits or times must
 * take all of them or none, and asks here.  The format weighs the evidence (HistoryOps.find_bond).
 *
 * These functions allocate in the finder's arena, and can throw the errors of reading metadata.
 */
#ifndef LAKE_COMMIT_BOUNDS_H
#define LAKE_COMMIT_BOUNDS_H

#include "table/history.h"

/* The extent of a commit */
typedef struct CommitBounds
{
	const LakeSnapshot *first;
	const LakeSnapshot *last;	/* its time is that of the commit */
} CommitBounds;

/* Returns a finder, which borrows its arguments. */
static inline CommitFinder
commit_finder(LakeArena *arena, const LakeTable *table, ObjectStore *store)
{
	return (CommitFinder) {.arena = arena, .table = table, .store = store};
}

/* Does a child continue the commit of its parent? */
extern SnapshotBond commit_bond(CommitFinder *finder, int64_t parent_id, int64_t child_id);

/* Does any child continue the commit of a snapshot, which may be -1? */
extern SnapshotBond commit_bond_after(CommitFinder *finder, int64_t id);

/*
 * Returns the commit of a retained snapshot, as far as bonds of at least the given strength extend
 * it.  That must not be BOND_NONE.
 */
extern CommitBounds commit_bounds(CommitFinder *finder, int64_t id, SnapshotBond weakest);

/*
 * Takes the newest snapshot that is not after a time.  If the time lies inside its commit, returns
 * true and sets *bounds; the commit has then not happened yet.  Throws INVALID if that is only
 * possible.
 */
extern bool commit_spans_time(CommitFinder *finder, int64_t id, int64_t time_ms,
							  CommitBounds *bounds);

#endif							/* LAKE_COMMIT_BOUNDS_H */
