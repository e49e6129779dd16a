/*
 * Selecting the commits of a revert or a cherry-pick.
 */
#ifndef LAKE_SELECTION_H
#define LAKE_SELECTION_H

#include "fmgr.h"

#include "pg/relation/relation.h"
#include "table/lineage/revert_path.h"

/* The arguments that select commits: a range of either ids or times, and an author */
typedef struct CommitSelection
{
	bool		is_by_time;
	CommitRange ids;			/* inclusive */
	CommitRanges parts;			/* if there are any, only these of the ids */
	bool		names_both_ends;	/* see whole_commits.h */
	TimestampTz since;			/* exclusive */
	TimestampTz until;			/* inclusive; may be infinite */
	const char *role;			/* in UTF-8, or NULL for any */
} CommitSelection;

/* The commits that a selection finds in one table.  Everything is in the current memory context. */
typedef struct SelectedCommits
{
	CommitRanges runs;			/* oldest first */
	List	   *roles;			/* Strings for the other authors in the range */
	bool		has_match;		/* including commits that were passed over */

	/* Indexes of the commits that have already undone some, newest first */
	List	   *repairs;
} SelectedCommits;

/*
 * Decodes since, until, committed_by, and the ids and refs, which are resolved in relation.  That
 * is NULL if the function takes only times.  first_name is a further argument that can name the
 * first commit, or NULL.  Raises 22004 or 22023 for missing or contradictory arguments, and 42704
 * for an unknown version.
 */
extern CommitSelection selection_from_arguments(FunctionCallInfo fcinfo,
												const LakeRelation *relation,
												const char *first_name);

/* Decodes only since, until and committed_by.  Raises 22004 for a NULL. */
extern CommitSelection selection_filter(FunctionCallInfo fcinfo);

/* Does any of since, until and committed_by differ from its default?  Raises 22004 for a NULL. */
extern bool selection_has_filter(FunctionCallInfo fcinfo);

/*
 * Selects among the commits of the relation's branch, which path has.  Ids that are not a range of
 * it are returned as they are.  Raises 55000 if a role's own repair cannot be passed over.
 */
extern SelectedCommits selection_for_revert(const CommitSelection *selection,
											const LakeRelation *relation, const RevertPath *path);

/*
 * Returns the palloc'd runs of the commits before an index that a later one has reverted, as far as
 * the path has their parents.
 */
extern CommitRanges selection_reverted_before(const RevertPath *path, const PathCommit *revert,
											  int index);

/* Do the summaries prove that these commits, taken together, have left the rows as they were? */
extern bool selection_cancels_out(const RevertPath *path, CommitSpan span);

/*
 * Raises 42704 or 55000 if the path does not go back to "since".  Also raises 55000 if main has
 * rolled back the version of that time, unless the conflicts are only to be listed.
 */
extern void selection_check_start(const CommitSelection *selection, const LakeRelation *relation,
								  const RevertPath *path, bool is_listing);

/*
 * Selects the commits for a cherry-pick, where times select commits that have been rolled back.
 * Raises 55000 if those lie on several lines of history.
 */
extern SelectedCommits selection_for_pick(const CommitSelection *selection,
										  const LakeRelation *relation);

/* Tells the user that nothing was selected in "object", such as "table \"t\"". */
extern void selection_report_empty(const CommitSelection *selection,
								   const SelectedCommits *selected, const char *object);

/* Returns palloc'd arguments for lake.conflicts().  operation is "revert" or "cherrypick". */
extern const char *selection_as_arguments(const CommitSelection *selection, const char *operation);

/* Returns the part of the history that has all commits of a selection. */
extern HistoryPeriod selection_period(const CommitSelection *selection,
									  const LakeRelation *relation);

#endif							/* LAKE_SELECTION_H */
