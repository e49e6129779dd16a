/*
 * Paths that read a materialized CTE in batches.
 */
#ifndef LAKE_CTE_PATH_H
#define LAKE_CTE_PATH_H

#include "nodes/pathnodes.h"

/*
 * Returns the planner state of the CTE that an entry of root refers to.  Returns NULL if
 * the entry is a recursive CTE's reference to itself.
 */
extern PlannerInfo *cte_subroot(PlannerInfo *root, const RangeTblEntry *rte);

/* Does a query level whose relations have been sized read a lake table in FROM? */
extern bool planned_query_reads_lake(const PlannerInfo *root);

/* Replaces the CTE Scan of a CTE that reads a lake table, for set_rel_pathlist_hook. */
extern void vector_cte_add_path(PlannerInfo *root, RelOptInfo *rel, const RangeTblEntry *rte);

#endif							/* LAKE_CTE_PATH_H */
