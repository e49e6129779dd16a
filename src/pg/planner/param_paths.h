/*
 * Parameterized paths for scans of lake tables.
 */
#ifndef LAKE_PARAM_PATHS_H
#define LAKE_PARAM_PATHS_H

#include "nodes/pathnodes.h"

/*
 * Adds a path to baserel for each set of outer relations that has a pushable
 * join clause.
 */
extern void param_paths_add(PlannerInfo *root, RelOptInfo *baserel);

#endif							/* LAKE_PARAM_PATHS_H */
