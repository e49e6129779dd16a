/*
 * Reading all rows of a transparent table from its mirror.
 */
#ifndef LAKE_WHOLE_TABLE_H
#define LAKE_WHOLE_TABLE_H

#include "nodes/pathnodes.h"

/*
 * For build_simple_rel_hook.  If a relation is the source's half of a transparent table, and the
 * query aggregates all rows, makes it empty and lets the mirror's half return them all.
 */
extern void whole_table_choose(PlannerInfo *root, RelOptInfo *rel);

/*
 * For set_rel_pathlist_hook.  Gives such a union the cost of its mirror, since the Append that the
 * planner has charged for is the mirror's own.  Other subqueries are left alone.
 */
extern void whole_table_correct_cost(PlannerInfo *root, RelOptInfo *rel);

#endif							/* LAKE_WHOLE_TABLE_H */
