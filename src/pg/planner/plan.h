/*
 * Planner callbacks: which quals and columns go into the scan, and the paths.
 */
#ifndef LAKE_PLAN_H
#define LAKE_PLAN_H

#include "nodes/pathnodes.h"
#include "nodes/plannodes.h"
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
