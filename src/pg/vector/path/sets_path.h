/*
 * Paths for ROLLUP, CUBE and GROUPING SETS.
 */
#ifndef LAKE_SETS_PATH_H
#define LAKE_SETS_PATH_H

#include "nodes/pathnodes.h"

/* Adds paths to output.  The arguments are those of create_upper_paths_hook. */
extern void vector_sets_add_paths(PlannerInfo *root, UpperRelationKind stage, RelOptInfo *input,
								  RelOptInfo *output, void *extra);

#endif							/* LAKE_SETS_PATH_H */
