/*
 * Caching the results of correlated subqueries by their parameters.
 */
#ifndef LAKE_SUBPLAN_CACHE_H
#define LAKE_SUBPLAN_CACHE_H

#include "nodes/pathnodes.h"

/*
 * Puts a Memoize node on top of each final path of a query level, if that is a correlated
 * subquery in an expression, has no side effects, and its statement reads a lake table.
 */
extern void subplan_cache_add(PlannerInfo *root, RelOptInfo *final);

#endif							/* LAKE_SUBPLAN_CACHE_H */
