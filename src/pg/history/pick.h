/*
 * Applying the changes of other snapshots to a branch: cherry-picks and merges.
 */
#ifndef LAKE_PICK_H
#define LAKE_PICK_H

#include "fmgr.h"

#include "pg/history/three_way.h"

/* What to do about a row that both sides have changed */
typedef enum PickAction
{
	PICK_ERROR,
	PICK_SKIP,					/* keep the current row */
	PICK_OVERWRITE				/* take the incoming one */
} PickAction;

typedef struct Pick
{
	const LakeRelation *head;	/* from history_open() */
	const char *into;			/* the target branch, in UTF-8 */
	const char *branch;			/* likewise the one to merge, or NULL */
	int64		first_id;		/* the oldest commit to pick; -1 in a merge */
	int64		source_id;		/* the newest */
	PickAction	action;
	bool		is_forced;
} Pick;

typedef struct PickResult
{
	int64		previous_id;	/* the target's head before, or -1 */
	int64		current_id;
	int64		conflicts;		/* that were skipped or overwritten */
} PickResult;

/* Decodes the argument on_conflict.  Raises 22023 for an unknown value. */
extern PickAction pick_get_action(FunctionCallInfo fcinfo, int argument);

/* Describes a cherry-pick of retained snapshots to main. */
extern Pick pick_of_range(const LakeRelation *head, int64 first_id, int64 last_id);

/* Describes a merge.  Raises 42704, 42809 or 22023 unless the names are suitable branches. */
extern Pick pick_of_branch(const LakeRelation *head, const char *branch, const char *into);

/*
 * Adds the changes to the transaction, as at most one snapshot.  The caller must have checked the
 * privileges to write.  Raises 55000 for conflicts, or if the history forbids it, and the errors
 * of branch_check().
 */
extern PickResult pick_apply(const Pick *pick);

/* Returns the rows that conflict, in the current memory context.  Changes nothing. */
extern RowConflicts pick_find_conflicts(const Pick *pick);

/* Resolves the conflicts of a merge.  Returns NULL, or static advice if it has to be refused. */
extern const char *pick_resolve_conflicts(ThreeWayMerge *merge, PickAction action, bool is_forced);

/* After that, must the conditions of the incoming statements be validated? */
extern bool pick_needs_conditions(const ThreeWayMerge *merge, PickAction action, bool is_forced);

#endif							/* LAKE_PICK_H */
