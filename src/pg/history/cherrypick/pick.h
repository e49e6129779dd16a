/*
 * Applying the changes of other snapshots to a branch: cherry-picks and merges.
 */
#ifndef LAKE_PICK_H
#define LAKE_PICK_H

#include "fmgr.h"

#include "pg/history/common/outcome.h"
#include "pg/history/common/selection.h"
#include "pg/history/merge/three_way.h"

/* A request for a cherry-pick or for the merge of a branch */
typedef struct Pick
{
	const LakeRelation *head;	/* from history_open() */
	const char *into;			/* the target branch, in UTF-8 */
	const char *branch;			/* the branch to merge, in UTF-8, or NULL */
	int64		first_id;		/* the oldest commit to pick; -1 in a merge */
	int64		source_id;		/* the newest commit to apply */
	CommitRanges runs;			/* between those; none in a merge */
	CommitSelection selection;	/* that led to them */
	ConflictAction action;
	bool		is_forced;
	int64		merged_id;		/* see PickRequest */
} Pick;

/* Describes a cherry-pick to main of at least one run of retained snapshots. */
extern Pick pick_of_runs(const LakeRelation *head, CommitSelection selection, CommitRanges runs);

/* Describes a merge.  Raises 42704, 42809 or 22023 unless the names are suitable branches. */
extern Pick pick_of_branch(const LakeRelation *head, const char *branch, const char *into);

/*
 * Adds the changes to the transaction, as at most one snapshot.  The caller must have checked the
 * privileges to write.  Raises 55000 for conflicts, or if the history forbids it, and the errors
 * of branch_check().
 */
extern TableOutcome pick_apply(const Pick *pick);

/*
 * Returns the rows that conflict, or that did if the changes have been applied already, in the
 * current memory context.  Changes nothing.
 */
extern RowConflicts pick_find_conflicts(const Pick *pick);

/* Returns NULL if a merge has resolved its conflicts, or else a static hint for the error. */
extern const char *pick_check_conflicts(const ThreeWayMerge *merge, ConflictAction action,
										bool is_forced);

/* Returns a palloc'd DETAIL if a merge would erase values of a restored column, or else NULL. */
extern const char *pick_check_lost_field(const ThreeWayMerge *merge);

#define HINT_LOST_FIELD \
	"Declare a primary key of other columns, or run the statements that made the changes again."

/* Returns a palloc'd DETAIL for changes that may have changed keys while a column was dropped. */
extern char *pick_describe_changed_keys(const RowChange *change);

#define HINT_CHANGED_KEYS \
	"Pass force => true to give the rows with new keys that column's default, or run the " \
	"statements that made the changes again."

/*
 * Must the conditions of the incoming statements be validated, once the conflicts have been
 * resolved?  See three_way_violates_reads().
 */
extern bool pick_needs_conditions(const ThreeWayMerge *merge, ConflictAction action,
								  bool is_forced);

#endif							/* LAKE_PICK_H */
