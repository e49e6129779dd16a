/*
 * Undoing some commits of a table, and keeping all others.
 */
#ifndef LAKE_REVERT_H
#define LAKE_REVERT_H

#include "pg/history/common/outcome.h"
#include "pg/history/common/selection.h"

/* A branch, its history, and the commits to undo */
typedef struct RevertRequest
{
	const LakeRelation *relation;	/* the branch, with columns */
	CommitSelection selection;
	RevertPath *path;
	SelectedCommits selected;

	/*
	 * Record the revert even if it changes no row?  The commits could
	 * otherwise be undone again here, without their other tables.
	 */
	bool		has_other_tables;
} RevertRequest;

/*
 * Selects commits of a relation from change_open_branch(), in the current memory context.  Raises
 * 42501 without SELECT on all columns, and the errors of selection_for_revert().
 */
extern RevertRequest revert_select(const LakeRelation *relation, CommitSelection selection);

/*
 * Adds the inverse of the selected commits to the transaction, as at most one snapshot.  The caller
 * must have checked the privileges to write.  Raises 55000 for conflicts or if the history forbids
 * it, and the errors of branch_check().
 */
extern TableOutcome revert_apply(const RevertRequest *request, ConflictAction action);

/*
 * Returns the rows that conflict in a revert of the selection, or that did if it has been made
 * already, in the current memory context.  Changes nothing.
 */
extern RowConflicts revert_find_conflicts(const LakeRelation *relation, CommitSelection selection);

#endif							/* LAKE_REVERT_H */
