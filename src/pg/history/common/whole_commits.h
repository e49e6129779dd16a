/*
 * Making a selection by id or time cover whole commits of other engines.
 */
#ifndef LAKE_WHOLE_COMMITS_H
#define LAKE_WHOLE_COMMITS_H

#include "pg/history/common/selection.h"
#include "table/lineage/commit_bounds.h"

/* Returns a finder for the relation's table, in the current memory context. */
extern CommitFinder whole_commits_finder(const LakeRelation *relation);

/*
 * These extend the ids of a selection to whole commits, for a revert on the branch that path has,
 * and for a cherry-pick to main.  They raise 55000 if the extent is in doubt, unless the user has
 * named both ends.
 */
extern CommitRange whole_commits_to_revert(const CommitSelection *selection,
										   const LakeRelation *relation, const RevertPath *path);
extern CommitRange whole_commits_to_pick(const CommitSelection *selection,
										 const LakeRelation *relation);

/*
 * Takes the newest snapshot that is not after a time.  Returns that time or, if it lies inside the
 * snapshot's commit, the last millisecond before the commit began.  Raises 22023 if in doubt.
 */
extern int64 whole_commits_time(const LakeRelation *relation, int64 snapshot_id, int64 time_ms);

/*
 * Returns the target for a rollback to an ancestor of main.  If that lies inside a commit, this is
 * the version before the commit, or -1 for the empty table.  Raises 55000 if in doubt.
 */
extern int64 whole_commits_rollback_target(const LakeRelation *relation, int64 snapshot_id);

/* Returns the number of the path's selected commits, not counting maintenance. */
extern int	whole_commits_count(const LakeRelation *relation, const RevertPath *path);

#endif							/* LAKE_WHOLE_COMMITS_H */
