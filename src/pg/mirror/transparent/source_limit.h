/*
 * Reading the first rows of a transparent table, in some order, through the source's index.
 */
#ifndef LAKE_SOURCE_LIMIT_H
#define LAKE_SOURCE_LIMIT_H

#include "nodes/pathnodes.h"

/*
 * If a query level only joins, sorts and limits the rows of a transparent table, which has yet to
 * be replaced, adds a condition that drops the rows which enough hot ones precede.  Returns
 * whether it did.
 */
extern bool source_limit_add_cutoff(Query *query);

/*
 * For set_rel_pathlist_hook.  If a relation is the union of a transparent table in such a query,
 * adds a path that takes just the first rows of the source.
 */
extern void source_limit_add_path(PlannerInfo *root, RelOptInfo *rel);

/*
 * If a relation that is being built is the source's half of such a query, passes the cutoff to the
 * boundary of both halves; see key_boundary.c.
 */
extern void source_limit_share_cutoff(PlannerInfo *root, const RelOptInfo *rel);

#endif							/* LAKE_SOURCE_LIMIT_H */
