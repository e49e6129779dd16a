/*
 * FDW planner callbacks.  See "Foreign Data Wrapper Callback Routines" in the
 * PostgreSQL documentation for their arguments.
 */
#ifndef LAKE_PLAN_H
#define LAKE_PLAN_H

#include "nodes/pathnodes.h"
#include "nodes/plannodes.h"

#include "pg/relation/relation.h"

/*
 * Checks privileges, opens the lake table, classifies the quals and estimates
 * the size of the scan.  Stores a LakePlan in baserel->fdw_private.
 */
extern void lakeGetForeignRelSize(PlannerInfo *root, RelOptInfo *baserel,
								  Oid relid);

/* Adds the plain, parallel and parameterized scan paths. */
extern void lakeGetForeignPaths(PlannerInfo *root, RelOptInfo *baserel,
								Oid relid);

/* Adds a path for count(*) of a whole table; no other aggregate is pushed. */
extern void lakeGetForeignUpperPaths(PlannerInfo *root,
									 UpperRelationKind stage,
									 RelOptInfo *input_rel,
									 RelOptInfo *output_rel, void *extra);

/* Creates the plan node for a table scan, count(*) or a changelog join. */
extern ForeignScan *lakeGetForeignPlan(PlannerInfo *root, RelOptInfo *rel,
									   Oid relid, ForeignPath *best_path,
									   List *tlist, List *scan_clauses,
									   Plan *outer_plan);

/*
 * Returns the relation's LakePlan.  The first call checks privileges and opens
 * the table, which sets only the members that describe the version.
 */
extern struct LakePlan *plan_open(PlannerInfo *root, RelOptInfo *baserel, Oid relid);

/*
 * Like plan_open(), for a replica that is read in place of its source.  Ignores the settings that
 * select a version, checks no privileges, and tolerates no outage.  baserel is a child of the
 * source, whose statistics it uses.
 */
extern struct LakePlan *plan_open_for_source(PlannerInfo *root, RelOptInfo *baserel, Oid relid,
											 MappingRole owner);

/*
 * Returns a parallel scan of a lake table with this many workers, however small
 * the table is, or NULL if it cannot be scanned in parallel.
 */
extern Path *plan_partial_path(PlannerInfo *root, RelOptInfo *baserel, int workers);

/* Raises 42501 unless the privileges of a query's entry are held, as the executor would later. */
extern void plan_check_privileges(const Query *query, RangeTblEntry *rte);

#endif							/* LAKE_PLAN_H */
