/*
 * The result of a revert, cherry-pick or merge.
 */
#ifndef LAKE_OUTCOME_H
#define LAKE_OUTCOME_H

#include "fmgr.h"

#include "pg/history/merge/row_change.h"

/* What has happened to one table.  A number is -1 if it is unknown or does not apply. */
typedef struct TableOutcome
{
	Oid			relid;
	int64		previous_id;
	int64		current_id;
	int64		added;
	int64		removed;
	int64		combined;
	int64		conflicts;
	const char *detail;			/* may be NULL */
	int64		source_id;		/* only for Spark's procedures */
	const char *action;			/* only for the merge of a clone */
} TableOutcome;

/* Returns the outcome of leaving a relation at its snapshot. */
extern TableOutcome outcome_unchanged(const LakeRelation *relation);

/* Sets the numbers of added, removed and combined rows. */
extern void outcome_count_rows(TableOutcome *outcome, const RowChange *change);

/* Returns a palloc'd row of the function's result type, whose columns are found by name. */
extern Datum outcome_row(FunctionCallInfo fcinfo, const TableOutcome *outcome);

/* Adds an outcome as a row to the result of InitMaterializedSRF(). */
extern void outcome_add(FunctionCallInfo fcinfo, const TableOutcome *outcome);

#endif							/* LAKE_OUTCOME_H */
