/*
 * Parameterised paths: a scan for each row of another relation, whose values
 * are parameters in pushed quals.
 */
#ifndef LAKE_PARAM_PATHS_H
#define LAKE_PARAM_PATHS_H

#include "nodes/pathnodes.h"

extern void lookup_add_paths(PlannerInfo *root, RelOptInfo *baserel);

#endif							/* LAKE_PARAM_PATHS_H */
