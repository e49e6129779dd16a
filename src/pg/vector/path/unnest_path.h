/*
 * Paths that unnest an array in batches.
 */
#ifndef LAKE_UNNEST_PATH_H
#define LAKE_UNNEST_PATH_H

#include "nodes/pathnodes.h"

/* Adds paths for a join with unnest() in FROM; see set_join_pathlist_hook. */
extern void vector_unnest_add_paths(PlannerInfo *root, RelOptInfo *joinrel, RelOptInfo *outer,
									RelOptInfo *inner, JoinType type, JoinPathExtraData *extra);

/* Replaces the relation's paths that compute unnest() in a select list. */
extern void vector_unnest_replace_paths(PlannerInfo *root, RelOptInfo *rel);

#endif							/* LAKE_UNNEST_PATH_H */
