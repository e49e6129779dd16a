/*
 * Estimates: rows and bytes from manifests, costs from both.
 */
#ifndef LAKE_COST_H
#define LAKE_COST_H

#include "nodes/pathnodes.h"

#include "compute/predicate.h"
#include "pg/planner/rel_info.h"
#include "pg/pushdown/quals.h"
#include "pg/relation/relation.h"
#include "table/task.h"

/* sets the estimates of plan, and baserel's tuples, rows, pages and width */
extern void cost_estimate_size(PlannerInfo *root, RelOptInfo *baserel,
							   LakePlan *plan);

/* startup and total cost of returning baserel's rows */
extern void cost_scan(PlannerInfo *root, const RelOptInfo *baserel,
					  LakePlan *plan, Cost *startup, Cost *total);

/*
 * How many workers a scan should have, 0 if none, and the rows that each
 * process returns at which cost.
 */
extern int	cost_parallel_workers(RelOptInfo *baserel, const LakePlan *plan);
extern void cost_parallel_scan(PlannerInfo *root, const RelOptInfo *baserel,
							   LakePlan *plan, int workers, double *rows,
							   Cost *startup, Cost *total);

/* what a parameterised scan does for each row of the other relation */
typedef struct Lookup
{
	List	   *pushed;			/* RestrictInfos of join clauses */
	List	   *local;			/* those that the scan does not decide */
	double		files;			/* that it opens */
	double		bytes_share;	/* of the planned files that it reads */
} Lookup;

/* of one of them, which returns so many rows */
extern void cost_lookup(PlannerInfo *root, const RelOptInfo *baserel,
						double rows, const Lookup *lookup, Cost *startup,
						Cost *total);

/*
 * The predicate of those quals (RestrictInfos) whose values the scope knows,
 * NULL if there is none.  prepare (NULL: nothing) is called with value_arg
 * before each qual.
 */
extern const Predicate *cost_known_predicate(PushScope *scope,
											 const List *quals,
											 void (*prepare) (void *arg,
															  const RestrictInfo *qual));

/* the files of the relation's version */
extern const ScanPlan *cost_plan_files(const LakeRelation *relation,
									   const Predicate *predicate);

/* the same for one row that counts them */
extern void cost_count(const LakePlan *plan, Cost *startup, Cost *total);

#endif							/* LAKE_COST_H */
