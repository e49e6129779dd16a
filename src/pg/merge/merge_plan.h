/*
 * Planning a MERGE whose target is a lake table.
 */
#ifndef LAKE_MERGE_PLAN_H
#define LAKE_MERGE_PLAN_H

#include "nodes/params.h"
#include "nodes/parsenodes.h"
#include "nodes/plannodes.h"

/*
 * In the expressions, the target row is the scan tuple, and the row of the join
 * is the outer tuple.
 */
typedef struct MergePlan
{
	PlannedStmt *statement;		/* a ModifyTable node above the join */
	List	   *actions;		/* MergeActions; each qual is one expression */
	Node	   *has_source;		/* is a target row matched?  NULL if all are */
	List	   *keys;			/* MergeKeys */
} MergePlan;

/*
 * Plans the result of merge_analyze(), which is modified.  The plan is allocated
 * in the current memory context, and only merge_execute() can run it.
 */
extern MergePlan *merge_plan(Query *query, const char *source, ParamListInfo params);

#endif							/* LAKE_MERGE_PLAN_H */
