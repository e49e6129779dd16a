/*
 * Paths that pass the batches of a subquery to the query level above it.
 */
#ifndef LAKE_SUBQUERY_PATH_H
#define LAKE_SUBQUERY_PATH_H

#include "nodes/pathnodes.h"

/* Adds such a path to the relation of a subquery or a UNION ALL, if it lacks the best one. */
extern void subquery_path_add(PlannerInfo *root, RelOptInfo *rel, const RangeTblEntry *rte);

#endif							/* LAKE_SUBQUERY_PATH_H */
