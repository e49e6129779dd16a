/*
 * Planner callbacks: which quals and columns go into the scan, and the paths.
 */
#ifndef LAKE_PLAN_H
#define LAKE_PLAN_H

#include "nodes/pathnodes.h"
#include "nodes/plannodes.h"

#include "pg/planner/rel_info.h"

/* the list of them */
extern List *plan_private(List *attnums, List *selector, List *target,
						  List *feed);

/* does the scan decide the qual, or will it under its parameters' values? */
extern bool plan_is_pushable(RelOptInfo *baserel, RestrictInfo *info);

/* for a path whose node may be executed by any process, as a whole */
extern void plan_set_parallel_safety(ForeignPath *path, const LakePlan *plan);

extern bool lakeIsForeignScanParallelSafe(PlannerInfo *root, RelOptInfo *rel,
										  RangeTblEntry *rte);
extern void lakeGetForeignRelSize(PlannerInfo *root, RelOptInfo *baserel,
								  Oid relid);
extern void lakeGetForeignPaths(PlannerInfo *root, RelOptInfo *baserel,
								Oid relid);
extern void lakeGetForeignUpperPaths(PlannerInfo *root,
									 UpperRelationKind stage,
									 RelOptInfo *input_rel,
									 RelOptInfo *output_rel, void *extra);
extern ForeignScan *lakeGetForeignPlan(PlannerInfo *root, RelOptInfo *rel,
									   Oid relid, ForeignPath *best_path,
									   List *tlist, List *scan_clauses,
									   Plan *outer_plan);

#endif							/* LAKE_PLAN_H */
