/*
 * Reading the first rows of a transparent table, in some order, through the source's index.
 */
#ifndef LAKE_SOURCE_LIMIT_H
#define LAKE_SOURCE_LIMIT_H

#include "nodes/pathnodes.h"

/*
 * For set_rel_pathlist_hook.  If a relation is the union of a transparent table, and the query only
 * sorts and limits its rows, adds a path that takes just the first rows of the source.
 */
extern void source_limit_add_path(PlannerInfo *root, RelOptInfo *rel);

#endif							/* LAKE_SOURCE_LIMIT_H */
