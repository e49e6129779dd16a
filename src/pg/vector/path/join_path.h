/*
 * Paths for vectorized hash joins.
 */
#ifndef LAKE_JOIN_PATH_H
#define LAKE_JOIN_PATH_H

#include "nodes/pathnodes.h"

/* Adds paths to joinrel.  The arguments are those of set_join_pathlist_hook. */
extern void vector_join_add_paths(PlannerInfo *root, RelOptInfo *joinrel, RelOptInfo *outer,
								  RelOptInfo *inner,
								  JoinType type, JoinPathExtraData *extra);

#endif							/* LAKE_JOIN_PATH_H */
