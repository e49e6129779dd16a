/*
 * Executing a MERGE whose target is or contains a lake table.
 */
#ifndef LAKE_MERGE_EXECUTE_H
#define LAKE_MERGE_EXECUTE_H

#include "executor/execdesc.h"

/* Numbers of rows, not counting those that a trigger has skipped */
typedef struct MergeCounts
{
	int64		inserted;
	int64		updated;
	int64		deleted;
} MergeCounts;

/* Must be called before the executor starts a query that may contain a MERGE. */
extern void merge_before_start(QueryDesc *query);

/* Takes over the rows of lake tables in the MERGE statements of that query, once started. */
extern void merge_after_start(QueryDesc *query, int eflags);

/*
 * Runs the plan of a MERGE with the active snapshot, including its AFTER triggers.  dest
 * receives the rows of RETURNING.
 */
extern MergeCounts merge_execute(PlannedStmt *plan, const char *source, ParamListInfo params,
								 DestReceiver *dest);

#endif							/* LAKE_MERGE_EXECUTE_H */
