/*
 * The three-way merge of rows that have a key, for reverts, cherry-picks and merges.
 */
#ifndef LAKE_KEY_MERGE_H
#define LAKE_KEY_MERGE_H

#include "pg/history/merge/row_change.h"

/* The difference between a base and an incoming version */
typedef struct MergeStep
{
	const LakeSnapshot *base;	/* NULL for the empty table */
	RowSet	   *old;			/* rows that only the base has */
	RowSet	   *new;			/* rows that only the incoming version has */

	/*
	 * In a revert, rows whose keys other commits have written between this
	 * step and the previous one
	 */
	RowSet	   *touched;
} MergeStep;

/* The arguments and results of key_merge() */
typedef struct KeyMerge
{
	RowChange  *change;
	RowKey		key;
	ConflictAction action;
	List	   *steps;			/* MergeSteps, in the order of application */

	/*
	 * In a revert: are its commits known to have written this current row? If
	 * this is NULL, a row is deleted if it equals the base's.
	 */
	bool		(*is_written) (struct KeyMerge *merge, const FileRows *rows, uint64 position);

	/* Results */
	RowConflicts conflicts;
	int64		matched;		/* conflicts that RESOLVE_MATCH has deleted */
	int64		present;		/* inserted rows that are there already */
	int64		anticipated;	/* deletions and changes of cells that are
								 * there already */
	uint64		occupied;		/* hash of the rows to insert whose keys are
								 * taken; 0 if none */
	RowSet	   *ambiguous;		/* a row for each key that was not merged */
} KeyMerge;

/* Do the table and all files of a plan have row ids? */
extern bool merge_plan_has_ids(const RowChange *change, const ChangePlan *plan);

/*
 * Returns the step that a plan describes, in the current memory context.  A rewritten row is left
 * out if a new one equals it in the first "compared" fields.  Pass 0 if no row was only copied.
 */
extern MergeStep *merge_step_create(const RowChange *change, const LakeSnapshot *base,
									const ChangePlan *plan, int compared);

/*
 * Fills an empty change with the result of the steps, whose sets it may reduce.  RESOLVE_ERROR acts
 * like RESOLVE_SKIP.  Keys that are null or repeated may be left to the caller.  Clears
 * change->keeps_ids if two rows could get one id.  Allocates in the current memory context.
 */
extern void key_merge(KeyMerge *merge);

#endif							/* LAKE_KEY_MERGE_H */
